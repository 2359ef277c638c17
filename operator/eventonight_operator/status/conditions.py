"""Computes the status conditions from each system's reconcile results."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Literal

import msgspec

from eventonight_operator.reconcile import Outcome
from eventonight_operator.spec.backup_resources import BackupState, BackupStatus, RestoreStatus
from eventonight_operator.spec.status import Condition, ConditionStatus, ConditionType, Reason
from eventonight_operator.status import lost_data
from eventonight_operator.systems.volumes import Difference

CONDITION_BY_SYSTEM: Mapping[str, ConditionType] = {
    "secrets": "CredentialsSynced",
    "mongodb": "DatabaseReady",
    "rabbitmq": "MessagingReady",
    "keycloak": "IdentityReady",
    "workloads": "ServicesAvailable",
}
# Reasons that are part of normal operation. Any other reason sets Degraded.
NORMAL_REASONS: frozenset[Reason] = frozenset(
    {"AllReady", "Progressing", "ScalingInProgress", "ScaledToZero", "Deleting", "Fenced"}
)
# Reasons for which the installation is not Ready although it matches the spec.
AS_DESIRED: frozenset[Reason] = frozenset({"ScaledToZero", "Fenced"})
# Conditions that emit a Warning event when True, each with an optional event reason override.
WARNINGS: Mapping[ConditionType, str] = {
    "Degraded": "",
    "DeletionBlocked": "",
    "DriftDetected": "DriftDetected",
}
# Other conditions emit a Warning event only with these reasons.
WARNING_REASONS = frozenset({("VolumesReady", "ObjectRefused"), ("Selling", "JourneyFailed")})
BACKUP_CONDITIONS: Mapping[BackupState, tuple[ConditionStatus, Reason]] = {
    "Starting": ("Unknown", "Progressing"),
    "Healthy": ("True", "AllReady"),
    "Failing": ("False", "BackupsFailing"),
    "Conflict": ("False", "RepositoryConflict"),
    "Lost": ("False", "BackupsLost"),
}
MAX_LISTED = 5
# Final states of a system during deletion.
SETTLED = frozenset({"removed", "retained"})
EventKind = Literal["Normal", "Warning"]


class LastResult(msgspec.Struct, frozen=True):
    """A system's latest reconcile outcome and the resource generation it applies to."""

    generation: int
    outcome: Outcome


class ConditionDraft(msgspec.Struct, frozen=True):
    """A status condition that has no ``lastTransitionTime`` yet."""

    type: ConditionType
    status: ConditionStatus
    reason: Reason = "AllReady"
    message: str = ""
    generation: int = 0


def conditions_for(
    generation: int,
    results: Mapping[str, LastResult],
    old: Iterable[Condition] = (),
    *,
    paused: bool = False,
    rotated: bool = False,
    drift: Sequence[str] = (),
    data_loss: str = "",
    selling: ConditionDraft | None = None,
) -> list[ConditionDraft]:
    """Compute all status conditions of an installation.

    Args:
        generation: Current generation of the resource.
        results: Latest result of each system. Systems without one retain their old condition.
        old: The previous conditions.
        paused: Whether reconciliation is paused.
        rotated: Whether credentials have just been rotated.
        drift: Differences that are reported but not corrected.
        data_loss: Value of ``status.dataLoss``.
        selling: The result of the synthetic journey. ``None`` retains the old condition.
    """
    before = {condition.type: _to_draft(condition) for condition in old}
    system_conditions = [
        _system_condition(
            name,
            results.get(name),
            before,
            generation,
            lost_data.message_for_system(name, data_loss),
        )
        for name in CONDITION_BY_SYSTEM
    ]
    reconciled = _reconciled(generation, system_conditions, results, before)
    if paused or rotated:
        # Reconciled stays Unknown, and blocks Ready, until every system is reconciled again.
        message = f"not reconciled since the {'pause' if paused else 'rotation'} started"
        reconciled = ConditionDraft("Reconciled", "Unknown", "Progressing", message, generation)
    not_run = ConditionDraft("Selling", "Unknown", "Progressing", "the journey has not run yet")
    selling = msgspec.structs.replace(
        selling or before.get("Selling", not_run), generation=generation
    )
    ready = _ready(generation, [*system_conditions, reconciled], paused=paused)
    # Only a failure affects Ready. Older releases have no journey, and must still become Ready.
    if (ready.status, selling.status) == ("True", "False"):
        ready = _ready(generation, [selling], paused=False)
    return [
        ready,
        selling,
        reconciled,
        *system_conditions,
        _flag("Degraded", generation, _first_failure(system_conditions)),
        _flag(
            "Paused",
            generation,
            ("ReconcilePaused", "reconciliation is paused") if paused else None,
        ),
        _flag("DriftDetected", generation, ("Progressing", _list(drift)) if drift else None),
        _flag("DeletionBlocked", generation, None),
    ]


