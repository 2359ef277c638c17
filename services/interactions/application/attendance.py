"""Who was at an event: a paid order makes a participant."""

from collections.abc import Sequence

import msgspec

from services.contracts.messages import AttendanceCreated
from services.interactions import domain
from services.interactions.application.people import People, is_self, known, named
from services.interactions.application.ports import Ports
from services.interactions.domain import Event
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import parse_instant

# Whom somebody follows, to find friends among the participants; and nights, to filter them.
MAX_FOLLOWED = Window(1_000, 0)
MAX_NIGHTS = Window(5_000, 0)


class Night(msgspec.Struct, frozen=True):
    """An event that somebody was at, and whether they reviewed it."""

    event_id: str
    reviewed: bool


class NightFilter(msgspec.Struct, frozen=True, kw_only=True):
    """Which of somebody's nights are asked for; ``None`` for all."""

    organization_id: str | None = None
    reviewed: bool | None = None
    status: str | None = None
    title: str | None = None

    def fits(self, night: Night, event: Event) -> bool:
        """Tell whether a night is asked for."""
        return (
            (self.organization_id is None or self.organization_id in event.organizations)
            and (self.reviewed is None or night.reviewed is self.reviewed)
            and (self.status is None or event.status == self.status)
            and (self.title is None or domain.contains(event.name, self.title))
        )


EVERY_NIGHT = NightFilter()


class AttendanceUseCases(Ports):
    """The use cases, on ports."""

    async def confirmed(self, event_id: str, user_id: str, at: str) -> None:
        """Note that somebody has a ticket, unless a later refund has overtaken this.

        Their second ticket changes nothing.
        """
        when = parse_instant(at)
        if (
            await self._is_gone(event_id, user_id)
            or not await self.purchase_times.note(event_id, user_id, when, refund=False)
            or await self.attendance.exists(event_id, user_id)
        ):
            return
        # Written, not only read: whoever hides their nights just now would miss this one.
        await self.follows.touch(user_id)
        user = await self.users.get(user_id)
        hidden = user is not None and user.hides_attendance
        opted_in = user is not None and user.shows_future_attendance
        revision = await self.attendance.add(
            event_id, user_id, when, hidden=hidden, early=True, opted_in=opted_in
        )
        event = await self.events.get(event_id)
        if user is None or hidden or not opted_in or revision is None:
            return
        if event is None or event.status != "PUBLISHED":  # others can still go there, too
            return
        message = AttendanceCreated(
            event_id=event_id,
            event_name=event.name or "",
            user_id=user_id,
            user_name=user.name,
            user_avatar=user.avatar,
        )
        await self.outbox.append(message, key=event_id, version=revision)

    async def refunded(self, event_id: str, user_id: str, at: str) -> None:
        """Note that somebody has no ticket any more, unless a later order has overtaken this."""
        if await self._is_gone(event_id, user_id):
            return
        event = await self.events.get(event_id)
        if event is not None and event.had_started_by(parse_instant(at)):
            return  # An organizer must not be able to prevent a review with a refund.
        if not await self.purchase_times.note(event_id, user_id, parse_instant(at), refund=True):
            await self.attendance.remove(event_id, user_id)

    async def _is_gone(self, event_id: str, user_id: str) -> bool:
        return await self.events.is_deleted(event_id) or await self.users.is_deleted(user_id)

    async def of_event(self, visitor: Identity | None, event_id: str, asked: Window) -> People:
        """Return who was or will be at an event, those whom the visitor follows first.

        Raises:
            NotFoundError: no such event.
        """
        event = domain.check_visible(await self.events.get(event_id))
        friends: set[str] = set()
        if visitor is not None and visitor.user_id is not None:
            ties = await self.follows.ties(visitor.user_id, MAX_FOLLOWED)
            friends = {tie.target for tie in ties}
        needs_opt_in = event.status != domain.COMPLETED
        ids = await self.attendance.users(event_id, asked, first=friends, needs_opt_in=needs_opt_in)
        hidden = await self.attendance.hidden(event_id, needs_opt_in=needs_opt_in)
        people = People(await named(self.users, ids, friends), event.participants, hidden)
        return people.without(lambda user: not user.shows_attendance_at(event))

    async def of_user(
        self,
        visitor: Identity | None,
        user_id: str,
        asked: Window,
        wanted: NightFilter = EVERY_NIGHT,
        *,
        oldest: bool = False,
    ) -> tuple[Sequence[Night], int, int]:
        """Return the nights of somebody, how many there are, and how many of them are hidden.

        Raises:
            NotFoundError: not known (yet).
        """
        user = await known(self.users, user_id)
        if user.hides_attendance and not is_self(visitor, user_id):
            total = await self.attendance.count(user_id)
            return [], total, total
        sees_all = is_self(visitor, user_id) or user.shows_future_attendance
        if wanted == EVERY_NIGHT and sees_all:
            ties = await self.attendance.ties(user_id, asked, oldest=oldest)
            total = await self.attendance.count(user_id)
            nights = await self._nights(user_id, [tie.target for tie in ties])
            return nights, total, 0
        ties = await self.attendance.ties(user_id, MAX_NIGHTS, oldest=oldest)
        nights = await self._nights(user_id, [tie.target for tie in ties])
        events = await self.events.get_many([night.event_id for night in nights])
        found = [n for n in nights if n.event_id in events and wanted.fits(n, events[n.event_id])]
        visible = [
            night for night in found if sees_all or user.shows_attendance_at(events[night.event_id])
        ]
        # With a filter, even the number of hidden events would reveal where the user is going.
        hidden = len(nights) - len(visible) if wanted == EVERY_NIGHT else 0
        return visible[asked.offset : asked.offset + asked.limit], len(visible) + hidden, hidden

    async def _nights(self, user_id: str, event_ids: Sequence[str]) -> list[Night]:
        reviewed = await self.reviews.reviewed(event_ids, user_id)
        return [Night(one, one in reviewed) for one in event_ids]

    async def took_part(
        self, visitor: Identity | None, user_id: str, event_id: str
    ) -> tuple[bool, bool]:
        """Tell whether somebody has a ticket, and has reviewed, as far as the visitor may know.

        A review stays when its ticket is paid back.

        Raises:
            NotFoundError: user or event are not known (yet).
        """
        user = await known(self.users, user_id)
        event = domain.check_visible(await self.events.get(event_id))
        if not user.shows_attendance_at(event) and not is_self(visitor, user_id):
            return False, False
        has_ticket = await self.attendance.exists(event_id, user_id)
        return has_ticket, bool(await self.reviews.reviewed([event_id], user_id))
