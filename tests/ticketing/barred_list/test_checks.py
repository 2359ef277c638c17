"""The ways around a bar, on a real MongoDB and the payment simulator."""

import asyncio
import dataclasses
from datetime import timedelta
from functools import partial
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest
from msgspec.structs import replace

from services.contracts.errors import ConflictError, ForbiddenError, InvalidError, NotFoundError
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.storage import revocations
from services.ticketing.accounting.domain.identities import mailbox_key
from services.ticketing.barred_list.application import management
from services.ticketing.barred_list.application.management import BarRequest
from services.ticketing.barred_list.domain import Bar, address_keys
from services.ticketing.core.domain.events import User
from services.ticketing.guest_checkout.application.authenticator import guest_identity
from services.ticketing.transfers.application.transfers import Attendee
from ticketing import money_harness
from ticketing.money_harness import CLUB, Platform, as_user
from ticketing.waiting_list.harness import EVENT, Sale

pytestmark = pytest.mark.shared_database
platform = money_harness.platform
ADDRESS = "max.power@gmail.com"
is_barred = partial(pytest.raises, ForbiddenError, match="barred")


async def bar(platform: Platform, club: str = CLUB, days: int = 30, **person: Any) -> Bar:
    request = BarRequest("Max", platform.clock() + timedelta(days=days), "Fight", **person)
    return await platform.pod.barred_list.management.add(as_user(club), club, request)


async def account(platform: Platform, user_id: str, email: str) -> Identity:
    user = User(username=user_id, mailbox_key=mailbox_key(email))
    await platform.pod.users.put(user_id, user, platform.next_number())
    return replace(as_user(user_id), email=email, has_verified_email=True)


async def warned_ids(platform: Platform) -> set[str]:
    tickets = await platform.pod.barred_list.management.list_tickets(as_user(CLUB), EVENT)
    return {ticket.ticket_id for ticket in tickets}


@pytest.mark.parametrize(
    ("entered", "other", "is_same"),
    [
        (ADDRESS, "MaxPower+club@GMAIL.com.", True),
        (ADDRESS, "m.a.x.power@googlemail.com", True),
        ("max@bücher.example", "max@xn--bcher-kva.example", True),
        ("max@example.com", "max@\uff45xample.com", True),
        (ADDRESS, "max.power@example.com", False),
        (ADDRESS, "max.power2@gmail.com", False),
    ],
)
def test_spellings_of_an_address_have_the_same_keys(
    entered: str, other: str, *, is_same: bool
) -> None:
    assert (address_keys(entered) == address_keys(other)) is is_same


async def test_bar_by_address_or_username_stops_accounts_and_guests_of_one_organizer(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 10)
    await platform.publish("elsewhere", "theatre")
    elsewhere_id = await platform.add_ticket_type("elsewhere", 0, "theatre")
    await account(platform, "max", "maxpower@googlemail.com")
    await account(platform, "eve", "eve@example.com")
    await bar(platform, email=ADDRESS)
    await bar(platform, username="@Eve")
    await account(platform, "max", "new@example.com")
    await account(platform, "second", "max.power+2@gmail.com")

    for buyer in ("max", "eve", "m.axpower+x@gmail.com", "e.v.e@example.com"):
        with is_barred():
            await platform.check_out([sale.type_id], buyer)
        await platform.check_out([elsewhere_id], buyer)
    with pytest.raises(ForbiddenError, match="verify your address"):
        await platform.check_out([sale.type_id], "second")
    await platform.check_out([sale.type_id], "anna@example.com")
    assert (await sale.ticket_type()).available == 9


async def test_bar_applies_to_events_that_start_before_it_expires_or_is_lifted(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 10)
    await account(platform, "max", ADDRESS)
    await platform.publish(EVENT, hours=24 * 5)
    entry = await bar(platform, days=3, username="max")
    order = await sale.buy("max")
    assert await warned_ids(platform) == set()

    await platform.publish(EVENT, hours=24 * 2)
    assert await warned_ids(platform) == {order.tickets[0].id}
    with is_barred():
        await sale.check_out("max")
    barred_list = platform.pod.barred_list.management
    with pytest.raises(NotFoundError):
        await barred_list.lift(as_user("theatre"), "theatre", entry.id)
    await barred_list.lift(as_user(CLUB), CLUB, entry.id)
    await sale.check_out("max")

    await bar(platform, days=1, email=ADDRESS)
    platform.clock.advance(days=1)
    assert not (await barred_list.list_bars(as_user(CLUB), CLUB, Window(10, 0))).items


