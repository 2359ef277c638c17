"""From the observed to the desired broker: pure, and careful with queues that hold messages."""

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
from eventonight_operator.systems.rabbitmq.topology import NAME, group_sizes, logical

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
# The broker's counters follow its queues within 5 s; twice that and a little is safe to trust.
COUNTER_SECONDS = 12.0
JOIN_SECONDS = 120.0
# A queue that is being made, or whose group elects, answers long before.
SILENT_SECONDS = 12.0
GROWING_VERSION = (3, 13)


def plan(
    wanted: Messaging,
    unsafe: Unsafe,
    desired: Objects,
    observed: Objects,
    owned: Collection[str],
) -> list[Action]:
    """Return the steps from observed to desired."""
    halves = [key for key in desired if key[0] == "queue" and _is_half_created(observed, key)]
    outranking = policies.with_precedence(desired, observed)
    steps = diff(NAME, outranking, observed)
    steps = [one for one in steps if not _needs(one, halves)]
    steps.sort(key=lambda action: ORDER.index(action.kind))
    # First, since the broker hangs on what it is told of such a queue.
    steps = [_anew(key, desired[key], observed[key]) for key in halves] + steps
    sizes = group_sizes(wanted)
    kept = [_careful(action, unsafe, sizes, observed) for action in steps]
    kept = with_rotations(_grant_last(wanted, kept, desired, observed, owned), observed)
    surplus = list(_surplus(wanted, unsafe, outranking, observed, owned))
    notices = [
        *accounts.notices(observed, wanted.vhost, surplus),
        *policies.notices(desired, observed),
        *_missing_nodes(sizes, unsafe, observed),
        *_moving(observed),
        *_foreign_bindings(desired, observed, surplus),
    ]
    # Limits go first: they may forbid what is to be made. Growth fails while a group elects.
    return [*_undeclared(observed), *kept, *surplus, *_growth(sizes, observed), *notices]


def _grant_last(
    wanted: Messaging,
    steps: list[Action],
    desired: Objects,
    observed: Objects,
    owned: Collection[str],
) -> list[Action]:
    """Return the steps so that no account of ours writes to a new exchange before it is bound.

    The broker confirms what reaches no queue, so the backlog of an outbox would be gone.
    """
    exchanges = {one.name for one in steps if one.kind == "exchange"}
    exchanges &= {one.exchange for one in wanted.bindings}
    declared = [key for one in wanted.users if (key := ("permission", one.name)) in desired]
    retired = [
        ("permission", key[1]) for key in observed if key[0] == "user" and "used" in observed[key]
    ]
    ours = names(owned, NAME, "user")
    words = ("until the queues are bound",)
    revoked = [
        Action(NAME, "delete", *key, words, revokes=True)
        for key in (*declared, *retired)
        if key[1] in ours and _may_write(observed.get(key, {}), exchanges)
    ]
    # During a rotation, waiting would be of no use: the accounts of before publish all the same.
    is_unbound = observed.keys().isdisjoint(retired) and any(
        _is_half_created(observed, key) for key in desired if key[0] == "queue"
    )
    # Only the next round shows whether an exchange was made, and which bindings went with the old.
    grants = {
        key: Action(NAME, "waiting", *key, words)
        if is_unbound or _may_write(desired[key], exchanges)
        else Action(NAME, "create", *key, (), desired[key])
        for key in declared
        if key not in observed or any(one.name == key[1] for one in revoked)
    }
    rest = [one for one in steps if (one.kind, one.name) not in grants]
    return [*revoked, *rest, *grants.values()]


def _may_write(permission: Fields, exchanges: Collection[str]) -> bool:
    pattern = permission.get("write", "")
    return pattern not in accounts.NOTHING and policies.may_match(pattern, exchanges)


def _undeclared(observed: Objects) -> Iterator[Action]:
    """Yield what takes back rights and limits that no resource declares."""
    kinds = (*accounts.UNDECLARED, "vhost-limit")
    for key, fields in observed.items():
        if key[0] in kinds:
            yield Action(NAME, "delete", *key, (), fields, revokes=True)


def _missing_nodes(sizes: dict[str, int], unsafe: Unsafe, observed: Objects) -> Iterator[Action]:
    """Yield a line if fewer nodes run than a group wants members: down, or a broker apart."""
    running = len(observed.get(BROKER, {}).get("running", ()))
    size = max(sizes.values(), default=0)
    if 0 < running < size and not unsafe.allow_single_member:
        words = f"{running} running, queues want {size}: see rabbitmqctl cluster_status on each"
        yield Action(NAME, "notice", "broker", "nodes", (words,))


def _moving(observed: Objects) -> Iterator[Action]:
    """Yield a line about each shovel and federation: they carry messages in or away."""
    for kind, name in observed:
        if kind == "parameter":
            yield Action(NAME, "notice", kind, name, ("is not declared and may move messages",))


