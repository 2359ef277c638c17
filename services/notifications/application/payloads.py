"""The metadata of each notification kind, and the Socket.IO events that carry it.

The OpenAPI and AsyncAPI documents are generated from these types. Metadata is stored and sent as a
dictionary, so a replica passes on the fields that a newer release added.
"""

import re
from collections.abc import Iterable, Mapping
from typing import Annotated, Any, Final, Literal, NotRequired, TypedDict

import msgspec

from services.kit.http.schemas import NaiveTimestamp, Timestamp, View, about
from services.notifications.domain import Kind

EventId = Annotated[str, about("ID of the event.")]
EventName = Annotated[str | None, about("Title of the event when the notification was created.")]
EventStart = Annotated[
    NaiveTimestamp | None, about("Start of the event in UTC, without an offset.")
]
MessageText = Annotated[str, about("Current text of the chat message.")]
Outcome = Annotated[
    str, msgspec.Meta(extra_json_schema={"enum": ["won", "lost", "inquiry", "fraud-warning"]})
]
RefundReason = Annotated[
    str,
    about(
        "`amount` if a refund leaves all tickets valid, `returned` if the buyer returned "
        "tickets, `holder-returned` if the recipient of a transfer did, "
        "`resold` if a listed ticket was resold, `no-show` if a table was released after its "
        "cut-off, `bank-transfer` if a failed refund "
        "is paid by bank transfer, or `dispute-reversed` if the late win of "
        "a dispute cannot restore tickets. Otherwise absent."
    ),
]
WithdrawableUntil = Annotated[
    Timestamp, about("New deadline for a full refund, if the withdrawal period has restarted.")
]
KIND = about("Notification type, which determines the fields of `metadata`.")
CONTENT = about("The users, event, order or message that the notification is about.")


class EventActivityMetadata(TypedDict):
    """A user liked, reviewed or will attend an event. Reviews have no `eventName`."""

    eventId: EventId
    eventName: NotRequired[EventName]
    userId: Annotated[str, about("ID of the user who acted.")]
    userName: Annotated[str, about("Display name of the user who acted.")]
    userAvatar: Annotated[str, about("Avatar URL of the user who acted.")]


class FollowMetadata(TypedDict):
    """A user started to follow the recipient."""

    followerId: Annotated[str, about("User ID of the follower.")]
    followerName: Annotated[str, about("Display name of the follower.")]
    followerAvatar: Annotated[str, about("Avatar URL of the follower.")]


class FollowSuggestionMetadata(TypedDict):
    """The recipient likes several events of an organization but does not follow it."""

    organizationId: Annotated[str, about("User ID of the suggested organization.")]


class ReviewReplyMetadata(TypedDict):
    """An organizer replied to the recipient's review."""

    eventId: EventId
    organizationId: Annotated[str, about("User ID of the organization that replied.")]
    organizationName: Annotated[str, about("Display name of the organization that replied.")]
    organizationAvatar: Annotated[str, about("Avatar URL of the organization that replied.")]


class EventMetadata(TypedDict):
    """An organization published an event, or invited the recipient to collaborate on it."""

    creatorId: Annotated[str, about("User ID of the event's creator.")]
    creatorName: Annotated[str, about("Display name of the event's creator.")]
    eventId: EventId
    eventName: EventName


class NewEventMetadata(EventMetadata, total=False):
    """An organization published an event, and the recipient follows it or one of the artists."""

    moreEvents: Annotated[
        int, about("Number of further events that the organization published within 15 minutes.")
    ]
    artistNames: Annotated[
        list[str], about("Up to three artists in these events that the recipient follows.")
    ]


class OrganizerMessageMetadata(EventMetadata):
    """An event's creator sent a message to the ticket holders."""

    subject: Annotated[str, about("Subject line of the message.")]
    text: Annotated[str, about("Body of the message, as plain text.")]


class TimeAndPlace(TypedDict):
    """The dates and the venue of an event."""

    date: EventStart
    endDate: Annotated[NaiveTimestamp | None, about("End of the event in UTC, without an offset.")]
    locationName: Annotated[str | None, about("Name of the venue.")]
    locationAddress: Annotated[str | None, about("Address of the venue, on one line.")]


class ReminderMetadata(TimeAndPlace):
    """An event starts soon."""

    eventId: EventId
    eventName: EventName


