"""Decisions, appeals and their effect in the users service."""

import asyncio
import inspect
from dataclasses import replace
from datetime import timedelta

import pytest
from prometheus_client import REGISTRY

from in_process.backend import Backend
from moderation.steps import (
    FACTS,
    Administrator,
    appeal,
    body_of,
    enforced,
    error_of,
    notice,
    outcome,
    report,
)
from services.kit.runtime.clock import instant_text, utc_now
from services.users.application.moderation.jobs import ModerationJobs
from services.users.application.moderation.models import RETENTION
from services.users.application.team_models import Access
from services.users.storage.teams import MongoTeams
from teams.steps import acting_for, invite, join, verified


@pytest.fixture(scope="module")
async def admin(backend: Backend) -> Administrator:
    return Administrator(backend, await backend.administrator())


async def test_report_leads_to_suspension_appeal_and_reversal(
    backend: Backend, admin: Administrator
) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club, title="Fake Festival")
    receipt = body_of(await report(backend, "event", event_id, language="it"))
    email = await notice(backend, f"receipt-{receipt['id']}")
    assert email.json()["linkPath"] == f"/reports/{receipt['id']}#{receipt['token']}"
    assert "segnalazione" in email.json()["subject"]
    assert not [text for text in ("Wanda", "spam.example", "Fake") if text in email.text]

    case = body_of(await admin.decide(await admin.case_of(event_id), "suspend", "hold-payouts"))
    decision_id = case["decisions"][0]["id"]
    assert await enforced(backend, club.id) == {"suspend", "hold-payouts"}
    assert await outcome(backend, receipt) == "action-taken"
    assert "provvedimenti" in (await notice(backend, f"outcome-{receipt['id']}")).text
    status = body_of(await backend.users("GET", "/moderation/status", headers=club.auth))
    assert status == {"measures": ["hold-payouts", "suspend"], "decisionIds": [decision_id]}
    statement = await backend.users(
        "GET", f"/moderation/decisions/{decision_id}", headers=club.auth
    )
    email = await notice(backend, f"statement-{decision_id}-{club.id}")
    assert email.json()["paragraphs"] == statement.json()["paragraphs"]
    assert email.json()["email"] == club.email
    export = await backend.users(
        "GET", f"/internal/people/{club.id}", headers=await backend.service()
    )
    for response in (statement, export):
        assert FACTS in response.text
        assert not [
            text for text in ("Wanda", "spam.example", admin.person.id) if text in response.text
        ]

    assert (await appeal(backend, admin.person, decision_id)).status_code == 404
    for _ in range(2):
        assert body_of(await appeal(backend, club, decision_id))["status"] == "appealed"
    assert (await admin.resolve(event_id, "upheld"))["status"] == "upheld"
    assert "Checked again." in (await notice(backend, f"upheld-{decision_id}-{club.id}")).text
    assert error_of(await appeal(backend, club, decision_id, "Again")) == (409, "not-appealable")
    assert (await admin.resolve(event_id, "reversed"))["status"] == "reversed"
    assert await enforced(backend, club.id) == set()
    assert await outcome(backend, receipt) == "reversed"

    entries = await admin.items("/audit-log", caseId=case["id"])
    assert [(entry["action"], entry.get("actor", {}).get("id")) for entry in reversed(entries)] == [
        ("report.create", None),
        ("case.decide", admin.person.id),
        ("decision.appeal", club.id),
        ("decision.uphold", admin.person.id),
        ("decision.reverse", admin.person.id),
    ]
    assert [entry["reason"] for entry in entries[:2]] == ["fraud", "fraud"]


async def test_concurrent_decisions_combine_across_cases_and_conflict_within_one(
    backend: Backend, admin: Administrator
) -> None:
    club = await backend.register("organization")
    event_case = await admin.open("event", await backend.create_event(club))
    profile_case = await admin.open("profile", club.id)
    assert await admin.open("profile", club.id) == profile_case

    responses = await asyncio.gather(
        admin.decide(event_case, "stop-sales", "hold-payouts"),
        admin.decide(profile_case, "suspend", "hold-payouts"),
        admin.decide(profile_case, "suspend", "hold-payouts"),
    )
    assert sorted(response.status_code for response in responses) == [201, 201, 409]
    assert await enforced(backend, club.id) == {"stop-sales", "hold-payouts", "suspend"}
    await admin.resolve(club.id, "reversed")
    assert await enforced(backend, club.id) == {"stop-sales", "hold-payouts"}


