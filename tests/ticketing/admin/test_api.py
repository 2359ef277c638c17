"""Moderation measures and the admin routes, through the HTTP API."""

import json
from datetime import UTC, datetime
from typing import Any

import pytest

from client import eventually, local_date
from in_process.backend import Backend
from services.ticketing.__main__ import run_payouts
from services.users.application.team_models import Access
from services.users.storage.teams import MongoTeams
from teams.steps import verify_email
from ticketing.accounting.test_api import Shop
from ticketing.moderation import audit_entries, error_of

STOPPED = (409, "sales-stopped")


@pytest.mark.parametrize("target_type", ["event", "profile"])
async def test_hidden_event_is_unknown_except_to_its_organizer_and_buyers(
    backend: Backend, target_type: str
) -> None:
    shop = await Shop.open(backend)
    stranger = await backend.register()
    paid_type = await backend.sell(shop.club, shop.event_id, price=731.19)
    sold_out_type = await backend.sell(shop.club, shop.event_id, type="LIST", price=0, quantity=1)
    (await backend.checkout(shop.buyer, sold_out_type)).raise_for_status()
    event_path = f"/events/{shop.event_id}"
    paths = [
        event_path,
        f"{event_path}/ticket-types",
        f"{event_path}/quote?tickets={paid_type}:1",
        f"/ticket-types/{paid_type}",
    ]
    before = [(await backend.ticketing("GET", path)).json() for path in paths]
    search = "GET /events?minPrice=731.18&maxPrice=731.2"
    listed = await shop.json(search, stranger)
    target_id = shop.event_id if target_type == "event" else shop.club.id

    await backend.restrict(target_type, target_id, "hide")

    for path in paths:
        await shop.json(f"GET {path}", shop.club)
        assert (await backend.ticketing("GET", path)).status_code == 404, path
        assert (await shop.call(f"GET {path}", stranger)).status_code == 404, path
    page = await shop.json(search, stranger)
    assert shop.event_id not in page["items"]
    assert page["totalItems"] == listed["totalItems"] - 1
    for type_id in (paid_type, sold_out_type):
        assert (await backend.checkout(stranger, type_id)).status_code == 404
    message = await shop.call("POST /events/{event}/messages", shop.club, subject="a", text="b")
    assert error_of(message) == (409, "event-hidden")
    booked = await shop.json(f"GET /users/{shop.buyer.id}{event_path}", shop.buyer)
    assert booked.keys() >= {"title", "date", "locationName"}
    assert (await shop.call(f"GET /users/{stranger.id}{event_path}", stranger)).status_code == 404

    await backend.restrict(target_type, target_id)
    assert [(await backend.ticketing("GET", path)).json() for path in paths] == before
    assert await shop.json(search, stranger) == listed


async def test_deleting_suspended_account_keeps_its_event_hidden_and_held(backend: Backend) -> None:
    shop = await Shop.open(backend)
    await backend.restrict("event", shop.event_id, "hold-payouts")
    await backend.restrict("profile", shop.club.id, "suspend")

    await backend.delete_account(shop.club)
    await backend.enforce_restrictions()

    assert (await shop.call("GET /events/{event}", shop.buyer)).status_code == 404
    holds = await backend.dependency("ticketing", "money_reports").payout_holds()
    assert shop.event_id in holds.event_ids


async def test_stopped_sale_issues_no_tickets_on_any_route(backend: Backend) -> None:
    shop = await Shop.open(backend)
    type_id = await backend.sell(shop.club, shop.event_id)
    await verify_email(backend, shop.club)
    guest: dict[str, Any] = {"ticketTypeId": type_id, "name": "Ada"}
    entry = await shop.json("POST /events/{event}/guests", shop.club, plusOnes=1, **guest)
    edit = f"PUT /events/{{event}}/guests/{entry['id']}"
    checkout = (await backend.checkout(shop.buyer, type_id, key="first")).json()
    # A processing payment is not cancelled, so the order is still pending when it is repeated.
    await backend.databases["ticketing"]["orders"].update_one(
        {"_id": checkout["orderId"]}, {"$set": {"payment.isProcessing": True}}
    )

    await backend.restrict("event", shop.event_id, "stop-sales")

    complimentary = "POST /events/{event}/complimentary-tickets"
    responses = [
        await backend.checkout(shop.buyer, type_id, count=2),
        await backend.checkout(shop.buyer, type_id, key="first"),
        await shop.call("POST /events/{event}/guests", shop.club, **guest),
        await shop.call(complimentary, shop.club, email="ada@example.com", **guest),
        await shop.call(edit, shop.club, name="Ada", plusOnes=2),
    ]
    assert [error_of(response) for response in responses] == [STOPPED] * 5
    await shop.json(edit, shop.club, name="Ada", plusOnes=0)
    assert (await shop.json("GET /events/{event}", shop.buyer))["salesStopped"]
    await backend.restrict("event", shop.event_id)


