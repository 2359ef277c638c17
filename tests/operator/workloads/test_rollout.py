"""Tests for the status of failing rollouts, services scaled to zero, and deletions."""

from typing import Any, cast

import pytest

from cluster.resource_samples import DOCUMENT, changed
from eventonight_operator import spec
from eventonight_operator.controller.deletion import Progress, _deletion_states
from eventonight_operator.controller.installation import Installation
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.plan import Action
from eventonight_operator.engine.secretstore import SecretStore
from eventonight_operator.kube.client import Kube
from eventonight_operator.reconcile import Outcome
from eventonight_operator.spec.status import CONDITION_TYPES
from eventonight_operator.status import conditions
from eventonight_operator.status.conditions import LastResult
from eventonight_operator.status.status_fields import summary_of_deletion
from eventonight_operator.systems.workloads import manifests, pod_credentials, pod_failures, rollout
from eventonight_operator.systems.workloads.pod_credentials import PodCredentials

LABELS = {"app.kubernetes.io/name": "users"}
Document = dict[str, Any]


def pod(created: str = "2026-01-01T00:00:00Z", **status: Any) -> Document:
    return {"metadata": {"labels": LABELS, "creationTimestamp": created}, "status": status}


def container(**fields: Any) -> list[Document]:
    return [{"name": "users", "ready": False, "restartCount": 3, **fields}]


def waiting(why: str, message: str = "", **last: Any) -> list[Document]:
    state = {"waiting": {"reason": why, "message": message}}
    return container(state=state, lastState={"terminated": last} if last else {})


UNSCHEDULABLE = {
    "type": "PodScheduled",
    "status": "False",
    "reason": "Unschedulable",
    "message": "0/3 nodes are available: 3 Insufficient memory.",
}
OOM = {"reason": "OOMKilled", "exitCode": 137}
POD_FAILURES = [
    (
        pod(containerStatuses=waiting("ImagePullBackOff", "no such image")),
        "ImagePullBackOff: no",
        True,
    ),
    (pod(containerStatuses=waiting("InvalidImageName", "a b")), "InvalidImageName: a b", True),
    (
        pod(containerStatuses=waiting("CrashLoopBackOff", "back-off 5m", **OOM)),
        "CrashLoopBackOff: last exit OOMKilled 137",
        True,
    ),
    (
        pod(containerStatuses=waiting("CreateContainerConfigError", "secret x not found")),
        "CreateContainerConfigError: secret x not found",
        True,
    ),
    (
        pod(initContainerStatuses=waiting("CrashLoopBackOff", "", reason="Error", exitCode=1)),
        "CrashLoopBackOff: init container users last exit Error 1",
        True,
    ),
    (pod(conditions=[UNSCHEDULABLE]), "Unschedulable: 0/3 nodes", False),
    (pod(containerStatuses=container(state={"terminated": OOM})), "OOMKilled: last exit", False),
    (
        pod(containerStatuses=container(state={"running": {}}, lastState={"terminated": OOM})),
        "restarted 3 times",
        False,
    ),
    (pod(phase="Failed", reason="Evicted", message="low on disk"), "Evicted: low on disk", False),
]


@pytest.mark.parametrize(
    ("failing_pod", "expected", "stuck"), POD_FAILURES, ids=[case[1] for case in POD_FAILURES]
)
def test_rollout_health_includes_pod_failure_reason(
    failing_pod: Document, expected: str, *, stuck: bool
) -> None:
    failure = pod_failures.latest_failure([failing_pod], "users")
    assert expected in failure
    assert pod_failures.is_stuck(failure) is stuck
    health = rollout.health([rollout.compute_progress("users", None, 1, failure)])
    assert expected in health.message
    assert health.reason == ("RolloutStalled" if stuck else "Progressing")


def test_rollout_health_lists_all_failing_services_and_ignores_old_pods() -> None:
    status = {"replicas": 2, "updatedReplicas": 1, "availableReplicas": 1}
    rolling = {"metadata": {}, "spec": {"replicas": 1}, "status": status}
    reasons = {"frontend": "ErrImagePull", "chat": "Unschedulable"}
    health = rollout.health(
        rollout.compute_progress(name, rolling, 1, reasons[name]) for name in reasons
    )
    assert health.message == "frontend: ErrImagePull; chat: Unschedulable"
    assert health.components == (("frontend", 0, 1), ("chat", 0, 1))


SET = {"kind": "ReplicaSet", "name": "users-1a"}


class Cluster:
    """A fake API with a fully rolled out Deployment and pods that have its labels."""

    def __init__(self, checksum: str, pods: list[Document]) -> None:
        template = {"metadata": {"annotations": {manifests.CREDENTIALS: checksum}}}
        count = dict.fromkeys(("replicas", "updatedReplicas", "availableReplicas"), 1)
        self._deployment = {
            "metadata": {"generation": 1},
            "spec": {"replicas": 1, "template": template},
            "status": {"observedGeneration": 1, **count},
        }
        self._pods = pods

    async def get(self, _: str, __: str) -> Document:
        return self._deployment

    async def items(self, _: str, __: str) -> list[Document]:
        return self._pods


