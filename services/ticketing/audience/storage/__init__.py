"""MongoDB repositories of the `audience` package."""
