"""The messages on the broker, as types: the 19 of the contract and those of our own.

A message travels as ``{"eventType": <routing key>, "occurredAt", "id", "key", "version",
"payload"}``. ``id`` is the message's identity (and AMQP message_id), ``key`` the aggregate that
order is kept for, ``version`` the aggregate's version when the event was emitted. Messages of
older publishers carry neither; they decode with empty ones.
"""

from typing import Any, ClassVar, Final, Literal, Union, cast

import msgspec

EventStatus = Literal["DRAFT", "PUBLISHED", "CANCELLED", "COMPLETED"]
# Who made an event that outlives its maker; no account has this id.
NOBODY: Final = "00000000-0000-0000-0000-000000000000"


class Message(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What happened; subclasses carry the payload's fields."""

    routing_key: ClassVar[str]


class UserProfile(Message, frozen=True, kw_only=True, rename="camel"):
    """The public face of a user, whole, so that replicas need no other source."""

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
    """Somebody registered."""

    routing_key: ClassVar[str] = "user.created"


class UserUpdated(UserProfile, frozen=True, kw_only=True, rename="camel"):
    """A profile changed."""

    routing_key: ClassVar[str] = "user.updated"


class UserDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """Somebody left; what belongs to them goes too."""

    routing_key: ClassVar[str] = "user.deleted"

    id: str


class EventDetails(Message, frozen=True, kw_only=True, rename="camel"):
    """What others keep of an event.

    ``date`` and ``endDate`` are UTC without saying so, ``timeZone`` is that of the place, and
    ``nightOf`` the day there on which the night began; ``instant`` is the creation time in epoch
    milliseconds.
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
    end_date: str | None = None
    time_zone: str | None = None
    night_of: str | None = None


class EventCreated(EventDetails, frozen=True, kw_only=True, rename="camel"):
    """An event exists, perhaps as a draft."""

    routing_key: ClassVar[str] = "event.created"

    creator_id: str


class EventUpdated(EventDetails, frozen=True, kw_only=True, rename="camel"):
    """An event's facts changed."""

    routing_key: ClassVar[str] = "event.updated"


class EventPublished(Message, frozen=True, kw_only=True, rename="camel"):
    """An event can be seen by everybody."""

    routing_key: ClassVar[str] = "event.published"

    event_id: str
    name: str
    creator_id: str
    creator_name: str


class EventRef(Message, frozen=True, kw_only=True, rename="camel"):
    """Only the event's id."""

    event_id: str


class EventCancelled(EventRef, frozen=True, kw_only=True, rename="camel"):
    """A published event will not take place."""

    routing_key: ClassVar[str] = "event.cancelled"


class EventCompleted(EventRef, frozen=True, kw_only=True, rename="camel"):
    """A published event reached its end date, or its start if it has no end date."""

    routing_key: ClassVar[str] = "event.completed"


class EventDeleted(EventRef, frozen=True, kw_only=True, rename="camel"):
    """An event is gone."""

    routing_key: ClassVar[str] = "event.deleted"


class CollaboratorInvited(EventRef, frozen=True, kw_only=True, rename="camel"):
    """An event's creator invited another organization to collaborate."""

    routing_key: ClassVar[str] = "event.collaborator.invited"
    event_name: str
    creator_id: str
    creator_name: str
    invitee_id: str


class TicketOffer(Message, frozen=True, kw_only=True, rename="camel"):
    """The current price of a ticket type, in major units, and whether it can be bought now."""

    ticket_type_id: str
    price: float
    currency: str = "USD"
    is_available: bool = True


class TicketTypeCreated(TicketOffer, frozen=True, kw_only=True, rename="camel"):
    """A ticket type was created. ``price`` is in major units."""

    routing_key: ClassVar[str] = "ticket-type.created"
    event_id: str


class TicketTypeUpdated(TicketOffer, frozen=True, kw_only=True, rename="camel"):
    """The price or availability of a ticket type changed. ``price`` is in major units."""

    routing_key: ClassVar[str] = "ticket-type.updated"


class TicketTypeDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """A ticket type is no longer for sale."""

    routing_key: ClassVar[str] = "ticket-type.deleted"

    ticket_type_id: str


class Order(Message, frozen=True, kw_only=True, rename="camel"):
    """An order, its buyer and its event, which had `event_name` when it was bought."""

    order_id: str
    user_id: str
    event_id: str
    event_name: str | None = None


class OrderConfirmed(Order, frozen=True, kw_only=True, rename="camel"):
    """An order is paid; `creator_id` is whose event it is for."""

    routing_key: ClassVar[str] = "payments.order.confirmed"

    creator_id: str | None = None


class OrderRejected(Order, frozen=True, kw_only=True, rename="camel"):
    """An order failed or expired; `payment_failed`: its buyer believes that it is paid."""

    routing_key: ClassVar[str] = "payments.order.rejected"

    payment_failed: bool = False


class OrderDisputed(Order, frozen=True, kw_only=True, rename="camel"):
    """A buyer asks the bank for the money back; `creator_id` is whose event it was for.

    It is told again when the bank has decided: `outcome` is ``won`` if the payment stands, else
    ``lost``. A payment can be disputed more than once: `dispute_id` tells these apart.
    """

    routing_key: ClassVar[str] = "payments.order.disputed"

    creator_id: str | None = None
    outcome: str | None = None
    dispute_id: str | None = None


class OrderRefunded(Order, frozen=True, kw_only=True, rename="camel"):
    """Tickets of an order were taken back, or its money came too late; it is paid back.

    `keeps_tickets` says whether the buyer has others for the event, or was let in. `creator_id` is
    whose event it is for, and only there where the refund was made at the provider: they know
    nothing of it yet.
    `is_whole` says that no ticket of this order is left; earlier versions did not tell.
    `amount` is the refunded amount in major units of `currency`, and 0 for free tickets.
    """

    routing_key: ClassVar[str] = "payments.order.refunded"

    keeps_tickets: bool
    is_whole: bool = False
    creator_id: str | None = None
    amount: float | None = None
    currency: str | None = None


class OrderRefundFailed(Order, frozen=True, kw_only=True, rename="camel"):
    """A refund did not reach the buyer. `amount`, in major units, is still owed."""

    routing_key: ClassVar[str] = "payments.order.refund-failed"
    creator_id: str | None = None
    amount: float
    currency: str


class LikeCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """Somebody likes an event; where it is ``hidden``, nobody may be told who."""

    routing_key: ClassVar[str] = "interactions.like.created"

    creator_id: str
    event_id: str
    event_name: str
    user_id: str
    user_name: str
    user_avatar: str
    hidden: bool = False


class LikeDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """Somebody no longer likes an event."""

    routing_key: ClassVar[str] = "interactions.like.deleted"

    event_id: str
    user_id: str


class AttendanceCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """Somebody who does not hide it goes to an event."""

    routing_key: ClassVar[str] = "interactions.attendance.created"

    event_id: str
    event_name: str
    user_id: str
    user_name: str
    user_avatar: str


class Follow(Message, frozen=True, kw_only=True, rename="camel"):
    """Who follows whom."""

    followed_id: str
    follower_id: str


class FollowCreated(Follow, frozen=True, kw_only=True, rename="camel"):
    """Somebody follows somebody."""

    routing_key: ClassVar[str] = "interactions.follow.created"

    follower_name: str
    follower_avatar: str


class FollowDeleted(Follow, frozen=True, kw_only=True, rename="camel"):
    """Somebody no longer follows somebody."""

    routing_key: ClassVar[str] = "interactions.follow.deleted"


class ReviewCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """Somebody reviewed an event."""

    routing_key: ClassVar[str] = "interactions.review.created"

    creator_id: str
    event_id: str
    user_id: str
    user_name: str
    user_avatar: str


class ReviewAnswered(Message, frozen=True, kw_only=True, rename="camel"):
    """An organization answered the review that a user wrote of its event."""

    routing_key: ClassVar[str] = "interactions.review.answered"

    event_id: str
    user_id: str
    organization_id: str
    organization_name: str
    organization_avatar: str


class ReviewDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """Somebody took their review back, and the answer to it went with it."""

    routing_key: ClassVar[str] = "interactions.review.deleted"

    creator_id: str
    event_id: str
    user_id: str


class ReviewAnswerDeleted(Message, frozen=True, kw_only=True, rename="camel"):
    """An organization took back its answer to the review that a user wrote of its event."""

    routing_key: ClassVar[str] = "interactions.review.unanswered"

    event_id: str
    user_id: str


class Block(Message, frozen=True, kw_only=True, rename="camel"):
    """Who blocks whom; nobody tells the blocked."""

    blocker_id: str
    blocked_id: str


class BlockCreated(Block, frozen=True, kw_only=True, rename="camel"):
    """Somebody blocked somebody."""

    routing_key: ClassVar[str] = "interactions.block.created"


class BlockDeleted(Block, frozen=True, kw_only=True, rename="camel"):
    """Somebody no longer blocks somebody."""

    routing_key: ClassVar[str] = "interactions.block.deleted"


class PrivacyUpdated(Message, frozen=True, kw_only=True, rename="camel"):
    """Somebody hides, or shows, what they like and which events they go to."""

    routing_key: ClassVar[str] = "interactions.privacy.updated"

    user_id: str
    hides_likes: bool
    hides_attendance: bool
    shows_future_attendance: bool = False


class MessageCreated(Message, frozen=True, kw_only=True, rename="camel"):
    """A chat message was sent; ``created_at`` is an instant with Z."""

    routing_key: ClassVar[str] = "chat.message.created"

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
    """Whose chat message it is, and who reads it."""

    receiver_id: str
    conversation_id: str
    sender_id: str
    message_id: str


class MessageUpdated(MessageChanged, frozen=True, kw_only=True, rename="camel"):
    """A chat message has other words, or a picture."""

    routing_key: ClassVar[str] = "chat.message.updated"

    message: str
    has_picture: bool = False


class MessageDeleted(MessageChanged, frozen=True, kw_only=True, rename="camel"):
    """A chat message was taken back."""

    routing_key: ClassVar[str] = "chat.message.deleted"


class Kept(msgspec.Struct, frozen=True, kw_only=True):
    """What stays of somebody who left, how much of it, and why."""

    kind: str
    count: int
    reason: str


class UserErased(Message, frozen=True, kw_only=True, rename="camel"):
    """A service has let go of somebody who left; ``removed`` counts by kind."""

    routing_key: ClassVar[str] = "user.erased"

    user_id: str
    service: str
    removed: dict[str, int]
    kept: list[Kept] = []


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
    ReviewAnswered,
    ReviewAnswerDeleted,
    ReviewDeleted,
    OrderRefunded,
    OrderDisputed,
    OrderRefundFailed,
    CollaboratorInvited,
    AttendanceCreated,
    BlockCreated,
    BlockDeleted,
    PrivacyUpdated,
    MessageUpdated,
    MessageDeleted,
    UserErased,
)


