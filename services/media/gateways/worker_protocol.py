"""Messages between the media service and its image workers, as length-prefixed MessagePack."""

from typing import Final

import msgspec

from services.media.domain import ImageEncoding

LENGTH_BYTES: Final = 8  # Size of the big-endian length prefix of each message.


class SanitizeTask(msgspec.Struct, frozen=True, tag="sanitize"):
    """A request to validate an upload and remove its metadata."""

    content: bytes


class ResizeTask(msgspec.Struct, frozen=True, tag="resize"):
    """A request to scale a stored picture down. Only wide pictures are enlarged."""

    content: bytes
    width: int
    encoding: ImageEncoding


class Encoded(msgspec.Struct, frozen=True, tag="encoded"):
    """A successful outcome: the encoded image and its media type."""

    content: bytes
    media_type: str


class Rejected(msgspec.Struct, frozen=True, tag="rejected"):
    """The worker rejected the image. ``reason`` is the error message for the API client."""

    reason: str


class Animated(msgspec.Struct, frozen=True, tag="animated"):
    """The worker did not resize the image because it is animated."""


Task = SanitizeTask | ResizeTask
Outcome = Encoded | Rejected | Animated
