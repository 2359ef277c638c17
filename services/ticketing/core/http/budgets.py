"""Names the time budgets that ticketing has in addition to the kit's (ADR 116)."""

from typing import Final

# Door staff must find guests while buyers download tickets and the organizer exports orders.
DOOR_READS: Final = "door_reads"
