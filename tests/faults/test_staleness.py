"""Tests response cache staleness while the change streams that invalidate the cache fail.

Guests must see data that is at most one second old. Writers must see their own writes immediately
on every replica.
"""

import asyncio
import time
from contextlib import nullcontext
from dataclasses import dataclass, field

import pytest

from client import Person
from faults.harness import report
from faults.harness.load_clients import LoadClients
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from services.kit.storage.mongo import Document

USERS = 4
SECONDS = 5.0 if SHORT else 20.0
MAX_STALENESS_SECONDS = 1.0
CHANGE_STREAM_COMMANDS: Document = {"failCommands": ["getMore"], "appName": "users"}
FAULTS: dict[str, Document] = {
    "break": {**CHANGE_STREAM_COMMANDS, "errorCode": 43},  # CursorNotFound
    "hang": {**CHANGE_STREAM_COMMANDS, "blockConnection": True, "blockTimeMS": 3_000},
}

pytestmark = pytest.mark.faults


@dataclass
class VersionedUser:
    """A user whose display name is a version counter, with each change's acknowledgement time."""

    person: Person
    acknowledged_at: list[float] = field(default_factory=list)
    ages: list[float] = field(default_factory=list)

    async def rename(self, clients: LoadClients) -> None:
        """Rename the user on the first replica, and check that its guests see the new name."""
        body = {
            "accountDTO": {"darkMode": False, "language": "it"},
            "profileDTO": {"name": str(len(self.acknowledged_at))},
        }
        url = f"{clients.stack.address('users')}/{self.person.id}"
        response = await clients.http.put(url, json=body, headers=self.person.auth)
        assert response.status_code == 204, response.text
        self.acknowledged_at.append(time.monotonic())
        as_guest = await clients.http.get(url)
        assert as_guest.json()["profile"]["name"] == str(len(self.acknowledged_at) - 1)

    async def write(self, clients: LoadClients, until: float) -> None:
        """Rename the user repeatedly, and check that the user reads their own writes."""
        while time.monotonic() < until:
            await self.rename(clients)
            assert await self._read(clients, self.person.auth) == len(self.acknowledged_at) - 1
            await asyncio.sleep(0.05)

    async def read(self, clients: LoadClients, until: float) -> None:
        """Read the name repeatedly as a guest, and record how stale each response is."""
        while time.monotonic() < until:
            requested_at = time.monotonic()
            later = self.acknowledged_at[await self._read(clients, {}) + 1 :]
            self.ages.append(max(requested_at - later[0], 0.0) if later else 0.0)

    async def _read(self, clients: LoadClients, credentials: dict[str, str]) -> int:
        response = await clients.request("users", "GET", f"/{self.person.id}", headers=credentials)
        return int(response.json()["profile"]["name"])


async def _max_staleness(clients: LoadClients) -> float:
    users = [VersionedUser(await clients.register("member")) for _ in range(USERS)]
    for user in users:
        await user.rename(clients)
    until = time.monotonic() + SECONDS
    workers = [work(clients, until) for user in users for work in (user.write, user.read)]
    await asyncio.gather(*workers)
    return max(age for user in users for age in user.ages)


@pytest.mark.parametrize("fault", ["none", *FAULTS])
async def test_guest_responses_are_at_most_one_second_stale(
    stack: FaultStack, clients: LoadClients, fault: str
) -> None:
    async with stack.failing(FAULTS[fault]) if fault in FAULTS else nullcontext():
        staleness = await _max_staleness(clients)
    report.measure(f"maximum staleness for guests, change stream fault: {fault}", staleness)
    assert staleness <= MAX_STALENESS_SECONDS


async def test_guest_responses_go_stale_without_change_stream_liveness_check(
    stack: FaultStack, clients: LoadClients
) -> None:
    async with stack.without("silence", "users"), stack.failing(FAULTS["hang"]):
        assert await _max_staleness(clients) > MAX_STALENESS_SECONDS
