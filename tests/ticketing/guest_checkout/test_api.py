"""Guest checkout through the HTTP API (ADR 81)."""

import asyncio
from collections import Counter
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest

from client import random_ip_header
from in_process.backend import Backend
from services.contracts.errors import ConflictError, InvalidError, TooManyRequestsError
from services.contracts.messages import UserDeleted
from services.kit.runtime.clock import utc_now
from services.kit.storage import revocations
from services.ticketing.core.application import buyer_orders
from services.ticketing.guest_checkout import domain as guest_buyers
from ticketing.guest_checkout.buyer import Buyer, Link
from ticketing.guest_checkout.shop import Shop


def wrong(body: dict[str, str]) -> dict[str, str]:
    return {**body, "code": str((int(body["code"]) + 1) % 10**6).zfill(6)}


async def test_guest_buyer_pays_opens_and_returns_order_without_an_account(shop: Shop) -> None:
    await shop.backend.set_refund_policy(shop.club, shop.event_id, 100)
    buyer = Buyer(shop.backend)
    link = await buyer.buy(shop.paid, 2, pays=True)
    order = await link.order()
    assert order["guestEmail"] == buyer.email
    assert (await link.own(f"events/{shop.event_id}"))["id"] == shop.event_id
    assert [bool(ticket["code"]) for ticket in await link.tickets()] == [True, True]
    for path in ("/pdf", f"/receipts/{order['receipts'][0]['id']}/pdf"):
        assert (await link.call("GET", path)).content.startswith(b"%PDF")
    assert link.token not in str(await shop.stored(link))

    seen = await shop.as_club("GET", f"/orders/{link.order_id}")
    assert (seen["isGuestBuyer"], seen["buyerName"]) == (True, "Grace Hopper")
    assert buyer.email not in str(seen)
    assert (await shop.as_club("GET", f"/events/{shop.event_id}/messages"))["recipientCount"] == 1
    await shop.as_club("POST", f"/orders/{link.order_id}/resend")
    assert (await link.call("GET", "/return-quote")).json()["amount"]["amount"] == 30
    body = {"ticketIds": order["ticketIds"], "expectedAmount": 30}
    assert (await link.call("POST", "/return", json=body)).status_code == 200

    about_order = {"metadata.orderId": link.order_id}
    assert await shop.count("notifications", "email_queue", **about_order) == 3
    assert await shop.count("notifications", "notifications", **about_order) == 1  # The club's.
    assert await shop.count("interactions", "purchase_times", eventId=shop.event_id) == 0
    messages = await shop.backend.databases["ticketing"]["outbox"].find().to_list()
    assert not [row for row in messages if buyer.email in str(row) or order["userId"] in str(row)]


async def test_code_allows_five_attempts_even_concurrently(backend: Backend) -> None:
    buyer = Buyer(backend)
    body = await buyer.receive_code()
    responses = await asyncio.gather(*(buyer.enter(wrong(body)) for _ in range(12)))
    assert Counter(item.json()["code"] for item in responses)["wrong-code"] == 4
    assert (await buyer.enter(body)).json()["code"] == "code-expired"
    # A stranger's wrong guesses do not affect the owner's own code.
    assert (await buyer.enter(await buyer.receive_code())).status_code == 200


async def test_code_expires_and_is_accepted_again_only_as_a_retry(backend: Backend) -> None:
    buyer = Buyer(backend)
    used, unused = [await buyer.receive_code() for _ in range(2)]
    for _ in range(4):
        await buyer.enter(wrong(used))
    assert [(await buyer.enter(used)).status_code for _ in range(2)] == [200, 200]
    confirmations = backend.dependency("ticketing", "guest_confirmations")
    for body, minutes in ((used, 2), (unused, 11)):
        later = replace(
            confirmations, clock=Mock(return_value=utc_now() + timedelta(minutes=minutes))
        )
        assert await later.code_email(body["confirmationId"]) is None
        with pytest.raises(InvalidError, match="no longer valid"):
            await later.confirm(body["confirmationId"], body["code"])


async def test_codes_are_limited_per_sender_and_per_mailbox(backend: Backend) -> None:
    victim = Buyer(backend)
    aliases = [Buyer(backend, victim.email.replace("@", f"+{n}@")) for n in range(6)]
    ip = random_ip_header()
    responses = await asyncio.gather(*(alias.request_code(ip) for alias in aliases))
    assert Counter(item.status_code for item in responses) == {202: 4, 429: 2}
    assert [(await victim.request_code()).status_code for _ in range(3)] == [202, 202, 429]


