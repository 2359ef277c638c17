"""The criteria and results of an organizer's order search."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from typing import Literal, NamedTuple

from services.contracts.errors import InvalidError
from services.ticketing.core.domain.emails import email_address
from services.ticketing.core.domain.orders import OrderDetails

OrderState = Literal["confirmed", "pending", "refunded", "cancelled"]
# The creation time and ID of the last order that a search has examined.
Position = tuple[datetime, str]


class OrderCriteria(NamedTuple):
    """Selects an organizer's orders by an order number, a ticket's code, a name or an address."""

    organizer_id: str
    event_id: str | None = None
    state: str | None = None
    query: str = ""

    @property
    def email(self) -> str | None:
        """The query in lower case, if it is a complete email address."""
        with suppress(InvalidError):
            return email_address(self.query.strip())
        return None


class OrderResults(NamedTuple):
    """A page of orders. `position` is None on the last page. Any page can be empty."""

    items: Sequence[OrderDetails]
    position: Position | None
