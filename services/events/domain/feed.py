"""Which nights somebody is shown first, and why; no I/O."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from enum import StrEnum
from operator import itemgetter
from typing import Final

import msgspec

from services.events.domain.distance import Position, metres
from services.events.domain.event import Event, Location, Status, naive

MAX_REASONS: Final = 3
MAX_NAMED: Final = 3
NEARBY_METRES: Final = 30_000.0
# A night so far away counts half as much as one today.
HALVED_AFTER: Final = timedelta(days=14)


class Code(StrEnum):
    """Why a night is shown; the strongest reason first."""

    FOLLOWED_ORGANIZATION = "FOLLOWED_ORGANIZATION"
    FRIENDS_GOING = "FRIENDS_GOING"
    LIKED_TAGS = "LIKED_TAGS"
    NEAR = "NEAR"
    POPULAR = "POPULAR"


WEIGHTS: Final = dict(zip(Code, (5.0, 4.0, 3.0, 2.0, 1.0), strict=True))


class Reason(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A reason and what it is about: users, tags, or a distance in whole kilometres."""

    code: Code
    user_ids: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()
    kilometres: int | None = None


class Entry(msgspec.Struct, frozen=True, rename="camel"):
    """A night of a feed, and why it is there."""

    event_id: str
    reasons: tuple[Reason, ...]


class Muted(msgspec.Struct, frozen=True, rename="camel"):
    """Organizations and tags that somebody wants to see nothing of."""

    organizations: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()

    def hides(self, event: Event) -> bool:
        """Tell whether an event is by one of them, or has one of the tags."""
        made_by = {event.creator_id, *event.collaborator_ids}
        return not (
            made_by.isdisjoint(self.organizations) and set(event.tags).isdisjoint(self.tags)
        )


class Taste(msgspec.Struct, frozen=True, kw_only=True):
    """What a feed goes by.

    Args:
        followed: organizations and people.
        tags: how often each was liked or named as an interest.
        going: per event, who of the followed goes there and does not hide it.
        popular: events with many votes of this week.
        here: where the user is, if that was said.
        muted: what is left out.
    """

    followed: frozenset[str] = frozenset()
    tags: Mapping[str, int] = {}
    going: Mapping[str, Sequence[str]] = {}
    popular: frozenset[str] = frozenset()
    here: Position | None = None
    muted: Muted = Muted()


def ranked(events: Iterable[Event], taste: Taste, now: datetime) -> list[Entry]:
    """Return what is to come, the best reasons and the nearest dates first.

    The order does not depend on the one in which the events come.
    """
    found = {}
    for event in events:
        if event.date is not None and is_coming(event, now) and not taste.muted.hides(event):
            why = reasons(event, taste)
            place = -_score(why, event.date - naive(now)), event.date, event.id
            found[event.id] = place, Entry(event.id, why)
    return [entry for _, entry in sorted(found.values(), key=itemgetter(0))]


def is_coming(event: Event, now: datetime) -> bool:
    """Tell whether everybody can still go to an event."""
    return event.date is not None and event.status_at(now) is Status.PUBLISHED


def reasons(event: Event, taste: Taste) -> tuple[Reason, ...]:
    """Return the strongest reasons to show an event, at most three."""
    found = (
        _followed(event, taste),
        _friends(event, taste),
        _liked(event, taste),
        _near(event.location, taste.here),
        Reason(code=Code.POPULAR) if event.id in taste.popular else None,
    )
    return tuple(reason for reason in found if reason is not None)[:MAX_REASONS]


def _followed(event: Event, taste: Taste) -> Reason | None:
    makers = dict.fromkeys((event.creator_id, *event.collaborator_ids))
    ids = tuple(one for one in makers if one in taste.followed)[:MAX_NAMED]
    return Reason(code=Code.FOLLOWED_ORGANIZATION, user_ids=ids) if ids else None


def _friends(event: Event, taste: Taste) -> Reason | None:
    ids = tuple(taste.going.get(event.id, ()))[:MAX_NAMED]
    return Reason(code=Code.FRIENDS_GOING, user_ids=ids) if ids else None


def _liked(event: Event, taste: Taste) -> Reason | None:
    liked = [tag for tag in event.tags if taste.tags.get(tag, 0) > 0]
    liked.sort(key=lambda tag: (-taste.tags[tag], tag))
    return Reason(code=Code.LIKED_TAGS, tags=tuple(liked[:MAX_NAMED])) if liked else None


def _near(place: Location | None, here: Position | None) -> Reason | None:
    if here is None or place is None or place.lat is None or place.lon is None:
        return None
    far = metres(here, (place.lat, place.lon))
    return Reason(code=Code.NEAR, kilometres=round(far / 1000)) if far <= NEARBY_METRES else None


def _score(found: Sequence[Reason], ahead: timedelta) -> float:
    return (1.0 + sum(WEIGHTS[reason.code] for reason in found)) / (1.0 + ahead / HALVED_AFTER)
