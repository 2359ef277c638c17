"""Backs up one real MongoDB with restic, and restores it into another with other passwords."""

import asyncio
import json
import os
import shutil
import sys
import time
import uuid
from collections.abc import AsyncIterator
from contextlib import aclosing, asynccontextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock, patch

import httpx
import pytest
from msgspec.structs import replace
from obstore.store import S3Store

from client import eventually
from eventonight_operator.backup import metrics, oplog, programs
from eventonight_operator.backup.agent import Agent
from eventonight_operator.backup.api import api_token
from eventonight_operator.backup.catalogue import DAY, Catalogue, as_datetime
from eventonight_operator.backup.errors import BackupError, RejectedError
from eventonight_operator.backup.repository import Repository
from eventonight_operator.backup.restore import Restore, plan_restore
from eventonight_operator.backup.settings import AgentSettings, RestoreSettings
from eventonight_operator.backup.stores import Database, Stores, connect
from eventonight_operator.backup.writer import Writer
from local import conda
from servers import Servers, free_port

pytestmark = pytest.mark.system

COMMAND = (sys.executable, "-m", "eventonight_operator.backup")
USERS = "backup_users"
SALES = "backup_sales"
Contents = dict[str, list[dict[str, Any]]]


@dataclass
class Site:
    """An installation with two databases, each configured as a replica set of its own."""

    environ: dict[str, str]
    scratch: Path
    stores: Stores
    repository: Repository

    @property
    def sales(self) -> Database:
        return self.stores.databases[SALES]

    def writer(self) -> Writer:
        settings = AgentSettings(update_record='{"skippedVersions": ["9.9.9"]}')
        return Writer(self.repository, self.stores, settings, self.scratch)

    async def contents(self) -> Contents:
        names = set(await self.sales.list_collection_names()) - set(oplog.EXCLUDED_COLLECTIONS)
        return {name: await self.sales[name].find().sort("_id").to_list() for name in names}

    async def next_second(self) -> int:
        """Wait for a new second of oplog time, which separates earlier writes from later ones."""
        checkpoint = self.stores.replica_sets[0].checkpoint
        second = oplog.to_timestamp(await checkpoint()).time + 1

        async def has_begun() -> bool:
            return oplog.to_timestamp(await checkpoint()).time >= second

        await eventually(has_begun)
        return second

    async def restore(self, target: int | None = None) -> None:
        plan = await plan_restore(self.repository, as_datetime(target) if target else None)
        settings = RestoreSettings(restore_id=uuid.uuid4().hex)
        scratch = self.scratch / settings.restore_id
        await Restore(self.repository, self.stores, settings, plan, scratch).run()

    async def update_markers(self, **fields: object) -> None:
        for database in self.stores.databases.values():
            await database.recovery.update_one({"_id": "restore"}, {"$set": fields}, upsert=True)

    async def drop(self) -> None:
        for database in self.stores.databases.values():
            await database.command("dropDatabase")


@asynccontextmanager
async def open_site(servers: Servers, folder: Path) -> AsyncIterator[Site]:
    await servers.mongodb()
    paths = servers.setup.paths
    scratch = folder / uuid.uuid4().hex
    scratch.mkdir()
    environ = {
        "RESTIC_REPOSITORY": str(folder / "repository"),
        "RESTIC_PASSWORD": "repository password",
        "SCRATCH_DIRECTORY": str(scratch),
        "USERS_DATABASE": USERS,
    }
    for number, database in enumerate((USERS, SALES)):
        environ |= {
            f"MONGO_{number}_URL": f"mongodb://127.0.0.1:{paths.ports['mongod']}/?replicaSet=rs0",
            f"MONGO_{number}_USERNAME": paths.secret("mongodb-admin")["username"],
            f"MONGO_{number}_PASSWORD": paths.secret("mongodb-admin")["password"],
            f"MONGO_{number}_DATABASES": database,
        }
    async with connect(environ, scratch) as stores:
        yield Site(environ, scratch, stores, Repository(environ, scratch))


@dataclass
class History:
    """A repository, and the source's contents at two targets."""

    path: Path
    catalogue: Catalogue
    early_target: int
    early_contents: Contents
    idle_target: int
    idle_contents: Contents


