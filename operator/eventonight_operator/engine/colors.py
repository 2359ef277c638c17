"""Derives accessible colours from the accent colour by changing only its lightness.

Contrast ratios are defined in https://www.w3.org/TR/WCAG22/#dfn-contrast-ratio.
"""

import colorsys
from typing import Final

import msgspec

WHITE: Final = "#ffffff"
INK: Final = "#121829"
# The background of each theme on which text has the least contrast (web/src/styles/tokens.css).
LIGHT_BACKGROUND: Final = "#ebe6db"
DARK_BACKGROUND: Final = "#121826"
BUTTON_TEXT_CONTRAST: Final = 4.5
# WCAG requires 4.5. The margin is for links on tinted backgrounds.
LINK_CONTRAST: Final = 5.0
OUTLINE_CONTRAST: Final = 3.0
# A button is identified by its label, so its fill only has to differ visibly from a light page.
PALE_FILL_CONTRAST: Final = 1.2
HOVER_LIGHTNESS: Final = 0.06
LIGHTER: Final = 1
DARKER: Final = -1
_STEPS: Final = 200


class Colors(msgspec.Struct, frozen=True, kw_only=True):
    """The accent colour in each of its roles, as in `services.contracts.branding.Colors`."""

    fill: str = "#fac72c"
    fill_hover: str = "#ffda58"
    on_fill: str = INK
    on_light: str = "#7a3f00"
    on_dark: str = "#fac72c"


def derive(accent: str | None) -> Colors:
    """Return the colours for an accent colour such as ``#e4007c``, or the built-in ones."""
    if accent is None:
        return Colors()
    fill = _with_contrast(accent, DARK_BACKGROUND, OUTLINE_CONTRAST, LIGHTER)
    fill = _with_contrast(fill, LIGHT_BACKGROUND, PALE_FILL_CONTRAST, DARKER)
    on_fill = max(WHITE, INK, key=lambda text: contrast(text, fill))
    away_from_text = DARKER if on_fill == WHITE else LIGHTER
    fill = _with_contrast(fill, on_fill, BUTTON_TEXT_CONTRAST, away_from_text)
    return Colors(
        fill=fill,
        fill_hover=_shifted(fill, away_from_text * HOVER_LIGHTNESS),
        on_fill=on_fill,
        on_light=_with_contrast(accent, LIGHT_BACKGROUND, LINK_CONTRAST, DARKER),
        on_dark=_with_contrast(accent, DARK_BACKGROUND, LINK_CONTRAST, LIGHTER),
    )


def contrast(first: str, second: str) -> float:
    """Return the contrast ratio of two colours, from 1 to 21."""
    darker, lighter = sorted((_luminance(first), _luminance(second)))
    return (lighter + 0.05) / (darker + 0.05)


def _with_contrast(color: str, other: str, ratio: float, direction: int) -> str:
    """Return the nearest shade of a colour that is lighter or darker than another by a ratio."""
    shades = (_shifted(color, direction * step / _STEPS) for step in range(_STEPS + 1))
    # The last shade is white or black, which has enough contrast.
    return next(
        shade
        for shade in shades
        if direction * (_luminance(shade) - _luminance(other)) > 0
        and contrast(shade, other) >= ratio
    )


def _shifted(color: str, amount: float) -> str:
    hue, lightness, saturation = colorsys.rgb_to_hls(*_channels(color))
    channels = colorsys.hls_to_rgb(hue, min(max(lightness + amount, 0), 1), saturation)
    return "#" + bytes(round(channel * 255) for channel in channels).hex()


def _luminance(color: str) -> float:
    red, green, blue = (
        value / 12.92 if value <= 0.04045 else ((value + 0.055) / 1.055) ** 2.4  # noqa: PLR2004 - sRGB
        for value in _channels(color)
    )
    return float(0.2126 * red + 0.7152 * green + 0.0722 * blue)


def _channels(color: str) -> list[float]:
    return [value / 255 for value in bytes.fromhex(color[1:])]
