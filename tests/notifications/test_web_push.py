"""Web push encryption, endpoint allowlist and delivery."""

import asyncio
import base64
from dataclasses import replace
from datetime import timedelta
from typing import Any

import httpx
import msgspec
import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from joserfc import jwt
from joserfc.jwk import ECKey

from error_assertions import raised_error
from fakes import Clock, Restrictions
from notifications.fakes import Sockets
from services.contracts.errors import UnauthenticatedError
from services.kit.identity.verifier import Identity
from services.kit.storage.mongo import Mongo
from services.notifications.app import build_use_cases
from services.notifications.application.deliveries import MAX_TRIES, DeliveryWorker
from services.notifications.application.web_push import WebPushUseCases
from services.notifications.domain import Preferences, QuietHours, Subscription, notification
from services.notifications.gateways.web_push import CURVE, WebPush, encrypt
from services.notifications.storage.delivery_schedule import MongoRecipients
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.stores import INDEXES, mongo_stores
from services.notifications.storage.subscriptions import MAX_DEVICES

pytestmark = pytest.mark.shared_database

SERVICE = "https://fcm.googleapis.com/fcm/send/"
# RFC 8291, section 5.
DEVICE = Subscription(
    endpoint=f"{SERVICE}one",
    p256dh="BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
    auth="BTBZMqHH6r4Tts7J_aSIgg",
    language="it",
)
SERVER_KEY = "yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"
SALT = "DGv6ra1nlYgDCS1FRnbzlw"
CONTENT = b"When I grow up, I want to be a watermelon"
BODY = (
    "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6Tl"
    "zAC8wEqKK6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
)
ANNA = Identity("s", "anna", frozenset(), "web", 0.0, session="of anna")


