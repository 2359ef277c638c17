"""Tests for object ownership and adoption, using in-memory systems and owner markers."""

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


class FakeLister:
    """A fake lister that returns a fixed list of installations."""

    def __init__(
        self, *installations: InstallationInfo, all_namespaces: bool = True, cluster: str = "c"
    ) -> None:
        self._listing = InstallationList(installations, all_namespaces)
        self._cluster = cluster
        self.calls = 0

    async def list_installations(self) -> InstallationList:
        self.calls += 1
        return self._listing

    async def cluster(self) -> str:
        return self._cluster


def other_installation(
    name: str = "ns/first", uid: str = "1", created: str = "2020", *, owned: Collection[str] = ()
) -> InstallationInfo:
    return InstallationInfo(name, uid, created, {BOX: SERVER, "y/box/b": SERVER}, frozenset(owned))


def owner(lister: FakeLister | None = None, *, gone: Collection[str] = ()) -> Ownership:
    declared_entries = {BOX: SERVER, "y/box/b": SERVER}
    return Ownership("ns/second", "2", "2021", declared_entries, lister or FakeLister(), gone)


class FakeSystem:
    """An in-memory system with a container ("box") that has the owner marker, and child objects."""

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
        gone = [key_of(entry) for entry in sorted(owned) if key_of(entry) not in desired]
        steps = diff(self.name, desired, observed)
        return steps + [Action(self.name, "delete", *key) for key in gone if key in observed]

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        ours = [key_of(entry) for entry in sorted(owned)]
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
        marker = observed.get(("owner", "box/a"))
        return {entry(self.name, "box", "a"): ownership.read(marker)}

    def marker_entry(self, claim: str) -> str:  # noqa: ARG002 - there is only one marker
        return entry(self.name, "box", "a")

    def health(self, observed: Objects) -> SystemHealth:  # noqa: ARG002 - always healthy
        return SystemHealth()


def populated(marker: OwnerMarker | None = None, size: int = 1) -> FakeSystem:
    objects: dict[Key, Fields] = {("box", "a"): {"size": size}, ("thing", "t"): {}}
    return FakeSystem(objects | ({("owner", "box/a"): marker.document()} if marker else {}))


async def run_pass(
    system: FakeSystem,
    claimant: Ownership,
    inventory: InMemoryInventory | None = None,
    policy: AdoptionPolicy = "IfMatching",
    others: Collection[FakeSystem] = (),
) -> tuple[Outcome, InMemoryInventory]:
    store = inventory or InMemoryInventory()
    outcome = await attempt(
        cast("System", system),
        ReconcileContext(store, claimant, policy, cast("Collection[System]", others)),
    )
    return outcome, store


FOREIGN_MARKER = OwnerMarker("ns/first", "1", "c", made=True)
RETAINED_MARKER = OwnerMarker("ns/second", "old", "c", made=True, inside=("x/thing/t",))


@pytest.mark.parametrize("policy", ["Never", "IfMatching", "Always"])
@pytest.mark.parametrize("marker", [FOREIGN_MARKER, None])
@pytest.mark.parametrize("owned", [(), CLAIMS])
async def test_objects_of_another_existing_installation_are_not_modified(
    policy: AdoptionPolicy, marker: OwnerMarker | None, owned: tuple[str, ...]
) -> None:
    system = populated(marker, size=7)
    before = dict(system.objects)
    claimant = owner(FakeLister(other_installation(owned=owned)))
    outcome, store = await run_pass(system, claimant, policy=policy)
    assert outcome.reason == "AdoptionConflict"
    assert outcome.message == "box a belongs to EvenToNight ns/first"
    assert outcome.remaining == ()
    await removal(cast("System", system), ReconcileContext(store, claimant), 5)
    assert system.objects == before


async def test_created_objects_are_marked_and_deleted_with_owner() -> None:
    system = FakeSystem()
    claimant = owner()
    outcome, store = await run_pass(system, claimant)
    assert outcome.ready, outcome
    assert (
        system.objects["owner", "box/a"]
        == msgspec.structs.replace(RETAINED_MARKER, uid="2").document()
    )
    assert await store.entries() == frozenset(CLAIMS)
    assert await store.adopted() == frozenset()
    await removal(cast("System", system), ReconcileContext(store, claimant), 5)
    assert system.objects == {}


