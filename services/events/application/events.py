"""Creating, reading, changing and deleting events, and their posters."""

import dataclasses
import hashlib
import secrets
import uuid
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property, partial

import msgspec
from msgspec.structs import replace

from services.contracts import idempotency
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    KeyReusedError,
    NotFoundError,
    UnavailableError,
)
from services.contracts.messages import (
    CollaboratorInvited,
    EventCreated,
    Message,
)
from services.contracts.roles import ORGANIZATION
from services.contracts.security import OBJECTION_GRACE, REFUND_OBJECTION_PERIOD, NoticeKind
from services.events.application import outgoing_messages
from services.events.application.artists import ArtistLinks
from services.events.application.cancellation import EventCanceller
from services.events.application.co_hosts import CoHosts
from services.events.application.models import KeyedRequest, Profile
from services.events.application.night_edits import NightEdits
from services.events.application.ports import EventRepository, Orders, PosterAccess, UserRelations
from services.events.domain import rescheduling, series, slugs, times
from services.events.domain.event import Event, EventValues, Status, first_popularity, with_slug
from services.events.domain.lineup import with_kept_links
from services.events.domain.publication import Field
from services.events.domain.visibility import Visibility
from services.kit import audit
from services.kit.http.paging import Page
from services.kit.identity.verifier import Identity
from services.kit.pictures import OwnedPicture, Pictures
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import (
    GroupTransaction,
    Intents,
    Outbox,
    Replica,
    Restrictions,
    Transaction,
)

POSTER_INTENT = "poster"
MAX_LISTED = 1_000
ENDED = frozenset({Status.CANCELLED, Status.COMPLETED})
# The audit log's actions, by the new status of an event and by the outcome of a deletion.
STATUS_ACTIONS = {Status.PUBLISHED: "event.publish", Status.CANCELLED: "event.cancel"}
DELETION_ACTIONS = {
    "cancelled": "event.cancel",
    "archived": "event.archive",
    "deleted": "event.delete",
    "scheduled": "event.schedule-cancellation",
}


class Created(msgspec.Struct, frozen=True):
    """The ID of a new event, and an error message if its poster could not be stored."""

    id: str
    poster_error: str | None = None


