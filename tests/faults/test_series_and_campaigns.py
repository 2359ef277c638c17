"""Three replicas, one of them killed, create each night once and send each email once."""

import asyncio
import os
import signal
from collections import Counter
from collections.abc import AsyncIterator
from datetime import date, timedelta
from functools import partial
from typing import Any

import pytest

from client import Client, Person, eventually
from faults.harness import report
from faults.harness.ledger import Ledger
from faults.harness.load_clients import LoadClients
from faults.harness.stack import FaultStack
from local import demo_administrator
from local.commands import SEED_SOURCE
from notifications.campaigns import steps
from services.notifications.application.campaigns.sending import DELIVERY_LEASE
from stand_ins.mail_server import strict_relay
from teams.steps import verify_email

SERIES = 3
NIGHTS = 8
SUBSCRIBERS = 3_000
# The campaign lasts at least a minute, and an idle replica joins it within ten seconds.
EMAILS_PER_MINUTE = 3_000
CONNECTIONS = 2

pytestmark = [pytest.mark.faults, pytest.mark.long]


@pytest.fixture(scope="module")
async def own_stack() -> AsyncIterator[FaultStack]:
    """A separate stack, because the checker of the shared one rejects events with equal titles."""
    stack = FaultStack()
    try:
        await stack.start()
        yield stack
    finally:
        await stack.stop()


@pytest.fixture
async def client(own_stack: FaultStack) -> AsyncIterator[Client]:
    """A client of each service's first replica."""
    async with Client(own_stack) as api:
        yield api


@pytest.fixture
async def load(own_stack: FaultStack) -> AsyncIterator[LoadClients]:
    """A client that takes the replicas in turn, and retries."""
    clients = LoadClients(own_stack, Ledger())
    yield clients
    await clients.http.aclose()


async def verified_club(client: Client, load: LoadClients) -> Person:
    club = await client.register("organization")
    await verify_email(client, club)
    return await load.sign_in(club)


async def test_series_create_each_night_once_although_a_replica_is_killed(
    own_stack: FaultStack, client: Client, load: LoadClients
) -> None:
    club = await verified_club(client, load)
    event_ids = [await client.create_event(club) for _ in range(SERIES)]
    first = await client.events("GET", f"/{event_ids[0]}")
    starts_on = date.fromisoformat(first.raise_for_status().json()["nightOf"])
    dates = [str(starts_on + timedelta(weeks=week)) for week in range(NIGHTS)]
    rule = {"frequency": "weekly", "startsOn": dates[0], "until": dates[-1]}

    async def start(event_id: str) -> Any:
        body = {"eventId": event_id, "rule": rule, "weeksAhead": 12}
        response = await load.request("events", "POST", "/series", json=body, headers=club.auth)
        # The response to an earlier attempt can have been lost.
        return response.is_success or "already-in-series" in response.text or response

    async def published_dates() -> list[list[str]] | None:
        page = await client.events("GET", "/series", headers=club.auth)
        schedules = []
        for series in page.raise_for_status().json()["items"]:
            path = f"/series/{series['seriesId']}/schedule"
            schedule = await client.events("GET", path, headers=club.auth)
            events = [night["event"] for night in schedule.raise_for_status().json()["nights"]]
            if len(events) < NIGHTS or any(event["status"] != "PUBLISHED" for event in events):
                return None
            schedules.append([event["nightOf"] for event in events])
        return schedules

    async with own_stack.extra_replica("events"):
        # The first replica that inserts a night dies within that transaction.
        async with own_stack.crash_after("events", "mongodb insert events"):
            await asyncio.gather(*(load.retry(partial(start, key)) for key in event_ids))
        schedules = await eventually(published_dates, seconds=300, every=1)
    assert schedules == [dates] * SERIES
    events = own_stack.database("events")["events"]
    assert await events.count_documents({"creatorId": club.id}) == SERIES * NIGHTS


async def test_campaign_emails_everyone_once_apart_from_a_killed_replicas_emails_in_flight(
    own_stack: FaultStack, client: Client, load: LoadClients
) -> None:
    club = await verified_club(client, load)
    token = await asyncio.to_thread(
        demo_administrator.set_up, own_stack.setup, SEED_SOURCE, users_url=own_stack.url("users")
    )
    await steps.verify_organizer(client, club, Person("", "", "", "member", token, ""))
    names = [f"fan{number}" for number in range(SUBSCRIBERS)]
    await steps.import_subscribers(client, club, [f"{name}@example.com" for name in names])
    event_id = await client.create_event(club)

    async with (
        strict_relay() as relay,
        strict_relay() as victim_relay,
        own_stack.extra_replica("notifications"),
    ):
        # The victim has its own server, so that the test can kill it in the middle of an email.
        *_, victim = replicas = own_stack.replicas["notifications"]
        for name in replicas:
            environment = {
                "SMTP_PORT": str((victim_relay if name == victim else relay).port),
                "SMTP_CAMPAIGN_CONNECTIONS": str(CONNECTIONS),
                "CAMPAIGN_EMAILS_PER_MINUTE": str(EMAILS_PER_MINUTE),
            }
            await own_stack.change(name, environment=environment)
        campaign_id = await steps.send_campaign(client, club, event_id)

        async def has_victim_sent() -> bool:
            return any(name.startswith("fan") for name in victim_relay.names)

        async def is_victim_waiting() -> bool:
            return victim_relay._waiting > 0

        await eventually(has_victim_sent, seconds=90, every=0.01)
        victim_relay.is_accepting.clear()
        await eventually(is_victim_waiting, seconds=60, every=0.01)
        # The server accepts the emails in flight, but the victim never reads the confirmation.
        os.killpg(own_stack.pid(victim), signal.SIGSTOP)
        victim_relay.is_accepting.set()
        await victim_relay.until_waiting(0)
        await own_stack.kill(victim)

        async def is_done() -> bool:
            campaigns = own_stack.database("notifications")["campaigns"]
            return bool(await campaigns.count_documents({"_id": campaign_id, "status": "done"}))

        await eventually(is_done, seconds=DELIVERY_LEASE.total_seconds() + 300, every=1)

    received = Counter(name for name in relay.names + victim_relay.names if name.startswith("fan"))
    repeats = received.total() - len(received)
    assert received.keys() == set(names)
    assert 1 <= repeats <= CONNECTIONS
    report.note(f"{SUBSCRIBERS} subscribers got the campaign, {repeats} of them twice")
