"""Purchases that arrive at once begin a few at a time."""

import asyncio
from typing import Any

from services.ticketing.http import pacing

RUSH = 200


async def test_others_are_served_while_a_rush_begins_in_its_order() -> None:
    begun: list[int] = []
    bodies = asyncio.Event()

    async def route(scope: Any, *_: Any) -> None:
        begun.append(scope["number"])
        await bodies.wait()

    serve: Any = pacing.paced(route)
    rush = asyncio.gather(*(serve({"number": number}, None, None) for number in range(RUSH)))
    # No body has come so far: whoever waits for one holds up nobody.
    for _ in range(RUSH):
        before = len(begun)
        await asyncio.sleep(0)
        assert len(begun) - before <= pacing.AT_ONCE
    assert begun == list(range(RUSH))
    bodies.set()
    await rush
