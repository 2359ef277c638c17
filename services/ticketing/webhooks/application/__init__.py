"""The use cases and jobs of webhooks."""
