"""Plans RabbitMQ changes without performing I/O, protecting queues that contain messages."""

from collections.abc import Collection, Iterable, Iterator

from eventonight_operator.engine.inventory import names
from eventonight_operator.engine.plan import (
    RETIRED,
    Action,
    Fields,
    Key,
    Objects,
    Verb,
    diff,
)
from eventonight_operator.engine.secretstore import with_rotations
from eventonight_operator.spec import Messaging, Unsafe, reserved
from eventonight_operator.systems.rabbitmq import accounts, policies
from eventonight_operator.systems.rabbitmq.topology import NAME, declared_queue, group_sizes

ORDER = (
    "vhost",
    "user",
    "permission",
    "exchange",
    "policy",
    "operator-policy",
    "queue",
    "binding",
)
SURPLUS = ("binding", "queue", "policy", "operator-policy", "exchange", "user")
BROKER: Key = ("broker", "cluster")
# Message counts lag by up to 5 s, so wait more than twice as long before trusting them.
COUNTER_SECONDS = 12.0
JOIN_SECONDS = 120.0
# A queue that is only starting or electing a leader responds well within this time.
UNRESPONSIVE_SECONDS = 12.0
GROWING_VERSION = (3, 13)


def plan(
    spec: Messaging,
    unsafe: Unsafe,
    desired: Objects,
    observed: Objects,
    owned: Collection[str],
) -> list[Action]:
    """Return the ordered actions that bring the broker to the desired state."""
    half_created = [key for key in desired if key[0] == "queue" and _is_half_created(observed, key)]
    prioritized = policies.with_precedence(desired, observed)
    steps = diff(NAME, prioritized, observed)
    steps = [step for step in steps if not _affects(step, half_created)]
    steps.sort(key=lambda action: ORDER.index(action.kind))
    # Re-create half-created queues first, because other requests that involve them hang.
    steps = [_recreate(key, desired[key], observed[key]) for key in half_created] + steps
    sizes = group_sizes(spec)
    safe_steps = [_guard_queue_action(action, unsafe, sizes, observed) for action in steps]
    safe_steps = with_rotations(_grant_last(spec, safe_steps, desired, observed, owned), observed)
    surplus = list(_surplus(spec, unsafe, prioritized, observed, owned))
    notices = [
        *accounts.notices(observed, spec.vhost, surplus),
        *policies.notices(desired, observed),
        *_missing_nodes(sizes, unsafe, observed),
        *_forwarding_notices(observed),
        *_foreign_bindings(desired, observed, surplus),
    ]
    # Remove limits first, as they can block creation. Add replicas last, as that can fail during a
    # leader election.
    return [*_undeclared(observed), *safe_steps, *surplus, *_growth(sizes, observed), *notices]


def _grant_last(
    spec: Messaging,
    steps: list[Action],
    desired: Objects,
    observed: Objects,
    owned: Collection[str],
) -> list[Action]:
    """Withhold users' write permissions until newly created exchanges have their bindings.

    RabbitMQ confirms unroutable messages, so publishing earlier would lose the outbox backlog.
    """
    exchanges = {step.name for step in steps if step.kind == "exchange"}
    exchanges &= {binding.exchange for binding in spec.bindings}
    declared = [key for user in spec.users if (key := ("permission", user.name)) in desired]
    retired = [
        ("permission", key[1]) for key in observed if key[0] == "user" and "used" in observed[key]
    ]
    ours = names(owned, NAME, "user")
    message = ("until the queues are bound",)
    revoked = [
        Action(NAME, "delete", *key, message, revokes=True)
        for key in (*declared, *retired)
        if key[1] in ours and _may_write(observed.get(key, {}), exchanges)
    ]
    # During a credential rotation, do not delay the new accounts' permissions for unbound queues.
    # The old accounts can publish anyway.
    is_unbound = observed.keys().isdisjoint(retired) and any(
        _is_half_created(observed, key) for key in desired if key[0] == "queue"
    )
    # Grant access to a new exchange in the next round, after its bindings have been observed.
    grants = {
        key: Action(NAME, "waiting", *key, message)
        if is_unbound or _may_write(desired[key], exchanges)
        else Action(NAME, "create", *key, (), desired[key])
        for key in declared
        if key not in observed or any(action.name == key[1] for action in revoked)
    }
    rest = [step for step in steps if (step.kind, step.name) not in grants]
    return [*revoked, *rest, *grants.values()]


