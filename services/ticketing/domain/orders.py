"""Orders: what was bought, what was paid for it, and what follows from both.

News of a payment may come late, twice and in any order. So an order keeps what it was told as
amounts and states that add up to the same in any order, and `next_step` says what is to be done
about them. Stock and ledger follow from the difference that a step makes: whatever changes an
order, its tickets are counted, and its money is booked, once.
"""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError

TicketStatus = Literal[
    "PENDING_PAYMENT",
    "ACTIVE",
    "USED",
    "DISPUTED",
    "CANCELLED",
    "REFUNDED",
    "PAYMENT_FAILED",
]
OrderStatus = Literal["PENDING", "COMPLETED", "CANCELLED"]
# What can be due of an order: the end of its hold, or money that it owes.
Due = Literal["hold", "refund"]
MAX_TICKETS: Final = 100
# The payment provider ends no session earlier than half an hour after it was made.
SESSION = timedelta(minutes=31)
# After the session: clocks differ, and the provider tells of a payment in the last second, too.
HOLD = SESSION + timedelta(minutes=4)
# When to ask again about money that takes days.
SLOW_PAYMENT = timedelta(days=1)
# What takes up a place: by an unfinished payment, or for good.
HELD: Final[frozenset[TicketStatus]] = frozenset({"PENDING_PAYMENT"})
SOLD: Final[frozenset[TicketStatus]] = frozenset({"ACTIVE", "USED", "DISPUTED"})


