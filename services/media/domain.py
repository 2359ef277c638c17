"""Object keys, upload limits and variant sizes of pictures. No I/O."""

import hashlib
import re
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import Final
from urllib.parse import unquote

import msgspec

from services.contracts.errors import InvalidError, NotFoundError, UnavailableError
from services.contracts.pictures import EXTENSIONS, NAMES, PRIVATE

KINDS: Final = tuple(NAMES)
DEFAULTS: Final = ("default.png", "events/default.png", "users/default.png")
MAX_PIXELS: Final = 40_000_000
MAX_SIDE: Final = 16_383  # WebP's maximum, the lowest of the supported formats.
MAX_FRAMES: Final = 300
MAX_ANIMATION_PIXELS: Final = 120_000_000
# Re-encoding can make a crafted upload many times larger.
MAX_STORED_BYTES: Final = 25_000_000
FORMATS: Final = {
    "JPEG": "image/jpeg",
    "PNG": "image/png",
    "WEBP": "image/webp",
    "GIF": "image/gif",
    "AVIF": "image/avif",
}
WIDTHS: Final = (320, 640, 1280)
# The size that messaging apps and social networks recommend for link previews.
WIDE_SIZE: Final = (1200, 630)
MAX_PATH: Final = 512
# Internal key prefixes. Clients cannot request objects under these prefixes directly.
VARIANTS: Final = "variants"
TOMBSTONES: Final = "tombstones"
ACCESS_RULES: Final = "access"

_ID = re.compile(r"[A-Za-z0-9][A-Za-z0-9_-]{0,63}")
_UNSAFE = re.compile(r"[^A-Za-z0-9._-]+")
_SEGMENT = re.compile(r"[^\x00-\x1f\x7f-\x9f\\/]+")

# Start offset (inclusive) and end offset (exclusive).
ByteRange = tuple[int, int]


class DecodingAbortedError(UnavailableError):
    """Image processing timed out, or the worker process crashed."""


class ObjectMetadata(msgspec.Struct, frozen=True):
    """Metadata of a stored object. ``etag`` has no quotes, and ``size`` is in bytes."""

    key: str
    media_type: str
    size: int
    etag: str
    modified: datetime


class StoredObject(msgspec.Struct, frozen=True):
    """A stored object whose content is streamed on demand."""

    metadata: ObjectMetadata
    content: AsyncIterator[bytes]


class ObjectEntry(msgspec.Struct, frozen=True):
    """An entry in a bucket listing. ``size`` is in bytes."""

    key: str
    size: int
    modified: datetime


class EncodedImage(msgspec.Struct, frozen=True):
    """An image file produced by the image processor."""

    content: bytes
    media_type: str


class ImageEncoding(StrEnum):
    """The format of a resized picture.

    ``PLAIN`` is JPEG, or PNG if there is transparency. ``WIDE`` is a JPEG for link previews, in
    which a blurred copy of the picture fills the space around the picture.
    """

    AVIF = "avif"
    WEBP = "webp"
    PLAIN = "plain"
    WIDE = "wide"


@dataclass(frozen=True)
class Owner:
    """The user, event or chat message that a picture belongs to."""

    kind: str
    id: str

    @property
    def prefix(self) -> str:
        """The key prefix of the owner's pictures."""
        return f"{self.kind}/{self.id}/"

    @property
    def variants(self) -> str:
        """The key prefix of the resized copies of the owner's pictures."""
        return f"{VARIANTS}/{self.prefix}"

    @property
    def access_prefix(self) -> str:
        """The key prefix of the objects that control who can read the pictures."""
        return f"{ACCESS_RULES}/{self.prefix}"

    @property
    def tombstone_key(self) -> str:
        """The key of the owner's deletion marker. It contains only a hash of the owner's ID."""
        return f"{TOMBSTONES}/{self.kind}/{hashlib.sha256(self.id.encode()).hexdigest()}"


def parse_width(text: str | None) -> int | None:
    """Parse the ``width`` query parameter, in pixels. ``None`` selects the original size.

    Raises:
        InvalidError: the width is not one of `WIDTHS`.
    """
    widths = {str(width): width for width in WIDTHS}
    if text is None:
        return None
    if text not in widths:
        raise InvalidError(f"width: expected one of {', '.join(widths)}", field="width")
    return widths[text]


