"""Parts that are away or lost, and an operator that is killed in the midst of its work."""

import json
import random
import shlex
import subprocess
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import httpx
import pytest

from client import PASSWORD, eventually, picture
from e2e.cluster import Cluster, Public, lasting, waited
from e2e.installation import ATTEMPTS, OPERATOR, Installation, persistent_message
from e2e.journey import published, purchase
from e2e.measurements import Measurements
from e2e.test_resource import plugin, replicas

TAKEOVER_SECONDS = 20.0


@pytest.mark.parametrize("seconds", [75.0, pytest.param(300.0, marks=pytest.mark.long)])
def test_a_realm_that_is_away_holds_up_nobody_else(
    etn: Installation, outside: httpx.Client, measurements: Measurements, seconds: float
) -> None:
    cluster = etn.cluster
    failed = etn.measure(ATTEMPTS, system="keycloak", result="failed")
    restarts = etn.restarts()
    cluster.kubectl("scale", "deployment/keycloak", "--replicas=0")
    try:
        left = time.monotonic()
        etn.holds("IdentityReady", "False", "KeycloakUnreachable", seconds=120)
        etn.holds("Degraded", "True", "KeycloakUnreachable")
        measurements.record("Keycloak's absence is told", time.monotonic() - left, 60)
        etn.change("services/0/replicas", 2, "add")
        waited(lambda: replicas(cluster, "users")[0] == 2, seconds=60)
        # A new pod waits for Keycloak's keys; the one that has them goes on.
        assert replicas(cluster, "users")[1] >= 1
        assert outside.get("/api/users/search?limit=1").is_success
        spec = etn.get()["spec"]["messaging"]
        path = f"queues/{spec['vhost']}/{spec['queues'][0]['name']}"
        with etn.broker() as broker:
            broker.delete(path).raise_for_status()
            waited(lambda: broker.get(path).is_success, seconds=60)
        rest = max(0.0, seconds - (time.monotonic() - left))
        lasting(lambda: etn.condition("IdentityReady")[0] == "False", seconds=rest, every=5)
        tried = etn.measure(ATTEMPTS, system="keycloak", result="failed") - failed
        assert tried <= 12, "the operator does not back off"
    finally:
        cluster.kubectl("scale", "deployment/keycloak", "--replicas=1")
    cluster.kubectl("rollout", "status", "deployment/keycloak", "--timeout=5m", seconds=310)
    measurements.record("Ready after Keycloak's return", etn.holds("Ready", seconds=150), 90)
    assert etn.restarts() == restarts
    assert etn.notes("KeycloakUnreachable")


def digest(etn: Installation) -> dict[str, Any]:
    """Return what the installation has come to, in the cluster, at the broker, in the realm."""
    spec = etn.get()["spec"]
    found: dict[str, Any] = {}
    label = f"app.kubernetes.io/instance={etn.name},app.kubernetes.io/managed-by={OPERATOR}"
    for one in etn.cluster.items("deployments,services,poddisruptionbudgets", "-l", label):
        found[f"{one['kind']}/{one['metadata']['name']}"] = one["spec"]
    assert len(found) >= 2 * len(spec["services"])
    with etn.broker() as broker, etn.realms() as realms:
        broker_has = broker.get(f"definitions/{spec['messaging']['vhost']}").json()
        found["broker"] = {
            k: broker_has[k] for k in ("queues", "exchanges", "bindings", "policies")
        }
        base = f"admin/realms/{spec['identity']['realm']['name']}"
        export = f"{base}/partial-export?exportClients=true&exportGroupsAndRoles=true"
        realm = realms.post(export).raise_for_status().json()
        found["realm"] = {key: one for key, one in realm.items() if key != "components"}
    return {key: _sorted(one) for key, one in found.items()}


def _sorted(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _sorted(one) for key, one in value.items()}
    if isinstance(value, list):
        return sorted(
            (_sorted(one) for one in value), key=lambda one: json.dumps(one, sort_keys=True)
        )
    return value


def leader(etn: Installation) -> str:
    return etn.cluster.field("lease", OPERATOR, "{.spec.holderIdentity}")


def is_followed(etn: Installation, killed: str) -> bool:
    return leader(etn) not in {"", killed}


def edits(etn: Installation, dice: random.Random) -> list[Callable[[], None]]:
    """Return changes of the resource, one per system."""

    def limit() -> None:
        etn.change("messaging/queues/0/deliveryLimit", dice.randint(11, 60))

    def pods() -> None:
        etn.change("services/2/replicas", dice.randint(1, 2), "add")

    def realm() -> None:
        etn.change("identity/realm/tokens", {"accessTokenLifespan": dice.randint(60, 3600)}, "add")

    return [limit, pods, realm]


