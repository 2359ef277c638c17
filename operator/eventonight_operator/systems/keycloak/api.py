"""Keycloak admin API client that writes only as leader and gives readable error messages."""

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
from eventonight_operator.runtime import connection_errors

T = TypeVar("T")
NAME: Final = "keycloak"
TIMEOUT_SECONDS: Final = 20
MAX_MESSAGE_LENGTH: Final = 300
REQUEST_ERRORS: Final = (KeycloakAuthenticationError, KeycloakOperationError)
TOKEN: Final = "/protocol/openid-connect/token"  # noqa: S105 - a path
LOGIN: Final = f"/realms/master{TOKEN}"


class MissingError(SystemFaultError):
    """The Keycloak object does not exist (HTTP 404)."""


class ExistsError(SystemFaultError):
    """The Keycloak object already exists (HTTP 409)."""


class Connection(KeycloakOpenIDConnection):
    """Keycloak admin connection that writes only while this operator pod is the leader.

    Failed requests raise `SystemFaultError`.
    """

    def __init__(self, url: str, **settings: Any) -> None:
        super().__init__(url, **settings)
        self.async_s.event_hooks["request"].append(_fence)

    async def a_raw_get(self, *args: Any, **query: Any) -> httpx.Response:
        """Send a GET request and check that the response is JSON."""
        response = await self._checked(partial(super().a_raw_get, *args, **query))
        if "json" not in response.headers.get("Content-Type", ""):
            raise self._unexpected_response(response.request.url.path, "a non-JSON body")
        return response

    async def a_raw_post(self, *args: Any, **query: Any) -> httpx.Response:
        """Send a POST request and raise on an error response."""
        return await self._checked(partial(super().a_raw_post, *args, **query))

    async def a_raw_put(self, *args: Any, **query: Any) -> httpx.Response:
        """Send a PUT request and raise on an error response."""
        return await self._checked(partial(super().a_raw_put, *args, **query))

    async def a_raw_delete(self, *args: Any, **query: Any) -> httpx.Response:
        """Send a DELETE request, treating 404 as success."""
        try:
            return await self._checked(partial(super().a_raw_delete, *args, **query))
        except MissingError:
            return httpx.Response(httpx.codes.NO_CONTENT)

    async def a_refresh_token(self) -> None:
        """Refresh the admin token, and log in again only if that fails.

        Every login leaves another user session open in Keycloak.
        """
        try:
            await super().a_refresh_token()
        except REQUEST_ERRORS:
            await self.a_get_token()

    async def a_get_token(self) -> None:
        """Log in to Keycloak as the administrator."""
        try:
            await super().a_get_token()
        except REQUEST_ERRORS as error:
            status = error.response_code or 0
            content = error.response_body or b""
            if status < httpx.codes.INTERNAL_SERVER_ERROR and "error" in _fields(content):
                message = f"{self._address} rejected the administrator: {error_message(content)}"
                raise SystemFaultError("KeycloakUnauthorized", message) from error
            raise self._fault("POST", LOGIN, status, content) from error
        except TypeError as error:
            raise self._unexpected_response(LOGIN, "a non-JSON body") from error

    async def _checked(self, send: Callable[[], Awaitable[httpx.Response]]) -> httpx.Response:
        """Send a request and return the successful response.

        Raises:
            SystemFaultError: Keycloak is unreachable or returned an error.
        """
        with self.translate_errors():
            response = await send()
            if response.status_code == httpx.codes.FORBIDDEN:
                # A token issued before the realm was created has no permissions in that realm.
                await self.a_refresh_token()
                response = await send()
        if not response.is_success:
            request = response.request
            raise self._fault(
                request.method, request.url.path, response.status_code, response.content
            )
        return response

    @contextmanager
    def translate_errors(self) -> Iterator[None]:
        """Convert connection errors to a `SystemFaultError` with reason KeycloakUnreachable."""
        try:
            yield
        except KeycloakConnectionError as error:
            cause = error.__cause__
            if isinstance(cause, LeadershipLostError):
                raise cause from None
            if not isinstance(cause, httpx.HTTPError):
                raise
            message = connection_errors.describe(self._address, cause)
            raise SystemFaultError("KeycloakUnreachable", message) from error

    @property
    def _address(self) -> str:
        return (self.base_url or "").removesuffix("/")

    def _unexpected_response(self, path: str, description: str) -> SystemFaultError:
        message = f"{self._address} responded to {path} with {description}: is this a Keycloak URL?"
        return SystemFaultError("KeycloakUnreachable", message)

    def _fault(self, method: str, path: str, status: int, content: bytes) -> SystemFaultError:
        """Map a Keycloak error response to an exception with the matching condition reason."""
        request = f"{method} {path}"
        detail = error_message(content)
        message = f"{self._address}: {request}: {status} {detail}"
        if status in {401, 403}:
            detail = f"{self._address} rejected the administrator for {request}: {detail}"
            return SystemFaultError("KeycloakUnauthorized", detail)
        if status >= httpx.codes.INTERNAL_SERVER_ERROR:
            return SystemFaultError("KeycloakUnreachable", message)
        if status == httpx.codes.BAD_REQUEST:
            detail = f"{self._address} rejected {request}: {detail}"
            return SystemFaultError("InvalidReference", detail)
        if status == httpx.codes.CONFLICT:
            return ExistsError("Progressing", message)
        if status == httpx.codes.NOT_FOUND and path != LOGIN:
            return MissingError("Progressing", message)
        return self._unexpected_response(path, f"status {status}")


