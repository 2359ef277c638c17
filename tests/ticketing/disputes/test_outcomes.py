"""Inquiries, fraud warnings and late wins, on a real MongoDB and the payment simulator."""

import pytest
from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.ticketing.accounting.gateways.text import receipt_document
from services.ticketing.core.domain.orders import Order
from services.ticketing.promo_codes.application.management import CodeTerms
from services.ticketing.promo_codes.domain import Rules
from services.ticketing.transfers.application.transfers import Attendee
from ticketing import money_harness
from ticketing.money_audit import audit
from ticketing.money_harness import CLUB, Platform, as_user
from ticketing.waiting_list.harness import EVENT, Sale

pytestmark = pytest.mark.shared_database
platform = money_harness.platform


@pytest.fixture
async def sale(platform: Platform) -> Sale:
    """Two tickets at 20.00 for an event that starts in 24 hours."""
    return await Sale.open(platform, 2)


async def dispute(sale: Sale, order: Order, *statuses: str) -> None:
    for status in statuses:
        sale.platform.simulator.sessions.dispute(order.payment.id, status)
        await sale.run_jobs()


async def result(sale: Sale, order: Order) -> tuple[list[str], list[int]]:
    """Audit the books, and return an order's ticket statuses and its refunds at the provider."""
    platform = sale.platform
    await audit(platform)
    statuses = [str(ticket.status) for ticket in (await platform.order(order.id)).tickets]
    return statuses, [refund["amount"] for refund in platform.refunds(order.payment.id)]


async def transfer(sale: Sale, order: Order, recipient_id: str) -> None:
    transfers = sale.platform.pod.ticket_transfers.use_cases
    offer = await transfers.offer(as_user(order.user_id), order.tickets[0].id)
    await transfers.accept(as_user(recipient_id), offer.token or "", Attendee("Zelda"))


async def use_first_ticket(sale: Sale, order: Order) -> None:
    pod = sale.platform.pod
    before = await sale.platform.order(order.id)
    used = before.with_ticket_status({"ACTIVE"}, "USED", [order.tickets[0].id])
    await pod.transaction(lambda: pod.order_writer.write(before, used))


async def test_inquiry_leaves_ticket_valid_and_refundable(sale: Sale) -> None:
    order = await sale.buy("anna")
    await dispute(sale, order, "warning_needs_response", "warning_under_review")
    assert await result(sale, order) == (["ACTIVE"], [])
    assert (await sale.platform.settlement(EVENT)).totals.held == 0
    assert await sale.published("payments.order.disputed") == []
    (warning,) = await sale.published("payments.warning.received")
    assert (warning["kind"], warning["creatorId"]) == ("inquiry", CLUB)

    await sale.platform.refund(order)
    assert await result(sale, order) == (["REFUNDED"], [2_000])


@pytest.mark.parametrize("direction", [1, -1])
@pytest.mark.parametrize(
    ("statuses", "expected"),
    [
        (("warning_needs_response", "warning_closed"), "ACTIVE"),
        (("warning_needs_response", "needs_response"), "DISPUTED"),
        (("warning_needs_response", "needs_response", "lost"), "REFUNDED"),
        (("needs_response", "under_review", "lost", "won"), "ACTIVE"),
    ],
)
async def test_dispute_ends_the_same_in_either_webhook_order(
    sale: Sale, statuses: tuple[str, ...], expected: str, direction: int
) -> None:
    platform = sale.platform
    order = await sale.buy("anna")
    for status in statuses:
        platform.clock.advance(seconds=1)
        platform.simulator.sessions.dispute(order.payment.id, status)
    for body in platform.take_webhooks()[::direction]:
        await platform.receive_webhook(body)
        await sale.run_jobs()
    assert await result(sale, order) == ([expected], [])