async def test_adopted_objects_are_marked_and_released_instead_of_deleted() -> None:
    system = populated()
    claimant = owner()
    outcome, store = await run_pass(system, claimant)
    assert outcome.ready, outcome
    assert set(outcome.adopted) == set(CLAIMS)
    assert await store.adopted() == frozenset(CLAIMS)
    assert system.objects["owner", "box/a"]["made"] is False
    del system.declared["thing", "t"]
    assert (await run_pass(system, claimant, store))[0].ready
    assert ("thing", "t") in system.objects
    await removal(cast("System", system), ReconcileContext(store, claimant), 5)
    assert system.objects == populated().objects


async def test_created_child_is_deleted_but_adopted_container_is_retained() -> None:
    system = populated()
    claimant = owner()
    del system.objects["thing", "t"]
    _, store = await run_pass(system, claimant)
    await removal(cast("System", system), ReconcileContext(store, claimant), 5)
    assert set(system.objects) == {("box", "a")}


async def test_object_taken_over_by_another_installation_is_not_deleted() -> None:
    system = FakeSystem()
    claimant = owner()
    _, store = await run_pass(system, claimant)
    system.objects["owner", "box/a"] = FOREIGN_MARKER.document()
    before = dict(system.objects)
    outcome = await removal(
        cast("System", system), ReconcileContext(store, owner(FakeLister(other_installation()))), 5
    )
    assert outcome.settled
    assert system.objects == before


async def test_missing_owner_marker_is_restored() -> None:
    system = FakeSystem()
    claimant = owner()
    _, store = await run_pass(system, claimant)
    del system.objects["owner", "box/a"]
    outcome, _ = await run_pass(
        system, owner(FakeLister(other_installation(created="2030"))), store
    )
    assert [action.kind for action in outcome.done] == ["owner"]
    assert system.objects["owner", "box/a"]["made"] is True


async def test_retained_objects_are_reclaimed_even_if_they_differ() -> None:
    system = populated(RETAINED_MARKER, size=7)
    outcome, store = await run_pass(system, owner(), policy="Never")
    assert outcome.ready, outcome
    assert set(outcome.adopted) == set(CLAIMS)
    assert system.objects["box", "a"]["size"] == 1
    assert await store.adopted() == frozenset()
    assert system.objects["owner", "box/a"]["uid"] == "2"


@pytest.mark.parametrize("declared_before", [True, False])
async def test_foreign_child_of_created_container_survives_reinstallation(
    *,
    declared_before: bool,
) -> None:
    system = FakeSystem()
    before = Ownership("ns/second", "old", lister=FakeLister())
    _, store = await run_pass(system, before)
    system.objects["thing", "theirs"] = system.declared["thing", "theirs"] = {}
    if declared_before:
        assert (await run_pass(system, before, store))[0].adopted == ("x/thing/theirs",)
    _, store = await run_pass(system, owner())
    assert await store.adopted() == {"x/thing/theirs"}
    del system.declared["thing", "theirs"], system.declared["thing", "t"]
    assert (await run_pass(system, owner(), store))[0].ready
    assert [name for kind, name in system.objects if kind == "thing"] == ["theirs"]


async def test_formerly_owned_object_recreated_externally_counts_as_adopted() -> None:
    system = FakeSystem()
    before = Ownership("ns/second", "old", lister=FakeLister())
    _, store = await run_pass(system, before)
    del system.declared["thing", "t"]
    await run_pass(system, before, store)
    system.objects["thing", "t"] = {}
    await run_pass(system, before, store)
    system.declared["thing", "t"] = {}
    _, store = await run_pass(system, owner())
    assert await store.adopted() == {"x/thing/t"}


async def test_rejected_object_defers_deletions_but_not_repairs_or_revocations() -> None:
    class Rejecting(FakeSystem):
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

    system = Rejecting()
    claimant = owner()
    _, store = await run_pass(system, claimant)
    del system.declared["thing", "t"]
    system.declared |= {("thing", name): {} for name in ("bad", "needs-bad", "good")}
    system.objects |= {("box", "a"): {"size": 7}, ("right", "r"): {}}
    outcome, _ = await run_pass(system, claimant, store)
    assert (outcome.reason, outcome.fault) == ("InvalidReference", False)
    assert [(action.verb, action.name) for action in outcome.remaining] == [
        ("blocked", "bad"),
        ("blocked", "needs-bad"),
    ]
    assert {name for _, name in system.objects} == {"a", "box/a", "t", "good"}
    assert system.objects["box", "a"] == {"size": 1}


