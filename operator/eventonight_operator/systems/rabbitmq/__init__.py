"""The broker's topology: vhost, users, exchanges, quorum queues, policies, bindings."""

import asyncio
import time
from collections.abc import Callable, Collection, Mapping
from typing import Any
from urllib.parse import quote

import httpx
import msgspec

from eventonight_operator.engine import adoption, ownership
from eventonight_operator.engine.errors import ObjectRefusedError, about
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry, key_of
from eventonight_operator.engine.ownership import Mark
from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.engine.secretstore import (
    Pods,
    SecretStore,
    account_password,
    credentials,
    login_in_force,
    logins,
    other_login,
)
from eventonight_operator.spec import Messaging, Unsafe
from eventonight_operator.spec.messaging import BrokerUser
from eventonight_operator.systems.rabbitmq import accounts, marks, paths, planning, topology
from eventonight_operator.systems.rabbitmq.api import (
    administration,
    call,
    is_responsive,
    password_matches,
    read,
    rows,
)
from eventonight_operator.systems.rabbitmq.policies import GUARD
from eventonight_operator.systems.rabbitmq.topology import AS_IN_SECRET, NAME, binding_name

# Runtime parameters by which plugins carry messages in or away.
MOVERS = frozenset({"shovel", "federation-upstream", "federation-upstream-set"})


ALARMS = {"mem_alarm": "memory", "disk_free_alarm": "disk space"}
# Kinds that name a user.
USERS = ("user", "permission", ownership.KIND)


