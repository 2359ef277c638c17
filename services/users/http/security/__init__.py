"""HTTP routes for step-up authentication, second factors, sessions and security notices."""
