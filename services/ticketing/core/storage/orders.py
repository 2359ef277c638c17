"""Stores each order with its tickets as one document.

``dueAt`` is when a background job must release the order's hold or send its refund. A worker claims
an order by moving ``dueAt`` into the future, so that other workers skip it. ``bookAt`` does the
same for the bookkeeping job.
"""

from collections.abc import AsyncIterator, Collection, Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

from pymongo import ASCENDING, DESCENDING, IndexModel
from pymongo.errors import DuplicateKeyError

from services.contracts.errors import ConflictError
from services.contracts.guest_buyers import is_guest_buyer, order_id_of, recipient_id
from services.contracts.messages import DELETED_USER_ID
from services.kit.http.paging import Window
from services.kit.runtime.batching import Batcher
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import USERS_COLLECTION
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.bookings import needs_booking
from services.ticketing.core.domain.orders import HELD, SOLD, Checkout, Due, Order, Ticket
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.storage import guest_links
from services.ticketing.core.storage.order_changes import OUTDATED_FIELDS, SETTLED, ChangedEvents

COLLECTION = "orders"
# One document per event. Transactions that check a buyer's limit write it, so that they conflict.
LIMIT_LOCKS = "buyer_limit_locks"
# A claimed refund is retried after this time if the provider or the worker failed.
REFUND_CLAIM_TIMEOUT = timedelta(seconds=30)
# Cancelling an expired unpaid order is retried after this time. Four attempts fit in a minute.
HOLD_CLAIM_TIMEOUT = timedelta(seconds=15)
IMMEDIATELY = datetime(1970, 1, 1, tzinfo=UTC)
# A safety limit, well above the number of events that one user has tickets for.
MAX_EVENTS = 5_000
MAX_BATCHED_CALLS = 100
# Decoding a cursor batch blocks the event loop, and the default batch can be 16 MB.
BATCH = 250
NEWEST = [("createdAt", DESCENDING), ("_id", DESCENDING)]
BY_BUYER = [("userId", ASCENDING), *NEWEST]
BY_BUYER_AND_STATUS = [("userId", ASCENDING), ("status", ASCENDING), ("eventId", ASCENDING)]
BY_HOLDER = [("tickets.holderId", ASCENDING), ("eventId", ASCENDING)]
BY_MAILBOX = [("mailboxId", ASCENDING), ("eventId", ASCENDING)]
REFUND_DUE: Document = {"dueAt": {"$exists": True}, "refundDue": {"$gt": 0}}
# Every unpaid order has a `dueAt`. Naming the field lets MongoDB use its partial index.
UNPAID: Document = {"status": "PENDING", "dueAt": {"$exists": True}}
HAS_PENDING_REFUND: Document = {"payment.refunds.state": "pending"}
HAS_LISTED_TICKET: Document = {"tickets.listedAt": {"$exists": True}}
GIVEN_AWAY: Document = {"guest.kind": {"$exists": True}}
IS_LISTED: Document = {"status": "CANCELLED", "listedAt": {"$type": "date"}}
# `dueAt` differs from `heldUntil` once the release of the order's tickets has started.
UNCLAIMED_HOLD: Document = {"status": "PENDING", "$expr": {"$eq": ["$dueAt", "$heldUntil"]}}
WITHOUT_SESSION: Document = {"checkout.url": None, "payment.sessionId": None}
WITHOUT_CARTS: Document = {"isCart": None}
RELEASED_CART: Document = {"isCart": True, "status": "CANCELLED"}
HELD_OR_EVER_SOLD: Document = {
    "$or": [{"tickets.status": {"$ne": "PAYMENT_FAILED"}}, {"payment.received": {"$gt": 0}}]
}
# The branches of an `$or` that is equivalent to `table_bookings.holds_table`.
HOLDS_TABLE: list[Document] = [
    {"tickets.status": {"$in": [*HELD, *SOLD]}},
    {"tickets.usedAt": {"$type": "date"}},
    {"tickets.door.presence": {"$type": "string"}},
]
# The holder of a ticket, after `$unwind`.
HOLDER_ID: Document = {"$ifNull": ["$tickets.holderId", "$userId"]}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("tickets.id", unique=True),
        IndexModel("number"),
        IndexModel(["eventId", "ref"], partialFilterExpression={"ref": {"$exists": True}}),
        IndexModel(BY_BUYER),
        IndexModel(BY_BUYER_AND_STATUS),
        IndexModel(BY_HOLDER, partialFilterExpression={"tickets.holderId": {"$exists": True}}),
        IndexModel([("eventId", ASCENDING), ("createdAt", ASCENDING), ("_id", ASCENDING)]),
        IndexModel("tickets.listedAt", partialFilterExpression=HAS_LISTED_TICKET),
        IndexModel("purchaseDigest", partialFilterExpression={"status": "PENDING"}),
        IndexModel(["status", "dueAt"], partialFilterExpression={"dueAt": {"$exists": True}}),
        IndexModel(["eventId", "dueAt"], partialFilterExpression=REFUND_DUE),
        IndexModel("payment.id", partialFilterExpression={"payment.id": {"$exists": True}}),
        IndexModel("bookAt", partialFilterExpression={"bookAt": {"$exists": True}}),
        IndexModel("payment.refunds.state", partialFilterExpression=HAS_PENDING_REFUND),
        IndexModel(["guest.isErased", "eventId"], partialFilterExpression=GIVEN_AWAY),
        IndexModel("table.zoneId", partialFilterExpression={"table.zoneId": {"$exists": True}}),
        IndexModel("heldUntil", expireAfterSeconds=0, partialFilterExpression=RELEASED_CART),
    ]
}


