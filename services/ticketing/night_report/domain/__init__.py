"""Types and rules of the `night_report` package."""
