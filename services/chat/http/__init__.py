"""HTTP API of the chat service."""
