"""Text templates for emails and web push messages, in five languages."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from html import escape
from typing import Any, Final
from zoneinfo import ZoneInfo

import msgspec
from babel.dates import format_date
from babel.numbers import format_currency

from services.notifications.domain import GROUPED, EmailContent, Event, Kind

FALLBACK: Final = "en"
MAX_SUBJECT: Final = 150
MAX_LINES: Final = 20
# Placeholders are notification metadata fields. `when` and `where` come from the event.
LINES: Final[Mapping[Kind, Mapping[str, str]]] = {
    "like": {
        "en": "{userName} likes {eventName}",
        "it": "A {userName} piace {eventName}",
        "de": "{userName} gefällt {eventName}",
        "es": "A {userName} le gusta {eventName}",
        "fr": "{userName} aime {eventName}",
    },
    "follow": {
        "en": "{followerName} follows you",
        "it": "{followerName} ti segue",
        "de": "{followerName} folgt dir",
        "es": "{followerName} te sigue",
        "fr": "{followerName} te suit",
    },
    "review": {
        "en": "{userName} has reviewed {eventName}",
        "it": "{userName} ha recensito {eventName}",
        "de": "{userName} hat {eventName} bewertet",
        "es": "{userName} ha valorado {eventName}",
        "fr": "{userName} a donné son avis sur {eventName}",
    },
    "new_event": {
        "en": "New from {creatorName}: {eventName}, {when}{where}",
        "it": "Novità da {creatorName}: {eventName}, {when}{where}",
        "de": "Neu von {creatorName}: {eventName}, {when}{where}",
        "es": "Novedad de {creatorName}: {eventName}, {when}{where}",
        "fr": "Nouveau chez {creatorName} : {eventName}, {when}{where}",
    },
    "review-answered": {
        "en": "{organizationName} has answered your review of {eventName}",
        "it": "{organizationName} ha risposto alla tua recensione di {eventName}",
        "de": "{organizationName} hat auf deine Bewertung von {eventName} geantwortet",
        "es": "{organizationName} ha respondido a tu reseña de {eventName}",
        "fr": "{organizationName} a répondu à ton avis sur {eventName}",
    },
    "event-changed": {
        "en": "{eventName} has changed: it is now {when}{where}",
        "it": "{eventName} è cambiato: ora è {when}{where}",
        "de": "{eventName} hat sich geändert: jetzt {when}{where}",
        "es": "{eventName} ha cambiado: ahora es {when}{where}",
        "fr": "{eventName} a changé : c'est maintenant {when}{where}",
    },
    "event-cancelled": {
        "en": "{eventName}, {when}, is cancelled",
        "it": "{eventName}, {when}, è annullato",
        "de": "{eventName}, {when}, fällt aus",
        "es": "{eventName}, {when}, se ha cancelado",
        "fr": "{eventName}, {when}, est annulé",
    },
    "follow-suggestion": {
        "en": "You like several nights of the same organization: follow it to hear of the next",
        "it": "Ti piacciono più serate della stessa organizzazione: seguila per le prossime",
        "de": "Dir gefallen mehrere Nächte desselben Veranstalters: folge ihm für die nächsten",
        "es": "Te gustan varias noches de la misma organización: síguela para las próximas",
        "fr": "Plusieurs soirées de la même organisation te plaisent : suis-la pour les prochaines",
    },
    "friend-goes": {
        "en": "{userName} goes to {eventName}, {when}{where}",
        "it": "{userName} va a {eventName}, {when}{where}",
        "de": "{userName} geht zu {eventName}, {when}{where}",
        "es": "{userName} irá a {eventName}, {when}{where}",
        "fr": "{userName} va à {eventName}, {when}{where}",
    },
    "order-confirmed": {
        "en": "Your tickets for {eventName} are ready: {when}{where}",
        "it": "I tuoi biglietti per {eventName} sono pronti: {when}{where}",
        "de": "Deine Tickets für {eventName} sind da: {when}{where}",
        "es": "Tus entradas para {eventName} están listas: {when}{where}",
        "fr": "Tes billets pour {eventName} sont prêts : {when}{where}",
    },
    "order-refunded": {
        "en": "Your refund for {eventName}",
        "it": "Il tuo rimborso per {eventName}",
        "de": "Deine Erstattung für {eventName}",
        "es": "Tu reembolso de {eventName}",
        "fr": "Ton remboursement pour {eventName}",
    },
    "payment-failed": {
        "en": "Your payment for {eventName} failed: the order is cancelled",
        "it": "Il tuo pagamento per {eventName} non è riuscito: l'ordine è annullato",
        "de": "Deine Zahlung für {eventName} ist gescheitert: Die Bestellung ist storniert",
        "es": "Tu pago de {eventName} ha fallado: el pedido queda anulado",
        "fr": "Ton paiement pour {eventName} a échoué : la commande est annulée",
    },
    "payment-disputed": {
        "en": "A payment for {eventName} is disputed: its tickets are suspended",
        "it": "Un pagamento per {eventName} è contestato: i suoi biglietti sono sospesi",
        "de": "Eine Zahlung für {eventName} ist angefochten: Die Tickets dazu sind gesperrt",
        "es": "Un pago de {eventName} está en disputa: sus entradas quedan suspendidas",
        "fr": "Un paiement pour {eventName} est contesté : ses billets sont suspendus",
    },
    "tickets-sold": {
        "en": "Tickets sold for {eventName}",
        "it": "Biglietti venduti per {eventName}",
        "de": "Tickets verkauft für {eventName}",
        "es": "Entradas vendidas para {eventName}",
        "fr": "Billets vendus pour {eventName}",
    },
    "tickets-refunded": {
        "en": "Tickets for {eventName} were refunded at the payment provider",
        "it": "Dei biglietti per {eventName} sono stati rimborsati presso il gestore dei pagamenti",
        "de": "Tickets für {eventName} wurden beim Zahlungsanbieter erstattet",
        "es": "Se han reembolsado entradas de {eventName} desde el proveedor de pagos",
        "fr": "Des billets pour {eventName} ont été remboursés chez le prestataire de paiement",
    },
    "refund-failed": {
        "en": "A refund for {eventName} failed",
        "it": "Un rimborso per {eventName} non è riuscito",
        "de": "Eine Erstattung für {eventName} ist fehlgeschlagen",
        "es": "Un reembolso de {eventName} ha fallado",
        "fr": "Un remboursement pour {eventName} a échoué",
    },
    "collaboration-invited": {
        "en": "{creatorName} invited you to co-host an event",
        "it": "{creatorName} ti ha invitato a collaborare a un evento",
        "de": "{creatorName} lädt dich als Mitveranstalter ein",
        "es": "{creatorName} te ha invitado a coorganizar un evento",
        "fr": "{creatorName} t'invite à co-organiser un événement",
    },
    "reminder": {
        "en": "{eventName} begins soon: {when}{where}",
        "it": "{eventName} sta per iniziare: {when}{where}",
        "de": "{eventName} beginnt bald: {when}{where}",
        "es": "{eventName} empieza pronto: {when}{where}",
        "fr": "{eventName} commence bientôt : {when}{where}",
    },
}
# Replaces the "payment-disputed" template once the dispute is decided.
DISPUTE_OUTCOMES: Final[Mapping[str, Mapping[str, str]]] = {
    "won": {
        "en": "The dispute of a payment for {eventName} is decided: the payment stands",
        "it": "La contestazione di un pagamento per {eventName} è chiusa: il pagamento è valido",
        "de": "Über die angefochtene Zahlung für {eventName} ist entschieden: Sie bleibt gültig",
        "es": "La disputa de un pago de {eventName} está resuelta: el pago sigue siendo válido",
        "fr": "La contestation d'un paiement pour {eventName} est close : le paiement est valable",
    },
    "lost": {
        "en": "The dispute of a payment for {eventName} is decided: the bank took the money back",
        "it": "La contestazione di un pagamento per {eventName} è chiusa: la banca lo ha stornato",
        "de": "Über die angefochtene Zahlung für {eventName} ist entschieden: Sie geht zurück",
        "es": "La disputa de un pago de {eventName} está resuelta: el banco lo ha devuelto",
        "fr": "La contestation d'un paiement pour {eventName} est close : la banque l'a annulé",
    },
}
# Replaces the "order-refunded" template when the refunded amount is zero.
TICKETS_CANCELLED: Final = {
    "en": "Tickets for {eventName} were cancelled",
    "it": "Biglietti annullati per {eventName}",
    "de": "Tickets für {eventName} wurden storniert",
    "es": "Se han anulado entradas de {eventName}",
    "fr": "Des billets pour {eventName} ont été annulés",
}
# The second paragraph of a transactional email.
DETAILS: Final[Mapping[Kind, Mapping[str, str]]] = {
    "order-confirmed": {
        "en": "Your tickets are attached. Show the QR code at the door.",
        "it": "Trovi i biglietti in allegato. Mostra il codice QR all'ingresso.",
        "de": "Deine Tickets findest du im Anhang. Zeig den QR-Code am Einlass vor.",
        "es": "Te adjuntamos tus entradas. Muestra el código QR en la puerta.",
        "fr": "Tes billets sont en pièce jointe. Présente le QR code à l'entrée.",
    },
    "order-refunded": {
        "en": "We are refunding {amount} to your original payment method.",
        "it": "Ti rimborsiamo {amount} sul metodo di pagamento originale.",
        "de": "Wir erstatten dir {amount} über deine ursprüngliche Zahlungsart.",
        "es": "Te reembolsaremos {amount} en tu método de pago original.",
        "fr": "Nous te remboursons {amount} sur ton moyen de paiement d'origine.",
    },
    "refund-failed": {
        "en": "Still owed: {amount}. Open the order to retry the refund.",
        "it": "Importo ancora dovuto: {amount}. Apri l'ordine per riprovare il rimborso.",
        "de": "Offener Betrag: {amount}. Öffne die Bestellung, um es erneut zu versuchen.",
        "es": "Importe pendiente: {amount}. Abre el pedido para reintentar el reembolso.",
        "fr": "Montant restant dû : {amount}. Ouvre la commande pour relancer le remboursement.",
    },
    "event-changed": {
        "en": "Your tickets remain valid.",
        "it": "I tuoi biglietti restano validi.",
        "de": "Deine Tickets bleiben gültig.",
        "es": "Tus entradas siguen siendo válidas.",
        "fr": "Tes billets restent valables.",
    },
    "event-cancelled": {
        "en": "Paid tickets are refunded automatically to your original payment method.",
        "it": "I biglietti pagati sono rimborsati automaticamente sul metodo di pagamento usato.",
        "de": "Bezahlte Tickets werden automatisch über deine ursprüngliche Zahlungsart erstattet.",
        "es": "Las entradas pagadas se reembolsan automáticamente en tu método de pago original.",
        "fr": "Les billets payés sont remboursés automatiquement sur ton moyen de paiement.",
    },
}
DIGEST_SUBJECT: Final = {
    "en": "{count} things are new for you",
    "it": "Ci sono {count} novità per te",
    "de": "{count} Neuigkeiten für dich",
    "es": "Tienes {count} novedades",
    "fr": "{count} nouveautés pour toi",
}
MORE: Final = {
    "en": "and {count} more",
    "it": "e altre {count}",
    "de": "und {count} weitere",
    "es": "y {count} más",
    "fr": "et {count} de plus",
}
OPEN: Final = {
    "en": "Open EvenToNight",
    "it": "Apri EvenToNight",
    "de": "EvenToNight öffnen",
    "es": "Abrir EvenToNight",
    "fr": "Ouvrir EvenToNight",
}
UNSUBSCRIBE_LABEL: Final = {
    "en": "No more of these mails",
    "it": "Non ricevere più queste e-mail",
    "de": "Keine solchen E-Mails mehr",
    "es": "No recibir más estos correos",
    "fr": "Ne plus recevoir ces e-mails",
}
UNSUBSCRIBED_TEXT: Final = {
    "en": "You get no more of these mails. What is new is still in the app.",
    "it": "Non riceverai più queste e-mail. Le novità restano nell'app.",
    "de": "Du bekommst keine solchen E-Mails mehr. Neues steht weiter in der App.",
    "es": "Ya no recibirás estos correos. Las novedades siguen en la app.",
    "fr": "Tu ne recevras plus ces e-mails. Les nouveautés restent dans l'application.",
}


class Item(msgspec.Struct, frozen=True):
    """A notification to render, with the current state of its event."""

    id: str
    kind: Kind
    metadata: Mapping[str, Any]
    event: Event | None = None


class _TemplateValues(dict[str, str]):
    def __missing__(self, _: str) -> str:
        return "EvenToNight"


MESSAGE: Final = "{senderName}: {message}"


def render_line(item: Item, language: str) -> str:
    """Render a notification as one line of text."""
    # If the event was deleted, fall back to the date stored in the notification.
    event = item.event or Event(
        date=item.metadata.get("date"), time_zone=item.metadata.get("timeZone")
    )
    fields = item.metadata.items()
    values = {key: " ".join(value.split()) for key, value in fields if isinstance(value, str)}
    values.setdefault("eventName", event.name or "EvenToNight")
    values["when"] = _format_time(event.date, event.time_zone, language)
    if item.kind == "event-changed" and event.end_date:  # Perhaps only the end changed.
        values["when"] += f" - {_format_time(event.end_date, event.time_zone, language)}"
    place = event.location_name, event.location_address
    values["where"] = "".join(f", {part}" for part in place if part)
    translations = DISPUTE_OUTCOMES.get(values.get("outcome", "")) or LINES.get(
        item.kind, {FALLBACK: MESSAGE}
    )
    if item.kind == "order-refunded" and item.metadata.get("amount") == 0:
        translations = TICKETS_CANCELLED
    return translate(translations, language).format_map(_TemplateValues(values))


def render_digest(
    items: Sequence[Item], language: str, *, app_url: str, unsubscribe_url: str
) -> EmailContent:
    """Render a digest email.

    Args:
        items: at least one notification. Frequent kinds such as likes are moved to the end, so they
            are dropped first when the email exceeds 20 lines.
        language: the recipient's language. Unsupported languages fall back to English.
        app_url: the web app's URL, ending in a slash.
        unsubscribe_url: the link that turns off these emails.
    """
    ordered = sorted(items, key=lambda item: item.kind in GROUPED)
    lines = [render_line(item, language) for item in ordered[:MAX_LINES]]
    if len(items) > MAX_LINES:
        lines[-1] = translate(MORE, language).format(count=len(items) - MAX_LINES + 1)
    digest_subject = translate(DIGEST_SUBJECT, language).format(count=len(items))
    subject = lines[0] if len(lines) == 1 else digest_subject
    open_label = translate(OPEN, language)
    unsubscribe_label = translate(UNSUBSCRIBE_LABEL, language)
    event_ids = {item.metadata.get("eventId") for item in items}
    if len(event_ids) == 1 and items[0].event is not None:
        app_url = f"{app_url}{_supported_language(language)}/events/{event_ids.pop()}"
    list_items = "".join(f"<li>{escape(text)}</li>" for text in lines)
    plain = [
        *(f"- {text}" for text in lines),
        "",
        f"{open_label}: {app_url}",
        f"{unsubscribe_label}: {unsubscribe_url}",
        "",
    ]
    return EmailContent(
        subject=subject[:MAX_SUBJECT],
        text="\n".join(plain),
        html=(
            f'<!doctype html><html lang="{_supported_language(language)}">'
            '<body style="font-family:sans-serif">'
            f'<ul>{list_items}</ul><p><a href="{escape(app_url)}">{open_label}</a></p>'
            '<p style="font-size:small">'
            f'<a href="{escape(unsubscribe_url)}">{unsubscribe_label}</a></p></body></html>'
        ),
    )


def transactional_email(item: Item, language: str, app_url: str) -> EmailContent:
    """Return the email about an order or a booked event. `app_url` ends in a slash."""
    locale = _supported_language(language)
    metadata = item.metadata
    paragraphs = [render_line(item, language)]
    details = translate(DETAILS[item.kind], language) if item.kind in DETAILS else ""
    if metadata.get("amount"):
        amount = format_currency(metadata["amount"], metadata["currency"], locale=locale)
        paragraphs.append(details.format(amount=amount))
    elif details and "{amount}" not in details:
        paragraphs.append(details)
    order_id = metadata.get("orderId")
    path = f"orders/{order_id}" if order_id else f"events/{metadata['eventId']}"
    url = f"{app_url}{locale}/{path}"
    label = translate(OPEN, language)
    body = "".join(f"<p>{escape(paragraph)}</p>" for paragraph in paragraphs)
    return EmailContent(
        subject=paragraphs[0][:MAX_SUBJECT],
        text="\n\n".join([*paragraphs, f"{label}: {url}\n"]),
        html=(
            f'<!doctype html><html lang="{locale}"><body style="font-family:sans-serif">'
            f'{body}<p><a href="{escape(url)}">{label}</a></p></body></html>'
        ),
    )


def _format_time(date: str | None, zone: str | None, language: str) -> str:
    """Format a UTC date in a time zone, for example ``2 May 2026, 22:00 CEST``."""
    if date is None:
        return ""
    local_time = (
        datetime.fromisoformat(date).replace(tzinfo=UTC).astimezone(ZoneInfo(zone or "UTC"))
    )
    locale = _supported_language(language).replace("en", "en_GB")
    return f"{format_date(local_time.date(), 'long', locale=locale)}, {local_time:%H:%M %Z}"


def _supported_language(language: str) -> str:
    """Map a language tag such as de-CH to a supported language, defaulting to English."""
    plain = language.partition("-")[0].lower()
    return plain if plain in OPEN else FALLBACK


def translate(translations: Mapping[str, str], language: str) -> str:
    """Return the translation for a language, falling back to English."""
    return translations.get(_supported_language(language), translations[FALLBACK])
