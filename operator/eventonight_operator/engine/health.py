"""Runtime health of a managed system, independent of whether it matches the spec."""

import msgspec

from eventonight_operator.spec.status import Reason


class SystemHealth(msgspec.Struct, frozen=True):
    """Runtime health of a managed system.

    Args:
        ready: Number of healthy components (members, queues or services).
        desired: Desired number of components.
        reason: ``AllReady``, or the condition reason for the problem.
        message: Human-readable description of the problem.
        working: Whether the system still serves requests despite the problem.
        components: Name, ready count and desired count of each separately reported component.
        critical: Number of replica sets or queues that have lost quorum or are one failure away.
        shards: Name and shard of each database that is in a sharded cluster.
    """

    ready: int = 0
    desired: int = 0
    reason: Reason = "AllReady"
    message: str = ""
    working: bool = True
    components: tuple[tuple[str, int, int], ...] = ()
    critical: int = 0
    shards: tuple[tuple[str, str], ...] = ()
