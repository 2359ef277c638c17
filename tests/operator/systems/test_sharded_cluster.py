"""The operator on a real sharded cluster, with the account that the guide describes."""

import json
import re
import uuid
from collections.abc import AsyncIterator, Mapping
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from pymongo.errors import OperationFailure

from client import eventually
from eventonight_operator.backup.errors import RejectedError
from eventonight_operator.backup.repository import Repository
from eventonight_operator.backup.restore import Restore
from eventonight_operator.backup.settings import AgentSettings
from eventonight_operator.backup.stores import connect
from eventonight_operator.backup.writer import Writer
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt, removal
from eventonight_operator.spec import Database
from eventonight_operator.spec.status import DatabaseShard
from eventonight_operator.spec.value_types import SecretRef
from eventonight_operator.status import status_fields
from eventonight_operator.status.conditions import LastResult
from eventonight_operator.systems.mongodb import Mongo, connection
from local.configuration import ROOT
from servers import Servers
from sharded_cluster import SHARD_BY_SERVICE, SHARDS, Client

GUIDE = ROOT / "docs/guides/sharded-mongodb.md"
OPERATOR_LOGIN = {"username": "eventonight", "password": "operator"}
FIRST, SECOND = SHARDS


@pytest.fixture(scope="module")
async def root(sharded: Servers) -> AsyncIterator[Client]:
    """The cluster's administrator, which has created the operator's account from the guide."""
    role, user = map(json.loads, re.findall(r"(?s)\.create\w+\((\{.*?\n *\})\)", _guide()))
    async with Client(await sharded.mongodb()) as client:
        await client.admin.command("createRole", role.pop("role"), **role)
        await client.admin.command("createUser", user.pop("user"), **user)
        yield client


def _guide() -> str:
    return GUIDE.read_text().replace("passwordPrompt()", json.dumps(OPERATOR_LOGIN["password"]))


class Site:
    """One database in the cluster, with its Secrets and its inventory."""

    def __init__(self, servers: Servers, root: Client) -> None:
        self.name = f"t_{uuid.uuid4().hex[:8]}"
        self.login = {"username": "service", "password": "first"}
        self.context = ReconcileContext(InMemoryInventory(), Ownership(f"default/{self.name}"))
        self._mongodb = servers.setup.resource.spec.mongodb
        self._root = root

    async def get(self, name: str) -> Mapping[str, str]:
        return self.login if name == self.name else OPERATOR_LOGIN

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        raise AssertionError((name, data))

    def system(self, shard: str | None, **fields: Any) -> Mongo:
        secret = SecretRef(name=self.name)
        database = Database(name=self.name, user="service", secret_ref=secret, shard=shard)
        cluster = replace(self._mongodb.replica_sets[0], databases=[database], **fields)
        return Mongo(replace(self._mongodb, replica_sets=[cluster]), self)

    async def reconcile(self, shard: str | None, **fields: Any) -> Outcome:
        """Run a pass. The outcome omits the notice about the cluster's own administrator."""
        outcome = await attempt(self.system(shard, **fields), self.context)
        remaining = tuple(step for step in outcome.remaining if step.name != "rs0/admin/admin")
        return replace(outcome, remaining=remaining)

    async def shard(self) -> str | None:
        row = await self._root.config.databases.find_one({"_id": self.name})
        return None if row is None else str(row["primary"])

    async def accepted_by(self, login: Mapping[str, str]) -> int:
        """Return the number of routers through which a login can write."""
        count = 0
        for host in self._mongodb.replica_sets[0].hosts:
            url = f"mongodb://{login['username']}:{login['password']}@{host}/{self.name}"
            async with Client(url) as client:
                try:
                    await client[self.name].logins.insert_one({})
                except OperationFailure:
                    continue
            count += 1
        return count


@pytest.fixture
def site(sharded: Servers, root: Client) -> Site:
    return Site(sharded, root)


async def test_each_service_database_is_on_its_declared_shard(
    sharded: Servers, root: Client
) -> None:
    (cluster,) = sharded.setup.resource.spec.mongodb.replica_sets
    listing = (await root.admin.command("listDatabases"))["databases"]
    stored_on = {database["name"]: list(database["shards"]) for database in listing}
    for database in cluster.databases:
        assert stored_on[database.name] == [SHARD_BY_SERVICE[database.user]]


@pytest.mark.parametrize("shard", [*SHARDS, None])
async def test_new_database_is_placed_reported_and_removed(site: Site, shard: str | None) -> None:
    outcome = await site.reconcile(shard)
    actual = await site.shard()
    assert outcome.ready, outcome
    assert actual is not None
    assert shard in {actual, None}
    assert status_fields.shards(LastResult(1, outcome), None) == [
        DatabaseShard(database=site.name, shard=actual)
    ]
    assert await site.accepted_by(site.login) == 2
    assert list((await site.system(shard).member_states("rs0")).values()) == ["MONGOS"]
    again = await site.reconcile(shard)
    assert again.done == again.remaining == ()

    assert (await removal(site.system(shard), site.context, 60)).settled
    assert await site.shard() is None


