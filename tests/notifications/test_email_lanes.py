"""The lanes of the email queue, their backlog, and the cache of addresses."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import timedelta
from functools import partial
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest

from client import eventually
from fakes import Restrictions
from notifications.test_mails import mail_settings
from notifications.test_transactional_emails import Mailroom
from services.contracts.contact import Contact
from services.contracts.errors import NotFoundError
from services.contracts.guest_buyers import CodeEmail
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import USERS_COLLECTION, MongoReplica
from services.notifications import app
from services.notifications.application.contacts import CachedContacts
from services.notifications.application.email_backlog import BACKLOG
from services.notifications.domain import (
    LANES,
    Kind,
    Lane,
    Notification,
    Profile,
    ProfileVersion,
    lane_of,
    notification,
)
from services.notifications.storage.delivery_schedule import MongoRecipients
from services.notifications.storage.email_queue import COLLECTION, MongoEmailQueue
from services.notifications.storage.stores import INDEXES, mongo_stores
from stand_ins.mail_server import StrictRelay, strict_relay

pytestmark = pytest.mark.shared_database

KINDS: dict[Lane, Kind] = {
    "codes": "guest-code",
    "tickets": "order-confirmed",
    "bulk": "order-refunded",
}


def emails(lane: Lane, count: int) -> list[Notification]:
    """Return emails whose recipients are named after the lane and a number."""
    names = [f"{lane}{number}" for number in range(count)]
    order = {"orderId": "o", "eventId": "e", "eventName": "Notte"}
    return [
        notification(KINDS[lane], name, order | {"confirmationId": name}, (), utc_now())
        for name in names
    ]


class Lookups(Mailroom):
    """Stands in for the other services, with addresses that a real SMTP server accepts."""

    async def get(self, user_id: str) -> Contact:
        return Contact(f"{user_id}@example.com", is_verified=True, language="en")

    async def guest_code(self, confirmation_id: str) -> CodeEmail:
        return CodeEmail(email=f"{confirmation_id}@example.com", language="en", code="012345")


@pytest.fixture
async def relay(database: Mongo, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[StrictRelay]:
    """A relay for replicas whose lookups in other services are answered by `Lookups`."""
    await database.ensure_indexes(INDEXES)
    monkeypatch.setattr(app, "HttpContacts", lambda *_: Lookups())
    monkeypatch.setattr(app, "HttpTicketDocuments", lambda *_: Lookups())
    async with strict_relay() as server:
        yield server


@asynccontextmanager
async def replica(database: Mongo, relay: StrictRelay) -> AsyncIterator[MongoEmailQueue]:
    """Run the email jobs with two connections per lane, and shut them down like the service."""
    settings = mail_settings(
        relay.port, smtp_code_connections=2, smtp_ticket_connections=2, smtp_bulk_connections=2
    )
    stores: Any = mongo_stores(database, Restrictions())
    built = app.build_emails(
        app.Settings(**settings, users_url="http://x", ticketing_url="http://x"),
        Mock(database=database),
        stores=stores,
        pending=Mock(),
        recipients=MongoRecipients(database, "mail"),
        key=Mock(),
    )
    jobs = [asyncio.ensure_future(job()) for job in built.jobs.values()]
    try:
        yield stores.email_queue
    finally:
        await cancel_and_wait(*jobs)
        relay.is_accepting.set()
        await built.close()


@pytest.mark.parametrize(
    ("kind", "outcome", "lane"),
    [
        ("moderation-notice", None, "codes"),
        ("ticket-received", None, "tickets"),
        ("waiting-list-offer", None, "tickets"),
        ("complimentary-tickets", "issued", "tickets"),
        ("complimentary-tickets", "moved", "bulk"),
        ("event-cancelled", None, "bulk"),
        ("event-changed", None, "bulk"),
        ("organizer-message", None, "bulk"),
        ("waiting-list-updated", "list-closed", "bulk"),
    ],
)
def test_email_kind_has_its_lane(kind: Kind, outcome: str | None, lane: Lane) -> None:
    assert lane_of(notification(kind, "anna", {"outcome": outcome}, (), utc_now())) == lane


async def test_lanes_with_backlog_each_use_their_own_connections(
    database: Mongo, relay: StrictRelay
) -> None:
    relay.is_accepting.clear()
    async with replica(database, relay) as queue:
        for count, lane in enumerate(reversed(LANES), start=1):
            await queue.add(emails(lane, 5))
            await relay.until_waiting(2 * count)
        assert await queue.count_due(utc_now()) == dict.fromkeys(LANES, 3)


async def test_replicas_send_each_email_once(database: Mongo, relay: StrictRelay) -> None:
    relay.limit = 3, "MAIL", "421 4.7.0 Too many messages"
    relay.is_accepting.clear()
    await MongoEmailQueue(database).add(emails("tickets", 40))

    async with replica(database, relay), replica(database, relay), replica(database, relay):
        await relay.until_waiting(6)
        relay.is_accepting.set()
        await eventually(partial(_has_sent, database, 40))
    assert sorted(relay.names) == sorted(email.user_id for email in emails("tickets", 40))


async def test_shutdown_completes_emails_in_progress(database: Mongo, relay: StrictRelay) -> None:
    relay.is_accepting.clear()
    async with replica(database, relay) as queue:
        await queue.add(emails("tickets", 5))
        await relay.until_waiting(2)
    assert len(relay.names) == await database[COLLECTION].count_documents({"outcome": "sent"}) == 2
    assert (await queue.count_due(utc_now()))["tickets"] == 3


async def test_backlog_metric_counts_due_emails(database: Mongo, relay: StrictRelay) -> None:
    queue = MongoEmailQueue(database)
    postponed, *waiting = emails("bulk", 10)
    await queue.add([postponed, *waiting])
    await queue.postpone(postponed.id, utc_now() + timedelta(minutes=1))
    assert await queue.count_due(utc_now()) == {"codes": 0, "tickets": 0, "bulk": 9}
    relay.is_accepting.clear()
    BACKLOG.clear()

    async def reported() -> dict[str, float]:
        (metric,) = BACKLOG.collect()
        return {sample.labels["lane"]: sample.value for sample in metric.samples}

    async with replica(database, relay):
        # The two workers may claim their emails before or after the count.
        assert (await eventually(reported))["bulk"] in {7, 8, 9}


async def test_ticket_emails_of_events_take_turns(database: Mongo) -> None:
    queue = MongoEmailQueue(database)
    event_ids = ["rush"] * 5 + ["club", "venue", None]
    for number, event_id in enumerate(event_ids):
        metadata = {"eventId": event_id} if event_id else {}
        await queue.add([notification("order-confirmed", str(number), metadata, (), utc_now())])
    claimed = [await queue.claim("tickets", utc_now()) for _ in event_ids]
    assert "".join(email.user_id for email in claimed if email) == "50671234"


async def test_tickets_go_to_current_address_before_its_change_is_announced(
    database: Mongo, relay: StrictRelay, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with replica(database, relay) as queue:
        for count, name in enumerate(("thief", "owner"), start=1):
            contact = Contact(f"{name}@example.com", is_verified=True, language="en")
            monkeypatch.setattr(Lookups, "get", AsyncMock(return_value=contact))
            order = {"orderId": name, "eventId": "e", "eventName": "Notte"}
            await queue.add([notification("order-confirmed", "anna", order, (name,), utc_now())])
            await eventually(partial(_has_sent, database, count))
    assert relay.names == ["thief", "owner"]


async def _has_sent(database: Mongo, count: int) -> bool:
    return await database[COLLECTION].count_documents({"outcome": "sent"}) == count


async def test_emails_queued_by_previous_release_are_claimed(database: Mongo) -> None:
    queue = MongoEmailQueue(database)
    await queue.add(emails("tickets", 1))
    await database[COLLECTION].update_many({}, {"$set": {"isBulk": "guest-buyer"}})
    assert await queue.claim("tickets", utc_now())


async def test_late_failure_does_not_queue_a_sent_email_again(database: Mongo) -> None:
    queue = MongoEmailQueue(database)
    (email,) = emails("tickets", 1)
    await queue.add([email])
    await queue.finish(email.id, "sent", utc_now())
    await queue.postpone(email.id, utc_now(), failed_at=utc_now())
    assert await queue.claim("tickets", utc_now()) is None


async def test_address_is_cached_until_it_changes_or_is_erased(database: Mongo) -> None:
    typed, verified, changed = (
        Contact(address, is_verified=is_verified, language="en")
        for address, is_verified in (("old", False), ("old", True), ("new", True))
    )
    users = AsyncMock()
    users.get.side_effect = [typed, verified, changed]
    profiles = MongoReplica(database, USERS_COLLECTION, Profile)
    contacts = CachedContacts(users, MongoReplica(database, USERS_COLLECTION, ProfileVersion))
    assert [await contacts.get("anna") for _ in range(3)] == [typed, verified, verified]
    await profiles.put("anna", Profile("Anna", ""), 2)
    assert [await contacts.get("anna") for _ in range(2)] == [changed, changed]
    await profiles.delete("anna")
    with pytest.raises(NotFoundError):
        await contacts.get("anna")
