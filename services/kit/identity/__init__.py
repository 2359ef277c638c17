"""Authentication: verifies callers' access tokens and obtains the service's own token."""
