"""What goes and what stays when a resource declares less, or goes: no server needed."""

import base64
from collections.abc import Collection, Mapping
from typing import Any, cast
from unittest.mock import AsyncMock

import msgspec
import pytest

from cluster.resource_samples import DOCUMENT
from eventonight_operator import spec
from eventonight_operator.controller import deletion
from eventonight_operator.controller.installation import Installation
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.inventory import entry, key_of
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.engine.pod_counts import PodCounts
from eventonight_operator.engine.secretstore import accounts
from eventonight_operator.kube.client import MANAGER, Kube, KubeError
from eventonight_operator.kube.secrets import ACCOUNT, KubeSecrets
from eventonight_operator.runtime.timestamps import timestamp
from eventonight_operator.spec.mongodb import StatefulSetRef
from eventonight_operator.spec.value_types import SecretRef
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.systems.credentials import Credentials
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.mongodb import Mongo
from eventonight_operator.systems.rabbitmq import RabbitMQ

RESOURCE = spec.decode(DOCUMENT)
LABELS = {"app.kubernetes.io/instance": "local"}
ACCOUNTS = {one.secret: one for one in accounts(RESOURCE.spec)}


class Cluster:
    """The Secrets of a namespace, as the API server keeps them."""

    def __init__(self) -> None:
        self.secrets: dict[str, dict[str, Any]] = {}
        self.immutable: set[str] = set()
        self.resources: dict[str, dict[str, Any]] = {}

    def add(self, name: str, manager: str = MANAGER, labels: Mapping[str, str] = LABELS) -> None:
        self.secrets[name] = {
            "metadata": {
                "name": name,
                "labels": dict(labels),
                "annotations": {ACCOUNT: ACCOUNTS[name].entry} if name in ACCOUNTS else {},
                "managedFields": [{"manager": manager}],
                "resourceVersion": "1",
            },
            "data": {"password": base64.b64encode(b"old").decode()},
        }

    def changed(self) -> set[str]:
        old = {"password": base64.b64encode(b"old").decode()}
        return {name for name, one in self.secrets.items() if one["data"] != old}

    async def get(self, kind: str, name: str) -> dict[str, Any] | None:
        return self.secrets.get(name) if kind == "Secret" else self.resources.get(name)

    async def items(self, _: str, label: str) -> list[dict[str, Any]]:
        wanted = set(filter(None, label.split(",")))
        return [
            one
            for one in self.secrets.values()
            if wanted <= {f"{key}={value}" for key, value in one["metadata"]["labels"].items()}
        ]

    async def merge(self, _: str, name: str, change: dict[str, Any]) -> None:
        if name in self.immutable:
            raise KubeError(422, "field is immutable")
        self.secrets[name]["data"] |= change.get("data", {})

    async def create(self, document: dict[str, Any]) -> bool:
        name = document["metadata"]["name"]
        document["metadata"]["managedFields"] = [{"manager": MANAGER}]
        return self.secrets.setdefault(name, document) is document

    async def delete(self, _: str, name: str) -> None:
        del self.secrets[name]


class Rollout:
    """Tells whether every pod has been started with what Secrets hold now."""

    def __init__(self, *, done: bool = True) -> None:
        self.done = done

    async def are_current(self, _: str) -> bool:
        return self.done


def credentials(
    cluster: Cluster, wanted: spec.Spec = RESOURCE.spec, *, rolled: bool = True
) -> Credentials:
    secrets = KubeSecrets(cast("Kube", cluster), LABELS)
    return Credentials(wanted, secrets, Rollout(done=rolled))


class Nothing:
    """No Secrets."""

    async def get(self, _: str) -> dict[str, str]:
        return {"username": "admin", "password": "x"}

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        raise AssertionError((name, data))


@pytest.mark.parametrize("group", ["messaging", "identity", "mongodb", "all"])
async def test_rotation_writes_only_secrets_that_were_made_here(group: str) -> None:
    cluster = Cluster()
    names = sorted(credentials(cluster).of_groups(("messaging", "identity", "mongodb")))
    chosen = set(names)
    if group != "all":
        chosen = set(credentials(cluster).of_groups((group,)))
    given, copied = sorted(chosen)[:2]
    for name in names:
        cluster.add(name)
    # One that somebody gives, and one on which somebody put our labels.
    cluster.add(given, manager="kubectl", labels={})
    cluster.add(copied, manager="kubectl")
    rotation = await credentials(cluster).rotate(group)
    assert sorted(rotation.skipped) == [
        f"secret {one} is not managed by the operator" for one in (given, copied)
    ]
    assert cluster.changed() == set(rotation.new) == chosen - {given, copied}


