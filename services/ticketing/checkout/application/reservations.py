"""Reserves tickets for a purchase by storing a new order and deducting its tickets from stock."""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    NotFoundError,
    RefusedError,
    TooManyRequestsError,
)
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Replica, Restrictions
from services.ticketing.checkout.application.ports import PromoterRefs
from services.ticketing.checkout.domain import Purchase, is_open_cart, leaves_enough
from services.ticketing.core.application import outgoing_messages
from services.ticketing.core.application.buyer_orders import list_counted_orders
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import (
    Allotments,
    Bars,
    Events,
    EventTransaction,
    LoginCheck,
    Orders,
    SellerApprovals,
    TicketTypes,
)
from services.ticketing.core.application.stock import Stock
from services.ticketing.core.domain import buyer_limits
from services.ticketing.core.domain.add_on_sales import with_add_ons
from services.ticketing.core.domain.buyer_limits import (
    confirmation_required_error,
    too_many_unpaid_error,
)
from services.ticketing.core.domain.events import Event, User, check_sales_allowed, is_visible
from services.ticketing.core.domain.orders import (
    MAX_TICKETS,
    Order,
    Step,
    apply_step,
    count_held_and_sold,
    purchase_ended_error,
    type_ids_of,
)
from services.ticketing.core.domain.refs import parse_ref
from services.ticketing.core.domain.stock import StockChange, offer_owner
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.storage.add_ons import MongoAddOns
from services.ticketing.promo_codes.application.lookup import Client, PromoCodeLookup
from services.ticketing.promo_codes.application.uses import PromoCodeUses
from services.ticketing.promo_codes.domain import PromoCode, is_unlocked, resale_error
from services.ticketing.tickets.application import EntryRulesSource

HELD_ORDERS = Counter(
    "eventonight_holds_total", "Checkouts that reserved tickets, whether or not they were paid."
)
CHECKOUT_SOURCES = Counter(
    "eventonight_checkout_sources_total",
    "Orders by the source of the sale, whether or not they were paid. Carts are not counted.",
    ["source"],
)
LIMITED_CHECKOUTS = Counter(
    "eventonight_limited_checkouts_total",
    "Checkouts rejected by the limit per buyer, or by the cool-down after abandoned holds.",
)


