"""Promo codes after changes of their event, its ticket types and its team."""

from typing import Any

from in_process.backend import Backend
from teams.steps import acting_for, join, verify_email
from ticketing.live_sale import LiveSale, wait_for


async def discount(sale: LiveSale, type_id: str, code: str) -> Any:
    return (await sale.visit(f"quote?tickets={type_id}:1&code={code}")).json()["discount"]["amount"]


async def uses(sale: LiveSale) -> Any:
    return (await sale.call("GET", "promo-codes"))["items"][0]["uses"]


async def test_code_follows_new_prices_and_covers_new_types_unless_it_names_types(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    await sale.call("POST", "promo-codes", code="all", percentOff=20)
    await sale.call("POST", "promo-codes", code="named", amountOff=12, ticketTypeIds=[sale.type_id])
    added = await backend.sell(sale.club, sale.event_id, type="Table", price=100)
    assert [await discount(sale, added, code) for code in ("all", "named")] == [20, 0]

    await sale.call("PUT", f"/ticket-types/{sale.type_id}", price=10, quantity=100)
    assert [await discount(sale, sale.type_id, code) for code in ("all", "named")] == [2, 10]


async def test_use_is_returned_only_when_the_whole_order_ends(backend: Backend) -> None:
    sale = await LiveSale.open(backend, quantity=3)
    await sale.call("POST", "promo-codes", code="half", percentOff=50, maxUsesPerBuyer=1)
    buyer, friend = [await backend.register() for _ in range(2)]
    order, _ = await sale.buy(buyer, 3, code="half")
    given, listed, refunded = order["ticketIds"]

    await sale.transfer(given, buyer, friend)
    await sale.call("PUT", f"/tickets/{listed}/resale", buyer)
    assert (await backend.checkout(friend, sale.type_id, code="half")).json()[
        "code"
    ] == "promo-code-resale"
    quote = await sale.visit(f"quote?tickets={sale.type_id}:1&code=half")
    assert quote.json()["code"] == "promo-code-resale"
    await sale.call("POST", f"/orders/{order['id']}/refund", ticketIds=[refunded])
    assert (await backend.checkout(buyer, sale.type_id, code="half")).json()[
        "code"
    ] == "promo-code-buyer-limit"
    other_order, payment_page = await sale.buy(friend, code="half")
    await sale.dispute(other_order["id"], payment_page)
    await backend.delete_account(friend)
    await backend.drain()
    assert await uses(sale) == 2

    await sale.cancel_or_delete()
    await wait_for(lambda: uses(sale), 0)


async def test_code_reveals_nothing_of_a_hidden_cancelled_or_deleted_event(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend, isHidden=True)
    await sale.call("POST", "promo-codes", code="crew", ticketTypeIds=[sale.type_id])
    paths = [
        "promo-code?code=crew",
        "promo-code?code=wrong",
        f"quote?tickets={sale.type_id}:1&code=crew",
    ]

    async def statuses() -> list[int]:
        return [(await sale.visit(path)).status_code for path in paths]

    for *target, measure in (
        ("event", sale.event_id, "hide"),
        ("profile", sale.club.id, "suspend"),
    ):
        await backend.restrict(*target, measure)
        assert await statuses() == [404] * 3
        await backend.restrict(*target)
    assert await statuses() == [200, 409, 200]

    await sale.cancel_or_delete()
    assert await statuses() == [403] * 3
    assert (await sale.send("POST", "promo-codes", code="late", percentOff=5)).status_code == 409
    await sale.cancel_or_delete()
    assert await statuses() == [404] * 3


async def test_code_and_promoter_link_of_a_removed_member_stay_valid(backend: Backend) -> None:
    sale = await LiveSale.open(backend)
    await verify_email(backend, sale.club)
    member = await join(backend, sale.club, "manager")

    async def create(path: str, **body: object) -> Any:
        url = f"/events/{sale.event_id}/{path}"
        return (
            await backend.ticketing("POST", url, json=body, headers=acting_for(sale.club, member))
        ).json()

    await create("promo-codes", code="staff", percentOff=20)
    link = (await create("promoters", name="Owl", ref="owl"))["salesUrl"]
    path = f"/organizations/{sale.club.id}/members/{member.id}"
    (await backend.users("DELETE", path, headers=sale.club.auth)).raise_for_status()
    await backend.drain()

    assert await discount(sale, sale.type_id, "staff") == 3
    headers = {"Authorization": f"Bearer {link.partition('#')[2]}"}
    assert (await backend.ticketing("GET", "/promoter/sales", headers=headers)).is_success
