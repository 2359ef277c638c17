"""Judges a new version from periodic observations of its pods. No I/O."""

from collections.abc import Mapping, Sequence
from typing import Literal, NamedTuple

from msgspec import Struct, field
from msgspec.structs import replace

from eventonight_operator.spec.update import Analysis, OperationTally, Tally

MAX_FAILED_CHECKS = 3
# A version fails with at least MIN_COUNT failures and a failure ratio above
# STABLE_FACTOR * (the old version's ratio) + RATIO_MARGIN.
MIN_COUNT = 5
STABLE_FACTOR = 2
RATIO_MARGIN = 0.01
# An interval with a higher 5xx ratio is not healthy, even if the old version is as bad.
MAX_HEALTHY_RATIO = 0.05
# Any client can make these operations fail, so a ratio proves nothing. A version fails only if it
# has no success where the old version would have had MIN_EXPECTED_SUCCESSES.
CLIENT_DRIVEN = frozenset({"checkouts", "webhooks"})
MIN_EXPECTED_SUCCESSES = 10
REQUESTS = "requests"

PodState = Literal["passed", "failed", "unready", "pending"]


class Counts(NamedTuple):
    """The attempts of an operation, its successes, and the failures that an outage can explain."""

    attempts: int = 0
    successes: int = 0
    unavailable: int = 0

    @property
    def failures(self) -> int:
        """The attempts without a success."""
        return max(self.attempts - self.successes, 0)


class Observation(Struct, frozen=True, kw_only=True):
    """One check of a service's new pods, or the latest journey on them.

    Args:
        name: Name of the service, or ``journey``.
        state: ``failed`` means crashes, or a failed synthetic request or journey. An ``unready``
            pod runs, but does not respond, lacks a dependency or does not work off its messages. A
            ``pending`` pod has not been started.
        detail: Explanation of any state other than ``passed``.
        has_outage: Whether a problem outside the release could explain a failure.
        is_repeated: Whether an earlier check has already reported this result.
        ready_pods: Number of ready new pods.
        counts: What the new pods did since the previous check, by operation.
        stable_counts: The same for the old pods.
    """

    name: str
    state: PodState
    detail: str = ""
    has_outage: bool = False
    is_repeated: bool = False
    ready_pods: int = 0
    counts: Mapping[str, Counts] = field(default_factory=dict)
    stable_counts: Mapping[str, Counts] = field(default_factory=dict)

    @property
    def problem(self) -> str:
        """Why the service is not healthy, or an empty string."""
        if self.state != "passed":
            return f"{self.name}: {self.detail}"
        requests = self.counts.get(REQUESTS, Counts())
        if requests.failures > MAX_HEALTHY_RATIO * requests.attempts:
            return f"{self.name}: {requests.failures} of {requests.attempts} requests failed"
        if self.has_outage:
            return f"{self.name}: a dependency is unavailable"
        return ""


def accumulate(analysis: Analysis, observations: Sequence[Observation], seconds: int) -> Analysis:
    """Add one round of observations that covers the given time."""
    tallies = {tally.name: tally for tally in analysis.services}
    is_healthy = not any(observation.problem for observation in observations)
    ready_pods = sum(observation.ready_pods for observation in observations)
    has_progressed = is_healthy or ready_pods > analysis.ready_pods
    return Analysis(
        healthy_seconds=analysis.healthy_seconds + (seconds if is_healthy else 0),
        stalled_seconds=0 if has_progressed else analysis.stalled_seconds + seconds,
        ready_pods=max(ready_pods, analysis.ready_pods),
        services=[
            _add(tallies.get(observation.name, Tally(name=observation.name)), observation)
            for observation in observations
        ],
    )


def _add(tally: Tally, observation: Observation) -> Tally:
    if observation.state != "failed":
        tally = replace(tally, failed_checks=0)
    elif not observation.has_outage and not observation.is_repeated:
        tally = replace(tally, failed_checks=tally.failed_checks + 1)
    operations = {operation.name: operation for operation in tally.operations}
    for name in sorted({*observation.counts, *observation.stable_counts}):
        operations[name] = _add_counts(operations.get(name, OperationTally(name=name)), observation)
    return replace(tally, operations=list(operations.values()))


def _add_counts(tally: OperationTally, observation: Observation) -> OperationTally:
    new = observation.counts.get(tally.name, Counts())
    old = observation.stable_counts.get(tally.name, Counts())
    if observation.has_outage:
        # An outage explains only some failures, unless the old pods have other failures too.
        if old.failures > old.unavailable:
            return tally
        new = Counts(new.attempts - new.unavailable, new.successes)
        old = Counts(old.attempts - old.unavailable, old.successes)
    return replace(
        tally,
        attempts=tally.attempts + new.attempts,
        successes=tally.successes + new.successes,
        stable_attempts=tally.stable_attempts + old.attempts,
        stable_successes=tally.stable_successes + old.successes,
    )


def failure(analysis: Analysis, observations: Sequence[Observation], deadline: int) -> str:
    """Return the evidence that the release itself is broken, or an empty string."""
    for tally, observation in zip(analysis.services, observations, strict=True):
        is_stuck = observation.state == "unready" and analysis.stalled_seconds >= deadline
        if tally.failed_checks >= MAX_FAILED_CHECKS or (is_stuck and not observation.has_outage):
            return observation.problem
        for operation in tally.operations:
            if _is_worse(operation, MIN_COUNT):
                return (
                    f"{tally.name}: {operation.successes} of {operation.attempts} {operation.name} "
                    f"succeeded, compared with {operation.stable_successes} of "
                    f"{operation.stable_attempts} on the old version"
                )
    return ""


def is_conclusive(analysis: Analysis, observations: Sequence[Observation]) -> bool:
    """Return whether a healthy phase may end with these observations.

    It may not while a journey is running, or while failures that could still reach `MIN_COUNT` are
    adding up.
    """
    for tally, observation in zip(analysis.services, observations, strict=True):
        failing = {name for name, counts in observation.counts.items() if counts.failures}
        suspects = {operation.name for operation in tally.operations if _is_worse(operation, 1)}
        if observation.is_repeated or failing & suspects:
            return False
    return True


def _is_worse(tally: OperationTally, min_failures: int) -> bool:
    stable_ratio = tally.stable_successes / tally.stable_attempts if tally.stable_attempts else 1
    if tally.name in CLIENT_DRIVEN:
        is_expected = stable_ratio * tally.attempts >= MIN_EXPECTED_SUCCESSES
        return is_expected and tally.stable_successes >= MIN_COUNT and not tally.successes
    failures = tally.attempts - tally.successes
    allowed = (STABLE_FACTOR * (1 - stable_ratio) + RATIO_MARGIN) * tally.attempts
    return failures >= min_failures and failures > allowed


def for_next_phase(analysis: Analysis) -> Analysis:
    """Reset the measurements, except those of the old pods, which a rollout removes."""
    return Analysis(
        services=[
            Tally(
                name=tally.name,
                operations=[replace(item, attempts=0, successes=0) for item in tally.operations],
            )
            for tally in analysis.services
        ]
    )
