"""What an object would be with our fields and the server's defaults only; pure but for one dry run.

With server-side apply alone, a field that somebody else adds is nobody's business: `hostNetwork`, a
variable of `kubectl set env`, a second container. So the server is asked, by an update that is not
stored, what the object would become without them. Its answer has the defaults, and what admission
makes of it, so that neither is taken for drift.
"""

import hashlib
from collections.abc import Mapping
from typing import Any

import msgspec

from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.kube.client import UNAVAILABLE, Kube, KubeError
from eventonight_operator.systems.workloads.flatten import flat

Document = dict[str, Any]

# `kubectl rollout restart` is how people restart pods; taking it off would restart them again.
RESTARTED = "kubectl.kubernetes.io/restartedAt"
SPEC = "spec."
SET = "(set)"


class NormalForms:
    """Asks for normal forms, each once as long as neither the object nor its manifest changes.

    Args:
        kube: the API.
    """

    def __init__(self, kube: Kube) -> None:
        self._kube = kube
        self._known: dict[Key, tuple[str, Fields]] = {}

    async def of(self, key: Key, desired: Document, live: Document) -> Fields | None:
        """Return the fields of the normal form, ``None`` if the server would refuse it.

        Raises:
            KubeError: the API server does not answer.
        """
        mark = _fingerprint(desired, live)
        if key in self._known and self._known[key][0] == mark:
            return self._known[key][1]
        try:
            found = await self._kube.update(whole(desired, live), dry_run=True)
        except KubeError as error:
            if error.status in UNAVAILABLE:
                raise
            return None
        self._known[key] = mark, flat({"spec": found["spec"]})
        return self._known[key][1]


def whole(desired: Document, live: Document) -> Document:
    """Return a document that replaces an object; metadata of others and what scales it stay."""
    metadata = live["metadata"]
    ours = desired["metadata"]
    owners = {one["uid"]: one for one in metadata.get("ownerReferences") or []}
    owners |= {one["uid"]: one for one in ours.get("ownerReferences") or []}
    found = msgspec.json.decode(msgspec.json.encode(desired))
    found["metadata"] = {
        **{key: one for key, one in metadata.items() if key != "managedFields"},
        "labels": {**(metadata.get("labels") or {}), **ours["labels"]},
        "annotations": {**(metadata.get("annotations") or {}), **ours["annotations"]},
        "ownerReferences": list(owners.values()),
    }
    if desired["kind"] == "Deployment":
        # Of none, an autoscaler makes none.
        found["spec"].setdefault("replicas", live["spec"].get("replicas") or 1)
        annotations = live["spec"]["template"]["metadata"].get("annotations") or {}
        if RESTARTED in annotations:
            found["spec"]["template"]["metadata"]["annotations"][RESTARTED] = annotations[RESTARTED]
    return dict(found)


def expected(desired: Fields, normal: Fields | None, observed: Fields) -> Fields:
    """Return what an object's fields should be; of those that should not be there, ``None``."""
    if normal is None:
        return desired
    foreign = [one for one in observed if one.startswith(SPEC) and one not in normal]
    ours = {one: value for one, value in desired.items() if not one.startswith(SPEC)}
    return {**ours, **normal, **dict.fromkeys(foreign)}


def masked(observed: Fields, normal: Fields | None) -> Fields:
    """Return an object's fields without the values that others put in, which may be secret."""
    if normal is None:
        return observed
    return {
        one: SET if ".env[" in one and one not in normal else value
        for one, value in observed.items()
    }


def has_foreign_fields(desired: Fields, normal: Fields, observed: Fields) -> bool:
    """Tell whether applying our fields would leave something that others put in."""
    fields = {one for one in (*normal, *observed) if one.startswith(SPEC)}
    return any(normal.get(one) != observed.get(one) and one not in desired for one in fields)


def _fingerprint(desired: Document, live: Mapping[str, Any]) -> str:
    metadata = {key: live["metadata"].get(key) for key in ("labels", "annotations", "uid")}
    text = msgspec.json.encode([desired, metadata, live["spec"]], order="deterministic")
    return hashlib.sha256(text).hexdigest()
