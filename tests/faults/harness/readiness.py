"""Measures how quickly /health/ready reflects the state of a dependency."""

import asyncio
import time
from functools import partial

from client import eventually
from faults.harness import report
from faults.harness.stack import DATABASES, SERVICES, FaultStack

# Maps each component to its name in /health/ready and the services that require it.
NEEDED_BY = {
    "mongod": ("mongodb", tuple(DATABASES)),
    "rabbitmq": ("rabbitmq", SERVICES),
    "keycloak": ("keycloak", ("users",)),
    "s3": ("s3", ("media",)),
    "redis": ("redis", ()),
}


async def wait_for_readiness(
    stack: FaultStack,
    component: str,
    label: str,
    *,
    since: float,
    ready: bool,
    any_replica: bool = False,
) -> None:
    """Wait until every replica that needs a component reports its state, and record the delay.

    Args:
        stack: the stack whose replicas are polled.
        component: the component that failed or recovered.
        label: the name of the measurement in the report.
        since: the start of the measurement, from `time.monotonic`.
        ready: True to wait for readiness, False to wait for an error about the component.
        any_replica: return as soon as one replica reports the state.
    """
    name, services = NEEDED_BY[component]

    async def has_state(replica: str) -> bool:
        up, body = await stack.ready(replica)
        error = body.get("dependencies", {}).get(name, {}).get("error")
        return up if ready else not up and error is not None

    async def wait_for(replica: str) -> None:
        await eventually(partial(has_state, replica), every=0.1)

    # Poll concurrently, because a replica returns a cached result while it runs the next check.
    names = [item for service in services for item in stack.replicas[service]]
    if not names:
        return
    waits = [asyncio.create_task(wait_for(item)) for item in names]
    until = asyncio.FIRST_COMPLETED if any_replica else asyncio.ALL_COMPLETED
    for done in (await asyncio.wait(waits, return_when=until))[0]:
        done.result()
    for task in waits:
        task.cancel()
    seconds = time.monotonic() - since
    report.measure(f"{label}: readiness {'up' if ready else 'down'}", seconds)
