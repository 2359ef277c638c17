"""Routes, error format and parameter descriptions of the interactions API."""

from typing import TypedDict

from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.follows import FollowUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.page_views import PageViewUseCases
from services.interactions.application.privacy import PrivacyUseCases
from services.interactions.application.reviews import ReviewUseCases
from services.interactions.application.suggestions import SuggestionUseCases
from services.interactions.domain import RATINGS
from services.interactions.http.controllers import EventController, OrganizationController
from services.interactions.http.page_views import PageViewController
from services.interactions.http.parameters import MAX_LIMIT, STATUSES
from services.interactions.http.snapshots import snapshot
from services.interactions.http.suggestions import list_suggestions
from services.interactions.http.users import UserController
from services.kit.http.api_docs.openapi import Parameters, described, integer_parameter
from services.kit.http.app import Api
from services.kit.http.client_address import TrustedProxies
from services.kit.http.error_responses import status_object
from services.kit.http.report_parameters import REPORT_PARAMETERS

EXAMPLE_USER_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"

PARAMETERS: Parameters = {
    "event_id": described("The event's ID.", "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11", format="id"),
    "user_id": described("The user's ID.", EXAMPLE_USER_ID, format="id"),
    "other_id": described("The ID of the other user.", EXAMPLE_USER_ID, format="id"),
    "organization_id": described("The organization's ID.", EXAMPLE_USER_ID, format="id"),
    "organizationId": described(
        "Only events that this organization created or collaborated on. Ignored if empty.",
        EXAMPLE_USER_ID,
        format="id",
    ),
    **REPORT_PARAMETERS,
    "limit": described(f"Page size. The default and maximum is {MAX_LIMIT}.", 20)
    | integer_parameter(1, MAX_LIMIT),
    "offset": described("Number of items to skip.", 0) | integer_parameter(0),
    "rating": described("Only reviews with this rating.", "5", enum=[*RATINGS, ""]),
    "role": described(
        "The organization's role in the reviewed events: `creator`, `collaborator` or `all`.",
        "all",
        format="creator, collaborator or all",
    ),
    "search": described(
        "Substring of the event's or an organizer's name, ignoring case and accents.",
        "notte",
        maxLength=255,
        default="",
    ),
    "title": described(
        "Substring of the event's name, ignoring case and accents.",
        "notte",
        maxLength=255,
        default="",
    ),
    "reviewed": described(
        "Filter by whether the user has reviewed the event.", "true", enum=["true", "false", ""]
    ),
    "eventStatus": described("Only events of this status.", "COMPLETED", enum=[*STATUSES, ""]),
    "order": described(
        "Sort order by purchase time. Defaults to `desc`.", "desc", enum=["asc", "desc", ""]
    ),
}

API = Api(
    summary="Likes, follows, reviews with replies, attendance, blocks and page views.",
    routes=[
        EventController,
        OrganizationController,
        UserController,
        PageViewController,
        list_suggestions,
        snapshot,
    ],
    legacy_error_format=status_object,
    parameters=PARAMETERS,
    status="ok",
    detailed_health=True,
)


class RouteDependencies(TypedDict):
    """The objects that Litestar injects into route handlers, by argument name."""

    attendance: AttendanceUseCases
    likes: LikeUseCases
    follows: FollowUseCases
    reviews: ReviewUseCases
    privacy: PrivacyUseCases
    suggestions: SuggestionUseCases
    insights: InsightUseCases
    page_views: PageViewUseCases
    trusted_proxies: TrustedProxies
