"""Adds codes, capacities, guests, waiting lists, resales and transfers to the money simulation.

An operation creates the state that it needs, because most events end after a few sales.
"""

from collections import Counter, defaultdict
from collections.abc import Awaitable, Callable
from datetime import timedelta
from operator import itemgetter
from typing import NamedTuple, TypeVar

from msgspec.structs import replace

from fault_injection import SimulatedCrashError
from services.contracts.errors import ConflictError
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document
from services.ticketing.catalog.application.ticket_types import PhaseTerms, Terms
from services.ticketing.core.domain import money
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.domain.scopes import Scope, Standing
from services.ticketing.guest_list.domain import Invitation
from services.ticketing.promo_codes.application.management import CodeTerms
from services.ticketing.promo_codes.domain import Reservation, Rules
from services.ticketing.transfers.application.transfers import Attendee, TransferDetails
from ticketing import money_simulation
from ticketing.money_harness import Platform, Pod, as_user, drain
from ticketing.money_simulation import Listing, Sale, Simulation
from ticketing.stock_audit import takes_place

T = TypeVar("T")

CODE_KINDS = ("limited", "reserving", "percent", "amount")
CRASH_CHANCE = 0.15
PHASE_QUANTITY = 2
STANDING_CODE_INTERVAL = 3
UNPAID = ("PENDING_PAYMENT", "PAYMENT_FAILED")
WEIGHTS = {
    "sell_with_code": 5,
    "sell_to_guest_buyer": 4,
    "claim_order": 1,
    "disable_code": 1,
    "set_capacity": 1,
    "invite_guest": 1,
    "remove_guest": 1,
    "join_waiting_list": 2,
    "leave_waiting_list": 1,
    "raise_quantity": 1,
    "take_offer": 2,
    "ignore_offer": 1,
    "list_ticket": 1,
    "take_back_ticket": 1,
    "buy_listed_ticket": 1,
    "offer_transfer": 1,
    "accept_transfer": 2,
    "withdraw_transfer": 1,
    "run_selling_jobs": 4,
}
# Outcomes that have occurred if a collection has a matching document.
STORED_OUTCOMES: dict[str, tuple[str, Document]] = {
    "expired offer": ("waiting_list", {"state": "expired", "offerExpiresAt": {"$exists": True}}),
    "expired ticket transfer": ("ticket_transfers", {"status": "expired"}),
    "reserved guest ticket": (
        "orders",
        {"guest": {"$exists": True}, "tickets.allotmentId": {"$exists": True}},
    ),
}
OUTCOMES = {
    *(f"{kind} code" for kind in CODE_KINDS),
    *("standing code", "used-up code", "phase price", "price after phase", "full event"),
    *("offer with a listed ticket", "resold ticket", "crashed selling step"),
    *STORED_OUTCOMES,
}


class Code(NamedTuple):
    """A promo code. Its discount is `percent`, or else `amount` in minor units."""

    id: str
    text: str
    percent: int
    amount: int
    listing: Listing
    terms: CodeTerms
    scope: Scope


