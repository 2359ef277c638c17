"""A cache of encoded responses that anybody may get, which is never older than a second.

A route takes part by `cacheable` among its middleware, and by calling `mark_public` with what its
answer is made from. What is kept was answered to a request without credentials, so that nothing
private can be among it: for a caller with a token, too, the route first answers as to a guest. An
entry ends with a change of what it is made from, told by the collection's change stream, and at the
moment when time itself changes it. While the stream may have missed something nothing is kept, and
every request reaches the route. Who may just have changed something is answered by the route.
"""

import asyncio
import copy
import hashlib
from collections import OrderedDict, defaultdict
from collections.abc import Callable, Hashable, Iterable, Sequence
from contextvars import ContextVar
from datetime import datetime
from http import HTTPStatus
from typing import Any, Final, cast

import msgspec
from litestar.types import ASGIApp, HTTPScope, Message, Receive, Scope, Send

from services.contracts.errors import UnauthenticatedError, UnavailableError
from services.kit.caching import entity_tags
from services.kit.caching.change_stream import NEVER, ChangeStream
from services.kit.identity.verifier import Identity, TokenVerifier, bearer_token
from services.kit.runtime import metrics
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.mongo import Collection

# Of bodies and entries. A process that is asked for ever other pages grows by 2.5 times as much.
MAX_BYTES: Final = 20_000_000
# What an entry takes besides its body.
ENTRY_BYTES: Final = 1_500
# One list must not drive out everything else.
MAX_BODY_BYTES: Final = MAX_BYTES // 32
# For how long changes are remembered: an answer that took longer may be older than one of them.
MEMORY_SECONDS: Final = 10.0
# Stands for all documents, where changes may have been missed.
EVERYTHING: Final = object()
AUTHORIZATION: Final = b"authorization"
IF_NONE_MATCH: Final = b"if-none-match"
UNSAFE_METHODS: Final = frozenset({"POST", "PUT", "PATCH", "DELETE"})
CREDENTIALS: Final = frozenset({AUTHORIZATION, b"cookie"})


class Public(msgspec.Struct, frozen=True, kw_only=True):
    """What a route says of an answer that it gives to guests.

    Args:
        made_from: the ids of documents whose changes end it, ``None`` for any document's.
        until: when time changes it, ``None`` where it does not.
        is_writer: tells who may have changed it, and must see that at once.
    """

    made_from: Sequence[Hashable] | None
    until: datetime | None = None
    is_writer: Callable[[Identity], bool]


class Response(msgspec.Struct, frozen=True):
    """A response as it is sent; ``public`` where the route called it so.

    The last header of one with status 200 is its `ETag`.
    """

    status: int
    headers: Sequence[tuple[bytes, bytes]]
    body: bytes
    public: Public | None

    def may_go_to(self, caller: Identity | None) -> bool:
        """Tell whether a guest's answer is right for somebody."""
        return caller is None or (self.public is not None and not self.public.is_writer(caller))


_marks: ContextVar[list[Public] | None] = ContextVar("public_marks", default=None)


def mark_public(public: Public) -> None:
    """Say that the answer to the present request is the same for every guest."""
    marks = _marks.get()
    if marks is not None:
        marks.append(public)


def cacheable(app: ASGIApp) -> ASGIApp:
    """Middleware of a route whose responses may be kept."""

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        cache: ResponseCache = scope["litestar_app"].state.response_cache
        await cache.serve(app, scope, receive, send)  # type: ignore[arg-type]

    return serve


def cacheable_unless(is_personal: Callable[[HTTPScope], bool]) -> Callable[..., ASGIApp]:
    """Return `cacheable` for a route that can tell beforehand when a guest's answer will not do.

    Args:
        is_personal: is asked of requests with a token; these would else be answered twice.
    """

    def middleware(app: ASGIApp) -> ASGIApp:
        shared = cacheable(app)
        own = with_etag(app)

        async def serve(scope: Scope, receive: Receive, send: Send) -> None:
            asked = cast("HTTPScope", scope)
            chosen = own if _header(asked, AUTHORIZATION) and is_personal(asked) else shared
            await chosen(scope, receive, send)

        return serve

    return middleware


