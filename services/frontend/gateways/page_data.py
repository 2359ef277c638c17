"""Loads the data of public pages from the other services, always as an anonymous visitor."""

import asyncio
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from http import HTTPStatus
from typing import Any, TypeVar
from urllib.parse import quote

import httpx
import msgspec
from markdown_it import MarkdownIt

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.roles import ORGANIZATION
from services.frontend.domain.content import (
    Event,
    EventContent,
    ListContent,
    Organizer,
    ProfileContent,
    TicketType,
    User,
)
from services.frontend.domain.pages import Head, media_path, shortened

T = TypeVar("T")
# How long a page waits for its event or user, for a search, and for ticketing.
SUBJECT_SECONDS = 1.0
SEARCH_SECONDS = 0.5
TICKETING_SECONDS = 0.25
SITEMAP_SECONDS = 5.0
MAX_SITEMAP_ORGANIZERS = 100
# This cache does not delay moderation, because only organizers with a visible event are listed.
ORGANIZER_PATH_SECONDS = 30.0
# Parsing blocks the event loop, so pages contain only the start of a long description.
MAX_PARSED_DESCRIPTION = 1_000
MARKDOWN = MarkdownIt("commonmark", {"html": False})
# The exact search that the web app sends for the events on an organization's page.
PROFILE_SEARCH = "limit=8&organizationId={id}&status={status}&sortBy=date&sortOrder={order}"
STATUS = {
    "CANCELLED": "https://schema.org/EventCancelled",
    "PUBLISHED": "https://schema.org/EventScheduled",
    "COMPLETED": "https://schema.org/EventScheduled",
}


class SaleTerms(msgspec.Struct, frozen=True, rename="camel"):
    """The ticketing service's view of an event."""

    sales_stopped: bool = False


