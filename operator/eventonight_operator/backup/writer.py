"""Writes to the repository: archive passes, base backups and retention."""

import asyncio
import time
from pathlib import Path

import msgspec

from eventonight_operator.backup import files, oplog, timelines
from eventonight_operator.backup.archivers import ImageArchiver, OplogArchiver, PostgresArchiver
from eventonight_operator.backup.catalogue import Catalogue, Snapshot
from eventonight_operator.backup.errors import BackupError, describe
from eventonight_operator.backup.repository import MissingRepositoryError, Repository
from eventonight_operator.backup.settings import AgentSettings
from eventonight_operator.backup.stores import Stores
from eventonight_operator.runtime import logs
from eventonight_operator.spec.update import UpdateRecord

log = logs.get(__name__)

STORE_WAIT_SECONDS = 15
CLOCK_POLL_SECONDS = 0.25
CLOCK_POLLS = 240


class Writer:
    """The only writer of a repository. Archive passes may run during a base backup.

    Attributes:
        catalogue: The snapshots as of the last pass.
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
        self.catalogue = Catalogue()
        self.archived_at = dict.fromkeys(("MongoDB", *self._archivers), 0)
        self.store_errors: dict[str, str] = {}

    async def aclose(self) -> None:
        """Cancel the uploads that are still running."""
        for task in self._tasks.values():
            task.cancel()
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)

    async def archive(self) -> Snapshot:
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
                await asyncio.wait(started.values(), timeout=STORE_WAIT_SECONDS)
            snapshot = await self._oplog.archive(
                self.catalogue,
                timeline,
                positions,
                interval=self._interval,
                failing_stores=tuple(sorted(busy | self.store_errors.keys())),
            )
            self.catalogue = Catalogue([*self.catalogue.snapshots, snapshot])
            self.archived_at["MongoDB"] = snapshot.end
            return snapshot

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

    async def check(self) -> None:
        """Verify the repository. Archive passes may run concurrently, but retention must not."""
        await self._repository.check()

    async def apply_retention(self, *, prune: bool) -> bool:
        """Delete the expired snapshots, and return whether there were any."""
        async with self._lock:
            await self._refresh()
            expired = self.catalogue.expired(int(time.time()), self._retention_days)
            if expired:
                await self._repository.forget(expired, prune=prune)
                self.catalogue = await self._repository.catalogue()
                log.info("expired snapshots deleted", count=len(expired), pruned=prune)
            return bool(expired)

    async def _refresh(self) -> str:
        """Reload the catalogue, and return the timeline that this installation may write."""
        try:
            catalogue = await self._repository.catalogue()
        except MissingRepositoryError:
            await self._repository.create()
            catalogue = Catalogue()
        timeline = await timelines.writable_timeline(self._stores, catalogue.timeline)
        if self._is_first_pass and timeline == catalogue.timeline:
            # restic would respect the lock of a killed pod for 30 minutes.
            await self._repository.unlock(remove_all=True)
        self._is_first_pass = False
        self.catalogue = catalogue
        return timeline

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
        await asyncio.gather(*self._tasks.values())
