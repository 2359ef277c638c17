"""Derives conditions, Kubernetes events and metrics from the update state."""

from collections.abc import Iterator

from eventonight_operator.engine import metrics
from eventonight_operator.kube.events import Kind
from eventonight_operator.spec.update import UpdateStatus
from eventonight_operator.status.conditions import ConditionDraft
from eventonight_operator.update.machine import ACTIVE_PHASES, CHECK_ERRORS

# Reasons for which updates are unlikely to continue without an administrator.
BLOCKED = CHECK_ERRORS | {
    "ReleaseRejected",
    "ChartUpgradeRequired",
    "NoUpgradePath",
    "UpdateInconclusive",
    "PausedAfterRestore",
}
PHASE_EVENTS = {"Testing": "UpdateStarted", "RollingOut": "UpdatePromoted"}


def conditions(state: UpdateStatus | None, generation: int) -> list[ConditionDraft]:
    """Return the update conditions. They do not affect the Ready condition."""
    if state is None:
        return []
    is_active = state.phase in ACTIVE_PHASES
    has_failed = bool(state.failed_version) and state.reason != "UpdatesDisabled"
    drafts = [
        ConditionDraft(
            "UpdateAvailable",
            "True" if state.available_version else "False",
            state.reason,
            "" if is_active else state.message,
            generation,
        ),
        ConditionDraft("Updating", "True", state.reason, state.message, generation)
        if is_active
        else ConditionDraft("Updating", "False", generation=generation),
        ConditionDraft("UpdateFailed", "True", "RolledBack", state.failure, generation)
        if has_failed
        else ConditionDraft("UpdateFailed", "False", generation=generation),
    ]
    if state.reason == "PausedAfterRestore":
        paused = ConditionDraft("UpdatesPaused", "True", state.reason, state.message, generation)
        drafts.append(paused)
    return drafts


def events(old: UpdateStatus, new: UpdateStatus) -> Iterator[tuple[Kind, str, str]]:
    """Yield the type, reason and message of each Kubernetes event for a state change."""
    if old.paused and not new.paused:
        yield "Normal", "UpdatesResumed", "an administrator resumed automatic updates"
    if new.available_image and new.available_image != old.available_image:
        yield "Normal", "UpdateAvailable", f"{new.available_version} is available"
    if new.reason in BLOCKED and (new.reason, new.message) != (old.reason, old.message):
        yield "Warning", new.reason, new.message
    if new.phase == old.phase:
        return
    if new.phase in PHASE_EVENTS:
        yield "Normal", PHASE_EVENTS[new.phase], new.message
    elif (old.phase, new.phase) == ("RollingOut", "Idle"):
        yield "Normal", "UpdateSucceeded", new.message
    elif (new.phase, new.reason) == ("RollingBack", "RolledBack"):
        yield "Warning", "UpdateFailed", new.message
    elif (new.phase, new.reason) == ("RollingBack", "UpdateCancelled"):
        yield "Normal", "UpdateCancelled", new.message


def record_metrics(name: str, state: UpdateStatus) -> None:
    """Export a resource's running version and whether its updates are blocked."""
    metrics.UPDATE_INFO.remove_by_labels({"name": name})
    metrics.UPDATE_INFO.labels(name, state.version, state.phase).set(1)
    metrics.UPDATE_BLOCKED.labels(name).set(state.reason in BLOCKED)
    if state.reason != "PausedAfterRestore":
        metrics.CONDITION.remove_by_labels({"name": name, "type": "UpdatesPaused"})
