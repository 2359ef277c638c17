"""Reads the state of one MongoDB replica set and applies changes to it."""

import asyncio
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import asynccontextmanager
from datetime import timedelta
from typing import Any, Protocol

import msgspec
from pymongo.asynchronous.database import AsyncDatabase
from pymongo.errors import OperationFailure, PyMongoError, ServerSelectionTimeoutError

from eventonight_operator.engine import ownership
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.plan import Action, Fields, Key
from eventonight_operator.engine.pod_counts import PodCounts
from eventonight_operator.engine.secretstore import (
    SecretStore,
    active_login,
    other_login,
)
from eventonight_operator.spec import ReplicaSet
from eventonight_operator.spec.mongodb import MAX_MEMBERS, Database
from eventonight_operator.systems.mongodb import connection, shards
from eventonight_operator.systems.mongodb.accounts import (
    AS_IN_SECRET,
    MARKER_COLLECTION,
    Accounts,
    user_name,
)
from eventonight_operator.systems.mongodb.connection import Connection, Connector, Login
from eventonight_operator.systems.mongodb.members import CATCHING_UP, NAME, ReplicaSetView

ALREADY_INITIALIZED = 23
NOT_YET_INITIALIZED = 94
# replSetGetConfig errors from a new server, which has neither a configuration nor users.
UNCONFIGURED = {NOT_YET_INITIALIZED, connection.AUTHENTICATION_FAILED}
WRITES_BLOCKED = 2
STEP_DOWN_SECONDS = 60
CATCH_UP_SECONDS = 10
# Tags new members awaiting promotion, to distinguish them from deliberately non-voting ones.
LEARNER = "eventonightLearner"
# Allow for heartbeats reporting replication progress only every 2 s, in whole seconds.
MAX_LEARNER_LAG = timedelta(seconds=5)


class Scaler(Protocol):
    """Reads and changes the size of the StatefulSets that run replica sets."""

    async def pods(self, stateful_set: str) -> PodCounts:
        """Return the StatefulSet's desired and current pod counts.

        Raises:
            SystemFaultError: The StatefulSet does not exist.
        """
        ...

    async def scale(self, stateful_set: str, replicas: int) -> None:
        """Set the desired number of pods."""
        ...


def desired(replica_set: ReplicaSet) -> list[tuple[Key, Fields]]:
    """Return the desired objects of a replica set: the set, its administrator and its users."""
    objects: list[tuple[Key, Fields]] = [
        (("replica-set", replica_set.name), {}),
        (("administrator", replica_set.name), {"password": AS_IN_SECRET}),
    ]
    for database in replica_set.databases:
        fields = {
            "password": AS_IN_SECRET,
            "roles": [f"readWrite@{database.name}"],
            "authenticationRestrictions": [],
        }
        objects.append((("user", user_name(replica_set, database)), fields))
    return objects


