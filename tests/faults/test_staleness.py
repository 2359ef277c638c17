"""What guests are told is at most a second old, and who wrote sees it at once, on any replica.

Whatever becomes of the change streams by which replicas know that what they keep has changed.
"""

import asyncio
import time
from contextlib import nullcontext
from dataclasses import dataclass, field

import pytest

from client import Person
from faults.harness import report
from faults.harness.load_clients import Crowd
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from services.kit.storage.mongo import Document

PEOPLE = 4
SECONDS = 5.0 if SHORT else 20.0
OLDEST = 1.0
OF_STREAMS: Document = {"failCommands": ["getMore"], "appName": "users"}
FAULTS: dict[str, Document] = {
    "break": {**OF_STREAMS, "errorCode": 43},  # CursorNotFound
    "hang": {**OF_STREAMS, "blockConnection": True, "blockTimeMS": 3_000},
}

pytestmark = pytest.mark.faults


@dataclass
class Renamed:
    """Somebody whose name counts its changes, and when each was acknowledged."""

    person: Person
    at: list[float] = field(default_factory=list)
    ages: list[float] = field(default_factory=list)

    async def rename(self, crowd: Crowd) -> None:
        """Change the name, always at one replica: its guests see it at once, the other's later."""
        body = {
            "accountDTO": {"darkMode": False, "language": "it"},
            "profileDTO": {"name": str(len(self.at))},
        }
        url = f"{crowd.stack.address('users')}/{self.person.id}"
        answer = await crowd.http.put(url, json=body, headers=self.person.auth)
        assert answer.status_code == 204, answer.text
        self.at.append(time.monotonic())
        as_guest = await crowd.http.get(url)
        assert as_guest.json()["profile"]["name"] == str(len(self.at) - 1)

    async def write(self, crowd: Crowd, until: float) -> None:
        """Change the name again and again, and read it as oneself."""
        while time.monotonic() < until:
            await self.rename(crowd)
            assert await self._read(crowd, self.person.auth) == len(self.at) - 1
            await asyncio.sleep(0.05)

    async def read(self, crowd: Crowd, until: float) -> None:
        """Read the name as a guest, and note for how long it had been another one."""
        while time.monotonic() < until:
            asked = time.monotonic()
            later = self.at[await self._read(crowd, {}) + 1 :]
            self.ages.append(max(asked - later[0], 0.0) if later else 0.0)

    async def _read(self, crowd: Crowd, credentials: dict[str, str]) -> int:
        answer = await crowd.ask("users", "GET", f"/{self.person.id}", headers=credentials)
        return int(answer.json()["profile"]["name"])


async def _oldest(crowd: Crowd) -> float:
    people = [Renamed(await crowd.register("member")) for _ in range(PEOPLE)]
    for one in people:
        await one.rename(crowd)
    until = time.monotonic() + SECONDS
    both = [work(crowd, until) for one in people for work in (one.write, one.read)]
    await asyncio.gather(*both)
    return max(age for one in people for age in one.ages)


@pytest.mark.parametrize("fault", ["none", *FAULTS])
async def test_guests_are_told_nothing_older_than_a_second(
    stack: FaultStack, crowd: Crowd, fault: str
) -> None:
    async with stack.failing(FAULTS[fault]) if fault in FAULTS else nullcontext():
        oldest = await _oldest(crowd)
    report.measure(f"oldest name that a guest was told, streams: {fault}", oldest)
    assert oldest <= OLDEST


async def test_they_would_be_if_silent_streams_were_trusted(
    stack: FaultStack, crowd: Crowd
) -> None:
    async with stack.without("silence", "users"), stack.failing(FAULTS["hang"]):
        assert await _oldest(crowd) > OLDEST
