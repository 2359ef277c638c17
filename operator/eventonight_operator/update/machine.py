"""The update state machine: pure functions from one ``status.update`` to the next.

An update passes through Idle, Waiting, Testing, Canary and RollingOut, and returns to Idle.
The last three phases can instead end in RollingBack.
"""

import hashlib
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta

import msgspec
from msgspec.structs import replace

from eventonight_operator.engine.annotations import RUNNING_RELEASE
from eventonight_operator.spec import EvenToNight, Spec
from eventonight_operator.spec.update import (
    MAX_MESSAGE,
    MAX_SKIPPED,
    Analysis,
    Phase,
    PreviousRelease,
    Update,
    UpdateReason,
    UpdateRecord,
    UpdateStatus,
)
from eventonight_operator.update import analysis, window
from eventonight_operator.update.analysis import Observation
from eventonight_operator.update.releases import CheckResult, precedence

CANARY_PHASES = frozenset({"Testing", "Canary"})
ANALYSIS_PHASES = CANARY_PHASES | {"RollingOut"}
ACTIVE_PHASES = ANALYSIS_PHASES | {"RollingBack"}
CHECK_ERRORS = frozenset({"RegistryUnreachable", "UpdateMisconfigured"})
TESTING_SECONDS = 10
RECHECK_SECONDS = 300
RETRY_DELAY = timedelta(hours=1)
MAX_INCONCLUSIVE_ATTEMPTS = 3
MAX_REPLAY_ATTEMPTS = 5
BACKUP_FIELDS = ("version", "image", "specVersion", "specImage", "skippedVersions", "paused")
PAUSE_MESSAGE = "updates are paused after a restore: run `kubectl etn update resume`"


def desired_image(state: UpdateStatus) -> str:
    """Return the image that the Deployments must have."""
    return state.available_image if state.phase == "RollingOut" else state.image


def image_of(settings: Update, result: CheckResult) -> str:
    """Return the image of a verified release, or an empty string."""
    return result.digest and f"{settings.registry}/eventonight@{result.digest}"


def backup(state: UpdateStatus) -> str | None:
    """Return the annotation that restores a lost status, or ``None`` if the spec is sufficient."""
    if state.image == state.spec_image and not state.skipped_versions and not state.paused:
        return None
    fields = msgspec.to_builtins(state)
    return msgspec.json.encode({name: fields[name] for name in BACKUP_FIELDS}).decode()


def record(state: UpdateStatus) -> UpdateRecord:
    """Return what the backup agent stores with the data."""
    # During a rollout, the agent already runs a release that may still fail.
    runs_chart_image = state.image == state.spec_image and state.phase != "RollingOut"
    return UpdateRecord(
        version="" if runs_chart_image else state.version,
        failed_version=state.failed_version,
        failure=state.failure,
        skipped_versions=tuple(state.skipped_versions),
    )


def restored(state: UpdateStatus, backed_up: UpdateRecord) -> UpdateStatus:
    """Take over the failures that a backup records, and pause updates.

    The pause covers a failure that was too recent to be backed up, and a release that caused the
    damage without failing its checks.
    """
    state = replace(
        _without_release(state),
        paused=True,
        failed_version=backed_up.failed_version,
        failure=backed_up.failure,
        skipped_versions=list(backed_up.skipped_versions),
    )
    return running(state, state.version, state.image)


def current(resource: EvenToNight, stored: UpdateStatus | None) -> UpdateStatus:
    """Return the stored state, or else its backup, adjusted to any changes of the spec."""
    if stored is None:
        with suppress(msgspec.DecodeError):
            annotation = resource.metadata.annotations.get(RUNNING_RELEASE, "")
            stored = msgspec.json.decode(annotation, type=UpdateStatus)
    state = _follow_version(stored or UpdateStatus(), resource.spec)
    settings = resource.spec.update
    trusted = msgspec.json.encode([settings.policy, settings.registry, settings.public_key])
    settings_hash = hashlib.sha256(trusted).hexdigest()[:16]
    if settings_hash != state.settings_hash:
        state = cancel(state, "the policy, registry or public key changed")
        state = replace(state, settings_hash=settings_hash)
    if settings.policy == "off" and state.phase not in ACTIVE_PHASES:
        state = replace(_without_release(state), waiting_since=None, retry_time=None)
        return _enter(state, "Idle", "UpdatesDisabled", "")
    return state


def _follow_version(state: UpdateStatus, spec: Spec) -> UpdateStatus:
    """Run the spec's image if it changed, unless the chart is only catching up with updates."""
    version = spec.version or ""
    image = spec.defaults.image or ""
    before = precedence(state.spec_version)
    after = precedence(version)
    if (after, image) == (before, state.spec_image):
        return state
    state = cancel(state, "the version or image in the spec changed")
    previous = state.previous
    state = replace(state, spec_version=version, spec_image=image, previous=_as_previous(state))
    if before < after < precedence(state.version):
        return state
    if after < before and spec.update.policy != "off":
        # Otherwise the next check would undo a `helm rollback`.
        state = _skip(state, state.version)
    is_rollback = after < before and image == previous.spec_image
    # Undoing a change of only the image must not undo the automatic updates too.
    is_undo = after == before and image == previous.spec_image
    restores_update = after < precedence(previous.version) and (
        is_undo or (is_rollback and precedence(previous.version) <= precedence(state.version))
    )
    if restores_update:
        return running(state, previous.version, previous.image)
    return running(state, version, image)


