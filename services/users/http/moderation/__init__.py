"""HTTP routes and schemas of moderation and the audit log."""
