"""Opens MongoDB connections and translates PyMongo errors."""

import re
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext
from typing import Any

from pymongo import AsyncMongoClient
from pymongo.errors import ExecutionTimeout, OperationFailure, PyMongoError

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.secretstore import SecretStore, read_ca_bundle
from eventonight_operator.runtime import ca_bundles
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
# Condition reasons by MongoDB error code. Any other error is reported as Progressing.
REASONS: Mapping[int, Reason] = {
    AUTHENTICATION_FAILED: "DatabaseUnauthorized",
    UNAUTHORIZED: "DatabaseUnauthorized",
    2: "InvalidReference",  # BadValue
    9: "InvalidReference",  # FailedToParse
    31: "InvalidReference",  # RoleNotFound
    73: "InvalidReference",  # InvalidNamespace
    133: "DatabaseUnreachable",  # FailedToSatisfyReadPreference: a shard has no primary.
    13297: "InvalidReference",  # DatabaseDifferCase
}

Connection = AsyncMongoClient[dict[str, Any]]


class Login(dict[str, Any]):
    """MongoDB credentials as PyMongo client options."""

    @classmethod
    def from_password(cls, username: str, password: str, source: str = "admin") -> "Login":
        """Return the PyMongo options to authenticate with a username and password."""
        return cls(username=username, password=password, authSource=source)

    @classmethod
    def from_keyfile(cls, key: str) -> "Login":
        """Return the PyMongo options to authenticate as ``__system`` with the keyfile.

        While the key is being replaced, the file is a YAML list with the old key first. Members
        that have not restarted yet accept only that key.
        """
        # A key is base64, so a hyphen can only mark a list item.
        first = key.strip().lstrip("-").partition("-")[0]
        return cls.from_password("__system", "".join(first.split()), "local")


class Connector:
    """Opens connections to the members of one replica set, using TLS if configured."""

    def __init__(self, spec: ReplicaSet, secrets: SecretStore) -> None:
        self._spec = spec
        self._secrets = secrets

    def direct(
        self, host: str, login: Login | None = None
    ) -> AbstractAsyncContextManager[Connection]:
        """Connect directly to one replica set member, regardless of its state."""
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
        """Connect to the current primary of the replica set, or to the mongos routers."""
        srv_host = self._spec.srv_host
        set_name = self._spec.required_set_name
        return self._open(
            [f"mongodb+srv://{srv_host}"] if srv_host else hosts,
            **({"replicaSet": set_name} if set_name else {}),
            serverSelectionTimeoutMS=ELECTION_MS,
            timeoutMS=ELECTION_MS,
            **(login or Login()),
        )

    async def hello(self, host: str) -> dict[str, Any] | PyMongoError:
        """Return a server's ``hello`` response, or the error if the command failed."""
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
        """Return whether MongoDB's localhost exception applies, meaning no user exists yet."""
        async with self.direct(host) as client:
            try:
                # The localhost exception allows replSetGetStatus but not usersInfo.
                await client.admin.command("replSetGetStatus")
            except OperationFailure as error:
                return error.code != UNAUTHORIZED
            return True

    @asynccontextmanager
    async def _open(self, hosts: Sequence[str], **options: Any) -> AsyncIterator[Connection]:
        pem = await read_ca_bundle(self._secrets, self._spec.ca_secret_ref)
        # PyMongo reads the CA file again after it has resolved an SRV record.
        with ca_bundles.as_file(pem) if pem else nullcontext() as file:
            client: Connection = AsyncMongoClient(
                list(hosts), tls=self._spec.tls, tlsCAFile=file, **options
            )
            async with client:
                yield client


async def ping(host: str) -> None:
    """Ping a MongoDB server without authentication.

    Raises:
        PyMongoError: The server is unreachable.
    """
    client: Connection = AsyncMongoClient(host, directConnection=True, timeoutMS=REACH_MS)
    async with client:
        await client.admin.command("ping")


async def until_writable(client: Connection) -> None:
    """Wait until the connected member is primary, using awaitable ``hello`` commands."""
    hello = await client.admin.command("hello")
    while not hello.get("isWritablePrimary"):
        try:
            hello = await client.admin.command(
                "hello", topologyVersion=hello["topologyVersion"], maxAwaitTimeMS=ELECTION_MS // 2
            )
        except ExecutionTimeout as error:
            raise SystemFaultError("NoPrimary", "the replica set has no primary") from error


class translate_errors:  # noqa: N801 - Named like a context manager function.
    """Context manager that converts PyMongo errors to `SystemFaultError`."""

    def __enter__(self) -> None:
        return

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        if isinstance(error, OperationFailure):
            reason = REASONS.get(error.code or 0, "Progressing")
            message = str(error).partition(", full error: ")[0]
            raise SystemFaultError(reason, message[:MAX_REASON]) from error
        if isinstance(error, PyMongoError):
            raise SystemFaultError("DatabaseUnreachable", str(error)[:300]) from error


def reason(error: PyMongoError) -> str:
    """Return a short description of a connection error, without PyMongo's timeout settings."""
    message = str(error).partition(" (configured timeouts")[0].partition(", Timeout: ")[0]
    message = message.replace(UNKNOWN_HOST, "the host name cannot be resolved")
    message = REFUSED.sub("connection refused", message)
    if message.startswith("SSL handshake failed") and message.endswith(": "):
        message += "connection closed; is TLS enabled on the server?"
    untrusted = "certificate is not trusted: " if "CERTIFICATE_VERIFY_FAILED" in message else ""
    return f"{untrusted}{message}"[:MAX_REASON]
