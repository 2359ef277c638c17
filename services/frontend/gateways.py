"""Asks events and users what pages are about, and the gateway whether it is reached."""

import asyncio
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any, TypeVar
from urllib.parse import quote
from zoneinfo import ZoneInfo

import httpx
import msgspec
from prometheus_client import Gauge

from services.contracts.errors import NotFoundError, UnavailableError
from services.frontend.domain import Head, shortened
from services.kit.runtime import logs

T = TypeVar("T")
PAGE = 20
MAX_COMING = 1_000
# Where the app reaches events.
EVENTS_PATH = "/api/events"
STATUS = {
    "CANCELLED": "https://schema.org/EventCancelled",
    "PUBLISHED": "https://schema.org/EventScheduled",
    "COMPLETED": "https://schema.org/EventScheduled",
}
PROBE_INTERVAL_SECONDS = 10.0
PROBE_SECONDS = 5.0

PROBE_SUCCESS = Gauge(
    "eventonight_gateway_probe_success", "1 while the gateway answers at its address.", ["service"]
)

log = logs.get(__name__)


class Place(msgspec.Struct, frozen=True, kw_only=True):
    """Where an event is, as far as previews tell."""

    name: str = ""
    road: str = ""
    city: str = ""
    postcode: str = ""
    country: str = ""


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An event, as far as previews tell."""

    event_id: str
    status: str
    is_free: bool
    title: str = ""
    description: str = ""
    poster: str = ""
    date: str = ""
    end_date: str = ""
    time_zone: str = "UTC"
    location: Place = Place()


class EventPage(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A page of events."""

    items: list[Event]
    next_cursor: str | None = None


class Profile(msgspec.Struct, frozen=True):
    """A profile."""

    name: str
    avatar: str
    bio: str = ""


class User(msgspec.Struct, frozen=True):
    """A user."""

    profile: Profile


class HttpSubjects:
    """What pages are about, over HTTP.

    Args:
        events_url: address of the events service.
        users_url: address of the users service.
        client: for the calls.
    """

    def __init__(self, events_url: str, users_url: str, client: httpx.AsyncClient) -> None:
        self._events_url = events_url
        self._users_url = users_url
        self._client = client

    async def event(self, event_id: str) -> Head:
        """Return what is said of an event; raises as `Subjects.event`."""
        path = f"/{quote(event_id, safe='')}"
        content = await self._read(f"{self._events_url}{path}")
        found = _subject(content, Event)
        place = ", ".join(filter(None, [found.location.name, found.location.city]))
        when = _at_place(found.date, found.time_zone)
        return Head(
            title=found.title,
            summary=shortened(" · ".join(filter(None, [when[:10], place, found.description]))),
            picture=found.poster,
            data=_data(found, when),
            poster=found.poster,
            is_cancelled=found.status == "CANCELLED",
            answers={f"{EVENTS_PATH}{path}": content.decode()},
        )

    async def user(self, user_id: str) -> Head:
        """Return what is said of a user; raises as `Subjects.event`."""
        content = await self._read(f"{self._users_url}/{quote(user_id, safe='')}")
        profile = _subject(content, User).profile
        return Head(
            title=profile.name,
            summary=shortened(profile.bio),
            picture=profile.avatar,
            kind="profile",
        )

    async def search(self, searches: Sequence[str]) -> Head:
        """Return what is found by the first search that finds any; raises as `Subjects.event`."""
        answers: dict[str, str] = {}
        for search in searches:
            path = f"/search?{search}"
            content = await self._read(f"{self._events_url}{path}")
            answers[f"{EVENTS_PATH}{path}"] = content.decode()
            if found := msgspec.json.decode(content, type=EventPage).items:
                return Head(poster=found[0].poster, answers=answers)
        return Head(answers=answers)

    async def coming(self) -> Sequence[str]:
        """Return the ids of the events to come, of very many the next ones."""
        found: list[str] = []
        asked: dict[str, str] = {"other": "upcoming", "limit": str(PAGE)}
        while len(found) < MAX_COMING:
            content = await self._read(f"{self._events_url}/search", asked)
            page = msgspec.json.decode(content, type=EventPage)
            found += [event.event_id for event in page.items]
            if page.next_cursor is None:
                break
            asked["cursor"] = page.next_cursor
        return found

    async def _read(self, url: str, asked: Mapping[str, str] | None = None) -> bytes:
        try:
            response = await self._client.get(url, params=asked)
        except httpx.HTTPError as error:
            raise UnavailableError(f"{url} does not answer") from error
        if response.status_code in {HTTPStatus.NOT_FOUND, HTTPStatus.BAD_REQUEST}:
            raise NotFoundError("nothing to show")
        if response.is_error:
            raise UnavailableError(f"{url} answers {response.status_code}")
        return response.content


def _subject(content: bytes, kind: type[T]) -> T:
    """Return what a page is about; an id like ``search`` names another route of its service."""
    try:
        return msgspec.json.decode(content, type=kind)
    except msgspec.DecodeError as error:
        raise NotFoundError("nothing to show") from error


def _at_place(date: str, zone: str) -> str:
    """Return a moment by the clock of a place, with its offset; empty for none."""
    if not date:
        return ""
    return datetime.fromisoformat(date).replace(tzinfo=UTC).astimezone(ZoneInfo(zone)).isoformat()


def _data(event: Event, begins: str) -> Mapping[str, Any] | None:
    """Return an event as schema.org has it; without a date it is none yet."""
    if not begins:
        return None
    place = event.location
    found = {
        "@type": "Event",
        "name": event.title,
        "description": shortened(event.description),
        "startDate": begins,
        "endDate": _at_place(event.end_date, event.time_zone),
        "eventStatus": STATUS.get(event.status, ""),
        "eventAttendanceMode": "https://schema.org/OfflineEventAttendanceMode",
        "isAccessibleForFree": event.is_free,
        "image": event.poster,
        "location": {
            "@type": "Place",
            "name": place.name or place.city,
            "address": {
                "@type": "PostalAddress",
                "streetAddress": place.road,
                "addressLocality": place.city,
                "postalCode": place.postcode,
                "addressCountry": place.country,
            },
        },
    }
    return {key: value for key, value in found.items() if value != ""}


async def probe(url: str, client: httpx.AsyncClient) -> None:
    """Record whether the gateway answers 2xx: its pods may be well while nothing leads there."""
    try:
        # A connection that is kept outlasts the route to it. Service levels count no HEAD.
        answer = await client.head(url, headers={"Connection": "close"}, timeout=PROBE_SECONDS)
        answer.raise_for_status()
    except httpx.HTTPError as error:
        log.warning("the gateway is not reached", url=url, error=repr(error))
        PROBE_SUCCESS.labels("frontend").set(0)
    else:
        PROBE_SUCCESS.labels("frontend").set(1)


async def keep_probing(url: str, client: httpx.AsyncClient) -> None:
    """Probe until cancelled."""
    while True:
        await probe(url, client)
        await asyncio.sleep(PROBE_INTERVAL_SECONDS)
