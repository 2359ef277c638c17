"""The internal routes through which other services reach an organization's audience (ADR 125).

The ticketing service stores the contacts. Other services store only contact IDs, which are keyed
hashes, and request an address when they send an email.
"""

from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

# GET. Responds with a `Sender`, or with null if the account is unknown or deleted.
SENDER_PATH = "/internal/organizations/{organization_id}/sender"
# POST a `Segment`. Responds with a `SegmentSize`.
SEGMENT_SIZE_PATH = "/internal/organizations/{organization_id}/audience/size"
# POST a `ContactQuery`. Responds with a `ContactIdPage`.
CONTACT_IDS_PATH = "/internal/organizations/{organization_id}/audience/contact-ids"
# POST a `RecipientQuery`. Responds with a list of `Recipient`, one for each contact that is still
# subscribed.
RECIPIENTS_PATH = "/internal/organizations/{organization_id}/audience/recipients"
# POST a `SuppressionRequest`. Responds with 204, also for a repeat and for an erased contact.
SUPPRESSIONS_PATH = "/internal/organizations/{organization_id}/audience/suppressions"

MAX_SEGMENT_EVENTS: Final = 100
MAX_DAYS: Final = 3_650
MAX_CITY: Final = 200
# Each page evaluates the segment again, so a caller should request large pages.
MAX_CONTACT_IDS: Final = 10_000
MAX_RECIPIENTS: Final = 200

Days = Annotated[int, Meta(ge=1, le=MAX_DAYS)]


class Segment(
    msgspec.Struct, frozen=True, kw_only=True, rename="camel", forbid_unknown_fields=True
):
    """Filters on the events that an organization created. A subscriber must match all of them."""

    activity: Annotated[
        Literal["any", "bought", "attended"],
        Meta(
            description="`bought`: has a ticket that was not refunded or passed on. `attended`: "
            "was checked in. With `eventIds` or `city`, `any` means `bought`.",
            examples=["any"],
        ),
    ] = "any"
    event_ids: Annotated[
        list[Annotated[str, Meta(max_length=100)]],
        Meta(
            max_length=MAX_SEGMENT_EVENTS,
            description="Limits `activity` to any of these events. Empty means all events.",
            examples=[[]],
        ),
    ] = []
    city: Annotated[
        str,
        Meta(
            max_length=MAX_CITY,
            description="Limits `activity` to events in this city. Empty means all cities.",
            examples=[""],
        ),
    ] = ""
    visited_within_days: Annotated[
        Days | None,
        Meta(description="The last check-in was at most this many days ago.", examples=[None]),
    ] = None
    not_visited_for_days: Annotated[
        Days | None,
        Meta(description="The last check-in was more than this many days ago.", examples=[None]),
    ] = None


class SegmentSize(msgspec.Struct, frozen=True):
    """The size of a segment."""

    count: Annotated[int, Meta(description="Number of subscribers in the segment.")]


class ContactQuery(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Selects the subscribers of a segment whose contact ID is greater than `after`."""

    segment: Segment
    after: str = ""
    limit: Annotated[int, Meta(ge=1, le=MAX_CONTACT_IDS)] = MAX_CONTACT_IDS


class ContactIdPage(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Contact IDs in ascending order. The last ID is the `after` of the next page."""

    contact_ids: list[str]
    has_more: bool


class RecipientQuery(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The contacts that are about to be emailed."""

    contact_ids: Annotated[list[str], Meta(max_length=MAX_RECIPIENTS)]


class Recipient(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A subscriber.

    Args:
        unsubscribe_url: the URL for `List-Unsubscribe` and for the footer. POST unsubscribes
            (RFC 8058), and GET shows a form.
        account_ids: the accounts with this address. A block by any of them stops the email.
    """

    contact_id: str
    email: str
    language: str
    unsubscribe_url: str
    account_ids: list[str] = []


class SuppressionRequest(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Stops an organization's emails to a contact after a permanent bounce or a spam complaint."""

    contact_id: str
    reason: Literal["bounce", "complaint"]


class Sender(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An organization as the sender of emails.

    Args:
        is_verified: whether it has the badge, and is neither hidden nor suspended.
        name: the name of its profile.
        legal_name: the approved legal name. It is empty unless the organization is verified.
        postal_address: the approved address. It is empty unless the organization is verified.
        reply_to: its published email address, if there is one.
    """

    is_verified: bool
    name: str
    legal_name: str = ""
    postal_address: str = ""
    reply_to: str = ""
