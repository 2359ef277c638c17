"""Wires checkout questions."""

from dataclasses import dataclass

from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.storage.answers import INDEXES, MongoAnswers
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.questions.application import AnswerRetention, QuestionUseCases
from services.ticketing.questions.http import Dependencies


@dataclass(frozen=True, kw_only=True)
class Questions:
    """The questions feature, and its use cases."""

    feature: Feature
    use_cases: QuestionUseCases
    retention: AnswerRetention


def build(core: Core, *, order_writer: OrderWriter, ticket_types: TicketTypeUseCases) -> Questions:
    """Build the use cases that set questions and erase answers."""
    use_cases = QuestionUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        ticket_type_use_cases=ticket_types,
        outbox=core.outbox,
        transaction=core.transaction,
    )
    retention = AnswerRetention(
        events=core.events,
        orders=core.orders,
        order_writer=order_writer,
        stored_answers=MongoAnswers(core.database),
        transaction=core.transaction,
        clock=core.clock,
    )
    feature = Feature(
        dependencies=Dependencies(questions=use_cases),
        indexes=[INDEXES],
        jobs={"answer retention": retention.run},
    )
    return Questions(feature=feature, use_cases=use_cases, retention=retention)