def _foreign_bindings(
    desired: Objects, observed: Objects, surplus: Collection[Action]
) -> Iterator[Action]:
    """Yield a line about each binding by which others read messages or bring some in.

    A queue that nobody empties grows until the broker's disk is full.
    """
    removed = {one.name for one in surplus if one.kind == "binding"}
    for key, fields in observed.items():
        if key[0] != "binding" or key in desired or key[1] in removed:
            continue
        if ("exchange", fields["source"]) in desired:
            yield Action(NAME, "notice", *key, ("is not declared and takes a copy of messages",))
        elif (fields["destination_type"], fields["destination"]) in desired:
            yield Action(NAME, "notice", *key, ("is not declared and brings messages in",))


def _is_half_created(observed: Objects, key: Key) -> bool:
    """Tell whether a queue's making was cut short: listed, but no member runs, or none leads.

    Nothing is lost with it: bindings come after the queue, so one without was never delivered to.
    """
    return "silent" in observed.get(key, {})


def is_doubtful(observed: Objects, key: Key) -> bool:
    """Tell whether nothing shows that a queue works, though its nodes run: no binding, no count."""
    fields = observed.get(key, {})
    members = set(fields.get("members") or ())
    has_nodes = bool(members) and members <= set(observed[BROKER]["running"])
    return has_nodes and "unbound" in fields and fields.get("messages") is None


def _needs(action: Action, queues: Collection[Key]) -> bool:
    """Tell whether a step is about one of these queues, or changes what one does or is sent."""
    if action.kind in policies.KINDS:
        guards = action.name == policies.GUARD
        return any(guards or logical(name, [action.name]) for _, name in queues)
    target = str(action.fields.get("destination", action.name))
    return action.kind in {"queue", "binding"} and ("queue", target) in queues


def _anew(key: Key, desired: Fields, fields: Fields) -> Action:
    words = ("it does not work: its making was cut short, it is made anew",)
    verb: Verb = "update" if fields["silent"] >= SILENT_SECONDS else "waiting"
    return Action(NAME, verb, *key, words, desired)


def removal(
    wanted: Messaging, unsafe: Unsafe, observed: Objects, owned: Collection[str]
) -> list[Action]:
    """Return the steps that remove what is ours: bindings first, so that nothing flows in."""
    queues = names(owned, NAME, "queue")
    ours = [key for key in observed if _is_ours(key, observed[key], queues, owned)]
    bindings = [_delete(key, observed[key]) for key in ours if key[0] == "binding"]
    held = [
        one
        for key in ours
        if key[0] == "queue" and not (one := _queue_removal(key, observed[key], unsafe)).doable
    ]
    if bindings or held:
        return [*bindings, *held]
    vhost = ("vhost", wanted.vhost)
    whole = vhost in observed and f"{NAME}/vhost/{wanted.vhost}" in owned
    if whole and not _foreign(observed, queues, owned):
        rest = [key for key in ours if key[0] == "user"]
        return [_delete(vhost, {}), *(_delete(key, observed[key]) for key in rest)]
    rest = sorted((k for k in ours if k[0] in SURPLUS), key=lambda key: SURPLUS.index(key[0]))
    return [_delete(key, observed[key]) for key in rest]


def _foreign(observed: Objects, queues: Collection[str], owned: Collection[str]) -> bool:
    """Tell whether the vhost holds what others made."""
    return any(
        kind in {"queue", "exchange"} and not _is_ours((kind, name), fields, queues, owned)
        for (kind, name), fields in observed.items()
    )


def _is_ours(key: Key, fields: Fields, queues: Collection[str], owned: Collection[str]) -> bool:
    kind, name = key
    if kind in {"queue", "exchange"} and reserved.is_brokers(name):
        return False
    if kind == "binding":
        return logical(str(fields["destination"]), queues) is not None
    if kind in policies.KINDS:
        own = kind == "policy" and logical(name, queues) is not None
        return own or name == policies.GUARD
    if kind == "queue":
        return logical(name, queues) is not None
    if kind == "exchange" and logical(name, queues) is not None:
        return True
    return f"{NAME}/{kind}/{name}" in owned


def _surplus(
    wanted: Messaging,
    unsafe: Unsafe,
    desired: Objects,
    observed: Objects,
    owned: Collection[str],
) -> Iterator[Action]:
    queues = names(owned, NAME, "queue") | {one.name for one in wanted.queues}
    staying = {logical(name, queues) for kind, name in observed if kind == "queue"}
    for wanted_kind in SURPLUS:
        for key, fields in observed.items():
            if key[0] != wanted_kind or key in desired:
                continue
            if not _is_ours(key, fields, queues, owned):
                continue
            if key[0] == "policy" and logical(key[1], queues) in staying:
                continue
            if key[0] == "queue":
                yield _queue_removal(key, fields, unsafe)
            elif fields.get("used"):
                words = ("until every pod has the new account",)
                yield Action(NAME, "waiting", *key, words)
            elif "used" in fields:
                yield Action(NAME, "delete", *key, (RETIRED,), fields)
            else:
                yield _delete(key, fields)


