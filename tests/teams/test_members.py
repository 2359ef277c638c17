"""Invitations, memberships, and what a member can and cannot reach."""

import asyncio
import json
import time
from datetime import timedelta
from types import SimpleNamespace
from typing import Any

import httpx
import pytest

from client import PASSWORD, Person, eventually, picture
from in_process.backend import Backend
from services.contracts.teams import HEADER
from services.kit.http import middleware
from services.kit.runtime import logs
from services.kit.runtime.clock import utc_now
from services.users.application import team_models, throttle
from services.users.storage.teams import MongoTeams
from teams.steps import accept, acting_for, invite, join, post_invitation, verified, verify_email


@pytest.fixture
async def club(backend: Backend) -> Person:
    return await verified(backend, "organization")


def error(response: httpx.Response) -> tuple[int, str]:
    return response.status_code, response.json().get("code")


async def team(backend: Backend, club: Person) -> Any:
    return (await backend.users("GET", f"/organizations/{club.id}/team", headers=club.auth)).json()


async def preview(backend: Backend, token: str) -> httpx.Response:
    return await backend.users("POST", "/invitations/preview", json={"token": token})


async def is_verified(backend: Backend, user_id: str) -> bool:
    return bool((await backend.dependency("users", "contacts").get(user_id)).is_verified)


@pytest.mark.smoke
async def test_invitation_is_accepted_once_and_verifies_only_the_invitee(
    backend: Backend, club: Person
) -> None:
    invitee = await backend.register()
    _, token = await invite(backend, club, invitee.email.upper(), "scanner", eventIds=["e"])
    shown = (await preview(backend, token)).json()
    assert (shown["email"], shown["hasAccount"]) == (invitee.email, True)
    stranger = await backend.register()
    assert error(await accept(backend, stranger, token)) == (403, "invitation-for-another-address")
    assert error(await accept(backend, invitee, "x" * 43)) == (404, "invitation-not-found")
    assert not await is_verified(backend, stranger.id)
    assert not await is_verified(backend, invitee.id)

    responses = await asyncio.gather(*(accept(backend, invitee, token) for _ in range(3)))
    assert sorted(response.status_code for response in responses) == [200, 404, 404]
    assert await is_verified(backend, invitee.id)
    (membership,) = (await backend.users("GET", "/memberships", headers=invitee.auth)).json()[
        "memberships"
    ]
    assert membership["organizationId"] == club.id
    assert membership["permissions"] == ["check-in", "read-events"]
    assert membership["eventIds"] == ["e"]
    assert (await team(backend, club))["invitations"] == []
    assert error(await post_invitation(backend, club, invitee.email)) == (409, "already-a-member")


async def test_registration_with_invitation_verifies_only_the_invited_address(
    backend: Backend, club: Person
) -> None:
    email = f"door-{club.id}@example.com"
    _, replaced = await invite(backend, club, email)
    _, token = await invite(backend, club, email)
    assert (await preview(backend, token)).json()["hasAccount"] is False

    async def register(email: str, token: str) -> httpx.Response:
        account = {"name": "Dora", "email": email, "password": PASSWORD, "role": "member"}
        return await backend.users(
            "POST",
            "/session/registration",
            json={**account, "invitationToken": token},
            headers={"Origin": backend.servers.url("users")},
        )

    assert error(await register(f"x{email}", token)) == (403, "invitation-for-another-address")
    assert error(await register(email, replaced)) == (404, "invitation-not-found")
    assert await is_verified(backend, (await register(email.upper(), token)).json()["id"])
    uninvited = await register(f"x{email}", "")
    assert not await is_verified(backend, uninvited.json()["id"])


async def test_replaced_revoked_and_expired_invitations_are_invalid(
    backend: Backend, club: Person
) -> None:
    _, replaced = await invite(backend, club, "a@example.com")
    revoked_id, revoked = await invite(backend, club, "a@example.com")
    expired_id, expired = await invite(backend, club, "b@example.com")
    other = await verified(backend, "organization")
    for organization, status in ((other, 200), (club, 404)):
        path = f"/organizations/{organization.id}/invitations/{revoked_id}"
        await backend.users("DELETE", path, headers=organization.auth)
        assert (await preview(backend, revoked)).status_code == status
    await backend.databases["users"]["team_invitations"].update_one(
        {"_id": expired_id}, {"$set": {"expiresAt": utc_now() - timedelta(seconds=1)}}
    )
    for token in (replaced, revoked, expired):
        assert error(await preview(backend, token)) == (404, "invitation-not-found")


