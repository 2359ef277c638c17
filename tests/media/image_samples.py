"""Sample images in every supported format, with metadata that the service must remove."""

import base64
import io
import zlib
from typing import Any

from PIL import Image, ImageCms, ImageOps, PngImagePlugin

SECRET = "Ring-the-bell-at-12-Via-Garibaldi"
# An AVIF whose container declares 64 x 64 pixels but whose AV1 stream has 12,000 x 12,000.
AVIF_WITH_FALSE_SIZE = zlib.decompress(
    base64.b85decode(
        "c-muNV30{GsVqn=%S>Yc0uY^>nP!-qnF!*)%uOvxWPkw0jFg-rD4U@mGr5ET4e%9YmgIt2j6f`xnUkLk;<$k"
        "Lj1W;qUIqr{UqH4-W@cU*T&)z4lgb3;C6*Z&I_Kx)gYC-5EGQ}f(w><G$@xH9B(u066>6UY6a($8$OLQV01`"
        "ZjWrog;@-iR+;pF_BqP*ms3ZS{X3~UWRA@R(DT$qo5&SGI?YGz?zU}4HlNh}d!;Nq75o_BwD?J_1QUI(KW>;"
        "im8Bk%vy`NLpy{*;dQ`rYC)_IIAsZuHRJrFyJ@TgkrGbNVFr8@CUtD)8UncqR1ZGoPrQYDIUq;S46*=}#_it"
        "FRScmL~dcFzYt>dvDJB69)p{y-(YdXnF6*TIK!I_t$^E>*n*~OU{;2e~<c`XuE$5q;5*Qy#W9sc?|~"
    )
)
KINDS = ("JPEG", "PNG", "WEBP", "AVIF")
RED = (250, 20, 20)
GREEN = (20, 200, 90)
BLUE = (20, 60, 200)


def asymmetric_image(size: tuple[int, int] = (96, 64)) -> Image.Image:
    """Return an asymmetric three-colour image, in which any rotation or flip is detectable."""
    picture = Image.new("RGB", size, BLUE)
    picture.paste(RED, (0, 0, size[0] // 2, size[1] // 2))
    picture.paste(GREEN, (size[0] // 2, 0, size[0], size[1] // 4))
    return picture


def photo_like_image(size: tuple[int, int] = (512, 384)) -> Image.Image:
    """Return an image with smooth gradients, similar to a photograph."""
    noise = Image.effect_noise((size[0] // 32, size[1] // 32), 60)
    bands = (noise, noise.rotate(180), ImageOps.mirror(noise))
    return Image.merge("RGB", bands).resize(size, Image.Resampling.BICUBIC)


def with_metadata(kind: str, picture: Image.Image | None = None, orientation: int = 1) -> bytes:
    """Encode an image with GPS, camera, comment and ICC profile metadata."""
    content = io.BytesIO()
    (picture or asymmetric_image()).save(content, kind, **_options(kind, orientation))
    return content.getvalue()


def _options(kind: str, orientation: int) -> dict[str, Any]:
    exif = Image.Exif()
    exif[0x0112] = orientation
    exif[0x010F] = SECRET
    exif.get_ifd(0x8825)[1] = "N"
    exif.get_ifd(0x8825)[2] = (44.0, 8.0, 21.0)
    text = PngImagePlugin.PngInfo()
    text.add_text("Comment", SECRET)
    text.add_itxt("XML:com.adobe.xmp", f"<x>{SECRET}</x>")
    options: dict[str, Any] = {"exif": exif, "icc_profile": profile()}
    if kind == "PNG":
        return {**options, "pnginfo": text}
    options["xmp"] = f"<x>{SECRET}</x>".encode()
    return {**options, "comment": SECRET.encode()} if kind == "JPEG" else options


def profile() -> bytes:
    """Return an sRGB ICC profile that contains `SECRET` in a text tag."""
    srgb = ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes()
    tag_count = int.from_bytes(srgb[128:132], "big")
    body = bytearray(srgb[:128] + (tag_count + 1).to_bytes(4, "big"))
    end = len(srgb) + 12
    for offset in range(132, 132 + 12 * tag_count, 12):
        body += srgb[offset : offset + 4]
        body += (int.from_bytes(srgb[offset + 4 : offset + 8], "big") + 12).to_bytes(4, "big")
        body += srgb[offset + 8 : offset + 12]
    text = b"text\0\0\0\0" + SECRET.encode()
    body += b"dmnd" + end.to_bytes(4, "big") + len(text).to_bytes(4, "big")
    body += srgb[132 + 12 * tag_count :] + text
    body[:4] = len(body).to_bytes(4, "big")
    return bytes(body)


def animation(kind: str, frames: int = 6, size: tuple[int, int] = (40, 30)) -> bytes:
    """Encode an animation in which every frame is different."""
    images = [Image.new("RGB", size, (index * 7 % 256, 40, index // 36)) for index in range(frames)]
    content = io.BytesIO()
    extra: dict[str, Any] = {"comment": SECRET.encode()} if kind == "GIF" else {}
    images[0].save(
        content, kind, save_all=True, append_images=images[1:], duration=50, loop=3, **extra
    )
    return content.getvalue()


def decode(content: bytes) -> Image.Image:
    picture = Image.open(io.BytesIO(content))
    picture.load()
    return picture
