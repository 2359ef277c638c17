"""The notifications API as a whole: its controllers, the form of its errors, and its parameters."""

from services.kit.http.api_docs.openapi import Parameters, described, whole_number
from services.kit.http.app import Api
from services.kit.http.error_responses import error_object
from services.notifications.http.controllers import (
    DEFAULT_LIMIT,
    MAX_LIMIT,
    NewerController,
    NotificationController,
    backchannel_logout,
)
from services.notifications.http.mails import MailController
from services.notifications.http.web_push import WebPushController

EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"
PARAMETERS: Parameters = {
    "user_id": described("The user's id.", EXAMPLE_ID, format="id of a user"),
    "notification_id": described("The notification's id.", EXAMPLE_ID, format="uuid"),
    "endpoint": described(
        "The device's address at its push service.", "https://fcm.googleapis.com/x", format="uri"
    ),
    "token": described("The end of the address in a mail.", "x", format="opaque"),
    "limit": described(f"How many a page has, at most {MAX_LIMIT}; {DEFAULT_LIMIT} without.", 20)
    | whole_number(1, MAX_LIMIT),
    "offset": described("How many to pass over.", 0) | whole_number(0),
    "before": described("Only what has a lower number: where the page before ended.", 42)
    | whole_number(1),
    "grouped": described(
        "Whether the newest stands for all that say the same, of other people.",
        "true",
        enum=["true", "false", ""],
    ),
    "unreadOnly": described(
        "Only what is not read yet. Listing reads it, so the next page has offset 0 again.",
        "true",
        enum=["true", "false", ""],
    ),
}

API = Api(
    summary="What users are told of: a list here, and at once over Socket.IO on the same address.",
    routes=[
        NotificationController,
        NewerController,
        MailController,
        WebPushController,
        backchannel_logout,
    ],
    error_format=error_object,
    parameters=PARAMETERS,
    status="ok",
    signs_health=True,
)
