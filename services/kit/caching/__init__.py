"""In-process caches that are invalidated by MongoDB change streams."""