class ReplicaSetClient:
    """Observes and changes one MongoDB replica set.

    Args:
        spec: The replica set's section of the resource.
        secrets: The secret store.
        namespace: Namespace of the StatefulSet.
        scaler: Scales the StatefulSet, or ``None`` if the hosts are managed externally.
    """

    def __init__(
        self, spec: ReplicaSet, secrets: SecretStore, namespace: str, scaler: Scaler | None
    ) -> None:
        self._declared = spec
        # The spec with each username replaced by its active account (`name` or `name~2`).
        self.spec = spec
        self.addresses = spec.addresses(namespace)
        self._connector = Connector(spec, secrets)
        self._accounts = Accounts(spec, secrets, self._connector)
        self._secrets = secrets
        self._namespace = namespace
        self._scaler = scaler
        self._known: list[str] = []
        self._renamed: dict[str, str] = {}
        self._best = self.addresses[0]

    async def resolve_accounts(self) -> None:
        """Look up each database user's active account name (``name`` or ``name~2``)."""
        databases = [
            msgspec.structs.replace(
                database,
                user=await active_login(self._secrets, database.secret_ref.name, database.user),
            )
            for database in self._declared.databases
        ]
        self.spec = msgspec.structs.replace(self._declared, databases=databases)
        self._accounts.spec = self.spec

    def retired(self) -> dict[str, str]:
        """Map each user's inactive account name to the name of the user's Secret.

        Credential rotation switches a user between ``name`` and ``name~2``. The inactive name is
        the one that the Secret does not contain.
        """
        pairs = zip(self._declared.databases, self.spec.databases, strict=True)
        return {
            f"{self.spec.name}/{old.name}/{other_login(old.user, new.user)}": old.secret_ref.name
            for old, new in pairs
        }

    def hosts(self, pods: PodCounts | None) -> list[str]:
        """Return host:port of the desired members and of any surplus StatefulSet pods."""
        return self.spec.addresses(self._namespace, pods.desired if pods else 0)

    def _pods_needed(self, members: Collection[str]) -> int:
        possible = enumerate(self.spec.addresses(self._namespace, MAX_MEMBERS), start=1)
        return max((count for count, host in possible if host in members), default=0)

    async def observe(self) -> dict[Key, Fields]:
        """Read the replica set's members, users and databases."""
        await self.resolve_accounts()
        if not self.spec.manages_members:
            return await self._observe_primary()
        name = self.spec.name
        pods = await self._pods()
        hellos = await self._hello_all(self.hosts(pods), pods)
        non_members = tuple(host for host, hello in hellos.items() if not hello.get("setName"))
        members = [host for host in hellos if host not in non_members]
        if not members:
            return {("view", name): {"view": await self._without_members(non_members, pods)}}
        self._check_name(hellos[members[0]]["setName"])
        best = max(members, key=lambda host: _read_priority(hellos[host]))
        objects: dict[Key, Fields] = {("replica-set", name): {}}
        view = ReplicaSetView({best: "UNKNOWN"}, non_members, pods)
        login, matches = await self._accounts.administrator(best)
        if login is not None:
            objects["administrator", name] = {"password": AS_IN_SECRET if matches else "other"}
            async with self._connector.direct(best, login) as client:
                status = await client.admin.command("replSetGetStatus")
                view = _membership(status, await _config(client))
                self._renamed = _renamed(hellos, view.states)
                blocked = await _writes_blocked_by(client)
                view = msgspec.structs.replace(
                    view, reachable=non_members, pods=pods, renamed=self._renamed, blocked=blocked
                )
                _check_readable(hellos[best], view)
                objects |= await self._accounts.observe(client, best)
        self._known = list(view.states)
        self._best = best
        needed = self._pods_needed({*view.states, *hellos[best].get("hosts", ())})
        return objects | {
            ("view", name): {"view": msgspec.structs.replace(view, pods_needed=needed)}
        }

    async def _observe_primary(self) -> dict[Key, Fields]:
        """Read the users and databases, without commands that need cluster privileges."""
        name = self.spec.name
        async with self._primary(await self._accounts.admin_login()) as client:
            host = await self._primary_host(client)
            return {
                ("replica-set", name): {},
                ("administrator", name): {"password": AS_IN_SECRET},
                ("view", name): {"view": ReplicaSetView({host: "PRIMARY"})},
                **await self._accounts.observe(client, host),
            }

    async def _primary_host(self, client: Connection) -> str:
        """Return the host of the primary, or of a mongos in a sharded cluster."""
        hello = await client.admin.command("hello")
        shards.check_server_type(self.spec, self.addresses[0], hello)
        if self.spec.sharded:
            host, port = min(client.nodes)
            return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
        if "setName" not in hello:
            message = f"mongodb.replicaSets: {self.addresses[0]} is not a replica set"
            raise SystemFaultError("InvalidReference", message)
        return str(hello["me"])

    async def member_states(self) -> dict[str, str]:
        """Return the state of each member, without the cost of checking every account."""
        if not self.spec.manages_members:
            async with self._primary(await self._accounts.admin_login()) as client:
                state = "MONGOS" if self.spec.sharded else "PRIMARY"
                return {await self._primary_host(client): state}
        pods = await self._pods()
        hellos = await self._hello_all(self.hosts(pods), pods)
        members = [host for host, hello in hellos.items() if hello.get("setName")]
        if not members:
            return {}
        best = max(members, key=lambda host: _read_priority(hellos[host]))
        login, _ = await self._accounts.administrator(best)
        async with self._connector.direct(best, login) as client:
            status = await client.admin.command("replSetGetStatus")
            return _membership(status, await _config(client)).states

    async def _without_members(
        self, hosts: tuple[str, ...], pods: PodCounts | None
    ) -> ReplicaSetView:
        """Describe a replica set in which no server reports being a member.

        Each server's stored configuration is read to distinguish former members from new servers.
        """
        stored = {host: config for host in hosts if (config := await self._stored_config(host))}
        if not stored:
            return ReplicaSetView({}, hosts, pods)
        host = max(
            stored,
            key=lambda candidate: (stored[candidate]["version"], stored[candidate].get("term", -1)),
        )
        self._check_name(stored[host]["_id"])
        configured = tuple(member["host"] for member in stored[host]["members"])
        needed = self._pods_needed(configured)
        return ReplicaSetView(
            {}, hosts, pods, stranded=host, configured=configured, pods_needed=needed
        )

    async def _stored_config(self, host: str) -> dict[str, Any] | None:
        async with self._connector.direct(host, await self._strongest_login()) as client:
            try:
                return await _config(client)
            except OperationFailure as error:
                if error.code not in UNCONFIGURED:
                    raise
        return None

    async def _strongest_login(self) -> Login:
        return await self._accounts.member_login() or await self._accounts.admin_login()

    def _check_name(self, actual_name: str) -> None:
        """Raise if the actual replica set name differs from the spec, as ownership relies on it."""
        if actual_name != self.spec.name:
            message = f"mongodb.replicaSets: {self.spec.name} is actually named {actual_name}"
            raise SystemFaultError("InvalidReference", message)

    async def _hello_all(
        self, hosts: Sequence[str], pods: PodCounts | None
    ) -> dict[str, dict[str, Any]]:
        """Return the ``hello`` response of each reachable host."""
        responses = await asyncio.gather(*map(self._connector.hello, hosts))
        by_host = dict(zip(hosts, responses, strict=True))
        hellos = {host: hello for host, hello in by_host.items() if isinstance(hello, dict)}
        if not hellos and not (pods and pods.present == 0):
            causes = {
                connection.reason(error) for error in responses if isinstance(error, PyMongoError)
            }
            message = f"{self.spec.name}: none of {', '.join(hosts)} is reachable"
            raise SystemFaultError("DatabaseUnreachable", ": ".join([message, *sorted(causes)[:1]]))
        for host, hello in hellos.items():
            shards.check_server_type(self.spec, host, hello)
        return hellos

    async def apply(self, action: Action, object_name: str) -> None:
        """Apply one idempotent action to the named member, user or database."""
        if action.verb == "delete":
            drop = {
                "member": self._leave,
                "user": self._drop_user,
                "database": self._drop_database,
                "owner": self._drop_marker,
            }
            await drop[action.kind](object_name)
        elif action.kind == "pods":
            await self._scale(int(action.fields["replicas"]))
        elif action.kind == ownership.KIND:
            if action.verb == "create":
                await self.check_database(object_name)
            await self._put_marker(object_name, action.fields)
        else:
            handlers = {
                "replica-set": self._initiate,
                "configuration": self._reload,
                "administrator": self._put_administrator,
                "database": self._create_database,
                "user": self._put_user,
                "primary": self._step_down,
                "member": self._join,
                "vote": self._promote,
            }
            await handlers[action.kind](object_name)

    async def _pods(self) -> PodCounts | None:
        stateful_set = self.spec.stateful_set
        if stateful_set is None or self._scaler is None:
            return None
        return await self._scaler.pods(stateful_set.name)

    async def _scale(self, replicas: int) -> None:
        if self.spec.stateful_set is not None and self._scaler is not None:
            await self._scaler.scale(self.spec.stateful_set.name, replicas)

    async def _initiate(self, _: str) -> None:
        host = self.addresses[0]
        async with self._connector.direct(host, await self._accounts.member_login()) as client:
            config = {"_id": self.spec.name, "members": [{"_id": 0, "host": host}]}
            FENCE.check(NAME)
            try:
                await client.admin.command("replSetInitiate", config)
            except OperationFailure as error:
                if error.code != ALREADY_INITIALIZED:
                    raise
        self._known = [host]

    async def _reload(self, host: str) -> None:
        """Force a server to reload its replica set configuration while there is no primary."""
        async with self._connector.direct(host, await self._strongest_login()) as client:
            config = await _config(client)
            # MongoDB rechecks its membership only if the config differs, so change it by 1 ms.
            config["settings"]["electionTimeoutMillis"] ^= 1
            FENCE.check(NAME)
            await client.admin.command("replSetReconfig", config, force=True)
        self._known = [member["host"] for member in config["members"]]

    async def _put_administrator(self, _: str) -> None:
        login = await self._accounts.admin_login()
        async with self._primary(await self._accounts.member_login()) as client:
            present = False
            if await self._accounts.member_login() is not None:
                response = await client.admin.command("usersInfo", login["username"])
                present = bool(response["users"])
            await _put_account(
                client.admin, login["username"], login["password"], ["root"], present=present
            )

    async def replace_administrator(self) -> None:
        """Re-create the administrator if its password differs from the Secret.

        A password change alone would leave the open connections authenticated.
        """
        observed = await self.observe()
        if ("replica-set", self.spec.name) not in observed:
            raise SystemFaultError("NoPrimary", f"{self.spec.name} has no active member")
        password = observed.get(("administrator", self.spec.name), {}).get("password")
        if password == AS_IN_SECRET:
            return
        if password is not None:
            username = (await self._accounts.admin_login())["username"]
            async with self._primary(await self._accounts.member_login()) as client:
                FENCE.check(NAME)
                await client.admin.command("dropUser", username)
        await self._put_administrator("")

    async def password(self, object_name: str) -> str:
        """Return the password of a declared user, given as ``database/user``.

        Raises:
            ObjectRejectedError: The user's Secret is missing or invalid.
        """
        return await self._accounts.password(self._database_of(object_name))

    async def check_database(self, name: str) -> None:
        """Check that a database can be created.

        Raises:
            SystemFaultError: An existing database has the same name in different case, the
                database's shard does not exist, or the administrator's Secret is unusable.
            PyMongoError: The databases could not be listed.
        """
        async with self._primary(await self._accounts.admin_login()) as client:
            for other in await client.list_database_names():
                if other != name and other.lower() == name.lower():
                    message = f"{self.spec.name} already has {other}, which differs only in case"
                    raise SystemFaultError("InvalidReference", message)
            await shards.target_shard(client, self._database_named(name))

    def _database_named(self, name: str) -> Database:
        return next(database for database in self.spec.databases if database.name == name)

    def _database_of(self, object_name: str) -> Database:
        return next(d for d in self.spec.databases if f"{d.name}/{d.user}" == object_name)

    async def _put_user(self, object_name: str) -> None:
        database = self._database_of(object_name)
        password = await self.password(object_name)
        username = database.user
        roles = [{"role": "readWrite", "db": database.name}]
        async with self._primary(await self._accounts.admin_login()) as client:
            # With a user, the service's first write would create the database on any shard.
            await shards.place(client, database)
            target = client[database.name]
            present = bool((await target.command("usersInfo", username))["users"])
            await _put_account(target, username, password, roles, present=present)

    async def _drop_user(self, object_name: str) -> None:
        database, _, user = object_name.partition("/")
        async with self._primary(await self._accounts.admin_login()) as client:
            if (await client[database].command("usersInfo", user))["users"]:
                FENCE.check(NAME)
                await client[database].command("dropUser", user)

    async def _create_database(self, name: str) -> None:
        """Re-create a missing database by creating the collection for its ownership record."""
        async with self._primary(await self._accounts.admin_login()) as client:
            await shards.place(client, self._database_named(name))
            if MARKER_COLLECTION not in await client[name].list_collection_names():
                FENCE.check(NAME)
                await client[name].create_collection(MARKER_COLLECTION)

    async def _drop_database(self, name: str) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            FENCE.check(NAME)
            await client.drop_database(name)

    async def _put_marker(self, name: str, marker: Fields) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            await shards.place(client, self._database_named(name))
            FENCE.check(NAME)
            await client[name][MARKER_COLLECTION].replace_one(
                {"_id": ownership.KIND}, dict(marker), upsert=True
            )

    async def _drop_marker(self, name: str) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            FENCE.check(NAME)
            await client[name].drop_collection(MARKER_COLLECTION)

    async def _join(self, host: str) -> None:
        if host in self._renamed:
            await self._rename(host, self._renamed[host])
            return
        async with self._primary(await self._accounts.admin_login()) as client:
            config = await _config(client)
            if host in {member["host"] for member in config["members"]}:
                return
            number = max(member["_id"] for member in config["members"]) + 1
            learner = {"votes": 0, "priority": 0, "tags": {LEARNER: "true"}}
            config["members"].append({"_id": number, "host": host, **learner})
            await _reconfigure(client, config)

    async def _promote(self, host: str) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            config = await _config(client)
            for member in config["members"]:
                if member["host"] == host and member["tags"].pop(LEARNER, None):
                    member.update(votes=1, priority=1)
                    await _reconfigure(client, config)

    async def _rename(self, host: str, known_as: str) -> None:
        """Change a member's host. Connects directly, as the primary's own host may be wrong."""
        async with self._connector.direct(self._best, await self._accounts.admin_login()) as client:
            config = await _config(client)
            for member in config["members"]:
                if member["host"] == known_as:
                    member["host"] = host
            await _reconfigure(client, config)

    async def _leave(self, host: str) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            config = await _config(client)
            remaining = [member for member in config["members"] if member["host"] != host]
            if len(remaining) < len(config["members"]):
                await _reconfigure(client, {**config, "members": remaining})

    async def _step_down(self, host: str) -> None:
        """Step down the primary and wait until a new primary is elected."""
        login = await self._accounts.admin_login()
        async with self._connector.direct(host, login) as client:
            if (await client.admin.command("hello")).get("isWritablePrimary"):
                FENCE.check(NAME)
                await client.admin.command(
                    "replSetStepDown",
                    STEP_DOWN_SECONDS,
                    secondaryCatchUpPeriodSecs=CATCH_UP_SECONDS,
                )
        async with self._primary(login):
            return

    @asynccontextmanager
    async def _primary(self, login: Login | None) -> AsyncIterator[Connection]:
        is_managed = self.spec.manages_members
        hosts = (self._known or self.addresses[:1]) if is_managed else self.addresses
        if is_managed and len(hosts) == 1:
            async with self._connector.direct(hosts[0], login) as client:
                await connection.until_writable(client)
                yield client
        else:
            async with self._connector.primary(hosts, login) as client:
                try:
                    await client.admin.command("hello")
                except ServerSelectionTimeoutError:
                    # A driver that expects a replica set ignores a mongos, and does not say why.
                    if isinstance(hello := await self._connector.hello(hosts[0]), dict):
                        shards.check_server_type(self.spec, hosts[0], hello)
                    raise
                yield client