def _may_write(permission: Fields, exchanges: Collection[str]) -> bool:
    pattern = permission.get("write", "")
    return pattern not in accounts.NOTHING and policies.may_match(pattern, exchanges)


def _undeclared(observed: Objects) -> Iterator[Action]:
    """Yield the actions that remove undeclared permissions and limits."""
    kinds = (*accounts.UNDECLARED, "vhost-limit")
    for key, fields in observed.items():
        if key[0] in kinds:
            yield Action(NAME, "delete", *key, (), fields, revokes=True)


def _missing_nodes(sizes: dict[str, int], unsafe: Unsafe, observed: Objects) -> Iterator[Action]:
    """Yield a notice if the cluster has fewer running nodes than the queues need replicas."""
    running = len(observed.get(BROKER, {}).get("running", ()))
    size = max(sizes.values(), default=0)
    if 0 < running < size and not unsafe.allow_single_member:
        message = (
            f"{running} running, queues need {size}: run rabbitmqctl cluster_status on each node"
        )
        yield Action(NAME, "notice", "broker", "nodes", (message,))


def _forwarding_notices(observed: Objects) -> Iterator[Action]:
    """Yield a notice for each shovel and federation upstream in the vhost."""
    for kind, name in observed:
        if kind == "parameter":
            yield Action(NAME, "notice", kind, name, ("is not declared and may move messages",))


def _foreign_bindings(
    desired: Objects, observed: Objects, surplus: Collection[Action]
) -> Iterator[Action]:
    """Yield a notice for each undeclared binding from or to a managed exchange or queue.

    A bound queue without a consumer grows until the broker's disk is full.
    """
    removed = {action.name for action in surplus if action.kind == "binding"}
    for key, fields in observed.items():
        if key[0] != "binding" or key in desired or key[1] in removed:
            continue
        if ("exchange", fields["source"]) in desired:
            yield Action(NAME, "notice", *key, ("is not declared and receives a copy of messages",))
        elif (fields["destination_type"], fields["destination"]) in desired:
            yield Action(
                NAME, "notice", *key, ("is not declared and routes messages to a managed object",)
            )


def _is_half_created(observed: Objects, key: Key) -> bool:
    """Return whether a queue's creation was interrupted, leaving it listed but unresponsive.

    Such a queue is safe to re-create. It has no bindings yet, so it never received a message.
    """
    return "silent" in observed.get(key, {})


def needs_probe(observed: Objects, key: Key) -> bool:
    """Return whether a queue looks partly created and should be tested for responsiveness.

    Such a queue has no bindings and no message count although all its nodes are running.
    """
    fields = observed.get(key, {})
    members = set(fields.get("members") or ())
    has_nodes = bool(members) and members <= set(observed[BROKER]["running"])
    return has_nodes and "unbound" in fields and fields.get("messages") is None


def _affects(action: Action, queues: Collection[Key]) -> bool:
    """Return whether an action affects one of the queues or their policies or bindings."""
    if action.kind in policies.KINDS:
        guards = action.name == policies.GUARD
        return any(guards or declared_queue(name, [action.name]) for _, name in queues)
    target = str(action.fields.get("destination", action.name))
    return action.kind in {"queue", "binding"} and ("queue", target) in queues


def _recreate(key: Key, desired: Fields, fields: Fields) -> Action:
    message = ("unresponsive after an interrupted creation, will be re-created",)
    verb: Verb = "update" if fields["silent"] >= UNRESPONSIVE_SECONDS else "waiting"
    return Action(NAME, verb, *key, message, desired)


