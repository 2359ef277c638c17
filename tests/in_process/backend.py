"""Runs any set of services inside the test process.

Each service has its production wiring, HTTP server, background jobs and a database of its own on
the real mongod. Only Keycloak and RabbitMQ are replaced, because they take most of the time that
a full stack needs to start. There is no gateway and no Redis.
"""

import asyncio
import inspect
import itertools
import uuid
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from typing import Any, cast
from unittest.mock import patch
from urllib.parse import urlsplit

import httpx
from litestar.datastructures import State

from api_documents import check_response
from client import Client, Person, eventually
from in_process.broker import InMemoryBroker
from in_process.commands import CommandLog, Commands, uncounted
from in_process.identity import ISSUER, SignedAccounts, TokenIssuer
from servers import Servers
from services import catalogue
from services.contracts.messages import RestrictionUpdated
from services.contracts.roles import ADMIN
from services.kit.messaging import outbox
from services.kit.messaging.broker import Broker
from services.kit.runtime.settings import load
from services.kit.service import Service, _serve
from services.kit.storage.mongo import Mongo
from services.users.gateways.keycloak import Keycloak


class _BackendServers(Servers):
    """The ports and payment simulator of one backend, which shares the run's mongod and S3."""

    def __init__(
        self, shared: Servers, mongodb_url: str, names: Sequence[str], settings: Mapping[str, str]
    ) -> None:
        super().__init__(parent=shared.folder)
        self._shared = shared
        self._mongodb_url = mongodb_url
        self._names = names
        self._settings = settings
        self._database_prefix = f"t_{uuid.uuid4().hex[:12]}"

    def environment(self, service: str) -> dict[str, str]:
        paths = self.setup.paths
        s3_keys = self._shared.setup.paths.secret("object-store")
        payment_keys = paths.secret("payments")
        database = f"{self._database_prefix}_{service}"
        peers = [f"{name}={self.url(name)}" for name in self._names if name != service]
        return {
            **catalogue.EXAMPLE_ENVIRONMENT,
            **{f"{name.upper()}_URL": self.url(name) for name in catalogue.CONTEXTS},
            "PORT": str(paths.ports[service]),
            "HOST": paths.host,
            "TRUSTED_HOPS": "1",
            "DRAIN_SECONDS": "1",
            "REQUIRE_VERIFIED_EMAIL": "false",
            # The speed of the machine must not decide whether a read is admitted.
            "EXPENSIVE_READ_PERCENT": "1000",
            "PEERS": ",".join(peers),
            "KEYCLOAK_URL": self.url("keycloak"),
            "KEYCLOAK_REALM": "eventonight",
            "TOKEN_ISSUER": ISSUER,
            "MONGO_URL": f"{self._mongodb_url}/{database}?authSource=admin",
            "S3_ENDPOINT": self._shared.url("s3"),
            "S3_BUCKET": self.setup.resource.spec.object_store.bucket,
            "S3_ACCESS_KEY": s3_keys["accessKey"],
            "S3_SECRET_KEY": s3_keys["secretKey"],
            "PAYMENTS_PROVIDER": "simulated",
            "WEBHOOKS_ALLOW_LOOPBACK": "true",
            "PAYOUT_OBJECTION_HOURS": "0",
            "PAYOUT_REQUIRE_SECOND_FACTOR": "false",
            "PAYMENTS_URL": self.url("payments"),
            "PAYMENTS_SECRET_KEY": payment_keys["secretKey"],
            "PAYMENTS_WEBHOOK_SECRET": payment_keys["webhookSecret"],
            **self._settings,
        }


