"""Replica sets: initiated, scaled member by member, one user per service's database."""

import asyncio
from collections.abc import Collection, Mapping

from eventonight_operator.engine import adoption, ownership
from eventonight_operator.engine.errors import SystemFaultError, about
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry, key_of, names
from eventonight_operator.engine.ownership import Mark
from eventonight_operator.engine.plan import RETIRED, Action, Fields, Key, Objects, diff
from eventonight_operator.engine.secretstore import Pods, SecretStore, with_rotations
from eventonight_operator.spec import MongoDB, reserved
from eventonight_operator.systems.mongodb import members
from eventonight_operator.systems.mongodb.accounts import AS_IN_SECRET, user_name
from eventonight_operator.systems.mongodb.connection import faults
from eventonight_operator.systems.mongodb.members import NAME, ReplicaSetView
from eventonight_operator.systems.mongodb.replicaset import ReplicaSetClient, Scaler, desired

ORDER = (
    "replica-set",
    "configuration",
    "administrator",
    "database",
    "user",
    "primary",
    "member",
    "vote",
    "pods",
)


class Mongo:
    """Observes and changes the resource's replica sets.

    Args:
        wanted: the resource's mongodb part.
        secrets: where credentials live.
        namespace: where the StatefulSets' pods are.
        scaler: who runs these pods; ``None`` leaves every host to others.
        pods: tells which credentials services use; ``None`` where these have no pods.
    """

    name = NAME
    marked = True

    def __init__(
        self,
        wanted: MongoDB,
        secrets: SecretStore,
        *,
        namespace: str = "default",
        scaler: Scaler | None = None,
        pods: Pods | None = None,
    ) -> None:
        self._sets = {
            one.name: ReplicaSetClient(one, secrets, namespace, scaler)
            for one in wanted.replica_sets
        }
        self._pods = pods

    async def desired(self) -> Objects:
        """Return every object that should be there, members apart: these come one by one."""
        for one in self._sets.values():
            await one.name_accounts()
        return {key: fields for one in self._sets.values() for key, fields in desired(one.wanted)}

    async def observe(self) -> Objects:
        """Return the replica sets' objects that are there.

        Raises:
            SystemFaultError: a set does not answer, or the administrator's password is wrong.
        """
        found: dict[Key, Fields] = {}
        with faults():
            for objects in await asyncio.gather(*(one.observe() for one in self._sets.values())):
                found |= objects
        for one in self._sets.values():
            for user, secret in one.retired().items():
                if ("user", user) in found and self._pods is not None:
                    used = not await self._pods.are_current(secret)
                    found["user", user] = {**found["user", user], "used": used}
        return found

    async def member_states(self, name: str) -> dict[str, str]:
        """Return the state of each member of a set, by host; raises as `observe`."""
        with faults():
            return await self._sets[name].member_states()

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the steps from observed to desired; pure."""
        steps = with_rotations(diff(NAME, desired, observed), observed)
        steps += [
            Action(NAME, "create", "database", one)
            for one in sorted(names(owned, NAME, "database"))
            if self._is_declared(one) and ("database", one) not in observed
        ]
        for name, one in self._sets.items():
            seen = observed_set(observed, name)
            steps += members.next_step(name, one.addresses, seen)
            if ("replica-set", name) not in observed:
                held = members.not_yet(name, one.hosts(seen.pods), seen)
                own = [step for step in steps if step.name.partition("/")[0] == name]
                steps = [step for step in steps if step not in own] + (held or own)
        gone = names(owned, NAME, "user") - {name for kind, name in desired if kind == "user"}
        steps += [
            _retirement(one, observed["user", one])
            for one in sorted(gone)
            if ("user", one) in observed
        ]
        steps += [
            Action(NAME, "notice", kind, one, ("is not declared", *fields["reaches"]))
            for (kind, one), fields in observed.items()
            if kind == "user" and (kind, one) not in desired and one not in gone
            if fields.get("reaches")
        ]
        return sorted(steps, key=lambda action: ORDER.index(action.kind))

    def _is_declared(self, database: str) -> bool:
        return entry(NAME, "database", database) in self.declared_entries()

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the steps that remove the users and databases that we made; pure.

        Raises:
            SystemFaultError: no member is in a set, so that it cannot be seen what it holds.
        """
        for name in self._sets:
            ours = [one for one in owned if key_of(one)[1].partition("/")[0] == name]
            seen = observed_set(observed, name)
            if ours and (seen.stranded or seen == ReplicaSetView(pods=seen.pods)):
                raise SystemFaultError("DatabaseUnreachable", f"{name}: no member is in the set")
        return [
            _delete(kind, name)
            for kind in ("database", "user")
            for name in sorted(names(owned, NAME, kind))
            if (kind, name) in observed and not reserved.is_database(name.split("/")[1])
        ]

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory's entries of what the resource declares."""
        users = [
            entry(NAME, "user", user_name(one.wanted, database))
            for one in self._sets.values()
            for database in one.wanted.databases
        ]
        return frozenset([*users, *map(self.unit, users)])

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that are there and not in the inventory.

        A database belongs to whom its user does: inventories once had the users only.
        """
        known = {*owned, *map(self.unit, self.declared_entries().intersection(owned))}
        return adoption.unowned(self.declared_entries(), observed, known)

    def marks(self, observed: Objects) -> Mapping[str, Mark | None]:
        """Return the databases' marks; where there is no database yet, the mark makes it."""
        found = {}
        for name, one in self._sets.items():
            login = observed.get(("administrator", name), {}).get("password")
            for database in one.wanted.databases if login == AS_IN_SECRET else ():
                key = ("database", f"{name}/{database.name}")
                found[entry(NAME, *key)] = ownership.read(observed.get(key, {}).get(ownership.KIND))
        return found

    def unit(self, claim: str) -> str:
        """Return the database that a user is in, or that a claim is."""
        steps = key_of(claim)[1].split("/")
        return entry(NAME, "database", "/".join(steps[:2]))

    def owning_entry(self, action: Action) -> str | None:
        """Return the claim that a step's object belongs to; only users are ever disputed."""
        return entry(NAME, "user", action.name) if action.kind == "user" else None

    def health(self, observed: Objects) -> SystemHealth:
        """Return how many members work; pure."""
        seen = {name: observed_set(observed, name) for name in self._sets}
        each = [members.health(one.wanted.members, seen[name]) for name, one in self._sets.items()]
        worst = next((one for one in each if one.reason != "AllReady"), SystemHealth())
        return SystemHealth(
            sum(one.ready for one in each),
            sum(one.wanted for one in each),
            worst.reason,
            worst.message,
            critical=sum(map(members.is_critical, seen.values())),
        )

    async def check(self, action: Action) -> None:
        """Refuse a step whose account has an unusable Secret, or whose database cannot be made.

        Raises:
            ObjectRefusedError: as `apply` would.
        """
        name, _, rest = action.name.partition("/")
        if action.kind == "user" and action.verb != "delete":
            await self._sets[name].password(rest)
        elif (action.kind, action.verb) == (ownership.KIND, "create"):
            name, _, database = rest.partition("/")
            with about(action), faults():
                await self._sets[name].check_database(database)

    async def apply(self, action: Action) -> None:
        """Do one step; doing it again changes nothing.

        Raises:
            SystemFaultError: the set does not answer or refuses.
        """
        place = action.name
        if action.kind == ownership.KIND:
            place = place.removeprefix("database/")
        name, _, rest = place.partition("/")
        with about(action), faults():
            await self._sets[name].apply(action, rest)


def observed_set(observed: Objects, name: str) -> ReplicaSetView:
    """Return what was seen of a replica set."""
    seen: ReplicaSetView = observed.get(("view", name), {}).get("view", ReplicaSetView())
    return seen


def _retirement(user: str, fields: Fields) -> Action:
    if fields.get("used"):
        return Action(NAME, "waiting", "user", user, ("until every pod has the new account",))
    return Action(NAME, "delete", "user", user, (RETIRED,) if "used" in fields else ())


def _delete(kind: str, name: str) -> Action:
    return Action(NAME, "delete", kind, name)
