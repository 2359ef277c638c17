"""Checks after each attack module that no service crashed or exceeded its memory limit."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from client import Client, Person
from services import catalogue

MEGABYTE = 1024
MAX_AT_PEAK = 250 * MEGABYTE
MAX_AFTER = 120 * MEGABYTE

_measured: list[str] = []


def memory(pid: int, name: str) -> int:
    """Return resident memory in KiB. `name` is `VmRSS` (current) or `VmHWM` (peak)."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{name}:"))


def reset_peak(pid: int) -> None:
    Path(f"/proc/{pid}/clear_refs").write_text("5")


@pytest.fixture(scope="module", autouse=True)
async def check_service_memory(
    product: Client, request: pytest.FixtureRequest
) -> AsyncIterator[None]:
    states = product.servers.supervisor.states
    pids = {name: states[name].pid for name in catalogue.CONTEXTS}
    before = {name: memory(pid, "VmRSS") for name, pid in pids.items()}
    for pid in pids.values():
        reset_peak(pid)
    yield
    assert {name: states[name].pid for name in catalogue.CONTEXTS} == pids, "a service restarted"
    for name, pid in pids.items():
        peak = memory(pid, "VmHWM")
        after = memory(pid, "VmRSS")
        figures = f"{before[name] >> 10} -> {peak >> 10} -> {after >> 10}"
        _measured.append(f"{request.module.__name__.rpartition('.')[2]:16} {name:8} {figures}")
        assert peak - before[name] < MAX_AT_PEAK, _measured[-1]
        assert after - before[name] < MAX_AFTER, _measured[-1]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if _measured:
        terminalreporter.write_sep("-", "resident memory in MiB: before -> peak -> after")
        for line in _measured:
            terminalreporter.write_line(line)


@pytest.fixture(scope="session")
async def member(product: Client) -> Person:
    return await product.register()


@pytest.fixture(scope="session")
async def organizer(product: Client) -> Person:
    return await product.register("organization")
