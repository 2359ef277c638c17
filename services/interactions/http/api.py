"""The interactions API as a whole: its controllers, the form of its errors, and its parameters."""

from services.interactions.domain import RATINGS
from services.interactions.http.controllers import EventController, OrganizationController
from services.interactions.http.parameters import MAX_LIMIT, STATUSES
from services.interactions.http.users import UserController
from services.kit.http.api_docs.openapi import Parameters, described, whole_number
from services.kit.http.app import Api
from services.kit.http.error_responses import status_object

PERSON = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"

PARAMETERS: Parameters = {
    "event_id": described(
        "The event's id.", "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11", format="id of an event"
    ),
    "user_id": described("The user's id.", PERSON, format="id of a user"),
    "other_id": described("The id of the other user.", PERSON, format="uuid"),
    "organization_id": described("The organization's id.", PERSON, format="uuid"),
    "organizationId": described(
        "Only events that this organization made or collaborated on; empty is as without it.",
        PERSON,
        format="id of a user",
    ),
    "from": described("The first UTC day.", "2026-05-01", format="date"),
    "to": described("The last UTC day, at most two years later.", "2026-05-31", format="date"),
    "limit": described(f"How many a page has, at most {MAX_LIMIT}; that many without one.", 20)
    | whole_number(1, MAX_LIMIT),
    "offset": described("How many to pass over.", 0) | whole_number(0),
    "rating": described("Only reviews with this rating.", "5", enum=[*RATINGS, ""]),
    "role": described(
        "Events that the organization made (creator), collaborated on (collaborator), or both.",
        "all",
        format="creator, collaborator or all",
    ),
    "search": described(
        "A part of the event's name, or of the name of who made it; case and accents do not count.",
        "notte",
        maxLength=255,
        default="",
    ),
    "title": described(
        "A part of the event's name; case and accents do not count.",
        "notte",
        maxLength=255,
        default="",
    ),
    "reviewed": described(
        "Only events that were reviewed, or were not.", "true", enum=["true", "false", ""]
    ),
    "eventStatus": described("Only events of this status.", "COMPLETED", enum=[*STATUSES, ""]),
    "order": described("asc for the oldest first, else desc.", "desc", enum=["asc", "desc", ""]),
}

API = Api(
    summary="Likes, follows, reviews with answers, attendance and blocks.",
    routes=[EventController, OrganizationController, UserController],
    error_format=status_object,
    parameters=PARAMETERS,
    status="ok",
    signs_health=True,
)
