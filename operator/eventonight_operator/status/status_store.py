"""Persists the resource status. Inventory changes are written immediately."""

import asyncio
from typing import Any

import msgspec

from eventonight_operator.engine.inventory import entries_for_system, replaced
from eventonight_operator.kube.client import Kube
from eventonight_operator.spec.status import Status, read
from eventonight_operator.status import status_fields

Document = dict[str, Any]


class StatusStore:
    """Reads and writes one resource's status, which also holds its inventory of owned objects."""

    def __init__(self, kube: Kube, name: str, document: Document) -> None:
        self._kube = kube
        self._name = name
        self._lock = asyncio.Lock()
        self._stored: Document = document.get("status") or {}
        self.status: Status = read(document)

    def refreshed(self, document: Document) -> None:
        """Use the status of a freshly read resource as the base for the next patch."""
        self._stored = document.get("status") or {}

    async def entries(self) -> frozenset[str]:
        """Return the inventory entries of all created and adopted objects."""
        return frozenset(self.status.inventory)

    async def adopted(self) -> frozenset[str]:
        """Return the IDs of the managed objects that the operator did not create itself."""
        return frozenset(self.status.adopted)

    async def replace(self, system: str, own: frozenset[str], adopted: frozenset[str]) -> None:
        """Save a system's lists of managed and adopted (pre-existing) objects in the status."""
        async with self._lock:
            fields = {
                "inventory": sorted(replaced(await self.entries(), system, own)),
                "adopted": sorted(replaced(await self.adopted(), system, adopted)),
            }
            await self._patch(fields)

    def servers_changed(self, servers: frozenset[str], system: str) -> bool:
        """Return whether a system's servers differ from those recorded in the status."""
        return entries_for_system(self.status.servers, system) != entries_for_system(
            servers, system
        )

    async def record_servers(self, servers: frozenset[str], system: str) -> None:
        """Record in ``status.servers`` the addresses of the servers hosting a system's objects."""
        async with self._lock:
            known = replaced(
                frozenset(self.status.servers), system, entries_for_system(servers, system)
            )
            await self._patch({"servers": sorted(known)})

    async def _patch(self, fields: dict[str, list[str]]) -> None:
        document = await self._kube.merge(
            "EvenToNight", self._name, {"status": fields}, subresource="status"
        )
        self._stored = document.get("status") or {}
        self.status = msgspec.structs.replace(self.status, **fields)

    async def save(self, status: Status) -> bool:
        """Write the resource status if it has changed. Return whether it was written.

        The given ``inventory``, ``adopted`` and ``servers`` fields are ignored. They are written by
        `replace` and `record_servers`.
        """
        async with self._lock:
            status = msgspec.structs.replace(
                status,
                inventory=self.status.inventory,
                adopted=self.status.adopted,
                servers=self.status.servers,
            )
            change = status_fields.merge_patch(self._stored, status_fields.to_document(status))
            self.status = status
            if not change:
                return False
            body = {"status": change}
            document = await self._kube.merge("EvenToNight", self._name, body, subresource="status")
            self._stored = document.get("status") or {}
            return True
