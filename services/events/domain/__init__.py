"""Business rules for events, feeds and search. This package performs no I/O."""
