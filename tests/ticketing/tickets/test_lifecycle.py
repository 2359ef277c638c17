"""When a holder has a ticket's code, and what its PDF and wallet pass state."""

import dataclasses
from datetime import UTC, datetime, timedelta
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from in_process.backend import Backend
from services.contracts.errors import ConflictError
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Dispute, Payment
from services.ticketing.door.application.admissions import UnsignedTicket
from services.ticketing.door.domain.settings import DoorSettings
from services.ticketing.door.domain.verdicts import Reentry
from services.ticketing.tickets.domain import EntryRules
from services.ticketing.tickets.gateways.text import entry_rule
from ticketing.checkout.test_api import codes, pdf
from ticketing.door.harness import Door
from ticketing.door.test_lifecycle import NEW_VENUE, WINTER
from ticketing.fake_service import ANNA, CLUB, EVENT, Context, context
from ticketing.tickets.test_pdf import texts, tickets

__all__ = ["context"]


async def test_code_stays_in_app_and_pdf_while_reentry_is_allowed(backend: Backend) -> None:
    door = await Door.open(backend)
    await door.set_rules(reentry="after-check-out")
    ticket = await door.ticket()

    await door.send("POST", "/admission", code=ticket.code)

    held = await door.held(ticket.id)
    assert (held["status"]["value"], held.get("code")) == ("USED", ticket.code)
    path = f"/users/{door.holder.id}/events/{door.sale.event_id}/pdf"
    document = await pdf(backend, path, door.holder)
    assert codes(document) == [ticket.code]
    assert "have it scanned when you leave" in " ".join(texts(document)[0].split())


@pytest.mark.parametrize("reentry", ["never", "after-check-out", "free"])
async def test_used_ticket_has_code_and_pass_only_while_it_can_enter(
    context: Context, reentry: Reentry
) -> None:
    start = context.clock.now + timedelta(hours=1)
    await context.events.apply_change(EVENT, Event(status="PUBLISHED", date=f"{start:%FT%T}"), 9)
    await context.admissions.settings.save(DoorSettings(id=EVENT, reentry=reentry))
    ticket_id = (await context.paid((await context.sell()).id)).tickets[0].id
    order = (await context.admissions.admit(CLUB, UnsignedTicket(ticket_id))).order
    use_cases = dataclasses.replace(context.tickets, wallet=AsyncMock())
    disputed = order.with_payment(Payment(disputes=(Dispute(id="dp", amount=1),)))

    assert bool(await use_cases.get_codes([(order, order.tickets[0])])) is (reentry != "never")
    for revoked in (disputed, replace(order, status="CANCELLED")):
        assert not await use_cases.get_codes([(revoked, revoked.tickets[0])])
    if reentry != "never":
        assert await use_cases.ticket_pass(ANNA, ticket_id)
        context.clock.now += timedelta(days=2)
    with pytest.raises(ConflictError):
        await use_cases.ticket_pass(ANNA, ticket_id)


@pytest.mark.parametrize(
    ("rules", "age", "expected"),
    [
        (EntryRules(), 0, "Valid for one entry. Do not share it."),
        (
            EntryRules(reentry="free", last_entry=datetime(2027, 1, 1, 1, tzinfo=UTC)),
            21,
            (
                "Valid for re-entry. Do not share it. "
                "Last entry: Friday, 1 January 2027, 02:00. Minimum age: 21."
            ),
        ),
    ],
)
def test_ticket_states_the_entry_rule(rules: EntryRules, age: int, expected: str) -> None:
    event = replace(tickets(["Ada"])[0].event, minimum_age=age)

    assert entry_rule(event, rules, "en") == expected


@pytest.mark.parametrize("day", [3, 17])
async def test_moved_event_keeps_the_code_and_changes_the_pdf(backend: Backend, day: int) -> None:
    door = await Door.open(backend, **WINTER)
    ticket = await door.ticket()

    await door.edit_event(date=f"2099-01-{day:02}T21:00:00", location=NEW_VENUE)

    document = await pdf(backend, f"/tickets/{ticket.id}/pdf", door.holder)
    assert codes(document) == [ticket.code]
    assert f" {day} January 2099" in texts(document)[0]
    assert "Cantina" in texts(document)[0]
