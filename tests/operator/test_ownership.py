"""Who owns what: judged on marks and neighbours that are written down here, no server needed."""

from collections.abc import Collection, Mapping
from typing import cast

import msgspec
import pytest

from cluster.resource_samples import DOCUMENT
from eventonight_operator import spec
from eventonight_operator.engine import declared, ownership
from eventonight_operator.engine.errors import ObjectRejectedError, SystemFaultError
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import InMemoryInventory, entry, key_of
from eventonight_operator.engine.ownership import (
    InstallationInfo,
    InstallationList,
    OwnerMarker,
    Ownership,
)
from eventonight_operator.engine.plan import Action, Fields, Key, Objects, diff
from eventonight_operator.engine.system import System
from eventonight_operator.kube.client import FORBIDDEN, Kube, KubeError
from eventonight_operator.kube.installation_lister import KubeInstallationLister
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt, removal
from eventonight_operator.spec import AdoptionPolicy

SERVER = frozenset({"broker:1"})
BOX = "x/box/a"
CLAIMS = (BOX, "x/thing/t")
UNKNOWN = "an unknown cluster"


class Neighbours:
    """Neighbours that the test names."""

    def __init__(
        self, *neighbours: InstallationInfo, all_namespaces: bool = True, cluster: str = "c"
    ) -> None:
        self._census = InstallationList(neighbours, all_namespaces)
        self._cluster = cluster
        self.asked = 0

    async def list_installations(self) -> InstallationList:
        self.asked += 1
        return self._census

    async def cluster(self) -> str:
        return self._cluster


def neighbour(
    name: str = "ns/first", uid: str = "1", created: str = "2020", *, held: Collection[str] = ()
) -> InstallationInfo:
    return InstallationInfo(name, uid, created, {BOX: SERVER, "y/box/b": SERVER}, frozenset(held))


def owner(neighbours: Neighbours | None = None, *, gone: Collection[str] = ()) -> Ownership:
    wanted = {BOX: SERVER, "y/box/b": SERVER}
    return Ownership("ns/second", "2", "2021", wanted, neighbours or Neighbours(), gone)


class World:
    """A system in memory: a box that carries the mark, and things in it."""

    uses_markers = True

    def __init__(self, objects: dict[Key, Fields] | None = None, name: str = "x") -> None:
        self.name = name
        self.objects: dict[Key, Fields] = objects if objects is not None else {}
        self.declared: dict[Key, Fields] = {("box", "a"): {"size": 1}, ("thing", "t"): {}}

    async def desired(self) -> Objects:
        return self.declared

    async def observe(self) -> Objects:
        return dict(self.objects)

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        gone = [key_of(one) for one in sorted(owned) if key_of(one) not in desired]
        steps = diff(self.name, desired, observed)
        return steps + [Action(self.name, "delete", *key) for key in gone if key in observed]

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        ours = [key_of(one) for one in sorted(owned)]
        return [Action(self.name, "delete", *key) for key in ours if key in observed]

    async def check(self, action: Action) -> None: ...

    async def apply(self, action: Action) -> None:
        key = (action.kind, action.name)
        if action.verb == "delete":
            self.objects.pop(key, None)
        else:
            self.objects[key] = {**self.objects.get(key, {}), **action.fields}

    def declared_entries(self) -> frozenset[str]:
        return frozenset(entry(self.name, *key) for key in self.declared)

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        return frozenset(
            c for c in self.declared_entries() if c not in owned and key_of(c) in observed
        )

    def owning_entry(self, action: Action) -> str | None:
        return entry(self.name, action.kind, action.name)

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:
        mark = observed.get(("owner", "box/a"))
        return {entry(self.name, "box", "a"): ownership.read(mark)}

    def marker_entry(self, claim: str) -> str:  # noqa: ARG002 - there is but one
        return entry(self.name, "box", "a")

    def health(self, observed: Objects) -> SystemHealth:  # noqa: ARG002 - it always works
        return SystemHealth()


