from collections.abc import AsyncIterator, Iterator

import pytest

from cluster.apiserver import ApiServer
from cluster.installation import Installation
from servers import Servers


@pytest.fixture(scope="session")
def api() -> Iterator[ApiServer]:
    """A real API server with the EvenToNight CRD installed."""
    server = ApiServer()
    server.install_crd()
    yield server
    server.stop()


@pytest.fixture
async def installation(api: ApiServer, servers: Servers) -> AsyncIterator[Installation]:
    """A new namespace. The test creates the resource and starts the operator."""
    await servers.need("mongod", "rabbitmq", "keycloak")
    await servers.provision("mongodb")
    async with Installation(api, servers) as installation:
        yield installation
