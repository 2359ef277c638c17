"""Creates demo accounts and events through the public API."""
