"""Rules of the `add_ons` package."""