async def test_a_secret_that_cannot_be_changed_holds_up_no_other() -> None:
    cluster = Cluster()
    for name in ACCOUNTS:
        cluster.add(name)
    fixed = next(one.secret for one in ACCOUNTS.values() if one.group == "messaging")
    cluster.immutable = {fixed}
    rotation = await credentials(cluster).rotate("all")
    assert rotation.skipped == [f"secret {fixed}: field is immutable"]
    assert cluster.changed() == set(rotation.new) == set(ACCOUNTS) - {fixed}


async def test_an_immutable_secret_is_told_of_before_anything_needs_to_change_it() -> None:
    cluster = Cluster()
    for name in ACCOUNTS:
        cluster.add(name)
    system = credentials(cluster)
    fixed = next(iter(ACCOUNTS))
    cluster.secrets[fixed]["immutable"] = True
    steps = system.plan(await system.desired(), await system.observe(), ())
    assert [one.name for one in steps if one.verb == "notice"] == [fixed]


async def test_rotation_takes_the_other_account_unless_it_was_adopted() -> None:
    cluster = Cluster()
    for name in ACCOUNTS:
        cluster.add(name)
    adopted, made = [one for one in ACCOUNTS.values() if one.group == "messaging"][:2]
    system = credentials(cluster)
    await system.rotate("all", {adopted.entry})
    store = KubeSecrets(cast("Kube", cluster), LABELS)
    logins = [(await store.get(one.secret) or {})["username"] for one in (adopted, made)]
    assert logins == [adopted.identity[1], f"{made.identity[1]}~2"]
    # While both accounts of a user are there, the last rotation has not ended.
    assert system.is_rotating([made.entry, f"{made.entry}~2"])
    assert not system.is_rotating([made.entry, f"{adopted.entry}~2"])
    # The account of before being gone, the Secret stays with the one in force.
    await credentials(cluster).forget(frozenset({made.entry}))
    assert made.secret in cluster.secrets
    await credentials(cluster).forget(frozenset({f"{made.entry}~2"}))
    assert made.secret not in cluster.secrets


async def test_the_secret_of_an_account_that_is_gone_goes_and_no_other() -> None:
    cluster = Cluster()
    for name in ACCOUNTS:
        cluster.add(name)
    users = [one.secret_ref.name for one in RESOURCE.spec.messaging.users]
    gone, given = users[:2]
    cluster.add(given, manager="kubectl")
    lines = frozenset(ACCOUNTS[name].entry for name in (gone, given))
    messaging = msgspec.structs.replace(RESOURCE.spec.messaging, users=[])
    wanted = msgspec.structs.replace(RESOURCE.spec, messaging=messaging)
    await credentials(cluster, wanted).forget(frozenset())
    assert set(cluster.secrets) == set(ACCOUNTS)
    await credentials(cluster, wanted).forget(lines)
    assert set(cluster.secrets) == set(ACCOUNTS) - {gone}


@pytest.mark.parametrize("given", [False, True])
async def test_an_account_keeps_its_password_when_its_secret_gets_another_name(
    *, given: bool
) -> None:
    cluster = Cluster()
    for name in ACCOUNTS:
        cluster.add(name)
    user = RESOURCE.spec.messaging.users[0]
    old = user.secret_ref.name
    secret = {"username": user.name, "password": "known"}
    cluster.secrets[old]["data"] = {
        key: base64.b64encode(value.encode()).decode() for key, value in secret.items()
    }
    if given:
        cluster.add("moved", manager="kubectl", labels={})
    moved = msgspec.structs.replace(user, secret_ref=SecretRef(name="moved"))
    users = [moved, *RESOURCE.spec.messaging.users[1:]]
    messaging = msgspec.structs.replace(RESOURCE.spec.messaging, users=users)
    wanted = msgspec.structs.replace(RESOURCE.spec, messaging=messaging)
    for rolled in (False, True):
        assert old in cluster.secrets
        for _ in range(2):
            system = credentials(cluster, wanted, rolled=rolled)
            for step in system.plan(await system.desired(), await system.observe(), ()):
                if step.is_executable and step.name in {"moved", old}:
                    await system.apply(step)
    assert set(cluster.secrets) == {*ACCOUNTS, "moved"} - {old}
    if not given:
        store = KubeSecrets(cast("Kube", cluster), LABELS)
        assert await store.get("moved") == secret


