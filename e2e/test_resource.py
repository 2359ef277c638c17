"""The EvenToNight resource on a cluster: status columns, scaling, validation and RBAC."""

import json
import os
import statistics
import subprocess
import sys
import time
import timeit
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest

from e2e.cluster import Cluster, Object, assert_stays_true, wait_until
from e2e.installation import ATTEMPTS, KIND, OPERATOR, WRITES, Installation
from e2e.measurements import Measurements
from services.catalogue import SERVICES

CHART = Path(__file__).parents[1] / "charts" / "eventonight-operator"
# Kinds that must not be written while the installation is idle. Leases are always renewed.
STEADY = (
    "deployments,statefulsets,services,configmaps,secrets,serviceaccounts,networkpolicies,roles,"
    "rolebindings,poddisruptionbudgets,persistentvolumeclaims,eventonights,pods,jobs"
)
PASSES_SECONDS = 70.0


def plugin(cluster: Cluster, *args: str) -> tuple[int, str]:
    """Run ``kubectl etn`` and return its exit code and output."""
    here = str(Path(sys.executable).parent)
    result = subprocess.run(
        [
            *("kubectl", "etn", f"--context={cluster.context}"),
            *(f"--namespace={cluster.namespace}", *args),
        ],
        env={**os.environ, "PATH": f"{here}:{os.environ['PATH']}", "COLUMNS": "160"},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    return result.returncode, result.stdout + result.stderr


def versions(cluster: Cluster) -> dict[str, str]:
    return {
        f"{manifest['kind']}/{manifest['metadata']['name']}": manifest["metadata"][
            "resourceVersion"
        ]
        for manifest in cluster.items(STEADY)
    }


def replicas(cluster: Cluster, name: str) -> tuple[int, int]:
    """Return a service's desired and available replica counts."""
    resource = cluster.get("deployment", name)
    return resource["spec"]["replicas"], resource["status"].get("availableReplicas", 0)


def test_kubectl_get_fills_all_status_columns(
    etn: Installation, measurements: Measurements
) -> None:
    etn.wait_for_condition("Selling")
    resource = etn.get()
    assert resource["status"]["observedGeneration"] == resource["metadata"]["generation"]
    header, row = etn.cluster.kubectl("get", "etn", etn.name).splitlines()
    assert header.split() == [
        "NAME",
        "READY",
        "REASON",
        "SELLING",
        "SERVICES",
        "QUEUES",
        "REALM",
        "MONGO",
        "BACKUPS",
        "AGE",
    ]
    _, ready, reason, selling, services, queues, realm, mongo, *_ = row.split()
    members = resource["spec"]["mongodb"]["replicaSets"][0]["members"]
    assert (ready, reason, selling) == ("True", "AllReady", "True")
    assert services == f"{len(SERVICES)}/{len(SERVICES)}"
    assert len(set(queues.split("/"))) == 1
    assert (realm, mongo) == (resource["spec"]["identity"]["realm"]["name"], f"{members}/{members}")
    wide = etn.cluster.kubectl("get", "etn", etn.name, "--output", "wide").splitlines()[0]
    assert wide.split()[-4:] == ["PAUSED", "DEGRADED", "DRIFT", "OBSERVED"]
    explained = etn.cluster.kubectl("explain", "etn.spec", "--recursive")
    assert "unsafe" in explained
    code, output = plugin(etn.cluster, "status")
    assert code == 0, output
    assert f"● {etn.name}" in output
    status, diff = (
        statistics.median(timeit.repeat(partial(plugin, etn.cluster, word), repeat=3, number=1))
        for word in ("status", "diff")
    )
    label = f"kubectl etn status ({status:.1f} s; target 1.5 s) / diff"
    measurements.record(label, status / diff, 0.7, "times")


@pytest.mark.parametrize("seconds", [PASSES_SECONDS, pytest.param(600.0, marks=pytest.mark.long)])
def test_idle_operator_writes_nothing(etn: Installation, seconds: float) -> None:
    manifest = json.dumps(etn.manifest())
    apply = ("apply", "--server-side", "--force-conflicts", "--field-manager=e2e", "-f", "-")
    etn.cluster.kubectl(*apply, stdin=manifest)
    etn.wait_for_condition("Ready")
    etn.wait_for_condition("Selling")
    before = versions(etn.cluster)
    status = etn.get()["status"]
    writes = etn.metric(WRITES)
    attempts = etn.metric(ATTEMPTS, result="unchanged")
    etn.cluster.kubectl(*apply, stdin=manifest)

    def check_unchanged() -> bool:
        assert versions(etn.cluster) == before
        return True

    assert_stays_true(check_unchanged, seconds=seconds, every=10)
    # Confirm that the operator was active: two reconcile passes for each of five systems.
    assert etn.metric(ATTEMPTS, result="unchanged") >= attempts + 10
    assert etn.get()["status"] == status
    assert etn.metric(WRITES) == writes


def test_scaling_spares_other_services_and_deleted_objects_are_recreated(
    etn: Installation, measurements: Measurements
) -> None:
    cluster = etn.cluster
    others = cluster.uids("events", "media")
    etn.annotate("eventonight.io/paused=true")
    etn.wait_for_condition("Paused")
    etn.change("services/0/replicas", 2, "add")
    name = str(etn.get()["spec"]["services"][0]["name"])
    code, planned = plugin(cluster, "diff")
    assert code == 1
    lines = [line for line in planned.splitlines() if line.strip()]
    assert lines
    assert all(name in line for line in lines), planned
    assert replicas(cluster, name)[0] == 1
    etn.annotate("eventonight.io/paused-")
    etn.wait_for_condition("Ready")
    assert replicas(cluster, name) == (2, 2)
    assert {"name": name, "ready": 2, "wanted": 2} in etn.get()["status"]["services"]
    assert cluster.uids("events", "media") == others
    assert plugin(cluster, "diff") == (0, "No differences.\n")
    etn.delete_events("DriftCorrected")
    for kind in ("deployment", "service", "poddisruptionbudget"):
        measurements.record(f"a deleted {kind} is back", seconds_to_recreate(etn, kind, name), 10)
    etn.wait_for_condition("Ready")
    wait_until(lambda: etn.event_messages("DriftCorrected"), seconds=60)


def seconds_to_recreate(etn: Installation, kind: str, name: str) -> float:
    """Delete an object, check that the operator re-creates it, and return the elapsed seconds."""
    old = etn.cluster.get(kind, name)["metadata"]["uid"]
    etn.cluster.kubectl("delete", kind, name, "--wait=false")

    def is_back() -> bool:
        resource = etn.cluster.find(kind, name)
        return resource is not None and resource["metadata"]["uid"] != old

    started = time.monotonic()
    wait_until(is_back, seconds=30, every=0.2)
    elapsed = time.monotonic() - started
    (owner,) = etn.cluster.get(kind, name)["metadata"]["ownerReferences"]
    assert owner["uid"] == etn.get()["metadata"]["uid"]
    return elapsed


def test_the_scale_subresource_scales_every_service(etn: Installation) -> None:
    etn.cluster.kubectl("scale", f"etn/{etn.name}", "--replicas=2")
    etn.wait_for_condition("Ready")
    assert [replicas(etn.cluster, name) for name in SERVICES] == [(2, 2)] * len(SERVICES)
    assert etn.get()["status"]["replicas"] == 2 * len(SERVICES)


@pytest.mark.parametrize("seconds", [PASSES_SECONDS, pytest.param(600.0, marks=pytest.mark.long)])
def test_operator_leaves_replica_count_to_autoscaler(etn: Installation, seconds: float) -> None:
    etn.change("services/1/autoscaling", {"minReplicas": 3, "maxReplicas": 4}, "add")
    name = str(etn.get()["spec"]["services"][1]["name"])
    wait_until(lambda: replicas(etn.cluster, name)[0] >= 3, seconds=120)
    assert_stays_true(lambda: replicas(etn.cluster, name)[0] >= 3, seconds=seconds)
    resource = json.loads(
        etn.cluster.kubectl("get", "deployment", name, "-o", "json", "--show-managed-fields")
    )
    owners = [
        entry["manager"]
        for entry in resource["metadata"]["managedFields"]
        if "f:replicas" in entry["fieldsV1"].get("f:spec", {})
    ]
    assert owners
    assert OPERATOR not in owners


def four_members(spec: Object) -> None:
    spec["mongodb"]["replicaSets"][0]["members"] = 4


def nine_members(spec: Object) -> None:
    spec["mongodb"]["replicaSets"][0]["members"] = 9


def changed_vhost(spec: Object) -> None:
    spec["messaging"]["vhost"] = "another"


def replicas_and_autoscaling(spec: Object) -> None:
    spec["services"][0] |= {"replicas": 2, "autoscaling": {"maxReplicas": 3}}


def undeclared_queue(spec: Object) -> None:
    spec["messaging"]["bindings"][0]["queue"] = "nowhere"


INVALID_EDITS: dict[Callable[[Object], None], str] = {
    four_members: "members must be 1, 3, 5 or 7 (MongoDB allows at most 7 voting members)",
    nine_members: "should be less than or equal to 7",
    changed_vhost: "vhost is immutable",
    replicas_and_autoscaling: "set replicas or autoscaling, not both",
    undeclared_queue: "binding names a queue that is not declared",
}


def test_invalid_spec_is_rejected_with_or_without_operator(etn: Installation) -> None:
    count = len(etn.cluster.pods(OPERATOR))
    assert_invalid_edits_rejected(etn)
    etn.cluster.kubectl("scale", f"deployment/{OPERATOR}", "--replicas=0")
    try:
        wait_until(lambda: not etn.cluster.pods(OPERATOR), seconds=60)
        assert_invalid_edits_rejected(etn)
    finally:
        etn.cluster.kubectl("scale", f"deployment/{OPERATOR}", f"--replicas={count}")
    rolled = ("rollout", "status", f"deployment/{OPERATOR}", "--timeout=2m")
    etn.cluster.kubectl(*rolled, seconds=130)


def assert_invalid_edits_rejected(etn: Installation) -> None:
    before = etn.get()["metadata"]["resourceVersion"]
    for edit, message in INVALID_EDITS.items():
        manifest = etn.manifest()
        edit(manifest["spec"])
        output = etn.cluster.kubectl_error(
            "apply", "--server-side", "--force-conflicts", "-f", "-", stdin=json.dumps(manifest)
        )
        assert message in output
    assert etn.get()["metadata"]["resourceVersion"] == before


def test_operator_has_least_privilege_role(etn: Installation, measurements: Measurements) -> None:
    account = f"system:serviceaccount:{etn.cluster.namespace}:{OPERATOR}"
    rules = etn.cluster.items("roles")
    bound = [binding for binding in etn.cluster.items("rolebindings") if _binds(binding)]
    assert [binding["roleRef"]["name"] for binding in bound] == [OPERATOR]
    (role,) = [role for role in rules if role["metadata"]["name"] == OPERATOR]
    assert "*" not in json.dumps(role["rules"])
    for request in ("create pods --subresource=exec", "delete namespaces", "get nodes"):
        etn.cluster.kubectl_error("auth", "can-i", *request.split(), f"--as={account}")
    assert etn.cluster.kubectl("auth", "can-i", "patch", "deployments", f"--as={account}")
    for pod in etn.cluster.pods(OPERATOR):
        args = ("exec", pod["metadata"]["name"], "--", "cat", "/proc/1/status")
        (line,) = [
            line for line in etn.cluster.kubectl(*args).splitlines() if line.startswith("VmRSS")
        ]
        measurements.record("the operator's memory", int(line.split()[1]) / 1024, 150, "MiB")


def _binds(binding: Object) -> bool:
    return any(subject["name"] == OPERATOR for subject in binding["subjects"])


def test_operator_upgrade_restarts_no_application_pods(etn: Installation) -> None:
    cluster = etn.cluster
    names = (*SERVICES, "mongodb", "rabbitmq", "keycloak", "gateway")
    before = cluster.uids(*names)
    operators = cluster.uids(OPERATOR)
    upgrade = ("upgrade", "etn-operator", str(CHART), "--reuse-values", "--wait")
    cluster.helm(*upgrade, "--set=pod.annotations.tried=yes", seconds=180)
    wait_until(lambda: not cluster.uids(OPERATOR) & operators, seconds=60)
    attempts = etn.metric(ATTEMPTS, result="unchanged")
    wait_until(lambda: etn.metric(ATTEMPTS, result="unchanged") >= attempts + 5, seconds=90)
    assert cluster.uids(*names) == before
    etn.wait_for_condition("Ready")
    cluster.helm("rollback", "etn-operator", "--wait", seconds=180)


def test_crd_has_helm_keep_policy(etn: Installation) -> None:
    resource = etn.cluster.get("customresourcedefinition", KIND)
    assert resource["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
