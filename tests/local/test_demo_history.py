"""Backdates records that the real services wrote, so that a renamed field fails the test."""

import asyncio
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from pymongo import MongoClient

from client import Person, eventually, local_date
from in_process.backend import Backend
from local import demo_history
from local.demo_history import Database, Document
from services.interactions.storage.insights import MongoInsights
from services.interactions.storage.page_views import MongoPageViews
from services.seed.journal import Journal

Databases = Mapping[str, Database]
Snapshot = dict[tuple[str, str], list[Document]]

# The fields that must change, by service and collection.
BACKDATED = {
    ("events", "events"): {"date", "endDate", "endsAt"},
    ("events", "user_relations"): {"until"},
    ("ticketing", "events"): {"date", "endDate", "nightOf"},
    ("ticketing", "ticket_types"): {"eventStart"},
    ("ticketing", "orders"): {"createdAt", "tickets"},
    ("ticketing", "ledger"): {"at"},
    ("ticketing", "door_scans"): {"at"},
    ("interactions", "events"): {"startsAt"},
    ("interactions", "attendance"): {"createdAt"},
    ("interactions", "likes"): {"createdAt"},
    ("interactions", "follows"): {"createdAt"},
    ("interactions", "reviews"): {"createdAt", "updatedAt", "reply"},
    ("notifications", "events"): {"date", "endDate"},
}


@pytest.fixture
def databases(backend: Backend) -> Iterator[Databases]:
    with MongoClient[Document](backend.servers.environment("events")["MONGO_URL"]) as client:
        yield {
            name: client[backend.databases[name].database.name] for name in demo_history.SERVICES
        }


def snapshot(databases: Databases, *ids: str) -> Snapshot:
    query = {"$or": [{field: {"$in": ids}} for field in ("_id", "eventId", "target")]}
    # A background job writes the summary of an order at any time.
    fields = {"summary": 0}
    return {
        (service, collection): list(databases[service][collection].find(query, fields).sort("_id"))
        for service, collection in BACKDATED
    }


async def call(backend: Backend, user: Person, method: str, path: str, **options: Any) -> None:
    response = await backend.interactions(method, path, headers=user.auth, **options)
    assert response.is_success, response.text


async def attend(backend: Backend, club: Person, event_id: str, journal: Journal) -> Person:
    """Register a member who follows, likes, buys and checks in."""
    member = await backend.register()
    await backend.follow(member, club)
    journal.add("follow", club.id, user_id=member.id)
    await call(backend, member, "POST", f"/events/{event_id}/likes")
    journal.add("like", event_id, user_id=member.id)
    order = await backend.buy(member, await backend.sell(club, event_id, type=member.id[:8]))
    await backend.ticketing("PUT", f"/tickets/{order['ticketIds'][0]}/verify", headers=club.auth)
    journal.add("order", event_id, user_id=member.id, order_id=order["id"], price_since=None)

    async def is_booked() -> bool:
        receipts = backend.databases["ticketing"]["receipts"]
        return await receipts.find_one({"orderId": order["id"]}) is not None

    await eventually(is_booked)
    await backend.drain()
    return member


async def review(backend: Backend, club: Person, event_id: str, member: Person) -> None:
    # Complete the event directly, instead of waiting for its end.
    for service in ("events", "interactions"):
        events = backend.databases[service]["events"]
        await events.update_one({"_id": event_id}, {"$set": {"status": "COMPLETED"}})
    path = f"/events/{event_id}/reviews"
    body = {"userId": member.id, "rating": 5, "title": "Great"}
    await call(backend, member, "POST", path, json=body)
    await call(backend, club, "PUT", f"{path}/{member.id}/reply", json={"text": "Thanks"})
    await backend.drain()


def check_changed_fields(before: Snapshot, after: Snapshot, visitor: Person) -> None:
    for key, expected in BACKDATED.items():
        changed = set()
        for old, new in zip(before[key], after[key], strict=True):
            assert old.keys() == new.keys(), key
            changed |= {field for field in old if old[field] != new[field]}
            # A user relation holds a copy of the event's end.
            if old.get("userId") == visitor.id and key != ("events", "user_relations"):
                assert old == new
        assert changed == expected, key


def check_scan_log(after: Snapshot) -> None:
    """Check that each ticket has the same check-in time as its scan."""
    times = {scan["ticketId"]: scan["at"] for scan in after["ticketing", "door_scans"]}
    for order in after["ticketing", "orders"]:
        [ticket] = order["tickets"]
        door = ticket["door"]
        assert ticket["usedAt"] == door["usedAt"] == door["scannedAt"] == times[ticket["id"]]


async def check_statistics(backend: Backend, club: Person, start: datetime) -> None:
    """Check that the days around the event count the demo member once, and not the visitor."""
    database = backend.databases["interactions"]
    period = start.date() - timedelta(days=30), start.date() + timedelta(days=3)
    days = (await MongoInsights(database).days(club.id, *period)).values()
    assert sum(day.likes for day in days) == 1
    assert sum(day.participants for day in days) == 1
    assert sum(sum(day.ratings.values()) for day in days) == 1
    views = await MongoPageViews(database).by_day(club.id, *period)
    assert 15 < sum(views.values()) < 30


async def check_money(backend: Backend, club: Person, event_id: str, start: datetime) -> None:
    """Check that the payout has become due, and that the receipts name the new date."""

    async def is_due() -> bool:
        path = f"/events/{event_id}/settlement"
        response = await backend.ticketing("GET", path, headers=club.auth)
        return bool(response.json()["state"] == "due")

    await eventually(is_due, seconds=30)
    ticketing = backend.databases["ticketing"]
    order_ids = await ticketing["orders"].distinct("_id", {"eventId": event_id})
    dates = await ticketing["receipts"].distinct("eventDate", {"orderId": {"$in": order_ids}})
    assert dates == [start.replace(tzinfo=None).isoformat()]


async def test_backdating_twice_moves_only_the_journals_records_once(
    backend: Backend, databases: Databases, tmp_path: Path
) -> None:
    journal = Journal(tmp_path / "journal")
    club = await backend.register("organization")
    date = local_date(hours=1)
    event_id = await backend.create_event(club, date=date, endDate=local_date(hours=6))
    await backend.drain()
    seeded_start = datetime.fromisoformat(date).replace(tzinfo=UTC)
    start = seeded_start - timedelta(weeks=1)
    dates = {"start": start, "end": start + timedelta(hours=5), "night": start.date()}
    journal.add("event", event_id, creator_id=club.id, seeded_start=seeded_start, **dates)
    member = await attend(backend, club, event_id, journal)
    visitor = await attend(backend, club, event_id, Journal(None))
    entries = demo_history.read_journal(tmp_path / "journal")
    assert demo_history.has_unpublished_changes(databases, entries)
    await review(backend, club, event_id, member)
    journal.add("review", event_id, user_id=member.id, rating=5)
    entries = demo_history.read_journal(tmp_path / "journal")
    before = snapshot(databases, event_id, club.id)

    await asyncio.to_thread(demo_history.backdate, databases, entries)
    after = snapshot(databases, event_id, club.id)
    await asyncio.to_thread(demo_history.backdate, databases, entries)

    assert snapshot(databases, event_id, club.id) == after
    check_changed_fields(before, after, visitor)
    check_scan_log(after)
    await check_statistics(backend, club, start)
    await check_money(backend, club, event_id, start)
