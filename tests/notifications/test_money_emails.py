"""What the emails say about refunds, moves, disputes and payouts."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from msgspec.structs import replace

from notifications.test_transactional_emails import ORDER, Mailroom
from services.contracts.messages import (
    ComplimentaryOrderUpdated,
    EventCancelled,
    EventUpdated,
    GuestOrderDisputed,
    OrderConfirmed,
    OrderDisputed,
    OrderRefunded,
    OrderRefundFailed,
    OrderRefundHeld,
    OrderRefundReleased,
    OrderRejected,
    PayoutUpdated,
    Site,
    TicketHolderUpdated,
    UserDeleted,
)
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.notifications.application import templates
from services.notifications.domain import PAYOUT, Event, Kind, notification
from services.notifications.storage.audience import MongoEvents
from services.notifications.storage.email_queue import MongoEmailQueue

IDS: dict[str, Any] = {"order_id": "o", "user_id": "anna", "event_id": "e"}
VENUE: dict[str, Any] = {"location_name": "Hall", "location_address": "Via Roma 1"}
NO_REFUND = "Your tickets remain valid. Nothing is refunded"


@pytest.fixture
async def mailroom() -> Mailroom:
    """It is noon on 1 May 2030, and Anna has a ticket for 10 June."""
    context = Mailroom()
    context.clock.advance(
        seconds=(datetime(2030, 5, 1, 12, tzinfo=UTC) - context.clock()).total_seconds()
    )
    await context.schedule(10, **VENUE)
    await context.consume(ORDER)
    ((_, confirmation, _),) = await context.flush()
    assert "download the receipt" in confirmation
    return context


async def only_email(mailroom: Mailroom) -> str:
    ((_, text, _),) = await mailroom.flush()
    return text


def payout(outcome: str, amount: float = 64.5, netted: float = 0) -> PayoutUpdated:
    return PayoutUpdated(
        event_id="e",
        creator_id="club",
        outcome=outcome,
        amount=amount,
        netted=netted,
        currency="EUR",
    )


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"amount": 5, "reason": "amount"}, ["refunding €5.00", "does not affect your tickets"]),
        (
            {"amount": 12, "reason": "returned", "retained": 3},
            ["refunding €12.00", "€3.00 of the ticket price is not refunded", "no longer valid"],
        ),
        ({"amount": 5, "reason": "bank-transfer"}, ["sending you €5.00 by bank transfer"]),
        ({"amount": 5, "reason": "holder-returned"}, ["refunding €5.00", "returned by its holder"]),
        ({"amount": 5, "reason": "resold", "retained": 3}, ["less than you paid, so €3.00"]),
        ({"amount": 5, "reason": "returned", "redeemed": 6}, ["Redeemed add-ons worth €6.00"]),
        ({"amount": 0}, ["were cancelled", "no amount to refund"]),
        ({"amount": 5, "reason": "added-later"}, ["refunding €5.00"]),
    ],
)
async def test_refund_email_explains_amount_and_tickets(
    mailroom: Mailroom, fields: dict[str, Any], expected: list[str]
) -> None:
    await mailroom.consume(OrderRefunded(**IDS, keeps_tickets=True, currency="EUR", **fields))
    text = await only_email(mailroom)
    assert [part for part in expected if part not in text] == []
    assert ("cancelled" in text) == (fields["amount"] == 0)


async def test_refund_email_during_a_dispute_promises_no_payment(mailroom: Mailroom) -> None:
    await mailroom.consume(
        OrderRefunded(**IDS, keeps_tickets=False, amount=5, currency="EUR", awaits_dispute=True)
    )
    text = await only_email(mailroom)
    assert "the refund of €5.00 is on hold" in text
    assert "We are refunding" not in text


async def test_refund_email_after_the_event_promises_no_payment_date(mailroom: Mailroom) -> None:
    mailroom.clock.advance(days=45)
    await mailroom.consume(OrderRefunded(**IDS, keeps_tickets=False, amount=5, currency="EUR"))
    text = await only_email(mailroom)
    assert "We have recorded a refund of €5.00" in text
    assert "We will email you if it is put on hold" in text
    assert "We are refunding" not in text


async def test_held_refund_email_promises_no_payment(mailroom: Mailroom) -> None:
    await mailroom.consume(OrderRefundHeld(**IDS, event_name="Rave"))
    text = await only_email(mailroom)
    assert text.startswith("Your refund for Rave is on hold\n\nWe have not sent your refund yet")
    assert "We are refunding" not in text


async def test_released_refund_email_promises_the_payment(mailroom: Mailroom) -> None:
    mailroom.clock.advance(days=45)
    await mailroom.consume(OrderRefundReleased(**IDS, amount=5, currency="EUR"))
    assert "is no longer on hold\n\nWe are refunding €5.00" in await only_email(mailroom)


async def test_refund_that_waited_for_a_dispute_is_emailed_only_to_the_payer(
    mailroom: Mailroom,
) -> None:
    await mailroom.consume(
        OrderDisputed(**IDS, creator_id="club", outcome="won", amount=5, currency="EUR")
    )
    emails = {address: "refunding €5.00" in text for address, text, _ in await mailroom.flush()}
    assert emails == {"anna": True, "club": False}


async def test_won_dispute_email_tells_only_the_payer_that_the_tickets_are_valid(
    mailroom: Mailroom,
) -> None:
    await mailroom.consume(OrderDisputed(**IDS, creator_id="club", outcome="won"))
    emails = {address: "are valid again" in text for address, text, _ in await mailroom.flush()}
    assert emails == {"anna": True, "club": False}


@pytest.mark.parametrize("kind", ["order-refunded", "tickets-refunded"])
def test_amount_refund_line_does_not_mention_tickets(kind: Kind) -> None:
    item = templates.Item("i", kind, {"reason": "amount", "amount": 5, "currency": "EUR"})
    assert "ticket" not in templates.render_line(item, "en").lower()


async def test_called_off_reservation_is_emailed_but_an_abandoned_one_is_not(
    mailroom: Mailroom,
) -> None:
    await mailroom.consume(OrderRejected(**IDS))
    assert await mailroom.flush() == []
    await mailroom.consume(OrderRejected(**IDS, is_called_off=True))
    text = await only_email(mailroom)
    assert text.startswith("Your reservation for Notte was cancelled")
    assert "You have not been charged" in text


async def test_failure_and_cancellation_emails_explain_the_money(mailroom: Mailroom) -> None:
    await mailroom.consume(OrderRejected(**IDS, payment_failed=True))
    assert "You have not been charged" in await only_email(mailroom)
    await mailroom.consume(OrderRefundFailed(**IDS, amount=15, currency="EUR"))
    assert "Still owed: €15.00" in await only_email(mailroom)
    await mailroom.consume(EventCancelled(event_id="e"))
    assert "full price back, including fees" in await only_email(mailroom)


@pytest.mark.parametrize(
    ("metadata", "expected"),
    [
        ({}, "on hold"),
        ({"outcome": "won"}, "payment stands"),
        ({"outcome": "lost"}, "to the buyer"),
    ],
)
def test_dispute_digest_explains_the_money(metadata: dict[str, str], expected: str) -> None:
    item = templates.Item("i", "payment-disputed", {"orderId": "o", **metadata})
    content = templates.render_digest([item], "en", app_url="http://app/", unsubscribe_url="u")
    assert expected in content.text
    assert templates.render_line(item, "en") in content.text
    assert "backup" not in templates.transactional_email(item, "en", "http://app/").text


@pytest.mark.parametrize(("day", "address"), [(11, "Via Roma 1"), (10, "Via Po 2")])
async def test_move_email_offers_withdrawal_for_14_days(
    mailroom: Mailroom, day: int, address: str
) -> None:
    await mailroom.schedule(day, location_name="Hall", location_address=address)
    text = await only_email(mailroom)
    assert "until 15 May 2030, 12:00 UTC for a full refund" in text
    assert "transferred to you, you can return it under Tickets" in text
    assert "Tickets for a table can be returned only by its buyer" in text
    assert text.endswith("http://app/en/orders\n")


@pytest.mark.parametrize(("ordered_at", "is_offered"), [("11:59", True), ("12:01", False)])
async def test_confirmation_offers_withdrawal_if_event_moved_during_the_payment(
    mailroom: Mailroom, ordered_at: str, *, is_offered: bool
) -> None:
    await mailroom.schedule(11, **VENUE)
    await mailroom.flush()
    await mailroom.consume(
        OrderConfirmed(
            order_id="late", user_id="cleo", event_id="e", ordered_at=f"2030-05-01T{ordered_at}:00Z"
        )
    )
    ((_, text, _),) = await mailroom.flush()
    assert ("until 15 May 2030, 12:00 UTC for a full refund" in text) is is_offered


@pytest.mark.parametrize(
    "message",
    [
        OrderConfirmed(**IDS | {"order_id": "late"}, creator_id="club"),
        OrderDisputed(**IDS, creator_id="club", outcome="won"),
        GuestOrderDisputed(**IDS | {"user_id": "guest_o"}, creator_id="club", outcome="won"),
        TicketHolderUpdated(
            **IDS,
            ticket_id="t",
            change="reinstated",
            has_order_tickets=True,
            has_event_tickets=True,
        ),
    ],
    ids=lambda message: message.routing_key,
)
async def test_restarted_withdrawal_period_is_emailed_only_to_the_holder(
    mailroom: Mailroom, message: OrderConfirmed | OrderDisputed | TicketHolderUpdated
) -> None:
    await mailroom.consume(replace(message, withdrawable_until="2030-06-02T09:00:00.000Z"))
    offer = "until 2 June 2030, 09:00 UTC for a full refund"
    [address] = [address for address, text, _ in await mailroom.flush() if offer in text]
    assert address != "club"


async def test_withdrawal_deadline_is_at_most_the_new_start(mailroom: Mailroom) -> None:
    mailroom.clock.advance(days=35)
    await mailroom.schedule(11, **VENUE)
    assert "until 11 June 2030, 21:00 UTC" in await only_email(mailroom)


async def test_distant_pin_and_new_zone_are_emailed_but_a_corrected_pin_is_not(
    mailroom: Mailroom,
) -> None:
    for lat in (44.14, 44.141):
        await mailroom.schedule(10, **VENUE, site=Site(lat=lat, lon=12.24), time_zone="UTC")
    assert await mailroom.flush() == []
    await mailroom.schedule(10, **VENUE, time_zone="Europe/Rome")
    assert NO_REFUND in await only_email(mailroom)
    await mailroom.schedule(10, **VENUE, site=Site(lat=41.9, lon=12.5))
    assert "for a full refund" in await only_email(mailroom)


@pytest.mark.parametrize("is_zone_first", [False, True])
async def test_move_that_a_new_zone_hides_is_also_shown_in_the_original_zone(
    mailroom: Mailroom, *, is_zone_first: bool
) -> None:
    await mailroom.schedule(10, **VENUE, time_zone="Europe/Rome")
    if is_zone_first:
        await mailroom.schedule(10, **VENUE, time_zone="Pacific/Pago_Pago")
    await mailroom.flush()
    moved = EventUpdated(
        event_id="e", status="PUBLISHED", date="2030-06-11T08:00:00", time_zone="Pacific/Pago_Pago"
    )

    await mailroom.consume(replace(moved, **VENUE))

    expected = "10 June 2030, 21:00 SST (11 June 2030, 10:00 CEST)"
    assert expected in await only_email(mailroom)
    await mailroom.consume(ComplimentaryOrderUpdated(order_id="c", event_id="e", outcome="moved"))
    assert expected in await only_email(mailroom)


async def test_renamed_venue_email_offers_no_refund(mailroom: Mailroom) -> None:
    await mailroom.schedule(10, location_name="Great Hall", location_address="Via Roma 1")
    assert NO_REFUND in await only_email(mailroom)


async def test_move_is_announced_when_later_change_replaces_its_email(mailroom: Mailroom) -> None:
    await mailroom.schedule(11, **VENUE)
    mailroom.clock.advance(hours=1)
    await mailroom.schedule(11, **VENUE | {"location_name": "Great Hall"})
    assert "until 15 May 2030, 12:00 UTC" in await only_email(mailroom)
    mailroom.clock.advance(days=14)
    await mailroom.schedule(11, **VENUE)
    assert NO_REFUND in await only_email(mailroom)


async def test_stricter_entry_email_offers_withdrawal(mailroom: Mailroom) -> None:
    await mailroom.schedule(10, **VENUE, minimum_age=18)
    await mailroom.flush()
    mailroom.clock.advance(hours=1)
    await mailroom.schedule(10, **VENUE, minimum_age=21, restricted_at="2030-05-01T13:00:00Z")
    assert "until 15 May 2030, 13:00 UTC" in await only_email(mailroom)


async def test_stricter_entry_that_release_0_2_accepted_offers_no_refund(
    mailroom: Mailroom,
) -> None:
    await mailroom.schedule(10, **VENUE, minimum_age=21)
    assert NO_REFUND in await only_email(mailroom)


async def test_move_time_survives_later_event_updates(database: Mongo) -> None:
    events = MongoEvents(database)
    moved_at = datetime(2030, 5, 1, tzinfo=UTC)
    await events.put("e", Event(moved_at=moved_at), 1)
    stored = await events.put("e", Event(date="2030-06-10T21:00:00"), 2)
    assert stored is not None
    assert stored.withdrawal_deadline(moved_at) == moved_at + timedelta(days=14)


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        (payout("sent"), "is on its way\n\nWe have sent you €64.50"),
        (payout("sent", 80, 20), "€20.00 for earlier refunds or disputes. We have sent you €80.00"),
        (payout("sent", 0, 20), "€20.00 for earlier refunds or disputes. Nothing is left"),
        (payout("failed"), "rejected the payout of €64.50"),
        (replace(payout("bank-failed"), event_id=""), "could not pay €64.50 to your bank"),
        (payout("blocked"), "€64.50 is due, but you have no active payout account"),
    ],
)
async def test_payout_is_emailed_without_in_app_notification(
    mailroom: Mailroom, message: PayoutUpdated, expected: str
) -> None:
    await mailroom.consume(message)
    ((address, text, _),) = await mailroom.flush()
    assert address == "club"
    assert expected in text
    assert "http://app/en/organizer/payouts" in text
    assert await mailroom.stores.notifications.count("club", "v2") == 0


async def test_debt_burst_sends_one_email_with_latest_total_within_six_minutes(
    mailroom: Mailroom,
) -> None:
    for number in range(1, 51):
        await mailroom.consume(payout("debt", number * 10))
        assert await mailroom.flush() == []
        mailroom.clock.advance(seconds=6)
    mailroom.clock.advance(minutes=1)
    assert "a total of €500.00" in await only_email(mailroom)
    await mailroom.consume(payout("debt", 510))
    mailroom.clock.advance(minutes=6)
    assert "a total of €510.00" in await only_email(mailroom)


@pytest.mark.parametrize(
    ("outcome", "repeats"), [("sent", 1), ("failed", 0), ("blocked", 0), ("held", 0)]
)
async def test_repeated_payout_problem_is_emailed_once_a_day(
    mailroom: Mailroom, outcome: str, repeats: int
) -> None:
    counts = []
    for hours in (0, 1, 24):
        mailroom.clock.advance(hours=hours)
        await mailroom.consume(payout(outcome))
        counts.append(len(await mailroom.flush()))
    assert counts == [1, repeats, 1]


async def test_payout_with_unknown_outcome_or_deleted_organizer_is_not_emailed(
    mailroom: Mailroom,
) -> None:
    await mailroom.consume(payout("added-later"))
    assert await mailroom.flush() == []
    await mailroom.consume(UserDeleted(id="club"))
    await mailroom.consume(payout("sent"))
    assert await mailroom.flush() == []


async def test_queued_payout_email_has_newest_version(
    database: Mongo,
) -> None:
    queue = MongoEmailQueue(database)
    now = utc_now()
    emails = [notification(PAYOUT, "club", {"version": version}, (), now) for version in (1, 3, 2)]
    await queue.add_or_update(emails)
    claimed = await queue.claim("tickets", now)
    assert claimed is not None
    assert claimed.metadata == {"version": 3}
    await queue.finish(claimed.id, "sent", claimed.created_at)
    await queue.add_or_update(emails)
    assert await queue.claim("tickets", now + timedelta(days=1)) is None
