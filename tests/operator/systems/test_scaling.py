"""Tests for scaling and recovering a replica set of real mongod processes."""

import asyncio
import contextlib
import itertools
import secrets as randomness
import shutil
import subprocess
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import msgspec
import pytest
from pymongo import AsyncMongoClient, WriteConcern
from pymongo.errors import PyMongoError

from client import eventually
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.pod_counts import PodCounts
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.spec import MongoDB
from eventonight_operator.systems.mongodb import Mongo, connection
from eventonight_operator.systems.mongodb.replicaset import MAX_LEARNER_LAG
from local import fetch
from local.ports import free_ports

pytestmark = pytest.mark.system

OWNER = Ownership("default/test")
MAX_MEMBERS = 5
ADMIN = {"username": "admin", "password": "admin-of-the-test"}


class FakeStatefulSet:
    """Simulates a StatefulSet by starting and stopping mongod processes."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.ports = list(free_ports().values())[:MAX_MEMBERS]
        self.hosts = [f"127.0.0.1:{port}" for port in self.ports]
        self.key = randomness.token_hex(64)
        self.running: list[subprocess.Popen[bytes]] = []
        self.desired: list[int] = []
        self.orphaned: list[str] = []
        self.options: tuple[str, ...] = ()

    async def pods(self, _: str) -> PodCounts:
        return PodCounts(self.desired[-1] if self.desired else 0, len(self.running))

    async def scale(self, _: str, replicas: int) -> None:
        self.desired.append(replicas)
        while len(self.running) < replicas:
            self._start(len(self.running), *self.options)
        if self.running[replicas:]:
            async with admin(self) as client:
                config = (await client.admin.command("replSetGetConfig"))["config"]
            members = {member["host"] for member in config["members"]}
            self.orphaned += members.intersection(self.hosts[replicas:])
        for process in self.running[replicas:]:
            process.terminate()
            await asyncio.to_thread(process.wait, 30)
        del self.running[replicas:]

    def _start(self, number: int, *options: str) -> None:
        home = self.folder / str(number)
        home.mkdir(exist_ok=True)
        keyfile = home / "key"
        if not keyfile.exists():
            keyfile.write_text(self.key)
            keyfile.chmod(0o400)
        args = [str(fetch.program("mongod")), "--dbpath", str(home), "--replSet", "rs0"]
        args += ["--port", str(self.ports[number]), "--bind_ip", "127.0.0.1", "--auth"]
        args += ["--keyFile", str(keyfile), "--nounixsocket", "--wiredTigerCacheSizeGB", "0.25"]
        args += ["--oplogSize", "50", "--setParameter", "diagnosticDataCollectionEnabled=false"]
        args += ["--setParameter", "enableTestCommands=1"]
        log = (self.folder / f"{number}.log").open("ab")
        self.running.append(subprocess.Popen([*args, *options], stdout=log, stderr=log))

    def restart_unnamed(self) -> None:
        """Restart all members unable to recognize their own host names, as when DNS lags."""
        self.stop()
        count = len(self.running)
        self.running = []
        for number in range(count):
            self._start(number, "--setParameter", 'failpoint.failIsSelfCheck={"mode":"alwaysOn"}')

    async def reinstall(self, *lost: int) -> None:
        """Simulate a reinstallation: delete the ``lost`` volumes and start a single pod."""
        self.stop()
        self.running = []
        for number in lost:
            shutil.rmtree(self.folder / str(number))
        await self.scale("mongodb", 1)

    def stop(self) -> None:
        for process in self.running:
            process.kill()
            process.wait(timeout=20)


class Secrets:
    """Secrets in memory."""

    def __init__(self, key: str) -> None:
        self.data: dict[str, dict[str, str]] = {
            "admin": ADMIN,
            "key": {"key": key},
            "users": {"username": "users", "password": "users-of-the-test"},
        }

    async def get(self, name: str) -> dict[str, str] | None:
        return self.data.get(name)

    async def put(self, name: str, data: Any) -> None:
        self.data[name] = dict(data)


def system(pods: FakeStatefulSet, store: Secrets, members: int, **other: Any) -> Mongo:
    replica_set = {
        "name": "rs0",
        "members": members,
        "hosts": pods.hosts[:members],
        "statefulSet": {"name": "mongodb"},
        "keyfileSecretRef": {"name": "key"},
        "adminSecretRef": {"name": "admin"},
        "databases": [{"name": "d", "user": "users", "secretRef": {"name": "users"}}],
    }
    return Mongo(
        msgspec.convert({"replicaSets": [replica_set | other]}, MongoDB), store, scaler=pods
    )


def admin(pods: FakeStatefulSet) -> AsyncMongoClient[dict[str, Any]]:
    return AsyncMongoClient(pods.hosts[:3], replicaSet="rs0", **ADMIN, timeoutMS=20_000)  # type: ignore[arg-type]


async def reconcile_until_ready(
    pods: FakeStatefulSet, store: Secrets, members: int, owner: Ownership = OWNER
) -> list[Outcome]:
    mongo = system(pods, store, members)
    outcomes = []

    async def settled() -> bool:
        outcomes.append(await attempt(mongo, ReconcileContext(InMemoryInventory(), owner)))
        return outcomes[-1].ready

    await eventually(settled, seconds=120, every=0.5)
    return outcomes


@pytest.fixture
async def pods(tmp_path: Path) -> AsyncIterator[FakeStatefulSet]:
    fetch.fetch_all(lambda _: None)
    stateful_set = FakeStatefulSet(tmp_path)
    yield stateful_set
    stateful_set.stop()


@pytest.mark.long
async def test_scaling_under_load_loses_no_acknowledged_write(pods: FakeStatefulSet) -> None:
    store = Secrets(pods.key)
    await reconcile_until_ready(pods, store, 3)
    assert pods.desired == [3]
    acknowledged: list[int] = []
    stop = asyncio.Event()
    gap = 0.0

    async def write() -> None:
        nonlocal gap
        loop = asyncio.get_running_loop()
        async with admin(pods) as client:
            rows = client["d"].get_collection("rows", write_concern=WriteConcern("majority"))
            last = loop.time()
            for number in itertools.count():
                if stop.is_set():
                    return
                with contextlib.suppress(PyMongoError):
                    await rows.insert_one({"_id": number})
                    acknowledged.append(number)
                    gap = max(gap, loop.time() - last)
                    last = loop.time()
                await asyncio.sleep(0.02)

    writing = asyncio.create_task(write())
    await reconcile_until_ready(pods, store, 5)
    await reconcile_until_ready(pods, store, 3)
    # Make the last member primary, so that it must step down before it is removed.
    async with admin(pods) as client:
        await make_primary(client, pods.hosts[2])
    outcomes = await reconcile_until_ready(pods, store, 1)
    stop.set()
    await writing
    actions = [str(action) for outcome in outcomes for action in outcome.done]
    step_down = next(n for n, action in enumerate(actions) if "steps down" in action)
    removal = next(
        n for n, action in enumerate(actions) if f"delete member rs0/{pods.hosts[2]}" in action
    )
    assert step_down < removal
    assert pods.desired == [3, 4, 5, 4, 3, 2, 1]
    # No pod was stopped while its member was still in the configuration.
    assert pods.orphaned == []
    async with admin(pods) as client:
        stored = await client["d"]["rows"].count_documents({"_id": {"$in": acknowledged}})
    assert stored == len(acknowledged) > 0
    assert gap <= 20


@pytest.mark.long
@pytest.mark.parametrize("lost", [(), (0,)], ids=["all volumes", "without the first volume"])
async def test_three_member_replica_set_recovers_after_reinstallation(
    pods: FakeStatefulSet, lost: tuple[int, ...]
) -> None:
    """The first pod alone cannot elect a primary, which is needed to write new owner markers."""
    store = Secrets(pods.key)
    await reconcile_until_ready(pods, store, 3)
    async with admin(pods) as client:
        durable = WriteConcern(3, j=True)
        await client["d"].get_collection("rows", write_concern=durable).insert_one({})
    await pods.reinstall(*lost)
    outcomes = await reconcile_until_ready(pods, store, 3, Ownership("default/test", "another-uid"))
    assert {action.kind for outcome in outcomes for action in outcome.done} == {"pods", "owner"}
    async with admin(pods) as client:
        assert await client["d"]["rows"].count_documents({}) == 1


@pytest.mark.long
async def test_member_with_stale_volume_votes_only_after_catching_up(pods: FakeStatefulSet) -> None:
    """If a lagging secondary could vote, majority writes would wait for it to catch up."""
    store = Secrets(pods.key)
    await reconcile_until_ready(pods, store, 3)
    await reconcile_until_ready(pods, store, 1)
    pods.options = ("--setParameter", 'failpoint.stopReplProducer={"mode":"alwaysOn"}')
    mongo = system(pods, store, 3)
    await asyncio.sleep(MAX_LEARNER_LAG.total_seconds() + 1)  # Let the volume become stale.

    async with admin(pods) as client:
        rows = client["d"].get_collection("rows", write_concern=WriteConcern("majority"))

        async def is_waited_for() -> bool:
            await rows.insert_one({})
            outcome = await attempt(mongo, ReconcileContext(InMemoryInventory(), OWNER))
            assert not outcome.ready
            return outcome.health is not None and "CATCHING_UP" in outcome.health.message

        await eventually(is_waited_for, seconds=60, every=0.5)
        assert await is_waited_for()
        assert pods.desired[-1] == 2
        pods.options = ()
        direct_options: Any = {**ADMIN, "directConnection": True}
        async with AsyncMongoClient[Any](pods.hosts[1], **direct_options) as late:
            await late.admin.command("configureFailPoint", "stopReplProducer", mode="off")
        await reconcile_until_ready(pods, store, 3)
        assert (await client.admin.command("replSetGetStatus"))["votingMembersCount"] == 3


async def make_primary(client: AsyncMongoClient[dict[str, Any]], host: str) -> None:
    """Raise a member's priority and wait until it becomes primary."""
    config = (await client.admin.command("replSetGetConfig"))["config"]
    for member in config["members"]:
        member["priority"] = 5 if member["host"] == host else 1
    config["version"] += 1
    await client.admin.command("replSetReconfig", config)

    async def leads() -> bool:
        status = await client.admin.command("replSetGetStatus")
        return any(m["name"] == host and m["stateStr"] == "PRIMARY" for m in status["members"])

    await eventually(leads, seconds=60, every=0.5)