class RabbitMQ:
    """Observes and changes one broker through its management API.

    Args:
        wanted: the resource's messaging part.
        unsafe: which safety is given up.
        secrets: where credentials live.
        clock: seconds that only go forward.
        pods: tells which credentials are in use; ``None`` where there are no pods.
    """

    name = NAME
    marked = True

    def __init__(
        self,
        wanted: Messaging,
        unsafe: Unsafe,
        secrets: SecretStore,
        clock: Callable[[], float] = time.monotonic,
        pods: Pods | None = None,
    ) -> None:
        self._declared = wanted
        # The same, users being called like their accounts in force, and without namesakes.
        self._wanted = wanted
        # Declared users of whom an account would be the administrator's; nothing is done for them.
        self._namesakes: list[str] = []
        self._pods = pods
        self._unsafe = unsafe
        self._secrets = secrets
        self._clock = clock
        self._vhost = quote(wanted.vhost, safe="")
        self._unbound: dict[str, float] = {}
        self._silent: dict[Key, float] = {}
        self._nodes: tuple[int, float] = (0, clock())

    async def desired(self) -> Objects:
        """Return every object that should be there."""
        await self._name_accounts()
        administrator, _ = await self._admin()
        return topology.desired(self._wanted, administrator)

    async def observe(self) -> Objects:
        """Return every object of the vhost that is there.

        Raises:
            SystemFaultError: the broker does not answer or refuses the administrator.
        """
        # After a look that failed, silence counts anew: the broker may have restarted.
        silent = self._silent
        self._silent = {}
        await self._name_accounts()
        async with await self._client() as client:
            found: dict[Key, Fields] = {planning.BROKER: await self._broker(client)}
            vhosts = {one["name"]: one for one in await rows(client, "vhosts")}
            users = await rows(client, "users")
            found |= await self._users(users)
            found |= await self._retired({one["name"] for one in users})
            found |= await marks.observed(client)
            found |= await accounts.undeclared(client, self._wanted)
            objects: dict[str, list[dict[str, Any]]] = {}
            if self._wanted.vhost in vhosts:
                found["vhost", self._wanted.vhost] = vhosts[self._wanted.vhost]
                objects = await self._vhost_objects(client)
            administrator, _ = await self._admin()
            known = {administrator, *(one.name for one in self._wanted.users)}
            found |= accounts.outsiders(users, objects.get("permission", []), known)
            for kind, listed in objects.items():
                found |= {(kind, _name_of(kind, one)): one for one in listed}
            self._note_unbound(found)
            await self._record_unresponsive(client, found, silent)
        return found

    async def depths(self) -> dict[str, int | None]:
        """Return how many messages each queue has, ``None`` if uncounted; raises as `observe`."""
        async with await self._client() as client:
            queues = await rows(client, f"queues/{self._vhost}?columns=name,messages")
        return {queue["name"]: queue.get("messages") for queue in queues}

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the steps from observed to desired; pure."""
        words = ("is called like the broker's administrator: expected another name",)
        refused = [
            Action(NAME, "blocked", "user", name, words, reason="InvalidReference")
            for name in self._namesakes
        ]
        deletable = self._deletable(owned)
        return [*refused, *planning.plan(self._wanted, self._unsafe, desired, observed, deletable)]

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the steps that remove what is ours; pure."""
        return planning.removal(self._wanted, self._unsafe, observed, self._deletable(owned))

    def _deletable(self, owned: Collection[str]) -> set[str]:
        """Return what is ours but for namesakes, which may have been made before they were."""
        spared = [login for name in self._namesakes for login in logins(name)]
        return set(owned).difference(entry(NAME, "user", one) for one in spared)

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory's entries of what the resource declares."""
        return topology.declared_entries(self._wanted)

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that are there and not in the inventory."""
        # Of a queue with partitions the broker has only these.
        queues = [one.name for one in self._wanted.queues]
        there = {topology.logical(name, queues) for kind, name in observed if kind == "queue"}
        whole: Objects = {("queue", name): {} for name in queues if name in there}
        return adoption.unowned(self.declared_entries(), {**whole, **observed}, owned)

    def marks(self, observed: Objects) -> Mapping[str, Mark | None]:
        """Return the marks of vhost and users; they are there before these are, or none."""
        units = [("vhost", self._wanted.vhost), *(("user", one.name) for one in self._wanted.users)]
        return {
            entry(NAME, *unit): ownership.read(observed.get((ownership.KIND, "/".join(unit))))
            for unit in units
        }

    def unit(self, claim: str) -> str:
        """Return that users stand for themselves, and all else is inside the vhost."""
        if key_of(claim)[0] == "user":
            return claim
        return entry(NAME, "vhost", self._wanted.vhost)

    def owning_entry(self, action: Action) -> str | None:
        """Return the claim that a step's object belongs to; growing a group disputes nothing."""
        if action.kind == "group":
            return None
        if action.kind == "permission":
            return entry(NAME, "user", action.name)
        if action.kind in accounts.UNDECLARED:
            return entry(NAME, "user", str(action.fields["user"]))
        if action.kind == "vhost-limit" or action.name == GUARD:
            return entry(NAME, "vhost", self._wanted.vhost)
        name = str(action.fields.get("destination", action.name))
        queue = topology.logical(name, [one.name for one in self._wanted.queues])
        return entry(NAME, "queue", queue) if queue else entry(NAME, action.kind, action.name)

    def health(self, observed: Objects) -> SystemHealth:
        """Return how many queues have a quorum; pure."""
        wanted = topology.group_sizes(self._wanted)
        ready, lost = planning.ready_queues(wanted, observed)
        critical = planning.critical_queues(wanted, observed)
        if lost:
            words = f"most members are away: {', '.join(sorted(lost))}"
            return SystemHealth(ready, len(wanted), "QuorumLost", words, critical=critical)
        alarms = observed.get(planning.BROKER, {}).get("alarms")
        if alarms:
            words = f"{'; '.join(alarms)}: nobody can publish until that ends"
            return SystemHealth(ready, len(wanted), "BrokerUnreachable", words, critical=critical)
        return SystemHealth(ready, len(wanted), critical=critical)

    async def check(self, action: Action) -> None:
        """Refuse a step whose account has a Secret that cannot be used.

        Raises:
            ObjectRefusedError: as `apply` would.
        """
        if action.verb != "delete":
            await self._password(action)

    async def apply(self, action: Action) -> None:
        """Do one step; doing it again changes nothing.

        Raises:
            SystemFaultError: the broker does not answer or refuses.
        """
        with about(action):
            async with await self._client() as client:
                await self._step(client, action)

    async def _step(self, client: httpx.AsyncClient, action: Action) -> None:
        vhost = self._wanted.vhost
        if action.verb == "delete":
            await self._delete(client, action)
            return
        # Also before a user's permissions and mark: without an account these are for nobody.
        password = await self._password(action)
        if action.kind == ownership.KIND:
            await call(client, "PUT", marks.path(action.name), {"value": dict(action.fields)})
        elif action.kind == "binding":
            path = paths.of_bindings(action.fields, vhost)
            await call(client, "POST", path, action.fields)
        elif action.kind == "user":
            fields = {"password": password, "tags": ""}
            await call(client, "PUT", paths.of_object(action, vhost), fields)
        elif action.kind == "group":
            await call(client, "POST", paths.of_growth(action.name, vhost), action.fields)
        else:
            await self._put(client, action)

    async def _put(self, client: httpx.AsyncClient, action: Action) -> None:
        path = paths.of_object(action, self._wanted.vhost)
        if action.verb == "update" and action.kind in {"queue", "exchange"}:
            await call(client, "DELETE", path)
            self._silent.pop((action.kind, action.name), None)
        body = self._body(action)
        if action.verb == "update" and action.kind == "vhost":
            body = {**_kept(await read(client, path)), **body}
        await call(client, "PUT", path, body)

    def _body(self, action: Action) -> Fields:
        fields = dict(action.fields)
        size = topology.group_sizes(self._wanted).get(action.name)
        if action.kind == "queue" and size:
            fields["arguments"] = {**fields["arguments"], topology.GROUP_SIZE: size}
        return fields

    async def _password(self, action: Action) -> str:
        """Return the password of the declared user that a step is about, empty of no user."""
        for user in self._wanted.users:
            if action.kind in USERS and action.name.removeprefix("user/") == user.name:
                return await account_password(self._secrets, user.secret_ref.name, user.name)
        return ""

    async def _delete(self, client: httpx.AsyncClient, action: Action) -> None:
        if action.kind == ownership.KIND:
            await call(client, "DELETE", marks.path(action.name))
            return
        # Only classic queues can be asked to go away on the condition that they are empty.
        classic = action.kind == "queue" and action.fields.get("type") == "classic"
        careful = classic and not self._unsafe.allow_non_empty_queue_deletion
        path = paths.of_object(action, self._wanted.vhost)
        await call(client, "DELETE", path + ("?if-empty=true" if careful else ""))
        if action.kind == "permission":  # open channels remember what they were allowed
            await call(client, "DELETE", f"connections/username/{quote(action.name, safe='')}")
        if action.kind in {"vhost", "user"}:
            await call(client, "DELETE", marks.path(f"{action.kind}/{action.name}"))

    async def _broker(self, client: httpx.AsyncClient) -> Fields:
        overview: dict[str, Any] = await read(client, "overview")
        nodes = await rows(client, "nodes?columns=name,running,mem_alarm,disk_free_alarm")
        running = sorted(one["name"] for one in nodes if one["running"])
        if self._nodes[0] != len(running):
            self._nodes = (len(running), self._clock())
        steady = self._clock() - self._nodes[1]
        alarms = [
            f"{one['name']} is short of {what}"
            for one in nodes
            for key, what in ALARMS.items()
            if one.get(key)
        ]
        return {
            "version": overview["rabbitmq_version"],
            "running": running,
            "steady": steady,
            "alarms": alarms,
        }

    async def _users(self, users: list[dict[str, Any]]) -> dict[Key, Fields]:
        """Return every account; of declared ones, whether they are as their Secrets say."""
        listed = {one["name"]: one for one in users}
        found: dict[Key, Fields] = {("user", name): {} for name in listed}
        for user in self._wanted.users:
            if user.name not in listed:
                continue
            try:
                password = await account_password(self._secrets, user.secret_ref.name, user.name)
                matches = password_matches(listed[user.name], password)
            except ObjectRefusedError:
                # What would change it is refused for the same reason, and told of.
                matches = False
            found["user", user.name] = {
                "password": AS_IN_SECRET if matches else "other",
                "tags": accounts.tags_of(listed[user.name]),
            }
        return found

    def _users_to_make(self) -> list[BrokerUser]:
        return [one for one in self._declared.users if one.name not in self._namesakes]

    async def _name_accounts(self) -> None:
        administrator, _ = await self._admin()
        self._namesakes = [
            one.name for one in self._declared.users if administrator in logins(one.name)
        ]
        users = [
            msgspec.structs.replace(
                one, name=await login_in_force(self._secrets, one.secret_ref.name, one.name)
            )
            for one in self._users_to_make()
        ]
        self._wanted = msgspec.structs.replace(self._declared, users=users)

    async def _retired(self, present: Collection[str]) -> dict[Key, Fields]:
        """Return the accounts of before a rotation, and whether some pod still has them."""
        found: dict[Key, Fields] = {}
        for user, one in zip(self._users_to_make(), self._wanted.users, strict=True):
            name = other_login(user.name, one.name)
            if name in present:
                secret = user.secret_ref.name
                used = self._pods is not None and not await self._pods.are_current(secret)
                found["user", name] = {"used": used}
        return found

    async def _vhost_objects(self, client: httpx.AsyncClient) -> dict[str, list[dict[str, Any]]]:
        vhost = self._vhost
        limits = await rows(client, f"vhost-limits/{vhost}")
        found = {
            "permission": await rows(client, f"vhosts/{vhost}/permissions"),
            "exchange": await rows(client, f"exchanges/{vhost}"),
            "queue": [_known(one) for one in await rows(client, f"queues/{vhost}")],
            "policy": await rows(client, f"policies/{vhost}"),
            "operator-policy": await rows(client, f"operator-policies/{vhost}"),
            "binding": await rows(client, f"bindings/{vhost}"),
            "parameter": await rows(client, "parameters"),
            "vhost-limit": [{"name": limit} for one in limits for limit in one["value"]],
        }
        return {
            kind: [one for one in objects if _counts(kind, one, self._wanted.vhost)]
            for kind, objects in found.items()
        }

    def _note_unbound(self, found: dict[Key, Fields]) -> None:
        """Note since when queues have had no bindings, so that their counters can be trusted."""
        bound = {str(one["destination"]) for (kind, _), one in found.items() if kind == "binding"}
        loose = {name for kind, name in found if kind == "queue"} - bound
        now = self._clock()
        self._unbound = {name: self._unbound.get(name, now) for name in loose}
        for name, since in self._unbound.items():
            found["queue", name] = {**found["queue", name], "unbound": now - since}

    async def _record_unresponsive(
        self, client: httpx.AsyncClient, found: dict[Key, Fields], before: Mapping[Key, float]
    ) -> None:
        """Note since when declared queues have been silent of which nothing else shows a life."""
        queues = [("queue", name) for name in topology.group_sizes(self._wanted)]
        doubtful = [key for key in queues if planning.is_doubtful(found, key)]
        verdicts = await asyncio.gather(*(self._works(client, key, found[key]) for key in doubtful))
        now = self._clock()
        silent = [key for key, works in zip(doubtful, verdicts, strict=True) if not works]
        self._silent = {key: before.get(key, now) for key in silent}
        for key, since in self._silent.items():
            found[key] = {**found[key], "silent": now - since}

    async def _works(self, client: httpx.AsyncClient, key: Key, fields: Fields) -> bool:
        path = f"queues/{self._vhost}/{quote(key[1], safe='')}"
        return bool(fields.get("online")) and await is_responsive(client, path)

    async def _admin(self) -> tuple[str, str]:
        name = self._wanted.connection.admin_secret_ref.name
        username, password = await credentials(self._secrets, name, "username", "password")
        return username, password

    async def _client(self) -> httpx.AsyncClient:
        return await administration(self._wanted.connection, self._secrets)


