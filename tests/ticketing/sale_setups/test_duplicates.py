"""What a duplicate gets from its original."""

import asyncio
from datetime import timedelta
from typing import Any

import httpx

from client import Person
from in_process.backend import Backend
from ticketing.live_sale import LiveSale
from ticketing.sale_setups.nights import Series, other_event, types_of

EVERYTHING = {"includesPromoCodes": True, "includesPromoters": True, "includesDoorSettings": True}
DEVICE: dict[str, Any] = {"name": "Phone", "kind": "scanner", "gateId": "main"}


async def equipped(backend: Backend) -> LiveSale:
    sale = await LiveSale.open(backend, isHidden=True, vatRate=7)
    await sale.call("PUT", "transfer-policy", allowsTransfers=False)
    await sale.call("PUT", "resale-policy", allowsResale=False)
    await sale.call("PUT", "refund-policy", tiers=[{"hoursBefore": 24, "percent": 50}])
    await sale.call(
        "POST",
        "promo-codes",
        code="crew",
        ticketTypeIds=[sale.type_id],
        endsAt=f"{sale.start.isoformat()}Z",
        reservation={"ticketTypeId": sale.type_id, "quantity": 5},
    )
    await sale.call("POST", "promo-codes", code="sorry", percentOff=100, maxUses=1)
    await sale.call("POST", "promo-codes/batches", count=2, percentOff=100, maxUses=2)
    await sale.call("POST", "promoters", name="Ada", ref="ada", commission={"percent": 10})
    await sale.call("PUT", "door/rules", gates=[{"id": "main", "name": "Yard"}], reentry="free")
    await sale.call("POST", "door/devices", **DEVICE)
    return sale


async def copy(source: LiveSale, draft: LiveSale, **extras: Any) -> httpx.Response:
    return await draft.send("PUT", "sale-setup", sourceEventId=source.event_id, **extras)


async def items(sale: LiveSale, path: str) -> Any:
    return (await sale.call("GET", path))["items"]


async def draft_of(person: Person, sale: LiveSale) -> LiveSale:
    event_id = await sale.backend.create_event(person, status="DRAFT")
    return LiveSale(sale.backend, person, event_id, "", sale.start)


async def test_duplicate_gets_extras_once_and_without_secrets_vouchers_or_devices(
    backend: Backend,
) -> None:
    sale = await equipped(backend)
    await sale.buy(await backend.register(), code="crew", ref="ada")
    options = await sale.call("GET", "copy-options")
    assert options == {
        "promoCodes": 1,
        "promoters": 1,
        "hasDoorSettings": True,
        "hasSeriesItems": False,
    }
    draft = await other_event(sale, status="DRAFT")
    responses = await asyncio.gather(*(copy(sale, draft, **EVERYTHING) for _ in range(2)))
    assert [response.status_code for response in responses] == [204, 204]

    (ticket_type,) = (await types_of(draft)).values()
    (code,) = await items(draft, "promo-codes")
    assert (code["code"], code["uses"], code["ticketTypeIds"]) == ("CREW", 0, [ticket_type["id"]])
    assert code["reservation"]["remaining"] == 5
    assert code["endsAt"].startswith((sale.start + timedelta(weeks=1)).isoformat())
    (promoter,) = await items(draft, "promoters")
    assert (promoter["hasSecret"], promoter["sold"]) == (False, 0)
    assert promoter["commission"] == {"percent": 10}
    assert (await draft.call("GET", "door/rules"))["reentry"] == "free"
    assert await items(draft, "door/devices") == []


async def test_duplicate_gets_only_tickets_and_sale_settings_by_default(backend: Backend) -> None:
    sale = await equipped(backend)
    draft = await other_event(sale, status="DRAFT")
    (await copy(sale, draft)).raise_for_status()
    (ticket_type,) = (await types_of(draft)).values()
    assert (ticket_type["price"], ticket_type["vatRate"], ticket_type["isHidden"]) == (15, 7, True)
    settings = await draft.call("GET", f"/events/{draft.event_id}")
    assert (settings["allowsTransfers"], settings["allowsResale"]) == (False, False)
    assert "buyerLimit" not in settings
    assert settings["refundPolicy"] == [{"hoursBefore": 24, "percent": 50}]
    assert [await items(draft, path) for path in ("promo-codes", "promoters")] == [[], []]
    assert (await draft.call("GET", "door/rules"))["reentry"] == "never"
    assert (await copy(draft, sale)).status_code == 409


async def test_co_host_copies_no_extras_and_a_stranger_nothing(backend: Backend) -> None:
    sale = await equipped(backend)
    co_host = await backend.register("organization")
    draft = await draft_of(co_host, sale)
    assert (await copy(sale, draft)).status_code == 403
    await sale.edit(collaboratorIds=[co_host.id])
    await backend.accept_invitation(co_host, sale.event_id)
    await backend.drain()
    assert not any((await sale.call("GET", "copy-options", co_host)).values())
    for name in EVERYTHING:
        assert (await copy(sale, draft, **{name: True})).status_code == 403
    assert await types_of(draft) == {}
    assert (await copy(sale, draft)).status_code == 204


async def test_options_tell_of_the_promoters_and_codes_of_a_series(backend: Backend) -> None:
    series = await Series.open(backend)
    sale = series.first
    for kind, body in (
        ("promoters", {"name": "Ada", "ref": "ada"}),
        ("promo-codes", {"code": "club", "percentOff": 5}),
    ):
        assert not (await sale.call("GET", "copy-options"))["hasSeriesItems"]
        path = f"/organizations/{sale.club.id}/{kind}"
        item = (await sale.send("POST", f"{path}?seriesId={series.id}", None, **body)).json()
        assert (await sale.call("GET", "copy-options"))["hasSeriesItems"]
        await sale.call("DELETE", f"{path}/{item['id']}")
