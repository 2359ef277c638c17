"""The texts of the emails about complimentary tickets, by the outcome of their message."""

from collections.abc import Mapping
from typing import Final

SUBJECTS: Final[Mapping[str, Mapping[str, str]]] = {
    "issued": {
        "en": "Your complimentary tickets for {eventName}: {when}{where}",
        "it": "I tuoi biglietti omaggio per {eventName}: {when}{where}",
        "de": "Deine Freikarten für {eventName}: {when}{where}",
        "es": "Tus invitaciones para {eventName}: {when}{where}",
        "fr": "Tes invitations pour {eventName}\u00a0: {when}{where}",
    },
    "revoked": {
        "en": "Your complimentary tickets for {eventName} were cancelled",
        "it": "I tuoi biglietti omaggio per {eventName} sono stati annullati",
        "de": "Deine Freikarten für {eventName} wurden storniert",
        "es": "Tus invitaciones para {eventName} se han anulado",
        "fr": "Tes invitations pour {eventName} ont été annulées",
    },
}
DETAILS: Final[Mapping[str, Mapping[str, str]]] = {
    "issued": {
        "en": "Your tickets are attached. Show the QR code at the door. You don't need an account.",
        "it": "Trovi i biglietti in allegato. Mostra il codice QR all'ingresso. "
        "Non serve un account.",
        "de": "Deine Tickets findest du im Anhang. Zeig den QR-Code am Einlass vor. "
        "Du brauchst kein Konto.",
        "es": "Te adjuntamos tus entradas. Muestra el código QR en la puerta. "
        "No necesitas una cuenta.",
        "fr": "Tes billets sont en pièce jointe. Présente le QR code à l'entrée. "
        "Tu n'as pas besoin de compte.",
    },
    "revoked": {
        "en": "Your unused tickets are no longer valid.",
        "it": "I biglietti non utilizzati non sono più validi.",
        "de": "Deine nicht genutzten Tickets sind nicht mehr gültig.",
        "es": "Tus entradas sin usar ya no son válidas.",
        "fr": "Tes billets non utilisés ne sont plus valables.",
    },
}
# The recipient did not request the email, so it names its source and the retention (GDPR Art. 14).
FOOTER: Final = {
    "en": "The organizer {name} entered your name and email address on EvenToNight to send you "
    "tickets. We use them for nothing else, and erase them 30 days after the event.",
    "it": "L'organizzatore {name} ha inserito il tuo nome e la tua email su EvenToNight per "
    "inviarti i biglietti. Non li usiamo per altro e li cancelliamo 30 giorni dopo l'evento.",
    "de": "Der Veranstalter {name} hat deinen Namen und deine E-Mail-Adresse bei EvenToNight "
    "eingegeben, um dir Tickets zu senden. Wir nutzen sie für nichts anderes und löschen sie "
    "30 Tage nach dem Event.",
    "es": "El organizador {name} ha introducido tu nombre y tu correo en EvenToNight para "
    "enviarte entradas. No los usamos para nada más y los borramos 30 días después del evento.",
    "fr": "L'organisateur {name} a saisi ton nom et ton adresse e-mail sur EvenToNight pour "
    "t'envoyer des billets. Nous ne les utilisons pour rien d'autre et les effaçons 30 jours "
    "après l'événement.",
}
