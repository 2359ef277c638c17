"""The request and response bodies of webhooks."""

from typing import Annotated, get_args

from msgspec import Meta

from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.ticketing.webhooks.application.management import EndpointRequest
from services.ticketing.webhooks.domain.endpoints import (
    MAX_OVERLAP_HOURS,
    MAX_URL_LENGTH,
    AttemptError,
    Delivery,
    DeliveryStatus,
    Endpoint,
    EndpointStatus,
)
from services.ticketing.webhooks.domain.messages import (
    ENDPOINT_TEST,
    FEED_RESET,
    Message,
    OrderMessageType,
)

ORDER_TYPES = get_args(OrderMessageType)
MessageType = Annotated[
    str, Meta(extra_json_schema={"x-extensible-enum": [*ORDER_TYPES, FEED_RESET, ENDPOINT_TEST]})
]


class WebhookInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The settings of a webhook endpoint."""

    url: Annotated[
        str,
        Meta(min_length=1, max_length=MAX_URL_LENGTH),
        about("A public HTTPS URL on the default port.", "https://crm.example/hooks/tickets"),
    ]
    types: Annotated[
        list[OrderMessageType],
        Meta(min_length=1, max_length=len(ORDER_TYPES)),
        about("The types of webhook events to send.", ["order.confirmed"]),
    ]
    is_paused: Annotated[bool, about("Whether to hold deliveries back.", example=False)] = False

    def request(self) -> EndpointRequest:
        """Return the settings for the use case."""
        return EndpointRequest(self.url, self.types, self.is_paused)


class WebhookRotationInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The terms of a secret's rotation."""

    overlap_hours: Annotated[
        int,
        Meta(ge=0, le=MAX_OVERLAP_HOURS),
        about("How long the replaced secret signs too. Use 0 after a leak.", 24),
    ]


class WebhookView(View, frozen=True, kw_only=True):
    """A webhook endpoint."""

    id: Annotated[str, about("ID of the endpoint.")]
    url: Annotated[str, about("URL that receives the requests.")]
    types: Annotated[list[MessageType], about("The types of webhook events that are sent.")]
    status: Annotated[
        EndpointStatus, about("Unless it is `active`, deliveries wait for up to 30 days.")
    ]
    editor_id: Annotated[str, about("ID of the user who saved it last, and on whom it depends.")]
    created_at: Annotated[Timestamp, about("Time at which the endpoint was created.")]
    secret_creator_id: Annotated[
        str | None, about("ID of the user who was shown the secret, and on whom it also depends.")
    ] = None
    previous_secret_expires_at: Annotated[
        Timestamp | None, about("End of the last rotation's overlap. It can be in the past.")
    ] = None
    secret: Annotated[
        str | None, about("The signing secret. Only the endpoint's creation returns it.")
    ] = None


class WebhookSecretView(View, frozen=True):
    """The result of a rotation."""

    secret: Annotated[str, about("The new signing secret. It is not shown again.")]


class WebhookList(View, frozen=True):
    """The webhook endpoints of an organization."""

    items: Annotated[list[WebhookView], about("All endpoints, oldest first.")]


class WebhookEventData(View, frozen=True, kw_only=True):
    """What a webhook event is about. Events that concern no order have only `organizationId`."""

    organization_id: Annotated[str, about("ID of the organization.")]
    event_id: Annotated[str | None, about("ID of the order's event.")] = None
    order_id: Annotated[str | None, about("ID of the order.")] = None
    channel: Annotated[str | None, about("`online`, `door`, `guest-list` or `imported`.")] = None
    ticket_ids: Annotated[list[str] | None, about("IDs of the affected tickets.")] = None
    version: Annotated[
        int | None, about("Grows with each change of the order. A lower version is older.")
    ] = None


class WebhookEventView(View, frozen=True, kw_only=True):
    """A webhook event. It is also the body of the request to an endpoint."""

    id: Annotated[str, about("Equals the `webhook-id` header, which is the same in every retry.")]
    type: Annotated[MessageType, about("What has happened. Ignore unknown types.")]
    timestamp: Annotated[Timestamp, about("Time at which it happened.")]
    data: Annotated[WebhookEventData, about("The affected records.")]


class WebhookEventPage(View, frozen=True, kw_only=True):
    """A page of the feed. It can be empty although another page follows."""

    items: Annotated[list[WebhookEventView], about("The webhook events, oldest first.")]
    has_more: Annotated[bool, about("Whether another page follows.")]
    next_cursor: Annotated[str, about("The next `cursor`. Store it, also after the last page.")]


class WebhookAttemptView(View, frozen=True, kw_only=True):
    """One request to an endpoint."""

    sent_at: Annotated[Timestamp, about("Time at which the request started.")]
    status_code: Annotated[int | None, about("HTTP status of the response, if any.")] = None
    error: Annotated[AttemptError | None, about("Why there was no response.")] = None


class WebhookDeliveryView(View, frozen=True, kw_only=True):
    """The delivery of one webhook event to one endpoint."""

    id: Annotated[str, about("ID of the delivery.")]
    event: Annotated[WebhookEventView, about("The body of the request.")]
    status: Annotated[DeliveryStatus, about("`failed` means that no retry remains.")]
    attempts: Annotated[list[WebhookAttemptView], about("The last 20 attempts, oldest first.")]
    next_attempt_at: Annotated[Timestamp | None, about("When a pending delivery is due.")] = None


class WebhookDeliveryPage(CursorPage[WebhookDeliveryView], frozen=True, kw_only=True):
    """A page of an endpoint's log."""

    items: Annotated[list[WebhookDeliveryView], about("The deliveries on this page.")]


class WebhookReplayView(View, frozen=True):
    """The result of replaying failed deliveries."""

    count: Annotated[int, about("Number of deliveries that were queued again.")]


def endpoint_view(
    endpoint: Endpoint, status: EndpointStatus, *, secret: str | None = None
) -> WebhookView:
    """Return the view of an endpoint."""
    overlap_end = endpoint.previous_secret_expires_at
    return WebhookView(
        id=endpoint.id,
        url=endpoint.url,
        types=list(endpoint.types),
        status=status,
        editor_id=endpoint.edited_by,
        secret_creator_id=endpoint.secret_created_by,
        created_at=instant_text(endpoint.created_at),
        previous_secret_expires_at=instant_text(overlap_end) if overlap_end else None,
        secret=secret,
    )


def message_view(message: Message) -> WebhookEventView:
    """Return the view of a message, which equals the body of its requests."""
    data = message.data
    return WebhookEventView(
        id=message.id,
        type=message.type,
        timestamp=instant_text(message.timestamp),
        data=WebhookEventData(
            organization_id=data.organization_id,
            event_id=data.event_id,
            order_id=data.order_id,
            channel=data.channel,
            ticket_ids=None if data.ticket_ids is None else list(data.ticket_ids),
            version=data.version,
        ),
    )


def delivery_view(delivery: Delivery) -> WebhookDeliveryView:
    """Return the view of a delivery."""
    return WebhookDeliveryView(
        id=delivery.id,
        event=message_view(delivery.message),
        status=delivery.status,
        attempts=[
            WebhookAttemptView(
                sent_at=instant_text(attempt.at),
                status_code=attempt.status_code,
                error=attempt.error,
            )
            for attempt in delivery.attempts
        ],
        next_attempt_at=instant_text(delivery.due_at) if delivery.due_at else None,
    )
