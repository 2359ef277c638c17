"""Kills each service with SIGKILL after each external write of a use case.

The use case must be applied completely or not at all, whether or not the client retries.
"""

import asyncio
import random
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import pytest

from client import eventually
from faults.harness import report
from faults.harness.checker import Checker
from faults.harness.decision_use_cases import (
    NO_DEBT_ALLOWED,
    answering_a_dispute,
    approving_held_refunds,
    recording_a_bank_refund,
    recording_a_repayment,
)
from faults.harness.load_clients import LoadClients
from faults.harness.money_use_cases import (
    CONNECT,
    booking_a_payment,
    onboarding,
    paying_out,
    refunding_half,
)
from faults.harness.options import SHORT
from faults.harness.selling_use_cases import (
    accepting_a_transfer,
    buying_with_a_code,
    listing_a_ticket,
    reselling_a_ticket,
)
from faults.harness.stack import FaultStack
from faults.harness.use_cases import (
    Run,
    SetUp,
    buying_a_ticket,
    changing_a_poster,
    changing_an_avatar,
    contacting_ticket_holders,
    deleting_an_account,
    following_a_new_artist,
    giving_tickets_away,
    publishing,
    registering,
    removing_an_avatar,
    reporting_a_profile,
    saving_a_venue,
    uploading_scans,
    viewing_an_event,
    writing_a_message,
)

MANY = 1_000_000
CRASH_SECONDS = 15.0
DELAYED_RECOVERY = {"INTENT_GRACE_SECONDS": "900"}

pytestmark = pytest.mark.faults

Scenario = tuple[str, Callable[[LoadClients], SetUp], tuple[str, ...]]
SCENARIOS: tuple[Scenario, ...] = (
    ("registration", registering, ("users", "events")),
    ("publication", publishing, ("events", "media")),
    ("another poster", changing_a_poster, ("events", "media")),
    ("a report", reporting_a_profile, ("users",)),
    ("a followed artist", following_a_new_artist, ("events",)),
    ("a saved venue", saving_a_venue, ("events",)),
    ("a first avatar", partial(changing_an_avatar, first=True), ("users", "media")),
    ("another avatar", changing_an_avatar, ("users", "media")),
    ("back to the default avatar", removing_an_avatar, ("users", "media")),
    ("deletion of an account", deleting_an_account, ("users", "events", "media")),
    ("a message", writing_a_message, ("chat",)),
    ("a purchase", buying_a_ticket, ("ticketing",)),
    ("a page view", viewing_an_event, ("interactions",)),
    ("emails to ticket holders", contacting_ticket_holders, ("ticketing",)),
    ("a receipt", booking_a_payment, ("ticketing",)),
    ("a returned ticket", partial(refunding_half, as_return=True), ("ticketing",)),
    ("a refund of an amount", partial(refunding_half, as_return=False), ("ticketing",)),
    ("a response to a dispute", answering_a_dispute, ("ticketing",)),
    ("a refund by bank transfer", recording_a_bank_refund, ("ticketing",)),
    ("complimentary tickets", giving_tickets_away, ("ticketing",)),
    ("scan uploads", uploading_scans, ("ticketing",)),
    ("a purchase with a code", buying_with_a_code, ("ticketing",)),
    ("an accepted transfer", accepting_a_transfer, ("ticketing",)),
    ("a listing and its offer", listing_a_ticket, ("ticketing",)),
    ("a resale", reselling_a_ticket, ("ticketing",)),
)
# These use cases need other settings of the ticketing service.
CONNECT_ENVIRONMENTS: dict[Callable[[LoadClients], SetUp], dict[str, str]] = {
    onboarding: CONNECT,
    paying_out: CONNECT,
    approving_held_refunds: NO_DEBT_ALLOWED,
    recording_a_repayment: NO_DEBT_ALLOWED,
}


@dataclass
class Control:
    """The control file that sets the number of writes after which a service crashes."""

    path: Path

    def arm(self, writes: int) -> None:
        self.log.unlink(missing_ok=True)
        self.path.write_text(str(writes))

    def disarm(self) -> list[str]:
        """Remove the control file, and return the labels of the counted writes."""
        self.path.unlink(missing_ok=True)
        return self.log.read_text().splitlines() if self.log.exists() else []

    @property
    def log(self) -> Path:
        return self.path.with_name(f"{self.path.name}.log")

    async def fired(self) -> bool:
        """Return whether the service reaches its crash point within `CRASH_SECONDS`."""

        async def gone() -> bool:
            return not self.path.exists()

        try:
            await eventually(gone, seconds=CRASH_SECONDS, every=0.02)
        except AssertionError:
            return False
        return True


