"""Page rendering and sale health rules. No I/O."""
