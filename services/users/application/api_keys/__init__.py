"""The API keys of organizations (docs/adr/0145-api-keys.md)."""
