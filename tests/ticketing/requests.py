"""Builds a valid request for each ticketing route. The owner is both organizer and buyer."""

import hashlib
import hmac
import json
import time
import uuid
from datetime import timedelta
from typing import Any
from urllib.parse import urlsplit

from client import eventually, local_date, seller_details
from scene import Call, RouteCase, Scene, json_request, request
from services.kit.runtime.clock import instant_text, utc_now
from teams.steps import verify_email
from ticketing.audience.club import address, import_text
from ticketing.box_office.harness import BoxOffice, Till
from ticketing.guest_checkout.buyer import Buyer, bearer

TERMS = {"price": 15, "quantity": 100, "buyerLimit": 100}


@request("ticketing POST /internal/events/{event_id}")
async def _new_event(_: Scene, __: RouteCase) -> Call:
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
    if key not in scene.cached_ids:
        path = f"/events/{event_id}/ticket-types"
        ticket_type = await _call_as_owner(scene, "POST", path, {**TERMS, "type": "STANDARD"})
        scene.cached_ids[key] = ticket_type["id"]
    return event_id, scene.cached_ids[key]


async def _guest_type(scene: Scene) -> tuple[str, str]:
    """Like `_type`, for guest buyers. Their many unpaid orders would sell out the shared type."""
    if "guest type" not in scene.cached_ids:
        event_id = await scene.event("", fresh=True)
        type_id = await scene.client.sell(scene.owner, event_id, quantity=1_000)
        scene.cached_ids["guest type"] = f"{event_id} {type_id}"
    event_id, _, type_id = scene.cached_ids["guest type"].partition(" ")
    return event_id, type_id


def _purchase(scene: Scene, type_id: str) -> dict[str, Any]:
    return {
        "userId": scene.owner.id,
        "items": [{"ticketTypeId": type_id, "attendeeName": "Ada"}],
        "successUrl": "http://localhost/event",
        "cancelUrl": "http://localhost/event/purchase",
    }


async def _paid_order(scene: Scene, route_case: RouteCase) -> tuple[str, str]:
    """Return the IDs of an event and a paid order. Authorized callers get a new order each time."""
    key = "" if route_case.allowed else "order"
    if key not in scene.cached_ids:
        event_id, type_id = await _type(scene)
        order = await scene.client.buy(scene.owner, type_id)
        scene.cached_ids["order"] = f"{event_id} {order['id']}"
    event_id, _, order_id = scene.cached_ids["order"].partition(" ")
    return event_id, order_id


@request("ticketing POST /checkout-sessions")
async def _buy(scene: Scene, route_case: RouteCase) -> Call:
    _event_id, type_id = await _type(scene)
    if route_case.case == "with guest token":
        _event_id, type_id = await _guest_type(scene)
        buyer = Buyer(scene.client)
        return Call(route_case.path, {"json": buyer.purchase(type_id)}, headers=await buyer.auth())
    return Call("/checkout-sessions", {"json": _purchase(scene, type_id)})


@request("ticketing GET /checkout-sessions/{session_id}/cancel")
@request("ticketing HEAD /checkout-sessions/{session_id}/cancel")
async def _cancel(_: Scene, __: RouteCase) -> Call:
    return Call("/checkout-sessions/cs_x/cancel", {"params": {"redirect_to": "http://localhost/"}})


@request("ticketing GET /checkout-sessions/queue-entry")
async def _queue_entry(_: Scene, __: RouteCase) -> Call:
    """Build a request with the caller's own token, which opens no queue entry."""
    return Call("/checkout-sessions/queue-entry")


@request("ticketing POST /webhooks/stripe")
async def _webhook(scene: Scene, _: RouteCase) -> Call:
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
async def _ticket_type_request(scene: Scene, route_case: RouteCase) -> Call:
    is_read = route_case.case or not route_case.allowed
    event_id, type_id = await _type(scene, route_case.case, fresh=not is_read)
    return Call(route_case.path.format(event_id=event_id, type_id=type_id), {"json": TERMS})


@request("ticketing POST /events/{event_id}/ticket-types")
async def _sell(scene: Scene, route_case: RouteCase) -> Call:
    event_id = await scene.event(route_case.case, fresh=route_case.allowed)
    return Call(f"/events/{event_id}/ticket-types", {"json": {**TERMS, "type": "VIP"}})


@request("ticketing POST /events/{event_id}/refund")
async def _refund_all(scene: Scene, _: RouteCase) -> Call:
    if "cancelled" not in scene.cached_ids:
        event_id, _type_id = await _type(scene, fresh=True)
        await scene.client.events("DELETE", f"/{event_id}", headers=scene.owner.auth)
        await scene.client.wait_for_cancellation(event_id, scene.owner)
        scene.cached_ids["cancelled"] = event_id
    return Call(f"/events/{scene.cached_ids['cancelled']}/refund")


@request("ticketing GET /orders/{order_id}")
@request("ticketing GET /orders/{order_id}/pdf")
@request("ticketing POST /orders/{order_id}/cancellation")
@request("ticketing POST /orders/{order_id}/refund/retry")
@request("ticketing POST /orders/{order_id}/resend")
@request("ticketing GET /internal/orders/{order_id}/pdf")
@request("ticketing GET /internal/orders/{order_id}/recipient")
@request("ticketing GET /internal/lost-orders/{order_id}/buyer")
@request("ticketing GET /admin/orders/{order_id}")
@request("ticketing GET /admin/orders/{order_id}/timeline")
async def _order_request(scene: Scene, route_case: RouteCase) -> Call:
    _, order_id = await _paid_order(scene, route_case)
    return Call(route_case.path.format(order_id=order_id))


@request("ticketing POST /orders/{order_id}/refund")
async def _refund(scene: Scene, route_case: RouteCase) -> Call:
    _, order_id = await _paid_order(scene, route_case)
    path = route_case.path.format(order_id=order_id)
    if route_case.case == "amount":
        return Call(path, {"json": {"amount": 1}}, headers={"Idempotency-Key": "goodwill"})
    return Call(path, {"json": {}})


@request("ticketing GET /tickets/{ticket_id}")
@request("ticketing GET /tickets/{ticket_id}/gate")
@request("ticketing GET /tickets/{ticket_id}/pdf")
@request("ticketing GET /tickets/{ticket_id}/pkpass")
@request("ticketing POST /tickets/{ticket_id}/google-pass")
@request("ticketing PUT /tickets/{ticket_id}/verify")
@request("ticketing POST /tickets/{ticket_id}/admission")
@request("ticketing DELETE /tickets/{ticket_id}/admission")
async def _ticket_request(scene: Scene, route_case: RouteCase) -> Call:
    options: dict[str, Any] = {"json": {}} if route_case.path.endswith("admission") else {}
    return Call(route_case.path.format(ticket_id=await _ticket_id(scene, route_case)), options)


