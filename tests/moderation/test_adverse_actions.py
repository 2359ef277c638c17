"""An administrator's action in another service has a statement of reasons and an appeal."""

from typing import Any

import pytest

from client import Person
from in_process.backend import Backend
from moderation.steps import FACTS, Administrator, appeal, body_of, notice, outcome, report
from services.contracts.languages import LANGUAGES
from services.contracts.moderation import AdverseAction
from services.users.application.moderation.translations import TEXTS
from ticketing.accounting.test_api import Shop
from ticketing.accounting.test_verifications import PUBLIC, REQUEST, decide, pending_review


@pytest.fixture
async def admin(backend: Backend) -> Administrator:
    return Administrator(backend, await backend.administrator())


async def statements(backend: Backend, owner: Person) -> Any:
    await backend.drain()
    return body_of(await backend.users("GET", "/moderation/decisions", headers=owner.auth))["items"]


@pytest.mark.parametrize("action", AdverseAction)
def test_action_has_texts_in_every_language(action: AdverseAction) -> None:
    for part in ("subject", "effect", "reversal"):
        texts = {TEXTS.translate(language, f"action.{action}.{part}") for language in LANGUAGES}
        assert len(texts) == len(LANGUAGES)


async def test_cancellation_sends_one_statement_and_reversal_says_what_stays(
    backend: Backend, admin: Administrator
) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club, unlisted=True)
    receipt = body_of(await report(backend, "event", event_id))
    reviewed = await admin.case_of(event_id)
    path = f"/admin/events/{event_id}/cancellation"
    body = {"reason": "fraud", "facts": FACTS, "reference": "Section 4"}
    for _ in range(2):
        body_of(await backend.events("POST", path, json=body, headers=admin.person.auth))

    (statement,) = await statements(backend, club)
    email = body_of(await notice(backend, f"statement-{statement['id']}-{club.id}"))
    assert email["subject"] == "We have cancelled your event"
    assert all(text in " ".join(email["paragraphs"]) for text in body.values())
    assert await outcome(backend, receipt) == "pending"
    body_of(await admin.decide(reviewed))

    body_of(await appeal(backend, club, statement["id"]))
    assert (await admin.case_of(event_id))["status"] == "appealed"
    await admin.resolve(event_id, "reversed")
    email = body_of(await notice(backend, f"reversed-{statement['id']}-{club.id}"))
    assert "cannot restore the event" in " ".join(email["paragraphs"])


async def test_refund_of_an_ended_event_sends_one_statement(
    backend: Backend, admin: Administrator
) -> None:
    shop = await Shop.open(backend)
    await shop.buy(await backend.sell(shop.club, shop.event_id), 1)
    await backend.restrict("event", shop.event_id, "hold-payouts")
    await shop.finish("due")
    for _ in range(2):
        await shop.json("POST /admin/events/{event}/refund", admin.person, reason="unlisted-code")
    (statement,) = await statements(backend, shop.club)
    assert (statement["action"], statement["canAppeal"]) == ("refund-event", True)


@pytest.mark.parametrize(
    ("history", "is_verified"),
    [
        (["reject"], True),
        (["approve", "revoke"], True),
        (["reject", "edit"], False),
        (["approve", "edit", "revoke"], False),
        (["reject", "request", "reject"], False),
    ],
)
async def test_reversed_denial_verifies_only_the_values_that_it_denied(
    backend: Backend, admin: Administrator, history: list[str], *, is_verified: bool
) -> None:
    shop = await Shop.open(backend)
    await backend.set_seller(shop.club)
    await shop.json(REQUEST, shop.club)
    review = await pending_review(shop, admin.person)
    for step in history:
        if step == "edit":
            await backend.set_seller(shop.club, legalName="Rival Srl")
            route = "GET /admin/verifications?organizerId={club}"
            (review,) = (await shop.json(route, admin.person))["items"]
        elif step == "request":
            await shop.json(REQUEST, shop.club)
        else:
            body_of(await decide(shop, admin.person, review, step, "misleading-name"))

    first = (await statements(backend, shop.club))[-1]
    assert "Reason: the name is misleading." in first["paragraphs"]
    body_of(await appeal(backend, shop.club, first["id"]))
    await admin.resolve(shop.club.id, "reversed")
    await backend.drain()
    assert (await shop.json(PUBLIC, shop.buyer))["isVerified"] is is_verified
