"""Promo codes: discounts, access to hidden ticket types, and reserved tickets (ADR 78)."""

import re
import secrets
import unicodedata
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.core.domain import money, scopes
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.orders import HELD, MAX_TICKETS, SOLD, Order
from services.ticketing.core.domain.ticket_types import TicketType, currency_of

MAX_CODES: Final = 10_000
MAX_BATCH: Final = 1_000
MAX_PREFIX: Final = 20
FREE_PERCENT: Final = 100
# The longest text that is accepted as an attempt to enter a code.
MAX_INPUT: Final = 100
TEXT: Final = re.compile(r"[A-Z0-9][A-Z0-9_-]{2,39}")
# Without 0, 1, I, L and O, which are easy to confuse. Ten such characters are about 49 bits.
ALPHABET: Final = "23456789ABCDEFGHJKMNPQRSTUVWXYZ"
RANDOM_LENGTH: Final = 10
CodeStatus = Literal["active", "scheduled", "expired", "used-up", "disabled"]


class Reservation(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The number of tickets of one type that only buyers with the code can take."""

    type_id: str
    quantity: int


class Rules(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What a code grants, and its limits.

    Args:
        rate: the discount in basis points.
        amount: the discount per order, in minor units of `currency`.
        type_ids: the ticket types that the code applies to, and unlocks if they are hidden. Without
            any, it applies to all public types.
        type_names: what a standing code has instead of `type_ids`.
        max_uses: the maximum number of orders that are not cancelled, on all events together.
        max_tickets: how many tickets of one order get the discount or the access.
    """

    rate: int = 0
    amount: int = 0
    currency: str | None = None
    type_ids: tuple[str, ...] = ()
    type_names: tuple[str, ...] = ()
    max_uses: int | None = None
    max_uses_per_buyer: int | None = None
    max_tickets: int | None = None
    starts_at: datetime | None = None
    ends_at: datetime | None = None
    reservation: Reservation | None = None

    def includes(self, instant: datetime) -> bool:
        """Return whether an instant is within the code's period."""
        has_started = self.starts_at is None or self.starts_at <= instant
        return has_started and (self.ends_at is None or instant < self.ends_at)

    def check(self) -> None:
        """Raise `InvalidError` if the rules grant nothing or contradict each other."""
        if self.rate and self.amount:
            raise InvalidError("amountOff: expected either this or percentOff", field="amountOff")
        if not (self.rate or self.amount or self.type_ids or self.type_names):
            message = "percentOff: expected a discount, or ticket types to unlock"
            raise InvalidError(message, field="percentOff")
        if self.starts_at and self.ends_at and self.starts_at >= self.ends_at:
            raise InvalidError("endsAt: expected a time after startsAt", field="endsAt")
        if self.reservation and self.reservation.type_id not in self.type_ids:
            message = "reservation: expected one of the ticket types in ticketTypeIds"
            raise InvalidError(message, field="reservation")


class PromoCode(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A promo code. Each edit increments `version`, but a use does not.

    Args:
        event_id: the key of the code's scope, which is an event's ID unless the code is standing.
        organization_id: the owner of a standing code.
        text: what buyers enter, normalized. It is unique within the scope.
        uses: the number of orders with this code that are not cancelled.
        discount_given: the discount on the held and sold tickets, in minor units.
        discount_by_currency: what a standing code reports instead, as its events can differ.
        allotment_id: the open allotment with the reserved tickets.
        reserved_taken: how many reserved tickets were taken when the allotment was last closed.
        added_by: the user who last set or kept the terms. Release 0.2.0 set none.
        batch_id: identifies the request that generated the code.
        batch_digest: the hash of that request, to detect a reused idempotency key.
    """

    id: str
    event_id: str
    text: str
    rules: Rules
    created_at: datetime
    is_disabled: bool = False
    uses: int = 0
    discount_given: int = 0
    discount_by_currency: dict[str, int] = {}
    organization_id: str | None = None
    allotment_id: str | None = None
    reserved_taken: int = 0
    added_by: str | None = None
    batch_id: str | None = None
    batch_digest: str | None = None
    version: int = 1

    @property
    def scope(self) -> scopes.Scope:
        """The event, series or organization that the code belongs to."""
        return scopes.from_key(self.event_id)

    @property
    def is_standing(self) -> bool:
        """Whether the code is valid for more than one event."""
        return self.organization_id is not None

    @property
    def is_reusable(self) -> bool:
        """Whether a duplicate can get the code. A generated or single-use code is a voucher."""
        return not self.is_disabled and self.batch_id is None and self.rules.max_uses != 1

    def discounts_given(self, event_currency: str) -> Mapping[str, int]:
        """Return the discount on the held and sold tickets, for at least one currency."""
        if not self.is_standing:
            return {event_currency: self.discount_given}
        given = {code: amount for code, amount in self.discount_by_currency.items() if amount}
        return given or {self.rules.currency or event_currency: 0}

    def for_event(self, types: Sequence[TicketType]) -> "PromoCode | None":
        """Return a standing code as it applies to an event with these types. Do not store it.

        Returns:
            None if the event has none of the named types, or another currency than the amount.
        """
        names = set(map(texts.folded, self.rules.type_names))
        type_ids = tuple(item.id for item in types if texts.folded(item.name) in names)
        if (names and not type_ids) or self.rules.currency not in {None, currency_of(types)}:
            return None
        return replace(self, rules=replace(self.rules, type_ids=type_ids))

    def rules_for_copy(self, change: EventChange, type_ids: Mapping[str, str]) -> Rules | None:
        """Return the rules for a duplicate of the event, or None if it lacks the code's types.

        `type_ids` maps the IDs of the original's ticket types to those of the duplicate.
        """
        rules = self.rules
        copied_ids = tuple(type_ids[type_id] for type_id in rules.type_ids if type_id in type_ids)
        if rules.type_ids and not copied_ids:
            return None
        reservation = None
        if rules.reservation and rules.reservation.type_id in type_ids:
            reservation = replace(rules.reservation, type_id=type_ids[rules.reservation.type_id])
        return replace(
            rules,
            type_ids=copied_ids,
            reservation=reservation,
            starts_at=rules.starts_at and change.moved(rules.starts_at),
            ends_at=rules.ends_at and change.moved(rules.ends_at),
        )

    @property
    def is_used_up(self) -> bool:
        """Whether no use is left. A cancelled order returns its use."""
        return self.rules.max_uses is not None and self.uses >= self.rules.max_uses

    def status_at(self, now: datetime) -> CodeStatus:
        """Return whether the code can be used at a time ("active"), or why it cannot."""
        rules = self.rules
        if self.is_disabled:
            return "disabled"
        if rules.ends_at is not None and rules.ends_at <= now:
            return "expired"
        if self.is_used_up:
            return "used-up"
        return "scheduled" if rules.starts_at is not None and now < rules.starts_at else "active"

    def reserves_at(self, now: datetime) -> bool:
        """Return whether tickets must be set aside. A used-up code reserves no new ones."""
        is_ended = self.status_at(now) in {"disabled", "expired"}
        is_released = self.is_used_up and self.allotment_id is None
        return self.rules.reservation is not None and not is_ended and not is_released

    def applies_to(self, ticket_type: TicketType) -> bool:
        """Return whether the code is valid for a ticket type. A hidden type must be named."""
        if ticket_type.zone is not None:
            return False
        if self.rules.type_ids:
            return ticket_type.id in self.rules.type_ids
        return not ticket_type.is_hidden

    def gives_access_to(self, ticket_type: TicketType) -> bool:
        """Return whether the code unlocks a hidden type, or has reserved tickets of the type."""
        reservation = self.rules.reservation
        is_reserved = reservation is not None and reservation.type_id == ticket_type.id
        return is_reserved or (ticket_type.is_hidden and self.applies_to(ticket_type))

    def check_ticket_count(self, item_types: Sequence[TicketType]) -> None:
        """Check the number of hidden and reserved tickets. `item_types` has one entry per ticket.

        Raises:
            ConflictError: the order has more of them than `Rules.max_tickets`.
        """
        limit = self.rules.max_tickets
        if limit is not None and sum(map(self.gives_access_to, item_types)) > limit:
            message = f"code: is valid for at most {limit} of these tickets per order"
            raise ConflictError(message, code="promo-code-ticket-limit", field="code")

    def covered_prices(self, item_types: Sequence[TicketType], prices: Sequence[int]) -> list[int]:
        """Return each ticket's price if the discount applies to it, and otherwise 0.

        Under `Rules.max_tickets`, the most expensive tickets get the discount.
        """
        indexes = [index for index, item in enumerate(item_types) if self.applies_to(item)]
        covered = sorted(indexes, key=lambda index: -prices[index])[: self.rules.max_tickets]
        return [price if index in covered else 0 for index, price in enumerate(prices)]

    def discounts(self, covered_prices: Sequence[int], currency: str) -> list[int]:
        """Return each ticket's share of the discount, which is rounded once per order."""
        unit = money.step(currency)
        subtotal = sum(covered_prices)
        # The event's currency can change until its first order.
        amount = self.rules.amount if self.rules.currency == currency else 0
        discount = amount or money.fraction(subtotal, self.rules.rate, 10_000, unit=unit)
        return money.allocate(min(discount, subtotal), covered_prices, unit=unit)

    def is_used_up_by(self, buyer_id: str, orders: Iterable[Order]) -> bool:
        """Return whether a buyer's existing orders leave no use for another one."""
        limit = self.rules.max_uses_per_buyer
        uses = sum(
            usage_of(order).uses
            for order in orders
            if order.user_id == buyer_id and order.code and order.code.id == self.id
        )
        return limit is not None and uses >= limit


class Usage(msgspec.Struct, frozen=True):
    """A number of uses and a discount in minor units, or a change of both."""

    uses: int = 0
    discount: int = 0

    def minus(self, other: "Usage") -> "Usage":
        """Return the change from another usage to this one."""
        return Usage(self.uses - other.uses, self.discount - other.discount)


def usage_of(order: Order | None) -> Usage:
    """Return what an order adds to the counters of its code."""
    if order is None or order.code is None or order.status == "CANCELLED":
        return Usage()
    return Usage(1, sum(item.discount for item in order.tickets if item.status in HELD | SOLD))


def default_max_tickets(rules: Rules, percent: float, amount: float) -> int | None:
    """Return the tickets per order for a code whose organizer did not choose a number.

    A single-use code is for one person, or for the group that it reserves tickets for. Any code for
    free tickets gives one per order. An amount needs no limit, because it applies once per order.
    """
    if rules.max_uses == 1 and rules.reservation:
        return min(rules.reservation.quantity, MAX_TICKETS)
    return 1 if percent == FREE_PERCENT or (rules.max_uses == 1 and not amount) else None


def is_unlocked(ticket_type: TicketType, code: PromoCode | None) -> bool:
    """Return whether a buyer with this code, or without one, may see and order a ticket type."""
    return not ticket_type.is_hidden or (code is not None and code.applies_to(ticket_type))


def normalized(text: str) -> str:
    """Return a code in upper case and without whitespace."""
    return "".join(unicodedata.normalize("NFKC", text).upper().split())


def valid_text(text: str) -> str:
    """Normalize and validate the text of a new code.

    Raises:
        InvalidError: the text has the wrong length or an unsupported character.
    """
    code = normalized(text)
    if not TEXT.fullmatch(code):
        expected = "expected 3 to 40 of A-Z, 0-9, - and _, starting with a letter or digit"
        raise InvalidError(f"code: {expected}", field="code")
    return code


def generate(prefix: str, count: int) -> list[str]:
    """Return unguessable code texts that start with a prefix.

    Raises:
        InvalidError: the prefix is too long or has an unsupported character.
    """
    prefix = normalized(prefix)
    if len(prefix) > MAX_PREFIX or not TEXT.fullmatch(prefix + ALPHABET[:RANDOM_LENGTH]):
        expected = f"expected up to {MAX_PREFIX} of A-Z, 0-9, - and _"
        raise InvalidError(f"prefix: {expected}, starting with a letter or digit", field="prefix")
    return [
        prefix + "".join(secrets.choice(ALPHABET) for _ in range(RANDOM_LENGTH))
        for _ in range(count)
    ]


def invalid_code_error() -> ConflictError:
    """Return the one error for every code that cannot be used, so that it reveals no reason."""
    return ConflictError("code: is not valid", code="invalid-promo-code", field="code")


def resale_error() -> ConflictError:
    """Return the error for a discount on a ticket that comes from a listing."""
    message = "code: a discount does not apply to resale tickets: order without the code"
    return ConflictError(message, code="promo-code-resale", field="code")


def buyer_limit_error() -> ConflictError:
    """Return the error for a buyer who has used a code as often as it allows."""
    message = "code: you have already used this code, possibly in an unpaid order"
    return ConflictError(message, code="promo-code-buyer-limit", field="code")
