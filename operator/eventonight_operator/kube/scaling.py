"""The StatefulSets under replica sets."""

from typing import Any

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.pods import Pods
from eventonight_operator.kube.client import Kube
from eventonight_operator.spec import KIND


class KubeScaler:
    """Scales StatefulSets of the namespace.

    Args:
        kube: the API.
        uid: of the resource that they are scaled for.
    """

    def __init__(self, kube: Kube, uid: str) -> None:
        self._kube = kube
        self._uid = uid

    async def pods(self, stateful_set: str) -> Pods:
        """Return the StatefulSet's pods.

        Raises:
            SystemFaultError: there is no such StatefulSet.
        """
        found = await self._kube.get("StatefulSet", stateful_set)
        if found is None:
            words = f"mongodb.replicaSets: there is no StatefulSet {stateful_set}"
            raise SystemFaultError("InvalidReference", words)
        present = int((found.get("status") or {}).get("replicas", 0))
        owner = await self._owner(stateful_set)
        return Pods(int(found["spec"].get("replicas", 1)), present, owner)

    async def _owner(self, stateful_set: str) -> str:
        """Return who has declared a StatefulSet before us, empty if nobody has.

        Two that want another number of members would undo each other's for ever.
        """
        declaring = [one for one in await self._kube.items(KIND) if stateful_set in _declared(one)]
        places = [one["metadata"] for one in declaring]
        first = min(places, key=lambda one: (one["creationTimestamp"], one["uid"]), default=None)
        if first is None or first["uid"] == self._uid:
            return ""
        return f"EvenToNight {first['namespace']}/{first['name']}"

    async def scale(self, stateful_set: str, replicas: int) -> None:
        """Set the desired number of pods."""
        change = {"spec": {"replicas": replicas}}
        await self._kube.merge("StatefulSet", stateful_set, change, part="scale")


def _declared(resource: dict[str, Any]) -> set[str]:
    """Return the StatefulSets that a resource names, as far as it can be read."""
    sets = ((resource.get("spec") or {}).get("mongodb") or {}).get("replicaSets") or []
    return {(one.get("statefulSet") or {}).get("name", "") for one in sets}
