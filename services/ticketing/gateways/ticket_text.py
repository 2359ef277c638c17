"""Translated labels and formatted values for ticket PDFs and wallet passes."""

from collections.abc import Mapping
from datetime import UTC, date, datetime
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
        "position": "Ticket {number} of {count}",
        "event": "Event",
        "flyer": "Event flyer",
        "date": "Date",
        "night": "{day} night",
        "venue": "Venue",
        "gate": "Gate",
        "price": "Price",
        "free": "Free",
        "order": "Order number",
        "ordered": "Order date",
        "seller": "Sold by",
        "code": "Ticket QR code",
        "entry": "Show this QR code at the door, on your phone or printed.",
        "once": "Valid for one entry. Do not share it.",
        "unpaid": "Unpaid. Not valid for entry.",
        "void": "This ticket is no longer valid.",
        "simulated": "Simulated payment. No money was charged.",
        "standard": "Standard",
    },
    "it": {
        "ticket": "Biglietto",
        "position": "Biglietto {number} di {count}",
        "event": "Evento",
        "flyer": "Locandina dell'evento",
        "date": "Data",
        "night": "{day} notte",
        "venue": "Luogo",
        "gate": "Ingresso",
        "price": "Prezzo",
        "free": "Gratis",
        "order": "Numero d'ordine",
        "ordered": "Data dell'ordine",
        "seller": "Venduto da",
        "code": "Codice QR del biglietto",
        "entry": "Mostra il codice QR all'ingresso, sul telefono o stampato.",
        "once": "Valido per un solo ingresso. Non condividerlo.",
        "unpaid": "Non pagato. Non valido per l'ingresso.",
        "void": "Questo biglietto non è più valido.",
        "simulated": "Pagamento simulato. Nessun importo è stato addebitato.",
        "standard": "Standard",
    },
    "de": {
        "ticket": "Ticket",
        "position": "Ticket {number} von {count}",
        "event": "Event",
        "flyer": "Flyer des Events",
        "date": "Datum",
        "night": "{day}nacht",
        "venue": "Location",
        "gate": "Eingang",
        "price": "Preis",
        "free": "Kostenlos",
        "order": "Bestellnummer",
        "ordered": "Bestelldatum",
        "seller": "Verkauft von",
        "code": "QR-Code des Tickets",
        "entry": "Zeig den QR-Code am Einlass, auf dem Handy oder ausgedruckt.",
        "once": "Gültig für einen Eintritt. Bitte nicht weitergeben.",
        "unpaid": "Nicht bezahlt. Kein Einlass.",
        "void": "Dieses Ticket ist nicht mehr gültig.",
        "simulated": "Simulierte Zahlung. Es wurde nichts abgebucht.",
        "standard": "Standard",
    },
    "es": {
        "ticket": "Entrada",
        "position": "Entrada {number} de {count}",
        "event": "Evento",
        "flyer": "Cartel del evento",
        "date": "Fecha",
        "night": "noche del {day}",
        "venue": "Lugar",
        "gate": "Acceso",
        "price": "Precio",
        "free": "Gratis",
        "order": "Número de pedido",
        "ordered": "Fecha del pedido",
        "seller": "Vendido por",
        "code": "Código QR de la entrada",
        "entry": "Muestra el código QR en la puerta, en el móvil o impreso.",
        "once": "Válido para un solo acceso. No lo compartas.",
        "unpaid": "Sin pagar. No permite el acceso.",
        "void": "Esta entrada ya no es válida.",
        "simulated": "Pago simulado. No se ha realizado ningún cargo.",
        "standard": "General",
    },
    "fr": {
        "ticket": "Billet",
        "position": "Billet {number} sur {count}",
        "event": "Événement",
        "flyer": "Affiche de l'événement",
        "date": "Date",
        "night": "nuit de {day}",
        "venue": "Lieu",
        "gate": "Entrée",
        "price": "Prix",
        "free": "Gratuit",
        "order": "Numéro de commande",
        "ordered": "Date de commande",
        "seller": "Vendu par",
        "code": "QR code du billet",
        "entry": "Présente ce QR code à l'entrée, sur ton téléphone ou imprimé.",
        "once": "Valable pour une seule entrée. Ne le partage pas.",
        "unpaid": "Non payé. Ne permet pas l'entrée.",
        "void": "Ce billet n'est plus valable.",
        "simulated": "Paiement simulé. Aucun montant n'a été débité.",
        "standard": "Standard",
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
    if not printable.ticket.price:
        return LABELS[language]["free"]
    currency = printable.order.currency
    return format_currency(major(printable.ticket.price, currency), currency, locale=language)


def type_name(printable: PrintableTicket, language: str) -> str:
    """Return the ticket type's name. Only the built-in STANDARD type is translated."""
    name = printable.ticket.type_name
    return LABELS[language]["standard"] if name == "STANDARD" else name


def order_facts(printable: PrintableTicket, language: str) -> dict[str, str]:
    """Return the details of the purchase by label key. A deleted seller's name is empty."""
    if printable.ticket.holder_id:  # The price and the time of the purchase are the payer's data.
        return {"order": printable.order.number, "seller": printable.seller_name}
    return {
        "order": printable.order.number,
        "ordered": _format_time(printable.order.created_at, printable.event, language),
        "price": price(printable, language),
        "seller": printable.seller_name,
    }


def format_start(event: Event, language: str) -> str:
    """Format an event's start in its time zone, adding "(Friday night)" after midnight."""
    start = start_time(event)
    if start is None:
        return ""
    local_start = start.replace(tzinfo=UTC).astimezone(ZoneInfo(event.time_zone or "UTC"))
    text = _format_time(local_start, event, language)
    if event.night_of in {None, str(local_start.date())}:
        return text
    evening = format_date(date.fromisoformat(event.night_of or ""), "EEEE", locale=language)
    return f"{text} ({LABELS[language]['night'].format(day=evening)})"


def _format_time(moment: datetime, event: Event, language: str) -> str:
    """Format a time on the venue's clock. Without a time zone, the time is labelled as UTC."""
    local_time = moment.astimezone(ZoneInfo(event.time_zone or "UTC"))
    day = format_date(local_time.date(), "full", locale=LOCALES.get(language, language))
    return f"{day}, {local_time:%H:%M}{'' if event.time_zone else ' UTC'}"


def format_location(event: Event) -> str:
    """Join the venue's name and street address, omitting missing values."""
    return ", ".join(value for value in (event.location_name, event.location_address) if value)


def was_simulated(printable: PrintableTicket) -> bool:
    """Return whether a ticket was paid through the simulator or in Stripe's test mode."""
    return printable.order.is_test
