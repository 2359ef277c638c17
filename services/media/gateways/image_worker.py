"""Decodes pictures in a process of its own: ``python -m services.media.gateways.image_worker``.

Decoders are large, old and fed by strangers. Here one may take too long, too much memory, or die,
and nothing but the picture in hand is lost. It reads tasks from standard input, writes outcomes to
standard output, and ends with its input.
"""

import io
import os
import resource
import sys
import warnings
from collections.abc import Callable
from typing import BinaryIO

import msgspec
from PIL import AvifImagePlugin, Image, ImageCms, JpegImagePlugin

from services.contracts.errors import InvalidError
from services.media import domain
from services.media.domain import ImageEncoding
from services.media.gateways.formats import avif, gif, icc, jpeg, png, webp
from services.media.gateways.formats.container import UPRIGHT, MalformedImageError, ParsedImage
from services.media.gateways.worker_protocol import (
    LENGTH_BYTES,
    Animated,
    Encoded,
    Outcome,
    Rejected,
    ResizeTask,
    SanitizeTask,
    Task,
)

MEMORY_BYTES = 1_200_000_000
NICE_LEVEL = 5
# Of a variant's height to its width: a strip of 16,000 rows takes longer than a worker is given.
MAX_ASPECT = 4
# Above this, AVIF is encoded as fast as can be, for the same reason.
LARGE_PIXELS = 4_000_000
FASTEST = 10
*_FIRST, _LAST = sorted(domain.FORMATS)
EXPECTED = f"file: expected an {', '.join(_FIRST)} or {_LAST} picture"
SRGB = ImageCms.createProfile("sRGB")
VARIANT_ENCODING: dict[str, dict[str, object]] = {
    "AVIF": {"quality": 60, "speed": 8, "max_threads": 1},
    "WEBP": {"quality": 80, "method": 4},
    "JPEG": {"quality": 85, "optimize": True, "progressive": True},
    "PNG": {},
}
# An upload that has to be encoded anew loses as little as can be.
NEAR_LOSSLESS: dict[str, dict[str, object]] = {
    "AVIF": {"quality": 90, "speed": 7, "max_threads": 1, "subsampling": "4:4:4"},
    "WEBP": {"quality": 95, "method": 4},
}
ROTATIONS = {
    2: Image.Transpose.FLIP_LEFT_RIGHT,
    3: Image.Transpose.ROTATE_180,
    4: Image.Transpose.FLIP_TOP_BOTTOM,
    5: Image.Transpose.TRANSPOSE,
    6: Image.Transpose.ROTATE_270,
    7: Image.Transpose.TRANSVERSE,
    8: Image.Transpose.ROTATE_90,
}
FIRST_ROTATED = 5  # from here on width and height change places
ORIENTATION = 0x0112


def kind_of(content: bytes) -> tuple[str, Callable[[bytes], ParsedImage]]:
    """Return a file's format by its first bytes, and what parses it.

    Raises:
        MalformedImageError: no format that is taken.
    """
    if content.startswith(jpeg.SIGNATURE):
        return "JPEG", jpeg.parse
    if content.startswith(png.SIGNATURE):
        return "PNG", png.parse
    if content[:6] in gif.SIGNATURES:
        return "GIF", gif.parse
    if content.startswith(webp.SIGNATURE) and content[8:12] == webp.KIND:
        return "WEBP", webp.parse
    if content[4:8] == b"ftyp" and content[8:12] in avif.BRANDS:
        return "AVIF", avif.parse
    raise MalformedImageError(EXPECTED)


def sanitize(task: SanitizeTask) -> Outcome:
    """Return an upload as it is to be stored: upright, and with nothing to tell but its pixels.

    Raises:
        MalformedImageError, InvalidError: it is not taken; what is too large is not decoded.
    """
    kind, parse = kind_of(task.content)
    found = parse(task.content)
    domain.check(found.width, found.height, found.frames)
    with Image.open(io.BytesIO(found.stripped), formats=[kind]) as picture:
        domain.check(*picture.size, found.frames)
        picture.load()
        turned = found.orientation != UPRIGHT and found.frames == 1
        if turned or found.needs_reencoding:
            anew = _reencoded(picture, kind, _orientation(picture, found))
            return Encoded(parse(anew).stripped, domain.FORMATS[kind])
    return Encoded(found.stripped, domain.FORMATS[kind])


def resize(task: ResizeTask) -> Outcome:
    """Return a sized form of a stored picture.

    Raises:
        MalformedImageError, InvalidError: it cannot be read.
    """
    kind, parse = kind_of(task.content)
    found = parse(task.content)
    domain.check(found.width, found.height, found.frames)
    if found.frames > 1:
        return Animated()
    with Image.open(io.BytesIO(task.content), formats=[kind]) as picture:
        picture.draft("RGB", (task.width, task.width))
        picture.load()
        shown = _resizable(_turned(picture, _orientation(picture, found)))
    shown.thumbnail(
        (task.width, task.width * MAX_ASPECT), Image.Resampling.LANCZOS, reducing_gap=3.0
    )
    shown = _in_srgb(shown)
    target = task.form.upper()
    if task.form is ImageEncoding.PLAIN:
        target = "PNG" if shown.mode == "RGBA" else "JPEG"
    return Encoded(
        _encoded(shown, target, {**VARIANT_ENCODING[target], "icc_profile": None}),
        domain.FORMATS[target],
    )


