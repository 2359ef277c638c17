"""Two replicas with real sockets and Redis: everybody is told everything, in order and once."""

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
from phone import Phone, phone, refusal
from servers import Servers, free_port
from services.contracts.errors import UnauthenticatedError, UnavailableError
from services.kit.identity.verifier import Identity
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.service import supervise
from services.notifications.realtime import presence
from services.notifications.realtime import sockets as live
from services.notifications.realtime.bookmarks import Bookmark, Changes
from services.notifications.realtime.broadcasts import (
    CHANNEL,
    Broadcasts,
    Expelled,
    Signal,
    open_cache,
)
from services.notifications.realtime.engine import MAX_CONNECTS
from services.notifications.realtime.pushes import PAGE, Push, Readers
from services.notifications.realtime.sockets import MAX_SOCKETS, Sockets

pytestmark = pytest.mark.system

MAX_END_SECONDS = 5.0
# Keycloak knows it, and no replica was told.
SIGNED_OUT = "signed-out"


class Tokens:
    """A token is a user's name and for how many seconds it lasts: ``anna 60``."""

    async def verify(self, token: str) -> Identity:
        user_id, _, seconds = token.partition(" ")
        if not user_id:
            raise UnauthenticatedError("token: is required")
        ends = time.time() + float(seconds or 60)
        return Identity("s", user_id, frozenset(), "web", ends, session=f"of {user_id}")

    async def ask(self, caller: Identity, token: str) -> bool:
        assert token.startswith(caller.as_user())
        if caller.user_id == SIGNED_OUT:
            raise UnauthenticatedError("this session has ended")
        return True


class Journal:
    """What was stored for users, in memory."""

    def __init__(self) -> None:
        self.pushes: defaultdict[str, list[Push]] = defaultdict(list)
        self.bookmarks: dict[str, Bookmark] = {}
        self.gone: set[str] = set()
        self.ended: set[str] = set()
        self.blocks: set[frozenset[str]] = set()

    def append(self, user_id: str) -> Push:
        number = len(self.pushes[user_id]) + 1
        self.pushes[user_id].append(Push(number, "like", {"text": str(number)}))
        return self.pushes[user_id][-1]

    async def newest(self, user_ids: Collection[str]) -> Mapping[str, int]:
        return {one: len(self.pushes[one]) for one in user_ids if self.pushes[one]}

    async def after(self, user_id: str, number: int, limit: int) -> Sequence[Push]:
        return self.pushes[user_id][number : number + limit]

    async def has_left(self, user_id: str, session: str) -> bool:
        return user_id in self.gone or session in self.ended

    async def end_session(self, session: str) -> None:
        self.ended.add(session)

    async def ended_sessions(self) -> Collection[str]:
        return self.ended

    async def partners(self, user_id: str) -> Collection[str]:
        others = {"anna", "bruno", "carla", "dora"} - {user_id}
        return [other for other in others if frozenset({user_id, other}) not in self.blocks]

    async def have_written(self, one: str, other: str) -> bool:
        return {one, other} == {"anna", "bruno"}

    async def keep_bookmarks(self, changes: Changes) -> None:
        merged = {**self.bookmarks, **changes}
        self.bookmarks = {socket: one for socket, one in merged.items() if one}

    async def take_bookmark(self, session: str, replica: str) -> Bookmark | None:
        found = sorted(
            (one.replica, one.number, socket)
            for socket, one in self.bookmarks.items()
            if one.session == session and one.replica != replica
        )
        return self.bookmarks.pop(found[0][2]) if found else None


class Replica:
    """One process' sockets, with their server."""

    def __init__(self, journal: Journal, cache: Redis | None, port: int = 0) -> None:
        tokens: Any = Tokens()
        self.sockets = Sockets("test", tokens, tokens, journal, cache, lambda: "key")
        self.port = port or free_port()
        self.url = f"http://127.0.0.1:{self.port}"

    @asynccontextmanager
    async def running(self) -> AsyncIterator["Replica"]:
        async def nothing(*_: Any) -> None:
            raise AssertionError("not of the sockets")

        server = self.sockets.server(nothing, address="127.0.0.1", port=self.port, connections=999)
        jobs = [supervise(name, job) for name, job in self.sockets.jobs.items()]
        tasks = [asyncio.create_task(one) for one in (server.serve(), *jobs)]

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
async def cache(servers: Servers) -> AsyncIterator[str]:
    await servers.need("redis")
    key = servers.setup.site.secret("redis")
    place = f"127.0.0.1:{servers.setup.site.ports['redis']}"
    url = f"redis://{key['username']}:{key['password']}@{place}/0"
    admin = Redis.from_url(url)
    await admin.flushall()
    yield url
    await admin.aclose()


@asynccontextmanager
async def replicas(journal: Journal, url: str, count: int = 2) -> AsyncIterator[list[Replica]]:
    async with AsyncExitStack() as opened:
        found = [Replica(journal, open_cache(url)) for _ in range(count)]
        for one in found:
            await opened.enter_async_context(one.running())
            if url:
                await eventually(lambda: hears(one), every=0.01)  # noqa: B023 - awaited at once
        yield found


async def hears(replica: Replica) -> bool:
    try:
        await replica.sockets.check()
    except UnavailableError:
        return False
    return True


def numbers(one: Phone) -> list[int]:
    return [data["number"] for data in one.events("like")]


