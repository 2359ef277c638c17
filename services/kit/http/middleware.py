"""ASGI middleware for common headers, request IDs, metrics, tracing, logging and HEAD requests."""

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

from services.kit import tracing
from services.kit.http.body_limits import BodyBudget, LimitedBody, RawHeaders
from services.kit.runtime import logs, metrics
from services.kit.runtime.metrics import Counter, Histogram

CORS_HEADERS: list[tuple[bytes, bytes]] = [
    (b"access-control-allow-origin", b"*"),
    (b"access-control-allow-methods", b"GET, HEAD, POST, PUT, DELETE, PATCH, OPTIONS"),
    (
        b"access-control-allow-headers",
        (
            b"Content-Type, Authorization, Accept, X-Request-Id, Idempotency-Key, Prefer, "
            b"X-Organization-Id, X-Step-Up-Token"
        ),
    ),
    (
        b"access-control-expose-headers",
        b"X-Request-Id, ETag, Retry-After, Content-Length, Content-Range, Location, Date",
    ),
    (b"access-control-max-age", b"600"),
]
NOSNIFF = (b"x-content-type-options", b"nosniff")
# HTTP caches must store anonymous and authenticated responses separately.
VARY = (b"vary", b"Authorization")
CLOSE = (b"connection", b"close")
NO_STORE = (b"cache-control", b"no-store")
# RFC 9218 reserves the lowest urgency for background tasks, such as loading the demo data.
BACKGROUND_PRIORITY = (b"priority", b"u=7")
METHODS = frozenset({"GET", "POST", "PUT", "DELETE", "PATCH", "HEAD"})
QUIET_ROUTES = frozenset(
    {"/health", "/health/live", "/health/ready", "/health/serving", "/metrics"}
)
MIN_CLIENT_ERROR = 400
MIN_SERVER_ERROR = 500
NOTABLE_PER_SECOND = 50
SLOW_SECONDS = 0.5
REBALANCE_SECONDS = 1.0
# The longest path plus query that may stay in Litestar's caches. Parsed, it is up to 45x larger.
MAX_CACHED_BYTES = 400
# Request IDs need not be secret, so a random prefix and a counter are enough.
REQUEST_ID_PREFIX = secrets.token_hex(8)
_request_counter = itertools.count()
_REQUEST_ID = re.compile(rb"[A-Za-z0-9._-]{1,64}")

log = logs.get(__name__)


class ServiceMiddleware:
    """Adds common headers, body limits, metrics, tracing and logging to every request.

    Args:
        app: The wrapped application.
        service: Service name for metric labels.
        log_every: Log one in this many requests. All 5xx responses are logged too, as are the first
            50 slow or 4xx responses in each second.
        is_draining: Returns whether the process is shutting down. Responses then have ``Connection:
            close``, so that a proxy does not reuse a connection that is about to close.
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
        self._request_count = 0
        self._second = 0
        self._notable = 0
        self._next_rebalance = 0.0
        self._budget = BodyBudget()
        self._tracer = tracing.tracer_of(service)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Handle an ASGI connection."""
        if scope["type"] == ScopeType.HTTP:
            await self._serve(scope, receive, send)
        else:
            await self._app(scope, receive, send)

    async def _serve(self, scope: HTTPScope, receive: Receive, send: Send) -> None:
        request_id = _request_id(scope)
        extra = [*CORS_HEADERS, NOSNIFF, (b"x-request-id", request_id.encode())]
        if self._is_draining() or self._should_rebalance(scope):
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
                message["headers"] = [*headers, *_cache_headers(scope, status, headers), *extra]
                await body.drain()
            await send(message)

        ids = {"request_id": request_id, "service": self._service}
        token = logs.request_ids.set(ids)
        try:
            with self._span(scope), body:
                try:
                    await self._app(scope, body.receive, send_with_headers)
                finally:
                    # Exclude upload time, so that slow clients cannot trigger the latency alert.
                    self._record(scope, status, time.perf_counter() - started - body.waited_seconds)
        finally:
            logs.request_ids.reset(token)

    def _should_rebalance(self, scope: HTTPScope) -> bool:
        """Return True for one request from the gateway per second, whose connection must close.

        A Kubernetes Service balances connections, and Traefik reuses a busy connection forever.
        New replicas and canary pods would otherwise receive no requests under steady traffic.
        """
        now = time.monotonic()
        if now < self._next_rebalance or b"x-forwarded-server" not in dict(scope["headers"]):
            return False
        self._next_rebalance = now + REBALANCE_SECONDS
        return True

    def _span(self, scope: HTTPScope) -> AbstractContextManager[Any]:
        if self._tracer is None or scope["path"] in QUIET_ROUTES:
            return tracing.NULL_SPAN
        return self._tracer.request(scope["method"], scope["path"], scope["headers"])

    def _record(self, scope: HTTPScope, status: int, seconds: float) -> None:
        route = str(scope.get("path_template") or "unmatched")
        method = str(scope["method"]) if scope["method"] in METHODS else "other"
        count, duration = _metrics(self._service, method, route, status)
        count.inc()
        # No user waits for a background request, so it does not count against the latency SLO.
        if BACKGROUND_PRIORITY not in scope["headers"]:
            duration.observe(seconds, self._tracer.exemplar() if self._tracer else None)
        if self._tracer is not None:
            self._tracer.record_request(method, route, status)
        self._request_count += 1
        if route not in QUIET_ROUTES and self._is_logged(status, seconds):
            log.info(
                "request", method=method, route=route, status=status, ms=round(seconds * 1000, 1)
            )

    def _is_logged(self, status: int, seconds: float) -> bool:
        """Return whether to log a request. Slow and 4xx requests are logged at a limited rate."""
        if status >= MIN_SERVER_ERROR or self._request_count % self._log_every == 0:
            return True
        if status < MIN_CLIENT_ERROR and seconds <= SLOW_SECONDS:
            return False
        second = int(time.monotonic())
        self._notable = self._notable + 1 if second == self._second else 1
        self._second = second
        return self._notable <= NOTABLE_PER_SECOND


