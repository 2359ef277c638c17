"""Routes for the checkout questions of an event."""

from typing import Annotated, TypedDict

from litestar import Controller, get, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody, QueryParameter
from msgspec import Meta

from services.contracts.teams import Permission
from services.kit.caching.response_cache import invalidating
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import BEARER, Caller, Visitor, reject_unknown_parameters
from services.kit.http.schemas import Input, View, about
from services.kit.http.teams import team_permission
from services.ticketing.core.domain.questions import (
    MAX_LABEL,
    MAX_OPTION,
    MAX_OPTIONS,
    MAX_QUESTIONS,
    Question,
    QuestionKind,
    QuestionScope,
)
from services.ticketing.core.http.parameters import MAX_LIST_LENGTH
from services.ticketing.core.http.question_schemas import EXAMPLE_LABEL, QuestionView, question_view
from services.ticketing.core.http.schemas import EXAMPLE_TYPE
from services.ticketing.core.http.upgrade import finalizes_upgrade
from services.ticketing.questions.application import QuestionUseCases

# A question can also name withdrawn ticket types, so this is above the limit of an event.
MAX_TYPE_IDS = 200
Questions = NamedDependency[QuestionUseCases]
TypeIds = Annotated[str, QueryParameter(name="ticketTypeIds", max_length=MAX_LIST_LENGTH)]


class QuestionInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A checkout question."""

    label: Annotated[
        str, Meta(max_length=MAX_LABEL), about("The wording, unique in the event.", EXAMPLE_LABEL)
    ]
    kind: Annotated[QuestionKind, about("How the question is answered.", "text")]
    scope: Annotated[QuestionScope, about("Whether to ask once, or for each ticket.", "order")]
    is_required: Annotated[
        bool, about("Whether it must be answered, or ticked.", example=False)
    ] = False
    options: Annotated[
        tuple[Annotated[str, Meta(max_length=MAX_OPTION)], ...],
        Meta(max_length=MAX_OPTIONS),
        about("The 2 to 20 options of a `choice`.", []),
    ] = ()
    ticket_type_ids: Annotated[
        Annotated[tuple[Annotated[str, Meta(max_length=255)], ...], Meta(max_length=MAX_TYPE_IDS)]
        | None,
        about("The ticket types that it is limited to. Absent means all.", [EXAMPLE_TYPE]),
    ] = None

    def question(self) -> Question:
        """Convert the request to the use cases' type."""
        return Question(
            label=self.label,
            kind=self.kind,
            scope=self.scope,
            is_required=self.is_required,
            options=self.options,
            type_ids=self.ticket_type_ids,
        )


class QuestionsInput(Input, frozen=True, forbid_unknown_fields=True):
    """All checkout questions of an event."""

    questions: Annotated[
        list[QuestionInput],
        Meta(max_length=MAX_QUESTIONS),
        about(
            "Up to 10 questions, in the order in which they are asked.",
            [{"label": EXAMPLE_LABEL, "kind": "text", "scope": "order"}],
        ),
    ]


class QuestionList(View, frozen=True):
    """Checkout questions, in the order in which they are asked."""

    items: Annotated[list[QuestionView], about("Up to 10 questions.")]


class QuestionTypeView(View, frozen=True):
    """A ticket type or a table zone that a question can be limited to."""

    id: Annotated[str, about("ID of the ticket type.")]
    name: Annotated[str, about("Name of the ticket type.")]


class QuestionSettings(QuestionList, frozen=True):
    """All checkout questions of an event."""

    ticket_types: Annotated[list[QuestionTypeView], about("The event's current ticket types.")]


class QuestionController(Controller):
    """The checkout questions of one event."""

    path = "/events/{event_id:str}"
    tags = ("questions",)
    guards = (reject_unknown_parameters,)

    @get(
        "/questions",
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="List the questions of an event",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="listQuestions",
    )
    async def list_all(
        self, event_id: FromPath[str], caller: Caller, questions: Questions
    ) -> QuestionSettings:
        """Return all questions to the event's creator."""
        items, types = await questions.list_all(caller, event_id)
        type_views = [QuestionTypeView(item.id, item.name) for item in types]
        return QuestionSettings(list(map(question_view, items)), type_views)

    @put(
        "/questions",
        security=BEARER,
        middleware=[invalidating],
        responses=documented(400, 401, 403, 404, 503),
        summary="Set the questions of an event",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="setQuestions",
        guards=(finalizes_upgrade,),
    )
    async def replace_all(
        self,
        event_id: FromPath[str],
        data: JSONBody[QuestionsInput],
        caller: Caller,
        questions: Questions,
    ) -> QuestionList:
        """Replace all questions. Existing answers keep the wording that they were given to."""
        wanted = [item.question() for item in data.questions]
        stored = await questions.replace_all(caller, event_id, wanted)
        return QuestionList(list(map(question_view, stored)))

    @get(
        "/checkout-questions",
        responses=documented(400, 403, 404, 503),
        summary="List the questions for a buyer",
        opt=team_permission(Permission.READ_EVENTS),
        operation_id="listCheckoutQuestions",
    )
    async def list_for_buyer(
        self,
        event_id: FromPath[str],
        visitor: Visitor,
        questions: Questions,
        type_ids: TypeIds = "",
    ) -> QuestionList:
        """Return the questions for some ticket types. Call it if the event `hasQuestions`.

        A question per order is asked if the order has one of its ticket types.
        """
        asked = await questions.list_for_buyer(visitor, event_id, type_ids.split(","))
        return QuestionList(list(map(question_view, asked)))


ROUTES = (QuestionController,)
PARAMETERS: Parameters = {
    "ticketTypeIds": described(
        "IDs of ticket types, separated by commas.", EXAMPLE_TYPE, maxLength=MAX_LIST_LENGTH
    )
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    questions: QuestionUseCases
