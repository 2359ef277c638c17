"""Tests of the demo data and of the command that loads it."""

import asyncio
import sys
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from client import Client, eventually
from local.configuration import ROOT
from services.events.domain.event import TAGS
from services.seed import demo_accounts, posters
from services.seed.conversations import CONVERSATIONS
from services.seed.events import STARTED_STATUSES, demo_events
from services.seed.reviews import REVIEWS
from services.seed.sales import buyers

TODAY = datetime(2026, 5, 1, 12, tzinfo=UTC).replace(tzinfo=None)


def test_demo_events_are_varied_and_in_near_future() -> None:
    events = demo_events(TODAY)
    assert len(demo_accounts.MEMBERS) >= 10
    assert len(demo_accounts.ORGANIZATIONS) >= 14
    assert len(events) >= 60
    assert {"draft", "published", "cancelled", *STARTED_STATUSES} == {
        event.final_status for event in events
    }
    assert len({event.place.city for event in events}) >= 10
    assert len({event.title for event in events}) == len(events)
    used = {tag for event in events for tag in event.tags}
    for category, tags in TAGS.items():
        assert used & set(tags), category
    for event in events:
        assert abs(event.date - TODAY) < timedelta(days=200)
        assert event.date > TODAY
        assert (event.date - TODAY < timedelta(minutes=1)) == (
            event.final_status in STARTED_STATUSES
        ), event


def test_demo_user_alice_has_tickets_for_ongoing_and_ended_event() -> None:
    """The ticket list shows ongoing and ended events separately.

    Only ended ones prompt a review.
    """
    attended = {
        event.final_status
        for number, event in enumerate(demo_events(TODAY))
        if "alice95" in buyers(number)
    }
    assert attended >= STARTED_STATUSES


def test_demo_poster_is_deterministic_and_depends_on_title() -> None:
    poster = posters.poster("Luna Piena", "Teatro", "01.05. 21:00")
    assert poster == posters.poster("Luna Piena", "Teatro", "01.05. 21:00")
    assert poster != posters.poster("Notte Bianca", "Teatro", "01.05. 21:00")
    assert len(poster) < 1_000_000


async def run(gateway: str, *args: str) -> tuple[int | None, str]:
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        "services",
        "seed",
        *args,
        "--gateway",
        gateway,
        cwd=ROOT,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
    )
    async with asyncio.timeout(240):
        output, _ = await process.communicate()
    return process.returncode, output.decode()


async def search(product: Client, **query: Any) -> Any:
    return (await product.gateway("GET", "/search", host="events", params=query)).json()


async def simulate_interrupted_run(product: Client) -> None:
    """Delete one event's ticket types, to simulate an interrupted seeding run."""
    sign_in = {"username": "sunset", "password": demo_accounts.PASSWORD}
    session = (await product.gateway("POST", "/login", host="users", json=sign_in)).json()
    auth = {"Authorization": f"Bearer {session['accessToken']}"}
    results = await search(product, organizationId=session["id"], status="PUBLISHED")
    last_event = [event for event in results["items"] if event["creatorId"] == session["id"]][-1]

    async def is_withdrawn() -> bool:  # Deletion fails while payments are still pending.
        path = f"/events/{last_event['eventId']}/ticket-types"
        return (await product.ticketing("DELETE", path, headers=auth)).is_success

    await eventually(is_withdrawn)


async def check_reviews(product: Client) -> None:
    stored = []
    for name in {name for _, name in REVIEWS}:
        results = await product.gateway("GET", "/search", host="users", params={"prefix": name})
        path = f"/users/{results.json()['data'][0]['id']}/reviews"
        stored += (await product.gateway("GET", path, host="interactions")).json()["items"]
    assert sorted(
        (
            review["rating"],
            review["title"],
            review["comment"],
            (review.get("answer") or {}).get("text", ""),
        )
        for review in stored
    ) == sorted(REVIEWS.values())


@pytest.mark.long
async def test_second_seed_run_creates_only_missing_data(product: Client) -> None:
    gateway = f"http://{product.servers.setup.paths.host}"
    code, output = await run(gateway)
    assert code == 0, output
    assert "25 of them new" in output
    await simulate_interrupted_run(product)
    # Connect through a URL other than the public one, as the seed Job does in a cluster.
    host = product.servers.setup.paths.host
    again, second = await run(gateway.replace("localhost", "127.0.0.1"), "--host", host)
    assert again == 0, second
    assert "events, 0 of them new" in second
    assert " 2 tickets sold" in second
    assert "accounts, 0 of them new" in second
    await check_reviews(product)
    (member,) = (
        await product.gateway("GET", "/search", host="users", params={"prefix": "alice"})
    ).json()["data"][:1]
    response = await product.gateway("GET", f"/users/{member['id']}", host="interactions")
    assert response.json()["totalFollowing"] == 3
    sign_in = {"username": "sunset", "password": demo_accounts.PASSWORD}
    session = (await product.gateway("POST", "/login", host="users", json=sign_in)).json()
    auth = {"Authorization": f"Bearer {session['accessToken']}"}
    path = f"/users/{session['id']}/conversations"
    conversations = (await product.gateway("GET", path, host="chat", headers=auth)).json()["items"]
    expected = [
        conversation for conversation in CONVERSATIONS if conversation.organization == "sunset"
    ]
    unanswered = sorted(len(conversation.lines) % 2 for conversation in expected)
    assert sorted(conversation["unreadCount"] for conversation in conversations) == unanswered
    page = await search(product, city="Cesena", query="lucciole", limit=20)
    assert page["items"]
    poster = await product.gateway(
        "GET", "/" + page["items"][0]["poster"].split("/", 3)[3], host="media"
    )
    assert poster.headers["content-type"] == "image/jpeg"
    sign_in = {"username": demo_accounts.MEMBERS[0].email, "password": demo_accounts.PASSWORD}
    assert (await product.gateway("POST", "/login", host="users", json=sign_in)).status_code == 200


async def test_seed_with_unreachable_gateway_exits_2_and_prints_address() -> None:
    code, output = await run("http://127.0.0.1:9", "--wait", "1")
    assert code == 2
    assert "127.0.0.1:9" in output
