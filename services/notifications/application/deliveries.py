"""Sending what users were told and have not read by a channel apart from the app.

Whom news is due to is claimed by one replica at a time. What fails is tried again every quarter of
an hour, and given up after a night.
"""

from abc import ABC, abstractmethod
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from functools import partial
from typing import ClassVar

from prometheus_client import Counter

from services.contracts.errors import UnavailableError
from services.kit import worker_pool
from services.kit.runtime import logs
from services.notifications.application.ports import Ports, Recipient, Recipients
from services.notifications.application.wording import Item
from services.notifications.domain import GROUPED, Channel, Event, Notification, PushedKind

POLL_SECONDS = 2.0
# Mail servers allow a sender few connections.
WORKERS = {"mail": 4, "push": 16}
MAX_ITEMS = 500
MAX_TRIES = 40
# News only while the reader likes the night or has tickets. A cancellation ends the tickets itself.
FOR_THE_INTERESTED = frozenset({"reminder", "event-changed"})
OUTCOMES = ("sent", "needless", "postponed", "given_up")

NEWS = Counter(
    "eventonight_news_total",
    "Notification deliveries: sent, needless (already read or outdated), postponed, given_up.",
    ["channel", "outcome"],
)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class Deliveries(Ports, ABC):
    """The use cases of one channel, on ports."""

    channel: ClassVar[Channel]
    recipients: Recipients

    async def run(self) -> None:
        """Send what is due, until cancelled."""
        for outcome in OUTCOMES:
            # Counters that begin with the first news do not tell of it.
            NEWS.labels(self.channel, outcome)
        await worker_pool.run(self.send_next, size=WORKERS[self.channel], poll_seconds=POLL_SECONDS)

    async def send_next(self) -> bool:
        """Send news to somebody, and return whether it was due to anybody."""
        recipient = await self.recipients.claim()
        if recipient is None:
            return False
        now = self.clock()
        if await self.has_heard(recipient):
            outcome = "needless"
        elif (awake := recipient.preferences.awake(now)) > now:
            await self.recipients.postpone(recipient, awake)
            return True
        else:
            outcome = await self._try(recipient)
        if outcome == "postponed":
            await self.recipients.release(recipient)
        else:
            await self.recipients.finish(recipient, is_sent=outcome == "sent")
        NEWS.labels(self.channel, outcome).inc()
        return True

    async def _try(self, recipient: Recipient) -> str:
        """Send, and return one of `OUTCOMES`."""
        if recipient.tries > MAX_TRIES:  # the process died during the last try
            return "given_up"
        try:
            return "sent" if await self.send(recipient) else "needless"
        except UnavailableError as error:
            log.info("news waits", user_id=recipient.user_id, error=error.message)
        except Exception:  # one reader's news must not hold up that of the others
            log.exception("news cannot be sent", user_id=recipient.user_id)
        return "postponed" if recipient.tries < MAX_TRIES else "given_up"

    async def has_heard(self, _: Recipient, /) -> bool:
        """Tell whether somebody needs nothing by this channel now, read or not."""
        return False

    @abstractmethod
    async def send(self, recipient: Recipient) -> bool:
        """Send somebody what is still news, and return whether there was any.

        Raises:
            UnavailableError: it may go later.
        """

    async def news(self, recipient: Recipient, kinds: Collection[PushedKind]) -> Sequence[Item]:
        """Return what somebody has not read and is still true, the newest first."""
        found = await self._unread(recipient, frozenset(kinds))
        nights = {
            one.id: one.metadata["eventId"] for one in found if one.type in FOR_THE_INTERESTED
        }
        lapsed = await self.interests.lapsed(recipient.user_id, set(nights.values()))
        found = [one for one in found if nights.get(one.id) not in lapsed]
        ids = sorted({one.metadata["eventId"] for one in found if "eventId" in one.metadata})
        events = await self.events.get_many(ids)
        interests = await self.interests.get_many([*filter(None, map(_interest, found))])
        ended = {key for key, interest in interests.items() if not interest.active}
        blocks = await self.blocks.of(recipient.user_id) if found else ()
        apart = {block.other(recipient.user_id) for block in blocks}
        news: dict[tuple[str, ...], Item] = {}
        for one in found:
            event = events.get(one.metadata.get("eventId", ""))
            if _interest(one) not in ended and apart.isdisjoint(one.about) and _is_news(one, event):
                news.setdefault(_topic(one), Item(one.id, one.type, one.metadata, event))
        return list(news.values())

    async def _unread(
        self, recipient: Recipient, kinds: frozenset[PushedKind]
    ) -> Sequence[Notification]:
        """Return the newest that are due; a crowd of likes or sales hides no other kind."""
        read = partial(self.notifications.unread_after, recipient.user_id, recipient.told)
        unread = [*await read(kinds, MAX_ITEMS)]
        if len(unread) == MAX_ITEMS:
            others = await read(kinds - GROUPED, MAX_ITEMS)
            unread += [one for one in others if one.number < unread[-1].number]
        # What came after the claim is due by itself, and would go twice.
        return [one for one in unread if one.number <= recipient.number]


def _topic(one: Notification) -> tuple[str, ...]:
    """Return what is the same for notifications of which the last one says it all."""
    if one.type == "payment-disputed":
        return (one.type, *one.about, one.metadata.get("disputeId", ""))
    return (one.type, *one.about) if one.type == "event-changed" else (one.id,)


def _interest(one: Notification) -> str | None:
    """Return the id of the interest that a notification tells of, which may have ended since."""
    if one.type == "order-confirmed":
        return f"{one.user_id}:{one.metadata.get('eventId')}:{one.metadata.get('orderId')}"
    if one.type == "like":
        return f"{one.metadata.get('userId')}:{one.metadata.get('eventId')}"
    return f"{one.metadata.get('followerId')}:{one.user_id}" if one.type == "follow" else None


def _is_news(one: Notification, event: Event | None) -> bool:
    """Tell whether something is still as it was told, and somebody else's doing."""
    if one.type == "reminder" and event is not None and one.metadata["date"] != event.date:
        return False  # another one comes before the new date
    if one.type in {"reminder", "event-changed", "new_event", "friend-goes"}:
        return event is not None and event.is_public
    if one.type == "order-confirmed":
        return event is None or event.status != "CANCELLED"
    return one.metadata.get("senderId") != one.user_id
