"""Values that the storage protocols in `ports.py` return."""

from typing import Generic, NamedTuple, TypeVar

import msgspec

T = TypeVar("T")


class Change(NamedTuple, Generic[T]):
    """A replicated record before and after an update. ``before`` is ``None`` for a new record."""

    before: T | None
    after: T


class Block(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One user's block of another user. ``active`` is false after unblocking."""

    blocker_id: str
    blocked_id: str
    active: bool

    def other(self, user_id: str) -> str:
        """Given one of the two users in this block, return the other user's ID."""
        return self.blocked_id if user_id == self.blocker_id else self.blocker_id
