"""Text templates for emails and web push messages, in five languages."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from html import escape
from typing import Any, Final
from zoneinfo import ZoneInfo

import msgspec
from babel.dates import format_date
from babel.numbers import format_currency

from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact
from services.contracts.moderation import NoticeEmail
from services.contracts.orders import GuestRecipient
from services.contracts.teams import InvitationEmail
from services.kit.runtime.clock import local_text
from services.notifications.application import (
    guest_buyer_texts,
    guest_texts,
    money_texts,
    team_texts,
    transfer_texts,
    waiting_list_texts,
)
from services.notifications.domain import COMPLIMENTARY, GROUPED, PAYOUT, EmailContent, Event, Kind

FALLBACK: Final = "en"
MAX_SUBJECT: Final = 150
MAX_LINES: Final = 20
# Placeholders are notification metadata fields. `when`, `where` and `entry` come from the event.
LINES: Final[Mapping[Kind, Mapping[str, str]]] = {
    "waiting-list-offer": waiting_list_texts.OFFER,
    "waiting-list-updated": waiting_list_texts.LIST_UPDATE,
    "resale-updated": waiting_list_texts.RESALE_UPDATE,
    **transfer_texts.LINES,
    "like": {
        "en": "{userName} liked {eventName}",
        "it": "A {userName} piace {eventName}",
        "de": "{userName} gefällt {eventName}",
        "es": "A {userName} le gusta {eventName}",
        "fr": "{userName} a aimé {eventName}",
    },
    "follow": {
        "en": "{followerName} started following you",
        "it": "{followerName} ha iniziato a seguirti",
        "de": "{followerName} folgt dir jetzt",
        "es": "{followerName} ha empezado a seguirte",
        "fr": "{followerName} a commencé à te suivre",
    },
    "review": {
        "en": "{userName} reviewed {eventName}",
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
    "review-replied": {
        "en": "{organizationName} replied to your review of {eventName}",
        "it": "{organizationName} ha risposto alla tua recensione di {eventName}",
        "de": "{organizationName} hat auf deine Bewertung von {eventName} geantwortet",
        "es": "{organizationName} ha respondido a tu reseña de {eventName}",
        "fr": "{organizationName} a répondu à ton avis sur {eventName}",
    },
    "event-changed": {
        "en": "Changes to {eventName}: {when}{where}{entry}",
        "it": "Modifiche a {eventName}: {when}{where}{entry}",
        "de": "Änderungen bei {eventName}: {when}{where}{entry}",
        "es": "Cambios en {eventName}: {when}{where}{entry}",
        "fr": "Changements pour {eventName}\u00a0: {when}{where}{entry}",
    },
    "event-cancelled": {
        "en": "Event cancelled: {eventName}, {when}",
        "it": "Evento annullato: {eventName}, {when}",
        "de": "Event abgesagt: {eventName}, {when}",
        "es": "Evento cancelado: {eventName}, {when}",
        "fr": "Événement annulé : {eventName}, {when}",
    },
    "follow-suggestion": {
        "en": "You've liked several events by the same organizer. Follow them for updates",
        "it": "Ti piacciono diversi eventi dello stesso organizzatore. Seguilo per le novità",
        "de": "Dir gefallen mehrere Events eines Veranstalters. Folge ihm, um nichts zu verpassen",
        "es": "Te gustan varios eventos del mismo organizador. Síguelo para no perderte nada",
        "fr": "Tu as aimé plusieurs événements du même organisateur. Suis-le pour ne rien rater",
    },
    "friend-attending": {
        "en": "{userName} is going to {eventName}, {when}{where}",
        "it": "{userName} parteciperà a {eventName}, {when}{where}",
        "de": "{userName} geht zu {eventName}, {when}{where}",
        "es": "{userName} irá a {eventName}, {when}{where}",
        "fr": "{userName} participe à {eventName}, {when}{where}",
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
        "en": "Your payment for {eventName} failed and your order was cancelled",
        "it": "Il pagamento per {eventName} non è riuscito e l'ordine è stato annullato",
        "de": "Deine Zahlung für {eventName} ist fehlgeschlagen. Die Bestellung wurde storniert",
        "es": "Tu pago de {eventName} ha fallado y el pedido se ha cancelado",
        "fr": "Ton paiement pour {eventName} a échoué et ta commande a été annulée",
    },
    "payment-disputed": {
        "en": "A payment for {eventName} is disputed. The tickets are suspended",
        "it": "Un pagamento per {eventName} è stato contestato. I biglietti sono sospesi",
        "de": "Eine Zahlung für {eventName} wurde angefochten. Die Tickets sind gesperrt",
        "es": "Un pago de {eventName} está en disputa. Las entradas quedan suspendidas",
        "fr": "Un paiement pour {eventName} est contesté. Les billets sont suspendus",
    },
    "tickets-sold": {
        "en": "Tickets sold for {eventName}",
        "it": "Biglietti venduti per {eventName}",
        "de": "Tickets verkauft für {eventName}",
        "es": "Entradas vendidas para {eventName}",
        "fr": "Billets vendus pour {eventName}",
    },
    "tickets-refunded": {
        "en": "Tickets for {eventName} were refunded through the payment provider",
        "it": "Biglietti per {eventName} rimborsati tramite il gestore dei pagamenti",
        "de": "Tickets für {eventName} wurden über den Zahlungsanbieter erstattet",
        "es": "Se han reembolsado entradas de {eventName} desde el proveedor de pagos",
        "fr": "Des billets pour {eventName} ont été remboursés via le prestataire de paiement",
    },
    "ticket-reissued": {
        "en": "Your ticket for {eventName} has a new QR code",
        "it": "Il tuo biglietto per {eventName} ha un nuovo codice QR",
        "de": "Dein Ticket für {eventName} hat einen neuen QR-Code",
        "es": "Tu entrada para {eventName} tiene un nuevo código QR",
        "fr": "Ton billet pour {eventName} a un nouveau QR code",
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
        "it": "{creatorName} ti ha invitato a co-organizzare un evento",
        "de": "{creatorName} lädt dich als Mitveranstalter ein",
        "es": "{creatorName} te ha invitado a coorganizar un evento",
        "fr": "{creatorName} t'invite à coorganiser un événement",
    },
    "organizer-message": {
        "en": "Message about {eventName}: {subject}",
        "it": "Messaggio su {eventName}: {subject}",
        "de": "Nachricht zu {eventName}: {subject}",
        "es": "Mensaje sobre {eventName}: {subject}",
        "fr": "Message concernant {eventName}\u00a0: {subject}",
    },
    "reminder": {
        "en": "{eventName} starts soon: {when}{where}",
        "it": "{eventName} sta per iniziare: {when}{where}",
        "de": "{eventName} beginnt bald: {when}{where}",
        "es": "{eventName} empieza pronto: {when}{where}",
        "fr": "{eventName} commence bientôt : {when}{where}",
    },
}
# Replaces the "payment-disputed" template once the dispute is decided.
DISPUTE_OUTCOMES: Final[Mapping[str, Mapping[str, str]]] = {
    "won": {
        "en": "Dispute closed for {eventName}: the payment was upheld",
        "it": "Contestazione chiusa per {eventName}: il pagamento è confermato",
        "de": "Anfechtung für {eventName} abgeschlossen: Die Zahlung bleibt gültig",
        "es": "Disputa cerrada para {eventName}: el pago se mantiene",
        "fr": "Litige clos pour {eventName} : le paiement est maintenu",
    },
    "lost": {
        "en": "Dispute closed for {eventName}: the payment was reversed",
        "it": "Contestazione chiusa per {eventName}: il pagamento è stato stornato",
        "de": "Anfechtung für {eventName} abgeschlossen: Die Zahlung wurde zurückgebucht",
        "es": "Disputa cerrada para {eventName}: el pago se ha devuelto",
        "fr": "Litige clos pour {eventName} : le paiement a été annulé",
    },
}
OUTCOME_LINES: Final[Mapping[Kind, Mapping[str, Mapping[str, str]]]] = {
    "payment-disputed": DISPUTE_OUTCOMES,
    "waiting-list-updated": waiting_list_texts.UPDATES,
    "resale-updated": waiting_list_texts.RESALES,
}
# Replaces the "order-refunded" template when the refunded amount is zero.
TICKETS_CANCELLED: Final = {
    "en": "Tickets for {eventName} were cancelled",
    "it": "Biglietti annullati per {eventName}",
    "de": "Tickets für {eventName} wurden storniert",
    "es": "Se han anulado entradas de {eventName}",
    "fr": "Des billets pour {eventName} ont été annulés",
}
# Replaces the "tickets-refunded" template when an amount was refunded without cancelling tickets.
AMOUNT_REFUNDED: Final = {
    "en": "A refund for {eventName} was issued through the payment provider",
    "it": "È stato emesso un rimborso per {eventName} tramite il gestore dei pagamenti",
    "de": "Über den Zahlungsanbieter wurde eine Erstattung für {eventName} veranlasst",
    "es": "Se ha emitido un reembolso de {eventName} desde el proveedor de pagos",
    "fr": "Un remboursement pour {eventName} a été émis via le prestataire de paiement",
}
# The second paragraph of an email, such as the one about the attached tickets.
DETAILS: Final[Mapping[Kind, Mapping[str, str]]] = {
    "waiting-list-offer": waiting_list_texts.OFFER_DETAILS,
    **transfer_texts.DETAILS,
    "order-confirmed": {
        "en": "Your tickets are attached. Show the QR code at the door.",
        "it": "Trovi i biglietti in allegato. Mostra il codice QR all'ingresso.",
        "de": "Deine Tickets findest du im Anhang. Zeig den QR-Code am Einlass vor.",
        "es": "Te adjuntamos tus entradas. Muestra el código QR en la puerta.",
        "fr": "Tes billets sont en pièce jointe. Présente le QR code à l'entrée.",
    },
    "ticket-reissued": {
        "en": "The organizer replaced the code, and the old one no longer works. "
        "Use the attached tickets, and replace any printouts or wallet passes.",
        "it": "L'organizzatore ha sostituito il codice e quello precedente non è più valido. "
        "Usa i biglietti in allegato e sostituisci le copie stampate o salvate nel wallet.",
        "de": "Der Veranstalter hat den Code ersetzt. Der alte gilt nicht mehr. "
        "Nutze die Tickets im Anhang und ersetze Ausdrucke und Tickets in deinem Wallet.",
        "es": "El organizador ha sustituido el código y el anterior ya no es válido. "
        "Usa las entradas adjuntas y sustituye las copias impresas o guardadas en tu cartera.",
        "fr": "L'organisateur a remplacé le code et l'ancien n'est plus valable. "
        "Utilise les billets joints et remplace ceux que tu as imprimés ou ajoutés à ton wallet.",
    },
}
# Names the author, so that an organizer's text is not mistaken for a message from the platform.
ORGANIZER_MESSAGE_INTRO: Final = {
    "en": "The organizer {name} sent this message to all ticket holders:",
    "it": "L'organizzatore {name} ha scritto a tutti i possessori di biglietto:",
    "de": "Der Veranstalter {name} hat allen Ticketinhabern geschrieben:",
    "es": "El organizador {name} ha escrito a todos los titulares de entradas:",
    "fr": "L'organisateur {name} a écrit à tous les détenteurs de billets\u00a0:",
}
ORGANIZER_MESSAGE_FOOTER: Final = {
    "en": "The quoted text was written by the organizer, not by EvenToNight. "
    "To stop these messages, block the organizer on their profile. Your tickets remain valid.",
    "it": "Il testo citato è stato scritto dall'organizzatore, non da EvenToNight. "
    "Per non ricevere più questi messaggi, bloccalo dal suo profilo. I biglietti restano validi.",
    "de": "Der zitierte Text stammt vom Veranstalter, nicht von EvenToNight. Blockiere ihn in "
    "seinem Profil, um diese Nachrichten abzustellen. Deine Tickets bleiben gültig.",
    "es": "El texto citado lo ha escrito el organizador, no EvenToNight. Para dejar de recibir "
    "estos mensajes, bloquéalo desde su perfil. Tus entradas siguen siendo válidas.",
    "fr": "Le texte cité a été écrit par l'organisateur, pas par EvenToNight. Pour ne plus "
    "recevoir ces messages, bloque-le depuis son profil. Tes billets restent valables.",
}
ORGANIZER_PROFILE: Final = {
    "en": "Organizer's profile",
    "it": "Profilo dell'organizzatore",
    "de": "Profil des Veranstalters",
    "es": "Perfil del organizador",
    "fr": "Profil de l'organisateur",
}
MINIMUM_AGE: Final = {
    "en": "minimum age",
    "it": "età minima",
    "de": "Mindestalter",
    "es": "edad mínima",
    "fr": "âge minimum",
}
LAST_ENTRY: Final = {
    "en": "last entry",
    "it": "ultimo ingresso",
    "de": "letzter Einlass",
    "es": "último acceso",
    "fr": "dernière entrée",
}
DIGEST_SUBJECT: Final = {
    "en": "You have {count} new notifications",
    "it": "Hai {count} nuove notifiche",
    "de": "Du hast {count} neue Benachrichtigungen",
    "es": "Tienes {count} notificaciones nuevas",
    "fr": "Tu as {count} nouvelles notifications",
}
MORE: Final = {
    "en": "and {count} more",
    "it": "e altre {count}",
    "de": "und {count} weitere",
    "es": "y {count} más",
    "fr": "et {count} autres",
}
ORDER_NUMBER: Final = {
    "en": "Order number: {number}",
    "it": "Numero d'ordine: {number}",
    "de": "Bestellnummer: {number}",
    "es": "Número de pedido: {number}",
    "fr": "Numéro de commande : {number}",
}
OPEN: Final = {
    "en": "Open EvenToNight",
    "it": "Apri EvenToNight",
    "de": "EvenToNight öffnen",
    "es": "Abrir EvenToNight",
    "fr": "Ouvrir EvenToNight",
}
UNSUBSCRIBE_LABEL: Final = {
    "en": "Unsubscribe from these emails",
    "it": "Annulla l'iscrizione a queste email",
    "de": "Diese E-Mails abbestellen",
    "es": "Darse de baja de estos correos",
    "fr": "Se désabonner de ces e-mails",
}
UNSUBSCRIBED_TEXT: Final = {
    "en": "You have been unsubscribed. We will still email you about your orders and tickets.",
    "it": "Iscrizione annullata. Continuerai a ricevere le email su ordini e biglietti.",
    "de": "E-Mails abbestellt. Infos zu deinen Bestellungen und Tickets erhältst du weiterhin.",
    "es": "Te has dado de baja. Seguirás recibiendo correos sobre tus pedidos y entradas.",
    "fr": "Désabonnement confirmé. Tu recevras toujours les e-mails sur tes commandes et billets.",
}


class Item(msgspec.Struct, frozen=True):
    """A notification to render, with the current state of its event.

    `withdrawal_deadline` is set while buyers can return tickets because the event has moved.
    """

    id: str
    kind: Kind
    metadata: Mapping[str, Any]
    event: Event | None = None
    withdrawal_deadline: datetime | None = None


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
    values["expires"] = _format_time(item.metadata.get("expiresAt"), event.time_zone, language)
    place = event.location_name, event.location_address
    values["where"] = "".join(f", {part}" for part in place if part)
    rules = (MINIMUM_AGE, event.minimum_age), (LAST_ENTRY, event.last_entry)
    values["entry"] = "".join(
        f", {translate(label, language)} {value}" for label, value in rules if value
    )
    return translate(_line_template(item), language).format_map(_TemplateValues(values))


def _line_template(item: Item) -> Mapping[str, str]:
    metadata = item.metadata
    if item.kind == PAYOUT:
        return money_texts.PAYOUT_SUBJECTS[money_texts.payout_outcome(metadata)]
    if item.kind == COMPLIMENTARY:
        is_cancelled = item.event is not None and item.event.status == "CANCELLED"
        if is_cancelled and metadata["outcome"] == "revoked":
            return LINES["event-cancelled"]
        return guest_texts.SUBJECTS[metadata["outcome"]]
    if metadata.get("reason") == "amount":
        return AMOUNT_REFUNDED if item.kind == "tickets-refunded" else LINES[item.kind]
    if item.kind == "order-refunded" and metadata.get("amount") == 0:
        return TICKETS_CANCELLED
    outcome_line = OUTCOME_LINES.get(item.kind, {}).get(metadata.get("outcome", ""))
    return outcome_line or LINES.get(item.kind, {FALLBACK: MESSAGE})


def _money_paragraph(item: Item, language: str) -> str:
    """Explain what happens to the money. The result is empty for kinds that involve none."""
    metadata = item.metadata
    values = {}
    if currency := metadata.get("currency"):
        locale = _supported_language(language)
        for name in ("amount", "retained", "netted"):
            values[name] = format_currency(metadata.get(name, 0), currency, locale=locale)
    sentences = money_texts.sentences(item.kind, metadata)
    event = item.event
    if item.kind == "event-changed" and item.withdrawal_deadline and event and event.moved_at:
        sentences = [money_texts.EVENT_MOVED]
        for name, moment in (("movedAt", event.moved_at), ("deadline", item.withdrawal_deadline)):
            values[name] = _format_time(local_text(moment), event.time_zone, language)
    return " ".join(translate(sentence, language).format_map(values) for sentence in sentences)


def _digest_line(item: Item, language: str) -> str:
    line = render_line(item, language)
    # Other kinds that involve money have a transactional email, or go to users without tickets.
    is_about_payment = item.kind in {"payment-disputed", "tickets-refunded"}
    money = _money_paragraph(item, language) if is_about_payment else ""
    return f"{line}. {money}" if money else line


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
    lines = [_digest_line(item, language) for item in ordered[:MAX_LINES]]
    if len(items) > MAX_LINES:
        lines[-1] = translate(MORE, language).format(count=len(items) - MAX_LINES + 1)
    digest_subject = translate(DIGEST_SUBJECT, language).format(count=len(items))
    subject = render_line(items[0], language) if len(lines) == 1 else digest_subject
    open_label = translate(OPEN, language)
    unsubscribe_label = translate(UNSUBSCRIBE_LABEL, language)
    event_ids = {item.metadata.get("eventId") for item in items}
    # An invitation can refer to a draft, which has no local copy.
    has_event_page = items[0].event is not None or items[0].kind == "collaboration-invited"
    if len(event_ids) == 1 and has_event_page:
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
    """Return the email about an order, a booked event or a payout. `app_url` ends in a slash."""
    locale = _supported_language(language)
    metadata = item.metadata
    blocks = _transactional_blocks(item, language)
    if item.kind == "organizer-message":
        profile_url = f"{app_url}{locale}/users/{metadata['creatorId']}"
        blocks += [
            _paragraph(translate(ORGANIZER_MESSAGE_FOOTER, language)),
            _link(translate(ORGANIZER_PROFILE, language), profile_url),
        ]
    blocks.append(_link(translate(OPEN, language), f"{app_url}{locale}/{_page_path(item)}"))
    return _email(blocks[0].text, blocks, locale)


def guest_buyer_email(
    item: Item, order_id: str, contact: GuestBuyerContact, app_url: str
) -> EmailContent:
    """Return a transactional email with the link to a guest buyer's order."""
    locale = _supported_language(contact.language)
    blocks = _transactional_blocks(item, locale)
    if item.kind == "organizer-message":
        blocks.append(_paragraph(translate(guest_buyer_texts.ORGANIZER_MESSAGE_FOOTER, locale)))
    # Browsers do not send a URL's fragment, so the token reaches no access log.
    url = f"{app_url}{locale}/guest/orders/{order_id}#{contact.token}"
    blocks += [
        _link(translate(guest_buyer_texts.VIEW_ORDER, locale), url),
        _paragraph(translate(guest_buyer_texts.LINK_WARNING, locale)),
    ]
    return _email(blocks[0].text, blocks, locale)


