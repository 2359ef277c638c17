"""Give the demo a history by backdating its records in MongoDB, which the API does not allow.

Only the records in the seed's journal are changed. Every new time is derived from the journal, so
a repeated run writes the same values and completes an interrupted one.
"""

import math
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any

import httpx
import msgspec
import pymongo.database
from pymongo.client_session import ClientSession
from pymongo.errors import PyMongoError

from local import environment
from local.components.managed_process import LOOPBACK
from local.configuration import StackConfig

Document = dict[str, Any]
Database = pymongo.database.Database[Document]

SERVICES = ("events", "ticketing", "interactions", "notifications")
HISTORY = timedelta(days=29)
CHECK_IN_PERIOD = timedelta(hours=2)
DAY = timedelta(days=1)
VIEWS_PER_ORDER = (15, 25)
CALL_SECONDS = 30
WAIT_SECONDS = 180
# RabbitMQ refreshes its queue statistics every five seconds.
IDLE_SECONDS = 6


class Entry(msgspec.Struct, frozen=True, tag_field="kind", forbid_unknown_fields=True):
    """A line of the journal. `target` is the ID of an event or of a followed account."""

    target: str
    seeded_at: datetime

    def rng(self) -> Random:
        """Return a random number generator that depends only on this entry."""
        return Random(msgspec.json.encode(self))  # noqa: S311 - not a secret

    def time_between(self, first: datetime, last: datetime) -> datetime:
        """Pick a time in a period. Later times are more likely, as interest grows."""
        return (first + (last - first) * math.pow(self.rng().random(), 0.7)).astimezone(UTC)


class Event(Entry, frozen=True, tag="event"):
    """An event with the dates on its flyer. `seeded_start` is the start that the API was given."""

    creator_id: str
    seeded_start: datetime
    start: datetime
    end: datetime
    night: str

    @property
    def presale(self) -> tuple[datetime, datetime]:
        """The period of the event's orders, likes and page views."""
        return self.seeded_at - HISTORY, min(self.start, self.seeded_at)


class Order(Entry, frozen=True, tag="order"):
    """A confirmed order. `price_since` is the end of the previous price phase, if there was one."""

    user_id: str
    order_id: str
    price_since: datetime | None


class Like(Entry, frozen=True, tag="like"):
    """A like of an event."""

    user_id: str


class Follow(Entry, frozen=True, tag="follow"):
    """A follow of an account."""

    user_id: str


class Review(Entry, frozen=True, tag="review"):
    """A review, with the organizer's reply."""

    user_id: str
    rating: int


def run(config: StackConfig, journal: Path) -> None:
    """Wait until the services have processed the seed's messages, then backdate the demo.

    Raises:
        ValueError: A server is unreachable, or the services stay busy.
    """
    entries = read_journal(journal)
    with ExitStack() as clients:
        databases: dict[str, Database] = {}
        for name in SERVICES:
            url = environment.service_variables(config, name)["MONGO_URL"]
            client = pymongo.MongoClient[Document](url, timeoutMS=CALL_SECONDS * 1000)
            databases[name] = clients.enter_context(client).get_default_database()
        try:
            _wait_until_idle(config, databases, entries)
            backdate(databases, entries)
        except (PyMongoError, httpx.HTTPError, TimeoutError) as error:
            raise ValueError(f"could not backdate the demo: {error}. To retry: make up") from error


def read_journal(path: Path) -> list[Entry]:
    """Return the entries that `services/seed/journal.py` has written."""
    decoder = msgspec.json.Decoder(Event | Order | Like | Follow | Review)
    return decoder.decode_lines(path.read_bytes()) if path.exists() else []


def _wait_until_idle(
    config: StackConfig, databases: Mapping[str, Database], entries: Sequence[Entry]
) -> None:
    """Wait until no message can overwrite the new dates in a replica."""
    started = last_busy = time.monotonic()
    while time.monotonic() - last_busy < IDLE_SECONDS:
        time.sleep(0.5)
        if has_unpublished_changes(databases, entries) or _has_queued_messages(config):
            last_busy = time.monotonic()
        if last_busy - started > WAIT_SECONDS:
            raise TimeoutError("the services are still processing messages")


