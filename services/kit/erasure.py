"""Erasure: deletes what a context keeps of a deleted user, and reports it.

A context says what it keeps and how that is deleted (`PersonalData`); when, how often and who hears
of it is here. A request of the user may still be under way during the first erasure, so an intent
has the sweeper erase once more, a grace period later. What is too much for one transaction is left
to that, too: it goes pass by pass (`write_budget`), and the last pass reports.
What people did about a deleted event goes in such passes, without a report (`multi_pass`).
"""

from collections import Counter
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, Protocol

import msgspec

from services.contracts.messages import Kept, UserErased
from services.contracts.personal_data import ExportLine
from services.kit.runtime import write_budget
from services.kit.storage.ports import Intents, Outbox, Transaction

ERASURE = "erasure"
EVENT_ERASURE = "event erasure"


class Erased(msgspec.Struct, frozen=True):
    """How much was deleted, by kind, and what stays and why."""

    removed: dict[str, int]
    kept: Sequence[Kept] = ()

    def plus(self, other: "Erased") -> "Erased":
        """Return what two passes did together."""
        removed = Counter(self.removed)
        kept = Counter[tuple[str, str]]()
        removed.update(other.removed)
        for one in (*self.kept, *other.kept):
            kept[one.kind, one.reason] += one.count
        stays = [Kept(kind=kind, count=count, reason=why) for (kind, why), count in kept.items()]
        return Erased(dict(removed), stays)


class _Progress(msgspec.Struct, frozen=True):
    """How far an erasure is; ``unreported`` is ``None`` once the report has gone."""

    unreported: Erased | None
    is_done: bool = False


class PersonalData(Protocol):
    """What a context keeps of people."""

    def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what is kept of a user, and which pictures belong to it."""
        ...

    async def erase(self, user_id: str) -> Erased:
        """Delete what is kept of a user; inside a transaction, and safe to be done again.

        What a user can have any number of goes by `write_budget`; counts are those of this pass.
        """
        ...


class Tombstones(Protocol):
    """Marks of deleted users: late messages and requests must not recreate their data."""

    async def add(self, user_id: str) -> None:
        """Store a user's tombstone."""
        ...


@dataclass(frozen=True)
class Erasure:
    """Erases one context's data of deleted users.

    Args:
        service: the context's name, as the report has it.
        data: what it keeps.
        tombstones: of this context.
        outbox: takes the report.
        intents: have the erasure done once more.
        transaction: in which that is done.
    """

    service: str
    data: PersonalData
    tombstones: Tombstones
    outbox: Outbox
    intents: Intents
    transaction: Transaction

    async def user_deleted(self, user_id: str) -> None:
        """Erase a user's data, or the first of very much; inside the caller's transaction."""
        await self.tombstones.add(user_id)
        progress = await self._pass(user_id, _Progress(unreported=Erased({})))
        await self._note(user_id, progress)

    async def recover(self, user_id: str, intent: Mapping[str, Any]) -> None:
        """Erase what the first pass left, and what a request wrote that was under way during it."""

        async def work(before: _Progress) -> _Progress:
            if not await self.intents.exists(ERASURE, user_id):  # another sweeper finished it
                return _Progress(None, is_done=True)
            after = await self._pass(user_id, before)
            await self.intents.close(ERASURE, user_id)
            if not after.is_done:  # anew, so that no other sweeper takes this one for dead
                await self._note(user_id, after)
            return after

        progress = _Progress(msgspec.convert(intent.get("unreported"), Erased | None))
        while not progress.is_done:
            progress = await self.transaction(partial(work, progress))

    async def _note(self, user_id: str, progress: _Progress) -> None:
        unreported = msgspec.to_builtins(progress.unreported)
        await self.intents.open(ERASURE, user_id, unreported=unreported)

    async def _pass(self, user_id: str, before: _Progress) -> _Progress:
        """Erase what one transaction can, and append the report with the last of it."""
        with write_budget.limited() as budget:
            erased = await self.data.erase(user_id)
        total = None if before.unreported is None else before.unreported.plus(erased)
        if budget.is_exceeded:
            return _Progress(total)
        if total is not None:
            report = UserErased(
                user_id=user_id, service=self.service, removed=total.removed, kept=list(total.kept)
            )
            await self.outbox.append(report, key=user_id, version=1)
        return _Progress(None, is_done=True)
