"""Pod counts of the StatefulSet that runs a MongoDB replica set."""

import msgspec


class PodCounts(msgspec.Struct, frozen=True):
    """Pod counts of the StatefulSet that runs a MongoDB replica set.

    Args:
        desired: The StatefulSet's ``spec.replicas``.
        present: The StatefulSet's ``status.replicas``.
        owner: Another EvenToNight resource that controls the StatefulSet, or empty.
    """

    desired: int
    present: int
    owner: str = ""
