"""Tests for planning MongoDB replica set membership changes and evaluating their health."""

import random
from typing import Any, cast

import pytest
from hypothesis import given
from hypothesis import strategies as st

from eventonight_operator.engine.pod_counts import PodCounts
from eventonight_operator.kube.client import Kube
from eventonight_operator.kube.scaling import KubeScaler
from eventonight_operator.systems.mongodb.members import (
    HEALTHY,
    ReplicaSetView,
    health,
    initiation_prerequisites,
    is_critical,
    next_step,
)

HOSTS = [f"m-{n}:1" for n in range(7)]


@given(
    st.sampled_from([1, 3, 5, 7]),
    st.sampled_from([1, 3, 5, 7]),
    st.integers(0, 9_999),
    st.sampled_from(["pods", "hosts"]),
)
def test_scaling_changes_one_member_at_a_time_and_preserves_majority(
    start: int, goal: int, seed: int, kind: str
) -> None:
    """Secondaries fail and recover at random while the replica set is scaled."""
    rng = random.Random(seed)  # noqa: S311 - seeded for reproducibility
    with_pods = kind == "pods"
    states = dict.fromkeys(HOSTS[:start], "SECONDARY") | {HOSTS[0]: "PRIMARY"}
    desired = present = start
    for _ in range(200):
        pods = PodCounts(desired, present) if with_pods else None
        reachable = HOSTS[:present] if with_pods else HOSTS
        outside = tuple(host for host in reachable if host not in states)
        before = dict(states)
        view = ReplicaSetView(dict(states), outside, pods)
        steps = next_step("rs", HOSTS[:goal], view)
        assert len(steps) <= 1
        for step in (action for action in steps if action.is_executable):
            host = step.name.partition("/")[2]
            if step.kind == "pods":
                assert abs(int(step.fields["replicas"]) - desired) == 1
                desired = int(step.fields["replicas"])
                # A pod is removed only after its member has left the replica set configuration.
                assert all(host in HOSTS[:desired] for host in states)
            elif step.kind == "primary":
                states[host] = "SECONDARY"
                states[next(h for h in states if h != host)] = "PRIMARY"
            elif step.verb == "create":
                assert set(before.values()) <= HEALTHY
                states[host] = "STARTUP2"
            else:
                assert before[host] != "PRIMARY"
                del states[host]
                working = sum(state in HEALTHY for state in states.values())
                assert 2 * working > len(states)
        assert abs(len(states) - len(before)) <= 1
        present += (desired > present) - (desired < present)
        _fail_and_recover_randomly(states, rng)
        if not steps and len(states) == goal and (not with_pods or desired == goal):
            return
    raise AssertionError(f"{start} -> {goal} is not reached: {states}, {desired} pods")


def _fail_and_recover_randomly(states: dict[str, str], rng: random.Random) -> None:
    for host, state in states.items():
        if state in {"STARTUP2", "DOWN"} and rng.random() < 0.7:
            states[host] = "SECONDARY"
        elif state == "SECONDARY" and rng.random() < 0.05:
            states[host] = "DOWN"


def test_scaling_waits_for_primary() -> None:
    states = dict.fromkeys(HOSTS[:3], "SECONDARY")
    for goal in (1, 5):
        (step,) = next_step("rs", HOSTS[:goal], ReplicaSetView(states, tuple(HOSTS[3:])))
        assert (step.verb, step.reason) == ("waiting", "NoPrimary")


@pytest.mark.parametrize("goal", [1, 3, 5])
def test_missing_pods_of_configured_members_are_restored_first(goal: int) -> None:
    states = dict.fromkeys(HOSTS[:3], "DOWN") | {HOSTS[0]: "SECONDARY"}
    (step,) = next_step(
        "rs", HOSTS[:goal], ReplicaSetView(states, pods=PodCounts(1, 1), pods_needed=3)
    )
    assert (step.fields, step.prerequisite) == ({"replicas": 3}, True)
    stranded = ReplicaSetView(pods=PodCounts(1, 1), stranded=HOSTS[0], pods_needed=3)
    assert initiation_prerequisites("rs", HOSTS[:goal], stranded) == [step]


def test_no_pod_is_removed_while_member_states_are_unknown() -> None:
    assert (
        next_step("rs", HOSTS[:1], ReplicaSetView({HOSTS[0]: "UNKNOWN"}, pods=PodCounts(3, 3)))
        == []
    )


def test_unhealthy_member_is_removed_before_healthy_member() -> None:
    view = ReplicaSetView({"a": "PRIMARY", "b": "DOWN", "c": "SECONDARY"})
    (step,) = next_step("rs", ["a"], view)
    assert (step.verb, step.name) == ("delete", "rs/b")


