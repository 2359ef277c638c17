"""Definition of the media API: routes, error format and parameter descriptions."""

from typing import TypedDict

from services.contracts.pictures import EXTENSIONS
from services.kit.http.api_docs.openapi import Parameters, described
from services.kit.http.app import Api
from services.kit.http.error_responses import plain_text
from services.media.application.hidden_pictures import HiddenPictures
from services.media.application.pictures import PictureUseCases
from services.media.application.poster_access import PosterAccess
from services.media.application.variants import Variants
from services.media.domain import KINDS, WIDTHS
from services.media.http.controllers import MediaController
from services.media.http.poster_access import PosterAccessController

PARAMETERS: Parameters = {
    "path": described(
        "The picture's object key, including slashes. An unknown key returns a default picture.",
        "users/default.png",
        format="path",
    ),
    "kind": described("Type of the picture's owner.", "users", enum=list(KINDS)),
    "entity_id": described(
        "ID of the user, event or chat message.",
        "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10",
        format="id",
    ),
    "file_name": described(
        f"File name, such as avatar.jpg or poster.png. Extensions: {', '.join(EXTENSIONS)}.",
        "avatar.jpg",
        format="file name",
    ),
    "preview": described(
        "Preview token, required to read a draft event's poster.", "x", format="opaque"
    ),
    "wide": described(
        "Whether to return the picture as a JPEG of 1200 x 630 pixels for link previews, on a "
        "blurred copy of itself. `width` is then ignored.",
        example=True,
        type="boolean",
    ),
    "width": described(
        "Maximum width in pixels. Omit it to get the original. The Accept header selects the "
        "format of a resized picture: AVIF, WebP, JPEG or PNG.",
        WIDTHS[0],
        type=["integer", "null"],
        enum=[*WIDTHS, None],
    ),
}

API = Api(
    summary="Stores and serves event posters and user avatars.",
    routes=[MediaController, PosterAccessController],
    legacy_error_format=plain_text,
    parameters=PARAMETERS,
    status="ok",
)


class RouteDependencies(TypedDict):
    """The objects that Litestar injects into route handlers, by argument name."""

    pictures: PictureUseCases
    variants: Variants
    poster_access: PosterAccess
    hidden_pictures: HiddenPictures
