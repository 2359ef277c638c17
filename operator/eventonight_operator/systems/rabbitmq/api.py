"""The broker's management API."""

import base64
import hashlib
import json
import ssl
from typing import Any

import httpx

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.plan import Fields
from eventonight_operator.engine.secretstore import SecretStore, credentials, verification
from eventonight_operator.runtime import unreachable
from eventonight_operator.spec.messaging import BrokerConnection
from eventonight_operator.systems.rabbitmq.topology import NAME

TIMEOUT_SECONDS = 10.0
READS = {"GET"}
ANSWER_SECONDS = 2.0
ASKED = {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"}
MAX_WORDS = 200
SALT_BYTES = 4
DIGESTS = {
    "rabbit_password_hashing_sha256": "sha256",
    "rabbit_password_hashing_sha512": "sha512",
    "rabbit_password_hashing_md5": "md5",
}


def connect(url: str, username: str, password: str, *, verify: ssl.SSLContext) -> httpx.AsyncClient:
    """Return a client of the management API."""
    base = url.rstrip("/") + "/api/"
    login = (username, password)
    return httpx.AsyncClient(base_url=base, auth=login, timeout=TIMEOUT_SECONDS, verify=verify)


async def administration(place: BrokerConnection, secrets: SecretStore) -> httpx.AsyncClient:
    """Return a client of the management API of a resource's broker, as its administrator.

    Raises:
        SystemFaultError: a Secret is missing or cannot be used.
    """
    name = place.admin_secret_ref.name
    username, password = await credentials(secrets, name, "username", "password")
    verify = await verification(secrets, place.ca_secret_ref)
    return connect(place.management_url, username, password, verify=verify)


async def rows(client: httpx.AsyncClient, path: str) -> list[dict[str, Any]]:
    """Return a list of the broker's objects."""
    found: list[dict[str, Any]] = await read(client, path)
    return found


async def read(client: httpx.AsyncClient, path: str) -> Any:
    """Return what the broker has at a path.

    Raises:
        SystemFaultError: as for `call`, or it is no management API that responds.
    """
    response = await call(client, "GET", path)
    try:
        return response.json()
    except ValueError as error:
        words = f"{_address(client)} responds to GET {path} with no JSON"
        raise SystemFaultError("BrokerUnreachable", f"{words}: is it a management API?") from error


async def call(
    client: httpx.AsyncClient, method: str, path: str, body: Fields | None = None
) -> httpx.Response:
    """Return the broker's response; deleting what is gone is no error.

    Raises:
        SystemFaultError: it does not respond, refuses the administrator, or the call.
    """
    if method not in READS:
        FENCE.check(NAME)
    try:
        response = await client.request(method, path, json=body)
    except httpx.HTTPError as error:
        words = unreachable.in_words(_address(client), error)
        raise SystemFaultError("BrokerUnreachable", words) from error
    if response.status_code == httpx.codes.NOT_FOUND and method == "DELETE":
        return response
    if not response.is_success:
        raise _refusal(_address(client), f"{method} {path}", response)
    return response


def _refusal(address: str, request: str, response: httpx.Response) -> SystemFaultError:
    """Return a refusal as a fault; what the broker will always refuse is an invalid reference.

    The broker also responds with 401 to who is let in but asks for something nobody gets, e.g. a
    name that it keeps for itself, and with 400 to errors inside it, whose AMQP codes are 5xx.
    """
    words = _words(response)
    if response.status_code in {401, 403}:
        if "access refused" in words.lower().replace("_", " "):
            return SystemFaultError("InvalidReference", f"{address} refuses {request}: {words}")
        who = "the administrator" if request.startswith("GET") else f"the administrator {request}"
        return SystemFaultError("BrokerUnauthorized", f"{address} refuses {who}: {words}")
    if request.startswith("GET"):
        status = response.status_code
        words = f"{address} responds to {request} with status {status}: {words}"
        return SystemFaultError("BrokerUnreachable", words)
    inside = words.startswith("5") or "timeout" in words
    if response.status_code == httpx.codes.BAD_REQUEST and not inside:
        return SystemFaultError("InvalidReference", f"{address} refuses {request}: {words}")
    return SystemFaultError("Progressing", f"{address}: {request}: {response.status_code} {words}")


def _words(response: httpx.Response) -> str:
    """Return the reason in a response; some reasons are Erlang terms, texts as lists of codes."""
    try:
        reason = response.json()["reason"]
    except (ValueError, KeyError, TypeError):
        return response.text[:MAX_WORDS]
    return " ".join(_texts(reason).split())[:MAX_WORDS]


def _texts(term: Any) -> str:
    if isinstance(term, str):
        return term
    if not isinstance(term, list):
        return json.dumps(term)
    if term and all(isinstance(one, int) and 0 <= one <= 0x10FFFF for one in term):  # noqa: PLR2004 - the last code point
        return "".join(map(chr, term))
    return " ".join(_texts(one) for one in term)


def _address(client: httpx.AsyncClient) -> str:
    return str(client.base_url).removesuffix("/").removesuffix("/api")


async def is_responsive(client: httpx.AsyncClient, queue: str) -> bool:
    """Tell whether a queue answers at all, be it by a refusal; one without a leader never does.

    Args:
        client: of the management API.
        queue: its path; nothing is to be lost by taking a message and putting it back.
    """
    try:
        await client.post(f"{queue}/get", json=ASKED, timeout=ANSWER_SECONDS)
    except httpx.ReadTimeout:
        return False
    except httpx.HTTPError as error:
        words = unreachable.in_words(_address(client), error)
        raise SystemFaultError("BrokerUnreachable", words) from error
    return True


def password_matches(user: Fields, password: str) -> bool:
    """Tell whether a user's hash (four bytes of salt, then the digest) is that of a password."""
    algorithm = DIGESTS.get(user.get("hashing_algorithm", "rabbit_password_hashing_sha256"))
    raw = base64.b64decode(user.get("password_hash") or "")
    salt = raw[:SALT_BYTES]
    digest = raw[SALT_BYTES:]
    return (
        algorithm is not None
        and hashlib.new(algorithm, salt + password.encode()).digest() == digest
    )
