"""MongoDB repositories of the events service."""
