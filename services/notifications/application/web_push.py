"""Pushing news to the devices of users who are not connected (RFC 8030)."""

import asyncio
from dataclasses import dataclass
from typing import ClassVar

import msgspec
from msgspec.structs import replace

from services.contracts.errors import UnauthenticatedError
from services.kit.identity.verifier import Identity
from services.notifications.application import wording
from services.notifications.application.deliveries import Deliveries
from services.notifications.application.ports import PushService, Recipient
from services.notifications.domain import Channel, Subscription

MAX_LINE = 300


class PushedNews(msgspec.Struct, frozen=True, rename="camel"):
    """What a device is told; ``tag`` tells news from other news, the ids where to read more."""

    body: str
    tag: str
    type: str
    event_id: str | None = None
    conversation_id: str | None = None


@dataclass(frozen=True, kw_only=True)
class WebPushUseCases(Deliveries):
    """The use cases, on ports."""

    channel: ClassVar[Channel] = "push"
    push_service: PushService

    async def subscribe(self, caller: Identity, subscription: Subscription) -> None:
        """Push to a device of the caller from now on, and nobody else's news.

        Raises:
            InvalidError: its address is of no service that browsers use.
            UnauthenticatedError: who has left or signed out; a token may outlive both.
        """
        user_id = caller.as_user()
        self.push_service.check(subscription.endpoint)
        gone = UnauthenticatedError("you are not signed in any more")
        if await self.notifications.has_left(user_id, caller.session):
            raise gone
        await self.subscriptions.put(user_id, caller.session, subscription)
        # Once more: a session that ended in between found nothing to forget yet.
        if await self.notifications.has_left(user_id, caller.session):
            await self.subscriptions.remove(subscription.endpoint)
            raise gone

    async def unsubscribe(self, caller: Identity, endpoint: str) -> None:
        """Push no more to a device of the caller.

        Raises:
            InvalidError: as `subscribe`.
        """
        self.push_service.check(endpoint)
        await self.subscriptions.remove(endpoint, caller.as_user())

    async def has_heard(self, recipient: Recipient, /) -> bool:
        """Tell whether somebody is connected, and so has their news by a socket."""
        return await self.live.is_online(recipient.user_id)

    async def send(self, recipient: Recipient) -> bool:
        """Push to each device what is still news to it."""
        devices = await self.subscriptions.of(recipient.user_id)
        pushes = [
            self._push(one, replace(recipient, told=max(number, recipient.told)))
            for one, number in devices.items()
            if number < recipient.number
        ]
        outcomes = await asyncio.gather(*pushes, return_exceptions=True)
        failures = [one for one in outcomes if isinstance(one, BaseException)]
        if failures:  # the others have it, and get it no second time
            raise failures[0]
        return any(outcomes)

    async def _push(self, device: Subscription, recipient: Recipient) -> bool:
        """Push to a device, or forget one whose subscription has ended; ``False`` without news."""
        items = await self.news(recipient, recipient.preferences.pushed)
        if not items:
            return False
        newest = items[0]
        line = wording.line(newest, device.language)
        if len(items) > 1:
            line = f"{line} (+{len(items) - 1})"
        news = PushedNews(
            line[:MAX_LINE],
            newest.id,
            newest.kind,
            newest.metadata.get("eventId"),
            newest.metadata.get("conversationId"),
        )
        if await self.push_service.send(device, msgspec.json.encode(news)):
            await self.subscriptions.note(device, recipient.number)
        else:
            await self.subscriptions.remove(device.endpoint)
        return True
