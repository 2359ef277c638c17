"""Which changes emit which webhook events, and how the feed serves them."""

from collections.abc import Mapping
from typing import Any

from client import Person, eventually
from in_process.backend import Backend
from services.ticketing.webhooks.storage.feeds import MESSAGES
from teams.steps import create_key, key_auth, verify_email
from ticketing.box_office.harness import PRICE, BoxOffice
from ticketing.guest_checkout.buyer import Buyer
from ticketing.live_sale import LiveSale
from ticketing.webhooks.receiver import endpoint


async def read_feed(
    backend: Backend, club: Person, headers: Mapping[str, str] | None = None, **params: Any
) -> Any:
    path = f"/organizations/{club.id}/webhook-events"
    return (
        await backend.ticketing("GET", path, params=params, headers=headers or club.auth)
    ).json()


async def feed_items(backend: Backend, club: Person, count: int) -> Any:
    async def items() -> Any:
        page = await read_feed(backend, club)
        return page["items"] if len(page["items"]) >= count else None

    return await eventually(items, every=0.02)


async def free_order(sale: LiveSale) -> str:
    buyer = sale.backend.unregistered_member()
    return str((await sale.backend.checkout(buyer, sale.type_id)).json()["orderId"])


async def test_every_channel_emits_the_same_event_without_personal_data(backend: Backend) -> None:
    sale = await LiveSale.open(backend, hours=3)
    free_type_id = await backend.sell(sale.club, sale.event_id, type="FREE", price=0)
    office = BoxOffice(backend, sale.club, sale.event_id, sale.type_id)
    await office.set_prices({"amount": PRICE / 100})
    buyer = await backend.register()
    async with endpoint(backend, sale.club, types=["order.confirmed"]) as hook:
        await backend.checkout(backend.unregistered_member(), sale.type_id)  # It stays unpaid.
        paid, _ = await sale.buy(buyer, 2)
        await backend.checkout(buyer, free_type_id)
        guest = Buyer(backend)
        body = guest.purchase(free_type_id)
        await backend.ticketing("POST", "/checkout-sessions", json=body, headers=await guest.auth())
        await (await office.till()).sell(1)
        rows: dict[str, Any] = {
            "ticketTypeId": sale.type_id,
            "text": "name,code\nAda Lovelace,ABCDEF123456",
        }
        await sale.call("POST", "outside-tickets/imports", source="Tickety", **rows)
        await sale.call("POST", "guests/imports", ticketTypeId=sale.type_id, text="name\nZelda")
        events = await hook.events(6)

    assert {event["type"] for event in events} == {"order.confirmed"}
    channels = sorted(event["data"]["channel"] for event in events)
    assert channels == ["door", "guest-list", "imported", "online", "online", "online"]
    fields = {"organizationId", "eventId", "orderId", "channel", "ticketIds", "version"}
    assert all(event["data"].keys() == fields for event in events)
    (online,) = (event for event in events if event["data"]["orderId"] == paid["id"])
    assert online["data"]["ticketIds"] == sorted(paid["ticketIds"])
    assert not any(text in str(events) for text in (buyer.id, buyer.username, "Ada", "Zelda"))
    assert online in await feed_items(backend, sale.club, 6)


async def test_changes_of_tickets_are_listed_with_growing_versions(backend: Backend) -> None:
    sale = await LiveSale.open(backend, hours=3)
    assert (await read_feed(backend, sale.club))["items"] == []
    buyer, friend = [await backend.register() for _ in range(2)]
    order, page = await sale.buy(buyer, 3)
    first, second, third = order["ticketIds"]
    await sale.transfer(first, buyer, friend)
    await sale.call("POST", f"/orders/{order['id']}/refund", ticketIds=[second])
    code = (await sale.call("GET", f"/tickets/{third}", buyer))["code"]
    await sale.call("POST", "/admission", code=code)
    await sale.edit(days=7)
    await sale.dispute(order["id"], page)

    async def ticket_changes() -> Any:
        items = (await read_feed(backend, sale.club))["items"]
        items = [item for item in items if item["data"]["ticketIds"]]
        return items if len(items) >= 6 else None

    items = await eventually(ticket_changes, every=0.02)
    assert [(item["type"], item["data"]["ticketIds"]) for item in items] == [
        ("order.confirmed", sorted(order["ticketIds"])),
        ("order.updated", [first]),
        ("order.refunded", [second]),
        ("ticket.checked_in", [third]),
        ("order.updated", [third]),
        ("order.updated", sorted([first, third])),
    ]
    versions = [item["data"]["version"] for item in items]
    assert versions == sorted(set(versions))