async def _put_account(
    database: AsyncDatabase[dict[str, Any]],
    username: str,
    password: str,
    roles: Sequence[object],
    *,
    present: bool,
) -> None:
    """Create a user, or reset its password, roles and authentication restrictions."""
    fields = {"pwd": password, "roles": roles}
    # Omit restrictions on creation: the localhost exception does not allow setting them.
    restrictions: Fields = {"authenticationRestrictions": []} if present else {}
    verb = "updateUser" if present else "createUser"
    FENCE.check(NAME)
    await database.command({verb: username, **fields, **restrictions})


def _read_priority(hello: dict[str, Any]) -> tuple[bool, bool]:
    return bool(hello.get("isWritablePrimary")), bool(hello.get("secondary"))


def _check_readable(hello: dict[str, Any], view: ReplicaSetView) -> None:
    """Raise NoPrimary unless the member is a primary or secondary and can serve reads."""
    if not any(_read_priority(hello)):
        states = "; ".join(f"{host} is {state}" for host, state in view.states.items())
        raise SystemFaultError("NoPrimary", f"no member can be read: {states}")


def _membership(status: dict[str, Any], config: dict[str, Any]) -> ReplicaSetView:
    """Return member states and non-voting new members, from a replica set's status and config."""
    states = {member["name"]: member["stateStr"] for member in status["members"]}
    tagged = [member["host"] for member in config["members"] if LEARNER in member["tags"]]
    copying = [host for host in tagged if states.get(host) == "SECONDARY"]
    promotable = tuple(host for host in copying if _is_caught_up(host, status["members"]))
    states |= {host: CATCHING_UP for host in copying if host not in promotable}
    return ReplicaSetView(states, learners=len(tagged), promotable=promotable)


