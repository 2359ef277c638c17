"""Re-encodes and resizes images with Pillow. Runs only in the worker process (ADR 11).

Metadata is removed by construction: the output is encoded from the decoded pixels. The EXIF
orientation and the ICC profile are applied to the pixels first, so neither needs to be stored.
"""

import io
import re
import struct
from collections.abc import Mapping
from itertools import pairwise

from PIL import (
    ExifTags,
    Image,
    ImageChops,
    ImageCms,
    ImageEnhance,
    ImageFilter,
    ImageOps,
    ImageSequence,
    JpegImagePlugin,
    PngImagePlugin,
)

from services.contracts.errors import InvalidError
from services.media import domain
from services.media.domain import ImageEncoding
from services.media.gateways.worker_protocol import Animated, Encoded

Options = dict[str, object]

# A variant's maximum ratio of height to width. Taller images would exceed the worker's timeout.
MAX_ASPECT_RATIO = 4
# Uploads with more pixels than this, summed over all frames, use the fastest encoder settings.
LARGE_PIXELS = 4_000_000
# GIF animations with more pixels than this use a faster but approximate colour quantizer.
LARGE_GIF_PIXELS = 25_000_000
# Limit the scans (passes) of a progressive JPEG to prevent CPU exhaustion. Normal files have about
# ten. Each scan can be as small as 60 bytes, yet makes libjpeg process every pixel again.
MAX_JPEG_SCANS = 64
JPEG_SCAN_HEADER = re.compile(rb"\xff\xda\x00[\x08\x0a\x0c\x0e][\x01-\x04]")
# The background of a wide picture is blurred at a small size, which is much faster.
BACKDROP_SIZE = (120, 63)
BACKDROP_BLUR = 5
BACKDROP_BRIGHTNESS = 0.6
MAX_8_BIT = 255
SUBSAMPLING_420 = 2
GIF_RESTORE_BACKGROUND = 2
PNG_FIXED_POINT_SCALE = 100_000
SRGB = ImageCms.createProfile("sRGB")
MODES_BY_COLOUR_SPACE = {"GRAY": "L", "CMYK": "CMYK"}

UPLOAD_OPTIONS: Mapping[str, Options] = {
    "AVIF": {"quality": 90, "speed": 7, "max_threads": 1, "subsampling": "4:4:4"},
    "WEBP": {"quality": 90, "method": 4},
}
FAST_OPTIONS: Mapping[str, Options] = {
    "AVIF": {"speed": 10},
    "WEBP": {"method": 0},
    "PNG": {"compress_level": 3},
}
VARIANT_OPTIONS: Mapping[str, Options] = {
    "AVIF": {"quality": 60, "speed": 8, "max_threads": 1},
    "WEBP": {"quality": 80, "method": 4},
    "JPEG": {"quality": 85, "optimize": True, "progressive": True},
    "PNG": {},
}

UPRIGHT = 1
# The operation that makes an image upright, by EXIF orientation.
TRANSPOSITIONS = {
    2: Image.Transpose.FLIP_LEFT_RIGHT,
    3: Image.Transpose.ROTATE_180,
    4: Image.Transpose.FLIP_TOP_BOTTOM,
    5: Image.Transpose.TRANSPOSE,
    6: Image.Transpose.ROTATE_270,
    7: Image.Transpose.TRANSVERSE,
    8: Image.Transpose.ROTATE_90,
}
SIDEWAYS_ORIENTATIONS = frozenset({5, 6, 7, 8})


def sanitize(content: bytes) -> Encoded:
    """Re-encode an upload in its own format, upright and without metadata.

    Raises:
        InvalidError: the image exceeds a size limit, or is an animated AVIF.
        Exception: Pillow cannot decode the file. The type depends on the decoder.
    """
    image_format, frames, options = _decode_upload(content)
    first = frames[0]
    if first.width * first.height * len(frames) > LARGE_PIXELS:
        options |= FAST_OPTIONS.get(image_format, {})
    if image_format == "WEBP" and first.width * first.height > LARGE_PIXELS:
        # With very large frames, libwebp's faster methods fail with a partition overflow.
        options["method"] = 2
    if len(frames) > 1:
        options |= {"save_all": True, "append_images": frames[1:]}
    encoded = _encode(first, image_format, options)
    if len(encoded.content) > domain.MAX_STORED_BYTES:
        raise InvalidError("file: cannot be stored", field="file")
    return encoded


