"""Scales the StatefulSets that run MongoDB replica sets."""

from typing import Any

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.pod_counts import PodCounts
from eventonight_operator.kube.client import Kube
from eventonight_operator.spec import KIND


class KubeScaler:
    """Scales StatefulSets on behalf of the EvenToNight resource with the given UID."""

    def __init__(self, kube: Kube, uid: str) -> None:
        self._kube = kube
        self._uid = uid

    async def pods(self, stateful_set: str) -> PodCounts:
        """Return the StatefulSet's desired and current pod counts.

        Raises:
            SystemFaultError: The StatefulSet does not exist or an API request failed.
        """
        document = await self._kube.get("StatefulSet", stateful_set)
        if document is None:
            message = f"mongodb.replicaSets: there is no StatefulSet {stateful_set}"
            raise SystemFaultError("InvalidReference", message)
        present = int((document.get("status") or {}).get("replicas", 0))
        owner = await self._owner(stateful_set)
        return PodCounts(int(document["spec"].get("replicas", 1)), present, owner)

    async def _owner(self, stateful_set: str) -> str:
        """Return the older resource that also declares the StatefulSet, or an empty string.

        Only the oldest resource may scale it. Two resources with different member counts would
        otherwise keep reverting each other's changes.
        """
        declaring = [
            resource
            for resource in await self._kube.items(KIND)
            if stateful_set in _declared(resource)
        ]
        candidates = [resource["metadata"] for resource in declaring]
        first = min(
            candidates,
            key=lambda metadata: (metadata["creationTimestamp"], metadata["uid"]),
            default=None,
        )
        if first is None or first["uid"] == self._uid:
            return ""
        return f"EvenToNight {first['namespace']}/{first['name']}"

    async def scale(self, stateful_set: str, replicas: int) -> None:
        """Set the desired number of pods."""
        change = {"spec": {"replicas": replicas}}
        await self._kube.merge("StatefulSet", stateful_set, change, subresource="scale")


def _declared(resource: dict[str, Any]) -> set[str]:
    """Return the names of the StatefulSets referenced by a possibly invalid resource."""
    sets = ((resource.get("spec") or {}).get("mongodb") or {}).get("replicaSets") or []
    return {(replica_set.get("statefulSet") or {}).get("name", "") for replica_set in sets}