def _kept(vhost: dict[str, Any]) -> dict[str, Any]:
    """Return what others said of a vhost, which a broker forgets unless it is said again."""
    kept = {"description": vhost.get("description", ""), "tags": ",".join(vhost.get("tags", ()))}
    kind = vhost.get("default_queue_type", "undefined")
    return kept if kind == "undefined" else {**kept, "default_queue_type": kind}


def _known(queue: dict[str, Any]) -> dict[str, Any]:
    """Return a queue without the size its group began with, which growing it does not change."""
    arguments = {k: v for k, v in queue["arguments"].items() if k != topology.GROUP_SIZE}
    return {**queue, "arguments": arguments}


def _name_of(kind: str, one: Fields) -> str:
    if kind == "binding":
        return binding_name(one)
    if kind == "parameter":
        return f"{one['component']}/{one['name']}"
    return str(one["user" if kind == "permission" else "name"])


def _counts(kind: str, one: Fields, vhost: str) -> bool:
    """Leave out what the broker made by itself, and what is not the vhost's."""
    match kind:
        case "exchange":
            return bool(one["name"]) and not one["name"].startswith("amq.")
        case "binding":
            return bool(one["source"])
        case "parameter":
            return bool(one["vhost"] == vhost and one["component"] in MOVERS)
    return True
