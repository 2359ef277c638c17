"""The sale setup of a series, through the routes that the events service calls."""

import asyncio
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from in_process.backend import Backend
from services.contracts import sale_setup
from services.ticketing.accounting.application.sellers import SellerUseCases
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.ticket_types import NO_END, Phase, TicketType
from services.ticketing.door.domain.settings import DoorSettings
from services.ticketing.sale_setups.domain import SaleSetup
from ticketing.live_sale import LiveSale
from ticketing.sale_setups.nights import Series, described, other_event, types_of

MAIN = {"id": "main", "name": "Main entrance"}


async def edit(night: LiveSale, **terms: Any) -> None:
    await night.call("PUT", f"/ticket-types/{night.type_id}", **terms)


def test_times_keep_their_place_on_the_venues_clock_across_daylight_saving_time() -> None:
    winter = Event(date="2030-03-22T22:00:00", time_zone="Europe/Rome")
    friday_noon = datetime(2030, 3, 22, 11, tzinfo=UTC)
    ticket_type = TicketType(
        id="type",
        event_id="winter",
        name="Standard",
        price=20,
        currency="EUR",
        capacity=1,
        free=1,
        created_at=friday_noon,
        sale_start=friday_noon - timedelta(days=7),
        phases=(Phase(until=friday_noon, price=10), Phase(until=NO_END, price=15, quantity=9)),
    )
    setup = SaleSetup.of(winter, [ticket_type], DoorSettings(id="winter"))
    (moved,) = setup.moved_to(Event(date="2030-04-05T21:00:00", time_zone="Europe/Rome")).types
    assert moved.sale_start == datetime(2030, 3, 29, 11, tzinfo=UTC)
    assert [phase.until for phase in moved.phases] == [datetime(2030, 4, 5, 10, tzinfo=UTC), NO_END]


async def test_new_night_gets_the_whole_setup_once(backend: Backend) -> None:
    series = await Series.open(backend, buyerLimit=3, vatRate=10)
    first = series.first
    table_id = await backend.sell(first.club, first.event_id, type="Table", isHidden=True)
    await first.call("PUT", "capacity", capacity=150)
    await first.call("PUT", "resale-policy", allowsResale=False)
    await first.call("PUT", "refund-policy", tiers=[{"hoursBefore": 24, "percent": 50}])
    gates = [MAIN, {"id": "vip", "name": "VIP", "typeIds": [table_id]}]
    await first.call("PUT", "door/rules", gates=gates, reentry="free")
    await series.take(first)

    night = await other_event(first)
    results = await asyncio.gather(*(series.apply(night) for _ in range(3)))
    assert sorted(map(len, results)) == [0, 0, 6]
    types = await types_of(night)
    assert list(types) == ["STANDARD", "Table"]
    assert (types["STANDARD"]["buyerLimit"], types["Table"]["isHidden"]) == (3, True)
    settings = await night.call("GET", f"/events/{night.event_id}")
    assert (settings["capacity"], settings["allowsResale"]) == (150, False)
    rules = await night.call("GET", "door/rules")
    assert (rules["reentry"], rules["gates"][1]["typeIds"]) == ("free", [types["Table"]["id"]])


async def test_night_keeps_its_own_edits_and_gets_the_other_changes(backend: Backend) -> None:
    series = await Series.open(backend)
    first = series.first
    await backend.sell(first.club, first.event_id, type="Table")
    await series.take(first)
    night = await series.add_night()
    await edit(night, price=40, quantity=100)
    await night.call("DELETE", f"/ticket-types/{(await types_of(night))['Table']['id']}")
    await night.call("PUT", "buyer-limit", buyerLimit=2)
    await edit(first, price=20, quantity=300)
    await first.call("PUT", "buyer-limit", buyerLimit=6)

    request = {"sourceId": first.event_id, "eventIds": [night.event_id]}
    (preview,) = (await series.internal("POST", sale_setup.PREVIEW_PATH, request)).json()
    assert (await types_of(night))["STANDARD"]["totalQuantity"] == 100
    assert preview["changes"][0]["values"] == [{"before": 100, "after": 300, "currency": None}]
    await series.take(first)
    kept = {"ticket-type kept STANDARD", "ticket-type kept Table", "buyer-limit kept"}
    assert (
        described(preview) == await series.apply(night) == {*kept, "ticket-type changed STANDARD"}
    )
    (standard,) = (await types_of(night)).values()
    assert (standard["price"], standard["totalQuantity"]) == (40, 300)
    assert await series.apply(night) == kept