def test_replaced_member_is_removed_once_replacement_votes() -> None:
    def step(members: str, reachable: str = "", learners: int = 0) -> str:
        states = dict.fromkeys(members, "SECONDARY") | {"a": "PRIMARY"}
        view = ReplicaSetView(states, tuple(reachable), learners=learners)
        (action,) = next_step("rs", ["a", "d", "e"], view)
        return f"{action.verb} {action.name}"

    assert step("abc") == "waiting rs/d"
    assert step("abc", "de") == "create rs/d"
    assert step("abcd", "e", learners=1) == "waiting rs/c"
    assert step("abcd", "e") == "delete rs/c"
    assert step("abd", "e") == "create rs/e"


def test_member_counts_as_ready_only_once_it_votes() -> None:
    states = dict.fromkeys(HOSTS[:2], "SECONDARY") | {HOSTS[0]: "PRIMARY"}
    view = ReplicaSetView(states, tuple(HOSTS[2:]), learners=1)
    assert health(2, view).reason == "ScalingInProgress"
    assert health(2, view).ready == 1
    (step,) = next_step("rs", HOSTS[:3], view)
    assert (step.verb, step.reason) == ("waiting", "ScalingInProgress")
    voting = ReplicaSetView(states, tuple(HOSTS[2:]))
    assert health(2, voting).ready == 2
    assert next_step("rs", HOSTS[:3], voting)[0].verb == "create"


@pytest.mark.parametrize(("goal", "conflicts"), [(1, 0), (3, 1)])
def test_scaling_is_blocked_if_another_resource_owns_stateful_set(
    goal: int, conflicts: int
) -> None:
    view = ReplicaSetView({HOSTS[0]: "PRIMARY"}, pods=PodCounts(1, 1, "EvenToNight default/first"))
    steps = next_step("rs", HOSTS[:goal], view)
    assert [(action.verb, action.reason) for action in steps] == [
        ("blocked", "AdoptionConflict")
    ] * conflicts


class Cluster:
    """A fake API with a three-replica StatefulSet and the resources that reference it."""

    def __init__(self, **created: str) -> None:
        mongodb = {"replicaSets": [{"statefulSet": {"name": "mongodb"}}]}
        self._resources = [
            {
                "metadata": {
                    "namespace": "d",
                    "name": name,
                    "uid": name,
                    "creationTimestamp": when,
                },
                "spec": {"mongodb": mongodb},
            }
            for name, when in created.items()
        ]

    async def get(self, _: str, __: str) -> dict[str, Any]:
        return {"spec": {"replicas": 3}, "status": {"replicas": 3}}

    async def items(self, _: str) -> list[dict[str, Any]]:
        return self._resources


async def test_stateful_set_belongs_to_oldest_resource_that_references_it() -> None:
    kube = cast("Kube", Cluster(second="2026-02", first="2026-01"))
    assert (await KubeScaler(kube, "first").pods("mongodb")).owner == ""
    assert (await KubeScaler(kube, "second").pods("mongodb")).owner == "EvenToNight d/first"
    assert (await KubeScaler(kube, "second").pods("other")).owner == ""


def test_replica_set_is_not_initiated_until_all_members_are_reachable() -> None:
    # A new StatefulSet may reuse existing volumes.
    (step,) = initiation_prerequisites(
        "rs", HOSTS[:3], ReplicaSetView({}, (HOSTS[0],), PodCounts(1, 1))
    )
    assert step.fields == {"replicas": 3}
    assert (
        initiation_prerequisites(
            "rs", HOSTS[:3], ReplicaSetView({}, tuple(HOSTS[:3]), PodCounts(3, 3))
        )
        == []
    )
    # The only reachable member may have lost its disk while the other two still hold the data.
    emptied = ReplicaSetView({}, (HOSTS[0],), PodCounts(3, 3))
    (step,) = initiation_prerequisites("rs", HOSTS[:3], emptied)
    assert step.verb == "waiting"


@pytest.mark.parametrize(
    ("second", "third"), [("SECONDARY", "DOWN"), ("RECOVERING", "SECONDARY"), ("DOWN", "DOWN")]
)
def test_replica_set_is_critical_if_it_cannot_tolerate_another_failure(
    second: str, third: str
) -> None:
    assert is_critical(ReplicaSetView(states={"a": "PRIMARY", "b": second, "c": third}))
    healthy = {"a": "PRIMARY", "b": "SECONDARY", "c": "SECONDARY"}
    assert not is_critical(ReplicaSetView(states=healthy))
    assert not is_critical(ReplicaSetView(states={"a": "PRIMARY"}))


@pytest.mark.parametrize(
    ("state", "goal", "expected"),
    [
        ("SECONDARY", 3, ("create", "vote")),
        ("CATCHING_UP", 3, ("waiting", "member")),
        ("CATCHING_UP", 1, ("delete", "member")),
    ],
)
def test_non_voting_member_is_promoted_awaited_or_removed(
    state: str, goal: int, expected: tuple[str, str]
) -> None:
    promotable = (HOSTS[1],) if state == "SECONDARY" else ()
    view = ReplicaSetView({HOSTS[0]: "PRIMARY", HOSTS[1]: state}, learners=1, promotable=promotable)
    (step,) = next_step("rs", HOSTS[:goal], view)
    assert (step.verb, step.kind) == expected
