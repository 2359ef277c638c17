"""The services respond to the operator's update checks as it expects."""

import pytest

from client import Client, eventually
from eventonight_operator.update import probes
from eventonight_operator.update.analysis import Counts
from services import catalogue


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_synthetic_request_passes_and_is_counted(backend: Client, service: str) -> None:
    send = getattr(backend, service)
    path, expected = probes.SYNTHETIC_REQUESTS[service]
    before = probes.operation_totals((await send("GET", "/metrics")).text)["requests"]
    response = await send("GET", path)
    assert response.status_code == expected, response.text

    async def is_counted() -> bool:
        text = (await send("GET", "/metrics")).text
        for metric in (probes.DEPENDENCY_UP, probes.JOB_CRASHES):
            assert f"\n{metric}{{" in text
        return probes.operation_totals(text)["requests"].attempts > before.attempts

    await eventually(is_counted)


async def test_ticketing_reports_activity(backend: Client) -> None:
    async def is_reported() -> bool:
        text = (await backend.ticketing("GET", "/metrics")).text
        return probes.parse_activity(text) != probes.UNKNOWN_ACTIVITY

    await eventually(is_reported)


async def test_purchase_counts_as_successful_checkout_webhook_and_message(backend: Client) -> None:
    async def totals() -> dict[str, Counts]:
        return probes.operation_totals((await backend.ticketing("GET", "/metrics")).text)

    before = await totals()
    club = await backend.register("organization")
    type_id = await backend.sell(club, await backend.create_event(club))
    await backend.buy(await backend.register(), type_id)

    async def is_counted() -> bool:
        after = await totals()
        names = ("checkouts", "webhooks", "messages")
        return all(after[name].successes > before[name].successes for name in names)

    await eventually(is_counted)


def test_checkouts_exclude_bots_and_sold_out_but_include_rejected_payments() -> None:
    series = probes.REQUESTS + '{method="POST",route="/checkout-sessions",status="%d"} 1'
    lines = [series % status for status in (201, 400, 401, 403, 409, 429, 503)]
    text = "\n".join([*lines, f"{probes.FAILED_SESSIONS} 1"])
    assert probes.operation_totals(text)["checkouts"] == Counts(4, 1, 1)
