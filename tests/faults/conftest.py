"""Fixtures for the fault tests, which share one stack and must leave it healthy."""

import random
from collections.abc import AsyncIterator

import pytest

from client import Person
from faults.harness import report
from faults.harness.checker import Checker
from faults.harness.ledger import Ledger
from faults.harness.load_clients import LoadClients
from faults.harness.observer import Observer
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from suites import seed


@pytest.fixture(scope="session")
async def observer() -> AsyncIterator[Observer]:
    fault_stack = FaultStack()
    try:
        await fault_stack.start()
        message_observer = Observer(fault_stack)
        await message_observer.start()
        yield message_observer
    finally:
        await fault_stack.stop()


@pytest.fixture(scope="session")
def stack(observer: Observer) -> FaultStack:
    """The shared stack, with an observer that records every published message."""
    return observer.stack


@pytest.fixture(scope="session")
def ledger() -> Ledger:
    return Ledger()


@pytest.fixture(scope="session")
async def clients(stack: FaultStack, ledger: Ledger) -> AsyncIterator[LoadClients]:
    load_clients = LoadClients(stack, ledger)
    yield load_clients
    await load_clients.http.aclose()


@pytest.fixture(scope="session")
async def canary(clients: LoadClients) -> Person:
    """An organization that is renamed to check that changes replicate between services."""
    return await clients.register("organization")


@pytest.fixture(scope="session")
def checker(stack: FaultStack, ledger: Ledger, observer: Observer) -> Checker:
    return Checker(stack, ledger, observer)


@pytest.fixture
def rng(request: pytest.FixtureRequest) -> random.Random:
    """A random number generator seeded from the run's seed and the test's name."""
    return random.Random(f"{seed()} {request.node.name}")  # noqa: S311 - not used for secrets


def pytest_report_header() -> str:
    return f"faults: {'reduced' if SHORT else 'full'} load"


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    lines = report.lines()
    if lines:
        terminalreporter.section("fault measurements")
        terminalreporter.write("\n".join(lines) + "\n")
