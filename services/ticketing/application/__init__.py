"""The use cases of the ticketing service."""
