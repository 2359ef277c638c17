"""Clients of the other services that the events service calls."""
