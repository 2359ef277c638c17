"""Runs a route within its service's time budget for expensive reads (ADR 117)."""

import asyncio
from collections.abc import Awaitable, Callable, Collection
from contextlib import AsyncExitStack
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any, Final

from litestar.handlers import BaseRouteHandler, HTTPRouteHandler
from litestar.types import ASGIApp, Message, Receive, Scope, Send

from services.contracts.errors import TooManyRequestsError
from services.contracts.guest_buyers import is_guest_buyer
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import AnyConnection, dependency
from services.kit.http.client_address import TrustedProxies
from services.kit.runtime.bulkhead import Bulkhead

OPTION: Final = "expensive_read"
# MongoDB skips this many index entries in about the time of an ordinary request.
MAX_CHEAP_OFFSET: Final = 1_000
# A streamed response produces this much during one slot.
CHUNK_BYTES: Final = 32_768
# How often a response that has started waits for its next slot before it is aborted.
MAX_ATTEMPTS: Final = 6
RETRY_SECONDS: Final = 2.0
_STATE_KEY: Final = "expensive_read_slot"


@dataclass(frozen=True, kw_only=True)
class ExpensiveRead:
    """Marks a route whose cost grows with stored data, or that renders a file.

    A request takes a slot after its authentication. It holds no slot while it sends the response,
    so a slow client blocks nobody.

    Args:
        only_with: If set, a request is expensive only with one of these query parameters, or if it
            asks for a deep page.
        only_if: If set, returns whether a request is expensive. It must itself be cheap.
        budget: The key of the route's `Bulkhead` in the application's state.
    """

    only_with: Collection[str] | None = None
    only_if: Callable[[AnyConnection], Awaitable[bool]] | None = None
    budget: str = "expensive_reads"

    def __call__(self, handler: HTTPRouteHandler) -> HTTPRouteHandler:
        """Decorate a route of a service that has a database."""
        handler.opt[OPTION] = self
        handler.guards = [*(handler.guards or ()), self._acquire]
        handler.middleware = [*(handler.middleware or ()), _release_before_sending]
        handler.responses = {
            **documented(HTTPStatus.TOO_MANY_REQUESTS.value),
            **(handler.responses or {}),
        }
        return handler

    async def _acquire(self, connection: AnyConnection, handler: BaseRouteHandler) -> None:
        if self.only_if is not None and not await self.only_if(connection):
            return
        query = connection.query_params
        is_deep = (
            paging.requested_offset(query.get("offset"), query.get("cursor")) > MAX_CHEAP_OFFSET
        )
        filters = tuple(name for name in self.only_with or () if query.get(name))
        if self.only_with is None or filters or is_deep:
            slot: _Slot = connection.state[_STATE_KEY]
            await slot.acquire(
                connection.app.state[self.budget],
                kind=(handler.handler_id, filters, is_deep),
                client=await _client(connection),
            )


# Marks a list whose first pages are cheap, and whose deep pages skip many rows.
DEEP_PAGES: Final = ExpensiveRead(only_with=())


async def _client(connection: AnyConnection) -> str:
    caller = connection.scope.get("auth")
    # A guest buyer has another user ID for each order, and would never count as a heavy client.
    if caller and not is_guest_buyer(caller.user_id or ""):
        return str(caller.user_id)
    proxies: TrustedProxies = await dependency(connection, "trusted_proxies")
    chain = ",".join(connection.headers.getall("x-forwarded-for", []))
    return proxies.client(chain, connection.client.host if connection.client else "")


class _Slot:
    """The slot of one request, which it takes again for each chunk of a streamed response."""

    def __init__(self, send: Send) -> None:
        self._send = send
        self._held = AsyncExitStack()
        self._claim: tuple[Bulkhead, tuple[Any, ...], str] | None = None
        self._start: Message | None = None
        self._body = bytearray()

    async def acquire(self, bulkhead: Bulkhead, *, kind: tuple[Any, ...], client: str) -> None:
        await self._held.enter_async_context(bulkhead.slot(kind, client))
        self._claim = (bulkhead, (*kind, "chunk"), client)

    async def release(self) -> None:
        await self._held.aclose()

    async def send(self, message: Message) -> None:
        if self._claim is not None and message["type"] == "http.response.start":
            self._start = message
            return
        if self._claim is None or message["type"] != "http.response.body":
            await self._send(message)
            return
        self._body += message["body"]
        has_more = message.get("more_body", False)
        if has_more and len(self._body) < CHUNK_BYTES:
            return
        await self.release()
        if self._start is not None:
            await self._send(self._start)
            self._start = None
        await self._send({**message, "body": bytes(self._body)})
        self._body.clear()
        if has_more:
            await self._acquire_again(*self._claim)

    async def _acquire_again(self, bulkhead: Bulkhead, kind: tuple[Any, ...], client: str) -> None:
        """Wait longer than a new request would, because the response can no longer be a 429."""
        for attempts_left in reversed(range(MAX_ATTEMPTS)):
            try:
                await self._held.enter_async_context(bulkhead.slot(kind, client))
            except TooManyRequestsError:
                if not attempts_left:
                    raise
                await asyncio.sleep(RETRY_SECONDS)
            else:
                return


def _release_before_sending(app: ASGIApp) -> ASGIApp:
    async def middleware(scope: Scope, receive: Receive, send: Send) -> None:
        slot = _Slot(send)
        scope["state"][_STATE_KEY] = slot
        try:
            await app(scope, receive, slot.send)
        finally:
            await slot.release()

    return middleware
