"""HTTP routes and schemas of the `audience` package."""

from typing import TypedDict

from services.contracts.audience import MAX_CITY, MAX_DAYS
from services.contracts.languages import LANGUAGES
from services.kit.http.api_docs.openapi import Parameters, described, integer_parameter
from services.ticketing.audience.application.management import AudienceUseCases
from services.ticketing.audience.application.opt_ins import OptInUseCases
from services.ticketing.audience.application.sending import AudienceSending
from services.ticketing.audience.application.subscriptions import SubscriptionUseCases
from services.ticketing.audience.http.internal import InternalAudienceController
from services.ticketing.audience.http.organizers import ACTIVITIES, AudienceController
from services.ticketing.audience.http.subscribers import (
    SubscriptionController,
    UnsubscribeController,
    list_consent_requests,
)

ROUTES = (
    AudienceController,
    SubscriptionController,
    UnsubscribeController,
    InternalAudienceController,
    list_consent_requests,
)
PARAMETERS: Parameters = {
    "contact_id": described("Contact ID.", "5f" * 20, format="id"),
    "unsubscribe_token": described(
        "The token at the end of an unsubscribe link.", "c2lnbmVk", format="opaque"
    ),
    "wordingLanguage": described("Language of the wording.", "en", enum=["", *LANGUAGES]),
    "address": described("A part of an email address.", "ada@", maxLength=254, default=""),
    "activity": described("The `activity` of a segment.", "bought", enum=["", *ACTIVITIES]),
    "city": described("The `city` of a segment.", "Bologna", maxLength=MAX_CITY, default=""),
    "visitedWithinDays": described("The `visitedWithinDays` of a segment.", 90)
    | integer_parameter(1, MAX_DAYS),
    "notVisitedForDays": described("The `notVisitedForDays` of a segment.", 30)
    | integer_parameter(1, MAX_DAYS),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    audience: AudienceUseCases
    audience_sending: AudienceSending
    opt_ins: OptInUseCases
    subscriptions: SubscriptionUseCases
