"""Routes for an organization's webhook endpoints and its feed."""

from datetime import timedelta
from typing import Annotated, cast, get_args

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.paging import cursor_window, page_size
from services.kit.http.teams import team_permission
from services.ticketing.core.http.parameters import Number, choice
from services.ticketing.core.http.upgrade import finalizes_upgrade
from services.ticketing.webhooks.application.feed import FeedReader
from services.ticketing.webhooks.application.management import EndpointManagement
from services.ticketing.webhooks.domain.endpoints import DeliveryStatus
from services.ticketing.webhooks.http.schemas import (
    WebhookDeliveryPage,
    WebhookDeliveryView,
    WebhookEventPage,
    WebhookInput,
    WebhookList,
    WebhookReplayView,
    WebhookRotationInput,
    WebhookSecretView,
    WebhookView,
    delivery_view,
    endpoint_view,
    message_view,
)

DELIVERY_STATUSES = get_args(DeliveryStatus)
MANAGE = team_permission(Permission.MANAGE_INTEGRATIONS, Permission.READ_ORDERS)
STEP_UP = {403: ["step-up-required"]}
Webhooks = NamedDependency[EndpointManagement]
Status = Annotated[str | None, QueryParameter(name="deliveryStatus")]


class WebhookController(Controller):
    """The endpoints that are notified of the orders for the events that an organization created."""

    path = "/organizations/{organization_id:str}/webhooks"
    tags = ("webhooks",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        responses=documented(401, 403, 503),
        summary="List webhook endpoints",
        operation_id="listWebhooks",
        opt=MANAGE,
    )
    async def list_endpoints(
        self, organization_id: FromPath[str], caller: Caller, webhook_endpoints: Webhooks
    ) -> WebhookList:
        """Return the endpoints, without their secrets."""
        endpoints = await webhook_endpoints.list_endpoints(caller, organization_id)
        return WebhookList([endpoint_view(endpoint, status) for endpoint, status in endpoints])

    @post(
        responses=documented(400, 401, 503, codes={**STEP_UP, 409: ["webhook-limit"]}),
        summary="Create a webhook endpoint",
        operation_id="createWebhook",
        guards=(finalizes_upgrade,),
        opt=MANAGE,
    )
    async def create(
        self,
        organization_id: FromPath[str],
        data: JSONBody[WebhookInput],
        caller: Caller,
        webhook_endpoints: Webhooks,
    ) -> WebhookView:
        """Return the endpoint with its secret. It covers all changes after five seconds."""
        endpoint = await webhook_endpoints.create(caller, organization_id, data.request())
        return endpoint_view(endpoint, endpoint.status, secret=endpoint.secret)

    @put(
        "/{webhook_id:str}",
        responses=documented(400, 401, 404, 503, codes=STEP_UP),
        summary="Update a webhook endpoint",
        operation_id="updateWebhook",
        opt=MANAGE,
    )
    async def update(
        self,
        organization_id: FromPath[str],
        webhook_id: FromPath[str],
        data: JSONBody[WebhookInput],
        caller: Caller,
        webhook_endpoints: Webhooks,
    ) -> WebhookView:
        """Replace the settings. Without `isPaused`, resume the endpoint and send what has waited.

        The endpoint then works for as long as the caller and the creator of its secret may manage
        integrations.
        """
        endpoint, status = await webhook_endpoints.update(
            caller, organization_id, webhook_id, data.request()
        )
        return endpoint_view(endpoint, status)

    @delete(
        "/{webhook_id:str}",
        responses=documented(401, 404, 503, codes=STEP_UP),
        summary="Delete a webhook endpoint",
        operation_id="deleteWebhook",
        opt=MANAGE,
    )
    async def remove(
        self,
        organization_id: FromPath[str],
        webhook_id: FromPath[str],
        caller: Caller,
        webhook_endpoints: Webhooks,
    ) -> None:
        """Delete an endpoint. Its pending deliveries are not sent."""
        await webhook_endpoints.delete(caller, organization_id, webhook_id)

    @post(
        "/{webhook_id:str}/secret",
        status_code=200,
        responses=documented(400, 401, 404, 503, codes=STEP_UP),
        summary="Rotate the secret of a webhook endpoint",
        operation_id="rotateWebhookSecret",
        opt=MANAGE,
    )
    async def rotate_secret(
        self,
        organization_id: FromPath[str],
        webhook_id: FromPath[str],
        data: JSONBody[WebhookRotationInput],
        caller: Caller,
        webhook_endpoints: Webhooks,
    ) -> WebhookSecretView:
        """Return a new secret. During the overlap, both secrets sign."""
        overlap = timedelta(hours=data.overlap_hours)
        endpoint = await webhook_endpoints.rotate_secret(
            caller, organization_id, webhook_id, overlap
        )
        return WebhookSecretView(endpoint.secret)

    @post(
        "/{webhook_id:str}/test",
        status_code=202,
        responses=documented(401, 403, 404, 429, 503),
        summary="Send a test event",
        operation_id="testWebhook",
        opt=MANAGE,
    )
    async def send_test(
        self,
        organization_id: FromPath[str],
        webhook_id: FromPath[str],
        caller: Caller,
        webhook_endpoints: Webhooks,
    ) -> WebhookDeliveryView:
        """Queue an `endpoint.test` event, which is not retried. The log shows the result."""
        return delivery_view(await webhook_endpoints.send_test(caller, organization_id, webhook_id))

    @DEEP_PAGES
    @get(
        "/{webhook_id:str}/deliveries",
        responses=documented(400, 401, 403, 404, 503),
        summary="List the deliveries of a webhook endpoint",
        operation_id="listWebhookDeliveries",
        opt=MANAGE,
    )
    async def list_deliveries(
        self,
        organization_id: FromPath[str],
        webhook_id: FromPath[str],
        caller: Caller,
        webhook_endpoints: Webhooks,
        status: Status = None,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> WebhookDeliveryPage:
        """Return the deliveries of the last 30 days, newest first."""
        page = await webhook_endpoints.list_deliveries(
            caller,
            organization_id,
            webhook_id,
            cast("DeliveryStatus | None", choice("deliveryStatus", status, DELIVERY_STATUSES)),
            cursor_window(limit, cursor),
        )
        return WebhookDeliveryPage.of(page, delivery_view)

    @post(
        "/{webhook_id:str}/deliveries/{delivery_id:str}/replay",
        status_code=204,
        responses=documented(401, 403, 404, 429, 503),
        summary="Replay a delivery",
        operation_id="replayWebhookDelivery",
        opt=MANAGE,
    )
    async def replay(
        self,
        organization_id: FromPath[str],
        webhook_id: FromPath[str],
        delivery_id: FromPath[str],
        caller: Caller,
        webhook_endpoints: Webhooks,
    ) -> None:
        """Send the same body again, with the same `webhook-id` and a new retry schedule."""
        await webhook_endpoints.replay(caller, organization_id, webhook_id, delivery_id)

    @post(
        "/{webhook_id:str}/replay",
        status_code=202,
        responses=documented(401, 403, 404, 429, 503),
        summary="Replay all failed deliveries",
        operation_id="replayFailedWebhookDeliveries",
        opt=MANAGE,
    )
    async def replay_failed(
        self,
        organization_id: FromPath[str],
        webhook_id: FromPath[str],
        caller: Caller,
        webhook_endpoints: Webhooks,
    ) -> WebhookReplayView:
        """Queue the deliveries again that have no retry left, except for tests."""
        return WebhookReplayView(
            await webhook_endpoints.replay_failed(caller, organization_id, webhook_id)
        )


@get(
    "/organizations/{organization_id:str}/webhook-events",
    tags=["webhooks"],
    guards=[reject_unknown_parameters, finalizes_upgrade],
    security=BEARER,
    responses=documented(400, 401, 403, 503, codes={409: ["cursor-expired"]}),
    summary="List webhook events",
    operation_id="listWebhookEvents",
    opt=team_permission(Permission.READ_ORDERS, checks_event=True),
)
async def list_webhook_events(
    organization_id: FromPath[str],
    caller: Caller,
    webhook_feed: NamedDependency[FeedReader],
    limit: Number = None,
    cursor: FromQuery[str | None] = None,
) -> WebhookEventPage:
    """Return the webhook events of the last 30 days that follow the cursor, oldest first.

    Events are recorded while the organization has an endpoint, and for 30 days after each read.
    """
    page = await webhook_feed.read(caller, organization_id, cursor, page_size(limit))
    items = [message_view(message) for message in page.items]
    return WebhookEventPage(items=items, has_more=page.has_more, next_cursor=page.cursor)
