"""HTTP clients for the events and users services, Prometheus and the gateway."""
