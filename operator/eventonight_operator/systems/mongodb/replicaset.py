"""One replica set, as it is now, and the steps that change it."""

import asyncio
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import asynccontextmanager
from datetime import timedelta
from typing import Any, Protocol

import msgspec
from pymongo.asynchronous.database import AsyncDatabase
from pymongo.errors import OperationFailure, PyMongoError

from eventonight_operator.engine import ownership
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.plan import Action, Fields, Key
from eventonight_operator.engine.pods import Pods
from eventonight_operator.engine.secretstore import (
    SecretStore,
    login_in_force,
    other_login,
)
from eventonight_operator.spec import ReplicaSet
from eventonight_operator.spec.mongodb import MAX_MEMBERS, Database
from eventonight_operator.systems.mongodb import connection
from eventonight_operator.systems.mongodb.accounts import AS_IN_SECRET, MARKS, Accounts, user_name
from eventonight_operator.systems.mongodb.connection import Connection, Connector, Login
from eventonight_operator.systems.mongodb.members import CATCHING_UP, NAME, ReplicaSetView

ALREADY_INITIALIZED = 23
NOT_YET_INITIALIZED = 94
# How a server that never was a member refuses to show its configuration: it has no accounts either.
UNCONFIGURED = {NOT_YET_INITIALIZED, connection.AUTHENTICATION_FAILED}
WRITES_BLOCKED = 2
STEP_DOWN_SECONDS = 60
CATCH_UP_SECONDS = 10
# The tag tells members that are to be promoted from those that an administrator wants without vote.
LEARNER = "eventonightLearner"
# Heartbeats tell of a member's progress every two seconds, in whole seconds.
MAX_LEARNER_LAG = timedelta(seconds=5)


class Scaler(Protocol):
    """Whoever runs the pods under replica sets."""

    async def pods(self, stateful_set: str) -> Pods:
        """Return the StatefulSet's pods.

        Raises:
            SystemFaultError: there is no such StatefulSet.
        """
        ...

    async def scale(self, stateful_set: str, replicas: int) -> None:
        """Set the desired number of pods."""
        ...


def desired(one: ReplicaSet) -> list[tuple[Key, Fields]]:
    """Return what a set should hold."""
    found: list[tuple[Key, Fields]] = [
        (("replica-set", one.name), {}),
        (("administrator", one.name), {"password": AS_IN_SECRET}),
    ]
    for database in one.databases:
        fields = {
            "password": AS_IN_SECRET,
            "roles": [f"readWrite@{database.name}"],
            "authenticationRestrictions": [],
        }
        found.append((("user", user_name(one, database)), fields))
    return found


