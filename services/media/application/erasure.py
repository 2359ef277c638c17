"""Deletes the pictures of deleted users, events and messages, and exports a user's pictures.

Before deleting, an erasure stores a tombstone object with the number of pictures. A retried erasure
reports the same number, and later uploads for the same owner are rejected.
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
    """How many pictures and resized copies a user, event or message had before its erasure."""

    pictures: int
    variants: int


@dataclass(frozen=True)
class Erasure:
    """Erases and exports pictures. All operations are idempotent."""

    store: Store
    reports: ErasureReports
    clock: Clock = utc_now

    async def user_deleted(self, user_id: str) -> None:
        """Delete a user's pictures and publish ``user.erased``."""
        removed = await self.erase("users", user_id)
        await self.reports.erased(
            UserErased(user_id=user_id, service="media", removed=msgspec.structs.asdict(removed))
        )

    async def erase(self, kind: str, entity_id: str) -> Removed:
        """Delete the pictures of a user, event or message. Return the original object counts."""
        try:
            owner = domain.parse_owner(kind, entity_id)
        except InvalidError:
            return Removed(0, 0)
        removed = await self._get_or_create_tombstone(owner)
        await self.store.delete_all(owner.prefix)
        await self.store.delete_all(owner.variants)
        if kind == "events":
            await self.store.delete_all(owner.access_prefix)
        return removed

    async def _get_or_create_tombstone(self, owner: Owner) -> Removed:
        tombstone = await self.store.get(owner.tombstone_key)
        if tombstone is not None:
            body = b"".join([chunk async for chunk in tombstone.content])
            return msgspec.json.decode(body, type=Removed)
        removed = Removed(
            pictures=len([entry async for entry in self.store.list_objects(owner.prefix)]),
            variants=len([entry async for entry in self.store.list_objects(owner.variants)]),
        )
        await self.store.put(owner.tombstone_key, msgspec.json.encode(removed), "application/json")
        return removed

    async def purge_old_tombstones(self) -> None:
        """Delete expired tombstones periodically, until cancelled."""
        while True:
            await self.purge_once()
            await asyncio.sleep(PURGE_INTERVAL_SECONDS)

    async def purge_once(self) -> int:
        """Delete tombstones older than the retention period, and return how many were deleted."""
        cutoff = self.clock() - RETENTION
        expired_keys = [
            entry.key
            async for entry in self.store.list_objects(f"{domain.TOMBSTONES}/")
            if entry.modified < cutoff
        ]
        for key in expired_keys:
            await self.store.delete(key)
        return len(expired_keys)

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the metadata and object key of each of a user's pictures, for the data export."""
        yield Section(name="pictures", about="Your images. The files are included in this archive.")
        try:
            prefix = domain.parse_owner("users", user_id).prefix
        except InvalidError:
            return
        async for entry in self.store.list_objects(prefix):
            yield Item(
                {"key": entry.key, "bytes": entry.size, "storedAt": instant_text(entry.modified)}
            )
            yield File(key=entry.key, about="an image you uploaded")