async def test_adopted_objects_stay_adopted_after_reinstallation() -> None:
    system = populated(OwnerMarker("ns/second", "old", "c", made=False))
    claimant = owner()
    _, store = await run_pass(system, claimant)
    await removal(cast("System", system), ReconcileContext(store, claimant), 5)
    assert set(system.objects) == {("box", "a"), ("thing", "t")}


@pytest.mark.parametrize(
    ("marker", "lister", "location"),
    [
        (OwnerMarker("ns/second", "old", "d"), FakeLister(), "another cluster"),
        (OwnerMarker("ns/first", "old", "d"), FakeLister(), "another cluster"),
        (OwnerMarker("far/one", "9", "c"), FakeLister(all_namespaces=False), "another namespace"),
        (OwnerMarker("ns/second", "old", "c"), FakeLister(cluster=""), UNKNOWN),
        (OwnerMarker("ns/second", "old", ""), FakeLister(), UNKNOWN),
        (
            OwnerMarker("ns/second", "old", ""),
            FakeLister(all_namespaces=False, cluster=""),
            UNKNOWN,
        ),
        (OwnerMarker("ns/second"), FakeLister(), UNKNOWN),
        (OwnerMarker("ns/second", "old", "c"), None, "another cluster"),
    ],
)
async def test_unverifiable_owner_blocks_adoption_until_annotated_as_gone(
    marker: OwnerMarker, lister: FakeLister | None, location: str
) -> None:
    marker = msgspec.structs.replace(marker, made=True, inside=RETAINED_MARKER.inside)
    system = populated(marker, size=7)
    key = marker.uid or marker.name
    claimant = owner(lister) if lister else Ownership("ns/second")
    before = dict(system.objects)
    outcome, store = await run_pass(system, claimant, policy="Always")
    assert outcome.reason == "AdoptionConflict"
    assert f"{marker.name} in {location}, which this operator cannot look up" in outcome.message
    assert f"eventonight.io/owner-gone={key}" in outcome.message
    await removal(cast("System", system), ReconcileContext(store, claimant), 5)
    assert system.objects == before
    annotated = owner(lister, gone=["another", key])
    outcome, store = await run_pass(system, annotated, store, policy="Always")
    assert outcome.ready, outcome
    # A resource with the same name reclaims the objects. Any other resource adopts them.
    assert bool(await store.adopted()) is (marker.name != "ns/second")


async def test_owner_gone_annotation_is_ignored_if_owner_exists() -> None:
    for policy in ("IfMatching", "Always"):
        outcome, _ = await run_pass(
            populated(FOREIGN_MARKER),
            owner(FakeLister(other_installation()), gone=["1"]),
            policy=policy,
        )
        assert outcome.message == "box a belongs to EvenToNight ns/first"


async def test_kubernetes_objects_are_reclaimed_without_cluster_wide_access() -> None:
    system = populated(OwnerMarker("ns/second", "old"))
    system.uses_markers = False
    assert (await run_pass(system, owner(FakeLister(all_namespaces=False, cluster=""))))[0].ready


async def test_conflict_message_lists_each_unverifiable_owner_once() -> None:
    class TwoOwners(FakeSystem):
        def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:  # noqa: ARG002 - fixed markers
            uids = {"a": "1", "b": "3", "c": "1"}
            return {f"x/box/{box}": OwnerMarker("ns/second", uid) for box, uid in uids.items()}

    outcome, _ = await run_pass(TwoOwners(), owner())
    assert outcome.message.endswith("annotate this resource with eventonight.io/owner-gone=1,3")
    assert outcome.message.count("owner-gone") == 1


async def test_reclaiming_retained_objects_needs_only_namespace_access() -> None:
    system = populated(OwnerMarker("ns/second", "old", "c", made=True), size=7)
    assert (await run_pass(system, owner(FakeLister(all_namespaces=False)), policy="Never"))[
        0
    ].ready


async def test_marker_records_cluster_id_once_known_and_never_clears_it() -> None:
    system = FakeSystem()
    for cluster, expected in (("", ""), ("c", "c"), ("", "c")):
        claimant = owner(FakeLister(cluster=cluster))
        assert (await run_pass(system, claimant, InMemoryInventory()))[0].ready
        assert system.objects["owner", "box/a"]["cluster"] == expected


