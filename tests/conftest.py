"""Shared fixtures that start real servers and services on first use."""

import gc
import os
import shutil
import signal
import uuid
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, nullcontext, suppress
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import structlog
from hypothesis import HealthCheck, settings
from pymongo.errors import PyMongoError

from asgi_server import AsgiServer
from client import Client, Person, eventually
from in_process.backend import Backend, running
from moderation.administrators import administrator
from own_branding import BRANDING
from scene import Scene
from servers import Servers
from services import catalogue
from services.contracts.branding import Branding, activate_branding
from services.events.storage import events as event_storage
from services.kit.storage.mongo import Mongo

pytest.register_assert_rewrite(
    *("ticketing.money_audit", "ticketing.stock_audit", "ticketing.simulation_rules"),
    *(
        "ticketing.money_simulation",
        "ticketing.selling_simulation",
        "ticketing.lifecycle_simulation",
    ),
)

# A shell starts background jobs with SIGINT ignored, and child processes inherit that setting.
# Restore the handler so that tests can interrupt their subprocesses.
signal.signal(signal.SIGINT, signal.default_int_handler)

# Keycloak runs for only minutes in tests, too briefly for the JVM's C2 compiler to pay off.
os.environ["JAVA_OPTS_APPEND"] = "-XX:TieredStopAtLevel=1"

# Hypothesis timing checks are disabled because they would only measure the machine's load.
# Without the example database, the seed alone decides which examples run.
settings.register_profile(
    "eventonight",
    suppress_health_check=[HealthCheck.too_slow],
    deadline=None,
    database=None,
    derandomize=False,
)
settings.load_profile("eventonight")

# structlog's default traceback lists all local variables, which blocks a test for about a second.
structlog.dev.ConsoleRenderer.get_active().exception_formatter = structlog.dev.plain_traceback

MEMORY_FILESYSTEM = Path("/dev/shm")  # noqa: S108 - only the parent of a private folder
MIN_FREE_MEMORY_BYTES = 6 * 2**30
SEARCH_TIMEOUT_SECONDS = 30.0


def pytest_collection_finish() -> None:
    """Exclude collected tests from garbage collection, which would pause a test for 0.4 s."""
    gc.freeze()


@pytest.fixture
def own_branding() -> Iterator[None]:
    """Activate a branding in this process in which every setting differs from the default."""
    activate_branding(BRANDING)
    yield
    activate_branding(Branding())


@pytest.fixture(scope="session", autouse=True)
def long_search_timeouts() -> Iterator[None]:
    """Keep a busy machine from failing a search, or dropping its counts, in this process."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(event_storage, "SEARCH_SECONDS", SEARCH_TIMEOUT_SECONDS)
        patch.setattr(event_storage, "COUNT_SECONDS", SEARCH_TIMEOUT_SECONDS)
        yield


def _memory_folder() -> Path | None:
    """Return a folder in memory if it has enough space. Databases then never wait for fsync."""
    if not MEMORY_FILESYSTEM.is_dir():
        return None
    has_space = shutil.disk_usage(MEMORY_FILESYSTEM).free >= MIN_FREE_MEMORY_BYTES
    return MEMORY_FILESYSTEM if has_space else None


@pytest.fixture(scope="session")
async def servers() -> AsyncIterator[Servers]:
    is_sharded = bool(os.environ.get("TEST_SHARDED"))
    shared = Servers(parent=_memory_folder(), sharded=is_sharded, unlimited_reads=True)
    yield shared
    await shared.stop()


@pytest.fixture(scope="module")
async def sharded() -> AsyncIterator[Servers]:
    """Separate servers, of which only a sharded MongoDB cluster is running."""
    own = Servers(parent=_memory_folder(), sharded=True)
    try:
        await own.mongodb()
        yield own
    finally:
        await own.stop()


@pytest.fixture(scope="module")
async def cleaner(servers: Servers) -> AsyncIterator[Mongo]:
    """The client that empties and drops a module's databases. Sharing it saves a login per test."""
    client = Mongo(f"{await servers.mongodb()}/admin", service="cleaner")
    yield client
    await client.close()


