"""Plans replica set membership changes, one member at a time."""

from collections.abc import Sequence

import msgspec

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.plan import Action, Verb
from eventonight_operator.engine.pod_counts import PodCounts
from eventonight_operator.spec.mongodb import MAX_MEMBERS
from eventonight_operator.spec.status import Reason

NAME = "mongodb"
HEALTHY = frozenset({"PRIMARY", "SECONDARY", "ARBITER"})
# State that the operator assigns to a new member that still lags behind the primary. MongoDB
# already reports such a member as SECONDARY if its volume holds old data.
CATCHING_UP = "CATCHING_UP"
JOINING = frozenset({"STARTUP", "STARTUP2", CATCHING_UP})


class ReplicaSetView(msgspec.Struct, frozen=True):
    """Observed membership of a replica set.

    Args:
        states: State of every configured member, by host:port.
        reachable: Hosts that respond but are not members yet.
        pods: Pod counts of the StatefulSet, if there is one.
        learners: Number of new members that do not vote yet, so that majority writes do not wait
            for them to catch up.
        renamed: Maps declared hosts to the different address they have in the configuration.
        blocked: Command that lifts an administrator's write block, or empty if there is none.
        stranded: If no host is an active member, the one with the newest stored configuration. A
            server that starts before its DNS name resolves does not recognize itself as a member.
        configured: Members in the stranded host's configuration.
        pods_needed: StatefulSet replicas needed for every configured member to have a pod.
        promotable: Non-voting new members that have caught up.
    """

    states: dict[str, str] = {}
    reachable: tuple[str, ...] = ()
    pods: PodCounts | None = None
    learners: int = 0
    renamed: dict[str, str] = {}
    blocked: str = ""
    stranded: str = ""
    configured: tuple[str, ...] = ()
    pods_needed: int = 0
    promotable: tuple[str, ...] = ()

    @property
    def primary(self) -> str | None:
        """Host of the primary, or ``None`` if there is no primary."""
        return next((host for host, state in self.states.items() if state == "PRIMARY"), None)

    def healthy(self, *, without: str = "") -> list[str]:
        """Return the hosts of the healthy members, optionally excluding one."""
        return [h for h, state in self.states.items() if state in HEALTHY and h != without]


def next_step(name: str, desired: Sequence[str], view: ReplicaSetView) -> list[Action]:
    """Return at most one membership change, always preserving a healthy majority.

    To remove a member, it first steps down if it is primary, then leaves the configuration, and
    only then loses its pod.
    """
    if view.pods is not None and view.pods.owner:
        return _ownership_conflict(view.pods.owner, name, desired, view)
    if restart := _scale_up_to(name, view.pods, view.pods_needed):
        return [restart]
    planners = (_rename, _promote, _shrink, _drop_pod, _grow)
    return [step for step in (planner(name, desired, view) for planner in planners) if step][:1]


def _ownership_conflict(
    owner: str, name: str, desired: Sequence[str], view: ReplicaSetView
) -> list[Action]:
    """Return a blocked action if members must change but another resource owns the StatefulSet."""
    if set(desired) == set(view.states):
        return []
    message = f"{owner} declared the StatefulSet first and controls its size"
    return [
        Action(NAME, "blocked", "member", f"{name}/pods", (message,), reason="AdoptionConflict")
    ]


def initiation_prerequisites(name: str, hosts: Sequence[str], view: ReplicaSetView) -> list[Action]:
    """Return the actions that must complete before a replica set can be initiated.

    A new StatefulSet may reuse old volumes. All hosts are therefore started and queried first, so
    that an existing replica set is not initiated twice.
    """
    if start := _scale_up_to(name, view.pods, view.pods_needed if view.stranded else len(hosts)):
        return [start]
    if view.stranded:
        return [_reload(name, view)]
    unreachable = [host for host in hosts if host not in view.reachable]
    message = (
        "until it responds: it may hold an existing configuration"
        if view.reachable
        else "until it responds"
    )
    if view.reachable and view.pods is not None:
        message += "; to skip it, lower members and scale the StatefulSet down"
    return [_wait(name, host, "Progressing", message) for host in unreachable[:1]]


def _scale_up_to(name: str, pods: PodCounts | None, replicas: int) -> Action | None:
    """Plan scaling the StatefulSet up to ``replicas`` in one step.

    After a reinstall on old volumes, a single pod could not elect a primary. Returns ``None`` if
    there are enough pods or this resource does not control the StatefulSet.
    """
    if pods is None or pods.owner or pods.desired >= replicas:
        return None
    return msgspec.structs.replace(_pods(name, pods, replicas), prerequisite=True)


def _reload(name: str, view: ReplicaSetView) -> Action:
    """Plan a forced reload of the stored configuration once all its members are reachable."""
    unreachable = [host for host in view.configured if host not in view.reachable]
    if unreachable:
        message = f"until it responds: it is listed in the configuration of {view.stranded}"
        return _wait(name, unreachable[0], "NoPrimary", message)
    message = "the server did not recognize itself as a member at startup"
    target = f"{name}/{view.stranded}"
    return Action(NAME, "update", "configuration", target, (message,), reason="NoPrimary")