@request("ticketing POST /tickets/{ticket_id}/reissue")
async def _reissue(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(ticket_id=await _ticket_id(scene, route_case))
    return Call(path, {"json": {"generation": 0}})


async def _offered_ticket(scene: Scene, *, fresh: bool) -> dict[str, str]:
    """Return the owner's open transfer of a free ticket. Pass `fresh` if the test closes it."""
    if fresh or "transfer" not in scene.cached_ids:
        type_id = await scene.client.sell(scene.owner, await scene.event("", fresh=True), price=0)
        order_id = (await scene.client.checkout(scene.owner, type_id)).json()["orderId"]
        order = await scene.client.order(scene.owner, order_id, "COMPLETED")
        path = f"/tickets/{order['ticketIds'][0]}/transfer"
        transfer: dict[str, str] = await _call_as_owner(scene, "POST", path, {})
        if fresh:
            return transfer
        scene.cached_ids["transfer"] = json.dumps(transfer)
    return dict(json.loads(scene.cached_ids["transfer"]))


@request("ticketing POST /tickets/{ticket_id}/transfer")
@request("ticketing DELETE /transfers/{transfer_id}")
@request("ticketing GET /internal/users/{user_id}/tickets/{ticket_id}/pdf")
async def _transfer_request(scene: Scene, route_case: RouteCase) -> Call:
    is_withdrawn = route_case.allowed and route_case.path.startswith("/transfers/")
    transfer = await _offered_ticket(scene, fresh=is_withdrawn)
    path = route_case.path.format(
        user_id=scene.owner.id, ticket_id=transfer["ticketId"], transfer_id=transfer["id"]
    )
    return Call(path)


@request("ticketing GET /internal/orders/{order_id}/email")
@request("ticketing GET /internal/users/{user_id}/tickets/{ticket_id}/email")
async def _ticket_email(scene: Scene, route_case: RouteCase) -> Call:
    # The response has the seller's address for replies, so the owner must be a seller.
    (await scene.client.set_seller(scene.owner)).raise_for_status()
    build = _order_request if "{order_id}" in route_case.path else _transfer_request
    return await build(scene, route_case)


@request("ticketing POST /transfer-preview")
async def _preview_transfer(scene: Scene, route_case: RouteCase) -> Call:
    transfer = await _offered_ticket(scene, fresh=False)
    return Call(route_case.path, {"json": {"token": transfer["token"]}})


@request("ticketing POST /transfer-acceptance")
async def _accept_transfer(scene: Scene, route_case: RouteCase) -> Call:
    transfer = await _offered_ticket(scene, fresh=route_case.allowed)
    return Call(route_case.path, {"json": {"token": transfer["token"], "attendeeName": "Bea"}})


@request("ticketing POST /admission")
async def _scan(scene: Scene, _: RouteCase) -> Call:
    return Call("/admission", {"json": {"code": await _code(scene)}})


async def _code(scene: Scene) -> str:
    # The shared order may be refunded or checked in, and then has no code.
    if "code" not in scene.cached_ids:
        _event_id, type_id = await _type(scene)
        order = await scene.client.buy(scene.owner, type_id)
        path = f"/tickets/{order['ticketIds'][0]}"
        response = await scene.client.ticketing("GET", path, headers=scene.owner.auth)
        scene.cached_ids["code"] = response.json()["code"]
    return scene.cached_ids["code"]


DEVICE = {"name": "Phone", "kind": "scanner", "gateId": "main"}


@request("ticketing PUT /events/{event_id}/door/rules")
@request("ticketing POST /events/{event_id}/door/devices")
async def _door_request(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    rules = {"gates": [{"id": "main", "name": "Main entrance"}]}
    body = rules if route_case.path.endswith("rules") else DEVICE
    return Call(route_case.path.format(event_id=event_id), {"json": body})


async def _new_device(scene: Scene, *, fresh: bool = False) -> tuple[str, str, str]:
    """Return an event's ID, and the ID and pairing code of a new device of that event."""
    event_id = await scene.event("", fresh=fresh)
    added = await _call_as_owner(scene, "POST", f"/events/{event_id}/door/devices", DEVICE)
    return event_id, added["device"]["id"], added["pairingUrl"].partition("#")[2]


@request("ticketing DELETE /events/{event_id}/door/devices/{device_id}")
async def _revoke_device(scene: Scene, route_case: RouteCase) -> Call:
    if "device" not in scene.cached_ids:
        _event_id, scene.cached_ids["device"], _pairing_code = await _new_device(scene)
    event_id = await scene.event("")
    return Call(route_case.path.format(event_id=event_id, device_id=scene.cached_ids["device"]))


@request("ticketing GET /organizations/{organization_id}/leftovers")
async def _leftovers(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(organization_id=scene.owner.id))


@request("ticketing POST /organizations/{organization_id}/leftovers/decisions")
async def _decide_leftover(scene: Scene, route_case: RouteCase) -> Call:
    body = {"name": "Ada", "ref": uuid.uuid4().hex[:8]}
    added = await _call_as_owner(scene, "POST", f"/events/{await scene.event('')}/promoters", body)
    item = {"kind": "promoter-link", "id": added["id"], "addedBy": scene.owner.id, "count": 1}
    path = route_case.path.format(organization_id=scene.owner.id)
    return Call(path, {"json": {**item, "action": "revoke"}})


@request("ticketing POST /door/pairing")
async def _pair(scene: Scene, route_case: RouteCase) -> Call:
    # The number of devices per event is limited.
    _event_id, _device_id, pairing_code = await _new_device(scene, fresh=True)
    return Call(route_case.path, {"json": {"code": pairing_code}})


@request("ticketing POST /door/sync")
@request("ticketing POST /door/scans")
@request("ticketing POST /door/scan-batches")
@request("ticketing POST /door/order-lookup")
@request("ticketing POST /door/redemptions")
@request("ticketing POST /door/redemption-batches")
async def _device_request(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request whose device token replaces the caller's token."""
    if "device token" not in scene.cached_ids:
        _event_id, _device_id, pairing_code = await _new_device(scene)
        paired = await _call_as_owner(scene, "POST", "/door/pairing", {"code": pairing_code})
        scene.cached_ids["device token"] = paired["token"]
    clock = {"deviceTime": int(time.time() * 1000)}
    code = {"code": await _code(scene)}
    scan = {"id": str(uuid.uuid4()), "sequence": 1, "action": "out", "clockOffset": 0}
    redemption = {"id": scan["id"], "addOnId": "addon_1", "clockOffset": 0, **clock, **code}
    bodies: dict[str, dict[str, Any]] = {
        "/door/sync": clock,
        "/door/scans": {**scan, **clock, **code},
        "/door/scan-batches": {
            "scans": [{**scan, **clock, **code, "verdict": "accepted"}],
            **clock,
        },
        "/door/order-lookup": code,
        "/door/redemptions": redemption,
        "/door/redemption-batches": {"redemptions": [redemption], **clock},
    }
    headers = {"Authorization": f"Bearer {scene.cached_ids['device token']}"}
    return Call(route_case.path, {"json": bodies[route_case.path]}, headers=headers)


async def _till(scene: Scene) -> tuple[BoxOffice, Till]:
    """Return the box office of an event whose door is open, and a new shift on a new device."""
    if "box office" not in scene.cached_ids:
        event_id = await scene.client.create_event(scene.owner, date=local_date(hours=3))
        type_id = await scene.client.sell(scene.owner, event_id, quantity=10_000)
        scene.cached_ids["box office"] = f"{event_id} {type_id}"
    office = BoxOffice(scene.client, scene.owner, *scene.cached_ids["box office"].split())
    await office.set_prices({"amount": 15})
    return office, await office.till()


@request("ticketing GET /events/{event_id}/box-office/prices")
@request("ticketing GET /events/{event_id}/box-office/shifts")
@request("ticketing GET /events/{event_id}/box-office/voids")
@request("ticketing PUT /events/{event_id}/box-office/prices/{type_id}")
async def _door_prices(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id = await _type(scene)
    body = {"prices": [{"amount": 10, "untilMinutes": 60}], "offlineQuota": 5}
    options = {"json": body} if route_case.path.endswith("{type_id}") else {}
    return Call(route_case.path.format(event_id=event_id, type_id=type_id), options)


@request("ticketing GET /events/{event_id}/box-office/shifts/{shift_id}/entries")
@request("ticketing POST /events/{event_id}/box-office/shifts/{shift_id}/count")
@request("ticketing POST /events/{event_id}/box-office/voids/{void_id}/decision")
async def _shift_request(scene: Scene, route_case: RouteCase) -> Call:
    office, till = await _till(scene)
    void_id = await till.void(await till.sell(1))
    action = route_case.path.rpartition("/")[2]
    if action == "entries":
        await till.close(0)
    bodies = {"count": {"counted": 0}, "decision": {"isApproved": True}}
    path = route_case.path.format(event_id=office.event_id, shift_id=till.shift_id, void_id=void_id)
    return Call(path, {"json": bodies[action]} if action in bodies else {})


@request("ticketing POST /door/box-office/sync")
@request("ticketing POST /door/box-office/entries")
@request("ticketing POST /door/box-office/entry-batches")
@request("ticketing POST /door/box-office/void-decisions")
async def _till_request(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request whose device token replaces the caller's token."""
    office, till = await _till(scene)
    bodies: dict[str, dict[str, Any]] = {
        "sync": {"shiftId": till.shift_id, "unsentEntries": 1},
        "entries": till.sale(1),
        "entry-batches": {"entries": [till.sale(1)], "deviceTime": int(time.time() * 1000)},
    }
    body = bodies.get(route_case.path.rpartition("/")[2])
    if body is None:
        body = {"voidId": await till.void(await till.sell(1)), "isApproved": True}
        body["decidedBy"] = "Lea"
        till = await office.device("lead")
    return Call(route_case.path, {"json": body}, headers=till.headers)


async def _ticket_id(scene: Scene, route_case: RouteCase) -> str:
    _, order_id = await _paid_order(scene, route_case)
    response = await scene.client.ticketing("GET", f"/orders/{order_id}", headers=scene.owner.auth)
    return str(response.json()["ticketIds"][0])


@request("ticketing GET /events/{event_id}/sales")
@request("ticketing GET /events/{event_id}/night-report")
@request("ticketing GET /events/{event_id}/night-report/pdf")
@request("ticketing GET /events/{event_id}/night-report/csv")
@request("ticketing GET /events/{event_id}/attendees")
@request("ticketing GET /events/{event_id}/attendees/csv")
@request("ticketing GET /events/{event_id}/messages")
@request("ticketing GET /organizations/{user_id}/events")
@request("ticketing GET /organizations/{user_id}/orders")
@request("ticketing GET /organizations/{user_id}/orders/csv")
@request("ticketing GET /users/{user_id}/events/{event_id}")
@request("ticketing GET /users/{user_id}/events/{event_id}/pdf")
async def _event_request(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _paid_order(scene, route_case)
    return Call(route_case.path.format(user_id=scene.owner.id, event_id=event_id))


@request("ticketing PUT /events/{event_id}/buyer-limit")
async def _buyer_limit(scene: Scene, route_case: RouteCase) -> Call:
    event_id = await scene.event(route_case.case, fresh=route_case.allowed)
    return Call(route_case.path.format(event_id=event_id), {"json": {"buyerLimit": 4}})


@request("ticketing PUT /events/{event_id}/capacity")
@request("ticketing PUT /events/{event_id}/transfer-policy")
@request("ticketing PUT /events/{event_id}/resale-policy")
@request("ticketing GET /events/{event_id}/guest-reservations")
@request("ticketing PUT /events/{event_id}/guest-reservations/{type_id}")
async def _sale_setting(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id = await _type(scene, fresh=route_case.allowed)
    bodies = {
        "capacity": {"capacity": 50},
        "transfer-policy": {"allowsTransfers": False},
        "resale-policy": {"allowsResale": False},
        "{type_id}": {"size": 5},
    }
    body = bodies.get(route_case.path.rpartition("/")[2])
    return Call(route_case.path.format(event_id=event_id, type_id=type_id), {"json": body})


def _promoter() -> dict[str, str]:
    return {"name": "Ada", "ref": uuid.uuid4().hex}


@request("ticketing GET /events/{event_id}/add-ons")
@request("ticketing GET /events/{event_id}/add-on-sales")
async def _add_ons(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene, route_case.case)
    return Call(route_case.path.format(event_id=event_id))


@request("ticketing POST /events/{event_id}/add-ons")
@request("ticketing PUT /events/{event_id}/add-ons/{add_on_id}")
@request("ticketing DELETE /events/{event_id}/add-ons/{add_on_id}")
async def _change_add_on(scene: Scene, route_case: RouteCase) -> Call:
    # The number of add-ons is limited, so callers who are denied share one.
    event_id, _ = await _type(scene, fresh=route_case.allowed)
    key = f"add-on of {event_id}"
    if key not in scene.cached_ids:
        body = {"name": "Drink", "price": 5}
        added = await _call_as_owner(scene, "POST", f"/events/{event_id}/add-ons", body)
        scene.cached_ids[key] = added["id"]
    path = route_case.path.format(event_id=event_id, add_on_id=scene.cached_ids[key])
    return Call(path, {"json": {"name": "Cloakroom", "price": 2}})


@request("ticketing GET /events/{event_id}/promoters")
@request("ticketing POST /events/{event_id}/promoters")
async def _promoters(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    return Call(route_case.path.format(event_id=event_id), {"json": _promoter()})


@request("ticketing PUT /events/{event_id}/promoters/{promoter_id}")
@request("ticketing POST /events/{event_id}/promoters/{promoter_id}/secret")
@request("ticketing DELETE /events/{event_id}/promoters/{promoter_id}")
async def _change_promoter(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    promoter = await _call_as_owner(scene, "POST", f"/events/{event_id}/promoters", _promoter())
    path = route_case.path.format(event_id=event_id, promoter_id=promoter["id"])
    return Call(path, {"json": {"name": "Ada L."}})


@request("ticketing GET /organizations/{organization_id}/promoters")
@request("ticketing POST /organizations/{organization_id}/promoters")
@request("ticketing PUT /organizations/{organization_id}/promoters/{promoter_id}")
@request("ticketing POST /organizations/{organization_id}/promoters/{promoter_id}/secret")
@request("ticketing DELETE /organizations/{organization_id}/promoters/{promoter_id}")
async def _standing_promoter(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.replace("{organization_id}", scene.owner.id)
    if "{promoter_id}" not in path:
        return Call(path, {"json": _promoter()})
    # The number of promoters is limited, so callers who are denied share one.
    if route_case.allowed or "standing promoter" not in scene.cached_ids:
        list_path = f"/organizations/{scene.owner.id}/promoters"
        promoter_id = (await _call_as_owner(scene, "POST", list_path, _promoter()))["id"]
        if route_case.allowed:
            return Call(path.format(promoter_id=promoter_id), {"json": {"name": "Ada L."}})
        scene.cached_ids["standing promoter"] = promoter_id
    promoter_id = scene.cached_ids["standing promoter"]
    return Call(path.format(promoter_id=promoter_id), {"json": {"name": "Ada L."}})


@request("ticketing GET /organizations/{organization_id}/promo-codes")
@request("ticketing GET /organizations/{organization_id}/promo-codes/csv")
@request("ticketing POST /organizations/{organization_id}/promo-codes")
@request("ticketing POST /organizations/{organization_id}/promo-codes/batches")
@request("ticketing PUT /organizations/{organization_id}/promo-codes/{code_id}")
@request("ticketing DELETE /organizations/{organization_id}/promo-codes/{code_id}")
async def _standing_code(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.replace("{organization_id}", scene.owner.id)
    if "{code_id}" not in path:
        body = {"count": 2, "percentOff": 20} if "batches" in path else _promo_code()
        return Call(path, {"json": body})
    list_path = f"/organizations/{scene.owner.id}/promo-codes"
    code = await _call_as_owner(scene, "POST", list_path, _promo_code())
    return Call(path.format(code_id=code["id"]), {"json": {"percentOff": 10}})


@request("ticketing GET /events/{event_id}/copy-options")
async def _copy_options(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(event_id=await scene.event("")))


@request("ticketing PUT /events/{event_id}/sale-setup")
async def _copy_setup(scene: Scene, route_case: RouteCase) -> Call:
    source_id, _ = await _type(scene)
    event_id = await scene.event("draft", fresh=route_case.allowed)
    return Call(route_case.path.format(event_id=event_id), {"json": {"sourceEventId": source_id}})


@request("ticketing PUT /internal/series/{series_id}/sale-setup")
@request("ticketing POST /internal/series/{series_id}/sale-setup/nights")
@request("ticketing POST /internal/series/{series_id}/sale-setup/preview")
@request("ticketing POST /internal/event-commitments")
async def _series_setup(scene: Scene, route_case: RouteCase) -> Call:
    event_id = str(uuid.uuid4())
    series_id = f"series_{uuid.uuid4()}"
    night = {"eventId": event_id, "creatorId": scene.owner.id, "status": "DRAFT"}
    setup_path = f"/internal/series/{series_id}/sale-setup"
    headers = await scene.client.service()
    (
        await scene.client.ticketing("PUT", setup_path, json=night, headers=headers)
    ).raise_for_status()
    body = {**night, "sourceId": event_id, "eventIds": [event_id]}
    return Call(route_case.path.format(series_id=series_id), {"json": body})


@request("ticketing GET /promoter/sales")
async def _promoter_sales(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request whose promoter token replaces the caller's token."""
    event_id, _ = await _type(scene)
    promoter = await _call_as_owner(scene, "POST", f"/events/{event_id}/promoters", _promoter())
    token = promoter["salesUrl"].partition("#")[2]
    return Call(route_case.path, headers={"Authorization": f"Bearer {token}"})


@request("ticketing GET /organizations/{user_id}/disputes")
@request("ticketing GET /orders/{order_id}/disputes")
@request("ticketing POST /orders/{order_id}/disputes/{dispute_id}/response")
async def _dispute_request(scene: Scene, route_case: RouteCase) -> Call:
    is_response = route_case.path.endswith("response")
    if "dispute" not in scene.cached_ids or (is_response and route_case.allowed):
        _, type_id = await _type(scene)
        order = await scene.client.buy_and_dispute(scene.owner, type_id, scene.owner)
        scene.cached_ids["dispute"] = f"{order['orderId']} {order['disputes'][0]['id']}"
    order_id, dispute_id = scene.cached_ids["dispute"].split()
    path = route_case.path.format(user_id=scene.owner.id, order_id=order_id, dispute_id=dispute_id)
    body = {"statement": "The buyer attended.", "include": ["refund-policy"]}
    return Call(path, {"json": body} if is_response else {})


@request("ticketing POST /tickets/{ticket_id}/return")
async def _return(scene: Scene, route_case: RouteCase) -> Call:
    if "free ticket" not in scene.cached_ids:
        type_id = await scene.client.sell(scene.owner, await scene.event("", fresh=True), price=0)
        order_id = (await scene.client.checkout(scene.owner, type_id)).json()["orderId"]
        order = await scene.client.order(scene.owner, order_id, "COMPLETED")
        scene.cached_ids["free ticket"] = order["ticketIds"][0]
    return Call(route_case.path.format(ticket_id=scene.cached_ids["free ticket"]))


@request("ticketing GET /organizations/{organization_id}/sales/days")
async def _sales_by_day(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(organization_id=scene.owner.id)
    return Call(path, {"params": {"from": "2026-01-01", "to": "2026-12-31"}})


@request("ticketing GET /organizations/{organization_id}/sales/events")
async def _sales_by_event(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(organization_id=scene.owner.id)
    return Call(path, {"params": {"eventIds": await scene.event(route_case.case)}})


async def _guest(scene: Scene, path: str, type_id: str) -> dict[str, Any]:
    email = {}
    if "complimentary" in path:
        await verify_email(scene.client, scene.owner)
        email = {"email": f"{uuid.uuid4()}@example.com"}
    return {"ticketTypeId": type_id, "name": "Ada", **email}


@request("ticketing POST /events/{event_id}/guests/imports")
@request("ticketing POST /events/{event_id}/outside-tickets/imports")
async def _import_rows(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id = await _type(scene, fresh=route_case.allowed)
    source = {"source": "Tickety"} if "outside" in route_case.path else {}
    body = {"text": "Ada Lovelace", "ticketTypeId": type_id, **source}
    return Call(route_case.path.format(event_id=event_id), {"json": body})


@request("ticketing POST /events/{event_id}/outside-tickets/cancellations")
@request("ticketing POST /events/{event_id}/outside-tickets/source-cancellations")
async def _cancel_outside_tickets(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id = await _type(scene, fresh=route_case.allowed)
    if route_case.allowed:
        rows = {"text": "TK-1001", "ticketTypeId": type_id, "source": "Tickety"}
        await _call_as_owner(scene, "POST", f"/events/{event_id}/outside-tickets/imports", rows)
    body = {"source": "Tickety"} if "source" in route_case.path else {"code": "TK-1001"}
    return Call(route_case.path.format(event_id=event_id), {"json": body})


@request("ticketing POST /events/{event_id}/guest-hosts")
async def _set_guest_host(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    return Call(route_case.path.format(event_id=event_id), {"json": {"name": "Mia"}})


@request("ticketing DELETE /events/{event_id}/guest-hosts/{host_id}")
async def _remove_guest_host(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    host = await _call_as_owner(scene, "POST", f"/events/{event_id}/guest-hosts", {"name": "Leo"})
    return Call(route_case.path.format(event_id=event_id, host_id=host["id"]))


@request("ticketing GET /events/{event_id}/guest-hosts")
@request("ticketing GET /events/{event_id}/outside-tickets/sources")
@request("ticketing GET /events/{event_id}/guests")
@request("ticketing GET /events/{event_id}/complimentary-tickets")
async def _list_guests(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    return Call(route_case.path.format(event_id=event_id))


@request("ticketing POST /events/{event_id}/guests")
@request("ticketing POST /events/{event_id}/complimentary-tickets")
async def _add_guest(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id = await _type(scene, fresh=route_case.allowed)
    path = route_case.path.format(event_id=event_id)
    return Call(path, {"json": await _guest(scene, path, type_id)})


@request("ticketing PUT /events/{event_id}/guests/{order_id}")
@request("ticketing DELETE /events/{event_id}/guests/{order_id}")
@request("ticketing DELETE /events/{event_id}/complimentary-tickets/{order_id}")
async def _change_guest(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id = await _type(scene)
    path = route_case.path.removesuffix("/{order_id}").format(event_id=event_id)
    if route_case.allowed or path not in scene.cached_ids:
        guest = await _call_as_owner(scene, "POST", path, await _guest(scene, path, type_id))
        scene.cached_ids[path] = guest["id"]
    return Call(f"{path}/{scene.cached_ids[path]}", {"json": {"name": "Ada", "plusOnes": 0}})


@request("ticketing POST /events/{event_id}/messages")
async def _message(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id = await _type(scene, fresh=route_case.allowed)
    if route_case.allowed:
        await scene.client.buy(scene.owner, type_id)
    body = {"subject": "New entrance", "text": "Please use the garden gate."}
    return Call(f"/events/{event_id}/messages", {"json": body})


@request("ticketing GET /events/{event_id}/quote")
async def _quote(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id = await _type(scene, route_case.case)
    return Call(route_case.path.format(event_id=event_id), {"params": {"tickets": f"{type_id}:2"}})


def _promo_code() -> dict[str, Any]:
    return {"code": uuid.uuid4().hex, "percentOff": 20}


@request("ticketing GET /events/{event_id}/promo-codes")
@request("ticketing GET /events/{event_id}/promo-codes/csv")
async def _list_promo_codes(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    return Call(route_case.path.format(event_id=event_id))


@request("ticketing POST /events/{event_id}/promo-codes")
@request("ticketing POST /events/{event_id}/promo-codes/batches")
async def _add_promo_codes(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    body = {"count": 2, "percentOff": 20} if "batches" in route_case.path else _promo_code()
    return Call(route_case.path.format(event_id=event_id), {"json": body})


@request("ticketing GET /events/{event_id}/promo-code")
@request("ticketing PUT /events/{event_id}/promo-codes/{code_id}")
@request("ticketing DELETE /events/{event_id}/promo-codes/{code_id}")
async def _promo_code_request(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene, route_case.case)
    code = await _call_as_owner(scene, "POST", f"/events/{event_id}/promo-codes", _promo_code())
    path = route_case.path.format(event_id=event_id, code_id=code["id"])
    if path.endswith("promo-code"):
        return Call(path, {"params": {"code": code["code"]}})
    return Call(path, {"json": {"percentOff": 10}})


@request("ticketing PUT /events/{event_id}/refund-policy")
async def _refund_policy(scene: Scene, route_case: RouteCase) -> Call:
    event_id = await scene.event(route_case.case, fresh=route_case.allowed)
    body = {"tiers": [{"hoursBefore": 48, "percent": 100}]}
    return Call(route_case.path.format(event_id=event_id), {"json": body})


async def _returnable_order(scene: Scene, case: str, *, fresh: bool = False) -> dict[str, Any]:
    """Return a paid order that has a receipt and a refund policy. Pass `fresh` to modify it."""
    buyer = scene.users["member" if case == "bought by member" else "owner"]
    key = f"returnable order of {buyer.id}"
    order_id = None if fresh else scene.cached_ids.get(key)
    if order_id is None:
        event_id, type_id = await _type(scene, fresh=True)
        await scene.client.set_refund_policy(scene.owner, event_id, 100)
        order_id = (await scene.client.buy(buyer, type_id))["id"]
        await scene.client.receipts(buyer, order_id)
        if not fresh:
            scene.cached_ids[key] = order_id
    return await scene.client.order(buyer, order_id, "COMPLETED")


@request("ticketing GET /orders/{order_id}/return-quote")
@request("ticketing GET /tickets/{ticket_id}/return-terms")
@request("ticketing GET /receipts/{receipt_id}/pdf")
@request("ticketing GET /events/{event_id}/settlement")
@request("ticketing GET /events/{event_id}/settlement/commissions")
@request("ticketing GET /events/{event_id}/settlement/pdf")
@request("ticketing GET /events/{event_id}/settlement/csv")
@request("ticketing GET /organizations/{user_id}/balance")
@request("ticketing GET /organizations/{user_id}/settlements")
async def _booked_order_request(scene: Scene, route_case: RouteCase) -> Call:
    order = await _returnable_order(scene, route_case.case)
    path = route_case.path.format(
        user_id=scene.owner.id,
        event_id=await scene.event("draft") if route_case.case == "draft" else order["eventId"],
        order_id=order["id"],
        ticket_id=order["ticketIds"][0],
        receipt_id=order["receipts"][0]["id"],
    )
    return Call(path)


@request("ticketing POST /orders/{order_id}/return")
async def _return_tickets(scene: Scene, route_case: RouteCase) -> Call:
    order = await _returnable_order(scene, route_case.case, fresh=route_case.allowed)
    body = {"ticketIds": order["ticketIds"], "expectedAmount": order["total"]["amount"]}
    return Call(route_case.path.format(order_id=order["id"]), {"json": body})


@request("ticketing GET /organizations/{user_id}/seller")
@request("ticketing POST /organizations/{user_id}/seller/verification")
@request("ticketing GET /internal/people/{user_id}")
@request("ticketing GET /internal/organizations/{organization_id}/sender")
async def _seller(scene: Scene, route_case: RouteCase) -> Call:
    (await scene.client.set_seller(scene.owner)).raise_for_status()
    return Call(route_case.path.format(user_id=scene.owner.id, organization_id=scene.owner.id))


@request("ticketing PUT /organizations/{user_id}/seller")
async def _update_seller(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(user_id=scene.owner.id)
    return Call(path, {"json": seller_details(scene.owner)})


# Test stacks use manual payouts, so the owner passes the access check and then gets a 409.
json_request(
    "ticketing POST /organizations/{user_id}/seller/onboarding", returnUrl="http://localhost/x"
)


@request("ticketing POST /admin/events/{event_id}/refund")
async def _refund_as_administrator(scene: Scene, route_case: RouteCase) -> Call:
    call = await _refund_all(scene, route_case)
    return Call(f"/admin{call.path}", {"json": {"reason": "fraud"}})


@request("ticketing POST /admin/orders/{order_id}/bank-refunds")
async def _record_bank_refund(_: Scene, route_case: RouteCase) -> Call:
    body = {"amount": 15, "reference": "SEPA 1"}
    return Call(route_case.path.format(order_id="order_unknown"), {"json": body})


@request("ticketing POST /admin/debts/{seller_id}/decision")
async def _decide_debt_case(_: Scene, route_case: RouteCase) -> Call:
    body = {"decision": "keep-waiting", "fingerprint": "0" * 64}
    return Call(route_case.path.format(seller_id="seller_unknown"), {"json": body})


@request("ticketing POST /admin/payouts/{event_id}/advance")
@request("ticketing POST /admin/payouts/{event_id}/resumption")
async def _advance_payout(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(event_id=await scene.event("")), {})


@request("ticketing POST /admin/verifications/{organization_id}/decision")
async def _decide_verification(scene: Scene, route_case: RouteCase) -> Call:
    body = {"decision": "approve", "fingerprint": "0" * 64}
    return Call(route_case.path.format(organization_id=scene.owner.id), {"json": body})


async def _sold_out(scene: Scene, name: str, *, fresh: bool = False) -> tuple[str, str, str]:
    """Return the IDs of an event, of its sold-out ticket type and of the owner's ticket."""
    key = f"sold out for {name}"
    if fresh or key not in scene.cached_ids:
        event_id = await scene.event("", fresh=True)
        type_id = await scene.client.sell(scene.owner, event_id, quantity=1)
        order = await scene.client.buy(scene.owner, type_id)
        scene.cached_ids[key] = f"{event_id} {type_id} {order['ticketIds'][0]}"
    event_id, type_id, ticket_id = scene.cached_ids[key].split()
    return event_id, type_id, ticket_id


@request("ticketing PUT /ticket-types/{type_id}/waiting-list-entry")
@request("ticketing DELETE /ticket-types/{type_id}/waiting-list-entry")
@request("ticketing DELETE /ticket-types/{type_id}/waiting-list-offer")
@request("ticketing GET /events/{event_id}/waiting-list")
async def _waiting_list_request(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id, _ = await _sold_out(scene, "waiting")
    path = route_case.path.format(event_id=event_id, type_id=type_id)
    return Call(path, {"json": {"quantity": 1}} if "{type_id}" in route_case.path else {})


@request("ticketing DELETE /events/{event_id}/waiting-list/{entry_id}")
async def _remove_entry(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id, _ = await _sold_out(scene, "removal")
    path = f"/ticket-types/{type_id}/waiting-list-entry"
    entry = await _call_as_owner(scene, "PUT", path, {"quantity": 1})
    return Call(route_case.path.format(event_id=event_id, entry_id=entry["id"]))


@request("ticketing GET /tickets/{ticket_id}/resale-quote")
async def _resale_quote(scene: Scene, route_case: RouteCase) -> Call:
    _, _, ticket_id = await _sold_out(scene, "resale quote")
    return Call(route_case.path.format(ticket_id=ticket_id))


@request("ticketing PUT /tickets/{ticket_id}/resale")
@request("ticketing DELETE /tickets/{ticket_id}/resale")
async def _resale(scene: Scene, route_case: RouteCase) -> Call:
    # A ticket can be listed only a few times.
    _, _, ticket_id = await _sold_out(scene, "resale", fresh=route_case.allowed)
    return Call(route_case.path.format(ticket_id=ticket_id))


@request("ticketing POST /guest-checkout/codes")
async def _request_guest_code(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path, {"json": {"email": Buyer(scene.client).email}})


@request("ticketing POST /guest-checkout/tokens")
async def _enter_guest_code(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path, {"json": await Buyer(scene.client).receive_code()})


@request("ticketing GET /guest-checkout/orders")
async def _guest_orders_request(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request whose guest token replaces the caller's token."""
    headers = {} if route_case.case == "without token" else await Buyer(scene.client).auth()
    return Call(route_case.path, headers=headers)


@request("ticketing POST /carts")
async def _cart_request(scene: Scene, route_case: RouteCase) -> Call:
    _event_id, type_id = await _type(scene, fresh=True)
    return Call(route_case.path, {"json": {"ticketTypeIds": [type_id]}})


@request("ticketing POST /guest-checkout/returns")
async def _return_token_request(_: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path, {"json": {"returnToken": "order_x.forged"}})


@request("ticketing PUT /guest-checkout/address")
async def _guest_address_request(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request that repeats the order's address, and so needs no payment."""
    buyer = Buyer(scene.client)
    options = {"json": {"email": buyer.email}}
    if route_case.case == "without token":
        return Call(route_case.path, options)
    _event_id, type_id = await _guest_type(scene)
    return Call(route_case.path, options, headers=bearer((await buyer.buy(type_id)).token))


@request("ticketing POST /events/{event_id}/guest-messages")
async def _send_guest_message(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request whose order token replaces the caller's token."""
    event_id, type_id = await _guest_type(scene)
    headers = {}
    if route_case.case != "without token":
        headers = bearer((await Buyer(scene.client).buy(type_id)).token)
    body = {"name": "Grace", "text": "Is there a cloakroom?"}
    return Call(route_case.path.format(event_id=event_id), {"json": body}, headers=headers)


@request("ticketing GET /guest-checkout/address")
@request("ticketing POST /guest-checkout/address/approval")
@request("ticketing GET /guest-checkout/personal-data")
@request("ticketing DELETE /guest-checkout/personal-data")
async def _guest_data_request(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request whose order token replaces the caller's token."""
    if route_case.case == "without token":
        return Call(route_case.path)
    _event_id, type_id = await _guest_type(scene)
    link = await Buyer(scene.client).buy(type_id)
    return Call(route_case.path, headers=bearer(link.token))


async def _new_contact(scene: Scene) -> str:
    """Return the ID of an unused contact of the owner. Imports have an hourly limit."""
    if not scene.cached_ids.get("contacts"):
        emails = [address() for _ in range(100)]
        (await import_text(scene.client, scene.owner, "\n".join(emails))).raise_for_status()
        path = f"/organizations/{scene.owner.id}/audience/contacts?limit=100"
        page = await scene.client.ticketing("GET", path, headers=scene.owner.auth)
        scene.cached_ids["contacts"] = " ".join(item["id"] for item in page.json()["items"])
    contact_id, _, scene.cached_ids["contacts"] = scene.cached_ids["contacts"].partition(" ")
    return contact_id


@request("ticketing GET /organizations/{organization_id}/audience")
@request("ticketing GET /organizations/{organization_id}/audience/size")
@request("ticketing GET /organizations/{organization_id}/audience/contacts")
@request("ticketing GET /organizations/{organization_id}/audience/csv")
@request("ticketing GET /users/{user_id}/subscriptions")
@request("ticketing GET /events/{event_id}/consent-requests")
@request("ticketing GET /events/{event_id}/sale-alert")
@request("ticketing DELETE /events/{event_id}/sale-alert")
@request("ticketing GET /internal/sale-alerts/{alert_id}/recipient")
async def _audience_request(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    ids = {"organization_id": scene.owner.id, "user_id": scene.owner.id, "alert_id": "unknown"}
    return Call(route_case.path.format(event_id=event_id, **ids))


@request("ticketing POST /organizations/{organization_id}/audience/imports")
async def _import_contacts(scene: Scene, route_case: RouteCase) -> Call:
    body = {"text": address(), "hasConsent": True, "origin": "Door list", "language": "en"}
    return Call(route_case.path.format(organization_id=scene.owner.id), {"json": body})


@request(
    "ticketing POST /organizations/{organization_id}/audience/contacts/{contact_id}/unsubscribe"
)
@request("ticketing DELETE /organizations/{organization_id}/audience/contacts/{contact_id}")
@request("ticketing DELETE /users/{user_id}/subscriptions/{contact_id}")
async def _contact_request(scene: Scene, route_case: RouteCase) -> Call:
    ids = {"organization_id": scene.owner.id, "user_id": scene.owner.id}
    return Call(route_case.path.format(contact_id=await _new_contact(scene), **ids))


@request("ticketing POST /internal/organizations/{organization_id}/audience/size")
@request("ticketing POST /internal/organizations/{organization_id}/audience/contact-ids")
@request("ticketing POST /internal/organizations/{organization_id}/audience/recipients")
@request("ticketing POST /internal/organizations/{organization_id}/audience/suppressions")
async def _internal_audience_request(scene: Scene, route_case: RouteCase) -> Call:
    contact_id = await _new_contact(scene)
    bodies: dict[str, Any] = {
        "contact-ids": {"segment": {}},
        "recipients": {"contactIds": [contact_id]},
        "suppressions": {"contactId": contact_id, "reason": "bounce"},
    }
    body = bodies.get(route_case.path.rpartition("/")[2], {})
    return Call(route_case.path.format(organization_id=scene.owner.id), {"json": body})


@request("ticketing GET /unsubscribe/{unsubscribe_token}")
@request("ticketing POST /unsubscribe/{unsubscribe_token}")
async def _unsubscribe_link(scene: Scene, _: RouteCase) -> Call:
    path = f"/internal/organizations/{scene.owner.id}/audience/recipients"
    body = {"contactIds": [await _new_contact(scene)]}
    response = await scene.client.ticketing("POST", path, json=body, headers=scene.auths["service"])
    return Call(urlsplit(response.json()[0]["unsubscribeUrl"]).path)


@request("ticketing GET /events/{event_id}/questions")
@request("ticketing GET /events/{event_id}/checkout-questions")
@request("ticketing GET /events/{event_id}/barred-tickets")
async def _read_questions_or_warnings(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene, route_case.case)
    return Call(route_case.path.format(event_id=event_id))


@request("ticketing PUT /events/{event_id}/questions")
async def _set_questions(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene)
    question = {"label": "Who invited you?", "kind": "text", "scope": "order"}
    return Call(route_case.path.format(event_id=event_id), {"json": {"questions": [question]}})


async def _bar(scene: Scene) -> dict[str, Any]:
    """Return an entry for an account that makes no requests. Addresses have an hourly limit."""
    if "barred" not in scene.cached_ids:
        scene.cached_ids["barred"] = (await scene.client.register()).username
    body = {
        "name": "Max",
        "username": scene.cached_ids["barred"],
        "expiresAt": instant_text(utc_now() + timedelta(days=30)),
    }
    path = f"/organizations/{scene.owner.id}/bars"

    async def is_replicated() -> Any:
        response = await scene.client.ticketing("POST", path, json=body, headers=scene.owner.auth)
        return response.json() if response.is_success else None

    scene.cached_ids["bar"] = (await eventually(is_replicated))["id"]
    return body


@request("ticketing POST /organizations/{organization_id}/bars")
async def _new_bar(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(organization_id=scene.owner.id), {"json": await _bar(scene)})


@request("ticketing GET /organizations/{organization_id}/bars")
@request("ticketing DELETE /organizations/{organization_id}/bars/{bar_id}")
async def _stored_bar(scene: Scene, route_case: RouteCase) -> Call:
    await _bar(scene)
    ids = {"organization_id": scene.owner.id, "bar_id": scene.cached_ids["bar"]}
    return Call(route_case.path.format(**ids))


# A paused endpoint is sent only tests, and this name never resolves (RFC 6761).
WEBHOOK = {"url": "https://hooks.invalid/tickets", "types": ["order.confirmed"], "isPaused": True}


@request("ticketing GET /organizations/{organization_id}/webhook-events")
@request("ticketing GET /organizations/{organization_id}/webhooks")
async def _list_webhooks(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(organization_id=scene.owner.id))


@request("ticketing POST /organizations/{organization_id}/webhooks")
@request("ticketing PUT /organizations/{organization_id}/webhooks/{webhook_id}")
@request("ticketing DELETE /organizations/{organization_id}/webhooks/{webhook_id}")
@request("ticketing POST /organizations/{organization_id}/webhooks/{webhook_id}/secret")
@request("ticketing POST /organizations/{organization_id}/webhooks/{webhook_id}/test")
@request("ticketing GET /organizations/{organization_id}/webhooks/{webhook_id}/deliveries")
@request("ticketing POST /organizations/{organization_id}/webhooks/{webhook_id}/replay")
@request(
    "ticketing POST /organizations/{organization_id}/webhooks/{webhook_id}"
    "/deliveries/{delivery_id}/replay"
)
async def _webhook_request(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request for a new endpoint, and delete earlier ones to stay within the limit."""
    path = f"/organizations/{scene.owner.id}/webhooks"
    owner = scene.owner.auth
    for earlier in (await scene.client.ticketing("GET", path, headers=owner)).json()["items"]:
        await scene.client.ticketing("DELETE", f"{path}/{earlier['id']}", headers=owner)
    ids = {"organization_id": scene.owner.id}
    if "{webhook_id}" in route_case.path:
        ids["webhook_id"] = (await _call_as_owner(scene, "POST", path, WEBHOOK))["id"]
    if "{delivery_id}" in route_case.path:
        test = await scene.client.ticketing(
            "POST", f"{path}/{ids['webhook_id']}/test", headers=owner
        )
        ids["delivery_id"] = test.json()["id"]
    body = {"overlapHours": 24} if route_case.path.endswith("/secret") else WEBHOOK
    return Call(route_case.path.format(**ids), {"json": body})


@request("ticketing PUT /events/{event_id}/sale-alert")
async def _request_sale_alert(scene: Scene, route_case: RouteCase) -> Call:
    if "upcoming sale" not in scene.cached_ids:
        event_id = await scene.event("", fresh=True)
        start = instant_text(utc_now() + timedelta(days=2))
        await scene.client.sell(scene.owner, event_id, saleStart=start)
        scene.cached_ids["upcoming sale"] = event_id
    path = route_case.path.format(event_id=scene.cached_ids["upcoming sale"])
    headers = await Buyer(scene.client).auth() if route_case.case == "with guest token" else {}
    return Call(path, {"json": {"language": "en"}}, headers=headers)


ZONE = {
    "tables": [{"name": "T1", "minParty": 1, "maxParty": 4}],
    "rates": [{"name": "Bottle", "price": 100, "includedGuests": 4}],
    "holdMinutes": 60,
}


async def _booked_zone(scene: Scene, *, fresh: bool) -> list[str]:
    """Return the IDs of an event, of its zone, and of the order that has booked its table."""
    if fresh or "booked zone" not in scene.cached_ids:
        event_id, _ = await _type(scene, fresh=True)
        path = f"/events/{event_id}/table-zones"
        zone = await _call_as_owner(scene, "POST", path, {**ZONE, "name": "Terrace"})
        rate_id = zone["rates"][0]["id"]
        items = [{"ticketTypeId": zone["id"], "attendeeName": "Ada", "tableRateId": rate_id}]
        checkout = await scene.client.checkout(scene.owner, zone["id"], items=items)
        scene.cached_ids["booked zone"] = f"{event_id} {zone['id']} {checkout.json()['orderId']}"
    return scene.cached_ids["booked zone"].split()


@request("ticketing GET /events/{event_id}/table-zones")
@request("ticketing GET /events/{event_id}/venue-table-zones")
async def _list_zones(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene, route_case.case)
    return Call(route_case.path.format(event_id=event_id))


@request("ticketing POST /events/{event_id}/table-zones")
async def _create_zone(scene: Scene, route_case: RouteCase) -> Call:
    event_id, _ = await _type(scene, fresh=route_case.allowed)
    return Call(route_case.path.format(event_id=event_id), {"json": {**ZONE, "name": "Terrace"}})


@request("ticketing PUT /table-zones/{type_id}")
@request("ticketing GET /events/{event_id}/table-bookings")
@request("ticketing PUT /events/{event_id}/table-bookings/{order_id}/table")
@request("ticketing PUT /events/{event_id}/table-bookings/{order_id}/cut-off")
@request("ticketing PUT /events/{event_id}/table-bookings/{order_id}/arrival")
async def _manage_tables(scene: Scene, route_case: RouteCase) -> Call:
    event_id, type_id, order_id = await _booked_zone(scene, fresh=route_case.allowed)
    bodies = {"{type_id}": ZONE, "table": {"tableName": "T1"}, "cut-off": {"holdMinutes": 90}}
    body = bodies.get(route_case.path.rpartition("/")[2])
    path = route_case.path.format(event_id=event_id, type_id=type_id, order_id=order_id)
    return Call(path, {"json": body} if body else {})