def guest_code_email(request: CodeEmail) -> EmailContent:
    """Return the email with a confirmation code. It has no text that the requester can choose."""
    locale = _supported_language(request.language)
    subject = translate(guest_buyer_texts.CODE_SUBJECT, locale).format(code=request.code)
    blocks = [
        _paragraph(translate(guest_buyer_texts.CODE_INSTRUCTIONS, locale)),
        _Block(request.code, f'<p style="font-size:2em"><b>{escape(request.code)}</b></p>'),
        _paragraph(translate(guest_buyer_texts.CODE_WARNING, locale)),
    ]
    return _email(subject, blocks, locale)


def _transactional_blocks(item: Item, language: str) -> list["_Block"]:
    """Return the sections that do not depend on the recipient. The first one is the subject."""
    metadata = item.metadata
    paragraphs = [render_line(item, language)]
    if item.kind in DETAILS:
        paragraphs.append(translate(DETAILS[item.kind], language))
    if money := _money_paragraph(item, language):
        paragraphs.append(money)
    if number := metadata.get("orderNumber"):
        paragraphs.append(translate(ORDER_NUMBER, language).format(number=number))
    blocks = [_paragraph(text) for text in paragraphs]
    if item.kind == "organizer-message":
        intro = translate(ORGANIZER_MESSAGE_INTRO, language).format(name=metadata["creatorName"])
        blocks += [_paragraph(intro), _quote(metadata["text"])]
    return blocks


