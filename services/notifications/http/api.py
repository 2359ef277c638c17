"""Routes, error format and parameter descriptions of the notifications API."""

from typing import TypedDict, get_args

from services.kit.http.api_docs.json_schema import Variants
from services.kit.http.api_docs.openapi import Parameters, described, integer_parameter
from services.kit.http.app import Api
from services.kit.http.error_responses import error_object
from services.notifications.application.campaigns.editing import CampaignUseCases
from services.notifications.application.campaigns.reputation import Reputation
from services.notifications.application.mails import MailUseCases
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.application.order_emails import OrderEmails
from services.notifications.application.payloads import variants
from services.notifications.application.web_push import WebPushUseCases
from services.notifications.domain import ListedKind, V1Kind
from services.notifications.http import campaigns
from services.notifications.http.admin import OrderEmailController
from services.notifications.http.controllers import (
    DEFAULT_LIMIT,
    MAX_LIMIT,
    NotificationController,
    NotificationControllerV2,
    backchannel_logout,
)
from services.notifications.http.schemas import NotificationView, NotificationViewV2
from services.notifications.http.unsubscribe import MailController
from services.notifications.http.web_push import WebPushController

EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"
PARAMETERS: Parameters = {
    **campaigns.PARAMETERS,
    "user_id": described("The user's ID.", EXAMPLE_ID, format="id"),
    "notification_id": described("The notification's ID.", EXAMPLE_ID, format="id"),
    "order_id": described("The order's ID.", EXAMPLE_ID, format="id"),
    "endpoint": described(
        "Endpoint URL of the push subscription.", "https://fcm.googleapis.com/x", format="uri"
    ),
    "token": described("Signed token from an email's unsubscribe link.", "x", format="opaque"),
    "limit": described(f"Page size, at most {MAX_LIMIT}. Defaults to {DEFAULT_LIMIT}.", 20)
    | integer_parameter(1, MAX_LIMIT),
    "offset": described("Number of items to skip.", 0) | integer_parameter(0),
    "grouped": described(
        "Whether to collapse similar notifications, such as likes of one event, into the newest.",
        "true",
        enum=["true", "false", ""],
    ),
    "unreadOnly": described(
        "Return only unread notifications. Listing marks them as read, so keep the offset at 0.",
        "true",
        enum=["true", "false", ""],
    ),
}

API = Api(
    summary="Notification lists and preferences, with Socket.IO delivery on the same host.",
    routes=[
        NotificationController,
        NotificationControllerV2,
        MailController,
        WebPushController,
        OrderEmailController,
        *campaigns.ROUTES,
        backchannel_logout,
    ],
    legacy_error_format=error_object,
    parameters=PARAMETERS,
    variants=[
        Variants(NotificationView, variants(NotificationView, get_args(V1Kind), "NotificationV1")),
        Variants(
            NotificationViewV2, variants(NotificationViewV2, get_args(ListedKind), "Notification")
        ),
    ],
    status="ok",
    detailed_health=True,
)


class RouteDependencies(TypedDict):
    """The objects that Litestar injects into route handlers, by argument name."""

    notifications: NotificationUseCases
    mails: MailUseCases
    web_push: WebPushUseCases
    order_emails: OrderEmails
    campaigns: CampaignUseCases
    reputation: Reputation