async def test_a_push_reaches_every_socket_of_its_user_and_nobody_else(cache: str) -> None:
    journal = Journal()
    async with (
        replicas(journal, cache) as (first, second),
        phone(first.url, token="anna") as one,
        phone(second.url, token="anna") as other,
        phone(second.url, token="bruno") as stranger,
    ):
        for _ in range(50):
            first.sockets.push({"anna": journal.append("anna")})
        await one.has_heard("like", 50)
        await other.has_heard("like", 50)
        assert numbers(one) == numbers(other) == list(range(1, 51))
        assert stranger.events("like") == []


@pytest.mark.parametrize("guarded", [True, False])
async def test_what_a_cut_subscription_lost_comes_from_the_store(
    cache: str, monkeypatch: pytest.MonkeyPatch, *, guarded: bool
) -> None:
    """Redis tells nobody that it cut a subscriber off; without the store much would be missing."""
    if not guarded:

        async def nothing(_: Readers) -> None:
            return

        monkeypatch.setattr(Readers, "catch_up", nothing)
        monkeypatch.setattr(Readers, "_tell_missing", lambda *_: nothing(cast("Readers", None)))
    journal = Journal()
    admin = Redis.from_url(cache)
    async with (
        replicas(journal, cache) as (first, second),
        phone(second.url, token="anna") as one,
    ):
        for number in range(200):
            if number % 40 == 20:
                await admin.client_kill_filter(_type="pubsub")
            first.sockets.push({"anna": journal.append("anna")})
            await asyncio.sleep(0.002)
        # The last ones, too, within the time that the store is looked at.
        if guarded:
            await one.has_heard("like", 200, seconds=5)
        else:
            await asyncio.sleep(live.SWEEP_SECONDS)
        assert (numbers(one) == list(range(1, 201))) is guarded
    await admin.aclose()


async def test_without_redis_everything_arrives_within_seconds() -> None:
    journal = Journal()
    async with (
        replicas(journal, "") as (first, second),
        phone(second.url, token="anna") as one,
    ):
        for _ in range(PAGE + 20):
            first.sockets.push({"anna": journal.append("anna")})
        await one.has_heard("like", PAGE + 20, seconds=5)
        assert numbers(one) == list(range(1, PAGE + 21))


async def test_a_replica_hears_itself_while_redis_hangs() -> None:
    heard: asyncio.Queue[Signal] = asyncio.Queue()
    hanging = AsyncMock(publish=lambda *_: asyncio.Event().wait())
    broadcasts = Broadcasts(hanging, heard.put, AsyncMock())
    jobs = [job for name, job in broadcasts.jobs.items() if name != "subscription"]
    tasks = [asyncio.ensure_future(job()) for job in jobs]
    for user in ("anna", "bruno"):
        broadcasts.tell(Expelled(user))
        assert await asyncio.wait_for(heard.get(), 5) == Expelled(user)
    await cancel_and_wait(*tasks)


async def test_a_signal_of_a_newer_version_takes_no_other_with_it(cache: str) -> None:
    typing = {"type": "Signalled", "user_id": "anna", "event": "typing", "data": {}}
    letter = {"sender": "newer", "signals": [{"type": "Unheard"}, typing]}
    async with (
        replicas(Journal(), cache, 1) as (replica,),
        phone(replica.url, token="anna") as one,
        Redis.from_url(cache) as newer,
    ):
        await newer.publish(CHANNEL, json.dumps(letter))
        await one.has_heard("typing", 1, seconds=5)


async def test_who_comes_back_with_a_cursor_gets_the_rest_page_by_page(cache: str) -> None:
    journal = Journal()
    for _ in range(2 * PAGE + 7):
        journal.append("anna")
    async with (
        replicas(journal, cache, 1) as (only,),
        phone(only.url, token="anna", cursor=3) as one,
    ):
        await one.has_heard("resumed")
        assert one.events("resumed") == [{"number": 3 + PAGE, "hasMore": True}]
        # Until it has asked for all, nothing newer comes between.
        only.sockets.push({"anna": journal.append("anna")})
        position = one.events("resumed")[0]
        while position["hasMore"]:
            position = await one.line.call("resume", {"cursor": position["number"]})
        only.sockets.push({"anna": journal.append("anna")})
        await one.has_heard("like", 2 * PAGE + 6)
        assert numbers(one) == list(range(4, 2 * PAGE + 10))


