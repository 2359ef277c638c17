"""Types and business rules of the `box_office` package."""
