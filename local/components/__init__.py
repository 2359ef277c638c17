"""Definitions of the servers in the local stack: command, configuration and readiness probe."""