cacheable_for_guests = cacheable_unless(lambda _: True)


def invalidating(app: ASGIApp) -> ASGIApp:
    """Middleware of routes that change what their path names (RFC 9111, 4.4).

    Before a write's success is sent, this process forgets all lists and what is made from those
    ids. Other replicas, and whatever else it changed, follow by the change stream.
    """

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        async def forget_first(message: Message) -> None:
            if (
                message["type"] == "http.response.start"
                and message["status"] < HTTPStatus.BAD_REQUEST
            ):
                scope["litestar_app"].state.response_cache.changed(scope["path_params"].values())
            await send(message)

        await app(scope, receive, forget_first if scope.get("method") in UNSAFE_METHODS else send)

    return serve


def with_etag(app: ASGIApp) -> ASGIApp:
    """Middleware of a route whose responses must not be kept, but need not be sent twice."""

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        asked = cast("HTTPScope", scope)
        await _send(await _respond(app, asked, receive), asked, send)

    return serve


class ResponseCache:
    """The kept responses of one process; the least recently used go first.

    Args:
        service: label of the metrics.
        verifier: tells whose token it is.
        clock: for what time changes.
    """

    def __init__(self, service: str, verifier: TokenVerifier, *, clock: Clock = utc_now) -> None:
        self._verifier = verifier
        self._clock = clock
        self._hits = metrics.CACHED.labels(service, "hit")
        self._misses = metrics.CACHED.labels(service, "miss")
        self._streams: list[ChangeStream] = []
        self._responses: OrderedDict[str, Response] = OrderedDict()
        self._made_from: defaultdict[Hashable, set[str]] = defaultdict(set)
        self._changed_at: OrderedDict[Hashable, float] = OrderedDict()
        self._bytes = 0

    def follow(self, rows: Collection, parent: str = "") -> ChangeStream:
        """Return what has to run so that changes of a collection end what is made from it."""
        stream = ChangeStream(rows, parent, changed=self.changed, interrupted=self.clear)
        self._streams.append(stream)
        return stream

    @property
    def is_whole(self) -> bool:
        """Whether no change can have been missed."""
        return bool(self._streams) and all(stream.is_whole for stream in self._streams)

    def changed(self, ids: Iterable[Hashable]) -> None:
        """Forget what is made from documents that changed."""
        now = asyncio.get_running_loop().time()
        for one in (*ids, None):
            self._changed_at[one] = now
            self._changed_at.move_to_end(one)
            for key in tuple(self._made_from.get(one, ())):
                self._forget(key)
        while next(iter(self._changed_at.values())) < now - MEMORY_SECONDS:
            self._changed_at.popitem(last=False)

    def clear(self) -> None:
        """Forget everything, and keep nothing of what is being answered now."""
        for key in tuple(self._responses):
            self._forget(key)
        self._changed_at[EVERYTHING] = asyncio.get_running_loop().time()
        self._changed_at.move_to_end(EVERYTHING)

    async def serve(self, app: ASGIApp, scope: HTTPScope, receive: Receive, send: Send) -> None:
        """Answer a request, from memory where that is right."""
        credentials = _header(scope, AUTHORIZATION)
        response = None
        caller = None
        try:
            if credentials:
                caller = await self._verifier.verify(bearer_token(credentials.decode("latin-1")))
            if self.is_whole:
                response = await self._guests_response(app, scope, receive, caller)
        except (UnauthenticatedError, UnavailableError):
            pass  # The route knows what to make of it.
        if response is None or not response.may_go_to(caller):
            response = await _respond(app, scope, receive)
        await _send(response, scope, send)

    async def _guests_response(
        self, app: ASGIApp, scope: HTTPScope, receive: Receive, caller: Identity | None
    ) -> Response:
        """Return what the route answers a guest, or what it answered one before."""
        key = f"{scope['path']}?{scope['query_string'].decode('latin-1')}"
        kept = self._responses.get(key)
        if kept is not None and not self._is_over(kept):
            self._responses.move_to_end(key)
            self._hits.inc()
            return kept
        self._misses.inc()
        asked = asyncio.get_running_loop().time()
        response = await _respond(app, scope if caller is None else _as_guest(scope), receive)
        if response.public is not None and self._is_current(response.public, asked):
            self._keep(key, response)
        return response

    def _is_over(self, kept: Response) -> bool:
        until = None if kept.public is None else kept.public.until
        return until is not None and until <= self._clock()

    def _is_current(self, public: Public, asked: float) -> bool:
        """Tell whether nothing has changed since an answer was asked for."""
        if not self.is_whole or asyncio.get_running_loop().time() - asked > MEMORY_SECONDS:
            return False
        sources = (*_sources(public), EVERYTHING)
        return all(self._changed_at.get(one, NEVER) < asked for one in sources)

    def _keep(self, key: str, response: Response) -> None:
        if len(response.body) > MAX_BODY_BYTES:
            return
        self._forget(key)
        self._responses[key] = response
        self._bytes += _size(key, response)
        for one in _sources(response.public):
            self._made_from[one].add(key)
        while self._bytes > MAX_BYTES:
            self._forget(next(iter(self._responses)))

    def _forget(self, key: str) -> None:
        response = self._responses.pop(key, None)
        if response is None:
            return
        self._bytes -= _size(key, response)
        for one in _sources(response.public):
            self._made_from[one].discard(key)
            if not self._made_from[one]:
                del self._made_from[one]


