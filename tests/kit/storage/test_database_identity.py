"""A database that lost its data under a running process: the process starts again."""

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
    """A replica set of one member whose data may be lost."""

    def __init__(self, folder: Path) -> None:
        self.place = f"127.0.0.1:{next(iter(free_ports().values()))}"
        self._folder = folder
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def url(self) -> str:
        return f"mongodb://{self.place}/d?replicaSet=rs0"

    def start(self) -> None:
        """Start on an empty folder."""
        home = self._folder / secrets.token_hex(4)
        home.mkdir()
        words = [str(fetch.program("mongod")), "--dbpath", str(home), "--replSet", "rs0"]
        words += ["--port", self.place.partition(":")[2], "--bind_ip", "127.0.0.1"]
        words += ["--nounixsocket", "--wiredTigerCacheSizeGB", "0.25", "--oplogSize", "50"]
        with (self._folder / "log").open("ab") as log:
            self._process = subprocess.Popen(words, stdout=log, stderr=log)

    def kill(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process.wait(timeout=20)

    async def initiate(self) -> None:
        config = {"_id": "rs0", "members": [{"_id": 0, "host": self.place}]}
        async with self._opened() as client:
            await client.admin.command("replSetInitiate", config)
        await self._leads()

    async def elect_again(self) -> None:
        async with self._opened() as client:
            await client.admin.command("replSetStepDown", 1, force=True)
        await self._leads()

    def _opened(self) -> AsyncMongoClient[dict[str, Any]]:
        return AsyncMongoClient(self.place, directConnection=True)

    async def _leads(self) -> None:
        async with self._opened() as client:

            async def leads() -> bool:
                return bool((await client.admin.command("hello"))["isWritablePrimary"])

            await eventually(leads, seconds=60)


@pytest.fixture
async def member(tmp_path: Path) -> AsyncIterator[Member]:
    fetch.fetch_all(lambda _: None)
    made = Member(tmp_path)
    made.start()
    await made.initiate()
    yield made
    made.kill()


@pytest.mark.system
@pytest.mark.parametrize("elections", [0, ELECTIONS])
async def test_a_database_made_anew_ends_the_process_and_an_outage_does_not(
    member: Member, elections: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After some elections the driver itself never follows the new set."""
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
    opened = database.reopened()
    await opened.ping()
    await opened.close()
    await database.close()


async def test_processes_of_one_database_go_on(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(database_identity, "CHECK_SECONDS", 0.01)
    ended = asyncio.Event()
    replicas = [DatabaseIdentity(database.reopened(), ended.set) for _ in range(2)]
    for one in replicas:
        await one.prepare()
    watching = [asyncio.create_task(one.watch()) for one in replicas]
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(1):
            await ended.wait()
    for task in watching:
        task.cancel()
    for one in replicas:
        await one._database.close()