class ReplicaSetClient:
    """One replica set.

    Args:
        wanted: what the resource says of it.
        secrets: where credentials live.
        namespace: where the StatefulSet's pods are.
        scaler: who runs these pods.
    """

    def __init__(
        self, wanted: ReplicaSet, secrets: SecretStore, namespace: str, scaler: Scaler | None
    ) -> None:
        self._declared = wanted
        # The same, users being called like their accounts in force.
        self.wanted = wanted
        self.addresses = wanted.addresses(namespace)
        self._connector = Connector(wanted, secrets)
        self._accounts = Accounts(wanted, secrets, self._connector)
        self._secrets = secrets
        self._namespace = namespace
        self._scaler = scaler
        self._known: list[str] = []
        self._renamed: dict[str, str] = {}
        self._best = self.addresses[0]

    async def name_accounts(self) -> None:
        """Call each database's user like the account that its Secret names."""
        databases = [
            msgspec.structs.replace(
                one, user=await login_in_force(self._secrets, one.secret_ref.name, one.user)
            )
            for one in self._declared.databases
        ]
        self.wanted = msgspec.structs.replace(self._declared, databases=databases)
        self._accounts.wanted = self.wanted

    def retired(self) -> dict[str, str]:
        """Return the accounts that are not in force, each with the Secret that once named it."""
        pairs = zip(self._declared.databases, self.wanted.databases, strict=True)
        return {
            f"{self.wanted.name}/{old.name}/{other_login(old.user, new.user)}": old.secret_ref.name
            for old, new in pairs
        }

    def hosts(self, pods: Pods | None) -> list[str]:
        """Return host:port of the desired members, and of pods that run beyond them."""
        return self.wanted.addresses(self._namespace, pods.desired if pods else 0)

    def _pods_needed(self, members: Collection[str]) -> int:
        possible = enumerate(self.wanted.addresses(self._namespace, MAX_MEMBERS), start=1)
        return max((count for count, host in possible if host in members), default=0)

    async def observe(self) -> dict[Key, Fields]:
        """Return the set's objects that are there."""
        await self.name_accounts()
        name = self.wanted.name
        pods = await self._pods()
        heard = await self._ask(self.hosts(pods), pods)
        outside = tuple(host for host, answer in heard.items() if not answer.get("setName"))
        inside = [host for host in heard if host not in outside]
        if not inside:
            return {("view", name): {"view": await self._without_members(outside, pods)}}
        self._check_name(heard[inside[0]]["setName"])
        best = max(inside, key=lambda host: _usefulness(heard[host]))
        found: dict[Key, Fields] = {("replica-set", name): {}}
        seen = ReplicaSetView({best: "UNKNOWN"}, outside, pods)
        login, matches = await self._accounts.administrator(best)
        if login is not None:
            found["administrator", name] = {"password": AS_IN_SECRET if matches else "other"}
            async with self._connector.one(best, login) as client:
                status = await client.admin.command("replSetGetStatus")
                seen = _membership(status, await _config(client))
                self._renamed = _renamed(heard, seen.states)
                blocked = await _writes_blocked_by(client)
                seen = msgspec.structs.replace(
                    seen, reachable=outside, pods=pods, renamed=self._renamed, blocked=blocked
                )
                _check_readable(heard[best], seen)
                found |= await self._accounts.listed(client, best)
        self._known = list(seen.states)
        self._best = best
        needed = self._pods_needed({*seen.states, *heard[best].get("hosts", ())})
        return found | {("view", name): {"view": msgspec.structs.replace(seen, pods_needed=needed)}}

    async def member_states(self) -> dict[str, str]:
        """Return the state of each member, without the cost of checking every account."""
        pods = await self._pods()
        heard = await self._ask(self.hosts(pods), pods)
        inside = [host for host, answer in heard.items() if answer.get("setName")]
        if not inside:
            return {}
        best = max(inside, key=lambda host: _usefulness(heard[host]))
        login, _ = await self._accounts.administrator(best)
        async with self._connector.one(best, login) as client:
            status = await client.admin.command("replSetGetStatus")
            return _membership(status, await _config(client)).states

    async def _without_members(self, hosts: tuple[str, ...], pods: Pods | None) -> ReplicaSetView:
        """Tell new servers from stranded members, whose ``hello`` is the same."""
        stored = {host: config for host in hosts if (config := await self._stored_config(host))}
        if not stored:
            return ReplicaSetView({}, hosts, pods)
        host = max(stored, key=lambda one: (stored[one]["version"], stored[one].get("term", -1)))
        self._check_name(stored[host]["_id"])
        configured = tuple(member["host"] for member in stored[host]["members"])
        needed = self._pods_needed(configured)
        return ReplicaSetView(
            {}, hosts, pods, stranded=host, configured=configured, pods_needed=needed
        )

    async def _stored_config(self, host: str) -> dict[str, Any] | None:
        async with self._connector.one(host, await self._strongest_login()) as client:
            try:
                return await _config(client)
            except OperationFailure as error:
                if error.code not in UNCONFIGURED:
                    raise
        return None

    async def _strongest_login(self) -> Login:
        return await self._accounts.member_login() or await self._accounts.admin_login()

    def _check_name(self, called: str) -> None:
        """Check that a set is called as declared: what is whose is told by its name."""
        if called != self.wanted.name:
            words = f"mongodb.replicaSets: {self.wanted.name} calls itself {called}"
            raise SystemFaultError("InvalidReference", words)

    async def _ask(self, hosts: Sequence[str], pods: Pods | None) -> dict[str, dict[str, Any]]:
        """Return what each server that answers says of itself."""
        answers = await asyncio.gather(*map(self._connector.hello, hosts))
        asked = dict(zip(hosts, answers, strict=True))
        heard = {host: answer for host, answer in asked.items() if isinstance(answer, dict)}
        if not heard and not (pods and pods.present == 0):
            why = {connection.reason(error) for error in answers if isinstance(error, PyMongoError)}
            words = f"{self.wanted.name}: none of {', '.join(hosts)} answers"
            raise SystemFaultError("DatabaseUnreachable", ": ".join([words, *sorted(why)[:1]]))
        return heard

    async def apply(self, action: Action, rest: str) -> None:
        """Do one step; doing it again changes nothing."""
        if action.verb == "delete":
            drop = {
                "member": self._leave,
                "user": self._drop_user,
                "database": self._drop_database,
                "owner": self._drop_mark,
            }
            await drop[action.kind](rest)
        elif action.kind == "pods":
            await self._scale(int(action.fields["replicas"]))
        elif action.kind == ownership.KIND:
            if action.verb == "create":
                await self.check_database(rest)
            await self._put_mark(rest, action.fields)
        else:
            steps = {
                "replica-set": self._initiate,
                "configuration": self._reload,
                "administrator": self._put_administrator,
                "database": self._make_database,
                "user": self._put_user,
                "primary": self._step_down,
                "member": self._join,
                "vote": self._promote,
            }
            await steps[action.kind](rest)

    async def _pods(self) -> Pods | None:
        under = self.wanted.stateful_set
        if under is None or self._scaler is None:
            return None
        return await self._scaler.pods(under.name)

    async def _scale(self, replicas: int) -> None:
        if self.wanted.stateful_set is not None and self._scaler is not None:
            await self._scaler.scale(self.wanted.stateful_set.name, replicas)

    async def _initiate(self, _: str) -> None:
        host = self.addresses[0]
        async with self._connector.one(host, await self._accounts.member_login()) as client:
            config = {"_id": self.wanted.name, "members": [{"_id": 0, "host": host}]}
            FENCE.check(NAME)
            try:
                await client.admin.command("replSetInitiate", config)
            except OperationFailure as error:
                if error.code != ALREADY_INITIALIZED:
                    raise
        self._known = [host]

    async def _reload(self, host: str) -> None:
        """Give a server its own configuration again; without a primary that takes force."""
        async with self._connector.one(host, await self._strongest_login()) as client:
            config = await _config(client)
            # It looks for itself only in one that differs; a millisecond does no harm.
            config["settings"]["electionTimeoutMillis"] ^= 1
            FENCE.check(NAME)
            await client.admin.command("replSetReconfig", config, force=True)
        self._known = [member["host"] for member in config["members"]]

    async def _put_administrator(self, _: str) -> None:
        login = await self._accounts.admin_login()
        async with self._primary(await self._accounts.member_login()) as client:
            present = False
            if await self._accounts.member_login() is not None:
                found = await client.admin.command("usersInfo", login["username"])
                present = bool(found["users"])
            await _put_account(
                client.admin, login["username"], login["password"], ["root"], present=present
            )

    async def password(self, rest: str) -> str:
        """Return the password of a declared user, named as database/user.

        Raises:
            ObjectRefusedError: its Secret cannot be used.
        """
        return await self._accounts.password(self._database_of(rest))

    async def check_database(self, name: str) -> None:
        """Check that a database can be made.

        Raises:
            SystemFaultError: the name of another differs in case only.
        """
        async with self._primary(await self._accounts.admin_login()) as client:
            for other in await client.list_database_names():
                if other != name and other.lower() == name.lower():
                    words = f"{self.wanted.name} has {other}, and case makes no other database"
                    raise SystemFaultError("InvalidReference", words)

    def _database_of(self, rest: str) -> Database:
        return next(d for d in self.wanted.databases if f"{d.name}/{d.user}" == rest)

    async def _put_user(self, rest: str) -> None:
        database = self._database_of(rest)
        password = await self.password(rest)
        username = database.user
        roles = [{"role": "readWrite", "db": database.name}]
        async with self._primary(await self._accounts.admin_login()) as client:
            target = client[database.name]
            present = bool((await target.command("usersInfo", username))["users"])
            await _put_account(target, username, password, roles, present=present)

    async def _drop_user(self, rest: str) -> None:
        database, _, user = rest.partition("/")
        async with self._primary(await self._accounts.admin_login()) as client:
            if (await client[database].command("usersInfo", user))["users"]:
                FENCE.check(NAME)
                await client[database].command("dropUser", user)

    async def _make_database(self, name: str) -> None:
        """Make a database that is gone, so that it is there to be marked; a collection makes it."""
        async with self._primary(await self._accounts.admin_login()) as client:
            if MARKS not in await client[name].list_collection_names():
                FENCE.check(NAME)
                await client[name].create_collection(MARKS)

    async def _drop_database(self, name: str) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            FENCE.check(NAME)
            await client.drop_database(name)

    async def _put_mark(self, name: str, mark: Fields) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            FENCE.check(NAME)
            await client[name][MARKS].replace_one({"_id": ownership.KIND}, dict(mark), upsert=True)

    async def _drop_mark(self, name: str) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            FENCE.check(NAME)
            await client[name].drop_collection(MARKS)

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
        """Change a member's address; the primary's own may be the wrong one."""
        async with self._connector.one(self._best, await self._accounts.admin_login()) as client:
            config = await _config(client)
            for member in config["members"]:
                if member["host"] == known_as:
                    member["host"] = host
            await _reconfigure(client, config)

    async def _leave(self, host: str) -> None:
        async with self._primary(await self._accounts.admin_login()) as client:
            config = await _config(client)
            kept = [member for member in config["members"] if member["host"] != host]
            if len(kept) < len(config["members"]):
                await _reconfigure(client, {**config, "members": kept})

    async def _step_down(self, host: str) -> None:
        """Hand over to another member and wait until it has taken over."""
        login = await self._accounts.admin_login()
        async with self._connector.one(host, login) as client:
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
        hosts = self._known or self.addresses[:1]
        if len(hosts) == 1:
            async with self._connector.one(hosts[0], login) as client:
                await connection.until_writable(client)
                yield client
        else:
            async with self._connector.primary(hosts, login) as client:
                await client.admin.command("hello")
                yield client


