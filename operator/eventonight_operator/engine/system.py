"""What every outside system is to the operator."""

from collections.abc import Collection, Mapping
from typing import Protocol

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.ownership import Mark
from eventonight_operator.engine.plan import Action, Objects


class System(Protocol):
    """An outside system that is brought to its desired state."""

    name: str
    # Whether owner marks are written on its objects; the cluster's own have owner references.
    marked: bool

    async def desired(self) -> Objects:
        """Return every object that should be there."""
        ...

    async def observe(self) -> Objects:
        """Return the objects that are there."""
        ...

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the steps from observed to desired; pure. ``owned``: the inventory's entries."""
        ...

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the steps that remove what is ours; pure."""
        ...

    async def check(self, action: Action) -> None:
        """Refuse a step, as `apply` would, whose account has a Secret that cannot be used."""
        ...

    async def apply(self, action: Action) -> None:
        """Do one step; doing it again changes nothing."""
        ...

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory's entries of what the resource declares."""
        ...

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that are there and not ours; pure."""
        ...

    def owning_entry(self, action: Action) -> str | None:
        """Return the entry that a step's object belongs to, ``None`` if it is never disputed."""
        ...

    def marks(self, observed: Objects) -> Mapping[str, Mark | None]:
        """Return the owner mark of each declared unit that can be marked now; pure."""
        ...

    def unit(self, claim: str) -> str:
        """Return the entry of the marked object that a claim is inside of, or that it is."""
        ...

    def health(self, observed: Objects) -> SystemHealth:
        """Return how the system fares; pure."""
        ...