def health(desired: int, view: ReplicaSetView) -> SystemHealth:
    """Compute the health of a replica set from its member states."""
    healthy = view.healthy()
    if not view.states and not view.stranded:
        return SystemHealth(0, desired, "Progressing", "the replica set is not initiated yet")
    if view.primary is None:
        return SystemHealth(len(healthy), desired, "NoPrimary", "the replica set has no primary")
    if view.blocked:
        message = f"writes are blocked: unblock them with {view.blocked}"
        return SystemHealth(len(healthy), desired, "NoPrimary", message)
    behind = sorted(f"{h} is {s}" for h, s in view.states.items() if s not in HEALTHY)
    if behind:
        return SystemHealth(len(healthy), desired, _unhealthy_reason(view), "; ".join(behind))
    if view.learners:
        voting = len(healthy) - view.learners
        return SystemHealth(voting, desired, "ScalingInProgress", "a new member does not vote yet")
    return SystemHealth(len(healthy), desired)


def is_critical(view: ReplicaSetView) -> bool:
    """Return whether a multi-member replica set would lack a majority after one more failure."""
    return len(view.states) > 1 and len(view.healthy()) <= len(view.states) // 2 + 1


def _unhealthy_reason(view: ReplicaSetView) -> Reason:
    """Return ScalingInProgress if all unhealthy members are joining, else MemberNotSynced."""
    behind = [state for state in view.states.values() if state not in HEALTHY]
    return "ScalingInProgress" if JOINING.issuperset(behind) else "MemberNotSynced"


def _rename(name: str, desired: Sequence[str], view: ReplicaSetView) -> Action | None:
    """Plan restoring a member's declared host name in the replica set configuration."""
    for host in desired:
        if host in view.renamed and view.primary is not None:
            return _action(
                "update", "member", f"{name}/{host}", f"host: {view.renamed[host]} -> {host}"
            )
    return None


def _promote(name: str, _: Sequence[str], view: ReplicaSetView) -> Action | None:
    if not view.promotable or view.renamed:
        return None
    return _action("create", "vote", f"{name}/{view.promotable[0]}")


def _shrink(name: str, desired: Sequence[str], view: ReplicaSetView) -> Action | None:
    surplus = [host for host in view.states if host not in desired]
    if not surplus:
        return None
    dead = [host for host in surplus if view.states[host] not in HEALTHY]
    leaving = (dead or surplus)[-1]
    if view.primary is None:
        return _wait(name, leaving, "NoPrimary", "for a primary before a member is removed")
    # When replacing a healthy member, add and sync its successor before removing it.
    if not dead and len(view.states) <= min(len(desired), MAX_MEMBERS - 1):
        return _grow(name, desired, view)
    if not dead and view.learners:
        return _wait(name, leaving, "ScalingInProgress", "until the newest member votes")
    return _remove(name, leaving, view)


def _remove(name: str, leaving: str, view: ReplicaSetView) -> Action:
    if 2 * len(view.healthy(without=leaving)) <= len(view.states) - 1:
        message = "until a majority of the remaining members is healthy"
        return _wait(name, leaving, "MemberNotSynced", message)
    if leaving == view.primary:
        return _action("update", "primary", f"{name}/{leaving}", "steps down before it is removed")
    return _action("delete", "member", f"{name}/{leaving}")


def _drop_pod(name: str, desired: Sequence[str], view: ReplicaSetView) -> Action | None:
    pods = view.pods
    # Without a primary the member list may be incomplete, so no pod is removed.
    if pods is None or view.primary is None or pods.desired <= len(desired):
        return None
    return _pods(name, pods, pods.desired - 1)


def _grow(name: str, desired: Sequence[str], view: ReplicaSetView) -> Action | None:
    missing = [host for host in desired if host not in view.states]
    if not missing or not view.states:
        return None
    joining = missing[0]
    if len(view.healthy()) < len(view.states) or view.primary is None:
        reason: Reason = _unhealthy_reason(view) if view.primary else "NoPrimary"
        return _wait(name, joining, reason, "until all existing members are in sync")
    if view.learners:
        return _wait(name, joining, "ScalingInProgress", "until the previously added member votes")
    pods = view.pods
    if pods is not None and pods.desired <= desired.index(joining):
        return _pods(name, pods, pods.desired + 1)
    if joining not in view.reachable:
        return _wait(name, joining, "ScalingInProgress", "until it responds")
    return _action("create", "member", f"{name}/{joining}")


def _pods(name: str, pods: PodCounts, replicas: int) -> Action:
    if pods.present != pods.desired:
        message = f"until {pods.desired} pods exist, currently {pods.present}"
        return _wait(name, "pods", "ScalingInProgress", message)
    change = (f"replicas: {pods.desired} -> {replicas}",)
    return Action(NAME, "update", "pods", name, change, {"replicas": replicas}, "ScalingInProgress")


def _action(verb: Verb, kind: str, name: str, *changes: str) -> Action:
    return Action(NAME, verb, kind, name, changes, reason="ScalingInProgress")


def _wait(name: str, target: str, reason: Reason, message: str) -> Action:
    return Action(NAME, "waiting", "member", f"{name}/{target}", (message,), reason=reason)