@dataclass(frozen=True, kw_only=True)
class Reservations:
    """Creates orders within the available stock and the limits per buyer.

    Args:
        collects_payment: whether a payment provider is configured. Without a provider, every order
            is confirmed immediately.
        min_charge: returns the payment provider's minimum charge in a currency.
        requires_seller_approval: whether a rejected or revoked verification stops paid orders.
    """

    events: Events
    entry_rules: EntryRulesSource
    users: Replica[User]
    ticket_types: TicketTypes
    allotments: Allotments
    stock: Stock
    add_ons: MongoAddOns
    orders: Orders
    order_writer: OrderWriter
    code_lookup: PromoCodeLookup
    code_uses: PromoCodeUses
    promoters: PromoterRefs
    bars: Bars
    restrictions: Restrictions
    transaction: EventTransaction
    collects_payment: bool
    min_charge: Callable[[str], int]
    seller_approvals: SellerApprovals
    requires_seller_approval: bool
    clock: Clock = utc_now

    async def check_availability(
        self, purchase: Purchase, ticket_types: Mapping[str, TicketType]
    ) -> PromoCode | None:
        """Reject a purchase of unavailable tickets before a transaction is started.

        Returns:
            The purchase's promo code, if it has one.

        Raises:
            NotFoundError: a ticket type does not exist, is hidden, or belongs to another user's
                draft event.
            ConflictError: the tickets are sold out, held, or outside their sale period, or the
                promo code is invalid.
            TooManyRequestsError: the buyer has entered too many invalid codes.
        """
        for ticket_type in ticket_types.values():
            if not ticket_type.is_open:
                event = await self.events.get(ticket_type.event_id)
                if event is None or event.is_hidden_from(purchase.user_id):
                    raise NotFoundError("ticketTypeId: no such ticket type")
        try:
            code = await self._find_code(purchase, ticket_types)
            _check_unlocked(purchase, ticket_types, code)
            allotted = await self._count_allotted(purchase, ticket_types, code)
            purchase.check_availability(ticket_types, self.clock(), allotted)
        except (ConflictError, InvalidError, TooManyRequestsError):
            # A sold-out response must not reveal a hidden event.
            for event_id in {ticket_type.event_id for ticket_type in ticket_types.values()}:
                await self.check_measures(event_id, purchase.user_id)
            raise
        return code

    async def _find_code(
        self, purchase: Purchase, ticket_types: Mapping[str, TicketType]
    ) -> PromoCode | None:
        if purchase.code is None or not ticket_types:
            return None
        event_id = next(iter(ticket_types.values())).event_id
        client = Client.of_user(purchase.user_id)
        if purchase.ip_address is not None:  # A new email address costs a guest buyer nothing.
            client = Client.of_visitor(None, purchase.ip_address)
        try:
            return await self.code_lookup.find(client, event_id, purchase.code)
        except RefusedError:
            # An error about the code must not reveal that a hidden ticket type exists.
            _check_unlocked(purchase, ticket_types, None)
            raise

    async def _count_allotted(
        self, purchase: Purchase, ticket_types: Mapping[str, TicketType], code: PromoCode | None
    ) -> Mapping[str, int]:
        """Return how many tickets of each type are set aside for the buyer."""
        counts: dict[str, int] = defaultdict(int)
        if type_ids := [item.id for item in ticket_types.values() if item.allotted]:
            owner_ids = [offer_owner(purchase.user_id), *([code.id] if code else [])]
            for allotment in await self.allotments.list_by_owners(owner_ids, type_ids):
                counts[allotment.type_id] += allotment.remaining
        return counts

    async def check_measures(self, event_id: str, buyer_id: str) -> None:
        """Check that no moderation measure prevents a purchase.

        Raises:
            NotFoundError: the event is hidden.
            ConflictError: the event's sales are stopped.
        """
        active = self.restrictions.active
        is_any_restricted = active.hidden_users or active.hidden_events or active.stopped_sales
        if is_any_restricted and (event := await self.events.get(event_id)):
            self._check_unrestricted(event_id, event, buyer_id)

    def _check_unrestricted(self, event_id: str, event: Event, buyer_id: str) -> None:
        if not is_visible(event_id, event, buyer_id, self.restrictions.active):
            raise NotFoundError("ticketTypeId: no such ticket type")
        check_sales_allowed(event_id, event, self.restrictions.active)

    async def reserve(
        self,
        order_id: str,
        purchase: Purchase,
        ticket_types: Mapping[str, TicketType],
        check_login: LoginCheck,
        code: PromoCode | None = None,
    ) -> Order | None:
        """Create and store the order for a purchase.

        Returns:
            The order, or None if a ticket type has changed or sold out since it was read.

        Raises:
            InvalidError: the tickets belong to several events, or the event is not on sale.
            NotFoundError: the event is hidden, or the buyer's account has been deleted.
            ConflictError: sales are stopped, the price has changed, or a limit of the buyer or of
                the promo code is exceeded.
            ForbiddenError: a cart is not allowed (``confirmation-required``), or the buyer is
                barred.
            TooManyRequestsError: the database is overloaded, or the buyer is in a cool-down.
            UnauthenticatedError: the buyer has been signed out.
        """
        event = await self._get_event_on_sale(ticket_types, purchase.user_id)
        if purchase.is_cart and code and (code.rules.max_uses or code.rules.max_uses_per_buyer):
            raise confirmation_required_error("the promo code has a limited number of uses")
        buyer = await self._get_buyer(purchase.user_id)
        if not purchase.is_cart:
            await self._check_not_barred(purchase, event)
            event_id = next(iter(ticket_types.values())).event_id
            purchase = await self._attribute(purchase, event_id, event)
        build = partial(self._build_order, order_id, purchase, event, buyer, code)
        has_listings = any(item.awaiting_resale for item in ticket_types.values())
        build = partial(build, has_listings=has_listings)
        order = await build(ticket_types)
        is_priced_by_stock = has_listings or any(
            item.has_quantity_phases for item in ticket_types.values()
        )
        payment_error = None
        if self.collects_payment and (order.total or is_priced_by_stock):
            payment_error = await self._find_payment_error(order, event)
        if payment_error and order.total:
            raise payment_error
        # Check the login last. Its latency varies, so checking it earlier would stop concurrent
        # checkouts from sharing the database queries above.
        await check_login()

        work = partial(self._store, order, ticket_types, event)
        if is_priced_by_stock:
            work = partial(self._reprice_and_store, build, ticket_types, event, payment_error)
        stored = await self._commit(order, work)
        if stored is not None:
            HELD_ORDERS.inc()
            _count_source(stored)
        return stored

    async def check_out(
        self, cart: Order, purchase: Purchase, check_login: LoginCheck
    ) -> Order | None:
        """Turn a cart into the order for a purchase. The errors are those of `reserve`.

        Returns:
            The order, or None if the cart has been checked out or released since it was read.
        """
        ticket_types = await self.ticket_types.get_many_batched(type_ids_of(cart))
        if ticket_types.keys() != type_ids_of(cart):
            raise purchase_ended_error()
        event = await self._get_event_on_sale(ticket_types, purchase.user_id)
        buyer = await self._get_buyer(purchase.user_id)
        await self._check_not_barred(purchase, event)
        purchase = await self._attribute(purchase, cart.event_id, event)
        order = purchase.from_cart(cart, event=event, language=buyer.language, now=self.clock())
        order = await self._with_add_ons(order, purchase, ticket_types)
        purchase.check_total(order)
        order = purchase.answered(order, event)
        if purchase.guest_buyer and purchase.guest_buyer.is_unconfirmed:
            if not (self.collects_payment and all(ticket.price for ticket in order.tickets)):
                raise confirmation_required_error("the order has free tickets")
            if buyer_limits.has_strict_limit(event, ticket_types.values()):
                raise confirmation_required_error("the organizer limits the tickets per buyer")
        if not (self.collects_payment and order.total):
            order = apply_step(order, Step.CONFIRM)
        elif payment_error := await self._find_payment_error(order, event):
            raise payment_error
        await check_login()
        stored = await self._commit(order, partial(self._replace_cart, order, ticket_types, event))
        if stored is not None:
            _count_source(stored)
        return stored

    async def _check_not_barred(self, purchase: Purchase, event: Event) -> None:
        guest = purchase.guest_buyer
        email = guest.email if guest else purchase.account_email
        if not await self.bars.covers(event, purchase.user_id, email):
            return
        # Anyone can type an address, so only its owner learns that it is barred.
        if guest and guest.is_unconfirmed:
            raise _unconfirmed_error()
        is_proven = guest is not None or purchase.mailbox_id is not None
        raise await self.bars.error_for(event, purchase.user_id, is_proven=is_proven)

    async def _attribute(self, purchase: Purchase, event_id: str, event: Event) -> Purchase:
        ref = parse_ref(purchase.ref)
        referral = await self.promoters.find_referral(event_id, event, ref) if ref else None
        return purchase.attributed(referral)

    async def _replace_cart(
        self, order: Order, ticket_types: Mapping[str, TicketType], event: Event
    ) -> Order | RefusedError | None:
        cart = await self.orders.get(order.id)
        if cart is None or not is_open_cart(cart, self.clock()):
            return None
        if error := await self._find_limit_error(order, ticket_types, event):
            return error
        messages = outgoing_messages.order_changed(None, order, creator_id=event.creator_id)
        stored = await self.order_writer.try_write(cart, order, *messages)
        return stored or await self.order_writer.add_on_stock.find_shortage(order)

    async def _with_add_ons(
        self, order: Order, purchase: Purchase, ticket_types: Mapping[str, TicketType]
    ) -> Order:
        choices = [item.add_ons for item in purchase.items]
        offered = await self.add_ons.list_by_event(order.event_id) if any(choices) else ()
        return with_add_ons(order, choices, offered, next(iter(ticket_types.values())).fee)

    async def _get_buyer(self, user_id: str) -> User:
        buyer = await self.users.get(user_id)
        if buyer is None and await self.users.is_deleted(user_id):
            raise NotFoundError("userId: no such user")
        return buyer or User()

    async def _commit(
        self, order: Order, work: Callable[[], Awaitable[Order | RefusedError | None]]
    ) -> Order | None:
        """Run the work that stores an order in a group commit, and raise the error it returns."""
        with (
            self.orders.prefetching(order.user_id, order.event_id),
            self.orders.prefetching(order.mailbox_id or order.user_id, order.event_id),
        ):
            result = await self.transaction(order.event_id, work)
        if isinstance(result, RefusedError):
            if result.code in {"buyer-limit", "cool-down"}:
                LIMITED_CHECKOUTS.inc()
            raise result
        return result

    async def _build_order(
        self,
        order_id: str,
        purchase: Purchase,
        event: Event,
        buyer: User,
        code: PromoCode | None,
        ticket_types: Mapping[str, TicketType],
        *,
        has_listings: bool = False,
    ) -> Order:
        """Check and price a purchase against one state of its types. A free order is confirmed."""
        now = self.clock()
        _check_unlocked(purchase, ticket_types, code)
        for ticket_type in ticket_types.values():
            ticket_type.check_sale(now)
        face_values = await self._face_values(purchase, ticket_types, code) if has_listings else ()
        order = purchase.to_order(
            order_id,
            ticket_types,
            event=event,
            language=buyer.language,
            now=now,
            code=code,
            min_charge=self.min_charge(next(iter(ticket_types.values())).currency),
            face_values=face_values,
        )
        order = await self._with_add_ons(order, purchase, ticket_types)
        purchase.check_total(order)
        order = purchase.answered(order, event)
        is_pending = order.is_cart or (self.collects_payment and order.total)
        return order if is_pending else apply_step(order, Step.CONFIRM)

    async def _face_values(
        self, purchase: Purchase, ticket_types: Mapping[str, TicketType], code: PromoCode | None
    ) -> Sequence[int | None]:
        # If another buyer took the listing, report that instead of a changed price.
        allotted = await self._count_allotted(purchase, ticket_types, code)
        purchase.check_availability(ticket_types, self.clock(), allotted)
        type_ids = [item.type_id for item in purchase.items]
        code_id = code.id if code else None
        return await self.stock.face_values(type_ids, purchase.user_id, code_id)

    async def _reprice_and_store(
        self,
        build: Callable[[Mapping[str, TicketType]], Awaitable[Order]],
        ticket_types: Mapping[str, TicketType],
        event: Event,
        payment_error: ConflictError | None,
    ) -> Order | RefusedError | None:
        """Price an order from the stock in the current transaction, and store it like `_store`.

        Every sale can change a price that depends on the quantity or on a listing. An optimistic
        lock would therefore fail for most buyers in a rush.
        """
        current_types = {}
        for type_id in ticket_types:
            if ticket_type := await self.ticket_types.current(type_id):
                current_types[type_id] = ticket_type
        try:
            order = await build(current_types)
        except RefusedError as error:
            return error
        if payment_error and order.total:
            return payment_error
        return await self._store(order, current_types, event)

    async def _find_payment_error(self, order: Order, event: Event) -> ConflictError | None:
        """Return the error that applies if the order needs a payment."""
        unpaid_count = await self.orders.count_unpaid_tickets(order.user_id)
        if unpaid_count + len(order.tickets) > MAX_TICKETS:
            return too_many_unpaid_error()
        if self.requires_seller_approval and await self.seller_approvals.is_denied(
            event.creator_id
        ):
            return ConflictError("this organizer's paid sales are stopped", code="sales-stopped")
        return None

    async def check_own_holds(
        self, purchase: Purchase, ticket_types: Mapping[str, TicketType]
    ) -> None:
        """Check whether the buyer's own unpaid orders are what makes the tickets unavailable.

        Raises:
            ConflictError: cancelling those orders would release enough tickets (code ``own-hold``).
        """
        if not await self.orders.count_unpaid_tickets(purchase.user_id):
            return
        event_id = next(iter(ticket_types.values())).event_id
        orders = await self.orders.list_by_buyer_and_event(purchase.user_id, event_id)
        unpaid = [
            order
            for order in orders
            if order.status == "PENDING" and order.guest_buyer == purchase.guest_buyer
        ]
        held, _ = count_held_and_sold([ticket for order in unpaid for ticket in order.tickets])
        if all(
            ticket_types[type_id].with_change(StockChange(type_id, held=-held[type_id])).available
            >= quantity
            for type_id, quantity in purchase.quantities.items()
        ):
            order_ids = ", ".join(order.id for order in unpaid)
            message = f"items: your unpaid order holds these tickets: pay or cancel {order_ids}"
            raise ConflictError(message, code="own-hold", field="items")

    async def _get_event_on_sale(
        self, ticket_types: Mapping[str, TicketType], buyer_id: str
    ) -> Event:
        event_ids = {ticket_type.event_id for ticket_type in ticket_types.values()}
        if len(event_ids) > 1:
            raise InvalidError("items: expected tickets of one event", field="items")
        event_id = event_ids.pop()
        event = await self.events.get(event_id)
        if event is not None:
            self._check_unrestricted(event_id, event, buyer_id)
        if event is None or not await self._is_on_sale(event_id, event):
            raise InvalidError("ticketTypeId: the event is not on sale", field="ticketTypeId")
        return event

    async def _is_on_sale(self, event_id: str, event: Event) -> bool:
        """Return whether an event is on sale, and its door still admits the buyer."""
        now = self.clock()
        if not event.is_on_sale_at(now):
            return False
        if not event.has_begun(now):
            return True
        closes_at = (await self.entry_rules.for_event(event_id, event)).last_entry
        return closes_at is None or now < closes_at

    async def _is_within_offers(self, order: Order) -> bool:
        """Return whether waiting list offers cover an order, which then blocks no other buyer."""
        wanted, _ = count_held_and_sold(order.tickets)
        for allotment in await self.allotments.list_by_owners([offer_owner(order.user_id)], wanted):
            wanted[allotment.type_id] -= allotment.remaining
        return all(count <= 0 for count in wanted.values())

    async def _store(
        self, order: Order, ticket_types: Mapping[str, TicketType], event: Event
    ) -> Order | RefusedError | None:
        """Check the buyer's limits and write the order, in the current transaction.

        A limit error is returned. Raising it would roll back the other orders of the group commit.
        """
        if error := await self._find_limit_error(order, ticket_types, event):
            return error
        if order.is_cart and not await self._leaves_enough(order):
            return confirmation_required_error("few tickets are left")
        messages = outgoing_messages.order_changed(None, order, creator_id=event.creator_id)
        stored = await self.order_writer.try_write(
            None, order, *messages, expected_types=ticket_types.values()
        )
        return (
            stored
            or await self._find_code_error(order)
            or await self.order_writer.add_on_stock.find_shortage(order)
        )

    async def _find_limit_error(
        self, order: Order, ticket_types: Mapping[str, TicketType], event: Event
    ) -> RefusedError | None:
        """Return the error for an order above its buyer's limits, or during the cool-down.

        Without a confirmed address, the limits are those of a network that many people may share.
        """
        other_orders = await list_counted_orders(self.orders, order)
        type_ids = type_ids_of(order, *other_orders)
        buyer_types = ticket_types
        if not type_ids <= ticket_types.keys():
            buyer_types = await self.ticket_types.get_many(type_ids)
        excess = buyer_limits.find_excess(order, other_orders, event, buyer_types.values())
        cool_down = buyer_limits.find_cool_down(other_orders, self.clock())
        if (excess or cool_down) and order.guest_buyer and order.guest_buyer.is_unconfirmed:
            own_excess = buyer_limits.find_excess(order, (), event, ticket_types.values())
            return own_excess or _unconfirmed_error()
        if excess:
            return excess
        if cool_down and order.status == "PENDING" and not await self._is_within_offers(order):
            return cool_down
        return None

    async def _leaves_enough(self, cart: Order) -> bool:
        wanted, _ = count_held_and_sold(cart.tickets)
        for type_id, quantity in wanted.items():
            ticket_type = await self.ticket_types.current(type_id)
            if ticket_type is None or not leaves_enough(ticket_type, quantity, self.clock()):
                return False
        return True

    async def _find_code_error(self, order: Order) -> ConflictError | None:
        """Return the error for a new order that was not stored, if its code is the reason."""
        if error := await self.code_uses.find_rejection(order):
            return error
        return resale_error() if await self.stock.discounts_listing(order) else None


def _unconfirmed_error() -> ForbiddenError:
    """Return the same error for a barred address and for a network with too many orders."""
    return confirmation_required_error("this order needs a confirmed address")


def _count_source(order: Order) -> None:
    if order.source is not None:
        CHECKOUT_SOURCES.labels(order.source).inc()


def _check_unlocked(
    purchase: Purchase, ticket_types: Mapping[str, TicketType], code: PromoCode | None
) -> None:
    """Raise the same `NotFoundError` for an unknown ticket type and for a locked hidden one."""
    for item in purchase.items:
        ticket_type = ticket_types.get(item.type_id)
        is_table = ticket_type and ticket_type.zone and item.table_rate_id
        if ticket_type is None or not (is_table or is_unlocked(ticket_type, code)):
            raise NotFoundError("ticketTypeId: no such ticket type")
