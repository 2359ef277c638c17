"""HTTP API of the interactions service."""
