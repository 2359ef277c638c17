"""Keycloak's admin API: the fence before each write, and each failure in words."""

import copy
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any, Final, TypeVar

import httpx
import msgspec
from keycloak import KeycloakAdmin, KeycloakOpenIDConnection
from keycloak.exceptions import (
    KeycloakAuthenticationError,
    KeycloakConnectionError,
    KeycloakOperationError,
)

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE, LeadershipLostError
from eventonight_operator.runtime import unreachable

T = TypeVar("T")
NAME: Final = "keycloak"
TIMEOUT_SECONDS: Final = 20
MAX_WORDS: Final = 300
REFUSALS: Final = (KeycloakAuthenticationError, KeycloakOperationError)
TOKEN: Final = "/protocol/openid-connect/token"  # noqa: S105 - a path
LOGIN: Final = f"/realms/master{TOKEN}"


class MissingError(SystemFaultError):
    """There is no such object."""


class ExistsError(SystemFaultError):
    """There is such an object already."""


class Connection(KeycloakOpenIDConnection):
    """An administrator's connection, whose failures are faults of the system."""

    def __init__(self, url: str, **settings: Any) -> None:
        super().__init__(url, **settings)
        self.async_s.event_hooks["request"].append(_fence)

    async def a_raw_get(self, *args: Any, **query: Any) -> httpx.Response:
        """Read."""
        response = await self._checked(partial(super().a_raw_get, *args, **query))
        if "json" not in response.headers.get("Content-Type", ""):
            raise self._stranger(response.request.url.path, "no JSON")
        return response

    async def a_raw_post(self, *args: Any, **query: Any) -> httpx.Response:
        """Make something."""
        return await self._checked(partial(super().a_raw_post, *args, **query))

    async def a_raw_put(self, *args: Any, **query: Any) -> httpx.Response:
        """Change something."""
        return await self._checked(partial(super().a_raw_put, *args, **query))

    async def a_raw_delete(self, *args: Any, **query: Any) -> httpx.Response:
        """Delete something; what is gone already is deleted."""
        try:
            return await self._checked(partial(super().a_raw_delete, *args, **query))
        except MissingError:
            return httpx.Response(httpx.codes.NO_CONTENT)

    async def a_refresh_token(self) -> None:
        """Get a new token, by a new login only where that has to be: each leaves a row there."""
        try:
            await super().a_refresh_token()
        except REFUSALS:
            await self.a_get_token()

    async def a_get_token(self) -> None:
        """Log in."""
        try:
            await super().a_get_token()
        except REFUSALS as error:
            status = error.response_code or 0
            content = error.response_body or b""
            if status < httpx.codes.INTERNAL_SERVER_ERROR and "error" in _fields(content):
                words = f"{self._address} refuses the administrator: {words_of(content)}"
                raise SystemFaultError("KeycloakUnauthorized", words) from error
            raise self._fault("POST", LOGIN, status, content) from error
        except TypeError as error:
            raise self._stranger(LOGIN, "no JSON") from error

    async def _checked(self, send: Callable[[], Awaitable[httpx.Response]]) -> httpx.Response:
        """Return a response that is none of an error.

        Raises:
            SystemFaultError: it is one, or there is none.
        """
        with self.reaching():
            response = await send()
            if response.status_code == httpx.codes.FORBIDDEN:
                # A token from before a realm was made has no say in it.
                await self.a_refresh_token()
                response = await send()
        if not response.is_success:
            request = response.request
            raise self._fault(
                request.method, request.url.path, response.status_code, response.content
            )
        return response

    @contextmanager
    def reaching(self) -> Iterator[None]:
        """Tell why Keycloak does not answer, if it does not."""
        try:
            yield
        except KeycloakConnectionError as error:
            cause = error.__cause__
            if isinstance(cause, LeadershipLostError):
                raise cause from None
            if not isinstance(cause, httpx.HTTPError):
                raise
            words = unreachable.in_words(self._address, cause)
            raise SystemFaultError("KeycloakUnreachable", words) from error

    @property
    def _address(self) -> str:
        return (self.base_url or "").removesuffix("/")

    def _stranger(self, path: str, what: str) -> SystemFaultError:
        words = f"{self._address} responds to {path} with {what}: is Keycloak there?"
        return SystemFaultError("KeycloakUnreachable", words)

    def _fault(self, method: str, path: str, status: int, content: bytes) -> SystemFaultError:
        """Return an error; what Keycloak will always refuse is an invalid reference."""
        request = f"{method} {path}"
        words = words_of(content)
        message = f"{self._address}: {request}: {status} {words}"
        if status in {401, 403}:
            words = f"{self._address} refuses the administrator {request}: {words}"
            return SystemFaultError("KeycloakUnauthorized", words)
        if status >= httpx.codes.INTERNAL_SERVER_ERROR:
            return SystemFaultError("KeycloakUnreachable", message)
        if status == httpx.codes.BAD_REQUEST:
            words = f"{self._address} refuses {request}: {words}"
            return SystemFaultError("InvalidReference", words)
        if status == httpx.codes.CONFLICT:
            return ExistsError("Progressing", message)
        if status == httpx.codes.NOT_FOUND and path != LOGIN:
            return MissingError("Progressing", message)
        return self._stranger(path, f"status {status}")


class Admin(KeycloakAdmin):
    """The admin API of one realm; by path what the package has no method for."""

    connection: Connection

    def of_realm(self, realm: str) -> "Admin":
        """Return the admin API of another realm, its name quoted for a path."""
        connection = copy.copy(self.connection)
        connection.realm_name = realm
        return Admin(connection=connection)

    async def read(self, path: str, **query: Any) -> Any:
        """Return what is at a path in the realm, most often a list."""
        return (await self.connection.a_raw_get(self._path(path), **query)).json()

    async def call(self, method: str, path: str, body: object = None) -> None:
        """Change what is at a path in the realm."""
        send = getattr(self.connection, f"a_raw_{method.lower()}")
        await send(self._path(path), msgspec.json.encode(body).decode())

    async def client(self, client_id: str) -> dict[str, Any] | None:
        """Return a client."""
        found = await self.read("clients", clientId=client_id)
        return found[0] if found else None

    async def token_of(self, client_id: str, secret: str) -> str:
        """Return a client's own token.

        Raises:
            KeycloakOperationError, KeycloakAuthenticationError: it gets none.
        """
        client = copy.copy(self.connection.keycloak_openid)
        client.realm_name = str(self.connection.realm_name)
        client.client_id = client_id
        client.client_secret_key = secret
        with self.connection.reaching():
            answer = await client.a_token(grant_type="client_credentials")
        return str(answer["access_token"])

    def _path(self, path: str) -> str:
        return f"admin/realms/{self.connection.realm_name}/{path}".rstrip("/")


async def _fence(request: httpx.Request) -> None:
    """Fence a write as it leaves: the login before it may outlast the lease."""
    if request.method != "GET" and not request.url.path.endswith(TOKEN):
        FENCE.check(NAME)


async def if_any(call: Awaitable[T]) -> T | None:
    """Return an object, ``None`` where there is none."""
    try:
        return await call
    except MissingError:
        return None


def words_of(content: bytes) -> str:
    """Return why Keycloak refuses, which it says in one of three fields."""
    said = _fields(content)
    words = [said.get(key) for key in ("errorMessage", "error_description", "error")]
    return next((str(one) for one in words if one), content.decode(errors="replace"))[:MAX_WORDS]


def _fields(content: bytes) -> dict[str, Any]:
    try:
        return msgspec.json.decode(content, type=dict[str, Any])
    except msgspec.DecodeError:
        return {}