@pytest.mark.parametrize("changes", [4, pytest.param(30, marks=pytest.mark.long)])
def test_an_operator_killed_amid_changes_ends_up_the_same(
    etn: Installation, measurements: Measurements, changes: int
) -> None:
    seed = random.randrange(1_000_000)  # noqa: S311 - a seed, printed below
    measurements.lines.append(f"operators killed with seed {seed}")
    dice = random.Random(seed)  # noqa: S311 - moments, not secrets
    before = digest(etn)
    manifest = etn.manifest()
    each = edits(etn, dice)
    takeovers = []
    for number in range(changes):
        # The bar is that of a standby; a pod that is still starting has not watched the lease.
        etn.cluster.kubectl("rollout", "status", f"deployment/{OPERATOR}", "--timeout=120s")
        each[number % len(each)]()
        lasting(lambda: leader(etn), seconds=dice.uniform(0, 4), every=0.5)
        killed = leader(etn)
        at = time.monotonic()
        etn.cluster.kill(killed)
        waited(partial(is_followed, etn, killed), seconds=60)
        takeovers.append(time.monotonic() - at)
    measurements.record(f"takeover, longest of {changes}", max(takeovers), TAKEOVER_SECONDS)
    measurements.record("Ready after the last takeover", etn.holds("Ready", seconds=120), 60)
    code, said = plugin(etn.cluster, "diff")
    assert (code, said) == (0, "Nothing differs.\n")
    etn.change("", manifest["spec"])
    etn.holds("Ready")
    assert digest(etn) == before


def backup(cluster: Cluster, command: str, folder: Path) -> subprocess.CompletedProcess[str]:
    place = ["--context", cluster.context, "--namespace", cluster.namespace]
    words = ["scripts/backup", command, str(folder), *place]
    return subprocess.run(words, check=False, capture_output=True, text=True, timeout=900)


def lose_and_restore(etn: Installation, folder: Path) -> None:
    """Delete the release with every volume and Secret, and do what the script says."""
    cluster = etn.cluster
    own = f"--selector=app.kubernetes.io/instance={etn.name}"
    etn.change("deletionPolicy", "Retain")
    waited(lambda: not etn.get()["metadata"].get("finalizers"), seconds=60)
    cluster.helm("uninstall", etn.name, "--wait", seconds=300)
    cluster.kubectl("delete", "pods,pvc,secrets", own, seconds=300)
    done = backup(cluster, "restore", folder)
    assert done.returncode == 0, done.stderr
    install, annotate = (shlex.split(line)[1:] for line in done.stdout.splitlines()[-2:])
    cluster.helm(*install, seconds=300)
    cluster.kubectl(*annotate)
    etn.holds("Ready", seconds=600)


@pytest.mark.long
async def test_a_backup_brings_back_what_each_store_held(
    etn: Installation, public: Public, measurements: Measurements, tmp_path: Path
) -> None:
    cluster = etn.cluster
    folder = tmp_path / "a"
    organizer = await public.register("organization")
    event_id = await published(public, organizer, "Kept", picture())
    await purchase(public, organizer, organizer, event_id, quantity=5)
    poster = httpx.URL((await public("GET", f"/api/events/{event_id}")).json()["poster"]).path
    paths = [f"media{poster}", "ticketing/ticket-keys", f"ticketing/events/{event_id}/ticket-types"]

    async def contents() -> list[bytes]:
        answers = [await public("GET", f"/api/{path}") for path in paths]
        return [one.content for one in answers] if all(one.is_success for one in answers) else []

    before = await eventually(contents)
    vhost = etn.get()["spec"]["messaging"]["vhost"]
    message = persistent_message("chat_queue.dlq", "kept")
    with etn.broker() as broker:
        broker.post(f"exchanges/{vhost}/amq.default/publish", json=message).raise_for_status()
    started = time.monotonic()
    done = backup(cluster, "create", folder)
    assert done.returncode == 0, done.stderr
    etn.holds("Ready", seconds=600)
    measurements.record("from the start of a backup to Ready", time.monotonic() - started, 900)
    assert "nothing is overwritten" in backup(cluster, "restore", folder).stderr

    lose_and_restore(etn, folder)
    assert await eventually(contents) == before
    login = {"username": organizer["username"], "password": PASSWORD}
    again = (await public("POST", "/login", service="users", json=login)).json()
    assert again["id"] == organizer["id"]
    await published(public, again, "After", picture())
    with etn.broker() as broker:
        taken = {"count": 9, "ackmode": "ack_requeue_false", "encoding": "auto"}
        letters = broker.post(f"queues/{vhost}/chat_queue.dlq/get", json=taken).json()
    assert [one["payload"] for one in letters] == ["kept"]
    secret = cluster.secret("chat-mongodb")
    assert plugin(cluster, "rotate", "mongodb")[0] == 0
    assert cluster.secret("chat-mongodb") != secret
