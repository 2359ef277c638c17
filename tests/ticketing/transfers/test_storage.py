"""Ticket transfers on a real MongoDB with a fake clock: states, limits, refunds and restores."""

import asyncio
from typing import Any
from unittest.mock import AsyncMock, Mock

import msgspec
import pytest

from services.contracts.errors import ConflictError, ForbiddenError, NotFoundError
from services.contracts.messages import DELETED_USER_ID, decode
from services.kit.http.paging import Window
from services.kit.storage import revocations
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.domain.refund_policies import Tier
from services.ticketing.transfers.application import transfers as use_cases
from services.ticketing.transfers.application.transfers import Attendee
from ticketing import fakes
from ticketing.money_harness import CLUB, URL, Platform, as_user, drain, platform

__all__ = ["platform"]


async def offer(platform: Platform, sender_id: str, ticket_id: str) -> str:
    details = await platform.pod.ticket_transfers.use_cases.offer(as_user(sender_id), ticket_id)
    assert details.token is not None
    return details.token


async def accept(platform: Platform, recipient_id: str, token: str) -> None:
    await platform.pod.ticket_transfers.use_cases.accept(
        as_user(recipient_id), token, Attendee(recipient_id)
    )


async def give(platform: Platform, sender_id: str, recipient_id: str, ticket_id: str) -> None:
    await accept(platform, recipient_id, await offer(platform, sender_id, ticket_id))


async def free_order(platform: Platform) -> Order:
    await platform.publish("e")
    order = await platform.check_out([await platform.add_ticket_type("e", 0)])
    return await platform.order(order.id)


async def first_ticket(platform: Platform, order: Order) -> Ticket:
    return (await platform.order(order.id)).tickets[0]


async def published(platform: Platform, routing_key: str) -> list[Any]:
    rows = platform.database["outbox"].find({"routingKey": routing_key}).sort("_id")
    return [decode(row["body"]).payload async for row in rows]


async def test_payer_cannot_return_transferred_ticket_and_is_refunded_on_cancellation(
    platform: Platform,
) -> None:
    await platform.onboard()
    await platform.publish("e")
    policy = [Tier(hours_before=1, percent=100)]
    await platform.pod.events.set_refund_policy(as_user(CLUB), "e", policy)
    order = await platform.buy(await platform.add_ticket_type("e", 20))
    ticket_id = order.tickets[0].id
    refunds = platform.pod.refunds
    await refunds.quote_return(as_user(order.user_id), order.id, [ticket_id])
    await give(platform, order.user_id, "bea", ticket_id)
    with pytest.raises(ConflictError):
        await refunds.return_tickets(as_user(order.user_id), order.id, [ticket_id], 20)
    with pytest.raises(ForbiddenError):
        await refunds.return_tickets(as_user("bea"), order.id, [ticket_id], 20)
    with pytest.raises(ConflictError):
        await refunds.return_free_ticket(as_user("bea"), ticket_id)
    await platform.cancel("e")
    await platform.run_jobs()
    assert [refund["amount"] for refund in platform.refunds(order.payment.id)] == [2_000]
    (refunded,) = await published(platform, "payments.order.refunded")
    assert (refunded.user_id, refunded.amount) == (order.user_id, 20)
    changes = await published(platform, "payments.ticket-holder.updated")
    assert [(item.user_id, item.change, item.has_event_tickets) for item in changes] == [
        (order.user_id, "transferred", False),
        ("bea", "received", True),
        ("bea", "revoked", False),
    ]


async def test_concurrent_requests_create_one_offer_and_one_holder(platform: Platform) -> None:
    order = await free_order(platform)
    ticket_id = order.tickets[0].id
    tokens = await asyncio.gather(*(offer(platform, order.user_id, ticket_id) for _ in range(4)))
    (token,) = set(tokens)
    assert await first_ticket(platform, order) == order.tickets[0]
    assert token not in str(await platform.back_up())
    names = ["bea", "carl", "dora"]
    results = await asyncio.gather(
        *(accept(platform, name, token) for name in names), return_exceptions=True
    )
    assert [getattr(result, "code", None) for result in results].count("transfer-closed") == 2
    winner = names[results.index(None)]
    await accept(platform, winner, token)
    ticket = await first_ticket(platform, order)
    assert (ticket.holder_id, ticket.attendee_name, ticket.generation) == (winner, winner, 1)


