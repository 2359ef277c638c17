"""The inventory of objects that a resource owns, as ``system/kind/name`` entries."""

from collections.abc import Collection, Iterable
from typing import Protocol

from eventonight_operator.engine.plan import Key


class Inventory(Protocol):
    """Record of the objects that a resource manages, as ``system/kind/name`` entries.

    An entry is stored before its object is created, so that a crash leaves no untracked object.
    """

    async def entries(self) -> frozenset[str]:
        """Return the inventory entries of all created and adopted objects."""
        ...

    async def adopted(self) -> frozenset[str]:
        """Return the IDs of adopted objects, which existed before the operator managed them.

        The operator never deletes adopted objects.
        """
        ...

    async def replace(self, system: str, own: frozenset[str], adopted: frozenset[str]) -> None:
        """Replace the list of objects that the resource manages in one system.

        Args:
            system: Name of the system, such as ``rabbitmq``.
            own: ``system/kind/name`` IDs of all managed objects.
            adopted: The subset of ``own`` that the operator did not create.
        """
        ...


class InMemoryInventory:
    """An inventory of owned objects that is not persisted."""

    def __init__(self) -> None:
        self._entries: frozenset[str] = frozenset()
        self._adopted: frozenset[str] = frozenset()

    async def entries(self) -> frozenset[str]:
        """Return the inventory entries of all created and adopted objects."""
        return self._entries

    async def adopted(self) -> frozenset[str]:
        """Return the IDs of the managed objects that the operator did not create itself."""
        return self._adopted

    async def replace(self, system: str, own: frozenset[str], adopted: frozenset[str]) -> None:
        """Replace one system's lists of managed objects and of adopted (pre-existing) objects."""
        self._entries = replaced(self._entries, system, own)
        self._adopted = replaced(self._adopted, system, adopted)


def entry(system: str, kind: str, name: str) -> str:
    """Return an object's inventory entry, ``system/kind/name``."""
    return f"{system}/{kind}/{name}"


def key_of(entry_id: str) -> Key:
    """Return the kind and name of an inventory entry."""
    _, kind, name = entry_id.split("/", 2)
    return kind, name


def names(entries: Iterable[str], system: str, kind: str) -> set[str]:
    """Return the object names of the inventory entries with the given system and kind."""
    prefix = f"{system}/{kind}/"
    return {entry_id.removeprefix(prefix) for entry_id in entries if entry_id.startswith(prefix)}


def replaced(entries: frozenset[str], system: str, own: frozenset[str]) -> frozenset[str]:
    """Return a copy of the inventory with one system's entries replaced."""
    return (entries - entries_for_system(entries, system)) | own


def entries_for_system(entries: Collection[str], system: str) -> frozenset[str]:
    """Return the inventory entries that belong to one system."""
    return frozenset(entry_id for entry_id in entries if entry_id.startswith(f"{system}/"))
