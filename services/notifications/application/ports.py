"""What the use cases need from outside."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Protocol

import msgspec

from services.contracts.contact import Contact
from services.contracts.messages import NOBODY
from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Blocks, Replica, Transaction
from services.notifications.application.wording import Words
from services.notifications.domain import (
    CHAT,
    OLDER,
    TRANSACTIONAL,
    Announcement,
    Event,
    Interest,
    Kind,
    List,
    Notification,
    Preferences,
    Privacy,
    Profile,
    PushedKind,
    Subscription,
    notification,
)
from services.notifications.realtime.pushes import Push

NEWER_EVENT = "notification-v2"


class Notifications(Protocol):
    """The stored notifications."""

    async def append(self, news: Sequence[Notification]) -> Sequence[Notification]:
        """Store what is not there yet, each with its user's next number, and return that.

        Args:
            news: at most one for each user.
        """
        ...

    async def page(
        self, user_id: str, version: List, asked: Window, *, unread_only: bool = False
    ) -> Sequence[Notification]:
        """Return a part of a user's list, newest first."""
        ...

    async def before(
        self, user_id: str, number: int | None, limit: int, *, with_blocked: bool = False
    ) -> Sequence[Notification]:
        """Return what came before a number in a user's newer list, newest first."""
        ...

    async def count(self, user_id: str, version: List, *, unread_only: bool = False) -> int:
        """Return how many are in a user's list."""
        ...

    async def mark_read(
        self,
        user_id: str,
        version: List = "v2",
        *,
        ids: Collection[str] | None = None,
        newest: int | None = None,
    ) -> int:
        """Note that a user read some of a list, up to a number, or all of it.

        Returns:
            how many of those are theirs.
        """
        ...

    async def add_partners(self, one: str, other: str) -> None:
        """Record that two users have a conversation."""
        ...

    async def have_written(self, one: str, other: str) -> bool:
        """Return whether two users are conversation partners and neither blocks the other."""
        ...

    async def has_left(self, user_id: str, session: str) -> bool:
        """Tell whether an account was deleted, or a session ended: a token may outlive both."""
        ...

    async def preferences(self, user_id: str) -> Preferences:
        """Return what a user wants to be told, and how."""
        ...

    async def prefer(self, user_id: str, preferences: Preferences) -> None:
        """Note what a user wants to be told from now on, and how."""
        ...

    async def stop_mails(self, user_id: str) -> None:
        """Note that a user wants nothing by e-mail any more."""
        ...

    async def unread_after(
        self, user_id: str, number: int, kinds: Collection[PushedKind], limit: int
    ) -> Sequence[Notification]:
        """Return what a user has not read of some kinds, after a number, newest first."""
        ...

    async def rewrite(self, about: str, metadata: Mapping[str, str]) -> None:
        """Change what is said about something."""
        ...

    async def forget_user(self, user_id: str) -> int:
        """Remove what names somebody or was told to them, by `write_budget`; return how many."""
        ...

    async def remove(self, about: str) -> None:
        """Remove what names something; of very many, the last ones go a little later."""
        ...

    async def lock(self, kind: Kind) -> None:
        """Have the running transaction start again if another one that locks a kind overlaps it."""
        ...

    async def withdraw(self, kind: Kind, *about: str, user_id: str | None = None) -> None:
        """Remove what was told of a kind about all of these, to a user or to everybody.

        Of very many, the last ones go a little later.
        """
        ...

    async def remove_rest(self) -> None:
        """Remove what is left of very many, until cancelled."""
        ...


class Interests(Replica[Interest], Protocol):
    """Who follows which organization and likes which event, by the ids of both."""

    async def users(self, subject_id: str, after: str, limit: int) -> Sequence[str]:
        """Return who has an interest in a subject, in the order of their ids, after one of them."""
        ...

    async def buyers(self, event_id: str, among: Collection[str]) -> Collection[str]:
        """Return which of some users have tickets for an event."""
        ...

    async def subjects(self, user_id: str) -> Sequence[str]:
        """Return whom somebody follows and what they like."""
        ...

    async def lapsed(self, user_id: str, subject_ids: Collection[str]) -> Collection[str]:
        """Return in which of these somebody had an interest, and has none left."""
        ...

    async def count_liked(self, user_ids: Collection[str]) -> Mapping[tuple[str, str], int]:
        """Return how many events these users like, by user and the events' creator."""
        ...

    async def forget(self, one: str) -> int:
        """Remove all interests of somebody, or in something, and return how many there were."""
        ...