async def test_second_bar_extends_the_entry_and_one_lift_ends_it(platform: Platform) -> None:
    sale = await Sale.open(platform, 10)
    barred_list = platform.pod.barred_list.management
    await account(platform, "max", ADDRESS)
    first = await bar(platform, username="max")
    for person in ({"username": "max"}, {"email": ADDRESS}):
        again = await bar(platform, CLUB, 10, **person)
        assert (again.id, again.subject_id) == (first.id, "max")
    (entry,) = (await barred_list.list_bars(as_user(CLUB), CLUB, Window(10, 0))).items
    assert entry.expires_at > platform.clock() + timedelta(days=29)

    await barred_list.bars.save(replace(first, id="bar_concurrent"))
    await barred_list.lift(as_user(CLUB), CLUB, first.id)
    await sale.check_out("max")


async def listed(platform: Platform) -> dict[str, Bar]:
    page = await platform.pod.barred_list.management.list_bars(as_user(CLUB), CLUB, Window(10, 0))
    return {entry.id: entry for entry in page.items}


async def test_concurrent_bars_of_one_person_return_the_same_entry(platform: Platform) -> None:
    await account(platform, CLUB, "club@example.com")
    barred_list = platform.pod.barred_list.management
    # Transactions that create a collection would conflict even without the lock.
    await barred_list.lift(as_user(CLUB), CLUB, (await bar(platform, email=ADDRESS)).id)
    barrier = asyncio.Barrier(2)

    async def overlapping(work: Any) -> Any:
        """Start both transactions on a snapshot without any entry."""
        waits = [barrier.wait]

        async def attempt() -> Any:
            await barred_list.bars.count(CLUB)
            if waits:
                await waits.pop()()
            return await work()

        return await barred_list.transaction(attempt)

    add = dataclasses.replace(barred_list, transaction=overlapping).add
    request = BarRequest("Max", platform.clock() + timedelta(days=1), email=ADDRESS)

    entries = await asyncio.gather(*(add(as_user(CLUB), CLUB, request) for _ in range(2)))

    assert {entry.id for entry in entries} == set(await listed(platform))
    assert len(await listed(platform)) == 1


async def restore(platform: Platform, backup: list[Any]) -> set[str]:
    """Restore the barred lists, run the recovery twice, and return the subjects of its findings."""
    database = platform.database
    log = await database[revocations.COLLECTION].find().to_list()
    for name, rows in (("bars", backup), (revocations.RESTORED, log)):
        await database[name].delete_many({})
        await database[name].insert_many(rows)
    report = AsyncMock()
    for hook in [*platform.pod.barred_list.feature.reapply_revocations] * 2:
        await hook(Mock(), report)
    return {call.args[0].subject for call in report.call_args_list}


async def test_restore_repeats_later_bars_and_lifts_without_logging_names(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 10)
    for user_id in (CLUB, "maxim", "evelyn", "anna", "bob"):
        await account(platform, user_id, f"{user_id}@example.com")
    lifted = await bar(platform, username="anna")
    extended = await bar(platform, days=1, username="evelyn")
    backup = await platform.database["bars"].find().to_list()
    await bar(platform, days=20, username="evelyn")
    added = [await bar(platform, username="maxim"), await bar(platform, email=ADDRESS)]
    for entry in (lifted, await bar(platform, username="bob")):
        await platform.pod.barred_list.management.lift(as_user(CLUB), CLUB, entry.id)
    await account(platform, "maxim", "another@example.com")

    assert await restore(platform, backup) == {entry.id for entry in added}

    entries = await listed(platform)
    assert set(entries) == {extended.id, *(entry.id for entry in added)}
    assert (entries[extended.id].name, entries[added[0].id].subject_id) == ("Max", "maxim")
    assert entries[extended.id].expires_at > platform.clock() + timedelta(days=19)
    for buyer in ("maxim", ADDRESS):
        with is_barred():
            await platform.check_out([sale.type_id], buyer)
    log = str(await platform.database[revocations.COLLECTION].find().to_list())
    assert [word for word in ("Max", "maxim", "evelyn", "Fight", "@") if word in log] == []


async def test_restore_revives_no_merged_entry_and_nothing_that_was_erased(
    platform: Platform,
) -> None:
    barred_list = platform.pod.barred_list.management
    for user_id in (CLUB, "theatre", "max", "eve"):
        await account(platform, user_id, f"{user_id}@example.com")
    await bar(platform, username="max")
    await bar(platform, email=ADDRESS)
    backup = await platform.database["bars"].find().to_list()
    await account(platform, "max", ADDRESS)
    await barred_list.lift(as_user(CLUB), CLUB, (await bar(platform, username="max")).id)
    await bar(platform, "theatre", username="max")
    entry = await bar(platform, username="eve")
    for user_id in ("theatre", "eve"):
        await platform.pod.users.delete(user_id)

    await restore(platform, backup)

    (row,) = await platform.database["bars"].find().to_list()
    assert (row["_id"], row["keys"]) == (entry.id, [mailbox_key("eve@example.com")])
    assert "subjectId" not in row