async def test_late_win_restores_ticket_stock_revenue_and_receipt(sale: Sale) -> None:
    order = await sale.buy("anna")
    await dispute(sale, order, "needs_response", "lost")
    assert (await sale.ticket_type()).sold == 0
    await dispute(sale, order, "won")

    assert await result(sale, order) == (["ACTIVE"], [])
    assert (await sale.ticket_type()).sold == 1
    assert (await sale.platform.settlement(EVENT)).owed == 2_000
    receipts = (await audit(sale.platform)).receipts
    documents = [(item.kind, item.total) for item in sorted(receipts, key=lambda item: item.number)]
    assert documents == [("receipt", 2_000), ("credit-note", 2_000), ("receipt", 2_000)]
    last = receipt_document(max(receipts, key=lambda item: item.number))
    assert last.tables[0].rows[0].cells == ["Earlier credit reversed", "€20.00"]
    messages = await sale.published("payments.order.disputed")
    assert [message.get("outcome") for message in messages] == [None, "lost", "won"]
    assert len(await sale.published("payments.order.confirmed")) == 2


@pytest.mark.parametrize("obstacle", ["sold out", "buyer limit", "cancelled", "ended", "hidden"])
async def test_late_win_refunds_a_ticket_that_cannot_be_restored(
    platform: Platform, obstacle: str
) -> None:
    sale = await Sale.open(platform, 2, buyer_limit=1 if obstacle == "buyer limit" else None)
    order = await sale.buy("anna")
    await dispute(sale, order, "lost")
    match obstacle:
        case "sold out":
            await sale.buy("bruno", 2)
        case "buyer limit":
            await sale.buy("anna")
        case "cancelled":
            await platform.cancel(EVENT)
        case "ended":
            await sale.run_jobs(days=2)
        case "hidden":
            await platform.restrict("event", EVENT, "hide")
    await dispute(sale, order, "won")

    assert await result(sale, order) == (["REFUNDED"], [2_000])
    refund = (await sale.published("payments.order.refunded"))[-1]
    assert (refund["amount"], refund["reason"]) == (20, "dispute-reversed")


async def test_late_win_announces_a_refund_that_failed_while_nothing_was_owed(sale: Sale) -> None:
    sessions = sale.platform.simulator.sessions
    order = await sale.buy("anna")
    sessions.refund(order.payment.id, 500)
    await sale.run_jobs()
    sessions.dispute(order.payment.id, "lost")
    sessions.fail_refund(order.payment.id)
    await sale.run_jobs()
    assert await sale.published("payments.order.refund-failed") == []

    await dispute(sale, order, "won")

    assert (await sale.platform.order(order.id)).has_failed_refund
    assert [item["amount"] for item in await sale.published("payments.order.refund-failed")] == [5]


async def test_late_win_pays_the_organizer_if_the_place_was_kept_for_the_event(sale: Sale) -> None:
    platform = sale.platform
    order = await sale.buy("anna")
    await sale.run_jobs(days=2)
    await platform.pod.types.set_open(EVENT, is_open=False, is_unlisted=False)
    await dispute(sale, order, "lost")
    await sale.run_jobs(days=30)
    await dispute(sale, order, "won")
    await sale.run_jobs(days=1)
    assert await result(sale, order) == (["ACTIVE"], [])
    assert platform.transferred() == [2_000]


async def test_late_win_refunds_only_unused_tickets_even_if_the_promo_code_is_used_up(
    sale: Sale,
) -> None:
    terms = CodeTerms(Rules(max_uses=1), 50, 0)
    await sale.platform.pod.promo_codes.management.create(as_user(CLUB), EVENT, "HALF", terms)
    order = await sale.pay(await sale.check_out("anna", 2, code="HALF"))
    await use_first_ticket(sale, order)
    await dispute(sale, order, "lost")
    await sale.pay(await sale.check_out("bruno", code="HALF"))
    await dispute(sale, order, "won")
    assert await result(sale, order) == (["USED", "REFUNDED"], [1_000])
    assert (await sale.platform.order(order.id)).status == "COMPLETED"


async def test_holder_is_notified_of_each_change_that_a_dispute_causes(sale: Sale) -> None:
    order = await sale.buy("anna")
    await transfer(sale, order, "zelda")
    await dispute(sale, order, "needs_response", "lost", "won")
    other = await sale.buy("bruno")
    await transfer(sale, other, "yuri")
    await dispute(sale, other, "needs_response", "won")

    messages = await sale.published("payments.ticket-holder.updated")
    changes = {
        user_id: [message["change"] for message in messages if message["userId"] == user_id]
        for user_id in ("zelda", "yuri")
    }
    assert changes == {
        "zelda": ["received", "suspended", "revoked", "received"],
        "yuri": ["received", "suspended", "reinstated"],
    }
    # The payer holds no ticket, and must not count as attending again.
    assert len(await sale.published("payments.order.confirmed")) == 2


