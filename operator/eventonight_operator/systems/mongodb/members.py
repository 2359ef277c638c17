"""One step at a time from the members a replica set has to those it should have: pure."""

from collections.abc import Sequence

import msgspec

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.plan import Action, Verb
from eventonight_operator.engine.pods import Pods
from eventonight_operator.spec.mongodb import MAX_MEMBERS
from eventonight_operator.spec.status import Reason

NAME = "mongodb"
HEALTHY = frozenset({"PRIMARY", "SECONDARY", "ARBITER"})
# Ours, for a learner that lags: on an old volume MongoDB calls it SECONDARY from the start.
CATCHING_UP = "CATCHING_UP"
JOINING = frozenset({"STARTUP", "STARTUP2", CATCHING_UP})


class ReplicaSetView(msgspec.Struct, frozen=True):
    """What was seen of a replica set.

    Args:
        states: member state by host:port, of every configured member.
        reachable: hosts that answer but are no members yet.
        pods: the StatefulSet, if one runs the members.
        learners: members that are to vote and do not yet: no majority is made with them, so that
            no write waits for them to catch up.
        renamed: declared hosts that are members under another address, which is the value.
        blocked: what ends it that an administrator has the set refuse all writes, else empty.
        stranded: where no host is a member, the one that has stored the newest configuration, else
            empty. A server that starts while its name is not known does not find itself in it.
        configured: the members of that configuration.
        pods_needed: the replicas of the StatefulSet with which every configured member has its pod.
        promotable: the learners that are in step.
    """

    states: dict[str, str] = {}
    reachable: tuple[str, ...] = ()
    pods: Pods | None = None
    learners: int = 0
    renamed: dict[str, str] = {}
    blocked: str = ""
    stranded: str = ""
    configured: tuple[str, ...] = ()
    pods_needed: int = 0
    promotable: tuple[str, ...] = ()

    @property
    def primary(self) -> str | None:
        """The member that takes writes."""
        return next((host for host, state in self.states.items() if state == "PRIMARY"), None)

    def healthy(self, *, without: str = "") -> list[str]:
        """Return the members that work, one left out."""
        return [h for h, state in self.states.items() if state in HEALTHY and h != without]


def next_step(name: str, wanted: Sequence[str], seen: ReplicaSetView) -> list[Action]:
    """Return at most one step: never two members at once, never below a majority.

    A member leaves the configuration before its pod goes, and gives up being primary before that.
    """
    if seen.pods is not None and seen.pods.owner:
        return _left_to(seen.pods.owner, name, wanted, seen)
    if restart := _at_least(name, seen.pods, seen.pods_needed):
        return [restart]
    steps = (_rename, _promote, _shrink, _drop_pod, _grow)
    return [step for step in (one(name, wanted, seen) for one in steps) if step][:1]


def _left_to(owner: str, name: str, wanted: Sequence[str], seen: ReplicaSetView) -> list[Action]:
    """Return what tells that somebody else decides on the members, if they want other ones."""
    if set(wanted) == set(seen.states):
        return []
    words = f"{owner} has declared their StatefulSet before, and decides on them"
    return [Action(NAME, "blocked", "member", f"{name}/pods", (words,), reason="AdoptionConflict")]


def not_yet(name: str, hosts: Sequence[str], seen: ReplicaSetView) -> list[Action]:
    """Return what holds up the first start of a set, nothing if it may be initiated now.

    A set that was made before must not be made twice because the members that know of it are away.
    A new StatefulSet may stand on old volumes, so all `hosts` are started and asked first.
    """
    if start := _at_least(name, seen.pods, seen.pods_needed if seen.stranded else len(hosts)):
        return [start]
    if seen.stranded:
        return [_reload(name, seen)]
    away = [host for host in hosts if host not in seen.reachable]
    words = "until it answers, too: it may know the set" if seen.reachable else "until it answers"
    if seen.reachable and seen.pods is not None:
        words += "; to do without it, lower members and scale the StatefulSet down"
    return [_wait(name, host, "Progressing", words) for host in away[:1]]


def _at_least(name: str, pods: Pods | None, replicas: int) -> Action | None:
    """Start missing pods all at once: a reinstalled StatefulSet has one, and no majority."""
    if pods is None or pods.owner or pods.desired >= replicas:
        return None
    return msgspec.structs.replace(_pods(name, pods, replicas), prerequisite=True)


def _reload(name: str, seen: ReplicaSetView) -> Action:
    """Have the members look for themselves again, once none can hold a newer configuration."""
    away = [host for host in seen.configured if host not in seen.reachable]
    if away:
        words = f"until it answers: the configuration that {seen.stranded} has stored names it"
        return _wait(name, away[0], "NoPrimary", words)
    words = "it did not find itself among the members when it started"
    place = f"{name}/{seen.stranded}"
    return Action(NAME, "update", "configuration", place, (words,), reason="NoPrimary")


