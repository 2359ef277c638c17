"""Socket.IO for one context: who may connect, what reaches them, and when they have to go.

A client that says up to which number it was told (`auth: {token, cursor}`) gets the rest first. It
has to renew its token on the socket (`authenticate`), as the socket ends with it. Older clients do
neither: they go on after the last of what they surely had, and stay connected for twelve hours.
A client that names users (`presence`, on connecting or by `subscribe`) hears only them come and go.
"""

import asyncio
import math
import time
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus
from typing import Any
from weakref import WeakValueDictionary

import msgspec
import socketio
from litestar.types import ASGIApp
from redis.asyncio import Redis
from socketio.exceptions import ConnectionRefusedError as RefusedConnectionError

from services.contracts.errors import (
    ForbiddenError,
    RefusedError,
    UnauthenticatedError,
)
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.verifier import Identity, TokenVerifier, bearer_token
from services.kit.runtime import logs, metrics
from services.kit.runtime.clock import instant_text, utc_now
from services.kit.storage import mongo
from services.notifications.realtime.bookmarks import Acknowledgements, Bookmark, Bookmarks
from services.notifications.realtime.broadcasts import (
    Announced,
    Broadcasts,
    Expelled,
    Pushed,
    Signal,
    Signalled,
)
from services.notifications.realtime.client_events import REQUESTS, Arguments, parse_arguments
from services.notifications.realtime.engine import Engine
from services.notifications.realtime.line import (
    WRITE_SECONDS,
    App,
    guarded,
    is_polling_handshake,
    refuse,
)
from services.notifications.realtime.presence import Presence
from services.notifications.realtime.presence_updates import PresenceUpdates
from services.notifications.realtime.pushes import Journal, Position, Push, Readers
from services.notifications.realtime.server import SocketServer, collect_garbage
from services.notifications.realtime.session_affinity import SessionAffinity
from services.notifications.realtime.session_audit import SessionAudit

PING_SECONDS = 10
PONG_SECONDS = 15
MAX_BYTES = 10_000
MAX_SOCKETS = 20
# What a socket may ask for between two sweeps.
MAX_REQUESTS = 30
# Packets that may wait for a client; Engine.IO would keep any number.
MAX_BACKLOG = 1_000
SWEEP_SECONDS = 3.0
SWEEPS_PER_NOTE = 3
# Whoever loads a page anew is not away.
ABSENCE_SECONDS = 1.0
STRANGER_SECONDS = 10.0
SETTLE_SECONDS = 1.0
# 200 sockets a second, and more where that would take longer than five.
DRAIN_STEP_SECONDS = 0.1
MIN_PER_DRAIN_STEP = 20
MAX_DRAIN_STEPS = 50
PATH = "/socket.io/"
# Of clients that cannot renew their token.
MAX_LIFETIME_SECONDS = 12 * 3600.0

log = logs.get(__name__)


@dataclass
class _Connection:
    identity: Identity
    user_id: str
    engine_id: str
    ends_at: float
    renews: bool
    acknowledgements: Acknowledgements | None = None
    took_bookmark: bool = False
    requests: int = 0
    correspondents: set[str] = field(default_factory=set)
    replaying: asyncio.Lock = field(default_factory=asyncio.Lock)

    @property
    def is_resuming(self) -> bool:
        """Whether the client took a bookmark and has not yet confirmed the new connection."""
        if self.acknowledgements is None:
            return False
        return self.took_bookmark and not self.acknowledgements.has_received_pong

    def bookmark(self, replica: str = "") -> Bookmark | None:
        """Return where its page is, if that is an older client's."""
        if self.acknowledgements is None or not self.identity.session:
            return None
        return Bookmark(self.identity.session, self.acknowledgements.confirmed, replica)


