"""Interfaces to the storage, gateways and Socket.IO server of the notifications service."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from typing import Protocol

from services.contracts.contact import Contact
from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact
from services.contracts.moderation import NoticeEmail
from services.contracts.orders import EmailedTickets, GuestRecipient, LostOrderBuyer
from services.contracts.teams import InvitationEmail
from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Replica
from services.notifications.domain import (
    Announcement,
    Bookmark,
    BookmarkChanges,
    Channel,
    EmailContent,
    EmailRecord,
    Event,
    Interest,
    Kind,
    Lane,
    ListVersion,
    Notification,
    Preferences,
    Push,
    PushedKind,
    Recipient,
    Subscription,
)


class Notifications(Protocol):
    """Repository of notifications and of each user's notification preferences."""

    async def append(self, notifications: Sequence[Notification]) -> Sequence[Notification]:
        """Store notifications, each with its user's next sequence number.

        Duplicates and muted kinds are skipped. Return the notifications that were stored.
        """
        ...

    async def page(
        self, user_id: str, version: ListVersion, window: Window, *, unread_only: bool = False
    ) -> Sequence[Notification]:
        """Return a page of a user's notifications, newest first.

        Notifications about accounts that the user blocks are excluded.
        """
        ...

    async def list_before(
        self, user_id: str, number: int | None, limit: int, *, with_blocked: bool = False
    ) -> Sequence[Notification]:
        """Return a user's v2 notifications below a sequence number, newest first.

        If `number` is None, start at the newest. Notifications about blocked accounts and hidden
        content are omitted unless `with_blocked` is set.
        """
        ...

    async def count(self, user_id: str, version: ListVersion, *, unread_only: bool = False) -> int:
        """Count the notifications that version 1 or 2 of the API lists for a user.

        Notifications about accounts that the user blocks are excluded.
        """
        ...

    async def mark_read(
        self,
        user_id: str,
        version: ListVersion = "v2",
        *,
        ids: Collection[str] | None = None,
        newest: int | None = None,
    ) -> int:
        """Mark a user's notifications as read, and return how many matched.

        Pass `ids` to select notifications, or `newest` as the highest sequence number to mark. By
        default the whole list is marked.
        """
        ...

    async def add_partners(self, pairs: Sequence[tuple[str, str]]) -> None:
        """Record that each pair of users has a conversation, unless an account was deleted."""
        ...

    async def are_partners(self, user_id: str, other_id: str) -> bool:
        """Return whether two users are conversation partners and neither blocks the other."""
        ...

    async def is_signed_out(self, user_id: str, session: str) -> bool:
        """Return whether the account was deleted or the login session has ended.

        An access token stays valid for a while in both cases.
        """
        ...

    async def preferences(self, user_id: str) -> Preferences:
        """Return a user's notification preferences."""
        ...

    async def set_preferences(self, user_id: str, preferences: Preferences) -> None:
        """Store a user's notification preferences."""
        ...

    async def disable_emails(self, user_id: str) -> None:
        """Turn off all optional emails for a user."""
        ...

    async def unread_after(
        self, user_id: str, number: int, kinds: Collection[PushedKind], limit: int
    ) -> Sequence[Notification]:
        """Return unread notifications of the given kinds after a sequence number, newest first."""
        ...

    async def list_for_message(self, message_id: str) -> Sequence[Notification]:
        """Return the two participants' notifications that a chat message was sent."""
        ...

    async def find_new_events(
        self, user_ids: Collection[str], creator_id: str, event_id: str, *, since: datetime
    ) -> Sequence[Notification]:
        """Return an organizer's `new_event` notifications that are recent or cover the event."""
        ...

    async def save_contents(self, notifications: Sequence[Notification]) -> None:
        """Save the metadata and further events of notifications, without delivering them again."""
        ...

    async def pass_on_bursts(self, event_id: str) -> None:
        """Make the notifications of bursts that start with an event show their next event."""
        ...

    async def update_metadata(self, about: str, metadata: Mapping[str, str]) -> None:
        """Update the metadata of all notifications that refer to the given ID."""
        ...

    async def erase_user(self, user_id: str) -> int:
        """Delete notifications sent to or about a user, and return the count.

        One call deletes no more than the current write budget allows.
        """
        ...

    async def remove(self, about: str) -> None:
        """Delete the notifications that refer to an ID. Large sets finish in the background."""
        ...

    async def lock(self, kind: Kind) -> None:
        """Lock a notification kind, so that concurrent transactions that also lock it retry."""
        ...

    async def delete_by_kind(
        self, kind: Kind, *about: str, user_id: str | None = None, any_of: Collection[str] = ()
    ) -> None:
        """Delete the notifications of one kind that refer to all the IDs in `about`.

        If `user_id` is given, only that user's notifications are deleted. If `any_of` is given,
        they must also refer to one of those IDs. Large sets finish in the background.
        """
        ...

    async def run_pending_deletions(self) -> None:
        """Finish deletions that were too large for one transaction. Runs until cancelled."""
        ...


