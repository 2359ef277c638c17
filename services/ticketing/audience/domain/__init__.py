"""Rules of the `audience` package."""
