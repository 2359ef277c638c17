"""Routes for web push subscriptions."""

from litestar import Controller, delete, get, put
from litestar.di import NamedDependency
from litestar.params import FromQuery, JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, Caller
from services.notifications.application.web_push import WebPushUseCases
from services.notifications.http.schemas import DeviceInput, PushKey

WebPush = NamedDependency[WebPushUseCases]


class WebPushController(Controller):
    """Manages the subscriptions that browsers create with the Push API."""

    path = "/v2/notifications/devices"
    tags = ("devices",)

    @get(
        "/key",
        responses=documented(503),
        operation_id="getPushKey",
        summary="Get the web push public key",
        sync_to_thread=False,
    )
    def key(self, web_push: WebPush) -> PushKey:
        """Return the public key that browsers bind subscriptions to."""
        return PushKey(web_push.push_service.public_key)

    @put(
        "/",
        status_code=204,
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="createPushSubscription",
        summary="Create a push subscription",
    )
    async def subscribe(
        self, data: JSONBody[DeviceInput], caller: Caller, web_push: WebPush
    ) -> None:
        """Register a browser for web push. The subscription ends with the login session."""
        await web_push.subscribe(caller, data.subscription())

    @delete(
        "/",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="deletePushSubscription",
        summary="Delete a push subscription",
    )
    async def unsubscribe(
        self, caller: Caller, web_push: WebPush, endpoint: FromQuery[str]
    ) -> None:
        """Delete the push subscription with this endpoint, if it belongs to the caller."""
        await web_push.unsubscribe(caller, endpoint)