@pytest.mark.parametrize(
    ("owner", "phase", "current"),
    [(SET, "Running", False), (SET, "Failed", True), ({**SET, "name": "copy-1a"}, "Running", True)],
)
async def test_only_running_pods_of_deployment_count_as_using_old_credentials(
    monkeypatch: pytest.MonkeyPatch, owner: Document, phase: str, *, current: bool
) -> None:
    async def no_values(*_: object) -> dict[str, str]:
        return {}

    monkeypatch.setattr(pod_credentials, "read_secret_values", no_values)
    resource = spec.decode(DOCUMENT)
    old_pod = {
        "metadata": {
            "labels": {**LABELS, "pod-template-hash": "1a"},
            "ownerReferences": [owner],
            "annotations": {manifests.CREDENTIALS: "outdated"},
        },
        "status": {"phase": phase},
    }
    cluster = Cluster(manifests.checksum(resource.metadata.uid, {}), [old_pod])
    credentials = PodCredentials(resource, cast("Kube", cluster), cast("SecretStore", None))
    assert await credentials._is_current(resource.spec.services[0]) is current


def test_pod_failures_ignore_normal_startup_and_report_newest_pod() -> None:
    creating = pod(containerStatuses=waiting("ContainerCreating"))
    assert pod_failures.latest_failure([creating, pod()], "users") == ""
    assert pod_failures.latest_failure([pod(conditions=[UNSCHEDULABLE])], "events") == ""
    old = pod(containerStatuses=waiting("CrashLoopBackOff"))
    new = pod("2026-02-01T00:00:00Z", containerStatuses=waiting("ErrImagePull", "denied"))
    assert pod_failures.latest_failure([old, new], "users") == "ErrImagePull: denied"


def deployment(pods: int) -> Document:
    counts = ("replicas", "updatedReplicas", "availableReplicas")
    status = {"observedGeneration": 1, **dict.fromkeys(counts, pods)}
    return {"metadata": {"generation": 1}, "spec": {"replicas": pods}, "status": status}


def test_service_scaled_to_zero_is_reported_as_not_ready() -> None:
    health = rollout.health(
        [
            rollout.compute_progress("users", deployment(0), 0),
            rollout.compute_progress("events", deployment(2), 2),
        ]
    )
    assert (health.ready, health.desired, health.reason) == (1, 2, "ScaledToZero")
    healthy = {
        name: LastResult(1, Outcome(name, health=SystemHealth()))
        for name in conditions.CONDITION_BY_SYSTEM
    }
    results = {**healthy, "workloads": LastResult(1, Outcome("workloads", health=health))}
    by_type = {condition.type: condition for condition in conditions.conditions_for(1, results)}
    assert (by_type["Ready"].status, by_type["Ready"].reason) == ("False", "ScaledToZero")
    assert "users" in by_type["Ready"].message
    assert "events" not in by_type["Ready"].message
    assert by_type["ServicesAvailable"].status == "False"
    assert by_type["Reconciled"].status == "True"
    assert by_type["Degraded"].status == "False"


class NoKube:
    namespace = "ns"


def test_deletion_progress_appears_in_conditions_and_summary() -> None:
    document = changed("spec/mongodb/deletionPolicy", "Retain")
    document["spec"]["deletionPolicy"] = "Delete"
    installation = Installation(spec.decode(document), NoKube())  # type: ignore[arg-type]
    blocked = Action("rabbitmq", "blocked", "queue", "media_queue", ("holds 3 messages",))
    outcomes = [
        Outcome("workloads"),
        Outcome("rabbitmq", remaining=(blocked,), reason="QueueNotEmpty", message=str(blocked)),
        Outcome("keycloak", reason="KeycloakUnreachable", message="no answer", fault=True),
    ]
    progress = Progress(
        blocked=str(blocked), system_states=_deletion_states(installation, outcomes)
    )
    all_conditions = conditions.for_deletion(3, progress.system_states, progress.blocked)
    by_type = {condition.type: condition for condition in all_conditions}
    assert set(by_type) == set(CONDITION_TYPES)
    assert (by_type["Ready"].status, by_type["Ready"].reason) == ("False", "Deleting")
    for word in ("media_queue", "no answer"):
        assert word in by_type["Ready"].message
    assert by_type["ServicesAvailable"].message == "removed"
    assert by_type["DatabaseReady"].message == "retained"
    assert by_type["DeletionBlocked"].status == "True"
    summary = summary_of_deletion(progress.system_states)
    assert (summary.services, summary.queues, summary.realm, summary.mongo) == (
        "removed",
        "blocked",
        "waiting",
        "retained",
    )
