"""Socket.IO connection handling: authentication, replay, limits and shutdown.

There are two kinds of clients:

- Current clients connect with `auth: {token, cursor}` and first receive the pushes after that
  cursor. Their socket closes when the token expires, unless they renew it with `authenticate`.
- Legacy clients send no cursor and never renew. They resume from a server-side bookmark and may
  stay connected for twelve hours.

A client can limit presence updates to specific users with `auth.presence` or `subscribe`.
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
from services.kit.runtime import logs, metrics, security_log
from services.kit.runtime.clock import instant_text, utc_now
from services.kit.storage import mongo
from services.notifications.application.ports import RealtimeStore
from services.notifications.domain import Bookmark, Push
from services.notifications.realtime.bookmarks import Acknowledgements, Bookmarks
from services.notifications.realtime.broadcasts import (
    Broadcasts,
    DisconnectUser,
    PresenceChange,
    PushBatch,
    Signal,
    TransientEvent,
)
from services.notifications.realtime.client_events import REQUESTS, Arguments, parse_arguments
from services.notifications.realtime.engine import Engine
from services.notifications.realtime.presence import Presence
from services.notifications.realtime.presence_updates import PresenceUpdates
from services.notifications.realtime.pushes import Position, PushDispatcher
from services.notifications.realtime.server import SocketServer, collect_garbage
from services.notifications.realtime.server_events import (
    Accepted,
    PartnerTyping,
    Registered,
    Rejected,
    Resync,
    TokenAccepted,
)
from services.notifications.realtime.session_affinity import SessionAffinity
from services.notifications.realtime.session_audit import SessionAudit
from services.notifications.realtime.transport_limits import (
    WRITE_SECONDS,
    App,
    is_polling_handshake,
    send_rejection,
    with_limits,
)

PING_SECONDS = 10
PONG_SECONDS = 15
MAX_BYTES = 10_000
MAX_SOCKETS = 20
# Maximum number of client events per socket within `SWEEP_SECONDS`.
MAX_REQUESTS = 30
# Maximum number of packets queued for one client. Engine.IO has no limit of its own.
MAX_BACKLOG = 1_000
SWEEP_SECONDS = 3.0
SWEEPS_PER_BOOKMARK_REFRESH = 3
# Grace period before a user is reported offline, so that a page reload goes unnoticed.
OFFLINE_DELAY_SECONDS = 1.0
AUTH_TIMEOUT_SECONDS = 10.0
SETTLE_SECONDS = 1.0
# Shutdown closes 200 sockets per second, or more if draining would exceed five seconds.
DRAIN_STEP_SECONDS = 0.1
MIN_PER_DRAIN_STEP = 20
MAX_DRAIN_STEPS = 50
PATH = "/socket.io/"
# Maximum connection lifetime for legacy clients, which cannot renew their token.
MAX_LIFETIME_SECONDS = 12 * 3600.0

log = logs.get(__name__)


@dataclass
class _Connection:
    identity: Identity
    user_id: str
    engine_id: str
    ends_at: float
    renews_token: bool
    acknowledgements: Acknowledgements | None = None
    took_bookmark: bool = False
    must_resync: bool = False
    requests: int = 0
    verified_partners: set[str] = field(default_factory=set)
    replaying: asyncio.Lock = field(default_factory=asyncio.Lock)

    @property
    def is_resuming(self) -> bool:
        """Whether a legacy client resumed from a stored position but has not sent a pong yet."""
        if self.acknowledgements is None:
            return False
        return self.took_bookmark and not self.acknowledgements.has_received_pong

    def bookmark(self, replica: str = "") -> Bookmark | None:
        """Return the connection's resume position, or None if the client is not a legacy one."""
        if self.acknowledgements is None or not self.identity.session:
            return None
        return Bookmark(self.identity.session, self.acknowledgements.confirmed, replica)


