"""Connects to the data stores of an installation."""

from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from pymongo.asynchronous.database import AsyncDatabase

from eventonight_operator.backup.errors import RejectedError
from eventonight_operator.backup.images import Images
from eventonight_operator.backup.mongodb import ReplicaSet
from eventonight_operator.backup.postgres import Postgres
from eventonight_operator.backup.settings import BucketSettings, ReplicaSetSettings, load

MAX_REPLICA_SETS = 8
Database = AsyncDatabase[dict[str, Any]]


@dataclass(frozen=True)
class Stores:
    """The stores to back up or restore. A store that is not configured is ``None``."""

    replica_sets: list[ReplicaSet]
    users_database: str
    postgres: Postgres | None
    images: Images | None

    @property
    def databases(self) -> dict[str, Database]:
        """The services' MongoDB databases by name."""
        return {
            name: replica_set.client[name]
            for replica_set in self.replica_sets
            for name in replica_set.databases
        }

    @property
    def users(self) -> Database:
        """The database of the users service."""
        return self.databases[self.users_database]

    async def reject_mongos(self) -> None:
        """Raise `RejectedError` if one of the replica sets is actually a sharded cluster."""
        for replica_set in self.replica_sets:
            await replica_set.reject_mongos()

    def replica_set_of(self, database: str) -> ReplicaSet:
        """Return the replica set that hosts a database."""
        return next(
            replica_set for replica_set in self.replica_sets if database in replica_set.databases
        )


@asynccontextmanager
async def connect(environ: Mapping[str, str], scratch: Path) -> AsyncIterator[Stores]:
    """Create the clients that the environment variables describe.

    Raises:
        RejectedError: A variable is missing or invalid.
    """
    async with AsyncExitStack() as stack:
        replica_sets = []
        for number in range(MAX_REPLICA_SETS):
            prefix = f"MONGO_{number}_"
            if environ.get(f"{prefix}DATABASES"):
                replica_set = ReplicaSet(load(ReplicaSetSettings, environ, prefix), scratch)
                stack.push_async_callback(replica_set.client.close)
                replica_sets.append(replica_set)
        names = [name for replica_set in replica_sets for name in replica_set.databases]
        if len(names) != len(set(names)):
            raise RejectedError("MONGO_<n>_DATABASES: names must be unique across replica sets")
        users_database = environ.get("USERS_DATABASE") or "users"
        if users_database not in names:
            raise RejectedError(f"USERS_DATABASE: {users_database} is not in MONGO_<n>_DATABASES")
        libpq = {name: value for name, value in environ.items() if value and name.startswith("PG")}
        yield Stores(
            replica_sets=replica_sets,
            users_database=users_database,
            postgres=Postgres(libpq) if "PGHOST" in libpq else None,
            images=_images(environ) if environ.get("S3_ENDPOINT") else None,
        )


def _images(environ: Mapping[str, str]) -> Images:
    settings = load(BucketSettings, environ, "S3_")
    return Images(
        endpoint=settings.endpoint,
        bucket=settings.bucket,
        access_key=settings.access_key,
        secret_key=settings.secret_key,
        region=settings.region,
        ca_file=settings.ca_file,
    )
