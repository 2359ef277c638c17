"""Adapters for Keycloak, the other services' export endpoints, and ZIP archives."""