async def test_admin_password_is_reset_using_keyfile(pods: FakeStatefulSet) -> None:
    store = Secrets(pods.key)
    await reconcile_until_ready(pods, store, 1)
    store.data["admin"] = {**ADMIN, "password": "another-one"}
    await reconcile_until_ready(pods, store, 1)
    client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(
        pods.hosts[0], directConnection=True, username="admin", password="another-one"
    )
    async with client:
        await client.admin.command("connectionStatus")


@pytest.mark.long
@pytest.mark.parametrize("members", [1, 3])
async def test_manually_changed_member_host_is_restored(
    pods: FakeStatefulSet, members: int
) -> None:
    """A wrong host in the replica set configuration can make the member unreachable."""
    store = Secrets(pods.key)
    await reconcile_until_ready(pods, store, members)
    direct_options: Any = {**ADMIN, "directConnection": True}
    client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(pods.hosts[0], **direct_options)
    async with client:
        config = (await client.admin.command("replSetGetConfig"))["config"]
        config["members"][0]["host"] = pods.hosts[0].replace("127.0.0.1", "localhost")
        config["version"] += 1
        await client.admin.command("replSetReconfig", config)
        outcomes = await reconcile_until_ready(pods, store, members)
        actions = [str(action) for outcome in outcomes for action in outcome.done]
        assert len(actions) == 1
        assert "update member rs0/127.0.0.1" in actions[0]
        config = (await client.admin.command("replSetGetConfig"))["config"]
        assert [member["host"] for member in config["members"]] == pods.hosts[:members]


