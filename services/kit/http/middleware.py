"""Middleware around every request: headers, request id, metrics, trace, a log line; HEAD as GET."""

import functools
import itertools
import re
import secrets
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any

from litestar import Litestar
from litestar._asgi.routing_trie.traversal import parse_path_params
from litestar._kwargs.extractors import create_query_default_dict
from litestar._parsers import parse_query_string
from litestar.enums import ScopeType
from litestar.exceptions import MethodNotAllowedException, NotFoundException
from litestar.types import ASGIApp, HTTPScope, Message, Receive, Scope, Send
from prometheus_client import Counter, Histogram

from services.kit import tracing
from services.kit.http.body_limits import BodyBudget, LimitedBody, RawHeaders
from services.kit.runtime import logs, metrics

CORS_HEADERS: list[tuple[bytes, bytes]] = [
    (b"access-control-allow-origin", b"*"),
    (b"access-control-allow-methods", b"GET, HEAD, POST, PUT, DELETE, PATCH, OPTIONS"),
    (
        b"access-control-allow-headers",
        b"Content-Type, Authorization, Accept, X-Request-Id, Idempotency-Key",
    ),
    (
        b"access-control-expose-headers",
        b"X-Request-Id, ETag, Retry-After, Content-Length, Content-Range, Location",
    ),
    (b"access-control-max-age", b"600"),
]
NOSNIFF = (b"x-content-type-options", b"nosniff")
# What a response is made from: caches keep apart what a stranger and a signed-in person see.
VARY = (b"vary", b"Authorization")
CLOSE = (b"connection", b"close")
NO_STORE = (b"cache-control", b"no-store")
METHODS = frozenset({"GET", "POST", "PUT", "DELETE", "PATCH", "HEAD"})
QUIET_ROUTES = frozenset(
    {"/health", "/health/live", "/health/ready", "/health/serving", "/metrics"}
)
FIRST_ERROR = 400
FIRST_FAILURE = 500
NOTABLE_PER_SECOND = 50
SLOW_SECONDS = 0.5
# Of path and query together. Taken apart they take up to 45 times as much.
MAX_CACHED_BYTES = 400
# Ids of requests are no secrets, and randomness for each would cost more than the rest of it.
PROCESS = secrets.token_hex(8)
_numbers = itertools.count()
_REQUEST_ID = re.compile(rb"[A-Za-z0-9._-]{1,64}")

log = logs.get(__name__)