async def test_changed_shard_moves_nothing_and_is_reported_until_move_primary(
    site: Site, root: Client
) -> None:
    await site.reconcile(FIRST)
    await root[site.name].orders.insert_one({"_id": "paid"})
    await root[site.name].orders.create_index("expiresAt", expireAfterSeconds=60)

    outcome = await site.reconcile(SECOND)
    assert outcome.ready
    assert outcome.done == ()
    (notice,) = outcome.remaining
    assert f"is on shard {FIRST}, not {SECOND}" in str(notice)
    assert await site.shard() == FIRST

    await root.admin.command("movePrimary", site.name, to=SECOND)
    outcome = await site.reconcile(SECOND)
    assert outcome.ready
    assert outcome.done == outcome.remaining == ()
    assert await root[site.name].orders.find_one() == {"_id": "paid"}
    assert "expiresAt_1" in await root[site.name].orders.index_information()


async def test_existing_database_on_other_shard_is_adopted_in_place(
    site: Site, root: Client
) -> None:
    await root.admin.command("enableSharding", site.name, primaryShard=FIRST)
    await root[site.name].orders.insert_one({"_id": "paid"})
    outcome = await site.reconcile(SECOND)
    assert outcome.ready
    assert [action.verb for action in outcome.remaining] == ["notice"]
    assert await site.accepted_by(site.login) == 2
    await removal(site.system(SECOND), site.context, 60)
    assert await site.shard() == FIRST
    assert await root[site.name].orders.find_one() == {"_id": "paid"}


async def test_unknown_shard_creates_neither_database_nor_user(site: Site) -> None:
    message = f"the cluster has no shard typo; choose from: {FIRST}, {SECOND}"
    dry_run = await attempt(site.system("typo"), site.context, apply=False)
    assert any(message in str(action) for action in dry_run.remaining)
    outcome = await site.reconcile("typo")
    assert outcome.reason == "InvalidReference"
    assert message in outcome.message
    assert await site.accepted_by(site.login) == 0
    assert await site.shard() is None

    assert (await site.reconcile(SECOND)).ready
    assert await site.shard() == SECOND


@pytest.mark.parametrize("shard", SHARDS)
async def test_dropped_database_is_recreated_on_its_shard(
    site: Site, root: Client, shard: str
) -> None:
    await site.reconcile(shard)
    await root.drop_database(site.name)
    outcome = await site.reconcile(shard)
    assert ("create", "database") in [(action.verb, action.kind) for action in outcome.done]
    assert await site.shard() == shard


async def test_rotation_replaces_the_account_on_every_router(site: Site) -> None:
    await site.reconcile(FIRST)
    old_login = site.login
    assert await site.accepted_by(old_login) == 2
    site.login = {"username": "service~2", "password": "second"}
    assert (await site.reconcile(FIRST)).ready
    assert await site.accepted_by(site.login) == 2

    async def is_revoked() -> bool:
        return await site.accepted_by(old_login) == 0

    await eventually(is_revoked)


@pytest.mark.parametrize("management", ["Full", "DatabasesAndUsers"])
async def test_undeclared_mongos_is_invalid_reference(
    site: Site, management: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connection, "ELECTION_MS", 100)
    outcome = await site.reconcile(None, sharded=False, management=management)
    assert (outcome.reason, outcome.done) == ("InvalidReference", ())
    assert "is a mongos: set sharded to true" in outcome.message


async def test_replica_set_declared_as_sharded_is_invalid_reference(servers: Servers) -> None:
    await servers.mongodb()
    mongodb = servers.setup.resource.spec.mongodb
    cluster = replace(mongodb.replica_sets[0], management="DatabasesAndUsers", sharded=True)
    system = Mongo(replace(mongodb, replica_sets=[cluster]), servers.setup.paths.secrets)
    outcome = await attempt(system, ReconcileContext(InMemoryInventory(), Ownership("a/b")))
    assert (outcome.reason, outcome.done) == ("InvalidReference", ())
    assert "is not a mongos" in outcome.message


async def test_backup_and_restore_reject_mongos_before_writing(
    sharded: Servers, site: Site, tmp_path: Path
) -> None:
    environ = {
        "RESTIC_REPOSITORY": str(tmp_path / "repository"),
        "RESTIC_PASSWORD": "secret",
        "USERS_DATABASE": site.name,
        "MONGO_0_URL": f"mongodb://127.0.0.1:{sharded.setup.paths.ports['mongod']}",
        "MONGO_0_USERNAME": OPERATOR_LOGIN["username"],
        "MONGO_0_PASSWORD": OPERATOR_LOGIN["password"],
        "MONGO_0_DATABASES": site.name,
    }
    repository = Repository(environ, tmp_path)
    unused: Any = None
    async with connect(environ, tmp_path) as stores:
        with pytest.raises(RejectedError, match="do not support a sharded cluster"):
            await Writer(repository, stores, AgentSettings(), tmp_path).back_up("first")
        with pytest.raises(RejectedError, match="do not support a sharded cluster"):
            await Restore(repository, stores, unused, unused, tmp_path).run()
    assert await site.shard() is None
    assert not (tmp_path / "repository").exists()
