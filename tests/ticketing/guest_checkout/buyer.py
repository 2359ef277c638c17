"""A guest buyer who calls the ticketing API. Codes are read as the notifications service does."""

import uuid
from dataclasses import dataclass, field
from typing import Any

import httpx

from client import Client, eventually, random_ip_header


def bearer(token: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"}


@dataclass(frozen=True)
class Link:
    """The link to one order."""

    client: Client
    order_id: str
    token: str

    async def call(self, method: str, path: str = "", **options: Any) -> httpx.Response:
        """Call a route of the order, or one that starts with `/tickets`, `/receipts` or so on."""
        if path.startswith(("/personal-data", "/address")):
            path = f"/guest-checkout{path}"
        elif not path.startswith(("/tickets/", "/receipts/", "/users/", "/transfers/")):
            path = f"/orders/{self.order_id}{path}"
        return await self.client.ticketing(method, path, headers=bearer(self.token), **options)

    async def own(self, path: str) -> Any:
        """Return a resource below the user ID that the link stands for."""
        response = await self.call("GET", f"/users/guest_{self.order_id}/{path}")
        assert response.status_code == 200, response.text
        return response.json()

    async def tickets(self) -> Any:
        return (await self.own("tickets"))["items"]

    async def order(self) -> Any:
        response = await self.call("GET")
        assert response.status_code == 200, response.text
        return response.json()

    async def wait_for(self, name: str) -> Any:
        """Wait until a field of the order is set, and return the order."""

        async def order_with_field() -> Any:
            order = await self.order()
            return order if order.get(name) else None

        return await eventually(order_with_field, every=0.05)


@dataclass
class Buyer:
    client: Client
    email: str = field(default_factory=lambda: f"a.{uuid.uuid4().hex}@example.com")
    token: str = ""
    ip: dict[str, str] = field(default_factory=random_ip_header)

    async def request_code(self, ip: dict[str, str] | None = None, **fields: Any) -> httpx.Response:
        options = {"json": {"email": self.email, **fields}, "headers": ip or random_ip_header()}
        return await self.client.ticketing("POST", "/guest-checkout/codes", **options)

    async def receive_code(self, **fields: Any) -> dict[str, str]:
        """Request a code, and return the body that exchanges it for a token."""
        response = await self.request_code(**fields)
        assert response.status_code == 202, response.text
        confirmation_id = response.json()["confirmationId"]
        path = f"/internal/guest-confirmations/{confirmation_id}/email"
        email = await self.client.ticketing("GET", path, headers=await self.client.service())
        return {"confirmationId": confirmation_id, "code": email.json()["code"]}

    async def enter(self, body: dict[str, str]) -> httpx.Response:
        return await self.client.ticketing("POST", "/guest-checkout/tokens", json=body)

    async def auth(self) -> dict[str, str]:
        """Confirm the address if necessary, and return the header with the guest token."""
        if not self.token:
            self.token = (await self.enter(await self.receive_code())).json()["guestToken"]
        return bearer(self.token)

    def purchase(self, type_id: str, count: int = 1) -> dict[str, Any]:
        base_url = f"http://{self.client.servers.setup.paths.host}"
        return {
            "items": [{"ticketTypeId": type_id, "attendeeName": "Grace Hopper"}] * count,
            "successUrl": base_url + "/guest/orders/{ORDER_ID}#return={RETURN_TOKEN}",
            "cancelUrl": f"{base_url}/event/purchase",
        }

    async def checkout(
        self, type_id: str, count: int = 1, key: str = "", **fields: Any
    ) -> httpx.Response:
        headers = {**await self.auth(), **({"Idempotency-Key": key} if key else {})}
        options = {"json": self.purchase(type_id, count) | fields, "headers": headers}
        return await self.client.ticketing("POST", "/checkout-sessions", **options)

    async def cart(self, type_id: str, count: int = 1, **fields: Any) -> httpx.Response:
        body = {"ticketTypeIds": [type_id] * count, **fields}
        return await self.client.ticketing("POST", "/carts", json=body, headers=self.ip)

    async def check_out(
        self, cart: httpx.Response, type_id: str, count: int = 1, **fields: Any
    ) -> httpx.Response:
        """Order a cart's tickets without confirming the address."""
        assert cart.status_code == 201, cart.text
        token = cart.json()["cartToken"]
        body = self.purchase(type_id, count) | {"cartToken": token, "email": self.email} | fields
        headers = bearer(token) | self.ip
        return await self.client.ticketing("POST", "/checkout-sessions", json=body, headers=headers)

    async def buy_unconfirmed(self, type_id: str, count: int = 1, *, pays: bool = True) -> Link:
        """Place an order through a cart, and return it with the token of the checkout."""
        response = await self.check_out(await self.cart(type_id, count), type_id, count)
        assert response.status_code == 201, response.text
        link = Link(self.client, response.json()["orderId"], response.json()["orderToken"])
        if pays:
            await self.client.submit_payment(response.json()["redirectUrl"], "pay")
            await link.wait_for("receipts")
        return link

    async def buy(self, type_id: str, count: int = 1, *, pays: bool = False) -> Link:
        """Place an order. With `pays`, pay it and wait for its receipt."""
        response = await self.checkout(type_id, count)
        assert response.status_code == 201, response.text
        link = Link(self.client, response.json()["orderId"], response.json()["orderToken"])
        if pays:
            await self.client.submit_payment(response.json()["redirectUrl"], "pay")
            await link.wait_for("receipts")
        return link
