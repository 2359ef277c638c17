"""Ordered, duplicate-free delivery and connection limits, tested with real sockets and Redis."""

import asyncio
import json
import time
from collections import defaultdict
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from functools import partial
from typing import Any, cast
from unittest.mock import AsyncMock

import aiohttp
import pytest
import websockets
from joserfc import jws
from joserfc.jwk import OctKey
from pymongo.errors import AutoReconnect
from redis.asyncio import Redis

from client import eventually
from realtime_client import RealtimeClient, connect_error, connected_client
from servers import Servers, free_port
from services.contracts.errors import UnauthenticatedError, UnavailableError
from services.kit.identity.verifier import Identity
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.service import supervise
from services.notifications.domain import Bookmark, BookmarkChanges, Push
from services.notifications.realtime import presence
from services.notifications.realtime import sockets as sockets_module
from services.notifications.realtime.broadcasts import (
    CHANNEL,
    Broadcasts,
    DisconnectUser,
    Signal,
    open_redis,
)
from services.notifications.realtime.engine import MAX_CONNECTS
from services.notifications.realtime.pushes import PAGE, PushDispatcher
from services.notifications.realtime.sockets import MAX_SOCKETS, Sockets

pytestmark = pytest.mark.system

MAX_END_SECONDS = 5.0
# A user whose Keycloak session ended without any replica receiving the logout.
SIGNED_OUT = "signed-out"


class Tokens:
    """Fake token verifier. A token is a user ID and a lifetime in seconds, such as ``anna 60``."""

    async def verify(self, token: str) -> Identity:
        user_id, _, seconds = token.partition(" ")
        if not user_id:
            raise UnauthenticatedError("token: is required")
        ends = time.time() + float(seconds or 60)
        return Identity("s", user_id, frozenset(), "web", ends, session=f"of {user_id}")


class Sessions:
    """Fake Keycloak session check."""

    async def verify(self, caller: Identity, token: str) -> bool:
        assert token.startswith(caller.as_user())
        if caller.user_id == SIGNED_OUT:
            raise UnauthenticatedError("this session has ended")
        return True


class FakeStore:
    """In-memory implementation of `RealtimeStore`."""

    def __init__(self) -> None:
        self.pushes: defaultdict[str, list[Push]] = defaultdict(list)
        self.bookmarks: dict[str, Bookmark] = {}
        self.deleted_users: set[str] = set()
        self.ended: set[str] = set()
        self.blocks: set[frozenset[str]] = set()

    def append(self, user_id: str) -> Push:
        number = len(self.pushes[user_id]) + 1
        self.pushes[user_id].append(Push(number, "like", {"text": str(number)}))
        return self.pushes[user_id][-1]

    async def latest_sequence_numbers(self, user_ids: Collection[str]) -> Mapping[str, int]:
        return {user_id: len(self.pushes[user_id]) for user_id in user_ids if self.pushes[user_id]}

    async def first_valid_cursor(self) -> int:
        return 0

    async def pushes_after(self, user_id: str, number: int, limit: int) -> Sequence[Push]:
        return self.pushes[user_id][number : number + limit]

    async def may_be_hidden(self, push: Push) -> bool:
        del push
        return False

    def suspended_users(self) -> frozenset[str]:
        return frozenset()

    async def is_signed_out(self, user_id: str, session: str) -> bool:
        return user_id in self.deleted_users or session in self.ended

    async def end_session(self, session: str) -> None:
        self.ended.add(session)

    async def ended_sessions(self) -> Collection[str]:
        return self.ended

    async def partners(self, user_id: str) -> Collection[str]:
        others = {"anna", "bruno", "carla", "dora"} - {user_id}
        return [other for other in others if frozenset({user_id, other}) not in self.blocks]

    async def are_partners(self, user_id: str, other_id: str) -> bool:
        return {user_id, other_id} == {"anna", "bruno"}

    async def save_bookmarks(self, changes: BookmarkChanges) -> None:
        merged = {**self.bookmarks, **changes}
        self.bookmarks = {socket: bookmark for socket, bookmark in merged.items() if bookmark}

    async def take_bookmark(self, session: str, replica: str) -> Bookmark | None:
        candidates = sorted(
            (bookmark.replica, bookmark.number, socket)
            for socket, bookmark in self.bookmarks.items()
            if bookmark.session == session and bookmark.replica != replica
        )
        return self.bookmarks.pop(candidates[0][2]) if candidates else None


class Replica:
    """One replica of the Socket.IO server."""

    def __init__(self, store: FakeStore, redis_url: Redis | None, port: int = 0) -> None:
        tokens: Any = Tokens()
        sessions: Any = Sessions()
        self.sockets = Sockets("test", tokens, sessions, store, redis_url, lambda: "key")
        self.port = port or free_port()
        self.url = f"http://127.0.0.1:{self.port}"

    @asynccontextmanager
    async def running(self) -> AsyncIterator["Replica"]:
        async def http_app(*_: Any) -> None:
            raise AssertionError("unexpected request outside Socket.IO")

        server = self.sockets.server(http_app, address="127.0.0.1", port=self.port, connections=999)
        jobs = [supervise(name, job) for name, job in self.sockets.jobs.items()]
        tasks = [asyncio.create_task(coroutine) for coroutine in (server.serve(), *jobs)]

        async def up() -> bool:
            return server._server.started

        await eventually(up, every=0.01)
        try:
            yield self
        finally:
            server.stop()
            await tasks[0]
            for task in tasks[1:]:
                task.cancel()
            await self.sockets.close()


@pytest.fixture
async def redis_url(servers: Servers) -> AsyncIterator[str]:
    await servers.need("redis")
    key = servers.setup.paths.secret("redis")
    endpoint = f"127.0.0.1:{servers.setup.paths.ports['redis']}"
    url = f"redis://{key['username']}:{key['password']}@{endpoint}/0"
    admin = Redis.from_url(url)
    await admin.flushall()
    yield url
    await admin.aclose()


