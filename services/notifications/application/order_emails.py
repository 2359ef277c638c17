"""Lists the emails of an order for the administrators' order timeline."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from operator import attrgetter
from typing import Final, Literal, NamedTuple

from services.kit.http.paging import Page, Window, page_from_lookahead
from services.notifications.application.ports import EmailQueue
from services.notifications.domain import EmailRecord

EntryType = Literal["email-queued", "email-sent", "email-failed", "email-skipped"]
FailureReason = Literal["unavailable", "rejected", "expired"]
OUTCOMES: Final[Mapping[str, tuple[EntryType, FailureReason | None]]] = {
    "sent": ("email-sent", None),
    "skipped": ("email-skipped", None),
    "rejected": ("email-failed", "rejected"),
    "failed": ("email-failed", "expired"),
}


class TimelineEntry(NamedTuple):
    """One step in the delivery of an email. `kind` is the email's notification kind."""

    at: datetime
    kind: str
    type: EntryType
    reason: FailureReason | None = None


@dataclass(frozen=True, kw_only=True)
class OrderEmails:
    """Reads the delivery history from the email queue, which retains it for 30 days."""

    queue: EmailQueue

    async def timeline(self, order_id: str, window: Window) -> Page[TimelineEntry]:
        """Return a page of the delivery steps of an order's emails, oldest first."""
        emails = await self.queue.list_for_order(order_id)
        entries = [entry for email in emails for entry in _entries(email)]
        entries.sort(key=attrgetter("at"))
        return page_from_lookahead(entries[window.offset :], window)


def _entries(email: EmailRecord) -> Iterator[TimelineEntry]:
    yield TimelineEntry(email.created_at, email.type, "email-queued")
    if email.attempt_failed_at:
        yield TimelineEntry(email.attempt_failed_at, email.type, "email-failed", "unavailable")
    if email.finished_at and email.outcome in OUTCOMES:
        yield TimelineEntry(email.finished_at, email.type, *OUTCOMES[email.outcome])
