"""The MongoDB repositories of the ticketing service."""
