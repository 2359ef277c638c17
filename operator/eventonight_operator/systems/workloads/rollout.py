"""Computes the rollout progress of Deployments."""

from collections.abc import Iterable
from typing import Any

import msgspec

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.systems.workloads import pod_failures

Document = dict[str, Any]


class Rollout(msgspec.Struct, frozen=True):
    """Rollout progress of one Deployment.

    Args:
        name: Name of the Deployment.
        ready: Number of available pods of the latest revision.
        desired: Desired number of pods.
        done: Whether all pods are updated and available.
        available: Whether the desired number of pods is available, of any revision.
        stalled: Reason why the rollout is stalled, or empty.
        pods: Reason why pods fail to start, or empty.
    """

    name: str
    ready: int
    desired: int
    done: bool
    available: bool
    stalled: str
    pods: str = ""

    @property
    def running(self) -> bool:
        """Whether the rollout is complete and the Deployment is not scaled to zero."""
        return self.done and self.desired > 0

    @property
    def summary(self) -> str:
        """Progress text for conditions, such as ``events 1/2``."""
        return f"{self.name} {self.ready}/{self.desired}" + (f" ({self.pods})" if self.pods else "")


def compute_progress(name: str, document: Document | None, minimum: int, pods: str = "") -> Rollout:
    """Compute the rollout progress of a Deployment.

    Args:
        name: Name of the Deployment.
        document: The Deployment, or ``None`` if it does not exist yet.
        minimum: Replica count to assume if the Deployment does not provide one.
        pods: Reason why its pods fail to start, or empty.
    """
    if document is None:
        return Rollout(name, 0, minimum, done=False, available=minimum == 0, stalled="", pods=pods)
    spec = document["spec"]
    status = document.get("status") or {}
    desired = int(spec.get("replicas", minimum))
    updated = int(status.get("updatedReplicas", 0))
    available = int(status.get("availableReplicas", 0))
    is_observed = status.get("observedGeneration", 0) >= document["metadata"].get("generation", 0)
    # availableReplicas covers all revisions, so assume that the old pods are available.
    older = max(int(status.get("replicas", 0)) - updated, 0)
    ready = (
        min(updated, max(available - older, 0), desired) if is_observed else min(available, desired)
    )
    is_complete = int(status.get("replicas", 0)) == updated == desired and available >= desired
    deleting = _deletion_message(document["metadata"])
    return Rollout(
        name,
        ready,
        desired,
        done=is_observed and is_complete and not deleting,
        available=available >= desired,
        stalled=_stalled(status) if is_observed else "",
        pods=deleting or pods,
    )


def health(rollouts: Iterable[Rollout]) -> SystemHealth:
    """Combine the rollout progress of all services into one health result."""
    all_rollouts = list(rollouts)
    components = tuple((rollout.name, rollout.ready, rollout.desired) for rollout in all_rollouts)
    count = sum(rollout.running for rollout in all_rollouts), len(all_rollouts)
    failing = [
        rollout
        for rollout in all_rollouts
        if not rollout.done and (rollout.stalled or rollout.pods)
    ]
    if any(rollout.stalled or pod_failures.is_stuck(rollout.pods) for rollout in failing):
        message = "; ".join(
            f"{rollout.name}: {rollout.pods or rollout.stalled}" for rollout in failing
        )
        return SystemHealth(*count, "RolloutStalled", message, working=False, components=components)
    in_progress = [rollout.summary for rollout in all_rollouts if not rollout.done]
    if in_progress:
        message = f"waiting for pods: {', '.join(in_progress)}"
        working = all(rollout.available for rollout in all_rollouts)
        return SystemHealth(*count, "Progressing", message, working=working, components=components)
    scaled_to_zero = [rollout.name for rollout in all_rollouts if rollout.desired == 0]
    if scaled_to_zero:
        message = f"scaled to 0 by the spec: {', '.join(scaled_to_zero)}"
        return SystemHealth(*count, "ScaledToZero", message, working=False, components=components)
    return SystemHealth(*count, components=components)


def _deletion_message(metadata: Document) -> str:
    """Describe what delays a Deployment's deletion, or return an empty string."""
    if "deletionTimestamp" not in metadata:
        return ""
    return f"is being deleted, waiting for {', '.join(metadata.get('finalizers') or ['its pods'])}"


def _stalled(status: Document) -> str:
    for condition in status.get("conditions") or []:
        if condition["type"] == "Progressing" and condition["status"] == "False":
            return str(condition.get("message") or condition.get("reason") or "no progress")
        if condition["type"] == "ReplicaFailure" and condition["status"] == "True":
            return str(condition.get("message") or "pods cannot be created")
    return ""