def has_unpublished_changes(databases: Mapping[str, Database], entries: Sequence[Entry]) -> bool:
    """Return whether a past event is not completed yet, or an outbox has pending messages."""
    return any(
        databases["events"].events.find_one({**_unless_rescheduled(entry), "status": "PUBLISHED"})
        for entry in entries
        if isinstance(entry, Event) and entry.end < entry.seeded_at
    ) or any(database.outbox.find_one({"pending": True}) for database in databases.values())


def _has_queued_messages(config: StackConfig) -> bool:
    admin = config.paths.secret("rabbitmq-admin")
    url = f"http://{LOOPBACK}:{config.paths.ports['rabbitmq_management']}/api/queues"
    response = httpx.get(url, auth=(admin["username"], admin["password"]), timeout=CALL_SECONDS)
    queues = response.raise_for_status().json()
    return any(queue.get("messages") for queue in queues if not queue["name"].endswith(".dlq"))


def backdate(databases: Mapping[str, Database], entries: Sequence[Entry]) -> None:
    """Backdate the journal's records, except for events that a user has moved or deleted."""
    # The demo's sellers were set up long ago, so the pause after their set-up has ended.
    creator_ids = [entry.creator_id for entry in entries if isinstance(entry, Event)]
    sellers = databases["ticketing"].sellers
    sellers.update_many({"userId": {"$in": creator_ids}}, {"$unset": {"pause": ""}})
    interactions = databases["interactions"]
    for entry in entries:
        if isinstance(entry, Follow):
            at = entry.time_between(entry.seeded_at - HISTORY, entry.seeded_at)
            _move_counted(interactions, "follows", entry, at, (entry.target, "followers"))
        if isinstance(entry, Event) and databases["events"].events.find_one(
            _unless_rescheduled(entry)
        ):
            if entry.start != entry.seeded_start:
                _move_event(databases, entry)
            activity = [other for other in entries if other.target == entry.target]
            _move_activity(databases, entry, activity)


def _unless_rescheduled(event: Event) -> Document:
    return {"_id": event.target, "date": {"$in": [event.seeded_start, event.start]}}


def _move_event(databases: Mapping[str, Database], event: Event) -> None:
    start, end = event.start, event.end
    texts = {
        name: moment.astimezone(UTC).replace(tzinfo=None).isoformat()
        for name, moment in (("date", start), ("endDate", end))
    }
    by_id = {"_id": event.target}
    attendance = {"kind": "attendance", "target": event.target}
    reminders = {"type": "reminder", "metadata.eventId": event.target}
    order_ids = databases["ticketing"].orders.distinct("_id", {"eventId": event.target})
    reminder_texts = {f"metadata.{name}": text for name, text in texts.items()}
    for service, collection, query, fields in (
        ("events", "events", by_id, {"date": start, "endDate": end, "endsAt": end}),
        ("events", "user_relations", attendance, {"until": end}),
        ("ticketing", "events", by_id, {**texts, "nightOf": event.night}),
        ("ticketing", "ticket_types", {"eventId": event.target}, {"eventStart": start}),
        ("ticketing", "receipts", {"orderId": {"$in": order_ids}}, {"eventDate": texts["date"]}),
        # A past `dueAt` makes the payout job derive the payout date from the new end.
        ("ticketing", "settlements", by_id, {"dueAt": event.seeded_at}),
        ("interactions", "events", by_id, {"startsAt": start}),
        ("notifications", "events", by_id, texts),
        ("notifications", "notifications", reminders, reminder_texts),
    ):
        databases[service][collection].update_many(query, {"$set": fields})


def _move_activity(
    databases: Mapping[str, Database], event: Event, entries: Sequence[Entry]
) -> None:
    interactions = databases["interactions"]
    first, last = event.presale
    order_times = []
    for entry in entries:
        if isinstance(entry, Order):
            at = entry.time_between(max(first, entry.price_since or first), last)
            _move_order(databases["ticketing"], event, entry, at)
            _move_counted(interactions, "attendance", entry, at, (event.creator_id, "participants"))
            order_times.append(at)
        elif isinstance(entry, Like):
            at = entry.time_between(first, last)
            _move_counted(interactions, "likes", entry, at, (event.creator_id, "likes"))
        elif isinstance(entry, Review):
            _move_review(interactions, event, entry)
    _add_page_views(interactions, event, order_times)