async def test_moved_night_does_not_count_as_edited(backend: Backend) -> None:
    series = await Series.open(backend)
    first = series.first

    async def end_sale(hours: int) -> None:
        sale_end = f"{(first.start - timedelta(hours=hours)).isoformat()}Z"
        await edit(first, price=15, quantity=100, saleEnd=sale_end)
        await series.take(first)

    await end_sale(1)
    night = await series.add_night()
    await night.edit(days=1)
    await end_sale(5)
    assert await series.apply(night) == {"ticket-type changed STANDARD"}


async def test_changes_that_would_affect_sold_tickets_wait_until_they_are_refunded(
    backend: Backend,
) -> None:
    series = await Series.open(backend)
    first = series.first
    await first.call("PUT", "door/rules", gates=[MAIN], reentry="free")
    await series.take(first)
    night = await series.add_night()
    order, _ = await night.buy(await backend.register(), 3)
    request = {"eventIds": [first.event_id, night.event_id]}
    commitments = await series.internal("POST", sale_setup.COMMITMENTS_PATH, request)
    assert commitments.json() == {"withOrders": [night.event_id], "withWaitingLists": []}

    await edit(first, price=15, quantity=2)
    await first.call("PUT", "capacity", capacity=2)
    await first.call("PUT", "door/rules", gates=[MAIN])
    await series.take(first)
    blocked = {"ticket-type blocked STANDARD", "capacity blocked", "door blocked"}
    assert await series.apply(night) == blocked
    await first.call("DELETE", f"/ticket-types/{first.type_id}")
    await series.take(first)
    assert await series.apply(night) == blocked
    assert (await night.call("GET", f"/orders/{order['id']}"))["status"]["value"] == "COMPLETED"

    await night.call("POST", f"/orders/{order['id']}/refund", ticketIds=order["ticketIds"])
    assert await series.apply(night) >= {"ticket-type removed STANDARD", "capacity changed"}


async def test_waiting_list_counts_as_a_commitment(backend: Backend) -> None:
    series = await Series.open(backend, quantity=1)
    first = series.first
    await first.buy(await backend.register())
    path = f"/ticket-types/{first.type_id}/waiting-list-entry"
    await first.call("PUT", path, await backend.register(), quantity=1)
    request = {"eventIds": [first.event_id]}
    commitments = await series.internal("POST", sale_setup.COMMITMENTS_PATH, request)
    assert commitments.json()["withWaitingLists"] == [first.event_id]


async def test_paid_tickets_are_not_added_without_a_payout_account(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    series = await Series.open(backend)

    async def may_charge(*_: object) -> bool:
        return False

    monkeypatch.setattr(SellerUseCases, "may_charge", may_charge)
    night = await other_event(series.first)
    response = await series.send_night("POST", sale_setup.NIGHT_PATH, night)
    assert (response.status_code, response.json()["code"]) == (409, "payout-account-required")
    await backend.drain()
    assert await types_of(night) == {}


@pytest.mark.smoke
async def test_setup_is_neither_applied_to_nor_taken_from_another_organizer(
    backend: Backend,
) -> None:
    series = await Series.open(backend)
    rival = await LiveSale.open(backend)
    for method, path in (("POST", sale_setup.NIGHT_PATH), ("PUT", sale_setup.SETUP_PATH)):
        assert (await series.send_night(method, path, rival)).status_code == 404


async def test_times_follow_a_move_that_has_not_reached_ticketing_yet(backend: Backend) -> None:
    series = await Series.open(backend)
    first = series.first
    times = {"saleStart": first.start - timedelta(days=2), "saleEnd": first.start}
    await edit(
        first, price=15, quantity=9, **{name: f"{at.isoformat()}Z" for name, at in times.items()}
    )
    await series.take(first)
    night = await series.add_night()
    before = (await types_of(night))["STANDARD"]
    date = (night.start + timedelta(days=1)).isoformat()
    await series.send_night("POST", sale_setup.NIGHT_PATH, night, date=date)
    await night.edit(days=1)
    after = (await types_of(night))["STANDARD"]
    for name in times:
        shift = datetime.fromisoformat(after[name]) - datetime.fromisoformat(before[name])
        assert timedelta(hours=22) <= shift <= timedelta(hours=26)  # The clocks may change.


async def test_series_keeps_its_setup_when_the_first_night_is_cancelled_and_deleted(
    backend: Backend,
) -> None:
    series = await Series.open(backend)
    cancelled = await other_event(series.first)
    for night in (series.first, series.first, cancelled):
        await night.cancel_or_delete()
    assert await series.apply(cancelled) == set()
    assert list(await types_of(await series.add_night())) == ["STANDARD"]
