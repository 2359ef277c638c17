"""Use cases of the `add_ons` package."""