async def test_code_is_not_sent_without_smtp_or_for_hidden_event(shop: Shop) -> None:
    buyer = Buyer(shop.backend)
    confirmations = shop.backend.dependency("ticketing", "guest_confirmations")
    with pytest.raises(ConflictError, match="sends no email"):
        await replace(confirmations, is_available=False).request_code(buyer.email, "en", None, "")
    assert (await buyer.request_code(eventId=shop.event_id)).status_code == 202
    await shop.backend.restrict("event", shop.event_id, "hide")
    assert (await buyer.request_code(eventId=shop.event_id)).status_code == 404


async def test_link_opens_only_its_own_order(shop: Shop) -> None:
    buyer = Buyer(shop.backend)
    link = await buyer.buy(shop.free)
    other = await buyer.buy(shop.free)
    paid = await (await buyer.buy(shop.paid, pays=True)).order()
    forged = link.token.replace(link.order_id, other.order_id)
    for token, status in ((link.token, 403), (buyer.token, 403), (forged, 401)):
        for path in ("", "/pdf", f"/users/{paid['userId']}/tickets"):
            assert (await replace(other, token=token).call("GET", path)).status_code == status
    assert len(await link.tickets()) == 1
    assert (await link.call("POST", "/refund")).status_code == 401  # It is not open to guests.
    own_ticket, other_ticket = [(await item.order())["ticketIds"][0] for item in (link, other)]
    assert (await link.call("GET", f"/receipts/{paid['receipts'][0]['id']}/pdf")).status_code == 403
    assert (await link.call("POST", f"/tickets/{other_ticket}/return")).status_code == 403
    assert (await link.call("POST", f"/tickets/{own_ticket}/return")).status_code == 204
    rejection = await replace(buyer, token=link.token).checkout(shop.free)
    assert "cartToken: required without a guest token" in rejection.text


async def test_similar_address_shares_limits_but_not_orders(shop: Shop) -> None:
    await shop.backend.set_buyer_limit(shop.club, shop.event_id, 1)
    buyer = Buyer(shop.backend)
    neighbour = Buyer(shop.backend, buyer.email.replace("a.", "a", 1))
    first = (await buyer.checkout(shop.paid, key="k")).json()
    for key in ("k", ""):
        assert (await buyer.checkout(shop.paid, key=key)).json() == first
        assert (await neighbour.checkout(shop.paid, key=key)).json()["code"] == "buyer-limit"
    for person, order_ids in ((buyer, [first["orderId"]]), (neighbour, [])):
        path = "/guest-checkout/orders"
        page = (await shop.backend.ticketing("GET", path, headers=await person.auth())).json()
        assert [item["orderToken"].partition(".")[0] for item in page["items"]] == order_ids
    link = Link(shop.backend, first["orderId"], first["orderToken"])
    assert await shop.claim(await shop.account(buyer.email)) == 0  # It is not paid yet.
    assert (await link.call("POST", "/cancellation")).status_code == 200
    assert await shop.claim(await shop.account(neighbour.email)) == 0
    assert (await link.order())["status"]["value"] == "CANCELLED"


async def test_only_verified_address_claims_order_once(shop: Shop) -> None:
    buyer = Buyer(shop.backend)
    buyer.email = f"k{buyer.email}"
    link = await buyer.buy(shop.free)
    assert await shop.claim(await shop.account(buyer.email, is_verified=False)) == 0
    assert await shop.claim(await shop.account(f"\u212a{buyer.email[1:]}")) == 0
    owner = await shop.account(buyer.email.upper())
    assert sum(await asyncio.gather(*(shop.claim(owner) for _ in range(3)))) == 1
    assert (await link.call("GET")).json()["code"] == "order-claimed"
    await shop.backend.order(owner, link.order_id, "COMPLETED")
    assert buyer.email not in str(await shop.stored(link))

    assert await shop.count("interactions", "attendance", userId=owner.id) == 1
    assert await shop.count("chat", "contacts", userId=owner.id) == 1
    assert await shop.count("notifications", "interests", userId=owner.id, active=True) == 1
    for collection in ("email_queue", "notifications"):
        query = {"metadata.orderId": link.order_id}
        assert await shop.count("notifications", collection, **query) == 1
    await shop.backend.publish(owner.id, UserDeleted(id=owner.id))
    await shop.backend.drain()
    assert "guest_" not in str(await shop.stored(link))
    assert "purchaseDigest" not in await shop.stored(link)


