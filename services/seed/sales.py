"""Creates the ticket types, orders, check-ins, refunds and chargebacks of a demo event."""

import asyncio
import time
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import cycle, product
from random import Random
from typing import Any, NamedTuple

from services.seed import attendees
from services.seed.api import SYNC_SECONDS, Api, SeedError, Session
from services.seed.demo_accounts import ACCOUNTS, MEMBERS, Seller
from services.seed.events import DemoEvent, TicketType
from services.seed.sellers import PaymentSettings

# This member buys only where listed in `regulars`, which keeps her ticket list short.
SHOWCASE_MEMBER = "alice95"
TICKETS_PER_ORDER = (2, 1, 4, 3, 5)
SOURCES = ("feed", "feed", "search", "search", "follow", "widget", None)
LAST_TYPE_EVERY = 4
NOT_CHECKED_IN_EVERY = 3
PHASE_NAMES = ("Early bird", "Second release", "Third release")
FIRST_NAMES = ("Sara", "Luca", "Elena", "Omar", "Chiara", "Felix", "Irene", "Davide", "Maya", "Leo")
LAST_NAMES = ("Monti", "Haddad", "Fabbri", "Novak", "Serra", "Brandt", "Guidi", "Mensah", "Riva")


class PlannedOrder(NamedTuple):
    """An order to place, and what the organizer or the buyer then does with it."""

    buyer: str
    type_name: str
    attendees: list[str]
    source: str | None
    is_checked_in: bool
    is_refunded: bool
    is_reissued: bool
    has_return: bool
    has_chargeback: bool


def planned_orders(event: DemoEvent) -> list[PlannedOrder]:
    """Return an event's orders, which are the same on every run."""
    rng = Random(event.title)  # noqa: S311 - not a secret
    others = [account.username for account in MEMBERS if account.username != SHOWCASE_MEMBER]
    rng.shuffle(others)
    friends = [" ".join(name) for name in product(FIRST_NAMES, LAST_NAMES)]
    rng.shuffle(friends)
    buyers = list(dict.fromkeys([*event.regulars, *event.reviews, *others]))[: event.orders]
    return [
        PlannedOrder(
            buyer=buyer,
            type_name=event.tickets[0 if (index + 1) % LAST_TYPE_EVERY else -1].name,
            attendees=[ACCOUNTS[buyer].name, *(friends.pop() for _ in range(size - 1))],
            source=rng.choice(SOURCES),
            is_checked_in=event.state == "past"
            or (event.state == "running" and index % NOT_CHECKED_IN_EVERY > 0),
            is_refunded=index >= event.orders - event.refunds,
            is_reissued=index < event.reissues,
            has_return=index < event.returns,
            has_chargeback=0 <= index - len(event.regulars) < event.chargebacks,
        )
        for index, (buyer, size) in enumerate(zip(buyers, cycle(TICKETS_PER_ORDER)))
    ]


