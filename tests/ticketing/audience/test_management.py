"""Segments, imports, exports, the sender, and the search for orders by address."""

import csv
import io
from dataclasses import replace
from datetime import timedelta

import pytest

from services.contracts import audience as contract
from services.kit.runtime.clock import utc_now
from services.ticketing.core.application import bulk_guard
from services.ticketing.guest_checkout.storage import MongoGuestBuyerOrders
from ticketing.audience.club import Club, address, import_text
from ticketing.guest_checkout.buyer import Buyer, Link
from ticketing.moderation import audit_entries

ROME = {"name": "Club", "road": "Via Giulia", "city": "Roma", "lat": 41.9, "lon": 12.5}


async def check_in(club: Club, link: Link, *, days_ago: int) -> None:
    """Mark an order's ticket as used, and move its event into the past."""
    start = utc_now() - timedelta(days=days_ago)
    used = {"tickets.0.status": "USED", "tickets.0.usedAt": start}
    await club.database["orders"].update_one({"_id": link.order_id}, {"$set": used})
    date = start.replace(tzinfo=None).isoformat()
    await club.database["events"].update_one({"_id": club.event_id}, {"$set": {"date": date}})


async def test_bought_follows_refunds_and_transfers_on_own_events_only(club: Club) -> None:
    backend = club.backend
    other = await Club.open(backend)
    emails = refunded, sender, receiver, elsewhere = [address() for _ in range(4)]
    member = await club.member()
    await club.add(*emails, member.email)
    await backend.checkout(member, club.free)
    await other.guest_order(elsewhere, ticks=False)
    refunded_link = await club.guest_order(refunded, is_typed=True, ticks=False)
    sender_link = await club.guest_order(sender, ticks=False)
    assert await club.emails(activity="bought") == {refunded, sender, member.email}
    assert await club.emails(activity="bought", eventIds=[other.event_id]) == set()

    await club.call("POST", f"/orders/{refunded_link.order_id}/refund")
    (ticket_id,) = (await sender_link.order())["ticketIds"]
    offer = (await sender_link.call("POST", f"/tickets/{ticket_id}/transfer")).json()
    body = {"token": offer["token"], "attendeeName": "Zelda"}
    headers = await Buyer(backend, receiver).auth()
    await backend.ticketing("POST", "/transfer-acceptance", json=body, headers=headers)
    assert await club.emails(activity="bought") == {receiver, member.email}
    assert await club.emails(activity="attended") == set()
    assert await club.audience("GET", "/size", params={"activity": "bought"}) == {"count": 2}

    await backend.events("DELETE", f"/{club.event_id}", headers=club.owner.auth)
    await backend.wait_for_cancellation(club.event_id, club.owner)
    await backend.order(
        member,
        (await club.database["orders"].distinct("_id", {"userId": member.id}))[0],
        "CANCELLED",
    )
    assert (await club.audience("GET", "/size"))["count"] == 5
    assert member.email not in await club.emails(activity="bought")


async def test_visits_and_cities_outlast_the_retention_of_guest_orders(club: Club) -> None:
    rome = await Club.open(club.backend, club.owner, location=ROME)
    regular, lapsed, absent, no_consent = (address() for _ in range(4))
    links = [await rome.guest_order(email) for email in (regular, lapsed, absent)]
    links.append(await rome.guest_order(no_consent, ticks=False))
    for link in (links[0], links[1], links[3]):
        await check_in(rome, link, days_ago=100)
    await check_in(club, await club.guest_order(regular), days_ago=3)

    async def check_segments() -> None:
        assert await club.emails(city="ROMA") == {regular, lapsed, absent}
        assert await club.emails(activity="attended", city="Roma") == {regular, lapsed}
        assert await club.emails(activity="attended", eventIds=[club.event_id]) == {regular}
        assert await club.emails(visitedWithinDays=7) == {regular}
        assert await club.emails(notVisitedForDays=30) == {lapsed}

    assert (await club.audience("GET", ""))["cities"] == ["Cesena", "Roma"]
    await check_segments()
    await MongoGuestBuyerOrders(club.database).schedule_erasure([rome.event_id], utc_now())
    await club.backend.dependency("ticketing", "guest_buyer_data").erase_expired()
    assert "@" not in str(await club.database["orders"].find({"eventId": rome.event_id}).to_list())
    await check_segments()
    await club.add(no_consent)
    assert no_consent not in await club.emails(city="Roma")


async def test_import_needs_a_declaration_and_is_all_or_nothing(club: Club) -> None:
    backend = club.backend
    for text, fields, field in (
        (address(), {"hasConsent": False}, "hasConsent"),
        (address(), {"origin": " "}, "origin"),
        (f"{address()}\nada@", {}, "text"),
    ):
        response = await import_text(backend, club.owner, text, **fields)
        assert (response.status_code, f"{field}:" in response.text) == (400, True)
    assert await club.emails() == set()

    emails = [address() for _ in range(1_001)]
    assert await club.add(*emails) == {"added": 1_001, "unchanged": 0, "skipped": 0}
    (record,) = (await club.contact(emails[0]))["records"]
    summary = await club.audience("GET", "", params={"wordingLanguage": "it"})
    assert (record["wording"], record["origin"]) == (summary["declaration"], "Door list")

    first = await club.internal(contract.CONTACT_IDS_PATH, {"segment": {}, "limit": 1_000})
    last = await club.internal(
        contract.CONTACT_IDS_PATH, {"segment": {}, "after": first["contactIds"][-1]}
    )
    assert (first["hasMore"], last["hasMore"]) == (True, False)
    assert len({*first["contactIds"], *last["contactIds"]}) == summary["subscribers"] == 1_001


