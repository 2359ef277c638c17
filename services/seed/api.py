"""The seed's client for the public API, with retries and a limit on concurrent requests."""

import asyncio
import time
import uuid
from collections.abc import Collection
from typing import Any

import httpx
import msgspec

from services.contracts.security import STEP_UP_HEADER
from services.seed.demo_accounts import PASSWORD
from services.seed.journal import Journal

CALL_SECONDS = 30.0
MAX_ATTEMPTS = 4
MAX_CONCURRENT_REQUESTS = 4
# Maximum wait for a change to reach another service. The longest wait is for an event to end.
SYNC_SECONDS = 75.0


class SeedError(Exception):
    """The API is unreachable or returned an unexpected response."""


class Session(msgspec.Struct, frozen=True):
    """A signed-in user's ID and Authorization header."""

    id: str
    headers: dict[str, str]


class Api:
    """Sends requests to the services behind the gateway at the URL `gateway`."""

    def __init__(self, gateway: str, client: httpx.AsyncClient, journal: Journal) -> None:
        self.journal = journal
        self.gateway = gateway.rstrip("/")
        self._client = client
        self._semaphore = asyncio.Semaphore(MAX_CONCURRENT_REQUESTS)

    async def call(
        self, method: str, path: str, *, expected: set[int], **options: Any
    ) -> httpx.Response:
        """Send a request, retrying temporary failures.

        Raises:
            SeedError: no attempt returned one of the `expected` status codes.
        """
        last_error = ""
        for attempt in range(MAX_ATTEMPTS):
            if attempt:
                await asyncio.sleep(0.5 * 2**attempt)
            try:
                async with self._semaphore:
                    response = await self._client.request(
                        method, f"{self.gateway}/api/{path}", timeout=CALL_SECONDS, **options
                    )
            except httpx.HTTPError as error:
                last_error = repr(error)
                continue
            if response.status_code in expected:
                return response
            last_error = f"{response.status_code} {response.text[:200]}"
            if response.status_code not in {429, 502, 503, 504}:
                break
        raise SeedError(f"{method} {path}: {last_error}")

    async def get(self, path: str, user: Session, **query: Any) -> Any:
        """Return the JSON body of a resource."""
        response = await self.call("GET", path, params=query, headers=user.headers, expected={200})
        return response.json()

    async def stepped_up(self, user: Session) -> dict[str, str]:
        """Confirm a demo account's password, and return its headers with a step-up token."""
        body = {"password": PASSWORD}
        response = await self.call(
            "POST", "users/step-up", json=body, headers=user.headers, expected={200}
        )
        return user.headers | {STEP_UP_HEADER: response.json()["stepUpToken"]}

    async def post_when_replicated(
        self, path: str, user: Session, *, retry_on: Collection[int] = (404,), **options: Any
    ) -> httpx.Response:
        """POST, retrying while the service has not yet learned of the new user or event.

        A 409 counts as success, since an earlier run has already created the resource.
        """
        deadline = time.monotonic() + SYNC_SECONDS
        expected = {201, 409, *retry_on}
        # The key prevents a duplicate if a request times out and is repeated.
        headers = {"Idempotency-Key": str(uuid.uuid4()), **user.headers}
        while True:
            response = await self.call("POST", path, headers=headers, expected=expected, **options)
            if response.status_code not in retry_on:
                return response
            if time.monotonic() > deadline:
                raise SeedError(f"POST {path}: {response.text[:200]}")
            await asyncio.sleep(0.5)

    async def submit_simulator_page(self, page_url: str, choice: str) -> bool:
        """Submit a page of the payment simulator. Return False for any other URL."""
        page = httpx.URL(page_url)
        if not page.host.startswith("payments."):
            return False
        host = {"Host": page.netloc.decode()}
        url = f"{self.gateway}{page.path}"
        await self._client.post(url, data={"do": choice}, headers=host, timeout=CALL_SECONDS)
        return True
