"""The order state machine.

Payment updates can arrive late, twice and out of order. An order therefore merges them into one
`Payment`, with the same result in any order, and `next_step` derives the next transition from that
state. Stock and ledger changes are computed by comparing an order before and after a change.
"""

from collections import Counter
from collections.abc import Collection, Mapping
from datetime import datetime, timedelta
from enum import StrEnum
from operator import attrgetter
from typing import Final, Literal, NamedTuple

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError
from services.contracts.guest_buyers import recipient_id
from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain import money
from services.ticketing.core.domain.add_ons import TicketAddOn
from services.ticketing.core.domain.commissions import Referral
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.questions import Answer
from services.ticketing.core.domain.refund_policies import RefundPolicy
from services.ticketing.core.domain.totals import Booking, Tax, taxes_of
from services.ticketing.core.domain.zones import TableBooking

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
GuestKind = Literal["guest-list", "complimentary"]
# The kinds of background work on an order: releasing an expired hold, or sending a refund.
Due = Literal["hold", "refund"]
MAX_TICKETS: Final = 100
MAX_AMOUNT_REFUNDS: Final = 20
# Stripe requires a Checkout Session to stay open for at least 30 minutes after its creation. The
# extra minute allows for a slow request and clock skew.
MIN_SESSION_DURATION = timedelta(minutes=31)
SESSION_DURATION = timedelta(minutes=32)
# Tickets stay reserved for longer than the Stripe Checkout Session is open, to allow for clock skew
# and last-second payments.
HOLD_DURATION = SESSION_DURATION + timedelta(minutes=3)
CART_DURATION = timedelta(minutes=10)
# The buyer's time to notice a mistyped address, including the time on the payment page.
LINK_LOCK_DURATION = timedelta(hours=1)
# How long a hold is extended while a delayed payment, such as a bank debit, is processing.
DELAYED_PAYMENT_HOLD = timedelta(days=1)
# The ticket statuses that count as held stock and as sold stock.
HELD: Final[frozenset[TicketStatus]] = frozenset({"PENDING_PAYMENT"})
SOLD: Final[frozenset[TicketStatus]] = frozenset({"ACTIVE", "USED", "DISPUTED"})
MAX_ATTENDEE_NAME = 200
# The start of the ID of a refund that an administrator paid by bank transfer (ADR 88).
BANK_REFUND_PREFIX: Final = "bank_"
# Stripe's statuses of an undecided dispute, in the order in which they can occur.
OPEN_DISPUTE_STATUSES: Final = (
    *("warning_needs_response", "warning_under_review", "needs_response", "under_review"),
    *("appeal_needs_response", "appeal_under_review"),
)


