"""Tests of the demo data and of the command that loads it."""

import asyncio
import io
import sys
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from typing import Any

import pytest
from PIL import Image

from client import Client
from local.configuration import ROOT
from services.events.domain.event import TAG_BY_NAME
from services.seed import artwork, demo_accounts
from services.seed.conversations import CONVERSATIONS
from services.seed.events import demo_events
from services.seed.sales import planned_orders
from services.seed.schedule import backdated_schedule_of, schedule_of

# The clocks in Europe go forward within a week of this date.
NOW = datetime(2026, 3, 24, 0, 20, tzinfo=UTC)
EVENTS = demo_events()


def test_demo_events_have_unique_titles_and_known_tags() -> None:
    assert len({event.title for event in EVENTS}) == len(EVENTS)
    assert {tag for event in EVENTS for tag in event.tags} <= set(TAG_BY_NAME.values())


def test_schedule_at_any_hour_keeps_weekdays_and_local_hours() -> None:
    for hour in range(7 * 24):
        now = NOW + timedelta(hours=hour)
        for event in EVENTS:
            start, end = schedule_of(event, now)
            assert now < start < end
            start, end = backdated_schedule_of(event, now)
            if event.state == "past":
                assert now - timedelta(weeks=3) < start < end < now - timedelta(days=2)
            if event.state == "running":
                assert start < now < end
                assert start.minute == 0
            assert event.hours in {"", f"{start:%H:%M}-{end:%H:%M}"}
            assert f"{start:%A}" == event.day or start - now < timedelta(hours=25)


def test_consecutive_events_at_any_hour_have_different_flyer_styles() -> None:
    listed = [event for event in EVENTS if event.state in {"running", "upcoming"}]
    lookalikes = set()
    for hour in range(7 * 24):
        now = NOW + timedelta(hours=hour)
        starts = {event.title: schedule_of(event, now).start for event in listed}
        by_date = sorted(listed, key=lambda event: starts[event.title])
        by_city = sorted(by_date, key=lambda event: event.venue.city.name)
        for first, second in (*pairwise(by_date), *pairwise(by_city)):
            if first.flyer.style == second.flyer.style:
                lookalikes.add((first.title, second.title))
    assert not lookalikes


def test_planned_orders_sell_out_one_ticket_type_and_oversell_none() -> None:
    remaining = {
        (event.title, ticket_type.name): ticket_type.quantity
        for event in EVENTS
        for ticket_type in event.tickets
    }
    for event in EVENTS:
        for order in planned_orders(event):
            remaining[event.title, order.type_name] -= len(order.attendees)
    assert [count for count in remaining.values() if count <= 0] == [0]


def test_flyers_render_in_every_style_and_several_formats() -> None:
    by_style = {event.flyer.style: event for event in EVENTS}
    flyers = [artwork.flyer(event, schedule_of(event, NOW)) for event in by_style.values()]
    assert len(flyers) >= 8
    assert len({Image.open(io.BytesIO(flyer)).size for flyer in flyers}) >= 4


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
    """Delete the draft, as if a run had been interrupted before creating it."""
    sign_in = {"username": "sunset", "password": demo_accounts.PASSWORD}
    session = (await product.gateway("POST", "/login", host="users", json=sign_in)).json()
    auth = {"Authorization": f"Bearer {session['accessToken']}"}
    query = {"organizationId": session["id"], "status": "DRAFT"}
    results = await product.gateway("GET", "/search", host="events", params=query, headers=auth)
    (draft,) = results.json()["items"]
    deletion = await product.gateway("DELETE", f"/{draft['eventId']}", host="events", headers=auth)
    assert deletion.is_success


async def check_sales(product: Client, organizer_id: str, auth: dict[str, str]) -> None:
    ticket_types = []
    for event in (await search(product, organizationId=organizer_id))["items"]:
        sales = await product.ticketing("GET", f"/events/{event['eventId']}/sales", headers=auth)
        ticket_types += sales.json()["types"]
    assert any(ticket_type["admitted"] for ticket_type in ticket_types)
    assert any(ticket_type["refunded"] for ticket_type in ticket_types)


async def check_reviews(product: Client) -> None:
    stored = []
    for name in {name for event in EVENTS for name in event.reviews}:
        results = await product.gateway("GET", "/search", host="users", params={"prefix": name})
        path = f"/users/{results.json()['data'][0]['id']}/reviews"
        stored += (await product.gateway("GET", path, host="interactions")).json()["items"]
    assert sorted(
        (
            review["rating"],
            review["title"],
            review["comment"],
            (review.get("reply") or {}).get("text", ""),
        )
        for review in stored
    ) == sorted(
        (review.rating, review.title, review.comment, review.reply)
        for event in EVENTS
        for review in event.reviews.values()
    )


async def check_single_report(product: Client) -> None:
    sign_in = {"username": "niamh", "password": demo_accounts.PASSWORD}
    session = (await product.users("POST", "/login", json=sign_in)).json()
    auth = {"Authorization": f"Bearer {session['accessToken']}"}
    reports = (await product.users("GET", "/moderation/reports", headers=auth)).json()["items"]
    assert [report["outcome"] for report in reports] == ["pending"]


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
    assert "events, 1 of them new" in second
    assert " 0 new orders" in second
    assert "accounts, 0 of them new" in second
    await check_reviews(product)
    await check_single_report(product)
    (member,) = (
        await product.gateway("GET", "/search", host="users", params={"prefix": "alice"})
    ).json()["data"][:1]
    response = await product.gateway("GET", f"/users/{member['id']}", host="interactions")
    assert response.json()["totalFollowing"] == 5
    sign_in = {"username": "sunset", "password": demo_accounts.PASSWORD}
    session = (await product.gateway("POST", "/login", host="users", json=sign_in)).json()
    auth = {"Authorization": f"Bearer {session['accessToken']}"}
    await check_sales(product, session["id"], auth)
    path = f"/users/{session['id']}/conversations"
    conversations = (await product.gateway("GET", path, host="chat", headers=auth)).json()["items"]
    expected = [
        conversation for conversation in CONVERSATIONS if conversation.organization == "sunset"
    ]
    unanswered = sorted(len(conversation.lines) % 2 for conversation in expected)
    assert sorted(conversation["unreadCount"] for conversation in conversations) == unanswered
    page = await search(product, city="Bologna", query="falene", limit=20)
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
