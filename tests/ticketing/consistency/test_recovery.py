"""Payment reconciliation after a restore, on a real MongoDB and the payment simulator."""

import asyncio
import dataclasses
import json
from collections.abc import AsyncIterator
from datetime import timedelta
from functools import partial
from typing import Literal
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from client import eventually
from services.contracts.errors import ConflictError, UnavailableError
from services.contracts.orders import LostOrderBuyer
from services.kit.http.cursors import Cursors
from services.kit.recovery.steps import STEPS
from services.kit.restore_hooks import Finding, Restore, RestoreHooks
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import local_text, utc_now
from services.kit.storage.mongo import Document
from services.ticketing.__main__ import print_orphaned_payments
from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.consistency.application.recovery import UNARCHIVED_SALES
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Payment, WebhookEvent
from services.ticketing.payments.gateways import stripe
from simulators.payments.store import Store
from ticketing.fakes import signed_in
from ticketing.payments import test_provider
from ticketing.replicas import EVENT, URLS, Replica, as_caller, sell
from ticketing.wiring import all_indexes

pytestmark = pytest.mark.shared_database

simulation = test_provider.simulation
PRICE = 1_500
CLUB = as_caller("club")


class Shop(Replica):
    """A ticketing service that can return to a snapshot while the provider keeps its state."""

    type_id: str

    def __init__(self, url: str, simulation: test_provider.Simulation) -> None:
        super().__init__(url)
        self.provider, self.simulator = simulation
        self.snapshot: dict[str, list[Document]] = {}
        self.configure()

    def configure(self, host: str = "shop.test", key: str = "key") -> None:
        settings = replace(self.core.settings, host=host)
        self.core = dataclasses.replace(
            self.core, settings=settings, link_tokens=Cursors(lambda: key)
        )
        self.wire(self.provider)

    async def order(self, count: int = 1, key: str | None = None) -> Order:
        return await self.buy(self.type_id, "anna", count, key)

    async def pay(self, order: Order) -> str:
        payment = stripe._payment(self.simulator.pay(order.checkout.id))
        await self.webhooks.process(WebhookEvent(id="evt", order_id=order.id, payment=payment))
        return payment.id

    async def back_up(self) -> None:
        self.target = utc_now()
        for name in ("orders", "ticket_types", "ledger"):
            self.snapshot[name] = await self.database[name].find().to_list()

    async def restore(self, *, refunds: bool = True, is_drill: bool = False) -> list[Finding]:
        for name, rows in self.snapshot.items():
            await self.database[name].delete_many({})
            if rows:
                await self.database[name].insert_many(rows)
        return await self.recover(refunds=refunds, is_drill=is_drill)

    async def recover(self, *, refunds: bool = True, is_drill: bool = False) -> list[Finding]:
        findings = []

        async def report(finding: Finding) -> None:
            findings.append(finding)

        restore = Restore(
            id="restore", target=self.target, is_drill=is_drill, archive_end=self.target
        )
        await self.lost_orders.prepare()
        action: Literal["refund", "list"] = "refund" if refunds else "list"
        settings = replace(self.core.settings, recovery_orphaned_payments=action)
        self.core = dataclasses.replace(self.core, settings=settings)
        feature = self.build_consistency(self.provider).feature
        for hook in (*feature.reconcile_payments, *feature.check_invariants):
            await hook(restore, report)
        return findings

    async def run_jobs(self) -> None:
        await self.refunds.revoke_scheduled()
        while await self.payments.process_next_due("refund"):
            pass
        while await self.lost_order_use_cases.process_next_due():
            pass

    async def statuses(self, order: Order) -> list[str]:
        stored = await self.orders.get(order.id)
        assert stored is not None
        return [ticket.status for ticket in stored.tickets]

    async def ledger_balance(self) -> int:
        rows = await self.database["ledger"].find().to_list()
        return sum(row["moved"].get("provider", 0) for row in rows)

    async def announced(self) -> list[Document]:
        rows = await self.database["outbox"].find().to_list()
        envelopes = [json.loads(row["body"]) for row in rows]
        kind = "payments.lost-order.refunded"
        return [item["payload"] for item in envelopes if item["eventType"] == kind]

    def refunded(self, payment_id: str) -> int:
        return int(self.simulator.charge(payment_id)["amount_refunded"])


@pytest.fixture
async def shop(mongo_url: str, simulation: test_provider.Simulation) -> AsyncIterator[Shop]:
    shop = Shop(mongo_url, simulation)
    await shop.database.ensure_indexes(all_indexes())
    await shop.event_store.put(EVENT, Event(creator_id="club", status="PUBLISHED"), 1)
    shop.type_id = (await sell(shop)).id
    await shop.back_up()
    yield shop
    await shop.database.close()