@pytest.mark.parametrize("login", ["", "~2"])
async def test_a_user_called_like_the_brokers_administrator_gets_no_secret(login: str) -> None:
    cluster = Cluster()
    user = next(one for one in ACCOUNTS.values() if one.group == "messaging")
    admin = RESOURCE.spec.messaging.connection.admin_secret_ref.name
    cluster.add(admin, manager="kubectl", labels={})
    name = f"{user.identity[1]}{login}"
    cluster.secrets[admin]["data"]["username"] = base64.b64encode(name.encode()).decode()
    system = credentials(cluster)
    made = system.plan(await system.desired(), await system.observe(), ())
    assert {one.name for one in made if one.verb == "create"} == set(ACCOUNTS) - {user.secret}


@pytest.mark.parametrize("living", [False, True])
async def test_secrets_of_a_resource_that_is_gone_are_taken_over(*, living: bool) -> None:
    cluster = Cluster()
    labels = {"app.kubernetes.io/instance": "before"}
    for name in ACCOUNTS:
        cluster.add(name, labels=labels)
    cluster.resources = {"before": {}} if living else {}
    rotation = await credentials(cluster).rotate("all")
    assert set(rotation.new) == (set() if living else set(ACCOUNTS))


@pytest.mark.parametrize(("manager", "labels"), [("kubectl", LABELS), (MANAGER, {})])
async def test_a_secret_of_somebody_else_is_neither_written_nor_deleted_though_asked_for(
    manager: str, labels: Mapping[str, str]
) -> None:
    cluster = Cluster()
    cluster.add("theirs", manager, labels)
    store = KubeSecrets(cast("Kube", cluster), LABELS)
    await store.remove("theirs")
    with pytest.raises(SystemFaultError, match="theirs is not managed by the operator"):
        await store.put("theirs", {"password": "new"})
    assert set(cluster.secrets) == {"theirs"}
    assert cluster.changed() == set()


REALM = RESOURCE.spec.identity.realm.name
RESERVED = [
    ("role", "offline_access"),
    ("role", "uma_authorization"),
    ("role", f"default-roles-{REALM}"),
    ("client", "account"),
    ("client", "realm-management"),
]


@pytest.mark.parametrize(("kind", "name"), RESERVED)
async def test_what_is_keycloaks_own_is_released_whatever_the_status_says(
    kind: str, name: str
) -> None:
    system = Keycloak(RESOURCE.spec.identity, Nothing())
    ours = ("role", "once-declared")
    theirs = (kind, name)
    desired = await system.desired()
    observed: dict[Key, Fields] = {ours: {}, theirs: {}}
    owned = [entry("keycloak", *ours), entry("keycloak", *theirs)]
    for steps in (system.plan(desired, observed, owned), system.removal(observed, owned)):
        deleted = {(one.kind, one.name) for one in steps if one.verb == "delete"}
        assert ours in deleted
        assert theirs not in deleted


def test_what_is_the_brokers_own_is_released_whatever_the_status_says() -> None:
    spec_ = RESOURCE.spec
    system = RabbitMQ(spec_.messaging, spec_.unsafe, Nothing())
    observed: dict[Key, Fields] = {("exchange", "amq.topic"): {}, ("exchange", "ours"): {}}
    owned = [entry("rabbitmq", *key) for key in observed]
    assert [one.name for one in system.removal(observed, owned)] == ["ours"]


def test_what_is_the_database_servers_own_is_released_whatever_the_status_says() -> None:
    system = Mongo(msgspec.structs.replace(RESOURCE.spec.mongodb, replica_sets=[]), Nothing())
    names = ("rs0/admin", "rs0/Local", "rs0/config", "rs0/ours")
    observed: dict[Key, Fields] = {("database", name): {} for name in names}
    owned = [entry("mongodb", *key) for key in observed]
    assert [one.name for one in system.removal(observed, owned)] == ["rs0/ours"]