async def test_suspension_leaves_tickets_usable_until_administrator_cancels(
    backend: Backend,
) -> None:
    shop = await Shop.open(backend, date=local_date(hours=3))
    admin = await backend.administrator()
    await backend.set_refund_policy(shop.club, shop.event_id, 100)
    order = await shop.buy(await backend.sell(shop.club, shop.event_id), 2)
    used_id, returned_id = order["ticketIds"]
    await shop.json(f"POST /tickets/{used_id}/reissue", shop.club, generation=0)
    await backend.restrict("profile", shop.club.id, "suspend", "hold-payouts")
    await backend.restrict("profile", shop.buyer.id, "suspend")

    gates = [{"id": "main", "name": "Main"}]
    await shop.json("PUT /events/{event}/door/rules", shop.club, gates=gates)
    code = (await shop.json(f"GET /tickets/{used_id}", shop.buyer))["code"]
    assert (await shop.json("POST /admission", shop.club, code=code))["admitted"]
    await shop.json(
        f"POST /orders/{order['id']}/return", shop.buyer, ticketIds=[returned_id], expectedAmount=15
    )
    assert error_of(await backend.set_seller(shop.club)) == (403, "account-suspended")
    assert (await shop.json("GET /organizations/{club}/seller", shop.club))["payoutsOnHold"]

    path = f"/admin/events/{shop.event_id}/cancellation"
    cancelled = await backend.events("POST", path, json={"reason": "fraud"}, headers=admin.auth)
    assert cancelled.is_success, cancelled.text
    refunded = await backend.order(shop.buyer, order["id"], "CANCELLED")
    assert refunded["refunded"]["amount"] == 30
    timeline = await shop.json(f"GET /admin/orders/{order['id']}/timeline", admin)
    steps = [entry["type"] for entry in timeline["items"] if entry.get("ticketId") == used_id]
    assert steps == ["ticket-reissued", "scan-in"]
    for person in (shop.club, shop.buyer):
        await backend.restrict("profile", person.id)


async def test_administrator_finds_order_and_refunds_held_event(
    backend: Backend, capsys: pytest.CaptureFixture[str]
) -> None:
    shop = await Shop.open(backend)
    admin = await backend.administrator()
    order = await shop.buy(await backend.sell(shop.club, shop.event_id), 1)
    del order["tickets"][0]["isRefundExcluded"]  # Only the buyer gets this field.
    ids = [order[name] for name in ("id", "userId", "eventId", "paymentIntentId")]
    for term in (*ids, *order["ticketIds"], order["orderNumber"].lower(), shop.club.id):
        assert (await shop.json(f"GET /admin/orders?q={term}", admin))["items"] == [order], term
    assert (await shop.json("GET /admin/orders", admin))["items"] == []
    detail = await shop.json(f"GET /admin/orders/{order['id']}", admin)
    assert detail == {"order": order, "organizerId": shop.club.id}
    refund = "POST /admin/events/{event}/refund"
    assert (await shop.call(refund, admin, reason="fraud")).status_code == 409
    assert (await shop.call(refund, admin, reason="Ada complained")).status_code == 400

    await backend.restrict("event", shop.event_id, "hold-payouts")
    settlement = await shop.finish("due")
    assert settlement["isOnHold"]
    payouts = await shop.json("GET /admin/payouts?organizerId={club}&payoutState=on-hold", admin)
    assert [item["settlement"] for item in payouts["items"]] == [settlement]
    capsys.readouterr()
    await run_payouts(backend.servers.environment("ticketing")["MONGO_URL"], "list")
    (line,) = [
        line
        for line in capsys.readouterr().out.splitlines()
        if f'"eventId": "{shop.event_id}"' in line
    ]
    assert json.loads(line)["state"] == "on-hold"

    await shop.json(refund, admin, reason="fraud", caseId="case-1")
    assert (await shop.order_with(order["id"], 2))["refunds"][0]["state"] == "succeeded"
    assert (await shop.json("GET /events/{event}/settlement", shop.club))["owed"] == 0
    (entry,) = await audit_entries(backend, admin.id)
    assert (entry["action"], entry["reason"], entry["caseId"]) == (
        "event.refund",
        "fraud",
        "case-1",
    )