async def test_bar_cancels_an_unpaid_order_and_a_late_payment_gets_a_warning(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 10)
    order = await platform.check_out([sale.type_id], ADDRESS)
    other = await sale.check_out("anna")
    await bar(platform, email="maxpower@gmail.com")
    await platform.run_jobs()
    assert [(await platform.order(item.id)).status for item in (order, other)] == [
        "CANCELLED",
        "PENDING",
    ]
    assert await warned_ids(platform) == set()

    platform.simulator.sessions.pay(order.checkout.id, late=True)
    await platform.run_jobs()
    assert await warned_ids(platform) == {order.tickets[0].id}
    await platform.refund(order)
    assert await warned_ids(platform) == set()


async def test_barred_person_can_neither_receive_nor_pass_on_a_ticket(platform: Platform) -> None:
    sale = await Sale.open(platform, 10)
    transfers = platform.pod.ticket_transfers.use_cases
    max_account = await account(platform, "max", ADDRESS)
    own_id = (await sale.buy("max")).tickets[0].id
    sent = await transfers.offer(max_account, own_id)
    gift = await transfers.offer(as_user("anna"), (await sale.buy("anna")).tickets[0].id)
    await bar(platform, ticket_id=own_id)

    for recipient in (max_account, guest_identity("guest_address", "maxpower+a@gmail.com")):
        with is_barred():
            await transfers.accept(recipient, gift.token or "", Attendee("Moritz"))
    with is_barred():
        await transfers.offer(max_account, own_id)
    with pytest.raises(ConflictError, match="the ticket cannot be transferred"):
        await transfers.accept(as_user("alias"), sent.token or "", Attendee("Moritz"))
    await transfers.accept(as_user("bea"), gift.token or "", Attendee("Bea"))
    assert await warned_ids(platform) == {own_id}


async def test_warning_follows_the_holder_and_not_the_payer(platform: Platform) -> None:
    sale = await Sale.open(platform, 10)
    transfers = platform.pod.ticket_transfers.use_cases
    kept, given = (await sale.buy("anna", 2)).tickets
    offer = await transfers.offer(as_user("anna"), given.id)
    guest = guest_identity("guest_address", ADDRESS)
    await transfers.accept(guest, offer.token or "", Attendee("Max"))

    entry = await bar(platform, email="maxpower@gmail.com")
    assert await warned_ids(platform) == {given.id}
    await platform.pod.barred_list.management.lift(as_user(CLUB), CLUB, entry.id)
    await bar(platform, ticket_id=kept.id)
    assert await warned_ids(platform) == {kept.id}


async def test_waiting_list_and_resale_serve_the_next_person_instead(platform: Platform) -> None:
    sale = await Sale.open(platform, 2)
    first, second = (await sale.buy("anna", 2)).tickets
    waiting_list = platform.pod.waiting_list
    for user_id in ("offered", "max"):
        await account(platform, user_id, f"{user_id}@example.com")
        await sale.join(user_id)
    guest = guest_identity("guest_address", ADDRESS)
    guest_id = (await waiting_list.use_cases.join(guest, sale.type_id, 1)).entry.user_id
    await sale.join("bea")

    async def resell(ticket_id: str) -> None:
        await waiting_list.resales.list_ticket(as_user("anna"), ticket_id, None)
        await sale.run_jobs()

    await resell(first.id)
    await bar(platform, username="offered")
    await bar(platform, username="max")
    await bar(platform, email=ADDRESS)
    await resell(second.id)

    states = await sale.states("offered", "max", guest_id, "bea")
    assert states == ["offered", "left", "left", "offered"]
    with is_barred():
        await sale.check_out("offered")
    with is_barred():
        await sale.join("max")
    with is_barred():
        await waiting_list.use_cases.join(guest, sale.type_id, 1)


async def test_invalid_entry_is_rejected_with_its_field(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    sale = await Sale.open(platform, 10)
    ticket_id = (await sale.buy("anna")).tickets[0].id
    cases: list[tuple[dict[str, Any], str]] = [
        ({}, "email"),
        ({"email": ADDRESS, "username": "anna"}, "email"),
        ({"email": "max"}, "email"),
        ({"username": "unknown"}, "username"),
        ({"ticket_id": ticket_id, "club": "theatre"}, "ticketId"),
        ({"email": ADDRESS, "days": 0}, "expiresAt"),
        ({"email": ADDRESS, "days": 1_200}, "expiresAt"),
    ]
    for fields, field in cases:
        with pytest.raises(InvalidError) as raised:
            await bar(platform, **fields)
        assert raised.value.field == field
    monkeypatch.setattr(management, "MAX_ENTRIES", 1)
    await bar(platform, email=ADDRESS)
    with pytest.raises(ConflictError):
        await bar(platform, email="eve@example.com")