def for_volumes(generation: int, differences: Sequence[Difference]) -> ConditionDraft:
    """Compute VolumesReady. Ready ignores it, because a volume of the wrong size still works."""
    if not differences:
        return ConditionDraft("VolumesReady", "True", generation=generation)
    rejected = [difference for difference in differences if difference.is_rejected]
    message = _list([f"{item.claim}: {item.message}" for item in rejected or differences])
    reason: Reason = "ObjectRefused" if rejected else "Progressing"
    return ConditionDraft("VolumesReady", "False", reason, message, generation)


def for_backups(generation: int, backup: BackupStatus) -> ConditionDraft:
    """Compute BackupsHealthy. Ready ignores it, so that failing backups block no update."""
    message = "; ".join(filter(None, (backup.error, backup.loss)))
    return ConditionDraft("BackupsHealthy", *BACKUP_CONDITIONS[backup.state], message, generation)


def for_fence(generation: int, restore: RestoreStatus) -> ConditionDraft:
    """Compute Fenced, which exists only while it is true."""
    message = ": ".join(filter(None, (restore.name, restore.phase, restore.message)))
    return ConditionDraft("Fenced", "True", "Fenced", message, generation)


def for_deletion(
    generation: int, system_states: Mapping[str, str], blocked: str = ""
) -> list[ConditionDraft]:
    """Compute the conditions of an installation that is being deleted.

    Args:
        generation: Current generation of the resource.
        system_states: Deletion state by system. Missing systems have not been processed yet.
        blocked: Reason why an administrator must intervene, or empty.
    """
    states = {name: system_states.get(name, "not started") for name in CONDITION_BY_SYSTEM}
    pending = [f"{name}: {state}" for name, state in states.items() if state not in SETTLED]
    message = (
        f"deletion in progress; waiting for {'; '.join(pending)}"
        if pending
        else "deletion in progress"
    )
    return [
        ConditionDraft("Ready", "False", "Deleting", message, generation),
        ConditionDraft("Selling", "Unknown", "Deleting", message, generation),
        ConditionDraft("Reconciled", "False", "Deleting", message, generation),
        *(
            ConditionDraft(CONDITION_BY_SYSTEM[name], "False", "Deleting", state, generation)
            for name, state in states.items()
        ),
        _flag("Degraded", generation, None),
        _flag("Paused", generation, None),
        _flag("DriftDetected", generation, None),
        _flag("DeletionBlocked", generation, ("QueueNotEmpty", blocked) if blocked else None),
    ]


def for_invalid_resource(
    generation: int, old: Iterable[Condition], message: str
) -> list[ConditionDraft]:
    """Set Ready to False for an invalid resource and preserve its other conditions."""
    preserved = [_to_draft(condition) for condition in old if condition.type != "Ready"]
    return [ConditionDraft("Ready", "False", "InvalidReference", message, generation), *preserved]


def merged(old: Iterable[Condition], drafts: Iterable[ConditionDraft], now: str) -> list[Condition]:
    """Add ``lastTransitionTime`` to the conditions, updating it only if the status changed."""
    before = {condition.type: condition for condition in old}
    conditions = []
    for draft in drafts:
        known = before.get(draft.type)
        since = known.last_transition_time if known and known.status == draft.status else now
        conditions.append(
            Condition(
                type=draft.type,
                status=draft.status,
                reason=draft.reason,
                message=draft.message,
                observed_generation=draft.generation,
                last_transition_time=since,
            )
        )
    return conditions


def transitions(
    old: Iterable[Condition], new: Iterable[Condition]
) -> list[tuple[EventKind, str, str]]:
    """Return a Kubernetes event (type, reason, message) for each notable condition change."""
    before = {condition.type: condition for condition in old}
    events: list[tuple[EventKind, str, str]] = []
    for condition in new:
        known = before.get(condition.type)
        previous = (known.status, known.reason) if known else ("False", "AllReady")
        if (condition.status, condition.reason) == previous:
            continue
        if condition.type == "Ready" and condition.status == "True":
            events.append(
                ("Normal", condition.reason, "all components are ready and match the spec")
            )
        elif condition.type in WARNINGS and condition.status == "True":
            events.append(
                ("Warning", WARNINGS[condition.type] or condition.reason, condition.message)
            )
        elif (condition.type, condition.status) == ("Selling", "True"):
            events.append(("Normal", condition.reason, "the synthetic journey bought a ticket"))
        elif (condition.type, condition.reason) in WARNING_REASONS:
            events.append(("Warning", condition.reason, condition.message))
        elif condition.type == "Paused" and (condition.status == "True" or known is not None):
            event = (
                ("ReconcilePaused", "reconciliation paused")
                if condition.status == "True"
                else ("Resumed", "reconciliation resumed")
            )
            events.append(("Normal", *event))
    return events


