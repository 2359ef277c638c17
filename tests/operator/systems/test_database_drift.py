"""Tests that MongoDB account drift is repaired and undeclared access is reported."""

import uuid
from collections.abc import AsyncIterator
from typing import Any

import msgspec
import pytest
from pymongo import AsyncMongoClient

from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.systems.mongodb import Mongo
from servers import Servers

pytestmark = pytest.mark.system

OWNER = Ownership("default/local")
DATABASE = "eventonight_events"
SCRATCH_DATABASE = "drift_events"
Client = AsyncMongoClient[dict[str, Any]]


@pytest.fixture
async def client(servers: Servers) -> AsyncIterator[Client]:
    opened: Client = AsyncMongoClient(await servers.mongodb())
    async with opened:
        yield opened


async def run_pass(servers: Servers) -> Outcome:
    setup = servers.setup
    outcome = await attempt(
        Mongo(setup.resource.spec.mongodb, setup.paths.secrets),
        ReconcileContext(InMemoryInventory(), OWNER),
    )
    assert not outcome.message, outcome
    return outcome


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"authenticationRestrictions": [{"clientSource": ["192.0.2.1"]}]}, "192.0.2.1"),
        ({"roles": ["read"]}, f"roles: ['read@{SCRATCH_DATABASE}']"),
        ({"pwd": "other"}, "password"),
    ],
)
async def test_modified_database_user_is_repaired(
    servers: Servers, client: Client, change: dict[str, Any], expected: str
) -> None:
    # Use a separate account: restricting the running service's account logs out its connections.
    spec = servers.setup.resource.spec.mongodb
    (replica_set,) = spec.replica_sets
    events = next(database for database in replica_set.databases if database.name == DATABASE)
    scratch = msgspec.structs.replace(events, name=SCRATCH_DATABASE)
    replica_set = msgspec.structs.replace(replica_set, databases=[scratch])
    spec = msgspec.structs.replace(spec, replica_sets=[replica_set])
    system = Mongo(spec, servers.setup.paths.secrets)
    context = ReconcileContext(InMemoryInventory(), OWNER)
    assert (await attempt(system, context)).settled

    await client[SCRATCH_DATABASE].command("updateUser", "events", **change)
    (step,) = (await attempt(system, context)).done
    assert str(step).startswith(f"mongodb: update user rs0/{SCRATCH_DATABASE}/events (")
    assert expected in str(step)
    outcome = await attempt(system, context)
    assert not outcome.message, outcome
    assert outcome.done == outcome.remaining == ()
    await client[SCRATCH_DATABASE].command("dropAllUsersFromDatabase")
    await client.drop_database(SCRATCH_DATABASE)


async def test_dropped_database_is_recreated(servers: Servers, client: Client) -> None:
    spec = servers.setup.resource.spec
    secrets = servers.setup.paths.secrets
    (replica_set,) = spec.mongodb.replica_sets
    events = next(database for database in replica_set.databases if database.name == DATABASE)
    gone = msgspec.structs.replace(events, name=f"gone_{uuid.uuid4().hex[:8]}")
    declared_spec = msgspec.structs.replace(replica_set, databases=[gone])
    system = Mongo(msgspec.structs.replace(spec.mongodb, replica_sets=[declared_spec]), secrets)
    context = ReconcileContext(InMemoryInventory(), OWNER)
    lost = ("create", "database", f"rs0/{gone.name}")
    for expected in (False, True):
        outcome = await attempt(system, context)
        assert outcome.settled
        assert (
            lost in [(action.verb, action.kind, action.name) for action in outcome.done]
        ) is expected
        assert (await attempt(system, context)).done == ()
        await client.drop_database(gone.name)
    await client[gone.name].command("dropUser", events.user)


