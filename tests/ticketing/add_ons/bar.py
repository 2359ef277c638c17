"""An event with a drink as an add-on, and the phones that redeem it."""

import uuid
from dataclasses import dataclass
from typing import Any, Self

import httpx

from client import Person
from in_process.backend import Backend
from ticketing.door.harness import Phone, now
from ticketing.live_sale import LiveSale

DRINK: dict[str, Any] = {
    "name": "Drink",
    "price": 6,
    "vatRate": 22,
    "capacity": 5,
    "maxPerTicket": 2,
}


@dataclass
class Bar:
    """Tickets cost 15 USD, and the event starts in three hours."""

    sale: LiveSale
    drink_id: str
    buyer: Person

    @classmethod
    async def open(cls, backend: Backend, *, hours: int = 3, **terms: Any) -> Self:
        sale = await LiveSale.open(backend, hours=hours, **terms)
        drink = await sale.call("POST", "add-ons", **DRINK)
        return cls(sale, drink["id"], await backend.register())

    def items(self, *units: int) -> list[dict[str, Any]]:
        """Return one ticket for each number of drinks."""
        ticket = {"ticketTypeId": self.sale.type_id, "attendeeName": "Ada"}
        return [
            {**ticket, "addOns": [{"addOnId": self.drink_id, "quantity": count}] if count else []}
            for count in units
        ]

    async def checkout(self, *units: int, buyer: Person | None = None) -> httpx.Response:
        sale = self.sale
        return await sale.backend.checkout(buyer or self.buyer, "", items=self.items(*units))

    async def buy(self, *units: int, **fields: Any) -> tuple[Any, str]:
        """Return a paid order and its payment page."""
        return await self.sale.buy(self.buyer, items=self.items(*units), **fields)

    async def ticket(self, ticket_id: str, holder: Person | None = None) -> Any:
        return await self.sale.call("GET", f"/tickets/{ticket_id}", holder or self.buyer)

    async def held_ticket(self, units: int) -> Any:
        """Buy one ticket, and return it with its code."""
        order, _ = await self.buy(units)
        return await self.ticket(order["ticketIds"][0])

    async def figures(self) -> tuple[int, int, int, float]:
        """Return the available, sold and redeemed drinks, and their revenue."""
        row = (await self.sale.call("GET", "add-on-sales"))["items"][0]
        return row["available"], row["sold"], row["redeemed"], row["revenue"]["amount"]

    async def conflicts(self) -> list[str]:
        return [item["kind"] for item in (await self.sale.call("GET", "add-on-sales"))["conflicts"]]

    async def phone(self, kind: str = "scanner") -> Phone:
        added = await self.sale.call("POST", "door/devices", name="Bar", kind=kind, gateId="main")
        code = added["pairingUrl"].partition("#")[2]
        paired = await self.sale.call("POST", "/door/pairing", code=code)
        return Phone(self.sale.backend, paired["token"], paired["config"], {})

    def redemption(self, code: str | None, **fields: Any) -> dict[str, Any]:
        clock = {"deviceTime": now(), "clockOffset": 0}
        return {"id": str(uuid.uuid4()), "addOnId": self.drink_id, "code": code, **clock, **fields}

    async def redeem(self, phone: Phone, code: str | None, **fields: Any) -> str:
        response = await phone.post("redemptions", **self.redemption(code, **fields))
        assert response.status_code == 200, response.text
        return str(response.json()["verdict"])


async def upload(phone: Phone, *redemptions: Any) -> list[str]:
    response = await phone.post("redemption-batches", redemptions=redemptions, deviceTime=now())
    assert response.status_code == 200, response.text
    return [result["status"] for result in response.json()["results"]]