@pytest.mark.parametrize("is_guarded", [True, False])
async def test_limit_spans_claiming_erasure_and_account(
    shop: Shop, monkeypatch: pytest.MonkeyPatch, *, is_guarded: bool
) -> None:
    if not is_guarded:
        monkeypatch.setattr(buyer_orders, "with_same_mailbox", lambda _, own, __: own)
    await shop.backend.set_buyer_limit(shop.club, shop.event_id, 3)
    buyer = Buyer(shop.backend)
    owner = await shop.account(buyer.email)
    await buyer.buy(shop.free)
    await shop.claim(owner)
    await (await buyer.buy(shop.paid, pays=True)).call("DELETE", "/personal-data")
    await buyer.auth()
    attempts = [buyer.checkout(shop.free), shop.backend.checkout(owner, shop.free)]
    attempts += [buyer.checkout(shop.free), shop.backend.checkout(owner, shop.free)]
    sold = sum(response.is_success for response in await asyncio.gather(*attempts))
    assert (sold == 1) is is_guarded


async def test_limit_spans_guest_orders_and_tickets_that_the_account_received(shop: Shop) -> None:
    backend = shop.backend
    await backend.set_buyer_limit(shop.club, shop.event_id, 2)
    buyer = Buyer(backend)
    owner = await shop.account(buyer.email)
    friend = await backend.register()
    checkout = await backend.checkout(friend, shop.free, count=2)
    first, second = (await backend.order(friend, checkout.json()["orderId"], "COMPLETED"))[
        "ticketIds"
    ]

    async def receive(ticket_id: str) -> Any:
        offer = await backend.ticketing(
            "POST", f"/tickets/{ticket_id}/transfer", headers=friend.auth
        )
        body = {"token": offer.json()["token"], "attendeeName": "Grace"}
        return (
            await backend.ticketing("POST", "/transfer-acceptance", json=body, headers=owner.auth)
        ).json()

    assert (await receive(first))["status"] == "accepted"
    profile = {"accountDTO": {"darkMode": True, "language": "it"}, "profileDTO": {"name": "Grace"}}
    updated = await backend.users("PUT", f"/{owner.id}", json=profile, headers=owner.auth)
    assert updated.is_success, updated.text
    await backend.drain()
    assert (await buyer.checkout(shop.free, 2)).json().get("code") == "buyer-limit"
    await buyer.buy(shop.free)
    assert (await receive(second)).get("code") == "buyer-limit"


async def test_erasure_removes_personal_data_and_returns_free_tickets(shop: Shop) -> None:
    buyer = Buyer(shop.backend)
    for link in (await buyer.buy(shop.free), await buyer.buy(shop.paid)):
        assert (await link.call("GET", "/personal-data")).json()["email"] == buyer.email
        assert (await link.call("DELETE", "/personal-data")).status_code == 204
        assert (await link.call("GET")).json()["code"] == "invalid-guest-token"
        stored = await shop.stored(link)
        assert stored["status"] == "CANCELLED"
        assert not [text for text in (buyer.email, "Grace", "Digest") if text in str(stored)]
        assert (
            await shop.backend.dependency("ticketing", "guest_buyers").contact(link.order_id)
            is None
        )


async def test_retention_erases_buyers_after_event_unless_refund_is_owed(shop: Shop) -> None:
    settled, owed = [await Buyer(shop.backend).buy(shop.free) for _ in range(2)]
    database = shop.backend.databases["ticketing"]
    debt = {"refundDue": 5, "payment": {"received": 5}}
    await database["orders"].update_one({"_id": owed.order_id}, {"$set": debt})
    data = shop.backend.dependency("ticketing", "guest_buyer_data")
    # The job must not erase the buyers of other tests.
    queries = Mock(wraps=data.guest_buyer_orders)
    queries.event_ids_with_personal_data = AsyncMock(return_value=[shop.event_id])

    async def due_ids(now: Any) -> list[str]:
        due = await data.guest_buyer_orders.due_ids(now)
        return [key for key in due if key in {settled.order_id, owed.order_id}]

    queries.due_ids = due_ids
    statuses = []
    for days in (0, 400, 429, 431):
        clock = Mock(return_value=utc_now() + timedelta(days=days))
        await replace(data, guest_buyer_orders=queries, clock=clock).erase_expired()
        statuses.append((await settled.call("GET")).status_code)
    assert statuses == [200, 200, 200, 401]
    assert not [
        text for text in ("@", "Grace", "guest_") if text in str(await shop.stored(settled))
    ]
    assert "email" in (await shop.stored(owed))["guestBuyer"]
    await database["orders"].update_one({"_id": owed.order_id}, {"$unset": dict.fromkeys(debt, "")})