class Ticket(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A place for one person; the price is the one that it was bought at, in the minor unit.

    ``admission_key`` is the idempotency key of the check that let somebody in, if it had one.
    """

    id: str
    type_id: str
    type_name: str
    attendee_name: str
    price: int
    status: TicketStatus
    used_at: datetime | None = None
    admission_key: str | None = None

    @property
    def keeps_place(self) -> bool:
        """Whether its place counts as sold; who was let in is inside, paid back or not."""
        return self.status in SOLD or self.used_at is not None


class Dispute(msgspec.Struct, frozen=True, kw_only=True):
    """A buyer who asks the bank for the money back; it stays away unless the dispute is won."""

    id: str
    amount: int
    state: Literal["open", "won", "lost"] = "open"

    @property
    def outcome(self) -> str | None:
        """What the bank has decided, ``None`` until it has."""
        return None if self.state == "open" else self.state


class FailedRefund(msgspec.Struct, frozen=True, order=True):
    """A refund that did not reach the buyer. The amount is in minor units."""

    id: str
    amount: int


class Payment(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What is known of an order's money, in the minor unit.

    Args:
        id: the provider's, once there is one.
        page: the id of the page on which it was made.
        refunded: the sum of the refunds that have not failed. Together with the failed refunds it
            only grows, which lets webhook events be merged in any order.
        is_processing: the buyer did what there was to do, and the money comes within days.
        has_ended: no money comes any more.
    """

    id: str = ""
    page: str = ""
    received: int = 0
    refunded: int = 0
    is_processing: bool = False
    has_ended: bool = False
    disputes: tuple[Dispute, ...] = ()
    failed_refunds: tuple[FailedRefund, ...] = ()

    @property
    def attempted_refunds(self) -> int:
        """The sum of all refunds, including the failed ones."""
        return self.refunded + sum(refund.amount for refund in self.failed_refunds)

    @property
    def left(self) -> int:
        """What came and is still there; what is disputed counts until it is lost."""
        lost = sum(dispute.amount for dispute in self.disputes if dispute.state == "lost")
        return max(self.received - self.refunded - lost, 0)

    @property
    def lost(self) -> int:
        """What a bank took back; a refund may be told of before its payment."""
        return max(self.received - self.refunded, 0) - self.left

    @property
    def disputed(self) -> int:
        """What a bank holds back until a dispute is decided."""
        return sum(dispute.amount for dispute in self.disputes if dispute.state == "open")

    def with_news(self, news: "Payment") -> "Payment":
        """Return the payment with what else was told of it, in whatever order that comes."""
        disputes = {dispute.id: dispute for dispute in self.disputes}
        for dispute in news.disputes:
            known = disputes.get(dispute.id)
            if known is None or known.state == "open":
                disputes[dispute.id] = dispute
        failed_refunds = tuple(sorted({*self.failed_refunds, *news.failed_refunds}))
        attempted = max(self.attempted_refunds, news.attempted_refunds)
        return Payment(
            id=self.id or news.id,
            page=self.page or news.page,
            received=max(self.received, news.received),
            refunded=max(attempted - sum(refund.amount for refund in failed_refunds), 0),
            failed_refunds=failed_refunds,
            is_processing=self.is_processing or news.is_processing,
            has_ended=self.has_ended or news.has_ended,
            disputes=tuple(disputes[key] for key in sorted(disputes)),
        )


class Checkout(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The page on which an order is paid, and where it leads to.

    Args:
        success_url: where the buyer goes who has paid.
        cancel_url: where the buyer goes who has not.
        title: of the event, for the page.
        language: of the page.
        ends_at: from when on nothing can be paid on it.
        id: the provider's, where the page was just made.
        url: the URL of the provider's page. Only the buyer may see it.
    """

    success_url: str
    cancel_url: str
    title: str | None = None
    language: str = "en"
    ends_at: datetime
    id: str = ""
    url: str = ""


class Order(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Tickets that were bought together; each change raises ``version``.

    Args:
        held_until: from when on its tickets may go to others, unless they are paid.
        refund_due: how much has to be back with the buyer in the end, in the minor unit.
        request: tells what was ordered, so that a key used for something else is noticed.
        abandoned_at: when the hold was released without the buyer having paid.
        retried_refunds: how many of the payment's failed refunds have been retried.
    """

    id: str
    user_id: str
    event_id: str
    currency: str
    tickets: tuple[Ticket, ...]
    status: OrderStatus
    created_at: datetime
    held_until: datetime
    checkout: Checkout
    payment: Payment = Payment()
    refund_due: int = 0
    request: str = ""
    version: int = 1
    abandoned_at: datetime | None = None
    retried_refunds: int = 0

    @property
    def has_failed_refund(self) -> bool:
        """Whether money is owed after a failed refund, and waits for a user to retry it."""
        return self.owed > 0 and len(self.payment.failed_refunds) > self.retried_refunds

    def with_payment(self, update: Payment) -> "Order":
        """Return a copy with an update from the payment provider merged in."""
        payment = self.payment.with_news(update)
        if payment.refunded < self.payment.refunded:
            # The failed refund may have been made in the provider's dashboard. It is still owed.
            refund_due = max(self.refund_due, self.payment.refunded)
            return replace(self, payment=payment, refund_due=refund_due)
        return replace(self, payment=payment)

    @property
    def total(self) -> int:
        """What all its tickets cost together."""
        return sum(ticket.price for ticket in self.tickets)

    @property
    def owed(self) -> int:
        """What has yet to be paid back."""
        return min(max(self.refund_due - self.payment.refunded, 0), self.payment.left)

    @property
    def payable(self) -> int:
        """What can be paid back now: disputed money might go back twice."""
        if self.has_failed_refund:
            return 0
        return min(self.owed, max(self.payment.left - self.payment.disputed, 0))

    @property
    def refund_key(self) -> str:
        """The idempotency key of the next refund: it changes only when one has been booked.

        With the amount in it, a second ticket that is taken back while the refund of the first is
        on its way would have the first paid back twice.
        """
        return f"{self.id}:{self.payment.attempted_refunds}"

    @property
    def going_back(self) -> int:
        """What the buyer has back, by a refund or by the bank, or is being paid back."""
        return self.payment.refunded + self.payment.lost + self.payable

    def ticket(self, ticket_id: str) -> Ticket:
        """Return one of the order's tickets."""
        return next(ticket for ticket in self.tickets if ticket.id == ticket_id)

    def has_tickets(self, *statuses: TicketStatus) -> bool:
        """Tell whether any ticket has one of these statuses."""
        return any(ticket.status in statuses for ticket in self.tickets)

    def moved(
        self, old: Collection[TicketStatus], new: TicketStatus, ids: Collection[str] | None = None
    ) -> "Order":
        """Return the order with tickets of some statuses in a new one, all or those of some ids."""
        tickets = [
            replace(ticket, status=new)
            if ticket.status in old and (ids is None or ticket.id in ids)
            else ticket
            for ticket in self.tickets
        ]
        return replace(self, tickets=tuple(tickets))


class Step(StrEnum):
    """What can be done about an order because of its money.

    ``CONFIRM``: money came, its tickets are good. ``RELEASE``: none comes, they go to others.
    ``RESTORE``: money came after that, they are good if there are any left. ``SUSPEND``: the money
    is disputed, nobody is let in. ``REINSTATE``: the dispute is won. ``REVOKE``: the money went
    back, and its tickets go to others. ``TAKE_BACK``: so did the price of one ticket, by the
    provider; less than that is a discount.
    """

    CONFIRM = "confirm"
    RELEASE = "release"
    RESTORE = "restore"
    SUSPEND = "suspend"
    REINSTATE = "reinstate"
    REVOKE = "revoke"
    TAKE_BACK = "take back"


def next_step(order: Order) -> Step | None:
    """Return what is to be done about an order, ``None`` for nothing."""
    payment = order.payment
    if order.status == "PENDING":
        if payment.received:
            return Step.CONFIRM if payment.left else Step.RELEASE
        return Step.RELEASE if payment.has_ended else None
    if order.status == "CANCELLED":
        return Step.RESTORE if payment.left > order.owed else None
    return _next_of_completed(order)


def _next_of_completed(order: Order) -> Step | None:
    payment = order.payment
    # What we owed went back for tickets that were taken back already: the others stay good.
    if payment.received and not payment.left and payment.received > order.refund_due:
        return Step.REVOKE
    if _paid_back(order):
        return Step.TAKE_BACK
    if payment.disputed:
        return Step.SUSPEND if order.has_tickets("ACTIVE") else None
    return Step.REINSTATE if order.has_tickets("DISPUTED") else None


def _paid_back(order: Order) -> list[str]:
    """Return the id of the dearest unused ticket that refunds cover which we did not ask for."""
    unasked = order.payment.refunded - order.refund_due
    unused = [one for one in order.tickets if one.status in SOLD - {"USED"}]
    covered = [one for one in unused if 0 < one.price <= unasked]
    return [one.id for one in sorted(covered, key=lambda one: one.price)[-1:]]


def after(order: Order, step: Step) -> Order:  # noqa: PLR0911 - one for each step
    """Return an order after a step."""
    match step:
        case Step.CONFIRM:
            return replace(order.moved(HELD, "ACTIVE"), status="COMPLETED")
        case Step.RELEASE:
            return replace(order.moved(HELD, "PAYMENT_FAILED"), status="CANCELLED")
        case Step.RESTORE:
            return replace(order.moved({"PAYMENT_FAILED"}, "ACTIVE"), status="COMPLETED")
        case Step.SUSPEND:
            return order.moved({"ACTIVE"}, "DISPUTED")
        case Step.REINSTATE:
            return order.moved({"DISPUTED"}, "ACTIVE")
        case Step.REVOKE:
            return replace(order.moved({"ACTIVE", "DISPUTED"}, "REFUNDED"), status="CANCELLED")
        case Step.TAKE_BACK:
            return refunded(order, _paid_back(order), "REFUNDED")


def settled(order: Order, now: datetime, *, deliverable: bool) -> Order:
    """Return an order after everything that is to be done because of its money.

    Args:
        order: the order.
        now: the present instant.
        deliverable: whether the event takes place and the buyer is still here; otherwise money that
            comes goes back. So does less than the order costs.
    """
    payment = order.payment
    if payment.received:
        order = replace(order, abandoned_at=None)
    elif order.status == "PENDING" and payment.has_ended and payment.page:
        # Without a payment page, the provider failed and the buyer had no chance to pay.
        order = replace(order, abandoned_at=now)
    is_good = deliverable and order.payment.received >= order.total
    while step := next_step(order):
        if is_good or step not in {Step.CONFIRM, Step.RESTORE}:
            order = after(order, step)
        else:
            order = returned(after(order, Step.RELEASE))
    if order.status == "PENDING" and order.payment.is_processing:
        return replace(order, held_until=max(order.held_until, now + SLOW_PAYMENT))
    return order


def returned(order: Order) -> Order:
    """Return an order without tickets whose whole payment has to go back."""
    return replace(order, refund_due=order.payment.received)


def refunded(order: Order, ids: Collection[str] | None, status: TicketStatus) -> Order:
    """Return an order of which tickets are taken back, and their price has to be paid back.

    Args:
        order: the order.
        ids: of the tickets, used ones among them; ``None`` for all that are good.
        status: theirs from now on.

    Raises:
        ConflictError: one of them is not good.
        InvalidError: not a ticket of this order.
    """
    chosen = [ticket for ticket in order.tickets if ids is None or ticket.id in ids]
    if ids is not None and len(chosen) != len(set(ids)):
        raise InvalidError("ticketIds: expected tickets of this order", field="ticketIds")
    returnable = SOLD - {"USED"} if ids is None else SOLD
    good = [ticket for ticket in chosen if ticket.status in returnable]
    if not good or (ids is not None and len(good) != len(chosen)):
        raise ConflictError("only tickets that are good can be refunded; used ones by their ids")
    due = order.refund_due + sum(ticket.price for ticket in good)
    changed = order.moved(SOLD, status, [ticket.id for ticket in good])
    ended = not changed.has_tickets(*SOLD)
    return replace(
        changed,
        refund_due=min(due, order.payment.received),
        retried_refunds=len(order.payment.failed_refunds),
        status="CANCELLED" if ended else order.status,
    )


def without_check_in(order: Order, ticket_id: str) -> Order:
    """Return a copy of an order in which a checked-in ticket can be used again.

    Raises:
        ConflictError: the ticket was refunded, or is not valid for another reason.
    """
    ticket = order.ticket(ticket_id)
    if order.status != "COMPLETED" or ticket.status not in SOLD:
        raise ConflictError("ticketId: the ticket is no longer valid", field="ticketId")
    status: TicketStatus = "DISPUTED" if order.payment.disputed else "ACTIVE"
    unused = replace(ticket, status=status, used_at=None, admission_key=None)
    return replace(order, tickets=tuple(unused if old is ticket else old for old in order.tickets))


class StockChange(msgspec.Struct, frozen=True):
    """How many more tickets of a type are held and sold than before.

    ``version`` is that of the type by whose terms a new order was made.
    """

    type_id: str
    held: int
    sold: int
    version: int | None = None

    @property
    def taken(self) -> int:
        """How many more places are taken."""
        return self.held + self.sold


def stock_changes(before: Order | None, changed: Order) -> Sequence[StockChange]:
    """Return what a change of an order does to the stock, in the order of the types' ids."""
    held, sold = places(changed.tickets)
    if before is not None:
        were_held, were_sold = places(before.tickets)
        held.subtract(were_held)
        sold.subtract(were_sold)
    changes = [StockChange(key, held[key], sold[key]) for key in sorted({*held, *sold})]
    return [change for change in changes if change.held or change.sold]


def places(tickets: Collection[Ticket]) -> tuple[Counter[str], Counter[str]]:
    """Return how many places are held by tickets and how many sold, by the ids of their types."""
    held = Counter(ticket.type_id for ticket in tickets if ticket.status in HELD)
    return held, Counter(ticket.type_id for ticket in tickets if ticket.keeps_place)


def balances(order: Order | None) -> Mapping[str, int]:
    """Return an order's money by account, debits above zero; they always sum to zero.

    ``provider`` is what the payment provider has for us, ``tickets`` what good tickets were sold
    for, less what was given back all the same, and ``buyers`` what has yet to be paid back. Any
    other amount there is money without a ticket.
    """
    if order is None or not order.payment.received:
        return {"provider": 0, "tickets": 0, "buyers": 0}
    good = sum(ticket.price for ticket in order.tickets if ticket.status in SOLD)
    provider = order.payment.left
    tickets = min(good, provider - order.owed)
    return {"provider": provider, "tickets": -tickets, "buyers": tickets - provider}


def bookings(before: Order | None, changed: Order) -> Mapping[str, int]:
    """Return what a change of an order moves between accounts; nothing where it moves nothing."""
    old = balances(before)
    new = balances(changed)
    return {account: new[account] - old[account] for account in new if new[account] != old[account]}
