"""A parsed picture file, and a reader of its bytes; nothing is decoded."""

from collections.abc import Iterator
from dataclasses import dataclass

UPRIGHT = 1


class MalformedImageError(ValueError):
    """The bytes are not a whole picture of their format."""


@dataclass(frozen=True, kw_only=True)
class ParsedImage:
    """A file as its format's parser found it.

    Args:
        width: pixels, as the header tells.
        height: pixels.
        frames: 1 for a still picture.
        stripped: the same pixels without anything that is not needed to show them.
        orientation: EXIF's 1 to 8; 1 is upright.
        needs_reencoding: `stripped` still holds what must go.
    """

    width: int
    height: int
    frames: int
    stripped: bytes
    orientation: int = UPRIGHT
    needs_reencoding: bool = False


class Reader:
    """Bytes read from the front, never beyond their end."""

    def __init__(self, data: bytes, position: int = 0) -> None:
        self._data = data
        self.position = position

    @property
    def left(self) -> int:
        """How many bytes follow."""
        return len(self._data) - self.position

    def take(self, count: int) -> bytes:
        """Return the next bytes.

        Raises:
            MalformedImageError: there are fewer.
        """
        if count < 0 or count > self.left:
            raise MalformedImageError("cut off")
        self.position += count
        return self._data[self.position - count : self.position]

    def number(self, count: int) -> int:
        """Return the next big-endian number of so many bytes."""
        return int.from_bytes(self.take(count), "big")

    def little(self, count: int) -> int:
        """Return the next little-endian number of so many bytes."""
        return int.from_bytes(self.take(count), "little")


def orientation(exif: bytes) -> int:
    """Return the orientation that EXIF data tell; upright when they tell none."""
    start = 6 if exif.startswith(b"Exif\0\0") else 0
    try:
        return next((value for value in _orientations(exif[start:]) if 1 <= value <= 8), UPRIGHT)  # noqa: PLR2004 - EXIF's range
    except MalformedImageError:
        return UPRIGHT


def _orientations(tiff: bytes) -> Iterator[int]:
    order = {b"II": "little", b"MM": "big"}.get(tiff[:2])
    if order is None:
        return
    reader = Reader(tiff, 4)

    def number(count: int) -> int:
        return reader.little(count) if order == "little" else reader.number(count)

    reader = Reader(tiff, number(4))
    for _ in range(number(2)):
        tag = number(2)
        kind = number(2)
        _ = number(4)
        value = number(2)
        _ = number(2)
        if (tag, kind) == (0x0112, 3):
            yield value
