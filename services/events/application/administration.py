"""Lets administrators find and cancel events, and takes snapshots of reported events."""

import re
from dataclasses import dataclass

import msgspec

from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.moderation import AdverseAction, Snapshot, TargetType
from services.events.application.cancellation import EventCanceller
from services.events.application.ports import AdminSearch, EventRepository
from services.events.domain import slugs
from services.events.domain.event import Event, Location, Status
from services.events.domain.search import tokenizer
from services.events.domain.search.criteria import MAX_TEXT
from services.events.domain.visibility import Visibility
from services.kit import audit, statements
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, local_text, utc_now
from services.kit.statements import Reasons
from services.kit.storage.ports import Outbox, Restrictions, Transaction

# The audit log must not contain free text.
REASON = re.compile(r"[a-z][a-z0-9-]{0,49}")
CASE_ID = re.compile(r"[A-Za-z0-9:_-]{1,100}")


class ModeratedEvent(msgspec.Struct, frozen=True, kw_only=True):
    """An event with its current status, and the measures against the event and its creator."""

    event: Event
    is_hidden: bool
    is_cancellable: bool
    measures: frozenset[str]
    creator_measures: frozenset[str]


@dataclass(frozen=True, kw_only=True)
class Administration:
    """Reads and cancels any event except a draft. The routes authorize the caller."""

    events: EventRepository
    admin_search: AdminSearch
    restrictions: Restrictions
    canceller: EventCanceller
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def search(
        self, text: str, organizer_id: str | None, window: Window
    ) -> Page[ModeratedEvent]:
        """Return the events that match an ID, a slug or word prefixes, newest first.

        Raises:
            InvalidError: the text is too long.
        """
        if len(text) > MAX_TEXT:
            raise InvalidError(f"q: at most {MAX_TEXT} characters", field="q")
        words = tokenizer.query_tokens(text)[: tokenizer.MAX_QUERY_WORDS]
        if text and not words:
            return Page([], window, has_more=False)
        if event := await self._find(text):
            is_match = organizer_id is None or event.may_edit(organizer_id)
            page = Page([event] if is_match else [], window, has_more=False)
        else:
            page = await self.admin_search.search(words, organizer_id, window)
        items = [await self._with_measures(event) for event in page.items]
        return Page(items, window, page.has_more)

    async def cancel(
        self, caller: Identity, event_id: str, reasons: Reasons, case_id: str | None
    ) -> ModeratedEvent:
        """Cancel an event, so that ticketing refunds all buyers. Repeating this has no effect.

        Raises:
            InvalidError: the reason or the case ID is malformed.
            NotFoundError: the event does not exist or is a draft.
            ConflictError: the event has ended.
            ForbiddenError: the caller has not stepped up.
        """
        caller.check_step_up()
        if not REASON.fullmatch(reasons.code):
            raise InvalidError("reason: expected a code, such as fraud", field="reason")
        if case_id is not None and not CASE_ID.fullmatch(case_id):
            raise InvalidError("caseId: expected the ID of a case", field="caseId")

        async def work() -> None:
            event = await self.events.get(event_id)
            if event is None or event.status is Status.DRAFT:
                raise NotFoundError("no such event")
            if event.status is Status.CANCELLED:
                return
            if not self._is_cancellable(event):
                raise ConflictError("the event has ended, so refund its orders instead")
            await self.canceller.cancel(event)
            await audit.record_admin_action(
                self.outbox,
                caller,
                "event.cancel",
                event.id,
                reason=reasons.code,
                case_id=case_id,
                owner_id=event.creator_id,
            )
            await statements.request(
                self.outbox,
                caller,
                AdverseAction.CANCEL_EVENT,
                reasons,
                owner_id=event.creator_id,
                event_id=event.id,
                event_title=event.title,
            )

        await self.transaction(work)
        return await self._with_measures(await self._get(event_id))

    async def snapshot(self, id_or_slug: str) -> Snapshot:
        """Return an event's current content, even if the event is hidden.

        Raises:
            NotFoundError: the event does not exist or is a draft.
        """
        event = await self._get(id_or_slug)
        place = event.location or Location()
        paragraphs = [
            event.description,
            f"{local_text(event.date)} UTC" if event.date else None,
            ", ".join(part for part in msgspec.structs.astuple(place) if isinstance(part, str)),
            "\n".join(", ".join(filter(None, [act.name, act.stage])) for act in event.lineup),
            event.dress_code,
            event.accessibility,
        ]
        return Snapshot(
            target_id=event.id,
            owner_id=event.creator_id,
            title=event.title or "",
            text="\n\n".join(filter(None, paragraphs)),
            picture_key=f"events/{event.id}/poster.jpg" if event.poster else None,
        )

    async def _find(self, id_or_slug: str) -> Event | None:
        code = slugs.code_of(id_or_slug)
        event = await (self.events.by_slug_code(code) if code else self.events.get(id_or_slug))
        return None if event is None or event.status is Status.DRAFT else event

    async def _get(self, id_or_slug: str) -> Event:
        event = await self._find(id_or_slug)
        if event is None:
            raise NotFoundError("no such event")
        return event

    def _is_cancellable(self, event: Event) -> bool:
        # An event without an end date already has the status COMPLETED while it is in progress.
        now = self.clock()
        return event.status_at(now) is Status.PUBLISHED or event.ongoing_at(now)

    async def _with_measures(self, event: Event) -> ModeratedEvent:
        return ModeratedEvent(
            event=event.with_current_status(self.clock()),
            is_hidden=Visibility(self.restrictions.active).is_hidden(event),
            is_cancellable=self._is_cancellable(event),
            measures=await self.restrictions.measures(TargetType.EVENT, event.id),
            creator_measures=await self.restrictions.measures(TargetType.PROFILE, event.creator_id),
        )
