"""What organizers, door staff and barred people see of a bar, and what erasures do to it."""

from dataclasses import replace
from datetime import timedelta
from typing import Any

from client import Person, eventually
from in_process.backend import Backend
from services.kit.runtime.clock import instant_text, utc_now
from services.ticketing.accounting.domain.identities import mailbox_key
from teams.steps import acting_for, join, verify_email
from ticketing.door.harness import Door, Phone
from ticketing.guest_checkout.buyer import Buyer
from ticketing.guest_checkout.shop import Shop
from ticketing.live_sale import LiveSale
from ticketing.moderation import error_of


async def bar(backend: Backend, club: Person, **person: str) -> Any:
    expires_at = instant_text(utc_now() + timedelta(days=90))
    body = {"name": "Max Power", "reason": "Fight", "expiresAt": expires_at, **person}
    path = f"/organizations/{club.id}/bars"
    response = await backend.ticketing("POST", path, json=body, headers=club.auth)
    return response.raise_for_status().json()


async def warnings(phone: Phone) -> Any:
    return (await phone.sync())[-1].json().get("barredTickets", [])


async def warned_ids(sale: LiveSale) -> list[str]:
    return [item["ticketId"] for item in (await sale.call("GET", "barred-tickets"))["items"]]


async def export(backend: Backend, person: Person) -> str:
    headers = await backend.service()
    return (await backend.ticketing("GET", f"/internal/people/{person.id}", headers=headers)).text


async def erase(backend: Backend, person: Person) -> None:
    await backend.delete_account(person)

    async def is_erased() -> bool:
        rows = await backend.databases["ticketing"]["bars"].find().to_list()
        return person.id not in str(rows)

    await eventually(is_erased, every=0.02)


async def test_only_door_leads_are_warned_and_the_ticket_stays_valid(backend: Backend) -> None:
    door = await Door.open(backend)
    club = door.sale.club
    first, second, third = await door.tickets(3)
    lead = await door.phone("lead")
    scanner = await door.phone()
    assert await warnings(lead) == []
    entry = await bar(backend, club, email=door.holder.email.upper())

    assert {(item["ticketId"], item["name"], item["reason"]) for item in await warnings(lead)} == {
        (ticket.id, "Max Power", "Fight") for ticket in (first, second, third)
    }
    assert await warnings(scanner) == []
    assert await scanner.scan(first) == "accepted"
    assert [item["ticketId"] for item in await warnings(lead) if item["isCheckedIn"]] == [first.id]
    await verify_email(backend, club)
    for role, ticket in (("scanner", second), ("door-lead", third)):
        headers = acting_for(club, await join(backend, club, role))
        body = {"code": ticket.code}
        result = (await backend.ticketing("POST", "/admission", json=body, headers=headers)).json()
        assert (result["admitted"], "isBarred" in result) == (True, role == "door-lead")

    await backend.restrict("profile", club.id, "suspend")
    assert {(item["attendeeName"], item["name"]) for item in await warnings(lead)} == {("", "")}
    await backend.restrict("profile", club.id)
    (await door.send("DELETE", f"/organizations/{club.id}/bars/{entry['id']}")).raise_for_status()
    assert await warnings(lead) == []


async def test_co_host_is_warned_without_the_entry_and_its_own_list_does_not_apply(
    backend: Backend,
) -> None:
    club, co_host = [await backend.register("organization") for _ in range(2)]
    buyer = await backend.register()
    event_id = await backend.create_event(club, collaboratorIds=[co_host.id])
    await backend.accept_invitation(co_host, event_id)
    await backend.drain()
    type_id = await backend.sell(club, event_id, price=0)
    await bar(backend, co_host, username=buyer.username)
    (await backend.checkout(buyer, type_id)).raise_for_status()
    await bar(backend, club, username=buyer.username)

    path = f"/events/{event_id}/barred-tickets"
    (item,) = (await backend.ticketing("GET", path, headers=co_host.auth)).json()["items"]
    assert (item["attendeeName"], item["name"], item["reason"]) == (buyer.username, "", "")


