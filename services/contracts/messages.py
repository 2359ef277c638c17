"""The types of the messages that services exchange through RabbitMQ.

Each message is sent in a JSON envelope with these fields:

- ``eventType``: the routing key.
- ``occurredAt``: the time of the change.
- ``id``: the unique message ID, also sent as the AMQP ``message_id``.
- ``key``: the aggregate's ID. Messages with the same key are published in order.
- ``version``: the aggregate's version after the change.
- ``payload``: the message's own fields.

External publishers may omit ``id``, ``key`` and ``version``. The docstrings of the message classes
appear in the AsyncAPI document.
"""

from typing import Annotated, Any, ClassVar, Final, Literal, Union, cast

import msgspec
from msgspec import Meta

EventStatus = Literal["DRAFT", "PUBLISHED", "CANCELLED", "COMPLETED"]
# Replaces a deleted user's ID in records that outlive the account. No account has this ID.
DELETED_USER_ID: Final = "00000000-0000-0000-0000-000000000000"
# Replaces the secret ID of an unlisted event in public lists of reviews.
HIDDEN_EVENT_ID: Final = "00000000-0000-0000-0000-000000000000"


class Message(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Base class of broker message payloads."""

    routing_key: ClassVar[str]
    # The ID fields of the users, event or chat message that the payload describes. When one of them
    # is deleted, the outbox erases its copy of the message (ADR 71).
    subject_fields: ClassVar[tuple[str, ...]] = ()
    # The ID field of the record whose deletion the message announces. Such a message must contain
    # no personal data except IDs, because a restore needs it to complete the deletion.
    deleted_field: ClassVar[str] = ""

    @property
    def is_draft_edit(self) -> bool:
        """Whether the message reports an edit of a draft, which changes no public response."""
        return False


class UserProfile(Message, frozen=True, kw_only=True, rename="camel"):
    """A user's complete profile, from which other services build their local copies."""

    subject_fields: ClassVar[tuple[str, ...]] = ("id",)

    id: str
    username: str
    name: str
    email: str
    avatar: str
    bio: str | None = None
    interests: list[str] | None = None
    language: str = "en"
    role: str


class UserCreated(UserProfile, frozen=True, kw_only=True, rename="camel"):
    """A user registered."""

    routing_key: ClassVar[str] = "user.created"


class UserUpdated(UserProfile, frozen=True, kw_only=True, rename="camel"):
    """A user's profile was updated."""

    routing_key: ClassVar[str] = "user.updated"


class UserDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """A user account was deleted. Every service must erase the user's data."""

    routing_key: ClassVar[str] = "user.deleted"
    deleted_field: ClassVar[str] = "id"

    id: str


class TeamMemberInvited(Message, frozen=True, kw_only=True, rename="camel"):
    """An organization invited an email address to its team.

    The message contains neither the address nor the invitation's token, because outboxes and
    backups retain messages. The notifications service requests both when it sends the email.
    """

    routing_key: ClassVar[str] = "team.member.invited"
    subject_fields: ClassVar[tuple[str, ...]] = ("organization_id",)

    invitation_id: str
    organization_id: str


class Site(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The map pin of a venue in degrees, and its country. Unknown values are omitted."""

    lat: float | None = None
    lon: float | None = None
    country: str | None = None
    country_code: str | None = None


class Inviter(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The user who invited a collaborator: a member of the creator's team, or the creator."""

    collaborator_id: str
    user_id: str


class EventDetails(Message, frozen=True, kw_only=True, rename="camel"):
    """The fields of an event that other services replicate.

    ``date`` and ``endDate`` are in UTC, without a zone suffix. ``timeZone`` is the venue's time
    zone. ``nightOf`` is the local date on which the event's night begins. ``instant`` is the
    creation time in epoch milliseconds. ``poster`` is the URL of the uploaded flyer, if any.
    If ``unlisted`` is true, the event's ID is a secret and must not appear in public lists.
    ``lastEntry`` is "HH:MM" in the venue's time zone. ``restrictedAt`` is when an entry rule of the
    published event last became stricter, which lets earlier buyers withdraw. A collaborator has
    rights only while its entry in ``inviters``, if it has one, names a user who may edit the event.
    ``seriesId`` identifies the series that the event belongs to, if any.
    """

    event_id: str
    collaborator_ids: list[str] | None = None
    name: str | None = None
    date: str | None = None
    status: EventStatus
    tags: list[str] | None = None
    instant: int | None = None
    location_name: str | None = None
    location_address: str | None = None
    site: Site | None = None
    end_date: str | None = None
    time_zone: str | None = None
    night_of: str | None = None
    poster: str | None = None
    unlisted: bool = False
    minimum_age: int | None = None
    last_entry: str | None = None
    restricted_at: str | None = None
    inviters: list[Inviter] | None = None
    series_id: str | None = None


class EventCreated(EventDetails, frozen=True, kw_only=True, rename="camel"):
    """An event was created, either as a draft or already published."""

    routing_key: ClassVar[str] = "event.created"
    subject_fields: ClassVar[tuple[str, ...]] = ("event_id", "creator_id")

    creator_id: str


class EventUpdated(EventDetails, frozen=True, kw_only=True, rename="camel"):
    """An event's details were updated."""

    routing_key: ClassVar[str] = "event.updated"
    subject_fields: ClassVar[tuple[str, ...]] = ("event_id",)

    @property
    def is_draft_edit(self) -> bool:
        """Whether the event is still a draft."""
        return self.status == "DRAFT"


class EventPublished(Message, frozen=True, kw_only=True, rename="camel"):
    """An event was published.

    An ``unlisted`` event must not be announced. The message is sent again when it is first listed.
    ``seriesId`` identifies the series that the event belongs to, if any.
    """

    routing_key: ClassVar[str] = "event.published"
    subject_fields: ClassVar[tuple[str, ...]] = ("event_id", "creator_id")

    event_id: str
    name: str
    creator_id: str
    creator_name: str
    unlisted: bool = False
    series_id: str | None = None


class EventRef(Message, frozen=True, kw_only=True, rename="camel"):
    """Base class of messages that refer to an event by ID."""

    event_id: str


class EventCancelled(EventRef, frozen=True, kw_only=True, rename="camel"):
    """A published event was cancelled."""

    routing_key: ClassVar[str] = "event.cancelled"


class EventCompleted(EventRef, frozen=True, kw_only=True, rename="camel"):
    """A published event reached its end date, or its start if it has no end date."""

    routing_key: ClassVar[str] = "event.completed"


class EventDeleted(EventRef, frozen=True, kw_only=True, rename="camel"):
    """An event was deleted."""

    routing_key: ClassVar[str] = "event.deleted"
    deleted_field: ClassVar[str] = "event_id"


class PublicationFailed(EventRef, frozen=True, kw_only=True, rename="camel"):
    """A draft could not be published at its scheduled time, and stays a draft.

    ``reason`` is ``incomplete``, ``date-passed``, ``restricted``, ``member-removed``,
    ``tickets-rejected``, ``unavailable`` or ``restored``. ``date`` is the event's start in UTC.
    """

    routing_key: ClassVar[str] = "event.publication.failed"
    subject_fields: ClassVar[tuple[str, ...]] = ("event_id", "creator_id")

    creator_id: str
    event_name: str | None = None
    date: str | None = None
    series_id: str | None = None
    reason: str


class CollaboratorInvited(EventRef, frozen=True, kw_only=True, rename="camel"):
    """An event's creator invited another organization to collaborate."""

    routing_key: ClassVar[str] = "event.collaborator.invited"
    subject_fields: ClassVar[tuple[str, ...]] = ("event_id", "creator_id", "invitee_id")
    event_name: str
    creator_id: str
    creator_name: str
    invitee_id: str


class ArtistAnnounced(EventRef, frozen=True, kw_only=True, rename="camel"):
    """A verified organization lists an artist in a public event.

    ``followerIds`` is one batch of the artist's followers, without those who mute the event.
    """

    routing_key: ClassVar[str] = "event.artist.announced"
    subject_fields: ClassVar[tuple[str, ...]] = ("event_id", "creator_id")

    event_name: str
    creator_id: str
    creator_name: str
    artist_id: str
    artist_name: str
    follower_ids: list[str]


class TicketOffer(Message, frozen=True, kw_only=True, rename="camel"):
    """The current price of a ticket type, in major units, and whether it can be bought now.

    - ``isSoldOut``: all tickets are sold or held.
    - ``isSaleOver``: the sale period has ended.
    - ``upcomingPrice``: the price at the start of the sale. Set only until the sale starts.
    - ``isHidden``: the type is not public. The other fields then reveal nothing about it.
    """

    ticket_type_id: str
    price: float
    currency: str = "USD"
    is_available: bool = True
    is_sold_out: bool = False
    is_sale_over: bool = False
    upcoming_price: float | None = None
    is_hidden: bool = False


class TicketTypeCreated(TicketOffer, frozen=True, kw_only=True, rename="camel"):
    """A ticket type was created. ``price`` is in major units."""

    routing_key: ClassVar[str] = "ticket-type.created"
    event_id: str


class TicketTypeUpdated(TicketOffer, frozen=True, kw_only=True, rename="camel"):
    """The price or availability of a ticket type changed. ``price`` is in major units."""

    routing_key: ClassVar[str] = "ticket-type.updated"


class TicketTypeDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """A ticket type was deleted."""

    routing_key: ClassVar[str] = "ticket-type.deleted"

    ticket_type_id: str


class Order(Message, frozen=True, kw_only=True, rename="camel"):
    """Base class of order messages. ``eventName`` is the event's name at purchase time.

    ``language`` is the language of the page on which the buyer ordered, if the client sent it.
    """

    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    order_id: str
    order_number: str | None = None
    user_id: str
    event_id: str
    event_name: str | None = None
    language: str | None = None


class OrderConfirmed(Order, frozen=True, kw_only=True, rename="camel"):
    """An order was paid. ``creatorId`` identifies the event's organizer.

    ``orderedAt`` is when the order was placed, if it then waited for its payment.
    ``withdrawableUntil`` is the new deadline if this change restarts the buyer's withdrawal period.
    """

    routing_key: ClassVar[str] = "payments.order.confirmed"

    creator_id: str | None = None
    ordered_at: str | None = None
    withdrawable_until: str | None = None


class OrderRejected(Order, frozen=True, kw_only=True, rename="camel"):
    """An order failed or expired.

    ``paymentFailed`` is true if the payment failed after the buyer completed the checkout.
    ``isCalledOff`` is true if a change of the event or a stop of its sale ended an unpaid order.
    """

    routing_key: ClassVar[str] = "payments.order.rejected"

    payment_failed: bool = False
    is_called_off: bool = False


class OrderDisputed(Order, frozen=True, kw_only=True, rename="camel"):
    """A buyer disputed an order's payment (chargeback), or the dispute was decided.

    Once the bank has decided, ``outcome`` is ``won`` if the payment stands and ``lost`` otherwise.
    A lost dispute can later be won. ``disputeId`` distinguishes several disputes of one payment.
    ``creatorId`` identifies the event's organizer. ``amount`` is the refund, in major units of
    ``currency``, that has waited for this decision and is now due.
    ``withdrawableUntil`` is the new deadline if this change restarts the buyer's withdrawal period.
    """

    routing_key: ClassVar[str] = "payments.order.disputed"

    creator_id: str | None = None
    outcome: str | None = None
    dispute_id: str | None = None
    amount: float | None = None
    currency: str | None = None
    withdrawable_until: str | None = None


class PaymentWarningReceived(EventRef, frozen=True, kw_only=True, rename="camel"):
    """The buyer's bank questions a payment, but has not taken it back. The tickets stay valid.

    ``kind`` is ``inquiry``, which the organizer ``creatorId`` can respond to, or ``fraud-warning``.
    ``warningId`` is the payment provider's ID of the inquiry or early fraud warning.
    """

    routing_key: ClassVar[str] = "payments.warning.received"
    subject_fields: ClassVar[tuple[str, ...]] = ("creator_id",)

    order_id: str
    order_number: str
    creator_id: str
    event_name: str | None = None
    kind: str
    warning_id: str


class OrderRefunded(Order, frozen=True, kw_only=True, rename="camel"):
    """An order was refunded, because tickets were returned or its payment arrived too late.

    - ``keepsTickets``: the buyer holds other tickets for the event, or has checked in.
    - ``isWhole``: the buyer holds no more tickets of this order.
    - ``creatorId``: the organizer to notify. Set only for refunds issued directly at the payment
      provider.
    - ``amount``: the refund in major units of ``currency``, or 0 for free tickets.
    - ``reason``: ``amount`` if an amount was refunded and all tickets stay valid, ``returned``
      if the buyer returned tickets, ``holder-returned`` if the recipient of a transfer did,
      ``resold`` if a listed ticket was resold, ``no-show`` if a table was released,
      ``bank-transfer`` if an earlier refund that failed is paid by bank transfer, or
      ``dispute-reversed`` if the late win of a dispute cannot restore tickets. Otherwise absent.
    - ``retained``: the part of the returned or resold tickets' price that is not refunded.
    - ``redeemed``: the price of their redeemed add-ons, which is not refunded either.
    - ``awaitsDispute``: the refund is sent only if an open dispute does not return the money.
    """

    routing_key: ClassVar[str] = "payments.order.refunded"

    keeps_tickets: bool
    is_whole: bool = False
    creator_id: str | None = None
    amount: float | None = None
    currency: str | None = None
    reason: str | None = None
    retained: float | None = None
    redeemed: float | None = None
    awaits_dispute: bool | None = None


class OrderRefundFailed(Order, frozen=True, kw_only=True, rename="camel"):
    """A refund did not reach the buyer. `amount`, in major units, is still owed."""

    routing_key: ClassVar[str] = "payments.order.refund-failed"
    creator_id: str | None = None
    amount: float
    currency: str


class OrderRefundHeld(Order, frozen=True, kw_only=True, rename="camel"):
    """An announced refund waits for the organizer's money or an administrator's approval."""

    routing_key: ClassVar[str] = "payments.order.refund-held"


class OrderRefundReleased(Order, frozen=True, kw_only=True, rename="camel"):
    """A refund whose hold was announced is being sent. ``amount`` is in major units."""

    routing_key: ClassVar[str] = "payments.order.refund-released"

    amount: float
    currency: str


class OrderResendRequested(Order, frozen=True, kw_only=True, rename="camel"):
    """The organizer requested that an order's tickets are emailed to its buyer again."""

    routing_key: ClassVar[str] = "payments.order.resend-requested"


class OrderTicketReissued(Order, frozen=True, kw_only=True, rename="camel"):
    """A ticket has a new code. Its codes from before ``generation`` are no longer valid."""

    routing_key: ClassVar[str] = "payments.order.ticket-reissued"

    ticket_id: str
    generation: int


class TicketHolderUpdated(Message, frozen=True, kw_only=True, rename="camel"):
    """A transferred ticket changed for the user ``userId``. The key and version are the order's.

    - ``change``: ``received`` or ``transferred`` for the two sides of a transfer. Later, a received
      ticket can be ``revoked`` by a refund, ``resold``, or ``reissued`` with a new code. It is
      ``suspended`` during a chargeback, and ``reinstated`` if the payment stands. For the payer,
      it is ``returnable`` when the event moves and the holder's account is deleted. For a guest
      buyer, it is ``claimed`` when an account takes it over.
    - ``userId``: starts with ``guest_`` if the user has no account.
    - ``isPayer``: the user placed the order.
    - ``hasOrderTickets``: the user still holds a ticket of this order.
    - ``hasEventTickets``: the user still holds a ticket for the event, or has checked in.
    - ``creatorId``: the event's organizer. Set only for the two sides of a transfer.
    - ``withdrawableUntil``: the new deadline if this change restarts the user's withdrawal period.
    """

    routing_key: ClassVar[str] = "payments.ticket-holder.updated"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    order_id: str
    ticket_id: str
    user_id: str
    event_id: str
    event_name: str | None = None
    creator_id: str | None = None
    change: str
    is_payer: bool = False
    has_order_tickets: bool
    has_event_tickets: bool
    withdrawable_until: str | None = None


class TicketTransferOffered(Message, frozen=True, kw_only=True, rename="camel"):
    """A ticket was offered to an email address, for which the guest buyer ID ``userId`` stands.

    The notifications service requests the address and the link when it sends the email.
    """

    routing_key: ClassVar[str] = "payments.ticket-transfer.offered"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    transfer_id: str
    ticket_id: str
    user_id: str
    event_id: str
    event_name: str | None = None


class TicketTransferExpired(Message, frozen=True, kw_only=True, rename="camel"):
    """The offer of the user ``userId`` to transfer a ticket expired without being accepted."""

    routing_key: ClassVar[str] = "payments.ticket-transfer.expired"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    transfer_id: str
    ticket_id: str
    user_id: str
    event_id: str
    event_name: str | None = None


class GuestOrderConfirmed(OrderConfirmed, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.confirmed``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.confirmed"


class GuestOrderRejected(OrderRejected, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.rejected``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.rejected"


class GuestOrderDisputed(OrderDisputed, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.disputed``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.disputed"


class GuestOrderRefunded(OrderRefunded, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.refunded``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.refunded"


class GuestOrderRefundFailed(OrderRefundFailed, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.refund-failed``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.refund-failed"


class GuestOrderRefundHeld(OrderRefundHeld, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.refund-held``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.refund-held"


class GuestOrderRefundReleased(OrderRefundReleased, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.refund-released``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.refund-released"


class GuestOrderResendRequested(OrderResendRequested, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.resend-requested``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.resend-requested"


class GuestOrderTicketReissued(OrderTicketReissued, frozen=True, kw_only=True, rename="camel"):
    """Like ``payments.order.ticket-reissued``, for a guest buyer. ``userId`` is no account."""

    routing_key: ClassVar[str] = "payments.guest-order.ticket-reissued"


class OrderClaimed(Order, frozen=True, kw_only=True, rename="camel"):
    """The account ``userId`` took over a guest buyer's order that has valid or used tickets.

    This is not a new sale. ``creatorId`` identifies the event's organizer.
    """

    routing_key: ClassVar[str] = "payments.order.claimed"

    creator_id: str | None = None


class GuestCodeRequested(Message, frozen=True, kw_only=True, rename="camel"):
    """A guest buyer requested a code to confirm an email address.

    The notifications service requests the address and the code when it sends the email.
    """

    routing_key: ClassVar[str] = "payments.guest-code.requested"

    confirmation_id: str


class SaleAlertReleased(Message, frozen=True, kw_only=True, rename="camel"):
    """A ticket sale has opened, and one person has asked for an email about it.

    The notifications service requests the recipient when it sends the email.
    """

    routing_key: ClassVar[str] = "payments.sale-alert.released"

    alert_id: str
    event_id: str


class LostOrderRefunded(Message, frozen=True, kw_only=True, rename="camel"):
    """The payment of an order that a restore lost is being refunded. ``amount`` is in major units.

    ``restoredTo`` is the restore's target. ``eventId`` and ``creatorId`` are null if the event is
    unknown. The notifications service requests the buyer's address when it sends the email.
    """

    routing_key: ClassVar[str] = "payments.lost-order.refunded"
    subject_fields: ClassVar[tuple[str, ...]] = ("creator_id",)

    order_id: str
    order_number: str | None = None
    event_id: str | None = None
    event_name: str | None = None
    creator_id: str | None = None
    amount: float
    currency: str
    restored_to: str | None = None


class GuestMessageSent(Message, frozen=True, kw_only=True, rename="camel"):
    """The guest buyer ``userId`` wrote to ``creatorId``, the organizer of an event."""

    routing_key: ClassVar[str] = "payments.guest-message.sent"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    user_id: str
    name: str
    creator_id: str
    event_id: str
    text: str


class GuestMessagesErased(Message, frozen=True, kw_only=True, rename="camel"):
    """The guest buyer ``userId``, who has written to an organizer, was erased."""

    routing_key: ClassVar[str] = "payments.guest-message.erased"
    deleted_field: ClassVar[str] = "user_id"

    user_id: str


class ComplimentaryOrderUpdated(EventRef, frozen=True, kw_only=True, rename="camel"):
    """The complimentary tickets of a recipient without an account changed.

    ``outcome`` is ``issued``, ``revoked``, or ``moved`` if the event has another start or venue.
    Only the ticketing service stores the recipient.
    """

    routing_key: ClassVar[str] = "payments.complimentary-order.updated"
    subject_fields: ClassVar[tuple[str, ...]] = ("event_id",)

    order_id: str
    event_name: str | None = None
    outcome: str


class WaitingListEntryUpdated(EventRef, frozen=True, kw_only=True, rename="camel"):
    """A user's waiting list entry changed in a way that the user must know.

    ``outcome`` is one of these values:

    - ``offered``: ``quantity`` tickets are set aside for the user until ``expiresAt``.
    - ``offer-expired``: the user did not take the offer in time.
    - ``offer-withdrawn``: the offer cannot be taken, and the user waits in the old place again.
    - ``list-closed``: the event starts soon, so the remaining tickets go on general sale.
    - ``sale-closed``: the ticket type is no longer on sale.
    - ``removed``: the organizer removed the entry.
    - ``buyer-limit``: the entry ended, because an offer would exceed the limit per buyer.
    """

    routing_key: ClassVar[str] = "waiting-list.entry.updated"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    entry_id: str
    user_id: str
    event_name: str | None = None
    ticket_type_id: str
    ticket_type_name: str
    quantity: int
    outcome: str
    expires_at: str | None = None


class ResaleUpdated(EventRef, frozen=True, kw_only=True, rename="camel"):
    """The listing of a ticket has ended. ``userId`` identifies the ticket's holder.

    ``outcome`` is ``unsold`` if the ticket went back to its holder. It is ``resold`` if a holder
    who is not the payer has sold the ticket. The payer gets ``payments.order.refunded``.
    """

    routing_key: ClassVar[str] = "waiting-list.resale.updated"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    ticket_id: str
    user_id: str
    event_name: str | None = None
    outcome: str


class PayoutUpdated(EventRef, frozen=True, kw_only=True, rename="camel"):
    """The settlement of an event changed in a way that its organizer must know.

    Amounts are in major units of ``currency``. ``outcome`` is one of these values:

    - ``sent``: ``amount`` was paid out, after deducting ``netted`` for an earlier debt. The amount
      is 0 if the debt used up everything.
    - ``failed``: the provider rejected the payout of ``amount``. It is retried daily.
    - ``blocked``: ``amount`` is due, but the organizer has no active payout account.
    - ``held``: ``amount`` is due, but waits for a debt in another currency or account.
    - ``debt``: money was refunded or disputed after the payout. The organizer's share is ``amount``
      in total. It is taken back from the payout account, or deducted from the next payout.
    - ``bank-failed``: the provider could not pay ``amount`` from the payout account to the
      organizer's bank. ``eventId`` is empty, because a bank payout can cover several events.
    """

    routing_key: ClassVar[str] = "payments.payout.updated"
    subject_fields: ClassVar[tuple[str, ...]] = ("creator_id",)

    creator_id: str
    event_name: str | None = None
    outcome: str
    amount: float
    netted: float = 0
    currency: str


class OrganizerMessageCreated(EventRef, frozen=True, kw_only=True, rename="camel"):
    """An event's creator wrote a plain-text message to all its ticket holders."""

    routing_key: ClassVar[str] = "organizer-message.created"
    subject_fields: ClassVar[tuple[str, ...]] = ("creator_id",)

    message_id: str
    event_name: str
    creator_id: str
    creator_name: str
    subject: str
    text: str


class LikeCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """A user liked an event. If ``hidden`` is true, the user's identity must not be shown."""

    routing_key: ClassVar[str] = "interactions.like.created"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    creator_id: str
    event_id: str
    event_name: str
    user_id: str
    user_name: str
    user_avatar: str
    hidden: bool = False


class LikeDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """A user removed their like from an event."""

    routing_key: ClassVar[str] = "interactions.like.deleted"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    event_id: str
    user_id: str


class AttendanceCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """A user whose attendance is public is attending an event."""

    routing_key: ClassVar[str] = "interactions.attendance.created"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    event_id: str
    event_name: str
    user_id: str
    user_name: str
    user_avatar: str


class Follow(Message, frozen=True, kw_only=True, rename="camel"):
    """Base class of messages about one user following another."""

    subject_fields: ClassVar[tuple[str, ...]] = ("followed_id", "follower_id")

    followed_id: str
    follower_id: str


class FollowCreated(Follow, frozen=True, kw_only=True, rename="camel"):
    """A user followed another user."""

    routing_key: ClassVar[str] = "interactions.follow.created"

    follower_name: str
    follower_avatar: str


class FollowDeleted(Follow, frozen=True, kw_only=True, rename="camel"):
    """A user unfollowed another user."""

    routing_key: ClassVar[str] = "interactions.follow.deleted"


class ReviewCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """A user reviewed an event."""

    routing_key: ClassVar[str] = "interactions.review.created"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    creator_id: str
    event_id: str
    user_id: str
    user_name: str
    user_avatar: str


class ReviewReplied(Message, frozen=True, kw_only=True, rename="camel"):
    """An organization replied to a review of its event."""

    routing_key: ClassVar[str] = "interactions.review.replied"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id", "organization_id")

    event_id: str
    user_id: str
    organization_id: str
    organization_name: str
    organization_avatar: str


class ReviewDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """A user deleted their review. The organization's reply was deleted with the review."""

    routing_key: ClassVar[str] = "interactions.review.deleted"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    creator_id: str
    event_id: str
    user_id: str


class ReviewReplyDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """An organization deleted its reply to a review."""

    routing_key: ClassVar[str] = "interactions.review.reply-deleted"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    event_id: str
    user_id: str


class Block(Message, frozen=True, kw_only=True, rename="camel"):
    """Base class of messages about user blocks. The blocked user is never notified."""

    subject_fields: ClassVar[tuple[str, ...]] = ("blocker_id", "blocked_id")

    blocker_id: str
    blocked_id: str


class BlockCreated(Block, frozen=True, kw_only=True, rename="camel"):
    """A user blocked another user."""

    routing_key: ClassVar[str] = "interactions.block.created"


class BlockDeleted(Block, frozen=True, kw_only=True, rename="camel"):
    """A user unblocked another user."""

    routing_key: ClassVar[str] = "interactions.block.deleted"


class PrivacyUpdated(Message, frozen=True, kw_only=True, rename="camel"):
    """A user changed the visibility of their likes or event attendance."""

    routing_key: ClassVar[str] = "interactions.privacy.updated"
    subject_fields: ClassVar[tuple[str, ...]] = ("user_id",)

    user_id: str
    hides_likes: bool
    hides_attendance: bool
    shows_future_attendance: bool = False


class MessageCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """A chat message was sent. ``createdAt`` is an ISO 8601 timestamp in UTC."""

    routing_key: ClassVar[str] = "chat.message.created"
    subject_fields: ClassVar[tuple[str, ...]] = ("message_id", "sender_id", "receiver_id")

    receiver_id: str
    conversation_id: str
    sender_id: str
    sender_name: str
    sender_avatar: str
    message_id: str
    message: str
    created_at: str
    event_id: str | None = None


class MessageChanged(Message, frozen=True, kw_only=True, rename="camel"):
    """Base class of messages about an edited or deleted chat message."""

    receiver_id: str
    conversation_id: str
    sender_id: str
    message_id: str


class MessageUpdated(MessageChanged, frozen=True, kw_only=True, rename="camel"):
    """A chat message's text was edited, or a picture was attached."""

    routing_key: ClassVar[str] = "chat.message.updated"
    subject_fields: ClassVar[tuple[str, ...]] = ("message_id", "sender_id", "receiver_id")

    message: str
    has_picture: bool = False


class MessageDeleted(MessageChanged, frozen=True, kw_only=True, rename="camel"):
    """A chat message was deleted.

    If ``retainsPicture`` is set, the recipient can still report the message. The chat service then
    deletes the picture when the reporting period ends.
    """

    routing_key: ClassVar[str] = "chat.message.deleted"
    deleted_field: ClassVar[str] = "message_id"

    retains_picture: bool = False


class RetainedData(msgspec.Struct, frozen=True, kw_only=True):
    """A category of records retained after an account deletion, with their count and reason."""

    kind: Annotated[str, Meta(description="Category of the records, such as `orders`.")]
    count: Annotated[int, Meta(description="Number of retained records.")]
    reason: Annotated[str, Meta(description="Why the records are retained, in English.")]


class UserErased(Message, frozen=True, kw_only=True, rename="camel"):
    """A service finished erasing a deleted user's data.

    ``removed`` counts the deleted records by category. ``retained`` lists the retained records.
    """

    routing_key: ClassVar[str] = "user.erased"
    deleted_field: ClassVar[str] = "user_id"

    user_id: str
    service: str
    removed: dict[str, int]
    retained: list[RetainedData] = []


class RestrictionUpdated(Message, frozen=True, kw_only=True, rename="camel"):
    """The moderation measures against an event, profile, review or chat message changed.

    ``measures`` lists all measures that are now in force: ``hide``, ``stop-sales``,
    ``hold-payouts`` and ``suspend``. It is empty after the last one has ended.
    """

    routing_key: ClassVar[str] = "moderation.restriction.updated"

    target_type: str
    target_id: str
    measures: list[str]


class AdverseActionTaken(Message, frozen=True, kw_only=True, rename="camel"):
    """An administrator acted against a user, who must receive a statement of reasons.

    ``action`` is an `AdverseAction`, and ``reason`` is a code. ``eventId`` is absent for an action
    against the account. ``fingerprint`` identifies the values of a denied verification.
    """

    routing_key: ClassVar[str] = "moderation.action.taken"
    subject_fields: ClassVar[tuple[str, ...]] = ("owner_id",)

    action: str
    owner_id: str
    event_id: str | None = None
    event_title: str | None = None
    decided_by: str
    reason: str
    facts: str | None = None
    reference: str | None = None
    fingerprint: str | None = None


class VerificationDenialReversed(Message, frozen=True, kw_only=True, rename="camel"):
    """An administrator reversed the denial of a verification, for the values of ``fingerprint``."""

    routing_key: ClassVar[str] = "moderation.verification-denial.reversed"

    organization_id: str
    fingerprint: str


class HiddenPicturesUpdated(Message, frozen=True, kw_only=True, rename="camel"):
    """A list of users and events whose avatars and posters are hidden by moderation changed.

    The message replaces the list with the same ``listId``. A picture is hidden while any list
    contains its owner.
    """

    routing_key: ClassVar[str] = "event.hidden-pictures.updated"

    list_id: str
    user_ids: list[str]
    event_ids: list[str]


class VerificationRequested(Message, frozen=True, kw_only=True, rename="camel"):
    """An organization has entered the queue of sellers that wait for an administrator's review."""

    routing_key: ClassVar[str] = "payments.verification.requested"
    subject_fields: ClassVar[tuple[str, ...]] = ("organization_id",)

    organization_id: str


class NoticeCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """A user must be informed about a moderation case or a sensitive change to an account.

    The notifications service requests the address and the text when it sends the email.
    ``userId`` is absent for a reporter without an account.
    """

    # Release 0.2.0 consumes this key, and had only notices about moderation.
    routing_key: ClassVar[str] = "moderation.notice.created"

    notice_id: str
    user_id: str | None = None


class SecurityNoticeRequested(Message, frozen=True, kw_only=True, rename="camel"):
    """A sensitive change must be emailed to an account and to the owners in its team.

    ``kind`` is a `NoticeKind`. ``actorId`` is absent if the account made the change itself.
    Recipients can object until ``objectionDeadline``, if it is set.
    """

    routing_key: ClassVar[str] = "security.notice.requested"
    subject_fields: ClassVar[tuple[str, ...]] = ("account_id",)

    kind: str
    account_id: str
    actor_id: str | None = None
    target_id: str | None = None
    target_label: str | None = None
    objection_deadline: str | None = None


class SecurityNoticeObjected(Message, frozen=True, kw_only=True, rename="camel"):
    """A recipient of a security notice has objected. The service that requested it must react."""

    routing_key: ClassVar[str] = "security.notice.objected"
    subject_fields: ClassVar[tuple[str, ...]] = ("account_id",)

    kind: str
    account_id: str
    actor_id: str | None = None
    target_id: str | None = None


class ActionAudited(Message, frozen=True, kw_only=True, rename="camel"):
    """An entry for the audit log. It contains only IDs and codes.

    ``action`` is ``<target type>.<verb>``. ``organizationId`` is the organization that the actor
    acted for. ``ownerId`` is the organization that owns the target, if that is another one.
    ``actorId`` is absent for an automatic action and for a visitor without an account.
    ``targetLabel`` is what orders show for the target, such as a promo code, never a person's name.
    ``eventId`` is the event of a co-host, a door device or an override.
    ``apiKeyId`` is the key that acted. ``actorId`` is then the key's creator.
    """

    routing_key: ClassVar[str] = "audit.action.recorded"

    actor_id: str | None = None
    api_key_id: str | None = None
    organization_id: str | None = None
    owner_id: str | None = None
    action: str
    target_id: str
    target_label: str | None = None
    event_id: str | None = None
    reason: str | None = None
    case_id: str | None = None


class PersonalDataRead(Message, frozen=True, kw_only=True, rename="camel"):
    """An admin route showed data to an administrator or a support agent.

    ``route`` is the method and the path template. ``recordIds`` were requested or shown.
    """

    routing_key: ClassVar[str] = "audit.read.recorded"

    actor_id: str
    route: str
    record_ids: list[str]


MESSAGES: tuple[type[Message], ...] = (
    UserCreated,
    UserUpdated,
    UserDeleted,
    EventCreated,
    EventUpdated,
    EventPublished,
    EventCancelled,
    EventCompleted,
    EventDeleted,
    TicketTypeCreated,
    TicketTypeUpdated,
    TicketTypeDeleted,
    OrderConfirmed,
    OrderRejected,
    LikeCreated,
    FollowCreated,
    FollowDeleted,
    ReviewCreated,
    MessageCreated,
    LikeDeleted,
    ReviewReplied,
    ReviewReplyDeleted,
    ReviewDeleted,
    OrderRefunded,
    OrderDisputed,
    PaymentWarningReceived,
    OrderRefundFailed,
    OrderRefundHeld,
    OrderRefundReleased,
    OrderResendRequested,
    OrderTicketReissued,
    TicketHolderUpdated,
    TicketTransferOffered,
    TicketTransferExpired,
    GuestOrderConfirmed,
    GuestOrderRejected,
    GuestOrderDisputed,
    GuestOrderRefunded,
    GuestOrderRefundFailed,
    GuestOrderRefundHeld,
    GuestOrderRefundReleased,
    GuestOrderResendRequested,
    GuestOrderTicketReissued,
    OrderClaimed,
    GuestCodeRequested,
    SaleAlertReleased,
    LostOrderRefunded,
    GuestMessageSent,
    GuestMessagesErased,
    ComplimentaryOrderUpdated,
    PayoutUpdated,
    OrganizerMessageCreated,
    CollaboratorInvited,
    ArtistAnnounced,
    PublicationFailed,
    AttendanceCreated,
    BlockCreated,
    BlockDeleted,
    PrivacyUpdated,
    MessageUpdated,
    MessageDeleted,
    UserErased,
    TeamMemberInvited,
    RestrictionUpdated,
    HiddenPicturesUpdated,
    VerificationRequested,
    NoticeCreated,
    ActionAudited,
    PersonalDataRead,
    AdverseActionTaken,
    VerificationDenialReversed,
    WaitingListEntryUpdated,
    ResaleUpdated,
    SecurityNoticeRequested,
    SecurityNoticeObjected,
)


class Envelope(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The metadata around a message payload. Each message type has its own tagged subclass."""

    occurred_at: str
    payload: Any
    id: str = ""
    key: str = ""
    version: int = 0

    @property
    def routing_key(self) -> str:
        """The message type, which is also the AMQP routing key."""
        tag = self.__struct_config__.tag
        return str(tag)


class UnknownEnvelope(Envelope, frozen=True, kw_only=True, rename="camel"):
    """The envelope of a message whose type was added by a newer release."""

    event_type: Annotated[str, msgspec.Meta(min_length=1, max_length=255)]

    @property
    def routing_key(self) -> str:
        """The message type, which is also the AMQP routing key."""
        return self.event_type


def _envelope_of(message: type[Message]) -> type[Envelope]:
    envelope_type = msgspec.defstruct(
        f"{message.__name__}Envelope",
        [("payload", message)],
        bases=(Envelope,),
        tag_field="eventType",
        tag=message.routing_key,
        frozen=True,
        kw_only=True,
        rename="camel",
    )
    return cast("type[Envelope]", envelope_type)


ENVELOPES: dict[str, type[Envelope]] = {
    message.routing_key: _envelope_of(message) for message in MESSAGES
}

_decoder: msgspec.json.Decoder[Envelope] = msgspec.json.Decoder(
    Union[tuple(ENVELOPES.values())]  # noqa: UP007 - the members are known at run time only
)
_encoder = msgspec.json.Encoder()


def encode(message: Message, *, occurred_at: str, id: str, key: str, version: int) -> bytes:  # noqa: A002 - matches the JSON field
    """Wrap a message in its envelope and encode it as JSON."""
    envelope = ENVELOPES[message.routing_key](
        occurred_at=occurred_at, payload=message, id=id, key=key, version=version
    )
    return _encoder.encode(envelope)


def decode(body: bytes) -> Envelope:
    """Decode the body of a broker message into an envelope.

    A message of an unknown type is returned as an `UnknownEnvelope` with an unvalidated payload.

    Raises:
        msgspec.DecodeError: The body is not UTF-8 JSON, is nested too deeply, or has an invalid
            envelope or payload.
    """
    try:
        return _decode_envelope(body)
    except (UnicodeDecodeError, RecursionError) as error:
        raise msgspec.DecodeError(str(error)) from error


def _decode_envelope(body: bytes) -> Envelope:
    try:
        return _decoder.decode(body)
    except msgspec.ValidationError:
        envelope = msgspec.json.decode(body, type=UnknownEnvelope)
        if envelope.routing_key in ENVELOPES:
            raise
        return envelope
