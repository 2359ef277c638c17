"""Use cases of the `sale_setups` package."""
