"""The fees, VAT, receipts, payouts and stock of add-ons, on the payment simulator."""

import hashlib
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.kit.storage.documents import from_document
from services.ticketing.accounting.domain.receipts import Line, Receipt
from services.ticketing.add_ons import wiring
from services.ticketing.add_ons.domain.redemptions import with_redemption
from services.ticketing.add_ons.domain.terms import Terms
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.core.application.add_on_stock import AddOnStock
from services.ticketing.core.domain.add_on_sales import AddOnChoice
from services.ticketing.core.domain.add_ons import Redemption
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.refund_policies import Tier
from services.ticketing.core.domain.totals import Tax
from services.ticketing.tickets.gateways.text import type_and_add_ons
from services.ticketing.waiting_list.domain.resales import resold
from ticketing import money_harness
from ticketing.money_audit import audit
from ticketing.money_harness import CLUB, NO_FEE, Platform, as_user

pytestmark = pytest.mark.shared_database

platform = money_harness.platform
EVENT = "night"


def use_cases(platform: Platform) -> wiring.AddOns:
    pod = platform.pod
    return wiring.build(
        pod.core, order_writer=pod.order_writer, ticket_types=pod.selling, codes=Mock()
    )


async def offer(platform: Platform, price: float = 20, **terms: Any) -> Item:
    """Sell tickets with 10% VAT and two drinks at 6.10 with 22%. The fee is 10% plus 0.50."""
    await platform.reset(replace(NO_FEE, fee_rate=1_000, fixed_fees={"EUR": 50}))
    await platform.onboard()
    await platform.publish(EVENT)
    type_id = await platform.add_ticket_type(EVENT, price, vat_rate=10, **terms)
    drink = Terms(name="Drink", price=6.1, vat_rate=22, capacity=2, max_per_ticket=2)
    add_on = await use_cases(platform).management.create(as_user(CLUB), EVENT, drink)
    return Item(type_id, "Ada", (AddOnChoice(add_on.id, 2),))


async def pay(platform: Platform, order: Order) -> Order:
    platform.simulator.sessions.pay(order.checkout.id, late=True)
    await platform.run_jobs()
    return await platform.order(order.id)


async def buy(platform: Platform, item: Item) -> Order:
    return await pay(platform, await platform.check_out([], items=[item]))


async def taken(platform: Platform) -> int:
    return (await platform.pod.core.add_ons.list_by_event(EVENT))[0].taken


async def receipts(platform: Platform) -> list[Receipt]:
    rows = platform.database["receipts"].find().sort("number")
    return [from_document(row, Receipt) async for row in rows]


async def test_add_on_has_its_own_receipt_line_vat_and_fee(platform: Platform) -> None:
    order = await buy(platform, await offer(platform, passes_fee=True))

    assert (order.payment.received, order.booking_fee) == (2_250 + 1_220, 250)
    (receipt,) = await receipts(platform)
    assert receipt.lines[0].price == 2_000
    assert receipt.lines[1:] == (Line("Drink", 610, 2_200, 2),)
    assert receipt.taxes == (Tax(1_000, 2_250, 205), Tax(2_200, 1_220, 220))
    assert type_and_add_ons(order.tickets[0], "en").endswith(" + 2 \N{MULTIPLICATION SIGN} Drink")
    await platform.wait(days=7)
    assert platform.transferred(EVENT) == [2_000 + 1_220 - 122]
    await audit(platform)


async def test_free_ticket_with_an_add_on_is_paid_and_bears_the_fixed_fee(
    platform: Platform,
) -> None:
    order = await platform.check_out([], items=[await offer(platform, price=0)])
    assert order.status == "PENDING"
    totals = (await pay(platform, order)).booking.totals
    assert (totals.received, totals.fee, totals.taxes) == (1_220, 172, (Tax(2_200, 1_220, 220),))


async def test_partial_return_credits_each_vat_rate(platform: Platform) -> None:
    item = await offer(platform)
    await platform.pod.core.events.set_refund_policy(EVENT, (Tier(0, 50),))
    order = await buy(platform, item)

    await platform.pod.refunds.return_tickets(
        as_user(order.user_id), order.id, [order.tickets[0].id], 16.1
    )
    await platform.run_jobs()

    _, credit_note = await receipts(platform)
    assert credit_note.taxes == (Tax(1_000, 1_000, 91), Tax(2_200, 610, 110))
    assert await taken(platform) == 0
    await audit(platform)


async def redeem_by_name(platform: Platform, order: Order) -> Order:
    order = await platform.order(order.id)
    (ticket,) = order.tickets
    redemption = Redemption(id="one", at=platform.clock(), device_id="lead", without_code=True)
    changed = with_redemption(order, ticket, ticket.add_ons[0], redemption)
    await platform.pod.core.transaction(lambda: platform.pod.order_writer.write(order, changed))
    return changed


