"""Erasure: deletes the pictures of deleted users and events, and exports a user's pictures.

A tombstone is an object that counts what there was before anything was deleted. It keeps the report
right however often an erasure starts again, and late uploads out.
"""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import timedelta

import msgspec

from services.contracts.errors import InvalidError
from services.contracts.messages import UserErased
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.media import domain
from services.media.application.ports import ErasureReports, Store
from services.media.domain import Owner

RETENTION = timedelta(days=30)
PURGE_INTERVAL_SECONDS = 6 * 3600.0


class Removed(msgspec.Struct, frozen=True):
    """How many objects there were to remove."""

    pictures: int
    variants: int


@dataclass(frozen=True)
class Erasure:
    """The use cases, on ports; each is safe to be done again."""

    store: Store
    reports: ErasureReports
    clock: Clock = utc_now

    async def user_deleted(self, user_id: str) -> None:
        """Delete everything of a user and report it."""
        removed = await self.erase("users", user_id)
        await self.reports.erased(
            UserErased(user_id=user_id, service="media", removed=msgspec.structs.asdict(removed))
        )

    async def erase(self, kind: str, entity_id: str) -> Removed:
        """Delete everything of a user or event, and return how much there was at first."""
        try:
            belongs_to = domain.owner(kind, entity_id)
        except InvalidError:
            return Removed(0, 0)
        removed = await self._counted(belongs_to)
        await self.store.delete_all(belongs_to.prefix)
        await self.store.delete_all(belongs_to.variants)
        if kind == "events":
            await self.store.delete_all(belongs_to.access_prefix)
        return removed

    async def _counted(self, belongs_to: Owner) -> Removed:
        said = await self.store.get(belongs_to.tombstone_key)
        if said is not None:
            body = b"".join([chunk async for chunk in said.content])
            return msgspec.json.decode(body, type=Removed)
        removed = Removed(
            pictures=len([one async for one in self.store.listed(belongs_to.prefix)]),
            variants=len([one async for one in self.store.listed(belongs_to.variants)]),
        )
        await self.store.put(
            belongs_to.tombstone_key, msgspec.json.encode(removed), "application/json"
        )
        return removed

    async def purge_old_tombstones(self) -> None:
        """Delete expired tombstones, again and again."""
        while True:
            await self.purge_once()
            await asyncio.sleep(PURGE_INTERVAL_SECONDS)

    async def purge_once(self) -> int:
        """Delete tombstones that no upload can come after any more, and return how many."""
        limit = self.clock() - RETENTION
        old = [
            one.key
            async for one in self.store.listed(f"{domain.TOMBSTONES}/")
            if one.modified < limit
        ]
        for key in old:
            await self.store.delete(key)
        return len(old)

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what is held of a person, and which files belong to it."""
        yield Section(name="pictures", about="Pictures of yours; the files lie beside this one.")
        try:
            prefix = domain.owner("users", user_id).prefix
        except InvalidError:
            return
        async for one in self.store.listed(prefix):
            yield Item({"key": one.key, "bytes": one.size, "storedAt": instant_text(one.modified)})
            yield File(key=one.key, about="a picture of yours")
