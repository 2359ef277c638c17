"""Resale at face value, on a real MongoDB and the payment simulator."""

import asyncio
from datetime import timedelta
from functools import partial

import pytest
from msgspec.structs import replace

from services.contracts.errors import ConflictError, ForbiddenError
from services.ticketing.catalog.application.ticket_types import PhaseTerms
from services.ticketing.checkout.application.quotes import QuoteUseCases
from services.ticketing.core.domain.orders import Order
from services.ticketing.door.application.recorder import account_scan
from services.ticketing.door.domain.projection import projected
from services.ticketing.door.domain.scans import fold
from services.ticketing.promo_codes.application.management import CodeTerms
from services.ticketing.promo_codes.domain import Reservation, Rules
from services.ticketing.waiting_list.application.resales import ResaleUseCases
from ticketing import money_harness
from ticketing.money_audit import audit
from ticketing.money_harness import CLUB, WITH_FEE, Platform, as_user, drain
from ticketing.reports.harness import UTC_ZONE, Reports
from ticketing.waiting_list.harness import EVENT, Sale

pytestmark = pytest.mark.shared_database
platform = money_harness.platform


async def list_ticket(platform: Platform, order: Order, user_id: str = "") -> None:
    caller = as_user(user_id or order.user_id)
    await platform.pod.waiting_list.resales.list_ticket(caller, order.tickets[0].id)


async def take_back(platform: Platform, order: Order, user_id: str = "") -> None:
    caller = as_user(user_id or order.user_id)
    await platform.pod.waiting_list.resales.take_back(caller, order.tickets[0].id)


async def result(platform: Platform, order: Order) -> tuple[str, list[int]]:
    """Return the status of an order's first ticket, and the provider's refunds of the order."""
    ticket = (await platform.order(order.id)).tickets[0]
    refunds = [refund["amount"] for refund in platform.refunds(order.payment.id)]
    return "listed" if ticket.is_listed else ticket.status, refunds


async def test_payer_is_refunded_once_with_booking_fee_after_the_next_buyer_has_paid(
    platform: Platform,
) -> None:
    platform.restart(WITH_FEE)
    sale = await Sale.open(platform, 1, passes_fee=True)
    order = await sale.buy("anna")
    await sale.join("bruno")
    await asyncio.gather(list_ticket(platform, order), list_ticket(platform, order))
    await sale.run_jobs()
    assert await platform.pod.orders.event_ids("anna") == [EVENT]
    totals, _, _ = await Reports(platform.database).sales.report(EVENT, UTC_ZONE)
    assert [(total.status, total.amount) for total in totals] == [("ACTIVE", order.total)]

    unpaid = await sale.check_out("bruno")
    await sale.run_jobs()
    with pytest.raises(ConflictError, match="is paying"):
        await take_back(platform, order)
    assert await result(platform, order) == ("listed", [])

    await sale.pay(unpaid)
    with pytest.raises(ConflictError, match="has been resold"):
        await take_back(platform, order)
    jobs = [platform.new_pod().waiting_list.resales for _ in range(3)]
    await asyncio.gather(*(drain(job.process_next) for job in jobs))
    await sale.run_jobs()

    assert order.booking_fee > 0
    assert await result(platform, order) == ("REFUNDED", [order.total])
    (refund,) = await sale.published("payments.order.refunded")
    assert (refund["userId"], refund["reason"], refund["keepsTickets"]) == ("anna", "resold", False)
    with pytest.raises(ConflictError, match="has been resold"):
        await take_back(platform, order)
    assert await platform.database["allotments"].count_documents({}) == 0
    await audit(platform)


async def test_only_the_holder_lists_and_the_payer_gets_the_refund(platform: Platform) -> None:
    sale = await Sale.open(platform, 1)
    order = await sale.buy("anna")
    transferred = order.with_ticket(replace(order.tickets[0], holder_id="bruno"))
    await platform.database.transaction(partial(platform.pod.orders.save, transferred))
    with pytest.raises(ForbiddenError):
        await list_ticket(platform, order, "anna")
    await list_ticket(platform, order, "bruno")
    with pytest.raises(ForbiddenError):
        await take_back(platform, order, "anna")
    # Nobody waits, so the ticket is on general sale. The payer's account no longer exists.
    await platform.database.transaction(partial(platform.pod.orders.anonymize_buyer, "anna"))
    await sale.buy("stranger")
    await sale.run_jobs()
    assert await result(platform, order) == ("REFUNDED", [order.total])
    assert await sale.outcomes("resale") == {("bruno", "resold"): 1}


