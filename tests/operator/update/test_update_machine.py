"""Tests for the update state machine."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from msgspec.structs import replace

from cluster.resource_samples import DOCUMENT
from eventonight_operator import spec
from eventonight_operator.journey import Outcome
from eventonight_operator.spec.services import Defaults
from eventonight_operator.spec.update import Phase, Update, UpdateRecord, UpdateStatus, Window
from eventonight_operator.update import journey_check, machine, window
from eventonight_operator.update.analysis import Counts, Observation
from eventonight_operator.update.releases import CheckResult

NOW = datetime(2027, 1, 5, 12, tzinfo=UTC)
SETTINGS = Update(
    policy="patch", registry="r.example", analysis_seconds=20, progress_deadline_seconds=60
)
RELEASE = CheckResult("UpdateAvailable", "", "0.1.5", "sha256:5")
IMAGE = "r.example/eventonight@sha256:5"
RESOURCE = spec.decode(DOCUMENT)
PHASES: list[Phase] = ["Testing", "Canary", "RollingOut"]


def requests(total: int, errors: int, unavailable: int = 0) -> dict[str, Counts]:
    return {"requests": Counts(total, total - errors, unavailable)}


def with_spec(
    state: UpdateStatus | None, version: str = "0.1.1", image: str = "chart", **settings: Any
) -> UpdateStatus:
    update = replace(SETTINGS, **settings)
    desired = replace(RESOURCE.spec, version=version, defaults=Defaults(image=image), update=update)
    return machine.current(replace(RESOURCE, spec=desired), state)


def in_phase(phase: Phase) -> UpdateStatus:
    return replace(machine.checked(with_spec(None), SETTINGS, RELEASE, NOW), phase=phase)


def finish(status: UpdateStatus, **fields: Any) -> UpdateStatus:
    """Repeat an observation until the phase changes."""
    observation = replace(Observation(name="events", state="passed"), **fields)
    phase = status.phase
    for _ in range(20):
        status = machine.observed(status, SETTINGS, [observation], 5, NOW)
        if status.phase != phase:
            return status
    raise AssertionError(status)


@pytest.mark.parametrize("phase", PHASES)
@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"state": "failed"}, "RolledBack"),
        ({"state": "unready"}, "RolledBack"),
        ({"counts": requests(100, 3), "stable_counts": requests(100, 0)}, "RolledBack"),
        ({"counts": requests(100, 50, 1), "has_outage": True}, "RolledBack"),
        ({"counts": requests(100, 4, 4), "has_outage": True}, "UpdateInconclusive"),
        (
            {"counts": requests(1, 1), "stable_counts": requests(100, 1), "has_outage": True},
            "UpdateInconclusive",
        ),
        ({"state": "pending"}, "UpdateInconclusive"),
        ({"state": "failed", "has_outage": True}, "UpdateInconclusive"),
        ({"state": "unready", "has_outage": True}, "UpdateInconclusive"),
        ({"counts": requests(100, 50), "stable_counts": requests(100, 40)}, "UpdateInconclusive"),
    ],
)
def test_unhealthy_update_rolls_back_and_is_skipped_only_if_at_fault(
    phase: Phase, fields: dict[str, Any], reason: str
) -> None:
    state = finish(in_phase(phase), **fields)
    assert (state.phase, state.reason) == ("RollingBack", reason)
    assert machine.desired_image(state) == "chart"
    assert state.skipped_versions == (["0.1.5"] if reason == "RolledBack" else [])
    assert machine.is_check_due(state, SETTINGS, NOW) == (reason == "RolledBack")
    assert machine.is_check_due(state, SETTINGS, NOW + machine.RETRY_DELAY)
    assert machine.requested(state, "retry").skipped_versions == []


def test_error_ratio_of_old_version_is_accepted_after_its_pods_are_gone() -> None:
    state = finish(in_phase("Canary"), counts=requests(100, 3), stable_counts=requests(100, 3))
    assert (state.version, machine.desired_image(state)) == ("0.1.1", IMAGE)
    assert finish(state, counts=requests(100, 3)).version == "0.1.5"


@pytest.mark.parametrize(
    ("operation", "new", "old", "is_broken"),
    [
        pytest.param("checkouts", Counts(3, 0), Counts(3, 3), True, id="no checkout succeeds"),
        pytest.param("checkouts", Counts(50, 1), Counts(3, 3), False, id="bot among buyers"),
        pytest.param("checkouts", Counts(50, 0), Counts(50, 0), False, id="bot on idle site"),
        pytest.param("checkouts", Counts(50, 0), Counts(), False, id="bot on canary only"),
        pytest.param("checkouts", Counts(), Counts(9, 9), False, id="sold out"),
        pytest.param("checkouts", Counts(1, 0), Counts(9, 9), False, id="few attempts"),
        pytest.param("webhooks", Counts(3, 0), Counts(3, 3), True, id="webhooks ignored"),
        pytest.param("webhooks", Counts(3, 0), Counts(30, 3), False, id="other event types"),
        pytest.param("messages", Counts(9, 8), Counts(), True, id="dead letters"),
        pytest.param("messages", Counts(9, 8), Counts(9, 8), False, id="dead letters on both"),
        pytest.param("jobs", Counts(1, 0, 1), Counts(1, 1), True, id="job crashes"),
        pytest.param("jobs", Counts(1, 0, 1), Counts(1, 0, 1), False, id="job crashes on both"),
    ],
)
def test_release_is_rolled_back_only_if_its_outcomes_are_worse(
    operation: str, new: Counts, old: Counts, *, is_broken: bool
) -> None:
    state = finish(in_phase("Canary"), counts={operation: new}, stable_counts={operation: old})
    assert state.phase == ("RollingBack" if is_broken else "RollingOut")


def test_jobs_that_crash_during_outage_do_not_fail_release() -> None:
    state = finish(in_phase("RollingOut"), counts={"jobs": Counts(1, 0, 1)}, has_outage=True)
    assert state.reason == "UpdateInconclusive"


@pytest.mark.parametrize("state", ["passed", "failed"])
def test_repeated_journey_result_neither_promotes_nor_fails_release(state: Any) -> None:
    status = in_phase("RollingOut")
    for _ in range(10):
        observation = Observation(name="journey", state=state, is_repeated=True)
        status = machine.observed(status, SETTINGS, [observation], 5, NOW)
    assert status.phase == "RollingOut"


@pytest.mark.parametrize(
    ("new", "old", "is_blamed"),
    [
        (Outcome("failed", service="ticketing"), Outcome("passed"), True),
        (Outcome("failed", service="ticketing"), Outcome("unsupported"), True),
        (Outcome("failed", service="ticketing"), None, True),
        (Outcome("unsupported", service="ticketing"), Outcome("passed"), True),
        (Outcome("failed", service="ticketing"), Outcome("failed"), False),
        (Outcome("unsupported", service="chat"), Outcome("unsupported"), False),
        (Outcome("failed", service="keycloak"), None, False),
    ],
)
def test_journey_that_does_not_pass_is_compared_with_old_version(
    new: Outcome, old: Outcome | None, *, is_blamed: bool
) -> None:
    observation = journey_check.judge(new, old)
    state = finish(in_phase("Testing"), state=observation.state, has_outage=observation.has_outage)
    assert state.reason == ("RolledBack" if is_blamed else "UpdateInconclusive")


def test_helm_change_of_image_requests_replay_but_first_installation_does_not() -> None:
    state = with_spec(None)
    assert not state.replay_attempts_left
    assert with_spec(state, "0.1.0", "other").replay_attempts_left


def test_slow_rollout_continues_while_pods_become_ready() -> None:
    state = in_phase("RollingOut")
    for step in range(20):
        observation = Observation(name="events", state="unready", ready_pods=step // 2)
        state = machine.observed(state, SETTINGS, [observation], 25, NOW)
    assert state.phase == "RollingOut"


@pytest.mark.parametrize(
    ("hours", "forced", "is_ready", "reason"),
    [
        (0, False, True, "EventOrSale"),
        (168, False, True, "UpdateInProgress"),
        (170, False, True, "OutsideWindow"),
        (2, True, True, "UpdateInProgress"),
        (0, True, False, "InstallationNotReady"),
    ],
)
def test_update_during_event_waits_until_maximum_delay_and_window(
    *, hours: int, forced: bool, is_ready: bool, reason: str
) -> None:
    settings = replace(SETTINGS, window=Window(start="11:00", end="13:00"))
    now = NOW + timedelta(hours=hours)
    outage = CheckResult("RegistryUnreachable", "")
    state = machine.checked(in_phase("Waiting"), settings, outage, now)
    state = machine.requested(state, "now" if forced else "check")
    state = machine.checked(state, settings, RELEASE, now)
    state = machine.start_if_allowed(state, settings, now, is_ready=is_ready, activity="an event")
    assert state.reason == reason


@pytest.mark.parametrize(
    ("moment", "expected"),
    [
        ("05T21:59", False),
        ("05T22:00", True),
        ("06T00:59", True),
        ("06T01:00", False),
        ("06T22:00", False),
    ],
)
def test_window_uses_local_time_and_spans_midnight(*, moment: str, expected: bool) -> None:
    tuesday = Window(days=["Tue"], start="23:00", end="02:00", time_zone="Europe/Rome")
    assert window.is_open(tuesday, datetime.fromisoformat(f"2027-01-{moment}Z")) == expected


def test_notify_policy_installs_only_on_request() -> None:
    settings = replace(SETTINGS, policy="notify")
    state = machine.checked(with_spec(None), settings, RELEASE, NOW)
    assert (state.phase, state.available_version) == ("Idle", "0.1.5")
    state = machine.requested(state, "now")
    assert machine.checked(state, settings, RELEASE, NOW).phase == "Waiting"


@pytest.mark.parametrize(
    ("version", "image", "expected", "skipped"),
    [
        ("0.1.1+abc", "chart", IMAGE, []),
        ("0.1.2", "other", IMAGE, []),
        ("0.1.5", "other", "other", []),
        ("0.2.0", "other", "other", []),
        ("0.1.1", "other", "other", []),
        ("0.1.0", "other", "other", ["0.1.5"]),
    ],
)
def test_chart_change_after_update_selects_image(
    version: str, image: str, expected: str, skipped: list[str]
) -> None:
    state = with_spec(finish(in_phase("RollingOut")), version, image)
    assert (machine.desired_image(state), state.skipped_versions) == (expected, skipped)


@pytest.mark.parametrize("phase", PHASES)
@pytest.mark.parametrize("change", [{"policy": "off"}, {"public_key": "k"}, {"version": "0.1.2"}])
def test_spec_change_cancels_update_without_blame(phase: Phase, change: dict[str, Any]) -> None:
    state = with_spec(in_phase(phase), **change)
    assert (state.phase, state.skipped_versions) == ("RollingBack", [])


def test_policy_off_retains_running_version() -> None:
    assert with_spec(finish(in_phase("RollingOut")), policy="off").image == IMAGE


def test_revert_restores_chart_image_and_skips_version() -> None:
    for before in (in_phase("RollingOut"), finish(in_phase("RollingOut"))):
        state = machine.requested(before, "revert")
        assert (machine.desired_image(state), state.skipped_versions) == ("chart", ["0.1.5"])


def test_revert_while_waiting_skips_waiting_version_and_retains_running_version() -> None:
    state = replace(finish(in_phase("RollingOut")), phase="Waiting", available_version="0.1.6")
    state = machine.requested(state, "revert")
    assert (state.phase, state.image, state.skipped_versions) == ("Idle", IMAGE, ["0.1.6"])


@pytest.mark.parametrize("pod_state", ["failed", "pending"])
def test_revert_during_rollback_retains_running_version(pod_state: str) -> None:
    state = replace(finish(in_phase("RollingOut")), phase="Canary", available_version="0.1.6")
    state = machine.requested(finish(state, state=pod_state), "revert")
    assert (state.image, state.skipped_versions) == (IMAGE, ["0.1.6"])


@pytest.mark.parametrize("phase", PHASES)
def test_third_inconclusive_attempt_with_user_traffic_fails_release(phase: Phase) -> None:
    state = in_phase(phase)
    for version in ("0.1.4", "0.1.5", "0.1.5", "0.1.5"):
        assert state.skipped_versions == []
        state = finish(replace(state, phase=phase, available_version=version), has_outage=True)
    assert state.skipped_versions == ([] if phase == "Testing" else ["0.1.5"])


def test_occasional_timeouts_during_rollout_do_not_fail_release() -> None:
    state = in_phase("RollingOut")
    timeout = Observation(name="events", state="failed")
    for observation in [timeout, timeout, replace(timeout, state="pending")] * 3:
        state = machine.observed(state, SETTINGS, [observation], 5, NOW)
    assert finish(state).version == "0.1.5"


def test_helm_rollback_restores_automatic_update() -> None:
    state = finish(in_phase("RollingOut"))
    for _ in range(2):
        state = with_spec(with_spec(state, "0.2.0", "other"))
        assert (state.version, state.image, state.skipped_versions) == ("0.1.5", IMAGE, ["0.2.0"])


def test_reverting_another_image_restores_automatic_update() -> None:
    state = with_spec(with_spec(finish(in_phase("RollingOut")), image="typo"))
    assert (state.version, state.image, state.skipped_versions) == ("0.1.5", IMAGE, [])


def test_helm_rollback_does_not_restore_reverted_update() -> None:
    state = with_spec(finish(in_phase("RollingOut")), "0.1.2", "other")
    assert with_spec(machine.requested(state, "revert")).image == "chart"


@pytest.mark.parametrize(("phase", "version"), [("Canary", ""), ("RollingOut", "0.1.1")])
def test_record_never_names_release_that_has_not_passed(phase: Phase, version: str) -> None:
    assert machine.record(in_phase(phase)).version == version


def test_pause_after_restore_lasts_until_resume() -> None:
    state = machine.restored(with_spec(None), UpdateRecord(skipped_versions=("0.1.0", "0.1.2")))
    assert state.skipped_versions == ["0.1.2"]
    for request in ("check", "retry", "now"):
        state = machine.checked(machine.requested(state, request), SETTINGS, RELEASE, NOW)
        assert (state.phase, state.reason) == ("Idle", "PausedAfterRestore")
    state = with_spec(with_spec(state, policy="off"), version="0.1.2", image="newer chart")
    assert state.paused
    assert '"paused":true' in str(machine.backup(state))
    state = machine.checked(machine.requested(state, "resume"), SETTINGS, RELEASE, NOW)
    assert (state.phase, state.forced) == ("Waiting", False)
