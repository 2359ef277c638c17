"""Tests of the fair queue that limits concurrent password checks."""

import asyncio
from collections.abc import AsyncIterator

import pytest

from services.contracts.errors import TooManyRequestsError
from services.kit.runtime.cancellation import cancel_and_wait
from services.users.application import password_check_queue
from services.users.application.password_check_queue import (
    MAX_CHECKS_PER_IP,
    MAX_CONCURRENT_CHECKS,
    PasswordCheckQueue,
)


class Keycloak:
    """Fake password checker that records IP addresses and blocks until `finish` is called."""

    def __init__(self) -> None:
        self.queue = PasswordCheckQueue()
        self.running: list[str] = []
        self.served: list[str] = []
        self.tasks: list[asyncio.Task[None]] = []
        self._done = asyncio.Semaphore(0)

    async def _check(self, address: str) -> None:
        async with self.queue.slot(address):
            self.running.append(address)
            await self._done.acquire()
            self.running.remove(address)
            self.served.append(address)

    async def send(self, address: str, count: int = 1) -> None:
        """Start `count` concurrent password checks from an IP address."""
        self.tasks += [asyncio.create_task(self._check(address)) for _ in range(count)]
        await asyncio.sleep(0.01)

    async def finish(self, count: int) -> None:
        """Let `count` running password checks finish."""
        for _ in range(count):
            self._done.release()
            await asyncio.sleep(0)
        await asyncio.sleep(0.01)


@pytest.fixture
async def keycloak() -> AsyncIterator[Keycloak]:
    keycloak = Keycloak()
    yield keycloak
    await cancel_and_wait(*keycloak.tasks)


async def test_one_ip_address_cannot_take_all_slots(keycloak: Keycloak) -> None:
    await keycloak.send("guesser", 100)
    assert keycloak.running == ["guesser"] * MAX_CHECKS_PER_IP
    await keycloak.send("anna")
    assert "anna" in keycloak.running


async def test_new_ip_address_is_served_before_attackers_backlog(
    keycloak: Keycloak,
) -> None:
    guessers = [f"guesser {number}" for number in range(20)]
    for guesser in guessers:
        await keycloak.send(guesser, 10)
    await keycloak.finish(30)
    await keycloak.send("anna")
    await keycloak.finish(len(guessers) + MAX_CONCURRENT_CHECKS)
    assert "anna" in keycloak.served


async def test_queue_timeout_raises_with_retry_after_and_leaks_no_slot(
    keycloak: Keycloak, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(password_check_queue, "WAIT_SECONDS", 0.05)
    await keycloak.send("guesser", MAX_CHECKS_PER_IP)
    with pytest.raises(TooManyRequestsError) as rejected:
        async with keycloak.queue.slot("guesser"):
            pass
    assert rejected.value.retry_after == password_check_queue.RETRY_SECONDS
    await keycloak.finish(MAX_CHECKS_PER_IP)
    await keycloak.send("guesser", MAX_CONCURRENT_CHECKS)
    assert len(keycloak.running) == MAX_CHECKS_PER_IP


async def test_cancelled_password_checks_release_their_slots(keycloak: Keycloak) -> None:
    await keycloak.send("guesser", 2 * MAX_CONCURRENT_CHECKS)
    await cancel_and_wait(*keycloak.tasks)
    keycloak.running.clear()
    await keycloak.send("guesser", MAX_CONCURRENT_CHECKS)
    assert len(keycloak.running) == MAX_CHECKS_PER_IP