async def test_take_back_withdraws_the_offer_and_restores_the_place(platform: Platform) -> None:
    sale = await Sale.open(platform, 2)
    order = await sale.buy("anna", 2)
    await sale.join("pair", 2)
    await sale.join("later", 2)
    await sale.change(3)
    for _ in range(3):
        await list_ticket(platform, order)
        await sale.run_jobs()
        assert await sale.states("pair", "later") == ["offered", "waiting"]
        await asyncio.gather(take_back(platform, order), take_back(platform, order))
        await sale.run_jobs()
        assert await result(platform, order) == ("ACTIVE", [])
    # After each take-back, the pair is offered the one free ticket.
    assert await sale.outcomes() == {("pair", "offered"): 6, ("pair", "offer-withdrawn"): 3}
    with pytest.raises(ConflictError, match="at most 3 times"):
        await list_ticket(platform, order)


async def test_unsold_tickets_return_at_the_start_even_if_the_type_is_overbooked(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 3)
    ordered, unordered, _ = [await sale.buy(user_id) for user_id in ("anna", "bruno", "carla")]
    await list_ticket(platform, ordered)
    await list_ticket(platform, unordered)
    platform.clock.advance(hours=23, minutes=50)
    await sale.check_out("stranger")
    await sale.change(1)
    await sale.run_jobs(minutes=10)
    assert await result(platform, unordered) == ("ACTIVE", [])
    assert await result(platform, ordered) == ("listed", [])
    await sale.run_jobs(minutes=30)
    assert await result(platform, ordered) == ("ACTIVE", [])
    assert await sale.outcomes("resale") == {("anna", "unsold"): 1, ("bruno", "unsold"): 1}


async def test_cancellation_refunds_each_listed_ticket_once(platform: Platform) -> None:
    sale = await Sale.open(platform, 3)
    orders = [await sale.buy(name) for name in ("resold", "ordered", "listed")]
    for order in orders:
        await list_ticket(platform, order)
    orders.append(await sale.buy("buyer"))
    await sale.check_out("slow")
    await platform.cancel(EVENT)
    await sale.run_jobs()
    for order in orders:
        assert await result(platform, order) == ("REFUNDED", [order.total])
    assert await sale.outcomes("resale") == {}
    assert await platform.database["allotments"].count_documents({}) == 0
    await audit(platform)


async def test_refund_or_chargeback_ends_the_listing_but_not_the_next_purchase(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 4)
    orders = [await sale.buy(name) for name in ("resold", "ordered", "offered", "listed")]
    resold, ordered, offered, listed = orders
    await sale.join("waiting")
    await list_ticket(platform, offered)
    await sale.run_jobs()
    for order in (resold, ordered, listed):
        await list_ticket(platform, order)
    await sale.buy("buyer")
    unpaid = await sale.check_out("slow")

    sessions = platform.simulator.sessions
    await platform.pod.refunds.refund(as_user(CLUB), resold.id, None)
    sessions.refund(ordered.payment.id, ordered.total)
    for order in (offered, listed):
        sessions.dispute(order.payment.id, "needs_response")
        sessions.dispute(order.payment.id, "lost")
    await platform.deliver_webhooks()
    await take_back(platform, listed)
    await sale.pay(unpaid)
    await sale.buy("waiting")
    await sale.run_jobs()

    refunds = [[resold.total], [ordered.total], [], []]
    assert [await result(platform, order) for order in orders] == [
        ("REFUNDED", amounts) for amounts in refunds
    ]
    ticket_type = await sale.ticket_type()
    assert (ticket_type.sold, ticket_type.allotted, ticket_type.free) == (3, 0, 1)
    await audit(platform)