class CrashRunner:
    """Runs a use case once for each crash point of a service."""

    def __init__(self, stack: FaultStack, checker: Checker, rng: random.Random) -> None:
        self._stack = stack
        self._checker = checker
        self._rng = rng
        self.runs: list[tuple[str, Run]] = []

    async def crash_at_each_write(self, name: str, set_up: SetUp, service: str) -> None:
        """Count the writes of a normal run, then repeat the run with a crash after each write."""
        control = Control(self._stack.crash_control(service))
        writes = await self._count_writes(f"{name}, undisturbed", set_up, control)
        crashes = 0
        for point in range(1, len(writes) + 1, 3 if SHORT else 1):
            label = f"{name}: {service} after {writes[point - 1]}"
            crashes += await self._run_with_crash(label, set_up, control, point)
        assert crashes, f"{name} never crashed {service}"
        report.note(f"crash points of {name} in {service}: {crashes} of {len(writes)} reached")

    async def _count_writes(self, label: str, set_up: SetUp, control: Control) -> list[str]:
        run = await self._prepare(label, set_up)
        control.arm(MANY)
        await run.attempt()
        assert await self._checker.settle(intents=False) == []
        writes = control.disarm()
        await run.retry()
        return writes

    async def _prepare(self, label: str, set_up: SetUp) -> Run:
        run = await set_up()
        self.runs.append((label, run))
        assert await self._checker.settle(intents=False) == []
        return run

    async def _run_with_crash(
        self, label: str, set_up: SetUp, control: Control, point: int
    ) -> bool:
        """Run the use case with a crash point set, and return whether the service crashed.

        A run can need fewer writes than the counted run, and then does not crash.
        """
        run = await self._prepare(label, set_up)
        service = control.path.name
        restarts = self._stack.restarts(service)
        control.arm(point)
        await run.attempt()
        if crashed := await control.fired():
            await self._stack.wait_for_restart(service, restarts)
        control.disarm()
        if self._rng.random() < 0.5:
            await run.retry()
        return crashed

    async def findings(self) -> list[str]:
        return [
            f"{label}: {finding}" for label, run in self.runs for finding in await run.findings()
        ]


@asynccontextmanager
async def single_replicas(stack: FaultStack, *services: str) -> AsyncIterator[None]:
    """Run one replica of each given service with delayed intent recovery.

    Background writes would otherwise be counted as writes of the use case.
    """
    all_replicas = {service: stack.replicas[service] for service in services}
    for service, (first, *others) in all_replicas.items():
        await asyncio.gather(*map(stack.hold, others))
        await stack.change(first, environment=DELAYED_RECOVERY)
        stack.replicas[service] = (first,)
    try:
        yield
    finally:
        for first, *others in all_replicas.values():
            await asyncio.gather(stack.restore(first), *map(stack.release, others))
        stack.replicas |= all_replicas


@pytest.mark.parametrize("walk", SCENARIOS, ids=[name for name, _, _ in SCENARIOS])
async def test_use_case_is_atomic_after_crash_at_any_write(
    stack: FaultStack, clients: LoadClients, checker: Checker, rng: random.Random, walk: Scenario
) -> None:
    name, use_case, services = walk
    runner = CrashRunner(stack, checker, rng)
    async with single_replicas(stack, *services):
        for service in services:
            await runner.crash_at_each_write(name, use_case(clients), service)
    assert await checker.findings() + await runner.findings() == []


@pytest.mark.parametrize("use_case", CONNECT_ENVIRONMENTS)
async def test_connect_use_case_is_atomic_after_crash_at_any_write(
    stack: FaultStack,
    clients: LoadClients,
    checker: Checker,
    rng: random.Random,
    use_case: Callable[[LoadClients], SetUp],
) -> None:
    runner = CrashRunner(stack, checker, rng)
    async with single_replicas(stack, "ticketing"):
        await stack.change(
            stack.replicas["ticketing"][0], environment=CONNECT_ENVIRONMENTS[use_case]
        )
        await runner.crash_at_each_write(use_case.__name__, use_case(clients), "ticketing")
        findings = await runner.findings()
    assert await checker.findings() + findings == []
