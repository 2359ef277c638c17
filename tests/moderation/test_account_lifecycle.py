"""Cases and reports after an account is deleted, registered again or given a new address."""

import json
from datetime import UTC, datetime

import httpx
import msgspec
import pytest

from client import PASSWORD, Person, random_ip_header
from in_process.backend import Backend
from moderation.steps import (
    FACTS,
    Administrator,
    appeal,
    body_of,
    enforced,
    error_of,
    notice,
    register_with_address,
    report,
)
from services.users.application.moderation import account_lifecycle
from teams.steps import verify_email


@pytest.fixture(scope="module")
async def admin(backend: Backend) -> Administrator:
    return Administrator(backend, await backend.administrator())


async def delete(backend: Backend, person: Person) -> str:
    """Delete an account, and return the text of its receipt."""
    response = await backend.delete_account(person)
    return (await backend.users("GET", httpx.URL(response.headers["Location"]).path)).text


async def change_address(backend: Backend, person: Person, email: str) -> None:
    """Give an account another verified address, and sign in to update the profile."""
    account = backend.dependency("users", "contacts").accounts.accounts[f"subject of {person.id}"]
    account.record = msgspec.structs.replace(account.record, email=email, is_verified=True)
    login = {"username": person.username, "password": PASSWORD}
    body_of(await backend.users("POST", "/login", json=login, headers=random_ip_header()))


async def test_suspension_applies_to_new_account_with_same_address(
    backend: Backend, admin: Administrator
) -> None:
    club = await backend.register("organization")
    case = body_of(
        await admin.decide(await admin.open("profile", club.id), "suspend", "hold-payouts")
    )
    decision_id = case["decisions"][0]["id"]
    await backend.enforce_restrictions()
    assert "moderation cases" in await delete(backend, club)
    stored = await backend.databases["users"]["moderation_cases"].find_one({"_id": case["id"]})
    assert club.email not in repr(stored)

    successor = await register_with_address(backend, club.email.upper())
    for account in (club, successor):
        assert await enforced(backend, account.id) == {"suspend", "hold-payouts"}
    assert error_of(await appeal(backend, successor, decision_id)) == (403, "email-not-verified")
    for path in ("/moderation/decisions", f"/moderation/decisions/{decision_id}"):
        assert FACTS not in (await backend.users("GET", path, headers=successor.auth)).text

    await verify_email(backend, successor)
    assert body_of(await appeal(backend, successor, decision_id))["facts"] == FACTS
    await admin.resolve(club.id, "reversed")
    body_of(await notice(backend, f"reversed-{decision_id}-{successor.id}"))
    for account in (club, successor):
        assert await enforced(backend, account.id) == set()
    await delete(backend, successor)
    await register_with_address(backend, club.email)
    assert (await admin.case_of(club.id))["successors"] == []


async def test_deletion_before_decision_does_not_evade_it(
    backend: Backend, admin: Administrator, monkeypatch: pytest.MonkeyPatch
) -> None:
    user = await backend.register()
    body_of(await report(backend, "profile", user.id))
    await delete(backend, user)
    successor = await register_with_address(backend, user.email)
    case = body_of(await admin.decide(await admin.case_of(user.id), "suspend"))
    assert await enforced(backend, successor.id) == {"suspend"}
    email = await notice(backend, f"statement-{case['decisions'][0]['id']}-{successor.id}")
    assert error_of(email) == (404, "notice-not-found")

    monkeypatch.setattr(account_lifecycle, "MAX_RETAINED_SUCCESSORS", 1)
    await delete(backend, successor)
    await delete(backend, await register_with_address(backend, user.email))
    assert (await admin.case_of(user.id))["successors"] == [{"id": successor.id}]


async def test_suspending_deleted_owner_hides_the_reported_event(
    backend: Backend, admin: Administrator
) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club, unlisted=True)
    await backend.drain()
    await backend.buy(await backend.register(), await backend.sell(club, event_id))
    body_of(await report(backend, "event", event_id))
    await delete(backend, club)
    await backend.drain()
    assert (await backend.events("GET", f"/{event_id}")).status_code == 200

    body_of(await admin.decide(await admin.case_of(event_id), "suspend"))
    await backend.enforce_restrictions()
    assert (await backend.events("GET", f"/{event_id}")).status_code == 404