async def test_administrator_records_failed_refund_as_bank_transfer(backend: Backend) -> None:
    shop = await Shop.open(backend)
    admin = await backend.administrator()
    checkout = (
        await backend.checkout(shop.buyer, await backend.sell(shop.club, shop.event_id))
    ).json()
    await backend.submit_payment(checkout["redirectUrl"], "pay")
    order_id = checkout["orderId"]
    await shop.order_with(order_id, 1)
    await shop.json(f"POST /orders/{order_id}/refund", shop.club)
    await shop.order_with(order_id, 2)
    record = f"POST /admin/orders/{order_id}/bank-refunds"
    transfer: dict[str, Any] = {"amount": 15, "reference": "SEPA 1"}
    assert error_of(await shop.call(record, admin, **transfer)) == (409, "no-failed-refund")
    await backend.submit_payment(checkout["redirectUrl"], "refund-fails")

    async def owed() -> Any:
        return (await shop.json(f"GET /orders/{order_id}", shop.buyer)).get("owed")

    await eventually(owed)
    assert (await shop.call(record, shop.club, **transfer)).status_code == 403
    await shop.json(record, admin, **transfer)

    order = await shop.json(f"POST /orders/{order_id}/refund/retry", shop.buyer)
    refunds = [(item["state"], item.get("isBankTransfer")) for item in order["refunds"]]
    assert refunds == [("failed", None), ("succeeded", True)]
    timeline = (await shop.json(f"GET /admin/orders/{order_id}/timeline", admin))["items"]
    assert [item["reference"] for item in timeline if item["type"] == "bank-refund"] == ["SEPA 1"]
    assert [item["action"] for item in await audit_entries(backend, admin.id)] == [
        "order.bank-refund"
    ]
    result = await shop.command("refunds", "record", order_id, "--amount=15", "--reference=Other")
    assert result == (2, "the order has no failed refund: send no money\n")


async def test_unmatched_transactions_are_listed_oldest_first(backend: Backend) -> None:
    admin = await backend.administrator()
    mismatches = backend.databases["ticketing"]["mismatches"]
    since = datetime(2000, 1, 1, tzinfo=UTC)
    await mismatches.insert_one({"_id": "txn_old", "differences": {"XXX": -5}, "since": since})
    response = await backend.ticketing("GET", "/admin/unmatched-transactions", headers=admin.auth)
    await mismatches.delete_one({"_id": "txn_old"})
    assert response.json()["items"][0]["differences"] == [{"currency": "XXX", "minorAmount": -5}]


async def test_administrator_approves_a_refund_that_the_buyer_sees_as_pending(
    backend: Backend,
) -> None:
    shop = await Shop.open(backend)
    admin = await backend.administrator()
    order = await shop.buy(await backend.sell(shop.club, shop.event_id, price=900), 1)
    owed = (await shop.finish("due"))["owed"]
    await shop.json("POST /admin/payouts/{event}/advance", admin)
    mongo_url = backend.servers.environment("ticketing")["MONGO_URL"]
    await run_payouts(mongo_url, "record", shop.event_id, owed, "SEPA 1")
    await shop.json(f"POST /orders/{order['id']}/refund", shop.club, ticketIds=order["ticketIds"])

    async def held_refunds() -> Any:
        view = await shop.json(f"GET /orders/{order['id']}", shop.buyer)
        return [refund for refund in view["refunds"] if refund.get("isHeld")]

    assert [refund["state"] for refund in await eventually(held_refunds)] == ["pending"]
    cases = (await shop.json("GET /admin/debts", admin))["items"]
    (case,) = [item for item in cases if item.get("organizerId") == shop.club.id]
    assert (case["needsDecision"], case["heldRefunds"]) == (True, [order["total"]])

    route = f"POST /admin/debts/{case['sellerId']}/decision"
    response = await shop.call(route, admin, decision="approve-refunds", fingerprint="0")
    assert error_of(response) == (409, "amounts-changed")
    await shop.json(route, admin, decision="approve-refunds", fingerprint=case["fingerprint"])
    assert (await shop.order_with(order["id"], 2))["refunds"][0]["state"] == "succeeded"

    member = await backend.administrator()
    await MongoTeams(backend.databases["users"]).add_member(
        shop.club.id, member.id, Access("scanner")
    )
    response = await shop.call(route, member, decision="approve-refunds", fingerprint="0")
    assert error_of(response) == (403, "own-case")
    assert error_of(await shop.call("POST /admin/payouts/{event}/advance", member)) == (
        403,
        "own-case",
    )
