"""Routes, error format and parameter descriptions of the chat API."""

from typing import TypedDict

from services.chat.application.conversations import ConversationUseCases
from services.chat.application.messages import MessageUseCases
from services.chat.application.pictures import PictureUseCases
from services.chat.http.controllers import PairController, UserController
from services.chat.http.parameters import CONVERSATION_PAGE, MAX_LIMIT, MESSAGE_PAGE
from services.chat.http.pictures import PictureController
from services.chat.http.schemas import EXAMPLE_ID
from services.chat.http.snapshots import snapshot
from services.kit.http.api_docs.openapi import (
    _CURSOR_PARAMETERS,
    Parameters,
    described,
    idempotency_key,
    integer_parameter,
)
from services.kit.http.app import Api
from services.kit.http.error_responses import status_object

PARAMETERS: Parameters = {
    "user_id": described("The user's ID.", EXAMPLE_ID, format="id"),
    "organization_id": described("The organization's ID.", EXAMPLE_ID, format="id"),
    "conversation_id": described("The conversation's ID.", EXAMPLE_ID, format="id"),
    "message_id": described("The message's ID.", EXAMPLE_ID, format="id"),
    "limit": described(
        f"Page size, at most {MAX_LIMIT}. Defaults to {CONVERSATION_PAGE} conversations or "
        f"{MESSAGE_PAGE} messages.",
        20,
    )
    | integer_parameter(1, MAX_LIMIT),
    "offset": described("Number of items to skip.", 0) | integer_parameter(0),
    "cursor": _CURSOR_PARAMETERS["cursor"],
    "before": described(
        "Pagination cursor: return only messages with a lower `number`. Unlike `offset`, it is "
        "not affected by new messages.",
        42,
    )
    | integer_parameter(1),
    "name": described(
        "Substring of the other participant's name, ignoring case and accents.",
        "lunarico",
        maxLength=255,
        default="",
    ),
    "recipientId": described(
        "Prefix of the other participant's ID.", EXAMPLE_ID, maxLength=255, default=""
    ),
    "Idempotency-Key": idempotency_key("message"),
}

API = Api(
    summary="One-to-one conversations between an organization and another user.",
    routes=[UserController, PairController, PictureController, snapshot],
    legacy_error_format=status_object,
    parameters=PARAMETERS,
    status="ok",
    detailed_health=True,
)


class RouteDependencies(TypedDict):
    """The objects that Litestar injects into route handlers, by argument name."""

    messages: MessageUseCases
    conversations: ConversationUseCases
    pictures: PictureUseCases