def _sources(public: Public | None) -> Sequence[Hashable]:
    return (None,) if public is None or public.made_from is None else public.made_from


def _size(key: str, response: Response) -> int:
    return len(key) + len(response.body) + ENTRY_BYTES


def _header(scope: HTTPScope, asked: bytes) -> bytes:
    return next((value for name, value in scope["headers"] if name == asked), b"")


def _as_guest(scope: HTTPScope) -> HTTPScope:
    """Return a request as if it had no credentials; what is noted of it stays out of the other."""
    headers = [(name, value) for name, value in scope["headers"] if name not in CREDENTIALS]
    state = {name: copy.copy(value) for name, value in scope["state"].items()}
    return cast("HTTPScope", {**scope, "headers": headers, "state": state})


async def _respond(app: ASGIApp, scope: HTTPScope, receive: Receive) -> Response:
    """Return what a route answers, whole."""
    messages: list[Any] = []
    marks: list[Public] = []

    async def collect(message: Message) -> None:
        messages.append(message)

    token = _marks.set(marks)
    try:
        await app(scope, receive, collect)
    finally:
        _marks.reset(token)
    start, *parts = messages
    body = b"".join(part.get("body", b"") for part in parts)
    is_public = bool(marks) and start["status"] == HTTPStatus.OK
    if start["status"] == HTTPStatus.OK:
        etag = f'"{hashlib.blake2b(body, digest_size=12).hexdigest()}"'.encode()
        start["headers"] = [*start["headers"], (b"etag", etag)]
    return Response(start["status"], start["headers"], body, marks[0] if is_public else None)


async def _send(response: Response, scope: HTTPScope, send: Send) -> None:
    """Send a response, or that it is the one that the client has."""
    status = response.status
    headers = response.headers
    body = response.body
    known = [value.decode("latin-1") for name, value in scope["headers"] if name == IF_NONE_MATCH]
    if known and status == HTTPStatus.OK and entity_tags.matches(headers[-1][1].decode(), known):
        status = HTTPStatus.NOT_MODIFIED
        headers = headers[-1:]
        body = b""
    await send({"type": "http.response.start", "status": status, "headers": headers})
    await send({"type": "http.response.body", "body": body, "more_body": False})
