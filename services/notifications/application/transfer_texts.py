"""The texts of the notifications about transferred tickets, in five languages."""

from collections.abc import Mapping
from typing import Final

from services.notifications.domain import Kind

LINES: Final[Mapping[Kind, Mapping[str, str]]] = {
    "ticket-received": {
        "en": "You received a ticket for {eventName}: {when}{where}",
        "it": "Hai ricevuto un biglietto per {eventName}: {when}{where}",
        "de": "Du hast ein Ticket für {eventName} erhalten: {when}{where}",
        "es": "Has recibido una entrada para {eventName}: {when}{where}",
        "fr": "Tu as reçu un billet pour {eventName}\u00a0: {when}{where}",
    },
    "received-ticket-reissued": {
        "en": "Your ticket for {eventName} has a new QR code",
        "it": "Il tuo biglietto per {eventName} ha un nuovo codice QR",
        "de": "Dein Ticket für {eventName} hat einen neuen QR-Code",
        "es": "Tu entrada para {eventName} tiene un nuevo código QR",
        "fr": "Ton billet pour {eventName} a un nouveau QR code",
    },
    "received-ticket-revoked": {
        "en": "A ticket that you received for {eventName} is no longer valid",
        "it": "Un biglietto che hai ricevuto per {eventName} non è più valido",
        "de": "Ein Ticket, das du für {eventName} erhalten hast, ist nicht mehr gültig",
        "es": "Una entrada que recibiste para {eventName} ya no es válida",
        "fr": "Un billet que tu as reçu pour {eventName} n'est plus valable",
    },
    "transfer-accepted": {
        "en": "Your ticket transfer for {eventName} was accepted",
        "it": "Il trasferimento del tuo biglietto per {eventName} è stato accettato",
        "de": "Deine Ticketübertragung für {eventName} wurde angenommen",
        "es": "Se ha aceptado la transferencia de tu entrada para {eventName}",
        "fr": "Le transfert de ton billet pour {eventName} a été accepté",
    },
    "transfer-expired": {
        "en": "Your transfer link for {eventName} has expired. The ticket is still yours",
        "it": "Il link di trasferimento per {eventName} è scaduto. Il biglietto resta tuo",
        "de": "Dein Übertragungslink für {eventName} ist abgelaufen. Das Ticket bleibt bei dir",
        "es": "El enlace de transferencia para {eventName} ha caducado. Conservas la entrada",
        "fr": "Ton lien de transfert pour {eventName} a expiré. Le billet reste à toi",
    },
}
DETAILS: Final[Mapping[Kind, Mapping[str, str]]] = {
    "ticket-received": {
        "en": "Your ticket is attached. Show the QR code at the door.",
        "it": "Trovi il biglietto in allegato. Mostra il codice QR all'ingresso.",
        "de": "Dein Ticket findest du im Anhang. Zeig den QR-Code am Einlass vor.",
        "es": "Te adjuntamos tu entrada. Muestra el código QR en la puerta.",
        "fr": "Ton billet est en pièce jointe. Présente le QR code à l'entrée.",
    },
    "received-ticket-reissued": {
        "en": "The organizer replaced the code, and the old one no longer works. "
        "Use the attached ticket.",
        "it": "L'organizzatore ha sostituito il codice e quello precedente non è più valido. "
        "Usa il biglietto in allegato.",
        "de": "Der Veranstalter hat den Code ersetzt. Der alte gilt nicht mehr. "
        "Nutze das Ticket im Anhang.",
        "es": "El organizador ha sustituido el código y el anterior ya no es válido. "
        "Usa la entrada adjunta.",
        "fr": "L'organisateur a remplacé le code et l'ancien n'est plus valable. "
        "Utilise le billet joint.",
    },
    "received-ticket-revoked": {
        "en": "The ticket was cancelled. Any refund goes to the original buyer.",
        "it": "Il biglietto è stato annullato. L'eventuale rimborso va a chi lo ha acquistato.",
        "de": "Das Ticket wurde storniert. "
        "Eine etwaige Erstattung geht an die Person, die es gekauft hat.",
        "es": "La entrada se ha anulado. Si hay reembolso, lo recibe quien la compró.",
        "fr": "Le billet a été annulé. Tout remboursement revient à la personne qui l'a acheté.",
    },
    "transfer-accepted": {
        "en": "The ticket has a new holder. Your QR code for it no longer works.",
        "it": "Il biglietto ha un nuovo titolare. Il tuo codice QR non è più valido.",
        "de": "Das Ticket gehört jetzt einer anderen Person. Dein QR-Code dafür gilt nicht mehr.",
        "es": "La entrada tiene un nuevo titular. Tu código QR ya no es válido.",
        "fr": "Le billet a changé de titulaire. Ton QR code n'est plus valable.",
    },
}
