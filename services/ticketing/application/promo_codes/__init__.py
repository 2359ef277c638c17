"""Use cases for promo codes (ADR 78)."""
