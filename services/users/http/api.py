"""The users API as a whole: its controllers, the form of its errors, and its parameters."""

from services.kit.http.api_docs.openapi import Parameters, described, whole_number
from services.kit.http.app import Api
from services.kit.http.error_responses import plain_text
from services.users.domain import MAX_NAME, ROLES
from services.users.http.authentication import SessionController
from services.users.http.controllers import UserController
from services.users.http.cookie_sessions import PageSessionController
from services.users.http.personal_data import PrivacyController, contact_of

PARAMETERS: Parameters = {
    "user_id": described("The user's id.", "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10", format="uuid"),
    "receipt_id": described(
        "The receipt's id, from the `Location` of a deletion.",
        "9f2c4b7d1e6a4f0c8b3d5a7e9c1f2b4d",
        format="id of a receipt",
    ),
    "role": described(
        "Only users of this role; both without one, or where it is empty.",
        "organization",
        enum=[*ROLES, ""],
    ),
    "prefix": described(
        "How the username or the name begins; case and accents do not count.",
        "ali",
        maxLength=MAX_NAME,
        default="",
    ),
    "limit": described("How many users a page has; 10 by default, never over 20.", 10)
    | whole_number(1),
    "offset": described("How many users to pass over.", 0) | whole_number(0),
}

API = Api(
    summary="Accounts, profiles and sign-in.",
    routes=[
        PrivacyController,
        SessionController,
        PageSessionController,
        UserController,
        contact_of,
    ],
    error_format=plain_text,
    parameters=PARAMETERS,
)
