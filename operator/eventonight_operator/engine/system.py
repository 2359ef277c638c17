"""The interface through which the operator reconciles each managed system."""

from collections.abc import Collection, Mapping
from typing import Protocol

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.ownership import OwnerMarker
from eventonight_operator.engine.plan import Action, Objects


class System(Protocol):
    """A managed system, such as MongoDB or Keycloak, that is reconciled to a desired state."""

    name: str
    # True if ownership is stored in owner markers. Kubernetes objects use owner references.
    uses_markers: bool

    async def desired(self) -> Objects:
        """Return all objects that should exist according to the spec."""
        ...

    async def observe(self) -> Objects:
        """Read the objects that currently exist in the system."""
        ...

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the actions that turn the observed state into the desired state, without I/O."""
        ...

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the actions that delete the resource's objects, without performing I/O."""
        ...

    async def check(self, action: Action) -> None:
        """Validate an action for a dry run, raising like `apply` if its Secret is unusable."""
        ...

    async def apply(self, action: Action) -> None:
        """Apply one planned action. Must be idempotent."""
        ...

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory entries of the objects declared in the spec."""
        ...

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that exist but are not owned by the resource."""
        ...

    def owning_entry(self, action: Action) -> str | None:
        """Return the inventory entry an action affects, or ``None`` if ownership is irrelevant."""
        ...

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:
        """Return the owner marker of each declared top-level object that is accessible."""
        ...

    def marker_entry(self, entry_id: str) -> str:
        """Return the inventory entry of the object whose owner marker covers the given entry."""
        ...

    def health(self, observed: Objects) -> SystemHealth:
        """Compute the system's health from its observed objects."""
        ...
