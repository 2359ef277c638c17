"""The repositories of webhooks."""
