"""What a suspended organization and its team can still do."""

from client import local_date
from in_process.backend import Backend
from moderation.steps import body_of, error_of
from teams.steps import acting_for, join, verify_email
from ticketing.door.harness import Door

SUSPENDED = (403, "account-suspended")


async def test_suspended_team_refunds_cancels_and_removes_member_but_edits_nothing(
    backend: Backend,
) -> None:
    door = await Door.open(backend, date=local_date(days=3))
    club = door.sale.club
    event_path = f"/{door.sale.event_id}"
    await verify_email(backend, club)
    manager = await join(backend, club, "manager")
    ticket = await door.paid_ticket()
    draft_id = await backend.create_event(club, status="DRAFT")
    await backend.restrict("profile", club.id, "suspend")
    team = acting_for(club, manager)
    confirmed = await backend.stepped_up(club)

    (membership,) = body_of(await backend.users("GET", "/memberships", headers=manager.auth))[
        "memberships"
    ]
    assert membership["isSuspended"]
    refund = await backend.ticketing("POST", f"/orders/{ticket.order_id}/refund", headers=team)
    assert body_of(refund)["refunded"]["amount"] == 15
    edit = {"status": "CANCELLED", "title": "Pay by wire"}
    denied = [
        await backend.events("PUT", event_path, json=edit, headers=team),
        await backend.events("DELETE", f"/{draft_id}", headers=team),
    ]
    assert [response.status_code for response in denied] == [403, 403]
    for method, path in (("PUT", ""), ("POST", "/onboarding"), ("POST", "/dashboard-link")):
        url = f"/organizations/{club.id}/seller{path}"
        assert error_of(await backend.ticketing(method, url, headers=confirmed)) == SUSPENDED
    body_of(await backend.events("DELETE", event_path, headers=confirmed))
    event = body_of(await backend.events("GET", event_path, headers=club.auth))
    assert event["status"] == "CANCELLED"
    assert (await backend.events("DELETE", event_path, headers=confirmed)).status_code == 403

    member_path = f"/organizations/{club.id}/members/{manager.id}"
    promotion = await backend.users("PUT", member_path, json={"role": "owner"}, headers=confirmed)
    assert error_of(promotion) == SUSPENDED
    assert (await backend.users("DELETE", member_path, headers=confirmed)).is_success
    await backend.restrict("profile", club.id)


async def test_suspended_organizer_runs_door_and_finds_orders_but_gets_no_names(
    backend: Backend,
) -> None:
    cohost = await backend.register("organization")
    door = await Door.open(backend, collaboratorIds=[cohost.id])
    await backend.accept_invitation(cohost, door.sale.event_id)
    club = door.sale.club
    event = f"/events/{door.sale.event_id}"
    scanned, by_id = await door.tickets(2)
    name = (await door.held(scanned.id))["attendeeName"]
    await door.send("POST", f"{event}/guests", ticketTypeId=door.sale.type_id, name="Greta Guest")
    lead = await door.phone("lead")
    assert (await lead.synced(scanned))["name"] == name
    await backend.restrict("profile", club.id, "suspend")

    orders = f"/organizations/{club.id}/orders"
    for path in (f"{event}/attendees/csv", f"{orders}/csv", f"{event}/waiting-list"):
        assert error_of(await door.send("GET", path)) == SUSPENDED, path
    responses = [
        *await lead.sync(),
        await lead.post("scans", **lead.entry(scanned, "in")),
        await door.send("POST", f"/tickets/{by_id.id}/admission"),
        await door.send("GET", "scans"),
        await door.send("GET", f"{event}/attendees?name={name}"),
        await backend.ticketing("GET", f"{event}/attendees", headers=cohost.auth),
        await door.send("GET", f"{event}/orders"),
        await door.send("GET", f"{orders}?query={name}"),
        await door.send("GET", f"/orders/{scanned.order_id}"),
    ]
    for response in responses:
        assert scanned.id in response.text or by_id.id in response.text, response.url
        for secret in (name, door.holder.id, door.holder.username):
            assert secret not in response.text, response.url
    for search in (f"{event}/attendees?name=", f"{orders}?query="):
        response = await door.send("GET", search + name[:-1])
        assert (response.status_code, scanned.id in response.text) == (200, False), search
    assert {row.get("name") for row in lead.tickets.values()} == {None, "Greta Guest"}
    chats = f"/users/{club.id}/conversations/search"
    assert body_of(await backend.chat("GET", chats, headers=club.auth))["items"] == []

    await backend.restrict("profile", club.id)
    assert (await lead.synced(scanned))["name"] == name
