"""Builds the shared infrastructure of services that have a MongoDB database."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Annotated, TypeVar

import msgspec

from services.contracts import journey
from services.kit.caching.response_cache import InvalidationRule, ResponseCache
from services.kit.chunked_job import ChunkedJob, Work
from services.kit.context import EMPTY, Context
from services.kit.erasure import ERASURE, EVENT_ERASURE, Erasure, PersonalData
from services.kit.http.app import Api
from services.kit.http.personal_data import ExportSource
from services.kit.identity.api_keys import HttpKeySource, KeySource
from services.kit.identity.client_settings import ClientSettings
from services.kit.identity.memberships import HttpMemberships, Memberships
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.messaging import inbox, outbox
from services.kit.messaging.consumer import Consumer
from services.kit.messaging.inbox import Inbox
from services.kit.messaging.outbox import Outbox, Relay
from services.kit.messaging.partition_balancer import PartitionBalancer, ReplicaCounter
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.pictures import MediaClient
from services.kit.restore_hooks import NO_HOOKS, RestoreHooks
from services.kit.restored_database import RestoredDatabase
from services.kit.runtime import sandboxing
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.health import Check
from services.kit.runtime.settings import MongoUrl, Url
from services.kit.service import RELAY, Job, RealtimeServer, SandboxSupport, Service
from services.kit.storage import intents, restrictions, tombstones
from services.kit.storage.database_identity import DatabaseIdentity
from services.kit.storage.intents import Intents, RecoveryHandler, Sweeper
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.restrictions import MongoRestrictions
from services.kit.storage.tombstones import Tombstones

U = TypeVar("U")

SANDBOX_LEASE = "synthetic journey"
EXPENSIVE_READ_WAIT_SECONDS = 5.0
INDEXES: Indexes = {
    **outbox.INDEXES,
    **inbox.INDEXES,
    **intents.INDEXES,
    **restrictions.INDEXES,
    **tombstones.INDEXES,
}


class DatabaseSettings(ClientSettings, frozen=True, kw_only=True):
    """Settings of a service that has a MongoDB database."""

    mongo_url: MongoUrl
    expensive_read_percent: Annotated[int, msgspec.Meta(ge=1, le=1_000)] = 20

    @property
    def expensive_read_share(self) -> float:
        """The seconds per second that one replica may spend on expensive reads (ADR 116)."""
        return self.expensive_read_percent / 100

    def read_budget(self, name: str) -> Bulkhead:
        """Create a time budget for expensive reads. `name` is a plural noun."""
        share = self.expensive_read_share
        return Bulkhead(name, 2, share=share, wait_seconds=EXPENSIVE_READ_WAIT_SECONDS)


class DatabaseContext(Context):
    """Extends `Context` with a database, an outbox and a Keycloak service account.

    Args:
        name: Service name.
        settings: The service's settings.

    Attributes:
        expensive_reads: Limits the reads that are cheap to request and expensive to answer.
    """

    def __init__(self, name: str, settings: DatabaseSettings) -> None:
        super().__init__(name, settings)
        prefix = journey.COLLECTION_PREFIX if self.is_sandbox else ""
        self.database = Mongo(settings.mongo_url, service=name, prefix=prefix)
        self.login = settings.client()
        self.tokens = ServiceTokens(settings.realm_url, self.login, self.client)
        self.cache = ResponseCache(name, self.verifier)
        self.outbox = Outbox(self.database, changed=self.cache.changed)
        self.intents = Intents(self.database)
        self.restrictions = MongoRestrictions(self.database)
        self.restrictions.on_change(self.cache.clear)
        self.expensive_reads = settings.read_budget("expensive reads")
        self._intent_grace = settings.intent_grace
        self._recovery_handlers: dict[str, RecoveryHandler] = {}
        self._balancer_jobs: dict[str, Job] = {}

    def memberships(self, users_url: str) -> Memberships:
        """Create the client that looks up team memberships in the users service."""
        return HttpMemberships(users_url, self.tokens, self.client)

    def api_keys(self, users_url: str) -> KeySource:
        """Create the client that looks up API keys in the users service."""
        return HttpKeySource(users_url, self.tokens, self.client)

    def erasure(self, data: PersonalData) -> Erasure:
        """Create the job that erases deleted users' data, and register its recovery handler."""
        erasure = Erasure(
            service=self.name,
            data=data,
            tombstones=Tombstones(self.database),
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        self._recovery_handlers[ERASURE] = erasure.recover
        return erasure

    def event_erasure(self, erase: Work) -> ChunkedJob:
        """Create the chunked job that erases the data of deleted events."""
        return self.chunked_job(EVENT_ERASURE, erase)

    def chunked_job(self, kind: str, work: Work) -> ChunkedJob:
        """Create a job that spans several transactions, and register its recovery handler."""
        job = ChunkedJob(kind, work, self.intents, self.database.transaction)
        self._recovery_handlers[kind] = job.recover
        return job

    def consumers(self, subscriptions: Subscriptions[U], use_cases: U) -> list[Consumer]:
        """Create the service's queue consumers, which deduplicate messages through the inbox."""
        balancer = None
        if partitioned := [queue for queue in subscriptions.queues if queue.partitions > 1]:
            (queue,) = partitioned  # A service has at most one partitioned queue.
            replicas = ReplicaCounter(self.database, queue.name)
            balancer = PartitionBalancer(queue.partitions, replicas.count)
            self._balancer_jobs["partitions"] = balancer.run
        return subscriptions.consumers(
            use_cases,
            self.broker,
            inbox=Inbox(self.database),
            transaction=self.database.transaction,
            balancer=balancer,
            is_sandbox=self.is_sandbox,
        )

    def service(  # noqa: PLR0913 - each component is a named argument
        self,
        api: Api,
        consumers: Sequence[Consumer],
        *,
        export: ExportSource,
        dependencies: Mapping[str, object],
        checks: Mapping[str, Check] = EMPTY,
        prepare: Sequence[Job] = (),
        jobs: Mapping[str, Job] = EMPTY,
        close: Sequence[Job] = (),
        sockets: RealtimeServer | None = None,
        indexes: Indexes = EMPTY,
        recovery_handlers: Mapping[str, RecoveryHandler] = EMPTY,
        cached: Mapping[str, InvalidationRule] = EMPTY,
        restore_hooks: RestoreHooks = NO_HOOKS,
        memberships: Memberships | None = None,
        api_keys: KeySource | None = None,
    ) -> Service:
        """Assemble the runnable service, including the outbox relay and the intent sweeper.

        Takes these arguments in addition to those of `Context.service`:

        - `sockets`: the Socket.IO server, if any.
        - `indexes`: the indexes of the service's own collections.
        - `recovery_handlers`: by intent kind, functions that complete or undo interrupted work.
        - `cached`: the collections that invalidate the response cache, each with its rule.
        - `restore_hooks`: the service's steps in the recovery after a restore.
        - `memberships`, `api_keys`: their sources, if any route is open to teams.
        """
        if sockets is not None:
            checks = {**checks, "redis": sockets.check}
            jobs = {**jobs, **sockets.jobs}
            close = [*close, sockets.close]
        identity = DatabaseIdentity(self.database)
        sandbox = sandboxing.current.get()
        indexes = {} if sandbox and sandbox.has_indexes else {**INDEXES, **indexes}
        handlers = {**self._recovery_handlers, **recovery_handlers}
        self.state.update(
            response_cache=self.cache,
            memberships=memberships,
            api_keys=api_keys,
            outbox=self.outbox,
            transaction=self.database.transaction,
            restrictions=self.restrictions,
            expensive_reads=self.expensive_reads,
        )
        if self.is_sandbox:
            self.sandbox = self._sandbox_support(cached)
        service = super().service(
            api,
            consumers,
            export=export,
            dependencies=dependencies,
            checks={"mongodb": self.database.ping, **checks},
            prepare=[
                self.restrictions.refresh,
                identity.prepare,
                lambda: self.database.ensure_indexes(indexes),
                *prepare,
            ],
            jobs={"identity": identity.watch, **self._jobs(handlers, cached), **jobs},
            close=[*close, self.database.close],
        )
        fenced_kinds = [*self._recovery_handlers, *restore_hooks.intents]
        restored = RestoredDatabase(self.database, {kind: handlers[kind] for kind in fenced_kinds})
        return replace(service, sockets=sockets, database=restored, restore_hooks=restore_hooks)

    def _sandbox_support(self, cached: Mapping[str, InvalidationRule]) -> SandboxSupport:
        lease = Lease(self.database, SANDBOX_LEASE)
        return replace(
            self.sandbox,
            jobs=[RELAY, *(f"changes of {name}" for name in cached), *self.sandbox.jobs],
            claim=lease.claim,
            release=lease.release,
            clear=lambda: self.database.clear_prefixed(except_id=SANDBOX_LEASE),
        )

    def _jobs(
        self,
        handlers: Mapping[str, RecoveryHandler],
        cached: Mapping[str, InvalidationRule],
    ) -> dict[str, Job]:
        """Return the background jobs that every service with a database runs."""
        committed = self.outbox.committed
        relay = Relay(self.database, self.broker.publish, service=self.name, committed=committed)
        streams = {
            f"changes of {name}": self.cache.follow(self.database[name], rule).run
            for name, rule in cached.items()
        }
        return {
            **self._balancer_jobs,
            **streams,
            RELAY: relay.run,
            "restrictions": self.restrictions.refresh_periodically,
            "disk": self.database.watch_disk,
            "sweeper": Sweeper(self.database, handlers, grace=self._intent_grace).run,
        }


class PictureSettings(DatabaseSettings, frozen=True, kw_only=True):
    """Settings of a service that stores pictures in the media service."""

    media_url: Url


class PictureContext(DatabaseContext):
    """Extends `DatabaseContext` with a client for the media service.

    Args:
        name: Service name.
        settings: The service's settings.
        owners: The pictures' owner type, such as ``messages``. Defaults to the service name.
    """

    def __init__(self, name: str, settings: PictureSettings, owners: str = "") -> None:
        super().__init__(name, settings)
        self.pictures = MediaClient(
            owners or name,
            settings.media_url,
            settings.public_url("media"),
            self.tokens,
            self.client,
        )
