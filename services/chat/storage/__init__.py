"""MongoDB repositories of the chat service."""