def _orientation(picture: Image.Image, found: ParsedImage) -> int:
    """Return how a picture is turned; AVIF tells it in boxes that its decoder reads."""
    if picture.format != "AVIF":
        return found.orientation
    return int(picture.getexif().get(ORIENTATION, UPRIGHT))


def _turned(picture: Image.Image, orientation: int) -> Image.Image:
    return picture.transpose(ROTATIONS[orientation]) if orientation in ROTATIONS else picture


def _resizable(picture: Image.Image) -> Image.Image:
    """Return a picture in a mode that can be averaged, see-through only where it was."""
    if picture.mode in {"L", "RGB", "RGBA", "CMYK"} and "transparency" not in picture.info:
        return picture
    if picture.mode.startswith("I"):
        return picture.point(lambda level: level / 256).convert("L")
    return picture.convert("RGBA" if picture.has_transparency_data else "RGB")


def _in_srgb(picture: Image.Image) -> Image.Image:
    """Return a picture in the colours that every screen takes for granted."""
    profile = picture.info.get("icc_profile")
    mode = "RGBA" if picture.mode == "RGBA" else "RGB"
    if profile:
        try:
            given = ImageCms.ImageCmsProfile(io.BytesIO(profile))
            moved = ImageCms.profileToProfile(picture, given, SRGB, outputMode=mode)
        except (ImageCms.PyCMSError, OSError, ValueError):
            return picture.convert(mode)
        return moved or picture
    return picture.convert(mode)


def _reencoded(picture: Image.Image, kind: str, orientation: int) -> bytes:
    """Return a picture turned upright and encoded as it was."""
    options = dict(NEAR_LOSSLESS.get(kind, {}))
    if kind == "AVIF" and picture.width * picture.height > LARGE_PIXELS:
        options["speed"] = FASTEST
    if isinstance(picture, JpegImagePlugin.JpegImageFile):
        options = _tables(picture, swapped=orientation >= FIRST_ROTATED)
    profile = icc.stripped(picture.info.get("icc_profile") or b"")
    return _encoded(_turned(picture, orientation), kind, {**options, "icc_profile": profile})


def _tables(picture: JpegImagePlugin.JpegImageFile, *, swapped: bool) -> dict[str, object]:
    """Return the options with which a JPEG's blocks come out almost as they were."""
    tables = picture.quantization
    if any(level > 255 for table in tables.values() for level in table):  # noqa: PLR2004 - 8 bits
        return {"quality": 95, "subsampling": 0}
    sampling = JpegImagePlugin.get_sampling(picture)
    if swapped:
        tables = {
            name: [table[at % 8 * 8 + at // 8] for at in range(64)]
            for name, table in tables.items()
        }
    return {"qtables": tables, "subsampling": 2 if sampling == 2 else 0, "optimize": True}  # noqa: PLR2004 - 4:2:0


def _encoded(picture: Image.Image, kind: str, options: dict[str, object]) -> bytes:
    content = io.BytesIO()
    picture.save(content, kind, **options)
    return content.getvalue()


def outcome(task: Task) -> Outcome:
    """Return what came of a task; a picture that cannot be read is refused, whatever it does."""
    try:
        return sanitize(task) if isinstance(task, SanitizeTask) else resize(task)
    except InvalidError as error:
        return Rejected(error.message)
    except MemoryError:
        return Rejected("file: takes too much memory to be read")
    except Exception:  # noqa: BLE001 - decoders raise whatever broken bytes lead them to
        return Rejected(EXPECTED)


def serve(inbound: BinaryIO, outbound: BinaryIO) -> None:
    """Do tasks until the input ends."""
    tasks = msgspec.msgpack.Decoder(Task)
    while length := inbound.read(LENGTH_BYTES):
        done = msgspec.msgpack.encode(
            outcome(tasks.decode(inbound.read(int.from_bytes(length, "big"))))
        )
        outbound.write(len(done).to_bytes(LENGTH_BYTES, "big") + done)
        outbound.flush()


def confine() -> None:
    """Limit this process for good: without a new file descriptor it opens no file and no socket.

    So it can import nothing either: what Pillow would load on demand is loaded first.
    """
    Image.init()
    resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES, MEMORY_BYTES))
    for limit in (resource.RLIMIT_CORE, resource.RLIMIT_NOFILE, resource.RLIMIT_NPROC):
        resource.setrlimit(limit, (0, 0))
    os.nice(NICE_LEVEL)


def main() -> None:
    """Limit this process and serve."""
    confine()
    warnings.simplefilter("error", Image.DecompressionBombWarning)
    Image.MAX_IMAGE_PIXELS = domain.MAX_PIXELS
    AvifImagePlugin.DEFAULT_MAX_THREADS = 1
    serve(sys.stdin.buffer, sys.stdout.buffer)


if __name__ == "__main__":
    main()