class EventPage(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A page of events."""

    items: list[Event]


class Artist(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An artist. `latest_event` is missing if the artist has no public event."""

    artist_id: str
    slug: str
    name: str
    description: str = ""
    latest_event: Mapping[str, Any] | None = None


class Series(msgspec.Struct, frozen=True, kw_only=True):
    """A series and its nights that have not ended."""

    title: str
    poster: str
    nights: list[Event]
    unlisted: bool = False


class SitemapEvent(msgspec.Struct, frozen=True, rename="camel"):
    """The identifiers of an event's page and of its organizer's page."""

    event_id: str
    slug: str = ""
    organizer_id: str = ""


class Sitemap(msgspec.Struct, frozen=True):
    """The events service's list of upcoming events."""

    items: list[SitemapEvent]


class HttpPageData:
    """Loads page data over HTTP. Raises the errors documented on `PageData`.

    Args:
        urls: base URLs of the events, users and ticketing services, by name.
        client: HTTP client.
        origin: the site's public origin.
    """

    def __init__(self, urls: Mapping[str, str], client: httpx.AsyncClient, origin: str) -> None:
        self._urls = urls
        self._client = client
        self._origin = origin
        self._organizer_paths: dict[str, str] = {}
        self._organizer_paths_expire_at = 0.0

    async def event(self, event_id: str) -> Head:
        """Return the metadata and content of an event's page."""
        path = f"/api/events/{_segment(event_id)}"
        responses = {path: await self._read(path, SUBJECT_SECONDS)}
        event = _decode(responses[path], Event)
        ticket_types: Sequence[TicketType] = ()
        if event.status == "PUBLISHED":
            terms_path = f"/api/ticketing/events/{_segment(event.event_id)}"
            types_path = f"{terms_path}/ticket-types"
            responses |= await self._read_available([terms_path, types_path], TICKETING_SECONDS)
            terms = _try_decode(responses.get(terms_path), SaleTerms)
            if terms and not terms.sales_stopped:
                ticket_types = _try_decode(responses.get(types_path), list[TicketType]) or ()
        paragraphs = _paragraphs(event.description)
        poster_path = media_path(event.poster)
        return Head(
            title=event.title,
            picture=f"{self._origin}{poster_path}?wide=true" if poster_path else event.poster,
            is_picture_wide=poster_path is not None,
            data=_structured_data(event, " ".join(paragraphs), self._origin),
            poster=event.poster,
            content=EventContent(event=event, paragraphs=paragraphs, ticket_types=ticket_types),
            is_cancelled=event.status == "CANCELLED",
            is_unlisted=event.unlisted,
            slug=event.slug,
            responses=responses,
        )

    async def series(self, series_id: str) -> Head:
        """Return the metadata of a series, and the path of its next night."""
        path = f"/api/events/series/{_segment(series_id)}"
        series = _decode(await self._read(path, SUBJECT_SECONDS), Series)
        # A night without an end time is completed from its start, and sells no more tickets.
        on_sale = [night for night in series.nights if night.status == "PUBLISHED"]
        night = next(iter(on_sale or series.nights), None)
        poster_path = media_path(series.poster)
        return Head(
            title=series.title,
            picture=f"{self._origin}{poster_path}?wide=true" if poster_path else series.poster,
            is_picture_wide=poster_path is not None,
            is_unlisted=series.unlisted,
            next_path=night.path if night else "",
        )

    async def user(self, user_id: str) -> Head:
        """Return the metadata and content of a profile page."""
        path = f"/api/users/{_segment(user_id)}"
        responses = {path: await self._read(path, SUBJECT_SECONDS)}
        user = _decode(responses[path], User)
        events: list[Event] = []
        if user.role == ORGANIZATION:
            searches = [
                PROFILE_SEARCH.format(id=_segment(user.id), status=status, order=order)
                for status, order in (("PUBLISHED", "asc"), ("COMPLETED", "desc"))
            ]
            pages = await self._read_available(_search_paths(searches), SEARCH_SECONDS)
            events = [event for page in pages.values() for event in _events(page)]
            responses |= pages
        upcoming = [event for event in events if event.ongoing or event.status == "PUBLISHED"]
        upcoming.sort(key=lambda event: event.status == "PUBLISHED")
        past = [event for event in events if event not in upcoming]
        return Head(
            title=user.profile.name,
            summary=shortened(user.profile.bio),
            picture=user.profile.avatar,
            kind="profile",
            content=ProfileContent(user=user, upcoming=upcoming, past=past),
            # A member's page shows where the member goes out, which is not for search engines.
            is_unlisted=user.role != ORGANIZATION,
            slug=user.handle and f"@{user.handle}",
            responses=responses,
        )

    async def artist(self, artist_id: str) -> Head:
        """Return the metadata of an artist's page. Link previews show the next event's poster."""
        content = await self._read(f"/api/events/artists/{_segment(artist_id)}", SUBJECT_SECONDS)
        artist = _decode(content, Artist)
        path = f"/api/events/artists/{_segment(artist.artist_id)}/events?limit=1"
        upcoming = _events((await self._read_available([path], SEARCH_SECONDS)).get(path))
        poster_path = media_path(upcoming[0].poster) if upcoming else None
        return Head(
            title=artist.name,
            summary=artist.description,
            picture=f"{self._origin}{poster_path}?wide=true" if poster_path else "",
            is_picture_wide=poster_path is not None,
            kind="profile",
            data={"@type": "PerformingGroup", "name": artist.name},
            # Any organization can create a page, so search engines get only those with an event.
            is_unlisted=artist.latest_event is None,
            slug=artist.slug,
        )

    async def search(self, searches: Sequence[str]) -> Head:
        """Run event searches, and return their results as the content of a listing page."""
        paths = _search_paths(searches)
        responses = await self._read_available(paths, SEARCH_SECONDS)
        if paths[0] not in responses:
            raise UnavailableError("the event search did not respond")
        results = [_events(responses.get(path)) for path in paths]
        poster = next((events[0].poster for events in results if events), "")
        return Head(poster=poster, content=ListContent(results), responses=responses)

    async def sitemap_paths(self) -> Sequence[str]:
        """Return the page paths of upcoming events and their organizers."""
        events = _decode(await self._read("/api/events/sitemap", SITEMAP_SECONDS), Sitemap).items
        paths = [f"/events/{event.slug or event.event_id}" for event in events]
        organizer_ids = dict.fromkeys(event.organizer_id for event in events if event.organizer_id)
        for user_id in list(organizer_ids)[:MAX_SITEMAP_ORGANIZERS]:
            with suppress(NotFoundError):
                paths.append(await self._organizer_path(user_id))
        return paths

    async def _organizer_path(self, user_id: str) -> str:
        if self._organizer_paths_expire_at <= time.monotonic():
            self._organizer_paths.clear()
            self._organizer_paths_expire_at = time.monotonic() + ORGANIZER_PATH_SECONDS
        if user_id not in self._organizer_paths:
            content = await self._read(f"/api/users/{_segment(user_id)}", SITEMAP_SECONDS)
            handle = _decode(content, User).handle
            self._organizer_paths[user_id] = f"/users/@{handle}" if handle else f"/users/{user_id}"
        return self._organizer_paths[user_id]

    async def _read_available(self, paths: Sequence[str], seconds: float) -> dict[str, str]:
        """Read responses concurrently, and return by path those that succeeded in time."""

        async def try_read(path: str) -> str | None:
            with suppress(NotFoundError, UnavailableError):
                return await self._read(path, seconds)
            return None

        contents = await asyncio.gather(*map(try_read, paths))
        return {path: content for path, content in zip(paths, contents, strict=True) if content}

    async def _read(self, path: str, seconds: float) -> str:
        """Return the response to a request of the web app, such as ``/api/events/search``."""
        service, _, rest = path.removeprefix("/api/").partition("/")
        url = f"{self._urls[service]}/{rest}"
        try:
            async with asyncio.timeout(seconds):
                response = await self._client.get(url)
        except (httpx.HTTPError, TimeoutError) as error:
            raise UnavailableError(f"{url} is unreachable") from error
        if response.status_code in {HTTPStatus.NOT_FOUND, HTTPStatus.BAD_REQUEST}:
            raise NotFoundError("nothing to show")
        if response.is_error:
            raise UnavailableError(f"{url} returned {response.status_code}")
        return response.content.decode(errors="replace")


def _segment(text: str) -> str:
    return quote(text, safe="@")


def _search_paths(searches: Sequence[str]) -> Sequence[str]:
    return [f"/api/events/search?{search}" for search in searches]


def _decode(content: str, kind: type[T]) -> T:
    """Decode a JSON response.

    Raises:
        NotFoundError: the response has another shape. This happens if the requested ID is the name
            of another API route, such as ``search``.
    """
    value = _try_decode(content, kind)
    if value is None:
        raise NotFoundError("nothing to show")
    return value


def _try_decode(content: str | None, kind: type[T]) -> T | None:
    """Decode a JSON response. Return ``None`` if it is missing or has another shape."""
    try:
        return msgspec.json.decode(content or "", type=kind)
    except msgspec.DecodeError:
        return None


def _events(content: str | None) -> Sequence[Event]:
    page = _try_decode(content, EventPage)
    return page.items if page else []


def _paragraphs(description: str) -> Sequence[str]:
    """Return the start of a Markdown description without its formatting."""
    start = description[:MAX_PARSED_DESCRIPTION]
    blocks = MARKDOWN.parse(start if start == description else f"{start.rstrip()}…")
    return [
        "".join(" " if token.type.endswith("break") else token.content for token in block.children)
        for block in blocks
        if block.children
    ]


def _offer(event: Event, url: str) -> Mapping[str, Any] | None:
    """Return the schema.org offer of the cheapest ticket, or ``None`` if sales have ended."""
    if event.status != "PUBLISHED":
        return None
    offer = {"@type": "Offer", "url": url, "availability": "https://schema.org/InStock"}
    if event.sold_out:
        return {**offer, "availability": "https://schema.org/SoldOut"}
    if price := event.price_from:
        if price.upcoming:
            # PreOrder and PreSale would also mean that the ticket can be ordered now.
            del offer["availability"]
        return {**offer, "price": price.amount, "priceCurrency": price.currency}
    return {**offer, "price": 0} if event.is_free else None


def _organization(organizer: Organizer, origin: str) -> Mapping[str, str]:
    url = f"{origin}/users/{organizer.user_id}"
    return {"@type": "Organization", "name": organizer.name, "url": url}


def _structured_data(event: Event, description: str, origin: str) -> Mapping[str, Any] | None:
    """Return an event's schema.org data, or ``None`` if the event has no date."""
    if event.start is None:
        return None
    place = event.location
    fields = {
        "@type": "Event",
        "name": event.title,
        "description": shortened(description),
        "startDate": event.local_time(event.start).isoformat(),
        "endDate": event.end and event.local_time(event.end).isoformat(),
        "eventStatus": STATUS.get(event.status, ""),
        "eventAttendanceMode": "https://schema.org/OfflineEventAttendanceMode",
        "isAccessibleForFree": event.is_free,
        "image": event.poster,
        "offers": _offer(event, f"{origin}{event.path}"),
        "organizer": event.organizer and _organization(event.organizer, origin),
        "performer": [{"@type": "PerformingGroup", "name": act.name} for act in event.lineup],
        "location": {
            "@type": "Place",
            "name": place.name or place.city,
            "address": {
                "@type": "PostalAddress",
                "streetAddress": place.street,
                "addressLocality": place.city,
                "postalCode": place.postcode,
                "addressCountry": place.country,
            },
        },
    }
    return {key: value for key, value in fields.items() if value not in ("", None, [])}