async def test_reissue_renamed_guest_and_settled_refund_emit_updates(backend: Backend) -> None:
    sale = await LiveSale.open(backend)
    order, _ = await sale.buy(await backend.register())
    (ticket_id,) = order["ticketIds"]
    guest = await sale.call("POST", "guests", ticketTypeId=sale.type_id, name="Zelda")
    async with endpoint(backend, sale.club, types=["order.updated"]) as hook:
        await sale.call("POST", f"/tickets/{ticket_id}/reissue", generation=0)
        assert (await hook.events(1))[0]["data"]["ticketIds"] == [ticket_id]
        await sale.call("PUT", f"guests/{guest['id']}", name="Zoe")
        assert (await hook.events(2))[1]["data"]["channel"] == "guest-list"
        await sale.call("POST", f"/orders/{order['id']}/refund", ticketIds=[ticket_id])
        settled = (await hook.events(3))[2]["data"]
    assert (settled["orderId"], settled["ticketIds"]) == (order["id"], [])


async def test_erasure_of_a_buyer_or_holder_updates_the_orders_of_each_organizer(
    backend: Backend,
) -> None:
    sales = [await LiveSale.open(backend) for _ in range(2)]
    buyer, friend = [await backend.register() for _ in range(2)]
    kept, given = [(await sale.buy(buyer))[0] for sale in sales]
    await sales[1].transfer(given["ticketIds"][0], buyer, friend)
    for sale in sales:
        await read_feed(backend, sale.club)

    (await backend.delete_account(buyer)).raise_for_status()
    await feed_items(backend, sales[1].club, 1)
    (await backend.delete_account(friend)).raise_for_status()

    items = await feed_items(backend, sales[0].club, 1) + await feed_items(
        backend, sales[1].club, 2
    )
    assert {item["type"] for item in items} == {"order.updated"}
    assert [(item["data"]["orderId"], item["data"]["ticketIds"]) for item in items] == [
        (kept["id"], kept["ticketIds"]),
        (given["id"], []),
        (given["id"], given["ticketIds"]),
    ]


async def test_cancellation_of_a_hidden_event_emits_refunds(backend: Backend) -> None:
    sale = await LiveSale.open(backend, price=0)
    order_id = await free_order(sale)
    async with endpoint(backend, sale.club) as hook:
        await backend.restrict("event", sale.event_id, "hide")
        await sale.cancel_or_delete()
        (event,) = await hook.events(1)
    assert (event["type"], event["data"]["orderId"]) == ("order.refunded", order_id)


async def test_sale_without_feed_needs_no_command_and_co_host_is_sent_nothing(
    backend: Backend,
) -> None:
    club, co_host = [await backend.register("organization") for _ in range(2)]
    event_id = await backend.create_event(club, collaboratorIds=[co_host.id])
    await backend.accept_invitation(co_host, event_id)
    type_id = await backend.sell(club, event_id, price=0)
    async with endpoint(backend, co_host), backend.count_commands() as commands:
        (await backend.checkout(backend.unregistered_member(), type_id)).raise_for_status()
    assert "orders" in str(commands)
    assert "webhook" not in str(commands)
    assert not await backend.databases["ticketing"][MESSAGES].find_one({"data.eventId": event_id})


async def test_feed_pages_by_cursor_filters_by_key_and_reports_a_gap(backend: Backend) -> None:
    sale = await LiveSale.open(backend, price=0)
    club = sale.club
    start = (await read_feed(backend, club))["nextCursor"]
    order_ids = [await free_order(sale) for _ in range(3)]
    items = await feed_items(backend, club, 3)

    first = await read_feed(backend, club, cursor=start, limit=2)
    second = await read_feed(backend, club, cursor=first["nextCursor"])
    assert [item["data"]["orderId"] for item in first["items"] + second["items"]] == order_ids
    assert (first["hasMore"], second["hasMore"]) == (True, False)
    idle = await read_feed(backend, club, cursor=second["nextCursor"])
    assert idle == {"items": [], "hasMore": False, "nextCursor": second["nextCursor"]}

    await verify_email(backend, club)
    for event_id, expected in ((sale.event_id, items), (await backend.create_event(club), [])):
        key = await create_key(backend, club, "read-orders", eventIds=[event_id])
        assert (await read_feed(backend, club, key_auth(key)))["items"] == expected
    stranger = await backend.register("organization")
    assert (await read_feed(backend, stranger, cursor=start))["code"] == "invalid"

    await backend.databases["ticketing"][MESSAGES].delete_one({"_id": items[0]["id"]})
    assert (await read_feed(backend, club, cursor=start))["code"] == "cursor-expired"
    assert (await read_feed(backend, club))["items"] == items[1:]
