"""Detects fields that other clients added to managed Kubernetes objects.

Server-side apply ignores fields added by other managers, such as `hostNetwork` or a second
container. A dry-run replace yields the object's *normal form*: the operator's manifest plus server
defaults and admission changes. Any difference from the normal form is drift. See ADR 22.
"""

import hashlib
from collections.abc import Mapping
from typing import Any

import msgspec

from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.kube.client import UNAVAILABLE, Kube, KubeError
from eventonight_operator.systems.workloads.flatten import flat

Document = dict[str, Any]

# Preserve the annotation of `kubectl rollout restart`. Removing it would restart pods again.
RESTARTED = "kubectl.kubernetes.io/restartedAt"
SPEC = "spec."
SET = "(set)"


class NormalForms:
    """Caches each object's dry-run result until the object or its manifest changes."""

    def __init__(self, kube: Kube) -> None:
        self._kube = kube
        self._cache: dict[Key, tuple[str, Fields]] = {}

    async def get(self, key: Key, desired: Document, live: Document) -> Fields | None:
        """Return the spec fields that Kubernetes would store for a manifest, including defaults.

        Uses a cached dry-run replace of the live object. Returns ``None`` if that is rejected.

        Raises:
            KubeError: The API server is unavailable.
        """
        fingerprint = _fingerprint(desired, live)
        if key in self._cache and self._cache[key][0] == fingerprint:
            return self._cache[key][1]
        try:
            document = await self._kube.update(replacement(desired, live), dry_run=True)
        except KubeError as error:
            if error.status in UNAVAILABLE:
                raise
            return None
        self._cache[key] = fingerprint, flat({"spec": document["spec"]})
        return self._cache[key][1]


def replacement(desired: Document, live: Document) -> Document:
    """Build the body of a request that replaces a live Kubernetes object with its manifest.

    Metadata added by other clients and the pod count set by an autoscaler are preserved.
    """
    metadata = live["metadata"]
    ours = desired["metadata"]
    owners = {owner["uid"]: owner for owner in metadata.get("ownerReferences") or []}
    owners |= {owner["uid"]: owner for owner in ours.get("ownerReferences") or []}
    document = msgspec.json.decode(msgspec.json.encode(desired))
    document["metadata"] = {
        **{key: value for key, value in metadata.items() if key != "managedFields"},
        "labels": {**(metadata.get("labels") or {}), **ours["labels"]},
        "annotations": {**(metadata.get("annotations") or {}), **ours["annotations"]},
        "ownerReferences": list(owners.values()),
    }
    if desired["kind"] == "Deployment":
        # Use at least one replica, because an autoscaler never scales up from zero.
        document["spec"].setdefault("replicas", live["spec"].get("replicas") or 1)
        annotations = live["spec"]["template"]["metadata"].get("annotations") or {}
        if RESTARTED in annotations:
            document["spec"]["template"]["metadata"]["annotations"][RESTARTED] = annotations[
                RESTARTED
            ]
    return dict(document)


def expected(desired: Fields, normal: Fields | None, observed: Fields) -> Fields:
    """Return an object's expected field values, with ``None`` for fields to be removed."""
    if normal is None:
        return desired
    foreign = [path for path in observed if path.startswith(SPEC) and path not in normal]
    ours = {path: value for path, value in desired.items() if not path.startswith(SPEC)}
    return {**ours, **normal, **dict.fromkeys(foreign)}


def masked(observed: Fields, normal: Fields | None) -> Fields:
    """Mask the values of undeclared environment variables, which may contain secrets."""
    if normal is None:
        return observed
    return {
        path: SET if ".env[" in path and path not in normal else value
        for path, value in observed.items()
    }


def has_foreign_fields(desired: Fields, normal: Fields, observed: Fields) -> bool:
    """Return whether other clients changed spec fields that the operator's manifest omits.

    Server-side apply would not revert such changes.
    """
    fields = {path for path in (*normal, *observed) if path.startswith(SPEC)}
    return any(normal.get(path) != observed.get(path) and path not in desired for path in fields)


def _fingerprint(desired: Document, live: Mapping[str, Any]) -> str:
    metadata = {key: live["metadata"].get(key) for key in ("labels", "annotations", "uid")}
    text = msgspec.json.encode([desired, metadata, live["spec"]], order="deterministic")
    return hashlib.sha256(text).hexdigest()
