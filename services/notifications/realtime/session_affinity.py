"""Session affinity of long polling: a request is passed on to the replica that has its session.

A session lives in one process, and the gateway's cookie cannot choose among the pods behind one
Kubernetes Service. So a session's id holds the address at which it was opened, signed: nobody else
says where a replica sends requests. WebSockets are not passed on; a client whose upgrade reaches
another replica goes on polling.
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
from services.notifications.realtime.line import MAX_REQUEST_SECONDS, App, Message, Receive, Send

ALGORITHM = "HS256"
MAX_CONNECTIONS = 2_000
TIMEOUT = httpx.Timeout(2.0, read=MAX_REQUEST_SECONDS)
# Of one connection, or of the body as it was encoded on that.
NOT_PASSED_ON = frozenset(
    b"connection content-encoding content-length date transfer-encoding upgrade".split()
)

_opened_at: ContextVar[str] = ContextVar("session_opened_at", default="")


class SessionAffinity:
    """The sessions of one replica.

    Args:
        key: returns what is the same in every replica.
        random_id: makes Engine.IO's own ids.
    """

    def __init__(self, key: Callable[[], str], random_id: Callable[[], str]) -> None:
        self._key: Callable[[], OctKey] = lambda: OctKey.import_key(f"polling sessions:{key()}")
        self._random_id = random_id
        # Replicas speak plain HTTP: the public authorities would only take memory.
        pool = ConnectionPool(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), MAX_CONNECTIONS)
        self._client = httpx.AsyncClient(transport=pool, trust_env=False, timeout=TIMEOUT)

    def generate_id(self) -> str:
        """Return a new id; during the handshake of a polling client, one that leads back here."""
        address = _opened_at.get()
        random = self._random_id()
        if not address:
            return random
        return jws.serialize_compact({"alg": ALGORITHM}, f"{address} {random}", self._key())

    def _owner(self, session: str) -> str:
        try:
            signed = jws.deserialize_compact(session, self._key(), [ALGORITHM])
        except (JoseError, TypeError, ValueError) as error:
            raise InvalidError("sid: expected one of ours") from error
        return signed.payload.decode().partition(" ")[0]

    def around(self, engine: App) -> App:
        """Return Engine.IO's application, answering for the sessions of all replicas."""

        async def route(scope: Message, receive: Receive, send: Send) -> None:
            if scope["type"] != "http" or scope["method"] not in {"GET", "POST"}:
                await engine(scope, receive, send)
                return
            try:
                await self._poll(engine, scope, receive, send)
            except (InvalidError, UnavailableError, httpx.HTTPError, httpx.InvalidURL):
                # As Engine.IO answers: the client opens another one. A 502 would open the breaker.
                await _respond(httpx.Response(HTTPStatus.BAD_REQUEST, json="Invalid session"), send)

        return route

    async def _poll(self, engine: App, scope: Message, receive: Receive, send: Send) -> None:
        host, port = scope["server"]
        owner = here = str(httpx.URL(scheme="http", host=host, port=port))
        if session := parse_qs(scope["query_string"].decode("latin-1")).get("sid"):
            owner = self._owner(session[0])
        if owner == here:
            _opened_at.set("" if session else here)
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
    """Return a request's body; `line.guarded` has limited its length."""
    parts = [await receive()]
    while parts[-1].get("more_body"):
        parts.append(await receive())
    return b"".join(part.get("body", b"") for part in parts)


def _end_to_end(headers: Iterable[tuple[bytes, bytes]]) -> list[tuple[bytes, bytes]]:
    return [(name, value) for name, value in headers if name.lower() not in NOT_PASSED_ON]


async def _respond(response: httpx.Response, send: Send) -> None:
    headers = _end_to_end(response.headers.raw)
    await send({"type": "http.response.start", "status": response.status_code, "headers": headers})
    await send({"type": "http.response.body", "body": response.content})
