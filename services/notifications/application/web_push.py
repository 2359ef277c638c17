"""Sends web push messages (RFC 8030) to users who have no open socket."""

import asyncio
from dataclasses import dataclass
from typing import ClassVar

import msgspec
from msgspec.structs import replace

from services.contracts.branding import active_branding
from services.contracts.errors import UnauthenticatedError
from services.kit.identity.verifier import Identity
from services.notifications.application import templates
from services.notifications.application.deliveries import PendingNotifications
from services.notifications.application.ports import (
    Notifications,
    PushService,
    Realtime,
    Subscriptions,
)
from services.notifications.domain import Channel, Recipient, Subscription

MAX_BODY_LENGTH = 300


class WebPushPayload(msgspec.Struct, frozen=True, rename="camel"):
    """The JSON payload of a web push message.

    `tag` is the notification's ID. The event or conversation ID selects the page to open.
    `title` is the site's name, which a device's service worker may have cached before a change.
    """

    body: str
    tag: str
    type: str
    event_id: str | None = None
    conversation_id: str | None = None
    title: str = msgspec.field(default_factory=lambda: active_branding().name)


@dataclass(frozen=True, kw_only=True)
class WebPushUseCases:
    """Manages push subscriptions and sends web push messages."""

    channel: ClassVar[Channel] = "push"
    pending: PendingNotifications
    notifications: Notifications
    subscriptions: Subscriptions
    realtime: Realtime
    push_service: PushService

    async def subscribe(self, caller: Identity, subscription: Subscription) -> None:
        """Register a browser's push subscription for the caller, replacing any previous owner.

        Raises:
            InvalidError: the endpoint is not a known push service.
            UnauthenticatedError: the account was deleted or the login session has ended.
            ForbiddenError: the caller is a service account.
        """
        user_id = caller.as_user()
        self.push_service.check(subscription.endpoint)
        signed_out_error = UnauthenticatedError("you are not signed in any more")
        if await self.notifications.is_signed_out(user_id, caller.session):
            raise signed_out_error
        await self.subscriptions.put(user_id, caller.session, subscription)
        # Check again, because a concurrent logout may have missed the new subscription.
        if await self.notifications.is_signed_out(user_id, caller.session):
            await self.subscriptions.remove(subscription.endpoint)
            raise signed_out_error

    async def unsubscribe(self, caller: Identity, endpoint: str) -> None:
        """Delete one of the caller's push subscriptions.

        Raises:
            InvalidError: the endpoint is not a known push service.
            ForbiddenError: the caller is a service account.
        """
        self.push_service.check(endpoint)
        await self.subscriptions.remove(endpoint, caller.as_user())

    async def should_skip(self, recipient: Recipient, /) -> bool:
        """Return whether the user is online and so receives notifications over a socket."""
        return await self.realtime.is_online(recipient.user_id)

    async def send(self, recipient: Recipient) -> bool:
        """Push pending notifications to each of the user's devices.

        Return False if no device had pending notifications.

        Raises:
            UnavailableError: a push service failed, and the delivery can be retried.
        """
        devices = await self.subscriptions.list_for_user(recipient.user_id)
        pushes = [
            self._push(
                device, replace(recipient, delivered_up_to=max(number, recipient.delivered_up_to))
            )
            for device, number in devices.items()
            if number < recipient.number
        ]
        outcomes = await asyncio.gather(*pushes, return_exceptions=True)
        failures = [outcome for outcome in outcomes if isinstance(outcome, BaseException)]
        if failures:  # The retry skips the devices that already received the message.
            raise failures[0]
        return any(outcomes)

    async def _push(self, device: Subscription, recipient: Recipient) -> bool:
        """Push to one device, and delete its subscription if it has expired.

        Return False if the device had no pending notifications.
        """
        items = await self.pending.load(recipient, recipient.preferences.pushed_kinds)
        if not items:
            return False
        newest = items[0]
        body = templates.render_line(newest, device.language)
        if len(items) > 1:
            body = f"{body} (+{len(items) - 1})"
        payload = WebPushPayload(
            body[:MAX_BODY_LENGTH],
            newest.id,
            newest.kind,
            newest.metadata.get("eventId"),
            newest.metadata.get("conversationId"),
        )
        if await self.push_service.send(device, msgspec.json.encode(payload)):
            await self.subscriptions.mark_delivered(device, recipient.number)
        else:
            await self.subscriptions.remove(device.endpoint)
        return True
