"""A user's feed: nights to come, the likeliest to please first, each with its reasons.

The order is made once and stored, so that all pages are of one feed whatever changes meanwhile.
What is cancelled or begins, and who leaves, hides or blocks, is left out when a page is read.
"""

import asyncio
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from datetime import timedelta
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts.errors import InvalidError, NotFoundError
from services.events.application.ports import FeedPorts, Profile, Tie, TieKind
from services.events.domain import event as domain
from services.events.domain.distance import Position
from services.events.domain.event import TAG_BY_NAME, Event
from services.events.domain.feed import Code, Entry, Muted, Reason, Taste, is_coming, ranked
from services.events.domain.search.criteria import Criteria
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Change

MAX_ENTRIES: Final = 300
MAX_MUTED: Final = 500
MAX_NEAR: Final = Window(80, 0)
FRESH_FOR: Final = timedelta(minutes=1)
# An interest that was named counts like so many likes.
INTEREST: Final = 3


class Item(msgspec.Struct, frozen=True):
    """A night of a page, and why it is there."""

    event: Event
    reasons: Sequence[Reason]


class FeedPage(msgspec.Struct, frozen=True):
    """A page of a feed, the profiles that its reasons name, and where the next page starts."""

    items: Sequence[Item]
    profiles: Mapping[str, Profile]
    cursor: str | None


