"""OpenAPI document generation and the Swagger UI page."""