class Sockets:
    """The sockets of one replica.

    Args:
        service: label of the metrics.
        verifier: checks who connects.
        sessions: checks whether they are still signed in.
        journal: what is stored for users.
        cache: Redis, by which replicas hear of each other; without it each reads the store.
        key: returns what all replicas sign the ids of polling sessions with.
    """

    def __init__(
        self,
        service: str,
        verifier: TokenVerifier,
        sessions: SessionCheck,
        journal: Journal,
        cache: Redis | None,
        key: Callable[[], str],
    ) -> None:
        self._service = service
        self._journal = journal
        self._verifier = verifier
        self._audit = SessionAudit(sessions, journal.end_session, self._send_away)
        self._cache = cache
        self._presence = Presence(cache)
        self._readers = Readers(journal, self._send, self._admit)
        self._broadcasts = Broadcasts(cache, self._hear, self._readers.catch_up)
        self._connections: dict[str, _Connection] = {}
        metrics.SOCKETS.labels(service).set(0)  # autoscalers take no number for an error
        self._tasks: set[asyncio.Task[None]] = set()
        self._strangers: dict[str, float] = {}
        self._bookmarks = Bookmarks(journal)
        self._kept: dict[str, Bookmark] = {}
        self._handshake_locks = WeakValueDictionary[str, asyncio.Lock]()
        self._sweeps = 0
        self._is_draining = False
        self._server = Engine(PING_SECONDS, PONG_SECONDS, MAX_BYTES)
        self._affinity = SessionAffinity(key, self._server.eio.generate_id)
        self._server.eio.generate_id = self._affinity.generate_id
        self._updates = PresenceUpdates(self._server, self._readers.sockets)
        self._server.on("connect", self._connect)
        self._server.on("disconnect", self._disconnect)
        self._server.on("*", self._answer)

    def server(self, app: ASGIApp, *, address: str, port: int, connections: int) -> SocketServer:
        """Return what serves the sockets, and an application beside them; see `SocketServer`."""
        return SocketServer(
            self._around(app),
            self._drain,
            address=address,
            port=port,
            connections=connections,
            message_bytes=MAX_BYTES,
        )

    def _around(self, app: ASGIApp) -> App:
        engine = self._affinity.around(socketio.ASGIApp(self._server))
        engine = guarded(engine, most_bytes=MAX_BYTES)

        async def route(scope: Any, receive: Any, send: Any) -> None:
            is_socket = f"{scope['path']}/".startswith(PATH)
            if is_socket and self._is_draining and is_polling_handshake(scope):
                await refuse(send, HTTPStatus.BAD_REQUEST)
            elif is_socket:
                await engine(scope, receive, send)
            elif scope["type"] == "websocket":
                await send({"type": "websocket.close"})  # 403
            else:
                await app(scope, receive, send)

        return route

    async def _drain(self, stop_listening: Callable[[], None]) -> None:
        """Send clients away a few at a time; those that stay are served meanwhile.

        All at once would wait for each other at the next replica, and hear nothing for that long.
        """
        self._is_draining = True
        # Who polls may need a new connection for the last pong; the others are to find none.
        everybody = self._connections.items()
        if polling := [socket for socket, one in everybody if not self._server.line(one.engine_id)]:
            gone = [self._send_away(socket) for socket in polling]
            await asyncio.wait(gone, timeout=SETTLE_SECONDS)
        stop_listening()
        leaving = list(self._connections)
        step = max(MIN_PER_DRAIN_STEP, math.ceil(len(leaving) / MAX_DRAIN_STEPS))
        for start in range(0, len(leaving), step):
            for socket in leaving[start : start + step]:
                self._send_away(socket)
            await asyncio.sleep(DRAIN_STEP_SECONDS)
        if self._tasks:
            await asyncio.wait(self._tasks, timeout=SETTLE_SECONDS)

    @property
    def jobs(self) -> Mapping[str, Callable[[], Awaitable[None]]]:
        """What has to run in the background, by name."""
        return {
            "sockets": self._sweep,
            "socket limits": self._enforce_limits,
            "session audit": self._audit.run,
            **self._broadcasts.jobs,
            "presence heartbeat": self._presence.keep_alive,
            "presence sweep": lambda: self._presence.sweep(partial(self._announce, "user-offline")),
            "garbage collection": collect_garbage,
        }

    async def check(self) -> None:
        """Check that this replica hears the others; see `Broadcasts.check`."""
        await self._broadcasts.check()

    def push(self, pushes: Mapping[str, Push]) -> None:
        """Tell users something, once the transaction around the caller has committed."""
        mongo.after_commit(lambda: self._broadcasts.tell(Pushed(pushes)))

    def expel(self, user_id: str) -> None:
        """End a user's sockets, once the transaction around the caller has committed."""
        mongo.after_commit(lambda: self._broadcasts.tell(Expelled(user_id)))

    async def end_session(self, session: str) -> None:
        """End a session's sockets on every replica; see `SessionAudit.end_session`."""
        await self._audit.end_session(session)

    async def is_online(self, user_id: str) -> bool:
        """Tell whether somebody is connected to any replica."""
        return await self._presence.is_online(user_id)

    async def close(self) -> None:
        """Let go of Redis and of the other replicas."""
        await self._affinity.close()
        if self._cache is not None:
            await self._cache.aclose()

    async def _connect(self, socket: str, environ: Mapping[str, Any], auth: object) -> None:
        """Admit a client, or refuse it in words that it shows."""
        given, identity = await self._admitted(environ, auth)
        user_id = identity.as_user()
        self._check_room(user_id)
        renews = given.cursor is not None
        connection = _Connection(
            identity,
            user_id,
            engine_id=self._server.manager.eio_sid_from_sid(socket, "/"),
            ends_at=identity.expires_at if renews else time.time() + MAX_LIFETIME_SECONDS,
            renews=renews,
        )
        try:
            if await self._journal.has_left(user_id, identity.session):
                raise RefusedConnectionError("you are not signed in any more")
            self._check_room(user_id)  # others came meanwhile; nothing waits from here to `add`
            self._connections[socket] = connection
            self._audit.add(socket, identity, given.token)
            newest = await self._readers.add(user_id, socket, given.cursor or 0)
            # Last: who is turned away after this has taken a bookmark, and comes back to none.
            cursor = given.cursor if renews else await self._left_off(user_id, identity.session)
        except mongo.FAILURES:
            # A client that is refused does not come back, one that loses its line does.
            self._begin(self._server.hang_up(connection.engine_id))
            return
        metrics.SOCKETS.labels(self._service).set(len(self._connections))
        start = newest if cursor is None else min(cursor, newest)
        if not renews:
            connection.took_bookmark = cursor is not None
            connection.acknowledgements = self._server.acknowledgements(connection.engine_id, start)
            self._begin(self._keep_first_bookmark(socket))
        # It runs once this has returned and the client knows that it is connected.
        self._begin(self._welcome(socket, start, given))

    def _check_room(self, user_id: str) -> None:
        if len(self._readers.sockets(user_id)) >= MAX_SOCKETS:
            raise RefusedConnectionError(f"at most {MAX_SOCKETS} connections at once")

    async def _left_off(self, user_id: str, session: str) -> int | None:
        """Return up to which number an older client had everything, if it comes back."""
        if not session:
            return None
        # A retry can overlap the handshake that it replaces, which still holds the bookmark.
        lock = self._handshake_locks.setdefault(session, asyncio.Lock())
        overlaps = lock.locked()
        async with lock:
            found = [await self._bookmarks.take(session)]
            is_known_lost = found[0] is not None and not found[0].replica
            # The abandoned connection may store its bookmark just after the first lookup.
            must_recheck = overlaps and found[0] is None
            if not is_known_lost and (await self._notice_lost(user_id, session) or must_recheck):
                found.append(await self._bookmarks.take(session))
        return min((one.number for one in found if one), default=None)

    async def _notice_lost(self, user_id: str, session: str) -> bool:
        """Tell whether a session has lines here that only seem open; they count as lost then."""
        here = {socket: self._connections.get(socket) for socket in self._readers.sockets(user_id)}

        async def is_lost(socket: str, one: _Connection | None) -> bool:
            if not (one and one.acknowledgements and one.identity.session == session):
                return False
            if await one.acknowledgements.is_alive():
                return False
            if bookmark := one.bookmark():  # unless another page has noticed it meanwhile
                one.acknowledgements = None
                await self._bookmarks.keep({socket: bookmark})
            return True

        return any(await asyncio.gather(*(is_lost(*page) for page in here.items())))

    async def _admitted(
        self, environ: Mapping[str, Any], auth: object
    ) -> tuple[Arguments, Identity]:
        """Return what a client says of itself, and who it is."""
        try:
            given = parse_arguments(auth or {})
            token = given.token or bearer_token(environ.get("HTTP_AUTHORIZATION", ""))
            identity = await self._verifier.verify(token)
            identity.as_user()
        except RefusedError as error:
            raise RefusedConnectionError(error.message) from error
        return msgspec.structs.replace(given, token=token), identity

    async def _welcome(self, socket: str, cursor: int, given: Arguments) -> None:
        connection = self._connections.get(socket)
        if connection is None:
            return
        await self._updates.subscribe(socket, given.presence)
        try:
            await self._tell_missed(socket, connection, cursor)
        except mongo.FAILURES:
            await self._hang_up(socket)
        else:
            if await self._presence.add(connection.user_id):
                await self._announce("user-online", connection.user_id)

    async def _tell_missed(self, socket: str, connection: _Connection, cursor: int) -> None:
        await self._send("registered", {"userId": connection.user_id}, socket)
        position = await self._readers.resume(connection.user_id, socket, cursor)
        if connection.renews:
            await self._send("resumed", msgspec.to_builtins(position), socket)
        else:
            while position.has_more and socket in self._connections:
                position = await self._next_page(socket, connection, position.number)

    async def _next_page(self, socket: str, connection: _Connection, cursor: int) -> Position:
        """Replay a page once the one before has left: who asks and never reads must fill no memory.

        Raises:
            TimeoutError: it does not leave.
        """
        async with asyncio.timeout(WRITE_SECONDS), connection.replaying:
            await self._server.backlog(connection.engine_id).join()
            return await self._readers.resume(connection.user_id, socket, cursor)

    async def _disconnect(self, socket: str, _: object) -> None:
        connection = self._connections.pop(socket, None)
        if connection is None:
            return
        metrics.SOCKETS.labels(self._service).set(len(self._connections))
        self._readers.remove(connection.user_id, socket)
        self._audit.discard(socket)
        if bookmark := connection.bookmark():
            # A client that abandons a slow handshake also closes normally, but it will retry.
            has_left = self._server.has_left(connection.engine_id) and not connection.is_resuming
            with suppress(*mongo.FAILURES):
                await self._bookmarks.keep({socket: None if has_left else bookmark})
        if not self._is_draining:  # who moves to another replica is not away
            self._begin(self._notice_absence(connection.user_id))

    async def _notice_absence(self, user_id: str) -> None:
        await asyncio.sleep(ABSENCE_SECONDS)
        if not self._readers.sockets(user_id) and await self._presence.remove(user_id):
            await self._announce("user-offline", user_id)

    async def _answer(self, event: str, socket: str, data: object = None, *_: object) -> object:
        """Answer what a client asks for by an event of its own."""
        connection = self._connections.get(socket)
        if connection is None:
            return None
        connection.requests += 1
        if connection.requests > MAX_REQUESTS:
            self._send_away(socket)
            return None
        try:
            return await self._ask(event, socket, connection, parse_arguments(data or {}))
        except RefusedError as error:
            return {"error": error.message}
        except TimeoutError:
            return {"error": "no answer in time: read what was sent, and ask again"}
        except mongo.FAILURES:
            return {"error": "the database does not answer"}

    async def _ask(
        self, event: str, socket: str, connection: _Connection, given: Arguments
    ) -> object:
        if event == "resume" and given.cursor is not None:
            return msgspec.to_builtins(await self._next_page(socket, connection, given.cursor))
        if event == "authenticate":
            identity = await self._verifier.verify(given.token)
            identity.check_self(connection.user_id)
            if await self._journal.has_left(connection.user_id, identity.session):
                raise UnauthenticatedError("you are not signed in any more")
            connection.identity = identity
            connection.ends_at = identity.expires_at
            self._audit.add(socket, identity, given.token)
            return {"expiresAt": identity.expires_at}
        if event == "typing" and given.recipient_id:
            return await self._tell_typing(connection, given.recipient_id)
        if event == "subscribe" and given.presence is not None:
            await self._updates.subscribe(socket, given.presence)
            return {}
        return {"error": f"expected {REQUESTS}"}

    async def _tell_typing(self, connection: _Connection, recipient_id: str) -> object:
        """Have somebody see that a user writes to them, if the two have written before."""
        if recipient_id not in connection.correspondents:
            if not await self._journal.have_written(connection.user_id, recipient_id):
                raise ForbiddenError("recipientId: is nobody with whom you write")
            connection.correspondents.add(recipient_id)
        news = Signalled(recipient_id, "typing", {"userId": connection.user_id})
        self._broadcasts.tell(news)
        return {}

    async def _enforce_limits(self) -> None:
        """End what is beyond a limit, until cancelled; it asks no database, which may be away."""
        while True:
            now = time.time()
            for socket, connection in self._connections.items():
                connection.requests = 0
                connection.correspondents.clear()
                backlog = self._server.backlog(connection.engine_id).qsize()
                if connection.ends_at <= now or backlog > MAX_BACKLOG:
                    self._send_away(socket)
            self._end_strangers(now)
            await asyncio.sleep(SWEEP_SECONDS)

    async def _sweep(self) -> None:
        """Look for ended sessions and for what did not come by itself, until cancelled."""
        while True:
            ended = await self._journal.ended_sessions()
            for socket, connection in self._connections.items():
                if connection.identity.session in ended:
                    self._send_away(socket)
            await self._readers.catch_up()
            await self._keep_bookmarks()
            await asyncio.sleep(SWEEP_SECONDS)

    async def _keep_bookmarks(self) -> None:
        """Note where older clients are, in case that this process dies: news, and at times all."""
        replica = self._bookmarks.replica
        every = ((socket, one.bookmark(replica)) for socket, one in self._connections.items())
        self._sweeps += 1
        known = {} if self._sweeps % SWEEPS_PER_NOTE == 0 else self._kept
        self._kept = {socket: one for socket, one in every if one is not None}
        await self._bookmarks.keep(dict(self._kept.items() - known.items()))

    async def _keep_first_bookmark(self, socket: str) -> None:
        """Note where a page is that has just taken one: the process may die before the sweep."""
        if connection := self._connections.get(socket):
            await self._bookmarks.keep({socket: connection.bookmark(self._bookmarks.replica)})

    def _end_strangers(self, now: float) -> None:
        """Close lines on which nobody has said for a while who they are."""
        known = {connection.engine_id for connection in self._connections.values()}
        lines = set(self._server.eio.sockets) - known
        self._strangers = {one: self._strangers.get(one, now) for one in lines}
        for engine_id, since in self._strangers.items():
            if now - since > STRANGER_SECONDS:
                self._begin(self._server.hang_up(engine_id))

    async def _hear(self, signal: Signal) -> None:
        if isinstance(signal, Pushed):
            for user_id, push in signal.pushes.items():
                await self._readers.tell(user_id, push.number, push)
        elif isinstance(signal, Announced):
            await self._updates.tell(signal)
        elif isinstance(signal, Signalled):
            if self._readers.sockets(signal.user_id):
                await self._server.emit(signal.event, signal.data, to=signal.user_id)
        else:
            for socket in self._readers.sockets(signal.user_id):
                self._send_away(socket)

    async def _announce(self, event: str, user_id: str) -> None:
        """Tell everybody who may know it that a user came or went; nobody while that is unclear."""
        with suppress(*mongo.FAILURES):
            audience = await self._journal.partners(user_id)
            self._broadcasts.tell(Announced(event, user_id, instant_text(utc_now()), audience))

    async def _send(self, event: str, data: Mapping[str, Any], to: str) -> None:
        await self._server.emit(event, data, to=to)

    async def _admit(self, user_id: str, socket: str) -> None:
        if socket in self._connections:
            await self._server.enter_room(socket, user_id)

    def _send_away(self, socket: str) -> asyncio.Task[None]:
        return self._begin(self._hang_up(socket))

    async def _hang_up(self, socket: str) -> None:
        """Close a connection once it is known what arrived on it: the rest is sent again."""
        if connection := self._connections.get(socket):
            await self._server.leave_room(socket, connection.user_id)
            if connection.acknowledgements:
                await connection.acknowledgements.settle()
            await self._server.hang_up(connection.engine_id)

    def _begin(self, work: Any) -> asyncio.Task[None]:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._ended)
        return task

    def _ended(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            log.warning("a socket was not served", error=repr(error))
