"""Adapters for the object store, image processing and the message broker."""