async def back_up_during_writes(site: Site, writer: Writer) -> None:
    """Take a base backup whose dump contains only some of the writes made while it ran."""
    run = programs.run
    orders = site.sales.orders

    async def run_between_writes(program: str, *arguments: str, **options: Any) -> bytes:
        if f"--db={SALES}" not in arguments:
            return await run(program, *arguments, **options)
        await orders.update_many({}, {"$inc": {"count": 1}, "$push": {"items": "a"}})
        await orders.delete_one({"_id": 0})
        await orders.update_one({"_id": 1}, {"$set": {"items": None}})
        await site.sales.created_during_dump.insert_one({"_id": 1})
        output = await run(program, *arguments, **options)
        await orders.update_many({}, {"$inc": {"count": 1}})
        return output

    with patch.object(programs, "run", run_between_writes):
        await writer.back_up("first")


async def write_after_backup(site: Site) -> None:
    sales = site.sales
    async with sales.client.start_session() as session, await session.start_transaction():
        # A transaction of more than 16 MB has several oplog entries. 24 MB can overflow the cache.
        for number in range(2):
            await sales.orders.insert_one({"_id": -1, "big": str(number) * 2**23}, session=session)
            await sales.orders.delete_one({"_id": -1}, session=session)
        await sales.orders.update_many({}, {"$inc": {"count": 1}}, session=session)
    await sales.orders.create_index("createdAt", expireAfterSeconds=7 * DAY)
    await sales.renamed.insert_many([{"_id": 2}, {"_id": 3}])
    await sales.renamed.rename("created_during_dump", dropTarget=True)
    await sales.dropped.insert_one({})
    await sales.dropped.drop()
    await sales.command("createUser", "leaked", pwd="leaked", roles=["readWrite"])
    await sales["eventonight.io"].update_one({}, {"$set": {"name": "changed"}})
    await sales.revocations.insert_one({"_id": "code", "revokedAt": datetime.now(UTC)})
    await site.stores.users.receipts.insert_one({"subject": "h", "requestedAt": datetime.now(UTC)})


@pytest.fixture(scope="module")
async def history(
    servers: Servers, tmp_path_factory: pytest.TempPathFactory
) -> AsyncIterator[History]:
    folder = tmp_path_factory.mktemp("history")
    with patch.dict(os.environ, PATH=conda.backup_path(print)):
        async with open_site(servers, folder) as site:
            created_at = datetime.now(UTC) - timedelta(days=8)
            rows = [{"_id": n, "createdAt": created_at, "items": ["x" * 99]} for n in range(5)]
            await site.sales.orders.insert_many(rows)
            await site.sales.outbox.insert_many(rows)
            await site.sales.outbox.create_index("createdAt", expireAfterSeconds=7 * DAY)
            await site.sales["eventonight.io"].insert_one({"_id": "owner", "name": "source"})
            await back_up_during_writes(site, site.writer())
            early_contents = await site.contents()
            early_target = await site.next_second()
            await write_after_backup(site)
            restarted = site.writer()
            await restarted.archive()
            idle_target = await site.next_second()
            await restarted.archive()
            await site.sales.command("dropUser", "leaked")
            yield History(
                path=folder / "repository",
                catalogue=restarted.catalogue,
                early_target=early_target,
                early_contents=early_contents,
                idle_target=idle_target,
                idle_contents=await site.contents(),
            )
            await site.drop()


@pytest.fixture(scope="module")
async def other_servers(servers: Servers) -> AsyncIterator[Servers]:
    other = Servers(parent=servers.folder.parent)
    yield other
    await other.stop()


@pytest.fixture
def folder(history: History, tmp_path: Path) -> Path:
    shutil.copytree(history.path, tmp_path / "repository")
    return tmp_path


@pytest.fixture
async def source(servers: Servers, folder: Path) -> AsyncIterator[Site]:
    async with open_site(servers, folder) as site:
        # The inventory describes the previous test's copy of the repository.
        await site.stores.users.recovery.drop()
        yield site


