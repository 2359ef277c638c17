"""The devices that a user's news is pushed to."""

from litestar import Controller, delete, get, put
from litestar.di import NamedDependency
from litestar.params import FromQuery, JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller
from services.kit.http.error_responses import exception_handler, problem
from services.notifications.application.web_push import WebPushUseCases
from services.notifications.http.schemas import DeviceInput, PushKey

WebPush = NamedDependency[WebPushUseCases]


class WebPushController(Controller):
    """Subscriptions of browsers, as the Push API makes them."""

    path = "/v2/notifications/devices"
    tags = ("devices",)
    exception_handlers = {Exception: exception_handler(problem)}  # noqa: RUF012 - as the framework reads it

    @get(
        "/key",
        responses=documented(503, problem=True),
        summary="The key to subscribe with",
        sync_to_thread=False,
    )
    def key(self, web_push: WebPush) -> PushKey:
        """Return the public key that browsers bind subscriptions to."""
        return PushKey(web_push.push_service.public_key)

    @put(
        "/",
        status_code=204,
        security=BEARER,
        responses=documented(400, 401, 403, 503, problem=True),
        summary="Have news pushed to a device",
    )
    async def subscribe(
        self, data: JSONBody[DeviceInput], caller: Caller, web_push: WebPush
    ) -> None:
        """Push the caller's news to it from now on; it ends with the session that asked for it."""
        await web_push.subscribe(caller, data.subscription())

    @delete(
        "/",
        security=BEARER,
        responses=documented(400, 401, 403, 503, problem=True),
        summary="Push no more to a device",
    )
    async def unsubscribe(
        self, caller: Caller, web_push: WebPush, endpoint: FromQuery[str]
    ) -> None:
        """Forget one of the caller's devices; another's stays."""
        await web_push.unsubscribe(caller, endpoint)