class EventChangeMetadata(ReminderMetadata):
    """An event has new dates, a new venue or stricter entry rules."""

    before: Annotated[TimeAndPlace, about("The dates and the venue before the change.")]
    version: Annotated[int, about("Version of the event. A later change has a higher version.")]


class EventNoticeMetadata(EventChangeMetadata):
    """An event has new dates, a new venue or stricter entry rules, or was not published."""

    outcome: NotRequired[
        Annotated[
            str,
            msgspec.Meta(extra_json_schema={"enum": ["not-published"]}),
            about("`not-published` tells the organizer that a scheduled publication failed."),
        ]
    ]
    reason: NotRequired[Annotated[str, about("The event's `publicationFailure`.")]]
    seriesId: NotRequired[Annotated[str, about("ID of the series of the unpublished event.")]]


class CancellationMetadata(TypedDict):
    """An event was cancelled."""

    eventId: EventId
    eventName: EventName
    date: EventStart
    timeZone: Annotated[str | None, about("IANA time zone of the venue.")]


class OrderMetadata(TypedDict):
    """An order or its payment changed."""

    eventId: EventId
    eventName: NotRequired[EventName]
    orderId: Annotated[str, about("ID of the order.")]
    orderNumber: NotRequired[Annotated[str, about("Short order number to show to users.")]]
    amount: NotRequired[Annotated[float, about("Amount in major units. Only for refunds.")]]
    currency: NotRequired[Annotated[str | None, about("ISO 4217 currency code of `amount`.")]]
    reason: NotRequired[RefundReason]
    language: NotRequired[Annotated[str, about("Language of the order. Only for its buyer.")]]
    hasEventMoved: NotRequired[
        Annotated[bool, about("True if the event moved while the order waited for its payment.")]
    ]
    withdrawableUntil: NotRequired[WithdrawableUntil]
    retained: NotRequired[
        Annotated[float, about("Part of the price that is not refunded after a return or resale.")]
    ]
    redeemed: NotRequired[
        Annotated[float, about("Price of the redeemed add-ons, which is not refunded either.")]
    ]
    awaitsDispute: NotRequired[
        Annotated[bool, about("True if the refund depends on the outcome of an open dispute.")]
    ]


class TicketMetadata(TypedDict):
    """A ticket was offered or transferred, or a received ticket changed."""

    eventId: EventId
    eventName: EventName
    ticketId: Annotated[str, about("ID of the ticket.")]
    withdrawableUntil: NotRequired[WithdrawableUntil]
    outcome: NotRequired[
        Annotated[
            str,
            msgspec.Meta(extra_json_schema={"enum": ["suspended", "reinstated", "returnable"]}),
            about(
                "`suspended` or `reinstated`, if a chargeback caused the change. `returnable` if "
                "the buyer can return a transferred ticket because the event has moved."
            ),
        ]
    ]


class DisputeMetadata(OrderMetadata, total=False):
    """A buyer disputed a payment, or the dispute was decided."""

    disputeId: Annotated[str, about("The payment provider's ID of the dispute.")]
    outcome: Annotated[
        Outcome,
        about(
            "`won` if the payment stands. Absent while a chargeback is undecided. `inquiry` and "
            "`fraud-warning` leave the tickets valid, and go only to the organizer."
        ),
    ]
    isOrganizer: Annotated[bool, about("True if the recipient is the event's organizer.")]


class RejectionMetadata(OrderMetadata, total=False):
    """An unpaid order was cancelled."""

    outcome: Annotated[
        str,
        msgspec.Meta(extra_json_schema={"enum": ["called-off"]}),
        about("`called-off` if the event changed or its sale stopped. Absent if a payment failed."),
    ]


WAITING_LIST_OUTCOMES = [
    "offered",
    "offer-expired",
    "offer-withdrawn",
    "list-closed",
    "sale-closed",
    "removed",
    "buyer-limit",
]


class WaitingListMetadata(TypedDict):
    """The recipient's waiting list entry got an offer, lost it, or has ended."""

    eventId: EventId
    eventName: EventName
    ticketTypeId: Annotated[str, about("ID of the ticket type.")]
    ticketTypeName: Annotated[str, about("Name of the ticket type.")]
    quantity: Annotated[
        int, about("Number of tickets that the recipient asked for, or was offered.")
    ]
    outcome: Annotated[
        str,
        msgspec.Meta(extra_json_schema={"enum": WAITING_LIST_OUTCOMES}),
        about("What happened. It is `offered` exactly for the type `waiting-list-offer`."),
    ]
    expiresAt: NotRequired[Annotated[Timestamp, about("End of the offer. Only for offers.")]]