async def test_invalid_invitations_are_rejected(backend: Backend, club: Person) -> None:
    unverified = await backend.register("organization")
    assert error(await post_invitation(backend, unverified, "a@example.com")) == (
        403,
        "email-not-verified",
    )
    assert (
        await post_invitation(backend, await verified(backend), "a@example.com")
    ).status_code == 403
    assert error(await post_invitation(backend, club, club.email)) == (409, "already-a-member")
    for email, role, event_ids in (
        ("a@example.com\nBcc: b@example.com", "scanner", None),
        ("a@example.com", "owner", ["e"]),
        ("a@example.com", "scanner", []),
        ("a@example.com", "king", None),
    ):
        response = await post_invitation(backend, club, email, role, eventIds=event_ids)
        assert response.status_code == 400


async def test_invitations_and_teams_are_limited(
    backend: Backend, club: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(team_models, "MAX_TEAM_SIZE", 2)
    monkeypatch.setattr(team_models, "MAX_TEAMS_PER_USER", 0)
    monkeypatch.setattr(throttle, "INVITATIONS_PER_DAY", 6)
    invitee = await verified(backend)
    tokens = [(await invite(backend, club, invitee.email))[1] for _ in range(3)]
    assert (await post_invitation(backend, club, invitee.email)).status_code == 429
    assert error(await accept(backend, invitee, tokens[-1])) == (409, "too-many-teams")
    concurrent = [post_invitation(backend, club, f"{name}@example.com") for name in "abc"]
    assert sorted(item.status_code for item in await asyncio.gather(*concurrent)) == [201, 409, 409]
    assert (await post_invitation(backend, club, "d@example.com")).status_code == 429


async def test_token_is_stored_nowhere(backend: Backend, club: Person) -> None:
    invitation_id, token = await invite(backend, club, "secret@example.com")
    await backend.drain()
    users = backend.databases["users"]
    invitation = await users["team_invitations"].find_one({"_id": invitation_id})
    message = await users["outbox"].find_one({"key": invitation_id})
    email = await backend.databases["notifications"]["email_queue"].find_one(
        {"metadata.invitationId": invitation_id}
    )
    assert invitation
    assert message
    assert email
    assert token not in repr([invitation, message, email, await team(backend, club)])
    assert "secret@" not in repr([message, email])
    # Null is the highest priority.
    assert email["isBulk"] is None


async def test_removal_and_demotion_take_effect_in_every_service_within_5_seconds(
    backend: Backend, club: Person
) -> None:
    removed, demoted, leaving = [await join(backend, club, "owner") for _ in range(3)]
    days = "days?from=2026-01-01&to=2026-01-02"
    urls = [
        f"{backend.servers.url('users')}/organizations/{club.id}/team",
        f"{backend.servers.url('events')}/venues",
        f"{backend.servers.url('ticketing')}/organizations/{club.id}/sales/{days}",
        f"{backend.servers.url('interactions')}/organizations/{club.id}/views/{days}",
    ]

    async def statuses() -> set[int]:
        return {
            (await backend.http.get(url, headers=acting_for(club, member))).status_code
            for url in urls
            for member in (removed, demoted, leaving)
        }

    tokens = [
        (await invite(backend, club, f"{member.id}@example.com", "owner", by=member))[1]
        for member in (removed, demoted, leaving)
    ]
    assert await statuses() == {200}
    path = f"/organizations/{club.id}/members"
    await backend.users("DELETE", f"{path}/{removed.id}", headers=club.auth)
    await backend.users("PUT", f"{path}/{demoted.id}", json={"role": "scanner"}, headers=club.auth)
    await backend.users("DELETE", f"/memberships/{club.id}", headers=leaving.auth)
    changed_at = time.monotonic()
    assert [(await preview(backend, token)).status_code for token in tokens] == [404] * 3
    await asyncio.sleep(changed_at + 3.1 - time.monotonic())
    assert await statuses() == {403}


async def test_member_cannot_reach_what_the_organization_bought(
    backend: Backend, club: Person
) -> None:
    seller = await backend.register("organization")
    event_id = await backend.create_event(seller, poster=picture())
    order = await backend.buy(club, await backend.sell(seller, event_id))
    path = f"/orders/{order['id']}"

    async def receipts() -> Any:
        return (await backend.ticketing("GET", path, headers=club.auth)).json().get("receipts")

    receipt_path = f"/receipts/{(await eventually(receipts))[0]['id']}/pdf"
    owner = await join(backend, club, "owner")
    for method, url in (
        ("GET", path),
        ("POST", f"{path}/cancellation"),
        ("POST", f"{path}/refund/retry"),
        ("GET", receipt_path),
    ):
        assert (
            await backend.ticketing(method, url, headers=acting_for(club, owner))
        ).status_code == 403
        assert (await backend.ticketing(method, url, headers=club.auth)).status_code == 200

    await verify_email(backend, seller)
    for event_ids, status in (([event_id], 200), (["other"], 403)):
        headers = acting_for(seller, await join(backend, seller, "finance", event_ids))
        assert (await backend.ticketing("GET", receipt_path, headers=headers)).status_code == status
        orders = f"/organizations/{seller.id}/orders?eventId={event_id}"
        assert (await backend.ticketing("GET", orders, headers=headers)).status_code == status


async def test_member_does_not_get_the_payment_page_of_the_organization(
    backend: Backend, club: Person
) -> None:
    event_id = await backend.create_event(club, poster=picture())
    await backend.checkout(club, await backend.sell(club, event_id))
    path = f"/events/{event_id}/orders"
    (order,) = (await backend.ticketing("GET", path, headers=club.auth)).json()["items"]
    headers = acting_for(club, await join(backend, club, "owner"))
    for url in (path, f"/orders/{order['id']}"):
        assert (
            order["paymentUrl"] not in (await backend.ticketing("GET", url, headers=headers)).text
        )


async def test_cached_response_is_neither_served_to_a_member_nor_filled_by_one(
    backend: Backend, club: Person
) -> None:
    owner = await join(backend, club, "owner")
    scanner = await join(backend, club, "scanner")
    for headers, sees_email in (
        (acting_for(club, owner), True),
        ({}, False),
        (acting_for(club, owner), True),
        (acting_for(club, scanner), False),
        (owner.auth, False),
    ):
        response = await backend.users("GET", f"/{club.id}", headers=headers)
        assert response.status_code == 200
        assert (club.email in response.text) == sees_email
    assert (await backend.users("GET", f"/{club.id}", headers={HEADER: club.id})).status_code == 401


async def test_browser_may_send_the_organization_header(backend: Backend) -> None:
    response = await backend.http.options(backend.servers.url("events") + "/unknown/path/for/cors")
    assert HEADER in response.headers["access-control-allow-headers"]


async def test_team_data_is_exported_and_erased(backend: Backend, club: Person) -> None:
    owner = await join(backend, club, "owner")
    scanner = await join(backend, club, "scanner")
    other = await verified(backend, "organization")
    await invite(backend, other, owner.email)
    await invite(backend, club, "by-owner@example.com", by=owner)
    await invite(backend, club, "by-club@example.com")
    service = await backend.service()
    for person, expected in ((owner, [club.id, other.id]), (club, [scanner.id, "by-club@"])):
        export = await backend.users("GET", f"/internal/people/{person.id}", headers=service)
        assert all(text in export.text for text in expected)

    async def stored() -> str:
        database = backend.databases["users"]
        rows = [
            await database[name].find().to_list() for name in ("team_members", "team_invitations")
        ]
        return json.dumps(rows, default=str)

    await backend.delete_account(owner)
    assert owner.id not in await stored()
    assert owner.email not in await stored()
    assert scanner.id in await stored()
    await backend.delete_account(club)
    assert club.id not in await stored()


async def test_request_log_names_the_member(
    backend: Backend, club: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    scanner = await join(backend, club, "scanner")
    logged: list[Any] = []
    log = SimpleNamespace(
        info=lambda *_, **__: logged.append(logs.request_ids.get().get("actor_id"))
    )
    monkeypatch.setattr(middleware, "log", log)
    assert (
        await backend.events("GET", "/venues", headers=acting_for(club, scanner))
    ).status_code == 403
    await backend.drain()
    assert scanner.id in logged


async def test_member_with_unverified_address_cannot_invite(backend: Backend) -> None:
    organization = await verified(backend, "organization")
    owner = await backend.register()
    teams = MongoTeams(backend.databases["users"])
    await teams.add_member(organization.id, owner.id, team_models.Access("owner"))
    response = await post_invitation(backend, organization, "a@example.com", by=owner)
    assert error(response) == (403, "email-not-verified")
