"""Notifications about waiting lists and resales."""

from datetime import timedelta

import pytest

from notifications.test_transactional_emails import Mailroom
from services.contracts.languages import LANGUAGES
from services.contracts.messages import EventDeleted, ResaleUpdated, WaitingListEntryUpdated
from services.kit.runtime.clock import instant_text
from services.notifications.application import templates
from services.notifications.application.deliveries import PendingNotifications
from services.notifications.application.translations import TEXTS
from services.notifications.domain import OFFER, Preferences, Recipient


def update(outcome: str, expires_at: str | None = None) -> WaitingListEntryUpdated:
    return WaitingListEntryUpdated(
        entry_id="entry",
        user_id="anna",
        event_id="e",
        event_name="Notte",
        ticket_type_id="t",
        ticket_type_name="Standard",
        quantity=2,
        outcome=outcome,
        expires_at=expires_at,
    )


async def pending_kinds(mailroom: Mailroom) -> list[str]:
    stores = mailroom.stores
    pending = PendingNotifications(
        notifications=stores.notifications,
        interests=stores.interests,
        events=stores.events,
        blocks=stores.blocks,
        clock=mailroom.clock,
    )
    chosen = Preferences()
    recipient = Recipient(user_id="anna", number=99, delivered_up_to=0, tries=1, preferences=chosen)
    return [item.kind for item in await pending.load(recipient, chosen.pushed_kinds)]


async def test_offer_is_emailed_immediately_and_pushed_until_it_expires() -> None:
    mailroom = Mailroom()
    await mailroom.schedule(10)
    expires_at = mailroom.clock() + timedelta(hours=1)
    for _ in range(2):
        await mailroom.consume(update("offered", instant_text(expires_at)), version=2)
    ((address, text, _),) = await mailroom.flush()
    assert address == "anna"
    assert f"{expires_at:%H:%M} UTC" in text
    assert "http://app/en/events/e/tickets" in text
    assert "2 \N{MULTIPLICATION SIGN} Standard" in text
    # Preferences that were saved before this kind existed do not list it.
    assert Preferences(pushed=frozenset()).due(OFFER, expires_at, None) == {"push": expires_at}
    assert await pending_kinds(mailroom) == [OFFER]
    mailroom.clock.advance(hours=1)
    assert await pending_kinds(mailroom) == []


async def test_closed_list_is_emailed_even_if_the_event_was_deleted() -> None:
    mailroom = Mailroom()
    await mailroom.consume(EventDeleted(event_id="e"))
    for outcome in ("sale-closed", "added-later"):
        await mailroom.consume(update(outcome))
    ((_, text, _),) = await mailroom.flush()
    assert "no longer on sale" in text
    assert await pending_kinds(mailroom) == ["waiting-list-updated"]


async def test_unsold_ticket_is_emailed() -> None:
    mailroom = Mailroom()
    await mailroom.consume(
        ResaleUpdated(ticket_id="t", user_id="a", event_id="e", outcome="unsold")
    )
    ((_, text, _),) = await mailroom.flush()
    assert ("was not resold" in text, "http://app/en/tickets" in text) == (True, True)


def outcomes(kind: str) -> list[str]:
    prefix = f"outcome.{kind}."
    return [key.removeprefix(prefix) for key in TEXTS["en"] if key.startswith(prefix)]


@pytest.mark.parametrize("outcome", outcomes("waiting-list-updated") + outcomes("resale-updated"))
def test_outcome_is_translated(outcome: str) -> None:
    is_resale = outcome in outcomes("resale-updated")
    metadata = {"eventName": "Notte", "outcome": outcome}
    item = templates.Item("i", "resale-updated" if is_resale else "waiting-list-updated", metadata)
    lines = {templates.render_line(item, language) for language in LANGUAGES}
    assert TEXTS.translate("en", f"line.{item.kind}", eventName="Notte") not in lines
    assert [line.count("Notte") for line in lines] == [1] * len(LANGUAGES)
