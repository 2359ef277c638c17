"""Guest buyers who send the same requests as the web app."""

import asyncio
import json
import random
import time
import uuid
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from benchmarks.measuring import http_client
from benchmarks.measuring.http_client import UnexpectedResultError
from benchmarks.onsale.relay import Relay

ATTEMPTS = 30
RETRY_SECONDS = 2.0
# The `Retry-After` of a checkout that is overloaded.
OVERLOAD_SECONDS = 10.0
QUEUE_POLL_SECONDS = 2.0
SOLD_OUT = ("sold-out", "in-carts")


class Response(NamedTuple):
    """A status and a JSON body."""

    status: int
    body: dict[str, Any]

    @property
    def error_code(self) -> str:
        """The code of a problem details response, or an empty string."""
        return str(self.body.get("code", ""))

    def expect(self, status: int) -> dict[str, Any]:
        """Return the body, or raise `UnexpectedResultError` if the status is another one."""
        if self.status != status:
            raise UnexpectedResultError(f"{self.status} instead of {status}: {self.body}")
        return self.body


@dataclass
class Shop:
    """The sale of one ticket type, and what the guests experienced.

    Args:
        ports: The ticketing replicas. Each request goes to a random one.
        relay: The relay that receives the guests' email.
        event_id: The event.
        type_id: The ticket type.
        ordered_at: The time of each completed purchase (``time.perf_counter``) by email address.
        statuses: The number of responses by status. 0 counts broken connections.
    """

    ports: Sequence[int]
    relay: Relay
    event_id: str
    type_id: str
    ordered_at: dict[str, float] = field(default_factory=dict)
    statuses: Counter[int] = field(default_factory=Counter)

    def email_delays(self) -> list[float]:
        """Return the seconds from each purchase to its first ticket email, if that has arrived."""
        return [
            arrivals[0] - ordered_at
            for address, ordered_at in self.ordered_at.items()
            if (arrivals := self.relay.ticket_emails[address])
        ]

    async def has_emailed_all(self) -> bool:
        """Return whether every buyer has a ticket email."""
        return len(self.email_delays()) == len(self.ordered_at)


class Guest:
    """A visitor with their own email address and IP address."""

    def __init__(self, shop: Shop) -> None:
        self._shop = shop
        identifier = uuid.uuid4()
        self._address = f"guest-{identifier.hex}@example.com"
        self._ip_address = "10." + ".".join(map(str, identifier.bytes[:3]))
        self._guest_token = ""

    async def order_free_ticket(self) -> None:
        """Confirm the email address with a code, and order a ticket."""
        await self._confirm_address()
        (await self._check_out(self._guest_token)).expect(HTTPStatus.CREATED)
        self._shop.ordered_at[self._address] = time.perf_counter()

    async def buy_ticket(self, provider_port: int) -> bool:
        """Reserve a ticket and pay for it. Return False if none is available."""
        response = await self._reserve()
        if response.error_code in SOLD_OUT:
            return False
        checkout = response.expect(HTTPStatus.CREATED)
        queue_token = urlsplit(checkout["redirectUrl"]).fragment
        while checkout.get("queuePosition"):
            await asyncio.sleep(QUEUE_POLL_SECONDS)
            entry = await self._send("GET", "/checkout-sessions/queue-entry", token=queue_token)
            checkout = entry.expect(HTTPStatus.OK)
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        payment = http_client.request("POST", f"/pay/{checkout['sessionId']}", headers, b"do=pay")
        await http_client.once(provider_port, payment, HTTPStatus.SEE_OTHER)
        self._shop.ordered_at[self._address] = time.perf_counter()
        return True

    async def _reserve(self) -> Response:
        """Order with a cart, or with a confirmation code if the sale requires one."""
        cart = await self._send("POST", "/carts", {"ticketTypeIds": [self._shop.type_id]})
        if cart.error_code == "confirmation-required":
            await self._confirm_address()
            return await self._check_out(self._guest_token)
        if cart.status != HTTPStatus.CREATED:
            return cart
        token = cart.body["cartToken"]
        return await self._check_out(token, cartToken=token, email=self._address)

    async def _confirm_address(self) -> None:
        if self._guest_token:
            return
        body = {"email": self._address, "eventId": self._shop.event_id}
        sent = await self._send("POST", "/guest-checkout/codes", body)
        confirmation_id = sent.expect(HTTPStatus.ACCEPTED)["confirmationId"]
        # A request that was repeated after a broken connection causes two different codes.
        for _ in range(2):
            code = await self._shop.relay.next_code(self._address)
            attempt = {"confirmationId": confirmation_id, "code": code}
            confirmed = await self._send("POST", "/guest-checkout/tokens", attempt)
            if confirmed.error_code != "wrong-code":
                break
        self._guest_token = confirmed.expect(HTTPStatus.OK)["guestToken"]

    async def _check_out(self, token: str, **fields: str) -> Response:
        body = {
            "items": [{"ticketTypeId": self._shop.type_id, "attendeeName": "Ada Lovelace"}],
            "successUrl": "http://localhost/x",
            "cancelUrl": "http://localhost/y",
            **fields,
        }
        return await self._send("POST", "/checkout-sessions", body, token=token)

    async def _send(
        self, method: str, path: str, body: object = None, *, token: str = ""
    ) -> Response:
        """Send a request, and repeat it after a broken connection, a 429 or a server error."""
        headers = {
            "Content-Type": "application/json",
            "X-Forwarded-For": self._ip_address,
            "Prefer": "respond-async",
        }
        if token:
            headers["Authorization"] = f"Bearer {token}"
        if path == "/checkout-sessions":
            headers["Idempotency-Key"] = uuid.uuid4().hex
        content = b"" if body is None else json.dumps(body).encode()
        request = http_client.request(method, path, headers, content)
        for _ in range(ATTEMPTS):
            status, response = await self._exchange(request)
            self._shop.statuses[status] += 1
            if 0 < status < HTTPStatus.TOO_MANY_REQUESTS:
                return Response(status, json.loads(response))
            is_overloaded = status == HTTPStatus.TOO_MANY_REQUESTS
            await asyncio.sleep(OVERLOAD_SECONDS if is_overloaded else RETRY_SECONDS)
        raise UnexpectedResultError(f"{path} failed {ATTEMPTS} times: {status} {response!r}")

    async def _exchange(self, request: bytes) -> tuple[int, bytes]:
        port = random.choice(self._shop.ports)  # noqa: S311 - not a secret
        try:
            async with http_client.connections(port, 1) as (connection,):
                return await connection.exchange(request)
        except (OSError, asyncio.IncompleteReadError):
            return 0, b""