async def _put_account(
    database: AsyncDatabase[dict[str, Any]],
    username: str,
    password: str,
    roles: Sequence[object],
    *,
    present: bool,
) -> None:
    """Make an account, or give it back its password and roles, from wherever it logs in."""
    fields = {"pwd": password, "roles": roles}
    # Not for a new one: whoever makes the first account has no right to say this.
    lifted: Fields = {"authenticationRestrictions": []} if present else {}
    verb = "updateUser" if present else "createUser"
    FENCE.check(NAME)
    await database.command({verb: username, **fields, **lifted})


def _usefulness(hello: dict[str, Any]) -> tuple[bool, bool]:
    return bool(hello.get("isWritablePrimary")), bool(hello.get("secondary"))


def _check_readable(hello: dict[str, Any], seen: ReplicaSetView) -> None:
    """Check that the best member there is can tell of users and databases."""
    if not any(_usefulness(hello)):
        states = "; ".join(f"{host} is {state}" for host, state in seen.states.items())
        raise SystemFaultError("NoPrimary", f"no member can be read: {states}")


def _membership(status: dict[str, Any], config: dict[str, Any]) -> ReplicaSetView:
    """Return the states of the members, and how far the learners are."""
    states = {member["name"]: member["stateStr"] for member in status["members"]}
    tagged = [member["host"] for member in config["members"] if LEARNER in member["tags"]]
    copying = [host for host in tagged if states.get(host) == "SECONDARY"]
    promotable = tuple(host for host in copying if _is_in_step(host, status["members"]))
    states |= {host: CATCHING_UP for host in copying if host not in promotable}
    return ReplicaSetView(states, learners=len(tagged), promotable=promotable)