@asynccontextmanager
async def _new_database(servers: Servers, cleaner: Mongo) -> AsyncIterator[str]:
    name = f"t_{uuid.uuid4().hex[:12]}"
    yield f"{await servers.mongodb()}/{name}?authSource=admin"

    async def dropped() -> bool:
        # A killed process's transaction holds its locks until MongoDB aborts it.
        with suppress(PyMongoError):
            await cleaner.database.client.drop_database(name)
            return True
        return False

    await eventually(dropped, seconds=60)


@pytest.fixture(scope="module")
async def module_mongo_url(
    request: pytest.FixtureRequest, servers: Servers, cleaner: Mongo
) -> AsyncIterator[str]:
    """The database URL of a module marked `shared_database`, or "" for any other module."""
    is_shared = request.node.get_closest_marker("shared_database")
    async with _new_database(servers, cleaner) if is_shared else nullcontext("") as url:
        yield url


@pytest.fixture
async def mongo_url(servers: Servers, cleaner: Mongo, module_mongo_url: str) -> AsyncIterator[str]:
    """The URL of an empty database: a new one, or the module's shared one with its indexes."""
    if not module_mongo_url:
        async with _new_database(servers, cleaner) as url:
            yield url
        return
    shared = cleaner.database.client[urlsplit(module_mongo_url).path.removeprefix("/")]
    for name in await shared.list_collection_names():
        await shared[name].delete_many({})
    yield module_mongo_url


@pytest.fixture
async def database(mongo_url: str) -> AsyncIterator[Mongo]:
    connection = Mongo(mongo_url, service="test")
    yield connection
    await connection.close()


@pytest.fixture
async def vhost(servers: Servers) -> AsyncIterator[str]:
    """The AMQP URL of a new RabbitMQ virtual host that contains the `eventonight` exchange."""
    name = f"t_{uuid.uuid4().hex[:12]}"
    async with await servers.rabbitmq() as admin:
        (await admin.put(f"vhosts/{name}")).raise_for_status()
        body = {"type": "topic", "durable": True}
        (await admin.put(f"exchanges/{name}/eventonight", json=body)).raise_for_status()
    credentials = servers.setup.paths.secret("rabbitmq-admin")
    port = servers.setup.paths.ports["rabbitmq"]
    yield f"amqp://{credentials['username']}:{credentials['password']}@127.0.0.1:{port}/{name}"
    async with await servers.rabbitmq() as admin:
        # RabbitMQ deletes the queues one by one before it responds, hence the long timeout.
        (await admin.delete(f"vhosts/{name}", timeout=60)).raise_for_status()


@pytest.fixture(scope="module")
async def asgi_server() -> AsyncIterator[AsgiServer]:
    """An HTTP server for the application that a test assigns to its `app` attribute."""
    async with AsgiServer().running() as server:
        yield server


@pytest.fixture(scope="session")
async def backend(servers: Servers) -> AsyncIterator[Backend]:
    """All seven services, running in this process with test tokens."""
    async with running(servers, catalogue.CONTEXTS) as client:
        yield client


@pytest.fixture(scope="session")
async def events_api(servers: Servers) -> AsyncIterator[Backend]:
    """The events service, for tests that write directly to its database.

    It does not complete past events, and without its change stream it caches no response.
    """
    disabled_jobs = ("completion", "changes of events")
    async with running(
        servers, ("users", "events", "media", "ticketing"), disabled_jobs=disabled_jobs
    ) as client:
        yield client


@pytest.fixture(scope="session")
async def with_realm(servers: Servers) -> Servers:
    """The shared servers, with Keycloak running and its realm provisioned."""
    await servers.need("keycloak")
    await servers.provision("keycloak")
    return servers


@pytest.fixture(scope="session")
async def product(servers: Servers) -> AsyncIterator[Client]:
    """A client of the full stack: infrastructure, services and gateway."""
    await servers.everything()
    async with Client(servers) as client:
        yield client


@pytest.fixture(scope="session")
async def scene(product: Client) -> Scene:
    """The users and events that tests need to call every route as each kind of caller."""
    return await Scene.of(product)


@pytest.fixture(scope="module")
async def site_admin(product: Client) -> Person:
    """An administrator of the full stack, signed in with a one-time code."""
    return await administrator(product)