def boxed(mark: OwnerMarker | None = None, size: int = 1) -> World:
    objects: dict[Key, Fields] = {("box", "a"): {"size": size}, ("thing", "t"): {}}
    return World(objects | ({("owner", "box/a"): mark.document()} if mark else {}))


async def tried(
    world: World,
    who: Ownership,
    inventory: InMemoryInventory | None = None,
    policy: AdoptionPolicy = "IfMatching",
    others: Collection[World] = (),
) -> tuple[Outcome, InMemoryInventory]:
    store = inventory or InMemoryInventory()
    outcome = await attempt(
        cast("System", world),
        ReconcileContext(store, who, policy, cast("Collection[System]", others)),
    )
    return outcome, store


FIRST = OwnerMarker("ns/first", "1", "c", made=True)
LEFT = OwnerMarker("ns/second", "old", "c", made=True, inside=("x/thing/t",))


@pytest.mark.parametrize("policy", ["Never", "IfMatching", "Always"])
@pytest.mark.parametrize("mark", [FIRST, None])
@pytest.mark.parametrize("held", [(), CLAIMS])
async def test_nothing_of_a_living_neighbour_is_touched(
    policy: AdoptionPolicy, mark: OwnerMarker | None, held: tuple[str, ...]
) -> None:
    world = boxed(mark, size=7)
    before = dict(world.objects)
    who = owner(Neighbours(neighbour(held=held)))
    outcome, store = await tried(world, who, policy=policy)
    assert outcome.reason == "AdoptionConflict"
    assert outcome.message == "box a belongs to EvenToNight ns/first"
    assert outcome.remaining == ()
    await removal(cast("System", world), ReconcileContext(store, who), 5)
    assert world.objects == before


async def test_what_was_made_is_marked_so_and_goes_with_its_owner() -> None:
    world = World()
    who = owner()
    outcome, store = await tried(world, who)
    assert outcome.ready, outcome
    assert world.objects["owner", "box/a"] == msgspec.structs.replace(LEFT, uid="2").document()
    assert await store.entries() == frozenset(CLAIMS)
    assert await store.adopted() == frozenset()
    await removal(cast("System", world), ReconcileContext(store, who), 5)
    assert world.objects == {}


async def test_what_was_adopted_is_marked_so_and_released() -> None:
    world = boxed()
    who = owner()
    outcome, store = await tried(world, who)
    assert outcome.ready, outcome
    assert set(outcome.adopted) == set(CLAIMS)
    assert await store.adopted() == frozenset(CLAIMS)
    assert world.objects["owner", "box/a"]["made"] is False
    del world.declared["thing", "t"]
    assert (await tried(world, who, store))[0].ready
    assert ("thing", "t") in world.objects
    await removal(cast("System", world), ReconcileContext(store, who), 5)
    assert world.objects == boxed().objects


async def test_what_is_made_in_something_adopted_goes_alone() -> None:
    world = boxed()
    who = owner()
    del world.objects["thing", "t"]
    _, store = await tried(world, who)
    await removal(cast("System", world), ReconcileContext(store, who), 5)
    assert set(world.objects) == {("box", "a")}


async def test_what_another_has_taken_meanwhile_is_not_deleted() -> None:
    world = World()
    who = owner()
    _, store = await tried(world, who)
    world.objects["owner", "box/a"] = FIRST.document()
    before = dict(world.objects)
    outcome = await removal(
        cast("System", world), ReconcileContext(store, owner(Neighbours(neighbour()))), 5
    )
    assert outcome.settled
    assert world.objects == before


async def test_marks_that_are_gone_are_put_back_and_are_no_drift() -> None:
    world = World()
    who = owner()
    _, store = await tried(world, who)
    del world.objects["owner", "box/a"]
    outcome, _ = await tried(world, owner(Neighbours(neighbour(created="2030"))), store)
    assert [one.kind for one in outcome.done] == ["owner"]
    assert world.objects["owner", "box/a"]["made"] is True


