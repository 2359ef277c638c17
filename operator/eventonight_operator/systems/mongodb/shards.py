"""Creates databases on their declared shards, and reports those that are elsewhere (ADR 118)."""

from collections.abc import Mapping, Sequence
from typing import Any

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.plan import Action, Objects
from eventonight_operator.spec import Database, ReplicaSet
from eventonight_operator.systems.mongodb.connection import Connection
from eventonight_operator.systems.mongodb.members import NAME

MAX_LISTED_SHARDS = 20


def check_server_type(spec: ReplicaSet, host: str, hello: Mapping[str, Any]) -> None:
    """Check a server's ``hello`` response against ``sharded``.

    Raises:
        SystemFaultError: The server is a mongos and the spec expects none, or the reverse.
    """
    is_mongos = hello.get("msg") == "isdbgrid"
    if is_mongos == spec.sharded:
        return
    problem = (
        "is a mongos: set sharded to true, which excludes the built-in backup and restore"
        if is_mongos
        else "is not a mongos: list the cluster's routers, or set sharded to false"
    )
    raise SystemFaultError("InvalidReference", f"mongodb.replicaSets: {host} {problem}")


async def locate(client: Connection, databases: Sequence[str]) -> dict[str, str]:
    """Return the primary shard of each of these databases that exists."""
    rows = client.config.databases.find({"_id": {"$in": databases}})
    return {row["_id"]: row["primary"] async for row in rows}


async def target_shard(client: Connection, database: Database) -> str | None:
    """Return the shard to create a database on, or ``None`` if it exists or declares no shard.

    Raises:
        SystemFaultError: The cluster has no such shard.
    """
    if database.shard is None or await locate(client, [database.name]):
        return None
    if await client.config.shards.find_one({"_id": database.shard}) is None:
        rows = client.config.shards.find().sort("_id").limit(MAX_LISTED_SHARDS)
        names = ", ".join([row["_id"] async for row in rows])
        message = f"the cluster has no shard {database.shard}; choose from: {names}"
        raise SystemFaultError("InvalidReference", message)
    return database.shard


async def place(client: Connection, database: Database) -> None:
    """Create a missing database on its declared shard. Call this before any write to it.

    Raises:
        SystemFaultError: The cluster has no such shard.
    """
    if shard := await target_shard(client, database):
        FENCE.check(NAME)
        # Despite its name, this command shards no collection. It only creates the database.
        await client.admin.command("enableSharding", database.name, primaryShard=shard)


def misplaced(spec: ReplicaSet, observed: Objects) -> list[Action]:
    """Return a notice for each database that exists on another shard than the declared one."""
    notices = []
    for database in spec.databases:
        name = f"{spec.name}/{database.name}"
        actual = observed.get(("database", name), {}).get("shard")
        if actual and database.shard and actual != database.shard:
            message = f"is on shard {actual}, not {database.shard}: move it with movePrimary"
            notices.append(Action(NAME, "notice", "database", name, (message,)))
    return notices
