"""How a replica set's members come, go and are judged, one step at a time."""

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
def test_members_come_and_go_one_by_one_and_a_majority_stays(
    start: int, goal: int, seed: int, kind: str
) -> None:
    """Members fall behind and come back at random meanwhile, and the primary moves."""
    dice = random.Random(seed)  # noqa: S311 - a test that can be repeated
    with_pods = kind == "pods"
    states = dict.fromkeys(HOSTS[:start], "SECONDARY") | {HOSTS[0]: "PRIMARY"}
    desired = present = start
    for _ in range(200):
        pods = PodCounts(desired, present) if with_pods else None
        reachable = HOSTS[:present] if with_pods else HOSTS
        outside = tuple(host for host in reachable if host not in states)
        before = dict(states)
        seen = ReplicaSetView(dict(states), outside, pods)
        found = next_step("rs", HOSTS[:goal], seen)
        assert len(found) <= 1
        for step in (one for one in found if one.is_executable):
            host = step.name.partition("/")[2]
            if step.kind == "pods":
                assert abs(int(step.fields["replicas"]) - desired) == 1
                desired = int(step.fields["replicas"])
                # A pod goes only after its member has left the configuration.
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
        _weather(states, dice)
        if not found and len(states) == goal and (not with_pods or desired == goal):
            return
    raise AssertionError(f"{start} -> {goal} is not reached: {states}, {desired} pods")


def _weather(states: dict[str, str], dice: random.Random) -> None:
    for host, state in states.items():
        if state in {"STARTUP2", "DOWN"} and dice.random() < 0.7:
            states[host] = "SECONDARY"
        elif state == "SECONDARY" and dice.random() < 0.05:
            states[host] = "DOWN"


def test_without_a_primary_nothing_moves() -> None:
    states = dict.fromkeys(HOSTS[:3], "SECONDARY")
    for goal in (1, 5):
        (step,) = next_step("rs", HOSTS[:goal], ReplicaSetView(states, tuple(HOSTS[3:])))
        assert (step.verb, step.reason) == ("waiting", "NoPrimary")


@pytest.mark.parametrize("goal", [1, 3, 5])
def test_configured_members_get_their_pods_back_before_all_else(goal: int) -> None:
    states = dict.fromkeys(HOSTS[:3], "DOWN") | {HOSTS[0]: "SECONDARY"}
    (step,) = next_step(
        "rs", HOSTS[:goal], ReplicaSetView(states, pods=PodCounts(1, 1), pods_needed=3)
    )
    assert (step.fields, step.prerequisite) == ({"replicas": 3}, True)
    stranded = ReplicaSetView(pods=PodCounts(1, 1), stranded=HOSTS[0], pods_needed=3)
    assert initiation_prerequisites("rs", HOSTS[:goal], stranded) == [step]


def test_no_pod_goes_while_the_members_are_not_known() -> None:
    assert (
        next_step("rs", HOSTS[:1], ReplicaSetView({HOSTS[0]: "UNKNOWN"}, pods=PodCounts(3, 3)))
        == []
    )


def test_a_dead_member_leaves_before_a_healthy_one() -> None:
    seen = ReplicaSetView({"a": "PRIMARY", "b": "DOWN", "c": "SECONDARY"})
    (step,) = next_step("rs", ["a"], seen)
    assert (step.verb, step.name) == ("delete", "rs/b")


def test_a_replaced_member_leaves_when_its_successor_votes() -> None:
    def step(members: str, reachable: str = "", learners: int = 0) -> str:
        states = dict.fromkeys(members, "SECONDARY") | {"a": "PRIMARY"}
        seen = ReplicaSetView(states, tuple(reachable), learners=learners)
        (found,) = next_step("rs", ["a", "d", "e"], seen)
        return f"{found.verb} {found.name}"

    assert step("abc") == "waiting rs/d"
    assert step("abc", "de") == "create rs/d"
    assert step("abcd", "e", learners=1) == "waiting rs/c"
    assert step("abcd", "e") == "delete rs/c"
    assert step("abd", "e") == "create rs/e"


