"""Executes searches against the `events`, `search_words` and `search_places` collections."""
