"""Runs the writes of the interactions service in single or grouped transactions."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from services.contracts.errors import ConflictError
from services.interactions.application.ports import Relation
from services.kit.storage.ports import GroupTransaction, Transaction


@dataclass(frozen=True, kw_only=True)
class Transactions:
    """The two ways to commit work to the database.

    Attributes:
        single: runs the work in a transaction of its own.
        grouped: commits concurrent short writes together (group commit), which avoids conflicts on
            a popular event or organization. Work in a group does not see the group's other inserts.
    """

    single: Transaction
    grouped: GroupTransaction

    async def add_once(
        self, relation: Relation[str], target: str, user_id: str, add: Callable[[], Awaitable[None]]
    ) -> bool:
        """Run `add` in a transaction to store a like or follow. Return False for a duplicate."""
        if await relation.exists(target, user_id):
            return False
        try:
            await self.grouped(add)
        except ConflictError as error:
            if error.code != "no-change":
                raise
        else:
            return True

        # A failover could still roll back the duplicate. Check again in a transaction, whose commit
        # waits until the data it read is replicated to a majority.
        async def add_if_missing() -> bool:
            if await relation.exists(target, user_id):
                return False
            await add()
            return True

        return await self.single(add_if_missing)