def _move_order(ticketing: Database, event: Event, order: Order, at: datetime) -> None:
    """Move an order with its payment and check-ins. Later refunds and check-ins stay unchanged."""
    seeded = {"$lte": order.seeded_at}
    used_at = order.time_between(event.start, event.start + CHECK_IN_PERIOD)
    by_id = {"_id": order.order_id}
    times = {
        "createdAt": at,
        "tickets.$[ticket].usedAt": used_at,
        "tickets.$[entry].door.usedAt": used_at,
        "tickets.$[scan].door.scannedAt": used_at,
    }
    filters = ("ticket.usedAt", "entry.door.usedAt", "scan.door.scannedAt")
    # The sales report must count the order on its new day.
    change = {"$set": times, "$unset": {"summary.version": ""}}
    ticketing.orders.update_one(by_id, change, array_filters=[{path: seeded} for path in filters])
    ticket_ids = ticketing.orders.distinct("tickets.id", by_id)
    scans = {"ticketId": {"$in": ticket_ids}, "receivedAt": seeded}
    ticketing.door_scans.update_many(scans, {"$set": {"at": used_at}})
    payment = {"_id": {"$regex": f"^{order.order_id}:"}, "at": seeded}
    ticketing.ledger.update_many(payment, {"$set": {"at": at}})


def _move_review(interactions: Database, event: Event, review: Review) -> None:
    at = review.time_between(event.end, event.end + DAY)
    counter = event.creator_id, f"ratings.{review.rating}"
    _move_counted(interactions, "reviews", review, at, counter)
    query = _unless_changed(review)
    interactions.reviews.update_one(query, {"$set": {"updatedAt": at}})
    interactions.reviews.update_one(
        {**query, "reply.updatedAt": {"$lte": review.seeded_at}},
        {"$set": {"reply.createdAt": at + DAY, "reply.updatedAt": at + DAY}},
    )


def _unless_changed(entry: Order | Like | Follow | Review) -> Document:
    """Match the entry's record in the interactions service, unless a user has replaced it."""
    query = {"_id": f"{entry.target}:{entry.user_id}"}
    if isinstance(entry, Order):  # A consumer records the attendance some time after the order.
        return query
    field = "updatedAt" if isinstance(entry, Review) else "createdAt"
    return {**query, field: {"$lte": entry.seeded_at}}


def _move_counted(
    interactions: Database,
    collection: str,
    entry: Order | Like | Follow | Review,
    at: datetime,
    counter: tuple[str, str],
) -> None:
    """Move a record and its share of an organization's daily counter in one transaction."""
    organization_id, field = counter

    def move(session: ClientSession) -> None:
        before = interactions[collection].find_one_and_update(
            _unless_changed(entry), {"$set": {"createdAt": at}}, session=session
        )
        if before is None:
            return
        for moment, change in ((before["createdAt"], -1), (at, 1)):
            day = {"_id": f"{organization_id}:{moment.date()}"}
            interactions.daily_counts.update_one(
                day, {"$inc": {field: change}}, upsert=True, session=session
            )

    with interactions.client.start_session() as session:
        session.with_transaction(move)


def _add_page_views(interactions: Database, event: Event, order_times: Sequence[datetime]) -> None:
    """Add views around the time of each order. Days that have real views are left unchanged."""
    first, last = event.presale
    rng = event.rng()
    moments = [
        first + (last - first) * rng.triangular(0, 1, (at - first) / (last - first))
        for at in order_times
        for _ in range(rng.randint(*VIEWS_PER_ORDER))
    ]
    for day, count in Counter(str(moment.date()) for moment in [*moments, *order_times]).items():
        interactions.page_views.update_one(
            {"_id": f"{event.target}:{day}"},
            {"$setOnInsert": {"eventId": event.target, "day": day, "count": count}},
            upsert=True,
        )
