"""Reconciles MongoDB: initiates and scales replica sets and creates one user per database."""

import asyncio
from collections.abc import Collection, Mapping

from eventonight_operator.engine import adoption, ownership
from eventonight_operator.engine.errors import SystemFaultError, rejecting_object
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry, key_of, names
from eventonight_operator.engine.ownership import OwnerMarker
from eventonight_operator.engine.plan import RETIRED, Action, Fields, Key, Objects, diff
from eventonight_operator.engine.secretstore import CredentialUsage, SecretStore, with_rotations
from eventonight_operator.spec import MongoDB, reserved
from eventonight_operator.systems.mongodb import members, shards
from eventonight_operator.systems.mongodb.accounts import AS_IN_SECRET, user_name
from eventonight_operator.systems.mongodb.connection import translate_errors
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
    """Reconciles the resource's MongoDB replica sets.

    Args:
        spec: The resource's ``mongodb`` section.
        secrets: The secret store.
        namespace: Namespace of the StatefulSets.
        scaler: Scales the StatefulSets, or ``None`` if all hosts are managed externally.
        pods: Checks which credentials the running pods use, or ``None`` outside Kubernetes.
    """

    name = NAME
    uses_markers = True

    def __init__(
        self,
        spec: MongoDB,
        secrets: SecretStore,
        *,
        namespace: str = "default",
        scaler: Scaler | None = None,
        pods: CredentialUsage | None = None,
    ) -> None:
        self._sets = {
            replica_set.name: ReplicaSetClient(replica_set, secrets, namespace, scaler)
            for replica_set in spec.replica_sets
        }
        self._pods = pods

    async def desired(self) -> Objects:
        """Return the desired replica sets and users. Membership is planned separately."""
        for replica_set in self._sets.values():
            await replica_set.resolve_accounts()
        return {
            key: fields
            for replica_set in self._sets.values()
            for key, fields in desired(replica_set.spec)
        }

    async def observe(self) -> Objects:
        """Read the members, users and databases of all replica sets.

        Raises:
            SystemFaultError: A replica set is unreachable, has another name than in the spec, lacks
                its StatefulSet or Secrets, or rejected the administrator's login.
        """
        observed: dict[Key, Fields] = {}
        with translate_errors():
            for objects in await asyncio.gather(
                *(replica_set.observe() for replica_set in self._sets.values())
            ):
                observed |= objects
        for replica_set in self._sets.values():
            for user, secret in replica_set.retired().items():
                if ("user", user) in observed and self._pods is not None:
                    used = not await self._pods.are_current(secret)
                    observed["user", user] = {**observed["user", user], "used": used}
        return observed

    async def member_states(self, name: str) -> dict[str, str]:
        """Return the state of each member of a replica set, by host."""
        with translate_errors():
            return await self._sets[name].member_states()

    async def change_admin_password(self, name: str, _previous: str) -> None:
        """Give a replica set's administrator the password in its Secret, using the keyfile."""
        with translate_errors():
            await self._sets[name].replace_administrator()

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the actions that bring the replica sets to the desired state."""
        steps = with_rotations(diff(NAME, desired, observed), observed)
        steps += [
            Action(NAME, "create", "database", path)
            for path in sorted(names(owned, NAME, "database"))
            if self._is_declared(path) and ("database", path) not in observed
        ]
        for name, replica_set in self._sets.items():
            steps += shards.misplaced(replica_set.spec, observed)
            if not replica_set.spec.manages_members:
                continue
            view = observed_set(observed, name)
            steps += members.next_step(name, replica_set.addresses, view)
            if ("replica-set", name) not in observed:
                prerequisites = members.initiation_prerequisites(
                    name, replica_set.hosts(view.pods), view
                )
                set_steps = [step for step in steps if step.name.partition("/")[0] == name]
                steps = [step for step in steps if step not in set_steps] + (
                    prerequisites or set_steps
                )
        obsolete = names(owned, NAME, "user") - {name for kind, name in desired if kind == "user"}
        steps += [
            _retirement(user, observed["user", user])
            for user in sorted(obsolete)
            if ("user", user) in observed
        ]
        steps += [
            Action(NAME, "notice", kind, user, ("is not declared", *fields["reaches"]))
            for (kind, user), fields in observed.items()
            if kind == "user" and (kind, user) not in desired and user not in obsolete
            if fields.get("reaches")
        ]
        return sorted(steps, key=lambda action: ORDER.index(action.kind))

    def _is_declared(self, database: str) -> bool:
        return entry(NAME, "database", database) in self.declared_entries()

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the actions that drop the users and databases the operator created.

        Raises:
            SystemFaultError: A replica set has no active member, so its contents are unknown.
        """
        for name in self._sets:
            ours = [entry_id for entry_id in owned if key_of(entry_id)[1].partition("/")[0] == name]
            view = observed_set(observed, name)
            if ours and (view.stranded or view == ReplicaSetView(pods=view.pods)):
                raise SystemFaultError(
                    "DatabaseUnreachable", f"{name}: the replica set has no active member"
                )
        return [
            _delete(kind, name)
            for kind in ("database", "user")
            for name in sorted(names(owned, NAME, kind))
            if (kind, name) in observed and not reserved.is_system_database(name.split("/")[1])
        ]

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory entries of the declared databases and users."""
        users = [
            entry(NAME, "user", user_name(replica_set.spec, database))
            for replica_set in self._sets.values()
            for database in replica_set.spec.databases
        ]
        return frozenset([*users, *map(self.marker_entry, users)])

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that exist but are not in the inventory."""
        return adoption.unowned(self.declared_entries(), observed, owned)

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:
        """Return the owner marker of each declared database that the administrator can read.

        Missing databases are included, because writing the marker creates them.
        """
        markers = {}
        for name, replica_set in self._sets.items():
            login = observed.get(("administrator", name), {}).get("password")
            for database in replica_set.spec.databases if login == AS_IN_SECRET else ():
                key = ("database", f"{name}/{database.name}")
                markers[entry(NAME, *key)] = ownership.read(
                    observed.get(key, {}).get(ownership.KIND)
                )
        return markers

    def marker_entry(self, entry_id: str) -> str:
        """Return the ID of the database that stores the ownership record for a MongoDB object.

        A user maps to its database, and a database maps to itself.
        """
        segments = key_of(entry_id)[1].split("/")
        return entry(NAME, "database", "/".join(segments[:2]))

    def owning_entry(self, action: Action) -> str | None:
        """Return the ID of the MongoDB user that an action changes, or ``None`` for other kinds."""
        return entry(NAME, "user", action.name) if action.kind == "user" else None

    def health(self, observed: Objects) -> SystemHealth:
        """Return the combined member health of all replica sets."""
        views = {name: observed_set(observed, name) for name in self._sets}
        healths = [
            # Of an externally managed replica set, only the primary is observed.
            members.health(
                replica_set.spec.members if replica_set.spec.manages_members else 1, views[name]
            )
            for name, replica_set in self._sets.items()
        ]
        worst = next((health for health in healths if health.reason != "AllReady"), SystemHealth())
        return SystemHealth(
            sum(health.ready for health in healths),
            sum(health.desired for health in healths),
            worst.reason,
            worst.message,
            critical=sum(map(members.is_critical, views.values())),
            shards=tuple(
                (name.partition("/")[2], fields["shard"])
                for (_, name), fields in sorted(observed.items())
                if "shard" in fields
            ),
        )

    async def check(self, action: Action) -> None:
        """Validate an action for a dry run.

        Raises:
            ObjectRejectedError: The user's Secret is invalid or the database cannot be created.
            SystemFaultError: The replica set is unreachable.
        """
        name, _, target = action.name.partition("/")
        if action.kind == "user" and action.verb != "delete":
            await self._sets[name].password(target)
        elif (action.kind, action.verb) == (ownership.KIND, "create"):
            name, _, database = target.partition("/")
            with rejecting_object(action), translate_errors():
                await self._sets[name].check_database(database)

    async def apply(self, action: Action) -> None:
        """Apply one idempotent action to a replica set.

        Raises:
            ObjectRejectedError: The object or its Secret is invalid.
            SystemFaultError: The replica set is unreachable or rejected the command.
        """
        path = action.name
        if action.kind == ownership.KIND:
            path = path.removeprefix("database/")
        name, _, target = path.partition("/")
        with rejecting_object(action), translate_errors():
            await self._sets[name].apply(action, target)


def observed_set(observed: Objects, name: str) -> ReplicaSetView:
    """Return the observed membership of a replica set, or an empty view if there is none."""
    view: ReplicaSetView = observed.get(("view", name), {}).get("view", ReplicaSetView())
    return view


def _retirement(user: str, fields: Fields) -> Action:
    if fields.get("used"):
        return Action(NAME, "waiting", "user", user, ("until every pod has the new account",))
    return Action(NAME, "delete", "user", user, (RETIRED,) if "used" in fields else ())


def _delete(kind: str, name: str) -> Action:
    return Action(NAME, "delete", kind, name)