async def test_our_own_leftovers_are_taken_up_though_they_differ() -> None:
    world = boxed(LEFT, size=7)
    outcome, store = await tried(world, owner(), policy="Never")
    assert outcome.ready, outcome
    assert set(outcome.adopted) == set(CLAIMS)
    assert world.objects["box", "a"]["size"] == 1
    assert await store.adopted() == frozenset()
    assert world.objects["owner", "box/a"]["uid"] == "2"


@pytest.mark.parametrize("declared_before", [True, False])
async def test_what_was_found_in_something_made_outlives_a_reinstallation(
    *,
    declared_before: bool,
) -> None:
    world = World()
    before = Ownership("ns/second", "old", lister=Neighbours())
    _, store = await tried(world, before)
    world.objects["thing", "theirs"] = world.declared["thing", "theirs"] = {}
    if declared_before:
        assert (await tried(world, before, store))[0].adopted == ("x/thing/theirs",)
    _, store = await tried(world, owner())
    assert await store.adopted() == {"x/thing/theirs"}
    del world.declared["thing", "theirs"], world.declared["thing", "t"]
    assert (await tried(world, owner(), store))[0].ready
    assert [name for kind, name in world.objects if kind == "thing"] == ["theirs"]


async def test_a_name_that_was_ours_once_is_not_when_others_make_it_anew() -> None:
    world = World()
    before = Ownership("ns/second", "old", lister=Neighbours())
    _, store = await tried(world, before)
    del world.declared["thing", "t"]
    await tried(world, before, store)
    world.objects["thing", "t"] = {}
    await tried(world, before, store)
    world.declared["thing", "t"] = {}
    _, store = await tried(world, owner())
    assert await store.adopted() == {"x/thing/t"}


async def test_a_refused_object_holds_up_only_the_deletion_of_what_it_may_replace() -> None:
    class Refusing(World):
        def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
            rights = [
                Action("x", "delete", *key, revokes=True) for key in observed if "right" in key
            ]
            return [*super().plan(desired, observed, owned), *rights]

        async def apply(self, action: Action) -> None:
            if action.name == "bad":
                raise ObjectRejectedError("InvalidReference", "never")
            if action.name == "needs-bad":
                raise SystemFaultError("Progressing", "not found")
            await super().apply(action)

    world = Refusing()
    who = owner()
    _, store = await tried(world, who)
    del world.declared["thing", "t"]
    world.declared |= {("thing", name): {} for name in ("bad", "needs-bad", "good")}
    world.objects |= {("box", "a"): {"size": 7}, ("right", "r"): {}}
    outcome, _ = await tried(world, who, store)
    assert (outcome.reason, outcome.fault) == ("InvalidReference", False)
    assert [(one.verb, one.name) for one in outcome.remaining] == [
        ("blocked", "bad"),
        ("blocked", "needs-bad"),
    ]
    assert {name for _, name in world.objects} == {"a", "box/a", "t", "good"}
    assert world.objects["box", "a"] == {"size": 1}


async def test_leftovers_of_what_we_had_adopted_stay_adopted() -> None:
    world = boxed(OwnerMarker("ns/second", "old", "c", made=False))
    who = owner()
    _, store = await tried(world, who)
    await removal(cast("System", world), ReconcileContext(store, who), 5)
    assert set(world.objects) == {("box", "a"), ("thing", "t")}


