"""One notification per follower for a burst of new events, on a real database."""

import asyncio
from collections.abc import Sequence
from typing import Any
from unittest.mock import AsyncMock

import pytest

from api_documents import check_socket_event
from fakes import Clock, Restrictions
from notifications.fakes import Sockets
from services.contracts.messages import (
    ArtistAnnounced,
    BlockCreated,
    EventCancelled,
    EventPublished,
    EventUpdated,
    FollowCreated,
    Message,
)
from services.kit.http.paging import Window
from services.kit.messaging.consumer import Delivery
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.notifications import messaging
from services.notifications.app import build_handler_dependencies, build_use_cases
from services.notifications.application import templates
from services.notifications.application.new_events import BURST_PERIOD
from services.notifications.domain import Notification, Preferences, Recipient
from services.notifications.storage.stores import mongo_stores


class Service:
    """The notifications service, in which Anna follows the club."""

    def __init__(self, database: Mongo) -> None:
        self.database = database
        self.clock = Clock()
        self.clock.now = utc_now()
        self.sockets = Sockets()
        self.stores = mongo_stores(database, Restrictions())
        self.use_cases = build_use_cases(self.stores, self.sockets, self.clock)
        self._handlers = messaging.subscriptions.handlers(
            build_handler_dependencies(self.stores, self.use_cases, AsyncMock(), AsyncMock())
        )
        self._version = 0

    async def consume(self, *messages: Message) -> None:
        for message in messages:
            await self._handle(message)

    async def _handle(self, message: Message) -> None:
        self._version += 1
        delivery = Delivery(f"m{self._version}", "k", self._version, self.clock().isoformat())
        await self.database.transaction(lambda: self._handlers[type(message)](message, delivery))

    async def deliver(self, *messages: Message) -> None:
        await self.consume(*messages)
        while await self.database.transaction(self.use_cases.announcements.deliver_batch):
            pass

    async def listed(self, user_id: str = "anna") -> Sequence[Notification]:
        """Return the list that old clients read."""
        return await self.stores.notifications.page(user_id, "v1", Window(20, 0))

    async def metadata(self, user_id: str = "anna") -> list[Any]:
        return [item.metadata for item in await self.listed(user_id)]


@pytest.fixture
async def service(database: Mongo) -> Service:
    service = Service(database)
    await service.consume(
        FollowCreated(followed_id="club", follower_id="anna", follower_name="", follower_avatar="")
    )
    return service


def published(event_id: str) -> EventPublished:
    return EventPublished(event_id=event_id, name="Friday", creator_id="club", creator_name="Club")


def announced(event_id: str, name: str, *follower_ids: str) -> ArtistAnnounced:
    return ArtistAnnounced(
        event_id=event_id,
        event_name="Friday",
        creator_id="club",
        creator_name="Club",
        artist_id=f"artist_{name}",
        artist_name=name,
        follower_ids=list(follower_ids or ["anna"]),
    )


async def test_eight_nights_and_two_artists_notify_once_in_every_channel(service: Service) -> None:
    for night in range(8):
        event_id = f"night{night}"
        await service.deliver(published(event_id), announced(event_id, "Kruder & Co"))
        await service.deliver(announced(event_id, "volt.example"))

    (item,) = await service.listed()
    assert (item.type, item.metadata["eventId"]) == ("new_event", "night0")
    assert item.metadata["moreEvents"] == 7
    (push,) = service.sockets.of("anna")
    assert push.event == "new_event"
    check_socket_event(push.event, {**push.data, "metadata": item.metadata, "number": push.number})
    # Emails and web pushes are scheduled by sequence number, and rendered from the pending items.
    assert await service.database["recipients"].distinct("number", {"_id": "anna"}) == [1]
    recipient = Recipient(
        user_id="anna", number=99, delivered_up_to=0, tries=1, preferences=Preferences()
    )
    (pending,) = await service.use_cases.pending.load(recipient, ["new_event"])
    line = templates.render_line(pending, "en")
    assert line.endswith("Plus 7 more events. You follow Kruder & Co and volt.example")
    email = templates.render_digest([pending], "en", app_url="/", unsubscribe_url="/u")
    assert "Kruder &amp; Co and volt. example" in email.html


async def test_concurrent_replicas_notify_once(service: Service) -> None:
    await service.consume(*(published(f"night{night}") for night in range(8)))
    await asyncio.gather(*(service.deliver() for _ in range(3)))
    assert [metadata["moreEvents"] for metadata in await service.metadata()] == [7]


async def test_later_night_notifies_again_but_late_artist_of_known_night_does_not(
    service: Service,
) -> None:
    await service.deliver(published("first"), published("second"))
    service.clock.now += BURST_PERIOD
    await service.deliver(announced("first", "Volt"), announced("second", "Volt", "anna", "bea"))
    assert len(await service.listed()) == 1
    assert [metadata["artistNames"] for metadata in await service.metadata("bea")] == [["Volt"]]
    await service.deliver(published("third"))
    assert [metadata["eventId"] for metadata in await service.metadata()] == ["third", "first"]
    assert not await service.database["announcements"].find_one({"userIds": "bea"})


async def test_replacement_of_cancelled_event_gets_its_own_notification(service: Service) -> None:
    await service.deliver(published("wrong"))
    await service.deliver(EventCancelled(event_id="wrong"), published("right"))
    assert [metadata["eventId"] for metadata in await service.metadata()] == ["right", "wrong"]


async def test_artist_notification_respects_blocks_preferences_erasure_and_unlisting(
    service: Service,
) -> None:
    user_ids = ["blocked", "muted", "erased", "fan"]
    await service.stores.notifications.set_preferences(
        "muted", Preferences(muted=frozenset({"new_event"}))
    )
    await service.stores.interests.delete("erased")
    await service.deliver(
        BlockCreated(blocker_id="club", blocked_id="blocked"), announced("e", "Volt", *user_ids)
    )
    assert [user_id for user_id in user_ids if await service.listed(user_id)] == ["fan"]
    unlisted = EventUpdated(event_id="secret", status="PUBLISHED", unlisted=True)
    await service.deliver(unlisted, announced("secret", "Volt"))
    assert await service.listed() == []