def _is_in_step(host: str, members: Sequence[dict[str, Any]]) -> bool:
    """Tell whether there is a primary, and a secondary has nearly all of its writes."""
    applied = next(one["optimeDate"] for one in members if one["name"] == host)
    newest = [one["optimeDate"] for one in members if one["stateStr"] == "PRIMARY"]
    return bool(newest and max(newest) - applied <= MAX_LEARNER_LAG)


def _renamed(heard: Mapping[str, Mapping[str, Any]], states: Mapping[str, str]) -> dict[str, str]:
    """Return the hosts that are members under another address: that one is what they call "me"."""
    names = {host: str(answer.get("me")) for host, answer in heard.items()}
    return {host: me for host, me in names.items() if host not in states and me in states}


async def _writes_blocked_by(client: Connection) -> str:
    """Return what ends it that an administrator has the set refuse writes, empty if none has.

    Migrations block them, and backups, which forget to end it where they are cut off.
    """
    status = await client.admin.command("serverStatus", repl=1, metrics=0, wiredTiger=0)
    if status["repl"].get("userWriteBlockMode") == WRITES_BLOCKED:
        return "setUserWriteBlockMode"
    # The lock is told beside the operations, of which none is asked for.
    running = await client.admin.command("currentOp", opid=-1)
    return "fsyncUnlock" if running.get("fsyncLock") else ""


async def _config(client: Connection) -> dict[str, Any]:
    config: dict[str, Any] = (await client.admin.command("replSetGetConfig"))["config"]
    return config


async def _reconfigure(client: Connection, config: dict[str, Any]) -> None:
    FENCE.check(NAME)
    await client.admin.command("replSetReconfig", {**config, "version": config["version"] + 1})
