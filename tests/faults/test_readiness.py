"""Tests that /health/ready reports a dependency's failure and recovery within seconds."""

import time

import pytest

from client import eventually
from faults.harness.readiness import NEEDED_BY, wait_for_readiness
from faults.harness.stack import SERVICES, FaultStack

pytestmark = pytest.mark.faults

REQUIRED = [component for component, (_, services) in NEEDED_BY.items() if services]


@pytest.mark.parametrize("component", REQUIRED)
async def test_dependency_outage_fails_readiness_of_dependent_services_only(
    stack: FaultStack, component: str
) -> None:
    await stack.hold(component)
    try:
        await wait_for_readiness(
            stack, component, f"{component} down", since=time.monotonic(), ready=False
        )
        others = [service for service in SERVICES if service not in NEEDED_BY[component][1]]
        unaffected = [
            await stack.ready(name) for service in others for name in stack.replicas[service]
        ]
        assert all(up for up, _ in unaffected), unaffected
    finally:
        since = await stack.release(component)
    await wait_for_readiness(stack, component, f"{component} back", since=since, ready=True)


async def test_frozen_database_fails_readiness(stack: FaultStack) -> None:
    with stack.frozen("mongod") as since:
        await wait_for_readiness(stack, "mongod", "mongod hangs", since=since, ready=False)
    await wait_for_readiness(stack, "mongod", "mongod resumed", since=time.monotonic(), ready=True)


async def test_redis_outage_fails_readiness_of_notifications_only(stack: FaultStack) -> None:
    async def are_unready(*services: str) -> bool:
        readiness = {
            service: (await stack.ready(stack.replicas[service][0]))[0] for service in SERVICES
        }
        return {service for service, up in readiness.items() if not up} == set(services)

    await stack.hold("redis")
    try:
        await eventually(lambda: are_unready("notifications"))
    finally:
        await stack.release("redis")
    await eventually(are_unready)
