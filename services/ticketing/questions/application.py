"""Sets and reads the questions of an event, and erases answers that are no longer needed."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from typing import Final

from msgspec.structs import replace

from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.core.application.event_replica import (
    get_own_event,
    lock_own_event,
)
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.orders import ERASURE_INTERVAL_SECONDS
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain import answers, questions
from services.ticketing.core.domain.questions import Question
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.storage.answers import MongoAnswers

RETENTION: Final = timedelta(days=30)
ERASED_ANSWERS = Counter(
    "eventonight_expired_answers_total",
    "Orders whose checkout answers were erased after the event.",
)


@dataclass(frozen=True, kw_only=True)
class QuestionUseCases:
    """The questions are a field of the event's local copy, so a checkout needs no further read."""

    events: Events
    ticket_types: TicketTypes
    ticket_type_use_cases: TicketTypeUseCases
    outbox: Outbox
    transaction: Transaction

    async def list_all(
        self, caller: Identity, event_id: str
    ) -> tuple[Sequence[Question], Sequence[TicketType]]:
        """Return all questions of an event, and the ticket types that they can be limited to.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such event.
        """
        event = await get_own_event(self.events, event_id, caller.user_id)
        return event.questions, await self.ticket_types.list_by_event(event_id)

    async def replace_all(
        self, caller: Identity, event_id: str, wanted: Sequence[Question]
    ) -> Sequence[Question]:
        """Set the questions for new orders and transfers. Existing answers are unchanged.

        Raises:
            InvalidError: a question is invalid.
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such event.
        """

        async def work() -> Sequence[Question]:
            await lock_own_event(self.events, event_id, caller.user_id)
            types = await self.ticket_types.list_all_by_event(event_id)
            checked = questions.validated(wanted, [ticket_type.id for ticket_type in types])
            await self.events.set_questions(event_id, checked)
            await audit.record_team_action(self.outbox, caller, "event.set-questions", event_id)
            return checked

        return await self.transaction(work)

    async def list_for_buyer(
        self, visitor: Identity | None, event_id: str, type_ids: Collection[str]
    ) -> Sequence[Question]:
        """Return the questions for these ticket types, without revealing any hidden type.

        Raises:
            ForbiddenError: the event is over.
            NotFoundError: the event is unknown, a draft or hidden.
        """
        event = await self.ticket_type_use_cases.visible_event(visitor, event_id)
        return [
            replace(item, type_ids=item.type_ids and tuple(sorted({*item.type_ids} & {*type_ids})))
            for item in event.questions
            if item.applies_to(type_ids)
        ]


@dataclass(frozen=True, kw_only=True)
class AnswerRetention:
    """Erases answers 30 days after their event, and those that release 0.2.0 has left behind."""

    events: Events
    orders: Orders
    order_writer: OrderWriter
    stored_answers: MongoAnswers
    transaction: Transaction
    clock: Clock = utc_now

    async def run(self) -> None:
        """Erase answers every hour, until cancelled."""
        while True:
            await self.erase_expired()
            await asyncio.sleep(ERASURE_INTERVAL_SECONDS)

    async def erase_expired(self) -> None:
        """Erase the answers of deleted and long past events, and of erased or earlier attendees."""
        event_ids = await self.stored_answers.event_ids()
        events = await self.events.get_many(event_ids)
        cut_off = self.clock() - RETENTION
        for event_id in event_ids:
            if event_id not in events or events[event_id].has_ended(cut_off):
                ERASED_ANSWERS.inc(await self.stored_answers.erase_by_event(event_id))
                continue
            async for order in self.stored_answers.iter_erased_or_transferred(event_id):
                if answers.without_leftovers(order) != order:
                    await self.transaction(partial(self._erase_leftovers, order.id))

    async def _erase_leftovers(self, order_id: str) -> None:
        if order := await self.orders.get(order_id):
            changed = replace(answers.without_leftovers(order), version=order.version + 1)
            await self.order_writer.write(order, changed)
