"""Builds the fields of the resource status and the merge patch that updates it."""

from collections.abc import Mapping
from typing import Any

import msgspec

from eventonight_operator.engine.plan import RETIRED, ROTATED, Action
from eventonight_operator.spec.status import (
    MAX_DRIFT,
    Converged,
    DatabaseShard,
    Drift,
    ServiceStatus,
    Status,
    Summary,
)
from eventonight_operator.status.conditions import LastResult
from eventonight_operator.systems.keycloak.realm import MAIL_DIGEST, MAIL_USER

UNKNOWN = "unknown"
APPLIED_HASH = "metadata.annotations.eventonight.io/applied"
# Actions of these kinds are scaling steps, not drift corrections.
SCALING_KINDS = frozenset({"pods", "member", "vote", "primary", "group"})
# Updating the operator's own records and completing a rotation are not drift corrections either.
NON_DRIFT_KINDS = SCALING_KINDS | {"owner", "themes", "client-rotation", "administrator-rotation"}
# Kinds of objects that a credential rotation creates.
ACCOUNTS = frozenset({"user", "permission"})
Document = dict[str, Any]


def to_document(status: Status) -> Document:
    """Serialize a status to a dictionary without null values, as Kubernetes stores it."""
    document: Document = _without_nulls(msgspec.to_builtins(status))
    return document


def merge_patch(old: Any, new: Any) -> Any:
    """Return the JSON merge patch from ``old`` to ``new``, which is empty if they are equal."""
    if not isinstance(old, Mapping) or not isinstance(new, Mapping):
        return new
    patch: Document = {key: None for key in old if key not in new}
    for key, value in new.items():
        if key not in old or old[key] != value:
            patch[key] = merge_patch(old.get(key), value)
    return patch


def summary(results: Mapping[str, LastResult], old: Summary, realm: str) -> Summary:
    """Build the status summary. Unreachable systems are shown as ``unknown``."""
    return Summary(
        services=_counted(results.get("workloads"), old.services),
        queues=_counted(results.get("rabbitmq"), old.queues),
        realm=_realm(results.get("keycloak"), old.realm, realm),
        mongo=_counted(results.get("mongodb"), old.mongo),
    )


def summary_of_deletion(system_states: Mapping[str, str]) -> Summary:
    """Build the status summary during deletion, with a one-word state for each system."""
    states = {name: state.partition(":")[0] for name, state in system_states.items()}
    return Summary(
        services=states.get("workloads", "waiting"),
        queues=states.get("rabbitmq", "waiting"),
        realm=states.get("keycloak", "waiting"),
        mongo=states.get("mongodb", "waiting"),
    )


def services(results: LastResult | None, old: list[ServiceStatus]) -> list[ServiceStatus]:
    """Return the most recently observed pod counts of each service."""
    if results is None or results.outcome.health is None:
        return old
    return [
        ServiceStatus(name=n, ready=r, wanted=w) for n, r, w in results.outcome.health.components
    ]


def shards(
    results: LastResult | None, old: list[DatabaseShard] | None
) -> list[DatabaseShard] | None:
    """Return the most recently observed shard of each database, or ``None`` without shards."""
    if results is None or results.outcome.health is None:
        return old
    observed = results.outcome.health.shards
    return [DatabaseShard(database=database, shard=shard) for database, shard in observed] or None


def converged(old: Converged, system: str, generation: int) -> Converged:
    """Return a copy of ``status.converged`` recording that a system has applied a generation."""
    return msgspec.structs.replace(old, **{system: generation})


def drifted(old: Drift, actions: list[Action], now: str, *, corrected: bool) -> Drift:
    """Return ``status.drift`` with the actions' objects added, newest first."""
    if not actions:
        return old
    fresh = [f"{action.kind}/{action.name}" for action in actions]
    objects = [*dict.fromkeys([*reversed(fresh), *old.objects])][:MAX_DRIFT]
    return Drift(
        last_detected=now,
        last_corrected=now if corrected else old.last_corrected,
        corrections=old.corrections + (len(actions) if corrected else 0),
        objects=objects,
    )


def is_repair(action: Action, *, secret_changed: bool) -> bool:
    """Return whether an action reverts drift, meaning a change made outside the operator.

    Assumes that the current spec was already fully applied. Scaling and credential rotation do not
    count as drift.

    Args:
        action: The planned or applied action.
        secret_changed: Whether the credentials in the Secrets have changed.
    """
    if action.kind in NON_DRIFT_KINDS or ROTATED in action.changes:
        return False
    # The digest of the SMTP login also changes with the password of Keycloak's administrator.
    is_mail_login = bool(action.changes) and all(
        change.startswith((MAIL_USER, MAIL_DIGEST)) for change in action.changes
    )
    if action.secret_only or is_mail_login or (action.verb == "create" and action.kind in ACCOUNTS):
        return not secret_changed
    return not any(change.startswith((APPLIED_HASH, RETIRED)) for change in action.changes)


def _counted(results: LastResult | None, old: str) -> str:
    if results is None:
        return old
    health = results.outcome.health
    return UNKNOWN if health is None else f"{health.ready}/{health.desired}"


def _realm(results: LastResult | None, old: str, name: str) -> str:
    if results is None:
        return old
    health = results.outcome.health
    if health is None:
        return UNKNOWN
    return name if health.ready else ""


def _without_nulls(value: Any) -> Any:
    """Recursively remove dictionary entries whose value is ``None``."""
    if isinstance(value, dict):
        return {key: _without_nulls(item) for key, item in value.items() if item is not None}
    if isinstance(value, list | tuple):
        return [_without_nulls(item) for item in value]
    return value