@pytest.mark.parametrize(
    "lister",
    [FakeLister(), FakeLister(msgspec.structs.replace(other_installation(), declared={}))],
    ids=["gone", "no longer declared"],
)
async def test_object_abandoned_by_owner_can_be_adopted(lister: FakeLister) -> None:
    system = populated(FOREIGN_MARKER)
    outcome, store = await run_pass(system, owner(lister))
    assert outcome.ready, outcome
    assert await store.adopted() == frozenset(CLAIMS)
    assert system.objects["owner", "box/a"]["name"] == "ns/second"


async def test_object_declared_by_two_resources_belongs_to_older_resource() -> None:
    first = InstallationInfo("ns/second", "2", "2021", {BOX: SERVER}, frozenset())
    younger = Ownership("ns/third", "3", "2022", {BOX: SERVER}, FakeLister(first))
    system = FakeSystem()
    outcome, _ = await run_pass(system, younger)
    assert outcome.message == "box a belongs to EvenToNight ns/second"
    assert system.objects == {}
    other = Ownership("ns/third", "3", "2022", {BOX: frozenset({"broker:2"})}, FakeLister(first))
    assert (await run_pass(system, other))[0].ready


async def test_unmarked_object_in_two_inventories_belongs_to_older_resource() -> None:
    system = populated()
    older = other_installation(owned=CLAIMS)
    younger = other_installation(uid="3", created="2030", owned=CLAIMS)
    for other, ready in ((younger, True), (older, False)):
        store = InMemoryInventory()
        await store.replace("x", frozenset(CLAIMS), frozenset())
        outcome, _ = await run_pass(system, owner(FakeLister(other)), store)
        assert outcome.ready is ready
        system.objects.pop(("owner", "box/a"), None)


@pytest.mark.parametrize("policy", ["IfMatching", "Always"])
async def test_adoption_is_blocked_while_another_system_has_conflict(
    policy: AdoptionPolicy,
) -> None:
    system = populated()
    other = FakeSystem({("box", "b"): {}, ("owner", "box/a"): FOREIGN_MARKER.document()}, "y")
    claimant = owner(
        FakeLister(msgspec.structs.replace(other_installation(), declared={"y/box/a": SERVER}))
    )
    outcome, store = await run_pass(system, claimant, policy=policy, others=[other])
    assert outcome.reason == "AdoptionConflict"
    assert "box a cannot be adopted until y is free of errors: box a belongs to" in outcome.message
    assert ("owner", "box/a") not in system.objects
    assert await store.entries() == frozenset()
    # Creating new objects is still allowed.
    assert (await run_pass(FakeSystem(), claimant, others=[other]))[0].ready


@pytest.mark.parametrize("case", ["owned", "differs", "never", "elsewhere"])
async def test_dry_run_reports_adoption_conflict_and_lists_no_actions(case: str) -> None:
    system = populated(size=7 if case == "differs" else 1)
    other = FakeSystem(name="y")
    claimant = owner(FakeLister(other_installation(owned=CLAIMS)) if case == "owned" else None)
    if case == "elsewhere":
        other.objects["owner", "box/a"] = OwnerMarker("far/one", "9", "d").document()
    policy: AdoptionPolicy = "Never" if case == "never" else "IfMatching"
    context = ReconcileContext(InMemoryInventory(), claimant, policy, [cast("System", other)])
    before = dict(system.objects)
    outcome = await attempt(cast("System", system), context, apply=False)
    assert (outcome.reason, outcome.fault) == ("AdoptionConflict", True)
    assert outcome.message
    assert outcome.remaining == ()
    assert system.objects == before


async def test_pass_over_marked_objects_does_not_list_installations() -> None:
    system = FakeSystem()
    lister = FakeLister()
    claimant = owner(lister)
    _, store = await run_pass(system, claimant)
    calls = lister.calls
    assert (await run_pass(system, claimant, store))[0].done == ()
    assert lister.calls == calls