async def upload_entry(platform: Platform, order: Order) -> None:
    """Record an offline entry with an order's first ticket."""
    ticket_id = order.tickets[0].id
    folded = fold([account_scan(order, ticket_id, "in", order.created_at)], "never")
    entered = projected(await platform.order(order.id), ticket_id, folded)
    await platform.database.transaction(partial(platform.pod.orders.save, entered))


async def test_uploaded_entry_ends_the_listing_and_prevents_the_refund(platform: Platform) -> None:
    sale = await Sale.open(platform, 5)
    names = ("resold", "ordered", "offered", "listed", "taken")
    orders = [await sale.buy(name) for name in names]
    resold, ordered, offered, listed, taken = orders
    await sale.join("waiting")
    await list_ticket(platform, offered)
    await sale.run_jobs()
    for order in (resold, ordered, listed, taken):
        await list_ticket(platform, order)
    paying = await sale.check_out("buyer")
    await sale.check_out("slow")
    for order in orders:
        await upload_entry(platform, order)
    await take_back(platform, taken)
    assert await result(platform, taken) == ("USED", [])
    (ticket,) = (await platform.order(taken.id)).tickets
    assert ticket.door is not None
    assert ticket.door.used_at == ticket.used_at

    await sale.pay(paying)
    await sale.run_jobs()
    assert [await result(platform, order) for order in (resold, ordered, offered, listed)] == [
        (status, []) for status in ("CANCELLED", "listed", "USED", "USED")
    ]
    await sale.run_jobs(minutes=40)
    assert await result(platform, ordered) == ("USED", [])
    assert await sale.states("waiting") == ["waiting"]
    assert await platform.database["allotments"].count_documents({}) == 0
    await audit(platform)


async def test_order_of_a_listed_ticket_cannot_be_paid_by_bank_debit(platform: Platform) -> None:
    sale = await Sale.open(platform, 1)
    await platform.publish(EVENT, hours=30 * 24)  # Other orders could now be paid by bank debit.
    order = await sale.buy("anna")
    await list_ticket(platform, order)
    unpaid = await sale.check_out("bruno")
    # The repeated request creates the session from the stored order, with the same parameters.
    assert (await sale.check_out("bruno")).checkout.id == unpaid.checkout.id
    assert platform.simulator.sessions.pay_slowly(unpaid.checkout.id)["status"] == "open"
    assert not order.checkout.requires_card


async def quoted(sale: Sale, user_id: str | None, count: int = 1) -> int:
    pod = sale.platform.pod
    quotes = QuoteUseCases(
        ticket_types=pod.types,
        ticket_type_use_cases=pod.selling,
        allotments=pod.allotments,
        orders=pod.orders,
        stock=pod.waiting_list.resales.stock,
        code_lookup=pod.promo_codes.lookup,
        min_charge=lambda _: 0,
        clock=sale.platform.clock,
    )
    visitor = as_user(user_id) if user_id else None
    return (await quotes.quote(visitor, EVENT, [sale.type_id] * count)).total


async def early_order(platform: Platform) -> tuple[Sale, Order]:
    """Sell a type's only ticket for 5, in a phase that has ended by the time of the return."""
    phase = PhaseTerms(platform.clock() + timedelta(hours=1), 5)
    sale = await Sale.open(platform, 1, phases=[phase])
    order = await sale.buy("anna")
    platform.clock.advance(hours=2)
    return sale, order


async def test_quote_and_checkout_use_the_face_value_of_the_buyers_listings(
    platform: Platform,
) -> None:
    phases = [PhaseTerms(None, 5, 1), PhaseTerms(None, 8, 2)]
    sale = await Sale.open(platform, 2, phases=phases)
    orders = [await sale.buy(user_id) for user_id in ("anna", "bruno")]
    await sale.join("carla")
    for order in orders:
        await list_ticket(platform, order)
        await sale.run_jobs()
    await sale.change(3, phases=phases)

    # The listings do not reopen a phase, so the free ticket has the last price.
    assert [await quoted(sale, None), await quoted(sale, None, 2)] == [2_000, 2_800]
    assert await quoted(sale, "carla") == 500
    assert (await sale.check_out("stranger", 2, expected_total=40)).total == 2_800
    with pytest.raises(ConflictError, match=r"the total is now 5\.00"):
        await sale.check_out("carla", expected_total=4)
    assert (await sale.check_out("carla", expected_total=5)).total == 500


