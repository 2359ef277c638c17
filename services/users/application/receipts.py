"""Receipts of deleted accounts: what each service removed or kept, and who has yet to say.

A receipt names nobody. Whoever deleted the account got its unguessable id, and it ends by itself.
"""

import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Protocol

import msgspec

from services.contracts.errors import InvalidError, NotFoundError
from services.contracts.messages import Kept, UserErased
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.tombstones import pseudonym

VALID = timedelta(days=90)
MAX_KINDS = 50


class Report(msgspec.Struct, frozen=True):
    """What one service removed, by kind, and what it kept."""

    service: str
    reported_at: datetime
    removed: dict[str, int]
    kept: list[Kept]


class Receipt(msgspec.Struct, frozen=True, rename="camel"):
    """A receipt; ``subject`` is the mark of who it is about."""

    id: str
    subject: str
    requested_at: datetime
    expires_at: datetime
    expected: Sequence[str]
    reports: Sequence[Report] = ()

    @property
    def waiting_for(self) -> list[str]:
        """The services that have not reported."""
        reported = {report.service for report in self.reports}
        return [name for name in self.expected if name not in reported]


class StoredReceipts(Protocol):
    """The stored receipts."""

    async def insert(self, receipt: Receipt) -> None:
        """Store a new one."""
        ...

    async def get(self, receipt_id: str) -> Receipt | None:
        """Return one, ``None`` where there is none."""
        ...

    async def add(self, subject: str, report: Report) -> None:
        """Add the first report of an expected service."""
        ...


@dataclass(frozen=True)
class Receipts:
    """The use cases, on ports.

    Args:
        stored: where they are kept.
        expected: the services that will report.
    """

    stored: StoredReceipts
    expected: Sequence[str]
    clock: Clock = utc_now

    async def open(self, user_id: str) -> str:
        """Begin the receipt of a user who leaves, in the caller's transaction; return its id."""
        now = self.clock()
        receipt = Receipt(
            id=secrets.token_urlsafe(24),
            subject=pseudonym(user_id),
            requested_at=now,
            expires_at=now + VALID,
            expected=self.expected,
        )
        await self.stored.insert(receipt)
        return receipt.id

    async def collect(self, erased: UserErased) -> None:
        """Add what a service reports; its first word stands.

        Raises:
            InvalidError: it reports more kinds than any service has.
        """
        if len(erased.removed) + len(erased.kept) > MAX_KINDS:
            raise InvalidError(f"removed: at most {MAX_KINDS} kinds", field="removed")
        report = Report(erased.service, self.clock(), erased.removed, erased.kept)
        await self.stored.add(pseudonym(erased.user_id), report)

    async def get(self, receipt_id: str) -> Receipt:
        """Return a receipt.

        Raises:
            NotFoundError: there is none, or no longer.
        """
        found = await self.stored.get(receipt_id)
        if found is None or found.expires_at <= self.clock():
            raise NotFoundError("no such receipt, or no longer")
        return found