@dataclass(frozen=True, kw_only=True)
class EventUseCases:
    """Creates, reads, updates and deletes events and their posters.

    Attributes:
        group_commit: inserts the new events of concurrent requests in one transaction.
    """

    events: EventRepository
    profiles: Replica[Profile]
    posters: Pictures
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    group_commit: GroupTransaction
    orders: Orders
    poster_access: PosterAccess
    relations: UserRelations
    canceller: EventCanceller
    co_hosts: CoHosts
    night_edits: NightEdits
    artist_links: ArtistLinks
    restrictions: Restrictions
    clock: Clock = utc_now
    # Listing all events needs no login and takes up to 60 MB per request.
    expensive_reads: Bulkhead = field(default_factory=lambda: Bulkhead("lists", 2))

    @cached_property
    def poster(self) -> OwnedPicture[Event]:
        """The helper that keeps each event's poster URL consistent with the stored image."""
        return OwnedPicture(
            POSTER_INTENT,
            self.posters,
            intents=self.intents,
            transaction=self.transaction,
            find=self.events.get,
            address_of=lambda event: event.poster,
            save=self._save_poster,
        )

    def _visibility(self, viewer: Identity | None = None) -> Visibility:
        return Visibility(self.restrictions.active, viewer.user_id if viewer else None)

    async def create(
        self,
        caller: Identity,
        creator_id: str,
        values: EventValues,
        poster: bytes | None,
        key: str | None = None,
    ) -> Created:
        """Create an event with its poster and publish `event.created`.

        A retry with the same idempotency `key` returns the same event. The poster is uploaded
        first. If the process crashes before the event is committed, a background job deletes the
        orphaned poster. If the media service is down, the event is created without a poster.

        Raises:
            ForbiddenError: `creator_id` is not the caller's ID, or the account was deleted.
            InvalidError: the caller is not an organization, the event or poster is invalid, or a
                collaborator cannot be invited.
            KeyReusedError: the idempotency key was used with a different request body.
        """
        _check_creation(caller, creator_id, values, poster)
        request = None if key is None else _keyed_request(creator_id, key, values, poster)
        if existing := await self._find_by_request(request):
            return _created(existing, poster)
        values = await self.artist_links.resolve(values)
        event = self._build_event(creator_id, await self._get_creator(creator_id), values)
        event = event.with_inviter(caller.acting_user(), event.invited_ids)
        poster_error = None
        await self.check_invitees(creator_id, event.invited_ids)
        if poster:
            try:
                await self._restrict_draft_poster(event)
                event = replace(
                    event, poster=await self.poster.upload_for_new_owner(event.id, poster)
                )
            except UnavailableError as error:
                poster_error = error.message
        stored = await self._insert(caller, event, request)
        return _created(stored, poster, poster_error)

    async def _find_by_request(self, request: KeyedRequest | None) -> Event | None:
        if request is None or (stored := await self.events.by_request_key(request.key)) is None:
            return None
        event, fingerprint = stored
        if fingerprint != request.fingerprint:
            message = f"{idempotency.HEADER}: already used for another event"
            raise KeyReusedError(message, field=idempotency.HEADER)
        return event

    async def _get_creator(self, creator_id: str) -> Profile | None:
        """Return the creator's profile, or None if it is not replicated yet."""
        creator = await self.profiles.get(creator_id)
        if creator is None and await self.profiles.is_deleted(creator_id):
            raise ForbiddenError("creatorId: this account was deleted")
        return creator

    def _build_event(self, creator_id: str, creator: Profile | None, values: EventValues) -> Event:
        now = self.clock()
        event = Event(
            id=str(uuid.uuid4()),
            creator_id=creator_id,
            status=Status.DRAFT,
            created_at=now,
            title=values.title,
            description=values.description,
            tags=values.tags,
            location=values.location,
            date=values.date,
            end_date=values.end_date,
            time_zone=values.time_zone or values.place_zone,
            lineup=with_kept_links(values.lineup or ()),
            minimum_age=values.minimum_age,
            last_entry=values.last_entry,
            dress_code=values.dress_code,
            accessibility=values.accessibility,
            is_unlisted=bool(values.is_unlisted),
            creator_name=creator.name if creator else None,
            preview_token=secrets.token_urlsafe(16) if values.status is Status.DRAFT else "",
        ).with_collaborators(values.collaborator_ids or ())
        times.check_end(event.date, event.end_date)
        return with_slug(event.with_status(values.status, now))

    async def _restrict_draft_poster(self, event: Event) -> None:
        if event.status is Status.DRAFT and event.preview_token:
            await self.poster_access.restrict(event.id, event.preview_token)

    async def check_invitees(self, creator_id: str, invitee_ids: Sequence[str]) -> None:
        """Raise `InvalidError` unless the creator may invite all these users as co-hosts."""
        if not invitee_ids:
            return
        profiles = await self.profiles.get_many(self._visibility().visible_users(invitee_ids))
        allowed = {user_id for user_id, user in profiles.items() if user.role == ORGANIZATION}
        # A block causes the same error as an unknown ID, so that the error does not reveal it.
        allowed -= set(await self.relations.blocked_ids(creator_id))
        if rejected := [user_id for user_id in invitee_ids if user_id not in allowed]:
            message = (
                f"collaboratorIds: not organizations you can invite: {', '.join(rejected[:5])}"
            )
            raise InvalidError(message, field="collaboratorIds")

    async def _invitations(self, event: Event, invitee_ids: Sequence[str]) -> list[Message]:
        if self._visibility().is_hidden(event):
            return []
        creator = await self.profiles.get(event.creator_id) if invitee_ids else None
        return [
            CollaboratorInvited(
                event_id=event.id,
                event_name=event.title or "",
                creator_id=event.creator_id,
                creator_name=creator.name if creator else "",
                invitee_id=invitee_id,
            )
            for invitee_id in invitee_ids
        ]

    async def _insert(self, caller: Identity, event: Event, request: KeyedRequest | None) -> Event:
        async def work() -> Event:
            # If two requests race with one idempotency key, the loser retries and returns here.
            if existing := await self._find_by_request(request):
                return existing
            await self.events.insert(event, first_popularity(event.created_at), request)
            outgoing = [
                outgoing_messages.created(event),
                *outgoing_messages.status_changed(None, event),
                *await self._invitations(event, event.invited_ids),
            ]
            await self.outbox.append(
                *outgoing,
                key=event.id,
                version=event.version,
                subjects=outgoing_messages.subjects(event),
            )
            await audit.record_team_action(self.outbox, caller, "event.create", event.id)
            await self.co_hosts.record_invitations(caller, event, event.invited_ids, self.clock())
            if event.poster is not None:
                await self.poster.finish(event.id)
            return event

        return await self.group_commit(work)

    async def _save_poster(self, event: Event, poster: str | None) -> None:
        """Save an event's poster URL and publish `event.updated`, in the caller's transaction."""
        changed = event.next(poster=poster)
        await self.events.save(changed)
        outgoing = outgoing_messages.updated(changed)
        await self.outbox.append(
            outgoing,
            key=event.id,
            version=changed.version,
            subjects=outgoing_messages.subjects(event),
        )

    async def get(self, visitor: Identity | None, id_or_slug: str) -> Event:
        """Return an event with its current status. Buyers get a reduced copy of a hidden event.

        Raises:
            NotFoundError: the event does not exist, is hidden from the visitor, or is a draft that
                the visitor cannot edit.
            ForbiddenError: the visitor is a team member who is limited to other events.
        """
        code = slugs.code_of(id_or_slug)
        event = await (self.events.by_slug_code(code) if code else self.events.get(id_or_slug))
        event = event and await self._redacted(visitor, event)
        if event is None or not event.is_visible_to(visitor.user_id if visitor else None):
            raise NotFoundError("no such event")
        if visitor is not None:
            visitor.check_event(event.id)
        return event.with_current_status(self.clock())

    async def _redacted(self, visitor: Identity | None, event: Event) -> Event | None:
        visibility = self._visibility(visitor)
        if visibility.allows(event):
            return visibility.redact(event)
        # A team member is never the buyer (ADR 74).
        buyer_id = visitor.user_id if visitor and visitor.actor_id is None else None
        if buyer_id and await self.relations.has_ordered(buyer_id, event.id):
            return visibility.redact_for_buyer(event)
        return None

    async def details(self, event_id: str) -> EventCreated:
        """Return an event for another service, in the format of the `event.created` message.

        Raises:
            NotFoundError: the event does not exist.
        """
        event = await self.events.get(event_id)
        if event is None:
            raise NotFoundError("no such event")
        return outgoing_messages.created(event)

    async def list_published(self, client_address: str = "") -> Page[Event]:
        """Return up to 1,000 published events, newest first.

        Raises:
            TooManyRequestsError: the read was not admitted in time.
        """
        async with self.expensive_reads.slot("list", client_address):
            visibility = self._visibility()
            page = await self.events.list_published(MAX_LISTED, visibility)
            now = self.clock()
        events = [visibility.redact(event).with_current_status(now) for event in page.items]
        return Page(events, page.window, page.has_more)

    async def update(
        self, caller: Identity, event_id: str, values: EventValues, *, may_delay: bool = True
    ) -> None:
        """Update an event and publish `event.updated`.

        Without step-up, the cancellation of an event with orders is delayed, and so are its new
        invitations (ADR 98).

        Raises:
            ForbiddenError: the event does not exist, the caller may not make this change, or the
                change needs step-up and `may_delay` is false.
            InvalidError: the change violates a business rule.
            ConflictError: the event is hidden, and its title or location would change, or its
                series has another night on the new date.
            UnavailableError: the change depends on the event's orders, and ticketing is down.
        """
        current = await self._get_editable(caller, event_id)
        await self.co_hosts.check_not_paused(caller, current)
        values = await self.artist_links.resolve(values, current.lineup)
        preview = self.edited(caller, current, values)
        is_restricted = rescheduling.find_violation(current, preview, self.clock()) is not None
        is_known_unsold = is_restricted and not await self._has_orders(current)
        causes_refunds = values.status is Status.CANCELLED and await self._may_have_orders(current)
        held_until = await self._invitation_hold(caller, current, preview)
        if (causes_refunds or held_until) and not may_delay:
            caller.check_step_up()
        if rescheduling.may_allow_withdrawal(current, preview) and await self._has_orders(current):
            await self.orders.finalize_upgrade()

        async def work() -> None:
            old = await self._get_editable(caller, event_id)
            event = self.edited(caller, old, values)
            if causes_refunds and old.status is Status.PUBLISHED:
                if not await self._admit_cancellation(caller, old, values.description):
                    scheduled = DELETION_ACTIONS["scheduled"]
                    await audit.record_team_action(self.outbox, caller, scheduled, event.id)
                    return
                event = replace(event, pending_cancellation=None)
            action = "event.update" if event.status is old.status else STATUS_ACTIONS[event.status]
            await audit.record_team_action(
                self.outbox, caller, action, event.id, owner_id=event.creator_id
            )
            if event == old.next():
                return  # Nothing changed, so do not notify followers or bump the version.
            violation = rescheduling.find_violation(old, event, self.clock())
            if violation and not is_known_unsold:
                raise violation
            event = replace(event, invitations_held_until=held_until or old.invitations_held_until)
            event = series.track_edit(old, event)
            if event.occurrence is not None:
                event = await self.night_edits.track(old, event)
            await self.save_edit(caller, old, event)

        await self.transaction(work)
        if current.status is Status.DRAFT and values.status is Status.PUBLISHED:
            # Do not wait for media to handle `event.published`: the poster must be visible now.
            with suppress(UnavailableError):
                await self.poster_access.make_public(event_id)

    async def save_edit(self, caller: Identity, old: Event, event: Event) -> None:
        """Save the result of `edited` and publish its messages, in the caller's transaction."""
        if event.date != old.date or event.status is Status.CANCELLED:
            await self.canceller.revoke_publication(old)
        invitee_ids = [key for key in event.invited_ids if key not in old.invited_ids]
        await self.check_invitees(event.creator_id, invitee_ids)
        event = event.with_inviter(caller.acting_user(), invitee_ids)
        await self.co_hosts.record_invitations(caller, event, invitee_ids, self.clock())
        for co_host_id in old.co_host_ids:
            if co_host_id not in event.co_host_ids:
                await self.co_hosts.record_removal(caller, old, co_host_id)
        await self.events.save(event)
        outgoing = [
            outgoing_messages.updated(event),
            *outgoing_messages.status_changed(old, event),
            *await self._invitations(event, invitee_ids),
        ]
        await self.outbox.append(
            *outgoing,
            key=event.id,
            version=event.version,
            subjects=outgoing_messages.subjects(event),
        )

    async def _invitation_hold(self, caller: Identity, old: Event, new: Event) -> datetime | None:
        """Return until when new invitees must wait, or None.

        A co-host reads the attendees, and keeps that access after the inviter's session ends.
        """
        is_harmless = caller.has_stepped_up or set(new.co_host_ids) <= set(old.co_host_ids)
        if is_harmless or not await self._may_have_orders(old):
            return None
        return self.clock() + REFUND_OBJECTION_PERIOD + OBJECTION_GRACE

    def edited(self, caller: Identity, stored: Event, values: EventValues) -> Event:
        """Return an event's next version, without saving it. Raises like `update`."""
        visibility = self._visibility()
        old = visibility.redact(stored)
        event = with_slug(values.applied_to(old, self.clock()))
        if caller.user_id != old.creator_id and not event.invited_ids:
            # Collaborators cannot see pending invitations, so their requests leave them out.
            event = replace(event, invited_ids=old.invited_ids)
        old.check_permission(caller.user_id, event)
        series.check_publication_time(old, event)
        if old.is_hidden and old.status is not Status.DRAFT:
            # Buyers still see these fields, and are notified when they change.
            for name in ("title", "location"):
                if getattr(event, name) != getattr(old, name):
                    message = f"{name}: cannot be changed while the event is hidden"
                    raise ConflictError(message, code="event-hidden", field=name)
        event = rescheduling.track_corrections(old, event, self.clock())
        event = rescheduling.track_restriction(old, event, self.clock())
        return visibility.unredact(stored, event)

    async def _has_orders(self, event: Event) -> bool:
        return event.has_orders or await self.orders.exist(event.id)

    async def _may_have_orders(self, event: Event) -> bool:
        """Return whether cancelling an event can cause refunds, even while ticketing is down."""
        try:
            return event.status is not Status.DRAFT and await self._has_orders(event)
        except UnavailableError:
            return True

    async def _admit_cancellation(
        self,
        caller: Identity,
        event: Event,
        description: str | None = None,
        *,
        may_delay: bool = True,
    ) -> bool:
        """Notify the owners of a cancellation with refunds. Return False if it is delayed."""
        caller.check_not_api_key("cancel an event that has orders")
        if not may_delay:
            caller.check_step_up()
        if caller.has_stepped_up:
            await self.canceller.notify_owners(NoticeKind.EVENT_CANCELLED, event, caller.actor_id)
        elif event.pending_cancellation is None:
            await self.canceller.schedule(event, caller.actor_id, description, self.clock())
        return caller.has_stepped_up

    async def _get_editable(self, caller: Identity, event_id: str) -> Event:
        event = await self.events.get(event_id)
        if event is None or not self._visibility(caller).allows_editing(event):
            raise ForbiddenError("you are not an organizer of this event")
        return event

    async def delete(
        self,
        caller: Identity,
        event_id: str,
        expected: Status | None = None,
        *,
        may_delay: bool = True,
    ) -> str:
        """Cancel a published event. Archive any other if it has orders, and delete it if not.

        Returns:
            "cancelled", "archived", "deleted", or "scheduled" for a delayed cancellation (ADR 98).

        Raises:
            ForbiddenError: the caller is not the creator, the event does not exist, or the
                cancellation needs step-up and `may_delay` is false.
            ConflictError: the event does not have the `expected` status.
            UnavailableError: the event's orders cannot be checked.
        """
        current = await self._get_editable(caller, event_id)
        assumed_status = expected or current.status
        is_known_unsold = current.status_at(self.clock()) in ENDED and not await self._has_orders(
            current
        )
        is_published = current.status_at(self.clock()) is Status.PUBLISHED
        # A draft can be published before the transaction, but it then has no orders.
        causes_refunds = is_published and await self._may_have_orders(current)

        async def work() -> str:
            event = await self._get_editable(caller, event_id)
            event.check_permission(caller.user_id, None)
            # A duplicate request to cancel a published event must not go on to delete it.
            if event.status is Status.CANCELLED and assumed_status is Status.PUBLISHED:
                return "cancelled"
            if expected not in {None, status := event.status_at(self.clock())}:
                raise ConflictError(f"ifStatus: the event is {status.value}", field="ifStatus")
            if status is not Status.PUBLISHED:
                # A suspended account may cancel, but may not remove what a case is about.
                self.restrictions.active.check_not_suspended(caller.user_id)
            if status in ENDED and not is_known_unsold:
                if not event.is_archived:
                    archived = event.next(is_archived=True)
                    for invitee_id in event.invited_ids:
                        archived = archived.without_co_host(invitee_id)
                    await self.events.save(archived)
                    await self.outbox.append(
                        outgoing_messages.updated(event),
                        key=event.id,
                        version=event.version + 1,
                        subjects=outgoing_messages.subjects(event),
                    )
                return "archived"
            if causes_refunds and not await self._admit_cancellation(
                caller, event, may_delay=may_delay
            ):
                return "scheduled"
            return await self.canceller.cancel_or_delete(replace(event, status=status))

        async def audited_work() -> str:
            outcome = await work()
            await audit.record_team_action(self.outbox, caller, DELETION_ACTIONS[outcome], event_id)
            return outcome

        return await self.transaction(audited_work)

    async def set_poster(self, caller: Identity, event_id: str, poster: bytes | None) -> None:
        """Replace an event's poster, or restore the default poster if `poster` is None.

        Raises:
            NotFoundError: the event does not exist, or is a draft that the caller cannot see.
            ForbiddenError: the caller may not edit the event.
            InvalidError: the event is completed or archived, or the file is not an image.
            UnavailableError: the poster could not be stored. The event is unchanged.
        """
        event = await self.get(caller, event_id)
        if not event.may_edit(caller.user_id):
            raise ForbiddenError("you are not an organizer of this event")
        await self.co_hosts.check_not_paused(caller, event)
        if event.status is Status.COMPLETED or event.is_archived:
            raise InvalidError(
                "status: a completed or archived event keeps its poster", field="status"
            )
        editable = partial(self._get_editable, caller)
        action = "event.set-poster" if poster else "event.delete-poster"
        record_action = partial(
            audit.record_team_action,
            self.outbox,
            caller,
            action,
            event.id,
            owner_id=event.creator_id,
        )

        async def save(current: Event, url: str | None) -> None:
            await self._save_poster(series.with_edited(current, [Field.POSTER]), url)
            await record_action()

        audited_poster = dataclasses.replace(self.poster, save=save)
        if poster:
            await self._restrict_draft_poster(event)
            await audited_poster.replace(event.id, poster, editable)
        else:
            await audited_poster.remove(event.id, editable)
            if event.poster is None:
                await self.transaction(record_action)  # Nothing was saved.


def _check_creation(
    caller: Identity, creator_id: str, values: EventValues, poster: bytes | None
) -> None:
    if caller.user_id != creator_id:
        raise ForbiddenError("creatorId: must be your own user ID")
    if ORGANIZATION not in caller.roles:
        raise InvalidError("creatorId: only organizations create events", field="creatorId")
    if values.status is not Status.DRAFT and not poster:
        raise InvalidError("poster: is needed unless the event is a draft", field="poster")
    if values.status not in {Status.DRAFT, Status.PUBLISHED}:
        raise InvalidError("status: a new event is DRAFT or PUBLISHED", field="status")


def _keyed_request(
    creator_id: str, key: str, values: EventValues, poster: bytes | None
) -> KeyedRequest:
    # Encode deterministically, because the iteration order of sets differs between processes.
    body = msgspec.json.encode(values, order="deterministic") + (poster or b"")
    return KeyedRequest(idempotency.digest(creator_id, key), hashlib.sha256(body).hexdigest())


def _created(event: Event, poster: bytes | None, poster_error: str | None = None) -> Created:
    if poster and event.poster is None:
        return Created(event.id, poster_error or "the poster could not be stored")
    return Created(event.id)