async def test_jobs_expire_measures_and_measure_backlog(
    backend: Backend, admin: Administrator
) -> None:
    user = await backend.register()
    case = await admin.open("profile", user.id)
    ends_at = utc_now() + timedelta(hours=1)
    jobs: ModerationJobs = inspect.unwrap(
        backend.running_service("users").jobs["measure expiry"]
    ).__self__
    later = replace(jobs, clock=lambda: ends_at)
    await later.measure_backlog()
    assert REGISTRY.get_sample_value("eventonight_moderation_cases_waiting", {"state": "open"})
    assert (
        REGISTRY.get_sample_value("eventonight_moderation_oldest_case_age_seconds") or 0
    ) >= 3600

    case = body_of(await admin.decide(case, "suspend", endsAt=instant_text(ends_at)))
    cases = backend.databases["users"]["moderation_cases"]
    assert await cases.find_one({"_id": case["id"], "expiresAt": None})
    assert not await jobs.expire_next()
    assert [await later.expire_next(), await later.expire_next()] == [True, False]
    assert await enforced(backend, user.id) == set()
    body_of(await notice(backend, f"expired-{case['decisions'][0]['id']}-{user.id}"))
    assert await cases.find_one({"_id": case["id"], "expiresAt": ends_at + RETENTION})


async def test_administrator_cannot_handle_case_about_self_or_own_team(
    backend: Backend, admin: Administrator
) -> None:
    involved = Administrator(backend, await backend.administrator())
    club = await backend.register("organization")
    await MongoTeams(backend.databases["users"]).add_member(
        club.id, involved.person.id, Access("scanner")
    )
    for user_id in (involved.person.id, club.id):
        case = await admin.open("profile", user_id)
        assert await admin.items("/cases", ownerId=user_id)
        assert await involved.items("/cases", ownerId=user_id) == []
        await backend.drain()
        for conditions in ({"caseId": case["id"]}, {"targetId": user_id}):
            assert await admin.items("/audit-log", **conditions)
            assert await involved.items("/audit-log", **conditions) == []
        for response in (
            await involved.decide(case),
            await involved.get(f"/cases/{case['id']}/reports"),
            await involved.post("/cases", targetType="profile", targetId=user_id),
        ):
            assert error_of(response) == (403, "own-case")


async def test_suspended_profile_is_visible_only_to_owner_team_and_administrators(
    backend: Backend, admin: Administrator
) -> None:
    club = await verified(backend, "organization")
    member = await join(backend, club, "manager")
    _, token = await invite(backend, club, "invitee@example.com")

    async def public_responses() -> list[str]:
        responses = [
            await backend.users("GET", f"/{club.id}"),
            await backend.users("GET", f"/@{club.username}", headers=admin.person.auth),
            await backend.users("GET", "/search", params={"prefix": club.username}),
            await backend.users("POST", "/invitations/preview", json={"token": token}),
        ]
        return [response.text for response in responses if club.username in response.text]

    before = await public_responses()
    assert len(before) == 4
    body_of(await admin.decide(await admin.open("profile", club.id), "suspend"))
    await backend.enforce_restrictions()
    for headers in (club.auth, acting_for(club, member)):
        body_of(await backend.users("GET", f"/{club.id}", headers=headers))
    assert await public_responses() == []
    for query in (club.id, club.email.upper(), club.username[:-1], f"@{club.username}"):
        (account,) = await admin.items("/users", query=query)
        assert (account["id"], account["measures"]) == (club.id, ["suspend"])
    assert await admin.items("/users", query=club.id, role="member") == []
    await admin.resolve(club.id, "reversed")
    await backend.enforce_restrictions()
    assert await public_responses() == before


@pytest.mark.parametrize(
    ("path", "field"), [("/cases", "status"), ("/cases", "targetType"), ("/users", "role")]
)
async def test_unknown_filter_value_is_rejected(
    admin: Administrator, path: str, field: str
) -> None:
    response = await admin.get(path, **{field: "x"})
    assert response.status_code == 400
    assert f"{field}: expected one of" in response.text
