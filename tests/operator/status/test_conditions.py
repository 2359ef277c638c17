"""What conditions say of the results of every system."""

from typing import Any

import msgspec
import pytest

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.reconcile import Outcome
from eventonight_operator.spec.status import CONDITION_TYPES, Condition
from eventonight_operator.status import conditions
from eventonight_operator.status.conditions import LastResult

FINE = Outcome("x", health=SystemHealth(1, 1))


def all_fine(generation: int = 1) -> dict[str, LastResult]:
    return {name: LastResult(generation, FINE) for name in conditions.CONDITION_BY_SYSTEM}


def said(results: dict[str, LastResult], **given: Any) -> dict[str, tuple[str, str]]:
    found = conditions.conditions_for(1, results, **given)
    return {one.type: (one.status, one.reason) for one in found}


def test_conditions_of_all_being_well_and_of_one_being_away() -> None:
    fine = said(all_fine())
    assert set(fine) == set(CONDITION_TYPES)
    assert fine["Ready"] == ("True", "AllReady")
    assert fine["Degraded"] == ("False", "AllReady")
    away = Outcome("keycloak", reason="KeycloakUnreachable", message="no", fault=True)
    found = said(all_fine() | {"keycloak": LastResult(1, away)})
    assert found["IdentityReady"] == ("False", "KeycloakUnreachable")
    assert found["MessagingReady"] == ("True", "AllReady")
    assert found["Ready"] == ("False", "KeycloakUnreachable")
    assert found["Degraded"] == ("True", "KeycloakUnreachable")


def test_a_rollout_is_not_ready_but_the_services_are_available() -> None:
    rolling = SystemHealth(0, 1, "Progressing", "pods to come", working=True)
    found = said(all_fine() | {"workloads": LastResult(1, Outcome("workloads", health=rolling))})
    assert found["ServicesAvailable"] == ("True", "AllReady")
    assert found["Ready"] == ("False", "Progressing")
    assert found["Degraded"] == ("False", "AllReady")


def test_what_was_not_looked_at_since_the_change_is_not_ready() -> None:
    found = conditions.conditions_for(2, all_fine(1))
    assert next(one for one in found if one.type == "Ready").status == "False"


def test_the_time_of_a_condition_moves_only_with_its_status() -> None:
    first = conditions.merged([], conditions.conditions_for(1, all_fine()), "then")
    away = Outcome("keycloak", reason="KeycloakUnreachable", fault=True)
    other = conditions.conditions_for(1, all_fine() | {"keycloak": LastResult(1, away)})
    second = {one.type: one for one in conditions.merged(first, other, "now")}
    assert second["MessagingReady"].last_transition_time == "then"
    assert second["IdentityReady"].last_transition_time == "now"
    again = conditions.merged(second.values(), other, "later")
    assert {one.last_transition_time for one in again} == {"then", "now"}


def test_a_restart_does_not_make_an_installation_unknown() -> None:
    first = conditions.merged([], conditions.conditions_for(1, all_fine()), "then")
    assert conditions.merged(first, conditions.conditions_for(1, {}, first), "now") == first


def test_after_a_pause_nothing_is_ready_before_every_system_was_looked_at() -> None:
    first = conditions.merged([], conditions.conditions_for(1, all_fine()), "then")
    paused = conditions.merged(first, conditions.conditions_for(1, {}, first, paused=True), "now")
    others = {name: one for name, one in all_fine().items() if name != "rabbitmq"}
    assert said(others, old=paused)["Ready"] == ("False", "Progressing")
    assert said(all_fine(), old=paused)["Ready"] == ("True", "AllReady")


def test_events_are_told_of_transitions_only() -> None:
    fine = conditions.merged([], conditions.conditions_for(1, all_fine()), "then")
    assert [one[1] for one in conditions.transitions([], fine)] == ["AllReady"]
    assert conditions.transitions(fine, fine) == []
    away = Outcome("keycloak", reason="KeycloakUnreachable", message="no", fault=True)
    other = conditions.conditions_for(1, all_fine() | {"keycloak": LastResult(1, away)})
    found = conditions.transitions(fine, conditions.merged(fine, other, "now"))
    assert found == [("Warning", "KeycloakUnreachable", "no")]


@pytest.mark.parametrize("given_", [{}, {"paused": True}])
def test_conditions_always_have_a_known_reason(given_: Any) -> None:
    found = conditions.conditions_for(1, {}, **given_)
    merged = conditions.merged([], found, "2026-01-01T00:00:00Z")
    again = msgspec.convert(msgspec.to_builtins(merged), list[Condition])
    assert again == merged
