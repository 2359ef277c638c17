"""Transfers, waiting lists and resale without an account (ADR 101)."""

from dataclasses import replace
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock, Mock

import httpx
import pytest

from client import eventually
from services.contracts.errors import TooManyRequestsError
from services.kit.runtime.clock import utc_now
from services.kit.storage import revocations
from services.ticketing.guest_checkout.application.authenticator import guest_identity
from services.ticketing.guest_checkout.application.messages import HOURLY_MESSAGES
from ticketing.guest_checkout.buyer import Buyer, Link, bearer
from ticketing.guest_checkout.shop import Shop


def link_of(shop: Shop, token: str) -> Link:
    return Link(shop.backend, token.partition(".")[0], token)


async def emailed_link(shop: Shop, link_id: str) -> Link:
    contact = await shop.backend.dependency("ticketing", "guest_links").contact(link_id)
    return link_of(shop, contact.token)


async def offer(sender: Link, **body: str) -> Any:
    ticket_id = (await sender.tickets())[0]["id"]
    response = await sender.call("POST", f"/tickets/{ticket_id}/transfer", json=body or None)
    return response.json()


async def accept(shop: Shop, token: str, headers: dict[str, str]) -> httpx.Response:
    body = {"token": token, "attendeeName": "Zelda"}
    return await shop.backend.ticketing("POST", "/transfer-acceptance", json=body, headers=headers)


async def receive(shop: Shop, sender: Link, recipient: Buyer) -> Link:
    response = await accept(shop, (await offer(sender))["token"], await recipient.auth())
    return link_of(shop, response.json()["linkToken"])


async def join(shop: Shop, buyer: Buyer, type_id: str) -> Any:
    path = f"/ticket-types/{type_id}/waiting-list-entry"
    options = {"json": {"quantity": 1}, "headers": await buyer.auth()}
    return (await shop.backend.ticketing("PUT", path, **options)).json()


async def offered_entry(link: Link) -> Any:
    async def find() -> Any:
        entries = (await link.own("waiting-list-entries"))["items"]
        return next((entry for entry in entries if entry["status"] == "offered"), None)

    return await eventually(find, every=0.05)


async def test_emailed_transfer_is_accepted_with_its_link_alone(shop: Shop) -> None:
    sender = await Buyer(shop.backend).buy(shop.free, 2)
    email = Buyer(shop.backend).email
    transfer = await offer(sender, email=email)
    invitation = await emailed_link(shop, transfer["id"])
    assert invitation.token not in str([transfer, await sender.own("transfers")])
    assert (await offer(sender, email=f"x{email}"))["code"] == "transfer-pending"
    assert await shop.claim(await shop.account(email)) == 0  # It was not accepted yet.
    # An order token proves no address.
    stranger = await Buyer(shop.backend).buy(shop.free)
    assert (await accept(shop, transfer["token"], bearer(stranger.token))).status_code == 403

    for _ in range(2):
        assert (await accept(shop, invitation.token, bearer(invitation.token))).status_code == 200
    (ticket,) = await invitation.tickets()
    assert (ticket["attendeeName"], bool(ticket["code"])) == ("Zelda", True)
    assert (await sender.call("GET", f"/tickets/{ticket['id']}")).status_code == 403
    assert (await replace(sender, token=invitation.token).call("GET")).status_code == 403

    holder_id = f"guest_{transfer['id']}"
    assert await shop.count("notifications", "email_queue", userId=holder_id) == 2
    assert await shop.count("notifications", "interests", userId=holder_id, active=True) == 1
    for service, collection in (("chat", "contacts"), ("interactions", "attendance")):
        assert await shop.count(service, collection, userId=holder_id) == 0


async def test_withdrawn_invitation_is_revoked_and_emails_are_limited(shop: Shop) -> None:
    sender = await Buyer(shop.backend).buy(shop.free)
    for _ in range(3):
        transfer = await offer(sender, email="typo@example.com")
        invitation = await emailed_link(shop, transfer["id"])
        assert (await sender.call("DELETE", f"/transfers/{transfer['id']}")).status_code == 204
        assert (await accept(shop, invitation.token, bearer(invitation.token))).status_code == 401
    assert (await offer(sender, email="typo@example.com"))["code"] == "daily-limit"


async def test_invitation_does_not_open_ticket_that_another_guest_accepted(shop: Shop) -> None:
    sender = await Buyer(shop.backend).buy(shop.free)
    transfer = await offer(sender, email="first@example.com")
    invitation = await emailed_link(shop, transfer["id"])
    holder = await receive(shop, sender, Buyer(shop.backend))
    assert (len(await holder.tickets()), await invitation.tickets()) == (1, [])