def _as_previous(state: UpdateStatus) -> PreviousRelease:
    if state.image == state.spec_image:
        return PreviousRelease()
    return PreviousRelease(spec_image=state.spec_image, version=state.version, image=state.image)


def version_to_revert(state: UpdateStatus) -> str:
    """Return the version that a `revert` request would skip, or an empty string."""
    if state.phase in ANALYSIS_PHASES or state.phase == "Waiting":
        return state.available_version
    if state.phase == "RollingBack":
        return state.inconclusive_version if state.reason == "UpdateInconclusive" else ""
    return state.version


def requested(state: UpdateStatus, request: str) -> UpdateStatus:
    """Apply an administrator's request: check, now, retry, revert or resume."""
    if request == "revert":
        version = version_to_revert(state)
        state = _skip(state, version) if version else state
        if state.phase in ANALYSIS_PHASES or state.phase == "Waiting":
            return cancel(state, "reverted by an administrator")
        if state.phase == "RollingBack":
            return state
        return running(_without_release(state), state.spec_version, state.spec_image)
    if state.phase in ANALYSIS_PHASES:
        return state
    if request == "retry":
        state = replace(
            state, failed_version="", failure="", skipped_versions=[], inconclusive_attempts=0
        )
    if request == "resume":
        state = replace(state, paused=False)
    forced = state.forced or request == "now"
    return replace(state, forced=forced, last_check_time=None, retry_time=None)


def cancel(state: UpdateStatus, cause: str) -> UpdateStatus:
    """Discard the selected release without marking it as failed, and roll back if necessary."""
    if state.phase not in ANALYSIS_PHASES:
        return _without_release(state)
    message = f"the update to {state.available_version} was cancelled: {cause}"
    return _roll_back(state, "UpdateCancelled", message)


def is_check_due(state: UpdateStatus, settings: Update, now: datetime) -> bool:
    """Return whether the registry must be checked."""
    if state.retry_time and now < datetime.fromisoformat(state.retry_time):
        return False
    interval = settings.check_interval_seconds
    if state.reason in CHECK_ERRORS:
        interval = min(interval, RECHECK_SECONDS)
    return state.last_check_time is None or _age(state.last_check_time, now) >= interval


def checked(
    state: UpdateStatus, settings: Update, result: CheckResult, now: datetime
) -> UpdateStatus:
    """Record the result of a registry check."""
    state = replace(
        state,
        last_check_time=_timestamp(now),
        retry_time=None,
        available_version=result.version,
        available_image=image_of(settings, result),
    )
    if state.paused:
        state = replace(state, forced=False, waiting_since=None)
        return _enter(state, "Idle", "PausedAfterRestore", f"{PAUSE_MESSAGE} ({result.message})")
    if result.digest and (state.forced or settings.policy != "notify"):
        state = replace(state, waiting_since=state.waiting_since or _timestamp(now))
        return _enter(state, "Waiting", result.reason, result.message)
    # A registry outage must not restart the maximum delay.
    waiting_since = state.waiting_since if result.reason in CHECK_ERRORS else None
    state = replace(state, forced=False, waiting_since=waiting_since)
    if result.reason == "UpToDate" and state.failed_version:
        return _enter(state, "Idle", "RolledBack", state.failure)
    return _enter(state, "Idle", result.reason, result.message)


def start_if_allowed(
    state: UpdateStatus, settings: Update, now: datetime, *, is_ready: bool, activity: str
) -> UpdateStatus:
    """Start a waiting update, or record why it must wait.

    Args:
        state: The state, in phase Waiting.
        settings: The update settings.
        now: The current time.
        is_ready: Whether the installation is Ready, except for a failing journey.
        activity: Why events or sales delay the update, or empty.
    """
    version = state.available_version
    if not is_ready:
        message = f"{version} waits until the installation is Ready"
        return _enter(state, "Waiting", "InstallationNotReady", message)
    if not state.forced:
        if settings.window is not None and not window.is_open(settings.window, now):
            message = f"{version} waits for the maintenance window"
            return _enter(state, "Waiting", "OutsideWindow", message)
        since = datetime.fromisoformat(state.waiting_since) if state.waiting_since else now
        limit = since + timedelta(seconds=settings.max_delay_seconds)
        if activity and now < limit:
            message = f"{version} waits, at most until {_timestamp(limit)}: {activity}"
            return _enter(state, "Waiting", "EventOrSale", message)
    return _advance(replace(state, forced=False), "Testing")