@pytest.mark.parametrize(
    ("mark", "neighbours", "words"),
    [
        (OwnerMarker("ns/second", "old", "d"), Neighbours(), "another cluster"),
        (OwnerMarker("ns/first", "old", "d"), Neighbours(), "another cluster"),
        (OwnerMarker("far/one", "9", "c"), Neighbours(all_namespaces=False), "another namespace"),
        (OwnerMarker("ns/second", "old", "c"), Neighbours(cluster=""), UNKNOWN),
        (OwnerMarker("ns/second", "old", ""), Neighbours(), UNKNOWN),
        (
            OwnerMarker("ns/second", "old", ""),
            Neighbours(all_namespaces=False, cluster=""),
            UNKNOWN,
        ),
        (OwnerMarker("ns/second"), Neighbours(), UNKNOWN),
        (OwnerMarker("ns/second", "old", "c"), None, "another cluster"),
    ],
)
async def test_who_cannot_be_looked_up_is_taken_to_live_until_somebody_knows_better(
    mark: OwnerMarker, neighbours: Neighbours | None, words: str
) -> None:
    mark = msgspec.structs.replace(mark, made=True, inside=LEFT.inside)
    world = boxed(mark, size=7)
    key = mark.uid or mark.name
    who = owner(neighbours) if neighbours else Ownership("ns/second")
    before = dict(world.objects)
    outcome, store = await tried(world, who, policy="Always")
    assert outcome.reason == "AdoptionConflict"
    assert f"{mark.name} in {words}, which this operator cannot look up" in outcome.message
    assert f"eventonight.io/owner-gone={key}" in outcome.message
    await removal(cast("System", world), ReconcileContext(store, who), 5)
    assert world.objects == before
    told = owner(neighbours, gone=["another", key])
    outcome, store = await tried(world, told, store, policy="Always")
    assert outcome.ready, outcome
    # Of the same name it is our own again; what another has left is adopted.
    assert bool(await store.adopted()) is (mark.name != "ns/second")


async def test_who_is_seen_to_live_is_not_gone_whatever_is_said() -> None:
    for policy in ("IfMatching", "Always"):
        outcome, _ = await tried(
            boxed(FIRST), owner(Neighbours(neighbour()), gone=["1"]), policy=policy
        )
        assert outcome.message == "box a belongs to EvenToNight ns/first"


async def test_owners_in_the_cluster_itself_are_always_seen() -> None:
    world = boxed(OwnerMarker("ns/second", "old"))
    world.uses_markers = False
    assert (await tried(world, owner(Neighbours(all_namespaces=False, cluster=""))))[0].ready


async def test_a_refusal_names_every_unseen_owner_once() -> None:
    class Two(World):
        def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:  # noqa: ARG002 - as given
            places = {"a": "1", "b": "3", "c": "1"}
            return {f"x/box/{box}": OwnerMarker("ns/second", uid) for box, uid in places.items()}

    outcome, _ = await tried(Two(), owner())
    assert outcome.message.endswith("annotate this resource with eventonight.io/owner-gone=1,3")
    assert outcome.message.count("owner-gone") == 1


async def test_own_leftovers_need_the_own_namespace_only() -> None:
    world = boxed(OwnerMarker("ns/second", "old", "c", made=True), size=7)
    assert (await tried(world, owner(Neighbours(all_namespaces=False)), policy="Never"))[0].ready


async def test_a_cluster_that_was_known_is_not_forgotten_and_one_found_out_is_noted() -> None:
    world = World()
    for cluster, expected in (("", ""), ("c", "c"), ("", "c")):
        who = owner(Neighbours(cluster=cluster))
        assert (await tried(world, who, InMemoryInventory()))[0].ready
        assert world.objects["owner", "box/a"]["cluster"] == expected


@pytest.mark.parametrize(
    "neighbours",
    [Neighbours(), Neighbours(msgspec.structs.replace(neighbour(), declared={}))],
    ids=["gone", "declares it no more"],
)
async def test_what_an_owner_gave_up_may_be_adopted(neighbours: Neighbours) -> None:
    world = boxed(FIRST)
    outcome, store = await tried(world, owner(neighbours))
    assert outcome.ready, outcome
    assert await store.adopted() == frozenset(CLAIMS)
    assert world.objects["owner", "box/a"]["name"] == "ns/second"


