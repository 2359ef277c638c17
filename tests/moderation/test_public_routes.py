"""Walks all public routes of the full stack before, during and after a moderation decision.

The routes come from the applications, so a new public route is covered without a change here.
"""

import asyncio
import itertools
import re
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

import httpx
import pytest

import routes
from client import Client, Person, eventually, picture, random_ip_header
from interactions.seeding import seed_event

ENFORCEMENT_SECONDS = 5
WITHOUT_USER_CONTENT = ("/health", "/metrics", "/docs", "/openapi.json", "/schema")
# Values that differ between two responses with the same content.
VOLATILE = re.compile(r'DTSTAMP:\w+|"(timestamp|requestId|nextCursor)": ?"[^"]*"|nonce="[^"]*"')
# The status and body of each response, by service, path and viewer.
Responses = dict[tuple[str, str, str], tuple[int, str]]


@dataclass
class Club:
    """An organization with an event, which other users like, attend, follow and co-host.

    Attributes:
        word: occurs only in the event's title and slug.
        paths: the services and paths to request.
    """

    account: Person
    event_id: str
    ticket_type_id: str
    word: str
    stranger: Person
    paths: list[tuple[str, str]]


def api_paths(
    values: dict[str, list[str]], queries: dict[str, list[str]]
) -> Iterator[tuple[str, str]]:
    """Yield each public GET route with every combination of the values of its parameters."""
    for route in routes.all_routes():
        is_public = route.method == "GET" and not route.needs_token
        if not is_public or route.service == "media" or route.path.startswith(WITHOUT_USER_CONTENT):
            continue
        names = re.findall(r"{(\w+)}", route.path)
        for combination in itertools.product(*(values[name] for name in names)):
            path = route.path.format(**dict(zip(names, combination, strict=True)))
            for query in queries.get(route.name, [""]):
                yield route.service, path + query


async def post(product: Client, user: Person, path: str, **body: object) -> None:
    """Send a like or a review, as soon as the interactions service knows the event."""

    async def is_accepted() -> bool:
        options = {"json": {"userId": user.id, **body}, "headers": user.auth}
        return (await product.interactions("POST", path, **options)).is_success

    await eventually(is_accepted)


async def host_together(
    product: Client, creator: Person, cohost: Person, title: str, **fields: Any
) -> str:
    async def create() -> str:
        response = await product.post_event(
            creator, title=title, collaboratorIds=[cohost.id], **fields
        )
        return response.json()["eventId"] if response.is_success else ""

    event_id: str = await eventually(create)
    await product.accept_invitation(cohost, event_id)
    return event_id


@pytest.fixture
async def club(product: Client) -> Club:
    account, partner = [await product.register("organization") for _ in range(2)]
    buyer, stranger = [await product.register() for _ in range(2)]
    word = "".join(chr(ord("a") + byte % 26) for byte in uuid.uuid4().bytes)
    for follower, followed in ((stranger, account), (account, buyer), (stranger, buyer)):
        await product.follow(follower, followed)
    files = {"avatar": ("avatar.jpg", picture(), "image/jpeg")}
    await product.users("POST", f"/{account.id}/avatar", files=files, headers=account.auth)
    artist = await product.events(
        "POST", "/artists", json={"name": "Mara Volt"}, headers=partner.auth
    )
    artist_id = artist.json()["artistId"]
    lineup = [{"name": "Mara Volt", "artistId": artist_id}]
    event_id = await host_together(product, account, partner, word, lineup=lineup)
    partner_event = await host_together(product, partner, account, "Notte")
    past_event = await seed_event(product, partner, [account, buyer])
    type_id = await product.sell(account, event_id, price=731)
    await product.buy(buyer, type_id)
    day = (await product.events("GET", f"/{event_id}")).json()["nightOf"]
    repeated = {"eventId": event_id, "rule": {"frequency": "weekly", "startsOn": day, "until": day}}
    series = await product.events("POST", "/series", json=repeated, headers=account.auth)
    series_id = series.json()["seriesId"]
    code = {"code": "FRIENDS", "percentOff": 20}
    codes_path = f"/events/{event_id}/promo-codes"
    await product.ticketing("POST", codes_path, json=code, headers=account.auth)
    await post(product, stranger, f"/events/{event_id}/likes")
    await post(product, account, f"/events/{partner_event}/likes")
    await post(
        product, account, f"/events/{past_event}/reviews", rating=1, title="No", comment="No"
    )
    calendar = (await product.events("POST", "/calendar", headers=stranger.auth)).json()["url"]
    poster = (await product.events("GET", f"/{event_id}")).json()["poster"]
    avatar = (await product.users("GET", f"/{account.id}")).json()["profile"]["avatar"]

    values = {
        "event_id": [event_id, partner_event, past_event],
        "user_id": [account.id, buyer.id, stranger.id],
        "organization_id": [account.id, partner.id],
        "other_id": [account.id],
        "artist_id": [artist_id],
        "series_id": [series_id],
        "type_id": [type_id],
        "order_id": ["unknown"],
        "unsubscribe_token": ["unknown"],
        "ticket_id": ["unknown"],
        "secret": [calendar.rpartition("/")[2]],
        **{name: ["unknown"] for name in ("receipt_id", "category", "session_id", "token")},
    }
    queries = {
        "users GET /search": [f"?prefix={account.username}"],
        "events GET /search": [
            f"?query={word[:-1]}&facets=true",
            f"?title={word[:-1]}",
            f"?organizationId={account.id}",
            f"?organizationId={partner.id}",
        ],
        "ticketing GET /events": ["?minPrice=730&maxPrice=790"],
        "ticketing GET /events/{event_id}/quote": [f"?tickets={type_id}:1"],
        "ticketing GET /events/{event_id}/promo-code": ["?code=FRIENDS"],
    }
    pages = ["/sitemap.xml", "/en", f"/en/events/{word}", f"/en/@{account.username}"]
    pages += [f"/en/series/{series_id}", f"/en/series/{series_id}/dates"]
    pictures = [
        urlsplit(url).path + size for url in (poster, avatar) for size in ("", "?width=320")
    ]
    paths = [
        *api_paths(values, queries),
        ("events", f"/{word}"),
        ("users", f"/@{account.username}"),
        *(("frontend", page) for page in pages),
        *(("media", path) for path in pictures),
    ]
    return Club(account, event_id, type_id, word, stranger, paths)


