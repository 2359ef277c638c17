"""Webhooks: notifies the endpoints of an organization of changes to its orders."""