class Admin(KeycloakAdmin):
    """Admin API of one realm, with raw requests for endpoints that python-keycloak lacks."""

    connection: Connection

    def for_realm(self, realm: str) -> "Admin":
        """Return an admin client for another realm. The name must already be URL-encoded."""
        connection = copy.copy(self.connection)
        connection.realm_name = realm
        return Admin(connection=connection)

    async def read(self, path: str, **query: Any) -> Any:
        """GET a path relative to the realm and return the parsed JSON."""
        return (await self.connection.a_raw_get(self._path(path), **query)).json()

    async def call(self, method: str, path: str, body: object = None) -> None:
        """Send a write request to a path relative to the realm."""
        send = getattr(self.connection, f"a_raw_{method.lower()}")
        await send(self._path(path), msgspec.json.encode(body).decode())

    async def client(self, client_id: str) -> dict[str, Any] | None:
        """Return the Keycloak client with this client ID, or ``None``."""
        clients = await self.read("clients", clientId=client_id)
        return clients[0] if clients else None

    async def token_of(self, client_id: str, secret: str) -> str:
        """Request an access token with the client credentials grant.

        Raises:
            KeycloakOperationError, KeycloakAuthenticationError: Keycloak rejected the request.
            SystemFaultError: Keycloak is unreachable.
        """
        client = copy.copy(self.connection.keycloak_openid)
        client.realm_name = str(self.connection.realm_name)
        client.client_id = client_id
        client.client_secret_key = secret
        with self.connection.translate_errors():
            tokens = await client.a_token(grant_type="client_credentials")
        return str(tokens["access_token"])

    def _path(self, path: str) -> str:
        return f"admin/realms/{self.connection.realm_name}/{path}".rstrip("/")


async def _fence(request: httpx.Request) -> None:
    """Check leadership just before a write is sent, as the Lease may expire during login."""
    if request.method != "GET" and not request.url.path.endswith(TOKEN):
        FENCE.check(NAME)


async def none_if_missing(call: Awaitable[T]) -> T | None:
    """Await a Keycloak request and return ``None`` if the object does not exist."""
    try:
        return await call
    except MissingError:
        return None


def error_message(content: bytes) -> str:
    """Extract the error message from a Keycloak response body."""
    body = _fields(content)
    candidates = [body.get(key) for key in ("errorMessage", "error_description", "error")]
    return next(
        (str(candidate) for candidate in candidates if candidate), content.decode(errors="replace")
    )[:MAX_MESSAGE_LENGTH]


def _fields(content: bytes) -> dict[str, Any]:
    try:
        return msgspec.json.decode(content, type=dict[str, Any])
    except msgspec.DecodeError:
        return {}
