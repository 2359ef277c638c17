"""Buying tickets: they are held, and a page is opened on which they are paid."""

import asyncio
import hashlib
import uuid
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta

import msgspec
from msgspec.structs import replace
from prometheus_client import Counter as Metric

from services.contracts import idempotency, texts
from services.contracts.errors import (
    ConflictError,
    InvalidError,
    KeyReusedError,
    NotFoundError,
    RefusedError,
    TooManyRequestsError,
    UnavailableError,
)
from services.kit.identity.verifier import Identity
from services.ticketing.application import outgoing_messages
from services.ticketing.application.payments import PaymentUseCases
from services.ticketing.application.ports import ReturnAddresses
from services.ticketing.domain import buyer_limits, money
from services.ticketing.domain.events import Event, User
from services.ticketing.domain.orders import (
    HOLD,
    MAX_TICKETS,
    SESSION,
    Checkout,
    Order,
    Payment,
    Ticket,
    places,
)
from services.ticketing.domain.ticket_types import TicketType

MAX_ATTENDEE = 200
RETRY = timedelta(minutes=1)
# One group of a group commit. Of more, more would be checked in vain as the last tickets go.
AT_ONCE = 32
# After a hold that failed, another look tells why: sold out, withdrawn, or on other terms now.
LOOKS = 3
HELD_ORDERS = Metric(
    "eventonight_holds_total", "Purchases that got their tickets, paid for or not yet."
)
LIMITED_CHECKOUTS = Metric(
    "eventonight_limited_checkouts_total",
    "Checkouts rejected by the limit per buyer, or by the cool-down after abandoned holds.",
)
_IDS = uuid.UUID("3f0a7c52-98f1-5d0e-a3c1-6f2f4d6a5b10")

Check = Callable[[], Awaitable[None]]


class Item(msgspec.Struct, frozen=True):
    """A ticket that somebody wants, and whose name it is to carry."""

    type_id: str
    attendee_name: str