def team_invitation_email(invitation: InvitationEmail, app_url: str) -> EmailContent:
    """Return the email that invites its recipient to a team. `app_url` ends in a slash."""
    locale = _supported_language(invitation.language)
    subject = translate(team_texts.SUBJECT, locale).format(name=invitation.organization_name)
    role = translate(
        team_texts.ROLE_NAMES.get(invitation.role, {FALLBACK: invitation.role}), locale
    )
    # Browsers do not send a URL's fragment, so the token reaches no access log.
    url = f"{app_url}{locale}/invitations/accept#{invitation.token}"
    blocks = [
        _paragraph(subject),
        _paragraph(translate(team_texts.ROLE, locale).format(role=role)),
        _link(translate(team_texts.ACCEPT, locale), url),
        _paragraph(translate(team_texts.INSTRUCTIONS, locale)),
    ]
    return _email(subject, blocks, locale)


def moderation_email(notice: NoticeEmail, app_url: str) -> EmailContent:
    """Return an email about a moderation case. `app_url` ends in a slash."""
    locale = _supported_language(notice.language)
    blocks = [_paragraph(line) for text in notice.paragraphs for line in text.splitlines() if line]
    blocks.append(_link(notice.link_label, f"{app_url}{locale}/{notice.link_path.lstrip('/')}"))
    return _email(notice.subject, blocks, locale)


