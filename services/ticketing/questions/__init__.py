"""Checkout questions: their settings, and the retention of their answers."""