async def test_events_since_target_are_applied_to_restored_orders(
    shop: Shop, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stripe, "MAX_LISTED", 2)
    paid, refunded, disputed, expired = [await shop.order() for _ in range(4)]
    await shop.back_up()
    await shop.pay(paid)
    shop.simulator.refund(await shop.pay(refunded))
    shop.simulator.dispute(await shop.pay(disputed), "needs_response")
    shop.simulator.expire(expired.checkout.id)
    assert {finding.kind for finding in await shop.restore()} == {"order updated"}
    statuses = [await shop.statuses(order) for order in (paid, refunded, disputed, expired)]
    assert statuses == [["ACTIVE"], ["REFUNDED"], ["DISPUTED"], ["PAYMENT_FAILED"]]
    assert await shop.recover() == []
    assert await shop.ledger_balance() == 2 * PRICE


async def test_payment_with_webhook_undelivered_at_target_is_applied(shop: Shop) -> None:
    order = await shop.order()
    shop.simulator.pay(order.checkout.id)
    shop.target += timedelta(days=2)
    await shop.recover()
    assert await shop.statuses(order) == ["ACTIVE"]


async def test_payment_for_event_that_ended_before_the_restore_is_kept(shop: Shop) -> None:
    order = await shop.order()
    await shop.back_up()
    await shop.pay(order)
    await shop.event_store.put(EVENT, Event(date=local_text(utc_now() + timedelta(days=2))), 2)
    shop.core = dataclasses.replace(shop.core, clock=lambda: utc_now() + timedelta(days=8))
    shop.configure()
    await shop.restore()
    assert await shop.statuses(order) == ["ACTIVE"]


async def test_hold_restored_under_another_host_can_be_released(shop: Shop) -> None:
    order = await shop.order()
    shop.configure(host="new.test")
    await shop.recover()
    await shop.orders.expire_holds(EVENT)
    await shop.payments.process_next_due("hold")
    assert await shop.statuses(order) == ["PAYMENT_FAILED"]


@pytest.mark.parametrize("is_revoked", [True, False])
async def test_refund_pending_at_target_is_not_repeated_after_its_key_expires(
    shop: Shop, monkeypatch: pytest.MonkeyPatch, *, is_revoked: bool
) -> None:
    other = await shop.selling.create(CLUB, EVENT, "VIP", Terms(price=15.0, quantity=5))
    purchase = Purchase(
        user_id="anna", items=[Item(shop.type_id, "A"), Item(other.id, "B")], **URLS
    )
    order = await shop.checkouts.place(as_caller("anna"), purchase, check_login=signed_in)
    payment_id = await shop.pay(order)
    await shop.types.schedule_refunds([shop.type_id], "REFUNDED")
    if is_revoked:
        await shop.refunds.revoke_scheduled()
    await shop.back_up()
    await shop.run_jobs()
    monkeypatch.setattr(Store, "get_response", lambda *_: None)
    monkeypatch.setattr(Store, "save_response", lambda *_: None)
    await shop.restore()
    assert await shop.ledger_balance() == PRICE
    await shop.run_jobs()
    assert shop.refunded(payment_id) == PRICE
    assert await shop.statuses(order) == ["REFUNDED", "ACTIVE"]


async def test_refund_that_failed_and_was_retried_after_target_is_recorded(shop: Shop) -> None:
    restored = await shop.pay(await shop.order())
    await shop.back_up()
    for payment_id in (restored, await shop.pay(await shop.order())):
        shop.simulator.refund(payment_id)
        shop.simulator.fail_refund(payment_id)
        shop.simulator.refund(payment_id)
    await shop.restore()
    assert await shop.ledger_balance() == 0


async def test_orphaned_payment_is_refunded_only_after_opening(shop: Shop) -> None:
    order = await shop.order(2)
    payment_id = await shop.pay(order)
    shop.simulator.refund(payment_id, PRICE)
    detail = f"{payment_id}, 15.00 USD: refund pending"
    expected = [Finding(kind="orphaned payment", subject=order.id, detail=detail)]
    assert await shop.restore() == expected
    assert await shop.recover() == expected
    assert await shop.ledger_balance() == shop.refunded(payment_id) == PRICE
    assert not await shop.ledger.sample_recent_event_ids(shop.target, 10)

    async def is_settled() -> bool:
        return await shop.ledger_balance() == 0

    job = asyncio.create_task(shop.lost_order_use_cases.run())
    try:
        await eventually(is_settled, every=0.01)
    finally:
        await cancel_and_wait(job)
    assert shop.refunded(payment_id) == 2 * PRICE


