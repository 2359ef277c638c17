"""Use cases of the `promoters` package."""
