"""What a context with a database is wired from besides: outbox, inbox, intents, cache, pictures."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TypedDict, TypeVar

from services.kit.caching.response_cache import ResponseCache
from services.kit.context import NOTHING, Context
from services.kit.erasure import ERASURE, EVENT_ERASURE, Erasure, PersonalData
from services.kit.http.app import Api
from services.kit.http.personal_data import Source
from services.kit.identity.client_settings import ClientSettings
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.messaging import inbox, outbox
from services.kit.messaging.consumer import Consumer
from services.kit.messaging.inbox import Inbox
from services.kit.messaging.outbox import Outbox, Relay
from services.kit.messaging.partition_shares import PartitionShares, Replicas
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.multi_pass import MultiPass, Work
from services.kit.pictures import MediaClient
from services.kit.runtime.health import Check
from services.kit.runtime.settings import MongoUrl, Url
from services.kit.service import Job, Service, SocketSide
from services.kit.storage import intents, tombstones
from services.kit.storage.database_identity import DatabaseIdentity
from services.kit.storage.intents import Intents, RecoveryHandler, Sweeper
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.ports import Transaction
from services.kit.storage.tombstones import Tombstones

U = TypeVar("U")

INDEXES: Indexes = {
    **outbox.INDEXES,
    **inbox.INDEXES,
    **intents.INDEXES,
    **tombstones.INDEXES,
}


class DatabaseSettings(ClientSettings, frozen=True, kw_only=True):
    """What a context with a database needs besides."""

    mongo_url: MongoUrl


class Ports(TypedDict):
    """What use cases write with, by the names of their parameters."""

    outbox: Outbox
    intents: Intents
    transaction: Transaction


class DatabaseContext(Context):
    """A context with a database, an outbox, and a client of its own at Keycloak.

    Args:
        name: the context's.
        settings: its own.
    """

    def __init__(self, name: str, settings: DatabaseSettings) -> None:
        super().__init__(name, settings)
        self.database = Mongo(settings.mongo_url, service=name)
        self.login = settings.client()
        self.tokens = ServiceTokens(settings.realm_url, self.login, self.client)
        self.cache = ResponseCache(name, self.verifier)
        self.outbox = Outbox(self.database, changed=self.cache.changed)
        self.intents = Intents(self.database)
        self._intent_grace = settings.intent_grace
        self._recovery_handlers: dict[str, RecoveryHandler] = {}
        self._shares: dict[str, Job] = {}

    @property
    def ports(self) -> Ports:
        """What a use case writes with."""
        return {
            "outbox": self.outbox,
            "intents": self.intents,
            "transaction": self.database.transaction,
        }

    def erasure(self, data: PersonalData) -> Erasure:
        """Return what erases deleted users; the service finishes what it began."""
        erasure = Erasure(self.name, data, tombstones=Tombstones(self.database), **self.ports)
        self._recovery_handlers[ERASURE] = erasure.recover
        return erasure

    def event_erasure(self, erase: Work) -> MultiPass:
        """Return what erases deleted events, as `erasure` does users."""
        return self.multi_pass(EVENT_ERASURE, erase)

    def multi_pass(self, kind: str, work: Work) -> MultiPass:
        """Return what does work that is too much for one transaction; the service finishes it."""
        passes = MultiPass(kind, work, self.intents, self.database.transaction)
        self._recovery_handlers[kind] = passes.recover
        return passes

    def consumers(
        self,
        subscriptions: Subscriptions[U],
        use_cases: U,
        group_commit: Transaction | None = None,
    ) -> list[Consumer]:
        """Return what reads the context's queue; a message has its effect once."""
        shares = None
        if partitioned := [queue for queue in subscriptions.queues if queue.partitions > 1]:
            (queue,) = partitioned  # A service has at most one partitioned queue.
            readers = Replicas(self.database, queue.name)
            shares = PartitionShares(queue.partitions, readers.count)
            self._shares["partitions"] = shares.run
        return subscriptions.consumers(
            use_cases,
            self.broker,
            inbox=Inbox(self.database),
            transaction=self.database.transaction,
            group_commit=group_commit,
            shares=shares,
        )

    def service(  # noqa: PLR0913 - wiring names its parts one by one
        self,
        api: Api,
        consumers: Sequence[Consumer],
        *,
        export: Source,
        dependencies: Mapping[str, object],
        checks: Mapping[str, Check] = NOTHING,
        prepare: Sequence[Job] = (),
        jobs: Mapping[str, Job] = NOTHING,
        close: Sequence[Job] = (),
        sockets: SocketSide | None = None,
        indexes: Indexes = NOTHING,
        recovery_handlers: Mapping[str, RecoveryHandler] = NOTHING,
        cached: Mapping[str, str] = NOTHING,
    ) -> Service:
        """Return the service, with a relay for its outbox and a sweeper for its intents.

        `indexes` are those of its own collections; `recovery_handlers`, one per kind of intent,
        finish or undo what a crashed process began; `sockets` is its Socket.IO side; `cached` are
        the collections that cacheable responses are made from, each with the field that names what
        a document belongs to. The rest is as in `Context.service`.
        """
        if sockets is not None:
            checks = {**checks, "redis": sockets.check}
            jobs = {**jobs, **sockets.jobs}
            close = [*close, sockets.close]
        identity = DatabaseIdentity(self.database)
        indexes = {**INDEXES, **indexes}
        handlers = {**self._recovery_handlers, **recovery_handlers}
        service = super().service(
            api,
            consumers,
            export=export,
            dependencies=dependencies,
            checks={"mongodb": self.database.ping, **checks},
            prepare=[identity.prepare, lambda: self.database.ensure_indexes(indexes), *prepare],
            jobs={"identity": identity.watch, **self._jobs(indexes, handlers, cached), **jobs},
            close=[*close, self.database.close],
        )
        service.app.state.response_cache = self.cache
        return replace(service, sockets=sockets)

    def _jobs(
        self,
        indexes: Indexes,
        handlers: Mapping[str, RecoveryHandler],
        cached: Mapping[str, str],
    ) -> dict[str, Job]:
        """Return what every database has to have done."""
        committed = self.outbox.committed
        relay = Relay(self.database, self.broker.publish, service=self.name, committed=committed)
        streams = {
            f"changes of {name}": self.cache.follow(self.database[name], parent).run
            for name, parent in cached.items()
        }
        return {
            **self._shares,
            **streams,
            "relay": relay.run,
            "indexes": lambda: self.database.keep_indexes(indexes),
            "disk": self.database.watch_disk,
            "sweeper": Sweeper(self.database, handlers, grace=self._intent_grace).run,
        }


class PictureSettings(DatabaseSettings, frozen=True, kw_only=True):
    """What a context needs besides whose aggregates have pictures."""

    media_url: Url


class PictureContext(DatabaseContext):
    """A context whose aggregates have pictures at media.

    Args:
        name: the context's.
        settings: its own.
        owners: the kind of aggregate, as media calls it; by default as the context.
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
