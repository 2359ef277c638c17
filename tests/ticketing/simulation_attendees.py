"""Adds checkout questions and the barred list to the simulation."""

from datetime import timedelta

import pytest

from services.contracts.errors import ConflictError, ForbiddenError
from services.ticketing.barred_list.application.management import BarRequest
from services.ticketing.core.domain.questions import Question, Reply
from ticketing.money_harness import as_user
from ticketing.money_simulation import Sale
from ticketing.selling_simulation import SellingSimulation
from ticketing.simulation_rules import Holding, Rules, rule

ANSWERS = "An answer stays with its attendee, and with no one else."
BARS = "A barred person gets no ticket, and the door is warned about exactly their tickets."
QUESTION = Question(label="Diet", kind="text", scope="ticket")


class Attendees:
    """Operations and checks on another simulation.

    Attributes:
        buyer_ids: the buyers who have answered with their ID and the ticket's position.
    """

    def __init__(self, simulation: SellingSimulation, rules: Rules) -> None:
        self.simulation = simulation
        self.platform = simulation.platform
        self.rules = rules
        self.buyer_ids: set[str] = set()

    async def sell_with_answers(self) -> bool:
        simulation = self.simulation
        listing = await simulation._pick_listing()
        pod = self.platform.pod
        await pod.questions.use_cases.replace_all(as_user(listing.seller), listing.id, [QUESTION])
        buyer = f"buyer-{self.platform.next_number()}"
        type_ids = [next(iter(listing.prices))] * 2
        shown = await pod.quotes.quote(as_user(buyer), listing.id, type_ids)
        prices = await simulation._prices(listing, type_ids, buyer, None)
        replies = tuple(Reply(QUESTION.label, f"{buyer}-{index}", index) for index in range(2))
        # The order can be stored although the request fails.
        self.buyer_ids.add(buyer)
        order = await self.platform.check_out(type_ids, buyer, replies=replies)
        simulation._record(Sale(order, listing, sum(prices), shown, listing.start))
        await simulation._finish(order)
        return True

    def check_answers(self) -> None:
        with rule(ANSWERS):
            for holding in self.rules.holdings:
                buyer = holding.order["userId"]
                index = holding.order["tickets"].index(holding.ticket)
                is_buyers = buyer in self.buyer_ids and "transferCount" not in holding.ticket
                stored = [answer["value"] for answer in holding.ticket.get("answers", ())]
                assert stored == ([f"{buyer}-{index}"] if is_buyers else []), holding

    async def bar_holder(self) -> bool:
        """Bar the holder of a ticket, let them try to buy another one, and lift the bar."""
        on_sale = [
            item for item in self.simulation._on_sale() if not self.simulation._is_stopped(item.id)
        ]
        holdings = [
            item
            for item in self.rules.holdings
            if item.is_valid
            and item.listing in on_sale
            and item.order.get("payment", {}).get("received")
        ]
        if not holdings:
            raise ConflictError("no suitable ticket")
        holding = self.simulation.random.choice(holdings)
        listing = holding.listing
        seller = as_user(listing.seller)
        management = self.platform.pod.barred_list.management
        request = BarRequest("Max", listing.start + timedelta(days=1), ticket_id=holding.id)
        bar = await management.add(seller, listing.seller, request)
        try:
            await self._check_barred(holding)
        finally:
            await management.lift(seller, listing.seller, bar.id)
        return True

    async def _check_barred(self, holding: Holding) -> None:
        listing = holding.listing
        seller = as_user(listing.seller)
        management = self.platform.pod.barred_list.management
        warned_ids = {item.ticket_id for item in await management.list_tickets(seller, listing.id)}
        email = (
            "" if "holderId" in holding.ticket else holding.order.get("guestBuyer", {}).get("email")
        )
        with rule(BARS):
            own_ids = {item.id for item in self.rules.holdings if item.holder == holding.holder}
            assert holding.id in warned_ids <= own_ids
        with pytest.raises(ForbiddenError, match="barred"):
            await self.platform.check_out(
                [next(iter(listing.prices))],
                email or holding.holder,
                key=f"barred-{self.platform.next_number()}",
            )
