"""An in-process cache of public HTTP responses that is at most one second stale (ADR 36).

A route opts in with the `cacheable` middleware and calls `mark_public` with the response's
sources. A source is a document ID, the routing key of a message that the service publishes, or a
name that an `InvalidationRule` gives to a group of documents.

- Only responses to anonymous requests are cached. An authenticated request is first run without its
  credentials, so private data cannot enter the cache.
- An entry is invalidated when one of its sources changes, or when the entry expires.
- Concurrent misses of one URL share one run of the route.
- The cache is bypassed while a change stream lags or is closed.
- A caller who may have modified the data gets an uncached response (read-your-writes).
- The requests of a team member who acts for an organization neither read nor fill the cache.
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

from services.contracts import teams
from services.contracts.errors import UnauthenticatedError, UnavailableError
from services.kit.caching import etags
from services.kit.caching.change_stream import NEVER, ChangeStream, DocumentChange
from services.kit.identity.verifier import Identity, TokenVerifier, bearer_token
from services.kit.runtime import metrics
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.mongo import Collection

# Maximum total size of cache entries. A full cache grows the process by about 2.5 times this size.
MAX_BYTES: Final = 20_000_000
# Estimated overhead of a cache entry in addition to the response body.
ENTRY_BYTES: Final = 1_500
# Larger bodies are not cached, so that one long list cannot evict all other entries.
MAX_BODY_BYTES: Final = MAX_BYTES // 32
# How long invalidations are remembered. A response that took longer to build is not cached.
CHANGE_HISTORY_SECONDS: Final = 10.0
# How long a request waits for the response to a concurrent request before it runs the route itself.
SHARED_WAIT_SECONDS: Final = 1.0
# Sentinel source that records an invalidation of the whole cache.
EVERYTHING: Final = object()
AUTHORIZATION: Final = b"authorization"
ORGANIZATION_HEADER: Final = teams.HEADER.lower().encode()
IF_NONE_MATCH: Final = b"if-none-match"
UNSAFE_METHODS: Final = frozenset({"POST", "PUT", "PATCH", "DELETE"})
CREDENTIALS: Final = frozenset({AUTHORIZATION, b"cookie"})


class Public(msgspec.Struct, frozen=True, kw_only=True):
    """The caching rules of a response that is the same for all anonymous callers.

    Args:
        source_ids: The sources whose changes invalidate the response.
        until: Expiry time, if the response depends on the current time.
        is_writer: Returns whether a caller may have modified the data and must bypass the cache.
    """

    source_ids: Sequence[Hashable]
    until: datetime | None = None
    is_writer: Callable[[Identity], bool]


class InvalidationRule(msgspec.Struct, frozen=True):
    """Maps the changes of one collection to the sources of cached responses.

    Args:
        sources: Returns the sources that a change invalidates.
        inserted_fields: The fields of new documents that `sources` reads.
    """

    sources: Callable[[DocumentChange], Iterable[str]]
    inserted_fields: Sequence[str] = ()


BY_ID: Final = InvalidationRule(lambda change: [change.id])


def by_id_and_parent(field: str) -> InvalidationRule:
    """Return a rule under which an insert also invalidates the parent whose ID is in `field`."""
    return InvalidationRule(lambda change: [change.id, *change.inserted.values()], [field])


class Response(msgspec.Struct, frozen=True):
    """A buffered HTTP response. ``public`` is set if the route called `mark_public`.

    In a 200 response, the last header is always the `ETag`.
    """

    status: int
    headers: Sequence[tuple[bytes, bytes]]
    body: bytes
    public: Public | None

    def is_valid_for(self, caller: Identity | None) -> bool:
        """Return whether this anonymous response may be served to the caller."""
        return caller is None or (self.public is not None and not self.public.is_writer(caller))


class PendingResponse(msgspec.Struct, frozen=True):
    """An anonymous response that a request is building. The result is ``None`` after a failure."""

    started_at: float
    result: asyncio.Future[Response | None]


_marks: ContextVar[list[Public] | None] = ContextVar("public_marks", default=None)


def mark_public(public: Public) -> None:
    """Mark the current response as identical for all anonymous callers, and so as cacheable."""
    marks = _marks.get()
    if marks is not None:
        marks.append(public)


def cacheable(app: ASGIApp) -> ASGIApp:
    """Wrap a route so that its public responses are served from the response cache."""

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        cache: ResponseCache = scope["litestar_app"].state.response_cache
        await cache.serve(app, scope, receive, send)  # type: ignore[arg-type]

    return serve


def cacheable_unless(is_uncacheable: Callable[[HTTPScope], bool]) -> Callable[..., ASGIApp]:
    """Return a caching middleware that bypasses the cache for some requests.

    Args:
        is_uncacheable: Returning true avoids waiting for a response that cannot be shared, and
            running the route twice, first anonymously and then with credentials.
    """

    def middleware(app: ASGIApp) -> ASGIApp:
        cached_app = cacheable(app)
        uncached_app = with_etag(app)

        async def serve(scope: Scope, receive: Receive, send: Send) -> None:
            chosen = uncached_app if is_uncacheable(cast("HTTPScope", scope)) else cached_app
            await chosen(scope, receive, send)

        return serve

    return middleware


cacheable_for_guests = cacheable_unless(lambda scope: bool(_header(scope, AUTHORIZATION)))


def invalidating(app: ASGIApp) -> ASGIApp:
    """Wrap a route so that successful writes invalidate the response cache (RFC 9111, 4.4).

    Before responding, this process drops the entries that depend on the IDs in the request path.
    Change streams invalidate other entries and the caches of other processes.
    """

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        async def invalidate_and_send(message: Message) -> None:
            if (
                message["type"] == "http.response.start"
                and message["status"] < HTTPStatus.BAD_REQUEST
            ):
                scope["litestar_app"].state.response_cache.changed(scope["path_params"].values())
            await send(message)

        await app(
            scope, receive, invalidate_and_send if scope.get("method") in UNSAFE_METHODS else send
        )

    return serve


def with_etag(app: ASGIApp) -> ASGIApp:
    """Wrap a route to add an ETag and support 304 responses, without caching."""

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        http_scope = cast("HTTPScope", scope)
        await _send(await _run_route(app, http_scope, receive), http_scope, send)

    return serve


class ResponseCache:
    """A per-process LRU cache of public HTTP responses.

    Args:
        service: Service name for metric labels.
        verifier: Verifies callers' access tokens.
        clock: Returns the current time, for entry expiry.
    """

    def __init__(self, service: str, verifier: TokenVerifier, *, clock: Clock = utc_now) -> None:
        self._verifier = verifier
        self._clock = clock
        self._hits = metrics.CACHED.labels(service, "hit")
        self._misses = metrics.CACHED.labels(service, "miss")
        self._streams: list[ChangeStream] = []
        self._responses: OrderedDict[str, Response] = OrderedDict()
        self._pending: dict[str, PendingResponse] = {}
        self._keys_by_source: defaultdict[Hashable, set[str]] = defaultdict(set)
        self._changed_at: OrderedDict[Hashable, float] = OrderedDict()
        self._bytes = 0

    def follow(self, collection: Collection, rule: InvalidationRule) -> ChangeStream:
        """Return a change stream that invalidates this cache. The caller must run the stream."""

        def invalidate(changes: list[DocumentChange]) -> None:
            self.changed({source_id for change in changes for source_id in rule.sources(change)})

        stream = ChangeStream(
            collection, rule.inserted_fields, changed=invalidate, interrupted=self.clear
        )
        self._streams.append(stream)
        return stream

    @property
    def is_up_to_date(self) -> bool:
        """Whether every change stream has caught up, so that cached responses can be trusted."""
        return bool(self._streams) and all(stream.is_up_to_date for stream in self._streams)

    def changed(self, source_ids: Iterable[Hashable]) -> None:
        """Evict the cached responses that depend on any of these sources."""
        now = asyncio.get_running_loop().time()
        for source_id in source_ids:
            self._changed_at[source_id] = now
            self._changed_at.move_to_end(source_id)
            for key in tuple(self._keys_by_source.get(source_id, ())):
                self._evict(key)
        while next(iter(self._changed_at.values()), now) < now - CHANGE_HISTORY_SECONDS:
            self._changed_at.popitem(last=False)

    def clear(self) -> None:
        """Drop all cached responses, and prevent in-flight responses from being cached."""
        for key in tuple(self._responses):
            self._evict(key)
        self._changed_at[EVERYTHING] = asyncio.get_running_loop().time()
        self._changed_at.move_to_end(EVERYTHING)

    async def serve(self, app: ASGIApp, scope: HTTPScope, receive: Receive, send: Send) -> None:
        """Serve a request from the cache if possible, and otherwise from the route."""
        for stream in self._streams:
            stream.keep_open()
        credentials = _header(scope, AUTHORIZATION)
        response = None
        caller = None
        try:
            if credentials:
                caller = await self._verifier.verify(bearer_token(credentials.decode("latin-1")))
            if self.is_up_to_date and not _header(scope, ORGANIZATION_HEADER):
                response = await self._anonymous_response(app, scope, receive, caller)
        except (UnauthenticatedError, UnavailableError):
            pass  # The route decides how to handle an unverifiable token.
        if response is None or not response.is_valid_for(caller):
            response = await _run_route(app, scope, receive)
        await _send(response, scope, send)

    async def _anonymous_response(
        self, app: ASGIApp, scope: HTTPScope, receive: Receive, caller: Identity | None
    ) -> Response:
        """Return a cached or shared anonymous response, or run the route without credentials."""
        key = f"{scope['path']}?{scope['query_string'].decode('latin-1')}"
        cached = self._responses.get(key)
        if cached is not None and not self._is_expired(cached):
            self._responses.move_to_end(key)
            self._hits.inc()
            return cached
        if shared := await self._wait_for_pending(key):
            self._hits.inc()
            return shared
        self._misses.inc()
        return await self._build(key, app, scope if caller is None else _as_guest(scope), receive)

    async def _wait_for_pending(self, key: str) -> Response | None:
        """Return the public response that a concurrent request is building for this key, if any.

        A run of the route that started before this request is used only if its sources have not
        changed since. Otherwise the waiting requests share the next run, which sees every write
        that preceded them.
        """
        for started_after_request in (False, True):
            pending = self._pending.get(key)
            if pending is None:
                break
            await asyncio.wait([pending.result], timeout=SHARED_WAIT_SECONDS)
            response = pending.result.result() if pending.result.done() else None
            if response is None or response.public is None:
                break
            is_current = self._is_current(response.public, pending.started_at)
            if started_after_request or (is_current and not self._is_expired(response)):
                return response
        return None

    async def _build(self, key: str, app: ASGIApp, scope: HTTPScope, receive: Receive) -> Response:
        """Run the route, pass its response to waiting requests, and cache it if it is current."""
        loop = asyncio.get_running_loop()
        pending = PendingResponse(loop.time(), loop.create_future())
        self._pending.setdefault(key, pending)
        response = None
        try:
            response = await _run_route(app, scope, receive)
        finally:
            pending.result.set_result(response)
            if self._pending.get(key) is pending:
                del self._pending[key]
        if response.public is not None and self._is_current(response.public, pending.started_at):
            self._store(key, response)
        return response

    def _is_expired(self, cached: Response) -> bool:
        until = None if cached.public is None else cached.public.until
        return until is not None and until <= self._clock()

    def _is_current(self, public: Public, started_at: float) -> bool:
        """Return whether a response is fresh: it was not invalidated after `started_at`."""
        if (
            not self.is_up_to_date
            or asyncio.get_running_loop().time() - started_at > CHANGE_HISTORY_SECONDS
        ):
            return False
        sources = (*_sources(public), EVERYTHING)
        return all(self._changed_at.get(source_id, NEVER) < started_at for source_id in sources)

    def _store(self, key: str, response: Response) -> None:
        if len(response.body) > MAX_BODY_BYTES:
            return
        self._evict(key)
        self._responses[key] = response
        self._bytes += _size(key, response)
        for source_id in _sources(response.public):
            self._keys_by_source[source_id].add(key)
        while self._bytes > MAX_BYTES:
            self._evict(next(iter(self._responses)))

    def _evict(self, key: str) -> None:
        response = self._responses.pop(key, None)
        if response is None:
            return
        self._bytes -= _size(key, response)
        for source_id in _sources(response.public):
            self._keys_by_source[source_id].discard(key)
            if not self._keys_by_source[source_id]:
                del self._keys_by_source[source_id]


def _sources(public: Public | None) -> Sequence[Hashable]:
    return () if public is None else public.source_ids


def _size(key: str, response: Response) -> int:
    return len(key) + len(response.body) + ENTRY_BYTES


def _header(scope: HTTPScope, header_name: bytes) -> bytes:
    return next((value for name, value in scope["headers"] if name == header_name), b"")


def _as_guest(scope: HTTPScope) -> HTTPScope:
    """Copy an ASGI scope without its credentials and with independent request state."""
    headers = [(name, value) for name, value in scope["headers"] if name not in CREDENTIALS]
    state = {name: copy.copy(value) for name, value in scope["state"].items()}
    return cast("HTTPScope", {**scope, "headers": headers, "state": state})


async def _run_route(app: ASGIApp, scope: HTTPScope, receive: Receive) -> Response:
    """Run a route, buffer its response, and add an ETag if the status is 200."""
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
    """Send the response, or 304 Not Modified if the client's ETag matches."""
    status = response.status
    headers = response.headers
    body = response.body
    client_etags = [
        value.decode("latin-1") for name, value in scope["headers"] if name == IF_NONE_MATCH
    ]
    if (
        client_etags
        and status == HTTPStatus.OK
        and etags.matches(headers[-1][1].decode(), client_etags)
    ):
        status = HTTPStatus.NOT_MODIFIED
        headers = headers[-1:]
        body = b""
    await send({"type": "http.response.start", "status": status, "headers": headers})
    await send({"type": "http.response.body", "body": body, "more_body": False})
