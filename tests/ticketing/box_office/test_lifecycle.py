"""What happens to the box office when its event, its people or its data change."""

from datetime import datetime, timedelta

import pytest

from client import eventually
from services.contracts.messages import EventDeleted, UserDeleted
from services.kit.identity import memberships
from teams.steps import acting_for, join, verify_email
from ticketing.box_office import night as fixtures
from ticketing.box_office.harness import FLOAT, PRICE
from ticketing.box_office.night import Night
from ticketing.sale_setups.nights import other_event

night = fixtures.night
TWO_PRICES = ({"amount": 10, "untilMinutes": 120}, {"amount": 15})


async def price_end(night: Night) -> datetime:
    (item,) = (await night.call("GET", "box-office/prices"))["items"]
    return datetime.fromisoformat(item["prices"][0]["until"])


async def test_door_prices_move_with_the_event_and_a_postponement_frees_the_allotment(
    night: Night,
) -> None:
    await night.set_prices(*TWO_PRICES)
    till = await night.till()
    end = await price_end(night)

    await night.sale.edit(days=7, timeZone="UTC")
    await night.use_cases.states.allotments.release_unused()

    assert (await price_end(night), await night.stock()) == (end + timedelta(days=7), (100, 0, 0))
    assert (await till.sync())["closedReason"] == "too-early"
    assert await till.pay(till.sale(1, 1_000)) == "not-on-sale"
    assert (await till.upload(till.sale(1, 1_000)), await night.inside()) == (["not-on-sale"], 0)
    await night.sale.edit(days=-1, timeZone="UTC")
    assert await price_end(night) == end + timedelta(days=6)


async def test_duplicate_gets_the_door_prices_relative_to_its_start(night: Night) -> None:
    await night.set_prices(*TWO_PRICES, quota=7)
    draft = await other_event(night.sale, status="DRAFT", timeZone="UTC")

    await draft.call("PUT", "sale-setup", sourceEventId=night.event_id)

    (item,) = (await draft.call("GET", "box-office/prices"))["items"]
    end = datetime.fromisoformat(item["prices"][0]["until"])
    assert (end, item["offlineQuota"]) == (await price_end(night) + timedelta(weeks=1), 7)


@pytest.mark.parametrize(("target", "measure"), [("event", "hide"), ("profile", "suspend")])
async def test_measure_stops_door_sales_but_not_uploads_and_counts(
    night: Night, target: str, measure: str
) -> None:
    till = await night.till()

    target_id = night.event_id if target == "event" else night.club.id
    await night.backend.restrict(target, target_id, measure)

    assert ((await till.sync())["closedReason"], await till.allotment()) == ("sales-stopped", 0)
    assert await till.pay(till.sale(1)) == "not-on-sale"
    assert await till.upload(till.sale(1)) == ["not-on-sale"]
    assert (await till.close(FLOAT + PRICE))["difference"] == 0


async def test_cancellation_revokes_door_tickets_and_their_cash_stays_until_a_void(
    night: Night,
) -> None:
    till = await night.till()
    sale = await till.sell(2)

    async def are_all_revoked() -> bool:
        return {order["status"] for order in await night.orders()} == {"CANCELLED"}

    await night.sale.edit(status="CANCELLED")
    await eventually(are_all_revoked)
    assert await till.pay(till.sale(1)) == "not-on-sale"
    assert await till.upload(till.sale(1)) == ["not-on-sale"]
    await eventually(are_all_revoked)

    assert (await night.ledger())["door_tickets"] == -3 * PRICE
    await night.call("POST", f"box-office/voids/{await till.void(sale)}/decision", isApproved=True)
    assert (await till.close(FLOAT + PRICE))["difference"] == 0
    assert [order for order in await night.orders() if "refundDue" in order] == []
    assert await night.stock() == (99, 0, 1)


async def test_deleted_event_frees_the_allotment_and_still_accepts_uploads(night: Night) -> None:
    till = await night.till()

    await night.backend.publish(night.event_id, EventDeleted(event_id=night.event_id), version=9)
    await night.backend.drain()
    await night.use_cases.states.allotments.release_unused()

    assert await till.upload(till.sale(1)) == ["revoked-device"]
    assert await night.stock() == (100, 0, 0)


async def test_device_offers_a_type_only_while_it_has_a_door_price(night: Night) -> None:
    till = await night.till()
    first_id = night.type_id
    night.type_id = await night.backend.sell(night.club, night.event_id, type="VIP", price=20)
    assert [offer["typeId"] for offer in (await till.sync())["offers"]] == [first_id]

    await night.set_prices({"amount": 30})
    await night.call("PUT", f"/ticket-types/{night.type_id}", price=25, quantity=100)
    night.type_id = first_id
    await night.set_prices()

    (offer,) = (await till.sync())["offers"]
    assert (offer["prices"], offer["onlinePrice"]) == ([{"amount": 3_000}], 2_500)
    assert (await till.pay(till.sale(1)), await night.stock()) == ("not-on-sale", (100, 0, 0))


async def test_erasure_removes_a_member_from_voids_and_deletes_an_organizations_shifts(
    night: Night, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(memberships, "CACHE_SECONDS", 0)
    backend = night.backend
    await verify_email(backend, night.club)
    member = await join(backend, night.club, "door-lead")
    till = await night.till()
    added = await backend.ticketing(
        "POST",
        f"/events/{night.event_id}/door/devices",
        json={"name": "Phone", "kind": "lead", "gateId": "main"},
        headers=acting_for(night.club, member),
    )
    lead = await night.pair(added.json())
    await lead.decide(await till.void(await till.sell(1)))
    second_id = await till.void(await till.sell(1))
    await till.close(0)
    assert (await night.entries(till))[2]["deciderId"] == member.id

    await backend.publish(member.id, UserDeleted(id=member.id))
    await backend.drain()

    assert {"deciderId", "decidedBy"}.isdisjoint((await night.entries(till))[2])
    assert (await lead.decide(second_id)).json()["code"] == "device-revoked"
    await backend.publish(night.club.id, UserDeleted(id=night.club.id))
    await backend.drain()
    for name in ("door_shifts", "door_entries"):
        assert await night.database[name].count_documents({"eventId": night.event_id}) == 0


async def test_phone_that_is_paired_again_continues_its_shift_with_a_new_allotment(
    night: Night,
) -> None:
    till = await night.till("lead")
    void_id = await till.void(await till.sell(1))
    await night.call("DELETE", f"door/devices/{till.id}")
    paired = await night.device("lead", can_sell=True)
    paired.shift_id = till.shift_id

    assert await paired.upload(till.opening) == ["duplicate"]
    assert await paired.allotment() == 5
    assert (await paired.decide(void_id)).json()["code"] == "own-void"


async def test_currency_cannot_change_while_a_type_has_door_prices(night: Night) -> None:
    path = f"/ticket-types/{night.type_id}"

    response = await night.send("PUT", path, price=0, quantity=100, currency="EUR")

    assert (response.status_code, "door prices" in response.text) == (400, True)
