"""Use cases of the `box_office` package."""
