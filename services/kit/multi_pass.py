"""Work on any number of rows: a first pass with its message, the others by the sweeper.

Each pass is one transaction with a `write_budget`; an intent stands while rows are left.
"""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from services.kit.runtime import write_budget
from services.kit.storage.ports import Intents, Transaction

Work = Callable[[str], Awaitable[None]]


@dataclass(frozen=True)
class MultiPass:
    """One kind of such work.

    Args:
        kind: of its intents.
        work: takes a subject's id, and writes within the budget what no pass has written yet.
        intents: have what the first pass left done later.
        transaction: in which that is done.
    """

    kind: str
    work: Work
    intents: Intents
    transaction: Transaction

    async def run_pass(self, subject: str) -> bool:
        """Do one pass in the caller's transaction, and return whether it was the last."""
        with write_budget.limited() as budget:
            await self.work(subject)
        await self.intents.close(self.kind, subject)
        if budget.is_exceeded:
            await self.intents.open(self.kind, subject)
        return not budget.is_exceeded

    async def recover(self, subject: str, _intent: Mapping[str, Any]) -> None:
        """Do what the first pass left."""
        while not await self.transaction(partial(self.run_pass, subject)):
            pass
