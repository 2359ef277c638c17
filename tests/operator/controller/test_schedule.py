"""How long a system that fails is left alone, and that no wake is lost."""

import random

from hypothesis import given
from hypothesis import strategies as st

from eventonight_operator.controller.schedule import Schedule
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.reconcile import Outcome
from eventonight_operator.runtime import backoff

FINE = Outcome("x", health=SystemHealth(1, 1))


@given(st.integers(0, 40), st.floats(0, 1))
def test_a_pause_is_bounded(failures: int, dice: float) -> None:
    seconds = backoff.delay_after(failures, lambda: dice)
    assert seconds <= backoff.MAX_SECONDS
    assert (seconds == 0) == (failures == 0)
    assert failures == 0 or seconds >= backoff.FIRST_SECONDS * backoff.MIN_SHARE


@given(st.integers(0, 9_999))
def test_at_most_twelve_attempts_in_five_minutes(seed: int) -> None:
    dice = random.Random(seed)  # noqa: S311 - a test that can be repeated
    now = 0.0
    attempts = 0
    failures = 0
    while now <= 300:
        attempts = attempts + 1
        failures = failures + 1
        now += backoff.delay_after(failures, dice.random)
    assert attempts <= 12


def test_a_wake_during_a_look_is_not_lost_and_does_not_hurry_what_fails() -> None:
    now = [0.0]
    schedule = Schedule(lambda: now[0])
    schedule.begin("x")
    schedule.wake(["x"])
    schedule.record(FINE, 30)
    assert schedule.due("x")
    schedule.begin("x")
    schedule.record(FINE, 30)
    assert not schedule.due("x")
    schedule.record(Outcome("x", reason="BrokerUnreachable", fault=True), 30)
    schedule.wake(["x"])
    assert not schedule.due("x")
    schedule.reset()
    assert schedule.due("x")
