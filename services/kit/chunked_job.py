"""Jobs that write too many documents for one transaction, and so run in several passes.

Each pass is one transaction limited by a `write_budget`. The first pass runs in a message handler.
If work remains, the job stores an intent (a record of unfinished work). A background task,
`intents.Sweeper`, finds the intent and runs the other passes.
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
        """Process one chunk in the caller's transaction, and return whether the job is complete.

        Remaining chunks are scheduled to run in the background. `subject` is the ID of the record
        that the job concerns, such as a deleted event.
        """
        with write_budget.limited() as budget:
            await self.work(subject)
        await self.intents.close(self.kind, subject)
        if budget.is_exceeded:
            await self.intents.open(self.kind, subject)
        return not budget.is_exceeded

    async def recover(self, subject: str, _intent: Mapping[str, Any]) -> None:
        """Process the remaining chunks of an unfinished job, each in its own transaction."""
        while not await self.transaction(partial(self.run_pass, subject)):
            pass