def test_a_member_counts_once_it_votes() -> None:
    states = dict.fromkeys(HOSTS[:2], "SECONDARY") | {HOSTS[0]: "PRIMARY"}
    seen = ReplicaSetView(states, tuple(HOSTS[2:]), learners=1)
    assert health(2, seen).reason == "ScalingInProgress"
    assert health(2, seen).ready == 1
    (step,) = next_step("rs", HOSTS[:3], seen)
    assert (step.verb, step.reason) == ("waiting", "ScalingInProgress")
    voting = ReplicaSetView(states, tuple(HOSTS[2:]))
    assert health(2, voting).ready == 2
    assert next_step("rs", HOSTS[:3], voting)[0].verb == "create"


@pytest.mark.parametrize(("goal", "told"), [(1, 0), (3, 1)])
def test_members_are_left_to_who_declared_their_pods_first(goal: int, told: int) -> None:
    seen = ReplicaSetView({HOSTS[0]: "PRIMARY"}, pods=PodCounts(1, 1, "EvenToNight default/first"))
    steps = next_step("rs", HOSTS[:goal], seen)
    assert [(one.verb, one.reason) for one in steps] == [("blocked", "AdoptionConflict")] * told


class Cluster:
    """A StatefulSet of three, and the resources that declare it."""

    def __init__(self, **created: str) -> None:
        place = {"replicaSets": [{"statefulSet": {"name": "mongodb"}}]}
        self._resources = [
            {
                "metadata": {"namespace": "d", "name": one, "uid": one, "creationTimestamp": when},
                "spec": {"mongodb": place},
            }
            for one, when in created.items()
        ]

    async def get(self, _: str, __: str) -> dict[str, Any]:
        return {"spec": {"replicas": 3}, "status": {"replicas": 3}}

    async def items(self, _: str) -> list[dict[str, Any]]:
        return self._resources


async def test_a_stateful_set_is_its_first_declarers() -> None:
    kube = cast("Kube", Cluster(second="2026-02", first="2026-01"))
    assert (await KubeScaler(kube, "first").pods("mongodb")).owner == ""
    assert (await KubeScaler(kube, "second").pods("mongodb")).owner == "EvenToNight d/first"
    assert (await KubeScaler(kube, "second").pods("other")).owner == ""


def test_a_set_is_not_made_twice_because_its_members_are_away() -> None:
    # A new StatefulSet may stand on old volumes.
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
    # Three pods were desired, so a set was there; the one that answers has lost its disk.
    emptied = ReplicaSetView({}, (HOSTS[0],), PodCounts(3, 3))
    (step,) = initiation_prerequisites("rs", HOSTS[:3], emptied)
    assert step.verb == "waiting"


@pytest.mark.parametrize(
    ("second", "third"), [("SECONDARY", "DOWN"), ("RECOVERING", "SECONDARY"), ("DOWN", "DOWN")]
)
def test_a_replica_set_is_critical_when_one_more_member_stops_it(second: str, third: str) -> None:
    assert is_critical(ReplicaSetView(states={"a": "PRIMARY", "b": second, "c": third}))
    whole = {"a": "PRIMARY", "b": "SECONDARY", "c": "SECONDARY"}
    assert not is_critical(ReplicaSetView(states=whole))
    assert not is_critical(ReplicaSetView(states={"a": "PRIMARY"}))


@pytest.mark.parametrize(
    ("state", "goal", "expected"),
    [
        ("SECONDARY", 3, ("create", "vote")),
        ("CATCHING_UP", 3, ("waiting", "member")),
        ("CATCHING_UP", 1, ("delete", "member")),
    ],
)
def test_a_learner_is_promoted_awaited_or_given_up(
    state: str, goal: int, expected: tuple[str, str]
) -> None:
    promotable = (HOSTS[1],) if state == "SECONDARY" else ()
    seen = ReplicaSetView({HOSTS[0]: "PRIMARY", HOSTS[1]: state}, learners=1, promotable=promotable)
    (step,) = next_step("rs", HOSTS[:goal], seen)
    assert (step.verb, step.kind) == expected