def _bytes(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def test_encryption_matches_rfc_8291_example() -> None:
    key = ec.derive_private_key(int.from_bytes(_bytes(SERVER_KEY)), CURVE)
    assert encrypt(CONTENT, DEVICE, key, _bytes(SALT)) == _bytes(BODY)


@pytest.mark.parametrize(
    "endpoint",
    [
        "http://fcm.googleapis.com/x",
        "https://127.0.0.1/x",
        "https://mongodb:27017/",
        "https://fcm.googleapis.com:8443/x",
        "https://fcm.googleapis.com@127.0.0.1/x",
        "https://127.0.0.1#.fcm.googleapis.com/",
        "https://127.0.0.1?.fcm.googleapis.com/",
        "https://127.0.0.1\\.fcm.googleapis.com/",
        "https://notfcm.googleapis.com/x",
        "https://[::1/x",
    ],
)
def test_endpoint_outside_allowlist_is_rejected(endpoint: str) -> None:
    service = WebPush(lambda: "key", "a@example.com", httpx.AsyncClient())
    expected = ("endpoint", "endpoint: expected the address of a browser's push service")
    assert raised_error(lambda: service.check(endpoint)) == expected
    service.check("https://web.push.apple.com/QGu")


class FakePushService:
    """Fake push service that verifies the VAPID header and returns configured status codes."""

    def __init__(self) -> None:
        self.statuses: dict[str, int] = {}
        self.called: list[str] = []
        self.key = ""

    async def __call__(self, request: httpx.Request) -> httpx.Response:
        kind, _, rest = request.headers["authorization"].partition(" ")
        token, key = [value.partition("=")[2] for value in rest.split(", ")]
        assert (kind, key, request.headers["content-encoding"]) == ("vapid", self.key, "aes128gcm")
        point = _bytes(key)
        x, y = [
            base64.urlsafe_b64encode(value).decode().rstrip("=")
            for value in (point[1:33], point[33:])
        ]
        public = ECKey.import_key({"kty": "EC", "crv": "P-256", "x": x, "y": y})
        assert jwt.decode(token, public, ["ES256"]).claims["aud"] == "https://fcm.googleapis.com"
        name = request.url.path.rpartition("/")[2]
        self.called.append(name)
        return httpx.Response(self.statuses.get(name, 201))


class PushHarness:
    """A web push delivery worker connected to a fake push service."""

    def __init__(self, database: Mongo) -> None:
        self.clock = Clock()
        self.devices = FakePushService()
        self.sockets = Sockets()
        self.database = database
        self.stored = MongoNotifications(database, Restrictions(), clock=self.clock)
        client = httpx.AsyncClient(transport=httpx.MockTransport(self.devices))
        service = WebPush(lambda: "key", "a@example.com", client)
        self.devices.key = service.public_key
        repositories = replace(mongo_stores(database, Restrictions()), notifications=self.stored)
        self.use_cases = WebPushUseCases(
            pending=build_use_cases(repositories, self.sockets).pending,
            notifications=self.stored,
            subscriptions=repositories.subscriptions,
            realtime=self.sockets,
            push_service=service,
        )
        recipients = MongoRecipients(database, "push", clock=self.clock)
        self.worker = DeliveryWorker(recipients=recipients, sender=self.use_cases, clock=self.clock)

    async def subscribe(self, *names: str) -> None:
        for name in names:
            device = msgspec.structs.replace(DEVICE, endpoint=SERVICE + name)
            await self.use_cases.subscribe(ANNA, device)

    async def notify(self, event_id: str) -> None:
        item = notification("like", "anna", {"userName": "Ada"}, ["ada", event_id], self.clock())
        await self.database.transaction(lambda: self.stored.append([item]))

    async def write(self, sender: str, message_id: str) -> None:
        metadata = {"senderId": sender, "senderName": sender, "message": "Ciao"}
        item = notification("message", "anna", metadata, [sender, message_id], self.clock())
        await self.database.transaction(lambda: self.stored.append([item]))

    async def push(self, **elapsed: float) -> list[str]:
        """Advance the clock, send due pushes, and return the names of the devices called."""
        self.clock.now += timedelta(**elapsed)
        self.devices.called.clear()
        while await self.worker.send_next():
            pass
        return sorted(self.devices.called)


@pytest.fixture
async def harness(database: Mongo) -> PushHarness:
    await database.ensure_indexes(INDEXES)
    return PushHarness(database)


async def test_each_device_gets_one_push_and_expired_subscriptions_are_deleted(
    harness: PushHarness,
) -> None:
    await harness.subscribe("well", "busy", "gone", "lost", "rekeyed")
    harness.devices.statuses = {"busy": 500, "gone": 410, "lost": 404, "rekeyed": 403}
    await harness.notify("e")
    assert await harness.push() == ["busy", "gone", "lost", "rekeyed", "well"]
    assert await harness.push(minutes=16) == ["busy"]
    harness.devices.statuses = {}
    assert await harness.push(minutes=16) == ["busy"]
    assert await harness.push(minutes=16) == []
    await harness.notify("f")
    assert await harness.push() == ["busy", "well"]


async def test_push_is_skipped_for_online_user_or_read_notification(harness: PushHarness) -> None:
    await harness.notify("before")
    await harness.subscribe("phone")
    assert await harness.push() == []
    await harness.notify("read")
    await harness.stored.mark_read("anna")
    assert await harness.push() == []
    harness.sockets.pushes["anna", 1] = None  # type: ignore[assignment]
    await harness.notify("heard")
    assert await harness.push() == []


async def test_subscription_belongs_to_last_user_and_ends_with_session(
    harness: PushHarness,
) -> None:
    await harness.subscribe("shared", "own")
    bruno = Identity("s", "bruno", frozenset(), "web", 0.0, session="of bruno")
    shared = msgspec.structs.replace(DEVICE, endpoint=f"{SERVICE}shared")
    await harness.use_cases.subscribe(bruno, shared)
    await harness.use_cases.unsubscribe(ANNA, shared.endpoint)
    await harness.notify("e")
    assert await harness.push() == ["own"]
    assert list(await harness.use_cases.subscriptions.list_for_user("bruno")) == [shared]
    await harness.stored.end_session("of anna")
    assert not await harness.use_cases.subscriptions.list_for_user("anna")
    with pytest.raises(UnauthenticatedError):
        await harness.subscribe("late")
    await harness.stored.end_session("of carla")
    carla = Identity("s", "carla", frozenset(), "web", 0.0, session="of carla")
    with pytest.raises(UnauthenticatedError):
        await harness.use_cases.subscribe(carla, shared)
    # Bruno keeps the subscription, and Carla's rejected request stored nothing.
    assert list(await harness.use_cases.subscriptions.list_for_user("bruno")) == [shared]
    assert await harness.database["recipients"].find_one({"_id": "carla"}) is None
    await harness.notify("f")
    assert await harness.push() == []


async def test_notification_during_delivery_is_sent_in_next_delivery(harness: PushHarness) -> None:
    await harness.subscribe("phone")
    await harness.notify("first")
    recipients = harness.worker.recipients
    claimed = await recipients.claim()
    assert claimed is not None
    await harness.notify("second")
    assert await harness.push() == []
    assert len(await harness.use_cases.pending.load(claimed, ["like"])) == 1
    await recipients.finish(claimed, is_sent=True)
    assert await harness.push() == ["phone"]


async def test_failing_device_does_not_affect_other_devices(harness: PushHarness) -> None:
    await harness.subscribe("well", "busy")
    harness.devices.statuses = {"busy": 500}
    for number in range(MAX_TRIES + 2):
        await harness.write("club", str(number))
        assert await harness.push() == ["busy", "well"]
    await harness.write("anna", "her own answer")
    assert await harness.push() == ["busy"]


@pytest.mark.parametrize("is_connected", [True, False])
async def test_chat_message_in_quiet_hours_is_pushed_later_only_if_user_was_offline(
    harness: PushHarness, *, is_connected: bool
) -> None:
    await harness.subscribe("phone")
    hour = harness.clock().hour
    await harness.stored.set_preferences(
        "anna", Preferences(quiet_hours=QuietHours(hour, (hour + 3) % 24))
    )
    if is_connected:
        harness.sockets.pushes["anna", 1] = None  # type: ignore[assignment]
    await harness.write("club", "m")
    assert await harness.push() == []
    harness.sockets.pushes.clear()
    assert await harness.push(hours=3) == ([] if is_connected else ["phone"])


async def test_subscriptions_per_user_are_limited(harness: PushHarness) -> None:
    await harness.subscribe(*map(str, range(MAX_DEVICES + 2)))
    assert await harness.use_cases.subscriptions.delete_all_for("anna") == MAX_DEVICES


async def test_concurrent_preference_updates_are_all_saved(database: Mongo) -> None:
    await database.ensure_indexes(INDEXES)
    use_cases = build_use_cases(mongo_stores(database, Restrictions()), Sockets()).notifications
    changes: dict[str, Any] = {"daily": True, "mailed": frozenset(), "time_zone": "Europe/Rome"}
    await asyncio.gather(
        *(use_cases.set_preferences(ANNA, **{name: value}) for name, value in changes.items())
    )
    assert await use_cases.preferences(ANNA) == Preferences(**changes)


async def test_subscription_with_invalid_host_is_deleted(harness: PushHarness) -> None:
    odd = msgspec.structs.replace(DEVICE, endpoint="https://xn--a.push.apple.com/x")
    await harness.use_cases.subscribe(ANNA, odd)
    await harness.notify("e")
    assert await harness.push() == []
    assert not await harness.use_cases.subscriptions.list_for_user("anna")


async def test_unexpected_error_is_retried_without_stopping_worker(
    harness: PushHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    await harness.subscribe("phone")
    await harness.notify("e")
    monkeypatch.setattr("services.notifications.application.templates.render_line", None)
    assert await harness.push() == []
    monkeypatch.undo()
    assert await harness.push(minutes=16) == ["phone"]


@pytest.mark.parametrize("kind", ["new_event", "reminder", "event-cancelled"])
async def test_chat_message_is_pushed_before_pending_fan_out(
    harness: PushHarness, kind: Any
) -> None:
    followers = [f"follower-{number}" for number in range(20)]
    await harness.database["recipients"].insert_many(
        {"_id": user_id, "hasDevices": True} for user_id in followers
    )
    await harness.stored.append(
        [notification(kind, user_id, {}, ["night"], harness.clock()) for user_id in followers]
    )
    await harness.subscribe("phone")
    harness.clock.now += timedelta(minutes=1)
    await harness.write("club", "hello")
    await harness.worker.send_next()
    assert harness.devices.called == ["phone"]
