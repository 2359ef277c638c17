"""Real servers for every test that asks for them."""

import gc
import os
import signal
import uuid
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, nullcontext, suppress

import pytest
from hypothesis import HealthCheck, settings
from pymongo.errors import PyMongoError

from alone import Alone, started
from client import Client, eventually
from scene import Scene
from servers import Servers
from services.kit.storage.mongo import Mongo
from time_budgets import TimeBudgets
from turns import pytest_runtest_setup

__all__ = ["pytest_runtest_setup"]

# A shell starts what it runs in the background with interrupts ignored, and so would every process
# that a test starts and interrupts.
signal.signal(signal.SIGINT, signal.default_int_handler)

# Keycloak lives for minutes here: Java's second compiler would cost more than it saves.
os.environ["JAVA_OPTS_APPEND"] = "-XX:TieredStopAtLevel=1"

# How fast a loaded machine makes up examples says nothing about the product.
settings.register_profile("house", suppress_health_check=[HealthCheck.too_slow], deadline=None)
settings.load_profile("house")


def pytest_addoption(parser: pytest.Parser) -> None:
    words = "run only the tests of the running product, Keycloak and the broker, or only the others"
    parser.addoption("--half", choices=("product", "others"), help=words)
    parser.addoption("--budgets", action="store_true", help="fail where a context takes too long")


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("--budgets"):
        config.pluginmanager.register(TimeBudgets())


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    """Begin with the tests that need no servers: the product of the other half starts meanwhile."""
    wanted = config.getoption("--half")
    if wanted:
        halves: dict[str, list[pytest.Function]] = {"product": [], "others": []}
        for item in items:
            # Those with `pods` could be in either; here the halves take about equally long.
            product = {"product", "with_realm", "vhost", "pods"} & set(item.fixturenames)
            halves["product" if product else "others"].append(item)
        items[:] = halves.pop(wanted)
        config.hook.pytest_deselected(items=[item for half in halves.values() for item in half])
    items.sort(key=lambda item: "servers" in item.fixturenames)


def pytest_collection_finish() -> None:
    """Keep the garbage collector off all modules and tests: looking at them stops a test 0.4 s."""
    gc.freeze()


@pytest.fixture(scope="session")
async def servers() -> AsyncIterator[Servers]:
    running = Servers()
    yield running
    await running.stop()


@asynccontextmanager
async def _new_database(servers: Servers) -> AsyncIterator[str]:
    base = await servers.mongodb()
    name = f"t_{uuid.uuid4().hex[:12]}"
    url = f"{base}/{name}?authSource=admin&replicaSet=rs0"
    yield url
    cleaner = Mongo(url, service="cleaner")

    async def dropped() -> bool:
        # A killed process' transaction holds its documents until the server ends it.
        with suppress(PyMongoError):
            await cleaner.database.client.drop_database(name)
            return True
        return False

    await eventually(dropped, seconds=60)
    await cleaner.close()


@pytest.fixture(scope="module")
async def module_mongo_url(request: pytest.FixtureRequest, servers: Servers) -> AsyncIterator[str]:
    """The one database of a module that is marked `shared_database`, else nothing."""
    is_shared = request.node.get_closest_marker("shared_database")
    async with _new_database(servers) if is_shared else nullcontext("") as url:
        yield url


@pytest.fixture
async def mongo_url(servers: Servers, module_mongo_url: str) -> AsyncIterator[str]:
    """An empty database: the test's own, or its module's, which has its indexes already."""
    if not module_mongo_url:
        async with _new_database(servers) as url:
            yield url
        return
    cleaner = Mongo(module_mongo_url, service="cleaner")
    for name in await cleaner.database.list_collection_names():
        await cleaner[name].delete_many({})
    await cleaner.close()
    yield module_mongo_url


@pytest.fixture
async def database(mongo_url: str) -> AsyncIterator[Mongo]:
    opened = Mongo(mongo_url, service="test")
    yield opened
    await opened.close()


@pytest.fixture
async def vhost(servers: Servers) -> AsyncIterator[str]:
    """The AMQP address of a broker's virtual host of the test's own, with the exchange."""
    name = f"t_{uuid.uuid4().hex[:12]}"
    async with await servers.rabbitmq() as admin:
        (await admin.put(f"vhosts/{name}")).raise_for_status()
        body = {"type": "topic", "durable": True}
        (await admin.put(f"exchanges/{name}/eventonight", json=body)).raise_for_status()
    keys = servers.setup.site.secret("rabbitmq-admin")
    port = servers.setup.site.ports["rabbitmq"]
    yield f"amqp://{keys['username']}:{keys['password']}@127.0.0.1:{port}/{name}"
    async with await servers.rabbitmq() as admin:
        # The broker ends each queue in turn before it answers.
        (await admin.delete(f"vhosts/{name}", timeout=60)).raise_for_status()


@pytest.fixture(scope="session")
async def alone(servers: Servers) -> AsyncIterator[Alone]:
    """The events service without the rest of the product, and a client of it."""
    name = f"t_{uuid.uuid4().hex[:12]}"
    service, database = await started(
        f"{await servers.mongodb()}/{name}?authSource=admin&replicaSet=rs0"
    )
    async with Alone(servers, service, database) as client:
        yield client
    await database.database.client.drop_database(name)
    for close in [*service.close, database.close]:
        await close()


@pytest.fixture(scope="session")
async def with_realm(servers: Servers) -> Servers:
    """The servers, once Keycloak has what the resource says."""
    await servers.need("keycloak")
    await servers.provision("keycloak")
    return servers


@pytest.fixture(scope="session")
async def product(servers: Servers) -> AsyncIterator[Client]:
    """The whole product, running, and a client of it."""
    await servers.everything()
    async with Client(servers) as client:
        yield client


@pytest.fixture(scope="session")
async def scene(product: Client) -> Scene:
    """Six kinds of callers, and what they call about."""
    return await Scene.of(product)
