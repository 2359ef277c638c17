"""Tests for reconcile scheduling: backoff after failures and wake-ups."""

import random

from hypothesis import given
from hypothesis import strategies as st

from eventonight_operator.controller.schedule import Schedule
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.reconcile import Outcome
from eventonight_operator.runtime import backoff

HEALTHY_OUTCOME = Outcome("x", health=SystemHealth(1, 1))


@given(st.integers(0, 40), st.floats(0, 1))
def test_backoff_delay_is_bounded(failures: int, jitter: float) -> None:
    seconds = backoff.delay_after(failures, lambda: jitter)
    assert seconds <= backoff.MAX_SECONDS
    assert (seconds == 0) == (failures == 0)
    assert failures == 0 or seconds >= backoff.FIRST_SECONDS * backoff.MIN_SHARE


@given(st.integers(0, 9_999))
def test_backoff_allows_at_most_twelve_attempts_in_five_minutes(seed: int) -> None:
    rng = random.Random(seed)  # noqa: S311 - seeded for reproducibility
    now = 0.0
    attempts = 0
    failures = 0
    while now <= 300:
        attempts = attempts + 1
        failures = failures + 1
        now += backoff.delay_after(failures, rng.random)
    assert attempts <= 12


def test_wake_up_during_pass_is_remembered_but_does_not_shorten_backoff() -> None:
    now = [0.0]
    schedule = Schedule(lambda: now[0])
    schedule.begin("x")
    schedule.wake(["x"])
    schedule.record(HEALTHY_OUTCOME, 30)
    assert schedule.due("x")
    schedule.begin("x")
    schedule.record(HEALTHY_OUTCOME, 30)
    assert not schedule.due("x")
    schedule.record(Outcome("x", reason="BrokerUnreachable", fault=True), 30)
    schedule.wake(["x"])
    assert not schedule.due("x")
    schedule.reset()
    assert schedule.due("x")
