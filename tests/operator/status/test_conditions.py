"""Tests for deriving status conditions from each system's reconcile result."""

from typing import Any

import msgspec
import pytest

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.reconcile import Outcome
from eventonight_operator.spec.status import CONDITION_TYPES, Condition
from eventonight_operator.status import conditions
from eventonight_operator.status.conditions import LastResult

HEALTHY_OUTCOME = Outcome("x", health=SystemHealth(1, 1))


def all_healthy(generation: int = 1) -> dict[str, LastResult]:
    return {
        name: LastResult(generation, HEALTHY_OUTCOME) for name in conditions.CONDITION_BY_SYSTEM
    }


def statuses(results: dict[str, LastResult], **options: Any) -> dict[str, tuple[str, str]]:
    actual = conditions.conditions_for(1, results, **options)
    return {condition.type: (condition.status, condition.reason) for condition in actual}


def test_conditions_reflect_healthy_and_unreachable_systems() -> None:
    healthy = statuses(all_healthy())
    assert set(healthy) == set(CONDITION_TYPES)
    assert healthy["Ready"] == ("True", "AllReady")
    assert healthy["Degraded"] == ("False", "AllReady")
    unreachable = Outcome("keycloak", reason="KeycloakUnreachable", message="no", fault=True)
    actual = statuses(all_healthy() | {"keycloak": LastResult(1, unreachable)})
    assert actual["IdentityReady"] == ("False", "KeycloakUnreachable")
    assert actual["MessagingReady"] == ("True", "AllReady")
    assert actual["Ready"] == ("False", "KeycloakUnreachable")
    assert actual["Degraded"] == ("True", "KeycloakUnreachable")


def test_rollout_sets_ready_false_and_services_available_true() -> None:
    rolling = SystemHealth(0, 1, "Progressing", "pods to come", working=True)
    actual = statuses(
        all_healthy() | {"workloads": LastResult(1, Outcome("workloads", health=rolling))}
    )
    assert actual["ServicesAvailable"] == ("True", "AllReady")
    assert actual["Ready"] == ("False", "Progressing")
    assert actual["Degraded"] == ("False", "AllReady")


def test_results_of_previous_generation_are_not_ready() -> None:
    actual = conditions.conditions_for(2, all_healthy(1))
    assert next(condition for condition in actual if condition.type == "Ready").status == "False"


def test_transition_time_changes_only_with_status() -> None:
    first = conditions.merged([], conditions.conditions_for(1, all_healthy()), "then")
    unreachable = Outcome("keycloak", reason="KeycloakUnreachable", fault=True)
    other = conditions.conditions_for(1, all_healthy() | {"keycloak": LastResult(1, unreachable)})
    second = {condition.type: condition for condition in conditions.merged(first, other, "now")}
    assert second["MessagingReady"].last_transition_time == "then"
    assert second["IdentityReady"].last_transition_time == "now"
    again = conditions.merged(second.values(), other, "later")
    assert {condition.last_transition_time for condition in again} == {"then", "now"}


def test_operator_restart_preserves_conditions() -> None:
    first = conditions.merged([], conditions.conditions_for(1, all_healthy()), "then")
    assert conditions.merged(first, conditions.conditions_for(1, {}, first), "now") == first


def test_ready_after_pause_requires_result_from_every_system() -> None:
    first = conditions.merged([], conditions.conditions_for(1, all_healthy()), "then")
    paused = conditions.merged(first, conditions.conditions_for(1, {}, first, paused=True), "now")
    others = {name: result for name, result in all_healthy().items() if name != "rabbitmq"}
    assert statuses(others, old=paused)["Ready"] == ("False", "Progressing")
    assert statuses(all_healthy(), old=paused)["Ready"] == ("True", "AllReady")


def test_events_are_emitted_only_on_condition_transitions() -> None:
    healthy = conditions.merged([], conditions.conditions_for(1, all_healthy()), "then")
    assert [event[1] for event in conditions.transitions([], healthy)] == ["AllReady"]
    assert conditions.transitions(healthy, healthy) == []
    unreachable = Outcome("keycloak", reason="KeycloakUnreachable", message="no", fault=True)
    other = conditions.conditions_for(1, all_healthy() | {"keycloak": LastResult(1, unreachable)})
    actual = conditions.transitions(healthy, conditions.merged(healthy, other, "now"))
    assert actual == [("Warning", "KeycloakUnreachable", "no")]


@pytest.mark.parametrize("options", [{}, {"paused": True}])
def test_conditions_always_have_a_known_reason(options: Any) -> None:
    actual = conditions.conditions_for(1, {}, **options)
    merged = conditions.merged([], actual, "2026-01-01T00:00:00Z")
    again = msgspec.convert(msgspec.to_builtins(merged), list[Condition])
    assert again == merged
