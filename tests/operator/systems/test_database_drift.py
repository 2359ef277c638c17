"""Whatever keeps a service out of its database is repaired; who else gets in is told of."""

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
Client = AsyncMongoClient[dict[str, Any]]


@pytest.fixture
async def client(servers: Servers) -> AsyncIterator[Client]:
    opened: Client = AsyncMongoClient(await servers.mongodb())
    async with opened:
        yield opened


async def passed(servers: Servers) -> Outcome:
    setup = servers.setup
    outcome = await attempt(
        Mongo(setup.resource.spec.mongodb, setup.paths.secrets),
        ReconcileContext(InMemoryInventory(), OWNER),
    )
    assert not outcome.message, outcome
    return outcome


@pytest.mark.parametrize(
    ("change", "named"),
    [
        ({"authenticationRestrictions": [{"clientSource": ["192.0.2.1"]}]}, "192.0.2.1"),
        ({"roles": ["read"]}, f"roles: ['read@{DATABASE}']"),
        ({"pwd": "other"}, "password"),
    ],
)
async def test_a_service_logs_in_as_declared_again(
    servers: Servers, client: Client, change: dict[str, Any], named: str
) -> None:
    await client[DATABASE].command("updateUser", "events", **change)
    (step,) = (await passed(servers)).done
    assert str(step).startswith("mongodb: update user rs0/eventonight_events/events (")
    assert named in str(step)
    outcome = await passed(servers)
    assert outcome.done == outcome.remaining == ()


async def test_a_database_that_was_dropped_is_made_anew_as_a_loss(
    servers: Servers, client: Client
) -> None:
    spec = servers.setup.resource.spec
    secrets = servers.setup.paths.secrets
    (replica_set,) = spec.mongodb.replica_sets
    events = next(one for one in replica_set.databases if one.name == DATABASE)
    gone = msgspec.structs.replace(events, name=f"gone_{uuid.uuid4().hex[:8]}")
    wanted = msgspec.structs.replace(replica_set, databases=[gone])
    system = Mongo(msgspec.structs.replace(spec.mongodb, replica_sets=[wanted]), secrets)
    terms = ReconcileContext(InMemoryInventory(), OWNER)
    lost = ("create", "database", f"rs0/{gone.name}")
    for expected in (False, True):
        outcome = await attempt(system, terms)
        assert outcome.settled
        assert (lost in [(one.verb, one.kind, one.name) for one in outcome.done]) is expected
        assert (await attempt(system, terms)).done == ()
        await client.drop_database(gone.name)
    await client[gone.name].command("dropUser", events.user)


async def test_a_database_that_cannot_be_made_holds_up_no_repair(
    servers: Servers, client: Client
) -> None:
    wanted = servers.setup.resource.spec.mongodb
    secrets = servers.setup.paths.secrets
    (replica_set,) = wanted.replica_sets
    theirs = f"theirs_{uuid.uuid4().hex[:8]}"
    await client[theirs].create_collection("things")
    twin = msgspec.structs.replace(replica_set.databases[0], name=theirs.upper())
    more = msgspec.structs.replace(replica_set, databases=[twin, *replica_set.databases])
    system = Mongo(msgspec.structs.replace(wanted, replica_sets=[more]), secrets)
    await client[DATABASE].command("updateUser", "events", roles=["dbOwner"])
    terms = ReconcileContext(InMemoryInventory(), OWNER)
    words = f"has {theirs}, which differs only in case"
    foreseen = await attempt(system, terms, apply=False)
    assert any(one.verb == "blocked" and words in str(one) for one in foreseen.remaining)
    outcome = await attempt(system, terms)
    await client[twin.name].command("dropAllUsersFromDatabase")
    await client.drop_database(theirs)
    assert (outcome.reason, outcome.fault) == ("InvalidReference", False)
    assert words in outcome.message
    assert (await passed(servers)).done == ()


async def test_a_set_that_calls_itself_otherwise_is_no_reference(servers: Servers) -> None:
    """By another name its databases would look like nobody's, and go with whoever declared them."""
    await servers.mongodb()
    wanted = servers.setup.resource.spec.mongodb
    secrets = servers.setup.paths.secrets
    (replica_set,) = wanted.replica_sets
    renamed = msgspec.structs.replace(replica_set, name="rs1")
    system = Mongo(msgspec.structs.replace(wanted, replica_sets=[renamed]), secrets)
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
async def test_blocked_writes_are_told_of(
    servers: Servers, client: Client, block: dict[str, Any], end: dict[str, Any], name: str
) -> None:
    await client.admin.command(block)
    held = (await passed(servers)).health
    await client.admin.command(end)
    free = (await passed(servers)).health
    assert held
    assert free
    assert (held.reason, free.reason) == ("NoPrimary", "AllReady")
    assert held.message.endswith(f"unblock them with {name}")


async def test_accounts_of_others_that_reach_our_databases_are_told_of(
    servers: Servers, client: Client
) -> None:
    made = {
        ("admin", "mallory"): ["root"],
        ("admin", "reader"): [{"role": "read", "db": DATABASE}],
        (DATABASE, "second"): ["readWrite"],
        ("admin", "exporter"): ["clusterMonitor", {"role": "read", "db": "local"}],
        ("theirs", "somebody"): ["readWrite"],
    }
    for (database, user), roles in made.items():
        await client[database].command("createUser", user, pwd="x" * 20, roles=roles)
    try:
        outcome = await passed(servers)
        assert outcome.ready
        assert outcome.done == ()
        assert sorted(map(str, outcome.remaining)) == [
            f"mongodb: notice user rs0/{one}"
            for one in (
                "admin/mallory (is not declared; root@admin)",
                f"admin/reader (is not declared; read@{DATABASE})",
                f"{DATABASE}/second (is not declared; readWrite@{DATABASE})",
            )
        ]
    finally:
        for database, user in made:
            await client[database].command("dropUser", user)
    assert (await passed(servers)).remaining == ()