@pytest.fixture
async def destination(other_servers: Servers, folder: Path) -> AsyncIterator[Site]:
    async with open_site(other_servers, folder) as site:
        await site.drop()
        await site.sales.client.admin.command("setParameter", ttlMonitorSleepSecs=1)
        await site.sales.client.admin.command("setParameter", ttlMonitorEnabled=True)
        yield site


async def test_restore_of_expired_data_to_idle_time_is_exact(
    history: History, destination: Site
) -> None:
    owner = {"_id": "owner", "name": "destination"}
    await destination.sales["eventonight.io"].insert_one(owner)

    await destination.restore(history.idle_target)

    assert await destination.contents() == history.idle_contents
    for name in ("orders", "outbox"):
        assert list(await destination.sales[name].index_information()) == ["_id_"]
    assert await destination.sales["eventonight.io"].find().to_list() == [owner]
    assert (await destination.sales.command("usersInfo"))["users"] == []
    assert await destination.sales.recovery.distinct("state") == ["restored"]


async def test_restore_to_earlier_time_replaces_failed_attempt_and_has_later_erasures(
    history: History, destination: Site
) -> None:
    await destination.update_markers(state="restoring", drill=False)
    await destination.sales.leftovers.insert_one({})

    await destination.restore(history.early_target)

    assert await destination.contents() == history.early_contents
    assert await destination.stores.users.receipts.count_documents({}) == 0
    assert await destination.stores.users.recovery_erasures.distinct("_id") == ["h"]
    assert await destination.sales.recovery_revocations.distinct("_id") == ["code"]


async def test_restore_to_time_during_dump_is_rejected(history: History, destination: Site) -> None:
    with pytest.raises(RejectedError, match="during a base backup"):
        await destination.restore(history.catalogue.usable_bases[0].end - 1)
    assert await destination.sales.list_collection_names() == []


async def test_restore_command_beyond_archive_exits_with_rejection(destination: Site) -> None:
    result = destination.scratch / "result"
    variables = {"RESTORE_TARGET": "2100-01-01T00:00:00Z", "RESULT_FILE": str(result)}
    with pytest.raises(programs.ProgramError, match="status 2"):
        await programs.run(*COMMAND, "restore", environment=destination.environ | variables)
    assert json.loads(result.read_text())["error"].startswith("targetTime: is after the end")


@pytest.mark.parametrize("was_restored", [False, True])
async def test_restore_into_live_installation_is_rejected(
    destination: Site, *, was_restored: bool
) -> None:
    if was_restored:
        await destination.update_markers(state="recovered", drill=False)
    await destination.sales.orders.insert_one({"_id": "live"})
    with pytest.raises(RejectedError, match="is not empty"):
        await destination.restore()
    assert await destination.contents() == {"orders": [{"_id": "live"}]}


@pytest.mark.parametrize("kind", ["postgres", "images"])
async def test_drill_overwrites_only_stores_that_it_wrote(
    history: History, destination: Site, kind: str
) -> None:
    store = AsyncMock(location="scratch")
    stores = Stores(
        destination.stores.replica_sets,
        USERS,
        store if kind == "postgres" else None,
        store if kind == "images" else None,
    )
    settings = RestoreSettings(restore_id="drill", restore_drill=True)
    drill = Restore(
        destination.repository, stores, settings, history.catalogue.plan(None), destination.scratch
    )
    await drill._write_markers("recovered", "timeline")
    store.is_empty.return_value = False
    await drill._check_empty()

    store.location = "production"

    with pytest.raises(RejectedError, match="is not empty"):
        await drill._check_empty()


async def test_restore_with_older_release_is_rejected(destination: Site) -> None:
    with (
        patch("eventonight_operator.backup.restore.product_version", return_value="0.0.9"),
        pytest.raises(RejectedError, match=r"^version: "),
    ):
        await destination.restore()


async def test_plan_has_update_state_of_the_agent(destination: Site) -> None:
    plan = await plan_restore(destination.repository, None)
    assert plan.updates.skipped_versions == ("9.9.9",)


async def test_archive_by_another_installation_is_rejected(destination: Site) -> None:
    with pytest.raises(RejectedError, match="another installation"):
        await destination.writer().archive()