class HeadAsGet:
    """ASGI middleware that sends HEAD requests to the GET handler if there is no HEAD handler.

    Args:
        app: The wrapped Litestar application.
    """

    def __init__(self, app: Litestar) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Handle an ASGI connection."""
        if (
            scope["type"] == ScopeType.HTTP
            and scope["method"] == "HEAD"
            and self._lacks_head_handler(scope)
        ):
            await self._serve(scope, receive, send)
        else:
            await self._app(scope, receive, send)

    def _lacks_head_handler(self, scope: HTTPScope) -> bool:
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
            # Restore the original method for logs and metrics.
            scope["method"] = "HEAD"


def limit_url_caches(inner: ASGIApp, app: Litestar) -> ASGIApp:
    """Wrap an application to clear Litestar's URL caches after a request with a long URL.

    This works around a denial-of-service bug. Litestar caches the last 1,024 parsed URLs regardless
    of size, so an anonymous client can make the process retain a gigabyte. The caches are private.
    tests/hostile/exhaustion/test_amplification.py reproduces the attack.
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
            await inner(scope, receive, send)
        finally:
            if size > MAX_CACHED_BYTES:
                for cache in caches:
                    cache.cache_clear()

    return serve


def initialize_error_counters(service: str, app: Litestar) -> None:
    """Export each route's 5xx counters as 0, so that PromQL `increase` sees the first error."""
    for route in app.routes:
        if route.path_format not in QUIET_ROUTES:
            for method, status in itertools.product(METHODS & route.methods, ("500", "503")):
                metrics.REQUESTS.labels(service, method, route.path_format, status)


@functools.cache
def _metrics(service: str, method: str, route: str, status: int) -> tuple[Counter, Histogram]:
    """Return the request counter and latency histogram for a combination of labels."""
    count = metrics.REQUESTS.labels(service, method, route, str(status))
    return count, metrics.DURATION.labels(service, method, route)


def _cache_headers(scope: HTTPScope, status: int, headers: RawHeaders) -> list[tuple[bytes, bytes]]:
    """Return the default caching headers, unless the handler has set Cache-Control.

    Only successful anonymous reads may be stored. Other responses can contain personal data.
    """
    if any(name.lower() == b"cache-control" for name, _ in headers):
        return []
    signed_in = any(name == b"authorization" for name, _ in scope["headers"])
    public = scope["method"] in {"GET", "HEAD"} and not signed_in and status < MIN_CLIENT_ERROR
    return [VARY] if public else [VARY, NO_STORE]


def _request_id(scope: HTTPScope) -> str:
    for name, value in scope["headers"]:
        if name == b"x-request-id" and _REQUEST_ID.fullmatch(value):
            return value.decode()
    return f"{REQUEST_ID_PREFIX}{next(_request_counter):016x}"
