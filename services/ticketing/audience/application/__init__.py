"""Use cases of the `audience` package."""
