"""Chat service: one-to-one conversations between an organization and another user."""
