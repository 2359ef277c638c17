"""The size limit, file names and URLs of uploaded pictures."""

import re
from typing import Final

MAX_PICTURE_BYTES: Final = 5_000_000
# The picture's file name, without extension, for each owner type. An owner has one picture.
NAMES: Final = {"users": "avatar", "events": "poster", "messages": "picture"}
# Owner types whose pictures are not public. The owning service checks access and serves them.
PRIVATE: Final = frozenset({"messages"})
EXTENSIONS: Final = ("jpg", "jpeg", "png", "webp", "gif", "avif")
# Media endpoint: PUT restricts a poster to holders of a preview token, and DELETE makes it public.
POSTER_RESTRICTION_PATH: Final = "/internal/poster-restrictions/events/{event_id}"
# Matches the URL path of an uploaded picture or a default picture.
PATH: Final = re.compile(rf"/({'|'.join(NAMES)})/([^/]+/)?[^/]+$")


def current_picture_url(media_url: str, stored_url: str) -> str:
    """Rewrite a stored picture URL to the current media host. Other URLs are returned unchanged.

    Args:
        media_url: Current public URL of the media service.
        stored_url: The picture's public URL at the time it was stored.
    """
    path = PATH.search(stored_url)
    return media_url + path[0] if path else stored_url
