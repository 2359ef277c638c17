"""Shared benchmark tools: the running stack, load generation, timing and guards."""
