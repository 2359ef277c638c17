"""Limits on rescheduling an event that has orders."""

from dataclasses import replace
from datetime import timedelta

import pytest

from events.test_use_cases import CLUB, PUBLISHED, Context
from services.contracts.errors import InvalidError
from services.contracts.messages import OrderConfirmed
from services.events.domain.event import EventValues, Status, naive


def scheduled(context: Context, start_hours: float, duration_hours: float = 6) -> EventValues:
    start = naive(context.clock()) + timedelta(hours=start_hours)
    return replace(
        PUBLISHED,
        date=start,
        end_date=start + timedelta(hours=duration_hours),
        collaborator_ids=None,
    )


@pytest.mark.parametrize(
    ("allowed_starts", "rejected_start"),
    [
        pytest.param([240, 48], 45.9, id="short notice"),
        pytest.param([10, 9, 8], 7.9, id="corrections add up"),
        pytest.param([10, 8, 9], 7, id="moving back does not reset corrections"),
        pytest.param([2, 1], 0.01, id="correction to now"),
        pytest.param([10, 24 * 200], 24 * 400, id="postponements add up"),
    ],
)
async def test_moving_event_with_orders_is_limited(
    allowed_starts: list[float], rejected_start: float
) -> None:
    context = Context()
    event_id = await context.create(scheduled(context, allowed_starts[0]))
    await context.handle(OrderConfirmed(order_id="o", user_id="anna", event_id=event_id))
    for start in allowed_starts[1:]:
        await context.use_cases.update(CLUB, event_id, scheduled(context, start))
    with pytest.raises(InvalidError, match="date: an event with orders"):
        await context.use_cases.update(CLUB, event_id, scheduled(context, rejected_start))


async def test_shortening_event_with_orders_by_more_than_half_is_rejected() -> None:
    context = Context()
    event_id = await context.create(scheduled(context, 10))
    await context.handle(OrderConfirmed(order_id="o", user_id="anna", event_id=event_id))
    await context.use_cases.update(CLUB, event_id, scheduled(context, 10, 3))
    for draft in (scheduled(context, 10, 2.9), replace(scheduled(context, 10), end_date=None)):
        with pytest.raises(InvalidError, match="endDate: an event with orders"):
            await context.use_cases.update(CLUB, event_id, draft)


async def test_cancelling_event_with_orders_keeps_title_and_date() -> None:
    context = Context()
    event_id = await context.create()
    await context.handle(OrderConfirmed(order_id="o", user_id="anna", event_id=event_id))
    await context.use_cases.update(
        CLUB, event_id, EventValues(status=Status.CANCELLED, title="Other")
    )
    event = await context.stored(event_id)
    assert (event.status, event.title, event.date) == (
        Status.CANCELLED,
        PUBLISHED.title,
        PUBLISHED.date,
    )
