"""Recovery from a Keycloak outage and from operator crashes."""

import json
import random
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import httpx
import pytest

from e2e.cluster import assert_stays_true, wait_until
from e2e.installation import ATTEMPTS, OPERATOR, Installation
from e2e.measurements import Measurements
from e2e.test_resource import plugin, replicas

TAKEOVER_SECONDS = 20.0


@pytest.mark.parametrize("seconds", [75.0, pytest.param(300.0, marks=pytest.mark.long)])
def test_keycloak_outage_does_not_block_other_systems(
    etn: Installation, main_host: httpx.Client, measurements: Measurements, seconds: float
) -> None:
    cluster = etn.cluster
    failed = etn.metric(ATTEMPTS, system="keycloak", result="failed")
    restarts = etn.restarts()
    cluster.kubectl("scale", "deployment/keycloak", "--replicas=0")
    try:
        stopped_at = time.monotonic()
        etn.wait_for_condition("IdentityReady", "False", "KeycloakUnreachable", seconds=120)
        etn.wait_for_condition("Degraded", "True", "KeycloakUnreachable")
        measurements.record("Keycloak outage reported", time.monotonic() - stopped_at, 60)
        etn.change("services/0/replicas", 2, "add")
        wait_until(lambda: replicas(cluster, "users")[0] == 2, seconds=60)
        # The new pod waits for Keycloak's signing keys, while the existing pod keeps serving.
        assert replicas(cluster, "users")[1] >= 1
        assert main_host.get("/api/users/search?limit=1").is_success
        spec = etn.get()["spec"]["messaging"]
        path = f"queues/{spec['vhost']}/{spec['queues'][0]['name']}"
        with etn.broker() as broker:
            broker.delete(path).raise_for_status()
            wait_until(lambda: broker.get(path).is_success, seconds=60)
        remaining = max(0.0, seconds - (time.monotonic() - stopped_at))
        assert_stays_true(
            lambda: etn.condition("IdentityReady")[0] == "False", seconds=remaining, every=5
        )
        attempts = etn.metric(ATTEMPTS, system="keycloak", result="failed") - failed
        assert attempts <= 12, "the operator does not back off"
    finally:
        cluster.kubectl("scale", "deployment/keycloak", "--replicas=1")
    cluster.kubectl("rollout", "status", "deployment/keycloak", "--timeout=5m", seconds=310)
    measurements.record(
        "Ready after Keycloak's return", etn.wait_for_condition("Ready", seconds=150), 90
    )
    assert etn.restarts() == restarts
    assert etn.event_messages("KeycloakUnreachable")


def snapshot(etn: Installation) -> dict[str, Any]:
    """Return a comparable snapshot of the Kubernetes, RabbitMQ and Keycloak objects."""
    spec = etn.get()["spec"]
    state: dict[str, Any] = {}
    label = f"app.kubernetes.io/instance={etn.name},app.kubernetes.io/managed-by={OPERATOR}"
    for manifest in etn.cluster.items("deployments,services,poddisruptionbudgets", "-l", label):
        state[f"{manifest['kind']}/{manifest['metadata']['name']}"] = manifest["spec"]
    assert len(state) >= 2 * len(spec["services"])
    with etn.broker() as broker, etn.realms() as realms:
        definitions = broker.get(f"definitions/{spec['messaging']['vhost']}").json()
        state["broker"] = {
            k: definitions[k] for k in ("queues", "exchanges", "bindings", "policies")
        }
        base = f"admin/realms/{spec['identity']['realm']['name']}"
        export = f"{base}/partial-export?exportClients=true&exportGroupsAndRoles=true"
        realm = realms.post(export).raise_for_status().json()
        # On a realm's first update, Keycloak copies this top-level setting into an attribute.
        realm["attributes"].pop("scimApiEnabled", None)
        state["realm"] = {key: item for key, item in realm.items() if key != "components"}
    return {key: _sorted(item) for key, item in state.items()}


def _sorted(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _sorted(item) for key, item in value.items()}
    if isinstance(value, list):
        return sorted(
            (_sorted(item) for item in value), key=lambda item: json.dumps(item, sort_keys=True)
        )
    return value


def leader(etn: Installation) -> str:
    return etn.cluster.field("lease", OPERATOR, "{.spec.holderIdentity}")


def has_new_leader(etn: Installation, killed: str) -> bool:
    return leader(etn) not in {"", killed}


def edits(etn: Installation, rng: random.Random) -> list[Callable[[], None]]:
    """Return changes of the resource, one per system."""

    def limit() -> None:
        etn.change("messaging/queues/0/deliveryLimit", rng.randint(11, 60))

    def pods() -> None:
        etn.change("services/2/replicas", rng.randint(1, 2), "add")

    def realm() -> None:
        etn.change("identity/realm/tokens", {"accessTokenLifespan": rng.randint(60, 3600)}, "add")

    return [limit, pods, realm]


@pytest.mark.parametrize("changes", [4, pytest.param(30, marks=pytest.mark.long)])
def test_operator_killed_during_changes_converges_to_same_state(
    etn: Installation, measurements: Measurements, changes: int
) -> None:
    seed = random.randrange(1_000_000)  # noqa: S311 - a seed, printed below
    measurements.lines.append(f"operators killed with seed {seed}")
    rng = random.Random(seed)  # noqa: S311 - not used for security
    before = snapshot(etn)
    manifest = etn.manifest()
    spec_edits = edits(etn, rng)
    takeovers = []
    for number in range(changes):
        # The takeover target assumes a running standby that already watches the Lease.
        etn.cluster.kubectl("rollout", "status", f"deployment/{OPERATOR}", "--timeout=120s")
        spec_edits[number % len(spec_edits)]()
        assert_stays_true(lambda: leader(etn), seconds=rng.uniform(0, 4), every=0.5)
        killed = leader(etn)
        at = time.monotonic()
        etn.cluster.kill(killed)
        wait_until(partial(has_new_leader, etn, killed), seconds=60)
        takeovers.append(time.monotonic() - at)
    measurements.record(f"takeover, longest of {changes}", max(takeovers), TAKEOVER_SECONDS)
    measurements.record(
        "Ready after the last takeover", etn.wait_for_condition("Ready", seconds=120), 60
    )
    code, output = plugin(etn.cluster, "diff")
    assert (code, output) == (0, "No differences.\n")
    etn.change("", manifest["spec"])
    etn.wait_for_condition("Ready")
    assert snapshot(etn) == before
