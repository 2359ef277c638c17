"""Promo codes of a series or an organization, with three replicas on MongoDB."""

from typing import Any

import pytest

from services.contracts.errors import InvalidError
from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Payment
from services.ticketing.core.domain.scopes import Scope, Standing
from services.ticketing.promo_codes.application.lookup import GUESSES_PER_ACCOUNT
from services.ticketing.promo_codes.application.management import CodeTerms
from services.ticketing.promo_codes.domain import PromoCode, Reservation, Rules
from ticketing.fakes import signed_in
from ticketing.promo_codes.test_storage import CLUB, outcome, outcomes
from ticketing.replicas import REPLICAS, URLS, Replica, as_caller, replicas

__all__ = ["replicas"]
pytestmark = pytest.mark.shared_database

ORGANIZATION = Standing("club")
FRIDAYS = Standing("club", "fridays")


class Club:
    """Events with one ticket type at 20 each. Purchases go to the replicas in turn."""

    def __init__(self, instances: list[Replica]) -> None:
        self.replicas = instances
        self.first = instances[0]
        self.management = self.first.promo_codes.management
        self.type_ids: dict[str, str] = {}
        self._purchases = 0

    async def open(
        self, event_id: str, series_id: str | None = None, name: str = "Standard", **terms: Any
    ) -> None:
        event = Event(creator_id="club", status="PUBLISHED", series_id=series_id)
        await self.first.event_store.put(event_id, event, 1)
        all_terms = Terms(price=20, quantity=100, **terms)
        self.type_ids[event_id] = (
            await self.first.selling.create(CLUB, event_id, name, all_terms)
        ).id

    async def create(
        self, scope: Scope, percent: float = 10, amount: float = 0, **rules: Any
    ) -> str:
        terms = CodeTerms(Rules(**rules), percent, amount)
        return (await self.management.create(CLUB, scope, "friends", terms)).codes[0].id

    async def code(self, code_id: str) -> PromoCode:
        code = await self.first.promo_codes.codes.get(code_id)
        assert code is not None
        return code

    async def buy(self, event_id: str, buyer: str = "anna", code: str = "friends") -> Order:
        self._purchases += 1
        checkouts = self.replicas[self._purchases % REPLICAS].checkouts
        items = [Item(self.type_ids[event_id], "Ada")]
        purchase = Purchase(user_id=buyer, items=items, code=code, **URLS)
        key = str(self._purchases)
        return await checkouts.place(as_caller(buyer), purchase, key, check_login=signed_in)


@pytest.fixture
def club(replicas: list[Replica]) -> Club:
    return Club(replicas)


async def test_use_limit_is_exact_across_concurrent_events(club: Club) -> None:
    for event_id in "abcd":
        await club.open(event_id)
    code_id = await club.create(ORGANIZATION, max_uses=3)
    results = await outcomes(club.buy("abcd"[n % 4], f"buyer-{n}") for n in range(20))
    assert results == {"ok": 3, "invalid-promo-code": 17}
    assert (await club.code(code_id)).uses == 3


async def test_buyer_limit_is_exact_across_concurrent_events(club: Club) -> None:
    for event_id in "abcd":
        await club.open(event_id)
    await club.create(ORGANIZATION, max_uses_per_buyer=2)
    order = await club.buy("a")
    assert await outcomes(map(club.buy, "bcd")) == {"ok": 1, "promo-code-buyer-limit": 2}
    await club.first.payments.settle(order.id, Payment(has_ended=True))
    assert await outcomes(map(club.buy, "ab")) == {"ok": 1, "promo-code-buyer-limit": 1}


async def test_narrowest_code_applies_even_if_it_is_disabled(club: Club) -> None:
    await club.open("single")
    await club.open("friday", "fridays")
    await club.open("new year", "fridays")
    await club.create(ORGANIZATION, 10)
    await club.create(FRIDAYS, 20)
    code_id = await club.create("new year", 30)
    assert [(await club.buy(event_id)).discount for event_id in club.type_ids] == [200, 400, 600]
    await club.management.disable(CLUB, "new year", [code_id])
    assert await outcome(club.buy("new year")) == "invalid-promo-code"
    assert await outcome(club.create(FRIDAYS)) == "promo-code-taken"


async def test_named_type_is_unlocked_on_each_night_and_other_nights_reject_the_code(
    club: Club,
) -> None:
    await club.open("first", name="Privé", is_hidden=True)
    await club.open("second", name="PRIVE", is_hidden=True)
    await club.open("other")
    await club.create(ORGANIZATION, 50, type_names=("prive",))
    assert [(await club.buy(event_id)).total for event_id in ("first", "second")] == [1000, 1000]
    assert await outcome(club.buy("other")) == "invalid-promo-code"


async def test_discounts_in_different_currencies_are_not_added(club: Club) -> None:
    await club.open("rome", currency="EUR")
    await club.open("miami", currency="USD")
    code_id = await club.create(ORGANIZATION)
    for event_id in ("rome", "miami", "miami"):
        await club.buy(event_id)
    assert (await club.code(code_id)).discounts_given("USD") == {"EUR": 200, "USD": 400}

    terms = CodeTerms(Rules(currency="EUR"), amount=5)
    await club.management.update(CLUB, ORGANIZATION, code_id, terms, is_disabled=False)
    assert (await club.buy("rome")).discount == 500
    assert await outcome(club.buy("miami")) == "invalid-promo-code"


async def test_guess_limit_covers_standing_codes_across_events(club: Club) -> None:
    for event_id in "ab":
        await club.open(event_id)
    await club.create(ORGANIZATION)
    for number in range(GUESSES_PER_ACCOUNT):
        await outcome(club.buy("a", code=f"guess{number}"))
    assert await outcome(club.buy("b")) == "too-many-guesses"


async def test_repeated_batch_is_generated_once(club: Club) -> None:
    terms = CodeTerms(Rules(max_uses=1), 100)
    await outcomes(
        replica.promo_codes.management.generate(
            CLUB, ORGANIZATION, terms, count=5, prefix="", key="k"
        )
        for replica in club.replicas
    )
    assert len([code async for code in club.first.promo_codes.codes.iter_standing("club")]) == 5


async def test_standing_code_rejects_what_belongs_to_one_event(club: Club) -> None:
    for field, rules in (
        ("reservation", {"reservation": Reservation(type_id="type", quantity=1)}),
        ("ticketTypeIds", {"type_ids": ("type",)}),
        ("currency", {"percent": 0, "amount": 5}),
    ):
        with pytest.raises(InvalidError, match=f"^{field}"):
            await club.create(ORGANIZATION, **rules)