@asynccontextmanager
async def replicas(store: FakeStore, url: str, count: int = 2) -> AsyncIterator[list[Replica]]:
    async with AsyncExitStack() as opened:
        started = [Replica(store, open_redis(url)) for _ in range(count)]
        for replica in started:
            await opened.enter_async_context(replica.running())
            if url:
                await eventually(lambda: is_subscribed(replica), every=0.01)  # noqa: B023 - awaited in this iteration
        yield started


async def is_subscribed(replica: Replica) -> bool:
    try:
        await replica.sockets.check()
    except UnavailableError:
        return False
    return True


def numbers(client: RealtimeClient) -> list[int]:
    return [data["number"] for data in client.events("like")]


async def test_push_reaches_all_sockets_of_its_user_only(redis_url: str) -> None:
    store = FakeStore()
    async with (
        replicas(store, redis_url) as (first, second),
        connected_client(first.url, token="anna") as client,
        connected_client(second.url, token="anna") as other,
        connected_client(second.url, token="bruno") as stranger,
    ):
        for _ in range(50):
            first.sockets.push({"anna": store.append("anna")})
        await client.wait_for("like", 50)
        await other.wait_for("like", 50)
        assert numbers(client) == numbers(other) == list(range(1, 51))
        assert stranger.events("like") == []


@pytest.mark.parametrize("guarded", [True, False])
async def test_pushes_lost_by_redis_are_recovered_from_store(
    redis_url: str, monkeypatch: pytest.MonkeyPatch, *, guarded: bool
) -> None:
    """Redis drops messages silently. The unguarded case shows the loss without catch-up."""
    if not guarded:

        async def nothing(_: PushDispatcher) -> None:
            return

        monkeypatch.setattr(PushDispatcher, "catch_up", nothing)
        monkeypatch.setattr(
            PushDispatcher, "_send_missing", lambda *_: nothing(cast("PushDispatcher", None))
        )
    store = FakeStore()
    admin = Redis.from_url(redis_url)
    async with (
        replicas(store, redis_url) as (first, second),
        connected_client(second.url, token="anna") as client,
    ):
        for number in range(200):
            if number % 40 == 20:
                await admin.client_kill_filter(_type="pubsub")
            first.sockets.push({"anna": store.append("anna")})
            await asyncio.sleep(0.002)
        # The last pushes arrive with the next periodic poll of the store.
        if guarded:
            await client.wait_for("like", 200, seconds=5)
        else:
            await asyncio.sleep(sockets_module.SWEEP_SECONDS)
        assert (numbers(client) == list(range(1, 201))) is guarded
    await admin.aclose()


async def test_pushes_without_redis_arrive_within_seconds() -> None:
    store = FakeStore()
    async with (
        replicas(store, "") as (first, second),
        connected_client(second.url, token="anna") as client,
    ):
        for _ in range(PAGE + 20):
            first.sockets.push({"anna": store.append("anna")})
        await client.wait_for("like", PAGE + 20, seconds=5)
        assert numbers(client) == list(range(1, PAGE + 21))


async def test_local_signals_are_delivered_while_redis_hangs() -> None:
    received: asyncio.Queue[Signal] = asyncio.Queue()
    hanging = AsyncMock(publish=lambda *_: asyncio.Event().wait())
    broadcasts = Broadcasts(hanging, received.put, AsyncMock())
    jobs = [job for name, job in broadcasts.jobs.items() if name != "subscription"]
    tasks = [asyncio.ensure_future(job()) for job in jobs]
    for user in ("anna", "bruno"):
        broadcasts.publish(DisconnectUser(user))
        assert await asyncio.wait_for(received.get(), 5) == DisconnectUser(user)
    await cancel_and_wait(*tasks)


async def test_unknown_signal_type_does_not_drop_rest_of_batch(redis_url: str) -> None:
    typing = {"type": "TransientEvent", "user_id": "anna", "event": "typing", "data": {}}
    envelope = {"sender": "newer", "signals": [{"type": "Unheard"}, typing]}
    async with (
        replicas(FakeStore(), redis_url, 1) as (replica,),
        connected_client(replica.url, token="anna") as client,
        Redis.from_url(redis_url) as newer,
    ):
        await newer.publish(CHANNEL, json.dumps(envelope))
        await client.wait_for("typing", 1, seconds=5)


async def test_reconnect_with_cursor_replays_missed_pushes_in_pages(redis_url: str) -> None:
    store = FakeStore()
    for _ in range(2 * PAGE + 7):
        store.append("anna")
    async with (
        replicas(store, redis_url, 1) as (replica,),
        connected_client(replica.url, token="anna", cursor=3) as client,
    ):
        await client.wait_for("resumed")
        assert client.events("resumed") == [{"number": 3 + PAGE, "hasMore": True}]
        # New pushes are held back until the client has requested all replay pages.
        replica.sockets.push({"anna": store.append("anna")})
        position = client.events("resumed")[0]
        while position["hasMore"]:
            position = await client.socket.call("resume", {"cursor": position["number"]})
        replica.sockets.push({"anna": store.append("anna")})
        await client.wait_for("like", 2 * PAGE + 6)
        assert numbers(client) == list(range(4, 2 * PAGE + 10))


async def test_legacy_client_resumes_after_disconnect_but_new_tab_gets_no_replay(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sockets_module, "SWEEP_SECONDS", 0.1)
    store = FakeStore()
    async with replicas(store, redis_url, 1) as (replica,):
        async with connected_client(replica.url, token="anna") as client:
            replica.sockets.push({"anna": store.append("anna")})
            # Wait for the pong, because an unconfirmed push would be sent again.
            await eventually(lambda: _has_bookmarks(store, 1), every=0.01)
            client.drop_connection()
            replica.sockets.push({"anna": store.append("anna")})
            await client.wait_for("like", 2)
            assert (numbers(client), client.connections) == ([1, 2], 2)
            # A close before the first pong counts as an abandoned handshake and keeps the bookmark.
            await eventually(lambda: _has_bookmarks(store, 2), every=0.01)
        await eventually(lambda: _has_bookmarks(store), every=0.01)
        store.append("anna")  # A new tab gets this notification from the HTTP list.
        async with connected_client(replica.url, token="anna") as page:
            replica.sockets.push({"anna": store.append("anna")})
            await page.wait_for("like")
            assert numbers(page) == [4]


