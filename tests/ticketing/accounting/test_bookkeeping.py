"""The bookkeeping job on several replicas."""

from datetime import timedelta

import pytest

from services.kit.storage.leases import Lease
from services.ticketing.accounting.application import bookkeeping
from ticketing import money_harness
from ticketing.money_harness import Platform, drain

pytestmark = pytest.mark.shared_database
platform = money_harness.platform


async def test_one_replica_books_a_backlog_and_another_takes_over_afterwards(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bookkeeping, "BOOKINGS_PER_RENEWAL", 1)
    first, second = [platform.new_pod().workers.bookkeeping for _ in range(2)]
    lease = Lease(platform.database, "bookkeeping", term=timedelta(minutes=10))
    object.__setattr__(first, "lease", lease)
    await platform.onboard()
    await platform.publish("event")
    type_id = await platform.add_ticket_type("event", 20)

    async def pay() -> None:
        order = await platform.check_out([type_id])
        platform.simulator.sessions.pay(order.checkout.id)
        await platform.deliver_webhooks()

    receipts = platform.database["receipts"]
    await pay()
    await pay()
    assert await first.book_batch()
    assert not await second.book_batch()
    assert await receipts.count_documents({}) == 1
    await drain(first.book_batch)
    await pay()
    await drain(second.book_batch)
    assert await receipts.count_documents({}) == 3
