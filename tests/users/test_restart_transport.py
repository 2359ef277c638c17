"""Requests to Keycloak wait for a restart, but not for a long outage."""

import httpx
import pytest

from services.users.gateways.restart_transport import PAUSES, TOKEN_PATH, RestartTransport

pytestmark = pytest.mark.unit

REFUSED = httpx.ConnectError("refused")
CLOSED = httpx.RemoteProtocolError("closed")


class Restart:
    """A server that fails in one way until a time, and a client whose pauses advance the clock."""

    def __init__(self, failure: Exception | int, until: float) -> None:
        self.now = 0.0
        self.until = until
        self._failure = failure
        server = httpx.AsyncClient(transport=httpx.MockTransport(self._respond))
        transport = RestartTransport(server, self._sleep, lambda: self.now)
        self._client = httpx.AsyncClient(transport=transport, base_url="http://keycloak")

    def _respond(self, _: httpx.Request) -> httpx.Response:
        if self.now >= self.until:
            return httpx.Response(200)
        if isinstance(self._failure, Exception):
            raise self._failure
        return httpx.Response(self._failure)

    async def _sleep(self, seconds: float) -> None:
        self.now += seconds

    async def succeeds(self, method: str, path: str) -> bool:
        try:
            return (await self._client.request(method, path)).is_success
        except httpx.TransportError:
            return False


@pytest.mark.parametrize(
    ("method", "path", "failure", "is_repeated"),
    [
        ("POST", TOKEN_PATH, 500, True),
        ("POST", TOKEN_PATH, CLOSED, True),
        ("POST", TOKEN_PATH, 401, False),
        ("GET", "/users", 503, True),
        ("POST", "/users", REFUSED, True),
        ("POST", "/users", CLOSED, False),
        ("PUT", "/users/1/send-verify-email", 500, False),
    ],
)
async def test_request_is_repeated_only_if_that_is_safe(
    method: str, path: str, failure: Exception | int, *, is_repeated: bool
) -> None:
    assert await Restart(failure, until=10).succeeds(method, path) == is_repeated


@pytest.mark.parametrize("failure", [REFUSED, 500])
async def test_long_outage_fails_immediately_until_keycloak_is_back(
    failure: Exception | int,
) -> None:
    restart = Restart(failure, until=100)
    for _ in range(2):
        assert not await restart.succeeds("GET", "/users")
        assert restart.now == sum(PAUSES)
    restart.now = 100
    assert await restart.succeeds("GET", "/users")
    restart.until = 110
    assert await restart.succeeds("GET", "/users")
