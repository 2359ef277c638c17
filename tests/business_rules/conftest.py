"""Business rules that span several services, tested through their HTTP APIs."""

import pytest

from business_rules.club import Club
from in_process.backend import Backend


@pytest.fixture
async def club(backend: Backend) -> Club:
    return Club(backend, await backend.register("organization"), await backend.register())