async def test_fraud_warning_notifies_organizer_once_and_blocks_only_transfers(sale: Sale) -> None:
    order = await sale.buy("anna")
    for _ in range(2):
        sale.platform.simulator.sessions.charges.warn_of_fraud(order.payment.id)
        await sale.run_jobs()
    (warning,) = await sale.published("payments.warning.received")
    assert (warning["kind"], warning["orderId"]) == ("fraud-warning", order.id)
    assert await result(sale, order) == (["ACTIVE"], [])
    with pytest.raises(ConflictError, match="fraud"):
        await transfer(sale, order, "zelda")
    await sale.platform.refund(order)
    assert await result(sale, order) == (["REFUNDED"], [2_000])


async def test_fraud_warning_for_refunded_order_notifies_no_one(sale: Sale) -> None:
    order = await sale.buy("anna")
    await sale.platform.refund(order)
    sale.platform.simulator.sessions.charges.warn_of_fraud(order.payment.id)
    await sale.run_jobs()
    assert await sale.published("payments.warning.received") == []


async def test_refund_that_overtakes_the_dispute_webhook_waits_without_an_alert(sale: Sale) -> None:
    platform = sale.platform
    order = await sale.buy("anna")
    failures = await platform.metric("failed_refunds_total")
    await platform.pod.refunds.refund(as_user(CLUB), order.id, None)
    platform.simulator.sessions.dispute(order.payment.id, "needs_response")
    await platform.pod.payments.process_next_due("refund")
    assert platform.refunds(order.payment.id) == []
    assert await platform.metric("failed_refunds_total") == failures
    await sale.run_jobs()
    await dispute(sale, order, "won")
    assert await result(sale, order) == (["REFUNDED"], [2_000])


@pytest.mark.parametrize(("hours", "expected"), [(240, ("ACTIVE", [])), (3, ("REFUNDED", [2_000]))])
async def test_late_win_follows_the_events_current_date(
    sale: Sale, hours: int, expected: tuple[str, list[int]]
) -> None:
    order = await sale.buy("anna")
    await dispute(sale, order, "lost")
    await sale.platform.publish(EVENT, hours=hours)
    await sale.run_jobs(hours=20 if hours < 24 else 48)
    await dispute(sale, order, "won")
    assert await result(sale, order) == ([expected[0]], expected[1])


@pytest.mark.parametrize(("hours", "expected"), [(240, "ACTIVE"), (24, "USED")])
async def test_late_win_voids_a_check_in_only_if_the_event_has_moved_since(
    sale: Sale, hours: int, expected: str
) -> None:
    platform = sale.platform
    order = await sale.buy("anna")
    entered = replace(order.tickets[0], status="USED", used_at=platform.clock())
    before = await platform.order(order.id)
    after = before.with_ticket(entered)
    await platform.pod.transaction(lambda: platform.pod.order_writer.write(before, after))
    await dispute(sale, order, "lost")
    await platform.publish(EVENT, hours=hours)
    await dispute(sale, order, "won")
    assert await result(sale, order) == ([expected], [])


async def test_late_win_of_a_listed_ticket_restores_it_without_its_listing(sale: Sale) -> None:
    order = await sale.buy("anna", 2)
    await sale.join("bruno")
    resales = sale.platform.pod.waiting_list.resales
    await resales.list_ticket(as_user("anna"), order.tickets[0].id)
    await sale.leave("bruno")
    await dispute(sale, order, "lost", "won")
    assert await result(sale, order) == (["ACTIVE", "ACTIVE"], [])
    assert (await sale.ticket_type()).awaiting_resale == 0


async def test_late_win_for_an_erased_buyer_is_refunded(sale: Sale) -> None:
    pod = sale.platform.pod
    order = await sale.buy("anna")
    await dispute(sale, order, "lost")
    await pod.transaction(lambda: pod.orders.anonymize_buyer("anna"))
    await dispute(sale, order, "won")
    assert await result(sale, order) == (["REFUNDED"], [2_000])