def health(wanted: int, seen: ReplicaSetView) -> SystemHealth:
    """Return how a replica set fares."""
    healthy = seen.healthy()
    if not seen.states and not seen.stranded:
        return SystemHealth(0, wanted, "Progressing", "the replica set is not initiated yet")
    if seen.primary is None:
        return SystemHealth(len(healthy), wanted, "NoPrimary", "no member takes writes")
    if seen.blocked:
        words = f"writes are blocked: end it by {seen.blocked}"
        return SystemHealth(len(healthy), wanted, "NoPrimary", words)
    behind = sorted(f"{h} is {s}" for h, s in seen.states.items() if s not in HEALTHY)
    if behind:
        return SystemHealth(len(healthy), wanted, _lag(seen), "; ".join(behind))
    if seen.learners:
        voting = len(healthy) - seen.learners
        return SystemHealth(voting, wanted, "ScalingInProgress", "a new member does not vote yet")
    return SystemHealth(len(healthy), wanted)


def is_critical(seen: ReplicaSetView) -> bool:
    """Tell whether a set has no majority once another member goes; one alone never had more."""
    return len(seen.states) > 1 and len(seen.healthy()) <= len(seen.states) // 2 + 1


def _lag(seen: ReplicaSetView) -> Reason:
    """Return why members are not in step: they join, or something is wrong with them."""
    behind = [state for state in seen.states.values() if state not in HEALTHY]
    return "ScalingInProgress" if JOINING.issuperset(behind) else "MemberNotSynced"


def _rename(name: str, wanted: Sequence[str], seen: ReplicaSetView) -> Action | None:
    """Give a member its address again, by which services and the other members look for it."""
    for host in wanted:
        if host in seen.renamed and seen.primary is not None:
            return _act(
                "update", "member", f"{name}/{host}", f"host: {seen.renamed[host]} -> {host}"
            )
    return None


def _promote(name: str, _: Sequence[str], seen: ReplicaSetView) -> Action | None:
    if not seen.promotable or seen.renamed:
        return None
    return _act("create", "vote", f"{name}/{seen.promotable[0]}")


def _shrink(name: str, wanted: Sequence[str], seen: ReplicaSetView) -> Action | None:
    surplus = [host for host in seen.states if host not in wanted]
    if not surplus:
        return None
    dead = [host for host in surplus if seen.states[host] not in HEALTHY]
    leaving = (dead or surplus)[-1]
    if seen.primary is None:
        return _wait(name, leaving, "NoPrimary", "for a primary before a member is removed")
    # A member that is replaced keeps its copy and its vote until its successor has both.
    if not dead and len(seen.states) <= min(len(wanted), MAX_MEMBERS - 1):
        return _grow(name, wanted, seen)
    if not dead and seen.learners:
        return _wait(name, leaving, "ScalingInProgress", "until the newest member votes")
    return _remove(name, leaving, seen)


def _remove(name: str, leaving: str, seen: ReplicaSetView) -> Action:
    if 2 * len(seen.healthy(without=leaving)) <= len(seen.states) - 1:
        words = "as most of the others must be healthy before a member is removed"
        return _wait(name, leaving, "MemberNotSynced", words)
    if leaving == seen.primary:
        return _act("update", "primary", f"{name}/{leaving}", "steps down before it is removed")
    return _act("delete", "member", f"{name}/{leaving}")


def _drop_pod(name: str, wanted: Sequence[str], seen: ReplicaSetView) -> Action | None:
    pods = seen.pods
    # Without a primary, the members that were seen may not be all.
    if pods is None or seen.primary is None or pods.desired <= len(wanted):
        return None
    return _pods(name, pods, pods.desired - 1)


def _grow(name: str, wanted: Sequence[str], seen: ReplicaSetView) -> Action | None:
    missing = [host for host in wanted if host not in seen.states]
    if not missing or not seen.states:
        return None
    joining = missing[0]
    if len(seen.healthy()) < len(seen.states) or seen.primary is None:
        reason: Reason = _lag(seen) if seen.primary else "NoPrimary"
        return _wait(name, joining, reason, "as all members must be in step before one is added")
    if seen.learners:
        return _wait(name, joining, "ScalingInProgress", "until the one before it votes")
    pods = seen.pods
    if pods is not None and pods.desired <= wanted.index(joining):
        return _pods(name, pods, pods.desired + 1)
    if joining not in seen.reachable:
        return _wait(name, joining, "ScalingInProgress", "until it answers")
    return _act("create", "member", f"{name}/{joining}")


def _pods(name: str, pods: Pods, replicas: int) -> Action:
    if pods.present != pods.desired:
        words = f"until {pods.desired} pods are there, {pods.present} are"
        return _wait(name, "pods", "ScalingInProgress", words)
    change = (f"replicas: {pods.desired} -> {replicas}",)
    return Action(NAME, "update", "pods", name, change, {"replicas": replicas}, "ScalingInProgress")


def _act(verb: Verb, kind: str, name: str, *changes: str) -> Action:
    return Action(NAME, verb, kind, name, changes, reason="ScalingInProgress")


def _wait(name: str, what: str, reason: Reason, words: str) -> Action:
    return Action(NAME, "waiting", "member", f"{name}/{what}", (words,), reason=reason)
