"""The waiting list and the resale of tickets (ADR 79)."""
