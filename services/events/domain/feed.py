"""Ranks events for a user's feed and computes the reasons for each recommendation."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from enum import StrEnum
from operator import itemgetter
from typing import Final

import msgspec

from services.contracts.distance import Position, metres
from services.events.domain import lineup
from services.events.domain.event import Event, Location, Status, naive
from services.events.domain.visibility import UNRESTRICTED, Visibility

MAX_REASONS: Final = 3
MAX_NAMED: Final = 3
NEARBY_METRES: Final = 30_000.0
# An event this far in the future scores half as much as one that starts now.
HALVED_AFTER: Final = timedelta(days=14)


class ReasonCode(StrEnum):
    """The kinds of reason for recommending an event, from strongest to weakest."""

    FOLLOWED_ORGANIZATION = "FOLLOWED_ORGANIZATION"
    FOLLOWED_ARTIST = "FOLLOWED_ARTIST"
    FRIENDS_GOING = "FRIENDS_GOING"
    LIKED_TAGS = "LIKED_TAGS"
    NEAR = "NEAR"
    POPULAR = "POPULAR"


WEIGHTS: Final = dict(zip(ReasonCode, (5.0, 5.0, 4.0, 3.0, 2.0, 1.0), strict=True))


class Reason(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A reason for recommending an event, with the related users, artists, tags or distance."""

    code: ReasonCode
    user_ids: tuple[str, ...] = ()
    artist_ids: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()
    kilometres: int | None = None


class Entry(msgspec.Struct, frozen=True, rename="camel"):
    """An event ID in a stored feed, with the reasons for recommending the event.

    The followed artists are not stored as a reason, because release 0.2.0 cannot read its code.
    """

    event_id: str
    reasons: tuple[Reason, ...]
    artist_ids: tuple[str, ...] = ()

    def reasons_for(self, event: Event) -> list[Reason]:
        """Return up to three reasons, including the followed artists that are still listed."""
        linked_ids = lineup.artist_ids(event.lineup)
        artist_ids = tuple(key for key in self.artist_ids if key in linked_ids)
        artists = [Reason(code=ReasonCode.FOLLOWED_ARTIST, artist_ids=artist_ids)]
        unordered = [*self.reasons, *(artists if artist_ids else ())]
        return sorted(unordered, key=lambda reason: -WEIGHTS[reason.code])[:MAX_REASONS]


class Muted(msgspec.Struct, frozen=True, rename="camel"):
    """The organizations and tags that a user has excluded from their feed."""

    organizations: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()

    def hides(self, event: Event) -> bool:
        """Return whether an event has a muted creator, collaborator or tag."""
        organizers = {event.creator_id, *event.collaborator_ids}
        return not (
            organizers.isdisjoint(self.organizations) and set(event.tags).isdisjoint(self.tags)
        )


class FeedSignals(msgspec.Struct, frozen=True, kw_only=True):
    """The inputs for ranking one user's feed.

    Attributes:
        followed: the IDs of the organizations and members that the user follows.
        artists: the IDs of the artists that the user follows.
        tags: a weight per tag, from the user's likes and interests.
        going: per event ID, the followed users who attend and share their attendance.
        popular: the IDs of events with many recent likes and orders.
        origin: the user's position, if provided.
        city: the case- and accent-folded name of the only city to include, if any.
        muted: the organizations and tags to exclude.
        visibility: the moderation measures that exclude events.
    """

    followed: frozenset[str] = frozenset()
    artists: frozenset[str] = frozenset()
    tags: Mapping[str, int] = {}
    going: Mapping[str, Sequence[str]] = {}
    popular: frozenset[str] = frozenset()
    origin: Position | None = None
    city: str | None = None
    muted: Muted = Muted()
    visibility: Visibility = UNRESTRICTED


def ranked(events: Iterable[Event], signals: FeedSignals, now: datetime) -> list[Entry]:
    """Rank published, unmuted events by the strength of their reasons and how soon they start.

    A series appears once, with its best night. The result does not depend on the input order.
    """
    scored: dict[str, tuple[tuple[float, datetime, str], Entry]] = {}
    for event in events:
        if event.date is not None and is_published(event, now) and not signals.muted.hides(event):
            artist_ids = [key for key in lineup.artist_ids(event.lineup) if key in signals.artists]
            entry = Entry(event.id, reasons(event, signals), tuple(artist_ids[:MAX_NAMED]))
            score = _score(entry.reasons_for(event), event.date - naive(now))
            sort_key = -score, event.date, event.id
            card_id = event.series_id or event.id
            if card_id not in scored or sort_key < scored[card_id][0]:
                scored[card_id] = sort_key, entry
    return [entry for _, entry in sorted(scored.values(), key=itemgetter(0))]


def is_published(event: Event, now: datetime) -> bool:
    """Return whether an event is listed, has a date and has the status PUBLISHED at time `now`."""
    return (
        not event.is_unlisted
        and event.date is not None
        and event.status_at(now) is Status.PUBLISHED
    )


def reasons(event: Event, signals: FeedSignals) -> tuple[Reason, ...]:
    """Return up to three reasons for recommending an event, strongest first."""
    candidates = (
        _followed(event, signals),
        _friends(event, signals),
        _liked(event, signals),
        _near(event.location, signals.origin),
        Reason(code=ReasonCode.POPULAR) if event.id in signals.popular else None,
    )
    return tuple(reason for reason in candidates if reason is not None)[:MAX_REASONS]


def _followed(event: Event, signals: FeedSignals) -> Reason | None:
    organizers = dict.fromkeys((event.creator_id, *event.collaborator_ids))
    ids = tuple(user_id for user_id in organizers if user_id in signals.followed)[:MAX_NAMED]
    return Reason(code=ReasonCode.FOLLOWED_ORGANIZATION, user_ids=ids) if ids else None


def _friends(event: Event, signals: FeedSignals) -> Reason | None:
    ids = tuple(signals.going.get(event.id, ()))[:MAX_NAMED]
    return Reason(code=ReasonCode.FRIENDS_GOING, user_ids=ids) if ids else None


def _liked(event: Event, signals: FeedSignals) -> Reason | None:
    liked = [tag for tag in event.tags if signals.tags.get(tag, 0) > 0]
    liked.sort(key=lambda tag: (-signals.tags[tag], tag))
    return Reason(code=ReasonCode.LIKED_TAGS, tags=tuple(liked[:MAX_NAMED])) if liked else None


def _near(place: Location | None, origin: Position | None) -> Reason | None:
    if origin is None or place is None or place.lat is None or place.lon is None:
        return None
    distance = metres(origin, (place.lat, place.lon))
    return (
        Reason(code=ReasonCode.NEAR, kilometres=round(distance / 1000))
        if distance <= NEARBY_METRES
        else None
    )


def _score(event_reasons: Sequence[Reason], time_until_start: timedelta) -> float:
    return (1.0 + sum(WEIGHTS[reason.code] for reason in event_reasons)) / (
        1.0 + time_until_start / HALVED_AFTER
    )
