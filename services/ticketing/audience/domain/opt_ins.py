"""Checkboxes that a buyer has ticked, until the order is confirmed."""

from datetime import datetime, timedelta

import msgspec

from services.ticketing.audience.domain.contacts import ConsentRecord
from services.ticketing.core.domain.consent import ConsentRequest

# Covers the slowest delayed payment method.
LIFETIME = timedelta(days=30)
# A late payment can still confirm a cancelled order, and a buyer can still correct an address.
GRACE_PERIOD = timedelta(days=2)
# An unpaid order is checked often while its buyer is on the payment page, and rarely afterwards.
PAYMENT_PERIOD = timedelta(hours=1)
SHORT_WAIT = timedelta(seconds=3)
LONG_WAIT = timedelta(minutes=10)


class OptIn(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The ticked checkboxes of one order. `id` is the order's ID."""

    id: str
    email: str
    is_confirmed: bool
    requests: tuple[ConsentRequest, ...]
    at: datetime
    account_id: str | None = None

    def consent(self, request: ConsentRequest) -> ConsentRecord:
        """Return the record of one checkbox."""
        return ConsentRecord(
            at=self.at,
            action="subscribed",
            source="checkout",
            wording=request.wording,
            language=request.language,
            order_id=self.id,
            is_confirmed=self.is_confirmed,
        )
