"""The ticketing service: ticket types, checkout, payments, refunds and check-in."""
