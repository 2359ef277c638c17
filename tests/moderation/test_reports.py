"""Reports, their snapshots and their limits."""

import asyncio
import io
import uuid

import pytest
from PIL import Image

from client import picture, random_ip_header
from in_process.backend import Backend
from interactions.seeding import seed_event
from moderation.steps import (
    Administrator,
    appeal,
    body_of,
    notice_count,
    outcome,
    report,
)
from services.kit.runtime import write_budget
from services.kit.runtime.clock import utc_now
from services.users.application import throttle
from services.users.application.moderation.models import RETENTION
from services.users.gateways import content_sources


@pytest.fixture(scope="module")
async def admin(backend: Backend) -> Administrator:
    return Administrator(backend, await backend.administrator())


async def test_snapshot_survives_deletion_of_review(backend: Backend, admin: Administrator) -> None:
    club = await backend.register("organization")
    author = await backend.register()
    event_id = await seed_event(backend, club, [author])
    path = f"/events/{event_id}/reviews"
    review = {"rating": 1, "title": "Awful", "comment": "An insult", "userId": author.id}
    body_of(await backend.interactions("POST", path, json=review, headers=author.auth))
    review_id = f"{event_id}:{author.id}"
    body_of(await report(backend, "review", review_id))
    for target in (("review", review_id), ("event", event_id)):
        await backend.restrict(*target, "hide")
        assert (await report(backend, "review", review_id)).status_code == 404
        await backend.restrict(*target)

    deleted = await backend.interactions("DELETE", f"{path}/{author.id}", headers=author.auth)
    assert deleted.is_success
    case = await admin.case_of(review_id)
    (stored,) = await admin.items(f"/cases/{case['id']}/reports")
    assert case["owner"]["id"] == author.id
    assert "An insult" in stored["snapshot"]["text"]


async def test_snapshot_has_bounded_copy_of_picture(
    backend: Backend, admin: Administrator, monkeypatch: pytest.MonkeyPatch
) -> None:
    user = await backend.register()
    files = {"avatar": ("a.jpg", picture(size=(800, 400)))}
    body_of(await backend.users("POST", f"/{user.id}/avatar", files=files, headers=user.auth))
    monkeypatch.setattr(content_sources, "CALL_SECONDS", 30)
    copied = body_of(await report(backend, "profile", user.id))
    monkeypatch.setattr(content_sources, "MAX_PICTURE_BYTES", 10)
    too_large = body_of(await report(backend, "profile", user.id))
    await backend.users("DELETE", f"/{user.id}/avatar", headers=user.auth)

    case_id = (await admin.case_of(user.id))["id"]
    response = await admin.get(f"/cases/{case_id}/reports/{copied['id']}/picture")
    assert Image.open(io.BytesIO(response.content)).size == (640, 320)
    other_case = await admin.open("profile", (await backend.register()).id)
    for path in (
        f"{case_id}/reports/{too_large['id']}",
        f"{other_case['id']}/reports/{copied['id']}",
    ):
        assert (await admin.get(f"/cases/{path}/picture")).status_code == 404


