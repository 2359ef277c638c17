"""What is said on tickets, in the languages of the product."""

from collections.abc import Mapping
from datetime import UTC, date
from typing import Final
from zoneinfo import ZoneInfo

from babel.dates import format_date
from babel.numbers import format_currency

from services.ticketing.application.tickets import Printed
from services.ticketing.domain.events import Event, begins
from services.ticketing.domain.money import major

FALLBACK: Final = "en"
# Dates as most of the world writes them: the day before the month.
LOCALES: Final = {"en": "en_GB"}
WORDS: Final[Mapping[str, Mapping[str, str]]] = {
    "en": {
        "ticket": "Ticket",
        "event": "Event",
        "night": "the night of {day}",
        "price": "Price",
        "bought": "Bought on",
        "code": "Code that opens the door once",
        "once": "Opens the door once: show it to nobody before.",
        "unpaid": "Not paid: it opens no door.",
        "void": "No longer valid.",
        "simulated": "Simulated payment: no money was paid for this ticket.",
    },
    "it": {
        "ticket": "Biglietto",
        "event": "Evento",
        "night": "la notte di {day}",
        "price": "Prezzo",
        "bought": "Acquistato il",
        "code": "Codice che apre la porta una volta",
        "once": "Apre la porta una volta sola: non mostrarlo prima.",
        "unpaid": "Non pagato: non apre nessuna porta.",
        "void": "Non più valido.",
        "simulated": "Pagamento simulato: questo biglietto non è stato pagato.",
    },
    "de": {
        "ticket": "Ticket",
        "event": "Veranstaltung",
        "night": "die Nacht von {day}",
        "price": "Preis",
        "bought": "Gekauft am",
        "code": "Code, der die Tür einmal öffnet",
        "once": "Öffnet die Tür einmal: zeig ihn vorher niemandem.",
        "unpaid": "Nicht bezahlt: es öffnet keine Tür.",
        "void": "Nicht mehr gültig.",
        "simulated": "Simulierte Zahlung: für dieses Ticket floss kein Geld.",
    },
    "es": {
        "ticket": "Entrada",
        "event": "Evento",
        "night": "la noche del {day}",
        "price": "Precio",
        "bought": "Comprada el",
        "code": "Código que abre la puerta una vez",
        "once": "Abre la puerta una sola vez: no lo enseñes antes.",
        "unpaid": "Sin pagar: no abre ninguna puerta.",
        "void": "Ya no es válida.",
        "simulated": "Pago simulado: nadie ha pagado esta entrada.",
    },
    "fr": {
        "ticket": "Billet",
        "event": "Événement",
        "night": "la nuit du {day}",
        "price": "Prix",
        "bought": "Acheté le",
        "code": "Code qui ouvre la porte une fois",
        "once": "Ouvre la porte une seule fois : ne le montre à personne avant.",
        "unpaid": "Non payé : il n'ouvre aucune porte.",
        "void": "N'est plus valable.",
        "simulated": "Paiement simulé : ce billet n'a pas été payé.",
    },
}


def known(language: str) -> str:
    """Return a language, or English where there are no words in it."""
    return language if language in WORDS else FALLBACK


def why_void(one: Printed, words: Mapping[str, str]) -> str:
    """Return why a ticket has no code, empty for a good one: a page may be passed on."""
    if one.ticket.status in {"PENDING_PAYMENT", "PAYMENT_FAILED"}:
        return words["unpaid"]
    is_good = one.ticket.status in {"ACTIVE", "USED"} and one.event.status != "CANCELLED"
    return "" if is_good else words["void"]


def title(one: Printed) -> str:
    """Return what an event is called now, or was when the ticket was bought."""
    return one.event.title or one.order.checkout.title or "EvenToNight"


def price(one: Printed, language: str) -> str:
    """Return what a ticket cost."""
    currency = one.order.currency
    return format_currency(major(one.ticket.price, currency), currency, locale=language)


def when(event: Event, language: str) -> str:
    """Return when an event begins, by the clocks of its place; after midnight also whose night."""
    moment = begins(event)
    if moment is None:
        return ""
    zone = ZoneInfo(event.time_zone or "UTC")
    here = moment.replace(tzinfo=UTC).astimezone(zone)
    locale = LOCALES.get(language, language)
    text = f"{format_date(here.date(), 'full', locale=locale)}, {here:%H:%M} ({zone.key})"
    if event.night_of in {None, str(here.date())}:
        return text
    evening = format_date(date.fromisoformat(event.night_of or ""), "EEEE", locale=locale)
    return f"{text}, {WORDS[language]['night'].format(day=evening)}"


def where(event: Event) -> str:
    """Return the name and the address of an event's place, as far as they are known."""
    return ", ".join(one for one in (event.location_name, event.location_address) if one)


def was_simulated(one: Printed) -> bool:
    """Tell whether a ticket was paid on a page of the simulation, or of Stripe's test mode."""
    return one.order.payment.page.startswith("cs_test_")
