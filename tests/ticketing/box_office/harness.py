"""Drives an event's box office over HTTP: as its organizer, and as paired devices."""

import time
import uuid
from dataclasses import dataclass, field
from typing import Any

import httpx

from client import Client, Person

MINUTE = 60_000
FLOAT = 10_000
PRICE = 1_500


def now() -> int:
    return int(time.time() * 1000)


def new_id() -> str:
    return str(uuid.uuid4())


@dataclass
class Till:
    """A paired device with one shift. Amounts are in cents."""

    client: Client
    id: str
    headers: dict[str, str]
    type_id: str
    shift_id: str = field(default_factory=new_id)
    opening: dict[str, Any] = field(default_factory=dict)

    async def post(self, path: str, **body: Any) -> httpx.Response:
        path = path if path.startswith("/") else f"/door/box-office/{path}"
        return await self.client.ticketing("POST", path, json=body, headers=self.headers)

    def entry(self, kind: str, **fields: Any) -> dict[str, Any]:
        clock = {"deviceTime": now(), "clockOffset": 0}
        return {"id": new_id(), "shiftId": self.shift_id, "kind": kind, **clock, **fields}

    def sale(self, quantity: int, price: int = PRICE, **fields: Any) -> dict[str, Any]:
        line = {"typeId": self.type_id, "quantity": quantity, "unitPrice": price}
        return self.entry("sale", **{"tender": "cash", "lines": [line], **fields})

    async def pay(self, entry: dict[str, Any]) -> str:
        """Send a payment online, and return "accepted" or the error code."""
        response = await self.post("entries", **entry)
        return "accepted" if response.is_success else str(response.json()["code"])

    async def sell(self, quantity: int, price: int = PRICE, **fields: Any) -> dict[str, Any]:
        entry = self.sale(quantity, price, **fields)
        assert await self.pay(entry) == "accepted"
        return entry

    async def upload(self, *entries: Any) -> list[str]:
        """Upload entries, and return each entry's conflict or else its status."""
        body = {"entries": entries, "deviceTime": now(), "shiftId": self.shift_id}
        response = await self.post("entry-batches", **body)
        assert response.status_code == 200, response.text
        return [item.get("conflict", item["status"]) for item in response.json()["results"]]

    async def sync(self) -> Any:
        response = await self.post("sync", shiftId=self.shift_id, unsentEntries=0)
        assert response.status_code == 200, response.text
        return response.json()

    async def allotment(self) -> int:
        return int((await self.sync())["offers"][0]["allotment"])

    async def void(self, payment: dict[str, Any]) -> str:
        entry = self.entry("void", targetId=payment["id"], reason="Wrong tender")
        assert await self.upload(entry) == ["stored"]
        return str(entry["id"])

    async def decide(self, void_id: str, *, is_approved: bool = True) -> httpx.Response:
        body = {"voidId": void_id, "isApproved": is_approved, "decidedBy": "Lea"}
        return await self.post("void-decisions", **body)

    async def close(self, counted: int) -> Any:
        """Count the drawer, and return the result."""
        assert await self.upload(self.entry("close", amount=counted)) == ["stored"]
        return (await self.sync())["shift"]["result"]


@dataclass
class BoxOffice:
    """An event whose door is open. A path without a leading slash is relative to the event."""

    client: Client
    club: Person
    event_id: str
    type_id: str

    async def send(self, method: str, path: str, **body: Any) -> httpx.Response:
        path = path if path.startswith("/") else f"/events/{self.event_id}/{path}"
        return await self.client.ticketing(method, path, json=body or None, headers=self.club.auth)

    async def call(self, method: str, path: str, **body: Any) -> Any:
        response = await self.send(method, path, **body)
        assert response.is_success, response.text
        return response.json() if response.content else None

    async def set_prices(self, *prices: dict[str, Any], quota: int = 5) -> Any:
        path = f"box-office/prices/{self.type_id}"
        return await self.call("PUT", path, prices=prices, offlineQuota=quota)

    async def device(self, kind: str = "scanner", *, can_sell: bool = False) -> Till:
        device = {"name": "Phone", "kind": kind, "gateId": "main", "canSell": can_sell}
        return await self.pair(await self.call("POST", "door/devices", **device))

    async def pair(self, added: dict[str, Any]) -> Till:
        paired = await self.call("POST", "/door/pairing", code=added["pairingUrl"].split("#")[1])
        headers = {"Authorization": f"Bearer {paired['token']}"}
        return Till(self.client, added["device"]["id"], headers, self.type_id)

    async def till(self, kind: str = "scanner") -> Till:
        """Pair a selling device, and open its shift."""
        till = await self.device(kind, can_sell=True)
        till.opening = till.entry("open", cashier="Ada", amount=FLOAT)
        assert await till.upload(till.opening) == ["stored"]
        return till

    async def shifts(self) -> Any:
        return (await self.call("GET", "box-office/shifts"))["items"]

    async def entries(self, till: Till) -> Any:
        return (await self.call("GET", f"box-office/shifts/{till.shift_id}/entries"))["items"]

    async def inside(self) -> int:
        return int((await self.call("GET", "door/live"))["inside"])