@pytest.mark.parametrize(
    ("url", "other_url", "expected"),
    [
        ("http://keycloak:8080", "http://keycloak.a.svc.cluster.local:8080/auth", True),
        ("http://keycloak:8080", "http://keycloak.a.svc:8080", True),
        ("http://keycloak.b:8080", "http://keycloak:8080", False),
        ("http://127.0.0.1:1", "http://127.0.0.1:1/", True),
        ("http://127.0.0.1:1", "http://127.0.0.1:2", False),
        ("http://[10.0.0.5]:1", "http://keycloak:99999", False),
    ],
)
def test_equivalent_urls_identify_same_server(url: str, other_url: str, expected: object) -> None:
    assert (declared.server(url, "a") == declared.server(other_url, "a")) is expected


def test_declared_entries_cover_all_exclusively_owned_kinds() -> None:
    entries = declared.servers_by_object(spec.decode(DOCUMENT))
    kinds = {entry.rpartition("/")[0] for entry in entries}
    assert {"keycloak/realm", "rabbitmq/vhost", "rabbitmq/user", "mongodb/database/rs0"} <= kinds
    assert {"secrets/secret", "workloads/Deployment"} <= kinds


class OneNamespace:
    """A fake API that forbids cluster-wide reads."""

    def __init__(self, *documents: object) -> None:
        self._documents = list(documents)

    async def items(self, _: str, *, all_namespaces: bool = False) -> list[object]:
        if all_namespaces:
            raise KubeError(FORBIDDEN, "no")
        return self._documents

    async def get(self, *_: str) -> None:
        raise KubeError(FORBIDDEN, "no")


async def test_lister_falls_back_to_own_namespace_when_forbidden() -> None:
    metadata = {"name": "a", "namespace": "ns", "uid": "1", "creationTimestamp": "2020"}
    status = {"inventory": ["mongodb/database/rs0/users_db", "mongodb/user/rs0/users_db/users"]}
    broken = {"metadata": metadata, "spec": {}, "status": status}
    lister = KubeInstallationLister(cast("Kube", OneNamespace(broken)))
    listing = await lister.list_installations()
    assert not listing.all_namespaces
    assert listing.installations[0].declared is None
    assert "mongodb/database/rs0/users_db" in listing.installations[0].owned
    assert await lister.cluster() == ""


def context_after_url_change(store: InMemoryInventory) -> ReconcileContext:
    arrived: list[str] = []

    async def note(system: str) -> None:
        arrived.append(system)

    return ReconcileContext(
        store, owner(), has_moved=lambda system: system not in arrived, confirm_servers=note
    )


async def test_same_named_objects_on_different_server_are_not_deleted() -> None:
    _, store = await run_pass(FakeSystem(), owner())
    foreign = populated()
    await removal(cast("System", foreign), context_after_url_change(store), 5)
    assert foreign.objects == populated().objects


async def test_undeclared_object_is_deleted_after_url_change_to_same_server() -> None:
    system = FakeSystem()
    _, store = await run_pass(system, owner())
    del system.declared["thing", "t"]
    assert (await attempt(cast("System", system), context_after_url_change(store))).ready
    assert ("thing", "t") not in system.objects


async def test_objects_are_adopted_again_after_switching_back_from_empty_server() -> None:
    system = populated()
    _, store = await run_pass(system, owner())
    for server, adopted in ((FakeSystem(), ()), (system, CLAIMS)):
        assert (await attempt(cast("System", server), context_after_url_change(store))).ready
        assert await store.adopted() == frozenset(adopted)


class Stopped(FakeSystem):
    """A system whose objects are invisible until it starts, like a replica set without pods."""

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


async def test_existing_objects_on_stopped_server_count_as_adopted() -> None:
    store = InMemoryInventory()
    assert (
        await attempt(cast("System", Stopped(populated().objects)), context_after_url_change(store))
    ).ready
    assert await store.adopted() == frozenset(CLAIMS)


async def test_objects_created_on_newly_started_server_do_not_count_as_adopted() -> None:
    store = InMemoryInventory()
    assert (await attempt(cast("System", Stopped()), context_after_url_change(store))).ready
    assert (await store.entries(), await store.adopted()) == (frozenset(CLAIMS), frozenset())


async def test_nothing_is_deleted_at_new_url_while_markers_are_unreadable(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    _, store = await run_pass(FakeSystem(), owner())
    foreign = populated(FOREIGN_MARKER)
    monkeypatch.setattr(foreign, "owner_markers", lambda _: {})
    assert (await removal(cast("System", foreign), context_after_url_change(store), 5)).fault
    assert foreign.objects == populated(FOREIGN_MARKER).objects