def parse_owner(kind: str, entity_id: str) -> Owner:
    """Validate an owner kind and ID, and return the `Owner`.

    Raises:
        InvalidError: the kind is unknown or the ID is malformed.
    """
    if kind not in KINDS:
        raise InvalidError(f"type: expected one of {', '.join(KINDS)}", field="type")
    if not _ID.fullmatch(entity_id) or f"{kind}/{entity_id}" in DEFAULTS:
        raise InvalidError("entityId: expected letters, digits, '-' or '_'", field="entityId")
    return Owner(kind, entity_id)


def object_key(owner: Owner, file_name: str) -> str:
    """Return the object key for a file name, with unsafe characters replaced."""
    base_name = file_name.replace("\\", "/").rpartition("/")[2]
    safe = _UNSAFE.sub("_", base_name).lstrip(".")[-100:]
    if not safe:
        raise InvalidError("file: expected a file name", field="file")
    return owner.prefix + safe


def writable_key(owner: Owner, file_name: str) -> str:
    """Return the object key for an upload. Only fixed names such as ``avatar.jpg`` are allowed.

    Raises:
        InvalidError: the file name is not allowed.
    """
    key = object_key(owner, file_name)
    stem = NAMES[owner.kind]
    if key not in {f"{owner.prefix}{stem}.{extension}" for extension in EXTENSIONS}:
        *others, last = (f"{stem}.{extension}" for extension in EXTENSIONS)
        names = f"{', '.join(others)} or {last}"
        raise InvalidError(f"file: expected the file name {names}", field="file")
    return key


def variant_key(original: str, etag: str, width: int, encoding: ImageEncoding) -> str:
    """Return the object key of a resized copy of one version of a picture."""
    return f"{VARIANTS}/{original}/{etag}/{width}.{encoding}"


def readable_key(path: str) -> str:
    """Return the object key for a request path.

    Raises:
        NotFoundError: the path is not a valid key, or has a private prefix.
    """
    key = unquote(path).strip("/")
    segments = key.split("/")
    is_safe = all(
        _SEGMENT.fullmatch(segment) and segment not in {".", ".."} for segment in segments
    )
    fits = len(key.encode(errors="replace")) <= MAX_PATH  # S3 limits keys in bytes.
    if not is_safe or not fits or segments[0] in {VARIANTS, TOMBSTONES, ACCESS_RULES, *PRIVATE}:
        raise NotFoundError("no such picture")
    return key


def owner_at(path: str) -> Owner | None:
    """Return the owner of a request path, or ``None`` if no public picture can be stored there."""
    try:
        kind, _, rest = readable_key(path).partition("/")
        return parse_owner(kind, rest.partition("/")[0])
    except (InvalidError, NotFoundError):
        return None


def missing_path(owner: Owner) -> str:
    """Return a path under which nothing can be stored, and which has the owner's default."""
    return f"{owner.kind}/missing"


def default_key(key: str) -> str:
    """Return the key of the default picture that is served when `key` does not exist."""
    kind = key.partition("/")[0]
    return f"{kind}/default.png" if kind in KINDS else "default.png"


def check_dimensions(width: int, height: int, frames: int) -> None:
    """Check an image's dimensions and frame count against the upload limits.

    Raises:
        InvalidError: a limit is exceeded. The message names the limit.
    """
    pixels = width * height
    if width < 1 or height < 1:
        raise InvalidError("file: a picture without pixels", field="file")
    if max(width, height) > MAX_SIDE:
        raise InvalidError(f"file: at most {MAX_SIDE} pixels wide or high", field="file")
    if pixels > MAX_PIXELS:
        raise InvalidError(f"file: at most {MAX_PIXELS} pixels", field="file")
    if frames > MAX_FRAMES:
        raise InvalidError(f"file: at most {MAX_FRAMES} frames", field="file")
    if frames > 1 and pixels * frames > MAX_ANIMATION_PIXELS:
        raise InvalidError(
            f"file: at most {MAX_ANIMATION_PIXELS} pixels in all frames together", field="file"
        )