async def test_withdrawn_expired_forged_and_hidden_links_cannot_be_accepted(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    await platform.publish("e", hours=50)
    type_id = await platform.add_ticket_type("e", 0)
    order = await platform.check_out([type_id])
    ticket_id = order.tickets[0].id
    sender = as_user(order.user_id)
    transfers = platform.pod.ticket_transfers.use_cases
    withdrawn = await transfers.offer(sender, ticket_id)
    with pytest.raises(ForbiddenError):
        await transfers.withdraw(as_user("bea"), withdrawn.transfer.id)
    await transfers.withdraw(sender, withdrawn.transfer.id)
    expired = await offer(platform, order.user_id, ticket_id)
    platform.clock.advance(hours=48)
    for token in (withdrawn.token or "", expired):
        with pytest.raises(ConflictError, match="the transfer is"):
            await accept(platform, "bea", token)
    await drain(transfers.expire_next)
    assert len(await published(platform, "payments.ticket-transfer.expired")) == 1
    token = await offer(platform, order.user_id, ticket_id)
    page = await transfers.list_by_user(sender, order.user_id, Window(1, 0))
    assert page.items[0].token == token
    assert (page.items[0].transfer.expires_at - platform.clock()).total_seconds() == 8 * 3_600
    with pytest.raises(NotFoundError):
        await accept(platform, "bea", "A" * 22 + token[22:])
    await platform.restrict("event", "e", "hide")
    with pytest.raises(NotFoundError):
        await transfers.preview(token)
    with pytest.raises(NotFoundError):
        await accept(platform, "bea", token)
    await platform.restrict("event", "e")
    await platform.pod.types.schedule_refunds([type_id], "REFUNDED")
    with pytest.raises(ConflictError, match="being refunded"):
        await accept(platform, "bea", token)
    await platform.pod.types.finish_refunds(type_id)
    await transfers.withdraw(sender, page.items[0].transfer.id)
    monkeypatch.setattr(use_cases, "MAX_OFFERS", 3)
    with pytest.raises(ConflictError, match="at most 3 links"):
        await transfers.offer(sender, ticket_id)


async def test_buyer_limit_counts_received_and_given_tickets_once(platform: Platform) -> None:
    await platform.publish("e")
    type_id = await platform.add_ticket_type("e", 0, buyer_limit=1)
    first, second = [await platform.check_out([type_id]) for _ in range(2)]
    ticket_id = first.tickets[0].id

    async def buy(user_id: str) -> None:
        items = [Item(type_id, "Ada")]
        purchase = Purchase(user_id=user_id, items=items, success_url=URL, cancel_url=URL)
        await platform.pod.checkouts.place(
            as_user(user_id), purchase, "other", check_login=fakes.signed_in
        )

    tokens = [await offer(platform, item.user_id, item.tickets[0].id) for item in (first, second)]
    await accept(platform, "bea", tokens[0])
    for attempt in (accept(platform, "bea", tokens[1]), buy("bea"), buy(first.user_id)):
        with pytest.raises(ConflictError) as raised:
            await attempt
        assert raised.value.code == "buyer-limit"
    await give(platform, "bea", first.user_id, ticket_id)
    assert (await first_ticket(platform, first)).holder_id is None
    results = await asyncio.gather(
        accept(platform, "bea", tokens[1]), buy("bea"), return_exceptions=True
    )
    assert results.count(None) == 1


@pytest.mark.parametrize("holder_id", ["carl", DELETED_USER_ID])
async def test_restore_repeats_lost_transfers_and_expires_open_offers(
    platform: Platform, holder_id: str
) -> None:
    order = await free_order(platform)
    ticket_id = order.tickets[0].id
    await platform.pod.users.put("bea", User(name="Bea"), 1)
    if holder_id == "carl":
        await platform.pod.users.put("carl", User(name="Carl"), 1)
    token = await offer(platform, order.user_id, ticket_id)
    backup = await platform.back_up()
    await accept(platform, "bea", token)
    await give(platform, "bea", "carl", ticket_id)
    log = await platform.database[revocations.COLLECTION].find().to_list()
    await platform.restore(backup)
    await platform.database[revocations.RESTORED].insert_many(log)
    report = AsyncMock()
    for _ in range(2):
        await platform.pod.revoked_codes.reapply(Mock(), report)
        await platform.pod.ticket_transfers.recovery.reapply(Mock(), report)
    ticket = await first_ticket(platform, order)
    assert (ticket.holder_id, ticket.generation, report.await_count) == (holder_id, 2, 1)
    assert "carl" not in msgspec.json.encode([row["_id"] for row in log]).decode()
    with pytest.raises(ConflictError, match="expired"):
        await accept(platform, "dora", token)


async def test_open_link_ends_with_an_event_that_moves_earlier(platform: Platform) -> None:
    order = await free_order(platform)
    token = await offer(platform, order.user_id, order.tickets[0].id)
    await platform.publish("e", hours=3)
    platform.clock.advance(hours=9)
    with pytest.raises(ConflictError, match="expired"):
        await accept(platform, "bea", token)
