"""The consistency check and the sales monitor, on a real MongoDB."""

import dataclasses
from datetime import timedelta
from unittest.mock import patch

import pytest
from msgspec.structs import replace
from prometheus_client import REGISTRY

from services.ticketing.consistency.application import sales_monitor
from services.ticketing.consistency.application.check import ConsistencyCheck
from services.ticketing.consistency.application.sales_monitor import INTERVAL_SECONDS, RECENT
from services.ticketing.core.domain.orders import Payment
from ticketing.replicas import Replica, as_caller, replicas, sell

__all__ = ["replicas"]
pytestmark = pytest.mark.shared_database


async def test_statement_reports_mixed_currencies_and_underpaid_orders(
    replicas: list[Replica],
) -> None:
    replica = replicas[0]
    await replica.selling.withdraw(as_caller("club"), (await sell(replica, currency="EUR")).id)
    ticket_type = await sell(replica, currency="JPY", price=100)
    order = await replica.buy(ticket_type.id, "anna")
    _ = await replica.buy(ticket_type.id, "ben")
    statement = await replica.statement()
    assert (statement.currency, statement.problems) == ("JPY", [])
    await replica.orders.save(replace(order, currency="EUR"))
    assert (await replica.statement()).problems == [
        "PROBLEM orders use different currencies: EUR, JPY"
    ]
    cheap = replace(
        order.with_ticket_status({"PENDING_PAYMENT"}, "ACTIVE"), payment=Payment(received=1)
    )
    await replica.orders.save(cheap)
    assert (await replica.statement()).money_problems == [
        f"PROBLEM {order.id} has valid tickets, but only 1 of 100 was paid",
        "PROBLEM provider balance: 0 in the ledger, 1 in orders",
    ]


async def test_sales_monitor_reports_stock_and_money_problems_separately(
    replicas: list[Replica],
) -> None:
    ticket_type = await sell(replicas[0])
    first = replicas[0]
    order = await first.buy(ticket_type.id, "anna")
    await first.payments.settle(order.id, Payment(id="pi", received=order.total))
    monitor = first.monitor

    def problem_count(kind: str) -> float | None:
        return REGISTRY.get_sample_value("eventonight_sale_problems", {"kind": kind})

    assert await monitor.check() == 0
    await first.database["ticket_types"].update_one({"_id": ticket_type.id}, {"$inc": {"free": 1}})
    assert await monitor.check() == 1
    assert (problem_count("places"), problem_count("money")) == (1, 0)
    await first.database["ledger"].update_one({}, {"$inc": {"moved.buyers": 100}})
    assert await monitor.check() > 1
    assert problem_count("money")


async def test_sales_monitor_postpones_check_of_large_event(
    replicas: list[Replica], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sales_monitor, "ORDERS_PER_INTERVAL", 1)
    first = replicas[0]
    await first.buy((await sell(first)).id, "anna")
    now = first.clock()
    monitor = dataclasses.replace(first.monitor, clock=lambda: now)
    assert await monitor.check() == 0
    await first.database["ticket_types"].update_one({}, {"$inc": {"free": 1}})
    now += timedelta(seconds=INTERVAL_SECONDS)
    assert await monitor.check() == 0
    now += 2 * RECENT
    assert await monitor.check() == 1


async def test_sales_monitor_reports_inconsistency_until_it_is_fixed(
    replicas: list[Replica],
) -> None:
    ticket_type = await sell(replicas[0])
    first = replicas[0]
    order = await first.buy(ticket_type.id, "anna")
    await first.payments.settle(order.id, Payment(id="pi", received=order.total))
    monitor = first.monitor
    types = first.database["ticket_types"]
    await types.update_one({}, {"$inc": {"free": 1}})
    assert await monitor.check() == 1
    await first.database["ledger"].update_many({}, {"$set": {"at": order.created_at - 2 * RECENT}})
    assert await monitor.check() == 1
    with patch.object(ConsistencyCheck, "build", side_effect=TimeoutError):
        assert await monitor.check() == 1
    await types.update_one({}, {"$inc": {"free": -1}})
    assert await monitor.check() == 0


async def test_sales_monitor_exports_stock_and_unpaid_order_metrics(
    replicas: list[Replica],
) -> None:
    ticket_type = await sell(replicas[0], quantity=10)
    first = replicas[0]
    paid = await first.buy(ticket_type.id, "anna", 2)
    await first.payments.settle(paid.id, Payment(id="pi", received=paid.total))
    await first.buy(ticket_type.id, "bruno", 3)
    await first.monitor.check()
    stock = {
        state: REGISTRY.get_sample_value("eventonight_places", {"state": state})
        for state in ("free", "held", "sold")
    }
    assert stock == {"free": 5, "held": 3, "sold": 2}
    assert REGISTRY.get_sample_value("eventonight_unpaid_orders") == 1
