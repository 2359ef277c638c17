"""Orders that wait for a Checkout Session or that a restore lost, and the provider's reports."""

from datetime import datetime
from typing import Literal

import msgspec

from services.contracts.errors import TooManyRequestsError, UnavailableError
from services.ticketing.core.domain.orders import Order, Payment, SessionTerms, WebhookEvent

State = Literal["unpaid", "listed", "refund pending", "refund failed", "disputed", "returned"]
# Who created a Checkout Session: this installation, a copy of its database under another host name,
# a site with this host name and another key, or an unrelated user of the provider account.
Origin = Literal["own", "copy", "unverified", "foreign"]

# Why a report of the provider is not about an order. `early` is not final: the report names a
# payment, and the order does not know its own payment yet.
Mismatch = Literal["session", "payment", "amount", "currency", "early"]


class ProviderBusyError(TooManyRequestsError, UnavailableError):
    """The provider's rate limit is reached. Jobs treat this as an outage, and clients get a 429."""

    def __init__(self) -> None:
        super().__init__("the payment provider is busy: try again", retry_after=1)


class SessionRequest(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An order in the queue for Checkout Sessions.

    Args:
        id: the order ID.
        ordered_at: the creation time of the order, by which the queue is sorted.
        email: the address of a buyer with an account. A guest buyer's address is on the order.
    """

    id: str
    ordered_at: datetime
    user_id: str
    email: str


class RefundRejectedError(UnavailableError):
    """The provider examined a request for a refund, and has definitely not created the refund."""


class ProviderRecord(msgspec.Struct, frozen=True, kw_only=True):
    """An event or an open Checkout Session that was fetched from the payment provider.

    Args:
        order_id: the order ID. It is empty if the record identifies only the payment.
        session: the terms of a Checkout Session. Refunds and disputes have none.
    """

    order_id: str
    payment: Payment
    created_at: datetime
    currency: str
    session: SessionTerms | None


class SessionDetails(msgspec.Struct, frozen=True, kw_only=True):
    """What a Checkout Session records about its order. Those of release 0.2.0 name no event."""

    email: str = ""
    language: str = ""
    order_number: str | None = None
    event_id: str | None = None
    event_title: str | None = None


class LostOrder(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The payment state of an order that a restore lost. Only the provider knows its buyer.

    Args:
        is_refund_approved: whether this installation may expire the Checkout Session and refund
            the payment. Otherwise the order is only listed, because it may still exist elsewhere.
        restored_to: the target of the restore that lost the order.
        is_announced: whether the refund was announced to the buyer and the organizer.
    """

    id: str
    currency: str
    is_refund_approved: bool
    restored_to: datetime | None = None
    is_announced: bool = False
    payment: Payment = Payment()
    version: int = 1

    @property
    def state(self) -> State:
        """What happened to the money. "returned" covers refunds and lost disputes."""
        if not self.payment.balance:
            return "returned" if self.payment.received else "unpaid"
        if self.payment.disputed:
            return "disputed"
        if self.payment.failed_refunds:
            return "refund failed"
        return "refund pending" if self.is_refund_approved else "listed"

    @property
    def owed(self) -> int:
        """The amount that the buyer has not got back, in minor units."""
        return self.payment.balance

    @property
    def has_failed_refund(self) -> bool:
        """Whether money is owed after a failed refund, which is not retried."""
        return self.state == "refund failed"

    @property
    def refundable_now(self) -> int:
        """The amount to refund now, in minor units."""
        return self.payment.balance if self.state == "refund pending" else 0

    @property
    def refund_key(self) -> str:
        """The idempotency key of the refund. It is the same in every restore of a backup."""
        return f"lost:{self.id}:{self.payment.attempted_refunds}"

    @property
    def is_due(self) -> bool:
        """Whether a refund must be sent, or a Checkout Session must be expired or polled."""
        can_be_paid = self.state == "unpaid" and not self.payment.has_ended
        return self.refundable_now > 0 or (self.is_refund_approved and can_be_paid)


def find_mismatch(
    order: Order | LostOrder, report: WebhookEvent | ProviderRecord, *, has_own_link: bool
) -> Mismatch | None:
    """Return why a report that names an order is not about that order's payment, if it is not.

    An order ID in the metadata proves nothing. Anything that uses the provider account can set it,
    and a copy of this installation has the same order IDs.

    Args:
        order: the order that the report names.
        report: the provider's report.
        has_own_link: whether this installation signed the reported session's cancel link.
    """
    known = order.payment
    reported = report.payment
    if report.session is not None:
        # A retry can leave an unused session. Only the one that the buyer was sent to is binding.
        is_bound = isinstance(order, Order) and order.checkout.url and known.session_id
        if reported.session_id != known.session_id and (is_bound or not has_own_link):
            return "session"
        if isinstance(order, Order) and report.session.total != order.total:
            return "amount"
    if report.currency not in {"", order.currency}:
        return "currency"
    if known.id and reported.id not in {"", known.id}:
        return "payment"
    return "early" if reported.id and not known.id and not reported.session_id else None
