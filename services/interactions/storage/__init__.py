"""MongoDB repositories of the interactions service."""