def problem(outcome: Outcome) -> tuple[Reason, str] | None:
    """Return the reason and message if a system is not ready, else ``None``."""
    if outcome.reason != "AllReady":
        return outcome.reason, outcome.message
    if outcome.health is not None and outcome.health.reason != "AllReady":
        return outcome.health.reason, outcome.health.message
    left = [str(action) for action in outcome.remaining if action.verb != "notice"]
    return ("Progressing", f"drift reported but not corrected: {_list(left)}") if left else None


def _to_draft(condition: Condition) -> ConditionDraft:
    return ConditionDraft(
        condition.type,
        condition.status,
        condition.reason,
        condition.message,
        condition.observed_generation,
    )


def _first_failure(system_conditions: Iterable[ConditionDraft]) -> tuple[Reason, str] | None:
    failures = (
        draft
        for draft in system_conditions
        if draft.status == "False" and draft.reason not in NORMAL_REASONS
    )
    return next(((failure.reason, failure.message) for failure in failures), None)


def _system_condition(
    name: str,
    results: LastResult | None,
    before: Mapping[ConditionType, ConditionDraft],
    generation: int,
    note: str,
) -> ConditionDraft:
    kind = CONDITION_BY_SYSTEM[name]
    if results is None:
        unknown = ConditionDraft(kind, "Unknown", "Progressing", "not reconciled yet", generation)
        return before.get(kind, unknown)
    outcome = results.outcome
    failure = problem(outcome)
    working = outcome.settled and outcome.health is not None and outcome.health.working
    if failure is None or (name == "workloads" and working and failure[0] == "Progressing"):
        notices = [str(action) for action in outcome.remaining if action.verb == "notice"]
        notice = _list([note, *notices] if note else notices)
        return ConditionDraft(
            kind, "True", "AllReady", failure[1] if failure else notice, results.generation
        )
    return ConditionDraft(kind, "False", *failure, results.generation)


def _reconciled(
    generation: int,
    system_conditions: Sequence[ConditionDraft],
    results: Mapping[str, LastResult],
    before: Mapping[ConditionType, ConditionDraft],
) -> ConditionDraft:
    kind: ConditionType = "Reconciled"
    if failure := _first_failure(system_conditions):
        return ConditionDraft(kind, "False", *failure, generation)
    outdated = [
        draft.type
        for draft in system_conditions
        if draft.generation < generation or draft.status == "Unknown"
    ]
    if outdated:
        message = f"not yet reconciled for generation {generation}: {', '.join(outdated)}"
        return ConditionDraft(kind, "False", "Progressing", message, generation)
    for result in results.values():
        failure = problem(result.outcome)
        if failure is not None and failure[0] not in AS_DESIRED:
            return ConditionDraft(kind, "False", *failure, generation)
    untried = CONDITION_BY_SYSTEM.keys() - results.keys()
    return (
        before[kind]
        if untried and kind in before
        else ConditionDraft(kind, "True", generation=generation)
    )


def _ready(generation: int, others: Sequence[ConditionDraft], *, paused: bool) -> ConditionDraft:
    kind: ConditionType = "Ready"
    if paused:
        return ConditionDraft(
            kind, "Unknown", "ReconcilePaused", "reconciliation is paused", generation
        )
    failing = [draft for draft in others if draft.status != "True"]
    if not failing:
        return ConditionDraft(kind, "True", generation=generation)
    worst = min(failing, key=lambda draft: draft.reason in NORMAL_REASONS)
    return ConditionDraft(kind, "False", worst.reason, f"{worst.type}: {worst.message}", generation)


def _flag(kind: ConditionType, generation: int, cause: tuple[Reason, str] | None) -> ConditionDraft:
    if cause is None:
        return ConditionDraft(kind, "False", generation=generation)
    return ConditionDraft(kind, "True", *cause, generation)


def _list(messages: Sequence[str]) -> str:
    more = f" and {len(messages) - MAX_LISTED} more" if len(messages) > MAX_LISTED else ""
    return "; ".join(messages[:MAX_LISTED]) + more