async def test_face_value_excludes_discount_and_fee(
    platform: Platform,
) -> None:
    platform.restart(WITH_FEE)
    sale = await Sale.open(platform, 1, passes_fee=True)
    full_total = await quoted(sale, None)
    codes = platform.pod.promo_codes.management
    await codes.create(as_user(CLUB), EVENT, "HALF", CodeTerms(Rules(), 50))
    await list_ticket(platform, await sale.pay(await sale.check_out("anna", code="HALF")))
    await sale.change(1, phases=[PhaseTerms(None, 30, 9)])
    assert await quoted(sale, None) == full_total
    assert (await sale.buy("bruno")).total == full_total


async def test_buyers_who_lose_a_listing_are_not_told_that_the_price_changed(
    platform: Platform,
) -> None:
    sale, order = await early_order(platform)
    await list_ticket(platform, order)
    checkouts = (sale.check_out(f"buyer{n}", expected_total=5) for n in range(4))
    results = await asyncio.gather(*checkouts, return_exceptions=True)
    assert [item.total for item in results if isinstance(item, Order)] == [500]
    assert [item.code for item in results if isinstance(item, ConflictError)] == ["in-carts"] * 3


@pytest.mark.parametrize(("quantity", "status"), [(1, "COMPLETED"), (2, "CANCELLED")])
async def test_late_payment_at_face_value_gets_the_listing_but_no_regular_ticket(
    platform: Platform, quantity: int, status: str
) -> None:
    sale, order = await early_order(platform)
    await list_ticket(platform, order)
    late = await sale.check_out("late")
    await platform.pod.payments.cancel_order(late)
    await sale.change(quantity)
    platform.simulator.sessions.pay(late.checkout.id, late=True)
    await platform.deliver_webhooks()
    await sale.run_jobs()
    assert (late.total, (await platform.order(late.id)).status) == (500, status)
    await audit(platform)


async def test_discount_never_applies_to_a_listed_ticket(platform: Platform) -> None:
    sale = await Sale.open(platform, 1)
    codes = platform.pod.promo_codes.management
    for text, percent in (("HALF", 50), ("FREE", 100)):
        await codes.create(as_user(CLUB), EVENT, text, CodeTerms(Rules(), percent))
    late = await sale.check_out("late", code="HALF")
    await platform.pod.payments.cancel_order(late)
    order = await sale.buy("anna")
    await list_ticket(platform, order)

    with pytest.raises(ConflictError, match="resale tickets"):
        await sale.check_out("bruno", code="FREE")
    platform.simulator.sessions.pay(late.checkout.id, late=True)
    await platform.deliver_webhooks()
    await sale.run_jobs()
    assert (await platform.order(late.id)).status == "CANCELLED"
    assert await result(platform, order) == ("listed", [])


async def test_ticket_that_was_taken_back_returns_to_its_reservation(platform: Platform) -> None:
    sale = await Sale.open(platform, 1)
    reservation = Reservation(type_id=sale.type_id, quantity=1)
    terms = CodeTerms(Rules(type_ids=(sale.type_id,), reservation=reservation), 0)
    await platform.pod.promo_codes.management.create(as_user(CLUB), EVENT, "CREW", terms)
    order = await sale.pay(await sale.check_out("anna", code="CREW"))
    await list_ticket(platform, order)
    await take_back(platform, order)
    await platform.refund(order)
    ticket_type = await sale.ticket_type()
    assert (ticket_type.allotted, ticket_type.free) == (1, 0)


async def test_failing_listing_does_not_stop_other_refunds(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    sale = await Sale.open(platform, 2)
    broken, intact = [await sale.buy(user_id) for user_id in ("anna", "bruno")]
    for order in (broken, intact):
        await list_ticket(platform, order)
    await sale.buy("carla", 2)
    refund = ResaleUseCases._refund

    async def refund_or_fail(self: ResaleUseCases, listing_id: str) -> bool:
        assert broken.tickets[0].id not in listing_id
        return await refund(self, listing_id)

    monkeypatch.setattr(ResaleUseCases, "_refund", refund_or_fail)
    await sale.run_jobs()
    assert await result(platform, intact) == ("REFUNDED", [intact.total])
