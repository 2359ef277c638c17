"""A webhook receiver on the loopback interface, and an organization's endpoint that leads to it."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any

import httpx
from aiohttp import web
from standardwebhooks import Webhook

from client import Client, Person, eventually
from services.ticketing.webhooks.http.schemas import ORDER_TYPES

Respond = Callable[[Any], Awaitable[int]]


def always(status: int) -> Respond:
    async def respond(_: Any) -> int:
        return status

    return respond


@dataclass
class Hook:
    """An endpoint and its receiver, which verifies each request with the library.

    Attributes:
        respond: returns the status for a webhook event.
        requests: the body and the headers of every request.
        accepted: the webhook events that got a 2xx response.
    """

    client: Client
    club: Person
    respond: Respond = field(default_factory=lambda: always(204))
    requests: list[tuple[bytes, dict[str, str]]] = field(default_factory=list)
    accepted: list[Any] = field(default_factory=list)
    id: str = ""
    url: str = ""
    secret: str = ""

    async def handle(self, request: web.BaseRequest) -> web.Response:
        body = await request.read()
        self.requests.append((body, dict(request.headers)))
        event = Webhook(self.secret).verify(body, dict(request.headers))
        status = await self.respond(event)
        if httpx.codes.is_success(status):
            self.accepted.append(event)
        return web.Response(status=status)

    async def send(self, method: str, path: str = "", **body: Any) -> httpx.Response:
        url = f"/organizations/{self.club.id}/webhooks/{self.id}/{path}".rstrip("/")
        return await self.client.ticketing(method, url, json=body or None, headers=self.club.auth)

    async def save(self, **fields: Any) -> None:
        body = {"url": self.url, "types": ORDER_TYPES, **fields}
        (await self.send("PUT", **body)).raise_for_status()

    async def status(self) -> str:
        path = f"/organizations/{self.club.id}/webhooks"
        listed = await self.client.ticketing("GET", path, headers=self.club.auth)
        return next(str(item["status"]) for item in listed.json()["items"] if item["id"] == self.id)

    async def events(self, count: int) -> list[Any]:
        """Wait until at least `count` webhook events were accepted, and return them."""

        async def has_enough() -> bool:
            return len(self.accepted) >= count

        await eventually(has_enough, every=0.01)
        return self.accepted

    async def logged(self, count: int, attempts: int = 1) -> list[Any]:
        """Wait until `count` deliveries have had a number of attempts, and return them."""

        async def attempted() -> Any:
            items = (await self.send("GET", "deliveries")).json()["items"]
            items = [item for item in items if len(item["attempts"]) >= attempts]
            return items if len(items) >= count else None

        return list(await eventually(attempted, every=0.02))


@asynccontextmanager
async def endpoint(
    client: Client, club: Person, *, headers: dict[str, str] | None = None, **fields: Any
) -> AsyncIterator[Hook]:
    """Create an endpoint with a running receiver, and delete it after the block."""
    hook = Hook(client, club)
    handler = web.Server(hook.handle, access_log=None, handler_cancellation=True)
    server = await asyncio.get_running_loop().create_server(handler, "127.0.0.1", 0)
    hook.url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/hook"
    body = {"url": hook.url, "types": ORDER_TYPES, **fields}
    try:
        response = await client.ticketing(
            "POST", f"/organizations/{club.id}/webhooks", json=body, headers=headers or club.auth
        )
        assert response.status_code == 201, response.text
        hook.id = response.json()["id"]
        hook.secret = response.json()["secret"]
        yield hook
    finally:
        await hook.send("DELETE")
        server.close()
        await handler.shutdown(0.01)