async def test_deleted_successor_beyond_limit_retains_payout_hold(
    backend: Backend, admin: Administrator, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(account_lifecycle, "MAX_RETAINED_SUCCESSORS", 0)
    club = await backend.register("organization")
    body_of(await admin.decide(await admin.open("profile", club.id), "hold-payouts"))
    await delete(backend, club)
    successor = await register_with_address(backend, club.email)
    await delete(backend, successor)
    assert await enforced(backend, successor.id) == {"hold-payouts"}


async def test_address_change_neither_evades_measure_nor_reveals_statement(
    backend: Backend, admin: Administrator
) -> None:
    user = await backend.register()
    other = await backend.register()
    case = body_of(await admin.decide(await admin.open("profile", user.id), "suspend"))
    await change_address(backend, user, f"new-{user.email}")
    await change_address(backend, other, user.email)
    await change_address(backend, other, other.email)

    assert await enforced(backend, other.id) == {"suspend"}
    response = await appeal(backend, other, case["decisions"][0]["id"])
    assert error_of(response) == (403, "email-not-verified")


async def test_receipt_and_export_are_the_same_whether_or_not_the_user_was_reported(
    backend: Backend, admin: Administrator
) -> None:
    unreported, pending, dismissed = [await backend.register() for _ in range(3)]
    for user in (pending, dismissed):
        body_of(await report(backend, "profile", user.id))
    body_of(await admin.decide(await admin.case_of(dismissed.id)))
    await backend.drain()

    results = []
    for user in (unreported, pending, dismissed):
        path = f"/internal/people/{user.id}"
        export = await backend.users("GET", path, headers=await backend.service())
        reports = json.loads(await delete(backend, user))["services"]
        (own,) = [entry for entry in reports if entry["service"] == "users"]
        results.append((len(export.text.splitlines()), own["removed"], own["retained"]))
    assert results[0] == results[1] == results[2]


async def test_messages_of_deleted_account_stay_reportable_and_case_follows_its_address(
    backend: Backend, admin: Administrator
) -> None:
    club = await backend.register("organization")
    troll = await backend.register()
    stranger = await backend.register()
    path = f"/users/{troll.id}/conversations"
    body = {"recipientId": club.id, "content": "A threat"}
    threat = body_of(await backend.chat("POST", path, json=body, headers=troll.auth))
    path += f"/{threat['conversationId']}/messages"
    insult = body_of(
        await backend.chat("POST", path, json={"content": "An insult"}, headers=troll.auth)
    )
    await backend.chat("DELETE", f"{path}/{insult['id']}", headers=troll.auth)
    await delete(backend, troll)
    successor = await register_with_address(backend, troll.email)
    await backend.drain()

    conversation = f"/users/{club.id}/conversations/{threat['conversationId']}"
    messages, deleted = [
        body_of(await backend.chat("GET", f"{conversation}/{name}", headers=club.auth))["items"]
        for name in ("messages", "deleted-messages")
    ]
    assert messages == []
    contents = {item["id"]: item.get("content") for item in deleted}
    assert contents == {threat["id"]: "A threat", insult["id"]: None}
    assert (await report(backend, "message", insult["id"], stranger.auth)).status_code == 404
    body_of(await report(backend, "message", insult["id"], club.auth))
    case = await admin.case_of(insult["id"])
    assert "An insult" in str(await admin.items(f"/cases/{case['id']}/reports"))
    body_of(await admin.decide(case, "suspend"))
    assert await enforced(backend, successor.id) == {"suspend"}

    expired = {"$set": {"createdAt": datetime(2020, 1, 1, tzinfo=UTC)}}
    await backend.databases["chat"]["retained_messages"].update_one({"_id": threat["id"]}, expired)
    assert (await report(backend, "message", threat["id"], club.auth)).status_code == 404


async def test_deletion_anonymizes_reports_and_removes_closed_cases(
    backend: Backend, admin: Administrator
) -> None:
    user = await backend.register()
    reporter = await backend.register()
    receipt = body_of(await report(backend, "profile", user.id, reporter.auth))
    own = await backend.users("GET", "/moderation/reports", headers=reporter.auth)
    assert own.json()["items"] == [receipt]
    export = await backend.users(
        "GET", f"/internal/people/{reporter.id}", headers=await backend.service()
    )
    assert "spam.example" in export.text

    await delete(backend, reporter)
    case = body_of(await admin.decide(await admin.case_of(user.id)))
    (stored,) = await admin.items(f"/cases/{case['id']}/reports")
    assert (stored["reporter"], stored["explanation"]) == ({}, "")
    await delete(backend, user)
    assert await admin.items("/cases", ownerId=user.id) == []
    assert not await backend.databases["users"]["moderation_reports"].find_one(
        {"_id": receipt["id"]}
    )
