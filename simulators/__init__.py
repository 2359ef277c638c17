"""Stand-ins for external services: a payment provider and an SMTP mail catcher."""
