"""Clients of SMTP, web push, and the users and ticketing services."""
