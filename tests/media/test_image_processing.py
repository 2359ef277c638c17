"""Tests of image re-encoding: metadata removal, fidelity and size limits."""

import io
import struct
import zlib
from random import Random

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from PIL import Image, ImageChops, ImageDraw, ImageOps, ImageSequence, ImageStat, PngImagePlugin

from media.image_samples import (
    KINDS,
    SECRET,
    animation,
    asymmetric_image,
    decode,
    photo_like_image,
    profile,
    with_metadata,
)
from services.media import domain
from services.media.gateways import image_worker as worker
from services.media.gateways.worker_protocol import (
    Animated,
    Encoded,
    Rejected,
    ResizeTask,
    SanitizeTask,
)


def sanitize(content: bytes) -> bytes:
    outcome = worker.run_task(SanitizeTask(content))
    assert isinstance(outcome, Encoded), outcome
    return outcome.content


def rejection_reason(content: bytes) -> str:
    outcome = worker.run_task(SanitizeTask(content))
    assert isinstance(outcome, Rejected), outcome
    return outcome.reason


def difference(image: Image.Image, other: Image.Image) -> float:
    """Return the mean difference per channel, 0 to 255."""
    assert image.size == other.size
    return max(
        ImageStat.Stat(ImageChops.difference(image.convert("RGB"), other.convert("RGB"))).mean
    )


@pytest.mark.parametrize("kind", KINDS)
def test_sanitize_removes_metadata_and_preserves_appearance(kind: str) -> None:
    upload = with_metadata(kind)
    assert SECRET.encode() in upload or kind == "PNG"
    sanitized = sanitize(upload)
    picture = decode(sanitized)
    assert SECRET.encode() not in sanitized
    assert not picture.info.get("icc_profile")
    assert dict(picture.getexif()) == {}
    assert {"exif", "xmp", "comment", "Comment", "XML:com.adobe.xmp"}.isdisjoint(picture.info)
    assert difference(picture, decode(upload)) < (1e-9 if kind == "PNG" else 3)


@pytest.mark.parametrize("kind", ["PNG", "WEBP", "GIF"])
def test_sanitize_lossless_image_preserves_pixels_exactly(kind: str) -> None:
    content = encode(photo_like_image(), kind, lossless=True)
    assert difference(decode(sanitize(content)), decode(content)) == 0


@pytest.mark.parametrize("orientation", range(2, 9))
@pytest.mark.parametrize("kind", ["JPEG", "PNG", "WEBP"])
def test_sanitize_applies_exif_orientation(kind: str, orientation: int) -> None:
    upload = with_metadata(kind, orientation=orientation)
    sanitized = decode(sanitize(upload))
    assert dict(sanitized.getexif()) == {}
    upright = ImageOps.exif_transpose(decode(upload))
    assert difference(sanitized, upright) < 4
    assert difference(sanitized, decode(upload).resize(sanitized.size)) > 12


def test_avif_container_rotation_is_applied() -> None:
    exif = Image.Exif()
    exif[0x0112] = 6
    content = io.BytesIO()
    asymmetric_image().save(content, "AVIF", exif=exif)
    small = worker.run_task(
        ResizeTask(sanitize(content.getvalue()), 320, domain.ImageEncoding.PLAIN)
    )
    assert isinstance(small, Encoded)
    assert (
        difference(decode(small.content), asymmetric_image().transpose(Image.Transpose.ROTATE_270))
        < 8
    )


@pytest.mark.parametrize(("sampling", "loss"), [(0, 0.2), (1, 1.5), (2, 0.5)])
@pytest.mark.parametrize("orientation", [1, 3, 6])
def test_jpeg_reencoding_is_nearly_lossless(sampling: int, loss: float, orientation: int) -> None:
    exif = Image.Exif()
    exif[0x0112] = orientation
    content = io.BytesIO()
    photo_like_image().save(content, "JPEG", quality=80, subsampling=sampling, exif=exif)
    sanitized = decode(sanitize(content.getvalue()))
    upright = ImageOps.exif_transpose(decode(content.getvalue()))
    assert difference(sanitized, upright) < loss
    assert difference(sanitized.convert("L"), upright.convert("L")) < 0.2


@pytest.mark.parametrize("kind", KINDS)
def test_sanitize_converts_icc_profile_to_srgb(kind: str) -> None:
    red_and_blue_swapped = (
        profile().replace(b"rXYZ", b"swap").replace(b"bXYZ", b"rXYZ").replace(b"swap", b"bXYZ")
    )
    content = encode(Image.new("RGB", (16, 16), "red"), kind, icc_profile=red_and_blue_swapped)
    assert difference(decode(sanitize(content)), Image.new("RGB", (16, 16), "blue")) < 4


