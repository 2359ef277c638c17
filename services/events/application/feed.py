"""A user's personalized feed of upcoming events, each with the reasons for recommending it.

The feed is ranked once and stored, so pagination is stable. Each page read filters out events that
are no longer published, and users who were deleted, are blocked or hide their attendance.
"""

import asyncio
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts.distance import Position
from services.contracts.errors import InvalidError, NotFoundError
from services.events.application.models import Privacy, Profile, Relation, RelationKind
from services.events.application.ports import Cursors, EventRepository, Feeds, UserRelations
from services.events.domain import event as domain
from services.events.domain.event import TAG_BY_NAME, Event
from services.events.domain.feed import (
    Entry,
    FeedSignals,
    Muted,
    Reason,
    ReasonCode,
    is_published,
    ranked,
)
from services.events.domain.search.criteria import Criteria
from services.events.domain.visibility import Visibility
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.models import Change
from services.kit.storage.ports import Replica, Restrictions

MAX_ENTRIES: Final = 300
MAX_MUTED: Final = 500
MAX_NEAR: Final = Window(80, 0)
FRESH_FOR: Final = timedelta(minutes=1)
# A tag listed as an interest in the user's profile counts as this many likes.
INTEREST_WEIGHT: Final = 3


class Item(msgspec.Struct, frozen=True):
    """An event in a feed page, with the reasons for recommending it."""

    event: Event
    reasons: Sequence[Reason]


class FeedPage(msgspec.Struct, frozen=True):
    """A feed page, the profiles of the users it mentions, and the cursor of the next page."""

    items: Sequence[Item]
    profiles: Mapping[str, Profile]
    cursor: str | None


