"""The HTTP client of one service's sandbox. docs/synthetic-journey.md specifies the routes."""

import asyncio
import json
from collections.abc import Callable, Collection
from contextlib import suppress
from http import HTTPStatus
from typing import Any, NamedTuple

import httpx

from eventonight_operator.journey.outcome import StepError, UnsupportedError
from eventonight_operator.runtime import ca_bundles, downloads

MARK = "x-journey"
REQUEST_SECONDS = 15.0
# The first run creates the indexes of all collections.
OPEN_SECONDS = 90.0
CLOSE_SECONDS = 10.0
# Longer than the two minutes after which the sandbox of an interrupted run closes.
BUSY_SECONDS = 125.0
BUSY_POLL_SECONDS = 1.0
# How long a message or a webhook may take to have its effect.
WAIT_SECONDS = 20.0
MAX_POLL_SECONDS = 0.5
# A Service picks a replica for each connection. One of ten is missed 100 times in 0.003% of cases.
MAX_CONNECTIONS = 100
# Shorter than the servers' keep-alive timeouts.
KEEP_ALIVE_SECONDS = 3.0
MAX_DETAIL = 200


class Response(NamedTuple):
    """A response to the request that `label` names, such as ``POST /carts``."""

    label: str
    status: int
    body: bytes

    def __str__(self) -> str:
        # A successful response can contain tokens.
        is_error = self.status >= HTTPStatus.BAD_REQUEST
        text = self.body[:MAX_DETAIL].decode(errors="replace") if is_error else ""
        return f"{self.label} returned {self.status} {text}".strip()


class Sandbox:
    """Sends the requests of one run to one service. Its methods raise `StepError`.

    Args:
        service: The service's name.
        base_url: The URL of a pod or a Service.
        run_id: 32 random hexadecimal digits.
    """

    def __init__(self, service: str, base_url: str, run_id: str) -> None:
        self.service = service
        self._url = f"{base_url.rstrip('/')}/internal/journey/{run_id}"
        self._client = _new_client()
        self._may_be_open = False

    def check(self, condition: object, detail: str) -> None:
        """Fail the step unless the condition is true."""
        if not condition:
            raise StepError(self.service, detail)

    async def open(self, token: str) -> None:
        """Open the sandbox, after waiting for another run to end.

        Raises:
            UnsupportedError: The service's release has no sandbox.
        """
        self._may_be_open = True
        clock = asyncio.get_running_loop().time
        deadline = clock() + BUSY_SECONDS
        while True:
            response, is_marked = await self._send("PUT", "", OPEN_SECONDS, headers=bearer(token))
            if not is_marked and httpx.codes.is_client_error(response.status):
                self._may_be_open = False
                raise UnsupportedError(self.service, "the release has no sandbox")
            if response.status != HTTPStatus.CONFLICT or clock() > deadline:
                break
            await asyncio.sleep(BUSY_POLL_SECONDS)
        self._may_be_open = response.status == HTTPStatus.OK
        self.check(self._may_be_open, str(response))

    async def close(self) -> None:
        """Close the sandbox if possible. It also closes itself after two minutes."""
        try:
            with suppress(StepError, TimeoutError):
                async with asyncio.timeout(CLOSE_SECONDS):
                    if self._may_be_open:
                        await self.request("DELETE", "")
        finally:
            await self._client.aclose()

    async def request(self, method: str, path: str, **options: Any) -> Response:
        """Send a request to the replica that has the sandbox. `options` are those of httpx."""
        for _ in range(MAX_CONNECTIONS):
            response, is_marked = await self._send(method, path, REQUEST_SECONDS, **options)
            if is_marked and response.status != HTTPStatus.MISDIRECTED_REQUEST:
                return response
            await self._client.aclose()
            self._client = _new_client()
        raise StepError(self.service, f"no replica has the sandbox: {response}")

    async def call(
        self, method: str, path: str, *, retry_on: Collection[int] = (), **options: Any
    ) -> Any:
        """Return the JSON body of a successful response, or ``None`` if it has no body.

        Args:
            method: The HTTP method.
            path: The path of the service's route.
            retry_on: The statuses that mean that a message has not arrived yet.
            options: Options of httpx.
        """
        response = await self._poll(
            method, path, lambda response: response.status not in retry_on, options
        )
        self.check(httpx.codes.is_success(response.status), str(response))
        return json.loads(response.body) if response.body else None

    async def wait_for(
        self, path: str, is_ready: Callable[[Any], object], detail: str, **options: Any
    ) -> Any:
        """Poll a route until its JSON body is ready, and return it. `detail` names the failure."""

        def is_final(response: Response) -> bool:
            return response.status == HTTPStatus.OK and bool(is_ready(json.loads(response.body)))

        response = await self._poll("GET", path, is_final, options)
        self.check(response.status == HTTPStatus.OK, f"{detail}: {response}")
        self.check(is_final(response), detail)
        return json.loads(response.body)

    async def _poll(
        self, method: str, path: str, is_final: Callable[[Response], bool], options: Any
    ) -> Response:
        clock = asyncio.get_running_loop().time
        deadline = clock() + WAIT_SECONDS
        delay = 0.05
        while True:
            response = await self.request(method, path, **options)
            if is_final(response) or clock() > deadline:
                return response
            await asyncio.sleep(delay)
            delay = min(2 * delay, MAX_POLL_SECONDS)

    async def _send(
        self, method: str, path: str, seconds: float, **options: Any
    ) -> tuple[Response, bool]:
        label = f"{method} {path or 'of the sandbox'}"
        request = self._client.build_request(method, self._url + path, **options)
        try:
            async with asyncio.timeout(seconds):
                response, body = await downloads.send(self._client, request)
        except (TimeoutError, httpx.HTTPError) as error:
            raise StepError(self.service, f"{label} failed: {type(error).__name__}") from error
        return Response(label, response.status_code, body), MARK in response.headers


def bearer(token: str) -> dict[str, str]:
    """Return the header that carries an access token."""
    return {"Authorization": f"Bearer {token}"}


def _new_client() -> httpx.AsyncClient:
    return httpx.AsyncClient(
        timeout=OPEN_SECONDS,
        verify=ca_bundles.public(),
        trust_env=False,
        limits=httpx.Limits(keepalive_expiry=KEEP_ALIVE_SECONDS),
    )