async def test_restore_does_not_revive_claimed_link_or_erased_buyer(shop: Shop) -> None:
    database = shop.backend.databases["ticketing"]
    buyer = Buyer(shop.backend)
    links = [await buyer.buy(shop.paid, pays=True) for _ in range(2)]
    backup = [await shop.stored(link) for link in links]
    await links[0].call("DELETE", "/personal-data")
    await shop.claim(await shop.account(buyer.email))
    for link, row in zip(links, backup, strict=True):
        await database["orders"].replace_one({"_id": link.order_id}, row)
        assert (await link.call("GET")).status_code == 200
        entry = await database[revocations.COLLECTION].find_one({"_id": {"$regex": link.order_id}})
        assert entry is not None
        await database[revocations.RESTORED].insert_one(entry)
    await shop.backend.dependency("ticketing", "guest_buyers").reapply_revocations(None, None)
    await shop.backend.dependency("ticketing", "guest_buyer_data").reapply_erasures(None, None)
    assert [(await link.call("GET")).status_code for link in links] == [401, 401]
    assert buyer.email not in str(await shop.stored(links[0]))


async def test_link_neither_shows_nor_erases_a_transferred_ticket(shop: Shop) -> None:
    link = await Buyer(shop.backend).buy(shop.free, 2)
    # The state after a restore to before the claim, which repeats a later transfer.
    change = {"$set": {"tickets.0.holderId": "zelda", "tickets.0.attendeeName": "Zelda"}}
    await shop.backend.databases["ticketing"]["orders"].update_one({"_id": link.order_id}, change)
    transferred, own = (await shop.stored(link))["tickets"]
    assert [item["id"] for item in await link.tickets()] == [own["id"]]
    assert "Zelda" not in (await link.call("GET", "/personal-data")).text
    assert (await link.call("DELETE", "/personal-data")).status_code == 204
    assert (await shop.stored(link))["tickets"][0] == transferred


async def test_reissue_replaces_the_link(shop: Shop) -> None:
    link = await Buyer(shop.backend).buy(shop.free)
    (ticket_id,) = (await link.order())["ticketIds"]
    await shop.as_club("POST", f"/tickets/{ticket_id}/reissue", json={"generation": 0})
    assert (await link.call("GET")).status_code == 401
    contact = await shop.backend.dependency("ticketing", "guest_buyers").contact(link.order_id)
    assert (await replace(link, token=contact.token).call("GET")).status_code == 200
    logged = f"guest order link:{link.order_id}:0"
    assert await shop.count("ticketing", revocations.COLLECTION, _id=logged) == 1


async def test_codes_are_limited_per_ipv6_network(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(guest_buyers.SEND_LIMITS, "network", {guest_buyers.HOUR: 1})
    addresses = ("2001:db8:68:1::1", "2001:db8:68:ff00::1", "2001:db8:69::1")
    responses = [await Buyer(backend).request_code({"X-Forwarded-For": ip}) for ip in addresses]
    assert [response.status_code for response in responses] == [202, 429, 202]


async def test_installation_limit_counts_only_unconfirmed_codes(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(guest_buyers, "MAX_UNCONFIRMED_CODES", 1)
    now = datetime(2100, 1, 1, 0, 59, tzinfo=UTC)
    codes = replace(backend.dependency("ticketing", "guest_confirmations"), clock=lambda: now)

    async def request() -> Any:
        return await codes.request_code(Buyer(backend).email, "en", None, "installation")

    first = await request()
    await asyncio.gather(*(codes.confirm(first.id, codes.secrets.code(first.id)) for _ in range(3)))
    await request()
    with pytest.raises(TooManyRequestsError) as error:
        await request()
    assert error.value.retry_after == 60
    now += timedelta(minutes=1)
    await request()
