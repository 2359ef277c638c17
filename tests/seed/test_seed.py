"""The demo: what is in it, that it goes in through the public API, and only once."""

import asyncio
import sys
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from client import Client, eventually
from local.configuration import ROOT
from services.events.domain.event import TAGS
from services.seed import people, posters
from services.seed.events import BEGUN, demo_events
from services.seed.reviews import REVIEWS
from services.seed.sales import buyers
from services.seed.talks import TALKS

TODAY = datetime(2026, 5, 1, 12, tzinfo=UTC).replace(tzinfo=None)


def test_it_is_rich_and_around_today() -> None:
    found = demo_events(TODAY)
    assert len(people.MEMBERS) >= 10
    assert len(people.ORGANIZATIONS) >= 14
    assert len(found) >= 60
    assert {"draft", "published", "cancelled", *BEGUN} == {one.final_status for one in found}
    assert len({one.place.city for one in found}) >= 10
    assert len({one.title for one in found}) == len(found)
    used = {tag for one in found for tag in one.tags}
    for category, tags in TAGS.items():
        assert used & set(tags), category
    for one in found:
        assert abs(one.date - TODAY) < timedelta(days=200)
        assert one.date > TODAY
        assert (one.date - TODAY < timedelta(minutes=1)) == (one.final_status in BEGUN), one


def test_alice_was_at_a_night_that_is_on_and_at_one_that_is_over() -> None:
    """Each is another heading among the tickets, and only the latter asks for a review."""
    attended = {
        one.final_status
        for number, one in enumerate(demo_events(TODAY))
        if "alice95" in buyers(number)
    }
    assert attended >= BEGUN


def test_a_poster_is_the_same_every_time_and_another_for_each_title() -> None:
    one = posters.poster("Luna Piena", "Teatro", "01.05. 21:00")
    assert one == posters.poster("Luna Piena", "Teatro", "01.05. 21:00")
    assert one != posters.poster("Notte Bianca", "Teatro", "01.05. 21:00")
    assert len(one) < 1_000_000


async def run(gateway: str, *words: str) -> tuple[int | None, str]:
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        "services",
        "seed",
        *words,
        "--gateway",
        gateway,
        cwd=ROOT,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
    )
    async with asyncio.timeout(240):
        said, _ = await process.communicate()
    return process.returncode, said.decode()


async def search(product: Client, **query: Any) -> Any:
    return (await product.gateway("GET", "/search", host="events", params=query)).json()


async def leave_half_made(product: Client) -> None:
    """Have a night without ticket types, as a run leaves it that is cut off."""
    sign_in = {"username": "sunset", "password": people.PASSWORD}
    session = (await product.gateway("POST", "/login", host="users", json=sign_in)).json()
    auth = {"Authorization": f"Bearer {session['accessToken']}"}
    found = await search(product, organizationId=session["id"], status="PUBLISHED")
    night = [one for one in found["items"] if one["creatorId"] == session["id"]][-1]

    async def is_withdrawn() -> bool:  # refused while the last payments are on their way
        path = f"/events/{night['eventId']}/ticket-types"
        return (await product.ticketing("DELETE", path, headers=auth)).is_success

    await eventually(is_withdrawn)


async def check_reviews(product: Client) -> None:
    stored = []
    for name in {name for _, name in REVIEWS}:
        found = await product.gateway("GET", "/search", host="users", params={"prefix": name})
        path = f"/users/{found.json()['data'][0]['id']}/reviews"
        stored += (await product.gateway("GET", path, host="interactions")).json()["items"]
    assert sorted(
        (one["rating"], one["title"], one["comment"], (one.get("answer") or {}).get("text", ""))
        for one in stored
    ) == sorted(REVIEWS.values())


@pytest.mark.long
async def test_it_goes_in_once_whole(product: Client) -> None:
    gateway = f"http://{product.servers.setup.site.host}"
    code, said = await run(gateway)
    assert code == 0, said
    assert "25 of them new" in said
    await leave_half_made(product)
    # By another address than people's, as from inside a cluster.
    host = product.servers.setup.site.host
    again, second = await run(gateway.replace("localhost", "127.0.0.1"), "--host", host)
    assert again == 0, second
    assert "events, 0 of them new" in second
    assert " 2 tickets sold" in second
    assert "accounts, 0 of them new" in second
    await check_reviews(product)
    (member,) = (
        await product.gateway("GET", "/search", host="users", params={"prefix": "alice"})
    ).json()["data"][:1]
    answer = await product.gateway("GET", f"/users/{member['id']}", host="interactions")
    assert answer.json()["totalFollowing"] == 3
    sign_in = {"username": "sunset", "password": people.PASSWORD}
    session = (await product.gateway("POST", "/login", host="users", json=sign_in)).json()
    auth = {"Authorization": f"Bearer {session['accessToken']}"}
    path = f"/users/{session['id']}/conversations"
    talks = (await product.gateway("GET", path, host="chat", headers=auth)).json()["items"]
    mine = [one for one in TALKS if one.organization == "sunset"]
    unanswered = sorted(len(one.lines) % 2 for one in mine)
    assert sorted(one["unreadCount"] for one in talks) == unanswered
    page = await search(product, city="Cesena", query="lucciole", limit=20)
    assert page["items"]
    poster = await product.gateway(
        "GET", "/" + page["items"][0]["poster"].split("/", 3)[3], host="media"
    )
    assert poster.headers["content-type"] == "image/jpeg"
    sign_in = {"username": people.MEMBERS[0].email, "password": people.PASSWORD}
    assert (await product.gateway("POST", "/login", host="users", json=sign_in)).status_code == 200


async def test_an_address_where_nothing_listens_is_named() -> None:
    code, said = await run("http://127.0.0.1:9", "--wait", "1")
    assert code == 2
    assert "127.0.0.1:9" in said