def test_sanitize_preserves_png_gamma() -> None:
    chunks = PngImagePlugin.PngInfo()
    chunks.add(b"gAMA", struct.pack(">I", 100_000))
    assert decode(sanitize(encode(asymmetric_image(), "PNG", pnginfo=chunks))).info["gamma"] == 1


@pytest.mark.parametrize("frame_count", [1, 3])
@pytest.mark.parametrize("kind", ["GIF", "WEBP", "PNG"])
def test_sanitize_preserves_transparency_and_frame_timing(kind: str, frame_count: int) -> None:
    frames = [Image.new("RGBA", (30, 10)) for _ in range(frame_count)]
    for index, frame in enumerate(frames):
        ImageDraw.Draw(frame).ellipse((index * 10, 0, index * 10 + 9, 9), "red")
    durations = [50, 200, 90]
    options = {"append_images": frames[1:], "duration": durations, "disposal": 2}
    content = encode(frames[0], kind, icc_profile=profile(), **(options if frames[1:] else {}))
    stored = ImageSequence.all_frames(decode(sanitize(content)))
    for actual, expected in zip(stored, frames, strict=True):
        assert difference(actual.convert("RGBA").getchannel("A"), expected.getchannel("A")) == 0
    if frame_count > 1:
        assert [frame.info["duration"] for frame in stored] == durations


def test_sanitize_does_not_inflate_gif_with_static_transparent_background() -> None:
    noise = Random(1)  # noqa: S311 - test data
    background = Image.frombytes("P", (200, 200), noise.randbytes(200 * 200))
    background.putpalette(noise.randbytes(768))
    background.paste(1, (0, 0, 200, 10))
    frames = [background.copy() for _ in range(20)]
    for index, frame in enumerate(frames):
        frame.paste(2, (index * 10, 0, index * 10 + 10, 10))
    content = encode(frames[0], "GIF", append_images=frames[1:], transparency=255, disposal=1)
    stored = sanitize(content)
    assert len(stored) < 2 * len(content)
    alpha = decode(content).convert("RGBA").getchannel("A")
    for frame in ImageSequence.Iterator(decode(stored)):
        assert difference(frame.convert("RGBA").getchannel("A"), alpha) == 0


def test_sanitize_preserves_colours_of_gif_that_plays_once() -> None:
    content = encode(
        photo_like_image(), "GIF", append_images=[photo_like_image(), photo_like_image()]
    )
    stored = decode(sanitize(content))
    assert "loop" not in stored.info
    for index, expected in enumerate(ImageSequence.Iterator(decode(content))):
        stored.seek(index)
        assert difference(stored, expected) == 0


def test_sanitize_multi_picture_jpeg_stores_first_image_only() -> None:
    stored = decode(sanitize(encode(asymmetric_image(), "MPO", append_images=[photo_like_image()])))
    assert (stored.format, stored.size) == ("JPEG", asymmetric_image().size)


def test_upload_too_large_after_reencoding_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(domain, "MAX_STORED_BYTES", 100)
    assert rejection_reason(with_metadata("JPEG")) == "file: cannot be stored"


@pytest.mark.parametrize("kind", ["GIF", "WEBP", "PNG"])
def test_sanitize_preserves_animation_and_removes_comment(kind: str) -> None:
    sanitized = sanitize(animation(kind))
    picture = decode(sanitized)
    assert getattr(picture, "n_frames", 1) == 6
    assert picture.info["loop"] == 3
    assert SECRET.encode() not in sanitized
    assert isinstance(
        worker.run_task(ResizeTask(sanitized, 320, domain.ImageEncoding.WEBP)), Animated
    )


def test_sanitize_removes_image_appended_to_jpeg() -> None:
    first = with_metadata("JPEG")
    sanitized = sanitize(first + with_metadata("JPEG", Image.new("RGB", (8, 8))))
    assert sanitized == sanitize(first)
    assert sanitized.endswith(b"\xff\xd9")


@pytest.mark.parametrize("kind", ["PNG", "WEBP", "GIF"])
def test_sanitize_removes_trailing_bytes(kind: str) -> None:
    content = io.BytesIO()
    asymmetric_image().save(content, kind)
    assert sanitize(content.getvalue() + b"<script>") == sanitize(content.getvalue())