class FeedUseCases(FeedPorts):
    """The use cases, on ports."""

    async def page(
        self, caller: Identity, limit: int, *, here: Position | None, cursor: str | None
    ) -> FeedPage:
        """Return a page of the caller's feed.

        Raises:
            ForbiddenError: a service.
            NotFoundError: who has left.
            InvalidError: a cursor of another feed, or of one that is no longer kept.
        """
        user_id = caller.as_user()
        scope = repr((user_id, here)).encode()
        muted = await self._muted(user_id)
        if cursor:
            position = self.cursors.open(scope, cursor)
            feed_id, start = msgspec.json.decode(position, type=tuple[str, int])
            entries = await self.feeds.entries(feed_id, start, limit + 1)
        else:
            fresh = await self.feeds.latest(user_id, here, self.clock() - FRESH_FOR, limit + 1)
            feed_id, entries = fresh or await self._make(user_id, here, muted, limit + 1)
            start = 0
        if entries is None:
            await self._check_present(user_id)
            words = "cursor: its feed is no longer kept; leave it out to start anew"
            raise InvalidError(words, field="cursor")
        items, onward = await self._read(feed_id, entries, start, limit, muted)
        profiles, items = await self._named(items, muted)
        position = msgspec.json.encode((feed_id, onward))
        return FeedPage(items, profiles, self.cursors.seal(scope, position) if onward else None)

    async def _check_present(self, user_id: str) -> None:
        """Check that a caller's account is there: a token may outlive it, a feed does not."""
        if await self.profiles.is_deleted(user_id):
            raise NotFoundError("no such user")

    async def _read(
        self, feed_id: str, entries: Sequence[Entry], start: int, limit: int, muted: Muted
    ) -> tuple[list[Item], int]:
        """Return items from a place in a feed, and the place of the next one, 0 without any.

        Args:
            feed_id: the feed's.
            entries: what it has there, and one more than asked for as long as there are so many.
            start: the place.
            limit: how many items at most.
            muted: what is left out by now, whatever was at the time of the feed.
        """
        found: list[Item] = []
        while entries:
            events = await self.events.get_many([entry.event_id for entry in entries])
            for place, entry in enumerate(entries, start):
                event = events.get(entry.event_id)
                if event is None or not is_coming(event, self.clock()) or muted.hides(event):
                    continue
                if len(found) == limit:
                    return found, place
                found.append(Item(event, entry.reasons))
            start += len(entries)
            left = len(entries) > limit
            entries = await self.feeds.entries(feed_id, start, limit + 1) or () if left else ()
        return found, 0

    async def _named(
        self, items: Sequence[Item], muted: Muted
    ) -> tuple[Mapping[str, Profile], list[Item]]:
        """Return the profiles that reasons name, and the items without who is not to be named."""
        reasons = [why for item in items for why in item.reasons]
        named = {one for why in reasons for one in why.user_ids}.difference(muted.organizations)
        going = {one for why in reasons if why.code is Code.FRIENDS_GOING for one in why.user_ids}
        profiles, hiding = await asyncio.gather(
            self.profiles.get_many(sorted(named)), self._hiding(sorted(going))
        )
        shown = [
            Item(
                item.event,
                [kept for why in item.reasons if (kept := _visible(why, profiles, hiding))],
            )
            for item in items
        ]
        return profiles, shown

    async def _hiding(self, user_ids: Sequence[str]) -> Collection[str]:
        """Return the users who have not opted in to showing which events they will attend."""
        settings = await self.privacy.get_many(user_ids)
        return set(user_ids) - {
            user_id
            for user_id, privacy in settings.items()
            if privacy.shows_future_attendance and not privacy.hides_attendance
        }

    async def _make(
        self, user_id: str, here: Position | None, muted: Muted, limit: int
    ) -> tuple[str, Sequence[Entry]]:
        """Make and store a feed; return its id and its first `limit` entries."""
        await self._check_present(user_id)
        now = self.clock()
        taste = await self._taste(user_id, here, muted)
        events, popular = await self.feeds.candidates(taste, now)
        if here is not None:
            near = await self.events.search(Criteria(near=here), MAX_NEAR, now)
            events = [*events, *near.items]
        entries = ranked(events, replace(taste, popular=popular), now)[:MAX_ENTRIES]
        return await self.feeds.store(user_id, here, now, entries), entries[:limit]

    async def _taste(self, user_id: str, here: Position | None, muted: Muted) -> Taste:
        profile, followed, liked = await asyncio.gather(
            self.profiles.get(user_id),
            self.tastes.followed(user_id),
            self.tastes.liked_tags(user_id),
        )
        interests = domain.tags(list(profile.interests)) if profile else ()
        tags = Counter(liked) + Counter(dict.fromkeys(interests, INTEREST))
        going = await self.tastes.going(followed, self.clock())
        hiding = await self._hiding(sorted({one for friends in going.values() for one in friends}))
        return Taste(
            followed=frozenset(followed),
            tags=tags,
            going={key: [one for one in ids if one not in hiding] for key, ids in going.items()},
            here=here,
            muted=muted,
        )

    async def _muted(self, user_id: str) -> Muted:
        """Return what somebody muted, with whom they block or are blocked by."""
        muted, apart = await asyncio.gather(self.tastes.muted(user_id), self.tastes.apart(user_id))
        return replace(muted, organizations=(*muted.organizations, *apart))

    async def keep(self, tie: Tie, version: int) -> None:
        """Store what was told of a user and an event, or of two users; newer versions stay.

        Somebody goes to an event until it ends. Likes are for `keep_likes`.
        """
        between_users = tie.kind in {TieKind.FOLLOW, TieKind.BLOCK}
        users = [tie.user_id, tie.target] if between_users else [tie.user_id]
        if await self.profiles.deleted(*users):
            return
        if not between_users:
            event = await self.events.get(tie.target)
            if event is None:
                return
            tie = replace(tie, tags=event.tags, until=event.ends_at)
        await self.tastes.put(tie, version)
        await self.feeds.outdate(*users if tie.kind is TieKind.BLOCK else [tie.user_id])

    async def keep_likes(self, likes: Sequence[tuple[Tie, int]]) -> Sequence[Change[Tie]]:
        """Store likes, each with its version and its event's tags; return what that changed."""
        gone = await self.profiles.deleted(*{like.user_id for like, _ in likes})
        events = await self.events.get_many(list({like.target for like, _ in likes}))
        changes = await self.tastes.replace_many(
            [
                (replace(like, tags=events[like.target].tags), version)
                for like, version in likes
                if like.user_id not in gone and like.target in events
            ]
        )
        await self.feeds.outdate(*{after.user_id for _, after in changes})
        return changes

    async def moved(self, event_id: str) -> None:
        """Have whoever goes to an event go there until it ends by now: it may be another day."""
        event = await self.events.get(event_id)
        if event is not None:
            await self.tastes.end(event_id, event.ends_at)

    async def renew(self) -> None:
        """Have everybody's next first page know of all that is published by now."""
        await self.feeds.outdate_all(self.clock())

    async def forget(self, event_id: str) -> None:
        """Delete what ties users to an event that is gone."""
        await self.tastes.forget(event_id)

    async def muted(self, caller: Identity) -> Muted:
        """Return what the caller's feed leaves out.

        Raises:
            ForbiddenError: a service.
        """
        return await self.tastes.muted(caller.as_user())

    async def mute(
        self, caller: Identity, organizations: Sequence[str], tags: Sequence[str]
    ) -> Muted:
        """Leave these, and nothing else, out of the caller's feed.

        Raises:
            ForbiddenError: a service.
            NotFoundError: who has left.
            InvalidError: too many, an unknown user or an unknown tag.
        """
        user_id = caller.as_user()
        await self._check_present(user_id)
        for field, values in (("organizations", organizations), ("tags", tags)):
            if len(values) > MAX_MUTED:
                raise InvalidError(f"{field}: at most {MAX_MUTED}", field=field)
        known = await self.profiles.get_many(organizations)
        for one in organizations:
            if one not in known:
                raise InvalidError(f"organizations: no user {one[:100]}", field="organizations")
        for one in tags:
            if one.casefold() not in TAG_BY_NAME:
                raise InvalidError(f"tags: there is no tag {one[:100]}", field="tags")
        muted = Muted(tuple(known), domain.tags(list(tags)))
        await self.tastes.mute(user_id, muted)
        await self.feeds.outdate(user_id)
        return muted


def _visible(
    reason: Reason, profiles: Mapping[str, Profile], hiding: Collection[str]
) -> Reason | None:
    """Return a reason without who has left or hides; ``None`` if it was about nobody else."""
    if not reason.user_ids:
        return reason
    hidden = hiding if reason.code is Code.FRIENDS_GOING else ()
    ids = tuple(one for one in reason.user_ids if one in profiles and one not in hidden)
    return replace(reason, user_ids=ids) if ids else None
