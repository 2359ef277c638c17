"""The NDJSON format in which a service exports one user's personal data.

``GET /internal/people/{userId}`` streams `Section` lines, each followed by its `Item` lines. `File`
lines may appear between them. The last line is `End`. A response whose `End` line is missing or has
the wrong count is incomplete and must be discarded.
"""

from typing import Any

import msgspec

MEDIA_TYPE = "application/x-ndjson"
PATH = "/internal/people/{user_id}"
MAX_LINE_BYTES = 1_000_000


class Section(msgspec.Struct, frozen=True, tag="section"):
    """Starts a category of exported data. ``about`` describes the category to the user."""

    name: str
    about: str


class Item(msgspec.Struct, frozen=True, tag="item"):
    """One exported record, which belongs to the preceding section."""

    value: dict[str, Any]


class File(msgspec.Struct, frozen=True, tag="file"):
    """One of the user's pictures, identified by its key in the media service."""

    key: str
    about: str


class End(msgspec.Struct, frozen=True, tag="end"):
    """The last line of an export. ``lines`` is the number of preceding lines."""

    lines: int


ExportLine = Section | Item | File
_decoder: msgspec.json.Decoder[ExportLine | End] = msgspec.json.Decoder(ExportLine | End)
_encoder = msgspec.json.Encoder()


def encode(line: ExportLine | End) -> bytes:
    """Encode an export line as JSON with a trailing newline."""
    return _encoder.encode(line) + b"\n"


def decode(line: bytes) -> ExportLine | End:
    """Decode one line of a personal data export.

    Raises:
        msgspec.DecodeError: The line is malformed.
    """
    return _decoder.decode(line)
