"""Fixtures for the tests of audiences."""

import pytest

from in_process.backend import Backend
from ticketing.audience.club import Club


@pytest.fixture
async def club(backend: Backend) -> Club:
    return await Club.open(backend)
