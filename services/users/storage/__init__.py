"""MongoDB repositories of the users service."""
