"""What the installation's conditions are: pure, from how each system fares."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Literal

import msgspec

from eventonight_operator.reconcile import Outcome
from eventonight_operator.spec.status import Condition, ConditionType, Reason, Verdict
from eventonight_operator.status import losses

OF_SYSTEM: Mapping[str, ConditionType] = {
    "secrets": "CredentialsSynced",
    "mongodb": "DatabaseReady",
    "rabbitmq": "MessagingReady",
    "keycloak": "IdentityReady",
    "workloads": "ServicesAvailable",
}
# What passes by itself; everything else is something that is wrong.
PASSING: frozenset[Reason] = frozenset(
    {"AllReady", "Progressing", "ScalingInProgress", "ScaledToZero", "Deleting"}
)
# Not ready, although everything is as the resource says.
AS_DESIRED: frozenset[Reason] = frozenset({"ScaledToZero"})
# Conditions that are told as warnings when they come to hold, and by which reason.
WARNINGS: Mapping[ConditionType, str] = {
    "Degraded": "",
    "DeletionBlocked": "",
    "DriftDetected": "DriftDetected",
}
LISTED = 5
# What a system's part in a deletion ends with.
SETTLED = frozenset({"removed", "kept"})
EventKind = Literal["Normal", "Warning"]


class LastResult(msgspec.Struct, frozen=True):
    """How a system fared last, and for which generation of the resource."""

    generation: int
    outcome: Outcome


class ConditionDraft(msgspec.Struct, frozen=True):
    """One condition, as yet without time."""

    type: ConditionType
    status: Verdict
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
) -> list[ConditionDraft]:
    """Return every condition.

    Args:
        generation: of the resource now.
        results: how each system fared last; of those not tried yet, the old conditions stay.
        old: the conditions so far.
        paused: whether nothing is done.
        rotated: whether credentials were just made anew.
        drift: what differs and is only reported.
        data_loss: what was found gone with all that was in it, and when.
    """
    before = {one.type: _kept(one) for one in old}
    each = [
        _of_system(name, results.get(name), before, generation, losses.of_system(name, data_loss))
        for name in OF_SYSTEM
    ]
    reconciled = _reconciled(generation, each, results, before)
    if paused or rotated:
        # It stays so until every system was looked at, and Ready waits for it.
        words = f"not looked at since the {'pause' if paused else 'rotation'} began"
        reconciled = ConditionDraft("Reconciled", "Unknown", "Progressing", words, generation)
    return [
        _ready(generation, [*each, reconciled], paused=paused),
        reconciled,
        *each,
        _flag("Degraded", generation, _first_trouble(each)),
        _flag("Paused", generation, ("ReconcilePaused", "nothing is done") if paused else None),
        _flag("DriftDetected", generation, ("Progressing", _list(drift)) if drift else None),
        _flag("DeletionBlocked", generation, None),
    ]


def of_deletion(
    generation: int, parts: Mapping[str, str], blocked: str = ""
) -> list[ConditionDraft]:
    """Return the conditions of an installation that is being deleted: what it waits for.

    Args:
        generation: of the resource now.
        parts: per system, what became of it; of those that are missing, nothing yet.
        blocked: what holds the deletion up until somebody decides.
    """
    states = {name: parts.get(name, "waits for its turn") for name in OF_SYSTEM}
    open_ = [f"{name}: {state}" for name, state in states.items() if state not in SETTLED]
    words = f"is being deleted; waits for {'; '.join(open_)}" if open_ else "is being deleted"
    return [
        ConditionDraft("Ready", "False", "Deleting", words, generation),
        ConditionDraft("Reconciled", "False", "Deleting", words, generation),
        *(
            ConditionDraft(OF_SYSTEM[name], "False", "Deleting", state, generation)
            for name, state in states.items()
        ),
        _flag("Degraded", generation, None),
        _flag("Paused", generation, None),
        _flag("DriftDetected", generation, None),
        _flag("DeletionBlocked", generation, ("QueueNotEmpty", blocked) if blocked else None),
    ]


def unreadable(generation: int, old: Iterable[Condition], words: str) -> list[ConditionDraft]:
    """Return the conditions of a resource that breaks a rule; what was known of it stays."""
    kept = [_kept(one) for one in old if one.type != "Ready"]
    return [ConditionDraft("Ready", "False", "InvalidReference", words, generation), *kept]


def merged(old: Iterable[Condition], drafts: Iterable[ConditionDraft], now: str) -> list[Condition]:
    """Return the conditions with their times: a time changes only with the status."""
    before = {one.type: one for one in old}
    found = []
    for one in drafts:
        known = before.get(one.type)
        since = known.last_transition_time if known and known.status == one.status else now
        found.append(
            Condition(
                type=one.type,
                status=one.status,
                reason=one.reason,
                message=one.message,
                observed_generation=one.generation,
                last_transition_time=since,
            )
        )
    return found


def transitions(
    old: Iterable[Condition], new: Iterable[Condition]
) -> list[tuple[EventKind, str, str]]:
    """Return the events that tell of what has become different: kind, reason and note."""
    before = {one.type: one for one in old}
    found: list[tuple[EventKind, str, str]] = []
    for one in new:
        known = before.get(one.type)
        was = (known.status, known.reason) if known else ("False", "AllReady")
        if (one.status, one.reason) == was:
            continue
        if one.type == "Ready" and one.status == "True":
            found.append(("Normal", one.reason, "everything is as the resource says"))
        elif one.type in WARNINGS and one.status == "True":
            found.append(("Warning", WARNINGS[one.type] or one.reason, one.message))
        elif one.type == "Paused" and (one.status == "True" or known is not None):
            words = (
                ("ReconcilePaused", "paused") if one.status == "True" else ("Resumed", "goes on")
            )
            found.append(("Normal", *words))
    return found


def problem(outcome: Outcome) -> tuple[Reason, str] | None:
    """Return why a system is not ready, ``None`` if it is."""
    if outcome.reason != "AllReady":
        return outcome.reason, outcome.message
    if outcome.health is not None and outcome.health.reason != "AllReady":
        return outcome.health.reason, outcome.health.message
    left = [str(one) for one in outcome.left if one.verb != "notice"]
    return ("Progressing", f"differs and is only reported: {_list(left)}") if left else None


def _kept(one: Condition) -> ConditionDraft:
    return ConditionDraft(one.type, one.status, one.reason, one.message, one.observed_generation)


def _first_trouble(each: Iterable[ConditionDraft]) -> tuple[Reason, str] | None:
    lasting = (one for one in each if one.status == "False" and one.reason not in PASSING)
    return next(((one.reason, one.message) for one in lasting), None)


def _of_system(
    name: str,
    results: LastResult | None,
    before: Mapping[ConditionType, ConditionDraft],
    generation: int,
    note: str,
) -> ConditionDraft:
    kind = OF_SYSTEM[name]
    if results is None:
        unknown = ConditionDraft(kind, "Unknown", "Progressing", "not looked at yet", generation)
        return before.get(kind, unknown)
    outcome = results.outcome
    wrong = problem(outcome)
    working = outcome.settled and outcome.health is not None and outcome.health.working
    if wrong is None or (name == "workloads" and working and wrong[0] == "Progressing"):
        advised = [str(one) for one in outcome.left if one.verb == "notice"]
        notice = _list([note, *advised] if note else advised)
        return ConditionDraft(
            kind, "True", "AllReady", wrong[1] if wrong else notice, results.generation
        )
    return ConditionDraft(kind, "False", *wrong, results.generation)


def _reconciled(
    generation: int,
    each: Sequence[ConditionDraft],
    results: Mapping[str, LastResult],
    before: Mapping[ConditionType, ConditionDraft],
) -> ConditionDraft:
    kind: ConditionType = "Reconciled"
    if trouble := _first_trouble(each):
        return ConditionDraft(kind, "False", *trouble, generation)
    late = [one.type for one in each if one.generation < generation or one.status == "Unknown"]
    if late:
        words = f"to be looked at for generation {generation}: {', '.join(late)}"
        return ConditionDraft(kind, "False", "Progressing", words, generation)
    for one in results.values():
        wrong = problem(one.outcome)
        if wrong is not None and wrong[0] not in AS_DESIRED:
            return ConditionDraft(kind, "False", *wrong, generation)
    untried = OF_SYSTEM.keys() - results.keys()
    return (
        before[kind]
        if untried and kind in before
        else ConditionDraft(kind, "True", generation=generation)
    )


def _ready(generation: int, others: Sequence[ConditionDraft], *, paused: bool) -> ConditionDraft:
    kind: ConditionType = "Ready"
    if paused:
        return ConditionDraft(
            kind, "Unknown", "ReconcilePaused", "nothing is looked at", generation
        )
    failing = [one for one in others if one.status != "True"]
    if not failing:
        return ConditionDraft(kind, "True", generation=generation)
    worst = min(failing, key=lambda one: one.reason in PASSING)
    return ConditionDraft(kind, "False", worst.reason, f"{worst.type}: {worst.message}", generation)


def _flag(kind: ConditionType, generation: int, why: tuple[Reason, str] | None) -> ConditionDraft:
    if why is None:
        return ConditionDraft(kind, "False", generation=generation)
    return ConditionDraft(kind, "True", *why, generation)


def _list(words: Sequence[str]) -> str:
    more = f" and {len(words) - LISTED} more" if len(words) > LISTED else ""
    return "; ".join(words[:LISTED]) + more
