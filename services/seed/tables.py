"""Creates the table zones of a demo event, and books some of their tables."""

from typing import Any

import msgspec

from services.seed.demo_accounts import ACCOUNTS
from services.seed.events import TableZone
from services.seed.sales import Sale


async def set_up(sale: Sale) -> None:
    """Create the missing zones, if the organization can charge deposits. No table is assigned."""
    if sale.can_charge:
        for zone in sale.event.table_zones:
            await _create(sale, zone)


async def _create(sale: Sale, zone: TableZone) -> None:
    seller = ACCOUNTS[sale.event.organizer].seller
    organizer = sale.sessions[sale.event.organizer]
    path = f"ticketing/events/{sale.event_id}"
    body = {
        "name": zone.name,
        "description": zone.description,
        "tables": [
            {"name": name, "minParty": smallest, "maxParty": largest}
            for name, (smallest, largest) in zone.tables.items()
        ],
        "rates": msgspec.to_builtins(zone.rates),
        "holdMinutes": zone.hold_minutes,
        "vatRate": seller.vat_rate if seller else 0,
    }
    response = await sale.api.call(
        "POST", f"{path}/table-zones", json=body, headers=organizer.headers, expected={201, 409}
    )
    if not response.is_success:
        return
    for username, size in zone.parties.items():
        await _book(sale, response.json(), username, size)


async def _book(sale: Sale, zone: Any, username: str, size: int) -> None:
    buyer = sale.sessions[username]
    item = {
        "ticketTypeId": zone["id"],
        "attendeeName": ACCOUNTS[username].name,
        "tableRateId": zone["rates"][0]["id"],
    }
    url = f"{sale.api.gateway}/"
    response = await sale.api.call(
        "POST",
        "ticketing/checkout-sessions",
        json={"userId": buyer.id, "items": [item] * size, "successUrl": url, "cancelUrl": url},
        headers=buyer.headers | {"Idempotency-Key": f"demo {zone['id']}"},
        expected={201},
    )
    await sale.api.submit_simulator_page(response.json()["redirectUrl"], "pay")
