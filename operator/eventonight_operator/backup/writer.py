"""Writes to the repository: archive passes, base backups, retention and repairs."""

import asyncio
import time
from pathlib import Path

import msgspec
from msgspec.structs import replace

from eventonight_operator.backup import files, oplog, timelines
from eventonight_operator.backup.archivers import ImageArchiver, OplogArchiver, PostgresArchiver
from eventonight_operator.backup.catalogue import Catalogue, Snapshot
from eventonight_operator.backup.errors import BackupError, ConflictError, describe
from eventonight_operator.backup.inventory import Inventory
from eventonight_operator.backup.repository import DamagedError, MissingRepositoryError, Repository
from eventonight_operator.backup.settings import AgentSettings
from eventonight_operator.backup.stores import Stores
from eventonight_operator.runtime import logs
from eventonight_operator.spec.update import UpdateRecord

log = logs.get(__name__)

STORE_WAIT_SECONDS = 15
# MongoDB may be stopping too, so the last pass must read the oplog soon.
LAST_STORE_WAIT_SECONDS = 2
CLOCK_POLL_SECONDS = 0.25
CLOCK_POLLS = 240


class Writer:
    """The only writer of a repository. Archive passes may run during a base backup.

    Attributes:
        catalogue: The snapshots as of the last pass.
        inventory: Detects the loss of snapshots.
        has_conflict: Whether another installation owned the repository at the last pass.
        archived_at: For each store, the Unix time before which all changes are archived.
        store_errors: The errors of PostgreSQL and the images, which do not fail a pass.
    """

    def __init__(
        self,
        repository: Repository,
        stores: Stores,
        settings: AgentSettings,
        scratch: Path,
        *,
        is_continuous: bool = False,
    ) -> None:
        self._repository = repository
        self._stores = stores
        self._retention_days = settings.backup_retention_days
        self._scratch = scratch
        self._interval = settings.oplog_interval_seconds if is_continuous else 0
        mounted_secrets = Path(settings.secrets_directory) if settings.secrets_directory else None
        updates = msgspec.json.decode(settings.update_record, type=UpdateRecord)
        self._oplog = OplogArchiver(repository, stores, scratch / "oplog", mounted_secrets, updates)
        self._archivers: dict[str, PostgresArchiver | ImageArchiver] = {}
        if stores.postgres is not None:
            self._archivers["PostgreSQL"] = PostgresArchiver(
                repository, stores.postgres, scratch / "postgres"
            )
        if stores.images is not None:
            # The other half is for the dumps, the oplog and restic's cache.
            self._archivers["images"] = ImageArchiver(
                repository, stores.images, scratch / "images", max_bytes=settings.scratch_bytes / 2
            )
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._lock = asyncio.Lock()
        self._is_first_pass = True
        self._data_files: set[bytes] = set()
        self.catalogue = Catalogue()
        self.inventory = Inventory(stores.users, settings.backup_retention_days)
        self.has_conflict = False
        self.archived_at = dict.fromkeys(("MongoDB", *self._archivers), 0)
        self.store_errors: dict[str, str] = {}

    async def aclose(self) -> None:
        """Cancel the uploads that are still running."""
        for task in self._tasks.values():
            task.cancel()
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)

    async def archive(self, *, is_last: bool = False) -> Snapshot:
        """Run an archive pass, and return its oplog snapshot.

        The oplog is uploaded last, so the accounts and images that it refers to are already stored.
        A slow store continues in the background instead of delaying the oplog.
        """
        async with self._lock:
            # A store that finishes after this line may be missing from the refreshed catalogue.
            busy = {store for store, task in self._tasks.items() if not task.done()}
            timeline = await self._refresh()
            positions = await self._checkpoints()
            started = {
                store: asyncio.create_task(self._archive_store(store, timeline))
                for store in self._archivers.keys() - busy
            }
            self._tasks |= started
            if started:
                seconds = LAST_STORE_WAIT_SECONDS if is_last else STORE_WAIT_SECONDS
                await asyncio.wait(started.values(), timeout=seconds)
            snapshot = await self._oplog.archive(
                self.catalogue,
                timeline,
                positions,
                interval=self._interval,
                failing_stores=tuple(sorted(busy | self.store_errors.keys())),
            )
            self.catalogue = Catalogue(
                [*self.catalogue.stored, snapshot], self.catalogue.exclusions
            )
            self.archived_at["MongoDB"] = snapshot.end
            if not is_last:
                await self.inventory.compare(self.catalogue, int(time.time()))
            return snapshot

    async def finish(self) -> None:
        """Archive the changes up to now, and wait until every store has uploaded them."""
        was_busy = not all(task.done() for task in self._tasks.values())
        await self.archive(is_last=True)
        await self._wait_for_stores()
        if was_busy:  # An upload that was already running lacks the latest changes.
            await self.archive(is_last=True)
            await self._wait_for_stores()

    async def back_up(self, name: str) -> None:
        """Take a base backup, and archive all stores until the backup is restorable.

        Raises:
            BackupError: A store could not be backed up. If that store is PostgreSQL or the
                image bucket, the base backup of MongoDB was still taken.
        """
        segment = await self.archive()
        await self._wait_for_stores()
        positions: dict[str, int] = {}
        end = 0
        with files.temporary(self._scratch / "base") as directory:
            for replica_set in self._stores.replica_sets:
                before, after = await replica_set.dump(directory)
                positions |= dict.fromkeys(replica_set.databases, before)
                end = max(end, oplog.to_timestamp(after).time + 1)
            base = Snapshot(
                kind="base",
                timeline=segment.timeline,
                sequence=self.catalogue.next_sequence("base", segment.timeline),
                start=oplog.seconds(positions),
                end=end,
                chain=segment.chain,
                name=name,
                positions=positions,
                failing_stores=tuple(sorted(self.store_errors)),
            )
            base = await self._repository.upload(directory, base)
        await self._wait_for_oplog_time(end)
        await self.archive()
        await self._wait_for_stores()
        if base not in self.catalogue.usable_bases:
            raise BackupError("MongoDB: the oplog of the dump's duration could not be archived")
        if self.store_errors:
            raise BackupError("; ".join(self.store_errors.values()))

    async def check(self, *, only_if_files_vanished: bool = False) -> None:
        """Verify the repository, and exclude damaged snapshots so that they are replaced.

        Archive passes may run concurrently, but retention and base backups must not.
        """
        data_files = await self._repository.data_files()
        if not only_if_files_vanished or self._data_files - data_files:
            try:
                await self._repository.check()
            except DamagedError:
                await self._repair()
                data_files = await self._repository.data_files()
        self._data_files = data_files

    async def apply_retention(self, *, prune: bool) -> bool:
        """Delete the expired snapshots, and return whether there were any.

        Damaged snapshots may still hold the only copy of some data, so they are deleted early
        only after the loss has been acknowledged.
        """
        async with self._lock:
            await self._refresh()
            damaged = self.catalogue.damaged
            expired = self.catalogue.expired(int(time.time()), self._retention_days)
            if not self.inventory.loss:
                expired += [snapshot for snapshot in damaged if snapshot not in expired]
            elif damaged:
                prune = False  # restic refuses to prune while a snapshot lacks data.
            if expired:
                await self._repository.forget(expired, prune=prune)
                await self._refresh()
                log.info("expired snapshots deleted", count=len(expired), pruned=prune)
            return bool(expired)

    async def reclaim(self) -> None:
        """Become the repository's owner. The snapshots of other claimants are excluded.

        Raises:
            ConflictError: The installation neither wrote to the repository nor came from it.
        """
        async with self._lock:
            lineage = await timelines.read_lineage(self._stores)
            await self._repository.exclude(lineage.reclaimed(await self._repository.catalogue()))
            log.warning("repository reclaimed", timeline=lineage.timeline)

    async def replace_password(self) -> None:
        """Complete a replacement of the repository's password, if one is pending."""
        if self._repository.is_replacing_password:
            async with self._lock:
                await self._refresh()
                await self._repository.replace_password()
                log.info("previous repository password removed")

    async def _repair(self) -> None:
        async with self._lock:
            await self._refresh()
            damaged = await self._repository.repair_index()
            exclusions = self.catalogue.exclusions
            if damaged != exclusions.damaged:
                await self._repository.exclude(replace(exclusions, damaged=damaged))
                await self._refresh()
            if not self.catalogue.damaged:
                await self._repository.check()
                description = "files were missing, but the repair of the index saved every snapshot"
                await self.inventory.report(description, int(time.time()))

    async def _refresh(self) -> str:
        """Reload the catalogue, and return the timeline that this installation may write."""
        await self._stores.reject_mongos()
        await self.inventory.load()
        exists = True
        try:
            catalogue = await self._repository.catalogue()
        except MissingRepositoryError:
            exists = False
            catalogue = Catalogue()
        lineage = await timelines.read_lineage(self._stores)
        self.has_conflict = False
        try:
            lineage.check_writable(catalogue, time.time())
        except ConflictError:
            self.has_conflict = True
            raise
        self.catalogue = catalogue
        await self.inventory.compare(catalogue, int(time.time()))
        if not exists:
            await self._repository.create()
        if self._is_first_pass and lineage.timeline == catalogue.timeline:
            # restic would respect the lock of a killed pod for 30 minutes.
            await self._repository.unlock(remove_all=True)
        self._is_first_pass = False
        return lineage.timeline

    async def _checkpoints(self) -> dict[str, int]:
        positions: dict[str, int] = {}
        for replica_set in self._stores.replica_sets:
            positions |= dict.fromkeys(replica_set.databases, await replica_set.checkpoint())
        return positions

    async def _wait_for_oplog_time(self, seconds: int) -> None:
        for _ in range(CLOCK_POLLS):
            if oplog.seconds(await self._checkpoints()) >= seconds:
                return
            await asyncio.sleep(CLOCK_POLL_SECONDS)
        raise BackupError("MongoDB: the clocks of the members differ by more than a minute")

    async def _archive_store(self, store: str, timeline: str) -> None:
        started = int(time.time())
        try:
            await self._archivers[store].archive(self.catalogue, timeline)
        except Exception as error:
            log.exception("archiving failed", store=store)
            self.store_errors[store] = f"{store}: {describe(error)}"
        else:
            self.store_errors.pop(store, None)
            self.archived_at[store] = started

    async def _wait_for_stores(self) -> None:
        if self._tasks:
            await asyncio.wait(self._tasks.values())
