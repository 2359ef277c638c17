"""Tracks event attendance. A confirmed order makes its buyer a participant."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

import msgspec

from services.contracts.messages import AttendanceCreated
from services.interactions import domain
from services.interactions.application.ports import (
    Attendance,
    Follows,
    Privacy,
    PurchaseTimes,
    Reviews,
)
from services.interactions.application.transactions import Transactions
from services.interactions.application.user_lists import LONG_LIST, UserPage, is_self, load_users
from services.interactions.application.visibility import Visibility
from services.interactions.domain import Event, NewEntry, User
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import parse_instant
from services.kit.storage.ports import Outbox, Replica

# How many of a user's attended events are checked against filters.
MAX_CHECKED = Window(5_000, 0)
# How many of the visitor's follows are read, to list followed participants first.
MAX_FOLLOWED = Window(1_000, 0)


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
    visibility: Visibility
    attendance: Attendance
    follows: Follows
    reviews: Reviews
    purchase_times: PurchaseTimes
    privacy: Privacy
    outbox: Outbox
    transactions: Transactions

    async def record_orders(self, event_id: str, buyers: Mapping[str, datetime]) -> None:
        """Record buyers as participants, except those whose later refund was already processed.

        Repeated calls and a participant's further orders have no effect.

        Args:
            event_id: the event that the orders are for.
            buyers: the time of each buyer's latest order, by user ID.
        """
        await self.transactions.grouped(lambda: self._add_participants(event_id, buyers))

    async def _add_participants(self, event_id: str, buyers: Mapping[str, datetime]) -> None:
        deleted_ids = await self.users.deleted(event_id, *buyers)
        buyers = {user_id: at for user_id, at in buyers.items() if user_id not in deleted_ids}
        if event_id in deleted_ids or not buyers:
            return
        holder_ids = await self.purchase_times.record(event_id, buyers, refund=False)
        if not holder_ids:
            return
        await self.privacy.lock(holder_ids)
        users = dict.fromkeys(holder_ids, User()) | dict(await self.users.get_many(holder_ids))
        entries = [
            NewEntry(user_id, buyers[user_id], user.hides_attendance, user.shows_future_attendance)
            for user_id, user in users.items()
        ]
        added, revision = await self.attendance.add_missing(event_id, entries)
        public_ids = [entry.user_id for entry in added if entry.opted_in and not entry.hidden]
        if public_ids and revision is not None:
            await self._announce(event_id, {key: users[key] for key in public_ids}, revision)

    async def _announce(self, event_id: str, users: Mapping[str, User], revision: int) -> None:
        """Publish `AttendanceCreated` for each user if the event is upcoming and listed."""
        event = await self.events.get(event_id)
        if event is None or event.status != "PUBLISHED" or event.is_unlisted:
            return
        messages = [
            AttendanceCreated(
                event_id=event_id,
                event_name=event.name or "",
                user_id=user_id,
                user_name=user.name,
                user_avatar=user.avatar,
            )
            for user_id, user in users.items()
        ]
        await self.outbox.append(*messages, key=event_id, version=revision)

    async def record_refund(self, event_id: str, user_id: str, at: str) -> None:
        """Remove a refunded buyer's attendance, unless a later order was already processed.

        A refund after the event's start leaves the attendance, so the buyer can still write a
        review.
        """
        if await self.users.deleted(event_id, user_id):
            return
        event = await self.events.get(event_id)
        if event is not None and event.had_started_by(parse_instant(at)):
            return  # An organizer must not be able to prevent a review with a refund.
        await self._remove(event_id, user_id, at)

    async def record_loss(self, event_id: str, user_id: str, at: str, *, is_transfer: bool) -> None:
        """Remove the attendance of a user whose last ticket was transferred or revoked.

        Unlike a refund, a transfer also counts after the event's start. Otherwise, passing one
        ticket around would give several users the right to review the event.
        """

        async def work() -> None:
            if not is_transfer:
                await self.record_refund(event_id, user_id, at)
            elif not await self.users.deleted(event_id, user_id):
                await self._remove(event_id, user_id, at)

        await self.transactions.grouped(work)

    async def _remove(self, event_id: str, user_id: str, at: str) -> None:
        times = {user_id: parse_instant(at)}
        if not await self.purchase_times.record(event_id, times, refund=True):
            await self.attendance.remove(event_id, user_id)

    async def list_for_event(
        self, visitor: Identity | None, event_id: str, window: Window
    ) -> UserPage:
        """Return a page of an event's participants, starting with users the visitor follows.

        Participants hidden by their privacy settings are counted but not listed.

        Raises:
            NotFoundError: the event is unknown, a draft or hidden.
        """
        event = await self.visibility.require_event(visitor, event_id)
        friends: set[str] = set()
        if visitor is not None and visitor.user_id is not None:
            entries = await self.follows.list_entries(visitor.user_id, MAX_FOLLOWED)
            friends = {entry.target for entry in entries}
        needs_opt_in = event.status != domain.COMPLETED
        excluded = self.visibility.hidden_from(visitor).user_ids
        ids = await self.attendance.users(
            event_id, window, first=friends, needs_opt_in=needs_opt_in, exclude=excluded
        )
        hidden = await self.attendance.count_hidden(
            event_id, needs_opt_in=needs_opt_in, exclude=excluded
        )
        total = max(event.participants - await self.attendance.count_among(event_id, excluded), 0)
        page = UserPage(await load_users(self.users, ids, friends), total, hidden)
        return page.without(lambda user: not user.shows_attendance_at(event))

    async def has_many(self, user_id: str) -> bool:
        """Return whether a user attends so many events that listing them is expensive."""
        return bool(await self.attendance.list_entries(user_id, LONG_LIST))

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
        user = await self.visibility.require_user(visitor, user_id)
        if filters.organization_id in self.visibility.hidden_from(visitor).user_ids:
            return [], 0, 0
        excluded = await self.visibility.hidden_event_ids(visitor, self.attendance, user_id)
        if user.hides_attendance and not is_self(visitor, user_id):
            total = await self.attendance.count(user_id, exclude=excluded)
            return [], total, total
        sees_all = is_self(visitor, user_id)
        if filters == NO_FILTER and sees_all:
            entries = await self.attendance.list_entries(
                user_id, window, oldest=oldest, exclude=excluded
            )
            total = await self.attendance.count(user_id, exclude=excluded)
            participations = await self._participations(
                visitor, user_id, [entry.target for entry in entries]
            )
            return participations, total, 0
        entries = await self.attendance.list_entries(user_id, MAX_CHECKED, oldest=oldest)
        event_ids = [entry.target for entry in entries if entry.target not in excluded]
        participations = await self._participations(visitor, user_id, event_ids)
        events = await self.events.get_many(event_ids)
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

    async def _participations(
        self, visitor: Identity | None, user_id: str, event_ids: Sequence[str]
    ) -> list[Participation]:
        reviewed = await self.reviews.reviewed_event_ids(event_ids, user_id)
        hidden = self.visibility.hidden_from(visitor)
        reviewed = {event_id for event_id in reviewed if not hidden.hides_review(event_id, user_id)}
        return [Participation(event_id, event_id in reviewed) for event_id in event_ids]

    async def participation_status(
        self, visitor: Identity | None, user_id: str, event_id: str
    ) -> tuple[bool, bool]:
        """Return whether a user has a ticket for an event, and whether they reviewed it.

        Both are False if the attendance is hidden from the visitor. A review outlives a refund.

        Raises:
            NotFoundError: the user or event is unknown.
        """
        user = await self.visibility.require_user(visitor, user_id)
        event = await self.visibility.require_event(visitor, event_id)
        if not user.shows_attendance_at(event) and not is_self(visitor, user_id):
            return False, False
        has_ticket = await self.attendance.exists(event_id, user_id)
        (participation,) = await self._participations(visitor, user_id, [event_id])
        return has_ticket, participation.reviewed
