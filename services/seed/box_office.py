"""Sets the door prices of the running demo event, and plays one closed shift."""

import uuid
from typing import Any

from services.seed.api import Api, Session

# The float and the cash that is missing at the count, as multiples of the first door price.
FLOAT = 10
SHORTAGE = 0.25
# The running event is moved up to three hours into the past, and the first price must still apply.
FIRST_PRICE_MINUTES = 240
SALES = ((2, "cash"), (1, "card"), (3, "cash"), (1, "free"), (2, "card"), (1, "cash"))


async def set_up(api: Api, event_id: str, organizer: Session) -> None:
    """Do nothing if the event already has a door price, or has no ticket type."""
    path = f"ticketing/events/{event_id}"
    types = (await api.get(f"{path}/box-office/prices", organizer))["items"]
    if not types or any(item["prices"] for item in types):
        return
    type_id = types[0]["ticketTypeId"]
    price = max(round((await api.get(f"ticketing/ticket-types/{type_id}", organizer))["price"]), 4)
    prices = [{"amount": price, "untilMinutes": FIRST_PRICE_MINUTES}, {"amount": price * 3 // 2}]
    await api.call(
        "PUT",
        f"{path}/box-office/prices/{type_id}",
        json={"prices": prices},
        headers=organizer.headers,
        expected={200},
    )
    gate_id = (await api.get(f"{path}/door/rules", organizer))["gates"][0]["id"]
    device = {"name": "Box office", "kind": "scanner", "gateId": gate_id, "canSell": True}
    added = await _post(api, f"{path}/door/devices", await api.stepped_up(organizer), device)
    code = added["pairingUrl"].partition("#")[2]
    paired = await _post(api, "ticketing/door/pairing", {}, {"code": code})
    void_id = await _work_shift(api, {"Authorization": f"Bearer {paired['token']}"})
    decision = {"isApproved": True}
    await _post(api, f"{path}/box-office/voids/{void_id}/decision", organizer.headers, decision)
    # The phone does not exist, so the live view would list it as silent.
    device_path = f"{path}/door/devices/{added['device']['id']}"
    await api.call("DELETE", device_path, headers=organizer.headers, expected={204})


async def _work_shift(api: Api, headers: dict[str, str]) -> str:
    """Open a shift, sell, request the void of the last sale, and count. Return the void's ID."""
    path = "ticketing/door/box-office"
    state = await _post(api, f"{path}/sync", headers, {"unsentEntries": 0})
    offer = state["offers"][0]
    price = offer["prices"][0]["amount"]
    clock = {"deviceTime": state["serverTime"]}
    shift_id = str(uuid.uuid4())
    entries: list[dict[str, Any]] = []

    def add(kind: str, **fields: object) -> str:
        entry_id = str(uuid.uuid4())
        # The entries are dated a millisecond apart, so that they are listed in this order.
        device_time = state["serverTime"] + len(entries)
        entry = {"id": entry_id, "shiftId": shift_id, "kind": kind, "deviceTime": device_time}
        entries.append({**entry, "clockOffset": 0, **fields})
        return entry_id

    add("open", cashier="Marta", amount=FLOAT * price)
    for quantity, tender in SALES:
        unit_price = 0 if tender == "free" else price
        line = {"typeId": offer["typeId"], "quantity": quantity, "unitPrice": unit_price}
        add("sale", tender=tender, lines=[line], isOnline=True)
    void_id = add("void", targetId=entries[-1]["id"], reason="The guest was on the list")
    add("movement", amount=-price, reason="Ice from the kiosk")
    cash_tickets = sum(quantity for quantity, tender in SALES[:-1] if tender == "cash")
    add("close", amount=round((FLOAT + cash_tickets - 1 - SHORTAGE) * price))
    await _post(api, f"{path}/entry-batches", headers, {"entries": entries, **clock})
    return void_id


async def _post(api: Api, path: str, headers: dict[str, str], body: object) -> Any:
    response = await api.call("POST", path, json=body, headers=headers, expected={200, 201, 204})
    return response.json() if response.content else None
