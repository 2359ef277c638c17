"""Routes for door devices and for the organizer's door pages."""