class NoPods:
    """A StatefulSet that somebody scaled to nothing."""

    async def pods(self, _: str) -> PodCounts:
        return PodCounts(1, 0)

    async def scale(self, stateful_set: str, replicas: int) -> None:
        raise AssertionError((stateful_set, replicas))


class Leaving:
    """An installation of which only the databases are to go."""

    def __init__(self, mongo: Mongo, credentials: Credentials) -> None:
        # Nothing of Kubernetes is there any more.
        self.workloads = credentials
        self.outside = {"mongodb": mongo}
        self.credentials = credentials
        self.ownership = Ownership("default/local", "1")
        self.resource = RESOURCE
        self.servers = frozenset[str]()

    def others(self, _: object) -> list[Mongo]:
        return []

    def to_delete(self) -> Collection[str]:
        return ["mongodb"]


def without_members() -> Mongo:
    (one,) = RESOURCE.spec.mongodb.replica_sets
    under = msgspec.structs.replace(
        one, hosts=["127.0.0.1:1"], stateful_set=StatefulSetRef(name="mongodb")
    )
    wanted = msgspec.structs.replace(RESOURCE.spec.mongodb, replica_sets=[under])
    return Mongo(wanted, Nothing(), scaler=NoPods())


async def test_what_a_set_without_members_holds_is_orphaned_and_keeps_its_secrets() -> None:
    kube = AsyncMock(merge=AsyncMock(return_value={}))
    mongo = without_members()
    cluster = Cluster()
    store = StatusStore(kube, "local", {})
    for name in ACCOUNTS:
        cluster.add(name)
    await store.replace("mongodb", mongo.declared_entries(), frozenset())
    place = cast("Installation", Leaving(mongo, credentials(cluster)))
    progress = await deletion.advance(place, store, 1.0)
    assert "the replica set has no active member" in progress.waiting
    assert progress.parts["mongodb"].startswith("waiting")
    progress = await deletion.advance(place, store, deletion.ORPHAN_AFTER_SECONDS + 1)
    assert progress.done
    assert set(progress.orphans) == mongo.declared_entries()
    assert set(cluster.secrets) == set(ACCOUNTS)
    assert await store.entries() == mongo.declared_entries()


async def test_a_deletion_that_was_blocked_for_long_has_patience_anew() -> None:
    mongo = without_members()
    long_ago = "2020-01-01T00:00:00Z"
    place = cast("Installation", Leaving(mongo, credentials(Cluster())))
    ended = []
    for status, since in (("True", long_ago), ("False", timestamp()), ("False", long_ago)):
        blocked = {"type": "DeletionBlocked", "reason": "QueueNotEmpty", "message": ""}
        blocked |= {"status": status, "lastTransitionTime": since}
        kube = AsyncMock(merge=AsyncMock(return_value={}))
        store = StatusStore(kube, "local", {"status": {"conditions": [blocked]}})
        await store.replace("mongodb", mongo.declared_entries(), frozenset())
        ended.append((await deletion.advance(place, store, 3_600)).done)
    assert ended == [False, False, True]


@pytest.mark.parametrize("adopted", [("role", "member"), ("client", "users-service")])
def test_a_realm_that_holds_something_adopted_stays(adopted: Key) -> None:
    system = Keycloak(RESOURCE.spec.identity, Nothing())
    observed: dict[Key, Fields] = {key_of(one): {} for one in system.declared_entries()}
    assert [one.kind for one in system.removal(observed, system.declared_entries())] == ["realm"]
    steps = system.removal(observed, system.declared_entries() - {entry("keycloak", *adopted)})
    kept = set(observed) - {(one.kind, one.name) for one in steps}
    assert kept == {adopted, ("realm", RESOURCE.spec.identity.realm.name)}


async def test_a_rotation_that_is_begun_again_leaves_the_pods_their_account() -> None:
    cluster = Cluster()
    for name in ACCOUNTS:
        cluster.add(name)
    user = next(one for one in ACCOUNTS.values() if one.group == "messaging")
    for _ in range(2):
        await credentials(cluster).rotate("messaging", owned={user.entry})
    secret = await KubeSecrets(cast("Kube", cluster), LABELS).get(user.secret) or {}
    assert secret["username"] == f"{user.identity[1]}~2"
