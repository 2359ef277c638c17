"""Organizers' emails to their subscribers (ADR 127, ADR 128)."""