async def test_evidence_expires_only_while_case_is_inactive(
    backend: Backend, admin: Administrator, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(content_sources, "CALL_SECONDS", 30)
    user = await backend.register()
    files = {"avatar": ("a.jpg", picture())}
    body_of(await backend.users("POST", f"/{user.id}/avatar", files=files, headers=user.auth))
    case = body_of(await admin.decide(await admin.open("profile", user.id), "hold-payouts"))

    async def count_expiring() -> list[int]:
        query = {"caseId": case["id"], "expiresAt": {"$lte": utc_now() + RETENTION}}
        names = ("moderation_reports", "moderation_pictures")
        return [await backend.databases["users"][name].count_documents(query) for name in names]

    assert await count_expiring() == [0, 0]
    await admin.resolve(user.id, "reversed")
    assert await count_expiring() == [1, 1]
    body_of(await report(backend, "profile", user.id))
    assert await count_expiring() == [0, 0]


async def test_only_participant_can_report_message(backend: Backend, admin: Administrator) -> None:
    sender = await backend.register()
    club = await backend.register("organization")
    await backend.start_conversation(sender, club)
    (stored_id,) = await backend.databases["chat"]["messages"].distinct(
        "_id", {"senderId": sender.id}
    )
    message_id = str(stored_id)

    assert (await report(backend, "message", message_id)).status_code == 401
    assert (await report(backend, "message", message_id, admin.person.auth)).status_code == 404
    assert (
        await admin.post("/cases", targetType="message", targetId=message_id)
    ).status_code == 404
    body_of(await report(backend, "message", message_id, club.auth))
    case = await admin.case_of(message_id)
    (stored,) = await admin.items(f"/cases/{case['id']}/reports")
    assert stored["snapshot"]["text"] == "Ciao"
    assert stored["reporter"] == {"userId": club.id, "name": club.username, "email": club.email}


async def test_hidden_and_malformed_targets_look_unknown(backend: Backend) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club)
    unknown = await report(backend, "event", str(uuid.uuid4()))
    assert unknown.status_code == 404
    assert (await report(backend, "event", f"../people/{club.id}")).json() == unknown.json()
    for target in (("event", event_id), ("profile", club.id)):
        await backend.restrict(*target, "hide")
        assert (await report(backend, *target)).json() == unknown.json()


async def test_repeated_and_concurrent_reports_share_one_case(
    backend: Backend, admin: Administrator
) -> None:
    club = await backend.register("organization")
    address = random_ip_header()
    first, repeated, by_handle = await asyncio.gather(
        report(backend, "profile", club.id, address, email=club.email),
        report(backend, "profile", club.id, address, email=club.email),
        report(
            backend, "profile", f"@{club.username}", ground="child-abuse", name=None, email=None
        ),
    )
    assert body_of(first)["id"] == body_of(repeated)["id"]
    assert await notice_count(backend, f"receipt-{body_of(by_handle)['id']}") == 0
    case = await admin.case_of(club.id)
    assert (case["reportCount"], case["measures"]) == (2, [])
    path = f"/moderation/reports/{body_of(first)['id']}/status"
    response = await backend.users("POST", path, json={"token": body_of(by_handle)["token"]})
    assert response.status_code == 404


async def test_reports_are_limited_by_ip_address_account_and_recipient(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    user = await backend.register()
    monkeypatch.setattr(throttle, "RECEIPTS_PER_DAY", 1)
    for email, emails in ((user.email, 1), (user.email.upper().replace("@", "+tag@"), 0)):
        receipt = body_of(await report(backend, "profile", user.id, email=email))
        assert await notice_count(backend, f"receipt-{receipt['id']}") == emails
    address = {"X-Forwarded-For": f"2001:db8:{user.id[:4]}:{user.id[4:8]}::1"}
    for limit, headers in (("REPORTS_PER_REPORTER", user.auth), ("REPORTS_PER_IP", address)):
        monkeypatch.setattr(throttle, limit, 1)
        responses = [await report(backend, "profile", user.id, headers) for _ in range(2)]
        assert [response.status_code for response in responses] == [201, 429]


async def test_outcome_emails_continue_after_the_write_budget(
    backend: Backend, admin: Administrator, monkeypatch: pytest.MonkeyPatch
) -> None:
    user = await backend.register()
    receipts = [body_of(await report(backend, "profile", user.id)) for _ in range(2)]
    case = await admin.case_of(user.id)
    unseen = body_of(await report(backend, "profile", user.id))
    monkeypatch.setattr(write_budget, "ROWS_PER_PASS", write_budget.ROUND_TRIPS)

    assert body_of(await admin.decide(case))["status"] == "open"
    await backend.dependency("users", "deciding").outcome_emails.recover(case["id"], {})

    for receipt in receipts:
        assert await outcome(backend, receipt) == "no-action"
        assert await notice_count(backend, f"outcome-{receipt['id']}") == 1
    assert await outcome(backend, unseen) == "pending"
    assert await notice_count(backend, f"outcome-{unseen['id']}") == 0
    decision_id = (await admin.case_of(user.id))["decisions"][0]["id"]
    assert (await appeal(backend, user, decision_id)).status_code == 404
    assert not body_of(await backend.users("GET", "/moderation/decisions", headers=user.auth))[
        "items"
    ]