def _png(width: int, height: int) -> bytes:
    def chunk(name: bytes, payload: bytes) -> bytes:
        crc = zlib.crc32(name + payload).to_bytes(4, "big")
        return len(payload).to_bytes(4, "big") + name + payload + crc

    header = width.to_bytes(4, "big") + height.to_bytes(4, "big") + bytes((1, 0, 0, 0, 0))
    return (
        b"\x89PNG\r\n\x1a\n"
        + chunk(b"IHDR", header)
        + chunk(b"IDAT", zlib.compress(bytes(100)))
        + chunk(b"IEND", b"")
    )


def _huge(kind: str) -> bytes:
    """Return a small file whose header announces a huge picture."""
    content = bytearray(with_metadata(kind) if kind != "GIF" else animation("GIF", 2))
    if kind == "JPEG":
        offset = content.index(b"\xff\xc0") + 5
        content[offset : offset + 4] = (16_000).to_bytes(2, "big") * 2
    elif kind == "GIF":
        content[6:10] = (60_000).to_bytes(2, "little") * 2
    elif kind == "WEBP":
        offset = content.index(b"VP8X") + 12
        content[offset : offset + 6] = (16_000).to_bytes(3, "little") * 2
    return bytes(content)


HUGE = {kind: _huge(kind) for kind in ("JPEG", "GIF", "WEBP")} | {
    "PNG": _png(16_000, 16_000),
    "wide": _png(20_000, 1),
}


@pytest.mark.parametrize("name", HUGE)
def test_oversized_image_is_rejected_before_decoding(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Image.Image, "load", None)
    assert "pixels" in rejection_reason(HUGE[name])


def test_image_with_zero_width_is_rejected() -> None:
    assert rejection_reason(_png(0, 5))