@dataclass(frozen=True)
class Sale:
    """The ticket sale of one event. With Stripe, orders that cost money stay unpaid.

    Unless the organizer `can_charge`, only free ticket types are created.
    """

    api: Api
    sessions: dict[str, Session]
    event: DemoEvent
    event_id: str
    start: datetime
    settings: PaymentSettings
    can_charge: bool

    @property
    def _organizer(self) -> Session:
        return self.sessions[self.event.organizer]

    @property
    def _seller(self) -> Seller:
        seller = ACCOUNTS[self.event.organizer].seller
        if seller is None:
            raise SeedError(f"{self.event.organizer} has events but no seller details")
        return seller

    @property
    def _path(self) -> str:
        return f"ticketing/events/{self.event_id}"

    async def run(self) -> int:
        """Create the missing ticket types and orders. Return the number of new orders."""
        stored_types = await self.api.get(f"{self._path}/ticket-types", self._organizer)
        type_ids = {ticket_type["type"]: ticket_type["id"] for ticket_type in stored_types}
        for ticket_type in self.event.tickets:
            if ticket_type.name not in type_ids and (self.can_charge or not ticket_type.price):
                type_ids[ticket_type.name] = await self._create_type(ticket_type)
        missing = [
            planned
            for planned in planned_orders(self.event)
            if planned.type_name in type_ids
            and (not stored_types or not await self._has_ordered(self.sessions[planned.buyer]))
        ]
        if type_ids and (missing or not stored_types):
            await self._set_refund_policy()
            if self.event.questions:
                await attendees.set_questions(
                    self.api, self.event.questions, self.event_id, self._organizer
                )
        placed = await asyncio.gather(
            *(self._place(planned, type_ids[planned.type_name]) for planned in missing)
        )
        if self.event.message and any(placed):
            await self._message_holders()
        return sum(placed)

    async def _create_type(self, ticket_type: TicketType) -> str:
        quantity_phases = [
            {"quantity": quantity, "price": price} for quantity, price in ticket_type.first.items()
        ]
        date_phases = [
            {"until": (self.start - timedelta(days=days)).isoformat(), "price": price}
            for days, price in ticket_type.phases.items()
        ]
        phases: list[Mapping[str, object]] = [*quantity_phases, *date_phases]
        body = {
            "type": ticket_type.name,
            "description": ticket_type.description,
            "price": ticket_type.price,
            "currency": self.settings.currency_or_default(self.event.venue.city.currency),
            "quantity": ticket_type.quantity,
            "vatRate": self._seller.vat_rate,
            "passesFee": self._seller.passes_fee,
            "isHidden": ticket_type.is_hidden,
            "phases": [
                {**phase, "name": name} for phase, name in zip(phases, PHASE_NAMES, strict=False)
            ],
        }
        path = f"{self._path}/ticket-types"
        headers = self._organizer.headers
        response = await self.api.call("POST", path, json=body, headers=headers, expected={201})
        return str(response.json()["id"])

    async def _set_refund_policy(self) -> None:
        is_free = not any(ticket_type.price for ticket_type in self.event.tickets)
        if is_free or self.settings.payout_mode == "none":
            return
        tiers = [
            {"hoursBefore": hours, "percent": percent}
            for hours, percent in self._seller.refund_policy.items()
        ]
        path = f"{self._path}/refund-policy"
        headers = self._organizer.headers
        await self.api.call("PUT", path, json={"tiers": tiers}, headers=headers, expected={204})

    async def _has_ordered(self, buyer: Session) -> bool:
        path = f"ticketing/users/{buyer.id}/orders"
        return bool((await self.api.get(path, buyer, eventId=self.event_id))["items"])

    async def _place(self, planned: PlannedOrder, type_id: str) -> bool:
        """Place and pay for an order. Return False if the tickets are no longer on sale."""
        buyer = self.sessions[planned.buyer]
        body = {
            "userId": buyer.id,
            "items": [
                {"ticketTypeId": type_id, "attendeeName": name} for name in planned.attendees
            ],
            "successUrl": f"{self.api.gateway}/",
            "cancelUrl": f"{self.api.gateway}/",
            "source": planned.source,
            "answers": attendees.answers(self.event.questions, len(planned.attendees)),
            "confirmedAge": self.event.minimum_age,
        }
        checkout = await self.api.call(
            "POST",
            "ticketing/checkout-sessions",
            json=body,
            headers=buyer.headers | {"Idempotency-Key": f"demo {type_id}"},
            # On a slow machine, a past event can end before its last order.
            expected={201, 400, 409} if self.event.state == "past" else {201, 409},
        )
        if not checkout.is_success:
            return False
        payment_url = checkout.json()["redirectUrl"]
        is_paid = await self.api.submit_simulator_page(payment_url, "pay")
        order = await self._get_order(checkout.json()["orderId"], awaits_webhook=is_paid)
        if order["status"]["value"] == "COMPLETED":
            await self._apply_organizer_action(planned, order)
            if planned.has_return:
                await self._return_ticket(buyer, order)
            # Refunds are processed in the background, so refunded orders must not be backdated.
            if not (planned.is_refunded or planned.has_return or self.event.state == "cancelled"):
                self.api.journal.add(
                    "order",
                    self.event_id,
                    user_id=buyer.id,
                    order_id=order["id"],
                    price_since=self._last_price_change(),
                )
            # The chargeback follows the journal entry, so that only the payment is backdated.
            if planned.has_chargeback:
                await self.api.submit_simulator_page(payment_url, "dispute")
        return True

    def _last_price_change(self) -> datetime | None:
        phase_ends = [
            self.start - timedelta(days=days)
            for ticket_type in self.event.tickets
            for days in ticket_type.phases
        ]
        return max((end for end in phase_ends if end < datetime.now(UTC)), default=None)

    async def _get_order(self, order_id: str, *, awaits_webhook: bool) -> Any:
        deadline = time.monotonic() + SYNC_SECONDS
        while True:
            order = await self.api.get(f"ticketing/orders/{order_id}", self._organizer)
            if order["status"]["value"] != "PENDING" or not awaits_webhook:
                return order
            if time.monotonic() > deadline:
                raise SeedError(f"the payment of {order_id} was not confirmed")
            await asyncio.sleep(0.5)

    async def _apply_organizer_action(self, planned: PlannedOrder, order: Any) -> None:
        headers = self._organizer.headers
        if planned.is_refunded:
            path = f"ticketing/orders/{order['id']}/refund"
            await self.api.call("POST", path, json={}, headers=headers, expected={200, 202})
        elif planned.is_reissued:
            path = f"ticketing/tickets/{order['ticketIds'][0]}/reissue"
            await self.api.call(
                "POST", path, json={"generation": 0}, headers=headers, expected={204}
            )
        elif planned.is_checked_in:
            body = {"eventId": self.event_id}
            for ticket_id in order["ticketIds"]:
                path = f"ticketing/tickets/{ticket_id}/admission"
                await self.api.call("POST", path, json=body, headers=headers, expected={200})

    async def _return_ticket(self, buyer: Session, order: Any) -> None:
        path = f"ticketing/orders/{order['id']}"
        ticket_id = order["ticketIds"][-1]
        quote = await self.api.call(
            "GET",
            f"{path}/return-quote",
            params={"ticketIds": ticket_id},
            headers=buyer.headers,
            expected={200, 409},  # Nothing is refundable without a payment provider.
        )
        if quote.is_success:
            body = {"ticketIds": [ticket_id], "expectedAmount": quote.json()["amount"]["amount"]}
            # A 409 means that an earlier attempt succeeded, but its response was lost.
            await self.api.call(
                "POST", f"{path}/return", json=body, headers=buyer.headers, expected={200, 202, 409}
            )

    async def _message_holders(self) -> None:
        await self.api.call(
            "POST",
            f"{self._path}/messages",
            json=self.event.message,
            headers=self._organizer.headers | {"Idempotency-Key": f"demo {self.event_id}"},
            expected={201, 409},  # There are no ticket holders if the orders stayed unpaid.
        )
