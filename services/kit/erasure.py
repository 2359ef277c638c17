"""Erases a deleted user's data from one service and publishes a `UserErased` report.

Each service implements `PersonalData`. The first pass runs in the transaction of the
``user.deleted`` message and stores an intent (a record of unfinished work). After a grace period,
the background `Sweeper` erases again, to remove data written by requests that were in flight.

If the data exceeds the `write_budget` of one transaction, the sweeper continues in further passes.
The last pass publishes the report (ADR 45).
"""

from collections import Counter
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, Protocol

import msgspec

from services.contracts.messages import RetainedData, UserErased
from services.contracts.personal_data import ExportLine
from services.kit.runtime import write_budget
from services.kit.storage.ports import Intents, Outbox, Transaction

ERASURE = "erasure"
EVENT_ERASURE = "event erasure"


class Erased(msgspec.Struct, frozen=True):
    """The result of an erasure: deleted record counts by category, and the retained records."""

    removed: dict[str, int]
    retained: Sequence[RetainedData] = ()

    def plus(self, other: "Erased") -> "Erased":
        """Return the sum of this and another result's counts of deleted and retained records."""
        removed = Counter(self.removed)
        counts = Counter[tuple[str, str]]()
        removed.update(other.removed)
        for record in (*self.retained, *other.retained):
            counts[record.kind, record.reason] += record.count
        retained = [
            RetainedData(kind=kind, count=count, reason=reason)
            for (kind, reason), count in counts.items()
        ]
        return Erased(dict(removed), retained)


class _Progress(msgspec.Struct, frozen=True):
    """The progress of erasing one user's data.

    ``unreported`` holds the record counts so far. It is ``None`` once the `UserErased` message with
    these counts is in the outbox.
    """

    unreported: Erased | None
    is_done: bool = False


class PersonalData(Protocol):
    """Exports and erases the personal data that one service stores."""

    def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the user's stored records and references to the user's pictures."""
        ...

    async def erase(self, user_id: str) -> Erased:
        """Delete a user's data in the current transaction, and return the counts of this pass.

        Must be idempotent. Data of unbounded size must be deleted within the `write_budget`.
        """
        ...


@dataclass(frozen=True)
class CombinedData:
    """The personal data of several features of one service."""

    features: Sequence[PersonalData]

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the records of each feature in turn."""
        for feature in self.features:
            async for line in feature.export(user_id):
                yield line

    async def erase(self, user_id: str) -> Erased:
        """Erase the data of each feature, and return the sum of their counts."""
        erased = Erased({})
        for feature in self.features:
            erased = erased.plus(await feature.erase(user_id))
        return erased


class Tombstones(Protocol):
    """Records deleted users, so that late messages and requests cannot recreate their data."""

    async def add(self, user_id: str) -> None:
        """Record that a user was deleted."""
        ...


@dataclass(frozen=True)
class Erasure:
    """Erases deleted users' data from one service.

    Args:
        service: Service name for the report.
        data: The service's personal data.
        tombstones: Records the deleted users.
        outbox: Publishes the report.
        intents: Schedules the follow-up passes.
        transaction: Runs each follow-up pass.
    """

    service: str
    data: PersonalData
    tombstones: Tombstones
    outbox: Outbox
    intents: Intents
    transaction: Transaction

    async def user_deleted(self, user_id: str) -> None:
        """Mark a user as deleted and erase as much of their data as fits in this transaction.

        A background job later erases any remaining data.
        """
        await self.tombstones.add(user_id)
        progress = await self._run_pass(user_id, _Progress(unreported=Erased({})))
        await self._save_progress(user_id, progress)

    async def recover(self, user_id: str, intent: Mapping[str, Any]) -> None:
        """Erase user data that the first pass left or that in-flight requests wrote later."""

        async def work(before: _Progress) -> _Progress:
            if not await self.intents.exists(ERASURE, user_id):  # Another sweeper has finished.
                return _Progress(None, is_done=True)
            after = await self._run_pass(user_id, before)
            await self.intents.close(ERASURE, user_id)
            if not after.is_done:  # Save a new timestamp, so the job does not look abandoned.
                await self._save_progress(user_id, after)
            return after

        await self.outbox.erase_bodies(user_id)
        progress = _Progress(msgspec.convert(intent.get("unreported"), Erased | None))
        while not progress.is_done:
            progress = await self.transaction(partial(work, progress))

    async def _save_progress(self, user_id: str, progress: _Progress) -> None:
        unreported = msgspec.to_builtins(progress.unreported)
        await self.intents.open(ERASURE, user_id, unreported=unreported)

    async def _run_pass(self, user_id: str, before: _Progress) -> _Progress:
        """Erase one transaction's worth of user data, and publish `UserErased` when done."""
        with write_budget.limited() as budget:
            erased = await self.data.erase(user_id)
        total = None if before.unreported is None else before.unreported.plus(erased)
        if budget.is_exceeded:
            return _Progress(total)
        if total is not None:
            report = UserErased(
                user_id=user_id,
                service=self.service,
                removed=total.removed,
                retained=list(total.retained),
            )
            await self.outbox.append(report, key=user_id, version=1)
        return _Progress(None, is_done=True)