def observed(
    state: UpdateStatus,
    settings: Update,
    observations: Sequence[Observation],
    seconds: int,
    now: datetime,
) -> UpdateStatus:
    """Continue, advance or roll back an update after observations that cover ``seconds``."""
    version = state.available_version
    deadline = settings.progress_deadline_seconds
    measured = analysis.accumulate(state.analysis, observations, seconds)
    state = replace(state, analysis=measured)
    if evidence := analysis.failure(measured, observations, deadline):
        return _fail(state, evidence)
    problems = "; ".join(filter(None, (observation.problem for observation in observations)))
    if measured.stalled_seconds >= deadline:
        return _inconclusive(state, problems, now)
    required = TESTING_SECONDS if state.phase == "Testing" else settings.analysis_seconds
    is_conclusive = analysis.is_conclusive(measured, observations)
    if problems or measured.healthy_seconds < required or not is_conclusive:
        progress = problems or f"healthy for {measured.healthy_seconds} of {required} s"
        return _enter(state, state.phase, "UpdateInProgress", f"updating to {version}: {progress}")
    if state.phase in CANARY_PHASES:
        return _advance(state, "Canary" if state.phase == "Testing" else "RollingOut")
    state = running(replace(state, failed_version="", failure=""), version, state.available_image)
    return _enter(_without_release(state), "Idle", "UpToDate", f"updated to {version}")


def rolling_back(
    state: UpdateStatus, settings: Update, seconds: int, *, is_done: bool
) -> UpdateStatus:
    """End a rollback when it is done or overdue. The Ready condition reports a stalled one."""
    waited = state.analysis.stalled_seconds + seconds
    if is_done or waited >= settings.progress_deadline_seconds:
        return replace(state, phase="Idle", analysis=Analysis())
    return replace(state, analysis=Analysis(stalled_seconds=waited))


def _fail(state: UpdateStatus, evidence: str) -> UpdateStatus:
    version = state.available_version
    message = f"{version} failed in phase {state.phase}: {evidence}"[:MAX_MESSAGE]
    state = replace(state, failed_version=version, failure=message, waiting_since=None)
    return _roll_back(_skip(state, version), "RolledBack", message)


def _inconclusive(state: UpdateStatus, problems: str, now: datetime) -> UpdateStatus:
    """Roll back and schedule a retry, unless too many attempts have received user requests."""
    version = state.available_version
    attempts = state.inconclusive_attempts if version == state.inconclusive_version else 0
    if state.phase != "Testing":
        attempts += 1
    state = replace(state, inconclusive_version=version, inconclusive_attempts=attempts)
    if attempts >= MAX_INCONCLUSIVE_ATTEMPTS:
        return _fail(state, f"{attempts} attempts were inconclusive: {problems}")
    state = replace(state, retry_time=_timestamp(now + RETRY_DELAY))
    return _roll_back(state, "UpdateInconclusive", f"{version} made no progress: {problems}")


def _advance(state: UpdateStatus, phase: Phase) -> UpdateStatus:
    state = replace(state, analysis=analysis.for_next_phase(state.analysis))
    return _enter(state, phase, "UpdateInProgress", f"updating to {state.available_version}")


def _roll_back(state: UpdateStatus, reason: UpdateReason, message: str) -> UpdateStatus:
    state = replace(state, replay_attempts_left=MAX_REPLAY_ATTEMPTS)
    return _enter(_without_release(state), "RollingBack", reason, message)


def _enter(state: UpdateStatus, phase: Phase, reason: UpdateReason, message: str) -> UpdateStatus:
    return replace(state, phase=phase, reason=reason, message=message[:MAX_MESSAGE])


def _without_release(state: UpdateStatus) -> UpdateStatus:
    """Discard the selected release, so that the next check selects one again."""
    return replace(
        state,
        phase="Idle" if state.phase == "Waiting" else state.phase,
        available_version="",
        available_image="",
        forced=False,
        last_check_time=None,
        analysis=Analysis(),
    )


def running(state: UpdateStatus, version: str, image: str) -> UpdateStatus:
    """Set the running release, and forget the failures of the versions that it supersedes."""
    floor = precedence(version)
    if precedence(state.failed_version) <= floor:
        state = replace(state, failed_version="", failure="")
    if state.image not in {"", image}:
        # The new release may be a fix, or a rollback with Helm.
        state = replace(state, replay_attempts_left=MAX_REPLAY_ATTEMPTS)
    return replace(
        state,
        version=version,
        image=image,
        skipped_versions=[other for other in state.skipped_versions if precedence(other) > floor],
        waiting_since=None,
        retry_time=None,
    )


def _skip(state: UpdateStatus, version: str) -> UpdateStatus:
    versions = list(dict.fromkeys([*state.skipped_versions, version]))
    return replace(state, skipped_versions=versions[-MAX_SKIPPED:])


def _timestamp(moment: datetime) -> str:
    return moment.isoformat(timespec="seconds").replace("+00:00", "Z")


def _age(timestamp: str, now: datetime) -> float:
    return (now - datetime.fromisoformat(timestamp)).total_seconds()
