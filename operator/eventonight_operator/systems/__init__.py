"""The managed systems. Each one observes its current state, plans actions and applies them."""
