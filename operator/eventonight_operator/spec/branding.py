"""The ``branding`` section: the name, logo, colour, city and languages of the site (ADR 142)."""

import base64
import io
import math
from typing import Annotated, Final, Literal, get_args

from msgspec import Meta, field

from eventonight_operator.spec.rule import Node, Rule
from eventonight_operator.spec.value_types import Camel

DEFAULT_NAME: Final = "EvenToNight"
Language = Literal["en", "it", "de", "es", "fr"]
LANGUAGES: Final[tuple[Language, ...]] = get_args(Language)
# The logo is part of an environment variable, which Linux limits to 128 KiB.
MAX_LOGO_BYTES: Final = 65_536
# The base64 form of a PNG file's signature, followed by a header that declares 512 by 512 pixels.
_LOGO_START: Final = "iVBORw0KGgoAAAANSUhEUgAAAgAAAAIA"
# The base64 form of a PNG file's last chunk, for each of its three possible offsets.
_LOGO_ENDS: Final = ("AAAElFTkSuQmCC", "AAAABJRU5ErkJggg==", "AAAASUVORK5CYII=")
# These characters are syntax in HTML, email headers, Keycloak's messages or a pod's environment.
_RESERVED: Final = r'\x00-\x1f\x7f<>"{}$\\'
_PLAIN_TEXT: Final = rf"^[^ {_RESERVED}]([^{_RESERVED}]*[^ {_RESERVED}])?$"


class Branding(Camel, frozen=True, kw_only=True, rename="camel"):
    """How the site presents itself in pages, emails, PDFs and wallet passes."""

    name: Annotated[
        str,
        Meta(
            pattern=_PLAIN_TEXT,
            max_length=40,
            description="Name of the site, without angle brackets, braces, double quotes, dollar "
            "signs or backslashes.",
        ),
    ] = DEFAULT_NAME
    logo: (
        Annotated[
            str,
            Meta(
                max_length=math.ceil(MAX_LOGO_BYTES / 3) * 4,
                description="Base64-encoded PNG image of 512 by 512 pixels and at most 64 KiB. If "
                "unset, the built-in logo is used.",
            ),
        ]
        | None
    ) = None
    accent_color: (
        Annotated[
            str,
            Meta(
                pattern="^#[0-9A-Fa-f]{6}$",
                max_length=7,
                description="Colour of buttons and links, such as #e4007c. It is made lighter or "
                "darker where its contrast would be too low. If unset, it is amber.",
            ),
        ]
        | None
    ) = None
    default_city: (
        Annotated[
            str,
            Meta(
                pattern=_PLAIN_TEXT,
                max_length=100,
                description="City that is selected on a first visit. If unset, all cities are "
                "shown.",
            ),
        ]
        | None
    ) = None
    default_language: (
        Annotated[
            Language,
            Meta(
                description="Language for visitors who prefer none of the offered languages. "
                "Defaults to the first of languages."
            ),
        ]
        | None
    ) = None
    languages: Annotated[
        list[Language],
        Meta(
            max_length=len(LANGUAGES),
            description="Languages that users can choose. If empty, all are offered.",
        ),
    ] = field(default_factory=list)

    @property
    def offered_languages(self) -> list[Language]:
        """The languages that users can choose."""
        return self.languages or list(LANGUAGES)

    @property
    def fallback_language(self) -> Language:
        """The language for visitors who prefer none of the offered ones."""
        return self.default_language or self.offered_languages[0]


def _is_logo(text: str) -> bool:
    """Return whether a text is a valid logo. Unlike the CEL rule, this also decodes the pixels."""
    from PIL import Image  # noqa: PLC0415 - Only an installation with a logo loads the library.

    if not (text.startswith(_LOGO_START) and text.endswith(_LOGO_ENDS)):
        return False
    try:
        with Image.open(io.BytesIO(base64.b64decode(text, validate=True))) as image:
            image.load()
    except (OSError, SyntaxError, ValueError):
        return False
    return True


def _offers_default_language(branding: Node) -> bool:
    offered = branding.get("languages") or LANGUAGES
    return (branding.get("defaultLanguage") or offered[0]) in offered


_ENDS_AS_LOGO: Final = " || ".join(f"self.logo.endsWith('{end}')" for end in _LOGO_ENDS)
# The rules belong to the section, because an error on the field would quote the whole logo.
BRANDING_RULES: Final = (
    Rule(
        path="spec.branding",
        cel=f"!has(self.logo) || (self.logo.startsWith('{_LOGO_START}') && ({_ENDS_AS_LOGO}) "
        "&& self.logo.matches('^[A-Za-z0-9+/]+=*$'))",
        message="logo must be a complete, base64-encoded PNG image of 512 by 512 pixels",
        check=lambda node: node.get("logo") is None or _is_logo(node["logo"]),
    ),
    Rule(
        path="spec.branding",
        cel="self.languages.all(a, self.languages.exists_one(b, a == b))",
        message="languages must be unique",
        check=lambda node: len(set(node.get("languages", ()))) == len(node.get("languages", ())),
    ),
    Rule(
        path="spec.branding",
        cel="!has(self.defaultLanguage) || size(self.languages) == 0 "
        "|| self.defaultLanguage in self.languages",
        message="defaultLanguage must be one of languages",
        check=_offers_default_language,
    ),
)