class SellingSimulation(Simulation):
    """Gives each event a scarce ticket type, whose first tickets have a lower price.

    Attributes:
        scarce_ids: the ID of the scarce ticket type, by event ID.
        phase_prices: the price of the first `PHASE_QUANTITY` tickets, by ticket type ID.
        next_buyers: by listing ID, the orders that bought its place.
        resale_refunds: the refund that the seller saw before listing, by ticket ID.
    """

    weights = {**money_simulation.WEIGHTS, **WEIGHTS}  # noqa: RUF012 - declared as a Mapping
    required_outcomes = money_simulation.OUTCOMES | OUTCOMES

    def __init__(self, platform: Platform) -> None:
        super().__init__(platform)
        self.scarce_ids: dict[str, str] = {}
        self.phase_prices: dict[str, int] = {}
        self.codes: list[Code] = []
        self.guests: list[tuple[Listing, Order]] = []
        self.open_transfers: list[TransferDetails] = []
        self.resale_refunds: dict[str, int] = {}
        self.next_buyers: defaultdict[str | None, set[str]] = defaultdict(set)

    async def count_outcomes(self) -> Counter[str]:
        for name, (collection, query) in STORED_OUTCOMES.items():
            self.outcomes[name] = await self.platform.database[collection].count_documents(query)
        return await super().count_outcomes()

    async def _rows(self, collection: str, query: Document) -> list[Document]:
        return await self.platform.database[collection].find(query).sort("$natural").to_list()

    async def _send(self, request: Callable[[Pod], Awaitable[T]]) -> T:
        """Send an idempotent request. Sometimes crash the pod, and repeat it on the next pod."""
        if self.random.random() < CRASH_CHANCE:
            self.platform.database.crash_in = self.random.randint(1, 2)
        try:
            return await request(self.platform.pod)
        except SimulatedCrashError:
            self.outcomes["crashed selling step"] += 1
            await self._restart()
            return await request(self.platform.pod)
        finally:
            self.platform.database.crash_in = 0

    async def _publish(self, hours: int = 0) -> Listing:
        listing = await super()._publish(hours)
        currency = listing.currency
        price = self._random_amount(currency, 1_000, 9_000)
        phase_price = self._random_amount(currency, 300, 900)
        type_id = await self.platform.add_ticket_type(
            listing.id,
            money.major(price, currency),
            listing.seller,
            quantity=self.random.randint(3, 5),
            currency=currency,
            passes_fee=self.random.random() < 0.5,
            phases=[PhaseTerms(None, money.major(phase_price, currency), PHASE_QUANTITY)],
        )
        listing.prices[type_id] = price
        self.phase_prices[type_id] = phase_price
        self.scarce_ids[listing.id] = type_id
        return listing

    async def _face_values(self, type_id: str, buyer: str, code: Code | None) -> list[int | None]:
        """Return the stock in the order in which a buyer takes it. Only listings have a value."""
        ticket_type = await self.platform.pod.types.get(type_id)
        rows = await self._rows("allotments", {"typeId": type_id})
        rows.sort(key=itemgetter("createdAt", "_id"))

        def owned_by(owner_id: str) -> list[int | None]:
            owned = [row for row in rows if row["ownerId"] == owner_id]
            return [row.get("faceValue") for row in owned for _ in range(row["remaining"])]

        reserved = owned_by(code.id) if code else []
        free = [None] * (ticket_type.free_for_sale if ticket_type else 0)
        return [*owned_by(f"offer:{buyer}"), *reserved, *free, *owned_by("")]

    async def _prices(
        self, listing: Listing, type_ids: list[str], buyer: str, code: Code | None
    ) -> list[int]:
        """Return the organizer's price of each ticket in an order that is placed now."""
        prices = [listing.prices[type_id] for type_id in type_ids]
        scarce_id = self.scarce_ids[listing.id]
        if indexes := [index for index, type_id in enumerate(type_ids) if type_id == scarce_id]:
            orders = await self._rows("orders", {"eventId": listing.id, "guest": None})
            position = sum(
                ticket["typeId"] == scarce_id and takes_place(ticket)
                for order in orders
                for ticket in order["tickets"]
            )
            listings = await self._rows("allotments", {"typeId": scarce_id, "kind": "resale"})
            position += sum(row["remaining"] for row in listings)
            face_values = await self._face_values(scarce_id, buyer, code)
            for index, face_value in zip(indexes, face_values, strict=False):
                if position < PHASE_QUANTITY:
                    prices[index] = self.phase_prices[scarce_id]
                if face_value is None:
                    position += 1
                else:
                    prices[index] = min(prices[index], face_value)
        return prices

    async def _place(
        self, listing: Listing, type_ids: list[str], buyer: str = "", code: Code | None = None
    ) -> Order:
        buyer = buyer or f"buyer-{self.platform.next_number()}"
        text = code.text if code else None
        shown = await self.platform.pod.quotes.quote(
            as_user(buyer), listing.id, type_ids, text or ""
        )
        await self._while_buyer_decides(listing, type_ids)
        prices = await self._prices(listing, type_ids, buyer, code)
        total = money.major(shown.total, shown.currency)
        order = await self._send(
            lambda _: self.platform.check_out(type_ids, buyer, text, expected_total=total)
        )
        discount = (code.amount or sum(prices) * code.percent / 100) if code else 0
        assert abs(order.discount - discount) <= money.step(listing.currency) / 2, order
        self._record(Sale(order, listing, sum(prices) - order.discount, shown, listing.start))
        for type_id, price in zip(type_ids, prices, strict=True):
            if phase_price := self.phase_prices.get(type_id):
                self.outcomes["phase price" if price == phase_price else "price after phase"] += 1
        return order

    async def _while_buyer_decides(self, listing: Listing, type_ids: list[str]) -> None:
        """Let something happen between a buyer's quote and the order."""

    async def _finish(self, order: Order) -> None:
        """Pay an order, pay it after its hold has expired, or leave it unpaid."""
        chance = self.random.random()
        if chance < 0.2:
            await self.platform.pod.payments.cancel_order(order)
        if chance < 0.9:
            self.sessions.pay(order.checkout.id, late=True)

    async def _buy(self, listing: Listing, type_ids: list[str]) -> None:
        self.sessions.pay((await self._place(listing, type_ids)).checkout.id)
        await self.platform.deliver_webhooks()

    async def sell_to_guest_buyer(self) -> bool:
        """Sell without an account. The scarce type is left to accounts, which can resell it."""
        listing = await self._pick_listing()
        type_ids = self.random.choices(list(listing.prices)[:2], k=self.random.randint(1, 3))
        email = f"guest-{self.platform.next_number()}@example.com"
        await self._finish(await self._place(listing, type_ids, email))
        return True

    async def claim_order(self) -> bool:
        """Move a guest buyer's order to a new account with the same address."""
        sale, _ = self._pick_paid(lambda sale, _: sale.order.guest_buyer)
        assert sale.order.guest_buyer is not None
        account = replace(
            as_user(f"member-{self.platform.next_number()}"),
            email=sale.order.guest_buyer.email,
            has_verified_email=True,
        )
        await self._send(lambda pod: pod.guest_buyers.claim(account))
        if (await self.platform.order(sale.order.id)).user_id != account.user_id:
            return False
        sale.order = replace(sale.order, user_id=account.user_id, guest_buyer=None)
        return True

    async def _create_code(self, listing: Listing, kind: str, type_id: str) -> Code:
        amount = self._random_amount(listing.currency, 10, 200) if kind == "amount" else 0
        percent = 0 if amount else self.random.randint(1, 50)
        reservation = Reservation(type_id=type_id, quantity=2) if kind == "reserving" else None
        rules = Rules(
            type_ids=(type_id,),
            max_uses=1 if kind == "limited" else None,
            ends_at=self.platform.clock() + timedelta(hours=self.random.randint(1, 24)),
            reservation=reservation,
        )
        scope: Scope = listing.id
        ticket_type = await self.platform.pod.types.get(type_id)
        if ticket_type and not reservation and len(self.codes) % STANDING_CODE_INTERVAL == 0:
            scope = Standing(listing.seller)
            names = (ticket_type.name,)
            rules = replace(rules, type_ids=(), type_names=names, currency=listing.currency)
            self.outcomes["standing code"] += 1
        terms = CodeTerms(rules, percent, money.major(amount, listing.currency))
        text = f"CODE-{self.platform.next_number()}"
        management = self.platform.pod.promo_codes.management
        report = await management.create(as_user(listing.seller), scope, text, terms)
        self.codes.append(Code(report.codes[0].id, text, percent, amount, listing, terms, scope))
        return self.codes[-1]

    async def sell_with_code(self) -> bool:
        """Sell with a new code. A second buyer competes for the only use of a limited code."""
        listing = await self._pick_listing()
        kind = CODE_KINDS[len(self.codes) % len(CODE_KINDS)]
        type_id = self.random.choice([item for item, price in listing.prices.items() if price])
        code = await self._create_code(listing, kind, type_id)
        type_ids = [type_id] * self.random.randint(1, 3)
        await self._finish(await self._place(listing, type_ids, code=code))
        self.outcomes[f"{kind} code"] += 1
        if kind == "limited":
            try:
                await self._finish(await self._place(listing, [type_id], code=code))
            except ConflictError as error:
                self.outcomes["used-up code"] += error.code == "invalid-promo-code"
        return True

    async def disable_code(self) -> bool:
        if not self.codes:
            return False
        code = self.random.choice(self.codes[-4:])
        seller = as_user(code.listing.seller)
        await self._send(
            lambda pod: pod.promo_codes.management.update(
                seller, code.scope, code.id, code.terms, is_disabled=True
            )
        )
        return True

    async def set_capacity(self) -> bool:
        """Leave a few places in an event, and order one ticket more than that."""
        listing = await self._pick_listing()
        rows = await self._rows("ticket_types", {"eventId": listing.id})
        places = self.random.randint(1, 8)
        capacity = places + sum(row["capacity"] - row["free"] for row in rows)
        seller = as_user(listing.seller)
        await self._send(lambda pod: pod.sale_settings.set_capacity(seller, listing.id, capacity))
        listed = sum(row["listed"] for row in rows)
        try:
            await self._place(listing, [next(iter(listing.prices))] * (places + 1))
        except ConflictError as error:
            self.outcomes["full event"] += error.code in {"sold-out", "in-carts"}
        else:
            assert listed, "the order exceeds the event's capacity"
        return True

    async def invite_guest(self) -> bool:
        """Reserve tickets for the guest list, and add a party that may need more than these."""
        listing = await self._pick_listing()
        seller = as_user(listing.seller)
        type_id = self.random.choice(list(listing.prices))
        size = self.random.randint(1, 2)
        await self._send(
            lambda pod: pod.sale_settings.reserve_for_guests(seller, listing.id, type_id, size)
        )
        quantity = self.random.randint(1, 2)
        invitation = Invitation(kind="guest-list", type_id=type_id, name="Ada", quantity=quantity)
        key = str(self.platform.next_number())
        order = await self._send(lambda pod: pod.guests.invite(seller, listing.id, invitation, key))
        self.guests.append((listing, order))
        return True

    async def remove_guest(self) -> bool:
        """Remove the latest party. Its reservation sometimes ends first."""
        if not self.guests:
            await self.invite_guest()
        listing, order = self.guests.pop()
        seller = as_user(listing.seller)
        if self.random.random() < 0.5:
            settings = self.platform.pod.sale_settings
            await settings.reserve_for_guests(seller, listing.id, order.tickets[0].type_id, 0)
        await self._send(lambda pod: pod.guests.revoke(seller, listing.id, order.id, "guest-list"))
        return True

    async def _sell_out(self) -> Listing:
        """Return an event whose scarce type is sold out, and whose waiting list is open."""
        closing = self.platform.clock() + timedelta(hours=3)
        listings = [listing for listing in self._on_sale() if listing.start > closing]
        # Mostly the same event, so that the operations affect each other.
        listing = self.random.choice(listings[:1] * 3 + listings) if listings else None
        listing = listing or await self._publish()
        ticket_type = await self.platform.pod.types.get(self.scarce_ids[listing.id])
        if ticket_type and (count := replace(ticket_type, listed=0).available):
            await self._buy(listing, [ticket_type.id] * count)
        return listing

    async def _join(self, listing: Listing, quantity: int) -> None:
        user = as_user(f"fan-{self.platform.next_number()}")
        type_id = self.scarce_ids[listing.id]
        await self._send(lambda pod: pod.waiting_list.use_cases.join(user, type_id, quantity))

    async def join_waiting_list(self) -> bool:
        await self._join(await self._sell_out(), self.random.randint(1, 3))
        return True

    async def leave_waiting_list(self) -> bool:
        query = {"state": {"$in": ["waiting", "offered"]}}
        if not await self._rows("waiting_list", query):
            await self.join_waiting_list()
        entry = self.random.choice(await self._rows("waiting_list", query))
        user = as_user(entry["userId"])
        await self._send(lambda pod: pod.waiting_list.use_cases.leave(user, entry["typeId"]))
        return True

    async def raise_quantity(self) -> bool:
        listing = await self._sell_out()
        type_id = self.scarce_ids[listing.id]
        [row] = await self._rows("ticket_types", {"_id": type_id})
        currency = listing.currency
        phase = PhaseTerms(None, money.major(self.phase_prices[type_id], currency), PHASE_QUANTITY)
        price = money.major(listing.prices[type_id], currency)
        terms = Terms(price=price, quantity=row["capacity"] + 1, phases=[phase])
        await self.platform.pod.selling.change(as_user(listing.seller), type_id, terms)
        return True

    async def _get_offer(self) -> tuple[Listing, Document]:
        """Return an offered entry. If there is none, a user joins and a holder lists a ticket."""
        listing = await self._sell_out()
        await self._serve_waiting_lists()
        query = {"eventId": listing.id, "state": "offered"}
        if not await self._rows("waiting_list", query):
            await self._join(listing, 1)
            await self._list(listing)
            await self._serve_waiting_lists()
        if not (entries := await self._rows("waiting_list", query)):
            raise ConflictError("no offer")
        return listing, self.random.choice(entries)

    async def take_offer(self) -> bool:
        listing, entry = await self._get_offer()
        query = {"ownerId": f"offer:{entry['userId']}", "kind": "resale"}
        listed = await self._rows("allotments", query)
        type_ids = [entry["typeId"]] * self.random.randint(1, entry["quantity"])
        order = await self._place(listing, type_ids, entry["userId"])
        assert await self._rows("waiting_list", {"orderId": order.id, "state": "bought"})
        self.outcomes["offer with a listed ticket"] += bool(listed)
        await self._finish(order)
        return True

    async def ignore_offer(self) -> bool:
        listing, entry = await self._get_offer()
        self.platform.clock.now = entry["offerExpiresAt"] + timedelta(seconds=1)
        await self._serve_waiting_lists()
        if self._is_stopped(listing.id) or listing.start <= self.platform.clock():
            # The offer is withdrawn instead, because its user could not have bought.
            assert not await self._rows("waiting_list", {"_id": entry["_id"], "state": "offered"})
            return True
        # A party that was offered too few tickets keeps its place.
        ignored = {"declined": entry["quantity"]} if "partySize" in entry else {"state": "expired"}
        assert await self._rows("waiting_list", {"_id": entry["_id"], **ignored})
        return True

    async def _serve_waiting_lists(self) -> None:
        """Run the offer job, and check that it left out no party and served them in order."""
        waiting = await self._rows("waiting_list", {"state": "waiting"})
        await self._send(lambda pod: drain(pod.waiting_list.offers.process_next))
        if not waiting:
            return
        entries = await self._rows("waiting_list", {"_id": {"$in": [e["_id"] for e in waiting]}})
        smallest: dict[str, int] = {}
        declined: defaultdict[str, list[int]] = defaultdict(list)
        for entry in entries:
            type_id = entry["typeId"]
            if entry["state"] == "waiting":
                smallest[type_id] = min(entry["quantity"], smallest.get(type_id, entry["quantity"]))
                declined[type_id].append(entry.get("declined", 0))
            elif entry["state"] == "offered" and type_id in smallest:
                assert entry["quantity"] < smallest[type_id] or any(declined[type_id]), entries
        for row in await self._rows("ticket_types", {"_id": {"$in": list(smallest)}}):
            free = row["free"] if row["eventFree"] is None else min(row["free"], row["eventFree"])
            is_stopped = self._is_stopped(row["eventId"])
            assert is_stopped or free + row["listed"] <= min(declined[row["_id"]]), row

    async def _tickets(self, listing: Listing, query: Document) -> list[tuple[Order, Ticket]]:
        """Return the tickets of an event's bought orders that have a matching ticket."""
        match = {"eventId": listing.id, "guest": None, "tickets": {"$elemMatch": query}}
        orders = [from_document(row, Order) for row in await self._rows("orders", match)]
        return [(order, ticket) for order in orders for ticket in order.tickets]

    async def _pick_valid_ticket(self, listing: Listing) -> tuple[Order, Ticket]:
        """Return a valid ticket of the scarce type, or raise `ConflictError` if there is none."""
        type_id = self.scarce_ids[listing.id]
        tickets = [
            (order, ticket)
            for order, ticket in await self._tickets(listing, {"typeId": type_id})
            if (ticket.type_id, ticket.status) == (type_id, "ACTIVE")
        ]
        if not tickets:
            raise ConflictError("no valid ticket")
        return self.random.choice(tickets)

    async def _list(self, listing: Listing) -> None:
        order, ticket = await self._pick_valid_ticket(listing)
        holder = as_user(order.holder_of(ticket))
        await self.record_next_buyers()
        terms, _ = await self.platform.pod.waiting_list.resales.quote(holder, ticket.id)
        refund = money.major(terms.refund, listing.currency)
        await self._send(
            lambda pod: pod.waiting_list.resales.list_ticket(holder, ticket.id, refund)
        )
        self.resale_refunds[ticket.id] = terms.refund
        # Only a price cut or an earlier refund of an amount reduces the refund.
        is_intact = order.refundable >= sum(item.unrefunded_price for item in order.tickets)
        prices = listing.prices[ticket.type_id], self.phase_prices[ticket.type_id]
        if is_intact and terms.face_value == ticket.face_value:
            assert terms.refund == ticket.price, order
        assert terms.refund <= ticket.price, order
        assert terms.face_value in {ticket.face_value, *prices}, order
        self.outcomes["listing after a price cut"] += terms.is_reduced

    async def list_ticket(self) -> bool:
        await self._list(await self._sell_out())
        return True

    async def take_back_ticket(self) -> bool:
        """Take back any listed ticket. It can be in an offer or in another buyer's order."""
        listing = await self._sell_out()
        query = {"listedAt": {"$exists": True}}
        if not await self._tickets(listing, query):
            await self._list(listing)
        tickets = [pair for pair in await self._tickets(listing, query) if pair[1].is_listed]
        order, ticket = self.random.choice(tickets)
        holder = as_user(order.holder_of(ticket))
        await self._send(lambda pod: pod.waiting_list.resales.take_back(holder, ticket.id))
        return True

    async def buy_listed_ticket(self) -> bool:
        listing = await self._sell_out()
        await self._list(listing)
        await self._finish(await self._place(listing, [self.scarce_ids[listing.id]]))
        return True

    async def _end_listings(self) -> None:
        """Run the resale job, and check what it refunds. `check_sales` checks the provider."""
        rows = await self._rows("orders", {"tickets.listedAt": {"$exists": True}})
        await self._send(lambda pod: drain(pod.waiting_list.resales.process_next))
        for before in (from_document(row, Order) for row in rows):
            after = await self.platform.order(before.id)
            resold = [
                ticket
                for ticket in before.tickets
                if ticket.is_listed and after.ticket(ticket.id).resold_at
            ]
            for ticket in resold:
                await self._check_next_buyer(before, ticket)
            amount = before.refundable - after.refundable
            promised = sum(self.resale_refunds[ticket.id] for ticket in resold)
            assert amount == min(promised, before.refundable), after
            self.outcomes["resold ticket"] += len(resold)
            if resold:
                next(sale for sale in self.sales if sale.order.id == before.id).requested += amount

    async def record_next_buyers(self) -> None:
        """Record who bought from a listing. A new listing or a late win erases the reference."""
        query = {"tickets.allotmentId": {"$regex": "^resale_"}}
        for order in (from_document(row, Order) for row in await self._rows("orders", query)):
            for ticket in order.tickets:
                if ticket.status not in UNPAID and ticket.listed_at is None:
                    self.next_buyers[ticket.allotment_id].add(order.id)

    async def _check_next_buyer(self, seller: Order, ticket: Ticket) -> None:
        """Check that exactly one order took a resold ticket's place, and that it was paid."""
        await self.record_next_buyers()
        [order_id] = self.next_buyers[ticket.allotment_id] - {seller.id}
        assert self._payment(next(sale for sale in self.sales if sale.order.id == order_id))

    async def offer_transfer(self) -> bool:
        order, ticket = await self._pick_valid_ticket(await self._sell_out())
        holder = as_user(order.holder_of(ticket))
        self.open_transfers.append(
            await self._send(lambda pod: pod.ticket_transfers.use_cases.offer(holder, ticket.id))
        )
        return True

    async def _pick_transfer(self) -> TransferDetails:
        """Return a new offer, or an earlier one whose ticket may have changed since."""
        if not self.open_transfers or self.random.random() < 0.7:
            await self.offer_transfer()
        return self.open_transfers.pop()

    async def accept_transfer(self) -> bool:
        token = (await self._pick_transfer()).token or ""
        friend = as_user(f"friend-{self.platform.next_number()}")
        await self._send(
            lambda pod: pod.ticket_transfers.use_cases.accept(friend, token, Attendee("Bea"))
        )
        return True

    async def withdraw_transfer(self) -> bool:
        transfer = (await self._pick_transfer()).transfer
        sender = as_user(transfer.sender_id)
        await self._send(lambda pod: pod.ticket_transfers.use_cases.withdraw(sender, transfer.id))
        return bool(
            await self._rows("ticket_transfers", {"_id": transfer.id, "status": "withdrawn"})
        )

    async def run_selling_jobs(self) -> bool:
        await self._serve_waiting_lists()
        await self._end_listings()
        await self._send(lambda pod: drain(pod.ticket_transfers.use_cases.expire_next))
        await self._send(lambda pod: drain(pod.promo_codes.reserved_tickets.release_next))
        return True

    async def _run_all_jobs(self) -> None:
        await self.run_selling_jobs()
        await super()._run_all_jobs()
