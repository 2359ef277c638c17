"""Creating, reading, changing and deleting events, and their posters."""

import asyncio
import hashlib
import secrets
import uuid
from collections.abc import Awaitable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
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
    EventCancelled,
    EventCreated,
    EventDeleted,
    Message,
)
from services.contracts.roles import ORGANIZATION
from services.events.application import outgoing_messages
from services.events.application.ports import (
    POSTER,
    EventRepository,
    KeyedRequest,
    Orders,
    PosterAccess,
    Profile,
    Tastes,
)
from services.events.domain import rescheduling, times
from services.events.domain.event import Draft, Event, Status, first_popularity
from services.kit.http.paging import Page
from services.kit.identity.verifier import Identity
from services.kit.pictures import OwnedPicture, Pictures
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Intents, Outbox, Replica, Transaction

MAX_LISTED = 1_000
ENDED = frozenset({Status.CANCELLED, Status.COMPLETED})


class Created(msgspec.Struct, frozen=True):
    """A new event, and what kept its poster from being stored."""

    id: str
    poster_error: str | None = None


@dataclass(frozen=True)
class EventUseCases:
    """The use cases, on ports.

    Args:
        group_commit: stores new events, those of many callers at once.
    """

    events: EventRepository
    profiles: Replica[Profile]
    posters: Pictures
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    group_commit: Transaction
    orders: Orders
    poster_access: PosterAccess
    tastes: Tastes
    clock: Clock = utc_now
    # Anybody may ask for the list of all, which takes up to 60 MB while it is read.
    listing: Bulkhead = field(default_factory=lambda: Bulkhead("lists", 2))

    @cached_property
    def poster(self) -> OwnedPicture[Event]:
        """The posters of events."""
        return OwnedPicture(
            POSTER,
            self.posters,
            intents=self.intents,
            transaction=self.transaction,
            find=self.events.get,
            address_of=lambda event: event.poster,
            save=self._save_poster,
        )

    async def create(
        self,
        caller: Identity,
        creator_id: str,
        draft: Draft,
        poster: bytes | None,
        key: str | None = None,
    ) -> Created:
        """Store an event with its poster and tell of it; with an idempotency key once.

        The poster goes first, under an intent, and the event is stored with its address in one
        transaction: a crash leaves either all of it or a picture that the sweeper removes.

        Raises:
            ForbiddenError: for somebody else, or with the token of an account that is gone.
            InvalidError: not an organization, not publishable, or not a picture.
            KeyReusedError: the key has created another event.
        """
        _check_creation(caller, creator_id, draft, poster)
        request = None if key is None else _keyed_request(creator_id, key, draft, poster)
        if earlier := await self._created_by(request):
            return _created(earlier, poster)
        event = self._new(creator_id, draft)
        poster_error = None
        await self._check_invitees(creator_id, event.invited_ids)
        # Asked while the event is written: one after the other took a tenth longer.
        account_checked = asyncio.create_task(self._check_account(creator_id))
        # In an outage both fail, and asyncio would log the failure that nobody waited for.
        account_checked.add_done_callback(lambda task: task.cancelled() or task.exception())
        if poster:
            await account_checked
            try:
                await self._restrict_draft_poster(event)
                event = replace(event, poster=await self.poster.store_first(event.id, poster))
            except UnavailableError as error:
                poster_error = error.message
        stored = await self._insert(event, request, account_checked)
        return _created(stored, poster, poster_error)

    async def _created_by(self, request: KeyedRequest | None) -> Event | None:
        if request is None or (found := await self.events.by_request_key(request.key)) is None:
            return None
        event, fingerprint = found
        if fingerprint != request.fingerprint:
            words = f"{idempotency.HEADER}: expected a new one for another event"
            raise KeyReusedError(words, field=idempotency.HEADER)
        return event

    async def _check_account(self, creator_id: str) -> None:
        if await self.profiles.is_deleted(creator_id):
            raise ForbiddenError("creatorId: this account is gone")

    def _new(self, creator_id: str, draft: Draft) -> Event:
        now = self.clock()
        event = Event(
            id=str(uuid.uuid4()),
            creator_id=creator_id,
            status=Status.DRAFT,
            created_at=now,
            title=draft.title,
            description=draft.description,
            tags=draft.tags,
            location=draft.location,
            date=draft.date,
            end_date=draft.end_date,
            time_zone=draft.time_zone or draft.place_zone,
            preview_token=secrets.token_urlsafe(16) if draft.status is Status.DRAFT else "",
        ).with_collaborators(draft.collaborator_ids or ())
        times.check_end(event.date, event.end_date)
        return event.moved(draft.status, now)

    async def _restrict_draft_poster(self, event: Event) -> None:
        if event.status is Status.DRAFT and event.preview_token:
            await self.poster_access.restrict(event.id, event.preview_token)

    async def _check_invitees(self, creator_id: str, invitee_ids: Sequence[str]) -> None:
        if not invitee_ids:
            return
        profiles = await self.profiles.get_many(invitee_ids)
        allowed = {user_id for user_id, user in profiles.items() if user.role == ORGANIZATION}
        # A block causes the same error as an unknown ID, so that the error does not reveal it.
        allowed -= set(await self.tastes.apart(creator_id))
        if rejected := [user_id for user_id in invitee_ids if user_id not in allowed]:
            message = (
                f"collaboratorIds: not organizations you can invite: {', '.join(rejected[:5])}"
            )
            raise InvalidError(message, field="collaboratorIds")

    async def _invitations(self, event: Event, invitee_ids: Sequence[str]) -> list[Message]:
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

    async def _insert(
        self, event: Event, request: KeyedRequest | None, account_checked: Awaitable[None]
    ) -> Event:
        async def work() -> Event:
            # Of two requests at once, the key's unique index makes one run again, and end here.
            if earlier := await self._created_by(request):
                return earlier
            await self.events.insert(event, first_popularity(event.created_at), request)
            outgoing = [
                outgoing_messages.created(event),
                *await self._status_changed(Status.DRAFT, event),
                *await self._invitations(event, event.invited_ids),
            ]
            await self.outbox.append(*outgoing, key=event.id, version=event.version)
            if event.poster is not None:
                await self.poster.finish(event.id)
            await account_checked
            return event

        return await self.group_commit(work)

    async def _status_changed(self, old: Status, event: Event) -> list[Message]:
        if event.status == old:
            return []
        creator = await self.profiles.get(event.creator_id)
        return outgoing_messages.status_changed(old, event, "" if creator is None else creator.name)

    async def _save_poster(self, event: Event, poster: str | None) -> None:
        """Store an event with another poster and tell of it; inside the caller's transaction."""
        changed = event.next(poster=poster)
        await self.events.save(changed)
        outgoing = outgoing_messages.updated(changed)
        await self.outbox.append(outgoing, key=event.id, version=changed.version)

    async def get(self, visitor: Identity | None, event_id: str) -> Event:
        """Return an event.

        Raises:
            NotFoundError: there is none, or it is somebody else's draft.
        """
        event = await self.events.get(event_id)
        if event is None or not event.seen_by(visitor.user_id if visitor else None):
            raise NotFoundError("no such event")
        return event.with_current_status(self.clock())

    async def details(self, event_id: str) -> EventCreated:
        """Return an event for another service, as the message of a new one tells it.

        Raises:
            NotFoundError: no such event.
        """
        event = await self.events.get(event_id)
        if event is None:
            raise NotFoundError("no such event")
        return outgoing_messages.created(event)

    async def list_published(self) -> Page[Event]:
        """Return the published events, newest first, at most a thousand.

        Raises:
            TooManyRequestsError: many ask for them at once.
        """
        async with self.listing.turn():
            page = await self.events.newest(MAX_LISTED)
            now = self.clock()
        return Page(
            [event.with_current_status(now) for event in page.items], page.window, page.has_more
        )

    async def update(self, caller: Identity, event_id: str, draft: Draft) -> None:
        """Change an event and tell of it.

        Raises:
            ForbiddenError: neither creator nor collaborator, no such event, or a change that is the
                creator's alone.
            InvalidError: the change is not allowed.
            UnavailableError: the change depends on the event's orders, and ticketing is down.
        """
        current = await self._editable(caller, event_id)
        preview = self._edited(caller, current, draft)
        is_restricted = rescheduling.find_violation(current, preview, self.clock()) is not None
        is_known_unsold = is_restricted and not await self._has_orders(current)

        async def work() -> None:
            old = await self._editable(caller, event_id)
            event = self._edited(caller, old, draft)
            if event == old.next():
                return  # Calendars and followers are not told of a change that is none.
            violation = rescheduling.find_violation(old, event, self.clock())
            if violation and not is_known_unsold:
                raise violation
            invitee_ids = [key for key in event.invited_ids if key not in old.invited_ids]
            await self._check_invitees(event.creator_id, invitee_ids)
            await self.events.save(event)
            outgoing = [
                outgoing_messages.updated(event),
                *await self._status_changed(old.status, event),
                *await self._invitations(event, invitee_ids),
            ]
            await self.outbox.append(*outgoing, key=event.id, version=event.version)

        await self.transaction(work)
        if current.status is Status.DRAFT and draft.status is Status.PUBLISHED:
            # Media also does this on `event.published`, but the caller may open the page sooner.
            with suppress(UnavailableError):
                await self.poster_access.make_public(event_id)

    def _edited(self, caller: Identity, old: Event, draft: Draft) -> Event:
        event = draft.applied_to(old, self.clock())
        if caller.user_id != old.creator_id and not event.invited_ids:
            # Collaborators cannot see pending invitations, so their requests leave them out.
            event = replace(event, invited_ids=old.invited_ids)
        old.check_right(caller.user_id, event)
        return rescheduling.track_corrections(old, event, self.clock())

    async def _has_orders(self, event: Event) -> bool:
        return event.has_orders or await self.orders.exist(event.id)

    async def _editable(self, caller: Identity, event_id: str) -> Event:
        event = await self.events.get(event_id)
        if event is None or not event.may_edit(caller.user_id):
            raise ForbiddenError("this event is not yours")
        return event

    async def delete(self, caller: Identity, event_id: str, expected: Status | None = None) -> str:
        """Cancel a published event. Archive any other if it has orders, and delete it if not.

        Returns:
            "cancelled", "archived" or "deleted".

        Raises:
            ForbiddenError: not the creator, or no such event.
            ConflictError: its status is not the `expected` one; nothing is done.
            UnavailableError: the event's orders cannot be checked.
        """
        current = await self._editable(caller, event_id)
        meant = expected or current.status
        is_known_unsold = current.status_at(self.clock()) in ENDED and not await self._has_orders(
            current
        )

        async def work() -> str:
            event = await self._editable(caller, event_id)
            event.check_right(caller.user_id, None)
            # Who clicks twice meant the event that was published, and only to cancel it.
            if event.status is Status.CANCELLED and meant is Status.PUBLISHED:
                return "cancelled"
            if expected not in {None, status := event.status_at(self.clock())}:
                raise ConflictError(f"ifStatus: the event is {status.value}", field="ifStatus")
            if status in ENDED and not is_known_unsold:
                if not event.is_archived:
                    await self.events.save(event.next(is_archived=True, invited_ids=()))
                    await self.outbox.append(
                        outgoing_messages.updated(event), key=event.id, version=event.version + 1
                    )
                return "archived"
            return await self.cancel_or_delete(replace(event, status=status))

        return await self.transaction(work)

    async def cancel_or_delete(self, event: Event) -> str:
        """Cancel what is published, remove the rest; inside the caller's transaction."""
        if event.status is Status.PUBLISHED:
            await self.cancel(event)
            return "cancelled"
        await self.events.remove(event.id)
        gone = EventDeleted(event_id=event.id)
        await self.outbox.append(gone, key=event.id, version=event.version + 1)
        return "deleted"

    async def cancel(self, event: Event) -> None:
        """Call an event off, ahead of it or amid it; inside the caller's transaction."""
        cancelled = event.next(status=Status.CANCELLED)
        await self.events.save(cancelled)
        gone = EventCancelled(event_id=event.id)
        await self.outbox.append(gone, key=event.id, version=cancelled.version)

    async def set_poster(self, caller: Identity, event_id: str, poster: bytes | None) -> None:
        """Store a new poster, or go back to the default one.

        Raises:
            NotFoundError: no such event.
            ForbiddenError: not yours.
            InvalidError: the event is completed, or not a picture.
            UnavailableError: the poster could not be stored; nothing changed.
        """
        event = await self.get(caller, event_id)
        if not event.may_edit(caller.user_id):
            raise ForbiddenError("this event is not yours")
        if event.status is Status.COMPLETED or event.is_archived:
            raise InvalidError(
                "status: a completed or archived event keeps its poster", field="status"
            )
        editable = partial(self._editable, caller)
        if poster:
            await self._restrict_draft_poster(event)
            await self.poster.replace(event_id, poster, editable)
        else:
            await self.poster.remove(event_id, editable)


def _check_creation(caller: Identity, creator_id: str, draft: Draft, poster: bytes | None) -> None:
    if caller.user_id != creator_id:
        raise ForbiddenError("creatorId: is not yours")
    if ORGANIZATION not in caller.roles:
        raise InvalidError("creatorId: only organizations create events", field="creatorId")
    if draft.status is not Status.DRAFT and not poster:
        raise InvalidError("poster: is needed unless the event is a draft", field="poster")
    if draft.status not in {Status.DRAFT, Status.PUBLISHED}:
        raise InvalidError("status: a new event is DRAFT or PUBLISHED", field="status")


def _keyed_request(creator_id: str, key: str, draft: Draft, poster: bytes | None) -> KeyedRequest:
    # Sets are in another order in each process.
    body = msgspec.json.encode(draft, order="deterministic") + (poster or b"")
    return KeyedRequest(idempotency.digest(creator_id, key), hashlib.sha256(body).hexdigest())


def _created(event: Event, poster: bytes | None, poster_error: str | None = None) -> Created:
    if poster and event.poster is None:
        return Created(event.id, poster_error or "the poster could not be stored")
    return Created(event.id)