class Sockets:
    """Manages the Socket.IO connections of one replica.

    Args:
        service: the service label for metrics.
        verifier: verifies access tokens.
        sessions: checks with Keycloak that a login session is active.
        store: the stored pushes, bookmarks and logouts.
        redis: carries signals between replicas. Without it, each replica polls the store.
        key: returns the shared key that signs polling session IDs.
    """

    def __init__(
        self,
        service: str,
        verifier: TokenVerifier,
        sessions: SessionCheck,
        store: RealtimeStore,
        redis: Redis | None,
        key: Callable[[], str],
    ) -> None:
        self._service = service
        self._store = store
        self._verifier = verifier
        self._audit = SessionAudit(sessions, store.end_session, self._schedule_close)
        self._redis = redis
        self._presence = Presence(redis)
        self._dispatcher = PushDispatcher(store, self._send, self._admit)
        self._broadcasts = Broadcasts(redis, self._handle_signal, self._dispatcher.catch_up)
        self._connections: dict[str, _Connection] = {}
        metrics.SOCKETS.labels(service).set(0)  # Autoscalers treat a missing metric as an error.
        self._tasks: set[asyncio.Task[None]] = set()
        self._unauthenticated_since: dict[str, float] = {}
        self._bookmarks = Bookmarks(store)
        self._saved_bookmarks: dict[str, Bookmark] = {}
        self._handshake_locks = WeakValueDictionary[str, asyncio.Lock]()
        self._sweeps = 0
        self._known_suspensions: frozenset[str] = frozenset()
        self._is_draining = False
        self._server = Engine(PING_SECONDS, PONG_SECONDS, MAX_BYTES)
        self._affinity = SessionAffinity(key, self._server.eio.generate_id)
        # Private API: Engine.IO has no option for custom session IDs, which polling affinity needs.
        self._server.eio.generate_id = self._affinity.generate_id
        self._presence_updates = PresenceUpdates(self._server, self._dispatcher.sockets)
        self._server.on("connect", self._connect)
        self._server.on("disconnect", self._disconnect)
        self._server.on("*", self._handle_event)

    def server(self, app: ASGIApp, *, address: str, port: int, connections: int) -> SocketServer:
        """Create an HTTP server that serves Socket.IO and passes other requests to `app`."""
        return SocketServer(
            self._wrap(app),
            self._drain,
            address=address,
            port=port,
            connections=connections,
            message_bytes=MAX_BYTES,
        )

    def _wrap(self, app: ASGIApp) -> App:
        engine = self._affinity.wrap(socketio.ASGIApp(self._server))
        engine = with_limits(engine, max_bytes=MAX_BYTES)

        async def route(scope: Any, receive: Any, send: Any) -> None:
            is_socket = f"{scope['path']}/".startswith(PATH)
            if is_socket and self._is_draining and is_polling_handshake(scope):
                await send_rejection(send, HTTPStatus.BAD_REQUEST)
            elif is_socket:
                await engine(scope, receive, send)
            elif scope["type"] == "websocket":
                await send({"type": "websocket.close"})  # 403
            else:
                await app(scope, receive, send)

        return route

    async def _drain(self, stop_listening: Callable[[], None]) -> None:
        """Disconnect clients in small batches while still serving the remaining ones.

        Disconnecting all clients together would overload the next replica with handshakes.
        """
        self._is_draining = True
        # Polling clients go first, because their last pong may need a new HTTP connection.
        connections = self._connections.items()
        if polling := [
            socket
            for socket, connection in connections
            if not self._server.websocket(connection.engine_id)
        ]:
            closing = [self._schedule_close(socket) for socket in polling]
            await asyncio.wait(closing, timeout=SETTLE_SECONDS)
        stop_listening()
        leaving = list(self._connections)
        step = max(MIN_PER_DRAIN_STEP, math.ceil(len(leaving) / MAX_DRAIN_STEPS))
        for start in range(0, len(leaving), step):
            for socket in leaving[start : start + step]:
                self._schedule_close(socket)
            await asyncio.sleep(DRAIN_STEP_SECONDS)
        if self._tasks:
            await asyncio.wait(self._tasks, timeout=SETTLE_SECONDS)

    @property
    def jobs(self) -> Mapping[str, Callable[[], Awaitable[None]]]:
        """The background jobs to run, by name."""
        return {
            "sockets": self._sweep,
            "socket limits": self._enforce_limits,
            "session audit": self._audit.run,
            **self._broadcasts.jobs,
            "presence heartbeat": self._presence.keep_alive,
            "presence sweep": lambda: self._presence.sweep(
                partial(self._broadcast_presence, "user-offline")
            ),
            "garbage collection": collect_garbage,
        }

    async def check(self) -> None:
        """Check this replica's Redis subscription. See `Broadcasts.check`."""
        await self._broadcasts.check()

    def push(self, pushes: Mapping[str, Push]) -> None:
        """Send Socket.IO notifications, keyed by user ID, after the transaction commits."""
        mongo.after_commit(lambda: self._broadcasts.publish(PushBatch(pushes)))

    def disconnect_user(self, user_id: str) -> None:
        """Close a user's sockets after the current transaction commits."""
        mongo.after_commit(lambda: self._broadcasts.publish(DisconnectUser(user_id)))

    async def end_session(self, session: str) -> None:
        """Close a login session's sockets on every replica."""
        await self._audit.end_session(session)

    async def is_online(self, user_id: str) -> bool:
        """Return whether a user is connected to any replica."""
        return await self._presence.is_online(user_id)

    async def close(self) -> None:
        """Close the connections to Redis and to other replicas."""
        await self._affinity.close()
        if self._redis is not None:
            await self._redis.aclose()

    async def _connect(self, socket: str, environ: Mapping[str, Any], auth: object) -> None:
        """Authenticate and register a client, or reject it with an error message."""
        arguments, identity = await self._authenticate(environ, auth)
        user_id = identity.as_user()
        self._check_socket_limit(user_id)
        renews_token = arguments.cursor is not None
        connection = _Connection(
            identity,
            user_id,
            engine_id=self._server.manager.eio_sid_from_sid(socket, "/"),
            ends_at=identity.expires_at if renews_token else time.time() + MAX_LIFETIME_SECONDS,
            renews_token=renews_token,
        )
        try:
            if await self._store.is_signed_out(user_id, identity.session):
                raise RefusedConnectionError("you are not signed in any more")
            # Recheck the socket limit after the await. Do not await again before registering.
            self._check_socket_limit(user_id)
            self._connections[socket] = connection
            self._audit.add(socket, identity, arguments.token)
            newest = await self._dispatcher.add(user_id, socket, arguments.cursor or 0)
            connection.must_resync = await self._dispatcher.is_cursor_invalid(
                arguments.cursor or 0, newest
            )
            # Read the resume position last. Reading deletes it, so a later failure would lose it.
            cursor = (
                arguments.cursor
                if renews_token
                else await self._resume_position(user_id, identity.session)
            )
        except mongo.FAILURES:
            # Close the transport instead of rejecting, because rejected clients do not reconnect.
            self._spawn(self._server.close_transport(connection.engine_id))
            return
        metrics.SOCKETS.labels(self._service).set(len(self._connections))
        start = newest if cursor is None else min(cursor, newest)
        if not renews_token:
            connection.took_bookmark = cursor is not None
            connection.acknowledgements = self._server.acknowledgements(connection.engine_id, start)
            self._spawn(self._save_first_bookmark(socket))
        # The task starts after this handler returns and the client is sent its CONNECT reply.
        self._spawn(self._start_delivery(socket, start, arguments))

    def _check_socket_limit(self, user_id: str) -> None:
        if len(self._dispatcher.sockets(user_id)) >= MAX_SOCKETS:
            raise RefusedConnectionError(f"at most {MAX_SOCKETS} connections at once")

    async def _resume_position(self, user_id: str, session: str) -> int | None:
        """Return the sequence number at which a legacy client resumes, or None for a new tab."""
        if not session:
            return None
        # A client can reconnect while its previous handshake still holds the resume position.
        lock = self._handshake_locks.setdefault(session, asyncio.Lock())
        overlaps = lock.locked()
        async with lock:
            bookmarks = [await self._bookmarks.take(session)]
            is_known_lost = bookmarks[0] is not None and not bookmarks[0].replica
            # The abandoned connection may store its bookmark just after the first lookup.
            must_recheck = overlaps and bookmarks[0] is None
            if not is_known_lost and (
                await self._release_dead_sockets(user_id, session) or must_recheck
            ):
                bookmarks.append(await self._bookmarks.take(session))
        return min((bookmark.number for bookmark in bookmarks if bookmark), default=None)

    async def _release_dead_sockets(self, user_id: str, session: str) -> bool:
        """Ping a login session's legacy clients to detect lost connections.

        The resume position of each unresponsive socket is saved for a reconnecting tab. Return
        whether any socket was unresponsive.
        """
        connections = {
            socket: self._connections.get(socket) for socket in self._dispatcher.sockets(user_id)
        }

        async def is_lost(socket: str, connection: _Connection | None) -> bool:
            if not (
                connection
                and connection.acknowledgements
                and connection.identity.session == session
            ):
                return False
            if await connection.acknowledgements.is_alive():
                return False
            if bookmark := connection.bookmark():  # None if another handshake released it first.
                connection.acknowledgements = None
                await self._bookmarks.save({socket: bookmark})
            return True

        return any(await asyncio.gather(*(is_lost(*entry) for entry in connections.items())))

    async def _authenticate(
        self, environ: Mapping[str, Any], auth: object
    ) -> tuple[Arguments, Identity]:
        """Verify a handshake's token, and return the parsed arguments and the identity."""
        try:
            arguments = parse_arguments(auth or {})
            token = arguments.token or bearer_token(environ.get("HTTP_AUTHORIZATION", ""))
            identity = await self._verifier.verify(token)
            identity.as_user()
        except RefusedError as error:
            if isinstance(error, UnauthenticatedError):
                security_log.event(
                    "authentication failed", account_id=None, route="socket", code=error.code
                )
            raise RefusedConnectionError(error.message) from error
        return msgspec.structs.replace(arguments, token=token), identity

    async def _start_delivery(self, socket: str, cursor: int, arguments: Arguments) -> None:
        connection = self._connections.get(socket)
        if connection is None:
            return
        self._presence_updates.subscribe(socket, arguments.presence)
        try:
            await self._replay_missed(socket, connection, cursor)
        except mongo.FAILURES:
            await self._close_socket(socket)
        else:
            if await self._presence.add(connection.user_id):
                await self._broadcast_presence("user-online", connection.user_id)

    async def _replay_missed(self, socket: str, connection: _Connection, cursor: int) -> None:
        await self._send("registered", Registered(userId=connection.user_id), socket)
        if connection.must_resync:
            await self._send("resync", Resync(), socket)
        position = await self._dispatcher.resume(connection.user_id, socket, cursor)
        if connection.renews_token:
            await self._send("resumed", msgspec.to_builtins(position), socket)
        else:
            while position.has_more and socket in self._connections:
                position = await self._next_page(socket, connection, position.number)

    async def _next_page(self, socket: str, connection: _Connection, cursor: int) -> Position:
        """Replay the next page once the previous one is sent, to bound memory per socket.

        Raises:
            TimeoutError: the client did not read the previous page in time.
        """
        async with asyncio.timeout(WRITE_SECONDS), connection.replaying:
            await self._server.backlog(connection.engine_id).join()
            return await self._dispatcher.resume(connection.user_id, socket, cursor)

    async def _disconnect(self, socket: str, _: object) -> None:
        connection = self._connections.pop(socket, None)
        if connection is None:
            return
        metrics.SOCKETS.labels(self._service).set(len(self._connections))
        self._dispatcher.remove(connection.user_id, socket)
        self._audit.discard(socket)
        self._presence_updates.unsubscribe(socket)
        if bookmark := connection.bookmark():
            # A client that abandons a slow handshake also closes normally, but it will retry.
            closed_by_client = (
                self._server.closed_by_client(connection.engine_id) and not connection.is_resuming
            )
            with suppress(*mongo.FAILURES):
                await self._bookmarks.save({socket: None if closed_by_client else bookmark})
        if not self._is_draining:  # Drained users reconnect elsewhere and stay online.
            self._spawn(self._report_offline(connection.user_id))

    async def _report_offline(self, user_id: str) -> None:
        await asyncio.sleep(OFFLINE_DELAY_SECONDS)
        if not self._dispatcher.sockets(user_id) and await self._presence.remove(user_id):
            await self._broadcast_presence("user-offline", user_id)

    async def _handle_event(
        self, event: str, socket: str, data: object = None, *_: object
    ) -> object:
        """Handle a client event, and return its acknowledgement or an error object."""
        connection = self._connections.get(socket)
        if connection is None:
            return None
        connection.requests += 1
        if connection.requests > MAX_REQUESTS:
            self._schedule_close(socket)
            return None
        try:
            return await self._dispatch_event(
                event, socket, connection, parse_arguments(data or {})
            )
        except RefusedError as error:
            return Rejected(error=error.message)
        except TimeoutError:
            return Rejected(error="timed out: read the pending messages, then retry")
        except mongo.FAILURES:
            return Rejected(error="the database is unavailable")

    async def _dispatch_event(
        self, event: str, socket: str, connection: _Connection, arguments: Arguments
    ) -> object:
        if event == "resume" and arguments.cursor is not None:
            return msgspec.to_builtins(await self._next_page(socket, connection, arguments.cursor))
        if event == "authenticate":
            identity = await self._verifier.verify(arguments.token)
            identity.check_self(connection.user_id)
            if await self._store.is_signed_out(connection.user_id, identity.session):
                raise UnauthenticatedError("you are not signed in any more")
            connection.identity = identity
            connection.ends_at = identity.expires_at
            self._audit.add(socket, identity, arguments.token)
            return TokenAccepted(expiresAt=identity.expires_at)
        if event == "typing" and arguments.recipient_id:
            return await self._send_typing(connection, arguments.recipient_id)
        if event == "subscribe" and arguments.presence is not None:
            self._presence_updates.subscribe(socket, arguments.presence)
            return Accepted()
        return Rejected(error=f"expected {REQUESTS}")

    async def _send_typing(self, connection: _Connection, recipient_id: str) -> object:
        """Send a typing indicator, if the recipient is a conversation partner of the user."""
        if connection.user_id in self._store.suspended_users():
            raise ForbiddenError("this account is suspended", code="account-suspended")
        if recipient_id not in connection.verified_partners:
            if not await self._store.are_partners(connection.user_id, recipient_id):
                raise ForbiddenError("recipientId: you have no conversation with this user")
            connection.verified_partners.add(recipient_id)
        signal = TransientEvent(recipient_id, "typing", PartnerTyping(userId=connection.user_id))
        self._broadcasts.publish(signal)
        return Accepted()

    async def _enforce_limits(self) -> None:
        """Periodically close expired, backlogged and unauthenticated connections.

        This job does not use the database, so the limits also hold during an outage.
        """
        while True:
            now = time.time()
            for socket, connection in self._connections.items():
                connection.requests = 0
                connection.verified_partners.clear()
                backlog = self._server.backlog(connection.engine_id).qsize()
                if connection.ends_at <= now or backlog > MAX_BACKLOG:
                    self._schedule_close(socket)
            self._close_unauthenticated(now)
            await asyncio.sleep(SWEEP_SECONDS)

    async def _sweep(self) -> None:
        """Periodically close logged-out sockets, deliver missed pushes and save bookmarks.

        A push is a notification in the form of a Socket.IO event. A bookmark is the stored resume
        position of a Socket.IO client that sends no cursor.
        """
        while True:
            ended = await self._store.ended_sessions() if self._connections else ()
            for socket, connection in self._connections.items():
                if connection.identity.session in ended:
                    self._schedule_close(socket)
            await self._dispatcher.catch_up()
            await self._report_suspensions()
            await self._save_bookmarks()
            await asyncio.sleep(SWEEP_SECONDS)

    async def _report_suspensions(self) -> None:
        """Report connected users as offline when suspended, and as online after a reversal."""
        suspended = self._store.suspended_users()
        for user_id in suspended ^ self._known_suspensions:
            if self._dispatcher.sockets(user_id):
                event = "user-offline" if user_id in suspended else "user-online"
                await self._broadcast_presence(event, user_id)
        self._known_suspensions = suspended

    async def _save_bookmarks(self) -> None:
        """Save legacy clients' changed resume positions, so that they survive a crash.

        Every third call also saves the unchanged positions, to keep them from expiring.
        """
        replica = self._bookmarks.replica
        bookmarks = (
            (socket, connection.bookmark(replica))
            for socket, connection in self._connections.items()
        )
        self._sweeps += 1
        saved = {} if self._sweeps % SWEEPS_PER_BOOKMARK_REFRESH == 0 else self._saved_bookmarks
        self._saved_bookmarks = {
            socket: bookmark for socket, bookmark in bookmarks if bookmark is not None
        }
        await self._bookmarks.save(dict(self._saved_bookmarks.items() - saved.items()))

    async def _save_first_bookmark(self, socket: str) -> None:
        """Save a new socket's resume position now, in case of a crash before the periodic save."""
        if connection := self._connections.get(socket):
            await self._bookmarks.save({socket: connection.bookmark(self._bookmarks.replica)})

    def _close_unauthenticated(self, now: float) -> None:
        """Close connections that have not authenticated within the time limit."""
        authenticated = {connection.engine_id for connection in self._connections.values()}
        unauthenticated = set(self._server.eio.sockets) - authenticated
        self._unauthenticated_since = {
            engine_id: self._unauthenticated_since.get(engine_id, now)
            for engine_id in unauthenticated
        }
        for engine_id, since in self._unauthenticated_since.items():
            if now - since > AUTH_TIMEOUT_SECONDS:
                self._spawn(self._server.close_transport(engine_id))

    async def _handle_signal(self, signal: Signal) -> None:
        if isinstance(signal, PushBatch):
            for user_id, push in signal.pushes.items():
                await self._dispatcher.deliver(user_id, push.number, push)
        elif isinstance(signal, PresenceChange):
            await self._presence_updates.emit(signal)
        elif isinstance(signal, TransientEvent):
            if self._dispatcher.sockets(signal.user_id):
                await self._server.emit(signal.event, signal.data, to=signal.user_id)
        else:
            for socket in self._dispatcher.sockets(signal.user_id):
                self._schedule_close(socket)

    async def _broadcast_presence(self, event: str, user_id: str) -> None:
        """Broadcast a presence change to a user's partners. A database failure drops the change."""
        # A suspended user is reported offline once, and causes no presence events after that.
        is_last_report = event == "user-offline" and user_id not in self._known_suspensions
        if user_id in self._store.suspended_users() and not is_last_report:
            return
        with suppress(*mongo.FAILURES):
            audience = await self._store.partners(user_id)
            self._broadcasts.publish(
                PresenceChange(event, user_id, instant_text(utc_now()), audience)
            )

    async def _send(self, event: str, data: Mapping[str, Any], to: str) -> None:
        await self._server.emit(event, data, to=to)

    async def _admit(self, user_id: str, socket: str) -> None:
        if socket in self._connections:
            await self._server.enter_room(socket, user_id)

    def _schedule_close(self, socket: str) -> asyncio.Task[None]:
        return self._spawn(self._close_socket(socket))

    async def _close_socket(self, socket: str) -> None:
        """Close a socket after waiting for a legacy client to confirm the pushes it received."""
        if connection := self._connections.get(socket):
            await self._server.leave_room(socket, connection.user_id)
            if connection.acknowledgements:
                await connection.acknowledgements.settle()
            await self._server.close_transport(connection.engine_id)

    def _spawn(self, work: Any) -> asyncio.Task[None]:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._task_done)
        return task

    def _task_done(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            log.warning("socket task failed", error=repr(error))