class Interests(Replica[Interest], Protocol):
    """Local copy of the follows, likes and orders that subscribe users to announcements."""

    async def users(self, subject_id: str, after: str, limit: int) -> Sequence[str]:
        """Return the sorted IDs of an account's followers, or of an event's likers and buyers.

        The result starts after the user ID `after`. A user appears once per like, follow or order.
        """
        ...

    async def followed(self, user_ids: Collection[str]) -> Collection[str]:
        """Return the given user IDs that have at least one follower."""
        ...

    async def buyers(self, event_id: str, among: Collection[str]) -> Collection[str]:
        """Return the user IDs in `among` that have tickets for an event."""
        ...

    async def list_subject_ids(self, user_id: str) -> Sequence[str]:
        """Return the IDs of the accounts and events that a user follows, likes or has booked."""
        ...

    async def inactive_subject_ids(
        self, user_id: str, subject_ids: Collection[str]
    ) -> Collection[str]:
        """Return the given event or account IDs in which the user has only inactive interests.

        An interest is a follow of an account, or a like of or order for an event. It becomes
        inactive when it is undone or refunded.
        """
        ...

    async def count_liked(self, user_ids: Collection[str]) -> Mapping[tuple[str, str], int]:
        """Count the events that these users like, keyed by (user ID, event creator ID)."""
        ...

    async def delete_all_for(self, entity_id: str) -> int:
        """Delete the local copies of follows, likes and orders that refer to a user or event.

        Return the count. One call handles only as many documents as the transaction's write budget
        allows.
        """
        ...


class Events(Replica[Event], Protocol):
    """Local copy of the events owned by the events service."""

    async def starting_between(self, first: str, last: str) -> Mapping[str, Event]:
        """Return the published events that start between two UTC times, keyed by event ID."""
        ...

    async def published_by(self, creator_id: str) -> Mapping[str, Event]:
        """Return a creator's published events, keyed by event ID."""
        ...

    async def detach_events(self, creator_id: str) -> Sequence[str]:
        """Remove a creator from a small batch of events, and return the IDs of the events."""
        ...

    async def erase_creator(self, user_id: str) -> None:
        """Remove a creator's ID from their events, up to the transaction's write budget."""
        ...


class Announcements(Protocol):
    """Queue of announcements, which are notifications being fanned out to many users."""

    poller: Poller

    async def insert(self, *announcements: Announcement) -> None:
        """Queue each announcement, unless one with the same ID exists."""
        ...

    async def claim(self) -> Announcement | None:
        """Lock and return the pending announcement that has waited longest, if any."""
        ...

    async def advance(self, announcement: Announcement, position: str | None) -> None:
        """Save the ID of the last notified user. Pass None to complete the announcement."""
        ...

    async def stop(self, kind: Kind, event_id: str, user_ids: Collection[str]) -> None:
        """Stop sending the announcements of one kind about these users and an event.

        The announcements stay stored, so they cannot be queued again.
        """
        ...

    async def is_pending(self, subject_id: str) -> bool:
        """Return whether a bulk notification about an account or event is still being sent."""
        ...

    async def remove(self, about: str, kind: Kind | None = None) -> int:
        """Delete the queued bulk notifications about a user or event, and return the count.

        If `kind` is given, only announcements of that kind are deleted.
        """
        ...


class ChannelSender(Protocol):
    """Sends a user's pending notifications by email or by web push."""

    @property
    def channel(self) -> Channel: ...

    async def should_skip(self, recipient: Recipient, /) -> bool:
        """Return whether the delivery is unnecessary even if there are unread notifications."""
        ...

    async def send(self, recipient: Recipient) -> bool:
        """Send the recipient's pending notifications. Return False if nothing was sent.

        Raises:
            UnavailableError: the delivery failed and can be retried.
        """
        ...


class Recipients(Protocol):
    """Delivery schedule of one channel (email or web push), with an entry per user."""

    poller: Poller

    async def claim(self) -> Recipient | None:
        """Lease a recipient whose delivery is due, so that no other worker sends it."""
        ...

    async def postpone(self, recipient: Recipient, until: datetime) -> None:
        """Reschedule a claimed delivery without counting it as an attempt."""
        ...

    async def release(self, recipient: Recipient) -> None:
        """Release the lease of a failed delivery.

        The delivery is retried with the next notification, or after the retry delay.
        """
        ...

    async def finish(self, recipient: Recipient, *, is_sent: bool) -> None:
        """Mark a user's email or web push delivery as done, and release the worker's lease.

        The sequence number of the last covered notification is stored. If `is_sent` is True, the
        time of sending is stored too.
        """
        ...