async def test_legacy_client_resumes_while_another_tab_stays_connected(redis_url: str) -> None:
    store = FakeStore()
    async with (
        replicas(store, redis_url, 1) as (replica,),
        connected_client(replica.url, token="anna") as staying,
        connected_client(replica.url, token="anna") as client,
    ):
        client.drop_connection()
        replica.sockets.push({"anna": store.append("anna")})
        await client.wait_for("like", seconds=5)
        assert (numbers(client), numbers(staying), client.connections) == ([1], [1], 2)


async def test_concurrent_sockets_respect_limit_and_emit_one_offline_event(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    store = FakeStore()
    barrier = asyncio.Barrier(MAX_SOCKETS + 5)

    async def is_signed_out(user_id: str, _: str) -> bool:
        if user_id == "anna":
            await barrier.wait()
        return False

    monkeypatch.setattr(store, "is_signed_out", is_signed_out)
    async with (
        replicas(store, redis_url, 1) as (replica,),
        connected_client(replica.url, token="bruno") as other,
    ):
        many = [
            RealtimeClient(replica.url, {"token": "anna", "cursor": 0})
            for _ in range(barrier.parties)
        ]
        ends = await asyncio.gather(*(client.connect() for client in many), return_exceptions=True)
        await asyncio.gather(*(client.close() for client in many))
        assert ends.count(None) == MAX_SOCKETS
        async with connected_client(replica.url, token="carla"):
            pass
        await eventually(lambda: _is_reported_offline(other, "carla"))
        assert [data["userId"] for data in other.events("user-offline")] == ["anna", "carla"]


async def _is_reported_offline(watcher: RealtimeClient, user_id: str) -> bool:
    return any(data["userId"] == user_id for data in watcher.events("user-offline"))


@pytest.mark.parametrize("sent", ["content-length", "chunked"])
async def test_oversized_polling_body_is_rejected_immediately(redis_url: str, sent: str) -> None:
    async def pieces() -> AsyncIterator[bytes]:
        yield b"4" * (sockets_module.MAX_BYTES + 1)

    async with (
        replicas(FakeStore(), redis_url, 1) as (replica,),
        aiohttp.ClientSession() as session,
    ):
        endpoint = f"{replica.url}/socket.io/?EIO=4&transport=polling"
        opened = (await (await session.get(endpoint)).text())[1:]
        body = pieces() if sent == "chunked" else b"4" * (sockets_module.MAX_BYTES + 1)
        async with asyncio.timeout(2):
            response = await session.post(f"{endpoint}&sid={json.loads(opened)['sid']}", data=body)
        assert response.status == 413


async def _has_bookmarks(store: FakeStore, *numbers: int) -> bool:
    return tuple(bookmark.number for bookmark in store.bookmarks.values()) == numbers


async def test_legacy_client_resumes_after_half_open_connection(redis_url: str) -> None:
    """The first connection stays open on the server, but its client never responds."""
    store = FakeStore()
    async with replicas(store, redis_url, 1) as (replica,), raw_websocket(replica) as dead:
        await dead.send_str('40{"token": "anna"}')
        await eventually(lambda: replica.sockets.is_online("anna"), every=0.01)
        for _ in range(3):
            replica.sockets.push({"anna": store.append("anna")})
        async with connected_client(replica.url, token="anna") as reconnected:
            await reconnected.wait_for("like", 3)
            assert numbers(reconnected) == [1, 2, 3]
            # A further tab gets no replay, because the previous tab is still connected.
            async with connected_client(replica.url, token="anna") as page:
                replica.sockets.push({"anna": store.append("anna")})
                await page.wait_for("like")
                assert numbers(page) == [4]


async def test_legacy_client_resumes_after_replica_crash(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sockets_module, "SWEEP_SECONDS", 0.1)
    store = FakeStore()
    store.append("anna")
    async with (
        replicas(store, redis_url) as (first, second),
        connected_client(first.url, token="anna"),
    ):
        await eventually(lambda: _has_bookmarks(store, 1), every=0.01)
        store.append("anna")  # Stored without a broadcast, as if the replica had crashed.
        async with connected_client(second.url, token="anna") as reconnected:
            await reconnected.wait_for("like")
            assert numbers(reconnected) == [2]


async def test_token_of_deleted_account_is_rejected(redis_url: str) -> None:
    store = FakeStore()
    store.deleted_users.add("anna")
    async with replicas(store, redis_url, 1) as (replica,):
        assert await connect_error(replica.url, token="anna") == {
            "message": "you are not signed in any more"
        }
        assert replica.sockets._connections == {}
        assert not await replica.sockets.is_online("anna")


@pytest.mark.parametrize("auth", [{"cursor": 0}, {}], ids=["with a cursor", "older"])
async def test_replica_restart_is_fast_and_loses_no_pushes(
    redis_url: str, auth: dict[str, int]
) -> None:
    store = FakeStore()
    user_ids = [f"u{number}" for number in range(20)]

    def push_to_all(replica: Replica) -> None:
        for user_id in user_ids:
            replica.sockets.push({user_id: store.append(user_id)})

    async with AsyncExitStack() as opened:
        first = Replica(store, open_redis(redis_url))
        async with first.running():
            phones = [
                await opened.enter_async_context(
                    connected_client(first.url, {}, token=user_id, **auth)
                )
                for user_id in user_ids
            ]
            push_to_all(first)
            for client in phones:
                await client.wait_for("like")
            stopped = time.monotonic()
        assert time.monotonic() - stopped < MAX_END_SECONDS
        second = Replica(store, open_redis(redis_url), first.port)
        push_to_all(second)
        await opened.enter_async_context(second.running())
        push_to_all(second)
        for client in phones:
            await client.wait_for("like", 3)
            assert numbers(client) == [1, 2, 3]
            assert client.connections > 1


@pytest.mark.parametrize("transports", ["websocket", "polling", "polling websocket"])
async def test_legacy_client_resumes_after_restart_on_every_transport(
    redis_url: str, monkeypatch: pytest.MonkeyPatch, transports: str
) -> None:
    monkeypatch.setattr("realtime_client.TRANSPORTS", transports.split())
    store = FakeStore()
    async with AsyncExitStack() as opened:
        async with Replica(store, open_redis(redis_url)).running() as first:
            client = await opened.enter_async_context(connected_client(first.url, token="anna"))
            first.sockets.push({"anna": store.append("anna")})
            await client.wait_for("like")
        for _ in range(2 * PAGE):
            store.append("anna")
        await opened.enter_async_context(
            Replica(store, open_redis(redis_url), first.port).running()
        )
        await client.wait_for("like", 2 * PAGE + 1)
        assert (numbers(client), client.connections) == (list(range(1, 2 * PAGE + 2)), 2)


async def test_drain_waits_for_outstanding_pong(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("services.notifications.realtime.bookmarks.PONG_TIMEOUT_SECONDS", 10.0)
    monkeypatch.setattr(sockets_module, "SETTLE_SECONDS", 10.0)
    store = FakeStore()
    running = AsyncExitStack()
    replica = await running.enter_async_context(Replica(store, None).running())
    session = json.loads((await poll(replica))[1][1:])["sid"]
    await poll(replica, session, '40{"token": "anna"}')
    await eventually(lambda: replica.sockets.is_online("anna"), every=0.01)
    replica.sockets.push({"anna": store.append("anna")})
    while "2" not in (await poll(replica, session))[1].split("\x1e"):
        pass

    async def is_draining() -> bool:
        return replica.sockets._is_draining

    ending = asyncio.create_task(running.aclose())
    await eventually(is_draining, every=0.01)
    await poll(replica, session, "3")
    await ending
    assert await _has_bookmarks(store, 1)


async def test_draining_replica_keeps_serving_remaining_clients(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sockets_module, "MIN_PER_DRAIN_STEP", 1)
    monkeypatch.setattr(sockets_module, "DRAIN_STEP_SECONDS", 1.0)
    store = FakeStore()
    running = AsyncExitStack()
    replica = await running.enter_async_context(Replica(store, open_redis(redis_url)).running())
    async with (
        connected_client(replica.url, token="anna") as first,
        connected_client(replica.url, token="bruno") as last,
    ):

        async def is_disconnected() -> bool:
            return not first.socket.connected

        ending = asyncio.create_task(running.aclose())
        await eventually(is_disconnected, every=0.01)
        replica.sockets.push({"bruno": store.append("bruno")})
        await last.wait_for("like", seconds=5)
        await ending
        assert first.connections == 1


async def test_every_legacy_tab_resumes_after_replica_is_replaced(
    redis_url: str,
) -> None:
    store = FakeStore()
    async with replicas(store, redis_url) as others, AsyncExitStack() as opened:
        async with replicas(store, redis_url, 1) as (first,):
            for _ in range(3):
                await opened.enter_async_context(connected_client(first.url, token="anna"))
            await eventually(lambda: _has_bookmarks(store, 0, 0, 0), every=0.01)
        store.append("anna")
        # The tabs reconnect sequentially and to different replicas.
        pages = [
            await opened.enter_async_context(connected_client(target.url, token="anna"))
            for target in (others[0], *others)
        ]
        others[0].sockets.push({"anna": store.append("anna")})
        for page in pages:
            await page.wait_for("like", 2, seconds=5)
            assert numbers(page) == [1, 2]


async def test_database_failure_during_handshake_preserves_bookmark(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    store = FakeStore()
    store.append("anna")
    store.bookmarks["lost"] = Bookmark("of anna", 0)

    async def fail_once(_: Collection[str]) -> Mapping[str, int]:
        monkeypatch.undo()
        raise AutoReconnect

    monkeypatch.setattr(store, "latest_sequence_numbers", fail_once)
    async with replicas(store, redis_url, 1) as (replica,):
        async with raw_websocket(replica) as first:
            await first.send_str('40{"token": "anna"}')
            async with asyncio.timeout(5):
                assert not [frame async for frame in first if "registered" in frame.data]
        async with connected_client(replica.url, token="anna") as reconnected:
            await reconnected.wait_for("like", seconds=5)


@pytest.mark.parametrize("retry_seconds", [0.1, 2.0], ids=["overlapping retry", "later retry"])
async def test_legacy_client_abandoning_slow_reconnect_misses_nothing(
    monkeypatch: pytest.MonkeyPatch, retry_seconds: float
) -> None:
    store = FakeStore()
    take_bookmark = store.take_bookmark

    async def take_slowly_once(session: str, replica: str) -> Bookmark | None:
        monkeypatch.setattr(store, "take_bookmark", take_bookmark)
        bookmark = await take_bookmark(session, replica)
        # When it reconnects, python-socketio's client waits one second for the handshake.
        await asyncio.sleep(1.5)
        return bookmark

    async with (
        replicas(store, "", 1) as (replica,),
        connected_client(replica.url, token="anna") as client,
    ):
        monkeypatch.setattr(store, "take_bookmark", take_slowly_once)
        client.socket.reconnection_delay = client.socket.reconnection_delay_max = retry_seconds
        client.socket.randomization_factor = 0
        client.drop_connection()
        store.append("anna")
        await client.wait_for("like")
        assert numbers(client) == [1]


async def test_websocket_compression_is_declined(redis_url: str) -> None:
    async with (
        replicas(FakeStore(), redis_url, 1) as (replica,),
        aiohttp.ClientSession() as session,
    ):
        endpoint = f"{replica.url}/socket.io/?EIO=4&transport=websocket"
        async with session.ws_connect(endpoint, compress=15) as opened:
            assert not opened.compress


async def test_presence_changes_reach_partner_on_another_replica(redis_url: str) -> None:
    async with (
        replicas(FakeStore(), redis_url) as (first, second),
        connected_client(second.url, token="bruno") as other,
    ):
        async with (
            connected_client(first.url, token="anna"),
            connected_client(second.url, token="anna"),
        ):
            await other.wait_for("user-online")
            assert await second.sockets.is_online("anna")
        await other.wait_for("user-offline")
        assert not await second.sockets.is_online("anna")
        offline = [data["userId"] for data in other.events("user-offline")]
        assert (arrivals(other), offline) == (["anna"], ["anna"])


def arrivals(client: RealtimeClient) -> list[str]:
    return [data["userId"] for data in client.events("user-online")]


async def test_presence_subscription_filters_out_other_users(redis_url: str) -> None:
    async with (
        replicas(FakeStore(), redis_url) as (first, second),
        connected_client(second.url, token="bruno", presence=["dora"]) as client,
    ):
        async with (
            connected_client(first.url, token="anna"),
            connected_client(first.url, token="dora"),
        ):
            await client.wait_for("user-online")
            assert await client.socket.call("subscribe", {"presence": ["anna"]}) == {}
            refused = await client.socket.call("subscribe", {"presence": [""]})
            assert refused == {"error": "presence: expected a list of at most 100 ids of users"}
        await client.wait_for("user-offline")  # Anna disconnected last.
        assert arrivals(client) == ["dora"]
        assert [data["userId"] for data in client.events("user-offline")] == ["anna"]


async def test_closed_and_rejected_sockets_leave_no_state() -> None:
    async with replicas(FakeStore(), "", 1) as (replica,):
        async with connected_client(replica.url, token="anna", presence=["bruno"]):
            await connect_error(replica.url, token="")
        rooms = replica.sockets._server.manager

        async def is_empty() -> bool:
            remaining = (
                rooms.rooms,
                rooms.pending_connect,
                rooms.pending_disconnect,
                replica.sockets._presence_updates._subscriptions,
            )
            return not any(remaining)

        await eventually(is_empty, every=0.01)


@pytest.mark.parametrize("presence", [None, ["anna", "carla"]])
async def test_presence_is_hidden_from_blocked_user(
    redis_url: str, presence: list[str] | None
) -> None:
    store = FakeStore()
    store.blocks.add(frozenset({"anna", "bruno"}))
    async with (
        replicas(store, redis_url) as (first, second),
        connected_client(second.url, token="bruno", presence=presence) as blocked,
        connected_client(second.url, token="carla") as other,
    ):
        async with connected_client(first.url, token="anna"):
            await other.wait_for("user-online")
        await other.wait_for("user-offline")
        assert blocked.events("user-offline") == []
        assert arrivals(blocked) == ["carla"]


async def test_typing_indicator_reaches_only_conversation_partner(redis_url: str) -> None:
    async with (
        replicas(FakeStore(), redis_url) as (first, second),
        connected_client(first.url, token="anna") as writing,
        connected_client(second.url, token="bruno") as reading,
        connected_client(second.url, token="carla") as other,
    ):
        refused = await writing.socket.call("typing", {"recipientId": "carla"})
        assert refused == {"error": "recipientId: you have no conversation with this user"}
        assert await writing.socket.call("typing", {"recipientId": "bruno"}) == {}
        await reading.wait_for("typing")
        assert reading.events("typing") == [{"userId": "anna"}]
        assert other.events("typing") == []


async def test_session_audit_closes_socket_after_missed_logout(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(sockets_module, "SWEEP_SECONDS", 0.1)
    async with (
        replicas(FakeStore(), "", 1) as (replica,),
        connected_client(replica.url, token="bruno") as other,
        connected_client(replica.url, token=SIGNED_OUT) as ended,
    ):

        async def refused() -> bool:
            return bool(ended.connect_error)

        await eventually(refused)
        assert len(other.events("registered")) == 1


async def test_logout_during_database_outage_is_retried() -> None:
    class FailingStore(FakeStore):
        failures = 2

        async def end_session(self, session: str) -> None:
            self.failures -= 1
            if self.failures >= 0:
                raise AutoReconnect
            await super().end_session(session)

    async def refused() -> bool:
        return bool(ended.connect_error)

    async with (
        Replica(FailingStore(), None).running() as replica,
        connected_client(replica.url, token="anna") as ended,
    ):
        with pytest.raises(AutoReconnect):
            await replica.sockets.end_session("of anna")
        await eventually(refused)


async def test_logged_out_session_receives_no_pushes(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sockets_module, "SWEEP_SECONDS", 0.1)
    store = FakeStore()
    async with (
        replicas(store, redis_url, 1) as (replica,),
        connected_client(replica.url, token="anna") as ended,
        connected_client(replica.url, token="anna", cursor=0) as renewing,
        connected_client(replica.url, token="bruno") as other,
    ):
        store.ended.add("of anna")

        async def refused() -> bool:
            return bool(ended.connect_error and renewing.connect_error)

        await eventually(refused)
        replica.sockets.push({"anna": store.append("anna"), "bruno": store.append("bruno")})
        await other.wait_for("like")
        assert ended.events("like") == renewing.events("like") == []


async def test_rejected_handshake_reports_reason(redis_url: str) -> None:
    async with replicas(FakeStore(), redis_url, 1) as (replica,), AsyncExitStack() as opened:
        assert await connect_error(replica.url) == {"message": "token: is required"}
        expected = {"message": "cursor: expected a whole number or nothing"}
        assert await connect_error(replica.url, token="anna", cursor="x") == expected
        for _ in range(MAX_SOCKETS):
            await opened.enter_async_context(connected_client(replica.url, token="anna"))
        assert "20 connections" in str(await connect_error(replica.url, token="anna"))


async def test_socket_closes_at_token_expiry_unless_renewed(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sockets_module, "SWEEP_SECONDS", 0.1)
    async with (
        replicas(FakeStore(), redis_url, 1) as (replica,),
        connected_client(replica.url, token="anna 3") as legacy,
        connected_client(replica.url, token="anna 3", cursor=0) as renewing,
        connected_client(replica.url, token="anna 3", cursor=0) as expiring,
    ):
        response = await renewing.socket.call("authenticate", {"token": "bruno"})
        assert response == {"error": "userId: must be your own user ID"}
        assert "expiresAt" in await renewing.socket.call("authenticate", {"token": "anna 60"})
        # The server closes only the transport, so the client reconnects with the same token.
        await eventually(lambda: _has_reconnected(expiring), every=0.05)
        assert (renewing.connections, legacy.connections) == (1, 1)


async def _has_reconnected(client: RealtimeClient) -> bool:
    return client.connections > 1


@asynccontextmanager
async def raw_websocket(replica: Replica) -> AsyncIterator[aiohttp.ClientWebSocketResponse]:
    """Open a raw WebSocket that sends no Socket.IO packets or pongs on its own."""
    endpoint = f"{replica.url}/socket.io/?EIO=4&transport=websocket"
    async with aiohttp.ClientSession() as session, session.ws_connect(endpoint) as opened:
        assert (await opened.receive_str()).startswith("0")
        yield opened


async def test_unresponsive_client_is_reported_offline(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sockets_module, "PING_SECONDS", 1)
    monkeypatch.setattr(sockets_module, "PONG_SECONDS", 1)
    async with (
        replicas(FakeStore(), redis_url, 1) as (replica,),
        connected_client(replica.url, token="bruno") as other,
        raw_websocket(replica) as frozen,
    ):
        await frozen.send_str('40{"token": "anna"}')
        await other.wait_for("user-online")
        await other.wait_for("user-offline", seconds=1 + 1 + 5)


async def test_unauthenticated_connection_is_closed_after_timeout(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sockets_module, "SWEEP_SECONDS", 0.1)
    monkeypatch.setattr(
        sockets_module, "AUTH_TIMEOUT_SECONDS", 2.0
    )  # Long enough for Anna's handshake.
    async with (
        replicas(FakeStore(), redis_url, 1) as (replica,),
        connected_client(replica.url, token="anna") as known,
        raw_websocket(replica) as stranger,
    ):
        async with asyncio.timeout(2 + 5):
            assert (await stranger.receive()).type is aiohttp.WSMsgType.CLOSE
        assert known.connections == 1


async def test_connection_limits_apply_during_database_outage(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(sockets_module, "SWEEP_SECONDS", 0.1)
    monkeypatch.setattr(sockets_module, "AUTH_TIMEOUT_SECONDS", 0.5)
    monkeypatch.setattr(FakeStore, "ended_sessions", AsyncMock(side_effect=AutoReconnect))
    async with Replica(FakeStore(), None).running() as replica, raw_websocket(replica) as stranger:
        assert (await stranger.receive(timeout=5)).type is aiohttp.WSMsgType.CLOSE


@pytest.mark.parametrize(
    ("auth", "expected_text"), [({"\ud800": 1}, "surrogates"), ({"token": "anna"}, "rejected")]
)
async def test_failed_handshake_leaves_no_state(
    auth: object, expected_text: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(FakeStore, "latest_sequence_numbers", AsyncMock(side_effect=RuntimeError))
    async with Replica(FakeStore(), None).running() as replica, raw_websocket(replica) as client:
        await client.send_str(f"40{json.dumps(auth)}")
        assert expected_text in await client.receive_str(timeout=5)
        assert not replica.sockets._server.manager.pending_connect
        assert not replica.sockets._connections


async def test_repeated_disconnects_during_handshake_leave_no_state(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def send_disconnects(*_: object) -> bool:
        await poll(replica, session, "41\x1e41\x1e41")
        return False

    monkeypatch.setattr(FakeStore, "is_signed_out", send_disconnects)
    async with Replica(FakeStore(), None).running() as replica:
        session = json.loads((await poll(replica))[1][1:])["sid"]
        await poll(replica, session, '40{"token": "anna"}')
        assert not replica.sockets._server.manager.pending_disconnect


async def test_rate_limited_or_deleted_user_is_disconnected(redis_url: str) -> None:
    async with (
        replicas(FakeStore(), redis_url, 1) as (replica,),
        connected_client(replica.url, token="anna") as client,
        connected_client(replica.url, token="bruno") as other,
    ):
        for _ in range(sockets_module.MAX_REQUESTS + 1):
            await client.socket.emit("resume", {"cursor": 0})
        await eventually(lambda: _has_reconnected(client), every=0.05)
        replica.sockets.disconnect_user("bruno")
        await eventually(lambda: _has_reconnected(other), every=0.05)


async def test_cursor_ahead_of_replica_causes_no_duplicates(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(
        sockets_module, "SWEEP_SECONDS", 60.0
    )  # Keep the sweep from catching up first.
    store = FakeStore()
    async with (
        replicas(store, "", 1) as (replica,),
        connected_client(replica.url, token="anna") as stayed,
    ):
        already_received = store.append("anna")
        async with connected_client(
            replica.url, token="anna", cursor=already_received.number
        ) as moved:
            await moved.wait_for("resumed")
            replica.sockets.push({"anna": store.append("anna")})
            await stayed.wait_for("like", 2)
            await moved.wait_for("like")
            assert (numbers(stayed), numbers(moved)) == ([1, 2], [2])


async def test_replay_page_is_limited_in_bytes() -> None:
    store = FakeStore()
    store.pushes["anna"] = [Push(n + 1, "like", {"text": "x" * 10_000}) for n in range(30)]
    async with (
        replicas(store, "", 1) as (replica,),
        connected_client(replica.url, token="anna", cursor=0) as client,
    ):
        await client.wait_for("resumed")
        assert client.events("resumed") == [{"number": 20, "hasMore": True}]
        assert await client.socket.call("resume", {"cursor": 20}) == {
            "number": 30,
            "hasMore": False,
        }
        await client.wait_for("like", 30)


async def test_client_that_never_polls_has_bounded_backlog_and_is_disconnected() -> None:
    store = FakeStore()
    for _ in range(PAGE):
        store.append("anna")
    async with replicas(store, "", 1) as (replica,), aiohttp.ClientSession() as http:
        url = f"{replica.url}/socket.io/?EIO=4&transport=polling"
        engine_id = json.loads((await (await http.get(url)).text())[1:])["sid"]
        for packet in ['40{"token":"anna","cursor":0}', *['42["resume",{"cursor":0}]'] * 20]:
            await (await http.post(f"{url}&sid={engine_id}", data=packet)).read()
        waiting = replica.sockets._server.eio.sockets[engine_id].queue
        for _ in range(sockets_module.MAX_BACKLOG):
            store.append("anna")

        async def is_closed() -> bool:
            return not replica.sockets._connections

        await eventually(is_closed, seconds=4 * sockets_module.SWEEP_SECONDS)
        assert waiting.qsize() < sockets_module.MAX_BACKLOG + 2 * PAGE


async def test_websocket_that_sends_but_never_reads_is_closed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("services.notifications.realtime.transport_limits.WRITE_SECONDS", 0.2)
    store = FakeStore()
    async with replicas(store, "", 1) as (replica,), aiohttp.ClientSession() as http:
        unread = await http.ws_connect(f"{replica.url}/socket.io/?EIO=4&transport=websocket")
        await unread.send_str('40{"token":"anna","cursor":0}')
        while "resumed" not in await unread.receive_str():
            pass
        # Send more data than the client's and server's socket buffers can hold.
        store.pushes["anna"] = [Push(n + 1, "like", {"text": "x" * 100_000}) for n in range(300)]
        replica.sockets.push({"anna": store.pushes["anna"][-1]})

        async def is_closed() -> bool:
            with suppress(ConnectionError):
                await unread.send_str("3")
            return not replica.sockets._connections

        await eventually(is_closed, seconds=8)


async def poll(replica: Replica, session: str = "", packet: str = "") -> tuple[int, str]:
    """POST a packet over the polling transport, or GET pending packets if none is given."""
    url = f"{replica.url}/socket.io/?EIO=4&transport=polling&sid={session}"
    async with aiohttp.request("POST" if packet else "GET", url, data=packet or None) as response:
        return response.status, await response.text()


async def test_polling_works_through_any_replica_until_session_owner_stops() -> None:
    store = FakeStore()
    async with Replica(store, None).running() as other:
        async with Replica(store, None).running() as own:
            session = json.loads((await poll(own))[1][1:])["sid"]
            assert await poll(other, session, '40{"token":"anna"}') == (200, "OK")

            async def has_heard(replica: Replica, expected_text: str) -> bool:
                return expected_text in (await poll(replica, session))[1]

            await eventually(lambda: has_heard(other, '"registered"'))
            for number, replica in enumerate((other, own), 1):
                own.sockets.push({"anna": store.append("anna")})
                await eventually(partial(has_heard, replica, f'"number":{number}'))
        assert (await poll(other, session))[0] == 400


@pytest.mark.parametrize(("key", "is_called"), [("key", True), ("guessed", False)])
async def test_polling_is_forwarded_only_with_valid_session_signature(
    key: str, *, is_called: bool
) -> None:
    called = asyncio.Event()

    def record_call(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        called.set()
        writer.close()

    port = free_port()
    secret = OctKey.import_key(f"polling sessions:{key}")
    session = jws.serialize_compact({"alg": "HS256"}, f"http://127.0.0.1:{port} x", secret)
    async with (
        await asyncio.start_server(record_call, "127.0.0.1", port),
        Replica(FakeStore(), None).running() as replica,
    ):
        assert (await poll(replica, session))[0] == 400
    assert called.is_set() is is_called


@pytest.mark.parametrize("method", ["GET", "PUT"])
async def test_oversized_polling_body_is_rejected_for_every_method(method: str) -> None:
    async with Replica(FakeStore(), None).running() as replica:
        url = f"{replica.url}/socket.io/?EIO=4&transport=polling"
        async with aiohttp.request(
            method, url, data=bytes(sockets_module.MAX_BYTES + 1)
        ) as response:
            assert response.status == 413


async def test_reserved_events_and_malformed_packets_are_dropped_silently(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async with Replica(FakeStore(), None).running() as replica, aiohttp.ClientSession() as http:
        websocket = await http.ws_connect(f"{replica.url}/socket.io/?EIO=4&transport=websocket")
        await websocket.send_str('40{"token":"anna","cursor":0}')
        while "resumed" not in await websocket.receive_str():
            pass
        before = list(replica.sockets._connections.values())
        forged = '42["connect",{"asgi.scope":{"guarded_websocket":1}},{"token":"anna"}]'
        for packet in ("49", "4x", "42{}", '42["disconnect",0]', forged, '421["resume"]'):
            await websocket.send_str(packet)
        while not (await websocket.receive_str(timeout=5)).startswith("431"):
            pass
        assert list(replica.sockets._connections.values()) == before
        assert not [record for record in caplog.records if record.exc_info]


async def test_connect_packet_flood_gets_few_replies_and_is_disconnected() -> None:
    async with Replica(FakeStore(), None).running() as replica, aiohttp.ClientSession() as http:
        websocket = await http.ws_connect(f"{replica.url}/socket.io/?EIO=4&transport=websocket")
        with suppress(ConnectionError):
            for _ in range(2_000):
                await websocket.send_str("40/elsewhere,")
        async with asyncio.timeout(sockets_module.AUTH_TIMEOUT_SECONDS / 2):
            assert len([frame async for frame in websocket]) < 2 * MAX_CONNECTS


@pytest.mark.parametrize("opcode", [0x89, 0x8A, 0x00], ids=["ping", "pong", "continuation"])
async def test_control_or_continuation_frame_flood_closes_connection(opcode: int) -> None:
    async with replicas(FakeStore(), "", 1) as (replica,):
        url = f"ws://127.0.0.1:{replica.port}/socket.io/?EIO=4&transport=websocket"
        async with websockets.connect(url, proxy=None) as client:
            await client.recv()
            empty = b"\x80mask"
            client.transport.write(b"\x01" + empty + (bytes([opcode]) + empty) * 1_000)
            await asyncio.wait_for(client.wait_closed(), 3)
            assert client.close_code == websockets.CloseCode.ABNORMAL_CLOSURE


async def test_invalid_utf8_closes_connection_without_logging_traceback(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async with replicas(FakeStore(), "", 1) as (replica,):
        url = f"ws://127.0.0.1:{replica.port}/socket.io/?EIO=4&transport=websocket"
        async with websockets.connect(url, proxy=None) as client:
            await client.recv()
            await client.send(b"\xff", text=True)
            await asyncio.wait_for(client.wait_closed(), 3)
            assert client.close_code == websockets.CloseCode.INVALID_DATA
    assert not [record for record in caplog.records if record.exc_info]


async def test_malformed_requests_get_4xx_without_error_logs(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("services.notifications.realtime.transport_limits.MAX_POST_SECONDS", 0.2)
    async with Replica(FakeStore(), None).running() as replica, aiohttp.ClientSession() as http:
        session = json.loads((await poll(replica))[1][1:])["sid"]
        assert (await poll(replica, session, "6"))[0] == 400
        with pytest.raises(aiohttp.WSServerHandshakeError, match="403"):
            await http.ws_connect(f"{replica.url}/elsewhere")
        assert (await http.get(f"{replica.url}/socket.io/?EIO=1")).status == 400
    assert not [record for record in caplog.records if record.levelname == "ERROR"]


async def test_websocket_upgrade_is_allowed_once_and_times_out(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("services.notifications.realtime.transport_limits.MAX_REQUEST_SECONDS", 1.0)
    async with Replica(FakeStore(), None).running() as replica, aiohttp.ClientSession() as http:
        session = json.loads((await poll(replica))[1][1:])["sid"]
        url = f"{replica.url}/socket.io/?EIO=4&transport=websocket&sid={session}"
        silent = await http.ws_connect(url)
        with pytest.raises(aiohttp.WSServerHandshakeError, match="403"):
            await http.ws_connect(url)
        async with asyncio.timeout(5):
            assert not [frame async for frame in silent]


@pytest.mark.parametrize("text", ["7", "x", "", "4" + "[" * 5_000], ids=lambda text: text[:2])
async def test_invalid_packet_logs_no_traceback(
    caplog: pytest.LogCaptureFixture, text: str
) -> None:
    async with Replica(FakeStore(), None).running() as replica, raw_websocket(replica) as socket:
        await poll(replica, json.loads((await poll(replica))[1][1:])["sid"], text or "9")
        await socket.send_str(text)
        async with asyncio.timeout(5):
            assert len([frame async for frame in socket]) <= 1
    assert not [record for record in caplog.records if record.exc_info]


@pytest.mark.parametrize(("last", "remaining"), [("41", ()), ("1", (0,))], ids=["left", "failed"])
async def test_polling_client_keeps_bookmark_unless_it_sends_disconnect(
    last: str, remaining: tuple[int, ...]
) -> None:
    store = FakeStore()
    async with Replica(store, None).running() as replica:
        session = json.loads((await poll(replica))[1][1:])["sid"]
        await poll(replica, session, '40{"token": "anna"}')
        await eventually(lambda: _has_bookmarks(store, 0), every=0.01)
        await poll(replica, session, last)
        assert not replica.sockets._connections
        assert await _has_bookmarks(store, *remaining)


async def test_heartbeat_continues_while_dead_replica_cleanup_is_blocked(
    redis_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(presence, "HEARTBEAT_SECONDS", 0.05)
    store = FakeStore()
    cleanup_started = asyncio.Event()

    async def slowly(_: str) -> None:
        cleanup_started.set()
        await asyncio.Event().wait()

    monkeypatch.setattr(store, "partners", slowly)
    async with Redis.from_url(redis_url) as redis:
        await redis.sadd(presence.REPLICAS, "dead")
        await redis.sadd("live:users:dead", "anna")
        async with replicas(store, redis_url, 1):
            await asyncio.wait_for(cleanup_started.wait(), MAX_END_SECONDS)
            heartbeat_keys = partial(redis.keys, "live:life:*")
            await redis.delete(*await eventually(heartbeat_keys))
            await eventually(heartbeat_keys, seconds=MAX_END_SECONDS)


@pytest.mark.parametrize("sent", [b"", b"GET / HTTP/1.1\r\nHo"])
async def test_incomplete_request_headers_time_out_but_websocket_stays_open(
    sent: bytes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.notifications.realtime.server.IDLE_SECONDS", 0.5)
    async with Replica(FakeStore(), None).running() as replica, raw_websocket(replica) as opened:
        reader, writer = await asyncio.open_connection("127.0.0.1", replica.port)
        writer.write(sent)
        async with asyncio.timeout(10):
            assert await reader.read() == b""
        writer.close()
        await opened.send_str('40{"token": "anna"}')
        assert (await opened.receive_str(timeout=10)).startswith("40")
