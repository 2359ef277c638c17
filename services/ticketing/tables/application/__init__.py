"""Use cases of the `tables` package."""