@pytest.mark.parametrize(
    "reason", ["list option", "another host", "drill", "agent down", "replaced key"]
)
async def test_orphaned_payment_of_a_copy_is_listed_until_refund_is_requested(
    shop: Shop, mongo_url: str, capsys: pytest.CaptureFixture[str], reason: str
) -> None:
    payment_id = await shop.pay(await shop.order())
    unpaid = await shop.order()
    if reason == "another host":
        shop.configure(host="copy.test")
    if reason == "replaced key":
        shop.configure(key="new key")
    if reason == "agent down":
        shop.target -= timedelta(minutes=11)
    findings = await shop.restore(refunds=reason != "list option", is_drill=reason == "drill")
    assert (UNARCHIVED_SALES in findings) == (reason == "agent down")
    assert await shop.lost_orders.count_listed() == 1
    capsys.readouterr()
    await print_orphaned_payments(mongo_url, refund=False)
    line = json.loads(capsys.readouterr().out)
    assert (line["paymentId"], line["received"], line["state"]) == (payment_id, 15, "listed")
    await shop.run_jobs()
    assert shop.refunded(payment_id) == 0
    assert shop.simulator.get(unpaid.checkout.id)["status"] == "open"
    assert await shop.announced() == []
    await print_orphaned_payments(mongo_url, refund=True)
    await shop.run_jobs()
    assert len(await shop.announced()) == 1
    assert shop.refunded(payment_id) == PRICE
    assert await shop.lost_orders.count_listed() == 0


async def test_refund_of_lost_order_is_announced_once_despite_outage_and_second_restore(
    shop: Shop, monkeypatch: pytest.MonkeyPatch
) -> None:
    order = await shop.order(2)
    payment_id = await shop.pay(order)
    await shop.order()  # An unpaid order gets no email.
    await shop.restore()
    notices = shop.lost_order_use_cases.notices
    assert notices is not None
    assert (await shop.announced(), await notices.buyer(order.id)) == ([], None)
    with monkeypatch.context() as outage:
        outage.setattr(shop.provider, "refund", AsyncMock(side_effect=UnavailableError("down")))
        await shop.run_jobs()
    await shop.database["lost_orders"].update_one(
        {"_id": order.id}, {"$set": {"dueAt": shop.target}}
    )
    await shop.run_jobs()
    assert shop.refunded(payment_id) == 2 * PRICE
    session = shop.simulator.get(order.checkout.id)
    assert await notices.buyer(order.id) == LostOrderBuyer(
        session["customer_details"]["email"], "en"
    )

    await shop.database["lost_orders"].delete_many({})
    await shop.restore()
    await shop.run_jobs()
    (message,) = await shop.announced()
    assert (message["orderNumber"], message["amount"]) == (order.number, 30)
    assert (message["eventId"], message["creatorId"]) == (EVENT, "club")


async def test_list_option_suspends_refunds_of_an_earlier_attempt(shop: Shop) -> None:
    payment_id = await shop.pay(await shop.order())
    unpaid = await shop.order()
    await shop.restore()
    await shop.recover(refunds=False)
    await shop.run_jobs()
    assert shop.refunded(payment_id) == 0
    assert shop.simulator.get(unpaid.checkout.id)["status"] == "open"


async def test_payment_of_another_installation_is_never_refunded(shop: Shop) -> None:
    payment_id = await shop.pay(await shop.order())
    shop.configure(host="other.test", key="another key")
    assert [finding.kind for finding in await shop.restore()] == ["foreign payment"]
    await shop.lost_order_use_cases.approve_refunds()
    await shop.run_jobs()
    assert await shop.ledger_balance() == shop.refunded(payment_id) == 0


def pay_at_another_installation(shop: Shop, order: Order) -> WebhookEvent:
    """Pay a session that has an order's ID and price, but not its cancel link."""
    price = {"currency": "usd", "unit_amount": PRICE, "product_data": {"name": "Ticket"}}
    session = shop.simulator.create(
        {"line_items": [{"quantity": 1, "price_data": price}], "metadata": {"orderId": order.id}}
    )
    data = {"object": shop.simulator.pay(session["id"])}
    event = stripe._webhook_event({"id": "evt", "type": "checkout.session.completed", "data": data})
    assert event is not None
    return event


async def test_foreign_payment_with_the_id_of_a_restored_or_lost_order_is_not_applied(
    shop: Shop,
) -> None:
    restored = await shop.order()
    await shop.back_up()
    lost = await shop.order()
    events = [pay_at_another_installation(shop, order) for order in (restored, lost)]
    assert [finding.kind for finding in await shop.restore()] == ["foreign payment"] * 2
    for event in events:
        await shop.webhooks.process(event)
    await shop.run_jobs()
    assert await shop.statuses(restored) == ["PENDING_PAYMENT"]
    assert [shop.refunded(event.payment.id) for event in events] == [0, 0]
    assert await shop.ledger_balance() == 0


