"""Tests for the time and memory limits on request bodies."""

import asyncio
from typing import Any

import pytest
from litestar.types import Receive, Scope, Send

from services.contracts.errors import InvalidError, TooSlowError, UnavailableError
from services.kit.http import body_limits
from services.kit.http.body_limits import BodyBudget, LimitedBody
from services.kit.http.middleware import ServiceMiddleware

BODY_HEADERS: list[tuple[bytes, bytes]] = [(b"content-length", b"1000")]


def chunk(size: int, *, more: bool = True) -> dict[str, Any]:
    return {"type": "http.request", "body": b"x" * size, "more_body": more}


DISCONNECT = {"type": "http.disconnect"}


class Client:
    """A fake ASGI client that sends the given messages, then stalls. Records the response."""

    def __init__(self, *messages: Any, headers: Any = BODY_HEADERS, method: str = "POST") -> None:
        self.messages = list(messages)
        self.headers = headers
        self.method = method
        self.received: list[Any] = []

    async def receive(self) -> Any:
        if not self.messages:
            await asyncio.Event().wait()
        return self.messages.pop(0)

    async def send(self, message: Any) -> None:
        self.received.append((message, len(self.messages)))

    def body(self, budget: BodyBudget | None = None) -> LimitedBody:
        return LimitedBody(self.headers, self.receive, budget or BodyBudget())

    async def call(self, app: Any) -> None:
        scope: Any = {"type": "http", "method": self.method, "headers": self.headers}
        middleware = ServiceMiddleware(app, service="test")
        await middleware(scope, self.receive, self.send)


async def read(body: LimitedBody) -> int:
    size = 0
    more = True
    while more:
        message = await body.receive()
        size += len(message["body"])
        more = message["more_body"]
    return size


@pytest.fixture
def short_timeouts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(body_limits, "GRACE_SECONDS", 0.05)
    monkeypatch.setattr(body_limits, "DRAIN_GRACE", 0.05)


async def test_body_within_limits_is_read_completely() -> None:
    assert await read(Client(chunk(3), chunk(4, more=False)).body()) == 7


@pytest.mark.parametrize(
    "headers", [BODY_HEADERS, [(b"transfer-encoding", b"chunked")]], ids=["announced", "chunked"]
)
@pytest.mark.usefixtures("short_timeouts")
async def test_stalled_body_raises_too_slow_error(headers: Any) -> None:
    with pytest.raises(TooSlowError):
        await asyncio.wait_for(read(Client(chunk(3), headers=headers).body()), 5)


async def test_body_deadline_grows_with_received_bytes_up_to_maximum() -> None:
    with Client(chunk(body_limits.MIN_BYTES_PER_SECOND * 2)).body() as body:
        assert body._allowed_seconds() == body_limits.GRACE_SECONDS
        await body.receive()
        assert body._allowed_seconds() == body_limits.GRACE_SECONDS + 2
        body._size = 10**9
        assert body._allowed_seconds() == body_limits.MAX_SECONDS


async def test_stalled_body_without_deadline_blocks(short_timeouts: None) -> None:
    del short_timeouts
    client = Client(chunk(3), headers=[])  # No body is declared, so no deadline applies.
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(read(client.body()), 0.3)


async def test_client_disconnect_during_body_raises_invalid_error() -> None:
    with pytest.raises(InvalidError, match="is incomplete"):
        await read(Client(chunk(3), DISCONNECT).body())


async def test_body_budget_is_shared_between_requests_and_released() -> None:
    budget = BodyBudget(60)
    large = body_limits.FREE_BYTES + 60
    with Client(chunk(large)).body(budget) as first:
        await first.receive()
        with Client(chunk(large)).body(budget) as second, pytest.raises(UnavailableError):
            await second.receive()
        with Client(chunk(200)).body(budget) as sign_in:
            await sign_in.receive()
    with Client(chunk(large)).body(budget) as third:
        await third.receive()


async def rejecting_app(_scope: Scope, _receive: Receive, send: Send) -> None:
    await send({"type": "http.response.start", "status": 413, "headers": []})
    await send({"type": "http.response.body", "body": b"no", "more_body": False})


async def test_remaining_body_is_drained_before_error_response() -> None:
    client = Client(*[chunk(100)] * 5, chunk(1, more=False))
    await client.call(rejecting_app)
    assert [(message["type"], unread) for message, unread in client.received] == [
        ("http.response.start", 0),
        ("http.response.body", 0),
    ]


@pytest.mark.usefixtures("short_timeouts")
async def test_draining_stalled_body_times_out() -> None:
    client = Client(chunk(100))
    await asyncio.wait_for(client.call(rejecting_app), 5)
    assert client.received[0][0]["status"] == 413


async def test_body_with_expect_100_continue_is_not_drained() -> None:
    client = Client(chunk(9), headers=[*BODY_HEADERS, (b"expect", b"100-continue")])
    await client.call(rejecting_app)
    assert client.messages == [chunk(9)]


async def test_unknown_http_methods_create_no_metric_labels() -> None:
    from services.kit.runtime import metrics

    for number in range(20):
        await Client(headers=[], method=f"HACK{number}").call(rejecting_app)
    assert b"HACK" not in metrics.render()[0]
    assert b'method="other"' in metrics.render()[0]