@pytest.mark.parametrize("kind", ["GIF", "WEBP", "PNG"])
def test_animation_over_frame_or_pixel_limit_is_rejected(
    kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    many = animation(kind, domain.MAX_FRAMES + 1, (2, 2))
    large = animation(kind, 3, (400, 300))
    monkeypatch.setattr(domain, "MAX_ANIMATION_PIXELS", 3 * 400 * 300 - 1)
    if kind != "GIF":  # Only a GIF has to be decoded to count its frames.
        monkeypatch.setattr(Image.Image, "load", None)
    assert "frames" in rejection_reason(many)
    assert "in all frames" in rejection_reason(large)


def test_oversized_avif_is_rejected_before_decoding(monkeypatch: pytest.MonkeyPatch) -> None:
    content = with_metadata("AVIF")
    monkeypatch.setattr(domain, "MAX_PIXELS", 96 * 64 - 1)
    monkeypatch.setattr("PIL.AvifImagePlugin.AvifImageFile.load", None)
    assert "pixels" in rejection_reason(content)


def test_animated_avif_is_rejected_with_explanation() -> None:
    assert "WebP or GIF" in rejection_reason(animation("AVIF"))


@pytest.mark.parametrize("kind", [*KINDS, "GIF"])
def test_truncated_image_is_rejected(kind: str) -> None:
    whole = with_metadata(kind) if kind != "GIF" else encode(photo_like_image(), "GIF")
    for part in range(1, 20):
        assert "file: expected" in rejection_reason(whole[: len(whole) * part // 20])


SAMPLES = [with_metadata(kind) for kind in KINDS] + [
    animation(kind) for kind in ("GIF", "WEBP", "PNG")
]


@settings(max_examples=300, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(
    st.sampled_from(SAMPLES),
    st.lists(st.tuples(st.floats(0, 0.999), st.binary(min_size=1, max_size=4)), max_size=6),
)
def test_corrupt_image_is_sanitized_or_rejected(
    sample: bytes, corruptions: list[tuple[float, bytes]]
) -> None:
    content = bytearray(sample)
    for position, replacement in corruptions:
        offset = int(position * len(content))
        content[offset : offset + len(replacement)] = replacement
    outcome = worker.run_task(SanitizeTask(bytes(content)))
    if isinstance(outcome, Encoded):
        assert SECRET.encode() not in outcome.content
        assert isinstance(worker.run_task(SanitizeTask(outcome.content)), Encoded)


@pytest.mark.parametrize(
    "exif", [b"", b"II", b"MM\0*\0\0\0\xff", b"Exif\0\0II*\0\x08\0\0\0\xff\xff", b"XX*\0"]
)
@pytest.mark.filterwarnings("ignore::UserWarning")
@pytest.mark.parametrize("kind", ["JPEG", "PNG", "WEBP"])
def test_image_with_corrupt_exif_is_accepted_unrotated(exif: bytes, kind: str) -> None:
    assert (
        decode(sanitize(encode(asymmetric_image(), kind, exif=exif))).size
        == asymmetric_image().size
    )


@pytest.mark.parametrize(
    ("picture", "kind", "colour"),
    [
        (Image.new("I;16", (9, 9), 40_000), "PNG", (156, 156, 156)),
        (Image.new("CMYK", (9, 9), (0, 255, 255, 0)), "JPEG", (255, 0, 0)),
        (Image.new("RGBA", (9, 9), (0, 255, 0, 90)).quantize(), "PNG", (0, 255, 0)),
        (Image.new("1", (9, 9), 1), "PNG", (255, 255, 255)),
        (Image.new("LA", (9, 9), (90, 10)), "PNG", (90, 90, 90)),
    ],
    ids=["16-bit", "CMYK", "palette", "1-bit", "greyscale with alpha"],
)
@pytest.mark.parametrize("encoding", domain.ImageEncoding)
def test_resize_supports_every_pixel_mode(
    picture: Image.Image, kind: str, colour: tuple[int, ...], encoding: domain.ImageEncoding
) -> None:
    content = io.BytesIO()
    picture.save(content, kind)
    outcome = worker.run_task(ResizeTask(sanitize(content.getvalue()), 320, encoding))
    assert isinstance(outcome, Encoded), outcome
    variant = decode(outcome.content)
    if encoding is domain.ImageEncoding.WIDE:
        assert variant.size == domain.WIDE_SIZE
        return
    assert variant.size == (9, 9)
    pixel = variant.convert("RGBA").getpixel((4, 4))
    assert isinstance(pixel, tuple)
    assert all(abs(a - b) <= 6 for a, b in zip(pixel, colour, strict=False)), pixel
    assert (pixel[3] < 255) == picture.has_transparency_data


def test_invalid_icc_profile_is_dropped() -> None:
    stored = decode(sanitize(encode(asymmetric_image(), "PNG", icc_profile=SECRET.encode())))
    assert "icc_profile" not in stored.info
    assert difference(stored, asymmetric_image()) == 0


def test_resize_preserves_transparent_black_in_greyscale_png() -> None:
    content = io.BytesIO()
    Image.new("L", (8, 8)).save(content, "PNG", transparency=0)
    sized = worker.run_task(ResizeTask(content.getvalue(), 320, domain.ImageEncoding.PLAIN))
    assert isinstance(sized, Encoded)
    assert decode(sized.content).getpixel((0, 0)) == (0, 0, 0, 0)


def encode(picture: Image.Image, kind: str, **options: object) -> bytes:
    content = io.BytesIO()
    picture.save(content, kind, **options)
    return content.getvalue()


def test_jpeg_with_too_many_scans_is_rejected() -> None:
    whole = encode(photo_like_image(), "JPEG", progressive=True)
    assert sanitize(whole)
    last_scan = whole[whole.rindex(b"\xff\xda") : -2]
    assert rejection_reason(whole[:-2] + last_scan * 100 + whole[-2:])


@pytest.mark.parametrize("odd", [b"\0\0", b"\xff\xe1\0\x16Exif\0\0MM\0*\0\0\0\x08" + bytes(6)])
def test_jpeg_with_padding_or_second_exif_segment_is_still_rotated(odd: bytes) -> None:
    upload = with_metadata("JPEG", orientation=6).replace(b"\xff\xdb", odd + b"\xff\xdb", 1)
    assert decode(sanitize(upload)).size == (64, 96)


def test_duplicate_png_profiles_do_not_change_output() -> None:
    whole = encode(asymmetric_image(), "PNG", icc_profile=profile())
    chunk = whole[whole.index(b"iCCP") - 4 : whole.index(b"IDAT") - 4]
    assert sanitize(whole.replace(chunk, chunk * 3)) == sanitize(whole)


def test_resize_limits_height_of_very_tall_image() -> None:
    strip = encode(photo_like_image((320, 2_560)), "JPEG")
    outcome = worker.run_task(ResizeTask(strip, 320, domain.ImageEncoding.WEBP))
    assert isinstance(outcome, Encoded)
    assert decode(outcome.content).size == (160, 1_280)