class Backend(Client):
    """A client of services that run in the test process.

    A response that does not match the OpenAPI document fails the test.

    Attributes:
        broker: carries the messages between the services.
        databases: a connection to each service's database, by service name.
    """

    def __init__(self, servers: Servers) -> None:
        super().__init__(servers)
        self.broker = InMemoryBroker()
        self.databases: dict[str, Mongo] = {}
        self._issuer = TokenIssuer()
        self._restriction_versions = itertools.count(1)
        self._commands = Commands()
        self._services: dict[str, Service] = {}
        self.http.event_hooks["response"].append(self._check_documented)

    async def _check_documented(self, response: httpx.Response) -> None:
        ports = self.servers.setup.paths.ports
        for name in self._services:
            if response.url.port == ports[name]:
                await check_response(name, response)

    def running_service(self, name: str) -> Service:
        """Return a running service."""
        return self._services[name]

    def dependency(self, service: str, name: str) -> Any:
        """Return an object that a service injects into its handlers, such as its use cases."""
        provider: Any = self._services[service].app.dependencies[name]
        return provider.dependency()

    def state(self, service: str) -> State:
        """Return the state of a service's application."""
        return self._services[service].app.state

    async def register(self, role: str = "member", username: str | None = None) -> Person:
        """Register a user, and wait until every service has handled `user.created`."""
        person = await super().register(role, username)
        messages = self.databases["users"][outbox.COLLECTION]

        async def is_delivered() -> bool:
            return await messages.find_one({"key": person.id, "pending": True}) is None

        await eventually(is_delivered, every=0.01)
        return person

    async def administrator(self, *, second_factor: bool = True, role: str = ADMIN) -> Person:
        """Register a user whose access token has the administrator role."""
        person = await self.register()
        self.dependency("users", "support").accounts._find(person.id).staff_roles.add(role)
        methods = ["pwd", "otp"] if second_factor else ["pwd"]
        token = self._issuer.sign(
            f"subject of {person.id}",
            [person.role, role],
            user_id=person.id,
            sid=person.id,
            amr=methods,
        )
        return replace(person, access=token)

    def with_second_factor(self, person: Person) -> Person:
        """Return a user with the access token of a sign-in that included a one-time code."""
        token = self._issuer.sign(
            f"subject of {person.id}", [person.role], user_id=person.id, amr=["pwd", "otp"]
        )
        return replace(person, access=token)

    def unregistered_member(self) -> Person:
        """Return a member who has only an access token. This is much faster than `register`."""
        user_id = str(uuid.uuid4())
        email = f"{user_id}@example.com"
        token = self._issuer.sign(user_id, ["member"], user_id=user_id, sid=user_id, email=email)
        return Person(user_id, "Ada", email, "member", access=token, refresh="")

    async def restrict(self, target_type: str, target_id: str, *measures: str) -> None:
        """Set a target's measures without a case, and wait until every service enforces them."""
        message = RestrictionUpdated(
            target_type=target_type, target_id=target_id, measures=list(measures)
        )
        version = next(self._restriction_versions)
        await self.drain()
        await self._services["users"].app.state.restrictions.apply(message, version)
        await self.publish(target_id, message, version=version)
        await self.enforce_restrictions()

    async def enforce_restrictions(self) -> None:
        """Deliver all messages and reload the restrictions, without waiting for the next poll."""
        await self.drain()
        for service in self._services.values():
            if restrictions := service.app.state.get("restrictions"):
                await restrictions.refresh()

    async def drain(self, seconds: float = 20.0) -> None:
        """Wait until every message in the services' outboxes has been handled."""

        async def is_drained() -> bool:
            # A handler can publish to an outbox that was already checked, so check twice.
            outboxes = [database[outbox.COLLECTION] for database in self.databases.values()] * 2
            return not any([await rows.find_one({"pending": True}) for rows in outboxes])

        await eventually(is_drained, seconds=seconds, every=0.02)

    @asynccontextmanager
    async def count_commands(self) -> AsyncIterator[Commands]:
        """Count the MongoDB commands of a block's requests and of the messages that they cause.

        The yielded list is filled when the block exits. Background jobs are not counted.
        """
        await self.drain()
        self._commands.clear()
        commands = Commands()
        yield commands
        await self.drain()
        commands.extend(self._commands)

    def _open_broker(self) -> Broker:
        return cast("Broker", self.broker)

    async def payment_page(self, method: str, url: str, **options: Any) -> httpx.Response:
        direct_url = f"{self.servers.url('payments')}/pay{urlsplit(url).path}"
        return await self.http.request(method, direct_url, **options)

    def wake_completion_job(self) -> None:
        """Make the events service notice an end date that a test wrote directly to MongoDB."""
        job = inspect.unwrap(self._services["events"].jobs["completion"])
        job.__self__.events.completion_poller.wake()

    def _build(self, name: str, disabled_jobs: Collection[str]) -> tuple[Service, Any]:
        """Return a service whose consumers are bound to the in-memory broker, and its settings."""
        module = catalogue.app_module(name)
        settings = load(module.Settings, self.servers.environment(name))
        command_log = CommandLog(name, self._commands)
        with (
            patch("services.kit.storage.mongo._listeners", return_value=[command_log]),
            patch("services.kit.context.Broker", return_value=self.broker),
            patch.object(Keycloak, "from_settings", return_value=SignedAccounts(self._issuer)),
        ):
            service = module.build(settings)
        jobs = {key: job for key, job in service.jobs.items() if key not in disabled_jobs}
        for queue in catalogue.queues():
            if queue.owner == name:
                consumer_jobs = [jobs.pop(f"consumer {part}") for part in queue.physical_names]
                self.broker.bind(queue, consumer_jobs[0].__self__)
        jobs = {key: uncounted(job) for key, job in jobs.items()}
        self._services[name] = replace(service, jobs=jobs)
        return self._services[name], settings

    async def _is_ready(self) -> bool:
        urls = [f"{self.servers.url(name)}/health/ready" for name in self._services]
        try:
            return all([(await self.http.get(url)).is_success for url in urls])
        except httpx.ConnectError:
            return False


@asynccontextmanager
async def running(
    shared: Servers,
    names: Sequence[str],
    *,
    disabled_jobs: Collection[str] = (),
    settings: Mapping[str, str] | None = None,
) -> AsyncIterator[Backend]:
    """Run services for the duration of a block.

    Args:
        shared: the servers of the test run.
        names: the services to run. `Backend.register` needs users, and posters need media.
        disabled_jobs: the names of background jobs that must not run.
        settings: environment variables that replace the defaults.

    Raises:
        AssertionError: on exit, if a consumer failed to handle a message.
    """
    mongodb_url, _ = await asyncio.gather(shared.mongodb(), shared.object_store())
    servers = _BackendServers(shared, mongodb_url, names, settings or {})
    async with AsyncExitStack() as cleanup:
        cleanup.push_async_callback(servers.stop)
        if "ticketing" in names:
            await servers.need("payments")
        backend = await cleanup.enter_async_context(Backend(servers))
        issuer_port = servers.setup.paths.ports["keycloak"]
        await cleanup.enter_async_context(backend._issuer.serving(issuer_port))
        stop = asyncio.Event()
        for name in names:
            backend.databases[name] = Mongo(servers.environment(name)["MONGO_URL"], service="test")
            cleanup.push_async_callback(backend.databases[name].close)
            service, loaded = backend._build(name, disabled_jobs)
            serving = asyncio.create_task(_serve(service, loaded, stop))
            cleanup.push_async_callback(asyncio.wait_for, serving, timeout=60)
            cleanup.callback(stop.set)
        await eventually(backend._is_ready, seconds=60)
        yield backend
        assert not backend.broker.rejected, backend.broker.rejected