@dataclass(frozen=True, kw_only=True)
class FeedUseCases:
    """Serves feeds and records the follows, blocks, likes and orders that they are ranked by."""

    events: EventRepository
    feeds: Feeds
    relations: UserRelations
    profiles: Replica[Profile]
    privacy: Replica[Privacy]
    cursors: Cursors
    restrictions: Restrictions
    expensive_reads: Bulkhead = field(default_factory=lambda: Bulkhead("feeds", 2))
    clock: Clock = utc_now

    @property
    def _visibility(self) -> Visibility:
        return Visibility(self.restrictions.active)

    async def page(
        self,
        caller: Identity,
        limit: int,
        *,
        origin: Position | None,
        cursor: str | None,
        city: str | None = None,
    ) -> FeedPage:
        """Return a page of the caller's feed, optionally for one city, given by its folded name.

        Raises:
            ForbiddenError: the caller is a service.
            NotFoundError: the caller's account was deleted.
            InvalidError: the cursor belongs to another feed or to an expired feed.
            TooManyRequestsError: the feed must be built, which was not admitted in time.
        """
        user_id = caller.as_user()
        scope = repr((user_id, origin, city)).encode()
        muted = await self._muted(user_id)
        if cursor:
            position = self.cursors.decode(scope, cursor)
            feed_id, start = msgspec.json.decode(position, type=tuple[str, int])
            entries = await self.feeds.entries(feed_id, start, limit + 1)
        else:
            # Read the version first, so that an invalidation during the build is not lost.
            version = await self.feeds.version(user_id)
            # A feed is also rebuilt when a moderation measure starts or ends.
            version += self._visibility.checksum
            fresh = await self.feeds.latest(
                user_id, origin, self.clock() - FRESH_FOR, limit + 1, city=city, version=version
            )
            feed_id, entries = fresh or await self._build_feed(
                user_id, origin, city, muted, limit + 1, version=version
            )
            start = 0
        if entries is None:
            await self._check_not_deleted(user_id)
            message = "cursor: expired; omit it to start from the first page"
            raise InvalidError(message, field="cursor")
        items, next_offset = await self._read(feed_id, entries, start, limit, muted)
        profiles, items = await self._resolve_users(items, muted)
        position = msgspec.json.encode((feed_id, next_offset))
        return FeedPage(
            items, profiles, self.cursors.encode(scope, position) if next_offset else None
        )

    async def _check_not_deleted(self, user_id: str) -> None:
        """Raise `NotFoundError` if the account was deleted. Its token may still be valid."""
        if await self.profiles.is_deleted(user_id):
            raise NotFoundError("no such user")

    async def _read(
        self, feed_id: str, entries: Sequence[Entry], start: int, limit: int, muted: Muted
    ) -> tuple[list[Item], int]:
        """Return one page of feed items and the offset of the next page (0 on the last page).

        Args:
            feed_id: the ID of the stored feed.
            entries: up to `limit + 1` entries, already loaded from offset `start`.
            start: the offset of the page in the feed.
            limit: the page size.
            muted: the user's current mutes, which may be newer than the feed.
        """
        items: list[Item] = []
        while entries:
            events = await self.events.get_many([entry.event_id for entry in entries])
            for offset, entry in enumerate(entries, start):
                event = events.get(entry.event_id)
                if event is None or not is_published(event, self.clock()) or muted.hides(event):
                    continue
                if self._visibility.is_hidden(event):
                    continue
                if len(items) == limit:
                    return items, offset
                items.append(Item(self._visibility.redact(event), entry.reasons_for(event)))
            start += len(entries)
            has_more = len(entries) > limit
            entries = await self.feeds.entries(feed_id, start, limit + 1) or () if has_more else ()
        return items, 0

    async def _resolve_users(
        self, items: Sequence[Item], muted: Muted
    ) -> tuple[Mapping[str, Profile], list[Item]]:
        """Load the profiles that feed reasons mention, and drop users who must not be shown."""
        reasons = [reason for item in items for reason in item.reasons]
        mentioned_ids = {user_id for reason in reasons for user_id in reason.user_ids}.difference(
            muted.organizations
        )
        going = {
            user_id
            for reason in reasons
            if reason.code is ReasonCode.FRIENDS_GOING
            for user_id in reason.user_ids
        }
        profiles, hidden_ids = await asyncio.gather(
            self.profiles.get_many(self._visibility.visible_users(sorted(mentioned_ids))),
            self._users_hiding_attendance(sorted(going)),
        )
        shown = [
            Item(
                item.event,
                [
                    visible
                    for reason in item.reasons
                    if (visible := _visible(reason, profiles, hidden_ids))
                ],
            )
            for item in items
        ]
        return profiles, shown

    async def _users_hiding_attendance(self, user_ids: Sequence[str]) -> Collection[str]:
        """Return the users who have not opted in to showing which events they will attend."""
        settings = await self.privacy.get_many(user_ids)
        return set(user_ids) - {
            user_id
            for user_id, privacy in settings.items()
            if privacy.shows_future_attendance and not privacy.hides_attendance
        }

    async def _build_feed(
        self,
        user_id: str,
        origin: Position | None,
        city: str | None,
        muted: Muted,
        limit: int,
        *,
        version: int,
    ) -> tuple[str, Sequence[Entry]]:
        """Rank and store a new feed. Return its ID and its first `limit` entries."""
        await self._check_not_deleted(user_id)
        async with self.expensive_reads.slot(("feed", origin is None), user_id):
            now = self.clock()
            signals = await self._load_signals(user_id, origin, city, muted)
            events, popular = await self.feeds.candidates(signals, now)
            if origin is not None:
                criteria = Criteria(
                    near=origin, cities=(city,) if city else (), visibility=signals.visibility
                )
                near = await self.events.search(criteria, MAX_NEAR, now)
                events = [*events, *near.items]
        entries = ranked(events, replace(signals, popular=popular), now)[:MAX_ENTRIES]
        feed_id = await self.feeds.store(user_id, origin, now, entries, city=city, version=version)
        return feed_id, entries[:limit]

    async def _load_signals(
        self, user_id: str, origin: Position | None, city: str | None, muted: Muted
    ) -> FeedSignals:
        profile, followed, liked, artist_ids = await asyncio.gather(
            self.profiles.get(user_id),
            self.relations.followed(user_id),
            self.relations.liked_tags(user_id),
            self.feeds.followed_artist_ids(user_id),
        )
        followed = self._visibility.visible_users(followed)
        interests = domain.tags(list(profile.interests)) if profile else ()
        tags = Counter(liked) + Counter(dict.fromkeys(interests, INTEREST_WEIGHT))
        going = await self.relations.attendees_by_event(followed, self.clock())
        hidden_ids = await self._users_hiding_attendance(
            sorted({friend for friends in going.values() for friend in friends})
        )
        return FeedSignals(
            followed=frozenset(followed),
            artists=frozenset(artist_ids) - self.restrictions.active.hidden_events,
            tags=tags,
            going={
                event_id: [friend for friend in friends if friend not in hidden_ids]
                for event_id, friends in going.items()
            },
            origin=origin,
            city=city,
            muted=muted,
            visibility=self._visibility,
        )

    async def _muted(self, user_id: str) -> Muted:
        """Return a user's mutes, extended by the users blocked in either direction."""
        muted, blocked_ids = await asyncio.gather(
            self.relations.muted(user_id), self.relations.blocked_ids(user_id)
        )
        return replace(muted, organizations=(*muted.organizations, *blocked_ids))

    async def record_user_relation(self, relation: Relation, version: int) -> None:
        """Store a follow or block, unless a newer version is already stored."""
        users = [relation.user_id, relation.target]
        if await self.profiles.deleted(*users):
            return
        await self.relations.put(relation, version)
        await self.feeds.invalidate(
            *users if relation.kind is RelationKind.BLOCK else [relation.user_id]
        )

    async def record_event_relations(
        self, relations: Sequence[tuple[Relation, int]]
    ) -> Sequence[Change[Relation]]:
        """Store changes of likes or attendance, and invalidate the feeds of the affected users.

        Args:
            relations: (relation, version) pairs. Outdated versions, deleted users and unknown
                events are skipped.

        Returns:
            The (before, after) state of each changed relation.
        """
        deleted_ids = await self.profiles.deleted(*{relation.user_id for relation, _ in relations})
        events = await self.events.get_many(list({relation.target for relation, _ in relations}))
        changes = await self.relations.replace_many(
            [
                (_with_event_details(relation, events[relation.target]), version)
                for relation, version in relations
                if relation.user_id not in deleted_ids and relation.target in events
            ]
        )
        await self.feeds.invalidate(*{after.user_id for _, after in changes})
        return changes

    async def update_attendance_end(self, event_id: str) -> None:
        """Set the expiry of an event's attendance records to the event's current end time.

        One call updates only as many records as the transaction's write budget allows.
        """
        event = await self.events.get(event_id)
        if event is not None:
            await self.relations.set_attendance_end(event_id, event.ends_at)

    async def invalidate(self, user_id: str) -> None:
        """Mark a user's feeds as stale, so the next first-page request rebuilds them."""
        await self.feeds.invalidate(user_id)

    async def erase_event(self, event_id: str) -> None:
        """Delete a deleted event's likes and attendance records, up to the write budget."""
        await self.relations.erase(event_id)

    async def muted(self, caller: Identity) -> Muted:
        """Return the organizations and tags that the caller has muted.

        Raises:
            ForbiddenError: the caller is a service.
        """
        muted = await self.relations.muted(caller.as_user())
        return replace(muted, organizations=self._visibility.visible_users(muted.organizations))

    async def mute(
        self, caller: Identity, organizations: Sequence[str], tags: Sequence[str]
    ) -> Muted:
        """Replace the organizations and tags that are excluded from the caller's feed.

        Raises:
            ForbiddenError: the caller is a service.
            NotFoundError: the caller's account was deleted.
            InvalidError: a list is too long, or contains an unknown user or tag.
        """
        user_id = caller.as_user()
        await self._check_not_deleted(user_id)
        for name, values in (("organizations", organizations), ("tags", tags)):
            if len(values) > MAX_MUTED:
                raise InvalidError(f"{name}: at most {MAX_MUTED}", field=name)
        profiles = await self.profiles.get_many(self._visibility.visible_users(organizations))
        for muted_id in organizations:
            if muted_id not in profiles:
                raise InvalidError(
                    f"organizations: no user {muted_id[:100]}", field="organizations"
                )
        for tag in tags:
            if tag.casefold() not in TAG_BY_NAME:
                raise InvalidError(f"tags: there is no tag {tag[:100]}", field="tags")
        muted = Muted(tuple(profiles), domain.tags(list(tags)))
        stored = await self.relations.muted(user_id)
        muted_ids = self._visibility.merge_hidden(stored.organizations, muted.organizations)
        await self.relations.mute(user_id, replace(muted, organizations=muted_ids))
        await self.feeds.invalidate(user_id)
        return muted


def _with_event_details(relation: Relation, event: Event) -> Relation:
    """Add an event's tags to a like or attendance. An attendance expires when the event ends."""
    until = event.ends_at if relation.kind is RelationKind.ATTENDANCE else relation.until
    return replace(relation, tags=event.tags, until=until)


def _visible(
    reason: Reason, profiles: Mapping[str, Profile], hidden_ids: Collection[str]
) -> Reason | None:
    """Remove deleted and hidden users from a feed reason. Return None if all are removed."""
    if not reason.user_ids:
        return reason
    hidden = hidden_ids if reason.code is ReasonCode.FRIENDS_GOING else ()
    ids = tuple(
        user_id for user_id in reason.user_ids if user_id in profiles and user_id not in hidden
    )
    return replace(reason, user_ids=ids) if ids else None
