"""What the kit does differently for code that runs in a sandbox."""

import contextvars
from collections.abc import Callable
from typing import TypeVar

import httpx
import pytest
from prometheus_client import CollectorRegistry

from services.kit.runtime import http_client, metrics, sandboxing

T = TypeVar("T")


def in_sandbox(work: Callable[[], T]) -> T:
    context = contextvars.Context()
    context.run(sandboxing.current.set, sandboxing.Sandbox(app=None))
    return context.run(work)


def test_metrics_ignore_a_sandbox() -> None:
    registry = CollectorRegistry()
    counter = metrics.Counter("orders", "", ["kind"], registry=registry)
    gauge = metrics.Gauge("activity", "", registry=registry)
    histogram = metrics.Histogram("seconds", "", registry=registry)

    def record(value: int) -> None:
        counter.labels("paid").inc(value)
        gauge.set(value)
        gauge.dec(2 * value)
        histogram.observe(value)

    record(1)
    in_sandbox(lambda: record(5))

    assert registry.get_sample_value("orders_total", {"kind": "paid"}) == 1
    assert registry.get_sample_value("activity") == -1
    assert registry.get_sample_value("seconds_sum") == 1


@pytest.mark.parametrize("sandbox_url", ["", "http://127.0.0.1:2"])
async def test_http_client_of_a_sandbox_reaches_no_other_server(sandbox_url: str) -> None:
    async with in_sandbox(lambda: http_client.new_client("t", sandbox_url=sandbox_url)) as client:
        with pytest.raises(httpx.ConnectError, match="a sandbox cannot reach"):
            await client.get("http://127.0.0.1:1/")
