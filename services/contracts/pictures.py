"""What every service says of pictures: how large they may be and by which names they are stored."""

import re
from typing import Final

MAX_PICTURE_BYTES: Final = 5_000_000
# The stem of a file's name by the kind of its owner; each kind of owner has one picture.
NAMES: Final = {"users": "avatar", "events": "poster", "messages": "picture"}
# Shown by the services that have them, to whom they let in; media shows them to nobody.
PRIVATE: Final = frozenset({"messages"})
EXTENSIONS: Final = ("jpg", "jpeg", "png", "webp", "gif", "avif")
# On the media service. PUT requires a preview token for the poster, and DELETE makes it public.
POSTER_RESTRICTION_PATH: Final = "/internal/poster-restrictions/events/{event_id}"
# Of an aggregate's own picture, or of its kind's default one.
PATH: Final = re.compile(rf"/({'|'.join(NAMES)})/([^/]+/)?[^/]+$")


def address_now(media: str, stored: str) -> str:
    """Return a picture's stored address, at the host that pictures have now; others' as it is.

    Args:
        media: the public address of media.
        stored: the same picture's public address of then.
    """
    path = PATH.search(stored)
    return media + path[0] if path else stored
