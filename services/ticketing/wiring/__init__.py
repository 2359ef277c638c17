"""Builds the use cases of single features for `app.py`."""
