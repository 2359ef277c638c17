"""Renders the main content of public pages as HTML, and the text of link previews (ADR 104)."""

import hashlib
import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import date, timedelta
from pathlib import Path
from typing import Final

from babel import Locale
from babel.dates import format_date, format_skeleton
from babel.numbers import format_currency
from jinja2 import Environment, FileSystemLoader, StrictUndefined

from services.contracts.branding import active_branding
from services.contracts.languages import date_locale
from services.frontend.domain.content import Content, Event, EventContent, distribute
from services.frontend.domain.pages import (
    POSTER_SIZES,
    Route,
    image_srcset,
    image_url,
    logo_path,
    shortened,
)

TEMPLATE_BY_PAGE: Final = {
    "": "home.html",
    "explore": "explore.html",
    "events/:id": "event.html",
    "users/:id": "profile.html",
}
# From this duration, the end of an event is shown with its date.
LONG_EVENT: Final = timedelta(hours=18)
# A start tag that no nested component has claimed, or an icon, which its parent also styles. User
# text is escaped, so it never matches.
UNSCOPED_TAG: Final = re.compile(r"<svg(?= )|<[a-z][a-z0-9]*(?=[\s>])(?! data-v-)")


def _scoped(html: str, component: str) -> str:
    """Apply the scoped styles of a Vue component, such as ``site/AppHeader``, to HTML.

    The attribute is the one that `componentIdGenerator` in web/vite.config.ts gives the component.
    """
    scope_id = hashlib.sha256(f"src/{component}.vue".encode()).hexdigest()[:8]
    # Jinja passes a `Markup` object, with which `sub` would escape the matched text.
    return UNSCOPED_TAG.sub(rf"\g<0> data-v-{scope_id}", str(html))


TEMPLATES: Final = Environment(
    loader=FileSystemLoader(Path(__file__).with_name("templates")),
    autoescape=True,
    undefined=StrictUndefined,
    auto_reload=False,
    trim_blocks=True,
    lstrip_blocks=True,
)
TEMPLATES.filters.update(scoped=_scoped, image_url=image_url, image_srcset=image_srcset)
TEMPLATES.globals.update(poster_sizes=POSTER_SIZES, distribute=distribute, logo_path=logo_path)


@dataclass(frozen=True, kw_only=True)
class Wording:
    """Formats texts, dates and prices in one language, as the web app does.

    Args:
        language: the page's language.
        texts: the web app's translations in that language.
        today: dates in this year are shown without the year.
    """

    language: str
    texts: Mapping[str, str]
    today: date

    def text(self, key: str, **values: str) -> str:
        """Return a translation. Only simple placeholders are supported, and no plurals."""
        return self.texts[key].format_map({"site": active_branding().name, **values})

    def day(self, event: Event, *, long: bool = False) -> str:
        """Return an event's night-of date, such as ``Fri 23 Oct``."""
        if event.night_of is None:
            return ""
        locale = date_locale(self.language)
        if long:
            return format_date(event.night_of, "full", locale)
        skeleton = "MMMEd" if event.night_of.year == self.today.year else "yMMMEd"
        return format_skeleton(skeleton, event.night_of, locale=locale)

    def hours(self, event: Event) -> str:
        """Return an event's start and end at the venue. A start after midnight has its weekday."""
        if event.start is None:
            return ""
        locale = date_locale(self.language)
        start = event.local_time(event.start)
        weekday = "" if start.date() == event.night_of else format_date(start, "EEE ", locale)
        hours = f"{weekday}{start:%H:%M}"
        if event.end is None:
            return hours
        end = event.local_time(event.end)
        is_long = event.end - event.start >= LONG_EVENT
        end_day = format_date(end, "EEE d MMM, ", locale) if is_long else ""
        return f"{hours} \N{EN DASH} {end_day}{end:%H:%M}"

    def money(self, amount: float, currency: str) -> str:
        """Return an amount without zero cents, such as ``€15``."""
        locale = Locale.parse(date_locale(self.language))
        pattern = locale.currency_formats["standard"].pattern
        if amount == int(amount):
            pattern = pattern.replace(".00", "")
        return format_currency(amount, currency, pattern, locale, currency_digits=False)

    def price(self, event: Event) -> str:
        """Return ``From €15``, ``Free`` or ``Sold out``, or nothing if no ticket is on offer."""
        if event.status != "PUBLISHED" and not event.ongoing:
            return ""
        if event.sold_out:
            return self.text("ticketing.soldOut")
        if (price := event.price_from) and (price.amount or price.varies):
            return self.text("card.priceFrom", price=self.money(price.amount, price.currency))
        return self.text("event.free") if price or event.is_free else ""

    def preview(self, content: EventContent) -> str:
        """Return the description of an event's link preview. Apps show only its first words."""
        event = content.event
        when = ", ".join(filter(None, [self.day(event), self.hours(event)]))
        parts = [when, self.price(event), event.location.label, " ".join(content.paragraphs)]
        return shortened(" · ".join(filter(None, parts)))


def render_content(route: Route, content: Content, wording: Wording) -> str:
    """Return the HTML that a page shows until the web app has started."""
    template = TEMPLATES.get_template(TEMPLATE_BY_PAGE[route.page])
    return template.render(
        route=route, content=content, wording=wording, t=wording.text, branding=active_branding()
    )
