"""The hosts of a guest list, and their allowances."""