class DoorState(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What the scan log says about a ticket. See `door.domain.projection`.

    Args:
        scanned_at: the time of the scan that caused `presence`.
        gate_id: the gate of that scan.
        used_at: a copy of the ticket's `used_at`. Release 0.2.0 ignores this state if they differ.
        without_code: whether every entry was by name or by ticket ID. See `check_ins`.
    """

    presence: Literal["inside", "outside"] | None = None
    scanned_at: datetime | None = None
    gate_id: str | None = None
    used_at: datetime | None = None
    without_code: bool = False


class PricePart(NamedTuple):
    """The admission or one add-on in a ticket's price. `add_on` is None for the admission."""

    price: int
    fee: int
    vat_rate: int
    add_on: TicketAddOn | None = None


class Ticket(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A ticket for one attendee.

    Args:
        price: what the buyer pays, in minor units, including VAT, add-ons and any booking fee.
        fee: the ticket's share of the order's platform fee. Each add-on has its own.
        passes_fee: whether `fee` was added to the price. Otherwise the organizer absorbs it.
        vat_rate: the VAT rate at the time of purchase, in basis points.
        retained: the part of the price that was not refunded when the buyer returned the ticket.
        admission_key: the digest of the check-in request's idempotency key, if it had one.
        generation: how often the ticket's code was replaced. Earlier generations are rejected.
        min_next_generation: set by a restore, which may have lost the generations below it.
        reissued_at: when the organizer last reissued the code, most recent first.
        discount: the ticket's share of the promo code's discount. `price` is the reduced price.
        allotment_id: the allotment that the ticket returns to when it is released.
        listed_at: when the holder listed the ticket for resale. A listed ticket is CANCELLED,
            retains its whole price, and has its listing as `allotment_id`.
        listing_count: how often the ticket has been listed for resale.
        resold_at: when the ticket was refunded because the next buyer had paid.
        has_resale_price: whether a listing's face value made the ticket cheaper than its type.
        holder_id: the user who received the ticket by transfer. None means the order's payer.
        transfer_count: how often the ticket has changed its holder.
        answers: the answers to the questions per ticket. Read them with `answers.of_ticket`.
        confirmed_age: the minimum age that the buyer or the recipient has confirmed.
        is_charged_back: whether a lost dispute revoked the ticket. A late win can restore it.
        add_ons: the extras that were bought with the ticket (ADR 136).
    """

    id: str
    type_id: str
    type_name: str
    attendee_name: str
    price: int
    status: TicketStatus
    used_at: datetime | None = None
    admission_key: str | None = None
    generation: int = 0
    min_next_generation: int = 0
    reissued_at: tuple[datetime, ...] = ()
    fee: int = 0
    passes_fee: bool = False
    vat_rate: int = 0
    retained: int = 0
    door: DoorState | None = None
    discount: int = 0
    allotment_id: str | None = None
    listed_at: datetime | None = None
    listing_count: int = 0
    resold_at: datetime | None = None
    has_resale_price: bool = False
    holder_id: str | None = None
    transfer_count: int = 0
    answers: tuple[Answer, ...] = ()
    confirmed_age: int | None = None
    is_charged_back: bool = False
    add_ons: tuple[TicketAddOn, ...] = ()

    @property
    def next_generation(self) -> int:
        """The generation of the code that replaces the current one."""
        return max(self.generation + 1, self.min_next_generation)

    @property
    def booking_fee(self) -> int:
        """The platform fee that the buyer pays on top of the organizer's price."""
        return self.fee if self.passes_fee else 0

    @property
    def admission_price(self) -> int:
        """The price without the add-ons."""
        return self.price - sum(add_on.price for add_on in self.add_ons)

    @property
    def parts(self) -> list[PricePart]:
        """The admission and then each add-on. Their prices sum to `price`."""
        return [
            PricePart(self.admission_price, self.fee, self.vat_rate),
            *(PricePart(item.price, item.fee, item.vat_rate, item) for item in self.add_ons),
        ]

    @property
    def holds_add_ons(self) -> bool:
        """Whether the unredeemed add-ons count as taken. Otherwise they are back in stock."""
        return self.status in HELD | SOLD or self.is_listed

    @property
    def has_used_add_on(self) -> bool:
        """Whether an add-on was redeemed with the ticket's code, which only the holder can show."""
        redemptions = (item for add_on in self.add_ons for item in add_on.counted_redemptions)
        return any(not item.without_code for item in redemptions)

    @property
    def redeemed_price(self) -> int:
        """The price of the redeemed add-on units, which no return or resale refunds."""
        return sum(add_on.unit_price * add_on.redeemed for add_on in self.add_ons)

    def given_back(self, retained: int) -> "Ticket":
        """Return a refunded copy that retains an amount, and the price of its redeemed units."""
        add_ons = tuple(
            replace(item, retained=item.unit_price * item.redeemed) for item in self.add_ons
        )
        retained += self.redeemed_price
        return replace(self.revoked("REFUNDED"), retained=retained, add_ons=add_ons)

    @property
    def face_value(self) -> int:
        """The organizer's price of the admission, before discount and booking fee."""
        return self.admission_price - self.booking_fee + self.discount

    @property
    def unrefunded_price(self) -> int:
        """The part of the price that counts as revenue."""
        return self.price if self.status in SOLD else self.retained

    @property
    def counts_as_sold(self) -> bool:
        """Whether the ticket counts as sold stock. A used ticket does, even after a refund."""
        return self.status in SOLD or self.used_at is not None

    @property
    def is_listed(self) -> bool:
        """Whether the ticket is listed for resale. It is neither valid nor refunded then."""
        return self.status == "CANCELLED" and self.listed_at is not None

    def revoked(self, status: TicketStatus) -> "Ticket":
        """Return a copy that is refunded in full. This ends any listing for resale."""
        return replace(self, status=status, retained=0, listed_at=None)


class Dispute(msgspec.Struct, frozen=True, kw_only=True):
    """A chargeback or an inquiry by the buyer's bank. The amount is in minor units.

    Args:
        state: an inquiry that was closed without a chargeback counts as won.
        status: the provider's status. It is empty if release 0.2.0 recorded the dispute.
        reason: the provider's category, such as ``fraudulent``.
        respond_by: the deadline for evidence. None if it is unknown or no response is allowed.
    """

    id: str
    amount: int
    state: Literal["open", "won", "lost"] = "open"
    status: str = ""
    reason: str = ""
    respond_by: datetime | None = msgspec.field(default=None, name="respondBy")

    @property
    def progress(self) -> tuple[int, int, float]:
        """Sorts the reports of one dispute by time. A lost dispute can later be won."""
        statuses = ("", *OPEN_DISPUTE_STATUSES)
        stage = statuses.index(self.status) if self.status in statuses else len(statuses)
        deadline = self.respond_by.timestamp() if self.respond_by else 0
        return ("open", "lost", "won").index(self.state), stage, deadline

    @property
    def outcome(self) -> str | None:
        """The result of the dispute ("won" or "lost"), or None while it is open."""
        return None if self.state == "open" else self.state


class FraudWarning(msgspec.Struct, frozen=True, order=True):
    """An early fraud warning: the card issuer suspects that the payment was not authorized."""

    id: str


def _latest_reports(*reports: Dispute) -> tuple[Dispute, ...]:
    """Return the most advanced report of each dispute, sorted by ID."""
    latest = {report.id: report for report in sorted(reports, key=attrgetter("id", "progress"))}
    return tuple(latest.values())


def changed_disputes(before: Collection[Dispute], after: Collection[Dispute]) -> list[Dispute]:
    """Return the disputes that were opened or decided between two states of a payment."""
    states = {(dispute.id, dispute.state) for dispute in before}
    return [dispute for dispute in after if (dispute.id, dispute.state) not in states]


class DisputeChange(msgspec.Struct, frozen=True):
    """A new state of a dispute, with the time at which the provider reported it."""

    at: datetime
    dispute: Dispute


class FailedRefund(msgspec.Struct, frozen=True, order=True):
    """A refund that did not reach the buyer. The amount is in minor units."""

    id: str
    amount: int


class Refund(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One refund attempt at the payment provider, or a bank transfer. The amount is in minor units.

    Args:
        awaits_funds: the refund is pending because the platform's balance is too low.
        reference: the reference of a bank transfer.
    """

    id: str
    amount: int
    state: Literal["pending", "succeeded", "failed"]
    created_at: datetime
    awaits_funds: bool = False
    reference: str = ""

    @property
    def is_bank_transfer(self) -> bool:
        """Whether the refund was paid from the platform's bank account, not by the provider."""
        return self.id.startswith(BANK_REFUND_PREFIX)

    @property
    def progress(self) -> tuple[int, bool]:
        """Sorts the reports of one refund by time. A refund can fail after it has succeeded."""
        return ("pending", "succeeded", "failed").index(self.state), not self.awaits_funds


class Payment(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The payment state of an order, or a partial update to it. Amounts are in minor units.

    Args:
        id: the ID of the Stripe PaymentIntent, once it exists.
        session_id: the ID of the Checkout Session.
        refunded: the sum of the refunds that have not failed. Together with the failed refunds it
            only grows, which lets webhook events be merged in any order.
        is_processing: the buyer completed checkout with a payment method that takes days.
        has_ended: the session expired or the payment failed.
        refunds: the refund attempts that the provider has reported, oldest first.
        disputes: the chargebacks, for which the provider withdraws the money.
        inquiries: the bank's questions, which withdraw nothing. An inquiry that escalates is
            also in `disputes`, with the same ID.
    """

    id: str = ""
    session_id: str = ""
    received: int = 0
    refunded: int = 0
    is_processing: bool = False
    has_ended: bool = False
    disputes: tuple[Dispute, ...] = ()
    failed_refunds: tuple[FailedRefund, ...] = ()
    refunds: tuple[Refund, ...] = ()
    inquiries: tuple[Dispute, ...] = ()
    fraud_warnings: tuple[FraudWarning, ...] = ()

    @property
    def unescalated_inquiries(self) -> list[Dispute]:
        """The inquiries that have not become chargebacks."""
        chargeback_ids = {dispute.id for dispute in self.disputes}
        return [inquiry for inquiry in self.inquiries if inquiry.id not in chargeback_ids]

    @property
    def attempted_refunds(self) -> int:
        """The sum of all refunds, including the failed ones."""
        return self.refunded + sum(refund.amount for refund in self.failed_refunds)

    @property
    def refunded_by_bank(self) -> int:
        """The part of `refunded` that was paid by bank transfer."""
        return sum(refund.amount for refund in self.refunds if refund.is_bank_transfer)

    @property
    def balance(self) -> int:
        """The amount received, minus refunds and lost disputes."""
        lost = sum(dispute.amount for dispute in self.disputes if dispute.state == "lost")
        return max(self.received - self.refunded - lost, 0)

    @property
    def lost(self) -> int:
        """The amount lost in disputes, at most the amount received and not refunded."""
        return max(self.received - self.refunded, 0) - self.balance

    @property
    def disputed(self) -> int:
        """The amount that is withheld in open disputes."""
        return sum(dispute.amount for dispute in self.disputes if dispute.state == "open")

    def merged(self, update: "Payment") -> "Payment":
        """Return a copy with an update merged in. The order of updates does not matter."""
        inquiries = _latest_reports(*self.inquiries, *update.inquiries)
        closed_ids = {inquiry.id for inquiry in inquiries if inquiry.state != "open"}
        # Release 0.2.0 recorded an inquiry as a chargeback without a status.
        disputes = tuple(
            dispute
            for dispute in _latest_reports(*self.disputes, *update.disputes)
            if dispute.status or dispute.state != "open" or dispute.id not in closed_ids
        )
        reports = sorted((*self.refunds, *update.refunds), key=attrgetter("progress"))
        refunds = {refund.id: refund for refund in reports}.values()
        failures = [
            FailedRefund(item.id, item.amount) for item in refunds if item.state == "failed"
        ]
        failed_refunds = tuple(sorted({*self.failed_refunds, *update.failed_refunds, *failures}))
        attempted = max(
            self.attempted_refunds,
            update.attempted_refunds,
            sum(refund.amount for refund in refunds),
        )
        return Payment(
            id=self.id or update.id,
            session_id=self.session_id or update.session_id,
            received=max(self.received, update.received),
            refunded=max(attempted - sum(refund.amount for refund in failed_refunds), 0),
            failed_refunds=failed_refunds,
            refunds=tuple(sorted(refunds, key=attrgetter("created_at", "id"))),
            is_processing=self.is_processing or update.is_processing,
            has_ended=self.has_ended or update.has_ended,
            disputes=disputes,
            inquiries=inquiries,
            fraud_warnings=tuple(sorted({*self.fraud_warnings, *update.fraud_warnings})),
        )


class SessionTerms(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What the provider reports about a Checkout Session. The total is in minor units."""

    total: int
    cancel_url: str
    created_at: datetime | None = None


class WebhookEvent(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A payment update that the provider sent by webhook.

    Args:
        id: the provider's event ID, which is the same for each redelivery.
        order_id: the order ID. It is empty if the event identifies only the payment.
        payment: the reported payment state.
        currency: the reported currency. Release 0.2.0 did not store it.
        session: the terms of the Checkout Session, if the event is about one.
    """

    id: str
    order_id: str = ""
    payment: Payment
    currency: str = ""
    session: SessionTerms | None = None


class Checkout(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The Checkout Session of an order: the payment page that the provider hosts.

    Args:
        success_url: the URL the buyer is redirected to after paying.
        cancel_url: the URL the buyer is redirected to after cancelling.
        title: the event title shown on the payment page.
        language: the language of the payment page.
        ends_at: when the session expires.
        id: the session ID. It is set only in the result of creating the session.
        url: the URL of the payment page. Only the buyer may see it.
        requires_card: whether delayed payment methods are excluded, because the order holds a
            ticket that is listed for resale.
        excludes_delayed_methods: whether the event is too close for a delayed payment to settle.
    """

    success_url: str
    cancel_url: str
    title: str | None = None
    language: str = "en"
    ends_at: datetime
    id: str = ""
    url: str = ""
    requires_card: bool = False
    excludes_delayed_methods: bool = False


class GuestListEntry(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Marks an order that the organizer gave away. The guest's name is on its tickets.

    Args:
        kind: a guest list entry, which is checked in by name, or tickets that were sent by email.
        email: the recipient of complimentary tickets. It is empty after the erasure.
        added_by: the user who added, last changed or kept the entry. Release 0.2.0 set none.
        note: a remark for the door lead. It is erased with the guest's name.
        host: the name of the host whose allowance the entry uses.
        organization_id: set with `host`, so that the organization's erasure finds the name.
    """

    kind: GuestKind
    email: str = ""
    added_by: str | None = None
    note: str = ""
    host: str = ""
    organization_id: str | None = None


class OutsideTicket(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Marks an order for one ticket that another platform sold (ADR 140).

    Args:
        source: the name of that platform, as the organizer entered it.
        code: the text of the ticket's barcode or QR code. It is empty after the erasure.
        added_by: the user who imported, last changed or kept the ticket.
    """

    source: str
    code: str = ""
    added_by: str | None = None


class DoorSale(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Marks an order that the box office sold. Its money is in a shift, not in `Order.payment`.

    Args:
        tender: "cash", "card" for the organizer's own terminal, or "free".
        is_oversold: whether an offline device sold the tickets although too few were left.
        is_voided: whether a lead has approved a void of the sale.
    """

    shift_id: str
    device_id: str
    tender: str
    is_oversold: bool = False
    is_voided: bool = False


class GuestBuyer(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Marks an order that was bought without an account (ADR 81).

    Args:
        email: the address, in lower case. It is empty in a cart and after the erasure.
        link_generation: how often the order's link was revoked. Earlier links are rejected.
        is_unconfirmed: whether the buyer has only typed the address (ADR 100).
        was_typed: whether the address was confirmed only after the order, perhaps by someone else.
        locked_until: until when the emailed link can only read the order, because an unconfirmed
            address may be a stranger's. None once the buyer has approved the address.
        corrections: how often the buyer has replaced the unconfirmed address.
    """

    email: str = ""
    link_generation: int = 0
    is_unconfirmed: bool = False
    was_typed: bool = False
    locked_until: datetime | None = None
    corrections: int = 0

    @property
    def checkout_generation(self) -> int:
        """The generation of the buyer's own token, which a correction does not revoke."""
        return self.link_generation - self.corrections


class AppliedCode(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The promo code of an order.

    Args:
        text: the code that the buyer entered, normalized.
        version: the version of the code that the order was priced with.
    """

    id: str
    text: str
    version: int = 1


class RefundHold(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Marks a refund that would take a seller's debt above the limit (ADR 87).

    Args:
        refund_due: the order's `refund_due` that the hold, or the decision on it, covers.
        state: "waiting" until an administrator has decided.
        is_announced: whether the buyer was notified of the hold.
    """

    seller_id: str
    refund_due: int
    state: Literal["waiting", "declined", "approved"]
    is_announced: bool = False


class Order(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Tickets that were bought together; each change increments ``version``.

    Args:
        number: the short order number that buyers and organizers see. It is not unique.
        held_until: when the tickets are released if the order is still unpaid.
        refund_due: the total to refund in minor units, including refunds already sent.
        purchase_digest: the hash of the purchase, to detect repeats and reused idempotency keys.
        abandoned_at: when the hold was released without the buyer having paid.
        is_called_off: whether a change of the event or a moderation measure ended the hold.
        retried_refunds: how many of the payment's failed refunds have been retried.
        resent_at: when the organizer last resent the tickets, most recent first.
        refund_policy: the event's policy at the time of purchase.
        event_start: the event's start at the time of purchase. Release 0.2.0 did not store it.
        paid_after_move_at: when the payment arrived, if the event had moved since the order.
        restarted_deadline: the end of the withdrawal period when it last restarted. It is stored
            only to be announced. `withdrawals.deadline` returns the deadline that applies.
        amount_refunds: the amounts that the organizer refunded without revoking tickets, by the
            digest of the request's idempotency key.
        guest: set if the organizer gave the tickets away. No account owns such an order.
        channel: set if the order is neither bought online nor given away. See `channels`.
        door_sale: the shift and the tender of an order that the box office sold.
        outside: the source and the code of an imported ticket.
        valid_until: the cut-off time of a guest list entry, after which its guests cannot enter.
        table: set if the order books a table. See `table_bookings`.
        dispute_history: when disputes were opened and closed.
        code: the promo code that the order was placed with.
        guest_buyer: set while no account owns a bought order. `user_id` is then a pseudonym.
        mailbox_id: the keyed hash of the buyer's confirmed address, which the limits count by.
            Without a confirmed address, it is the hash of the buyer's network.
        answers: the answers to the questions per order. Read them with `answers.of_order`.
        is_cart: whether the order only holds tickets until its buyer checks out (ADR 100).
        cart_code: the promo code that a cart was priced with, even if it changed no price.
        ref: the `ref` of the link that the buyer followed. It may belong to no promoter.
        referral: the promoter who had that `ref`. Release 0.2.0 did not store it.
        source: what led the buyer to the event. Read it with `sources.source_of`.
        campaign_id: the campaign that the buyer's link named, if the source is a campaign.
        language: the language of the page on which the buyer ordered, if the client sent it. It
            takes precedence over the language of the buyer's profile.
    """

    id: str
    number: str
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
    purchase_digest: str = ""
    version: int = 1
    abandoned_at: datetime | None = None
    is_called_off: bool = False
    retried_refunds: int = 0
    resent_at: tuple[datetime, ...] = ()
    refund_policy: RefundPolicy
    event_start: datetime | None = None
    paid_after_move_at: datetime | None = None
    restarted_deadline: datetime | None = None
    amount_refunds: Mapping[str, int] = {}
    booking: Booking = Booking()
    refund_hold: RefundHold | None = None
    guest: GuestListEntry | None = None
    channel: str | None = None
    door_sale: DoorSale | None = None
    outside: OutsideTicket | None = None
    valid_until: datetime | None = None
    table: TableBooking | None = None
    dispute_history: tuple[DisputeChange, ...] = ()
    code: AppliedCode | None = None
    guest_buyer: GuestBuyer | None = None
    mailbox_id: str | None = None
    answers: tuple[Answer, ...] = ()
    is_cart: bool = False
    cart_code: str | None = None
    ref: str | None = None
    referral: Referral | None = None
    source: str | None = None
    campaign_id: str | None = None
    language: str | None = None

    @property
    def buyer_id(self) -> str:
        """The ID with which the payer authenticates: the account, or this order's guest buyer.

        Check access with this ID. A guest buyer's `user_id` is shared by similar addresses.
        """
        is_guest = self.guest_buyer is not None and self.user_id != DELETED_USER_ID
        return recipient_id(self.id) if is_guest else self.user_id

    @property
    def is_issued_by_organizer(self) -> bool:
        """Whether no account owns the order, and the payment provider has none of its money.

        This applies to every channel except the online sale. `user_id` is `DELETED_USER_ID`.
        """
        return self.guest is not None or self.channel is not None

    @property
    def has_failed_refund(self) -> bool:
        """Whether money is owed after a failed refund, and waits for a user to retry it."""
        return self.owed > 0 and len(self.payment.failed_refunds) > self.retried_refunds

    @property
    def has_failed_payment(self) -> bool:
        """Whether the buyer completed the checkout, but the delayed payment never arrived."""
        payment = self.payment
        return self.status == "CANCELLED" and payment.is_processing and not payment.received

    @property
    def awaits_session(self) -> bool:
        """Whether the order is unpaid, and has no payment page to send the buyer to yet."""
        return self.status == "PENDING" and not self.checkout.url

    def with_payment(self, update: Payment) -> "Order":
        """Return a copy with an update from the payment provider merged in."""
        payment = self.payment.merged(update)
        if payment.refunded < self.payment.refunded:
            # The failed refund may have been made in the provider's dashboard. It is still owed.
            refund_due = max(self.refund_due, self.payment.refunded)
            return replace(self, payment=payment, refund_due=refund_due)
        return replace(self, payment=payment)

    @property
    def total(self) -> int:
        """The total price of the order's tickets, in minor units."""
        return sum(ticket.price for ticket in self.tickets)

    @property
    def discount(self) -> int:
        """The promo code's discount, in minor units. `total` is the amount after it."""
        return sum(ticket.discount for ticket in self.tickets)

    @property
    def booking_fee(self) -> int:
        """The platform fee that was passed on to the buyer, in minor units."""
        return sum(ticket.booking_fee for ticket in self.tickets)

    @property
    def taxes(self) -> tuple[Tax, ...]:
        """The total by VAT rate, before refunds."""
        parts = (part for ticket in self.tickets for part in ticket.parts)
        return taxes_of((part.vat_rate, part.price) for part in parts)

    @property
    def is_test(self) -> bool:
        """Whether the order was paid through the simulator or in Stripe's test mode."""
        return self.payment.session_id.startswith("cs_test_")

    @property
    def was_confirmed(self) -> bool:
        """Whether the tickets were valid at some time."""
        return not self.has_tickets("PENDING_PAYMENT", "PAYMENT_FAILED")

    @property
    def refundable(self) -> int:
        """The part of the payment for which no refund has been requested, in minor units."""
        return self.payment.balance - self.owed

    @property
    def owed(self) -> int:
        """The amount that still has to be refunded, in minor units."""
        return min(max(self.refund_due - self.payment.refunded, 0), self.payment.balance)

    @property
    def refundable_now(self) -> int:
        """The amount to refund now. The provider rejects refunds during a chargeback."""
        return 0 if self.has_failed_refund or self.payment.disputed else self.owed

    @property
    def refund_key(self) -> str:
        """The idempotency key of the next refund. It changes only when a refund is recorded.

        The key must not include the amount. Otherwise, revoking a second ticket while the first
        refund is in flight would refund the first ticket twice.
        """
        return f"{self.id}:{self.payment.attempted_refunds}"

    @property
    def returned_amount(self) -> int:
        """The amount that was refunded, charged back, or is about to be refunded."""
        unsent = 0 if self.has_held_refund else self.refundable_now
        return self.payment.refunded + self.payment.lost + unsent

    @property
    def has_held_refund(self) -> bool:
        """Whether a refund waits for the organizer's money or an administrator's approval."""
        hold = self.refund_hold
        return hold is not None and hold.state != "approved" and self.refundable_now > 0

    def ticket(self, ticket_id: str) -> Ticket:
        """Return one of the order's tickets."""
        return next(ticket for ticket in self.tickets if ticket.id == ticket_id)

    def holder_of(self, ticket: Ticket) -> str:
        """Return the ID of the user who may use a ticket. `buyer_id` is always the payer."""
        return ticket.holder_id or self.buyer_id

    def has_tickets(self, *statuses: TicketStatus) -> bool:
        """Return whether any ticket has one of these statuses."""
        return any(ticket.status in statuses for ticket in self.tickets)

    def with_ticket(self, ticket: Ticket) -> "Order":
        """Return a copy in which `ticket` replaces the ticket with the same ID."""
        tickets = tuple(ticket if old.id == ticket.id else old for old in self.tickets)
        return replace(self, tickets=tickets)

    def with_ticket_status(
        self, old: Collection[TicketStatus], new: TicketStatus, ids: Collection[str] | None = None
    ) -> "Order":
        """Return a copy in which tickets with an `old` status have the `new` status.

        If `ids` is given, only those tickets change.
        """
        tickets = [
            replace(ticket, status=new)
            if ticket.status in old and (ids is None or ticket.id in ids)
            else ticket
            for ticket in self.tickets
        ]
        return replace(self, tickets=tuple(tickets))


class Step(StrEnum):
    """A transition of an order that is caused by its payment state.

    Attributes:
        CONFIRM: the payment arrived, so the tickets become valid.
        RELEASE: no payment will arrive, so the held tickets go back on sale.
        RESTORE: the payment arrived after the release, so the tickets are taken from stock again.
        SUSPEND: the payment is disputed, so the tickets cannot be checked in.
        REINSTATE: the dispute was won, so the tickets are valid again.
        REVOKE: the whole payment was returned, so the unused tickets go back on sale.
        REVOKE_ONE: a dashboard refund or a partial chargeback covers the price of one ticket.
        REDELIVER: a lost dispute was won after all, so its tickets are taken from stock again.
        COMPENSATE: a lost dispute was won after all, and its revoked tickets are refunded.
    """

    CONFIRM = "confirm"
    RELEASE = "release"
    RESTORE = "restore"
    SUSPEND = "suspend"
    REINSTATE = "reinstate"
    REVOKE = "revoke"
    REVOKE_ONE = "revoke one"
    REDELIVER = "redeliver"
    COMPENSATE = "compensate"


def next_step(order: Order) -> Step | None:
    """Return the next transition that an order's payment state requires, or None."""
    payment = order.payment
    if order.status == "PENDING":
        if payment.received:
            return Step.CONFIRM if payment.balance else Step.RELEASE
        return Step.RELEASE if payment.has_ended else None
    if _is_won_back(order):
        can_redeliver = not payment.lost and any(item.is_charged_back for item in order.tickets)
        return Step.REDELIVER if can_redeliver else Step.COMPENSATE
    if order.status == "CANCELLED":
        return Step.RESTORE if payment.balance > order.owed else None
    return _next_of_completed(order)


def _is_won_back(order: Order) -> bool:
    """Return whether the late win of a dispute returned money that the order does not reflect."""
    if not order.was_confirmed or not any(item.state == "won" for item in order.payment.disputes):
        return False
    return _surplus(order) > 0 or (order.status == "CANCELLED" and order.refundable > 0)


def _surplus(order: Order) -> int:
    """Return the part of the payment that neither pays for a ticket nor is owed to the buyer."""
    return max(order.refundable - sum(ticket.unrefunded_price for ticket in order.tickets), 0)


def _redelivered(order: Order) -> Order:
    tickets = tuple(
        replace(ticket, status="ACTIVE", is_charged_back=False)
        if ticket.is_charged_back
        else ticket
        for ticket in order.tickets
    )
    return replace(order, tickets=tickets, status="COMPLETED")


def _compensated(order: Order) -> Order:
    tickets = tuple(replace(ticket, is_charged_back=False) for ticket in order.tickets)
    due = max(order.refund_due, order.payment.refunded) + _surplus(order)
    return _with_refund_due(replace(order, tickets=tickets, status="COMPLETED"), due)


def _next_of_completed(order: Order) -> Step | None:
    payment = order.payment
    # A full refund or chargeback cancels the order, unless the money was owed for tickets that are
    # already revoked. In that case, the remaining zero-price tickets stay valid.
    if payment.received and not payment.balance and payment.received > order.refund_due:
        return Step.REVOKE
    if _externally_refunded_ids(order) or _charged_back_tickets(order):
        return Step.REVOKE_ONE
    if payment.disputed:
        return Step.SUSPEND if order.has_tickets("ACTIVE") else None
    return Step.REINSTATE if order.has_tickets("DISPUTED") else None


def _externally_refunded_ids(order: Order) -> list[str]:
    """Return the ID of the most expensive unused ticket covered by a Stripe dashboard refund."""
    external_refund = order.payment.refunded - order.refund_due
    covered = [ticket for ticket in _unused_tickets(order) if 0 < ticket.price <= external_refund]
    return [ticket.id for ticket in sorted(covered, key=attrgetter("price", "is_listed"))[-1:]]


def _charged_back_tickets(order: Order) -> list[Ticket]:
    """Return the most expensive unused ticket that a partial chargeback covers, if any."""
    revoked = sum(ticket.price for ticket in order.tickets if ticket.is_charged_back)
    uncovered = order.payment.lost - revoked
    covered = [ticket for ticket in _unused_tickets(order) if 0 < ticket.price <= uncovered]
    return sorted(covered, key=attrgetter("price", "is_listed"))[-1:]


def _with_returned_payment(order: Order, tickets: Collection[Ticket]) -> Order:
    """Revoke tickets whose money has already gone back to the buyer."""
    marked = [replace(ticket, is_charged_back=order.payment.lost > 0) for ticket in tickets]
    return _with_revoked(order, marked, "REFUNDED")


def _with_one_revoked(order: Order) -> Order:
    if refunded_ids := _externally_refunded_ids(order):
        return refunded(order, refunded_ids, "REFUNDED")
    return _with_returned_payment(order, _charged_back_tickets(order))


def _unused_tickets(order: Order) -> list[Ticket]:
    """Return the tickets that are sold and not checked in, or are listed for resale."""
    return [item for item in order.tickets if item.status in SOLD - {"USED"} or item.is_listed]


def _with_revoked(order: Order, tickets: Collection[Ticket], status: TicketStatus) -> Order:
    for ticket in tickets:
        order = order.with_ticket(ticket.revoked(status))
    return order


def apply_step(order: Order, step: Step) -> Order:  # noqa: PLR0911 - one return per step
    """Return a copy of an order with one transition applied."""
    match step:
        case Step.CONFIRM:
            return replace(order.with_ticket_status(HELD, "ACTIVE"), status="COMPLETED")
        case Step.RELEASE:
            return replace(order.with_ticket_status(HELD, "PAYMENT_FAILED"), status="CANCELLED")
        case Step.RESTORE:
            return replace(
                order.with_ticket_status({"PAYMENT_FAILED"}, "ACTIVE"), status="COMPLETED"
            )
        case Step.SUSPEND:
            return order.with_ticket_status({"ACTIVE"}, "DISPUTED")
        case Step.REINSTATE:
            return order.with_ticket_status({"DISPUTED"}, "ACTIVE")
        case Step.REVOKE:
            revoked = _with_returned_payment(order, _unused_tickets(order))
            return replace(revoked, status="CANCELLED")
        case Step.REVOKE_ONE:
            return _with_one_revoked(order)
        case Step.REDELIVER:
            return _redelivered(order)
        case Step.COMPENSATE:
            return _compensated(order)


def settled(order: Order, now: datetime, *, deliverable: bool) -> Order:
    """Return a copy of an order after all transitions that its payment state requires.

    A payment of less than the order's total is refunded.

    Args:
        order: the order.
        now: the current time.
        deliverable: whether the event takes place and the buyer's account exists. If False, an
            incoming payment is refunded.
    """
    payment = order.payment
    if payment.received:
        # Only a restore can turn a paid order back into a cart, which has no buyer to deliver to.
        deliverable = deliverable and not order.is_cart
        order = replace(order, abandoned_at=None, is_cart=False)
    elif order.status == "PENDING" and payment.has_ended and payment.session_id:
        # An order counts as abandoned only if it had a Checkout Session to pay on.
        order = replace(order, abandoned_at=now)
    can_fulfil = deliverable and order.payment.received >= order.total
    while step := next_step(order):
        if step == Step.REDELIVER and not can_fulfil:
            order = apply_step(order, Step.COMPENSATE)
        elif can_fulfil or step not in {Step.CONFIRM, Step.RESTORE}:
            order = apply_step(order, step)
        else:
            order = with_full_refund_due(apply_step(order, Step.RELEASE))
    if order.status == "PENDING" and order.payment.is_processing:
        return replace(order, held_until=max(order.held_until, now + DELAYED_PAYMENT_HOLD))
    return order


def with_dispute_history(before: Order, after: Order, now: datetime) -> Order:
    """Return a copy of `after` that records which disputes have changed since `before`."""
    changes = [
        DisputeChange(now, dispute)
        for dispute in changed_disputes(before.payment.disputes, after.payment.disputes)
    ]
    return replace(after, dispute_history=(*before.dispute_history, *changes))


def charged_back_at(order: Order) -> datetime | None:
    """Return when an order first lost a dispute, if a chargeback has revoked one of its tickets."""
    if not any(ticket.is_charged_back for ticket in order.tickets):
        return None
    return next((item.at for item in order.dispute_history if item.dispute.state == "lost"), None)


def with_full_refund_due(order: Order) -> Order:
    """Return a copy of an unfulfilled order with its whole payment marked for refund."""
    return replace(order, refund_due=order.payment.received)


def refunded(order: Order, ids: Collection[str] | None, status: TicketStatus) -> Order:
    """Return a copy of an order with tickets revoked and their price marked for refund.

    Args:
        order: the order.
        ids: the IDs of the tickets, which can be used ones. None selects all unused sold tickets.
        status: the new status of the tickets.

    Raises:
        ConflictError: a ticket is not refundable.
        InvalidError: a ticket does not belong to the order.
    """
    chosen = [ticket for ticket in order.tickets if ids is None or ticket.id in ids]
    if ids is not None and len(chosen) != len(set(ids)):
        raise InvalidError("ticketIds: expected tickets of this order", field="ticketIds")
    refundable_statuses = SOLD - {"USED"} if ids is None else SOLD
    refundable = [item for item in chosen if item.status in refundable_statuses or item.is_listed]
    if not refundable or (ids is not None and len(refundable) != len(chosen)):
        raise ConflictError("only valid tickets can be refunded; select used tickets by ID")
    changed = _with_revoked(order, refundable, status)
    return _with_refund_due(changed, order.refund_due + sum(ticket.price for ticket in refundable))


def returned(order: Order, ids: Collection[str], percent: int) -> Order:
    """Return a copy of an order with valid tickets revoked, and a percentage marked for refund.

    The percentage applies to each ticket's share of what is left of the payment. An earlier refund
    of an amount is therefore not paid a second time. A return ends a ticket's listing for resale.
    Redeemed add-ons are not refunded.
    """
    unit = money.step(order.currency)
    prices = [ticket.unrefunded_price for ticket in order.tickets]
    shares = money.allocate(min(order.refundable, sum(prices)), prices, unit=unit)
    due = max(order.refund_due, order.payment.refunded)
    changed = order
    for ticket, share in zip(order.tickets, shares, strict=True):
        if ticket.id in ids:
            due += money.fraction(max(share - ticket.redeemed_price, 0), percent, 100, unit=unit)
            price = ticket.price - ticket.redeemed_price
            retained = price - money.fraction(price, percent, 100, unit=unit)
            changed = changed.with_ticket(ticket.given_back(retained))
    return _with_refund_due(changed, due)


def with_ticket_refunded(order: Order, revoked: Ticket, amount: int) -> Order:
    """Return a copy of an order with a revoked ticket, and an amount marked for refund."""
    due = max(order.refund_due, order.payment.refunded) + amount
    return _with_refund_due(order.with_ticket(revoked), due)


def with_types_refunded(order: Order, type_ids: Collection[str], status: TicketStatus) -> Order:
    """Return a copy of an order in which all tickets of some types are refunded in full.

    This includes what a refund policy retained, or delaying a cancellation would earn money.
    """
    due = order.refund_due
    changed = order
    for ticket in order.tickets:
        if ticket.type_id in type_ids and (ticket.status in SOLD or ticket.retained):
            due += ticket.unrefunded_price
            changed = changed.with_ticket(ticket.revoked(status))
    return order if changed == order else _with_refund_due(changed, due)


def with_amount_refunded(order: Order, amount: int, key: str) -> Order:
    """Return a copy of an order with an amount marked for refund. Its tickets stay valid.

    Args:
        order: the order.
        amount: the amount in minor units.
        key: the digest of the request's idempotency key.

    Raises:
        InvalidError: the amount is zero, or more than is left of the payment.
        ConflictError: the order has had too many such refunds.
    """
    if order.status != "COMPLETED" or not 0 < amount <= order.refundable:
        left = money.major(order.refundable, order.currency)
        raise InvalidError(f"amount: expected more than 0 and at most {left}", field="amount")
    if len(order.amount_refunds) >= MAX_AMOUNT_REFUNDS:
        raise ConflictError(f"an order can have at most {MAX_AMOUNT_REFUNDS} refunds of an amount")
    changed = replace(order, amount_refunds={**order.amount_refunds, key: amount})
    return _with_refund_due(changed, max(order.refund_due, order.payment.refunded) + amount)


def _with_refund_due(order: Order, due: int) -> Order:
    # An order that retains money stays completed, because a cancelled order with a positive
    # balance means a late payment, which restores the order.
    retains_money = due < order.payment.received and any(item.retained for item in order.tickets)
    has_tickets = order.has_tickets(*SOLD) or any(item.is_listed for item in order.tickets)
    return replace(
        order,
        refund_due=min(due, order.payment.received),
        retried_refunds=len(order.payment.failed_refunds),
        status=order.status if retains_money or has_tickets else "CANCELLED",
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
    return order.with_ticket(unused)


def type_ids_of(*orders: Order) -> set[str]:
    """Return the IDs of all ticket types in the given orders."""
    return {ticket.type_id for order in orders for ticket in order.tickets}


def count_held_and_sold(tickets: Collection[Ticket]) -> tuple[Counter[str], Counter[str]]:
    """Return the numbers of held tickets and of sold tickets, each by ticket type ID."""
    held = Counter(ticket.type_id for ticket in tickets if ticket.status in HELD)
    return held, Counter(ticket.type_id for ticket in tickets if ticket.counts_as_sold)


def balances(order: Order | None) -> Mapping[str, int]:
    """Return an order's balance in each ledger account. Debits are positive and the sum is zero.

    - ``provider``: the money held at the payment provider.
    - ``tickets``: the revenue from sold and returned tickets, less partial refunds.
    - ``buyers``: the refunds owed. Any other amount here is a payment without a ticket.
    """
    if order is None or not order.payment.received:
        return {"provider": 0, "tickets": 0, "buyers": 0}
    sold_total = sum(ticket.unrefunded_price for ticket in order.tickets)
    provider = order.payment.balance
    tickets = min(sold_total, provider - order.owed)
    return {"provider": provider, "tickets": -tickets, "buyers": tickets - provider}


def ledger_changes(before: Order | None, changed: Order) -> Mapping[str, int]:
    """Return the non-zero changes of the ledger accounts between two states of an order."""
    old = balances(before)
    new = balances(changed)
    return {account: new[account] - old[account] for account in new if new[account] != old[account]}


def door_state(ticket: Ticket) -> DoorState:
    """Return where a ticket's holder is."""
    return ticket.door or DoorState()


def has_entered(ticket: Ticket) -> bool:
    """Return whether an entry is recorded for a ticket, whatever the ticket's status."""
    return door_state(ticket).presence is not None


def purchase_ended_error() -> ConflictError:
    """Return the error for a repeated purchase whose order has been cancelled."""
    return ConflictError("this purchase has ended: retry with a new Idempotency-Key")


class OrderDetails(NamedTuple):
    """An order and its buyer. The buyer has no name if the account was deleted."""

    order: Order
    buyer: User
