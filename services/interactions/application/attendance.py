"""Tracks event attendance. A confirmed order makes its buyer a participant."""

from collections.abc import Sequence
from dataclasses import dataclass

import msgspec

from services.contracts.messages import AttendanceCreated
from services.interactions import domain
from services.interactions.application.ports import (
    Attendance,
    Follows,
    PurchaseTimes,
    Reviews,
)
from services.interactions.application.user_lists import UserPage, is_self, load_users, require_user
from services.interactions.domain import Event, User
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import parse_instant
from services.kit.storage.ports import Outbox, Replica

# How many of the visitor's follows are read, to list followed participants first.
MAX_FOLLOWED = Window(1_000, 0)
# How many of a user's attended events a filtered list examines.
MAX_FILTERED = Window(5_000, 0)


class Participation(msgspec.Struct, frozen=True):
    """An event that a user has a ticket for, and whether the user reviewed it."""

    event_id: str
    reviewed: bool


class ParticipationFilter(msgspec.Struct, frozen=True, kw_only=True):
    """Filter for the events a user attends. A field that is None matches every event."""

    organization_id: str | None = None
    reviewed: bool | None = None
    status: str | None = None
    title: str | None = None

    def matches(self, participation: Participation, event: Event) -> bool:
        """Return whether an attended event passes the filter."""
        return (
            (self.organization_id is None or self.organization_id in event.organizations)
            and (self.reviewed is None or participation.reviewed is self.reviewed)
            and (self.status is None or event.status == self.status)
            and (self.title is None or domain.contains(event.name, self.title))
        )


NO_FILTER = ParticipationFilter()


@dataclass(frozen=True, kw_only=True)
class AttendanceUseCases:
    """Records attendance from orders and refunds, and lists it subject to privacy settings."""

    events: Replica[Event]
    users: Replica[User]
    attendance: Attendance
    follows: Follows
    reviews: Reviews
    purchase_times: PurchaseTimes
    outbox: Outbox

    async def record_order(self, event_id: str, user_id: str, at: str) -> None:
        """Record a buyer as a participant, unless a later refund was already processed.

        If the event is upcoming and listed, and the buyer shows future attendance, publish
        `AttendanceCreated`. Further orders for the same event have no effect.
        """
        when = parse_instant(at)
        if (
            await self._is_deleted(event_id, user_id)
            or not await self.purchase_times.record(event_id, user_id, when, refund=False)
            or await self.attendance.exists(event_id, user_id)
        ):
            return
        # Write to the user's document, so that a concurrent privacy change conflicts and retries.
        await self.follows.touch(user_id)
        user = await self.users.get(user_id)
        hidden = user is not None and user.hides_attendance
        opted_in = user is not None and user.shows_future_attendance
        revision = await self.attendance.add(
            event_id, user_id, when, hidden=hidden, create_target=True, opted_in=opted_in
        )
        event = await self.events.get(event_id)
        if user is None or hidden or not opted_in or revision is None:
            return
        if event is None or event.status != "PUBLISHED" or event.is_unlisted:
            return
        message = AttendanceCreated(
            event_id=event_id,
            event_name=event.name or "",
            user_id=user_id,
            user_name=user.name,
            user_avatar=user.avatar,
        )
        await self.outbox.append(message, key=event_id, version=revision)

    async def record_refund(self, event_id: str, user_id: str, at: str) -> None:
        """Remove a refunded buyer's attendance, unless a later order was already processed.

        A refund after the event's start leaves the attendance, so the buyer can still write a
        review.
        """
        if await self._is_deleted(event_id, user_id):
            return
        event = await self.events.get(event_id)
        if event is not None and event.had_started_by(parse_instant(at)):
            return  # An organizer must not be able to prevent a review with a refund.
        if not await self.purchase_times.record(event_id, user_id, parse_instant(at), refund=True):
            await self.attendance.remove(event_id, user_id)

    async def _is_deleted(self, event_id: str, user_id: str) -> bool:
        return await self.events.is_deleted(event_id) or await self.users.is_deleted(user_id)

    async def list_for_event(
        self, visitor: Identity | None, event_id: str, window: Window
    ) -> UserPage:
        """Return a page of an event's participants, starting with users the visitor follows.

        Participants hidden by their privacy settings are counted but not listed.

        Raises:
            NotFoundError: the event is unknown or a draft.
        """
        event = domain.check_visible(await self.events.get(event_id))
        friends: set[str] = set()
        if visitor is not None and visitor.user_id is not None:
            entries = await self.follows.list_entries(visitor.user_id, MAX_FOLLOWED)
            friends = {entry.target for entry in entries}
        needs_opt_in = event.status != domain.COMPLETED
        ids = await self.attendance.users(
            event_id, window, first=friends, needs_opt_in=needs_opt_in
        )
        hidden = await self.attendance.count_hidden(event_id, needs_opt_in=needs_opt_in)
        page = UserPage(await load_users(self.users, ids, friends), event.participants, hidden)
        return page.without(lambda user: not user.shows_attendance_at(event))

    async def list_for_user(
        self,
        visitor: Identity | None,
        user_id: str,
        window: Window,
        filters: ParticipationFilter = NO_FILTER,
        *,
        oldest: bool = False,
    ) -> tuple[Sequence[Participation], int, int]:
        """Return a page of the events a user attends, the total count and the hidden count.

        Other visitors see neither unlisted events nor those that the privacy settings conceal. The
        newest purchase comes first, unless `oldest` is set.

        Raises:
            NotFoundError: the user is unknown.
        """
        user = await require_user(self.users, user_id)
        if user.hides_attendance and not is_self(visitor, user_id):
            total = await self.attendance.count(user_id)
            return [], total, total
        sees_all = is_self(visitor, user_id)
        if filters == NO_FILTER and sees_all:
            entries = await self.attendance.list_entries(user_id, window, oldest=oldest)
            total = await self.attendance.count(user_id)
            participations = await self._participations(
                user_id, [entry.target for entry in entries]
            )
            return participations, total, 0
        entries = await self.attendance.list_entries(user_id, MAX_FILTERED, oldest=oldest)
        participations = await self._participations(user_id, [entry.target for entry in entries])
        events = await self.events.get_many(
            [participation.event_id for participation in participations]
        )
        matching = [
            item
            for item in participations
            if item.event_id in events and filters.matches(item, events[item.event_id])
        ]
        visible = [
            participation
            for participation in matching
            if sees_all or user.lists_attendance_at(events[participation.event_id])
        ]
        # With a filter, even the number of hidden events would reveal where the user is going.
        hidden = len(participations) - len(visible) if filters == NO_FILTER else 0
        return visible[window.offset : window.offset + window.limit], len(visible) + hidden, hidden

    async def _participations(self, user_id: str, event_ids: Sequence[str]) -> list[Participation]:
        reviewed = await self.reviews.reviewed_event_ids(event_ids, user_id)
        return [Participation(event_id, event_id in reviewed) for event_id in event_ids]

    async def participation_status(
        self, visitor: Identity | None, user_id: str, event_id: str
    ) -> tuple[bool, bool]:
        """Return whether a user has a ticket for an event, and whether they reviewed it.

        Both are False if the attendance is hidden from the visitor. A review outlives a refund.

        Raises:
            NotFoundError: the user or event is unknown.
        """
        user = await require_user(self.users, user_id)
        event = domain.check_visible(await self.events.get(event_id))
        if not user.shows_attendance_at(event) and not is_self(visitor, user_id):
            return False, False
        has_ticket = await self.attendance.exists(event_id, user_id)
        return has_ticket, bool(await self.reviews.reviewed_event_ids([event_id], user_id))
