"""The simulation's purchases and redemptions of add-ons. `StockAudit` recounts their stock."""

from datetime import timedelta
from typing import TYPE_CHECKING

from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.ticketing.add_ons import wiring
from services.ticketing.add_ons.application.redemptions import RedemptionReport
from services.ticketing.add_ons.domain.terms import Terms
from services.ticketing.checkout.domain import Item
from services.ticketing.core.domain import money
from services.ticketing.core.domain.add_on_sales import AddOnChoice
from services.ticketing.core.domain.add_ons import AddOn
from services.ticketing.door.domain.settings import to_millis
from ticketing.money_harness import as_user
from ticketing.money_simulation import VAT_RATES, Listing, Sale
from ticketing.simulation_rules import Holding

if TYPE_CHECKING:
    from ticketing.lifecycle_simulation import LifecycleSimulation

WEIGHTS = {"sell_add_ons": 2, "redeem_add_on": 1}
OUTCOMES = {"redeemed add-on"}
CAPACITY = 5


def _use_cases(simulation: "LifecycleSimulation") -> wiring.AddOns:
    pod = simulation.platform.pod
    codes = simulation.entrance.door.codes
    return wiring.build(
        pod.core, order_writer=pod.order_writer, ticket_types=pod.selling, codes=codes
    )


async def _offer(simulation: "LifecycleSimulation", listing: Listing) -> AddOn:
    management = _use_cases(simulation).management
    if stored := await management.add_ons.list_by_event(listing.id):
        return stored[0]
    price = simulation._random_amount(listing.currency, 300, 900)
    terms = Terms(
        name="Drink",
        price=money.major(price, listing.currency),
        vat_rate=simulation.random.choice(VAT_RATES),
        capacity=CAPACITY,
        max_per_ticket=2,
    )
    return await management.create(as_user(listing.seller), listing.id, terms)


async def sell(simulation: "LifecycleSimulation") -> bool:
    """Order two tickets, of which the first has an add-on. Other steps refund or resell them."""
    listing = await simulation._pick_listing()
    add_on = await _offer(simulation, listing)
    type_ids = [next(iter(listing.prices))] * 2
    units = simulation.random.randint(1, 2)
    buyer = f"buyer-{simulation.platform.next_number()}"
    quote = await simulation.platform.pod.quotes.quote(as_user(buyer), listing.id, type_ids)
    shown = replace(quote, total=quote.total + units * add_on.price)
    items = [Item(type_ids[0], "Ada", (AddOnChoice(add_on.id, units),)), Item(type_ids[1], "Bo")]
    total = money.major(shown.total, shown.currency)
    order = await simulation._send(
        lambda _: simulation.platform.check_out(type_ids, buyer, items=items, expected_total=total)
    )
    subtotal = 2 * listing.prices[type_ids[0]] + units * add_on.price
    simulation._record(Sale(order, listing, subtotal, shown, listing.start))
    await simulation._finish(order)
    await simulation.platform.deliver_webhooks()
    return True


def _holdings(simulation: "LifecycleSimulation") -> list[Holding]:
    return [item for item in simulation.rules.holdings if item.is_valid and "addOns" in item.ticket]


async def redeem(simulation: "LifecycleSimulation") -> bool:
    """Scan a ticket at the bar until it is rejected. It must yield exactly its remaining units."""
    if not _holdings(simulation):
        await sell(simulation)
        await simulation.rules.check()
    if not (holdings := _holdings(simulation)):
        raise ConflictError("no valid ticket has an add-on")
    holding = simulation.random.choice(holdings)
    clock = simulation.platform.clock
    clock.now = max(clock.now, holding.listing.start + timedelta(minutes=1))
    entrance = simulation.entrance
    code = await entrance.display(holding.holder, holding.id)
    session = await entrance.door.sessions.authenticate(await entrance._token(holding.listing))
    (add_on,) = holding.ticket["addOns"]
    left = add_on["quantity"] - len(add_on.get("redemptions", ()))
    for expected in [*["accepted"] * left, "redeemed"]:
        report = RedemptionReport(
            id=f"redemption-{simulation.platform.next_number()}",
            add_on_id=add_on["id"],
            device_time=to_millis(session.now),
            clock_offset=0,
            code=code,
        )
        result = await _use_cases(simulation).redemptions.redeem(session, report)
        assert result.verdict == expected, holding
    simulation.outcomes["redeemed add-on"] += left
    return True
