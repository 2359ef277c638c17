"""The events service: drafts, publication, search, feeds and calendars."""
