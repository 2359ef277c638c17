"""HTTP infrastructure shared by all services."""