class Envelope(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An event on its way; one tagged subclass per event carries the payload."""

    occurred_at: str
    payload: Any
    id: str = ""
    key: str = ""
    version: int = 0

    @property
    def routing_key(self) -> str:
        """The event's type, which is also its routing key."""
        tag = self.__struct_config__.tag
        return str(tag)


def _envelope_of(message: type[Message]) -> type[Envelope]:
    kind = msgspec.defstruct(
        f"{message.__name__}Envelope",
        [("payload", message)],
        bases=(Envelope,),
        tag_field="eventType",
        tag=message.routing_key,
        frozen=True,
        kw_only=True,
        rename="camel",
    )
    return cast("type[Envelope]", kind)


ENVELOPES: dict[str, type[Envelope]] = {
    message.routing_key: _envelope_of(message) for message in MESSAGES
}

_decoder: msgspec.json.Decoder[Envelope] = msgspec.json.Decoder(
    Union[tuple(ENVELOPES.values())]  # noqa: UP007 - the members are known at run time only
)
_encoder = msgspec.json.Encoder()


def encode(message: Message, *, occurred_at: str, id: str, key: str, version: int) -> bytes:  # noqa: A002 - the wire's name
    """Return the JSON bytes of an event in its envelope."""
    envelope = ENVELOPES[message.routing_key](
        occurred_at=occurred_at, payload=message, id=id, key=key, version=version
    )
    return _encoder.encode(envelope)


def decode(body: bytes) -> Envelope:
    """Return the envelope of a message's bytes.

    Raises:
        msgspec.DecodeError: not JSON in UTF-8, nested too deep, an unknown event, or a payload that
            breaks its type (``msgspec.ValidationError`` names the field).
    """
    try:
        return _decoder.decode(body)
    except (UnicodeDecodeError, RecursionError) as error:
        raise msgspec.DecodeError(str(error)) from error
