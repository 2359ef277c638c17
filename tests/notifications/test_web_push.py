"""Web push: encrypted as the RFC's example, only to browsers' services, and to each device once."""

import asyncio
import base64
from datetime import timedelta
from typing import Any

import httpx
import msgspec
import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from joserfc import jwt
from joserfc.jwk import ECKey

from error_assertions import refusal
from fakes import Clock
from notifications.fakes import Sockets
from services.contracts.errors import UnauthenticatedError
from services.kit.identity.verifier import Identity
from services.kit.storage.mongo import Mongo
from services.notifications.application.deliveries import MAX_TRIES
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.application.web_push import WebPushUseCases
from services.notifications.domain import Preferences, QuietHours, Subscription, notification
from services.notifications.gateways.web_push import CURVE, WebPush, encrypted
from services.notifications.storage.channels import MongoRecipients
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.stores import INDEXES, stores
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
OURS = "yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"
SALT = "DGv6ra1nlYgDCS1FRnbzlw"
CONTENT = b"When I grow up, I want to be a watermelon"
BODY = (
    "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6Tl"
    "zAC8wEqKK6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
)
ANNA = Identity("s", "anna", frozenset(), "web", 0.0, session="of anna")


def _bytes(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def test_the_encryption_is_that_of_the_rfc() -> None:
    key = ec.derive_private_key(int.from_bytes(_bytes(OURS)), CURVE)
    assert encrypted(CONTENT, DEVICE, key, _bytes(SALT)) == _bytes(BODY)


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
def test_no_other_address_is_ever_called(endpoint: str) -> None:
    service = WebPush(lambda: "key", "a@example.com", httpx.AsyncClient())
    expected = ("endpoint", "endpoint: expected the address of a browser's push service")
    assert refusal(lambda: service.check(endpoint)) == expected
    service.check("https://web.push.apple.com/QGu")


class Devices:
    """A browser's push service: it answers as it is told to, and checks who sends."""

    def __init__(self) -> None:
        self.answers: dict[str, int] = {}
        self.got: list[str] = []
        self.key = ""

    async def __call__(self, request: httpx.Request) -> httpx.Response:
        kind, _, rest = request.headers["authorization"].partition(" ")
        token, key = [one.partition("=")[2] for one in rest.split(", ")]
        assert (kind, key, request.headers["content-encoding"]) == ("vapid", self.key, "aes128gcm")
        point = _bytes(key)
        x, y = [
            base64.urlsafe_b64encode(one).decode().rstrip("=") for one in (point[1:33], point[33:])
        ]
        public = ECKey.import_key({"kty": "EC", "crv": "P-256", "x": x, "y": y})
        assert jwt.decode(token, public, ["ES256"]).claims["aud"] == "https://fcm.googleapis.com"
        name = request.url.path.rpartition("/")[2]
        self.got.append(name)
        return httpx.Response(self.answers.get(name, 201))


class Pushing:
    """A replica that pushes."""

    def __init__(self, database: Mongo) -> None:
        self.clock = Clock()
        self.devices = Devices()
        self.sockets = Sockets()
        self.database = database
        stored = stores(database)
        self.stored = MongoNotifications(database, clock=self.clock)
        client = httpx.AsyncClient(transport=httpx.MockTransport(self.devices))
        service = WebPush(lambda: "key", "a@example.com", client)
        self.devices.key = service.public_key
        ports: dict[str, Any] = {**stored, "notifications": self.stored}
        self.use_cases = WebPushUseCases(
            **ports,
            live=self.sockets,
            transaction=database.transaction,
            clock=self.clock,
            recipients=MongoRecipients(database, "push", clock=self.clock),
            push_service=service,
        )

    async def subscribe(self, *names: str) -> None:
        for name in names:
            device = msgspec.structs.replace(DEVICE, endpoint=SERVICE + name)
            await self.use_cases.subscribe(ANNA, device)

    async def tell(self, event_id: str) -> None:
        news = notification("like", "anna", {"userName": "Ada"}, ["ada", event_id], self.clock())
        await self.database.transaction(lambda: self.stored.append([news]))

    async def write(self, sender: str, message_id: str) -> None:
        metadata = {"senderId": sender, "senderName": sender, "message": "Ciao"}
        news = notification("message", "anna", metadata, [sender, message_id], self.clock())
        await self.database.transaction(lambda: self.stored.append([news]))

    async def push(self, **later: float) -> list[str]:
        """Push what is due, and return which devices were called."""
        self.clock.now += timedelta(**later)
        self.devices.got.clear()
        while await self.use_cases.send_next():
            pass
        return sorted(self.devices.got)


@pytest.fixture
async def pushing(database: Mongo) -> Pushing:
    await database.ensure_indexes(INDEXES)
    return Pushing(database)


async def test_each_device_gets_news_once_and_dead_ones_are_forgotten(pushing: Pushing) -> None:
    await pushing.subscribe("well", "busy", "gone", "lost")
    pushing.devices.answers = {"busy": 500, "gone": 410, "lost": 404}
    await pushing.tell("e")
    assert await pushing.push() == ["busy", "gone", "lost", "well"]
    assert await pushing.push(minutes=16) == ["busy"]
    pushing.devices.answers = {}
    assert await pushing.push(minutes=16) == ["busy"]
    assert await pushing.push(minutes=16) == []
    await pushing.tell("f")
    assert await pushing.push() == ["busy", "well"]


async def test_nothing_is_pushed_to_who_is_connected_or_has_read_it(pushing: Pushing) -> None:
    await pushing.tell("before")
    await pushing.subscribe("phone")
    assert await pushing.push() == []
    await pushing.tell("read")
    await pushing.stored.mark_read("anna")
    assert await pushing.push() == []
    pushing.sockets.heard["anna", 1] = None  # type: ignore[assignment]
    await pushing.tell("heard")
    assert await pushing.push() == []


async def test_a_device_is_its_last_users_and_ends_with_the_session(pushing: Pushing) -> None:
    await pushing.subscribe("shared", "own")
    bruno = Identity("s", "bruno", frozenset(), "web", 0.0, session="of bruno")
    shared = msgspec.structs.replace(DEVICE, endpoint=f"{SERVICE}shared")
    await pushing.use_cases.subscribe(bruno, shared)
    await pushing.use_cases.unsubscribe(ANNA, shared.endpoint)
    await pushing.tell("e")
    assert await pushing.push() == ["own"]
    assert list(await pushing.use_cases.subscriptions.of("bruno")) == [shared]
    await pushing.stored.end_session("of anna")
    assert not await pushing.use_cases.subscriptions.of("anna")
    with pytest.raises(UnauthenticatedError):
        await pushing.subscribe("late")
    await pushing.stored.end_session("of carla")
    carla = Identity("s", "carla", frozenset(), "web", 0.0, session="of carla")
    with pytest.raises(UnauthenticatedError):
        await pushing.use_cases.subscribe(carla, shared)
    # Whose device it is by now keeps it, and nothing is left of who is gone.
    assert list(await pushing.use_cases.subscriptions.of("bruno")) == [shared]
    assert await pushing.database["readers"].find_one({"_id": "carla"}) is None
    await pushing.tell("f")
    assert await pushing.push() == []


async def test_news_that_comes_during_a_delivery_waits_for_it(pushing: Pushing) -> None:
    await pushing.subscribe("phone")
    await pushing.tell("first")
    recipients = pushing.use_cases.recipients
    claimed = await recipients.claim()
    assert claimed is not None
    await pushing.tell("second")
    assert await pushing.push() == []
    assert len(await pushing.use_cases.news(claimed, ["like"])) == 1
    await recipients.finish(claimed, is_sent=True)
    assert await pushing.push() == ["phone"]


async def test_a_failing_device_changes_nothing_for_the_others(pushing: Pushing) -> None:
    await pushing.subscribe("well", "busy")
    pushing.devices.answers = {"busy": 500}
    for number in range(MAX_TRIES + 2):
        await pushing.write("club", str(number))
        assert await pushing.push() == ["busy", "well"]
    await pushing.write("anna", "her own answer")
    assert await pushing.push() == ["busy"]


@pytest.mark.parametrize("is_connected", [True, False])
async def test_a_chat_in_quiet_hours_is_pushed_after_them_to_who_was_away(
    pushing: Pushing, *, is_connected: bool
) -> None:
    await pushing.subscribe("phone")
    hour = pushing.clock().hour
    await pushing.stored.prefer("anna", Preferences(quiet_hours=QuietHours(hour, (hour + 3) % 24)))
    if is_connected:
        pushing.sockets.heard["anna", 1] = None  # type: ignore[assignment]
    await pushing.write("club", "m")
    assert await pushing.push() == []
    pushing.sockets.heard.clear()
    assert await pushing.push(hours=3) == ([] if is_connected else ["phone"])


async def test_a_user_has_only_so_many_devices(pushing: Pushing) -> None:
    await pushing.subscribe(*map(str, range(MAX_DEVICES + 2)))
    assert await pushing.use_cases.subscriptions.forget("anna") == MAX_DEVICES


async def test_preferences_that_are_changed_at_once_are_all_kept(database: Mongo) -> None:
    await database.ensure_indexes(INDEXES)
    told = NotificationUseCases(
        **stores(database), live=Sockets(), transaction=database.transaction
    )
    changes: dict[str, Any] = {"daily": True, "mailed": frozenset(), "time_zone": "Europe/Rome"}
    await asyncio.gather(*(told.prefer(ANNA, **{name: one}) for name, one in changes.items()))
    assert await told.preferences(ANNA) == Preferences(**changes)


async def test_a_device_whose_host_is_none_is_forgotten(pushing: Pushing) -> None:
    odd = msgspec.structs.replace(DEVICE, endpoint="https://xn--a.push.apple.com/x")
    await pushing.use_cases.subscribe(ANNA, odd)
    await pushing.tell("e")
    assert await pushing.push() == []
    assert not await pushing.use_cases.subscriptions.of("anna")


async def test_a_failure_that_nobody_expected_does_not_end_the_job(
    pushing: Pushing, monkeypatch: pytest.MonkeyPatch
) -> None:
    await pushing.subscribe("phone")
    await pushing.tell("e")
    monkeypatch.setattr("services.notifications.application.wording.line", None)
    assert await pushing.push() == []
    monkeypatch.undo()
    assert await pushing.push(minutes=16) == ["phone"]


@pytest.mark.parametrize("kind", ["new_event", "reminder", "event-cancelled"])
async def test_a_chat_message_overtakes_a_fan_out(pushing: Pushing, kind: Any) -> None:
    followers = [f"follower-{number}" for number in range(20)]
    await pushing.database["readers"].insert_many(
        {"_id": one, "hasDevices": True} for one in followers
    )
    await pushing.stored.append(
        [notification(kind, one, {}, ["night"], pushing.clock()) for one in followers]
    )
    await pushing.subscribe("phone")
    pushing.clock.now += timedelta(minutes=1)
    await pushing.write("club", "hello")
    await pushing.use_cases.send_next()
    assert pushing.devices.got == ["phone"]
