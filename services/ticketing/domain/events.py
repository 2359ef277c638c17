"""What the sale knows of an event, and who may do what about it."""

from collections.abc import Collection
from datetime import datetime, timedelta

import msgspec

from services.contracts import nights
from services.contracts.errors import ForbiddenError
from services.contracts.messages import NOBODY, EventCreated, EventDetails, EventStatus

# For so long the door admits to one without an end of its own, which may go on past its morning.
MAX_DURATION = timedelta(days=1)
# How long before the start of an event its tickets can be checked in.
ADMISSION_LEAD = timedelta(hours=12)


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A copy of an event; what a message does not tell has its default.

    ``date`` and ``end_date`` are UTC without saying so, ``time_zone`` is that of the place,
    ``night_of`` the day there on which the night began. ``refunded_at`` is no copy: it is when
    its organization first had all tickets paid back. ``buyer_limit`` is also set here: it is the
    organizer's limit on tickets per buyer.
    """

    creator_id: str = ""
    collaborator_ids: tuple[str, ...] | None = None
    status: EventStatus = "DRAFT"
    title: str | None = None
    date: str | None = None
    end_date: str | None = None
    time_zone: str | None = None
    location_name: str | None = None
    location_address: str | None = None
    night_of: str | None = None
    refunded_at: datetime | None = None
    buyer_limit: int | None = None

    @property
    def is_on_sale(self) -> bool:
        """Whether tickets can be bought."""
        return self.status == "PUBLISHED"

    @property
    def is_over(self) -> bool:
        """Whether nothing is sold for it ever again: it is cancelled or completed."""
        return self.status in {"CANCELLED", "COMPLETED"}

    def is_on_sale_at(self, now: datetime) -> bool:
        """Tell whether tickets can be bought, though the message that ends the sale may be late."""
        return self.is_on_sale and self.creator_id != NOBODY and not self.has_completed(now)

    def has_completed(self, now: datetime) -> bool:
        """Return whether the end date has passed, or the start if the event has no end date."""
        if self.is_over:
            return self.status == "COMPLETED"
        return self.has_ended(now) if self.end_date else self.has_begun(now)

    def is_too_early_to_admit(self, now: datetime) -> bool:
        """Return whether the start is more than `ADMISSION_LEAD` away."""
        start = begins(self)
        return start is not None and start - now.replace(tzinfo=None) > ADMISSION_LEAD

    def is_hidden_from(self, user_id: str | None) -> bool:
        """Return whether the event is a draft that must look like an unknown event to a user."""
        return self.status == "DRAFT" and not self.is_made_by(user_id)

    def without(self, user_ids: Collection[str]) -> "Event":
        """Return it without these users among those who make it."""
        helpers = self.collaborator_ids
        return msgspec.structs.replace(
            self,
            creator_id=NOBODY if self.creator_id in user_ids else self.creator_id,
            collaborator_ids=helpers and tuple(one for one in helpers if one not in user_ids),
        )

    def has_begun(self, now: datetime) -> bool:
        """Tell whether it took place, or does now."""
        if self.status == "CANCELLED":
            return False
        start = begins(self)
        return self.status == "COMPLETED" or (
            start is not None and start <= now.replace(tzinfo=None)
        )

    def has_ended(self, now: datetime) -> bool:
        """Tell whether its end has passed; without one, whether it began a day ago."""
        start = begins(self)
        if start is None:
            return False
        end = datetime.fromisoformat(self.end_date) if self.end_date else start + MAX_DURATION
        return end <= now.replace(tzinfo=None)

    def honours(self, ordered_at: datetime, now: datetime) -> bool:
        """Tell whether money that comes now still buys the tickets of an order."""
        is_called_off = self.refunded_at is not None and ordered_at <= self.refunded_at
        start = begins(self)
        end = datetime.fromisoformat(self.end_date) if self.end_date else None
        is_past = start and nights.end_of(start, end, self.time_zone) <= now.replace(tzinfo=None)
        return self.status != "CANCELLED" and not is_called_off and not is_past

    def check_visible(self, visitor_id: str | None) -> None:
        """Check that somebody may see what is sold: anybody, while it is.

        Raises:
            ForbiddenError: only those who make the event may.
        """
        if not self.is_on_sale and not self.is_made_by(visitor_id):
            raise ForbiddenError("eventId: is not public")

    def check_seller(self, user_id: str | None) -> None:
        """Check that somebody may change what is sold.

        Raises:
            ForbiddenError: only who created the event may.
        """
        if not user_id or user_id != self.creator_id:
            raise ForbiddenError("eventId: is not yours")

    def check_door(self, user_id: str | None) -> None:
        """Check that somebody may let people in.

        Raises:
            ForbiddenError: only who created the event and those who collaborate may.
        """
        if not self.is_made_by(user_id):
            raise ForbiddenError("eventId: is not yours")

    def is_made_by(self, user_id: str | None) -> bool:
        """Tell whether somebody created the event or collaborates on it."""
        return bool(user_id) and user_id in {self.creator_id, *(self.collaborator_ids or ())}


class User(msgspec.Struct, frozen=True, kw_only=True):
    """What the sale knows of a user."""

    language: str = "en"
    name: str = ""
    username: str = ""


def of(details: EventDetails) -> Event:
    """Return what is kept of an event that others tell of."""
    return Event(
        creator_id=details.creator_id if isinstance(details, EventCreated) else "",
        collaborator_ids=tuple(details.collaborator_ids or ()),
        status=details.status,
        title=details.name,
        date=details.date,
        # Not the default, which would leave what was taken back in the copy.
        end_date=details.end_date or "",
        time_zone=details.time_zone or "",
        location_name=details.location_name or "",
        location_address=details.location_address or "",
        night_of=details.night_of,
    )


def begins(event: Event) -> datetime | None:
    """Return when an event begins, in UTC without saying so."""
    return None if event.date is None else datetime.fromisoformat(event.date)
