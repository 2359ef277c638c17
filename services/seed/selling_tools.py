"""Creates a demo event's promo codes, add-ons, promoters, waiting list, resale and transfer."""

from dataclasses import dataclass
from typing import Any

from services.seed.api import Session
from services.seed.demo_accounts import ACCOUNTS
from services.seed.events import PromoCode, Promoter, SellingTools
from services.seed.sales import Sale, planned_orders


@dataclass(frozen=True)
class SellingToolsSeed:
    """Runs after the event's sale. Repeated requests are rejected with 409, or have no effect."""

    sale: Sale
    tools: SellingTools

    @property
    def _organizer(self) -> Session:
        return self.sale.sessions[self.sale.event.organizer]

    @property
    def _path(self) -> str:
        return f"events/{self.sale.event_id}"

    def _owner_path(self, item: PromoCode | Promoter) -> str:
        return f"organizations/{self._organizer.id}" if item.is_standing else self._path

    async def run(self) -> None:
        """Set everything up. Steps that need paid orders are skipped if the seed cannot pay."""
        types = await self.sale.api.get(f"ticketing/{self._path}/ticket-types", self._organizer)
        type_ids = {ticket_type["type"]: ticket_type["id"] for ticket_type in types}
        if not type_ids:  # The organization cannot create paid ticket types yet.
            return
        first_type_id = type_ids[self.sale.event.tickets[0].name]
        if self.tools.capacity:
            body = {"capacity": self.tools.capacity}
            await self._send("PUT", f"{self._path}/capacity", self._organizer, body)
        for code in self.tools.codes:
            await self._create_code(code, type_ids)
        choices = await self._create_add_ons()
        for promoter in self.tools.promoters:
            await self._add_promoter(promoter, first_type_id, choices)
        for username, quantity in self.tools.waiting.items():
            path = f"ticket-types/{first_type_id}/waiting-list-entry"
            await self._send("PUT", path, self.sale.sessions[username], {"quantity": quantity})
        await self._pass_on_ticket()

    async def _create_code(self, code: PromoCode, type_ids: dict[str, str]) -> None:
        body = {
            "code": code.code,
            "percentOff": code.percent_off,
            "maxUses": code.max_uses,
            "ticketTypeIds": [type_ids[name] for name in code.ticket_types],
        }
        await self._send("POST", f"{self._owner_path(code)}/promo-codes", self._organizer, body)

    async def _create_add_ons(self) -> dict[str, list[object]]:
        """Return the add-ons that each buyer orders, by username."""
        choices: dict[str, list[object]] = {}
        for add_on in self.tools.add_ons:
            body = {
                "name": add_on.name,
                "description": add_on.description,
                "price": add_on.price,
                "vatRate": add_on.vat_rate,
                "capacity": add_on.capacity,
                "maxPerTicket": add_on.max_per_ticket,
            }
            created = await self._send("POST", f"{self._path}/add-ons", self._organizer, body)
            for username in add_on.buyers if created else ():
                choices.setdefault(username, []).append({"addOnId": created["id"], "quantity": 1})
        return choices

    async def _add_promoter(
        self, promoter: Promoter, type_id: str, add_ons: dict[str, list[object]]
    ) -> None:
        body = {
            "name": promoter.name,
            "ref": promoter.ref,
            "commission": {"percent": promoter.commission_percent},
        }
        await self._send("POST", f"{self._owner_path(promoter)}/promoters", self._organizer, body)
        for username in promoter.buyers:
            buyer = self.sale.sessions[username]
            item = {"ticketTypeId": type_id, "attendeeName": ACCOUNTS[username].name}
            purchase = {
                "userId": buyer.id,
                "items": [{**item, "addOns": add_ons.get(username)}],
                "successUrl": f"{self.sale.api.gateway}/",
                "cancelUrl": f"{self.sale.api.gateway}/",
                "code": promoter.code,
                "ref": promoter.ref,
            }
            key = f"demo {type_id} {promoter.ref}"
            if checkout := await self._send("POST", "checkout-sessions", buyer, purchase, key):
                await self.sale.api.submit_simulator_page(checkout["redirectUrl"], "pay")

    async def _pass_on_ticket(self) -> None:
        """List or transfer the last ticket of the event's third order, which has four tickets."""
        if not self.tools.has_resale and not self.tools.transfer_to:
            return
        holder = self.sale.sessions[planned_orders(self.sale.event)[2].buyer]
        path = f"ticketing/users/{holder.id}/orders"
        orders = (await self.sale.api.get(path, holder, eventId=self.sale.event_id))["items"]
        if not orders:
            return
        ticket_path = f"tickets/{orders[-1]['ticketIds'][-1]}"
        if self.tools.has_resale:
            await self._send("PUT", f"{ticket_path}/resale", holder)
        elif transfer := await self._send("POST", f"{ticket_path}/transfer", holder):
            recipient = self.tools.transfer_to
            body = {"token": transfer["token"], "attendeeName": ACCOUNTS[recipient].name}
            await self._send("POST", "transfer-acceptance", self.sale.sessions[recipient], body)

    async def _send(
        self, method: str, path: str, user: Session, body: object = None, key: str = ""
    ) -> Any:
        """Return the JSON response, or None if it is empty or the request conflicts."""
        response = await self.sale.api.call(
            method,
            f"ticketing/{path}",
            json=body,
            headers=user.headers | ({"Idempotency-Key": key} if key else {}),
            expected={200, 201, 204, 409},
        )
        return response.json() if response.is_success and response.content else None