class Subscriptions(Protocol):
    """Repository of web push subscriptions, one per browser."""

    async def put(self, user_id: str, session: str, subscription: Subscription) -> None:
        """Store a push subscription, replacing any other with the same endpoint."""
        ...

    async def list_for_user(self, user_id: str) -> Mapping[Subscription, int]:
        """Return a user's push subscriptions, each with its last delivered sequence number."""
        ...

    async def mark_delivered(self, subscription: Subscription, number: int) -> None:
        """Record the last sequence number delivered to a push subscription."""
        ...

    async def remove(self, endpoint: str, user_id: str | None = None) -> None:
        """Delete a push subscription. If `user_id` is given, that user must own it."""
        ...

    async def delete_all_for(self, user_id: str) -> int:
        """Delete a user's push subscriptions, and return the count."""
        ...


class PushService(Protocol):
    """Client of the browser vendors' web push services."""

    @property
    def public_key(self) -> str:
        """The VAPID public key that browsers need to create a push subscription."""
        ...

    def check(self, endpoint: str) -> None:
        """Check that an endpoint URL belongs to a known browser push service.

        Raises:
            InvalidError: the URL is not on the allowlist.
        """
        ...

    async def send(self, subscription: Subscription, content: bytes) -> bool:
        """Send a push message. Return False if the subscription is expired or invalid.

        Raises:
            UnavailableError: the push service failed, and the message can be retried.
        """
        ...


class Contacts(Protocol):
    """Looks up users' email addresses and languages."""

    async def get(self, user_id: str) -> Contact:
        """Return a user's email address and language.

        Raises:
            NotFoundError: there is no such user.
            UnavailableError: the users service is unavailable.
        """
        ...


class TeamInvitations(Protocol):
    """Looks up the recipients of team invitations."""

    async def invitation(self, invitation_id: str) -> InvitationEmail:
        """Return an invitation's recipient, and a new token for its link.

        Raises:
            NotFoundError: the invitation is no longer pending.
            UnavailableError: the users service is unavailable.
        """
        ...


class ModerationNotices(Protocol):
    """Looks up the emails about moderation cases."""

    async def notice(self, notice_id: str) -> NoticeEmail:
        """Return the recipient and the text of a moderation notice.

        Raises:
            NotFoundError: the notice or its recipient no longer exists.
            UnavailableError: the users service is unavailable.
        """
        ...


class EmailQueue(Protocol):
    """The transactional emails, each stored as a copy of its notification."""

    pollers: Mapping[Lane, Poller]

    async def add(self, notifications: Sequence[Notification]) -> None:
        """Queue an email for each notification that has none yet, in the caller's transaction."""
        ...

    async def add_or_update(self, notifications: Sequence[Notification]) -> None:
        """Queue emails like `add`, and replace the metadata of those that already exist.

        Metadata with a higher `version` is preserved. A sent email is not sent again.
        """
        ...

    async def existing_ids(self, notification_ids: Collection[str]) -> Collection[str]:
        """Return the given notification IDs that have a queued or sent transactional email."""
        ...

    async def claim(self, lane: Lane, now: datetime) -> Notification | None:
        """Return a lane's next due email, and hide it from other workers for a while."""
        ...

    async def count_due(self, now: datetime) -> Mapping[Lane, int]:
        """Return the number of emails in each lane that are due and not claimed."""
        ...

    async def postpone(
        self, notification_id: str, until: datetime, *, failed_at: datetime | None = None
    ) -> None: ...

    async def finish(self, notification_id: str, outcome: str, at: datetime) -> None: ...

    async def list_for_order(self, order_id: str) -> Sequence[EmailRecord]:
        """Return the emails about an order, and those to its buyer about its event."""
        ...

    async def erase_user(self, user_id: str) -> None: ...


