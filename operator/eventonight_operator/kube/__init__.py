"""Kubernetes API access. No other package may import the `kubernetes` library."""