async def test_of_two_that_declare_the_same_the_older_makes_it() -> None:
    first = InstallationInfo("ns/second", "2", "2021", {BOX: SERVER}, frozenset())
    younger = Ownership("ns/third", "3", "2022", {BOX: SERVER}, Neighbours(first))
    world = World()
    outcome, _ = await tried(world, younger)
    assert outcome.message == "box a belongs to EvenToNight ns/second"
    assert world.objects == {}
    other = Ownership("ns/third", "3", "2022", {BOX: frozenset({"broker:2"})}, Neighbours(first))
    assert (await tried(world, other))[0].ready


async def test_unmarked_object_in_two_inventories_belongs_to_older_resource() -> None:
    world = boxed()
    older = neighbour(held=CLAIMS)
    younger = neighbour(uid="3", created="2030", held=CLAIMS)
    for one, ready in ((younger, True), (older, False)):
        store = InMemoryInventory()
        await store.replace("x", frozenset(CLAIMS), frozenset())
        outcome, _ = await tried(world, owner(Neighbours(one)), store)
        assert outcome.ready is ready
        world.objects.pop(("owner", "box/a"), None)


@pytest.mark.parametrize("policy", ["IfMatching", "Always"])
async def test_nothing_is_adopted_while_another_part_is_in_conflict(policy: AdoptionPolicy) -> None:
    world = boxed()
    other = World({("box", "b"): {}, ("owner", "box/a"): FIRST.document()}, "y")
    who = owner(Neighbours(msgspec.structs.replace(neighbour(), declared={"y/box/a": SERVER})))
    outcome, store = await tried(world, who, policy=policy, others=[other])
    assert outcome.reason == "AdoptionConflict"
    assert "box a cannot be adopted until y is free of errors: box a belongs to" in outcome.message
    assert ("owner", "box/a") not in world.objects
    assert await store.entries() == frozenset()
    # What is made anew takes nothing from anybody.
    assert (await tried(World(), who, others=[other]))[0].ready


@pytest.mark.parametrize("case", ["owned", "differs", "never", "elsewhere"])
async def test_looking_lists_no_step_that_would_be_refused_and_names_the_refusal(case: str) -> None:
    world = boxed(size=7 if case == "differs" else 1)
    other = World(name="y")
    who = owner(Neighbours(neighbour(held=CLAIMS)) if case == "owned" else None)
    if case == "elsewhere":
        other.objects["owner", "box/a"] = OwnerMarker("far/one", "9", "d").document()
    policy: AdoptionPolicy = "Never" if case == "never" else "IfMatching"
    terms = ReconcileContext(InMemoryInventory(), who, policy, [cast("System", other)])
    before = dict(world.objects)
    outcome = await attempt(cast("System", world), terms, apply=False)
    assert (outcome.reason, outcome.fault) == ("AdoptionConflict", True)
    assert outcome.message
    assert outcome.remaining == ()
    assert world.objects == before


async def test_what_is_all_marked_asks_for_nobody() -> None:
    world = World()
    neighbours = Neighbours()
    who = owner(neighbours)
    _, store = await tried(world, who)
    asked = neighbours.asked
    assert (await tried(world, who, store))[0].done == ()
    assert neighbours.asked == asked


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ("http://keycloak:8080", "http://keycloak.a.svc.cluster.local:8080/auth", True),
        ("http://keycloak:8080", "http://keycloak.a.svc:8080", True),
        ("http://keycloak.b:8080", "http://keycloak:8080", False),
        ("http://127.0.0.1:1", "http://127.0.0.1:1/", True),
        ("http://127.0.0.1:1", "http://127.0.0.1:2", False),
        ("http://[10.0.0.5]:1", "http://keycloak:99999", False),
    ],
)
def test_one_server_has_many_addresses(one: str, other: str, expected: object) -> None:
    assert (declared.server(one, "a") == declared.server(other, "a")) is expected


def test_every_part_of_a_resource_that_one_only_can_own_is_declared() -> None:
    found = declared.of_resource(spec.decode(DOCUMENT))
    kinds = {one.rpartition("/")[0] for one in found}
    assert {"keycloak/realm", "rabbitmq/vhost", "rabbitmq/user", "mongodb/database/rs0"} <= kinds
    assert {"secrets/secret", "workloads/Deployment"} <= kinds


