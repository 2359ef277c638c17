"""MongoDB repositories of the notifications service."""
