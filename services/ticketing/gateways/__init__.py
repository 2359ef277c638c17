"""Gateways to Stripe, the events service, exchange rates, and PDF and wallet rendering."""
