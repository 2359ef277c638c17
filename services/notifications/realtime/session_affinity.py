"""Forwards long-polling requests to the replica that owns their Engine.IO session.

A session lives in one process, and the gateway's sticky cookie cannot select a pod behind a
Kubernetes Service. The session ID therefore contains the owning replica's URL, signed so that
clients cannot choose the forwarding target. WebSockets are not forwarded. A client whose upgrade
reaches another replica keeps polling.
"""

import ssl
from collections.abc import Callable, Iterable
from contextvars import ContextVar
from http import HTTPStatus
from urllib.parse import parse_qs

import httpx
from joserfc import jws
from joserfc.errors import JoseError
from joserfc.jwk import OctKey

from services.contracts.errors import InvalidError, UnavailableError
from services.kit.runtime.http_client import ConnectionPool
from services.notifications.realtime.transport_limits import (
    MAX_REQUEST_SECONDS,
    App,
    Message,
    Receive,
    Send,
)

ALGORITHM = "HS256"
MAX_CONNECTIONS = 2_000
TIMEOUT = httpx.Timeout(2.0, read=MAX_REQUEST_SECONDS)
# These headers describe a single connection or its body encoding, and are not forwarded.
HOP_BY_HOP_HEADERS = frozenset(
    b"connection content-encoding content-length date transfer-encoding upgrade".split()
)

_opened_at: ContextVar[str] = ContextVar("session_opened_at", default="")


class SessionAffinity:
    """Issues signed Engine.IO session IDs and routes polling requests by them.

    Args:
        key: returns the signing key shared by all replicas.
        random_id: Engine.IO's original ID generator.
    """

    def __init__(self, key: Callable[[], str], random_id: Callable[[], str]) -> None:
        self._key: Callable[[], OctKey] = lambda: OctKey.import_key(f"polling sessions:{key()}")
        self._random_id = random_id
        # Replicas use plain HTTP between them, so no CA certificates are loaded.
        pool = ConnectionPool(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), MAX_CONNECTIONS)
        self._client = httpx.AsyncClient(transport=pool, trust_env=False, timeout=TIMEOUT)

    def generate_id(self) -> str:
        """Generate an Engine.IO session ID. For long polling, it embeds this pod's signed URL."""
        address = _opened_at.get()
        random = self._random_id()
        if not address:
            return random
        return jws.serialize_compact({"alg": ALGORITHM}, f"{address} {random}", self._key())

    def _owner(self, session: str) -> str:
        try:
            signed = jws.deserialize_compact(session, self._key(), [ALGORITHM])
        except (JoseError, TypeError, ValueError) as error:
            raise InvalidError("sid: invalid session ID") from error
        return signed.payload.decode().partition(" ")[0]

    def wrap(self, engine: App) -> App:
        """Wrap the Engine.IO app so that it forwards requests for other replicas' sessions."""

        async def route(scope: Message, receive: Receive, send: Send) -> None:
            if scope["type"] != "http" or scope["method"] not in {"GET", "POST"}:
                await engine(scope, receive, send)
                return
            try:
                await self._poll(engine, scope, receive, send)
            except (InvalidError, UnavailableError, httpx.HTTPError, httpx.InvalidURL):
                # A 400 makes the client reconnect. A 502 would trip the gateway's circuit breaker.
                await _respond(httpx.Response(HTTPStatus.BAD_REQUEST, json="Invalid session"), send)

        return route

    async def _poll(self, engine: App, scope: Message, receive: Receive, send: Send) -> None:
        host, port = scope["server"]
        owner = own_url = str(httpx.URL(scheme="http", host=host, port=port))
        if session := parse_qs(scope["query_string"].decode("latin-1")).get("sid"):
            owner = self._owner(session[0])
        if owner == own_url:
            _opened_at.set("" if session else own_url)
            await engine(scope, receive, send)
            return
        response = await self._client.request(
            scope["method"],
            httpx.URL(owner, path="/socket.io/", query=scope["query_string"]),
            headers=_end_to_end(scope["headers"]),
            content=await _body(receive) if scope["method"] == "POST" else None,
        )
        await _respond(response, send)

    async def close(self) -> None:
        """Close the connections to other replicas."""
        await self._client.aclose()


async def _body(receive: Receive) -> bytes:
    """Read a request body, whose size `transport_limits.with_limits` has already checked."""
    parts = [await receive()]
    while parts[-1].get("more_body"):
        parts.append(await receive())
    return b"".join(part.get("body", b"") for part in parts)


def _end_to_end(headers: Iterable[tuple[bytes, bytes]]) -> list[tuple[bytes, bytes]]:
    return [(name, value) for name, value in headers if name.lower() not in HOP_BY_HOP_HEADERS]


async def _respond(response: httpx.Response, send: Send) -> None:
    headers = _end_to_end(response.headers.raw)
    await send({"type": "http.response.start", "status": response.status_code, "headers": headers})
    await send({"type": "http.response.body", "body": response.content})
