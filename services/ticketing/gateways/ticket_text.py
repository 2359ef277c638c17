"""Translated labels and formatted values for ticket PDFs and wallet passes."""

from collections.abc import Mapping
from datetime import UTC, date
from typing import Final
from zoneinfo import ZoneInfo

from babel.dates import format_date
from babel.numbers import format_currency

from services.ticketing.application.tickets import PrintableTicket
from services.ticketing.domain.events import Event, start_time
from services.ticketing.domain.money import major

FALLBACK: Final = "en"
# English tickets use the British date format, with the day before the month.
LOCALES: Final = {"en": "en_GB"}
LABELS: Final[Mapping[str, Mapping[str, str]]] = {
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


def supported_language(language: str) -> str:
    """Return the language if tickets are translated into it, or else English."""
    return language if language in LABELS else FALLBACK


def void_notice(printable: PrintableTicket, labels: Mapping[str, str]) -> str:
    """Return the notice that replaces an invalid ticket's QR code. It is empty for a valid one."""
    if printable.ticket.status in {"PENDING_PAYMENT", "PAYMENT_FAILED"}:
        return labels["unpaid"]
    is_valid = (
        printable.ticket.status in {"ACTIVE", "USED"} and printable.event.status != "CANCELLED"
    )
    return "" if is_valid else labels["void"]


def title(printable: PrintableTicket) -> str:
    """Return the event's current title, falling back to its title at the time of purchase."""
    return printable.event.title or printable.order.checkout.title or "EvenToNight"


def price(printable: PrintableTicket, language: str) -> str:
    """Format the price paid for a ticket in the given language."""
    currency = printable.order.currency
    return format_currency(major(printable.ticket.price, currency), currency, locale=language)


def format_start(event: Event, language: str) -> str:
    """Format an event's start in its time zone, adding "the night of ..." after midnight."""
    start = start_time(event)
    if start is None:
        return ""
    zone = ZoneInfo(event.time_zone or "UTC")
    local_start = start.replace(tzinfo=UTC).astimezone(zone)
    locale = LOCALES.get(language, language)
    day = format_date(local_start.date(), "full", locale=locale)
    text = f"{day}, {local_start:%H:%M} ({zone.key})"
    if event.night_of in {None, str(local_start.date())}:
        return text
    evening = format_date(date.fromisoformat(event.night_of or ""), "EEEE", locale=locale)
    return f"{text}, {LABELS[language]['night'].format(day=evening)}"


def format_location(event: Event) -> str:
    """Join the venue's name and street address, omitting missing values."""
    return ", ".join(value for value in (event.location_name, event.location_address) if value)


def was_simulated(printable: PrintableTicket) -> bool:
    """Return whether a ticket was paid through the simulator or in Stripe's test mode."""
    return printable.order.payment.session_id.startswith("cs_test_")