class Events(Replica[Event], Protocol):
    """The copies of events."""

    async def starting(self, first: str, last: str) -> Mapping[str, Event]:
        """Return the public ones that begin between two moments, by id."""
        ...


class Announcements(Protocol):
    """What is still to be told to many."""

    async def insert(self, announcement: Announcement) -> None:
        """Store one, unless it was made before."""
        ...

    async def claim(self) -> Announcement | None:
        """Return the one whose turn it is; for the running transaction, nobody else gets it."""
        ...

    async def advance(self, announcement: Announcement, position: str | None) -> None:
        """Note who was told last; ``None``: everybody was."""
        ...

    async def stop(self, kind: Kind, *about: str) -> None:
        """Tell nobody else what is of a kind and about these; it is not made again either."""
        ...

    async def is_pending(self, subject_id: str) -> bool:
        """Tell whether some who have an interest in a subject are still to be told something."""
        ...

    async def remove(self, about: str, kind: Kind | None = None) -> int:
        """Remove those, of a kind, that name somebody or something; return how many there were."""
        ...


class Recipient(msgspec.Struct, frozen=True, kw_only=True):
    """Somebody to whom news is due by one channel.

    Args:
        user_id: who.
        number: of the last thing that they were told.
        told: up to which number the channel has told it.
        tries: how often it was begun, this time among them.
        preferences: what they want by it.
    """

    user_id: str
    number: int
    told: int
    tries: int
    preferences: Preferences


class Recipients(Protocol):
    """To whom news is due by one channel, and when."""

    async def claim(self) -> Recipient | None:
        """Return somebody to whom news is due; nobody else gets them while it is sent."""
        ...

    async def postpone(self, recipient: Recipient, until: datetime) -> None:
        """Have what was claimed be due again at a moment; it counts as no try."""
        ...

    async def release(self, recipient: Recipient) -> None:
        """End a claim that failed: it is due again with the next news, or after its pause."""
        ...

    async def finish(self, recipient: Recipient, *, is_sent: bool) -> None:
        """Note that news was sent, or that there was none."""
        ...


class Subscriptions(Protocol):
    """The devices that news is pushed to."""

    async def put(self, user_id: str, session: str, subscription: Subscription) -> None:
        """Store a device's subscription, in place of whoever's it was."""
        ...

    async def of(self, user_id: str) -> Mapping[Subscription, int]:
        """Return a user's, each with the number up to which it was told."""
        ...

    async def note(self, subscription: Subscription, number: int) -> None:
        """Note up to which number a device was told."""
        ...

    async def remove(self, endpoint: str, user_id: str | None = None) -> None:
        """Forget a device, whoever's it is, or if it is a user's."""
        ...

    async def forget(self, user_id: str) -> int:
        """Forget the devices of a user, and return how many there were."""
        ...


class PushService(Protocol):
    """What takes news for devices."""

    @property
    def public_key(self) -> str:
        """Our public key, as browsers want it with a subscription."""
        ...

    def check(self, endpoint: str) -> None:
        """Check that an address is one of the services that browsers use.

        Raises:
            InvalidError: it is not.
        """
        ...

    async def send(self, subscription: Subscription, content: bytes) -> bool:
        """Send news to a device, and return whether its subscription still counts.

        Raises:
            UnavailableError: it may be taken later.
        """
        ...


class Contacts(Protocol):
    """Where users can be written to."""

    async def get(self, user_id: str) -> Contact:
        """Return where a user can be written to.

        Raises:
            NotFoundError: there is no such user.
            UnavailableError: that cannot be told now.
        """
        ...


