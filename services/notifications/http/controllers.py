"""The endpoints of notifications: decode, call a use case, encode."""

from typing import Annotated

from litestar import Controller, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter, URLEncodedBody

from services.contracts.errors import InvalidError
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.error_responses import exception_handler, problem
from services.kit.identity.verifier import TokenVerifier
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.http import schemas
from services.notifications.http.schemas import (
    Done,
    Logout,
    NewerPage,
    NotificationList,
    OnlineStatus,
    Position,
    PreferencesInput,
    PreferencesView,
)

DEFAULT_LIMIT = 20
MAX_LIMIT = 100
FLAGS = {"": False, "false": False, "true": True}
# A logout token has about a thousand; anybody can send one.
MAX_LOGOUT_BYTES = 16_000

Notifications = NamedDependency[NotificationUseCases]
Limit = FromQuery[str | None]
UnreadOnly = Annotated[str, QueryParameter(name="unreadOnly")]


def _flag(field: str, text: str) -> bool:
    if text not in FLAGS:
        raise InvalidError(f"{field}: expected true or false", field=field)
    return FLAGS[text]


class NotificationController(Controller):
    """What the caller was told."""

    tags = ("notifications",)
    security = BEARER

    @get("/", responses=documented(400, 401, 403, 503), summary="What you were told")
    async def page(
        self,
        caller: Caller,
        notifications: Notifications,
        limit: Limit = None,
        offset: Limit = None,
        unread_only: UnreadOnly = "",
    ) -> NotificationList:
        """Return it newest first; it is read by that, and still says what it was before."""
        asked = paging.exact_window(limit, offset, default=DEFAULT_LIMIT, maximum=MAX_LIMIT)
        only = _flag("unreadOnly", unread_only)
        return schemas.listed(await notifications.page(caller, asked, unread_only=only))

    @get("/unread-count", responses=documented(401, 403, 503), summary="How much you have not read")
    async def unread(self, caller: Caller, notifications: Notifications) -> int:
        """Return a bare number: existing clients show what `Number()` makes of the body."""
        return await notifications.unread(caller)

    @post(
        "/read-all",
        status_code=200,
        responses=documented(401, 403, 503),
        summary="Mark everything as read",
    )
    async def read_all(self, caller: Caller, notifications: Notifications) -> Done:
        """Note that the caller read all of this list; kinds that only `/v2` has stay unread."""
        await notifications.read_all(caller)
        return Done(message="everything is read", success=True)

    @post(
        "/{notification_id:str}",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        summary="Mark one as read",
    )
    async def read(
        self, notification_id: FromPath[str], caller: Caller, notifications: Notifications
    ) -> Done:
        """Note that the caller read one of theirs."""
        await notifications.read(caller, notification_id)
        return Done(message="it is read", success=True)

    @get(
        "/users/{user_id:str}/is-online",
        responses=documented(401, 403, 503),
        summary="Whether somebody is connected",
    )
    async def is_online(
        self, user_id: FromPath[str], caller: Caller, notifications: Notifications
    ) -> OnlineStatus:
        """Return whether a conversation partner is connected. Other users appear offline."""
        return OnlineStatus(user_id, await notifications.is_online(caller, user_id))


@post(
    "/backchannel-logout",
    status_code=200,
    request_max_body_size=MAX_LOGOUT_BYTES,
    tags=["sessions"],
    responses=documented(400, 503),
    summary="A session has ended",
)
async def backchannel_logout(
    data: URLEncodedBody[Logout], request: AnyRequest, notifications: Notifications
) -> None:
    """End the sockets of a session, as OpenID Connect Back-Channel Logout has it."""
    verifier: TokenVerifier = request.app.state.verifier
    session = await verifier.ended_session(data.logout_token)
    await notifications.end_session(session)


class NewerController(Controller):
    """Everything the caller was told, of kinds that older clients do not know, too."""

    path = "/v2/notifications"
    tags = ("notifications",)
    security = BEARER
    exception_handlers = {Exception: exception_handler(problem)}  # noqa: RUF012 - as the framework reads it

    @get("/", responses=documented(400, 401, 403, 503, problem=True), summary="Your notifications")
    async def page(
        self,
        caller: Caller,
        notifications: Notifications,
        limit: Limit = None,
        before: Limit = None,
        grouped: FromQuery[str] = "",
    ) -> NewerPage:
        """Return them newest first; `before` the number at which a page ended, the next one."""
        size = paging.whole("limit", limit, DEFAULT_LIMIT, 1, MAX_LIMIT)
        number = paging.whole("before", before, 0, 1) or None
        together = _flag("grouped", grouped)
        return schemas.newer(await notifications.newer(caller, number, size, grouped=together))

    @put(
        "/read",
        status_code=204,
        responses=documented(400, 401, 403, 503, problem=True),
        summary="Mark them as read",
    )
    async def read(
        self, data: JSONBody[Position], caller: Caller, notifications: Notifications
    ) -> None:
        """Note that the caller read everything up to a number."""
        await notifications.read_up_to(caller, data.up_to)

    @get(
        "/preferences",
        responses=documented(401, 403, 503, problem=True),
        summary="What you are told, and how",
    )
    async def preferences(self, caller: Caller, notifications: Notifications) -> PreferencesView:
        """Return what the caller muted, and what comes by e-mail."""
        return schemas.preferences(await notifications.preferences(caller))

    @put(
        "/preferences",
        responses=documented(400, 401, 403, 404, 503, problem=True),
        summary="Choose what you are told, and how",
    )
    async def prefer(
        self, data: JSONBody[PreferencesInput], caller: Caller, notifications: Notifications
    ) -> PreferencesView:
        """Change what is given; it counts from now on."""
        changed = await notifications.prefer(caller, **schemas.changes(data))
        return schemas.preferences(changed)
