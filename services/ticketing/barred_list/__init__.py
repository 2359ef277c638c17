"""Barred lists: the people whom an organization excludes from its events."""