async def test_database_name_conflict_does_not_block_repairs(
    servers: Servers, client: Client
) -> None:
    declared_spec = servers.setup.resource.spec.mongodb
    secrets = servers.setup.paths.secrets
    (replica_set,) = declared_spec.replica_sets
    foreign = f"theirs_{uuid.uuid4().hex[:8]}"
    await client[foreign].create_collection("things")
    twin = msgspec.structs.replace(replica_set.databases[0], name=foreign.upper())
    more = msgspec.structs.replace(replica_set, databases=[twin, *replica_set.databases])
    system = Mongo(msgspec.structs.replace(declared_spec, replica_sets=[more]), secrets)
    await client[DATABASE].command("updateUser", "events", roles=["dbOwner"])
    context = ReconcileContext(InMemoryInventory(), OWNER)
    message = f"has {foreign}, which differs only in case"
    dry_run = await attempt(system, context, apply=False)
    assert any(action.verb == "blocked" and message in str(action) for action in dry_run.remaining)
    outcome = await attempt(system, context)
    await client[twin.name].command("dropAllUsersFromDatabase")
    await client.drop_database(foreign)
    assert (outcome.reason, outcome.fault) == ("InvalidReference", False)
    assert message in outcome.message
    assert (await run_pass(servers)).done == ()


async def test_wrong_replica_set_name_is_invalid_reference(servers: Servers) -> None:
    """Under a wrong replica set name, databases would look unowned and could be deleted."""
    await servers.mongodb()
    declared_spec = servers.setup.resource.spec.mongodb
    secrets = servers.setup.paths.secrets
    (replica_set,) = declared_spec.replica_sets
    renamed = msgspec.structs.replace(replica_set, name="rs1")
    system = Mongo(msgspec.structs.replace(declared_spec, replica_sets=[renamed]), secrets)
    outcome = await attempt(system, ReconcileContext(InMemoryInventory(), OWNER))
    assert (outcome.reason, outcome.done) == ("InvalidReference", ())
    assert "rs1 is actually named rs0" in outcome.message


BLOCKS: list[tuple[dict[str, Any], dict[str, Any], str]] = [
    (
        {"setUserWriteBlockMode": 1, "global": True},
        {"setUserWriteBlockMode": 1, "global": False},
        "setUserWriteBlockMode",
    ),
    ({"fsync": 1, "lock": True}, {"fsyncUnlock": 1}, "fsyncUnlock"),
]


@pytest.mark.parametrize(("block", "end", "name"), BLOCKS)
async def test_blocked_database_writes_are_reported(
    servers: Servers, client: Client, block: dict[str, Any], end: dict[str, Any], name: str
) -> None:
    await client.admin.command(block)
    blocked = (await run_pass(servers)).health
    await client.admin.command(end)
    unblocked = (await run_pass(servers)).health
    assert blocked
    assert unblocked
    assert (blocked.reason, unblocked.reason) == ("NoPrimary", "AllReady")
    assert blocked.message.endswith(f"unblock them with {name}")


async def test_undeclared_users_with_database_access_are_reported(
    servers: Servers, client: Client
) -> None:
    users = {
        ("admin", "mallory"): ["root"],
        ("admin", "reader"): [{"role": "read", "db": DATABASE}],
        (DATABASE, "second"): ["readWrite"],
        ("admin", "exporter"): ["clusterMonitor", {"role": "read", "db": "local"}],
        ("theirs", "somebody"): ["readWrite"],
    }
    for (database, user), roles in users.items():
        await client[database].command("createUser", user, pwd="x" * 20, roles=roles)
    try:
        outcome = await run_pass(servers)
        assert outcome.ready
        assert outcome.done == ()
        assert sorted(map(str, outcome.remaining)) == [
            f"mongodb: notice user rs0/{notice}"
            for notice in (
                "admin/mallory (is not declared; root@admin)",
                f"admin/reader (is not declared; read@{DATABASE})",
                f"{DATABASE}/second (is not declared; readWrite@{DATABASE})",
            )
        ]
    finally:
        for database, user in users:
            await client[database].command("dropUser", user)
    assert (await run_pass(servers)).remaining == ()