async def test_open_sessions_of_lost_orders_are_expired_or_refunded(shop: Shop) -> None:
    unpaid, paid, delayed = [await shop.order() for _ in range(3)]
    await shop.restore()
    payment_id = shop.simulator.pay(paid.checkout.id)["payment_intent"]
    shop.simulator.pay_slowly(delayed.checkout.id)
    await shop.run_jobs()
    assert shop.simulator.get(unpaid.checkout.id)["status"] == "expired"
    assert shop.refunded(payment_id) == PRICE
    shop.simulator.finish(delayed.checkout.id, succeeded=True)
    payment_id = await shop.pay(delayed)
    await shop.run_jobs()
    assert shop.refunded(payment_id) == PRICE


async def test_disputed_orphaned_payment_is_refunded_only_when_won(shop: Shop) -> None:
    payment_id = await shop.pay(await shop.order())
    shop.simulator.dispute(payment_id, "needs_response")
    await shop.restore()
    await shop.run_jobs()
    assert shop.refunded(payment_id) == 0
    shop.simulator.dispute(payment_id, "won")
    dispute = stripe._dispute(shop.simulator._payment(payment_id)["dispute"])
    won = Payment(id=payment_id, disputes=(dispute,))
    await shop.webhooks.process(WebhookEvent(id="evt", payment=won))
    await shop.run_jobs()
    assert shop.refunded(payment_id) == PRICE


async def test_failed_refund_of_orphaned_payment_is_not_retried(shop: Shop) -> None:
    payment_id = await shop.pay(await shop.order())
    shop.simulator.refund(payment_id)
    shop.simulator.fail_refund(payment_id)
    assert (await shop.restore())[0].detail.endswith("refund failed")
    await shop.run_jobs()
    assert shop.refunded(payment_id) == 0


async def test_idempotency_key_of_lost_order_is_rejected(shop: Shop) -> None:
    await shop.order(key="key")
    await shop.restore()
    with pytest.raises(ConflictError, match="new Idempotency-Key"):
        await shop.order(key="key")


async def test_target_beyond_event_retention_is_reported(shop: Shop) -> None:
    shop.target -= timedelta(days=31)
    assert [finding.kind for finding in await shop.recover()] == ["provider events expired"]


async def test_recovery_fails_when_provider_rejects_the_key(shop: Shop) -> None:
    shop.provider._secret_key = "sk_test_revoked"
    with pytest.raises(UnavailableError, match="cannot list"):
        await shop.recover()


async def test_inconsistent_events_block_opening(shop: Shop) -> None:
    order = await shop.order()
    await shop.database["orders"].update_one({"_id": order.id}, {"$set": {"eventId": "typeless"}})
    await shop.database["ledger"].insert_one({"eventId": "a", "moved": {"provider": 1}})
    findings = [finding for finding in await shop.recover() if finding.blocks_opening]
    assert [(finding.kind, finding.subject) for finding in findings] == [
        ("ledger mismatch", "a"),
        ("stock mismatch", EVENT),
        ("stock mismatch", "typeless"),
    ]


@pytest.mark.parametrize(("days", "blocks"), [(-2, False), (0, True), (2, True)])
async def test_mismatch_blocks_opening_until_event_has_ended(
    shop: Shop, days: int, *, blocks: bool
) -> None:
    await shop.event_store.put(EVENT, Event(date=local_text(utc_now() + timedelta(days=days))), 2)
    await shop.database["ledger"].insert_one({"eventId": EVENT, "moved": {"provider": 1}})
    assert [finding.blocks_opening for finding in await shop.recover()] == [blocks]


async def test_order_paid_before_its_buyer_was_erased_is_not_refunded(shop: Shop) -> None:
    order = await shop.order()
    payment_id = shop.simulator.pay(order.checkout.id)["payment_intent"]

    async def reconcile(*_: object) -> None:
        await shop.recover()

    async def erase(*_: object) -> None:
        await shop.database.transaction(partial(shop.orders.anonymize_buyer, "anna"))

    hooks = RestoreHooks(reconcile_payments=reconcile, reapply_erasures=erase)
    for step in STEPS.values():
        if hook := step(hooks):
            await hook(Restore(id="restore", target=shop.target), AsyncMock())
    await shop.run_jobs()
    assert (await shop.statuses(order), shop.refunded(payment_id)) == (["ACTIVE"], 0)