class ResaleMetadata(TypedDict):
    """The listing of the recipient's ticket has ended."""

    eventId: EventId
    eventName: EventName
    ticketId: Annotated[str, about("ID of the ticket.")]
    outcome: Annotated[
        str,
        msgspec.Meta(extra_json_schema={"enum": ["resold", "unsold"]}),
        about("`unsold` if the ticket is valid again, or `resold` if its payer is refunded."),
    ]


class MessageMetadata(TypedDict):
    """Identifies a chat message."""

    conversationId: Annotated[str, about("ID of the conversation.")]
    messageId: Annotated[str, about("ID of the chat message.")]
    senderId: Annotated[str, about("User ID of the sender, who also receives this event.")]


class NewMessageMetadata(MessageMetadata):
    """A chat message was sent."""

    senderName: Annotated[str, about("Display name of the sender.")]
    senderAvatar: Annotated[str, about("Avatar URL of the sender.")]
    message: MessageText
    createdAt: Annotated[Timestamp, about("Time at which the message was sent.")]
    eventId: NotRequired[Annotated[str, about("ID of the event that the message is about.")]]


class UpdatedMessageMetadata(MessageMetadata):
    """A chat message was edited, or a picture was attached to it."""

    message: MessageText
    hasPicture: Annotated[bool, about("Whether the message has a picture.")]


METADATA: Final[Mapping[Kind, type]] = {
    "like": EventActivityMetadata,
    "review": EventActivityMetadata,
    "friend-attending": EventActivityMetadata,
    "follow": FollowMetadata,
    "follow-suggestion": FollowSuggestionMetadata,
    "review-replied": ReviewReplyMetadata,
    "new_event": NewEventMetadata,
    "collaboration-invited": EventMetadata,
    "organizer-message": OrganizerMessageMetadata,
    "reminder": ReminderMetadata,
    "event-changed": EventNoticeMetadata,
    "event-cancelled": CancellationMetadata,
    "order-confirmed": OrderMetadata,
    "order-refunded": OrderMetadata,
    "payment-failed": RejectionMetadata,
    "refund-failed": OrderMetadata,
    "ticket-reissued": OrderMetadata,
    "ticket-received": TicketMetadata,
    "received-ticket-reissued": TicketMetadata,
    "received-ticket-revoked": TicketMetadata,
    "transfer-accepted": TicketMetadata,
    "transfer-expired": TicketMetadata,
    "tickets-sold": OrderMetadata,
    "tickets-refunded": OrderMetadata,
    "payment-disputed": DisputeMetadata,
    "waiting-list-offer": WaitingListMetadata,
    "waiting-list-updated": WaitingListMetadata,
    "resale-updated": ResaleMetadata,
    "message": NewMessageMetadata,
    "message-updated": UpdatedMessageMetadata,
    "message-deleted": MessageMetadata,
}


class ChatEvent(View, frozen=True, kw_only=True):
    """The Socket.IO payload of a change to a chat message."""

    type: Kind
    metadata: Mapping[str, Any]


class NotificationEvent(ChatEvent, frozen=True, kw_only=True):
    """The Socket.IO payload of a notification that also appears in the notification list."""

    id: Annotated[str, about("ID of the notification.")]
    read: Annotated[bool, about("Always false. The notification list has the current value.")]
    created_at: Annotated[Timestamp, about("Time at which the notification was created.")]


def variants(
    base: type[View], kinds: Iterable[Kind], suffix: str, **extra_fields: Any
) -> dict[str, type]:
    """Return a subclass of `base` for each kind, with the exact `type` and `metadata`.

    Args:
        base: a struct with the fields `type` and `metadata`.
        kinds: the kinds that the struct can contain.
        suffix: the end of each class name, such as `Notification` in `LikeNotification`.
        extra_fields: the annotations of further fields, by name.
    """
    subclasses: dict[str, type] = {}
    for kind in kinds:
        fields: dict[str, Any] = {
            "type": Annotated[Literal[kind], KIND],
            "metadata": Annotated[METADATA[kind], CONTENT],
            **extra_fields,
        }
        name = re.sub("[-_]", "", kind.title()) + suffix
        subclasses[kind] = msgspec.defstruct(name, fields.items(), bases=(base,), kw_only=True)
    return subclasses
