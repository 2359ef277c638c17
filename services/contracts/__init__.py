"""Message types, internal API definitions and validation rules shared between services."""
