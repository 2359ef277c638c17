"""The chat API as a whole: its controllers, the form of its errors, and its parameters."""

from services.chat.http.controllers import PairController, UserController
from services.chat.http.parameters import CONVERSATIONS, MAX_LIMIT, MESSAGES
from services.chat.http.pictures import PictureController
from services.chat.http.schemas import EXAMPLE_ID
from services.kit.http.api_docs.openapi import Parameters, described, idempotency_key, whole_number
from services.kit.http.app import Api
from services.kit.http.error_responses import status_object

PARAMETERS: Parameters = {
    "user_id": described("The user's id.", EXAMPLE_ID, format="id of a user"),
    "organization_id": described("The organization's id.", EXAMPLE_ID, format="uuid"),
    "conversation_id": described("The conversation's id.", EXAMPLE_ID, format="uuid"),
    "message_id": described("The message's id.", EXAMPLE_ID, format="uuid"),
    "limit": described(
        f"How many a page has, at most {MAX_LIMIT}; without one {CONVERSATIONS} conversations or "
        f"{MESSAGES} messages.",
        20,
    )
    | whole_number(1, MAX_LIMIT),
    "offset": described("How many to pass over.", 0) | whole_number(0),
    "before": described(
        "Only messages before the one of this number: goes on where a page ended, whatever was "
        "written meanwhile.",
        42,
    )
    | whole_number(1),
    "name": described(
        "A part of the other's name; case and accents do not count.",
        "cocorico",
        maxLength=255,
        default="",
    ),
    "recipientId": described(
        "The beginning of the other's id.", EXAMPLE_ID, maxLength=255, default=""
    ),
    "Idempotency-Key": idempotency_key("message"),
}

API = Api(
    summary="Conversations between organizations and whoever writes to them.",
    routes=[UserController, PairController, PictureController],
    error_format=status_object,
    parameters=PARAMETERS,
    status="ok",
    signs_health=True,
)
