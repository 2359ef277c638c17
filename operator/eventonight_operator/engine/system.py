"""The interface through which the operator reconciles each managed system."""

from collections.abc import Collection, Mapping
from typing import Protocol

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.ownership import OwnerMarker
from eventonight_operator.engine.plan import Action, Objects


class System(Protocol):
    """A managed system, such as MongoDB or Keycloak, that is reconciled to a desired state."""

    name: str
    # True if the operator stores its own ownership records (`OwnerMarker`) in the system. False for
    # Kubernetes objects, which have owner references or labels instead.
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
        """Return the ID of the object that the resource must own to apply an action.

        For example, changing a permission requires owning its user. The ID has the form
        ``system/kind/name``. Returns ``None`` if the action needs no ownership check.
        """
        ...

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:
        """Return the stored ownership record of each declared object that can have one.

        Unmarked objects map to ``None``. Objects whose record cannot be read are omitted.
        """
        ...

    def marker_entry(self, entry_id: str) -> str:
        """Return the ID of the object that stores the ownership record for the given object.

        For example, a queue's owner is recorded on its vhost. IDs are ``system/kind/name``.
        """
        ...

    def health(self, observed: Objects) -> SystemHealth:
        """Compute the system's health from its observed objects."""
        ...