async def test_return_keeps_the_price_and_the_vat_of_a_redeemed_unit(platform: Platform) -> None:
    item = await offer(platform)
    await platform.pod.core.events.set_refund_policy(EVENT, (Tier(0, 50),))
    order = await redeem_by_name(platform, await buy(platform, item))

    await platform.pod.refunds.return_tickets(
        as_user(order.user_id), order.id, [order.tickets[0].id], 13.05
    )
    await platform.run_jobs()

    _, credit_note = await receipts(platform)
    assert credit_note.taxes == (Tax(1_000, 1_000, 91), Tax(2_200, 305, 55))
    (refund,) = await platform.published("payments.order.refunded")
    assert (refund["payload"]["retained"], refund["payload"]["redeemed"]) == (13.05, 6.1)
    assert await taken(platform) == 1
    await audit(platform)


async def test_resale_never_refunds_a_redeemed_unit(platform: Platform) -> None:
    order = await redeem_by_name(platform, await buy(platform, await offer(platform, quantity=1)))
    ticket_id = order.tickets[0].id

    with pytest.raises(ConflictError, match="unused"):
        await platform.pod.waiting_list.resales.quote(as_user(order.user_id), ticket_id)
    listed_earlier = resold(order, ticket_id, platform.clock(), 3_220)
    assert (listed_earlier.refund_due, listed_earlier.tickets[0].retained) == (2_610, 610)


async def test_price_cut_reduces_the_resale_refund_of_the_admission_only(
    platform: Platform,
) -> None:
    item = await offer(platform, quantity=1)
    order = await buy(platform, item)
    await platform.database["ticket_types"].update_one({}, {"$set": {"price": 1_000}})

    terms, _ = await platform.pod.waiting_list.resales.quote(
        as_user(order.user_id), order.tickets[0].id
    )

    assert (terms.face_value, terms.refund) == (1_000, 2_220)
    assert terms.max_fee > 0


async def test_late_payment_is_refunded_if_its_add_ons_are_gone(platform: Platform) -> None:
    item = await offer(platform)
    late = await platform.check_out([], items=[item])
    await platform.pod.payments.cancel_order(late)
    await buy(platform, item)

    late = await pay(platform, late)

    assert (late.status, late.payment.refunded, await taken(platform)) == ("CANCELLED", 3_220, 2)
    await audit(platform)


async def test_order_whose_tickets_are_gone_takes_no_add_ons(platform: Platform) -> None:
    item = await offer(platform, quantity=1)
    late = await platform.check_out([], items=[item])
    await platform.pod.payments.cancel_order(late)
    await platform.buy(item.type_id)

    assert ((await pay(platform, late)).status, await taken(platform)) == ("CANCELLED", 0)


async def test_recount_frees_the_units_that_the_previous_release_refunded(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def ignore_add_ons(*_: object) -> bool:
        return True

    order = await buy(platform, await offer(platform))
    monkeypatch.setattr(AddOnStock, "try_apply", ignore_add_ons)
    await platform.refund(order)
    recounts = use_cases(platform).recounts
    assert (await recounts.recount_next(), await taken(platform)) == (False, 2)

    platform.clock.advance(hours=1)
    assert (await recounts.recount_next(), await taken(platform)) == (True, 0)
    await platform.cancel(EVENT)
    for is_due in (True, False):
        platform.clock.advance(hours=1)
        assert await recounts.recount_next() == is_due


async def test_vat_that_the_previous_release_booked_is_corrected_before_the_payout(
    platform: Platform,
) -> None:
    order = await platform.check_out([], items=[await offer(platform)])
    stored = await platform.database["orders"].find_one_and_update(
        {}, {"$unset": {"tickets.0.addOns": ""}}
    )
    await pay(platform, order)
    add_ons = {"tickets.0.addOns": (stored or {})["tickets"][0]["addOns"]}
    await platform.database["orders"].update_one({}, {"$set": add_ons})

    await platform.wait(days=7)

    taxes = (await platform.settlement(EVENT)).totals.taxes
    assert taxes == (Tax(1_000, 2_000, 182), Tax(2_200, 1_220, 220))
    assert platform.transferred(EVENT) == [3_220 - 250 - 122]
    await audit(platform)


def test_purchase_without_add_ons_keeps_the_digest_of_the_previous_release() -> None:
    purchase = Purchase(user_id="u", items=[Item("t", "Ada")], success_url="s", cancel_url="c")
    fields = '"user_id":"u","items":[{"type_id":"t","attendee_name":"Ada"}]'
    encoded = "{" + fields + ',"success_url":"s","cancel_url":"c"}'
    assert purchase.digest == hashlib.sha256(encoded.encode()).hexdigest()
