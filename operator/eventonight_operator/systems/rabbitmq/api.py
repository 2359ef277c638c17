"""Client functions for the RabbitMQ management HTTP API."""

import base64
import hashlib
import json
import ssl
from typing import Any

import httpx

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.plan import Fields
from eventonight_operator.engine.secretstore import SecretStore, credentials, tls_context
from eventonight_operator.runtime import connection_errors
from eventonight_operator.spec.messaging import BrokerConnection
from eventonight_operator.systems.rabbitmq.topology import NAME

TIMEOUT_SECONDS = 10.0
READS = {"GET"}
PROBE_TIMEOUT_SECONDS = 2.0
PROBE_REQUEST = {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"}
MAX_MESSAGE_LENGTH = 200
SALT_BYTES = 4
DIGESTS = {
    "rabbit_password_hashing_sha256": "sha256",
    "rabbit_password_hashing_sha512": "sha512",
    "rabbit_password_hashing_md5": "md5",
}


def connect(url: str, username: str, password: str, *, verify: ssl.SSLContext) -> httpx.AsyncClient:
    """Return an HTTP client for the RabbitMQ management API."""
    base = url.rstrip("/") + "/api/"
    login = (username, password)
    return httpx.AsyncClient(base_url=base, auth=login, timeout=TIMEOUT_SECONDS, verify=verify)


async def admin_client(connection: BrokerConnection, secrets: SecretStore) -> httpx.AsyncClient:
    """Return a management API client that authenticates as the administrator.

    Raises:
        SystemFaultError: The administrator or CA Secret is missing or invalid.
    """
    name = connection.admin_secret_ref.name
    username, password = await credentials(secrets, name, "username", "password")
    verify = await tls_context(secrets, connection.ca_secret_ref)
    return connect(connection.management_url, username, password, verify=verify)


async def rows(client: httpx.AsyncClient, path: str) -> list[dict[str, Any]]:
    """GET a list of objects from the management API."""
    objects: list[dict[str, Any]] = await read(client, path)
    return objects


async def read(client: httpx.AsyncClient, path: str) -> Any:
    """GET a management API path and return the parsed JSON.

    Raises:
        SystemFaultError: The request failed or the response is not JSON.
    """
    response = await call(client, "GET", path)
    try:
        return response.json()
    except ValueError as error:
        message = f"{_address(client)} responded to GET {path} with a non-JSON body"
        raise SystemFaultError(
            "BrokerUnreachable", f"{message}: is this the management API?"
        ) from error


async def call(
    client: httpx.AsyncClient, method: str, path: str, body: Fields | None = None
) -> httpx.Response:
    """Send a management API request. A 404 response to DELETE counts as success.

    Raises:
        SystemFaultError: The broker is unreachable or returned an error.
    """
    if method not in READS:
        FENCE.check(NAME)
    try:
        response = await client.request(method, path, json=body)
    except httpx.HTTPError as error:
        message = connection_errors.describe(_address(client), error)
        raise SystemFaultError("BrokerUnreachable", message) from error
    if response.status_code == httpx.codes.NOT_FOUND and method == "DELETE":
        return response
    if not response.is_success:
        raise _response_error(_address(client), f"{method} {path}", response)
    return response


def _response_error(address: str, request: str, response: httpx.Response) -> SystemFaultError:
    """Map a RabbitMQ error response to an exception with the matching condition reason.

    The status alone is not enough. RabbitMQ also returns 401 for reserved names, and 400 for
    internal errors (AMQP codes 5xx).
    """
    message = _error_message(response)
    if response.status_code in {401, 403}:
        if "access refused" in message.lower().replace("_", " "):
            return SystemFaultError("InvalidReference", f"{address} rejected {request}: {message}")
        subject = (
            "the administrator" if request.startswith("GET") else f"the administrator for {request}"
        )
        return SystemFaultError("BrokerUnauthorized", f"{address} rejected {subject}: {message}")
    if request.startswith("GET"):
        status = response.status_code
        message = f"{address} responded to {request} with status {status}: {message}"
        return SystemFaultError("BrokerUnreachable", message)
    is_internal = message.startswith("5") or "timeout" in message
    if response.status_code == httpx.codes.BAD_REQUEST and not is_internal:
        return SystemFaultError("InvalidReference", f"{address} rejected {request}: {message}")
    return SystemFaultError(
        "Progressing", f"{address}: {request}: {response.status_code} {message}"
    )


def _error_message(response: httpx.Response) -> str:
    """Extract the error reason from a response, decoding Erlang character lists."""
    try:
        reason = response.json()["reason"]
    except (ValueError, KeyError, TypeError):
        return response.text[:MAX_MESSAGE_LENGTH]
    return " ".join(_decode_term(reason).split())[:MAX_MESSAGE_LENGTH]


def _decode_term(term: Any) -> str:
    if isinstance(term, str):
        return term
    if not isinstance(term, list):
        return json.dumps(term)
    if term and all(isinstance(item, int) and 0 <= item <= 0x10FFFF for item in term):  # noqa: PLR2004 - the last code point
        return "".join(map(chr, term))
    return " ".join(_decode_term(item) for item in term)


def _address(client: httpx.AsyncClient) -> str:
    return str(client.base_url).removesuffix("/").removesuffix("/api")


async def is_responsive(client: httpx.AsyncClient, queue: str) -> bool:
    """Return whether a queue responds to a get request. A queue without a leader hangs.

    Args:
        client: Management API client.
        queue: API path of the queue. One message may be fetched and requeued.
    """
    try:
        await client.post(f"{queue}/get", json=PROBE_REQUEST, timeout=PROBE_TIMEOUT_SECONDS)
    except httpx.ReadTimeout:
        return False
    except httpx.HTTPError as error:
        message = connection_errors.describe(_address(client), error)
        raise SystemFaultError("BrokerUnreachable", message) from error
    return True


def password_matches(user: Fields, password: str) -> bool:
    """Check a password against a RabbitMQ user's hash (4 bytes of salt, then the digest)."""
    algorithm = DIGESTS.get(user.get("hashing_algorithm", "rabbit_password_hashing_sha256"))
    raw = base64.b64decode(user.get("password_hash") or "")
    salt = raw[:SALT_BYTES]
    digest = raw[SALT_BYTES:]
    return (
        algorithm is not None
        and hashlib.new(algorithm, salt + password.encode()).digest() == digest
    )