class EmailQueue(Protocol):
    """The transactional emails, each stored as a copy of its notification."""

    async def add(self, notifications: Sequence[Notification]) -> None:
        """Queue an email for each notification that has none yet, in the caller's transaction."""
        ...

    async def known(self, notification_ids: Collection[str]) -> Collection[str]:
        """Return which of some notifications have a queued or sent email."""
        ...

    async def claim(self, now: datetime) -> Notification | None:
        """Return the next due email, and hide it from other workers for a while."""
        ...

    async def postpone(self, notification_id: str, until: datetime) -> None: ...

    async def finish(self, notification_id: str) -> None: ...

    async def forget_user(self, user_id: str) -> None: ...


class TicketDocuments(Protocol):
    """The tickets that are attached to order confirmations."""

    async def pdf(self, order_id: str) -> bytes:
        """Return the valid tickets of an order as a PDF.

        Raises:
            NotFoundError: the order has no valid tickets.
            UnavailableError: the ticketing service is unavailable or busy.
        """
        ...


class Mailer(Protocol):
    """What takes mails."""

    async def send(
        self, address: str, words: Words, *, stop: str | None, tickets: bytes | None = None
    ) -> bool:
        """Send a mail, and return whether it was taken: some addresses are refused for good.

        Raises:
            UnavailableError: it may be taken later.
        """
        ...


class Unsubscriptions(Protocol):
    """Addresses at which whoever got a mail can have such mails end."""

    def address(self, user_id: str, language: str) -> str:
        """Return a user's own address; its end is a token that nobody else can make."""
        ...

    def open(self, token: str) -> tuple[str, str]:
        """Return the user's id and language of a token.

        Raises:
            NotFoundError: not one of ours.
        """
        ...


class Live(Protocol):
    """The sockets of all replicas."""

    def push(self, pushes: Mapping[str, Push]) -> None:
        """Tell users something, once the transaction around the caller has committed."""
        ...

    async def end_session(self, session: str) -> None:
        """Note that a session ended; its sockets and devices hear nothing any more."""
        ...

    def expel(self, user_id: str) -> None:
        """End a user's sockets, once the transaction around the caller has committed."""
        ...

    async def is_online(self, user_id: str) -> bool:
        """Tell whether somebody is connected."""
        ...


@dataclass(frozen=True, kw_only=True)
class Ports:
    """What all use cases stand on; each class of them extends it."""

    notifications: Notifications
    interests: Interests
    events: Events
    announcements: Announcements
    blocks: Blocks
    privacy: Replica[Privacy]
    subscriptions: Subscriptions
    profiles: Replica[Profile]
    email_queue: EmailQueue
    live: Live
    transaction: Transaction
    clock: Clock = utc_now

    async def tell(
        self,
        kind: Kind,
        user_ids: Collection[str],
        metadata: Mapping[str, Any],
        *about: str,
        key: str = "",
        always_email: bool = False,
    ) -> None:
        """Tell users something; whoever left is told nothing, and nothing of what is deleted.

        Args:
            kind: of what they are told.
            user_ids: whom.
            metadata: what they are told.
            about: ids of who did it and of what it is about; together they tell it from others.
            key: tells one time from another where each is news.
            always_email: send a transactional email even if the kind is not transactional.
        """
        gone = await self.interests.deleted(*user_ids, *about)
        if any(one in gone for one in about):
            return
        at = self.clock()
        recipients = [one for one in user_ids if one not in gone and one != NOBODY]
        news = [notification(kind, one, metadata, about, at, key) for one in recipients]
        if always_email or kind in TRANSACTIONAL:
            await self.email_queue.add(news)
        await self.deliver(news)

    async def deliver(self, news: Sequence[Notification]) -> None:
        """Store what users are told, in the caller's transaction, and have them hear of it."""
        if news and (stored := await self.notifications.append(news)):
            # Of several for one user, sockets get the last, and with it what they find missing.
            self.live.push({one.user_id: push(one) for one in stored})


def push(one: Notification) -> Push:
    """Return what sockets hear of a notification.

    Existing clients know the older kinds by events of their names; all newer ones have one event.
    """
    data: dict[str, object] = {"type": one.type, "metadata": one.metadata}
    if one.type not in CHAT:
        data |= {"id": one.id, "read": False, "createdAt": instant_text(one.created_at)}
    event = one.type if one.type in CHAT | OLDER else NEWER_EVENT
    return Push(one.number, event, data)
