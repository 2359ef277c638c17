"""Reconciles RabbitMQ: vhost, users, exchanges, quorum queues, policies and bindings."""

import asyncio
import time
from collections.abc import Callable, Collection, Mapping
from typing import Any
from urllib.parse import quote

import httpx
import msgspec

from eventonight_operator.engine import adoption, ownership
from eventonight_operator.engine.errors import (
    ObjectRejectedError,
    SystemFaultError,
    rejecting_object,
)
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry, key_of
from eventonight_operator.engine.ownership import OwnerMarker
from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.engine.secretstore import (
    CredentialUsage,
    SecretStore,
    account_password,
    active_login,
    credentials,
    logins,
    other_login,
)
from eventonight_operator.spec import Messaging, Unsafe
from eventonight_operator.spec.messaging import BrokerUser
from eventonight_operator.systems.rabbitmq import accounts, owner_markers, paths, planning, topology
from eventonight_operator.systems.rabbitmq.api import (
    admin_client,
    call,
    is_responsive,
    password_matches,
    read,
    rows,
)
from eventonight_operator.systems.rabbitmq.policies import GUARD
from eventonight_operator.systems.rabbitmq.topology import AS_IN_SECRET, NAME, binding_name

# Runtime parameters of plugins that move messages into or out of a vhost.
FORWARDING_COMPONENTS = frozenset({"shovel", "federation-upstream", "federation-upstream-set"})


ALARMS = {"mem_alarm": "memory", "disk_free_alarm": "disk space"}
# Action kinds whose object name can be a username.
USERS = ("user", "permission", ownership.KIND)


