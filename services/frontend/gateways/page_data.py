"""Loads page metadata from the events and users services."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any, TypeVar
from urllib.parse import quote
from zoneinfo import ZoneInfo

import httpx
import msgspec

from services.contracts.errors import NotFoundError, UnavailableError
from services.frontend.domain.pages import Head, shortened

T = TypeVar("T")
PAGE_SIZE = 20
MAX_SITEMAP_EVENTS = 1_000
# The path prefix under which the web app calls the events service.
EVENTS_PATH = "/api/events"
STATUS = {
    "CANCELLED": "https://schema.org/EventCancelled",
    "PUBLISHED": "https://schema.org/EventScheduled",
    "COMPLETED": "https://schema.org/EventScheduled",
}


class Place(msgspec.Struct, frozen=True, kw_only=True):
    """The fields of an event's location that link previews use."""

    name: str = ""
    road: str = ""
    city: str = ""
    postcode: str = ""
    country: str = ""


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The fields of an event that link previews use."""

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
    """The fields of a user profile that link previews use."""

    name: str
    avatar: str
    bio: str = ""


class User(msgspec.Struct, frozen=True):
    """The users service's response for one user."""

    profile: Profile


class HttpPageData:
    """Loads page metadata over HTTP. Raises the errors documented on `PageData`.

    Args:
        events_url: base URL of the events service.
        users_url: base URL of the users service.
        client: HTTP client.
    """

    def __init__(self, events_url: str, users_url: str, client: httpx.AsyncClient) -> None:
        self._events_url = events_url
        self._users_url = users_url
        self._client = client

    async def event(self, event_id: str) -> Head:
        """Return the metadata of an event's page."""
        path = f"/{quote(event_id, safe='')}"
        content = await self._read(f"{self._events_url}{path}")
        event = _decode(content, Event)
        place = ", ".join(filter(None, [event.location.name, event.location.city]))
        starts_at = _local_time(event.date, event.time_zone)
        return Head(
            title=event.title,
            summary=shortened(" · ".join(filter(None, [starts_at[:10], place, event.description]))),
            picture=event.poster,
            data=_structured_data(event, starts_at),
            poster=event.poster,
            is_cancelled=event.status == "CANCELLED",
            responses={f"{EVENTS_PATH}{path}": content.decode()},
        )

    async def user(self, user_id: str) -> Head:
        """Return the metadata of a profile page."""
        content = await self._read(f"{self._users_url}/{quote(user_id, safe='')}")
        profile = _decode(content, User).profile
        return Head(
            title=profile.name,
            summary=shortened(profile.bio),
            picture=profile.avatar,
            kind="profile",
        )

    async def search(self, searches: Sequence[str]) -> Head:
        """Run event searches until one has results. Return the responses to embed in the HTML."""
        responses: dict[str, str] = {}
        for search in searches:
            path = f"/search?{search}"
            content = await self._read(f"{self._events_url}{path}")
            responses[f"{EVENTS_PATH}{path}"] = content.decode()
            if events := msgspec.json.decode(content, type=EventPage).items:
                return Head(poster=events[0].poster, responses=responses)
        return Head(responses=responses)

    async def upcoming_event_ids(self) -> Sequence[str]:
        """Return the IDs of the next upcoming events, up to `MAX_SITEMAP_EVENTS`."""
        event_ids: list[str] = []
        params: dict[str, str] = {"other": "upcoming", "limit": str(PAGE_SIZE)}
        while len(event_ids) < MAX_SITEMAP_EVENTS:
            content = await self._read(f"{self._events_url}/search", params)
            page = msgspec.json.decode(content, type=EventPage)
            event_ids += [event.event_id for event in page.items]
            if page.next_cursor is None:
                break
            params["cursor"] = page.next_cursor
        return event_ids

    async def _read(self, url: str, params: Mapping[str, str] | None = None) -> bytes:
        try:
            response = await self._client.get(url, params=params)
        except httpx.HTTPError as error:
            raise UnavailableError(f"{url} is unreachable") from error
        if response.status_code in {HTTPStatus.NOT_FOUND, HTTPStatus.BAD_REQUEST}:
            raise NotFoundError("nothing to show")
        if response.is_error:
            raise UnavailableError(f"{url} returned {response.status_code}")
        return response.content


def _decode(content: bytes, kind: type[T]) -> T:
    """Decode the JSON response for an event or user.

    Raises:
        NotFoundError: the response has another shape. This happens if the requested ID is the name
            of another API route, such as ``search``.
    """
    try:
        return msgspec.json.decode(content, type=kind)
    except msgspec.DecodeError as error:
        raise NotFoundError("nothing to show") from error


def _local_time(date: str, zone: str) -> str:
    """Convert a UTC timestamp to ISO 8601 local time in `zone`. An empty input stays empty."""
    if not date:
        return ""
    return datetime.fromisoformat(date).replace(tzinfo=UTC).astimezone(ZoneInfo(zone)).isoformat()


def _structured_data(event: Event, starts_at: str) -> Mapping[str, Any] | None:
    """Return an event's schema.org data, or ``None`` if the event has no date."""
    if not starts_at:
        return None
    place = event.location
    fields = {
        "@type": "Event",
        "name": event.title,
        "description": shortened(event.description),
        "startDate": starts_at,
        "endDate": _local_time(event.end_date, event.time_zone),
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
    return {key: value for key, value in fields.items() if value != ""}