class ServiceMiddleware:
    """ASGI middleware around a whole service.

    Args:
        app: the service.
        service: label of the metrics.
        log_every: one in so many requests is logged. So is each that ends in 5xx, and the first
            fifty in a second that are refused or slow.
        is_draining: tells whether the process ends soon. Then each response ends its connection, or
            a proxy might send a request on it at the moment it is closed, and nobody would know
            whether that had its effect.
    """

    def __init__(
        self,
        app: ASGIApp,
        *,
        service: str,
        log_every: int = 1,
        is_draining: Callable[[], bool] = lambda: False,
    ) -> None:
        self._app = app
        self._service = service
        self._log_every = log_every
        self._is_draining = is_draining
        self._served = 0
        self._second = self._notable = 0
        self._budget = BodyBudget()
        self._tracer = tracing.tracer_of(service)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve one connection."""
        if scope["type"] == ScopeType.HTTP:
            await self._serve(scope, receive, send)
        else:
            await self._app(scope, receive, send)

    async def _serve(self, scope: HTTPScope, receive: Receive, send: Send) -> None:
        request_id = _request_id(scope)
        extra = [*CORS_HEADERS, NOSNIFF, (b"x-request-id", request_id.encode())]
        if self._is_draining():
            extra.append(CLOSE)
        if scope["method"] == "OPTIONS":
            await send({"type": "http.response.start", "status": 204, "headers": extra})
            await send({"type": "http.response.body", "body": b"", "more_body": False})
            return
        started = time.perf_counter()
        status = 500
        body = LimitedBody(scope["headers"], receive, self._budget)

        async def send_with_headers(message: Message) -> None:
            nonlocal status
            if message["type"] == "http.response.start":
                status = int(message["status"])
                headers = list(message["headers"])
                message["headers"] = [*headers, *_caching(scope, status, headers), *extra]
                await body.drain()
            await send(message)

        ids = {"request_id": request_id, "service": self._service}
        token = logs.request_ids.set(ids)
        try:
            with self._span(scope), body:
                try:
                    await self._app(scope, body.receive, send_with_headers)
                finally:
                    # Without the client's time, or a slow sender could raise the alert of latency.
                    self._record(scope, status, time.perf_counter() - started - body.waited_seconds)
        finally:
            logs.request_ids.reset(token)

    def _span(self, scope: HTTPScope) -> AbstractContextManager[Any]:
        if self._tracer is None or scope["path"] in QUIET_ROUTES:
            return tracing.NULL_SPAN
        return self._tracer.request(scope["method"], scope["path"], scope["headers"])

    def _record(self, scope: HTTPScope, status: int, seconds: float) -> None:
        route = str(scope.get("path_template") or "unmatched")
        method = str(scope["method"]) if scope["method"] in METHODS else "other"
        count, duration = _metrics(self._service, method, route, status)
        count.inc()
        duration.observe(seconds, self._tracer.exemplar() if self._tracer else None)
        if self._tracer is not None:
            self._tracer.record_request(method, route, status)
        self._served += 1
        if route not in QUIET_ROUTES and self._is_logged(status, seconds):
            log.info(
                "request", method=method, route=route, status=status, ms=round(seconds * 1000, 1)
            )

    def _is_logged(self, status: int, seconds: float) -> bool:
        """Tell whether a request gets a line; a flood of refusals must not become one of lines."""
        if status >= FIRST_FAILURE or self._served % self._log_every == 0:
            return True
        if status < FIRST_ERROR and seconds <= SLOW_SECONDS:
            return False
        second = int(time.monotonic())
        self._notable = self._notable + 1 if second == self._second else 1
        self._second = second
        return self._notable <= NOTABLE_PER_SECOND


class HeadAsGet:
    """ASGI middleware: HEAD goes to the route of GET unless the application has one of its own.

    Args:
        app: the application; its router is asked which methods a path has.
    """

    def __init__(self, app: Litestar) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve one connection."""
        if scope["type"] == ScopeType.HTTP and scope["method"] == "HEAD" and self._lacks(scope):
            await self._serve(scope, receive, send)
        else:
            await self._app(scope, receive, send)

    def _lacks(self, scope: HTTPScope) -> bool:
        path = scope["path"].rstrip("/") or "/"
        try:
            self._app.asgi_router.handle_routing(path=path, method="HEAD")
        except MethodNotAllowedException:
            return True
        except NotFoundException:
            return False
        return False

    async def _serve(self, scope: HTTPScope, receive: Receive, send: Send) -> None:
        async def send_head(message: Message) -> None:
            if message["type"] == "http.response.body":
                message = {**message, "body": b""}
            await send(message)

        scope["method"] = "GET"
        try:
            await self._app(scope, receive, send_head)
        finally:
            # Logs and metrics tell what was asked.
            scope["method"] = "HEAD"


def forgetting_long_targets(served: ASGIApp, app: Litestar) -> ASGIApp:
    """Return what empties the framework's caches after a request with a long path or query.

    They keep the last 1,024 whatever their size, which a stranger can make a gigabyte.
    """
    caches = (
        app.asgi_router.handle_routing,
        parse_path_params,
        parse_query_string,
        create_query_default_dict,
    )

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        size = len(scope.get("path", "")) + len(scope.get("query_string", b""))
        try:
            await served(scope, receive, send)
        finally:
            if size > MAX_CACHED_BYTES:
                for cache in caches:
                    cache.cache_clear()

    return serve


def initialize_failures(service: str, app: Litestar) -> None:
    """Export each route's failures as 0: `increase` misses all before a series' first sample."""
    for route in app.routes:
        if route.path_format not in QUIET_ROUTES:
            for method, status in itertools.product(METHODS & route.methods, ("500", "503")):
                metrics.REQUESTS.labels(service, method, route.path_format, status)


@functools.cache
def _metrics(service: str, method: str, route: str, status: int) -> tuple[Counter, Histogram]:
    """Return the metrics of one kind of answer; kinds are few, whatever clients send."""
    count = metrics.REQUESTS.labels(service, method, route, str(status))
    return count, metrics.DURATION.labels(service, method, route)


def _caching(scope: HTTPScope, status: int, headers: RawHeaders) -> list[tuple[bytes, bytes]]:
    """Return what keeps personal responses out of caches; a handler's own word counts more.

    Personal is what a caller with a token is told, and what a change answers: tokens among it.
    """
    if any(name.lower() == b"cache-control" for name, _ in headers):
        return []
    signed_in = any(name == b"authorization" for name, _ in scope["headers"])
    public = scope["method"] in {"GET", "HEAD"} and not signed_in and status < FIRST_ERROR
    return [VARY] if public else [VARY, NO_STORE]


def _request_id(scope: HTTPScope) -> str:
    for name, value in scope["headers"]:
        if name == b"x-request-id" and _REQUEST_ID.fullmatch(value):
            return value.decode()
    return f"{PROCESS}{next(_numbers):016x}"
