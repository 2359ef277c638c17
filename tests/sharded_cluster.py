"""An authenticated MongoDB cluster with two shards and two routers, in place of a stack's mongod.

The first router takes the name and the port of the component `mongod`.
"""

from collections.abc import Sequence
from functools import partial
from typing import Any

from msgspec.structs import replace
from pymongo import AsyncMongoClient
from pymongo.errors import OperationFailure

from eventonight_operator.systems.mongodb.connection import AUTHENTICATION_FAILED
from local import fetch, ports
from local.components import probes
from local.components.databases import TRANSACTION_SECONDS
from local.components.managed_process import LOOPBACK, ManagedProcess
from local.configuration import StackConfig
from local.state.atomic_write import write_atomically
from local.state.stack_paths import StackPaths

CONFIG_SERVER = "config-server"
SHARDS = ("shard-a", "shard-b")
ROUTERS = ("mongod", "mongos-2")
SHARD_BY_SERVICE = {
    "ticketing": "shard-a",
    "interactions": "shard-a",
    "users": "shard-b",
    "events": "shard-b",
    "chat": "shard-b",
    "notifications": "shard-b",
}
TIMEOUT_MS = 60_000
Client = AsyncMongoClient[dict[str, Any]]


class ShardedCluster:
    """Defines the cluster's processes. Their readiness probes also set the cluster up."""

    def __init__(self, paths: StackPaths) -> None:
        self._paths = paths
        self._keyfile = paths.state / "mongod.key"
        names = (CONFIG_SERVER, *SHARDS, ROUTERS[1])
        self._ports = dict(zip(names, ports.free_ports().values(), strict=False))
        self._ports[ROUTERS[0]] = paths.ports["mongod"]

    def host(self, name: str) -> str:
        """Return host:port of a process."""
        return f"{LOOPBACK}:{self._ports[name]}"

    def declared_in(self, setup: StackConfig) -> StackConfig:
        """Return a configuration whose resource uses this cluster."""
        spec = setup.resource.spec
        (replica_set,) = spec.mongodb.replica_sets
        cluster = replace(
            replica_set,
            management="DatabasesAndUsers",
            sharded=True,
            hosts=[self.host(name) for name in ROUTERS],
            keyfile_secret_ref=None,
            databases=[
                replace(database, shard=SHARD_BY_SERVICE[database.user])
                for database in replica_set.databases
            ],
        )
        spec = replace(spec, mongodb=replace(spec.mongodb, replica_sets=[cluster]))
        return StackConfig(replace(setup.resource, spec=spec), setup.paths)

    def components(self, mongod_options: Sequence[str]) -> list[ManagedProcess]:
        """Write the keyfile and return the processes. Starting `mongod` starts all of them."""
        write_atomically(self._keyfile, self._paths.secret("mongodb-keyfile")["key"])
        first, second = ROUTERS
        return [
            self._replica_set(CONFIG_SERVER, "--configsvr", *mongod_options),
            *(self._replica_set(name, "--shardsvr", *mongod_options) for name in SHARDS),
            self._router(second, probes.mongodb(self._ports[second]), after=(CONFIG_SERVER,)),
            self._router(first, self._set_up, after=(*SHARDS, second)),
        ]

    def _command(self, program: str, name: str) -> tuple[str, ...]:
        return (
            str(fetch.program(program)),
            f"--port={self._ports[name]}",
            f"--bind_ip={LOOPBACK}",
            f"--keyFile={self._keyfile}",
            "--nounixsocket",
            "--setParameter=diagnosticDataCollectionEnabled=false",
        )

    def _replica_set(self, name: str, *options: str) -> ManagedProcess:
        command = (
            *self._command("mongod", name),
            f"--replSet={name}",
            f"--dbpath={self._paths.folder(name)}",
            "--wiredTigerCacheSizeGB=0.25",
            "--oplogSize=200",
            f"--setParameter=transactionLifetimeLimitSeconds={TRANSACTION_SECONDS}",
            # An idle shard then delays change streams forever, instead of for ten seconds.
            "--setParameter=writePeriodicNoops=false",
            *options,
        )
        return ManagedProcess(name=name, command=command, ready=partial(self._initiate, name))

    def _router(self, name: str, ready: probes.Probe, after: tuple[str, ...]) -> ManagedProcess:
        command = (
            *self._command("mongos", name),
            f"--configdb={CONFIG_SERVER}/{self.host(CONFIG_SERVER)}",
            # By default, a router notices changed users only after up to 30 seconds.
            "--setParameter=userCacheInvalidationIntervalSecs=1",
        )
        return ManagedProcess(name=name, command=command, ready=ready, after=after)

    async def _initiate(self, name: str) -> None:
        await probes.tcp(self._ports[name])()
        async with Client(self.host(name), directConnection=True, timeoutMS=TIMEOUT_MS) as client:
            hello = await client.admin.command("hello")
            if "setName" not in hello:
                config = {"_id": name, "members": [{"_id": 0, "host": self.host(name)}]}
                await client.admin.command("replSetInitiate", config)
        if not hello["isWritablePrimary"]:
            raise probes.NotReadyError(f"{name} has no primary")

    async def _set_up(self) -> None:
        """Create the administrator and add the shards, unless that has been done."""
        await probes.tcp(self._ports[ROUTERS[0]])()
        host = self.host(ROUTERS[0])
        login = self._paths.secret("mongodb-admin")
        url = f"mongodb://{login['username']}:{login['password']}@{host}"
        try:
            async with Client(url, timeoutMS=TIMEOUT_MS) as client:
                for name in SHARDS:
                    await client.admin.command("addShard", f"{name}/{self.host(name)}")
        except OperationFailure as error:
            if error.code == AUTHENTICATION_FAILED:
                async with Client(host, timeoutMS=TIMEOUT_MS) as client:
                    await client.admin.command(
                        "createUser", login["username"], pwd=login["password"], roles=["root"]
                    )
            raise
