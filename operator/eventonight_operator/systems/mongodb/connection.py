"""Connections to replica sets: as the administrator, as a member, or as nobody yet."""

import re
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext
from typing import Any

from pymongo import AsyncMongoClient
from pymongo.errors import ExecutionTimeout, OperationFailure, PyMongoError

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.secretstore import SecretStore, authority
from eventonight_operator.runtime import authorities
from eventonight_operator.spec import ReplicaSet
from eventonight_operator.spec.status import Reason

TIMEOUT_MS = 5_000
ELECTION_MS = 20_000
REACH_MS = 5_000
UNKNOWN_HOST = "[Errno -2] Name or service not known"
REFUSED = re.compile(r"\[Errno 111\] .*")
MAX_REASON = 300
AUTHENTICATION_FAILED = 18
UNAUTHORIZED = 13
# What the server refuses for ever, by its own codes, beside who asks.
REASONS: Mapping[int, Reason] = {
    AUTHENTICATION_FAILED: "DatabaseUnauthorized",
    UNAUTHORIZED: "DatabaseUnauthorized",
    2: "InvalidReference",  # BadValue
    9: "InvalidReference",  # FailedToParse
    31: "InvalidReference",  # RoleNotFound
    73: "InvalidReference",  # InvalidNamespace
    13297: "InvalidReference",  # DatabaseDifferCase
}

Connection = AsyncMongoClient[dict[str, Any]]


class Login(dict[str, Any]):
    """How somebody proves who they are, as the driver's options."""

    @classmethod
    def of(cls, username: str, password: str, source: str = "admin") -> "Login":
        """Return the login of an account."""
        return cls(username=username, password=password, authSource=source)

    @classmethod
    def of_member(cls, key: str) -> "Login":
        """Return the login that members of a set use among themselves: the key, no white space."""
        return cls.of("__system", "".join(key.split()), "local")


class Connector:
    """Opens connections to the members of one set, by TLS if it is reached so.

    Args:
        wanted: what the resource says of the set.
        secrets: where the authorities are that vouch for its members.
    """

    def __init__(self, wanted: ReplicaSet, secrets: SecretStore) -> None:
        self._wanted = wanted
        self._secrets = secrets

    def one(self, host: str, login: Login | None = None) -> AbstractAsyncContextManager[Connection]:
        """Connect to one member, whatever its part in the set."""
        return self._open(
            [host],
            directConnection=True,
            serverSelectionTimeoutMS=TIMEOUT_MS,
            timeoutMS=ELECTION_MS,
            **(login or Login()),
        )

    def primary(
        self, hosts: Sequence[str], login: Login | None
    ) -> AbstractAsyncContextManager[Connection]:
        """Connect to the set's primary, wherever it is now."""
        return self._open(
            hosts,
            replicaSet=self._wanted.name,
            serverSelectionTimeoutMS=ELECTION_MS,
            timeoutMS=ELECTION_MS,
            **(login or Login()),
        )

    async def hello(self, host: str) -> dict[str, Any] | PyMongoError:
        """Return what a server says of itself, or why it says nothing."""
        opened = self._open(
            [host],
            directConnection=True,
            serverSelectionTimeoutMS=REACH_MS,
            timeoutMS=REACH_MS,
        )
        async with opened as client:
            try:
                return await client.admin.command("hello")
            except PyMongoError as error:
                return error

    async def has_no_user(self, host: str) -> bool:
        """Tell whether the localhost exception still holds, so that nobody was made yet."""
        async with self.one(host) as client:
            try:
                # The exception allows this, and not `usersInfo`.
                await client.admin.command("replSetGetStatus")
            except OperationFailure as error:
                return error.code != UNAUTHORIZED
            return True

    @asynccontextmanager
    async def _open(self, hosts: Sequence[str], **options: Any) -> AsyncIterator[Connection]:
        pem = await authority(self._secrets, self._wanted.ca_secret_ref)
        # The driver reads the file while the client is made, and not again.
        with authorities.as_file(pem) if pem else nullcontext() as file:
            client: Connection = AsyncMongoClient(
                list(hosts), tls=self._wanted.tls, tlsCAFile=file, **options
            )
        async with client:
            yield client


async def ping(host: str) -> None:
    """Return once a server answers; anybody may ask it.

    Raises:
        PyMongoError: it does not.
    """
    client: Connection = AsyncMongoClient(host, directConnection=True, timeoutMS=REACH_MS)
    async with client:
        await client.admin.command("ping")


async def until_writable(client: Connection) -> None:
    """Wait, on the server's own topology signal, until the node is primary."""
    hello = await client.admin.command("hello")
    while not hello.get("isWritablePrimary"):
        try:
            hello = await client.admin.command(
                "hello", topologyVersion=hello["topologyVersion"], maxAwaitTimeMS=ELECTION_MS // 2
            )
        except ExecutionTimeout as error:
            raise SystemFaultError("NoPrimary", "the replica set has no primary") from error


class faults:  # noqa: N801 - reads as a statement
    """Turn the driver's errors into faults with a closed reason."""

    def __enter__(self) -> None:
        return

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        if isinstance(error, OperationFailure):
            reason = REASONS.get(error.code or 0, "Progressing")
            words = str(error).partition(", full error: ")[0]
            raise SystemFaultError(reason, words[:MAX_REASON]) from error
        if isinstance(error, PyMongoError):
            raise SystemFaultError("DatabaseUnreachable", str(error)[:300]) from error


def reason(error: PyMongoError) -> str:
    """Return why a server does not answer, without what the driver was set to."""
    words = str(error).partition(" (configured timeouts")[0].partition(", Timeout: ")[0]
    words = words.replace(UNKNOWN_HOST, "the host name is not known")
    words = REFUSED.sub("nothing listens there (connection refused)", words)
    if words.startswith("SSL handshake failed") and words.endswith(": "):
        words += "the connection ends; does the server speak TLS?"
    untrusted = "certificate is not trusted: " if "CERTIFICATE_VERIFY_FAILED" in words else ""
    return f"{untrusted}{words}"[:MAX_REASON]
