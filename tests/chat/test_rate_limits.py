"""The limits on senders, with counters in a real database."""

import asyncio

import pytest

from fakes import Clock
from services.chat.application.rate_limits import RateLimits
from services.chat.domain import Limits
from services.chat.storage.rate_counters import MongoRateCounters
from services.contracts.errors import TooManyRequestsError
from services.kit.storage.mongo import Mongo

LIMITS = Limits(messages_per_10_seconds=3, conversations_per_hour=3, unanswered_messages_per_day=1)


@pytest.mark.parametrize(("action", "seconds"), [("message", 10), ("conversation", 3600)])
async def test_concurrent_actions_are_limited_per_sender_and_window(
    database: Mongo, action: str, seconds: int
) -> None:
    clock = Clock()
    count = getattr(RateLimits(MongoRateCounters(database), LIMITS, clock), f"count_{action}")
    results = await asyncio.gather(*(count("anna") for _ in range(8)), return_exceptions=True)
    waits = [error.retry_after for error in results if isinstance(error, TooManyRequestsError)]
    assert waits == [seconds] * 5

    await count("bruno")
    clock.advance(seconds=seconds)
    await count("anna")
