"""Tests that a service terminates when its database is re-created."""

import asyncio
import contextlib
import secrets
import subprocess
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from pymongo import AsyncMongoClient

from client import eventually
from local import fetch
from local.ports import free_ports
from services.kit.storage import database_identity
from services.kit.storage.database_identity import DatabaseIdentity
from services.kit.storage.mongo import FAILURES, Mongo

ELECTIONS = 2


class Member:
    """A single-member replica set that loses its data on every restart."""

    def __init__(self, folder: Path) -> None:
        self.host = f"127.0.0.1:{next(iter(free_ports().values()))}"
        self._folder = folder
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def url(self) -> str:
        return f"mongodb://{self.host}/d?replicaSet=rs0"

    def start(self) -> None:
        """Start mongod with an empty data directory."""
        data_dir = self._folder / secrets.token_hex(4)
        data_dir.mkdir()
        command = [str(fetch.program("mongod")), "--dbpath", str(data_dir), "--replSet", "rs0"]
        command += ["--port", self.host.partition(":")[2], "--bind_ip", "127.0.0.1"]
        command += ["--nounixsocket", "--wiredTigerCacheSizeGB", "0.25", "--oplogSize", "50"]
        with (self._folder / "log").open("ab") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=log)

    def kill(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process.wait(timeout=20)

    async def initiate(self) -> None:
        config = {"_id": "rs0", "members": [{"_id": 0, "host": self.host}]}
        async with self._client() as client:
            await client.admin.command("replSetInitiate", config)
        await self._wait_for_primary()

    async def elect_again(self) -> None:
        async with self._client() as client:
            await client.admin.command("replSetStepDown", 1, force=True)
        await self._wait_for_primary()

    def _client(self) -> AsyncMongoClient[dict[str, Any]]:
        return AsyncMongoClient(self.host, directConnection=True)

    async def _wait_for_primary(self) -> None:
        async with self._client() as client:

            async def is_primary() -> bool:
                return bool((await client.admin.command("hello"))["isWritablePrimary"])

            await eventually(is_primary, seconds=60)


@pytest.fixture
async def member(tmp_path: Path) -> AsyncIterator[Member]:
    fetch.fetch_all(lambda _: None)
    server = Member(tmp_path)
    server.start()
    await server.initiate()
    yield server
    server.kill()


@pytest.mark.system
@pytest.mark.parametrize("elections", [0, ELECTIONS])
async def test_recreated_database_terminates_process_but_outage_does_not(
    member: Member, elections: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After several elections, PyMongo rejects the re-created primary as stale."""
    monkeypatch.setattr(database_identity, "CHECK_SECONDS", 0.2)
    for _ in range(elections):
        await member.elect_again()
    ended = asyncio.Event()
    database = Mongo(member.url, service="test")
    identity = DatabaseIdentity(database, ended.set)
    await identity.prepare()
    watching = asyncio.create_task(identity.watch())
    member.kill()
    with contextlib.suppress(*FAILURES):
        await database.ping()
    assert not ended.is_set()
    member.start()
    await member.initiate()
    async with asyncio.timeout(60):
        await ended.wait()
    watching.cancel()
    if elections:
        with pytest.raises(FAILURES):
            await database.ping()
    new_client = database.reopened()
    await new_client.ping()
    await new_client.close()
    await database.close()


async def test_replicas_sharing_unchanged_database_do_not_terminate(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(database_identity, "CHECK_SECONDS", 0.01)
    ended = asyncio.Event()
    replicas = [DatabaseIdentity(database.reopened(), ended.set) for _ in range(2)]
    for replica in replicas:
        await replica.prepare()
    watching = [asyncio.create_task(replica.watch()) for replica in replicas]
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(1):
            await ended.wait()
    for task in watching:
        task.cancel()
    for replica in replicas:
        await replica._database.close()