class OneNamespace:
    """An API server that shows our own namespace only."""

    def __init__(self, *documents: object) -> None:
        self._documents = list(documents)

    async def items(self, _: str, *, all_namespaces: bool = False) -> list[object]:
        if all_namespaces:
            raise KubeError(FORBIDDEN, "no")
        return self._documents

    async def get(self, *_: str) -> None:
        raise KubeError(FORBIDDEN, "no")


async def test_without_the_right_to_look_elsewhere_the_namespace_is_seen() -> None:
    metadata = {"name": "a", "namespace": "ns", "uid": "1", "creationTimestamp": "2020"}
    status = {"inventory": ["mongodb/database/rs0/users_db", "mongodb/user/rs0/users_db/users"]}
    broken = {"metadata": metadata, "spec": {}, "status": status}
    neighbours = KubeInstallationLister(cast("Kube", OneNamespace(broken)))
    census = await neighbours.list_installations()
    assert not census.all_namespaces
    assert census.installations[0].declared is None
    assert "mongodb/database/rs0/users_db" in census.installations[0].held
    assert await neighbours.cluster() == ""


def after_a_move(store: InMemoryInventory) -> ReconcileContext:
    arrived: list[str] = []

    async def note(system: str) -> None:
        arrived.append(system)

    return ReconcileContext(
        store, owner(), has_moved=lambda system: system not in arrived, confirm_servers=note
    )


async def test_on_another_server_what_has_our_name_is_not_removed() -> None:
    _, store = await tried(World(), owner())
    theirs = boxed()
    await removal(cast("System", theirs), after_a_move(store), 5)
    assert theirs.objects == boxed().objects


async def test_at_another_address_of_the_same_server_what_is_no_longer_declared_goes() -> None:
    world = World()
    _, store = await tried(world, owner())
    del world.declared["thing", "t"]
    assert (await attempt(cast("System", world), after_a_move(store))).ready
    assert ("thing", "t") not in world.objects


async def test_back_from_an_empty_server_what_was_adopted_is_so_again() -> None:
    world = boxed()
    _, store = await tried(world, owner())
    for server, adopted in ((World(), ()), (world, CLAIMS)):
        assert (await attempt(cast("System", server), after_a_move(store))).ready
        assert await store.adopted() == frozenset(adopted)


class Stopped(World):
    """Shows nothing before it is started, as a replica set without pods."""

    is_started = False

    async def observe(self) -> Objects:
        return await super().observe() if self.is_started else {}

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:
        return super().owner_markers(observed) if self.is_started else {}

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        start = Action(self.name, "update", "pods", "a")
        return [*([] if self.is_started else [start]), *super().plan(desired, observed, owned)]

    def owning_entry(self, action: Action) -> str | None:
        return None if action.kind == "pods" else super().owning_entry(action)

    async def apply(self, action: Action) -> None:
        self.is_started = True
        await super().apply(action)


async def test_what_a_stopped_server_hid_is_not_taken_for_made() -> None:
    store = InMemoryInventory()
    assert (await attempt(cast("System", Stopped(boxed().objects)), after_a_move(store))).ready
    assert await store.adopted() == frozenset(CLAIMS)


async def test_what_is_made_on_a_server_that_was_just_started_is_not_taken_for_found() -> None:
    store = InMemoryInventory()
    assert (await attempt(cast("System", Stopped()), after_a_move(store))).ready
    assert (await store.entries(), await store.adopted()) == (frozenset(CLAIMS), frozenset())


async def test_nothing_is_removed_at_a_new_address_while_its_marks_cannot_be_read(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    _, store = await tried(World(), owner())
    theirs = boxed(FIRST)
    monkeypatch.setattr(theirs, "owner_markers", lambda _: {})
    assert (await removal(cast("System", theirs), after_a_move(store), 5)).fault
    assert theirs.objects == boxed(FIRST).objects