def resize(content: bytes, width: int, encoding: ImageEncoding) -> Encoded | Animated:
    """Scale a stored image down to at most `width` pixels. Animations are not resized.

    A wide picture always has `domain.WIDE_SIZE`, and shows the first frame of an animation.

    Raises the same errors as `sanitize`.
    """
    source = _open(content)
    if _is_animated(source) and encoding is not ImageEncoding.WIDE:
        return Animated()
    source.draft("RGB", (width, width))
    image = _to_rgb(_decode_still(source))
    if encoding is ImageEncoding.WIDE:
        return _encode(_widen(image), "JPEG", VARIANT_OPTIONS["JPEG"])
    image.thumbnail((width, width * MAX_ASPECT_RATIO), Image.Resampling.LANCZOS, reducing_gap=3.0)
    image_format = encoding.upper()
    if encoding is ImageEncoding.PLAIN:
        image_format = "PNG" if image.mode == "RGBA" else "JPEG"
    return _encode(image, image_format, VARIANT_OPTIONS[image_format])


def _widen(image: Image.Image) -> Image.Image:
    """Centre an uncropped image on a blurred and darkened copy of itself."""
    width, height = domain.WIDE_SIZE
    scale = min(width / image.width, height / image.height)
    size = (max(1, round(image.width * scale)), max(1, round(image.height * scale)))
    flyer = image.resize(size, Image.Resampling.LANCZOS, reducing_gap=3.0).convert("RGBA")
    backdrop = ImageOps.fit(flyer.convert("RGB"), BACKDROP_SIZE)
    backdrop = backdrop.filter(ImageFilter.GaussianBlur(BACKDROP_BLUR))
    backdrop = ImageEnhance.Brightness(backdrop).enhance(BACKDROP_BRIGHTNESS)
    wide = backdrop.resize(domain.WIDE_SIZE, Image.Resampling.BICUBIC)
    wide.paste(flyer, ((width - flyer.width) // 2, (height - flyer.height) // 2), mask=flyer)
    return wide


def _open(content: bytes) -> Image.Image:
    """Read an image's header and check the size limits, without decoding any pixels."""
    source = Image.open(io.BytesIO(content), formats=list(domain.FORMATS))
    image_format = _format(source)
    if image_format == "AVIF" and _is_animated(source):
        raise InvalidError("file: animated pictures must be WebP or GIF", field="file")
    # A GIF header has no frame count, so GIF frames are counted while they are decoded.
    frame_count = getattr(source, "n_frames", 1) if image_format in {"PNG", "WEBP"} else 1
    domain.check_dimensions(source.width, source.height, frame_count)
    if image_format == "JPEG" and len(JPEG_SCAN_HEADER.findall(content)) > MAX_JPEG_SCANS:
        raise ValueError("too many JPEG scans")
    return source


def _format(source: Image.Image) -> str:
    # Pillow reports a JPEG with appended images, such as a phone's depth map, as MPO.
    return "JPEG" if source.format == "MPO" else str(source.format)


def _is_animated(source: Image.Image) -> bool:
    return _format(source) != "JPEG" and getattr(source, "is_animated", False)


def _decode_upload(content: bytes) -> tuple[str, list[Image.Image], Options]:
    """Return an upload's format, its frames, and the encoder options that preserve its quality."""
    source = _open(content)
    image_format = _format(source)
    options = dict(UPLOAD_OPTIONS.get(image_format, {}))
    if isinstance(source, JpegImagePlugin.JpegImageFile):
        options |= _jpeg_options(source)
    elif image_format == "PNG":
        options["pnginfo"] = _png_colour_chunks(source)
    elif image_format == "WEBP" and b"VP8 " not in content:
        # The file has no lossy chunk. In lossless mode, `quality` is the compression effort.
        options |= {"lossless": True, "quality": 25}
    if not _is_animated(source):
        return image_format, [_decode_still(source)], options
    frames, animation_options = _decode_animation(source)
    return image_format, frames, options | animation_options


def _decode_still(source: Image.Image) -> Image.Image:
    image = _copy_pixels(source)
    orientation = _orientation(source)
    return image if orientation == UPRIGHT else image.transpose(TRANSPOSITIONS[orientation])


def _decode_animation(source: Image.Image) -> tuple[list[Image.Image], Options]:
    """Return the composited frames, and the encoder options that preserve timing and looping."""
    options: Options = {}
    if "loop" in source.info:
        options["loop"] = source.info["loop"]
    # An APNG may begin with a fallback image that is not part of the animation.
    has_fallback = source.info.get("default_image") is True
    frames = []
    durations = []
    for index, frame in enumerate(ImageSequence.Iterator(source)):
        domain.check_dimensions(frame.width, frame.height, index + 1)
        if index == 0 and has_fallback:
            continue
        frames.append(_without_unused_alpha(_to_rgb(_copy_pixels(frame))))
        durations.append(frame.info.get("duration", 0))
    options["duration"] = durations
    if source.format == "GIF" and any(_clears_pixels(*pair) for pair in pairwise(frames)):
        # Otherwise each frame would show through the transparent pixels of the next frame.
        # This mode stores whole frames instead of differences, so it is used only when needed.
        options["disposal"] = GIF_RESTORE_BACKGROUND
    if source.format == "GIF" and source.width * source.height * len(frames) > LARGE_GIF_PIXELS:
        # Pillow already uses this quantizer for RGBA frames.
        frames = [
            frame.quantize(method=Image.Quantize.FASTOCTREE) if frame.mode == "RGB" else frame
            for frame in frames
        ]
    return frames, options


def _clears_pixels(previous: Image.Image, frame: Image.Image) -> bool:
    """Return whether a frame is transparent at a pixel where the previous frame was opaque."""
    if frame.mode != "RGBA":
        return False
    previous_alpha = previous.convert("RGBA").getchannel("A")
    return ImageChops.subtract(previous_alpha, frame.getchannel("A")).getbbox() is not None


def _copy_pixels(source: Image.Image) -> Image.Image:
    """Return a copy of the current frame with its ICC profile applied and its metadata removed."""
    image = source.copy()
    if profile := source.info.get("icc_profile"):
        image = _to_srgb(image, profile)
    # Pillow's encoders write some entries of `info`, such as comments, to the output.
    image.info = {key: value for key, value in image.info.items() if key == "transparency"}
    return image


def _orientation(source: Image.Image) -> int:
    """Return the EXIF orientation, from 1 to 8. Missing or corrupt EXIF data counts as upright."""
    # `ImageOps.exif_transpose` fails on corrupt EXIF data. Unlike browsers, it also obeys XMP.
    exif = Image.Exif()
    try:
        exif.load(source.info.get("exif", b""))
        orientation = exif.get(ExifTags.Base.Orientation, UPRIGHT)
    except (SyntaxError, ValueError, TypeError, OSError, struct.error):
        return UPRIGHT
    return int(orientation) if orientation in TRANSPOSITIONS else UPRIGHT


def _to_rgb(image: Image.Image) -> Image.Image:
    """Convert an image to 8-bit RGB, or to RGBA if it has transparency."""
    if image.mode.startswith("I"):
        return image.point(lambda level: level / 256).convert("L").convert("RGB")
    mode = "RGBA" if image.has_transparency_data else "RGB"
    return image if image.mode == mode else image.convert(mode)


def _without_unused_alpha(image: Image.Image) -> Image.Image:
    is_opaque = image.mode == "RGBA" and image.getchannel("A").getextrema()[0] == MAX_8_BIT
    return image.convert("RGB") if is_opaque else image


def _to_srgb(image: Image.Image, icc_profile: bytes) -> Image.Image:
    """Convert an image from its ICC profile to sRGB. An invalid profile is ignored."""
    pixels = image if image.mode == "CMYK" else _to_rgb(image)
    try:
        profile = ImageCms.ImageCmsProfile(io.BytesIO(icc_profile))
        mode = MODES_BY_COLOUR_SPACE.get(profile.profile.xcolor_space, "RGB")
        transform = ImageCms.buildTransform(profile, SRGB, mode, "RGB")
    except (ImageCms.PyCMSError, OSError, ValueError):
        return image
    converted = transform.apply(pixels if pixels.mode == mode else pixels.convert(mode))
    if pixels.mode == "RGBA":
        converted.putalpha(pixels.getchannel("A"))
    return converted


def _jpeg_options(source: JpegImagePlugin.JpegImageFile) -> Options:
    """Reuse a JPEG's quantization tables, which makes re-encoding nearly lossless."""
    tables = list(source.quantization.values())
    if any(level > MAX_8_BIT for table in tables for level in table):
        return {"quality": 95, "subsampling": "4:4:4"}
    if _orientation(source) in SIDEWAYS_ORIENTATIONS:
        # Swapping the image's axes transposes each 8 x 8 block, so transpose the tables too.
        tables = [[table[index % 8 * 8 + index // 8] for index in range(64)] for table in tables]
    is_420 = JpegImagePlugin.get_sampling(source) == SUBSAMPLING_420
    return {"qtables": tables, "subsampling": "4:2:0" if is_420 else "4:4:4"}


def _png_colour_chunks(source: Image.Image) -> PngImagePlugin.PngInfo:
    """Copy a PNG's gamma and chromaticity, unless an ICC profile or sRGB chunk overrides them."""
    chunks = PngImagePlugin.PngInfo()
    if "icc_profile" in source.info or "srgb" in source.info:
        return chunks
    if isinstance(gamma := source.info.get("gamma"), float):
        chunks.add(b"gAMA", struct.pack(">I", round(gamma * PNG_FIXED_POINT_SCALE)))
    if isinstance(chromaticity := source.info.get("chromaticity"), tuple):
        values = [round(value * PNG_FIXED_POINT_SCALE) for value in chromaticity]
        chunks.add(b"cHRM", struct.pack(">8I", *values))
    return chunks


def _encode(image: Image.Image, image_format: str, options: Options) -> Encoded:
    output = io.BytesIO()
    image.save(output, image_format, **options)
    return Encoded(output.getvalue(), domain.FORMATS[image_format])