@pytest.mark.parametrize("disturbance", ["primary changed", "collection was dropped"])
async def test_dump_that_replay_cannot_repair_fails(destination: Site, disturbance: str) -> None:
    await destination.sales.orders.insert_one({})

    async def disturb(*_: str) -> None:
        if disturbance == "primary changed":
            await destination.sales.client.admin.command("replSetStepDown", 1, force=True)
            await eventually(is_primary)
        else:
            await destination.sales.orders.drop()

    async def is_primary() -> bool:
        return bool((await destination.sales.command("hello"))["isWritablePrimary"])

    with patch.object(programs, "run", disturb), pytest.raises(BackupError, match=disturbance):
        await destination.stores.replica_set_of(SALES).dump(destination.scratch)


@pytest.mark.long
async def test_restored_installation_takes_over_repository_and_erasure_log(
    history: History, source: Site, destination: Site
) -> None:
    await destination.restore(history.early_target)
    with pytest.raises(RejectedError, match="unfinished restore"):
        await destination.writer().archive()
    await destination.update_markers(state="recovered")
    await destination.sales.orders.insert_one({"_id": "second timeline"})
    contents = await destination.contents()
    await programs.run(*COMMAND, "create", environment=destination.environ)
    with pytest.raises(RejectedError, match="another installation"):
        await source.writer().archive()

    await destination.drop()
    await destination.restore()
    assert await destination.contents() == contents
    await destination.restore(history.early_target)
    assert await destination.contents() == history.early_contents
    assert await destination.stores.users.recovery_erasures.distinct("_id") == ["h"]
    assert await destination.sales.recovery_revocations.distinct("_id") == ["code"]


@pytest.mark.long
async def test_fifteen_failed_backups_alert_on_first_day_and_retain_last_good_one(
    history: History, source: Site, destination: Site
) -> None:
    writer = source.writer()
    await writer.archive()
    with (
        patch("eventonight_operator.backup.writer.time") as clock,
        patch.object(writer, "back_up", side_effect=BackupError("disk full")) as back_up,
    ):
        clock.time.return_value = time.time()
        agent = Agent(writer, AgentSettings(), clock.time)
        for day in range(1, 16):
            clock.time.return_value = time.time() + day * DAY
            await agent.run_due_work()
            agent.update_metrics()
            assert metrics.REGISTRY.get_sample_value("eventonight_backup_failed") == 1
    assert back_up.call_count == 15
    assert any(old not in writer.catalogue.snapshots for old in history.catalogue.snapshots)
    await destination.restore()
    assert await destination.contents() == history.idle_contents


@pytest.mark.long
async def test_unavailable_store_fails_backup_but_mongodb_is_backed_up(
    history: History, source: Site
) -> None:
    postgres = AsyncMock()
    postgres.fingerprint.side_effect = BackupError("connection refused")
    source.stores = Stores(source.stores.replica_sets, USERS, postgres, None)
    async with aclosing(source.writer()) as writer:
        agent = Agent(writer, AgentSettings(), lambda: history.idle_target)
        backup = agent.request_backup("second")
        await agent.run_due_work()
        assert (backup.phase, backup.message) == ("Failed", "PostgreSQL: connection refused")
        agent._next_retry = 0
        assert not agent._is_backup_due()
        plan = writer.catalogue.plan(None)
        assert plan.base.name == "second"

        writer._archivers["PostgreSQL"] = AsyncMock()
        await source.next_second()
        await writer.archive()
    assert agent._is_backup_due()
    assert writer.catalogue.plan(plan.target).warning.startswith("PostgreSQL: ")
    assert writer.catalogue.plan(history.idle_target).warning == ""
    assert writer.catalogue.plan(None).warning == ""


async def test_restore_plan_warns_about_store_that_hangs(source: Site) -> None:
    postgres = AsyncMock()
    postgres.fingerprint.side_effect = asyncio.Event().wait
    source.stores = Stores(source.stores.replica_sets, USERS, postgres, None)
    with patch("eventonight_operator.backup.writer.STORE_WAIT_SECONDS", 0):
        async with aclosing(source.writer()) as writer:
            await writer.archive()
            await source.next_second()
            await writer.archive()
    assert writer.catalogue.plan(None).warning.startswith("PostgreSQL: ")