class RabbitMQ:
    """Reconciles one RabbitMQ broker through its management API.

    Args:
        spec: The resource's ``messaging`` section.
        unsafe: Safety checks that are disabled.
        secrets: The secret store.
        clock: Monotonic clock in seconds.
        pods: Checks which credentials the running pods use, or ``None`` outside Kubernetes.
    """

    name = NAME
    uses_markers = True

    def __init__(
        self,
        spec: Messaging,
        unsafe: Unsafe,
        secrets: SecretStore,
        clock: Callable[[], float] = time.monotonic,
        pods: CredentialUsage | None = None,
    ) -> None:
        self._declared = spec
        # The spec with each username replaced by its active account (`name` or `name~2`).
        self._spec = spec
        # Declared users whose name collides with the administrator's. They are never modified.
        self._admin_conflicts: list[str] = []
        self._pods = pods
        self._unsafe = unsafe
        self._secrets = secrets
        self._clock = clock
        self._vhost = quote(spec.vhost, safe="")
        self._unbound: dict[str, float] = {}
        self._unresponsive_since: dict[Key, float] = {}
        self._nodes: tuple[int, float] = (0, clock())

    async def desired(self) -> Objects:
        """Return all RabbitMQ objects that should exist according to the spec."""
        await self._resolve_accounts()
        administrator, _ = await self._admin()
        return topology.desired(self._spec, administrator)

    async def observe(self) -> Objects:
        """Read the broker's nodes and users and all objects in the vhost.

        Raises:
            SystemFaultError: The broker is unreachable or rejected the login, or the administrator
                or CA Secret is missing or invalid.
        """
        # If this read fails, reset the unresponsive-queue timers: the broker may have restarted.
        unresponsive = self._unresponsive_since
        self._unresponsive_since = {}
        await self._resolve_accounts()
        async with await self._client() as client:
            observed: dict[Key, Fields] = {planning.BROKER: await self._broker(client)}
            vhosts = {vhost["name"]: vhost for vhost in await rows(client, "vhosts")}
            users = await rows(client, "users")
            observed |= await self._users(users)
            observed |= await self._retired({user["name"] for user in users})
            observed |= await owner_markers.observed(client)
            observed |= await accounts.undeclared(client, self._spec)
            objects: dict[str, list[dict[str, Any]]] = {}
            if self._spec.vhost in vhosts:
                observed["vhost", self._spec.vhost] = vhosts[self._spec.vhost]
                objects = await self._vhost_objects(client)
            administrator, _ = await self._admin()
            known = {administrator, *(user.name for user in self._spec.users)}
            observed |= accounts.outsiders(users, objects.get("permission", []), known)
            for kind, listed in objects.items():
                observed |= {(kind, _name_of(kind, fields)): fields for fields in listed}
            self._record_unbound(observed)
            await self._record_unresponsive(client, observed, unresponsive)
        return observed

    async def depths(self) -> dict[str, int | None]:
        """Return the message count of each queue, or ``None`` where the broker has no count."""
        async with await self._client() as client:
            queues = await rows(client, f"queues/{self._vhost}?columns=name,messages")
        return {queue["name"]: queue.get("messages") for queue in queues}

    async def progress(self) -> dict[str, topology.QueueProgress]:
        """Return the statistics of each queue that has some. The broker updates them every 5 s."""
        columns = "name,messages,consumers,message_stats.ack"
        async with await self._client() as client:
            queues = await rows(client, f"queues/{self._vhost}?columns={columns}")
        return {
            queue["name"]: topology.QueueProgress(
                queue["messages"],
                queue["consumers"],
                (queue.get("message_stats") or {}).get("ack", 0),
            )
            for queue in queues
            if {"messages", "consumers"} <= queue.keys()
        }

    async def purge(self) -> None:
        """Delete all messages from the declared queues and their dead-letter queues."""
        async with await self._client() as client:
            for name in topology.group_sizes(self._spec):
                await call(
                    client, "DELETE", f"queues/{self._vhost}/{quote(name, safe='')}/contents"
                )

    async def change_admin_password(self, previous: str) -> None:
        """Give the administrator the password in its Secret, and close its connections.

        Raises:
            SystemFaultError: The broker is unreachable or accepts neither password.
        """
        username, password = await self._admin()
        name = quote(username, safe="")
        async with await self._client() as client:
            client.auth = (username, previous)
            try:
                user = await read(client, f"users/{name}")
            except SystemFaultError as error:
                # An interrupted attempt may already have changed the password.
                if error.reason != "BrokerUnauthorized":
                    raise
            else:
                fields = {"password": password, "tags": ",".join(accounts.tags_of(user))}
                await call(client, "PUT", f"users/{name}", fields)
        async with await self._client() as client:
            await call(client, "DELETE", f"connections/username/{name}")

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the actions that bring the broker to the desired state."""
        message = ("has the same name as the broker's administrator: choose another name",)
        rejected = [
            Action(NAME, "blocked", "user", name, message, reason="InvalidReference")
            for name in self._admin_conflicts
        ]
        deletable = self._deletable(owned)
        return [*rejected, *planning.plan(self._spec, self._unsafe, desired, observed, deletable)]

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the actions that delete the broker objects the operator created."""
        return planning.removal(self._spec, self._unsafe, observed, self._deletable(owned))

    def _deletable(self, owned: Collection[str]) -> set[str]:
        """Return the IDs of the owned objects that may be deleted, sparing the administrator."""
        spared = [login for name in self._admin_conflicts for login in logins(name)]
        return set(owned).difference(entry(NAME, "user", login) for login in spared)

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory entries of the declared vhost, users, exchanges and queues."""
        return topology.declared_entries(self._spec)

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that exist but are not in the inventory."""
        # A partitioned queue exists on the broker only under the names of its partitions.
        queues = [queue.name for queue in self._spec.queues]
        existing = {
            topology.declared_queue(name, queues) for kind, name in observed if kind == "queue"
        }
        logical_queues: Objects = {("queue", name): {} for name in queues if name in existing}
        return adoption.unowned(self.declared_entries(), {**logical_queues, **observed}, owned)

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:
        """Return the owner markers of the vhost and users, with ``None`` for unmarked ones."""
        units = [("vhost", self._spec.vhost), *(("user", user.name) for user in self._spec.users)]
        return {
            entry(NAME, *unit): ownership.read(observed.get((ownership.KIND, "/".join(unit))))
            for unit in units
        }

    def marker_entry(self, entry_id: str) -> str:
        """Return the ID of the object whose ownership record applies to a RabbitMQ object.

        Each user has its own record. All other objects are covered by the record of the vhost.
        """
        if key_of(entry_id)[0] == "user":
            return entry_id
        return entry(NAME, "vhost", self._spec.vhost)

    def owning_entry(self, action: Action) -> str | None:
        """Return the ID of the user, vhost, queue or exchange that an action belongs to.

        For example, a binding belongs to its queue. Returns ``None`` for adding a quorum queue
        replica, which needs no ownership check.
        """
        if action.kind == "group":
            return None
        if action.kind == "permission":
            return entry(NAME, "user", action.name)
        if action.kind in accounts.UNDECLARED:
            return entry(NAME, "user", str(action.fields["user"]))
        if action.kind == "vhost-limit" or action.name == GUARD:
            return entry(NAME, "vhost", self._spec.vhost)
        name = str(action.fields.get("destination", action.name))
        queue = topology.declared_queue(name, [queue.name for queue in self._spec.queues])
        return entry(NAME, "queue", queue) if queue else entry(NAME, action.kind, action.name)

    def health(self, observed: Objects) -> SystemHealth:
        """Return the broker's health, based on queue quorums and resource alarms."""
        sizes = topology.group_sizes(self._spec)
        ready, lost = planning.ready_queues(sizes, observed)
        critical = planning.critical_queues(sizes, observed)
        if lost:
            message = f"a majority of members is offline: {', '.join(sorted(lost))}"
            return SystemHealth(ready, len(sizes), "QuorumLost", message, critical=critical)
        alarms = observed.get(planning.BROKER, {}).get("alarms")
        if alarms:
            message = f"{'; '.join(alarms)}: publishing is blocked until the alarm clears"
            return SystemHealth(ready, len(sizes), "BrokerUnreachable", message, critical=critical)
        return SystemHealth(ready, len(sizes), critical=critical)

    async def check(self, action: Action) -> None:
        """Validate the Secret of the user that an action affects, for a dry run.

        Raises:
            ObjectRejectedError: The Secret is missing or invalid.
        """
        if action.verb != "delete":
            await self._password(action)

    async def apply(self, action: Action) -> None:
        """Apply one idempotent action to the broker.

        Raises:
            ObjectRejectedError: The object or its Secret is invalid.
            SystemFaultError: The broker is unreachable or rejected the request.
        """
        with rejecting_object(action):
            async with await self._client() as client:
                await self._step(client, action)

    async def _step(self, client: httpx.AsyncClient, action: Action) -> None:
        vhost = self._spec.vhost
        if action.verb == "delete":
            await self._delete(client, action)
            return
        # An invalid Secret must also block the user's permissions and owner marker.
        password = await self._password(action)
        if action.kind == ownership.KIND:
            await call(
                client, "PUT", owner_markers.path(action.name), {"value": dict(action.fields)}
            )
        elif action.kind == "binding":
            path = paths.bindings_path(action.fields, vhost)
            await call(client, "POST", path, action.fields)
        elif action.kind == "user":
            fields = {"password": password, "tags": ""}
            await call(client, "PUT", paths.object_path(action, vhost), fields)
        elif action.kind == "group":
            await call(client, "POST", paths.add_replica(action.name, vhost), action.fields)
        else:
            await self._put(client, action)

    async def _put(self, client: httpx.AsyncClient, action: Action) -> None:
        path = paths.object_path(action, self._spec.vhost)
        if action.verb == "update" and action.kind in {"queue", "exchange"}:
            await call(client, "DELETE", path)
            self._unresponsive_since.pop((action.kind, action.name), None)
        body = self._body(action)
        if action.verb == "update" and action.kind == "vhost":
            body = {**_preserved_settings(await read(client, path)), **body}
        await call(client, "PUT", path, body)

    def _body(self, action: Action) -> Fields:
        fields = dict(action.fields)
        size = topology.group_sizes(self._spec).get(action.name)
        if action.kind == "queue" and size:
            fields["arguments"] = {**fields["arguments"], topology.GROUP_SIZE: size}
        return fields

    async def _password(self, action: Action) -> str:
        """Return the password of the user an action affects, or an empty string for others."""
        for user in self._spec.users:
            if action.kind in USERS and action.name.removeprefix("user/") == user.name:
                return await account_password(self._secrets, user.secret_ref.name, user.name)
        return ""

    async def _delete(self, client: httpx.AsyncClient, action: Action) -> None:
        if action.kind == ownership.KIND:
            await call(client, "DELETE", owner_markers.path(action.name))
            return
        # Only classic queues support deletion with `if-empty`.
        classic = action.kind == "queue" and action.fields.get("type") == "classic"
        if_empty = classic and not self._unsafe.allow_non_empty_queue_deletion
        path = paths.object_path(action, self._spec.vhost)
        await call(client, "DELETE", path + ("?if-empty=true" if if_empty else ""))
        if action.kind == "permission":  # Open channels cache permissions, so close them.
            await call(client, "DELETE", f"connections/username/{quote(action.name, safe='')}")
        if action.kind in {"vhost", "user"}:
            await call(client, "DELETE", owner_markers.path(f"{action.kind}/{action.name}"))

    async def _broker(self, client: httpx.AsyncClient) -> Fields:
        overview: dict[str, Any] = await read(client, "overview")
        nodes = await rows(client, "nodes?columns=name,running,mem_alarm,disk_free_alarm")
        running = sorted(node["name"] for node in nodes if node["running"])
        if self._nodes[0] != len(running):
            self._nodes = (len(running), self._clock())
        steady = self._clock() - self._nodes[1]
        alarms = [
            f"{node['name']} is low on {resource}"
            for node in nodes
            for key, resource in ALARMS.items()
            if node.get(key)
        ]
        return {
            "version": overview["rabbitmq_version"],
            "running": running,
            "steady": steady,
            "alarms": alarms,
        }

    async def _users(self, users: list[dict[str, Any]]) -> dict[Key, Fields]:
        """Return all broker users. Declared ones include tags and whether the password matches."""
        listed = {user["name"]: user for user in users}
        observed: dict[Key, Fields] = {("user", name): {} for name in listed}
        for user in self._spec.users:
            if user.name not in listed:
                continue
            try:
                password = await account_password(self._secrets, user.secret_ref.name, user.name)
                matches = password_matches(listed[user.name], password)
            except ObjectRejectedError:
                # The resulting password update fails and reports the invalid Secret.
                matches = False
            observed["user", user.name] = {
                "password": AS_IN_SECRET if matches else "other",
                "tags": accounts.tags_of(listed[user.name]),
            }
        return observed

    def _managed_users(self) -> list[BrokerUser]:
        return [user for user in self._declared.users if user.name not in self._admin_conflicts]

    async def _resolve_accounts(self) -> None:
        administrator, _ = await self._admin()
        self._admin_conflicts = [
            user.name for user in self._declared.users if administrator in logins(user.name)
        ]
        users = [
            msgspec.structs.replace(
                user, name=await active_login(self._secrets, user.secret_ref.name, user.name)
            )
            for user in self._managed_users()
        ]
        self._spec = msgspec.structs.replace(self._declared, users=users)

    async def _retired(self, present: Collection[str]) -> dict[Key, Fields]:
        """Return the accounts replaced by a rotation and whether pods still use each one."""
        observed: dict[Key, Fields] = {}
        for user, active in zip(self._managed_users(), self._spec.users, strict=True):
            name = other_login(user.name, active.name)
            if name in present:
                secret = user.secret_ref.name
                used = self._pods is not None and not await self._pods.are_current(secret)
                observed["user", name] = {"used": used}
        return observed

    async def _vhost_objects(self, client: httpx.AsyncClient) -> dict[str, list[dict[str, Any]]]:
        vhost = self._vhost
        limits = await rows(client, f"vhost-limits/{vhost}")
        observed = {
            "permission": await rows(client, f"vhosts/{vhost}/permissions"),
            "exchange": await rows(client, f"exchanges/{vhost}"),
            "queue": [
                _without_group_size(queue) for queue in await rows(client, f"queues/{vhost}")
            ],
            "policy": await rows(client, f"policies/{vhost}"),
            "operator-policy": await rows(client, f"operator-policies/{vhost}"),
            "binding": await rows(client, f"bindings/{vhost}"),
            "parameter": await rows(client, "parameters"),
            "vhost-limit": [{"name": limit} for row in limits for limit in row["value"]],
        }
        return {
            kind: [fields for fields in objects if _is_relevant(kind, fields, self._spec.vhost)]
            for kind, objects in observed.items()
        }

    def _record_unbound(self, observed: dict[Key, Fields]) -> None:
        """Add to each queue without bindings the seconds that it has had none, as ``unbound``.

        RabbitMQ's message counts lag, so a queue must be unbound for a while before it counts as
        empty and can be deleted.
        """
        bound = {
            str(fields["destination"])
            for (kind, _), fields in observed.items()
            if kind == "binding"
        }
        unbound = {name for kind, name in observed if kind == "queue"} - bound
        now = self._clock()
        self._unbound = {name: self._unbound.get(name, now) for name in unbound}
        for name, since in self._unbound.items():
            observed["queue", name] = {**observed["queue", name], "unbound": now - since}

    async def _record_unresponsive(
        self, client: httpx.AsyncClient, observed: dict[Key, Fields], before: Mapping[Key, float]
    ) -> None:
        """Probe queues without bindings or statistics and record how long each is unresponsive."""
        queues = [("queue", name) for name in topology.group_sizes(self._spec)]
        suspect = [key for key in queues if planning.needs_probe(observed, key)]
        results = await asyncio.gather(
            *(self._works(client, key, observed[key]) for key in suspect)
        )
        now = self._clock()
        unresponsive = [key for key, works in zip(suspect, results, strict=True) if not works]
        self._unresponsive_since = {key: before.get(key, now) for key in unresponsive}
        for key, since in self._unresponsive_since.items():
            observed[key] = {**observed[key], "silent": now - since}

    async def _works(self, client: httpx.AsyncClient, key: Key, fields: Fields) -> bool:
        path = f"queues/{self._vhost}/{quote(key[1], safe='')}"
        return bool(fields.get("online")) and await is_responsive(client, path)

    async def _admin(self) -> tuple[str, str]:
        name = self._spec.connection.admin_secret_ref.name
        username, password = await credentials(self._secrets, name, "username", "password")
        return username, password

    async def _client(self) -> httpx.AsyncClient:
        return await admin_client(self._spec.connection, self._secrets)


