"""Fixtures for the tests of guest buyers."""

import pytest

from client import Person
from in_process.backend import Backend
from ticketing.guest_checkout.shop import Shop


@pytest.fixture(scope="module")
async def club(backend: Backend) -> Person:
    return await backend.register("organization")


@pytest.fixture
async def shop(backend: Backend, club: Person) -> Shop:
    event_id = await backend.create_event(club)
    await backend.drain()
    paid = await backend.sell(club, event_id)
    return Shop(
        backend, club, event_id, paid, await backend.sell(club, event_id, type="F", price=0)
    )