@pytest.mark.long
async def test_agent_after_gap_reports_it_and_serves_authorized_backups(
    history: History, source: Site
) -> None:
    newest = history.catalogue.select("oplog")[-1]
    await source.repository.download(newest, source.scratch / "newest")
    discarded = replace(newest, sequence=99, positions=dict.fromkeys(newest.positions, 1 << 32))
    await source.repository.upload(source.scratch / "newest", discarded)
    port = free_port()
    environ = {**os.environ, **source.environ, "PORT": str(port)}
    process = await asyncio.create_subprocess_exec(*COMMAND, "agent", env=environ)
    headers = {"Authorization": f"Bearer {api_token(source.environ['RESTIC_PASSWORD'])}"}
    transport = httpx.AsyncHTTPTransport(retries=8)
    client = httpx.AsyncClient(base_url=f"http://127.0.0.1:{port}", transport=transport, timeout=60)

    async def has_second_window() -> bool:
        return len((await client.get("/status")).json()["windows"]) == 2

    async def is_completed() -> bool:
        response = await client.put("/backups/requested", headers=headers)
        return bool(response.json()["phase"] == "Completed")

    try:
        await eventually(has_second_window, seconds=180)
        assert "eventonight_backup_oplog_gap 1.0" in (await client.get("/metrics")).text
        assert (await client.put("/backups/stranger")).status_code == 401
        assert (await client.get("/backups/first", headers=headers)).json()["phase"] == "Completed"
        await eventually(is_completed, seconds=180)
    finally:
        await client.aclose()
        process.terminate()
        await process.wait()
    assert process.returncode == 0
    names = [base.name for base in (await source.repository.catalogue()).usable_bases]
    assert names.count("requested") == 1


@pytest.mark.long
async def test_s3_repository_retains_secrets_and_deleted_image_across_restart(
    other_servers: Servers, destination: Site, tmp_path: Path
) -> None:
    await other_servers.object_store()
    object_store = other_servers.setup.resource.spec.object_store
    keys = other_servers.setup.paths.secret(object_store.secret_ref.name)
    (tmp_path / "secrets").mkdir()
    (tmp_path / "secrets" / "mail.json").write_text('{"password": "made up"}')
    environ = destination.environ | {
        "RESTIC_REPOSITORY": f"s3:{object_store.endpoint}/{object_store.bucket}/repository",
        "AWS_ACCESS_KEY_ID": keys["accessKey"],
        "AWS_SECRET_ACCESS_KEY": keys["secretKey"],
        "S3_ENDPOINT": object_store.endpoint,
        "S3_BUCKET": object_store.bucket,
        "S3_ACCESS_KEY": keys["accessKey"],
        "S3_SECRET_KEY": keys["secretKey"],
        "SECRETS_DIRECTORY": str(tmp_path / "secrets"),
        "RESTORE_ID": "images",
    }
    bucket = S3Store(
        object_store.bucket,
        endpoint=object_store.endpoint,
        access_key_id=keys["accessKey"],
        secret_access_key=keys["secretKey"],
        client_options={"allow_http": True},
    )
    await bucket.put_async("users/picture", b"content")
    output = await programs.run(*COMMAND, "create", environment=environ)
    environ["RESTORE_TARGET"] = json.loads(output.splitlines()[-1])["lastBackupTime"]
    with pytest.raises(programs.ProgramError, match="status 2"):  # The bucket is not empty.
        await programs.run(*COMMAND, "restore", environment=environ)
    await bucket.delete_async("users/picture")
    await programs.run(*COMMAND, "create", environment=environ)

    await programs.run(*COMMAND, "restore", environment=environ)

    assert bytes(await (await bucket.get_async("users/picture")).bytes_async()) == b"content"
    assert b"name: mail" in await programs.run(*COMMAND, "secrets", environment=environ)
    await programs.run(*COMMAND, "restore", environment=environ)  # A retry reuses the bucket.


