"""The resource's status as it is kept: its inventory is written at once, the rest if changed."""

import asyncio
from typing import Any

import msgspec

from eventonight_operator.engine.inventory import of_system, replaced
from eventonight_operator.kube.client import Kube
from eventonight_operator.spec.status import Status, read
from eventonight_operator.status import status_fields

Document = dict[str, Any]


class StatusStore:
    """The status of one resource; also the inventory of what is its own.

    Args:
        kube: the API.
        name: the resource's name.
        document: the resource as read.
    """

    def __init__(self, kube: Kube, name: str, document: Document) -> None:
        self._kube = kube
        self._name = name
        self._lock = asyncio.Lock()
        self._stored: Document = document.get("status") or {}
        self.status: Status = read(document)

    def refreshed(self, document: Document) -> None:
        """Note the resource as it was read now, whoever changed it."""
        self._stored = document.get("status") or {}

    async def entries(self) -> frozenset[str]:
        """Return what is ours, made or adopted."""
        return frozenset(self.status.inventory)

    async def adopted(self) -> frozenset[str]:
        """Return what of it was adopted."""
        return frozenset(self.status.adopted)

    async def replace(self, system: str, own: frozenset[str], adopted: frozenset[str]) -> None:
        """Remember exactly these of a system, and which were adopted; what others own stays."""
        async with self._lock:
            remembered = {
                "inventory": sorted(replaced(await self.entries(), system, own)),
                "adopted": sorted(replaced(await self.adopted(), system, adopted)),
            }
            await self._remember(remembered)

    def is_elsewhere(self, servers: frozenset[str], system: str) -> bool:
        """Tell whether a system's entries speak of other servers than these, or of none yet."""
        return of_system(self.status.servers, system) != of_system(servers, system)

    async def point_at(self, servers: frozenset[str], system: str) -> None:
        """Remember that a system's entries speak of its part of these servers."""
        async with self._lock:
            known = replaced(frozenset(self.status.servers), system, of_system(servers, system))
            await self._remember({"servers": sorted(known)})

    async def _remember(self, fields: dict[str, list[str]]) -> None:
        found = await self._kube.merge("EvenToNight", self._name, {"status": fields}, part="status")
        self._stored = found.get("status") or {}
        self.status = msgspec.structs.replace(self.status, **fields)

    async def save(self, wanted: Status) -> bool:
        """Write the status if it is not what is stored; return whether it was written."""
        async with self._lock:
            wanted = msgspec.structs.replace(
                wanted,
                inventory=self.status.inventory,
                adopted=self.status.adopted,
                servers=self.status.servers,
            )
            change = status_fields.change(self._stored, status_fields.written(wanted))
            self.status = wanted
            if not change:
                return False
            body = {"status": change}
            found = await self._kube.merge("EvenToNight", self._name, body, part="status")
            self._stored = found.get("status") or {}
            return True
