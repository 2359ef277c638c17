"""The use cases of barred lists."""
