"""The media API as a whole: its controller, the form of its errors, and its parameters."""

from services.contracts.pictures import EXTENSIONS
from services.kit.http.api_docs.openapi import Parameters, described
from services.kit.http.app import Api
from services.kit.http.error_responses import plain_text
from services.media.domain import KINDS, WIDTHS
from services.media.http.controllers import MediaController
from services.media.http.poster_access import PosterAccessController

PARAMETERS: Parameters = {
    "path": described(
        "A picture's key, with slashes; another text gets a default picture.",
        "users/default.png",
        format="path",
    ),
    "kind": described(
        "Whose pictures: a user's, an event's or a message's.", "users", enum=list(KINDS)
    ),
    "entity_id": described(
        "The id of the user or event.", "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10", format="uuid"
    ),
    "file_name": described(
        f"The picture's name: avatar or poster, a dot, and one of {', '.join(EXTENSIONS)}.",
        "avatar.jpg",
        format="file name",
    ),
    "preview": described("The token in the URL of a draft's poster.", "x", format="opaque"),
    "width": described(
        "Pixels; the picture as it is without one. AVIF, WebP, JPEG or PNG, as Accept says.",
        WIDTHS[0],
        type=["integer", "null"],
        enum=[*WIDTHS, None],
    ),
}

API = Api(
    summary="Posters and avatars.",
    routes=[MediaController, PosterAccessController],
    error_format=plain_text,
    parameters=PARAMETERS,
    status="ok",
)
