"""What the reports need from a package above them."""

from collections.abc import Mapping
from datetime import date
from typing import Protocol


class DoorRevenue(Protocol):
    """The takings of the box office's counted shifts, in minor units by currency."""

    async def of_event(self, event_id: str) -> Mapping[str, int]:
        """Return the takings at an event."""

    async def of_period(self, organization_id: str, first: date, last: date) -> Mapping[str, int]:
        """Return the takings of the shifts that were opened on these UTC days."""
