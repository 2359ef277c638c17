"""Copies what an event sells to the nights of its series, or to a duplicate."""
