"""The HTTP API of the ticketing service."""
