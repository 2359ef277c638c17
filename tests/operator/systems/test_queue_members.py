"""Tests for quorum queue planning when RabbitMQ nodes join, leave or stop responding."""

from typing import Any

import msgspec
import pytest

from cluster.resource_samples import DOCUMENT
from eventonight_operator import spec
from eventonight_operator.engine.plan import Action, Key
from eventonight_operator.status.status_fields import is_repair
from eventonight_operator.systems.rabbitmq import planning, topology


def plan_queue(
    members: int,
    nodes: int,
    version: str,
    size: int,
    *,
    steady: float = 999.0,
    offline: int = 0,
    name: str = "q",
) -> list[Action]:
    document = msgspec.to_builtins(spec.decode(DOCUMENT).spec.messaging)
    document["queues"] = [{"name": "q", "owner": "users", "groupSize": size}]
    document["bindings"] = []
    declared_spec = msgspec.convert(document, spec.Messaging)
    names = [f"n{n}" for n in range(nodes)]
    queue = {"members": names[:members], "online": names[offline:members]}
    broker = {"running": names, "version": version, "steady": steady}
    observed: dict[tuple[str, str], Any] = {planning.BROKER: broker}
    if members:
        observed["queue", "q"] = queue
    return [
        action
        for action in planning.plan(
            declared_spec, spec.Unsafe(), {("queue", "q"): {}}, observed, []
        )
        if action.name == name
    ]


def test_queue_grows_onto_new_nodes_if_broker_version_supports_it() -> None:
    (step,) = plan_queue(1, 3, "3.13.1", 3)
    assert (step.verb, step.kind, step.fields["node"]) == ("update", "group", "n1")
    (step,) = plan_queue(1, 3, "3.10.8", 3)
    assert step.verb == "notice"
    assert "rabbitmq-queues grow" in str(step)
    assert plan_queue(3, 3, "4.1.0", 3) == []
    assert plan_queue(3, 3, "4.1.0", 5) == []


def test_queue_without_quorum_is_not_grown() -> None:
    assert "group" in {action.kind for action in plan_queue(3, 5, "4.1.0", 5, offline=1)}
    assert "group" not in {action.kind for action in plan_queue(3, 5, "4.1.0", 5, offline=2)}


def test_queue_creation_waits_for_nodes_on_old_broker_version() -> None:
    assert plan_queue(0, 1, "3.10.8", 3, steady=5)[0].verb == "waiting"
    assert plan_queue(0, 1, "3.10.8", 3, steady=130)[0].verb == "create"
    assert plan_queue(0, 3, "3.10.8", 3, steady=5)[0].verb == "create"
    assert plan_queue(0, 1, "3.13.0", 3, steady=5)[0].verb == "create"


def with_first_queue(**fields: Any) -> tuple[str, list[Action]]:
    """Return the first queue's name and the plan for a broker that has only that queue."""
    declared_spec = spec.decode(DOCUMENT).spec.messaging
    desired = topology.desired(declared_spec, "admin")
    key = ("queue", declared_spec.queues[0].name)
    observed: dict[tuple[str, str], Any] = {
        planning.BROKER: {"running": ["n"]},
        key: {"members": ["n"], "unbound": 99.0, **desired[key], **fields},
    }
    return key[1], planning.plan(
        declared_spec, spec.Unsafe(allow_single_member=True), desired, observed, []
    )


def actions_for(queue: str, plan: list[Action]) -> list[Action]:
    return [action for action in plan if queue in (action.name, action.fields.get("destination"))]


@pytest.mark.parametrize("online", [[], ["n"]])
def test_unresponsive_queue_is_recreated_before_other_actions(online: list[str]) -> None:
    queue, plan = with_first_queue(online=online, silent=planning.UNRESPONSIVE_SECONDS)
    assert (plan[0].verb, plan[0].name) == ("update", queue)
    assert actions_for(queue, plan) == plan[:1]


def test_briefly_unresponsive_queue_is_only_awaited() -> None:
    queue, plan = with_first_queue(online=["n"], silent=planning.UNRESPONSIVE_SECONDS - 1)
    assert [action.verb for action in actions_for(queue, plan)] == ["waiting"]