async def test_an_older_client_that_lost_its_line_has_the_rest_and_a_new_page_nothing_old(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(live, "SWEEP_SECONDS", 0.1)
    journal = Journal()
    async with replicas(journal, cache, 1) as (only,):
        async with phone(only.url, token="anna") as one:
            only.sockets.push({"anna": journal.append("anna")})
            # A push whose pong is lost with the line comes again: nobody knows that it arrived.
            await eventually(lambda: _left_off(journal, 1), every=0.01)
            one.lose_line()
            only.sockets.push({"anna": journal.append("anna")})
            await one.has_heard("like", 2)
            assert (numbers(one), one.connections) == ([1, 2], 2)
        await eventually(lambda: _left_off(journal), every=0.01)
        journal.append("anna")  # which the next page finds in the list
        async with phone(only.url, token="anna") as page:
            only.sockets.push({"anna": journal.append("anna")})
            await page.has_heard("like")
            assert numbers(page) == [4]


async def test_an_older_client_has_the_rest_though_another_page_of_it_stayed(cache: str) -> None:
    journal = Journal()
    async with (
        replicas(journal, cache, 1) as (only,),
        phone(only.url, token="anna") as staying,
        phone(only.url, token="anna") as one,
    ):
        one.lose_line()
        only.sockets.push({"anna": journal.append("anna")})
        await one.has_heard("like", seconds=5)
        assert (numbers(one), numbers(staying), one.connections) == ([1], [1], 2)


async def test_sockets_that_come_and_go_at_once_are_limited_and_go_as_one(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    journal = Journal()
    everybody = asyncio.Barrier(MAX_SOCKETS + 5)

    async def has_left(user_id: str, _: str) -> bool:
        if user_id == "anna":
            await everybody.wait()
        return False

    monkeypatch.setattr(journal, "has_left", has_left)
    async with replicas(journal, cache, 1) as (only,), phone(only.url, token="bruno") as other:
        many = [Phone(only.url, {"token": "anna", "cursor": 0}) for _ in range(everybody.parties)]
        ends = await asyncio.gather(*(one.connect() for one in many), return_exceptions=True)
        await asyncio.gather(*(one.hang_up() for one in many))
        assert ends.count(None) == MAX_SOCKETS
        async with phone(only.url, token="carla"):
            pass
        await eventually(lambda: _has_gone(other, "carla"))
        assert [data["userId"] for data in other.events("user-offline")] == ["anna", "carla"]


async def _has_gone(watcher: Phone, user_id: str) -> bool:
    return any(data["userId"] == user_id for data in watcher.events("user-offline"))


@pytest.mark.parametrize("sent", ["told", "untold"])
async def test_a_long_body_is_refused_at_once(cache: str, sent: str) -> None:
    async def pieces() -> AsyncIterator[bytes]:
        yield b"4" * (live.MAX_BYTES + 1)

    async with replicas(Journal(), cache, 1) as (only,), aiohttp.ClientSession() as session:
        place = f"{only.url}/socket.io/?EIO=4&transport=polling"
        opened = (await (await session.get(place)).text())[1:]
        body = pieces() if sent == "untold" else b"4" * (live.MAX_BYTES + 1)
        async with asyncio.timeout(2):
            answer = await session.post(f"{place}&sid={json.loads(opened)['sid']}", data=body)
        assert answer.status == 413


async def _left_off(journal: Journal, *numbers: int) -> bool:
    return tuple(one.number for one in journal.bookmarks.values()) == numbers


async def test_an_older_client_whose_line_died_unnoticed_has_everything(cache: str) -> None:
    """Its network is gone, but nobody closed anything: what is written there arrives nowhere."""
    journal = Journal()
    async with replicas(journal, cache, 1) as (only,), line(only) as dead:
        await dead.send_str('40{"token": "anna"}')
        await eventually(lambda: only.sockets.is_online("anna"), every=0.01)
        for _ in range(3):
            only.sockets.push({"anna": journal.append("anna")})
        async with phone(only.url, token="anna") as back:
            await back.has_heard("like", 3)
            assert numbers(back) == [1, 2, 3]
            # Another page of a client that is there is told nothing twice.
            async with phone(only.url, token="anna") as page:
                only.sockets.push({"anna": journal.append("anna")})
                await page.has_heard("like")
                assert numbers(page) == [4]


async def test_an_older_client_goes_on_after_its_replica_was_killed(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(live, "SWEEP_SECONDS", 0.1)
    journal = Journal()
    journal.append("anna")
    async with replicas(journal, cache) as (first, second), phone(first.url, token="anna"):
        await eventually(lambda: _left_off(journal, 1), every=0.01)
        journal.append("anna")  # when nobody was there any more to tell of it
        async with phone(second.url, token="anna") as back:
            await back.has_heard("like")
            assert numbers(back) == [2]


async def test_a_deleted_account_is_not_let_in_by_its_old_token(cache: str) -> None:
    journal = Journal()
    journal.gone.add("anna")
    async with replicas(journal, cache, 1) as (only,):
        assert await refusal(only.url, token="anna") == {
            "message": "you are not signed in any more"
        }
        assert only.sockets._connections == {}
        assert not await only.sockets.is_online("anna")


@pytest.mark.parametrize("auth", [{"cursor": 0}, {}], ids=["with a cursor", "older"])
async def test_a_replica_that_is_replaced_ends_at_once_and_loses_nothing(
    cache: str, auth: dict[str, int]
) -> None:
    journal = Journal()
    people = [f"u{number}" for number in range(20)]

    def tell(replica: Replica) -> None:
        for one in people:
            replica.sockets.push({one: journal.append(one)})

    async with AsyncExitStack() as opened:
        first = Replica(journal, open_cache(cache))
        async with first.running():
            phones = [
                await opened.enter_async_context(phone(first.url, {}, token=one, **auth))
                for one in people
            ]
            tell(first)
            for one in phones:
                await one.has_heard("like")
            stopped = time.monotonic()
        assert time.monotonic() - stopped < MAX_END_SECONDS
        second = Replica(journal, open_cache(cache), first.port)
        tell(second)
        await opened.enter_async_context(second.running())
        tell(second)
        for one in phones:
            await one.has_heard("like", 3)
            assert numbers(one) == [1, 2, 3]
            assert one.connections > 1


@pytest.mark.parametrize("transports", ["websocket", "polling", "polling websocket"])
async def test_an_older_client_goes_on_over_a_restart_by_any_transport(
    cache: str, monkeypatch: pytest.MonkeyPatch, transports: str
) -> None:
    monkeypatch.setattr("phone.TRANSPORTS", transports.split())
    journal = Journal()
    async with AsyncExitStack() as opened:
        async with Replica(journal, open_cache(cache)).running() as first:
            one = await opened.enter_async_context(phone(first.url, token="anna"))
            first.sockets.push({"anna": journal.append("anna")})
            await one.has_heard("like")
        for _ in range(2 * PAGE):
            journal.append("anna")
        await opened.enter_async_context(Replica(journal, open_cache(cache), first.port).running())
        await one.has_heard("like", 2 * PAGE + 1)
        assert (numbers(one), one.connections) == (list(range(1, 2 * PAGE + 2)), 2)


async def test_a_pong_that_is_on_its_way_is_awaited_before_a_client_is_sent_away(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("services.notifications.realtime.bookmarks.ANSWER_SECONDS", 10.0)
    monkeypatch.setattr(live, "SETTLE_SECONDS", 10.0)
    journal = Journal()
    running = AsyncExitStack()
    only = await running.enter_async_context(Replica(journal, None).running())
    session = json.loads((await poll(only))[1][1:])["sid"]
    await poll(only, session, '40{"token": "anna"}')
    await eventually(lambda: only.sockets.is_online("anna"), every=0.01)
    only.sockets.push({"anna": journal.append("anna")})
    while "2" not in (await poll(only, session))[1].split("\x1e"):
        pass

    async def is_draining() -> bool:
        return only.sockets._is_draining

    ending = asyncio.create_task(running.aclose())
    await eventually(is_draining, every=0.01)
    await poll(only, session, "3")
    await ending
    assert await _left_off(journal, 1)


async def test_a_replica_that_ends_serves_those_whose_turn_to_go_has_not_come(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(live, "MIN_PER_DRAIN_STEP", 1)
    monkeypatch.setattr(live, "DRAIN_STEP_SECONDS", 1.0)
    journal = Journal()
    running = AsyncExitStack()
    only = await running.enter_async_context(Replica(journal, open_cache(cache)).running())
    async with phone(only.url, token="anna") as first, phone(only.url, token="bruno") as last:

        async def is_sent_away() -> bool:
            return not first.line.connected

        ending = asyncio.create_task(running.aclose())
        await eventually(is_sent_away, every=0.01)
        only.sockets.push({"bruno": journal.append("bruno")})
        await last.has_heard("like", seconds=5)
        await ending
        assert first.connections == 1


async def test_each_page_of_an_older_client_goes_on_when_its_replica_is_replaced(
    cache: str,
) -> None:
    journal = Journal()
    async with replicas(journal, cache) as others, AsyncExitStack() as opened:
        async with replicas(journal, cache, 1) as (first,):
            for _ in range(3):
                await opened.enter_async_context(phone(first.url, token="anna"))
            await eventually(lambda: _left_off(journal, 0, 0, 0), every=0.01)
        journal.append("anna")
        # One after the other, and not all to the same replica.
        pages = [
            await opened.enter_async_context(phone(one.url, token="anna"))
            for one in (others[0], *others)
        ]
        others[0].sockets.push({"anna": journal.append("anna")})
        for page in pages:
            await page.has_heard("like", 2, seconds=5)
            assert numbers(page) == [1, 2]


async def test_a_page_that_meets_a_failing_database_keeps_its_bookmark(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    journal = Journal()
    journal.append("anna")
    journal.bookmarks["lost"] = Bookmark("of anna", 0)

    async def fail_once(_: Collection[str]) -> Mapping[str, int]:
        monkeypatch.undo()
        raise AutoReconnect

    monkeypatch.setattr(journal, "newest", fail_once)
    async with replicas(journal, cache, 1) as (only,):
        async with line(only) as first:
            await first.send_str('40{"token": "anna"}')
            async with asyncio.timeout(5):
                assert not [one async for one in first if "registered" in one.data]
        async with phone(only.url, token="anna") as back:
            await back.has_heard("like", seconds=5)


@pytest.mark.parametrize("retry_seconds", [0.1, 2.0], ids=["overlapping retry", "later retry"])
async def test_older_client_abandoning_slow_reconnect_misses_nothing(
    monkeypatch: pytest.MonkeyPatch, retry_seconds: float
) -> None:
    journal = Journal()
    take_bookmark = journal.take_bookmark

    async def take_slowly_once(session: str, replica: str) -> Bookmark | None:
        monkeypatch.setattr(journal, "take_bookmark", take_bookmark)
        bookmark = await take_bookmark(session, replica)
        # When it reconnects, python-socketio's client waits one second for the handshake.
        await asyncio.sleep(1.5)
        return bookmark

    async with replicas(journal, "", 1) as (replica,), phone(replica.url, token="anna") as client:
        monkeypatch.setattr(journal, "take_bookmark", take_slowly_once)
        client.line.reconnection_delay = client.line.reconnection_delay_max = retry_seconds
        client.line.randomization_factor = 0
        client.lose_line()
        journal.append("anna")
        await client.has_heard("like")
        assert numbers(client) == [1]


async def test_sockets_are_not_compressed_though_browsers_offer_it(cache: str) -> None:
    async with replicas(Journal(), cache, 1) as (only,), aiohttp.ClientSession() as session:
        place = f"{only.url}/socket.io/?EIO=4&transport=websocket"
        async with session.ws_connect(place, compress=15) as opened:
            assert not opened.compress


async def test_presence_changes_reach_partner_on_another_replica(cache: str) -> None:
    async with (
        replicas(Journal(), cache) as (first, second),
        phone(second.url, token="bruno") as other,
    ):
        async with phone(first.url, token="anna"), phone(second.url, token="anna"):
            await other.has_heard("user-online")
            assert await second.sockets.is_online("anna")
        await other.has_heard("user-offline")
        assert not await second.sockets.is_online("anna")
        gone = [data["userId"] for data in other.events("user-offline")]
        assert (arrivals(other), gone) == (["anna"], ["anna"])


def arrivals(one: Phone) -> list[str]:
    return [data["userId"] for data in one.events("user-online")]


async def test_who_subscribes_to_some_hears_of_no_others(cache: str) -> None:
    async with (
        replicas(Journal(), cache) as (first, second),
        phone(second.url, token="bruno", presence=["dora"]) as one,
    ):
        async with phone(first.url, token="anna"), phone(first.url, token="dora"):
            await one.has_heard("user-online")
            assert await one.line.call("subscribe", {"presence": ["anna"]}) == {}
            refused = await one.line.call("subscribe", {"presence": [""]})
            assert refused == {"error": "presence: expected a list of at most 100 ids of users"}
        await one.has_heard("user-offline")  # the one who went last
        assert arrivals(one) == ["dora"]
        assert [data["userId"] for data in one.events("user-offline")] == ["anna"]


async def test_nothing_is_kept_of_sockets_that_went_or_were_refused() -> None:
    async with replicas(Journal(), "", 1) as (only,):
        async with phone(only.url, token="anna", presence=["bruno"]):
            await refusal(only.url, token="")
        rooms = only.sockets._server.manager

        async def is_empty() -> bool:
            kept = (rooms.rooms, rooms.pending_connect, rooms.pending_disconnect, rooms._rooms_of)
            return not any(kept)

        await eventually(is_empty, every=0.01)


@pytest.mark.parametrize("presence", [None, ["anna", "carla"]])
async def test_nobody_hears_that_somebody_comes_who_blocks_them(
    cache: str, presence: list[str] | None
) -> None:
    journal = Journal()
    journal.blocks.add(frozenset({"anna", "bruno"}))
    async with (
        replicas(journal, cache) as (first, second),
        phone(second.url, token="bruno", presence=presence) as blocked,
        phone(second.url, token="carla") as other,
    ):
        async with phone(first.url, token="anna"):
            await other.has_heard("user-online")
        await other.has_heard("user-offline")
        assert blocked.events("user-offline") == []
        assert arrivals(blocked) == ["carla"]


async def test_who_types_is_seen_by_whom_they_write_with(cache: str) -> None:
    async with (
        replicas(Journal(), cache) as (first, second),
        phone(first.url, token="anna") as writing,
        phone(second.url, token="bruno") as reading,
        phone(second.url, token="carla") as other,
    ):
        refused = await writing.line.call("typing", {"recipientId": "carla"})
        assert refused == {"error": "recipientId: is nobody with whom you write"}
        assert await writing.line.call("typing", {"recipientId": "bruno"}) == {}
        await reading.has_heard("typing")
        assert reading.events("typing") == [{"userId": "anna"}]
        assert other.events("typing") == []


async def test_a_socket_ends_whose_logout_no_replica_was_told_of(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(live, "SWEEP_SECONDS", 0.1)
    async with (
        replicas(Journal(), "", 1) as (only,),
        phone(only.url, token="bruno") as other,
        phone(only.url, token=SIGNED_OUT) as ended,
    ):

        async def refused() -> bool:
            return bool(ended.refusal)

        await eventually(refused)
        assert len(other.events("registered")) == 1


async def test_a_logout_while_the_database_is_away_is_stored_later() -> None:
    class Away(Journal):
        failures = 2

        async def end_session(self, session: str) -> None:
            self.failures -= 1
            if self.failures >= 0:
                raise AutoReconnect
            await super().end_session(session)

    async def refused() -> bool:
        return bool(ended.refusal)

    async with Replica(Away(), None).running() as only, phone(only.url, token="anna") as ended:
        with pytest.raises(AutoReconnect):
            await only.sockets.end_session("of anna")
        await eventually(refused)


async def test_whoever_signed_out_hears_nothing_any_more(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(live, "SWEEP_SECONDS", 0.1)
    journal = Journal()
    async with (
        replicas(journal, cache, 1) as (only,),
        phone(only.url, token="anna") as ended,
        phone(only.url, token="anna", cursor=0) as renewing,
        phone(only.url, token="bruno") as other,
    ):
        journal.ended.add("of anna")

        async def refused() -> bool:
            return bool(ended.refusal and renewing.refusal)

        await eventually(refused)
        only.sockets.push({"anna": journal.append("anna"), "bruno": journal.append("bruno")})
        await other.has_heard("like")
        assert ended.events("like") == renewing.events("like") == []


async def test_whoever_is_not_let_in_is_told_why(cache: str) -> None:
    async with replicas(Journal(), cache, 1) as (only,), AsyncExitStack() as opened:
        assert await refusal(only.url) == {"message": "token: is required"}
        expected = {"message": "cursor: expected a whole number or nothing"}
        assert await refusal(only.url, token="anna", cursor="x") == expected
        for _ in range(MAX_SOCKETS):
            await opened.enter_async_context(phone(only.url, token="anna"))
        assert "20 connections" in str(await refusal(only.url, token="anna"))


async def test_a_socket_ends_with_its_token_unless_that_is_renewed(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(live, "SWEEP_SECONDS", 0.1)
    async with (
        replicas(Journal(), cache, 1) as (only,),
        phone(only.url, token="anna 3") as older,
        phone(only.url, token="anna 3", cursor=0) as careful,
        phone(only.url, token="anna 3", cursor=0) as forgetful,
    ):
        answer = await careful.line.call("authenticate", {"token": "bruno"})
        assert answer == {"error": "userId: is not yours"}
        assert "expiresAt" in await careful.line.call("authenticate", {"token": "anna 60"})
        # It is closed without a goodbye, so the client comes back, here with the same words.
        await eventually(lambda: _back(forgetful), every=0.05)
        assert (careful.connections, older.connections) == (1, 1)


async def _back(one: Phone) -> bool:
    return one.connections > 1


@asynccontextmanager
async def line(replica: Replica) -> AsyncIterator[aiohttp.ClientWebSocketResponse]:
    """Return a bare WebSocket, on which nothing is said by itself."""
    place = f"{replica.url}/socket.io/?EIO=4&transport=websocket"
    async with aiohttp.ClientSession() as session, session.ws_connect(place) as opened:
        assert (await opened.receive_str()).startswith("0")
        yield opened


async def test_a_client_that_is_frozen_is_offline(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(live, "PING_SECONDS", 1)
    monkeypatch.setattr(live, "PONG_SECONDS", 1)
    async with (
        replicas(Journal(), cache, 1) as (only,),
        phone(only.url, token="bruno") as other,
        line(only) as frozen,
    ):
        await frozen.send_str('40{"token": "anna"}')
        await other.has_heard("user-online")
        await other.has_heard("user-offline", seconds=1 + 1 + 5)


async def test_a_line_on_which_nobody_says_who_they_are_is_closed(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(live, "SWEEP_SECONDS", 0.1)
    monkeypatch.setattr(live, "STRANGER_SECONDS", 2.0)  # anna has no longer to say it
    async with (
        replicas(Journal(), cache, 1) as (only,),
        phone(only.url, token="anna") as known,
        line(only) as stranger,
    ):
        async with asyncio.timeout(2 + 5):
            assert (await stranger.receive()).type is aiohttp.WSMsgType.CLOSE
        assert known.connections == 1


async def test_limits_hold_while_the_database_is_away(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(live, "SWEEP_SECONDS", 0.1)
    monkeypatch.setattr(live, "STRANGER_SECONDS", 0.5)
    monkeypatch.setattr(Journal, "ended_sessions", AsyncMock(side_effect=AutoReconnect))
    async with Replica(Journal(), None).running() as only, line(only) as stranger:
        assert (await stranger.receive(timeout=5)).type is aiohttp.WSMsgType.CLOSE


@pytest.mark.parametrize(
    ("auth", "words"), [({"\ud800": 1}, "surrogates"), ({"token": "anna"}, "rejected")]
)
async def test_an_admission_that_breaks_leaves_nothing(
    auth: object, words: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Journal, "newest", AsyncMock(side_effect=RuntimeError))
    async with Replica(Journal(), None).running() as only, line(only) as client:
        await client.send_str(f"40{json.dumps(auth)}")
        assert words in await client.receive_str(timeout=5)
        assert not only.sockets._server.manager.pending_connect
        assert not only.sockets._connections


async def test_many_goodbyes_during_an_admission_leave_nothing(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def say_goodbye(*_: object) -> bool:
        await poll(only, session, "41\x1e41\x1e41")
        return False

    monkeypatch.setattr(Journal, "has_left", say_goodbye)
    async with Replica(Journal(), None).running() as only:
        session = json.loads((await poll(only))[1][1:])["sid"]
        await poll(only, session, '40{"token": "anna"}')
        assert not only.sockets._server.manager.pending_disconnect


async def test_whoever_asks_too_often_or_is_deleted_has_to_go(cache: str) -> None:
    async with (
        replicas(Journal(), cache, 1) as (only,),
        phone(only.url, token="anna") as one,
        phone(only.url, token="bruno") as other,
    ):
        for _ in range(live.MAX_REQUESTS + 1):
            await one.line.emit("resume", {"cursor": 0})
        await eventually(lambda: _back(one), every=0.05)
        only.sockets.expel("bruno")
        await eventually(lambda: _back(other), every=0.05)


async def test_who_is_ahead_of_a_replica_is_told_nothing_twice(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(live, "SWEEP_SECONDS", 60.0)  # a sweep would catch up by chance
    journal = Journal()
    async with replicas(journal, "", 1) as (only,), phone(only.url, token="anna") as stayed:
        heard_elsewhere = journal.append("anna")
        async with phone(only.url, token="anna", cursor=heard_elsewhere.number) as moved:
            await moved.has_heard("resumed")
            only.sockets.push({"anna": journal.append("anna")})
            await stayed.has_heard("like", 2)
            await moved.has_heard("like")
            assert (numbers(stayed), numbers(moved)) == ([1, 2], [2])


async def test_a_page_of_long_messages_is_shorter() -> None:
    journal = Journal()
    journal.pushes["anna"] = [Push(n + 1, "like", {"text": "x" * 10_000}) for n in range(30)]
    async with replicas(journal, "", 1) as (only,), phone(only.url, token="anna", cursor=0) as one:
        await one.has_heard("resumed")
        assert one.events("resumed") == [{"number": 20, "hasMore": True}]
        assert await one.line.call("resume", {"cursor": 20}) == {"number": 30, "hasMore": False}
        await one.has_heard("like", 30)


async def test_who_polls_for_nothing_has_one_page_waiting_and_then_has_to_go() -> None:
    journal = Journal()
    for _ in range(PAGE):
        journal.append("anna")
    async with replicas(journal, "", 1) as (only,), aiohttp.ClientSession() as http:
        url = f"{only.url}/socket.io/?EIO=4&transport=polling"
        engine_id = json.loads((await (await http.get(url)).text())[1:])["sid"]
        for packet in ['40{"token":"anna","cursor":0}', *['42["resume",{"cursor":0}]'] * 20]:
            await (await http.post(f"{url}&sid={engine_id}", data=packet)).read()
        waiting = only.sockets._server.eio.sockets[engine_id].queue
        for _ in range(live.MAX_BACKLOG):
            journal.append("anna")

        async def gone() -> bool:
            return not only.sockets._connections

        await eventually(gone, seconds=4 * live.SWEEP_SECONDS)
        assert waiting.qsize() < live.MAX_BACKLOG + 2 * PAGE


async def test_a_websocket_that_is_not_read_ends_though_it_talks(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("services.notifications.realtime.line.WRITE_SECONDS", 0.2)
    journal = Journal()
    async with replicas(journal, "", 1) as (only,), aiohttp.ClientSession() as http:
        unread = await http.ws_connect(f"{only.url}/socket.io/?EIO=4&transport=websocket")
        await unread.send_str('40{"token":"anna","cursor":0}')
        while "resumed" not in await unread.receive_str():
            pass
        # More than the buffers of both ends hold.
        journal.pushes["anna"] = [Push(n + 1, "like", {"text": "x" * 100_000}) for n in range(300)]
        only.sockets.push({"anna": journal.pushes["anna"][-1]})

        async def gone() -> bool:
            with suppress(ConnectionError):
                await unread.send_str("3")
            return not only.sockets._connections

        await eventually(gone, seconds=8)


async def poll(replica: Replica, session: str = "", packet: str = "") -> tuple[int, str]:
    """Send a packet by long polling, or ask for some."""
    url = f"{replica.url}/socket.io/?EIO=4&transport=polling&sid={session}"
    async with aiohttp.request("POST" if packet else "GET", url, data=packet or None) as response:
        return response.status, await response.text()


async def test_polling_goes_on_at_any_replica_until_its_own_has_ended() -> None:
    journal = Journal()
    async with Replica(journal, None).running() as other:
        async with Replica(journal, None).running() as own:
            session = json.loads((await poll(own))[1][1:])["sid"]
            assert await poll(other, session, '40{"token":"anna"}') == (200, "OK")

            async def has_heard(replica: Replica, words: str) -> bool:
                return words in (await poll(replica, session))[1]

            await eventually(lambda: has_heard(other, '"registered"'))
            for number, replica in enumerate((other, own), 1):
                own.sockets.push({"anna": journal.append("anna")})
                await eventually(partial(has_heard, replica, f'"number":{number}'))
        assert (await poll(other, session))[0] == 400


@pytest.mark.parametrize(("key", "is_called"), [("key", True), ("guessed", False)])
async def test_polling_is_passed_on_only_to_an_address_that_a_replica_signed(
    key: str, *, is_called: bool
) -> None:
    called = asyncio.Event()

    def note(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        called.set()
        writer.close()

    port = free_port()
    secret = OctKey.import_key(f"polling sessions:{key}")
    session = jws.serialize_compact({"alg": "HS256"}, f"http://127.0.0.1:{port} x", secret)
    async with (
        await asyncio.start_server(note, "127.0.0.1", port),
        Replica(Journal(), None).running() as replica,
    ):
        assert (await poll(replica, session))[0] == 400
    assert called.is_set() is is_called


@pytest.mark.parametrize("method", ["GET", "PUT"])
async def test_polling_reads_no_long_body_of_any_method(method: str) -> None:
    async with Replica(Journal(), None).running() as replica:
        url = f"{replica.url}/socket.io/?EIO=4&transport=polling"
        async with aiohttp.request(method, url, data=bytes(live.MAX_BYTES + 1)) as response:
            assert response.status == 413


async def test_a_client_calls_no_handler_of_connections_and_writes_nothing_into_the_log(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async with Replica(Journal(), None).running() as only, aiohttp.ClientSession() as http:
        line = await http.ws_connect(f"{only.url}/socket.io/?EIO=4&transport=websocket")
        await line.send_str('40{"token":"anna","cursor":0}')
        while "resumed" not in await line.receive_str():
            pass
        before = list(only.sockets._connections.values())
        forged = '42["connect",{"asgi.scope":{"line":1}},{"token":"anna"}]'
        for packet in ("49", "4x", "42{}", '42["disconnect",0]', forged, '421["resume"]'):
            await line.send_str(packet)
        while not (await line.receive_str(timeout=5)).startswith("431"):
            pass
        assert list(only.sockets._connections.values()) == before
        assert not [one for one in caplog.records if one.exc_info]


async def test_a_stranger_who_floods_gets_few_answers_and_has_to_go() -> None:
    async with Replica(Journal(), None).running() as only, aiohttp.ClientSession() as http:
        line = await http.ws_connect(f"{only.url}/socket.io/?EIO=4&transport=websocket")
        with suppress(ConnectionError):
            for _ in range(2_000):
                await line.send_str("40/elsewhere,")
        async with asyncio.timeout(live.STRANGER_SECONDS / 2):
            assert len([one async for one in line]) < 2 * MAX_CONNECTS


@pytest.mark.parametrize("opcode", [0x89, 0x8A, 0x00], ids=["ping", "pong", "continuation"])
async def test_a_flood_of_frames_that_are_no_messages_ends_its_connection(opcode: int) -> None:
    async with replicas(Journal(), "", 1) as (replica,):
        url = f"ws://127.0.0.1:{replica.port}/socket.io/?EIO=4&transport=websocket"
        async with websockets.connect(url, proxy=None) as client:
            await client.recv()
            empty = b"\x80mask"
            client.transport.write(b"\x01" + empty + (bytes([opcode]) + empty) * 1_000)
            await asyncio.wait_for(client.wait_closed(), 3)
            assert client.close_code == websockets.CloseCode.ABNORMAL_CLOSURE


async def test_text_that_is_no_utf_8_ends_its_connection_without_an_error_in_the_log(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async with replicas(Journal(), "", 1) as (replica,):
        url = f"ws://127.0.0.1:{replica.port}/socket.io/?EIO=4&transport=websocket"
        async with websockets.connect(url, proxy=None) as client:
            await client.recv()
            await client.send(b"\xff", text=True)
            await asyncio.wait_for(client.wait_closed(), 3)
            assert client.close_code == websockets.CloseCode.INVALID_DATA
    assert not [one for one in caplog.records if one.exc_info]


async def test_nonsense_is_the_fault_of_the_client(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("services.notifications.realtime.line.MAX_POST_SECONDS", 0.2)
    async with Replica(Journal(), None).running() as only, aiohttp.ClientSession() as http:
        session = json.loads((await poll(only))[1][1:])["sid"]
        assert (await poll(only, session, "6"))[0] == 400
        with pytest.raises(aiohttp.WSServerHandshakeError, match="403"):
            await http.ws_connect(f"{only.url}/elsewhere")
        assert (await http.get(f"{only.url}/socket.io/?EIO=1")).status == 400
    assert not [one for one in caplog.records if one.levelname == "ERROR"]


async def test_a_stranger_has_one_upgrade_and_not_for_long(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("services.notifications.realtime.line.MAX_REQUEST_SECONDS", 1.0)
    async with Replica(Journal(), None).running() as only, aiohttp.ClientSession() as http:
        session = json.loads((await poll(only))[1][1:])["sid"]
        url = f"{only.url}/socket.io/?EIO=4&transport=websocket&sid={session}"
        silent = await http.ws_connect(url)
        with pytest.raises(aiohttp.WSServerHandshakeError, match="403"):
            await http.ws_connect(url)
        async with asyncio.timeout(5):
            assert not [one async for one in silent]


@pytest.mark.parametrize("text", ["7", "x", "", "4" + "[" * 5_000], ids=lambda text: text[:2])
async def test_what_is_no_packet_writes_no_traceback(
    caplog: pytest.LogCaptureFixture, text: str
) -> None:
    async with Replica(Journal(), None).running() as only, line(only) as socket:
        await poll(only, json.loads((await poll(only))[1][1:])["sid"], text or "9")
        await socket.send_str(text)
        async with asyncio.timeout(5):
            assert len([one async for one in socket]) <= 1
    assert not [one for one in caplog.records if one.exc_info]


@pytest.mark.parametrize(("last", "kept"), [("41", ()), ("1", (0,))], ids=["left", "failed"])
async def test_a_polling_page_keeps_its_bookmark_unless_it_says_goodbye(
    last: str, kept: tuple[int, ...]
) -> None:
    journal = Journal()
    async with Replica(journal, None).running() as only:
        session = json.loads((await poll(only))[1][1:])["sid"]
        await poll(only, session, '40{"token": "anna"}')
        await eventually(lambda: _left_off(journal, 0), every=0.01)
        await poll(only, session, last)
        assert not only.sockets._connections
        assert await _left_off(journal, *kept)


async def test_a_replica_stays_alive_while_it_tells_who_went_with_a_dead_one(
    cache: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(presence, "BEAT_SECONDS", 0.05)
    journal = Journal()
    telling = asyncio.Event()

    async def slowly(_: str) -> None:
        telling.set()
        await asyncio.Event().wait()

    monkeypatch.setattr(journal, "partners", slowly)
    async with Redis.from_url(cache) as redis:
        await redis.sadd(presence.REPLICAS, "dead")
        await redis.sadd("live:users:dead", "anna")
        async with replicas(journal, cache, 1):
            await asyncio.wait_for(telling.wait(), MAX_END_SECONDS)
            signs_of_life = partial(redis.keys, "live:life:*")
            await redis.delete(*await eventually(signs_of_life))
            await eventually(signs_of_life, seconds=MAX_END_SECONDS)


@pytest.mark.parametrize("sent", [b"", b"GET / HTTP/1.1\r\nHo"])
async def test_a_head_that_never_ends_loses_its_connection_and_a_socket_keeps_its_own(
    sent: bytes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.notifications.realtime.server.IDLE_SECONDS", 0.5)
    async with Replica(Journal(), None).running() as only, line(only) as opened:
        reader, writer = await asyncio.open_connection("127.0.0.1", only.port)
        writer.write(sent)
        async with asyncio.timeout(10):
            assert await reader.read() == b""
        writer.close()
        await opened.send_str('40{"token": "anna"}')
        assert (await opened.receive_str(timeout=10)).startswith("40")
