"""The texts about waiting lists and resales, in five languages."""

from collections.abc import Mapping
from typing import Final

# These two texts stand in for an outcome that a newer release has stored.
LIST_UPDATE: Final = {
    "en": "Waiting list update for {eventName}",
    "it": "Novità sulla lista d'attesa per {eventName}",
    "de": "Neues zur Warteliste für {eventName}",
    "es": "Novedades en la lista de espera de {eventName}",
    "fr": "Du nouveau sur la liste d'attente pour {eventName}",
}
RESALE_UPDATE: Final = {
    "en": "Resale update for {eventName}",
    "it": "Novità sulla rivendita per {eventName}",
    "de": "Neues zum Weiterverkauf für {eventName}",
    "es": "Novedades sobre la reventa para {eventName}",
    "fr": "Du nouveau sur la revente pour {eventName}",
}
OFFER: Final = {
    "en": "Tickets for {eventName} are reserved for you until {expires}",
    "it": "I biglietti per {eventName} sono riservati a te. Scadenza: {expires}",
    "de": "Tickets für {eventName} sind bis {expires} für dich reserviert",
    "es": "Tienes entradas reservadas para {eventName} hasta el {expires}",
    "fr": "Des billets pour {eventName} te sont réservés jusqu'au {expires}",
}
OFFER_DETAILS: Final = {
    "en": "It's your turn on the waiting list. Start the checkout before the offer expires. "
    "If you no longer want the tickets, decline the offer so that the next person gets them.",
    "it": "È il tuo turno nella lista d'attesa. Avvia l'acquisto prima che l'offerta scada. "
    "Se non vuoi più i biglietti, rifiuta l'offerta: andranno alla persona successiva.",
    "de": "Du bist auf der Warteliste an der Reihe. Starte den Kauf, bevor das Angebot abläuft. "
    "Wenn du die Tickets nicht mehr möchtest, lehne es ab, damit die nächste Person nachrückt.",
    "es": "Es tu turno en la lista de espera. Inicia la compra antes de que caduque la oferta. "
    "Si ya no quieres las entradas, recházala para que pasen a la siguiente persona.",
    "fr": "C'est ton tour sur la liste d'attente. Commence ton achat avant la fin de l'offre. "
    "Si tu ne veux plus ces billets, refuse l'offre pour que la personne suivante en profite.",
}
# Keyed by the `outcome` of `WaitingListEntryUpdated`.
UPDATES: Final[Mapping[str, Mapping[str, str]]] = {
    "offer-expired": {
        "en": "Your ticket offer for {eventName} has expired",
        "it": "La tua offerta di biglietti per {eventName} è scaduta",
        "de": "Dein Ticketangebot für {eventName} ist abgelaufen",
        "es": "Tu oferta de entradas para {eventName} ha caducado",
        "fr": "Ton offre de billets pour {eventName} a expiré",
    },
    "offer-withdrawn": {
        "en": "Your offer for {eventName} is no longer available. "
        "You keep your place on the waiting list",
        "it": "La tua offerta per {eventName} non è più disponibile. "
        "Mantieni il tuo posto in lista d'attesa",
        "de": "Dein Angebot für {eventName} ist nicht mehr verfügbar. "
        "Du behältst deinen Platz auf der Warteliste",
        "es": "Tu oferta para {eventName} ya no está disponible. "
        "Conservas tu puesto en la lista de espera",
        "fr": "Ton offre pour {eventName} n'est plus disponible. "
        "Tu gardes ta place sur la liste d'attente",
    },
    "list-closed": {
        "en": "The waiting list for {eventName} has closed. "
        "Any remaining tickets are now on sale to everyone",
        "it": "La lista d'attesa per {eventName} è chiusa. "
        "Gli eventuali biglietti rimasti sono ora in vendita per tutti",
        "de": "Die Warteliste für {eventName} ist geschlossen. "
        "Frei werdende Tickets gehen jetzt in den freien Verkauf",
        "es": "La lista de espera de {eventName} se ha cerrado. "
        "Las entradas que queden ya están a la venta para todos",
        "fr": "La liste d'attente pour {eventName} est fermée. "
        "Les éventuels billets restants sont en vente pour tout le monde",
    },
    "sale-closed": {
        "en": "The tickets you were waiting for are no longer on sale: {eventName}",
        "it": "I biglietti che aspettavi non sono più in vendita: {eventName}",
        "de": "Die Tickets, auf die du gewartet hast, werden nicht mehr verkauft: {eventName}",
        "es": "Las entradas que esperabas ya no están a la venta: {eventName}",
        "fr": "Les billets que tu attendais ne sont plus en vente\u00a0: {eventName}",
    },
    "buyer-limit": {
        "en": (
            "You are no longer on the waiting list for {eventName}, "
            "because you would exceed the ticket limit per buyer"
        ),
        "it": (
            "Non sei più nella lista d'attesa per {eventName} "
            "perché supereresti il limite di biglietti a persona"
        ),
        "de": (
            "Du stehst nicht mehr auf der Warteliste für {eventName}, "
            "weil du das Ticketlimit pro Person überschreiten würdest"
        ),
        "es": (
            "Ya no estás en la lista de espera de {eventName} "
            "porque superarías el límite de entradas por persona"
        ),
        "fr": (
            "Tu n'es plus sur la liste d'attente pour {eventName}, "
            "car tu dépasserais la limite de billets par personne"
        ),
    },
    "removed": {
        "en": "The organizer removed you from the waiting list for {eventName}",
        "it": "L'organizzatore ti ha rimosso dalla lista d'attesa per {eventName}",
        "de": "Der Veranstalter hat dich von der Warteliste für {eventName} entfernt",
        "es": "El organizador te ha quitado de la lista de espera de {eventName}",
        "fr": "L'organisateur t'a retiré de la liste d'attente pour {eventName}",
    },
}
# Keyed by the `outcome` of `ResaleUpdated`.
RESALES: Final[Mapping[str, Mapping[str, str]]] = {
    "resold": {
        "en": "Your ticket for {eventName} was resold. The original buyer gets the refund",
        "it": "Il tuo biglietto per {eventName} è stato rivenduto. "
        "Il rimborso va a chi lo aveva acquistato",
        "de": "Dein Ticket für {eventName} wurde weiterverkauft. "
        "Die Erstattung geht an die Person, die es bezahlt hat",
        "es": "Tu entrada para {eventName} se ha revendido. El reembolso es para quien la compró",
        "fr": "Ton billet pour {eventName} a été revendu. "
        "Le remboursement va à la personne qui l'avait acheté",
    },
    "unsold": {
        "en": "Your ticket for {eventName} was not resold and is yours again",
        "it": "Il tuo biglietto per {eventName} non è stato rivenduto ed è di nuovo tuo",
        "de": "Dein Ticket für {eventName} wurde nicht weiterverkauft und gehört wieder dir",
        "es": "Tu entrada para {eventName} no se ha revendido y vuelve a ser tuya",
        "fr": "Ton billet pour {eventName} n'a pas été revendu et t'appartient de nouveau",
    },
}
