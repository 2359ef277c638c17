"""After any sequence of operations, the site sells and equals a fresh installation (ADR 113)."""

import os
from collections.abc import AsyncIterator
from pathlib import Path
from unittest.mock import patch

import pytest

from cluster import sequences, snapshot
from cluster.apiserver import ApiServer
from cluster.fake_registry import FakeRegistry
from cluster.local_site import VERSION, LocalSite
from cluster.mutations import MUTATIONS
from local import conda
from servers import Servers

pytestmark = [pytest.mark.apiserver, pytest.mark.long]

SEEDS = (3, 5, 7, 8)
LENGTH = 12


def every(effect: str, steps: str) -> str:
    names = [name for name, mutation in MUTATIONS.items() if mutation.effect == effect]
    return " ".join(steps.format(name) for name in names)


SYSTEMATIC = {
    "lasting": every("lasting", "change:{0}"),
    "lasting-reverted": every("lasting", "change:{0} revert:{0}"),
    "disruptive-reverted": every("disruptive", "change:{0} revert:{0}"),
    "unsatisfiable-reverted": every("unsatisfiable", "change:{0} revert:{0}"),
    "invalid": every("invalid", "change:{0}"),
    "acceptance": "update fail-update rotate:all backup restore update",
}
SEQUENCES = sequences.selected(SEEDS, LENGTH, SYSTEMATIC)


@pytest.fixture
async def registry(servers: Servers) -> AsyncIterator[FakeRegistry]:
    """An empty registry. The servers are running, and the backup tools are on the PATH."""
    await servers.need("mongod", "rabbitmq", "keycloak", "redis", "portal", "payments")
    await servers.provision("mongodb")
    await servers.object_store()
    with patch.dict(os.environ, PATH=conda.backup_path(print)):
        async with FakeRegistry() as registry:
            yield registry


@pytest.mark.parametrize("name", SEQUENCES)
async def test_site_after_sequence_sells_and_equals_fresh_installation(
    api: ApiServer, servers: Servers, registry: FakeRegistry, tmp_path: Path, name: str
) -> None:
    with sequences.replayable(name, SEQUENCES[name], "make sequences"):
        async with LocalSite(api, servers, registry, tmp_path / "played") as site:
            player = sequences.Player(site, VERSION)
            await player.play(SEQUENCES[name])
            actual = await site.state()
            await site.assert_sells()
        registry.layers.clear()
        async with LocalSite(api, servers, registry, tmp_path / "fresh", player.mutations) as fresh:
            await sequences.Player(fresh, VERSION).settle()
            snapshot.assert_equal(actual, await fresh.state())
