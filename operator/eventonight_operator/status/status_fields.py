"""The resource's status: assembled purely, and what of it has to be written."""

from collections.abc import Mapping
from typing import Any

import msgspec

from eventonight_operator.engine.plan import RETIRED, ROTATED, Action
from eventonight_operator.spec.status import (
    MAX_DRIFT,
    Converged,
    Drift,
    ServiceStatus,
    Status,
    Summary,
)
from eventonight_operator.status.conditions import LastResult

UNKNOWN = "unknown"
APPLIED_HASH = "metadata.annotations.eventonight.io/applied"
# Steps of a scaling under way are no repair of what others did.
OF_SCALING = frozenset({"pods", "member", "vote", "primary", "group"})
# Nor is what we note for ourselves, or the end of a rotation.
UNCOUNTED = OF_SCALING | {"owner", "client-rotation"}
# What a rotation makes anew.
ACCOUNTS = frozenset({"user", "permission"})
Document = dict[str, Any]


def written(status: Status) -> Document:
    """Return a status as Kubernetes stores it."""
    found: Document = _present(msgspec.to_builtins(status))
    return found


def change(old: Any, new: Any) -> Any:
    """Return the merge patch that makes one document the other; empty when they are equal."""
    if not isinstance(old, Mapping) or not isinstance(new, Mapping):
        return new
    found: Document = {key: None for key in old if key not in new}
    for key, value in new.items():
        if key not in old or old[key] != value:
            found[key] = change(old.get(key), value)
    return found


def summary(results: Mapping[str, LastResult], old: Summary, realm: str) -> Summary:
    """Return the short texts; of a system that cannot be asked, nothing is claimed."""
    return Summary(
        services=_counted(results.get("workloads"), old.services),
        queues=_counted(results.get("rabbitmq"), old.queues),
        realm=_realm(results.get("keycloak"), old.realm, realm),
        mongo=_counted(results.get("mongodb"), old.mongo),
    )


def summary_of_deletion(parts: Mapping[str, str]) -> Summary:
    """Return the short texts while the resource is being deleted: a word per system."""
    word = {name: state.partition(":")[0] for name, state in parts.items()}
    return Summary(
        services=word.get("workloads", "waits"),
        queues=word.get("rabbitmq", "waits"),
        realm=word.get("keycloak", "waits"),
        mongo=word.get("mongodb", "waits"),
    )


def services(results: LastResult | None, old: list[ServiceStatus]) -> list[ServiceStatus]:
    """Return the pods of each service, as last seen."""
    if results is None or results.outcome.health is None:
        return old
    return [ServiceStatus(name=n, ready=r, wanted=w) for n, r, w in results.outcome.health.parts]


def converged(old: Converged, system: str, generation: int) -> Converged:
    """Return what was once in place, a system being so now."""
    return msgspec.structs.replace(old, **{system: generation})


def drifted(old: Drift, actions: list[Action], now: str, *, corrected: bool) -> Drift:
    """Return the drift with these differences noted, the newest first."""
    if not actions:
        return old
    fresh = [f"{one.kind}/{one.name}" for one in actions]
    objects = [*dict.fromkeys([*reversed(fresh), *old.objects])][:MAX_DRIFT]
    return Drift(
        last_detected=now,
        last_corrected=now if corrected else old.last_corrected,
        corrections=old.corrections + (len(actions) if corrected else 0),
        objects=objects,
    )


def is_repair(action: Action, *, secret_changed: bool) -> bool:
    """Tell whether a step undoes what others did, the system having been as desired before.

    Args:
        action: the step.
        secret_changed: whether credentials are new, so that passing them on is no repair.
    """
    if action.kind in UNCOUNTED or ROTATED in action.changes:
        return False
    if action.secret_only or (action.verb == "create" and action.kind in ACCOUNTS):
        return not secret_changed
    return not any(one.startswith((APPLIED_HASH, RETIRED)) for one in action.changes)


def _counted(results: LastResult | None, old: str) -> str:
    if results is None:
        return old
    health = results.outcome.health
    return UNKNOWN if health is None else f"{health.ready}/{health.wanted}"


def _realm(results: LastResult | None, old: str, name: str) -> str:
    if results is None:
        return old
    health = results.outcome.health
    if health is None:
        return UNKNOWN
    return name if health.ready else ""


def _present(value: Any) -> Any:
    """Return a document without what is not there."""
    if isinstance(value, dict):
        return {key: _present(one) for key, one in value.items() if one is not None}
    if isinstance(value, list | tuple):
        return [_present(one) for one in value]
    return value