async def test_typed_address_is_not_revealed_as_barred_and_cannot_be_corrected_to(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    guest = Buyer(backend)
    await bar(backend, sale.club, email=guest.email.replace("a.", "a", 1).replace("@", "+x@"))

    typed = await guest.check_out(await guest.cart(sale.type_id), sale.type_id)
    assert error_of(typed) == (403, "confirmation-required")
    assert "barred" not in typed.text
    assert error_of(await guest.checkout(sale.type_id)) == (403, "barred")
    link = await Buyer(backend).buy_unconfirmed(sale.type_id)
    correction = await link.call("PUT", "/address", json={"email": guest.email})
    assert error_of(correction) == (409, "not-correctable")


async def test_barred_guest_stays_hidden_and_escapes_by_neither_correction_nor_erasure(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    guest = Buyer(backend)
    link = await guest.buy_unconfirmed(sale.type_id)
    ticket_ids = (await link.order())["ticketIds"]
    entry = await bar(backend, sale.club, ticketId=ticket_ids[0])
    assert entry.keys() == {"id", "name", "reason", "createdAt", "expiresAt"}
    assert guest.email not in await export(backend, sale.club)
    assert "Fight" in (await link.call("GET", "/personal-data")).text

    (await link.call("PUT", "/address", json={"email": "other@example.com"})).raise_for_status()
    assert await warned_ids(sale) == ticket_ids
    (await link.call("DELETE", "/personal-data")).raise_for_status()
    assert await warned_ids(sale) == ticket_ids
    # The address was only typed, so its owner is not barred.
    assert (await guest.checkout(sale.type_id)).is_success


async def test_unverified_account_neither_learns_of_a_bar_nor_passes_one_on(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend, price=0)
    spy, troublemaker = await backend.register(), await backend.register()
    await bar(backend, sale.club, email=spy.email.replace("@", "+own@"))
    assert error_of(await backend.checkout(spy, sale.type_id)) == (403, "email-not-verified")

    (await backend.checkout(troublemaker, sale.type_id)).raise_for_status()
    (attendee,) = (await sale.call("GET", "attendees"))["items"]
    for person in ({"ticketId": attendee["ticketId"]}, {"username": troublemaker.username}):
        await bar(backend, sale.club, **person)
    assert error_of(await backend.checkout(troublemaker, sale.type_id)) == (403, "barred")
    assert (await Buyer(backend, troublemaker.email).checkout(sale.type_id)).is_success
    assert await warned_ids(sale) == [attendee["ticketId"]]


async def test_complimentary_ticket_is_not_sent_to_a_barred_address(backend: Backend) -> None:
    sale = await LiveSale.open(backend)
    await verify_email(backend, sale.club)
    await bar(backend, sale.club, email="max@example.com")
    fields = {"ticketTypeId": sale.type_id, "name": "Max", "email": "Max+vip@example.com"}
    response = await sale.send("POST", "complimentary-tickets", sale.club, **fields)
    assert error_of(response) == (409, "recipient-barred")


async def test_account_that_claims_a_barred_guest_order_stays_barred_with_a_new_address(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend, price=0)
    shop = Shop(backend, sale.club, sale.event_id, "", sale.type_id)
    guest = Buyer(backend)
    ticket_ids = (await (await guest.buy(sale.type_id)).order())["ticketIds"]
    await bar(backend, sale.club, email=guest.email)
    person = await shop.account(guest.email)
    users = backend.databases["ticketing"]["users"]
    await users.update_one({"_id": person.id}, {"$set": {"mailbox_key": mailbox_key(guest.email)}})
    assert await shop.claim(person) == 1

    await users.update_one({"_id": person.id}, {"$set": {"mailbox_key": mailbox_key(person.email)}})
    claims = {"user_id": person.id, "email": person.email, "email_verified": True}
    moved = replace(person, access=backend._issuer.sign(person.id, ["member"], **claims))
    assert error_of(await backend.checkout(moved, sale.type_id)) == (403, "barred")
    assert await warned_ids(sale) == ticket_ids


async def test_entry_is_exported_outlasts_its_account_and_is_erased_with_the_organization(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    person = await backend.register()
    await verify_email(backend, person)
    order, _ = await sale.buy(person)
    await bar(backend, sale.club, username=person.username)
    assert "Fight" in await export(backend, person)
    assert "Fight" in await export(backend, sale.club)

    await erase(backend, person)
    (entry,) = (await sale.call("GET", f"/organizations/{sale.club.id}/bars"))["items"]
    assert "username" not in entry
    assert await warned_ids(sale) == order["ticketIds"]
    assert error_of(await Buyer(backend, person.email).checkout(sale.type_id)) == (403, "barred")
    await erase(backend, sale.club)
