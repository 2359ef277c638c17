"""Localized overrides for misleading texts in Keycloak's emails and pages.

Keycloak words the password reset email as an administrator's request, although the user requested
it. Some defaults also have grammar errors, such as "a EvenToNight account". `languages/` has the
replacements. The texts also carry the accent colours, which the themes cannot read elsewhere.

The web app and emails address users informally (du, tu), but some of Keycloak's translations are
formal. For those languages, `informal_pages/` replaces the texts of the pages that the realm can
show, by Keycloak's message key.
"""

import html
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

from eventonight_operator.engine import colors
from eventonight_operator.spec import Branding


def _load(directory: str) -> dict[str, Any]:
    """Return the content of a directory's JSON files, by locale."""
    paths = sorted(Path(__file__).with_name(directory).glob("*.json"))
    return {path.stem: json.loads(path.read_bytes()) for path in paths}


def _page_texts(translations: Mapping[str, str]) -> dict[str, str]:
    """Convert apostrophes to typographic ones, since Java MessageFormat treats them as syntax."""
    return {
        key: text.replace("'", "\N{RIGHT SINGLE QUOTATION MARK}")
        for key, text in translations.items()
    }


TRANSLATIONS: Final[Mapping[str, Mapping[str, Mapping[str, str]]]] = _load("languages")
LOCALES: Final = tuple(TRANSLATIONS)
PAGE_TEXTS: Final[Mapping[str, Mapping[str, str]]] = {
    locale: _page_texts(translations) for locale, translations in _load("informal_pages").items()
}
# Messages for used, expired or truncated links. Keycloak's defaults offer no way back.
DEAD_LINKS: Final = (
    "staleEmailVerificationLink",
    "expiredActionTokenNoSessionMessage",
    "invalidCodeMessage",
)
# Keycloak translates these headings twice: into the browser's language, and then, using the result
# as a key, into the page's language. They therefore map to one readable key in every language.
HEADINGS: Final = (
    "confirmEmailAddressVerificationHeader",
    "emailVerifiedMessageHeader",
    "emailVerifiedAlreadyMessageHeader",
)
HEADING: Final = "Email"


def texts(locale: str, application_url: str | None, branding: Branding) -> Mapping[str, str]:
    """Return the realm's localization overrides for one language.

    Args:
        locale: One of `LOCALES`.
        application_url: URL of the web app that error pages link back to.
        branding: Provides the site's name and accent colour.
    """
    # Emails use Java MessageFormat syntax, in which apostrophes are doubled.
    email = {key: text.replace("'", "''") for key, text in TRANSLATIONS[locale]["email"].items()}
    page = _page_texts(TRANSLATIONS[locale]["page"])
    back = html.escape(page["back"].format_map(_page_texts({"site": branding.name})))
    link = f' <a href="{application_url}">{back}</a>' if application_url else ""
    accent = colors.derive(branding.accent_color)
    return {
        **PAGE_TEXTS.get(locale, {}),
        **_mail("emailVerification", email["verification"], email, expiry="{3}"),
        **_mail("passwordReset", email["password-reset"], email, expiry="{3}"),
        "executeActionsSubject": email["password-reset-subject"].format(
            site=branding.name.replace("'", "''")
        ),
        **_mail("executeActions", email["password-reset"], email, expiry="{4}"),
        # The email theme's templates use these texts instead of the HTML bodies above.
        "verificationIntroduction": email["verification"].format(site="{0}"),
        "passwordResetIntroduction": email["password-reset"].format(site="{0}"),
        "actionLabel": email["link"],
        "actionFooter": email["footer"].format(expiry="{0}"),
        **dict.fromkeys(DEAD_LINKS, page["dead-link"] + link),
        **dict.fromkeys(HEADINGS, HEADING),
        HEADING: page["verification-heading"],
        "accentFill": accent.fill,
        "accentOnFill": accent.on_fill,
        "accentOnLight": accent.on_light,
        "accentOnDark": accent.on_dark,
    }


def _mail(kind: str, introduction: str, email: Mapping[str, str], *, expiry: str) -> dict[str, str]:
    """Return an email's plain text, and its HTML for a Keycloak without the email theme.

    Keycloak inserts the link at {0}, the realm's name at {2} and the link's lifetime at `expiry`.
    """
    opening = introduction.format(site="{2}")
    footer = email["footer"].format(expiry=expiry)
    return {
        f"{kind}Body": f"{opening}\n\n{{0}}\n\n{footer}",
        f"{kind}BodyHtml": f"<p>{opening}</p>"
        f'<p><a href="{{0}}">{email["link"]}</a></p><p>{footer}</p>',
    }