def removal(
    spec: Messaging, unsafe: Unsafe, observed: Objects, owned: Collection[str]
) -> list[Action]:
    """Return the actions that delete the broker objects that the operator created.

    Bindings are deleted first to stop new messages. Everything else waits until the queues are
    empty, unless ``allowNonEmptyQueueDeletion`` is set. The vhost is retained if it contains queues
    or exchanges that the operator did not create.
    """
    queues = names(owned, NAME, "queue")
    ours = [key for key in observed if _is_ours(key, observed[key], queues, owned)]
    bindings = [_delete(key, observed[key]) for key in ours if key[0] == "binding"]
    postponed = [
        action
        for key in ours
        if key[0] == "queue"
        and not (action := _queue_removal(key, observed[key], unsafe)).is_executable
    ]
    if bindings or postponed:
        return [*bindings, *postponed]
    vhost = ("vhost", spec.vhost)
    owns_vhost = vhost in observed and f"{NAME}/vhost/{spec.vhost}" in owned
    if owns_vhost and not _has_foreign_objects(observed, queues, owned):
        rest = [key for key in ours if key[0] == "user"]
        return [_delete(vhost, {}), *(_delete(key, observed[key]) for key in rest)]
    rest = sorted((k for k in ours if k[0] in SURPLUS), key=lambda key: SURPLUS.index(key[0]))
    return [_delete(key, observed[key]) for key in rest]


def _has_foreign_objects(
    observed: Objects, queues: Collection[str], owned: Collection[str]
) -> bool:
    """Return whether the vhost contains queues or exchanges that the operator did not create."""
    return any(
        kind in {"queue", "exchange"} and not _is_ours((kind, name), fields, queues, owned)
        for (kind, name), fields in observed.items()
    )


def _is_ours(key: Key, fields: Fields, queues: Collection[str], owned: Collection[str]) -> bool:
    kind, name = key
    if kind in {"queue", "exchange"} and reserved.is_broker_reserved(name):
        return False
    if kind == "binding":
        return declared_queue(str(fields["destination"]), queues) is not None
    if kind in policies.KINDS:
        own = kind == "policy" and declared_queue(name, queues) is not None
        return own or name == policies.GUARD
    if kind == "queue":
        return declared_queue(name, queues) is not None
    if kind == "exchange" and declared_queue(name, queues) is not None:
        return True
    return f"{NAME}/{kind}/{name}" in owned


def _surplus(
    spec: Messaging,
    unsafe: Unsafe,
    desired: Objects,
    observed: Objects,
    owned: Collection[str],
) -> Iterator[Action]:
    queues = names(owned, NAME, "queue") | {queue.name for queue in spec.queues}
    existing = {declared_queue(name, queues) for kind, name in observed if kind == "queue"}
    for surplus_kind in SURPLUS:
        for key, fields in observed.items():
            if key[0] != surplus_kind or key in desired:
                continue
            if not _is_ours(key, fields, queues, owned):
                continue
            if key[0] == "policy" and declared_queue(key[1], queues) in existing:
                continue
            if key[0] == "queue":
                yield _queue_removal(key, fields, unsafe)
            elif fields.get("used"):
                message = ("until every pod has the new account",)
                yield Action(NAME, "waiting", *key, message)
            elif "used" in fields:
                yield Action(NAME, "delete", *key, (RETIRED,), fields)
            else:
                yield _delete(key, fields)


def _queue_removal(key: Key, fields: Fields, unsafe: Unsafe) -> Action:
    """Plan a queue's deletion, which is blocked or postponed unless it is known to be empty.

    ``allowNonEmptyQueueDeletion`` skips the check.
    """
    if unsafe.allow_non_empty_queue_deletion:
        return _delete(key, fields)
    messages = fields.get("messages")
    if messages:
        return _blocked(key, f"holds {messages} messages")
    if messages is None or fields.get("unbound", 0.0) < COUNTER_SECONDS:
        message = ("until the broker's message count is up to date",)
        return Action(NAME, "waiting", *key, message, fields)
    return _delete(key, fields)


