"""The media service: stores and serves posters, avatars and chat pictures."""
