"""Whether /health/ready tells the truth, and how soon."""

import asyncio
import time
from functools import partial

from client import eventually
from faults.harness import report
from faults.harness.stack import DATABASES, SERVICES, FaultStack

# What each part is called by the services that need it; Redis only makes some faster.
NEEDED_BY = {
    "mongod": ("mongodb", tuple(DATABASES)),
    "rabbitmq": ("rabbitmq", SERVICES),
    "keycloak": ("keycloak", ("users",)),
    "s3": ("s3", ("media",)),
    "redis": ("redis", ()),
}


async def told(
    stack: FaultStack, part: str, what: str, *, since: float, ready: bool, anybody: bool = False
) -> None:
    """Wait until every replica that needs a part reports its state, and record the delay.

    Args:
        stack: whose replicas are asked.
        part: what is away, or back.
        what: words for the figures.
        since: from when on, in monotonic seconds.
        ready: whether they have to be ready, or not ready because of this part.
        anybody: one replica that says so is enough.
    """
    name, services = NEEDED_BY[part]

    async def said(replica: str) -> bool:
        up, body = await stack.ready(replica)
        error = body.get("dependencies", {}).get(name, {}).get("error")
        return up if ready else not up and error is not None

    async def waited(replica: str) -> None:
        await eventually(partial(said, replica), every=0.1)

    # Each by itself: who has just looked says how it was, and takes its next look meanwhile.
    names = [one for service in services for one in stack.replicas[service]]
    if not names:
        return
    waits = [asyncio.create_task(waited(one)) for one in names]
    until = asyncio.FIRST_COMPLETED if anybody else asyncio.ALL_COMPLETED
    for done in (await asyncio.wait(waits, return_when=until))[0]:
        done.result()
    for left in waits:
        left.cancel()
    seconds = time.monotonic() - since
    report.measure(f"{what}: readiness {'up' if ready else 'down'}", seconds)