def _queue_removal(key: Key, fields: Fields, unsafe: Unsafe) -> Action:
    """Return the deletion of a queue, or why it has to wait; an unknown count is not none."""
    if unsafe.allow_non_empty_queue_deletion:
        return _delete(key, fields)
    messages = fields.get("messages")
    if messages:
        return _blocked(key, f"holds {messages} messages")
    if messages is None or fields.get("unbound", 0.0) < COUNTER_SECONDS:
        words = ("until the broker's counters can be trusted",)
        return Action(NAME, "waiting", *key, words, fields)
    return _delete(key, fields)


def _careful(action: Action, unsafe: Unsafe, sizes: dict[str, int], observed: Objects) -> Action:
    """Hold back a step on a queue that could lose messages or leave it with too few members."""
    if action.kind != "queue":
        return action
    if action.verb == "create":
        missing = _nodes_to_come(sizes[action.name], unsafe, observed)
        return Action(NAME, "waiting", "queue", action.name, (missing,)) if missing else action
    if action.verb == "waiting" or _is_half_created(observed, ("queue", action.name)):
        return action
    risk = _at_risk(observed["queue", action.name])
    if risk and not unsafe.allow_non_empty_queue_deletion:
        words = f"{'; '.join(action.changes)}; must be made anew but {risk}"
        return _blocked(("queue", action.name), words)
    return action


def _at_risk(queue: Fields) -> str:
    """Return why messages could be lost with a queue, empty if none can."""
    messages = queue.get("messages")
    if messages != 0:
        return f"holds {'an unknown number of' if messages is None else messages} messages"
    # The count is seconds old, and more come until the new queue is bound.
    return "is being sent messages" if "unbound" not in queue and queue.get("message_stats") else ""


def _nodes_to_come(size: int, unsafe: Unsafe, observed: Objects) -> str:
    """Return why a queue is not made yet on a broker that could not grow it later."""
    broker = observed.get(BROKER, {})
    running = len(broker.get("running", ()))
    steady = float(broker.get("steady", JOIN_SECONDS))
    if unsafe.allow_single_member or _grows(broker) or running >= size or steady >= JOIN_SECONDS:
        return ""
    return f"for {size} broker nodes; {running} run, waited {steady:.0f} of {JOIN_SECONDS:.0f} s"


def _growth(sizes: dict[str, int], observed: Objects) -> Iterator[Action]:
    """Yield what adds a member to each group that is smaller than desired and possible."""
    broker = observed.get(BROKER, {})
    running = list(broker.get("running", ()))
    by_hand: list[str] = []
    node = ""
    # A majority has to agree to a new member: asking would fail, and hold up the other groups.
    _, lost = ready_queues(sizes, observed)
    for name, size in sizes.items():
        members = list(observed.get(("queue", name), {}).get("members", ()))
        free = [node for node in running if node not in members]
        if not members or not free or len(members) >= size or name in lost:
            continue
        change = f"members: {len(members)} -> {len(members) + 1}"
        if _grows(broker):
            yield Action(NAME, "update", "group", name, (change,), {"node": free[0]})
        else:
            by_hand.append(name)
            node = node or free[0]
    if by_hand:
        hint = f"this broker only grows them by hand: rabbitmq-queues grow {node} all"
        yield Action(
            NAME, "notice", "group", ", ".join(by_hand), ("fewer members than nodes", hint)
        )


def _grows(broker: Fields) -> bool:
    numbers = str(broker.get("version", "0.0")).split(".")[:2]
    return tuple(int(one) for one in numbers if one.isdecimal()) >= GROWING_VERSION


def _delete(key: Key, fields: Fields) -> Action:
    return Action(NAME, "delete", *key, (), fields)


def _blocked(key: Key, words: str) -> Action:
    lifts = "unsafe.allowNonEmptyQueueDeletion lifts this"
    return Action(NAME, "blocked", *key, (f"{words}; {lifts}",), reason="QueueNotEmpty")


def ready_queues(names_: Iterable[str], observed: Objects) -> tuple[int, list[str]]:
    """Return how many of these queues have most of their members online, and which have not."""
    ready = 0
    lost = []
    for name in names_:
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


def critical_queues(names_: Iterable[str], observed: Objects) -> int:
    """Return how many queues stop with the next member that goes; one alone never had more."""
    seen = [observed.get(("queue", name), {}) for name in names_]
    groups = [(len(one.get("members", ())), len(one.get("online", ()))) for one in seen]
    return sum(members > 1 and online <= members // 2 + 1 for members, online in groups)
