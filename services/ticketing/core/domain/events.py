"""Ticketing's view of events and users, and the permission checks on events."""

from collections.abc import Collection
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import msgspec

from services.contracts import moves, nights
from services.contracts.errors import ConflictError, ForbiddenError
from services.contracts.messages import (
    DELETED_USER_ID,
    EventCreated,
    EventDetails,
    EventStatus,
    Inviter,
    Site,
)
from services.contracts.moderation import ActiveRestrictions
from services.ticketing.core.domain.questions import Question
from services.ticketing.core.domain.refund_policies import RefundPolicy

# For check-in, an event without an end date is assumed to last this long.
MAX_DURATION = timedelta(days=1)
# How long before the start of an event its door opens: by default, and at most.
ADMISSION_LEAD = timedelta(hours=12)
MAX_ADMISSION_LEAD = timedelta(hours=24)

# The slowest delayed payment method, SEPA Direct Debit, can take 14 business days to settle.
DELAYED_PAYMENT_LEAD = timedelta(days=21)


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The local copy of an event. Fields that no message has provided have their default.

    Args:
        inviters: who invited the collaborators. Release 0.2.0 did not record them.
        date: the start, as an ISO 8601 time in UTC without an offset.
        end_date: the end, in the same format.
        time_zone: the time zone of the venue.
        site: the map pin and the country of the venue.
        baseline: what the next change is compared with. Ticketing owns this field.
        series_id: the series that the event is a night of. It is never cleared.
        night_of: the local date of the evening that the event belongs to.
        poster: the public URL of the uploaded flyer.
        is_unlisted: whether the event must be left out of public lists.
        last_entry: when the door closes, as "HH:MM" at the venue. It is empty if there is none.
        minimum_age: the minimum age in years. It is 0 if there is none.
        refunded_at: when the organizer first refunded all tickets. Ticketing owns this field.
        buyer_limit: the organizer's limit on tickets per buyer. Ticketing owns this field.
        refund_policy: the policy for new orders. Ticketing owns this field.
        moved_at: when the event last moved to another date or venue. Ticketing owns this field.
        restricted_at: when an entry rule last became stricter.
        stays_hidden: whether the creator was hidden when its account was deleted. Ticketing owns
            this field. A synthetic `hide` restriction would overwrite the event's payout hold.
        capacity: the limit on tickets across all ticket types. Ticketing owns this field.
        blocks_transfers: whether the organizer switched transfers off. Ticketing owns this field.
        blocks_resale: whether the organizer switched resale off. Ticketing owns this field.
        questions: what the checkout asks. Ticketing owns this field.
    """

    creator_id: str = ""
    collaborator_ids: tuple[str, ...] | None = None
    inviters: tuple[Inviter, ...] | None = None
    status: EventStatus = "DRAFT"
    title: str | None = None
    date: str | None = None
    end_date: str | None = None
    time_zone: str | None = None
    location_name: str | None = None
    location_address: str | None = None
    site: Site | None = None
    baseline: moves.Baseline | None = None
    series_id: str | None = None
    night_of: str | None = None
    poster: str | None = None
    is_unlisted: bool | None = None
    last_entry: str | None = None
    minimum_age: int | None = None
    refunded_at: datetime | None = None
    buyer_limit: int | None = None
    refund_policy: RefundPolicy = ()
    moved_at: datetime | None = None
    restricted_at: datetime | None = None
    stays_hidden: bool = False
    capacity: int | None = None
    blocks_transfers: bool = False
    blocks_resale: bool = False
    questions: tuple[Question, ...] = ()

    @property
    def is_on_sale(self) -> bool:
        """Whether tickets can be bought."""
        return self.status == "PUBLISHED"

    @property
    def withdrawable_since(self) -> datetime | None:
        """The time of the latest change that lets earlier buyers withdraw."""
        return max(filter(None, (self.moved_at, self.restricted_at)), default=None)

    @property
    def is_over(self) -> bool:
        """Whether the event is cancelled or completed, which ends its sale permanently."""
        return self.status in {"CANCELLED", "COMPLETED"}

    def is_on_sale_at(self, now: datetime) -> bool:
        """Return whether tickets can be bought, using the dates in case the status is stale."""
        last_entry = last_entry_time(self)
        is_closed = self.has_completed(now) or (last_entry is not None and last_entry <= now)
        return self.is_on_sale and self.creator_id != DELETED_USER_ID and not is_closed

    def has_completed(self, now: datetime) -> bool:
        """Return whether the end date has passed, or the start if the event has no end date."""
        if self.is_over:
            return self.status == "COMPLETED"
        return self.has_ended(now) if self.end_date else self.has_begun(now)

    def is_hidden_from(self, user_id: str | None) -> bool:
        """Return whether the event is a draft that must look like an unknown event to a user."""
        return self.status == "DRAFT" and not self.is_organizer(user_id)

    def without(self, user_ids: Collection[str]) -> "Event":
        """Return a copy of the event with these users removed as creator or collaborators."""
        collaborator_ids = self.collaborator_ids
        return msgspec.structs.replace(
            self,
            creator_id=DELETED_USER_ID if self.creator_id in user_ids else self.creator_id,
            collaborator_ids=collaborator_ids
            and tuple(user_id for user_id in collaborator_ids if user_id not in user_ids),
        )

    def has_begun(self, now: datetime) -> bool:
        """Return whether the event has started. A cancelled event never counts as started."""
        if self.status == "CANCELLED":
            return False
        start = start_time(self)
        return self.status == "COMPLETED" or (
            start is not None and start <= now.replace(tzinfo=None)
        )

    def has_ended(self, now: datetime) -> bool:
        """Return whether the event has ended, assuming one day if it has no end date."""
        start = start_time(self)
        if start is None:
            return False
        end = datetime.fromisoformat(self.end_date) if self.end_date else start + MAX_DURATION
        return end <= now.replace(tzinfo=None)

    def accepts_payment(self, ordered_at: datetime, now: datetime) -> bool:
        """Return whether a payment that arrives now can still confirm an order for this event."""
        is_refunded = self.refunded_at is not None and ordered_at <= self.refunded_at
        start = start_time(self)
        end = datetime.fromisoformat(self.end_date) if self.end_date else None
        is_past = start and nights.end_of(start, end, self.time_zone) <= now.replace(tzinfo=None)
        return self.status != "CANCELLED" and not is_refunded and not is_past

    def allows_delayed_payment(self, now: datetime) -> bool:
        """Return whether a delayed payment, such as a bank debit, can settle before the start."""
        start = start_time(self)
        return start is None or start - now.replace(tzinfo=None) >= DELAYED_PAYMENT_LEAD

    def check_visible(self, visitor_id: str | None) -> None:
        """Check that a visitor may see the event's ticket types.

        Raises:
            ForbiddenError: the event is not on sale, and the visitor is not one of its organizers.
        """
        if not self.is_on_sale and not self.is_organizer(visitor_id):
            raise ForbiddenError("eventId: is not public")

    def check_seller(self, user_id: str | None) -> None:
        """Check that a user may manage the event's ticket sales.

        Raises:
            ForbiddenError: the user did not create the event.
        """
        if not user_id or user_id != self.creator_id:
            raise ForbiddenError("eventId: you do not have permission for this event")

    def inviter_of(self, collaborator_id: str | None) -> str | None:
        """Return the ID of the user who invited a collaborator, or None if it is unknown."""
        user_ids = {inviter.collaborator_id: inviter.user_id for inviter in self.inviters or ()}
        return user_ids.get(collaborator_id or "")

    def allows_door_access(self, user_id: str | None, restrictions: ActiveRestrictions) -> bool:
        """Return whether a user is the creator, or a collaborator who is not hidden.

        A hidden creator has access because sold tickets stay valid. A hidden collaborator has none,
        because the creator can neither see nor remove that collaborator.
        """
        is_hidden_collaborator = user_id != self.creator_id and user_id in restrictions.hidden_users
        return self.is_organizer(user_id) and not is_hidden_collaborator

    def is_organizer(self, user_id: str | None) -> bool:
        """Return whether a user is the event's creator or a collaborator."""
        return bool(user_id) and user_id in {self.creator_id, *(self.collaborator_ids or ())}