class MongoOrders:
    """The MongoDB repository of orders."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._users = database[USERS_COLLECTION]
        self._guest_links = database[guest_links.COLLECTION]
        self._limit_locks = database[LIMIT_LOCKS]
        self._get = mongo.SharedRead(self._get_each)
        self._unpaid = Batcher(self._find_unpaid_batch, max_size=MAX_BATCHED_CALLS)
        self._unpaid_counts = Batcher(self._count_unpaid, max_size=MAX_BATCHED_CALLS)
        self._last_refunded_event = ""
        self._waiting_buyers: list[tuple[str, str]] = []
        self.hold_poller = Poller(partial(mongo.next_due, self._rows, {"status": "PENDING"}))
        self.refund_poller = Poller(partial(mongo.next_due, self._rows, SETTLED))
        self.booking_poller = Poller(partial(mongo.next_due, self._rows, {}, "bookAt"))
        self.changed_events = ChangedEvents()

    async def get(self, order_id: str) -> Order | None:
        """Return an order, or None. Concurrent calls outside a transaction share one query."""
        return await self._get(order_id)

    async def _get_each(self, order_ids: Sequence[str]) -> Sequence[Order | None]:
        query = {"_id": {"$in": list(order_ids)}}
        rows = self._rows.find(query, session=mongo.session()).limit(len(order_ids))
        orders = {row["_id"]: from_document(row, Order) async for row in rows}
        return [orders.get(order_id) for order_id in order_ids]

    async def find_by_ticket(self, ticket_id: str) -> Order | None:
        """Return the order that contains a ticket, or None."""
        return await self._find({"tickets.id": ticket_id})

    async def find_by_payment(self, payment_id: str) -> Order | None:
        """Return the order with the given PaymentIntent ID, or None."""
        return await self._find({"payment.id": payment_id})

    async def _find(self, query: Document) -> Order | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Order)

    async def insert(self, order: Order) -> None:
        """Store a new order.

        Raises:
            ConflictError: an order with this ID exists. A group commit detects the duplicate when
                it flushes, and splits the group until this call runs alone.
            UnavailableError: an order with this ID exists but is not yet replicated to a majority.
        """
        if (group := mongo.group_state()) is not None:
            # A shared transaction buffers its inserts, so cache the order for the buyer limit
            # check.
            group.setdefault(_buyer_key(order.user_id, order.event_id), []).append(order)
            if order.table is not None:
                group.setdefault(_zone_key(order.table.zone_id), []).append(order)
            if order.mailbox_id not in {None, order.user_id}:
                group.setdefault(_buyer_key(str(order.mailbox_id), order.event_id), []).append(
                    order
                )
        self.changed_events.add(order.event_id)
        try:
            await mongo.insert(self._rows, [_document(order)])
        except DuplicateKeyError as error:
            await mongo.wait_until_replicated(self._rows, order.id)
            raise ConflictError("this purchase is already in progress") from error

    async def try_set_session(self, order_id: str, checkout: Checkout) -> bool:
        """Store an order's Checkout Session. Return False if it has another one, or has ended."""
        query = {
            "_id": order_id,
            "status": "PENDING",
            "checkout.url": {"$in": [None, checkout.url]},
            "payment.sessionId": {"$in": [None, checkout.id]},
            "payment.hasEnded": None,
        }
        session = {
            "checkout.url": checkout.url,
            "checkout.endsAt": checkout.ends_at,
            "payment.sessionId": checkout.id,
        }
        result = await self._rows.update_one(query, {"$set": session})
        return result.matched_count == 1

    async def try_postpone_session(
        self, order_id: str, *, ends_at: datetime, held_until: datetime
    ) -> bool:
        """Move the expiry of a Checkout Session that does not exist yet, and extend the hold.

        Returns:
            False if the order has a session, or the release of its tickets has started.
        """
        query = {"_id": order_id, **UNCLAIMED_HOLD, **WITHOUT_SESSION}
        times = {"checkout.endsAt": ends_at, "heldUntil": held_until, "dueAt": held_until}
        result = await self._rows.update_one(query, {"$max": times})
        return result.matched_count == 1

    async def try_end_without_session(self, order_id: str) -> bool:
        """Prevent an order from getting a Checkout Session. Return False if it already has one."""
        change = {"$set": {"payment.hasEnded": True}}
        result = await self._rows.update_one({"_id": order_id, **WITHOUT_SESSION}, change)
        return result.matched_count == 1

    async def save(self, order: Order) -> None:
        """Store an order that was read in the same transaction."""
        if (group := mongo.group_state()) is not None:
            _invalidate(group.get(_stored_key(order.event_id), {}), order)
        if order.refundable_now:
            update = _update_preserving_claim(order)
            mongo.after_commit(self.refund_poller.wake)
        else:
            update = [{"$unset": "dueAt"}, *merge_update(order, _document(order))]
        if needs_booking(order):
            update.append({"$set": {"bookAt": IMMEDIATELY}})
            mongo.after_commit(self.booking_poller.wake)
        update.append({"$unset": OUTDATED_FIELDS})
        self.changed_events.add(order.event_id)
        await self._rows.update_one({"_id": order.id}, update, session=mongo.session())

    async def shorten_hold(
        self, order_id: str, until: datetime, *, unless_extended: bool = False
    ) -> bool:
        """Make an unpaid order's ticket reservation expire no later than `until`.

        Returns:
            False if the order is not pending, or if `unless_extended` is set and `extend_hold` has
                been applied to the order.
        """
        query: Document = {"_id": order_id, "status": "PENDING"}
        if unless_extended:
            query["holdExtended"] = None
        result = await self._rows.update_one(query, {"$min": {"heldUntil": until, "dueAt": until}})
        self.hold_poller.wake(until)
        return result.matched_count == 1

    async def extend_hold(self, order_id: str, until: datetime) -> bool:
        """Keep an unpaid order's tickets reserved at least until `until`.

        Returns:
            False if the order is not pending, or the release of its tickets has started.
        """
        change = {"$max": {"heldUntil": until, "dueAt": until}, "$set": {"holdExtended": True}}
        result = await self._rows.update_one({"_id": order_id, **UNCLAIMED_HOLD}, change)
        return result.matched_count == 1

    async def expire_holds(self, *event_ids: str) -> None:
        """Schedule the cancellation of events' unpaid orders, unless a payment is processing."""
        await self._expire_holds({"eventId": {"$in": list(event_ids)}})

    async def expire_holds_with_delayed_methods(self, event_id: str) -> None:
        """Apply `expire_holds` to the orders whose payment page offers delayed payment methods."""
        unrestricted = {"checkout.excludesDelayedMethods": None, "checkout.requiresCard": None}
        await self._expire_holds({"eventId": event_id, **unrestricted})

    async def _expire_holds(self, query: Document) -> None:
        unpaid = {**query, "status": "PENDING", "payment.isProcessing": {"$ne": True}}
        change = {"$set": {"dueAt": IMMEDIATELY, "isCalledOff": True}}
        await self._rows.update_many(unpaid, change, session=mongo.session())
        mongo.after_commit(self.hold_poller.wake)

    async def last_order_at(self, event_id: str) -> datetime | None:
        """Return when an event's latest order was placed, or None if it has none."""
        row = await self._rows.find_one(
            {"eventId": event_id},
            ["createdAt"],
            sort=[("createdAt", DESCENDING)],
            session=mongo.session(),
        )
        return None if row is None else row["createdAt"]

    async def currency(self, event_id: str) -> str | None:
        """Return the currency of an event's orders, ``None`` if it has none."""
        row = await self._rows.find_one({"eventId": event_id}, session=mongo.session())
        return None if row is None else str(row["currency"])

    async def has_used_tickets(self, ticket_type: TicketType) -> bool:
        """Return whether any ticket of a ticket type has been checked in."""
        query = _with_tickets(ticket_type, {"USED"})
        return await self._rows.find_one(query, {"_id": 1}, session=mongo.session()) is not None

    async def list_with_sold_tickets(self, ticket_type: TicketType, limit: int) -> Sequence[Order]:
        """Return orders with sold tickets of a type, or returned ones that retain money."""
        retaining = {"tickets": {"$elemMatch": {"typeId": ticket_type.id, "retained": {"$gt": 0}}}}
        either = [_with_tickets(ticket_type, SOLD), retaining]
        rows = self._rows.find({"eventId": ticket_type.event_id, "$or": either}).limit(limit)
        return [from_document(row, Order) async for row in rows]

    async def count_unpaid_tickets(self, user_id: str) -> int:
        """Count the tickets in a user's pending orders. Concurrent calls share one query."""
        return await self._unpaid_counts(user_id)

    async def _count_unpaid(self, user_ids: Sequence[str]) -> Sequence[int]:
        query = {"userId": {"$in": list(set(user_ids))}, "status": "PENDING"}
        count = {"_id": "$userId", "count": {"$sum": {"$size": "$tickets"}}}
        stages = [{"$match": query}, {"$group": count}]
        rows = await self._rows.aggregate(stages, hint=dict(BY_BUYER_AND_STATUS))
        counts = {row["_id"]: int(row["count"]) async for row in rows}
        return [counts.get(user_id, 0) for user_id in user_ids]

    async def find_unpaid(self, purchase_digest: str) -> Order | None:
        """Return the unpaid order whose checkout request has this hash, or None."""
        return await self._unpaid(purchase_digest)

    async def _find_unpaid_batch(self, digests: Sequence[str]) -> Sequence[Order | None]:
        query = {"purchaseDigest": {"$in": list(set(digests))}, "status": "PENDING"}
        rows = self._rows.find(query).limit(len(digests))
        orders = {row["purchaseDigest"]: from_document(row, Order) async for row in rows}
        return [orders.get(digest) for digest in digests]

    async def list_by_buyer_and_event(self, user_id: str, event_id: str) -> Sequence[Order]:
        """Return a buyer's pending, completed and abandoned orders for an event.

        The result also has the other users' orders from which the buyer has received tickets,
        reduced to those tickets. Such a partial order must not be stored.

        If `user_id` is a mailbox ID, the result has all orders with that `mailbox_id`, and the
        tickets that the accounts and the guest buyers of that mailbox have received.

        Concurrent transactions that call this for the same event conflict, and one is retried.
        """
        if mongo.session() is not None:
            await mongo.increment(self._limit_locks, {event_id: {"count": 1}})
        group = mongo.group_state()
        if group is None:
            return (await self._list_by_buyers({user_id}, event_id))[user_id]
        stored = group.setdefault(_stored_key(event_id), {})
        if user_id not in stored:
            # The buyers who have waited longest are those of the current group.
            waiting = [user for user, event in self._waiting_buyers if event == event_id]
            missing = {user_id, *waiting[:MAX_BATCHED_CALLS]} - stored.keys()
            stored.update(await self._list_by_buyers(missing, event_id))
        return [*stored[user_id], *group.get(_buyer_key(user_id, event_id), [])]

    @contextmanager
    def prefetching(self, user_id: str, event_id: str) -> Iterator[None]:
        """Register a buyer as waiting, so that one query loads the orders of all waiting buyers.

        Checkouts that share a transaction run one after another while the ticket type is locked. A
        query for each checkout would delay every buyer on every pod.
        """
        self._waiting_buyers.append((user_id, event_id))
        try:
            yield
        finally:
            self._waiting_buyers.remove((user_id, event_id))

    async def _list_by_buyers(self, user_ids: set[str], event_id: str) -> dict[str, list[Order]]:
        counted = {
            "eventId": event_id,
            "$or": [{"status": {"$ne": "CANCELLED"}}, {"abandonedAt": {"$exists": True}}],
        }
        query = {**counted, "userId": {"$in": list(user_ids)}}
        orders: dict[str, list[Order]] = {user_id: [] for user_id in user_ids}
        async for row in self._rows.find(query, session=mongo.session()).hint(BY_BUYER_AND_STATUS):
            orders[row["userId"]].append(from_document(row, Order))
        mailboxes_by_user: dict[str, str] = {}
        if mailbox_ids := [user_id for user_id in user_ids if is_guest_buyer(user_id)]:
            # These orders belong to an account, an unconfirmed address or an erased buyer.
            is_other = {"$ne": ["$userId", "$mailboxId"]}
            shared = {**counted, "mailboxId": {"$in": mailbox_ids}, "$expr": is_other}
            async for row in self._rows.find(shared, session=mongo.session()).hint(BY_MAILBOX):
                orders[row["mailboxId"]].append(from_document(row, Order))
            users = self._users.find({"mailboxId": {"$in": mailbox_ids}}, session=mongo.session())
            mailboxes_by_user = {row["_id"]: row["mailboxId"] async for row in users}
            of_event = {"mailboxId": {"$in": mailbox_ids}, "eventId": event_id}
            async for row in self._guest_links.find(of_event, session=mongo.session()):
                mailboxes_by_user[recipient_id(row["_id"])] = row["mailboxId"]
        holder_ids = user_ids | mailboxes_by_user.keys()
        # An `$or` of both queries could not have a hint, and might scan all orders of the event.
        received = {"tickets.holderId": {"$in": list(holder_ids)}, "eventId": event_id}
        async for row in self._rows.find(received, session=mongo.session()).hint(BY_HOLDER):
            order = from_document(row, Order)
            for user_id in holder_ids.intersection(ticket.holder_id for ticket in order.tickets):
                part = holders.part_held_by(order, user_id)
                if user_id in user_ids:
                    orders[user_id].append(part)
                # The mailbox's own orders are already included with all their tickets.
                if mailboxes_by_user.get(user_id) not in {None, order.mailbox_id}:
                    orders[mailboxes_by_user[user_id]].append(part)
        return orders

    async def link_mailbox(self, user_id: str, mailbox_id: str) -> None:
        """Count the tickets that a user receives towards the limits of the mailbox's guest buyers.

        The link is a field of the user's local copy, which every release deletes with the account.
        """
        link = {"$set": {"mailboxId": mailbox_id}}
        await self._users.update_one({"_id": user_id}, link, session=mongo.session())

    async def list_holding_tables(self, zone_id: str) -> Sequence[Order]:
        """Return the orders that hold a table in a zone, including the current transaction's."""
        query = {"table.zoneId": zone_id, "$or": HOLDS_TABLE}
        rows = self._rows.find(query, session=mongo.session())
        stored = [from_document(row, Order) async for row in rows]
        return [*stored, *(mongo.group_state() or {}).get(_zone_key(zone_id), [])]

    async def list_with_zero_price_tickets(self, user_id: str) -> Sequence[Order]:
        """Return the orders in which a user holds unused zero-price tickets."""
        query = held_by(user_id, {"price": 0, "status": "ACTIVE"})
        rows = self._rows.find(query, session=mongo.session()).sort(NEWEST).limit(MAX_EVENTS)
        return [from_document(row, Order) async for row in rows]

    async def tickets(
        self, user_id: str, event_id: str | None, window: Window
    ) -> tuple[Sequence[tuple[Order, Ticket]], int]:
        """Return a page of the tickets that a user holds, newest order first, and the total count.

        If `event_id` is set, only tickets for that event are included.
        """
        query: Document = {**held_by(user_id, {}), **({"eventId": event_id} if event_id else {})}
        sorted_orders: list[Document] = [{"$match": query}, {"$sort": dict(NEWEST)}]
        unwind = {"$unwind": {"path": "$tickets", "includeArrayIndex": "position"}}
        is_own = {**bought_by(user_id), "tickets.holderId": None}
        held = {"$match": {"$or": [is_own, {"tickets.holderId": user_id}]}}
        page = [{"$skip": window.offset}, {"$limit": window.limit}]
        # Copy the ticket array before `$unwind`, because each result needs its complete order.
        copy_tickets: Document = {"$set": {"all": "$tickets"}}
        rows = await self._rows.aggregate([*sorted_orders, copy_tickets, unwind, held, *page])
        tickets = [_with_ticket(row) async for row in rows]
        return tickets, await self._count([{"$match": query}, unwind, held, {"$count": "count"}])

    async def _count(self, stages: Sequence[Document]) -> int:
        rows = await self._rows.aggregate(stages, session=mongo.session())
        return next((int(row["count"]) for row in await rows.to_list()), 0)

    async def has_other_tickets(self, order: Order, user_id: str | None = None) -> bool:
        """Return whether a user, by default the payer, holds tickets in the event's other orders.

        Used tickets and tickets that are listed for resale count too.
        """
        user_id = user_id or order.buyer_id
        if is_guest_buyer(user_id):
            return False  # A guest buyer's ID stands for one order or one transfer.
        others = {"eventId": order.event_id, "_id": {"$ne": order.id}}
        states = [{"status": {"$in": [*SOLD]}}, {"usedAt": {"$type": "date"}}, IS_LISTED]
        sold = held_by(user_id, {"$or": states})
        # Lock the other order, or two concurrent refunds would each see the other's tickets.
        result = await self._rows.update_one(others | sold, mongo.LOCK, session=mongo.session())
        if not result.matched_count:  # Also conflict with an order that is being paid concurrently.
            bought = {**others, "userId": user_id}
            await self._rows.update_many(bought, mongo.LOCK, session=mongo.session())
        return result.matched_count == 1

    async def event_ids(self, user_id: str) -> Collection[str]:
        """Return the IDs of the events for which a user has valid, used or listed tickets."""
        stages: list[Document] = [
            {"$match": held_by(user_id, {"$or": [{"status": {"$in": [*SOLD]}}, IS_LISTED]})},
            {"$group": {"_id": "$eventId"}},
            {"$limit": MAX_EVENTS},
        ]
        return [row["_id"] async for row in await self._rows.aggregate(stages)]

    async def claim_due(self, due: Due, now: datetime) -> Order | None:
        """Claim an order for background processing.

        Other workers skip it until the claim expires.
        With `due="hold"`, expired unpaid orders are claimed oldest first. With `due="refund"`,
        orders awaiting a refund are claimed round robin by event, because refunding a large event
        takes hours.
        """
        if due == "hold":
            return await self._claim({"status": "PENDING"}, now, HOLD_CLAIM_TIMEOUT)
        for after in dict.fromkeys((self._last_refunded_event, "")):
            owing = {**REFUND_DUE, "eventId": {"$gt": after}}
            order = await self._claim(owing, now, REFUND_CLAIM_TIMEOUT, "eventId")
            self._last_refunded_event = order.event_id if order else ""
            if order:
                return order
        return None

    async def _claim(
        self, query: Document, now: datetime, claim_duration: timedelta, *first_by: str
    ) -> Order | None:
        row = await mongo.claim_due(
            self._rows, query, now, until=now + claim_duration, first_by=first_by
        )
        return None if row is None else from_document(row, Order)

    async def count_holds_expiring_before(self, since: datetime) -> int:
        """Count the pending orders whose hold expires before the given time."""
        query = {"dueAt": {"$exists": True}, "status": "PENDING", "heldUntil": {"$lt": since}}
        return await self._rows.count_documents(query)

    async def list_by_user(self, user_id: str, window: Window) -> Sequence[Order]:
        """Return a page of a user's orders, oldest first."""
        rows = self._rows.find({"userId": user_id}).sort(["createdAt", "_id"]).skip(window.offset)
        return [from_document(row, Order) async for row in rows.limit(window.limit)]

    async def iter_by_event(self, event_id: str) -> AsyncIterator[Order]:
        """Return an event's orders."""
        rows = self._rows.find({"eventId": event_id}, session=mongo.session())
        async for row in rows.batch_size(BATCH):
            yield from_document(row, Order)

    async def iter_generations(self, event_id: str) -> AsyncIterator[tuple[str, int]]:
        """Yield the ID and the generation of each ticket of an event."""
        fields = ["tickets.id", "tickets.generation"]
        query = {"eventId": event_id}
        async with self._rows.find(query, fields, session=mongo.session()) as rows:
            async for row in rows.batch_size(BATCH):
                for ticket in row["tickets"]:
                    yield ticket["id"], ticket.get("generation", 0)

    async def anonymize_buyer(self, user_id: str) -> Sequence[tuple[Order, Order]]:
        """Anonymize a user's orders, and schedule the cancellation of the unpaid ones.

        Returns:
            Each order before and after the change. The transaction's write limit can leave some
                for the next call.
        """
        unpaid = {"userId": user_id, "status": "PENDING"}
        expire_hold = {"$set": {"dueAt": IMMEDIATELY}}
        await self._rows.update_many(unpaid, expire_hold, session=mongo.session())
        mongo.after_commit(self.hold_poller.wake)
        # The name and the answers on a transferred ticket belong to its holder.
        answers = ("answers", "tickets.$[own].answers")
        anonymize = {
            "$set": {"userId": DELETED_USER_ID, "tickets.$[own].attendeeName": ""},
            # The digest of a claimed order is a hash of the email address and the names.
            "$unset": dict.fromkeys(
                ["mailboxId", "purchaseDigest", *answers, *OUTDATED_FIELDS], ""
            ),
            "$inc": {"version": 1},
        }
        return await bulk_change(self._rows, {"userId": user_id}, anonymize, {"own.holderId": None})


