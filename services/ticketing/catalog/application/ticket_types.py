"""Creating, reading, updating and withdrawing ticket types."""

import uuid
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import msgspec
from msgspec import UNSET, UnsetType
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    NotFoundError,
    UnavailableError,
)
from services.contracts.messages import DELETED_USER_ID
from services.kit import audit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction
from services.ticketing.catalog.application.ports import EventsClient, PayoutAccounts
from services.ticketing.catalog.application.ticket_type_writer import TicketTypeWriter
from services.ticketing.catalog.application.withdrawals import Withdrawals
from services.ticketing.catalog.application.zone_terms import ZoneTerms, check_bookings_fit
from services.ticketing.catalog.gateways.rates import CentralBankRates
from services.ticketing.core.application.event_replica import get_event, store_event
from services.ticketing.core.application.ports import Events, Orders, SellerApprovals, TicketTypes
from services.ticketing.core.application.stock import Stock
from services.ticketing.core.domain import money, ticket_types
from services.ticketing.core.domain.events import Event, User, is_visible, start_time
from services.ticketing.core.domain.fees import PaymentSettings
from services.ticketing.core.domain.table_bookings import bookings_of
from services.ticketing.core.domain.ticket_types import MAX_TYPES, Phase, TicketType
from services.ticketing.core.domain.totals import MAX_VAT_PERCENT
from services.ticketing.payments.application.ports import PaymentProvider

POLL_SECONDS = 5.0


class PhaseTerms(msgspec.Struct, frozen=True):
    """A price in major units that applies until a time, or until a quantity is sold, or both."""

    until: datetime | None
    price: float
    quantity: int | None = None
    name: str | None = None


class Terms(msgspec.Struct, frozen=True, kw_only=True):
    """The organizer's settings for a ticket type. Unset fields keep their value or default.

    Args:
        price: the price in major units. If `phases` is set, this is the price after the last phase.
            Otherwise it is the current price, which clients without phase support read and send
            back.
        quantity: the total number of tickets.
        vat_rate: the VAT rate in percent.
        zone: the tables and rates, if the type is a table zone.
    """

    price: float
    quantity: int
    description: str | UnsetType | None = UNSET
    currency: str | UnsetType = UNSET
    sale_start: datetime | UnsetType | None = UNSET
    sale_end: datetime | UnsetType | None = UNSET
    phases: Sequence[PhaseTerms] | UnsetType = UNSET
    buyer_limit: int | UnsetType | None = UNSET
    vat_rate: float | UnsetType = UNSET
    passes_fee: bool | UnsetType = UNSET
    is_hidden: bool | UnsetType = UNSET
    serves_waiting_lists: bool | UnsetType = UNSET
    zone: ZoneTerms | None = None


