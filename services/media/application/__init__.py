"""Use cases and ports of the media service."""
