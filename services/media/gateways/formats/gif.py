"""GIF: blocks, each a chain of parts of at most 255 bytes."""

from services.media.domain import MAX_FRAMES
from services.media.gateways.formats.container import MalformedImageError, ParsedImage, Reader

SIGNATURES = (b"GIF87a", b"GIF89a")
IMAGE = 0x2C
EXTENSION = 0x21
TRAILER = 0x3B
CONTROL = 0xF9
APPLICATION = 0xFF
LOOPS = (b"NETSCAPE2.0", b"ANIMEXTS1.0")
TABLE = 0x80
TABLE_SIZE = 0x07


def parse(data: bytes) -> ParsedImage:
    """Take a GIF apart; comments, texts and what applications add go, but how often it plays.

    Raises:
        MalformedImageError: not a whole GIF.
    """
    reader = Reader(data, 6)
    width = reader.little(2)
    height = reader.little(2)
    packed = reader.number(1)
    reader.take(2)
    _colours(reader, packed)
    kept = [data[: reader.position]]
    frames = 0
    while (block := reader.number(1)) != TRAILER:
        start = reader.position - 1
        if block == IMAGE:
            frames += 1
            # Refused for their number, whatever comes after: a hundred thousand take half a second.
            if frames > MAX_FRAMES:
                break
            left = reader.little(2)
            top = reader.little(2)
            width = max(width, left + reader.little(2))
            height = max(height, top + reader.little(2))
            _colours(reader, reader.number(1))
            reader.take(1)
            _skip(reader)
            kept.append(data[start : reader.position])
        elif block == EXTENSION:
            kept.append(_extension(reader))
        else:
            raise MalformedImageError("a block of no known kind")
    if not frames:
        raise MalformedImageError("no picture in it")
    stripped = b"".join([*kept, bytes((TRAILER,))])
    return ParsedImage(width=width, height=height, frames=frames, stripped=stripped)


def _colours(reader: Reader, packed: int) -> None:
    if packed & TABLE:
        reader.take(3 << ((packed & TABLE_SIZE) + 1))


def _extension(reader: Reader) -> bytes:
    label = reader.number(1)
    parts = _parts(reader)
    if label == CONTROL and parts:
        return bytes((EXTENSION, CONTROL, len(parts[0]))) + parts[0] + b"\0"
    looping = label == APPLICATION and len(parts) > 1 and parts[0] in LOOPS
    if looping and len(parts[1]) == 3:  # noqa: PLR2004 - one byte of kind, two of count
        return bytes((EXTENSION, APPLICATION, 11)) + parts[0] + b"\x03" + parts[1] + b"\0"
    return b""


def _parts(reader: Reader) -> list[bytes]:
    """Return the first two parts of a chain and skip the rest."""
    found: list[bytes] = []
    while (size := reader.number(1)) and len(found) < 2:  # noqa: PLR2004 - no more is ever kept
        found.append(reader.take(size))
    if size:
        reader.take(size)
        _skip(reader)
    return found


def _skip(reader: Reader) -> None:
    while size := reader.number(1):
        reader.take(size)
