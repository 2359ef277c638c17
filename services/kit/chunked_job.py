"""Jobs that write too many documents for one transaction, and so run in several passes.

Each pass is one transaction limited by a `write_budget`. The first pass runs in a message handler.
If work remains, an open intent makes the sweeper run the other passes.
"""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from services.kit.runtime import write_budget
from services.kit.storage.ports import Intents, Transaction

Work = Callable[[str], Awaitable[None]]


@dataclass(frozen=True)
class ChunkedJob:
    """A resumable job that writes one chunk of documents per transaction.

    Args:
        kind: The intent kind that identifies the job.
        work: Takes the subject's ID and processes remaining documents within the write budget.
        intents: Schedules the remaining passes.
        transaction: Runs each remaining pass.
    """

    kind: str
    work: Work
    intents: Intents
    transaction: Transaction

    async def run_pass(self, subject: str) -> bool:
        """Run one pass in the caller's transaction, and return whether the job is complete."""
        with write_budget.limited() as budget:
            await self.work(subject)
        await self.intents.close(self.kind, subject)
        if budget.is_exceeded:
            await self.intents.open(self.kind, subject)
        return not budget.is_exceeded

    async def recover(self, subject: str, _intent: Mapping[str, Any]) -> None:
        """Run the remaining passes, each in its own transaction."""
        while not await self.transaction(partial(self.run_pass, subject)):
            pass