class Purchase(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A checkout request. `expected_total` is the total that the buyer saw, in major units."""

    user_id: str
    items: Sequence[Item]
    success_url: str
    cancel_url: str
    expected_total: float | None = None
    expected_currency: str | None = None

    def check_total(self, order: Order) -> None:
        """Check that an order costs what the buyer expects.

        Raises:
            ConflictError: with the code ``price-changed``.
        """
        total = money.major(order.total, order.currency)
        # Clients add prices as floating-point numbers, so the sum can be slightly off.
        expected = total if self.expected_total is None else round(self.expected_total, 6)
        if expected != total or self.expected_currency not in {None, order.currency}:
            message = f"expectedTotal: the total is now {total:.2f} {order.currency}"
            raise ConflictError(message, code="price-changed", field="expectedTotal")

    def checked(self) -> "Purchase":
        """Return the purchase as it is to be kept.

        Raises:
            InvalidError: names the field.
        """
        if not 1 <= len(self.items) <= MAX_TICKETS:
            raise InvalidError(f"items: expected 1 to {MAX_TICKETS}", field="items")
        items = [
            Item(item.type_id, texts.line("attendeeName", item.attendee_name, MAX_ATTENDEE))
            for item in self.items
        ]
        return replace(
            self,
            items=items,
            success_url=texts.web_address("successUrl", self.success_url),
            cancel_url=texts.web_address("cancelUrl", self.cancel_url),
        )

    @property
    def digest(self) -> str:
        """A text that no other purchase has."""
        # A retry after a price change still refers to the order that was placed before it.
        purchase = replace(self, expected_total=None, expected_currency=None)
        return hashlib.sha256(msgspec.json.encode(purchase)).hexdigest()


class _Attempt(msgspec.Struct, frozen=True):
    """One request for a purchase; with a key, each retry has the same order id."""

    order_id: str
    wanted: Purchase
    has_key: bool
    check_session: Check


@dataclass(frozen=True, kw_only=True)
class CheckoutUseCases(PaymentUseCases):
    """The use cases, on ports.

    So many purchases are made at a time; the others wait in line. Most of a rush thus come to their
    turn when everything is gone, and cost no more than a look.
    """

    back: ReturnAddresses
    require_verified_email: bool = False
    _turns: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(AT_ONCE))

    async def place(
        self, caller: Identity, purchase: Purchase, key: str | None = None, *, check_session: Check
    ) -> Order:
        """Hold tickets for a buyer and open the page on which they are paid.

        What costs nothing needs no page. The same key has the same order, however often it is sent;
        who comes back without one, and could not buy the same again, is led to the page of before.

        `check_session` is called before anything is held and before an order is shown. It may ask
        Keycloak, which costs as much as ten refusals, so who finds nothing on sale is spared it.

        Raises:
            UnauthenticatedError: from `check_session`.
            ForbiddenError: the purchase is for another user, or the email address is not verified.
            InvalidError: names the field; the event is not on sale.
            NotFoundError: no such event, ticket type or user.
            ConflictError: sold out, not sold now, or more than one buyer may have or leave unpaid.
            KeyReusedError: the key was used for another purchase.
            TooManyRequestsError: the database is overloaded, or the buyer is in a cool-down.
            UnavailableError: the payment provider does not answer.
        """
        caller.check_self(purchase.user_id)
        if self.require_verified_email:
            caller.check_verified_email()
        asked = purchase.checked()
        wanted = replace(asked, success_url=self.back.checked(asked.success_url))
        attempt = _Attempt(_order_id(wanted.user_id, key), wanted, key is not None, check_session)
        order, is_new = await self._place(attempt)
        if order.status == "PENDING":
            # A page costs as much as ten refusals: who still waits for an answer comes first.
            async with self._turns:
                await self._check_unpaid_again(order)
            paged = await self._with_page(order, has_key=attempt.has_key, is_new=is_new)
            if not is_new:
                await self._restore_hold(order)
            return paged
        if order.status == "CANCELLED":
            raise _ended()
        return order

    async def _place(self, attempt: _Attempt) -> tuple[Order, bool]:
        """Return an order, and whether it is new, not one that the same purchase made before."""
        types: Mapping[str, TicketType] = {}
        try:
            async with self._turns:
                for _ in range(LOOKS):
                    types = await self.types.look({item.type_id for item in attempt.wanted.items})
                    await self._check_not_draft(attempt.wanted.user_id, types)
                    self._check_types(attempt.wanted, types)
                    earlier = await self._earlier(attempt) if attempt.has_key else None
                    if placed := earlier or await self._place_new(attempt, types):
                        return placed, earlier is None
                raise _sold_out()
        except (ConflictError, InvalidError, NotFoundError, TooManyRequestsError) as refusal:
            # The same purchase, sent twice: the other one has the tickets.
            may_be_held = any(one.held or one.free for one in types.values())
            may_repeat = attempt.has_key or (may_be_held and isinstance(refusal, ConflictError))
            if may_repeat and (earlier := await self._earlier(attempt)):
                return earlier, False
            if refusal.code == "in-carts":
                await self._check_own_holds(attempt.wanted, types)
            raise

    async def _check_not_draft(self, user_id: str, types: Mapping[str, TicketType]) -> None:
        for ticket_type in types.values():
            if not ticket_type.is_open:
                event = await self.events.get(ticket_type.event_id)
                if event is None or event.is_hidden_from(user_id):
                    raise NotFoundError("ticketTypeId: no such ticket type")

    async def _check_own_holds(self, wanted: Purchase, types: Mapping[str, TicketType]) -> None:
        """Raise ``own-hold`` if releasing the buyer's unpaid orders would free enough tickets."""
        if not await self.orders.unpaid(wanted.user_id):
            return
        orders = await self.orders.of_buyer(wanted.user_id, next(iter(types.values())).event_id)
        unpaid = [order for order in orders if order.status == "PENDING"]
        held, _ = places([ticket for order in unpaid for ticket in order.tickets])
        counts = Counter(item.type_id for item in wanted.items)
        if all(types[key].free + held[key] >= count for key, count in counts.items()):
            order_ids = ", ".join(order.id for order in unpaid)
            message = f"items: your unpaid order holds these tickets: pay or cancel {order_ids}"
            raise ConflictError(message, code="own-hold", field="items")

    async def _earlier(self, attempt: _Attempt) -> Order | None:
        """Return the order of the same key; without a key, the same purchase if it can be paid."""
        if attempt.has_key:
            order = await self.orders.get(attempt.order_id)
        else:
            order = await self.orders.unpaid_of(attempt.wanted.digest)
        if order is None or not (attempt.has_key or self.clock() < order.checkout.ends_at):
            return None
        await attempt.check_session()
        if order.request != attempt.wanted.digest:
            raise KeyReusedError("Idempotency-Key: was used for another purchase")
        if not attempt.has_key:
            attempt.wanted.check_total(order)
        return order

    async def _place_new(self, attempt: _Attempt, types: Mapping[str, TicketType]) -> Order | None:
        """Return a new order, ``None`` if the types are no longer as they were seen."""
        event = await self._event_of(types)
        order = await self._draft(attempt.order_id, attempt.wanted, types, event)
        attempt.wanted.check_total(order)
        if order.status == "PENDING":
            await self._check_unpaid(order)
        # Last, as its answers come one by one: the reads before are shared by all who have a turn.
        await attempt.check_session()
        return await self._hold(order, types, event)

    async def _check_unpaid(self, order: Order) -> None:
        """Refuse to hold more for a buyer who has not paid for so many."""
        if await self.orders.unpaid(order.user_id) + len(order.tickets) > MAX_TICKETS:
            raise _too_many_unpaid()

    async def _check_unpaid_again(self, order: Order) -> None:
        """Release a hold that is too much together with others that were made at the same time."""
        if await self.orders.unpaid(order.user_id) > MAX_TICKETS:
            await self.settle(order.id, Payment(has_ended=True))
            raise _too_many_unpaid()

    async def _event_of(self, types: Mapping[str, TicketType]) -> Event:
        """Return the event that tickets are for, if they are for one that is on sale."""
        event_ids = {one.event_id for one in types.values()}
        if len(event_ids) > 1:
            raise InvalidError("items: expected tickets of one event", field="items")
        event = await self.events.get(event_ids.pop())
        if event is None or not event.is_on_sale_at(self.clock()):
            raise InvalidError("ticketTypeId: the event is not on sale", field="ticketTypeId")
        return event

    async def _draft(
        self, order_id: str, wanted: Purchase, types: Mapping[str, TicketType], event: Event
    ) -> Order:
        """Return the order that a purchase makes."""
        if await self.users.is_deleted(wanted.user_id):
            raise NotFoundError("userId: no such user")
        first = next(iter(types.values()))
        user = await self.users.get(wanted.user_id) or User()
        now = self.clock()
        tickets = [
            _ticket(item, types[item.type_id].name, types[item.type_id].price_at(now))
            for item in wanted.items
        ]
        is_good = self.provider is None or not any(ticket.price for ticket in tickets)
        return Order(
            id=order_id,
            user_id=wanted.user_id,
            event_id=first.event_id,
            currency=first.currency,
            tickets=tuple(replace(one, status="ACTIVE") if is_good else one for one in tickets),
            status="COMPLETED" if is_good else "PENDING",
            created_at=now,
            held_until=now + HOLD,
            checkout=Checkout(
                success_url=wanted.success_url,
                cancel_url=wanted.cancel_url,
                title=event.title,
                language=user.language,
                ends_at=now + SESSION,
            ),
            request=wanted.digest,
        )

    def _check_types(self, wanted: Purchase, types: Mapping[str, TicketType]) -> None:
        """Refuse what is sold out or not sold now, before it takes anybody's time."""
        if any(item.type_id not in types for item in wanted.items):
            raise NotFoundError("ticketTypeId: no such ticket type")
        for type_id, count in Counter(item.type_id for item in wanted.items).items():
            types[type_id].check_sale(self.clock())
            if types[type_id].free + types[type_id].held < count:
                raise _sold_out()
            if types[type_id].free < count:
                message = "the remaining tickets are in other people's carts: try again later"
                raise ConflictError(message, code="in-carts")

    async def _hold(
        self, order: Order, types: Mapping[str, TicketType], event: Event
    ) -> Order | None:
        async def work() -> Order | RefusedError | None:
            # A refusal is returned: as an error it would undo what others do in the same commit.
            others = await self.orders.of_buyer(order.user_id, order.event_id)
            refusal: RefusedError | None = await self.find_excess(order, others, event, types)
            if order.status == "PENDING":
                refusal = refusal or buyer_limits.find_cool_down(others, self.clock())
            if refusal is not None:
                return refusal
            messages = outgoing_messages.order_changed(None, order, creator_id=event.creator_id)
            stored = await self.store(None, order, *messages, seen=types.values())
            return order if stored else None

        with self.orders.prefetching(order.user_id, order.event_id):
            held = await self.transaction(work)
        if isinstance(held, RefusedError):
            LIMITED_CHECKOUTS.inc()
            raise held
        if held is not None:
            HELD_ORDERS.inc()
        return held

    async def _with_page(self, order: Order, *, has_key: bool, is_new: bool) -> Order:
        """Return an order with the page on which it is paid; without one, its tickets are free."""
        if self.provider is None:  # it was begun when there was one
            await self.give_up(order)
            raise _ended()
        try:
            checkout = await self.provider.open(order, self.links.make(order))
        except ConflictError:
            await self.settle(order.id, Payment(has_ended=True))
            raise
        except UnavailableError:
            # An order that another request got a page for stays: its buyer may be paying there.
            until = self.clock() + RETRY
            is_cut = is_new and await self.orders.shorten_hold(
                order.id, until, unless_extended=True
            )
            if is_cut and not has_key:  # who tries again with the same key has a minute for it
                await self.settle(order.id, Payment(has_ended=True))
            raise
        await self.orders.set_payment_url(order.id, checkout.url)
        return replace(order, checkout=checkout)

    async def _restore_hold(self, order: Order) -> None:
        """Have a hold last as long as its page, though the first request for it fails, or failed.

        Raises:
            ConflictError: it is being ended already, and the page would end under the buyer.
        """
        is_extended = await self.orders.extend_hold(order.id, order.created_at + HOLD)
        if not is_extended and order.held_until < order.checkout.ends_at:
            await self.give_up(order)
            raise _ended()


def _order_id(user_id: str, key: str | None) -> str:
    """Return an order's id: by the same key the same, so that a retry finds what was stored.

    Raises:
        InvalidError: the key is blank, or longer than 255 characters.
    """
    if key is None:
        return f"order_{uuid.uuid4()}"
    return f"order_{uuid.uuid5(_IDS, idempotency.scoped(user_id, key))}"


def _ticket(item: Item, type_name: str, price: int) -> Ticket:
    return Ticket(
        id=f"ticket_{uuid.uuid4()}",
        type_id=item.type_id,
        type_name=type_name,
        attendee_name=item.attendee_name,
        price=price,
        status="PENDING_PAYMENT",
    )


def _sold_out() -> ConflictError:
    return ConflictError("sold out, or not that many are left", code="sold-out")


def _ended() -> ConflictError:
    return ConflictError("this purchase has ended: begin another one, with a new key")


def _too_many_unpaid() -> ConflictError:
    words = f"at most {MAX_TICKETS} unpaid tickets at a time: pay or give up others first"
    return ConflictError(words, code="too-many-unpaid")
