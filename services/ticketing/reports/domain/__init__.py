"""Types and rules of the `reports` package."""