async def test_limit_spans_received_tickets_guest_orders_and_the_account(shop: Shop) -> None:
    sender = await Buyer(shop.backend).buy(shop.free, 3)
    await shop.backend.set_buyer_limit(shop.club, shop.event_id, 2)
    recipient = Buyer(shop.backend)
    owner = await shop.account(recipient.email)
    for _ in range(2):
        await receive(shop, sender, recipient)
    token = (await offer(sender))["token"]
    for is_claimed in (False, True):
        if is_claimed:
            assert await shop.claim(owner) == 2
        responses = [
            await accept(shop, token, await recipient.auth()),
            await accept(shop, token, owner.auth),
            await recipient.checkout(shop.free),
            await shop.backend.checkout(owner, shop.free),
        ]
        assert [response.status_code for response in responses] == [409] * 4


async def test_claim_moves_received_ticket_and_open_offer_to_the_account(shop: Shop) -> None:
    recipient = Buyer(shop.backend)
    holder = await receive(shop, await Buyer(shop.backend).buy(shop.free), recipient)
    (ticket,) = await holder.tickets()
    transfer = await offer(holder)
    owner = await shop.account(recipient.email)
    assert await shop.claim(owner) == 1
    path = f"/tickets/{ticket['id']}"
    assert (await holder.call("GET", path)).json()["code"] == "order-claimed"
    claimed = await shop.backend.ticketing("GET", path, headers=owner.auth)
    assert claimed.json()["code"] == ticket["code"]
    assert await shop.count("interactions", "attendance", userId=owner.id) == 1
    assert await shop.count("ticketing", "guest_links", email=recipient.email) == 0
    assert (await accept(shop, transfer["token"], await Buyer(shop.backend).auth())).is_success


async def test_reissue_and_erasure_of_received_ticket_survive_a_restore(shop: Shop) -> None:
    database = shop.backend.databases["ticketing"]
    sender = await Buyer(shop.backend).buy(shop.free, 2)
    recipient = Buyer(shop.backend)
    links = reissued, erased = [await receive(shop, sender, recipient) for _ in range(2)]
    backup = await database["guest_links"].find({"email": recipient.email}).to_list()
    listed = await shop.backend.ticketing(
        "GET", "/guest-checkout/orders", headers=await recipient.auth()
    )
    assert set(listed.json()["linkTokens"]) == {link.token for link in links}
    (ticket,) = await reissued.tickets()
    await shop.as_club("POST", f"/tickets/{ticket['id']}/reissue", json={"generation": 1})
    assert "Zelda" in (await erased.call("GET", "/personal-data")).text
    assert (await erased.call("DELETE", "/personal-data")).status_code == 204
    returned = (await shop.stored(sender))["tickets"][1]
    assert (returned["status"], returned["attendeeName"]) == ("CANCELLED", "")

    for row in backup:
        await database["guest_links"].replace_one({"_id": row["_id"]}, row, upsert=True)
        entry = await database[revocations.COLLECTION].find_one({"_id": {"$regex": row["_id"]}})
        assert entry is not None
        await database[revocations.RESTORED].insert_one(entry)
    await shop.backend.dependency("ticketing", "guest_links").reapply_revocations(None, None)
    assert [(await link.call("GET", "/personal-data")).status_code for link in links] == [401, 401]
    assert await (await emailed_link(shop, reissued.order_id)).tickets()


async def test_retention_erases_link_thirty_days_after_the_event(shop: Shop) -> None:
    sender = await Buyer(shop.backend).buy(shop.free)
    holder = await receive(shop, sender, Buyer(shop.backend))
    use_cases = shop.backend.dependency("ticketing", "guest_links")
    # The job must not erase the links of other tests.
    links = Mock(wraps=use_cases.links)
    links.unscheduled_event_ids = AsyncMock(return_value=[shop.event_id])

    async def list_due(*arguments: Any) -> list[Any]:
        due = await use_cases.links.list_due(*arguments)
        return [link for link in due if link.id == holder.order_id]

    links.list_due = list_due
    statuses = []
    for days in (0, 400, 429, 431):
        clock = Mock(return_value=utc_now() + timedelta(days=days))
        await replace(use_cases, links=links, clock=clock).erase_expired()
        statuses.append((await holder.call("GET", "/personal-data")).status_code)
    assert statuses == [200, 200, 200, 401]
    assert "Zelda" not in str(await shop.stored(sender))


