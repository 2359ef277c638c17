"""What is planned for quorum queues as the broker's nodes come, go and fall silent."""

from typing import Any

import msgspec
import pytest

from cluster.resource_samples import DOCUMENT
from eventonight_operator import spec
from eventonight_operator.engine.plan import Action, Key
from eventonight_operator.status.status_fields import is_repair
from eventonight_operator.systems.rabbitmq import planning, topology


def rabbit(
    members: int,
    nodes: int,
    version: str,
    size: int,
    *,
    steady: float = 999.0,
    away: int = 0,
    name: str = "q",
) -> list[Action]:
    document = msgspec.to_builtins(spec.decode(DOCUMENT).spec.messaging)
    document["queues"] = [{"name": "q", "owner": "users", "groupSize": size}]
    document["bindings"] = []
    wanted = msgspec.convert(document, spec.Messaging)
    names = [f"n{n}" for n in range(nodes)]
    queue = {"members": names[:members], "online": names[away:members]}
    broker = {"running": names, "version": version, "steady": steady}
    seen: dict[tuple[str, str], Any] = {planning.BROKER: broker}
    if members:
        seen["queue", "q"] = queue
    return [
        one
        for one in planning.plan(wanted, spec.Unsafe(), {("queue", "q"): {}}, seen, [])
        if one.name == name
    ]


def test_a_group_grows_with_the_broker_where_the_broker_lets_it() -> None:
    (step,) = rabbit(1, 3, "3.13.1", 3)
    assert (step.verb, step.kind, step.fields["node"]) == ("update", "group", "n1")
    (step,) = rabbit(1, 3, "3.10.8", 3)
    assert step.verb == "notice"
    assert "rabbitmq-queues grow" in str(step)
    assert rabbit(3, 3, "4.1.0", 3) == []
    assert rabbit(3, 3, "4.1.0", 5) == []


def test_a_group_without_a_majority_is_not_asked_to_grow() -> None:
    assert "group" in {one.kind for one in rabbit(3, 5, "4.1.0", 5, away=1)}
    assert "group" not in {one.kind for one in rabbit(3, 5, "4.1.0", 5, away=2)}


def test_a_queue_waits_for_nodes_where_it_could_not_grow_later() -> None:
    assert rabbit(0, 1, "3.10.8", 3, steady=5)[0].verb == "waiting"
    assert rabbit(0, 1, "3.10.8", 3, steady=130)[0].verb == "create"
    assert rabbit(0, 3, "3.10.8", 3, steady=5)[0].verb == "create"
    assert rabbit(0, 1, "3.13.0", 3, steady=5)[0].verb == "create"


def with_first_queue(**fields: Any) -> tuple[str, list[Action]]:
    """Return the first queue, and the plan if there is nothing but that queue in this state."""
    wanted = spec.decode(DOCUMENT).spec.messaging
    desired = topology.desired(wanted, "admin")
    key = ("queue", wanted.queues[0].name)
    seen: dict[tuple[str, str], Any] = {
        planning.BROKER: {"running": ["n"]},
        key: {"members": ["n"], "unbound": 99.0, **desired[key], **fields},
    }
    return key[1], planning.plan(wanted, spec.Unsafe(allow_single_member=True), desired, seen, [])


def about(queue: str, plan: list[Action]) -> list[Action]:
    return [one for one in plan if queue in (one.name, one.fields.get("destination"))]


@pytest.mark.parametrize("online", [[], ["n"]])
def test_what_stays_silent_is_made_anew_before_anything_is_told_to_it(online: list[str]) -> None:
    queue, plan = with_first_queue(online=online, silent=planning.UNRESPONSIVE_SECONDS)
    assert (plan[0].verb, plan[0].name) == ("update", queue)
    assert about(queue, plan) == plan[:1]


def test_what_is_silent_for_a_moment_is_waited_for_and_told_nothing() -> None:
    queue, plan = with_first_queue(online=["n"], silent=planning.UNRESPONSIVE_SECONDS - 1)
    assert [one.verb for one in about(queue, plan)] == ["waiting"]