class TicketDocuments(Protocol):
    """The tickets that are attached to order confirmations."""

    async def guest_buyer(self, order_id: str) -> GuestBuyerContact:
        """Return the recipient of the emails about a guest buyer's order.

        Raises:
            NotFoundError: the buyer has been erased.
            UnavailableError: the ticketing service is unavailable.
        """
        ...

    async def guest_code(self, confirmation_id: str) -> CodeEmail:
        """Return a confirmation code and its recipient.

        Raises:
            NotFoundError: the code is no longer valid.
            UnavailableError: the ticketing service is unavailable.
        """
        ...

    async def sale_alert_recipient(self, alert_id: str) -> GuestBuyerContact:
        """Return the recipient of a sale alert, or raise `NotFoundError` if none is due."""
        ...

    async def lost_order_buyer(self, order_id: str) -> LostOrderBuyer:
        """Return the buyer of an order that a restore lost. See `recipient` for the errors."""
        ...

    async def recipient(self, order_id: str) -> GuestRecipient:
        """Return the recipient of complimentary tickets.

        Raises:
            NotFoundError: the order has no recipient, or the recipient has been erased.
            UnavailableError: the ticketing service is unavailable.
        """
        ...

    async def order_tickets(
        self, order_id: str, language: str, *, guest_link_id: str = ""
    ) -> EmailedTickets:
        """Return the current codes and the PDF of the tickets that an order's buyer still holds.

        Args:
            order_id: the order.
            language: the language of the texts, unless a guest buyer has another one.
            guest_link_id: the ID of a guest buyer's order or link, to also get its recipient.

        Raises:
            NotFoundError: the order has no such tickets, or the guest buyer has been erased.
            UnavailableError: the ticketing service is unavailable or busy.
        """
        ...

    async def held_ticket(
        self, user_id: str, ticket_id: str, language: str, *, guest_link_id: str = ""
    ) -> EmailedTickets:
        """Return one ticket, if it is valid and the user holds it. See `order_tickets`."""
        ...


class Mailer(Protocol):
    """Sends emails."""

    async def send(
        self,
        address: str,
        content: EmailContent,
        *,
        unsubscribe_url: str | None,
    ) -> bool:
        """Send an email. Return False if the address is rejected permanently.

        Raises:
            UnavailableError: the mail server failed, and the email can be retried.
        """
        ...


class UnsubscribeLinks(Protocol):
    """Creates and verifies the unsubscribe links in notification emails."""

    def address(self, user_id: str, language: str) -> str:
        """Return a user's unsubscribe URL, which ends in a signed token."""
        ...

    def open(self, token: str) -> tuple[str, str]:
        """Verify an unsubscribe token, and return the user ID and language it contains.

        Raises:
            NotFoundError: the token is invalid.
        """
        ...


class Realtime(Protocol):
    """Access to the Socket.IO connections of all replicas."""

    def push(self, pushes: Mapping[str, Push]) -> None:
        """Send Socket.IO notifications, keyed by user ID, after the transaction commits."""
        ...

    async def end_session(self, session: str) -> None:
        """Record a logout, which ends the session's sockets and push subscriptions."""
        ...

    def disconnect_user(self, user_id: str) -> None:
        """Close a user's sockets after the current transaction commits."""
        ...

    async def is_online(self, user_id: str) -> bool:
        """Return whether a user has an open socket on any replica."""
        ...


class BookmarkStore(Protocol):
    """Stores the resume positions of legacy Socket.IO clients for 30 seconds."""

    async def save_bookmarks(self, changes: BookmarkChanges) -> None:
        """Store bookmarks by socket ID. A value of None deletes the socket's bookmark.

        A bookmark is the stored resume position of a Socket.IO client that sends no cursor.
        """
        ...

    async def take_bookmark(self, session: str, replica: str) -> Bookmark | None:
        """Remove and return a login session's bookmark, skipping sockets open on pod `replica`.

        A bookmark is the stored resume position of a Socket.IO client that sends no cursor.

        Bookmarks of lost connections are taken first, starting with the lowest sequence number.
        """
        ...


class RealtimeStore(BookmarkStore, Protocol):
    """The stored data that the Socket.IO server needs."""

    async def latest_sequence_numbers(self, user_ids: Collection[str]) -> Mapping[str, int]:
        """Return the sequence number of each user's latest notification, if they have one."""
        ...

    async def first_valid_cursor(self) -> int:
        """Return the number at which all sequences continued after the last restore, or 0."""
        ...

    async def pushes_after(self, user_id: str, number: int, limit: int) -> Sequence[Push]:
        """Return a user's pushes after a sequence number, in order. Deletions leave gaps.

        A push is a notification in the form of a Socket.IO event.
        """
        ...

    async def may_be_hidden(self, push: Push) -> bool:
        """Return whether a push refers to hidden content, so that `pushes_after` may omit it."""
        ...

    def suspended_users(self) -> frozenset[str]:
        """Return the IDs of the suspended accounts, without a database query."""
        ...

    async def is_signed_out(self, user_id: str, session: str) -> bool:
        """Return whether the account was deleted or the login session has ended."""
        ...

    async def end_session(self, session: str) -> None:
        """Record that a login session has ended."""
        ...

    async def ended_sessions(self) -> Collection[str]:
        """Return the login sessions that ended since shortly before the last successful call."""
        ...

    async def partners(self, user_id: str) -> Collection[str]:
        """Return the IDs of a user's conversation partners, except where a block applies."""
        ...

    async def are_partners(self, user_id: str, other_id: str) -> bool:
        """Return whether two users are conversation partners and neither blocks the other."""
        ...