async def walk(product: Client, club: Club) -> Responses:
    responses = {}
    for service, path in club.paths:
        for viewer, auth in (("guest", {}), ("stranger", club.stranger.auth)):
            url = product.servers.url(service) + path
            response = await product.http.get(url, headers=auth | random_ip_header())
            assert not response.is_server_error, path
            responses[service, path, viewer] = (response.status_code, comparable(response))
    return responses


def comparable(response: httpx.Response) -> str:
    return VOLATILE.sub("", response.headers.get("location", "") + response.text)


def with_traces(responses: Responses, traces: list[str]) -> set[tuple[str, str, str]]:
    """Return the requests whose response has a trace that the request did not supply itself."""
    return {
        request
        for request, (_, body) in responses.items()
        if any(trace in body and trace not in request[1] for trace in traces)
    }


@pytest.mark.parametrize(("measure", "scope"), [("hide", "target"), ("suspend", "owner")])
async def test_measure_leaves_no_public_trace_and_reversal_restores_every_response(
    product: Client, site_admin: Person, club: Club, measure: str, scope: str
) -> None:
    traces = [club.event_id, club.word, club.ticket_type_id]
    if scope == "owner":
        traces += [club.account.id, club.account.username]

    async def send(path: str, **body: object) -> httpx.Response:
        response = await product.users(
            "POST", f"/admin/cases{path}", json=body, headers=site_admin.auth
        )
        assert response.is_success, response.text
        await asyncio.sleep(ENFORCEMENT_SECONDS)
        return response

    case = (await send("", targetType="event", targetId=club.event_id)).json()
    before = await walk(product, club)
    services = {service for service, _, _ in with_traces(before, traces)}
    assert services >= {"events", "interactions", "ticketing", "frontend"}

    decisions = f"/{case['id']}/decisions"
    reasons = {"facts": "No such venue.", "ground": "fraud", "basis": "terms", "reference": "2"}
    measures = [{"type": measure, "scope": scope}]
    case = (await send(decisions, version=case["version"], measures=measures, **reasons)).json()
    during = await walk(product, club)
    assert with_traces(during, traces) == set()
    for request, response in during.items():
        service, path, _ = request
        if service == "media" and any(trace in path for trace in traces):
            assert response != before[request], request

    resolution = f"{decisions}/{case['decisions'][0]['id']}/resolution"
    await send(resolution, version=case["version"], outcome="reversed", explanation="It exists.")
    after = await walk(product, club)
    # Site-wide lists also contain the events of other tests, which can end in the meantime.
    for request, response in before.items():
        if request[1] not in {"/", "/en", "/sitemap", "/sitemap.xml"}:
            assert after[request] == response, request