async def test_dry_run_subscribes_no_address_and_skipping_keeps_the_valid_rows(club: Club) -> None:
    email = address()
    text = f"{email}\nada@"
    fields = {"hasConsent": False, "origin": "", "isDryRun": True}
    forecast = (await import_text(club.backend, club.owner, text, **fields)).json()
    assert (forecast["added"], forecast["errors"][0]["row"]) == (1, 2)
    assert await club.emails() == set()

    await import_text(club.backend, club.owner, text, skipsInvalid=True)
    assert await club.emails() == {email}


async def test_organizer_cannot_reach_the_contacts_of_another(club: Club) -> None:
    email = address()
    await club.add(email)
    contact_id = (await club.contact(email))["id"]
    other = replace(club, owner=await club.backend.register("organization"))
    assert await other.contact(email) is None
    assert await other.internal(contract.RECIPIENTS_PATH, {"contactIds": [contact_id]}) == []
    path = f"/organizations/{other.owner.id}/audience/contacts/{contact_id}"
    assert (
        await club.backend.ticketing("DELETE", path, headers=other.owner.auth)
    ).status_code == 404
    path = contract.SUPPRESSIONS_PATH.format(organization_id=other.owner.id)
    body = {"contactId": contact_id, "reason": "bounce"}
    headers = await club.backend.service()
    assert (await club.backend.ticketing("POST", path, json=body, headers=headers)).is_client_error
    assert await club.emails() == {email}


async def test_export_needs_step_up_is_audited_and_has_no_formulas(club: Club) -> None:
    backend = club.backend
    left = address()
    await import_text(backend, club.owner, f"-1+2@example.com\n{left}", origin="=cmd()")
    await club.unsubscribe(left)
    path = f"/organizations/{club.owner.id}/audience/csv"
    with backend.without_step_up():
        denied = await backend.ticketing("GET", path, headers=club.owner.auth)
    assert denied.json()["code"] == "step-up-required"

    export = await backend.ticketing("GET", path, headers=await backend.stepped_up(club.owner))
    _header, row = csv.reader(io.StringIO(export.text))
    assert (row[0], row[3], row[-1]) == ("'-1+2@example.com", "import", "'=cmd()")
    actions = [entry["action"] for entry in await audit_entries(backend, club.owner.id)]
    assert actions.count("organization.export-audience") == 1
    assert (await club.add(export.text))["unchanged"] == 1


async def test_sender_is_verified_only_while_approved_and_visible(club: Club) -> None:
    backend = club.backend
    path = contract.SENDER_PATH.format(organization_id=club.owner.id)
    headers = await backend.service()

    async def sender() -> dict[str, object]:
        return dict((await backend.ticketing("GET", path, headers=headers)).json())

    await backend.set_seller(club.owner)
    await club.call("POST", f"/organizations/{club.owner.id}/seller/verification")
    assert ((await sender())["isVerified"], (await sender())["postalAddress"]) == (False, "")
    row = await club.database["sellers"].find_one({"userId": club.owner.id})
    assert row is not None
    decision = {"decision": "approve", "fingerprint": row["verification"]["fingerprint"]}
    admin = await backend.administrator()
    url = f"/admin/verifications/{club.owner.id}/decision"
    (await backend.ticketing("POST", url, json=decision, headers=admin.auth)).raise_for_status()
    assert all((await sender()).values())
    await backend.restrict("profile", club.owner.id, "suspend")
    assert not (await sender())["isVerified"]
    await backend.restrict("profile", club.owner.id)


async def test_order_search_by_address_finds_own_orders_and_limits_guessing(
    club: Club, monkeypatch: pytest.MonkeyPatch
) -> None:
    backend = club.backend
    other = await Club.open(backend)
    member, elsewhere = await club.member(), await club.member()
    guest_email = address()
    link = await club.guest_order(guest_email, ticks=False)
    order_id = (await backend.checkout(member, club.free)).json()["orderId"]
    await backend.checkout(elsewhere, other.free)
    path = f"/organizations/{club.owner.id}/orders"

    async def found(query: str) -> list[str]:
        return [
            item["id"] for item in (await club.call("GET", path, params={"query": query}))["items"]
        ]

    assert await found(f" {guest_email.upper()} ") == [link.order_id]
    assert await found(member.email) == [order_id]
    assert await found(elsewhere.email) == await found(guest_email[:-5]) == []
    await backend.restrict("profile", club.owner.id, "suspend")
    assert await found(member.email) == []
    await backend.restrict("profile", club.owner.id)

    monkeypatch.setattr(bulk_guard, "ADDRESS_LOOKUPS_PER_HOUR", 0)
    for url in (path, f"{path}/csv"):
        params = {"query": member.email}
        response = await backend.ticketing("GET", url, params=params, headers=club.owner.auth)
        assert response.status_code == 429