async def bulk_change(
    rows: mongo.Collection, query: Document, change: Document, ticket_filter: Document
) -> list[tuple[Order, Order]]:
    """Update orders up to the write limit, and return each before and after the change."""
    session = mongo.session()
    found = rows.find(await mongo.within_budget(rows, query), session=session)
    before = {row["_id"]: from_document(row, Order) async for row in found}
    if not before:
        return []
    by_id = {"_id": {"$in": list(before)}}
    await rows.update_many(by_id, change, array_filters=[ticket_filter], session=session)
    changed = rows.find(by_id, session=session)
    return [(before[row["_id"]], from_document(row, Order)) async for row in changed]


def ticket_count(statuses: Collection[str]) -> Document:
    """Return a `$group` accumulator that counts the tickets with one of these statuses."""
    matching = {"input": "$tickets", "cond": {"$in": ["$$this.status", list(statuses)]}}
    return {"$sum": {"$size": {"$filter": matching}}}


def bought_by(buyer_id: str) -> Document:
    """Return a filter for the orders with a `buyer_id`."""
    if is_guest_buyer(buyer_id):
        return {"_id": order_id_of(buyer_id), "guestBuyer.email": {"$exists": True}}
    return {"userId": buyer_id}


def held_by(user_id: str, condition: Document) -> Document:
    """Return a filter for the orders in which a user holds a ticket that meets a condition."""
    bought = {**bought_by(user_id), "tickets": {"$elemMatch": {"holderId": None, **condition}}}
    return {"$or": [bought, {"tickets": {"$elemMatch": {"holderId": user_id, **condition}}}]}


