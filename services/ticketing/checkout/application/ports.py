"""What the checkout needs from higher packages."""

from collections.abc import Sequence
from datetime import datetime
from typing import Protocol

from services.ticketing.core.domain.commissions import Referral
from services.ticketing.core.domain.consent import ConsentRequest
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order


class PromoterRefs(Protocol):
    """Recognizes the links of promoters."""

    async def find_referral(self, event_id: str, event: Event, ref: str) -> Referral | None:
        """Return the terms of the promoter whose `ref` counts for an event, or None."""
        ...


class BuyerSecrets(Protocol):
    """Derives pseudonymous IDs and tokens."""

    def digest(self, purpose: str, value: str) -> str:
        """Return a keyed hash."""
        ...

    def mailbox_id(self, email: str) -> str:
        """Return the ID that the limits of a confirmed address count by."""
        ...

    def network_id(self, client_address: str) -> str:
        """Return the ID that the limits of carts and unconfirmed addresses count by."""
        ...

    def checkout_token(self, order_id: str, generation: int) -> str:
        """Return the order token for the browser that places an order."""
        ...

    def checkout(self, token: str) -> tuple[str, int] | None:
        """Return the order ID and the generation in a checkout token, or None."""
        ...

    def return_token(self, order_id: str, now: datetime) -> str:
        """Return the short-lived token for an order's success URL."""
        ...


class OptIns(Protocol):
    """Stores the consent checkboxes that a buyer has ticked."""

    def verify(self, tokens: Sequence[str]) -> Sequence[ConsentRequest]:
        """Return the ticked checkboxes without reading the database, or raise `InvalidError`."""
        ...

    async def record(self, order: Order, email: str, requests: Sequence[ConsentRequest]) -> None:
        """Replace the ticked checkboxes of an order. `email` is the address of an account."""
        ...
