"""Dumps, archives and restores the services' databases in one MongoDB replica set."""

import json
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import Any, BinaryIO

from bson.raw_bson import DEFAULT_RAW_BSON_OPTIONS
from pymongo import AsyncMongoClient

from eventonight_operator.backup import files, oplog, programs
from eventonight_operator.backup.errors import BackupError, RejectedError
from eventonight_operator.backup.settings import ReplicaSetSettings

TIMEOUT_MS = 30_000
SOCKET_TIMEOUT_MS = 120_000
BATCH_SIZE = 1_000


class OplogGapError(BackupError):
    """MongoDB has discarded oplog entries that were not yet archived."""


class ReplicaSet:
    """An administrator's connection to a replica set."""

    def __init__(self, settings: ReplicaSetSettings, scratch: Path) -> None:
        self._settings = settings
        self._scratch = scratch
        self.databases = settings.databases.split(",")
        self.client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(
            settings.url,
            username=settings.username,
            password=settings.password,
            authSource="admin",
            appname="backup",
            tz_aware=True,
            w="majority",
            serverSelectionTimeoutMS=TIMEOUT_MS,
            socketTimeoutMS=SOCKET_TIMEOUT_MS,
        )

    async def reject_mongos(self) -> None:
        """Reject a sharded cluster, whose oplogs cannot be read or replayed through mongos.

        Raises:
            RejectedError: The URL leads to a mongos.
        """
        if await self.client.is_mongos:
            raise RejectedError(
                "mongodb: the server is a mongos, and backup and restore do not support a sharded "
                "cluster. Use the cluster's own backup tool."
            )

    async def identity(self) -> str:
        """Return the ID that MongoDB generated when the replica set was initiated."""
        response = await self.client.admin.command("replSetGetConfig")
        return str(response["config"]["settings"]["replicaSetId"])

    async def checkpoint(self) -> int:
        """Append a no-op to the oplog, and return its position once a majority has it.

        No failover can roll back the entries up to this position. The no-op also proves that an
        idle database had no other writes.
        """
        response = await self.client.admin.command(
            "appendOplogNote",
            data={"msg": "backup checkpoint"},
            writeConcern={"w": "majority", "wtimeout": TIMEOUT_MS},
        )
        if "writeConcernError" in response:
            raise BackupError("MongoDB: a majority of the members did not acknowledge a write")
        return oplog.to_position(response["operationTime"])

    async def archive(self, directory: Path, start: int, end: int) -> None:
        """Write a slice for each database that changed between two checkpoints.

        Raises:
            OplogGapError: The oplog no longer contains `start`.
        """
        entries = self.client.local.get_collection("oplog.rs", DEFAULT_RAW_BSON_OPTIONS)
        query = {"ts": {"$gte": oplog.to_timestamp(start), "$lte": oplog.to_timestamp(end)}}
        slices: dict[str, BinaryIO] = {}
        with ExitStack() as stack:
            async with entries.find(query, batch_size=BATCH_SIZE) as cursor:
                first = await anext(cursor, None)
                if first is None or oplog.to_position(first["ts"]) != start:
                    raise OplogGapError("MongoDB: the oplog no longer has the last archived entry")
                position = start
                async for entry in cursor:
                    position = oplog.to_position(entry["ts"])
                    for database, operation in oplog.operations(entry, self.databases):
                        if database not in slices:
                            path = directory / database / oplog.slice_name(start)
                            path.parent.mkdir(parents=True, exist_ok=True)
                            slices[database] = stack.enter_context(path.open("wb"))
                        slices[database].write(operation)
        if position != end:
            raise BackupError("MongoDB: the oplog ended before the checkpoint")

    async def dump(self, directory: Path) -> tuple[int, int]:
        """Dump each database into a subdirectory, and return the checkpoints before and after.

        The dump is consistent only after the oplog between the checkpoints has been replayed.

        Raises:
            BackupError: The dump failed, or a replay could not make it consistent.
        """
        election = await self._election()
        collections = await self._collections()
        start = await self.checkpoint()
        for database in self.databases:
            files.reset(directory / database)
            await self._run(
                "mongodump",
                f"--db={database}",
                f"--out={directory / database}",
                "--numParallelCollections=1",
                *(f"--excludeCollection={name}" for name in oplog.EXCLUDED_COLLECTIONS),
                f"--excludeCollectionsWithPrefix={oplog.SANDBOX_PREFIX}",
            )
        end = await self.checkpoint()
        if election != await self._election():  # The dump may contain rolled-back writes.
            raise BackupError("MongoDB: the primary changed during the dump")
        if not collections <= await self._collections():
            raise BackupError("MongoDB: a collection was dropped or renamed during the dump")
        return start, end

    async def restore(self, directory: Path) -> None:
        """Load the dump of one database and replay the ``oplog.bson`` next to it.

        Indexes are not restored. A TTL index would delete old outbox messages before the recovery
        has republished them.
        """
        await self._run(
            "mongorestore",
            f"--dir={directory}",
            "--oplogReplay",
            "--noIndexRestore",
            "--numParallelCollections=1",
        )

    async def _election(self) -> object:
        return (await self.client.admin.command("hello")).get("electionId")

    async def _collections(self) -> set[tuple[str, object]]:
        """Return the name and UUID of every collection."""
        return {
            (collection["name"], collection["info"].get("uuid"))
            for database in self.databases
            async for collection in await self.client[database].list_collections()
        }

    async def _run(self, program: str, *arguments: str) -> None:
        # The tools accept a password only as an argument, at a prompt or in a file.
        with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=self._scratch) as config:
            json.dump({"password": self._settings.password}, config, ensure_ascii=False)
            config.flush()
            await programs.run(
                program,
                f"--uri={self._settings.url}",
                f"--username={self._settings.username}",
                "--authenticationDatabase=admin",
                f"--config={config.name}",
                *arguments,
            )
