"""Logs the changes of barred lists, and repeats those that a restore lost."""

from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.kit.storage.revocations import RevocationRecords, Revocations
from services.ticketing.barred_list import domain
from services.ticketing.barred_list.domain import Bar
from services.ticketing.barred_list.storage import MongoBars
from services.ticketing.core.storage.user_digests import UserDigests


@dataclass(frozen=True, kw_only=True)
class BarWriter:
    """Changes entries in the caller's transaction, so that a restore cannot undo the change."""

    bars: MongoBars
    added: RevocationRecords[Bar]
    lifted: Revocations
    digests: UserDigests
    transaction: Transaction
    clock: Clock = utc_now

    async def save(self, bar: Bar) -> None:
        """Store a new or extended entry. The log gets only its dates and hashes."""
        await self.bars.save(bar)
        await self.added.add(domain.with_user_ids(bar, self.digests.of))

    async def delete(self, bar_id: str) -> None:
        """Delete an entry. Its ID is never used again."""
        await self.bars.delete(bar_id)
        await self.lifted.add(bar_id)

    async def reapply_revocations(self, _: Restore, report: Report) -> None:
        """Delete the entries that were lifted after a restore's target, and add the later ones."""
        lifted_ids = {bar_id async for bar_id in self.lifted.restored()}
        for bar_id in lifted_ids:
            if await self.bars.get(bar_id):
                await self.transaction(partial(self.delete, bar_id))
        logged = [
            bar
            async for bar in self.added.restored()
            if bar.id not in lifted_ids and self.clock() < bar.expires_at
        ]
        user_ids = await self.digests.user_ids({key for bar in logged for key in bar.keys})
        for bar in logged:
            if await self.transaction(partial(self._add, domain.with_user_ids(bar, user_ids.get))):
                detail = f"The list of {bar.organization_id} has this entry without a name."
                await report(Finding(kind="bar repeated", subject=bar.id, detail=detail))

    async def _add(self, bar: Bar) -> bool:
        """Add or extend an entry of an existing organization. Return whether it has no name."""
        if not await self.bars.try_lock(bar.organization_id):
            return False
        if stored := await self.bars.get(bar.id):
            bar = domain.merged(replace(bar, subject_id=None), stored)
        await self.bars.save(bar)
        return not bar.name