@pytest.mark.parametrize("fields", [{}, {"messages": 3, "online": []}])
def test_queue_that_responds_or_reports_messages_is_not_recreated(fields: dict[str, Any]) -> None:
    queue, plan = with_first_queue(**{"online": ["n"], **fields})
    assert "queue" not in {action.kind for action in actions_for(queue, plan)}


@pytest.mark.parametrize(("running", "counts"), [("abc", True), ("a", False)])
def test_queue_is_probed_only_while_all_member_nodes_run(running: str, *, counts: bool) -> None:
    """Otherwise a queue that is electing a leader would be re-created and lose its messages."""
    key = ("queue", "q")
    observed: dict[Key, Any] = {key: {"members": list("abc"), "unbound": 99.0}}
    observed[planning.BROKER] = {"running": list(running)}
    assert planning.needs_probe(observed, key) is counts


def test_too_few_broker_nodes_are_reported() -> None:
    (step,) = plan_queue(1, 1, "4.1.0", 3, name="nodes")
    assert (step.verb, "1 running, queues need 3" in str(step)) == ("notice", True)
    assert plan_queue(3, 3, "4.1.0", 3, name="nodes") == []


def test_queue_without_quorum_is_not_ready() -> None:
    observed: dict[tuple[str, str], Any] = {
        ("queue", "a"): {"members": ["1", "2", "3"], "online": ["1", "2"]},
        ("queue", "b"): {"members": ["1", "2", "3"], "online": ["1"]},
    }
    assert planning.ready_queues(["a", "b"], observed) == (1, ["b"])


def test_queue_is_critical_if_it_cannot_tolerate_another_failure() -> None:
    groups = {"whole": "123", "critical": "12", "lost": "1"}
    observed: dict[tuple[str, str], Any] = {
        ("queue", name): {"members": list("123"), "online": list(online)}
        for name, online in groups.items()
    }
    observed["queue", "alone"] = {"members": ["1"], "online": ["1"]}
    assert [planning.critical_queues([name], observed) for _, name in observed] == [0, 1, 1, 0]


def plan_without(*missing: Key, also: dict[Key, Any]) -> list[Action]:
    """Return the plan for a provisioned broker without ``missing`` and with ``also`` added."""
    declared_spec = spec.decode(DOCUMENT).spec.messaging
    desired = topology.desired(declared_spec, "admin")
    observed: dict[Key, Any] = {key: item for key, item in desired.items() if key not in missing}
    observed |= {planning.BROKER: {"running": ["n"]}, **also}
    owned = [f"rabbitmq/user/{name}" for kind, name in observed if kind == "user"]
    return planning.plan(
        declared_spec, spec.Unsafe(allow_single_member=True), desired, observed, owned
    )


UNRESPONSIVE_QUEUE: dict[Key, Any] = {("queue", "media_queue"): {"members": ["n"], "silent": 1.0}}
RETIRED: dict[Key, Any] = {
    ("user", "chat~2"): {"used": True},
    ("permission", "chat~2"): topology.FULL_ACCESS,
}


def test_permissions_are_withheld_while_a_queue_cannot_be_bound() -> None:
    plan = plan_without(("permission", "chat"), also=UNRESPONSIVE_QUEUE)
    assert [action.verb for action in plan if action.kind == "permission"] == ["waiting"]


def test_rotation_proceeds_despite_unresponsive_queue_and_is_not_drift() -> None:
    plan = plan_without(("user", "chat"), ("permission", "chat"), also=UNRESPONSIVE_QUEUE | RETIRED)
    steps = [
        action
        for action in plan
        if action.is_executable and not is_repair(action, secret_changed=False)
    ]
    assert [(action.kind, action.name) for action in steps] == [
        ("user", "chat"),
        ("permission", "chat"),
    ]


def test_missing_exchange_revokes_permissions_of_both_rotation_accounts() -> None:
    plan = plan_without(("exchange", "eventonight"), also=RETIRED)
    assert {"chat", "chat~2"} <= {action.name for action in plan if action.revokes}
