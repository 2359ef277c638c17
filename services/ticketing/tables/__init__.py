"""Table zones and bookings."""
