"""Builds a valid request for each ticketing route. The owner is both organizer and buyer."""

import hashlib
import hmac
import json
import time
import uuid
from typing import Any

from scene import Asked, Call, Scene, request

TERMS = {"price": 15, "quantity": 100, "buyerLimit": 100}


@request("ticketing POST /internal/events/{event_id}")
async def _new_event(_: Scene, __: Asked) -> Call:
    body = {"creatorId": "x", "status": "DRAFT"}
    return Call(f"/internal/events/{uuid.uuid4()}", {"json": body})


async def _call_as_owner(scene: Scene, method: str, path: str, body: dict[str, Any]) -> Any:
    response = await scene.client.ticketing(method, path, headers=scene.owner.auth, json=body)
    assert response.is_success, response.text
    return response.json()


async def _type(scene: Scene, case: str = "", *, fresh: bool = False) -> tuple[str, str]:
    """Return the IDs of an event and its ticket type. Pass `fresh` if the test modifies them."""
    event_id = await scene.event(case, fresh=fresh)
    key = f"type of {event_id}"
    if key not in scene.kept:
        path = f"/events/{event_id}/ticket-types"
        ticket_type = await _call_as_owner(scene, "POST", path, {**TERMS, "type": "STANDARD"})
        scene.kept[key] = ticket_type["id"]
    return event_id, scene.kept[key]


def _purchase(scene: Scene, type_id: str) -> dict[str, Any]:
    return {
        "userId": scene.owner.id,
        "items": [{"ticketTypeId": type_id, "attendeeName": "Ada"}],
        "successUrl": "http://localhost/event",
        "cancelUrl": "http://localhost/event/purchase",
    }


async def _paid_order(scene: Scene, asked: Asked) -> tuple[str, str]:
    """Return the IDs of an event and a paid order. Authorized callers get a new order each time."""
    key = "" if asked.allowed else "order"
    if key not in scene.kept:
        event_id, type_id = await _type(scene)
        order = await scene.client.buy(scene.owner, type_id)
        scene.kept["order"] = f"{event_id} {order['id']}"
    event_id, _, order_id = scene.kept["order"].partition(" ")
    return event_id, order_id


@request("ticketing POST /checkout-sessions")
async def _buy(scene: Scene, _: Asked) -> Call:
    _event_id, type_id = await _type(scene)
    return Call("/checkout-sessions", {"json": _purchase(scene, type_id)})


@request("ticketing GET /checkout-sessions/{session_id}/cancel")
@request("ticketing HEAD /checkout-sessions/{session_id}/cancel")
async def _cancel(_: Scene, __: Asked) -> Call:
    return Call("/checkout-sessions/cs_x/cancel", {"params": {"redirect_to": "http://localhost/"}})


@request("ticketing POST /webhooks/stripe")
async def _webhook(scene: Scene, _: Asked) -> Call:
    keys = scene.client.servers.setup.paths.secret("payments")
    event = {"id": "evt_1", "object": "event", "type": "payout.paid", "data": {"object": {}}}
    body = json.dumps(event)
    now = int(time.time())
    secret = keys["webhookSecret"].encode()
    signed = hmac.digest(secret, f"{now}.{body}".encode(), hashlib.sha256).hex()
    signature = {"stripe-signature": f"t={now},v1={signed}"}
    return Call("/webhooks/stripe", {"content": body}, headers=signature)


@request("ticketing GET /ticket-types/{type_id}")
@request("ticketing PUT /ticket-types/{type_id}")
@request("ticketing DELETE /ticket-types/{type_id}")
@request("ticketing DELETE /events/{event_id}/ticket-types")
async def _ticket_type_request(scene: Scene, asked: Asked) -> Call:
    is_read = asked.case or not asked.allowed
    event_id, type_id = await _type(scene, asked.case, fresh=not is_read)
    return Call(asked.path.format(event_id=event_id, type_id=type_id), {"json": TERMS})


@request("ticketing POST /events/{event_id}/ticket-types")
async def _sell(scene: Scene, asked: Asked) -> Call:
    event_id = await scene.event(asked.case, fresh=asked.allowed)
    return Call(f"/events/{event_id}/ticket-types", {"json": {**TERMS, "type": "VIP"}})


@request("ticketing POST /events/{event_id}/refund")
async def _refund_all(scene: Scene, _: Asked) -> Call:
    if "cancelled" not in scene.kept:
        event_id, _type_id = await _type(scene, fresh=True)
        await scene.client.events("DELETE", f"/{event_id}", headers=scene.owner.auth)
        await scene.client.sale_ended(event_id, scene.owner)
        scene.kept["cancelled"] = event_id
    return Call(f"/events/{scene.kept['cancelled']}/refund")


@request("ticketing GET /orders/{order_id}")
@request("ticketing GET /orders/{order_id}/pdf")
@request("ticketing POST /orders/{order_id}/cancellation")
@request("ticketing POST /orders/{order_id}/refund")
@request("ticketing POST /orders/{order_id}/refund/retry")
@request("ticketing GET /internal/orders/{order_id}/pdf")
async def _order_request(scene: Scene, asked: Asked) -> Call:
    _, order_id = await _paid_order(scene, asked)
    options: dict[str, Any] = {"json": {}} if asked.path.endswith("refund") else {}
    return Call(asked.path.format(order_id=order_id), options)


@request("ticketing GET /tickets/{ticket_id}")
@request("ticketing GET /tickets/{ticket_id}/pdf")
@request("ticketing GET /tickets/{ticket_id}/pkpass")
@request("ticketing PUT /tickets/{ticket_id}/verify")
@request("ticketing POST /tickets/{ticket_id}/admission")
@request("ticketing DELETE /tickets/{ticket_id}/admission")
async def _ticket_request(scene: Scene, asked: Asked) -> Call:
    _, order_id = await _paid_order(scene, asked)
    path = f"/orders/{order_id}"
    auth = scene.owner.auth
    order = (await scene.client.ticketing("GET", path, headers=auth)).json()
    options: dict[str, Any] = {"json": {}} if asked.path.endswith("admission") else {}
    return Call(asked.path.format(ticket_id=order["ticketIds"][0]), options)


@request("ticketing GET /events/{event_id}/sales")
@request("ticketing GET /events/{event_id}/attendees")
@request("ticketing GET /events/{event_id}/attendees/csv")
@request("ticketing GET /users/{user_id}/events/{event_id}/pdf")
async def _event_request(scene: Scene, asked: Asked) -> Call:
    event_id, _ = await _paid_order(scene, asked)
    return Call(asked.path.format(user_id=scene.owner.id, event_id=event_id))


@request("ticketing PUT /events/{event_id}/buyer-limit")
async def _buyer_limit(scene: Scene, asked: Asked) -> Call:
    event_id = await scene.event(asked.case, fresh=asked.allowed)
    return Call(asked.path.format(event_id=event_id), {"json": {"buyerLimit": 4}})


@request("ticketing POST /tickets/{ticket_id}/return")
async def _return(scene: Scene, asked: Asked) -> Call:
    if "free ticket" not in scene.kept:
        type_id = await scene.client.sell(scene.owner, await scene.event("", fresh=True), price=0)
        order_id = (await scene.client.checkout(scene.owner, type_id)).json()["orderId"]
        order = await scene.client.order(scene.owner, order_id, "COMPLETED")
        scene.kept["free ticket"] = order["ticketIds"][0]
    return Call(asked.path.format(ticket_id=scene.kept["free ticket"]))
