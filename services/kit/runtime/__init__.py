"""Process-level utilities: settings, logging, metrics, health checks, time and concurrency."""
