"""Minimal reference implementations that the benchmarks compare the services with."""
