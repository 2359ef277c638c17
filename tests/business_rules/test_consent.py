"""Invitations, attendance privacy, blocks, and who may write to whom."""

import httpx

from business_rules.club import Club, error
from client import Person


async def write_first(club: Club, sender: Person, recipient: Person) -> httpx.Response:
    await club.backend.drain()
    route = f"chat POST /users/{sender.id}/conversations"
    return await club.call(route, sender, recipientId=recipient.id, content="Hello")


async def test_invitation_grants_nothing_until_accepted_and_after_leaving(club: Club) -> None:
    invitee = await club.backend.register("organization")
    await club.publish(collaboratorIds=[invitee.id])

    async def privileges() -> set[bool]:
        await club.backend.drain()
        page = await club.json(f"events GET /search?organizationId={invitee.id}")
        attendees = await club.call("ticketing GET /events/{event}/attendees", invitee)
        event = await club.call("events GET /{event}")
        return {bool(page["items"]), attendees.is_success, invitee.id in event.text}

    for _ in range(2):  # The second time, the guests' response is cached.
        assert (await club.json("events GET /{event}", club.organizer))["invitedIds"] == [
            invitee.id
        ]
        assert await privileges() == {False}
    assert "collaboration-invited" in await club.notifications(invitee)
    assert len((await club.json("events GET /invitations", invitee))["items"]) == 1

    await club.backend.accept_invitation(invitee, club.event_id)
    assert await privileges() == {True}
    await club.json("events DELETE /{event}/collaboration", invitee)
    await club.edit(collaboratorIds=[invitee.id])
    assert await privileges() == {False}


async def test_block_prevents_and_hides_invitations(club: Club) -> None:
    invitee = await club.backend.register("organization")
    await club.publish(collaboratorIds=[invitee.id])
    await club.backend.set_block(invitee, club.organizer)
    await club.backend.drain()

    assert (await club.json("events GET /invitations", invitee))["items"] == []
    assert (await club.call("events PUT /{event}/collaboration", invitee)).status_code == 404
    response = await club.backend.post_event(club.organizer, collaboratorIds=[invitee.id])
    assert response.status_code == 400


async def test_future_attendance_is_counted_but_named_only_after_opt_in(club: Club) -> None:
    await club.backend.buy(club.guest, await club.sell())
    await club.backend.drain()

    async def disclosures() -> set[bool]:
        participants = await club.json("interactions GET /events/{event}/participants")
        assert participants["totalItems"] == 1
        route = "interactions GET /users/{guest}/participations"
        return {
            bool(participants["items"]),
            bool((await club.json(route))["items"]),
            bool((await club.json(route + "?organizationId={organizer}"))["totalItems"]),
            (await club.json(route + "/{event}"))["hasParticipated"],
        }

    assert await disclosures() == {False}
    await club.json(
        "interactions PUT /users/{guest}/privacy",
        club.guest,
        hidesLikes=False,
        hidesAttendance=False,
        showsFutureAttendance=True,
    )
    assert await disclosures() == {True}


async def test_block_hides_earlier_notifications_and_messages_until_unblock(club: Club) -> None:
    await club.backend.follow(club.guest, club.organizer)
    await write_first(club, club.guest, club.organizer)
    for is_blocked, count in ((True, 0), (False, 1)):
        await club.backend.set_block(club.organizer, club.guest, active=is_blocked)
        assert len(await club.notifications(club.organizer)) == count
        assert await club.json("notifications GET /unread-count", club.organizer) == count
        await club.json("notifications POST /read-all", club.organizer)
        unread = await club.json("chat GET /users/{organizer}/unread/count", club.organizer)
        page = await club.json("chat GET /users/{organizer}/conversations", club.organizer)
        assert unread["unreadCount"] == len(page["items"]) == count


async def test_blocked_buyer_can_still_message_organizer(club: Club) -> None:
    await club.backend.buy(club.guest, await club.sell())
    await club.backend.set_block(club.organizer, club.guest)
    assert (await write_first(club, club.guest, club.organizer)).status_code == 201

    page = await club.json("chat GET /users/{organizer}/conversations", club.organizer)
    assert page["items"][0]["member"]["username"] == club.guest.username


async def test_cancelled_free_ticket_does_not_bypass_block(club: Club) -> None:
    await club.backend.set_block(club.organizer, club.guest)
    order_id = (await club.backend.checkout(club.guest, await club.sell(price=0))).json()["orderId"]
    await club.json(f"ticketing POST /orders/{order_id}/refund", club.organizer)
    assert (await write_first(club, club.guest, club.organizer)).status_code == 400


async def test_organization_can_start_chat_only_with_followers_and_buyers(club: Club) -> None:
    buyer = await club.backend.register()
    assert error(await write_first(club, club.organizer, club.guest)) == (403, "not-a-contact")
    await club.backend.follow(club.guest, club.organizer)
    await club.backend.buy(buyer, await club.sell())
    for member in (club.guest, buyer):
        assert (await write_first(club, club.organizer, member)).status_code == 201


async def test_message_flood_is_rejected_with_retry_after(club: Club) -> None:
    conversation_id = await club.backend.start_conversation(club.guest, club.organizer)
    route = f"chat POST /users/{club.guest.id}/conversations/{conversation_id}/messages"
    responses = [await club.call(route, club.guest, content="Hello?") for _ in range(30)]
    assert [response.status_code for response in responses] == [201] * 29 + [429]
    assert int(responses[-1].headers["Retry-After"]) > 0


async def test_notifications_show_current_name_and_title(club: Club) -> None:
    await club.publish()
    await club.backend.drain()
    await club.json("interactions POST /events/{event}/likes", club.guest, userId=club.guest.id)
    await club.edit(title="New title")
    await club.json(
        "users PUT /{guest}",
        club.guest,
        accountDTO={"darkMode": True, "language": "en"},
        profileDTO={"name": "New name"},
    )

    like = (await club.notifications(club.organizer))["like"]
    assert (like["userName"], like["eventName"]) == ("New name", "New title")