def _is_caught_up(host: str, members: Sequence[dict[str, Any]]) -> bool:
    """Return whether a primary exists and the member is within `MAX_LEARNER_LAG` of it."""
    applied = next(member["optimeDate"] for member in members if member["name"] == host)
    newest = [member["optimeDate"] for member in members if member["stateStr"] == "PRIMARY"]
    return bool(newest and max(newest) - applied <= MAX_LEARNER_LAG)


def _renamed(hellos: Mapping[str, Mapping[str, Any]], states: Mapping[str, str]) -> dict[str, str]:
    """Map each host that is configured under a different address to that address."""
    names = {host: str(hello.get("me")) for host, hello in hellos.items()}
    return {host: me for host, me in names.items() if host not in states and me in states}


async def _writes_blocked_by(client: Connection) -> str:
    """Return the command that lifts an active write block, or an empty string.

    An interrupted backup or migration can leave writes blocked.
    """
    status = await client.admin.command("serverStatus", repl=1, metrics=0, wiredTiger=0)
    if status["repl"].get("userWriteBlockMode") == WRITES_BLOCKED:
        return "setUserWriteBlockMode"
    # Only the fsyncLock flag of currentOp is needed, so filter out all operations.
    running = await client.admin.command("currentOp", opid=-1)
    return "fsyncUnlock" if running.get("fsyncLock") else ""


async def _config(client: Connection) -> dict[str, Any]:
    config: dict[str, Any] = (await client.admin.command("replSetGetConfig"))["config"]
    return config


async def _reconfigure(client: Connection, config: dict[str, Any]) -> None:
    FENCE.check(NAME)
    await client.admin.command("replSetReconfig", {**config, "version": config["version"] + 1})
