"""A branding in which every setting differs from the default."""

import io

from PIL import Image

from services.contracts.branding import Branding, Colors

# The operator rejects some of these characters, but no output may depend on that.
NAME = """Ночь <b>&"'{0}{{x}}\\1"""
LOGO_COLOR = (0, 160, 80)


def _logo() -> bytes:
    buffer = io.BytesIO()
    Image.new("RGB", (512, 512), LOGO_COLOR).save(buffer, "PNG")
    return buffer.getvalue()


BRANDING = Branding(
    name=NAME,
    logo=_logo(),
    colors=Colors(
        fill="#c2185b",
        fill_hover="#ad1457",
        on_fill="#ffffff",
        on_light="#880e4f",
        on_dark="#f48fb1",
    ),
    default_city="L'Aquila, Città",
    default_language="it",
    languages=("it", "en"),
)


def is_logo(picture: bytes, size: int) -> bool:
    """Return whether a picture is the logo with a side of `size` pixels."""
    image = Image.open(io.BytesIO(picture)).convert("RGB")
    return image.size == (size, size) and image.getpixel((size // 2, size // 2)) == LOGO_COLOR