@pytest.mark.long
@pytest.mark.parametrize("members", [1, 3])
async def test_members_that_failed_self_lookup_recover_with_their_data(
    pods: FakeStatefulSet, members: int
) -> None:
    """Members that cannot find their own host look uninitialized, but must not be re-initiated."""
    store = Secrets(pods.key)
    await reconcile_until_ready(pods, store, members)
    async with admin(pods) as client:
        await (
            client["d"]
            .get_collection("rows", write_concern=WriteConcern("majority"))
            .insert_one({})
        )
    pods.restart_unnamed()

    async def is_planned() -> bool:
        inventory = InMemoryInventory()
        await inventory.replace("mongodb", frozenset({"mongodb/database/rs0/d"}), frozenset())
        context = ReconcileContext(inventory, OWNER)
        outcome = await attempt(system(pods, store, members), context, apply=False)
        return [action.kind for action in outcome.remaining] == ["configuration"]

    await eventually(is_planned, seconds=60, every=0.5)
    direct_options: Any = {**ADMIN, "directConnection": True}
    for host in pods.hosts[:members]:
        async with AsyncMongoClient[dict[str, Any]](host, **direct_options) as client:
            await client.admin.command("configureFailPoint", "failIsSelfCheck", mode="off")
    outcomes = await reconcile_until_ready(pods, store, members)
    assert {action.kind for outcome in outcomes for action in outcome.done} == {"configuration"}
    async with admin(pods) as client:
        assert await client["d"]["rows"].count_documents({}) == 1