async def test_guest_resells_to_guest_on_the_waiting_list(shop: Shop) -> None:
    type_id = await shop.backend.sell(shop.club, shop.event_id, type="ONE", quantity=1)
    seller = await Buyer(shop.backend).buy(type_id, pays=True)
    waiting = Buyer(shop.backend)
    link = link_of(shop, (await join(shop, waiting, type_id))["linkToken"])
    assert (await join(shop, waiting, type_id))["linkToken"] == link.token
    neighbour = Buyer(shop.backend, waiting.email.replace("a.", "a", 1))
    assert (await join(shop, neighbour, type_id))["code"] == "already-waiting"
    with_order_token = replace(waiting, token=seller.token)
    assert (await join(shop, with_order_token, type_id))["code"] == "email-not-verified"

    (ticket,) = await seller.tickets()
    assert (await seller.call("PUT", f"/tickets/{ticket['id']}/resale")).status_code == 204
    await offered_entry(link)
    assert (await waiting.cart(type_id)).status_code == 409  # Only the address's owner gets it.
    assert await shop.count("notifications", "email_queue", userId=f"guest_{link.order_id}") == 1
    await replace(waiting, token=link.token).buy(type_id, pays=True)
    assert (await seller.wait_for("refunded"))["refunded"]["amount"] == 15


async def test_entry_is_left_with_its_link_or_claimed_with_its_offer(shop: Shop) -> None:
    type_id = await shop.backend.sell(shop.club, shop.event_id, type="ONE", quantity=1, price=0)
    holder = await Buyer(shop.backend).buy(type_id)
    first, second = Buyer(shop.backend), Buyer(shop.backend)
    leaving, claimed = [
        link_of(shop, (await join(shop, buyer, type_id))["linkToken"]) for buyer in (first, second)
    ]
    path = f"/ticket-types/{type_id}/waiting-list-entry"
    await shop.backend.ticketing("DELETE", path, headers=bearer(leaving.token))
    await holder.call("POST", f"/tickets/{(await holder.tickets())[0]['id']}/return")
    await offered_entry(claimed)
    owner = await shop.account(second.email)
    assert await shop.claim(owner) == 1

    async def has_bought() -> bool:
        return (await shop.backend.checkout(owner, type_id)).is_success

    await eventually(has_bought, every=0.05)


async def test_guest_writes_to_the_organizers_chat_and_gets_the_reply_by_email(shop: Shop) -> None:
    backend = shop.backend
    buyer = Buyer(backend)
    order = await buyer.buy(shop.free)
    path = f"/events/{shop.event_id}/guest-messages"
    body = {"name": "Grace", "text": "Is there a lift?"}
    unconfirmed = await Buyer(backend).buy_unconfirmed(shop.paid, pays=False)
    denied = await backend.ticketing("POST", path, json=body, headers=bearer(unconfirmed.token))
    assert denied.json()["code"] == "email-not-verified"
    tokens = set()
    for token in (buyer.token, order.token):
        response = await backend.ticketing("POST", path, json=body, headers=bearer(token))
        tokens.add(response.json()["linkToken"])
    (link,) = [link_of(shop, token) for token in tokens]
    guest_id = f"guest_{link.order_id}"
    assert await shop.count("chat", "messages", senderId=guest_id) == 2
    message = await backend.databases["chat"]["messages"].find_one({"senderId": guest_id})
    assert message is not None
    path = f"/users/{shop.club.id}/conversations/{message['conversationId']}/messages"
    reply = await backend.chat("POST", path, json={"content": "Yes"}, headers=shop.club.auth)
    assert reply.is_success, reply.text
    assert await shop.count("notifications", "email_queue", userId=guest_id) == 1

    assert "lift" in (await link.call("GET", "/personal-data")).text
    await link.call("DELETE", "/personal-data")
    assert await shop.count("chat", "messages", senderId=guest_id) == 0


async def test_guest_messages_are_limited_per_mailbox(shop: Shop) -> None:
    messages = shop.backend.dependency("ticketing", "guest_messages")
    messages = replace(messages, clock=Mock(return_value=utc_now()))
    email = Buyer(shop.backend).email

    async def send(number: int) -> None:
        caller = guest_identity("guest_address", email.replace("@", f"+{number}@"))
        await messages.send(caller, shop.event_id, name="Grace", text="Hello", language="en")

    for number in range(HOURLY_MESSAGES):
        await send(number)
    with pytest.raises(TooManyRequestsError):
        await send(HOURLY_MESSAGES)
