"""Step-up authentication, second factors, sessions and security notices."""
