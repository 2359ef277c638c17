"""The installation's name, logo, colours, city and languages (ADR 142).

The operator validates `spec.branding`, derives the colours, and passes the result to every service
as JSON in the `BRANDING` environment variable. Without the variable, the defaults below apply.
"""

import functools
import hashlib
import re
from typing import Annotated

from anyascii import anyascii
from msgspec import Meta, Struct, msgpack

from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES

# Colours are inserted into style sheets without escaping.
Color = Annotated[str, Meta(pattern=r"^#[0-9a-f]{6}\Z")]


class Colors(Struct, frozen=True, kw_only=True):
    """The accent colour in each of its roles, with the contrast that WCAG 2.2 AA requires.

    Args:
        fill: Background of buttons and badges in both themes. Not for text.
        fill_hover: Replaces `fill` under the pointer.
        on_fill: Text on `fill` and `fill_hover`.
        on_light: Links and other accented text on the light theme's backgrounds and on paper.
        on_dark: Links and other accented text on the dark theme's backgrounds.
    """

    fill: Color = "#fac72c"
    fill_hover: Color = "#ffda58"
    on_fill: Color = "#121829"
    on_light: Color = "#7a3f00"
    on_dark: Color = "#fac72c"


class Branding(Struct, frozen=True, kw_only=True):
    """How the installation presents itself to users.

    Args:
        name: Plain text, which may contain ampersands and apostrophes.
        logo: A PNG image of 512 by 512 pixels. If empty, the built-in logo is used.
        colors: The accent colour in each of its roles.
        default_city: City that is selected on a first visit. If empty, all cities are shown.
        default_language: Used if the user prefers none of `languages`. Always one of them.
        languages: The languages that users can choose, in the order of the language menu.
    """

    name: Annotated[str, Meta(min_length=1, max_length=40)] = "EvenToNight"
    logo: bytes = b""
    colors: Colors = Colors()
    default_city: str = ""
    default_language: str = DEFAULT_LANGUAGE
    languages: tuple[str, ...] = LANGUAGES

    def __post_init__(self) -> None:
        """Reject languages that have no translations, and a default that is not offered."""
        if not set(self.languages) <= set(LANGUAGES):
            message = f"languages: must be among {', '.join(LANGUAGES)}"
            raise ValueError(message)
        if self.default_language not in self.languages:
            message = "default_language: must be one of languages"
            raise ValueError(message)

    @property
    def has_own_colors(self) -> bool:
        """Whether the installation has replaced the built-in accent colour."""
        return self.colors != Colors()

    @property
    def ascii_name(self) -> str:
        """The name in ASCII letters, digits and hyphens, for file names and identifiers."""
        return "-".join(re.findall(r"[A-Za-z0-9]+", anyascii(self.name))) or "site"

    @property
    def version(self) -> str:
        """A digest that changes with every setting, for cache keys and URLs."""
        return _digest(self)


@functools.lru_cache(maxsize=4)
def _digest(branding: Branding) -> str:
    return hashlib.sha256(msgpack.encode(branding)).hexdigest()[:12]


_active = Branding()


def activate_branding(branding: Branding) -> None:
    """Set the branding of this process. Call it before any service is built (ADR 143)."""
    global _active  # noqa: PLW0603 - a process serves one installation
    _active = branding


def active_branding() -> Branding:
    """Return the branding of this process. Do not call it while a module is imported."""
    return _active


def first_language(accept_language: str) -> str:
    """Return the first offered language in an Accept-Language header, or the default."""
    requested = (language.strip()[:2].lower() for language in accept_language.split(","))
    offered = (language for language in requested if language in _active.languages)
    return next(offered, _active.default_language)


def language_or_default(language: str) -> str:
    """Return the language if the installation offers it, or else its default language."""
    return language if language in _active.languages else _active.default_language