@pytest.mark.parametrize("fields", [{}, {"messages": 3, "online": []}])
def test_what_answers_or_is_counted_is_not_made_anew(fields: dict[str, Any]) -> None:
    queue, plan = with_first_queue(**{"online": ["n"], **fields})
    assert "queue" not in {one.kind for one in about(queue, plan)}


@pytest.mark.parametrize(("running", "counts"), [("abc", True), ("a", False)])
def test_silence_counts_only_while_every_member_runs(running: str, *, counts: bool) -> None:
    """Or a queue that elects after an outage would be made anew, and its messages lost."""
    key = ("queue", "q")
    seen: dict[Key, Any] = {key: {"members": list("abc"), "unbound": 99.0}}
    seen[planning.BROKER] = {"running": list(running)}
    assert planning.needs_probe(seen, key) is counts


def test_nodes_that_groups_want_and_the_broker_lacks_are_told_of() -> None:
    (step,) = rabbit(1, 1, "4.1.0", 3, name="nodes")
    assert (step.verb, "1 running, queues need 3" in str(step)) == ("notice", True)
    assert rabbit(3, 3, "4.1.0", 3, name="nodes") == []


def test_a_queue_without_most_of_its_members_is_lost() -> None:
    seen: dict[tuple[str, str], Any] = {
        ("queue", "a"): {"members": ["1", "2", "3"], "online": ["1", "2"]},
        ("queue", "b"): {"members": ["1", "2", "3"], "online": ["1"]},
    }
    assert planning.ready_queues(["a", "b"], seen) == (1, ["b"])


def test_a_queue_is_critical_when_one_more_member_stops_it() -> None:
    groups = {"whole": "123", "critical": "12", "lost": "1"}
    seen: dict[tuple[str, str], Any] = {
        ("queue", name): {"members": list("123"), "online": list(online)}
        for name, online in groups.items()
    }
    seen["queue", "alone"] = {"members": ["1"], "online": ["1"]}
    assert [planning.critical_queues([name], seen) for _, name in seen] == [0, 1, 1, 0]


def plan_without(*missing: Key, also: dict[Key, Any]) -> list[Action]:
    """Return the plan for a broker that is as desired but for that."""
    wanted = spec.decode(DOCUMENT).spec.messaging
    desired = topology.desired(wanted, "admin")
    seen: dict[Key, Any] = {key: one for key, one in desired.items() if key not in missing}
    seen |= {planning.BROKER: {"running": ["n"]}, **also}
    owned = [f"rabbitmq/user/{name}" for kind, name in seen if kind == "user"]
    return planning.plan(wanted, spec.Unsafe(allow_single_member=True), desired, seen, owned)


HALF_MADE: dict[Key, Any] = {("queue", "media_queue"): {"members": ["n"], "silent": 1.0}}
RETIRED: dict[Key, Any] = {
    ("user", "chat~2"): {"used": True},
    ("permission", "chat~2"): topology.FULL_ACCESS,
}


def test_no_service_is_let_in_while_a_queue_cannot_be_bound() -> None:
    plan = plan_without(("permission", "chat"), also=HALF_MADE)
    assert [one.verb for one in plan if one.kind == "permission"] == ["waiting"]


def test_a_rotation_goes_on_beside_it_and_is_no_drift_to_an_operator_that_just_started() -> None:
    plan = plan_without(("user", "chat"), ("permission", "chat"), also=HALF_MADE | RETIRED)
    steps = [one for one in plan if one.is_executable and not is_repair(one, secret_changed=False)]
    assert [(one.kind, one.name) for one in steps] == [("user", "chat"), ("permission", "chat")]


def test_the_account_of_before_a_rotation_writes_to_no_unbound_exchange_either() -> None:
    plan = plan_without(("exchange", "eventonight"), also=RETIRED)
    assert {"chat", "chat~2"} <= {one.name for one in plan if one.revokes}
