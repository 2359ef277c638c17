"""/health/ready tells within seconds that a part went away, and that it is back."""

import time

import pytest

from client import eventually
from faults.harness.readiness import NEEDED_BY, told
from faults.harness.stack import SERVICES, FaultStack

pytestmark = pytest.mark.faults

REQUIRED = [part for part, (_, services) in NEEDED_BY.items() if services]


@pytest.mark.parametrize("part", REQUIRED)
async def test_readiness_tells_the_truth_in_time(stack: FaultStack, part: str) -> None:
    await stack.hold(part)
    try:
        await told(stack, part, f"{part} away", since=time.monotonic(), ready=False)
        others = [one for one in SERVICES if one not in NEEDED_BY[part][1]]
        unaffected = [await stack.ready(name) for one in others for name in stack.replicas[one]]
        assert all(up for up, _ in unaffected), unaffected
    finally:
        since = await stack.release(part)
    await told(stack, part, f"{part} back", since=since, ready=True)


async def test_a_database_that_hangs_is_not_ready(stack: FaultStack) -> None:
    with stack.frozen("mongod") as since:
        await told(stack, "mongod", "mongod hangs", since=since, ready=False)
    await told(stack, "mongod", "mongod goes on", since=time.monotonic(), ready=True)


async def test_only_who_has_sockets_misses_redis(stack: FaultStack) -> None:
    async def are_unready(*services: str) -> bool:
        found = {one: (await stack.ready(stack.replicas[one][0]))[0] for one in SERVICES}
        return {one for one, up in found.items() if not up} == set(services)

    await stack.hold("redis")
    try:
        await eventually(lambda: are_unready("notifications"))
    finally:
        await stack.release("redis")
    await eventually(are_unready)
