"""How far Deployments are: pure."""

from collections.abc import Iterable
from typing import Any

import msgspec

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.systems.workloads import pod_reasons

Document = dict[str, Any]


class Rollout(msgspec.Struct, frozen=True):
    """How far one Deployment is.

    Args:
        name: its name.
        ready: available pods of the newest kind.
        wanted: desired pods.
        done: no pod of an older kind is left and all are available.
        available: as many pods as desired answer, of whatever kind.
        stalled: why it does not get on, empty while it does.
        pods: why its pods do not start, in their own words, empty if they say nothing.
    """

    name: str
    ready: int
    wanted: int
    done: bool
    available: bool
    stalled: str
    pods: str = ""

    @property
    def running(self) -> bool:
        """Whether it is whole, and there is anything of it."""
        return self.done and self.wanted > 0

    @property
    def words(self) -> str:
        """What is told of it while it is not whole."""
        return f"{self.name} {self.ready}/{self.wanted}" + (f" ({self.pods})" if self.pods else "")


def of_deployment(name: str, document: Document | None, least: int, pods: str = "") -> Rollout:
    """Return how far a Deployment is.

    Args:
        name: its name.
        document: the Deployment, ``None`` if it is not there yet.
        least: pods it should have then.
        pods: why its pods do not start.
    """
    if document is None:
        return Rollout(name, 0, least, done=False, available=least == 0, stalled="", pods=pods)
    spec = document["spec"]
    status = document.get("status") or {}
    wanted = int(spec.get("replicas", least))
    updated = int(status.get("updatedReplicas", 0))
    available = int(status.get("availableReplicas", 0))
    seen = status.get("observedGeneration", 0) >= document["metadata"].get("generation", 0)
    # The status does not say which pods are available; older ones stay until new ones are.
    older = max(int(status.get("replicas", 0)) - updated, 0)
    ready = min(updated, max(available - older, 0), wanted) if seen else min(available, wanted)
    whole = int(status.get("replicas", 0)) == updated == wanted and available >= wanted
    ending = _held_up_by(document["metadata"])
    return Rollout(
        name,
        ready,
        wanted,
        done=seen and whole and not ending,
        available=available >= wanted,
        stalled=_stalled(status) if seen else "",
        pods=ending or pods,
    )


def health(rollouts: Iterable[Rollout]) -> SystemHealth:
    """Return how the services fare."""
    found = list(rollouts)
    parts = tuple((one.name, one.ready, one.wanted) for one in found)
    count = sum(one.running for one in found), len(found)
    troubled = [one for one in found if not one.done and (one.stalled or one.pods)]
    if any(one.stalled or pod_reasons.is_stuck(one.pods) for one in troubled):
        words = "; ".join(f"{one.name}: {one.pods or one.stalled}" for one in troubled)
        return SystemHealth(*count, "RolloutStalled", words, working=False, parts=parts)
    under_way = [one.words for one in found if not one.done]
    if under_way:
        words = f"pods to come: {', '.join(under_way)}"
        working = all(one.available for one in found)
        return SystemHealth(*count, "Progressing", words, working=working, parts=parts)
    asleep = [one.name for one in found if one.wanted == 0]
    if asleep:
        words = f"scaled to 0, as the resource says: {', '.join(asleep)}"
        return SystemHealth(*count, "ScaledToZero", words, working=False, parts=parts)
    return SystemHealth(*count, parts=parts)


def _held_up_by(metadata: Document) -> str:
    """Return what a Deployment that is being deleted waits for, empty if it is not."""
    if "deletionTimestamp" not in metadata:
        return ""
    return f"is being deleted, after {', '.join(metadata.get('finalizers') or ['its pods'])}"


def _stalled(status: Document) -> str:
    for one in status.get("conditions") or []:
        if one["type"] == "Progressing" and one["status"] == "False":
            return str(one.get("message") or one.get("reason") or "no progress")
        if one["type"] == "ReplicaFailure" and one["status"] == "True":
            return str(one.get("message") or "pods cannot be made")
    return ""
