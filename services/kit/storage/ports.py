"""The ports that use cases of every context store their work through, as `Protocol`s.

They know no driver, so that use cases run on a database or on fakes alike. The port of time is
`services.kit.runtime.clock.Clock`.
"""

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from typing import Generic, NamedTuple, Protocol, TypeVar

import msgspec

from services.contracts.messages import Message

T = TypeVar("T")


class Transaction(Protocol):
    """Runs work so that its writes happen together or not at all.

    The work may run more than once (after a write conflict), so it must not call the network and
    must read everything it decides on inside itself.
    """

    async def __call__(self, work: Callable[[], Awaitable[T]]) -> T:
        """Return what the work returns, once its writes are durable on a majority."""
        ...


class Outbox(Protocol):
    """Messages that are published once the transaction around them has committed."""

    async def append(self, *messages: Message, key: str, version: int) -> None:
        """Store the messages of one aggregate's change, in the order in which they are to arrive.

        Order is kept per key, the aggregate's id, by the aggregate's version after the change.
        """
        ...


class Intents(Protocol):
    """Durable records of work that spans several systems; recovery finishes it after a crash."""

    def hold(self, kind: str, subject: str) -> AbstractAsyncContextManager[None]:
        """Return a block that one caller at a time is in for the same matter; the others wait."""
        ...

    async def open(self, kind: str, subject: str, **data: object) -> None:
        """Store an intent, unless it is open, with the data that a recovery needs.

        Raises `UnavailableError` while it is being recovered.
        """
        ...

    async def close(self, kind: str, subject: str) -> bool:
        """Delete an intent; ``False`` if a recovery has begun since it was opened."""
        ...

    async def exists(self, kind: str, subject: str) -> bool:
        """Tell whether an intent is open."""
        ...


class Change(NamedTuple, Generic[T]):
    """A copy as it was, ``None`` if there was none, and as it is now."""

    before: T | None
    after: T


class Replica(Protocol[T]):
    """Copies of what another context publishes, by id: the newest versions, of nobody deleted."""

    async def get(self, key: str) -> T | None:
        """Return a copy, ``None`` where there is none."""
        ...

    async def get_many(self, keys: Sequence[str]) -> Mapping[str, T]:
        """Return the copies that there are, by id."""
        ...

    async def put(self, key: str, value: T, version: int) -> T | None:
        """Store a copy, unless it was deleted; of an older version, only what is not known.

        Returns:
            The copy as it is now, ``None`` if it was deleted.
        """
        ...

    async def replace_many(self, copies: Sequence[tuple[str, T, int]]) -> Sequence[Change[T]]:
        """Store the newest of whole copies, as id, copy and version; tombstones are not asked."""
        ...

    async def delete(self, key: str) -> int:
        """Delete a copy for good and return how many there were."""
        ...

    async def deleted(self, *keys: str) -> Collection[str]:
        """Return those that were deleted, so that nothing new may be made for them."""
        ...

    async def is_deleted(self, key: str) -> bool:
        """Tell whether a copy was deleted, so that nothing new may be made for it."""
        ...


class Block(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Whether somebody blocks somebody."""

    blocker_id: str
    blocked_id: str
    active: bool

    def other(self, user_id: str) -> str:
        """Return the one of the two who is not the user."""
        return self.blocked_id if user_id == self.blocker_id else self.blocker_id


class Blocks(Protocol):
    """The copies of who blocks whom."""

    async def set_block(
        self, blocker_id: str, blocked_id: str, version: int, *, active: bool
    ) -> None:
        """Store whether somebody blocks somebody, unless one of them left."""
        ...

    async def between(self, one: str, other: str) -> Sequence[Block]:
        """Return by whom of two the other is blocked: none, one, or both."""
        ...

    async def among(self, pairs: Sequence[tuple[str, str]]) -> Sequence[Block]:
        """Do what `between` does, for many pairs of users in one read."""
        ...

    async def of(self, user_id: str) -> Sequence[Block]:
        """Return whom somebody blocks, and who blocks them."""
        ...

    async def forget_user(self, user_id: str) -> int:
        """Remove all blocks by and of somebody and return how many there were."""
        ...