def _guard_queue_action(
    action: Action, unsafe: Unsafe, sizes: dict[str, int], observed: Objects
) -> Action:
    """Postpone or block a queue action that could lose messages or leave too few replicas."""
    if action.kind != "queue":
        return action
    if action.verb == "create":
        missing = _awaited_nodes(sizes[action.name], unsafe, observed)
        return Action(NAME, "waiting", "queue", action.name, (missing,)) if missing else action
    if action.verb == "waiting" or _is_half_created(observed, ("queue", action.name)):
        return action
    risk = _at_risk(observed["queue", action.name])
    if risk and not unsafe.allow_non_empty_queue_deletion:
        message = f"{'; '.join(action.changes)}; must be re-created but {risk}"
        return _blocked(("queue", action.name), message)
    return action


def _at_risk(queue: Fields) -> str:
    """Return why re-creating a queue could lose messages, or an empty string if it is safe."""
    messages = queue.get("messages")
    if messages != 0:
        return f"holds {'an unknown number of' if messages is None else messages} messages"
    # An empty but active queue is unsafe too: its count lags and new messages keep arriving.
    return "is receiving messages" if "unbound" not in queue and queue.get("message_stats") else ""


def _awaited_nodes(size: int, unsafe: Unsafe, observed: Objects) -> str:
    """Return why queue creation must wait for more nodes, or an empty string.

    Before RabbitMQ 3.13, the management API cannot add replicas to an existing queue.
    """
    broker = observed.get(BROKER, {})
    running = len(broker.get("running", ()))
    steady = float(broker.get("steady", JOIN_SECONDS))
    if (
        unsafe.allow_single_member
        or _can_add_replicas(broker)
        or running >= size
        or steady >= JOIN_SECONDS
    ):
        return ""
    return (
        f"for {size} broker nodes; {running} running, waited {steady:.0f} of {JOIN_SECONDS:.0f} s"
    )


def _growth(sizes: dict[str, int], observed: Objects) -> Iterator[Action]:
    """Yield an action that adds one replica to each undersized queue, if a node is available."""
    broker = observed.get(BROKER, {})
    running = list(broker.get("running", ()))
    manual: list[str] = []
    node = ""
    # Skip queues without quorum: adding a replica would fail and delay the other queues.
    _, lost = ready_queues(sizes, observed)
    for name, size in sizes.items():
        members = list(observed.get(("queue", name), {}).get("members", ()))
        free = [node for node in running if node not in members]
        if not members or not free or len(members) >= size or name in lost:
            continue
        change = f"members: {len(members)} -> {len(members) + 1}"
        if _can_add_replicas(broker):
            yield Action(NAME, "update", "group", name, (change,), {"node": free[0]})
        else:
            manual.append(name)
            node = node or free[0]
    if manual:
        hint = f"this RabbitMQ version needs a manual step: rabbitmq-queues grow {node} all"
        yield Action(NAME, "notice", "group", ", ".join(manual), ("fewer members than nodes", hint))


def _can_add_replicas(broker: Fields) -> bool:
    numbers = str(broker.get("version", "0.0")).split(".")[:2]
    return tuple(int(number) for number in numbers if number.isdecimal()) >= GROWING_VERSION


def _delete(key: Key, fields: Fields) -> Action:
    return Action(NAME, "delete", *key, (), fields)


def _blocked(key: Key, message: str) -> Action:
    hint = "set unsafe.allowNonEmptyQueueDeletion to override"
    return Action(NAME, "blocked", *key, (f"{message}; {hint}",), reason="QueueNotEmpty")


def ready_queues(queue_names: Iterable[str], observed: Objects) -> tuple[int, list[str]]:
    """Return the number of queues that have quorum and the names of those that lost it."""
    ready = 0
    lost = []
    for name in queue_names:
        fields = observed.get(("queue", name))
        if fields is None:
            continue
        members = fields.get("members", ())
        online = fields.get("online", ())
        if members and 2 * len(online) <= len(members):
            lost.append(name)
        else:
            ready += 1
    return ready, lost


def critical_queues(queue_names: Iterable[str], observed: Objects) -> int:
    """Count the replicated queues that would lack a quorum after one more member failure."""
    queues = [observed.get(("queue", name), {}) for name in queue_names]
    groups = [(len(queue.get("members", ())), len(queue.get("online", ()))) for queue in queues]
    return sum(members > 1 and online <= members // 2 + 1 for members, online in groups)