async def test_initiated_replica_set_without_users_gets_admin_without_keyfile(
    pods: FakeStatefulSet,
) -> None:
    await pods.scale("mongodb", 1)
    config = {"_id": "rs0", "members": [{"_id": 0, "host": pods.hosts[0]}]}
    async with AsyncMongoClient[Any](pods.hosts[0], directConnection=True) as client:
        await client.admin.command("replSetInitiate", config)
    store = Secrets(pods.key)
    mongo = system(pods, store, 1, keyfileSecretRef=None)

    async def is_ready() -> bool:
        return (await attempt(mongo, ReconcileContext(InMemoryInventory(), OWNER))).ready

    await eventually(is_ready, seconds=60, every=0.5)
    store.data["admin"] = ADMIN | {"password": "another-one"}
    assert "DatabaseUnauthorized" in str(
        await attempt(mongo, ReconcileContext(InMemoryInventory(), OWNER))
    )


async def test_password_rejected_by_scram_is_reported_as_invalid_secret(
    pods: FakeStatefulSet,
) -> None:
    store = Secrets(pods.key)
    await reconcile_until_ready(pods, store, 1)
    store.data["users"]["password"] = "party-\N{PARTY POPPER}"
    outcome = await attempt(system(pods, store, 1), ReconcileContext(InMemoryInventory(), OWNER))
    assert (outcome.reason, outcome.fault) == ("SecretInvalid", False)
    assert "secret users" in outcome.message


async def test_recovering_replica_set_reports_no_primary(pods: FakeStatefulSet) -> None:
    store = Secrets(pods.key)
    await reconcile_until_ready(pods, store, 1)
    login = connection.Login(ADMIN)
    async with AsyncMongoClient[Any](pods.hosts[0], directConnection=True, **login) as client:
        await client.admin.command("replSetStepDown", 600, force=True)
        await client.admin.command("replSetMaintenance", value=True)
    outcome = await attempt(system(pods, store, 1), ReconcileContext(InMemoryInventory(), OWNER))
    assert outcome.reason == "NoPrimary"
    assert "is RECOVERING" in outcome.message
