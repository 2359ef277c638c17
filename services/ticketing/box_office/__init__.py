"""Sales at the door, with shifts, voids and offline allotments."""
