"""The rules of webhook events, endpoints and deliveries."""
