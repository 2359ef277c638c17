"""Routes for notification lists, preferences, presence and back-channel logout."""

from typing import Annotated

from litestar import Controller, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter, URLEncodedBody

from services.contracts.errors import InvalidError
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, LOW_RISK, AnyRequest, Caller
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.identity.verifier import TokenVerifier
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.http import schemas
from services.notifications.http.schemas import (
    Done,
    Logout,
    NotificationList,
    NotificationPageV2,
    OnlineStatus,
    Position,
    PreferencesInput,
    PreferencesView,
)

DEFAULT_LIMIT = 20
MAX_LIMIT = 100
FLAGS = {"": False, "false": False, "true": True}
# The logout route is public, so its body is limited. A real token is about 1,000 bytes.
MAX_LOGOUT_BYTES = 16_000

Notifications = NamedDependency[NotificationUseCases]
Limit = FromQuery[str | None]
UnreadOnly = Annotated[str, QueryParameter(name="unreadOnly")]


def _flag(field: str, text: str) -> bool:
    if text not in FLAGS:
        raise InvalidError(f"{field}: expected true or false", field=field)
    return FLAGS[text]


class NotificationController(Controller):
    """The v1 notification routes, used by legacy clients."""

    tags = ("notifications",)
    security = BEARER

    @DEEP_PAGES
    @get(
        "/",
        responses=documented(400, 401, 403, 503),
        operation_id="listNotificationsV1",
        legacy=True,
        summary="List notifications (v1)",
    )
    async def page(
        self,
        caller: Caller,
        notifications: Notifications,
        limit: Limit = None,
        offset: Limit = None,
        unread_only: UnreadOnly = "",
    ) -> NotificationList:
        """Return the caller's notifications, newest first, and mark them as read.

        The response shows each notification's `read` value from before this request.
        """
        window = paging.exact_window(limit, offset, default=DEFAULT_LIMIT, maximum=MAX_LIMIT)
        is_unread_only = _flag("unreadOnly", unread_only)
        return schemas.list_view(
            await notifications.page(caller, window, unread_only=is_unread_only)
        )

    @get(
        "/unread-count",
        responses=documented(401, 403, 503),
        opt=LOW_RISK,
        operation_id="countUnreadNotifications",
        legacy=True,
        summary="Count unread notifications",
    )
    async def unread(self, caller: Caller, notifications: Notifications) -> int:
        """Return the number of unread v1 notifications as a bare JSON number."""
        return await notifications.unread(caller)

    @post(
        "/read-all",
        status_code=200,
        responses=documented(401, 403, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="markAllNotificationsRead",
        legacy=True,
        summary="Mark all notifications as read",
    )
    async def read_all(self, caller: Caller, notifications: Notifications) -> Done:
        """Mark all v1 notifications as read. Types that only `/v2` lists stay unread."""
        await notifications.read_all(caller)
        return Done(message="all notifications marked as read", success=True)

    @post(
        "/{notification_id:str}",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="markNotificationRead",
        legacy=True,
        summary="Mark a notification as read",
    )
    async def read(
        self, notification_id: FromPath[str], caller: Caller, notifications: Notifications
    ) -> Done:
        """Mark one of the caller's notifications as read."""
        await notifications.read(caller, notification_id)
        return Done(message="notification marked as read", success=True)

    @get(
        "/users/{user_id:str}/is-online",
        responses=documented(401, 403, 503),
        opt=LOW_RISK,
        operation_id="getOnlineStatus",
        legacy=True,
        summary="Get a user's online status",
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
    operation_id="backchannelLogout",
    summary="End a login session",
)
async def backchannel_logout(
    data: URLEncodedBody[Logout], request: AnyRequest, notifications: Notifications
) -> None:
    """Close a session's sockets. Keycloak calls this (OpenID Connect Back-Channel Logout)."""
    verifier: TokenVerifier = request.app.state.verifier
    session = await verifier.ended_session(data.logout_token)
    await notifications.end_session(session)


class NotificationControllerV2(Controller):
    """The v2 notification routes, which cover all notification types."""

    path = "/v2/notifications"
    tags = ("notifications",)
    security = BEARER

    @get(
        "/",
        responses=documented(400, 401, 403, 503),
        operation_id="listNotifications",
        summary="List notifications",
    )
    async def page(
        self,
        caller: Caller,
        notifications: Notifications,
        limit: Limit = None,
        cursor: FromQuery[str | None] = None,
        grouped: FromQuery[str] = "",
    ) -> NotificationPageV2:
        """Return the caller's notifications, newest first, without marking them as read."""
        size = paging.page_size(limit)
        number = paging.decode_cursor(cursor) or None
        is_grouped = _flag("grouped", grouped)
        return schemas.page_view_v2(
            await notifications.page_v2(caller, number, size, grouped=is_grouped)
        )

    @put(
        "/read",
        status_code=204,
        responses=documented(400, 401, 403, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="markNotificationsRead",
        summary="Mark notifications as read",
    )
    async def read(
        self, data: JSONBody[Position], caller: Caller, notifications: Notifications
    ) -> None:
        """Mark the caller's notifications as read, up to and including a sequence number."""
        await notifications.read_up_to(caller, data.up_to)

    @get(
        "/preferences",
        responses=documented(401, 403, 503),
        operation_id="getNotificationPreferences",
        summary="Get notification preferences",
    )
    async def preferences(self, caller: Caller, notifications: Notifications) -> PreferencesView:
        """Return the caller's muted types and their email and web push settings."""
        return schemas.preferences(await notifications.preferences(caller))

    @put(
        "/preferences",
        responses=documented(400, 401, 403, 404, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="updateNotificationPreferences",
        summary="Update notification preferences",
    )
    async def set_preferences(
        self, data: JSONBody[PreferencesInput], caller: Caller, notifications: Notifications
    ) -> PreferencesView:
        """Update the preferences in the request. Omitted fields keep their values."""
        changed = await notifications.set_preferences(caller, **schemas.preference_changes(data))
        return schemas.preferences(changed)
