"""Storage protocols shared by the use cases of all services.

The protocols do not depend on a driver, so use cases can run against MongoDB or in-memory fakes.
"""

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from typing import Protocol, TypeVar

from services.contracts.messages import Message, RestrictionUpdated
from services.contracts.moderation import ActiveRestrictions, TargetType
from services.kit.storage.models import Block, Change

T = TypeVar("T")


class Transaction(Protocol):
    """Runs a function in an atomic database transaction.

    The function is retried after a write conflict. It must therefore not call external systems, and
    must itself read all data that its decisions depend on.
    """

    async def __call__(self, work: Callable[[], Awaitable[T]]) -> T:
        """Run the work and return its result once its writes are majority-committed."""
        ...


class GroupTransaction(Transaction, Protocol):
    """A transaction that commits the work of concurrent callers together.

    The work cannot read its own buffered writes, so it is not interchangeable with the work of a
    plain `Transaction`.
    """

    @property
    def max_group_size(self) -> int:
        """The maximum number of callers that share one commit."""
        ...


class Outbox(Protocol):
    """Stores broker messages that are published after the current transaction commits."""

    async def append(
        self, *messages: Message, key: str, version: int, subjects: Sequence[str] = ()
    ) -> None:
        """Store messages about one aggregate, in delivery order.

        `key` is the aggregate's ID, and `version` is its version after the change. Messages with
        the same key are published in version order.
        `subjects` are further IDs whose deletion erases the retained messages.
        """
        ...

    async def erase_bodies(self, subject: str) -> None:
        """Erase the retained messages about a deleted record. Call this outside a transaction."""
        ...


class Intents(Protocol):
    """Durable records of operations that span several systems, used for crash recovery."""

    def hold(self, kind: str, subject: str) -> AbstractAsyncContextManager[None]:
        """Return a context manager that locks one operation across all service instances.

        Args:
            kind: The type of operation, such as an avatar change.
            subject: The ID of the record that the operation changes.
        """
        ...

    async def open(self, kind: str, subject: str, **data: object) -> None:
        """Record that an operation has started, with the data needed to recover it after a crash.

        An existing record (intent) for the same kind and subject keeps its data.

        Raises:
            UnavailableError: An earlier attempt is currently being recovered.
        """
        ...

    async def close(self, kind: str, subject: str) -> bool:
        """Delete an operation's recovery record. Return ``False`` if it is gone or in recovery."""
        ...

    async def exists(self, kind: str, subject: str) -> bool:
        """Return whether an operation of type `kind` is unfinished for the record ID `subject`."""
        ...


class Replica(Protocol[T]):
    """A local, versioned copy of records that another service owns."""

    async def get(self, key: str) -> T | None:
        """Return the record with this ID, or ``None`` if there is none."""
        ...

    async def get_many(self, keys: Sequence[str]) -> Mapping[str, T]:
        """Return the records by ID, omitting unknown IDs."""
        ...

    async def put(self, key: str, value: T, version: int) -> T | None:
        """Store a record unless it was deleted. An older version only fills in missing fields.

        Returns:
            The stored record, or ``None`` if it was deleted.
        """
        ...

    async def put_many(self, copies: Sequence[tuple[str, T, int]]) -> None:
        """Store (ID, record, version) tuples like `put`. The caller excludes deleted records."""
        ...

    async def replace_many(self, copies: Sequence[tuple[str, T, int]]) -> Sequence[Change[T]]:
        """Store the highest version of each record, and return the resulting changes.

        `copies` holds (ID, record, version) tuples. The caller must exclude deleted records.
        """
        ...

    async def delete(self, key: str) -> int:
        """Delete a record, leave a tombstone, and return the number deleted (0 or 1)."""
        ...

    async def deleted(self, *keys: str) -> Collection[str]:
        """Return the IDs among `keys` that have a deletion tombstone."""
        ...

    async def is_deleted(self, key: str) -> bool:
        """Return whether the ID has a deletion tombstone."""
        ...


class Restrictions(Protocol):
    """A local copy of the moderation measures that the users service owns."""

    @property
    def active(self) -> ActiveRestrictions:
        """The restrictions in force, as stored about a second ago."""
        ...

    async def apply(self, message: RestrictionUpdated, version: int) -> None:
        """Store a target's measures, unless a newer version is stored."""
        ...

    async def measures(self, target_type: TargetType, target_id: str) -> frozenset[str]:
        """Read a target's measures from the database, in the current transaction."""
        ...


class Blocks(Protocol):
    """A local copy of the user blocks that the interactions service owns."""

    async def set_block(
        self, blocker_id: str, blocked_id: str, version: int, *, active: bool
    ) -> None:
        """Record that one user blocked or unblocked another, unless either user was deleted."""
        ...

    async def between(self, user_id: str, other_id: str, /) -> Sequence[Block]:
        """Return the active blocks between two users, in either direction."""
        ...

    async def among(self, pairs: Sequence[tuple[str, str]]) -> Sequence[Block]:
        """Return the active blocks within each pair of users, in one query."""
        ...

    async def list_for_user(self, user_id: str) -> Sequence[Block]:
        """Return up to 5,000 active blocks in which the user is the blocker or is blocked."""
        ...

    async def delete_for_user(self, user_id: str) -> int:
        """Delete blocks by or against a user, up to the transaction's write limit.

        Returns:
            The number of blocks deleted.
        """
        ...