def complimentary_email(item: Item, recipient: GuestRecipient, app_url: str) -> EmailContent:
    """Return an email about complimentary tickets. `app_url` ends in a slash."""
    locale = _supported_language(recipient.language)
    subject = render_line(item, locale)
    footer = translate(guest_texts.FOOTER, locale).format(name=recipient.organizer_name)
    blocks = [
        _paragraph(subject),
        _paragraph(translate(guest_texts.DETAILS[item.metadata["outcome"]], locale)),
        _link(translate(OPEN, locale), f"{app_url}{locale}/events/{item.metadata['eventId']}"),
        # The name is empty if the organizer's account has been deleted.
        _paragraph(footer.replace("  ", " ")),
    ]
    return _email(subject, blocks, locale)


def _email(subject: str, blocks: Sequence["_Block"], locale: str) -> EmailContent:
    body = "".join(block.html for block in blocks)
    return EmailContent(
        subject=subject[:MAX_SUBJECT],
        text="\n\n".join(block.text for block in blocks) + "\n",
        html=(
            f'<!doctype html><html lang="{locale}"><body style="font-family:sans-serif">'
            f"{body}</body></html>"
        ),
    )


def _page_path(item: Item) -> str:
    """Return the path of the web page that an email links to, after the language prefix."""
    if item.kind == PAYOUT:
        return "organizer/payouts"
    if item.kind == "waiting-list-offer":
        return f"events/{item.metadata['eventId']}/tickets"
    if item.kind in {"waiting-list-updated", "resale-updated", *transfer_texts.LINES}:
        return "tickets"
    if order_id := item.metadata.get("orderId"):
        return f"orders/{order_id}"
    if item.kind == "event-changed" and item.withdrawal_deadline:
        return "orders"
    return f"events/{item.metadata['eventId']}"


class _Block(msgspec.Struct, frozen=True):
    """A section of an email body, as plain text and as HTML."""

    text: str
    html: str


def _paragraph(text: str) -> _Block:
    return _Block(text, f"<p>{escape(text)}</p>")


def _link(label: str, url: str) -> _Block:
    return _Block(
        f"{label}: {url}", f'<p><a href="{escape(url)}">{escape(label, quote=False)}</a></p>'
    )


def _quote(text: str) -> _Block:
    lines = [line for line in text.splitlines() if line.strip()]
    body = "".join(_paragraph(line).html for line in lines)
    style = "margin:0;padding-left:1em;border-left:3px solid #888"
    return _Block(
        "\n>\n".join(f"> {line}" for line in lines),
        f'<blockquote style="{style}">{body}</blockquote>',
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