@pytest.mark.long
async def test_first_pass_removes_lock_of_killed_process(source: Site, folder: Path) -> None:
    process = await asyncio.create_subprocess_exec(
        *("restic", "backup", "--stdin", "--no-cache"),
        stdin=asyncio.subprocess.PIPE,
        env={**os.environ, **source.environ},
    )

    async def is_locked() -> bool:
        return any((folder / "repository" / "locks").glob("?" * 64))

    try:
        await eventually(is_locked)
    finally:
        process.kill()
        await process.communicate()
    await source.writer().archive()
    assert not await is_locked()


async def test_restore_while_original_archives_is_rejected(source: Site, destination: Site) -> None:
    options = AgentSettings(oplog_interval_seconds=DAY)
    writer = Writer(source.repository, source.stores, options, source.scratch, is_continuous=True)
    await writer.archive()
    plan = writer.catalogue.plan(None)
    await writer.archive()
    settings = RestoreSettings(restore_id="copy")
    restore = Restore(
        destination.repository, destination.stores, settings, plan, destination.scratch
    )
    with (
        patch("eventonight_operator.backup.restore.POLL_SECONDS", 0.01),
        pytest.raises(RejectedError, match="still writing backups"),
    ):
        await restore.run()
    assert await destination.sales.list_collection_names() == []


@pytest.mark.parametrize(
    ("interval", "age", "options", "seconds"),
    [
        (60, 25, {}, 95),
        (60, -DAY, {}, 120),
        (60, 120, {}, 0),
        (0, 0, {}, 0),
        (60, 0, {"restore_drill": True}, 0),
        (60, 0, {"restore_orphaned_payments": "List"}, 0),
    ],
)
async def test_restore_waits_only_for_recent_agent_pass(
    history: History, interval: int, age: int, options: dict[str, Any], seconds: int
) -> None:
    catalogue = Catalogue(
        replace(stored, interval=interval) for stored in history.catalogue.snapshots
    )
    plan = catalogue.plan(None)
    repository = AsyncMock(catalogue=AsyncMock(return_value=catalogue))
    settings = RestoreSettings(restore_id="id", **options)
    with (
        patch("eventonight_operator.backup.restore.time") as clock,
        patch("eventonight_operator.backup.restore.asyncio", AsyncMock()) as loop,
    ):
        clock.time.return_value = plan.target + age
        await Restore(repository, AsyncMock(), settings, plan, Path())._check_original_stopped()
    assert sum(call.args[0] for call in loop.sleep.call_args_list) == seconds


@pytest.mark.long
async def test_copy_cannot_take_over_from_original_that_wrote_after_restore(
    source: Site, destination: Site
) -> None:
    await destination.restore()
    await destination.update_markers(state="recovered")
    await source.next_second()
    await source.writer().archive()
    with pytest.raises(RejectedError, match="backup reclaim"):
        await destination.writer().archive()
    await source.writer().archive()


@pytest.mark.long
async def test_original_reclaims_repository_without_gap_or_erasures_of_copy(
    history: History, source: Site, destination: Site
) -> None:
    await destination.restore()
    await destination.update_markers(state="recovered")
    receipt = {"subject": "erased in the copy", "requestedAt": datetime.now(UTC)}
    await destination.stores.users.receipts.insert_one(receipt)
    await destination.sales.orders.insert_one({"_id": "sold by the copy"})
    await destination.writer().back_up("copy")
    agent = Agent(source.writer(), AgentSettings())
    stop = asyncio.Event()

    async def has_conflict() -> bool:
        return agent.status().conflict

    async def has_window() -> bool:
        return bool(agent.status().windows)

    with patch("eventonight_operator.backup.agent.RETRY_SECONDS", 0.1):
        running = asyncio.create_task(agent.run(stop))
        try:
            await eventually(has_conflict, seconds=120)
            agent.request_reclaim()
            await eventually(has_window, seconds=120)
        finally:
            stop.set()
            await running

    assert len(agent.status().windows) == 1
    with pytest.raises(RejectedError, match="another installation"):
        await destination.writer().archive()
    await destination.drop()
    await destination.restore()
    assert await destination.contents() == history.idle_contents
    assert await destination.stores.users.recovery_erasures.distinct("_id") == ["h"]