class User(msgspec.Struct, frozen=True, kw_only=True):
    """The local copy of a user's profile. `mailbox_key` is a hash of the email address."""

    language: str = "en"
    name: str = ""
    username: str = ""
    mailbox_key: str = ""


def is_visible(
    event_id: str, event: Event, user_id: str | None, restrictions: ActiveRestrictions
) -> bool:
    """Return whether a user may know of an event. Only organizers see a draft or hidden event."""
    if event.stays_hidden or restrictions.hides_event(event_id, event.creator_id):
        return event.is_organizer(user_id)
    return not event.is_hidden_from(user_id)


def check_sales_allowed(event_id: str, event: Event, restrictions: ActiveRestrictions) -> None:
    """Raise `ConflictError` (code ``sales-stopped``) if no more tickets may be issued."""
    if restrictions.stops_sales(event_id, event.creator_id):
        raise ConflictError("ticket sales for this event are stopped", code="sales-stopped")


def from_message(details: EventDetails) -> Event:
    """Build the local copy of an event from an `event.created` or `event.updated` message."""
    restricted_at = details.restricted_at
    return Event(
        creator_id=details.creator_id if isinstance(details, EventCreated) else "",
        collaborator_ids=tuple(details.collaborator_ids or ()),
        inviters=None if details.inviters is None else tuple(details.inviters),
        status=details.status,
        title=details.name,
        date=details.date,
        # An empty string clears a removed field. None would leave the old value in the local copy.
        end_date=details.end_date or "",
        time_zone=details.time_zone or "",
        location_name=details.location_name or "",
        location_address=details.location_address or "",
        site=details.site,
        series_id=details.series_id or None,
        night_of=details.night_of,
        is_unlisted=details.unlisted,
        poster=details.poster or "",
        last_entry=details.last_entry or "",
        minimum_age=details.minimum_age or 0,
        restricted_at=datetime.fromisoformat(restricted_at) if restricted_at else None,
    )


def start_time(event: Event) -> datetime | None:
    """Return the start of an event as a naive UTC datetime."""
    return None if event.date is None else datetime.fromisoformat(event.date)


def last_entry_time(event: Event) -> datetime | None:
    """Return the instant of an event's last entry, or None if there is none during the event.

    The last entry is a time of day. In an event of several days, it applies to the last day.
    """
    start = start_time(event)
    if start is None or not event.last_entry:
        return None
    end = datetime.fromisoformat(event.end_date) if event.end_date else start + MAX_DURATION
    instant = nights.last_occurrence(event.last_entry, start, end, event.time_zone)
    return instant and instant.replace(tzinfo=UTC)


def end_time(event: Event) -> datetime | None:
    """Return the end of an event as an aware datetime, by default the morning after its start."""
    start = start_time(event)
    if start is None:
        return None
    end = datetime.fromisoformat(event.end_date) if event.end_date else None
    return nights.end_of(start, end, event.time_zone).replace(tzinfo=UTC)


def venue_zone(event: Event | None) -> ZoneInfo:
    """Return the time zone of an event's venue, or UTC if it is unknown."""
    return ZoneInfo(event.time_zone if event and event.time_zone else "UTC")
