"""Translated labels and formatted values for ticket PDFs and wallet passes."""

from collections.abc import Mapping
from datetime import UTC, date, datetime
from pathlib import Path
from typing import Final
from zoneinfo import ZoneInfo

from babel.dates import format_date
from babel.numbers import format_currency

from services.contracts.branding import active_branding
from services.contracts.languages import date_locale
from services.contracts.translations import Catalog
from services.ticketing.core.domain import add_ons, table_bookings
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.orders import Ticket
from services.ticketing.tickets.domain import EntryRules, PrintableTicket, is_valid

LABELS: Final = Catalog(Path(__file__).with_name("languages"))
REENTRY_LABELS: Final = {"never": "once", "after-check-out": "afterCheckOut", "free": "reentry"}


def void_notice(printable: PrintableTicket, labels: Mapping[str, str]) -> str:
    """Return the notice that replaces an invalid ticket's QR code. It is empty for a valid one."""
    if printable.ticket.status in {"PENDING_PAYMENT", "PAYMENT_FAILED"}:
        return labels["unpaid"]
    return "" if is_valid(printable.order, printable.ticket, printable.event) else labels["void"]


def entry_rule(event: Event, rules: EntryRules, language: str) -> str:
    """Return the sentences that state the re-entry rule, the last entry and the minimum age."""
    sentences = [LABELS[language][REENTRY_LABELS[rules.reentry]]]
    if rules.last_entry:
        time = _format_time(rules.last_entry, event, language)
        sentences.append(LABELS.translate(language, "lastEntry", time=time))
    if age := event.minimum_age:
        sentences.append(LABELS.translate(language, "minimumAge", age=age))
    return " ".join(sentences)


def entry_terms(printable: PrintableTicket, language: str) -> str:
    """Return `entry_rule`, followed by the terms of a table. Only its buyer sees the amounts."""
    order = printable.order
    sentences = [entry_rule(printable.event, printable.entry_rules, language)]
    if (booking := order.table) is None:
        return sentences[0]
    sentences.append(LABELS.translate(language, "tableParty", count=booking.party_size))
    if cut_off := table_bookings.cut_off(printable.event, booking.hold_minutes):
        time = _format_time(cut_off, printable.event, language)
        key = "tableCutOff" if booking.rate.deposit else "tableCutOffWithoutDeposit"
        sentences.append(LABELS.translate(language, key, time=time))
    amounts = {
        "tableBalance": table_bookings.balance_due(order),
        "tableMinimumSpend": booking.rate.minimum_spend,
    }
    for key, amount in amounts.items():
        if amount and printable.ticket.holder_id is None:
            text = _format_amount(amount, order.currency, language)
            sentences.append(LABELS.translate(language, key, amount=text))
    return " ".join(sentences)


def title(printable: PrintableTicket) -> str:
    """Return the event's current title, falling back to its title at the time of purchase."""
    return printable.event.title or printable.order.checkout.title or active_branding().name


def price(printable: PrintableTicket, language: str) -> str:
    """Format the price paid for a ticket in the given language."""
    if not printable.ticket.price:
        return LABELS[language]["free"]
    return _format_amount(printable.ticket.price, printable.order.currency, language)


def _price_facts(printable: PrintableTicket, language: str) -> dict[str, str]:
    order = printable.order
    if order.table is None:
        return {"price": price(printable, language)}
    deposit = order.table.rate.deposit
    return {"tableDeposit": _format_amount(deposit, order.currency, language)} if deposit else {}


def _format_amount(amount: int, currency: str, language: str) -> str:
    return format_currency(major(amount, currency), currency, locale=language)


def type_name(ticket: Ticket, language: str) -> str:
    """Return the ticket type's name. Only the built-in STANDARD type is translated."""
    name = ticket.type_name
    return LABELS[language]["standard"] if name == "STANDARD" else name


def type_and_add_ons(ticket: Ticket, language: str) -> str:
    """Return the ticket type's name followed by the ticket's add-ons, if it has any."""
    return " + ".join(filter(None, (type_name(ticket, language), add_ons.summary(ticket.add_ons))))


def order_facts(printable: PrintableTicket, language: str) -> dict[str, str]:
    """Return the details of the purchase by label key. A deleted seller's name is empty."""
    if printable.ticket.holder_id:  # The price and the time of the purchase are the payer's data.
        return {"order": printable.order.number, "seller": printable.seller_name}
    return {
        "order": printable.order.number,
        "ordered": _format_time(printable.order.created_at, printable.event, language),
        **_price_facts(printable, language),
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
    return f"{text} ({LABELS.translate(language, 'night', day=evening)})"


def _format_time(moment: datetime, event: Event, language: str) -> str:
    """Format a time on the venue's clock. Without a time zone, the time is labelled as UTC."""
    local_time = moment.astimezone(ZoneInfo(event.time_zone or "UTC"))
    day = format_date(local_time.date(), "full", locale=date_locale(language))
    return f"{day}, {local_time:%H:%M}{'' if event.time_zone else ' UTC'}"


def format_location(event: Event) -> str:
    """Join the venue's name and street address, omitting missing values."""
    return ", ".join(value for value in (event.location_name, event.location_address) if value)


def was_simulated(printable: PrintableTicket) -> bool:
    """Return whether a ticket was paid through the simulator or in Stripe's test mode."""
    return printable.order.is_test
