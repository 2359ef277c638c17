"""Infrastructure shared by all services: HTTP, authentication, storage and messaging."""
