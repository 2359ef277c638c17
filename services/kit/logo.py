"""Scales the installation's logo for icons, emails, PDFs and wallet passes."""

import functools
import io


@functools.lru_cache(maxsize=16)
def scaled_logo(logo: bytes, size: int, image_format: str = "PNG") -> bytes:
    """Return a square PNG logo with a side of `size` pixels, in a format that Pillow can write."""
    from PIL import Image  # noqa: PLC0415 - only an installation with a logo loads the library

    with Image.open(io.BytesIO(logo), formats=["PNG"]) as image:
        scaled = image.convert("RGBA").resize((size, size), Image.Resampling.LANCZOS)
    buffer = io.BytesIO()
    scaled.save(buffer, image_format)
    return buffer.getvalue()
