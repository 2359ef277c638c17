"""Generated events for benchmarks and search tests, and a bulk loader for MongoDB."""
