"""Use cases and ports of the users service."""