@dataclass(frozen=True, kw_only=True)
class TicketTypeUseCases:
    """Manages the ticket types of events.

    Args:
        provider: the payment provider, whose minimum charge is the lowest allowed non-zero price.
    """

    events: Events
    events_client: EventsClient
    users: Replica[User]
    ticket_types: TicketTypes
    ticket_type_writer: TicketTypeWriter
    withdrawals: Withdrawals
    stock: Stock
    orders: Orders
    rates: CentralBankRates
    provider: PaymentProvider | None
    payment_settings: PaymentSettings
    payout_accounts: PayoutAccounts
    seller_approvals: SellerApprovals
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    require_verified_email: bool
    clock: Clock = utc_now

    async def create(self, caller: Identity, event_id: str, name: str, terms: Terms) -> TicketType:
        """Create a ticket type and publish `ticket-type.created`.

        Raises:
            InvalidError: a field is invalid.
            ForbiddenError: the event is unknown, the caller did not create it, or the tickets have
                a price and the caller's email address still needs verification.
            ConflictError: the name is taken, the event is over or has too many ticket types, or
                the tickets have a price and the caller lacks a payout account or approval.
            UnavailableError: the event is not replicated yet and the events service is unavailable.
        """
        valid_name = ticket_types.name(name)
        await self.ensure_replicated(event_id)
        latest = await self._latest_event(event_id, terms)
        can_be_paid = await self._can_be_paid(caller, terms)

        async def work() -> TicketType:
            event = await self._lock_own_event(caller, event_id)
            if event.is_over:
                raise ConflictError(f"eventId: {_event_over_message(event)}", field="eventId")
            others = await self.ticket_types.list_by_event(event_id)
            if any(texts.folded(other.name) == texts.folded(valid_name) for other in others):
                raise ConflictError(f"type: the event has {valid_name} already")
            if len(others) >= MAX_TYPES:
                raise ConflictError(f"an event has at most {MAX_TYPES} ticket types")
            currency = others[0].currency if others else self.payment_settings.currencies[0]
            blank = TicketType(
                id=f"ett_{uuid.uuid4()}",
                event_id=event_id,
                name=valid_name,
                price=0,
                currency=currency,
                fee=others[0].fee if others else self.payment_settings.fee(currency),
                capacity=0,
                free=0,
                created_at=self.clock(),
                is_open=event.is_on_sale,
                is_unlisted=bool(event.is_unlisted),
                event_capacity=event.capacity,
            )
            ticket_type = await self._with_terms(
                blank.rescheduled(start_time(latest or event)), terms, others
            )
            ticket_type = ticket_types.with_first_chance(None, ticket_type, others, self.clock())
            ticket_types.check_payable(ticket_type)
            self._check_may_charge(caller, ticket_type, can_be_paid=can_be_paid)
            await self._check_approved(caller, blank, ticket_type)
            await self.ticket_type_writer.create(ticket_type)
            await audit.record_team_action(
                self.outbox, caller, "ticket-type.create", ticket_type.id, ticket_type.name
            )
            return await self._with_event_counts(ticket_type)

        return await self.transaction(work)

    async def change(self, caller: Identity, type_id: str, terms: Terms) -> TicketType:
        """Update a ticket type. Held and sold tickets stay valid and keep their price.

        Raises:
            InvalidError: a field is invalid, or the quantity is raised after the event is over.
            ForbiddenError: the caller did not create the event, or the tickets have a price and the
                caller's email address still needs verification.
            NotFoundError: the ticket type is unknown, or belongs to another user's draft event.
            ConflictError: free tickets get a price, and the caller lacks a payout account or
                approval.
        """
        stored = await self._get_ticket_type(caller, type_id)
        if (stored.zone is None) != (terms.zone is None):
            raise NotFoundError("no such table zone" if terms.zone else "no such ticket type")
        latest = await self._latest_event(stored.event_id, terms)
        # An organizer whose account was restricted must still be able to stop or correct a sale.
        can_be_paid = stored.is_paid or await self._can_be_paid(caller, terms)

        async def work() -> TicketType:
            before = await self._get_ticket_type(caller, type_id)
            event = await self._lock_own_event(caller, before.event_id)
            if event.is_over and terms.quantity > before.total:
                message = (
                    f"quantity: expected at most {before.total}, as {_event_over_message(event)}"
                )
                raise InvalidError(message, field="quantity")
            types = await self.ticket_types.list_by_event(before.event_id)
            others = [other for other in types if other.id != type_id]
            current = before.rescheduled(start_time(latest or event))
            changed = await self._with_terms(current, terms, others)
            if before.zone and changed.zone:
                bookings = bookings_of(await self.orders.list_holding_tables(type_id))
                check_bookings_fit(before.zone, changed.zone, bookings)
            changed = ticket_types.with_first_chance(before, changed, others, self.clock())
            ticket_types.check_payable(changed)
            self._check_may_charge(caller, changed, can_be_paid=can_be_paid)
            await self._check_approved(caller, before, changed)
            await audit.record_team_action(
                self.outbox, caller, "ticket-type.update", type_id, changed.name
            )
            return await self.ticket_type_writer.update(changed)

        return await self.transaction(work)

    async def _with_event_counts(self, ticket_type: TicketType) -> TicketType:
        """Return a new ticket type with the event-wide counts that storing it has derived."""
        if ticket_type.event_capacity is None:
            return ticket_type
        return await self.ticket_types.get(ticket_type.id) or ticket_type

    async def _can_be_paid(self, caller: Identity, terms: Terms) -> bool:
        """Check the caller's payout account, unless the tickets are free."""
        has_deposit = terms.zone is not None and any(rate.deposit for rate in terms.zone.rates)
        if not terms.price and not terms.phases and not has_deposit:
            return True
        return await self.payout_accounts.may_charge(caller.user_id or "")

    def _check_may_charge(
        self, caller: Identity, ticket_type: TicketType, *, can_be_paid: bool
    ) -> None:
        # Paid tickets need a verified email address even for a draft event, so that the events
        # service needs no such check when it publishes the event.
        if ticket_type.is_paid and self.require_verified_email:
            caller.check_verified_email()
        if ticket_type.is_paid and not can_be_paid:
            raise _payout_account_error()

    async def find_charge_error(self, organization_id: str) -> ConflictError | None:
        """Return why an organization may not offer new paid tickets. Do not call in a transaction.

        Raises:
            UnavailableError: the payment provider is unavailable.
        """
        if not await self.payout_accounts.may_charge(organization_id):
            return _payout_account_error()
        needs_approval = self.payment_settings.requires_seller_approval
        if needs_approval and not await self.seller_approvals.is_verified(organization_id):
            return _seller_approval_error()
        return None

    async def _check_approved(
        self, caller: Identity, before: TicketType, after: TicketType
    ) -> None:
        """Require verification for a new paid offer. Existing offers stay editable."""
        if (
            before.is_paid
            or not after.is_paid
            or not self.payment_settings.requires_seller_approval
        ):
            return
        if not await self.seller_approvals.is_verified(caller.as_user()):
            raise _seller_approval_error()

    async def _latest_event(self, event_id: str, terms: Terms) -> Event | None:
        """Fetch the current event if the ticket settings have sale dates or price phases.

        Those dates move with the event's start. If they were tied to an outdated start in the local
        copy, they would move a second time when `event.updated` arrives.

        Returns:
            The event, or None if it is not needed or the events service cannot provide it.
        """
        if terms.sale_start or terms.sale_end or terms.phases:
            with suppress(UnavailableError):
                return await self.events_client.get(event_id)
        return None

    async def run(self) -> None:
        """Publish `ticket-type.updated` when a price or availability changes, until cancelled."""
        # Sales do not wake this job, because the last tickets can be held and released many times.
        await Poller(max_seconds=POLL_SECONDS).run(self.reprice_next)

    async def reprice_next(self) -> bool:
        """Publish the current price and availability of one ticket type for which they changed.

        Returns:
            False if all ticket types are up to date.
        """
        if await self.ticket_types.next_outdated(self.clock()) is None:
            return False  # An idle poll needs no transaction.

        async def work() -> bool:
            ticket_type = await self.ticket_types.next_outdated(self.clock())
            if ticket_type is not None:
                await self.ticket_type_writer.update(ticket_type)
            return ticket_type is not None

        return await self.transaction(work)

    async def _with_terms(
        self,
        before: TicketType,
        terms: Terms,
        others: Sequence[TicketType],
    ) -> TicketType:
        if not 1 <= terms.quantity <= ticket_types.MAX_QUANTITY:
            expected = f"expected a whole number from 1 to {ticket_types.MAX_QUANTITY}"
            raise InvalidError(f"quantity: {expected}", field="quantity")
        currency = await self._currency(before, terms, others)
        if before.phases and terms.phases is UNSET and currency != before.currency:
            raise InvalidError(f"phases: expected their prices in {currency}", field="phases")
        if before.door_terms and currency != before.currency:
            raise InvalidError("currency: remove the door prices first", field="currency")
        minimum = 0 if self.provider is None else self.provider.min_charge(currency)
        fields: dict[str, Any] = {
            "description": terms.description
            if terms.description is UNSET
            else ticket_types.description(terms.description),
            "zone": terms.zone and terms.zone.zone(currency, minimum),
            "sale_start": terms.sale_start,
            "sale_end": terms.sale_end,
            "buyer_limit": terms.buyer_limit,
            "passes_fee": terms.passes_fee,
            "is_hidden": terms.is_hidden,
            "serves_waiting_lists": terms.serves_waiting_lists,
            "vat_rate": terms.vat_rate
            if terms.vat_rate is UNSET
            else money.basis_points("vatRate", terms.vat_rate, maximum=MAX_VAT_PERCENT),
            "fee": before.fee
            if currency == before.currency
            else self.payment_settings.fee(currency),
            "phases": terms.phases
            if terms.phases is UNSET
            else ticket_types.phases([_phase(phase, currency, minimum) for phase in terms.phases]),
        }
        updates = {name: value for name, value in fields.items() if value is not UNSET}
        changed = replace(before.resized(terms.quantity), currency=currency, **updates)
        ticket_types.check_period(changed.sale_start, changed.sale_end)
        now = self.clock()
        # Clients that know no phases send back the listed price, which includes the booking fee.
        is_sent_back = before.passes_fee and (terms.price, currency) == (
            money.major(before.listed_price_at(now), before.currency),
            before.currency,
        )
        if terms.phases is UNSET and is_sent_back:
            return changed
        price = money.minor("price", terms.price, currency, minimum=minimum)
        if terms.phases is UNSET:
            return changed.with_current_price(price, now)
        return replace(changed, price=price)

    async def _currency(
        self, before: TicketType, terms: Terms, others: Sequence[TicketType]
    ) -> str:
        """Return a ticket type's currency, which must match the event's other types and orders."""
        event_currency = (
            others[0].currency if others else await self.orders.currency(before.event_id)
        )
        requested = before.currency if terms.currency is UNSET else money.currency(terms.currency)
        if (
            event_currency is not None
            and terms.currency is not UNSET
            and requested != event_currency
        ):
            raise InvalidError(
                f"currency: expected {event_currency}, the event's currency", field="currency"
            )
        if event_currency is None and requested != before.currency:
            self.payment_settings.check_currency(requested)
        return event_currency or requested

    async def withdraw(self, caller: Identity, type_id: str, *, may_delay: bool = True) -> None:
        """Take a ticket type off sale and refund its sold tickets.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such ticket type.
            ConflictError: some of its tickets are checked in or held.
        """

        async def work() -> None:
            ticket_type = await self._get_ticket_type(caller, type_id)
            event_id = ticket_type.event_id
            event = await self._lock_own_event(caller, event_id)
            is_done = await self.withdrawals.request(
                caller, event_id, event, [ticket_type], may_delay=may_delay
            )
            action = "ticket-type.withdraw" if is_done else "ticket-type.schedule-withdrawal"
            await audit.record_team_action(self.outbox, caller, action, type_id, ticket_type.name)

        await self.transaction(work)

    async def withdraw_all(self, caller: Identity, event_id: str) -> None:
        """Take all ticket types of an event off sale and refund their sold tickets.

        Raises:
            ForbiddenError: the caller did not create the event.
            ConflictError: some tickets are checked in or held.
        """

        async def work() -> None:
            event = await self._lock_own_event(caller, event_id)
            types = await self.ticket_types.list_by_event(event_id)
            is_done = await self.withdrawals.request(caller, event_id, event, types)
            action = "event.withdraw-ticket-types" if is_done else "event.schedule-withdrawal"
            await audit.record_team_action(self.outbox, caller, action, event_id)

        await self.transaction(work)

    async def get(self, visitor: Identity | None, type_id: str) -> TicketType:
        """Return a ticket type.

        Raises:
            ForbiddenError: the event is over, and the visitor is not one of its organizers.
            NotFoundError: the ticket type is unknown, or belongs to another user's draft event.
        """
        ticket_type = await self._get_ticket_type(visitor, type_id)
        event = await get_event(self.events, ticket_type.event_id, _user_id(visitor))
        event.check_visible(_user_id(visitor))
        return ticket_type

    async def list_by_event(self, visitor: Identity | None, event_id: str) -> Sequence[TicketType]:
        """Return an event's ticket types without its zones. Only organizers see hidden ones.

        Raises:
            ForbiddenError: the event is over, and the visitor is not one of its organizers.
            NotFoundError: the event is unknown, or is another user's draft or hidden event.
            UnavailableError: the event is not replicated yet and the events service is unavailable.
        """
        event = await self.visible_event(visitor, event_id)
        types = await self.ticket_types.list_by_event(event_id)
        return [item for item in types if not item.zone and _is_shown_to(visitor, item, event)]

    async def zone_ids(self, event_id: str) -> Sequence[str]:
        """Return the IDs of an event's table zones."""
        return [item.id for item in await self.ticket_types.list_by_event(event_id) if item.zone]

    async def resale_prices(
        self, visitor: Identity | None, types: Sequence[TicketType]
    ) -> Mapping[str, int]:
        """Return `Stock.resale_prices` for a visitor, whose waiting list offers count too."""
        return await self.stock.resale_prices(types, _user_id(visitor))

    async def type_ids(self, event_id: str) -> Sequence[str]:
        """Return the IDs of an event's ticket types, including hidden ones, for the cache."""
        return [item.id for item in await self.ticket_types.list_by_event(event_id)]

    async def visible_event(self, visitor: Identity | None, event_id: str) -> Event:
        """Return an event that the visitor may see, fetching it if there is no local copy yet.

        Raises:
            ForbiddenError: the event is over, and the visitor is not one of its organizers.
            NotFoundError: the event is unknown, or is another user's draft or hidden event.
            UnavailableError: the event is not replicated yet and the events service is unavailable.
        """
        event = await self.events.get(event_id) or await self.events_client.get(event_id)
        if event is None or not self._is_visible(visitor, event_id, event):
            raise NotFoundError("no such event")
        event.check_visible(_user_id(visitor))
        return event

    def is_sale_stopped(self, event_id: str, event: Event) -> bool:
        """Return whether an administrator has stopped an event's sales."""
        return self.restrictions.active.stops_sales(event_id, event.creator_id)

    async def is_paid_sale_stopped(self, event: Event) -> bool:
        """Return whether a rejected or revoked verification stops an event's paid orders."""
        if not self.payment_settings.requires_seller_approval:
            return False
        return await self.seller_approvals.is_denied(event.creator_id)

    def _is_visible(self, visitor: Identity | None, event_id: str, event: Event) -> bool:
        return is_visible(event_id, event, _user_id(visitor), self.restrictions.active)

    async def ensure_replicated(self, event_id: str) -> None:
        """Fetch and store a missing event as version 0, which any broker message overrides."""
        if await self.events.get(event_id) is not None:
            return
        event = await self.events_client.get(event_id)
        if event is None:
            return

        async def work() -> None:
            await store_event(self.events, self.users, event_id, event, 0)

        await self.transaction(work)

    async def event_ids_by_price(
        self, minimum: float | None, maximum: float | None, currency: str, window: Window
    ) -> tuple[Sequence[str], int]:
        """Return a page of IDs of events with tickets in a price range, and their total number.

        Args:
            minimum: the lowest price in major units, or None for no limit.
            maximum: the highest price in major units, or None for no limit.
            currency: the currency of the range. Other currencies are converted.
            window: the page to return.

        Raises:
            InvalidError: the currency is not supported.
        """
        code = money.currency(currency)
        ranges = []
        if minimum is not None or maximum is not None:
            ranges = list(self.rates.ranges(minimum or 0, maximum, code))
        active = self.restrictions.active
        creator_ids = {*active.hidden_users, *active.stopped_sales, DELETED_USER_ID}
        excluded_ids = {
            *active.hidden_events,
            *active.stopped_sales,
            *await self.events.published_ids(creator_ids),
        }
        event_ids = await self.ticket_types.event_ids_by_price(ranges, window, excluded_ids)
        return event_ids, await self.ticket_types.count_events(ranges, excluded_ids)

    async def _get_ticket_type(self, visitor: Identity | None, type_id: str) -> TicketType:
        ticket_type = await self.ticket_types.get(type_id)
        event = await self.events.get(ticket_type.event_id) if ticket_type else None
        if (
            ticket_type is None
            or event is None
            or not self._is_visible(visitor, ticket_type.event_id, event)
            or not _is_shown_to(visitor, ticket_type, event)
        ):
            raise NotFoundError("no such ticket type")
        if visitor is not None:
            visitor.check_event(ticket_type.event_id)
        return ticket_type

    async def _lock_own_event(self, caller: Identity, event_id: str) -> Event:
        """Lock an event for the current transaction, and check that the caller created it."""
        event = await self.events.lock(event_id)
        if event is None:
            raise ForbiddenError("eventId: you do not have permission for this event")
        event.check_seller(caller.user_id)
        return event


def _payout_account_error() -> ConflictError:
    message = "price: paid tickets need an active payout account: set up payouts first"
    return ConflictError(message, code="payout-account-required", field="price")


def _seller_approval_error() -> ConflictError:
    message = "price: paid tickets need a verified organization: request verification first"
    return ConflictError(message, code="seller-approval-required", field="price")


def _phase(terms: PhaseTerms, currency: str, minimum: int) -> Phase:
    price = money.minor("phases", terms.price, currency, minimum=minimum)
    if terms.until is None and terms.quantity is None:
        raise InvalidError("phases: expected until, quantity or both", field="phases")
    return Phase(
        until=terms.until or ticket_types.NO_END,
        price=price,
        quantity=terms.quantity,
        name=texts.line("phases", terms.name, ticket_types.MAX_NAME) if terms.name else None,
    )


def _is_shown_to(visitor: Identity | None, ticket_type: TicketType, event: Event) -> bool:
    return not ticket_type.is_hidden or event.is_organizer(_user_id(visitor))


def _event_over_message(event: Event) -> str:
    return f"the event is {event.status.lower()}: ticket sales are closed"


def _user_id(visitor: Identity | None) -> str | None:
    return None if visitor is None else visitor.user_id