def _preserved_settings(vhost: dict[str, Any]) -> dict[str, Any]:
    """Return the unmanaged vhost settings, which a PUT would reset unless they are resent."""
    settings = {
        "description": vhost.get("description", ""),
        "tags": ",".join(vhost.get("tags", ())),
    }
    kind = vhost.get("default_queue_type", "undefined")
    return settings if kind == "undefined" else {**settings, "default_queue_type": kind}


def _without_group_size(queue: dict[str, Any]) -> dict[str, Any]:
    """Remove a queue's initial group size argument, which is outdated once the queue grows."""
    arguments = {k: v for k, v in queue["arguments"].items() if k != topology.GROUP_SIZE}
    return {**queue, "arguments": arguments}


def _name_of(kind: str, fields: Fields) -> str:
    if kind == "binding":
        return binding_name(fields)
    if kind == "parameter":
        return f"{fields['component']}/{fields['name']}"
    return str(fields["user" if kind == "permission" else "name"])


def _is_relevant(kind: str, fields: Fields, vhost: str) -> bool:
    """Return False for built-in exchanges, default bindings and unrelated runtime parameters."""
    match kind:
        case "exchange":
            return bool(fields["name"]) and not fields["name"].startswith("amq.")
        case "binding":
            return bool(fields["source"])
        case "parameter":
            return bool(fields["vhost"] == vhost and fields["component"] in FORWARDING_COMPONENTS)
    return True