def _stored_key(event_id: str) -> str:
    return f"stored-{COLLECTION}:{event_id}"


def _invalidate(orders_by_buyer: dict[str, list[Order]], order: Order) -> None:
    """Remove the lists that a saved order changes from a group commit's cache of buyers' orders."""
    # Only a query can find the mailbox that a received ticket counts for.
    has_holders = any(ticket.holder_id for ticket in order.tickets)
    for buyer_id, orders in list(orders_by_buyer.items()):
        is_listed = any(cached.id == order.id for cached in orders)
        if has_holders or is_listed or buyer_id in {order.user_id, order.mailbox_id}:
            del orders_by_buyer[buyer_id]


def _buyer_key(user_id: str, event_id: str) -> str:
    return f"{COLLECTION}:{user_id}:{event_id}"


def _zone_key(zone_id: str) -> str:
    return f"{COLLECTION}:zone:{zone_id}"


def _document(order: Order) -> Document:
    row = to_document(order)
    if order.status == "PENDING":
        row["dueAt"] = order.held_until
    return row


def _update_preserving_claim(order: Order) -> list[Document]:
    """Return an update that saves an order without resetting the claim on a refund in flight.

    A second worker would otherwise reuse the refund's idempotency key with a different amount.
    """
    has_same_key = {"$eq": [{"$ifNull": ["$payment.refunded", 0]}, order.payment.refunded]}
    was_owing = {"$and": ["$dueAt", "$refundDue", has_same_key]}
    due = {"dueAt": {"$cond": [was_owing, "$dueAt", IMMEDIATELY]}}
    return [{"$set": due}, *merge_update(order, to_document(order))]


def _with_tickets(ticket_type: TicketType, statuses: Collection[str]) -> Document:
    matching = {"$elemMatch": {"typeId": ticket_type.id, "status": {"$in": list(statuses)}}}
    return {"eventId": ticket_type.event_id, "tickets": matching}


def _with_ticket(row: dict[str, Any]) -> tuple[Order, Ticket]:
    order = from_document({**row, "tickets": row["all"]}, Order)
    return order, order.tickets[row["position"]]
