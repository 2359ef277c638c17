"""Restores the stores of an empty installation. ``services recover`` runs afterwards."""

import asyncio
import time
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

import msgspec

from eventonight_operator.backup import erasures, oplog, revocations, timelines
from eventonight_operator.backup.archivers import SLICES
from eventonight_operator.backup.catalogue import Plan, Snapshot, as_datetime, release_numbers
from eventonight_operator.backup.errors import BackupError, NewerReleaseError, RejectedError
from eventonight_operator.backup.oplog import RECOVERY
from eventonight_operator.backup.repository import Repository
from eventonight_operator.backup.settings import RestoreSettings
from eventonight_operator.backup.stores import Database, Stores
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.settings import product_version
from eventonight_operator.spec.update import UpdateRecord
from eventonight_operator.systems.mongodb.accounts import MARKER_COLLECTION

log = logs.get(__name__)

PARALLEL_DATABASES = 3
POLL_SECONDS = 10
NOT_EMPTY = "installation: {} is not empty. Restore into a new installation."


class Result(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The output of a successful restore."""

    restore_id: str
    restored_to: datetime
    backup: str
    erasures: int
    images: int
    seconds: float
    warning: str
    updates: UpdateRecord


async def plan_restore(repository: Repository, target: datetime | None, version: str = "") -> Plan:
    """Validate a target, rounded down to a whole second, and select its snapshots.

    Raises:
        NewerReleaseError: The data needs a release that is newer than this code and `version`.
        RejectedError: The target is not restorable.
    """
    catalogue = await repository.catalogue()
    plan = catalogue.plan(int(target.timestamp()) if target else None)
    running = max(version, product_version(), key=release_numbers)
    if plan.release > release_numbers(running):
        raise NewerReleaseError(".".join(map(str, plan.release)), running)
    return plan


@dataclass(frozen=True)
class Restore:
    """One attempt to restore a plan. A later attempt replaces the data of a failed one."""

    repository: Repository
    stores: Stores
    settings: RestoreSettings
    plan: Plan
    scratch: Path

    async def run(self) -> Result:
        """Restore all stores, and leave a recovery marker in each database.

        Raises:
            RejectedError: The installation has data, its stores do not match the backup, or the
                original installation is still running.
        """
        started = time.monotonic()
        plan = self.plan
        await self.stores.reject_mongos()
        self._check_stores()
        await self._check_empty()
        await self._check_original_stopped()
        await self._download()
        await self._check_empty()  # The download may have taken hours.
        timeline = timelines.successor(plan.newest_oplog.timeline)
        await self._write_markers("restoring", timeline)
        try:
            await self._restore_postgres()
        except RejectedError as error:
            # The operator takes a rejection to mean that nothing was written.
            raise BackupError(str(error)) from error
        await self._restore_mongodb()
        erasure_log = erasures.read(self._directory(plan.newest_oplog))
        await erasures.restore(erasure_log, self.stores.users)
        revocation_log = revocations.read(self._directory(plan.newest_oplog))
        await revocations.restore(revocation_log, self.stores.databases)
        image_count = await self._restore_images()
        await self._write_markers("restored", timeline)
        return Result(
            restore_id=self.settings.restore_id,
            restored_to=as_datetime(plan.target),
            backup=plan.base.name,
            erasures=len(erasure_log),
            images=image_count,
            seconds=round(time.monotonic() - started, 1),
            warning=plan.warning,
            updates=plan.updates,
        )

    def _check_stores(self) -> None:
        missing = sorted(self.plan.base.positions.keys() - self.stores.databases.keys())
        if missing:
            raise RejectedError(f"mongodb: the backup needs the databases {', '.join(missing)}")
        if self.stores.images is not None and self.plan.images is None:
            raise RejectedError("objectStore: the backup contains no images")
        if self.stores.postgres is None:
            return
        if self.plan.postgres is None:
            raise RejectedError("identity.keycloak.database: the backup has no PostgreSQL dump")
        if not (self.settings.keycloak_admin_username and self.settings.keycloak_admin_password):
            raise RejectedError("KEYCLOAK_ADMIN_USERNAME, KEYCLOAK_ADMIN_PASSWORD: are required")

    async def _check_original_stopped(self) -> None:
        """Reject a restore that would refund the orders of an installation that still archives."""
        newest = self.plan.newest_oplog
        is_copy = self.settings.restore_drill or self.settings.restore_orphaned_payments == "List"
        remaining = 0 if is_copy else timelines.remaining_silence(newest, time.time())
        while remaining > 0:
            log.info("checking that the archive has stopped", remaining_seconds=round(remaining))
            await asyncio.sleep(min(remaining, POLL_SECONDS))
            remaining -= POLL_SECONDS
            if (await self.repository.catalogue()).newest("oplog") != newest:
                raise RejectedError(
                    "repository: the original installation is still writing backups. Stop it. "
                    "For a copy, set orphanedPayments to List and back up to another repository."
                )

    async def _check_empty(self) -> None:
        """Reject stores with data, unless a drill or an unfinished restore wrote the data."""
        markers = []
        for name, database in self.stores.databases.items():
            marker = await database[RECOVERY].find_one(timelines.MARKER)
            if marker is not None:
                markers.append(marker)
                continue
            for collection in await _data_collections(database):
                if await database[collection].find_one({}, ["_id"]):
                    raise RejectedError(NOT_EMPTY.format(f"the MongoDB database {name}"))
        if markers and all(
            not marker["drill"] and marker["state"] == "recovered" for marker in markers
        ):
            raise RejectedError(NOT_EMPTY.format("MongoDB"))
        # The spec may point to other stores than it did during the previous restore.
        written = {location for marker in markers for location in marker.get("locations", ())}
        for name, store in (
            ("Keycloak's database", self.stores.postgres),
            ("the image bucket", self.stores.images),
        ):
            if store is not None and store.location not in written and not await store.is_empty():
                raise RejectedError(NOT_EMPTY.format(name))

    def _directory(self, snapshot: Snapshot) -> Path:
        return self.scratch / snapshot.id

    async def _download(self) -> None:
        plan = self.plan
        # A running agent deletes superseded snapshots, so download the cumulative ones first.
        snapshots: list[Snapshot | None] = [plan.newest_oplog, *plan.segments]
        if self.stores.images is not None:
            snapshots.append(plan.images)
        if self.stores.postgres is not None:
            snapshots += [plan.postgres, *plan.credential_dumps]
        for snapshot in (*snapshots, plan.base):
            if snapshot is not None and not self._directory(snapshot).exists():
                log.info("downloading snapshot", kind=snapshot.kind, id=snapshot.id)
                await self.repository.download(snapshot, self._directory(snapshot))

    async def _write_markers(self, state: str, timeline: str) -> None:
        marker = {
            "restoreId": self.settings.restore_id,
            "target": as_datetime(self.plan.target),
            "drill": self.settings.restore_drill,
            "state": state,
            "timeline": timeline,
            "previousTimeline": self.plan.newest_oplog.timeline,
            "previousEnd": self.plan.newest_oplog.end,
            "locations": [
                store.location for store in (self.stores.postgres, self.stores.images) if store
            ],
        }
        for database in self.stores.databases.values():
            await database[RECOVERY].replace_one(timelines.MARKER, marker, upsert=True)

    async def _restore_mongodb(self) -> None:
        for database in self.stores.databases.values():
            for collection in await _data_collections(database):
                await database.drop_collection(collection)
        slots = asyncio.Semaphore(PARALLEL_DATABASES)
        async with asyncio.TaskGroup() as tasks:
            for name in self.plan.base.positions:
                tasks.create_task(self._restore_database(name, slots))

    async def _restore_database(self, name: str, slots: asyncio.Semaphore) -> None:
        directory = self._directory(self.plan.base) / name
        slices = [
            path
            for segment in self.plan.segments
            for path in (self._directory(segment) / SLICES / name).glob("*.bson")
        ]
        async with slots:
            log.info("restoring MongoDB database", database=name)
            await asyncio.to_thread(
                oplog.join,
                slices,
                directory / "oplog.bson",
                after=self.plan.base.positions[name],
                target=self.plan.target,
            )
            await self.stores.replica_set_of(name).restore(directory)

    async def _restore_postgres(self) -> None:
        if self.stores.postgres is None or self.plan.postgres is None:
            return
        log.info("restoring PostgreSQL")
        await self.stores.postgres.restore(
            self._directory(self.plan.postgres),
            credential_dumps=[self._directory(dump) for dump in self.plan.credential_dumps],
            admin_username=self.settings.keycloak_admin_username,
            admin_password=self.settings.keycloak_admin_password,
        )

    async def _restore_images(self) -> int:
        if self.stores.images is None or self.plan.images is None:
            return 0
        log.info("restoring images")
        directory = self._directory(self.plan.images)
        return await self.stores.images.restore(directory, as_datetime(self.plan.target))


async def _data_collections(database: Database) -> list[str]:
    """Return all collections except MongoDB's own and those of the owner and recovery markers."""
    return [
        name
        for name in await database.list_collection_names()
        if name not in (MARKER_COLLECTION, RECOVERY) and not name.startswith("system.")
    ]
