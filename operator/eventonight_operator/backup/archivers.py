"""Uploads the changes of each store. An archiver handles one call at a time."""

import asyncio
import time
import uuid
from pathlib import Path

from msgspec.structs import replace

from eventonight_operator.backup import erasures, files, oplog, revocations, secrets
from eventonight_operator.backup.catalogue import DAY, HOUR, Catalogue, Snapshot, as_datetime
from eventonight_operator.backup.images import Images
from eventonight_operator.backup.mongodb import OplogGapError
from eventonight_operator.backup.postgres import Postgres
from eventonight_operator.backup.repository import Repository
from eventonight_operator.backup.stores import Stores
from eventonight_operator.runtime import logs
from eventonight_operator.spec.update import UpdateRecord

log = logs.get(__name__)

# Subdirectories of an oplog snapshot.
SLICES = "slices"
SECRETS = "secrets"
SEGMENT_SECONDS = 6 * HOUR
SEGMENT_BYTES = 256 * 2**20


class OplogArchiver:
    """Appends slices to a segment, and uploads it with erasures, revocations and Secrets.

    The start position comes from the repository, so a failed or killed pass is simply repeated.
    """

    def __init__(
        self,
        repository: Repository,
        stores: Stores,
        directory: Path,
        mounted_secrets: Path | None,
        updates: UpdateRecord,
    ) -> None:
        self._repository = repository
        self._stores = stores
        self._directory = directory
        self._mounted_secrets = mounted_secrets
        self._updates = updates
        self._segment_name = ""
        self._uploaded_id = ""
        self._erasures: erasures.ErasureLog = {}
        self._revocations: revocations.RevocationLog = {}

    async def archive(
        self,
        catalogue: Catalogue,
        timeline: str,
        positions: dict[str, int],
        *,
        interval: int,
        failing_stores: tuple[str, ...],
    ) -> Snapshot:
        """Archive the oplog up to the given checkpoints. After a gap, start a new chain."""
        now = oplog.seconds(positions)
        snapshot = Snapshot(
            kind="oplog",
            timeline=timeline,
            sequence=catalogue.next_sequence("oplog", timeline),
            start=now,
            end=now,
            chain=uuid.uuid4().hex,
            positions=positions,
            interval=interval,
            failing_stores=failing_stores,
            updates=self._updates,
        )
        previous = catalogue.newest("oplog", timeline)
        if previous is None or previous.positions.keys() != positions.keys():
            self._start_segment()
        else:
            try:
                snapshot = await self._continue_chain(previous, snapshot)
            except OplogGapError:
                log.warning("oplog gap detected", since=as_datetime(previous.end).isoformat())
                self._start_segment()
                snapshot = replace(snapshot, follows_gap=True)
        await self._write_logs(catalogue, now)
        if self._mounted_secrets is not None:
            secrets.dump(self._mounted_secrets, self._directory / SECRETS)
        snapshot = replace(snapshot, name=self._segment_name)
        snapshot = await self._repository.upload(self._directory, snapshot)
        self._uploaded_id = snapshot.id
        return snapshot

    def _start_segment(self) -> None:
        self._segment_name = uuid.uuid4().hex
        files.reset(self._directory)

    async def _continue_chain(self, previous: Snapshot, snapshot: Snapshot) -> Snapshot:
        start = previous.start
        if (
            previous.name != self._segment_name
            or previous.failing_stores != snapshot.failing_stores
            or previous.end - previous.start >= SEGMENT_SECONDS
            or files.size(self._directory) >= SEGMENT_BYTES
        ):
            self._start_segment()
            start = previous.end
        for replica_set in self._stores.replica_sets:
            database = replica_set.databases[0]
            await replica_set.archive(
                self._directory / SLICES, previous.positions[database], snapshot.positions[database]
            )
        return replace(
            snapshot, start=start, chain=previous.chain, follows_gap=previous.follows_gap
        )

    async def _write_logs(self, catalogue: Catalogue, now: int) -> None:
        # The logs continue across timelines, because their backups remain restorable.
        newest = catalogue.newest("oplog")
        if newest is not None and newest.id != self._uploaded_id:
            await self._repository.download(newest, self._directory, only=erasures.FILE)
            self._erasures |= erasures.read(self._directory)
            await self._repository.download(newest, self._directory, only=revocations.FILE)
            self._revocations = revocations.read(self._directory)
        # The extra day allows for clock skew and for erasures that were still in progress.
        since = as_datetime(catalogue.oldest_time(now) - DAY)
        self._erasures = await erasures.updated(self._erasures, self._stores.users, since=since)
        erasures.write(self._directory, self._erasures)
        databases = self._stores.databases
        self._revocations = await revocations.updated(self._revocations, databases, since=since)
        revocations.write(self._directory, self._revocations)


class PostgresArchiver:
    """Uploads a dump of Keycloak's database when its fingerprint changes, and at least daily."""

    def __init__(self, repository: Repository, postgres: Postgres, directory: Path) -> None:
        self._repository = repository
        self._postgres = postgres
        self._directory = directory
        # The last fingerprint, and the time at which it was current.
        self._checked_at: dict[str, int] = {}

    async def archive(self, catalogue: Catalogue, timeline: str) -> None:
        """Upload a dump unless the newest one is current."""
        now = int(time.time())
        previous = catalogue.newest("postgres", timeline)
        fingerprint = await self._postgres.fingerprint()
        if previous is None or previous.name != fingerprint or previous.end <= now - DAY:
            snapshot = Snapshot(
                kind="postgres",
                timeline=timeline,
                sequence=catalogue.next_sequence("postgres", timeline),
                start=max(self._checked_at.get(previous.name, 0), previous.end)
                if previous
                else now,
                end=now,
                name=fingerprint,
            )
            with files.temporary(self._directory):
                await self._postgres.dump(self._directory)
                await self._repository.upload(self._directory, snapshot)
        self._checked_at = {fingerprint: now}


class ImageArchiver:
    """Maintains a local copy of all image versions in the restorable window, and uploads it."""

    def __init__(
        self, repository: Repository, images: Images, directory: Path, max_bytes: float
    ) -> None:
        self._repository = repository
        self._images = images
        self._max_bytes = max_bytes
        self._directory = directory
        self._timeline = ""
        # The snapshot that equals the directory. It may have been deleted from the repository.
        self._uploaded_id = ""

    async def archive(self, catalogue: Catalogue, timeline: str) -> None:
        """Copy new images from the bucket, and upload the directory if it changed."""
        now = int(time.time())
        previous = catalogue.newest("images", timeline)
        if timeline != self._timeline:
            await asyncio.to_thread(files.reset, self._directory)
            if previous is not None:
                await self._repository.download(previous, self._directory)
                self._uploaded_id = previous.id
            self._timeline = timeline
        uploaded = previous if previous and previous.id == self._uploaded_id else None
        self._uploaded_id = ""
        keep_since = as_datetime(catalogue.oldest_time(now))
        changed = await self._images.archive(
            self._directory, keep_since=keep_since, max_bytes=self._max_bytes
        )
        if changed or uploaded is None:
            sequence = catalogue.next_sequence("images", timeline)
            snapshot = Snapshot(
                kind="images", timeline=timeline, sequence=sequence, start=now, end=now
            )
            uploaded = await self._repository.upload(self._directory, snapshot)
        self._uploaded_id = uploaded.id
