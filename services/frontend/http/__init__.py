"""HTTP routes of the frontend service."""
