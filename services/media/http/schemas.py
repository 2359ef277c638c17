"""Pictures on the wire: what clients send and what they read."""

from typing import Annotated

from litestar.datastructures import UploadFile
from msgspec import Meta

from services.kit.http.schemas import Input, View


class Form(Input, frozen=True):
    """Multipart form with a file."""

    file: Annotated[
        UploadFile,
        Meta(
            description="A JPEG, PNG, WebP, GIF or AVIF of at most 5 MB, by the name avatar or "
            "poster with the ending of one of these."
        ),
    ]


class Written(View, frozen=True):
    """The key of a stored picture."""

    url: str
