"""Request and response schemas of audiences and subscriptions."""

from typing import Annotated, Literal

from litestar.params import QueryParameter

from services.kit.http.schemas import CursorPage, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.ticketing.audience.domain.contacts import ConsentRecord, Contact, Source

Language = Annotated[str, QueryParameter(name="wordingLanguage", max_length=10)]


class ConsentRecordView(View, frozen=True, kw_only=True):
    """A consent or its end."""

    at: Annotated[Timestamp, about("When it happened.")]
    action: Annotated[Literal["subscribed", "unsubscribed"], about("What happened.")]
    source: Annotated[
        Source,
        about(
            "What caused it. `link` is the link in an email, `settings` the subscriber's account, "
            "and `correction` the end of one order's consent."
        ),
    ]
    wording: Annotated[str, about("The text that the subscriber or the importer accepted.")] = ""
    origin: Annotated[str, about("Where the importer says that consent was collected.")] = ""
    is_confirmed: Annotated[bool, about("Whether the subscriber had proven the address.")] = False


class ContactView(View, frozen=True, kw_only=True):
    """An email address in an organization's audience."""

    id: Annotated[str, about("ID of the contact.")]
    email: Annotated[str, about("The address, in lower case.")]
    language: Annotated[str, about("Language of the emails.")]
    is_subscribed: Annotated[bool, about("Whether the organization may email the address.")]
    records: Annotated[list[ConsentRecordView], about("The record of consent, oldest first.")]


class ContactPage(CursorPage[ContactView], frozen=True, kw_only=True):
    """A page of contacts."""

    items: Annotated[list[ContactView], about("The contacts on this page.")]


class AudienceView(View, frozen=True, kw_only=True):
    """A summary of an organization's audience."""

    subscribers: Annotated[int, about("Number of subscribed contacts.")]
    cities: Annotated[list[str], about("The cities of the organization's events, for segments.")]
    declaration: Annotated[str, about("The text that `hasConsent` accepts in an import.")]


class ConsentRequestView(View, frozen=True, kw_only=True):
    """One organizer's checkbox. It must not be ticked by default."""

    organization_id: Annotated[str, about("ID of the organizer or co-host.")]
    wording: Annotated[str, about("The label to show, unchanged.")]
    token: Annotated[str, about("The value for the checkout's `optIns` if the buyer ticks it.")]


class ConsentRequestList(View, frozen=True):
    """The checkboxes of an event's checkout."""

    items: Annotated[list[ConsentRequestView], about("The creator first, then each co-host.")]


class EmailSubscriptionView(View, frozen=True, kw_only=True):
    """A subscription to an organizer's emails."""

    id: Annotated[str, about("ID of the contact.")]
    organization_name: Annotated[str, about("Name of the organizer. Absent if it is hidden.")] = ""
    email: Annotated[str, about("The subscribed address.")]
    consent: Annotated[ConsentRecordView, about("The earliest consent that is in force.")]


class EmailSubscriptionList(View, frozen=True):
    """The subscriptions of a user."""

    items: Annotated[list[EmailSubscriptionView], about("Up to 500 subscriptions, by name.")]


def record_view(record: ConsentRecord) -> ConsentRecordView:
    """Convert a record. Its order is omitted, because a co-host may not read orders."""
    return ConsentRecordView(
        at=instant_text(record.at),
        action=record.action,
        source=record.source,
        wording=record.wording,
        origin=record.origin,
        is_confirmed=record.is_confirmed,
    )


def contact_view(contact: Contact) -> ContactView:
    """Convert a contact. Its account is omitted, because the organizer must not learn of it."""
    return ContactView(
        id=contact.id,
        email=contact.email,
        language=contact.language,
        is_subscribed=contact.is_subscribed,
        records=[record_view(record) for record in contact.records],
    )
