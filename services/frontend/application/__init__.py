"""Use cases of the frontend service."""
