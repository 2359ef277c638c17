"""The sentences that explain refunds, disputes and payouts in emails, in five languages."""

from collections.abc import Mapping
from typing import Any, Final

from services.notifications.domain import PAYOUT, Kind

RECEIPT: Final = {
    "en": "If you paid online, you can download the receipt from the order page.",
    "it": "Se hai pagato online, puoi scaricare la ricevuta dalla pagina dell'ordine.",
    "de": "Wenn du online bezahlt hast, findest du den Beleg auf der Seite deiner Bestellung.",
    "es": "Si has pagado online, puedes descargar el recibo en la página del pedido.",
    "fr": "Si tu as payé en ligne, tu peux télécharger le reçu sur la page de la commande.",
}
NOT_CHARGED: Final = {
    "en": "You have not been charged.",
    "it": "Non ti è stato addebitato alcun importo.",
    "de": "Dir wurde nichts berechnet.",
    "es": "No se te ha cobrado nada.",
    "fr": "Aucun montant ne t'a été débité.",
}
REFUND: Final = {
    "en": "We are refunding {amount} to your original payment method. "
    "This usually takes 5 to 10 business days.",
    "it": "Ti rimborsiamo {amount} sul metodo di pagamento originale. "
    "Di solito servono da 5 a 10 giorni lavorativi.",
    "de": "Wir erstatten dir {amount} über deine ursprüngliche Zahlungsart. "
    "Das dauert in der Regel 5 bis 10 Werktage.",
    "es": "Te reembolsaremos {amount} en tu método de pago original. "
    "Suele tardar entre 5 y 10 días hábiles.",
    "fr": "Nous te remboursons {amount} sur ton moyen de paiement d'origine. "
    "Cela prend généralement 5 à 10 jours ouvrés.",
}
NOTHING_TO_REFUND: Final = {
    "en": "There is no amount to refund for these tickets.",
    "it": "Per questi biglietti non c'è alcun importo da rimborsare.",
    "de": "Für diese Tickets gibt es keinen Betrag zu erstatten.",
    "es": "No hay ningún importe que reembolsar por estas entradas.",
    "fr": "Il n'y a aucun montant à rembourser pour ces billets.",
}
RETAINED: Final = {
    "en": "Under the refund policy, {retained} of the ticket price is not refunded.",
    "it": "In base alle condizioni di rimborso, una quota di {retained} non viene rimborsata.",
    "de": "Gemäß den Erstattungsbedingungen werden {retained} des Ticketpreises einbehalten.",
    "es": "Según la política de reembolso, no se reembolsan {retained} del precio.",
    "fr": "Selon les conditions de remboursement, la somme de {retained} n'est pas remboursée.",
}
# Keyed by the `reason` of a refund.
REFUND_REASONS: Final[Mapping[str, Mapping[str, str]]] = {
    "amount": {
        "en": "This refund does not affect your tickets.",
        "it": "Questo rimborso non ha alcun effetto sui tuoi biglietti.",
        "de": "Diese Erstattung ändert nichts an deinen Tickets.",
        "es": "Este reembolso no afecta a tus entradas.",
        "fr": "Ce remboursement ne change rien à tes billets.",
    },
    "resold": {
        "en": "A ticket from your order was resold and is no longer valid.",
        "it": "Un biglietto del tuo ordine è stato rivenduto e non è più valido.",
        "de": "Ein Ticket aus deiner Bestellung wurde weiterverkauft und ist nicht mehr gültig.",
        "es": "Una entrada de tu pedido se ha revendido y ya no es válida.",
        "fr": "Un billet de ta commande a été revendu et n'est plus valable.",
    },
    "returned": {
        "en": "The tickets that you returned are no longer valid.",
        "it": "I biglietti che hai restituito non sono più validi.",
        "de": "Die zurückgegebenen Tickets sind nicht mehr gültig.",
        "es": "Las entradas que has devuelto ya no son válidas.",
        "fr": "Les billets que tu as rendus ne sont plus valables.",
    },
}
REFUND_FAILED: Final = {
    "en": "The money could not be returned to the original payment method. "
    "Still owed: {amount}. Open the order to retry the refund.",
    "it": "Non è stato possibile riaccreditare il denaro sul metodo di pagamento originale. "
    "Importo ancora dovuto: {amount}. Apri l'ordine per riprovare il rimborso.",
    "de": "Das Geld konnte nicht über die ursprüngliche Zahlungsart zurückgezahlt werden. "
    "Offener Betrag: {amount}. Öffne die Bestellung, um es erneut zu versuchen.",
    "es": "No se ha podido devolver el dinero al método de pago original. "
    "Importe pendiente: {amount}. Abre el pedido para reintentar el reembolso.",
    "fr": "L'argent n'a pas pu être reversé sur le moyen de paiement d'origine. "
    "Montant restant dû : {amount}. Ouvre la commande pour relancer le remboursement.",
}
PROVIDER_REFUND: Final = {
    "en": "The refund of {amount} is deducted from your revenue.",
    "it": "Il rimborso di {amount} viene detratto dai tuoi incassi.",
    "de": "Die Erstattung von {amount} wird von deinen Einnahmen abgezogen.",
    "es": "El reembolso de {amount} se descuenta de tus ingresos.",
    "fr": "Le remboursement de {amount} est déduit de tes recettes.",
}
# Keyed by the outcome, which is empty while the dispute is open. The buyer and the organizer
# receive the same text.
DISPUTES: Final[Mapping[str, Mapping[str, str]]] = {
    "": {
        "en": "The disputed amount is on hold until the bank decides.",
        "it": "L'importo contestato resta bloccato fino alla decisione della banca.",
        "de": "Der angefochtene Betrag wird bis zur Entscheidung der Bank einbehalten.",
        "es": "El importe en disputa queda retenido hasta que el banco decida.",
        "fr": "Le montant contesté est bloqué jusqu'à la décision de la banque.",
    },
    "won": {
        "en": "The disputed amount is released to the organizer.",
        "it": "L'importo contestato viene sbloccato a favore dell'organizzatore.",
        "de": "Der angefochtene Betrag wird für den Veranstalter freigegeben.",
        "es": "El importe en disputa se libera a favor del organizador.",
        "fr": "Le montant contesté est débloqué en faveur de l'organisateur.",
    },
    "lost": {
        "en": "The bank returns the amount to the buyer, at the organizer's expense.",
        "it": "La banca restituisce l'importo all'acquirente, a carico dell'organizzatore.",
        "de": "Die Bank zahlt den Betrag zulasten des Veranstalters an den Käufer zurück.",
        "es": "El banco devuelve el importe al comprador, con cargo al organizador.",
        "fr": "La banque restitue le montant à l'acheteur, à la charge de l'organisateur.",
    },
}
# This email also reaches users who only received a ticket by transfer.
EVENT_CANCELLED: Final = {
    "en": "Paid tickets are refunded automatically to the original payment method. "
    "The buyer gets the full price back, including fees.",
    "it": "I biglietti pagati sono rimborsati automaticamente sul metodo di pagamento usato. "
    "Chi li ha acquistati riceve l'intero importo, commissioni incluse.",
    "de": "Bezahlte Tickets werden automatisch über die ursprüngliche Zahlungsart erstattet. "
    "Wer sie gekauft hat, erhält den vollen Preis inklusive Gebühren zurück.",
    "es": "Las entradas pagadas se reembolsan automáticamente en el método de pago original. "
    "Quien las compró recibe el importe íntegro, gastos de gestión incluidos.",
    "fr": "Les billets payés sont remboursés automatiquement sur le moyen de paiement utilisé. "
    "La personne qui les a achetés récupère la totalité du prix, frais inclus.",
}
EVENT_CHANGED: Final = {
    "en": "Your tickets remain valid. Nothing is refunded because of this change.",
    "it": "I tuoi biglietti restano validi. Questa modifica non comporta alcun rimborso.",
    "de": "Deine Tickets bleiben gültig. Wegen dieser Änderung wird nichts erstattet.",
    "es": "Tus entradas siguen siendo válidas. Este cambio no conlleva ningún reembolso.",
    "fr": "Tes billets restent valables. Ce changement n'entraîne aucun remboursement.",
}
# Names the time of the move, because an email about a later change also reaches newer buyers.
# The email also reaches users who only received a ticket by transfer.
EVENT_MOVED: Final = {
    "en": "The date or venue changed on {movedAt}. Your tickets remain valid. "
    "If you ordered before this change, you can return them in your order history until "
    "{deadline} for a full refund, including fees. Tickets that were transferred to you cannot "
    "be returned for a refund. Only their buyer can return them, after you transfer them back.",
    "it": "La data o il luogo sono cambiati il giorno {movedAt}. I tuoi biglietti restano validi. "
    "Se li hai ordinati prima della modifica, puoi restituirli dai tuoi ordini e ricevere il "
    "rimborso completo, commissioni incluse. Scadenza: {deadline}. I biglietti che ti sono stati "
    "trasferiti non ti danno diritto al rimborso: può restituirli solo chi li ha acquistati, se "
    "glieli ritrasferisci.",
    "de": "Datum oder Ort wurden am {movedAt} geändert. Deine Tickets bleiben gültig. "
    "Wenn du vorher bestellt hast, kannst du sie bis zum {deadline} in deinen Bestellungen "
    "zurückgeben und erhältst den vollen Preis inklusive Gebühren zurück. Für Tickets, die dir "
    "übertragen wurden, erhältst du keine Erstattung. Zurückgeben kann sie nur, wer sie gekauft "
    "hat, nachdem du sie zurückübertragen hast.",
    "es": "La fecha o el lugar cambiaron el {movedAt}. Tus entradas siguen siendo válidas. "
    "Si las pediste antes del cambio, puedes devolverlas desde tus pedidos hasta el {deadline} "
    "y recibir el importe íntegro, gastos de gestión incluidos. No puedes pedir el reembolso de "
    "las entradas que te han transferido: solo puede devolverlas quien las compró, si se las "
    "transfieres de nuevo.",
    "fr": "La date ou le lieu a changé le {movedAt}. Tes billets restent valables. "
    "Si tu as commandé avant ce changement, tu peux les rendre depuis tes commandes jusqu'au "
    "{deadline} pour un remboursement intégral, frais inclus. Les billets qui t'ont été "
    "transférés ne peuvent pas t'être remboursés : seule la personne qui les a achetés peut les "
    "rendre, si tu les lui retransfères.",
}
# The subjects of payout emails, keyed by outcome. "offset" is a payout that a debt reduced to 0.
PAYOUT_SUBJECTS: Final[Mapping[str, Mapping[str, str]]] = {
    "sent": {
        "en": "Your payout for {eventName} is on its way",
        "it": "Il tuo accredito per {eventName} è in arrivo",
        "de": "Deine Auszahlung für {eventName} ist unterwegs",
        "es": "Tu cobro por {eventName} está en camino",
        "fr": "Ton versement pour {eventName} est en route",
    },
    "offset": {
        "en": "Your payout for {eventName} was offset against your debt",
        "it": "L'accredito per {eventName} è stato compensato con il tuo debito",
        "de": "Deine Auszahlung für {eventName} wurde mit offenen Beträgen verrechnet",
        "es": "Tu cobro por {eventName} se ha compensado con tu deuda",
        "fr": "Ton versement pour {eventName} a été affecté à ton solde dû",
    },
    "failed": {
        "en": "Your payout for {eventName} failed",
        "it": "L'accredito per {eventName} non è riuscito",
        "de": "Deine Auszahlung für {eventName} ist fehlgeschlagen",
        "es": "Tu cobro por {eventName} ha fallado",
        "fr": "Ton versement pour {eventName} a échoué",
    },
    "blocked": {
        "en": "Set up your payout account to get paid for {eventName}",
        "it": "Configura il conto per ricevere gli incassi di {eventName}",
        "de": "Richte dein Auszahlungskonto ein, um die Einnahmen für {eventName} zu erhalten",
        "es": "Configura tu cuenta de cobro para recibir los ingresos de {eventName}",
        "fr": "Configure ton compte de versement pour recevoir les recettes de {eventName}",
    },
    "debt": {
        "en": "Refunds or disputes for {eventName} will reduce your next payout",
        "it": "Rimborsi o contestazioni per {eventName} ridurranno il prossimo accredito",
        "de": "Erstattungen oder Anfechtungen für {eventName} mindern deine nächste Auszahlung",
        "es": "Los reembolsos o disputas de {eventName} reducirán tu próximo cobro",
        "fr": "Des remboursements ou litiges pour {eventName} réduiront ton prochain versement",
    },
}
PAYOUTS: Final[Mapping[str, Mapping[str, str]]] = {
    "sent": {
        "en": "We have sent you {amount}. The statement is on your payouts page.",
        "it": "Ti abbiamo accreditato {amount}. Trovi il rendiconto nella pagina degli accrediti.",
        "de": "Wir haben dir {amount} überwiesen. Die Abrechnung findest du unter Auszahlungen.",
        "es": "Te hemos enviado {amount}. La liquidación está en tu página de cobros.",
        "fr": "Nous t'avons versé {amount}. Le relevé se trouve sur ta page des versements.",
    },
    "offset": {
        "en": "Nothing is left to pay out. The statement is on your payouts page.",
        "it": "Non resta nulla da accreditare. Trovi il rendiconto nella pagina degli accrediti.",
        "de": "Es bleibt nichts auszuzahlen. Die Abrechnung findest du unter Auszahlungen.",
        "es": "No queda nada por pagar. La liquidación está en tu página de cobros.",
        "fr": "Il ne reste rien à verser. Le relevé se trouve sur ta page des versements.",
    },
    "failed": {
        "en": "The payment provider rejected the payout of {amount}. We still owe you this "
        "amount and will retry every day. Please check your payout account.",
        "it": "Il gestore dei pagamenti ha rifiutato l'accredito di {amount}. L'importo ti "
        "spetta ancora e riproveremo ogni giorno. Controlla il tuo conto per gli accrediti.",
        "de": "Der Zahlungsanbieter hat die Auszahlung von {amount} abgelehnt. Der Betrag steht "
        "dir weiterhin zu, und wir versuchen es täglich erneut. Bitte prüfe dein Auszahlungskonto.",
        "es": "El proveedor de pagos ha rechazado el pago de {amount}. Te seguimos debiendo este "
        "importe y lo reintentaremos cada día. Revisa tu cuenta de cobro.",
        "fr": "Le prestataire de paiement a refusé le versement de {amount}. Ce montant te reste "
        "dû et nous réessaierons chaque jour. Vérifie ton compte de versement.",
    },
    "blocked": {
        "en": "A payout of {amount} is due, but you have no active payout account. "
        "We will send the money once your account is active.",
        "it": "Ti spetta un accredito di {amount}, ma non hai un conto attivo per riceverlo. "
        "Invieremo il denaro quando il conto sarà attivo.",
        "de": "Eine Auszahlung von {amount} ist fällig, aber du hast kein aktives "
        "Auszahlungskonto. Wir überweisen das Geld, sobald dein Konto aktiv ist.",
        "es": "Tienes un cobro pendiente de {amount}, pero no tienes una cuenta de cobro activa. "
        "Enviaremos el dinero cuando tu cuenta esté activa.",
        "fr": "Un versement de {amount} t'est dû, mais tu n'as pas de compte de versement actif. "
        "Nous enverrons l'argent une fois ton compte activé.",
    },
    "debt": {
        "en": "Payments were refunded or disputed after your payout. You now owe a total of "
        "{amount} for this event. We will deduct it from your next payout in this currency.",
        "it": "Alcuni pagamenti sono stati rimborsati o contestati dopo l'accredito. Per questo "
        "evento devi in totale {amount}, che detrarremo dal prossimo accredito in questa valuta.",
        "de": "Nach deiner Auszahlung wurden Zahlungen erstattet oder angefochten. Für dieses "
        "Event sind insgesamt {amount} offen. Wir ziehen den Betrag von deiner nächsten "
        "Auszahlung in dieser Währung ab.",
        "es": "Ha habido reembolsos o disputas después de tu cobro. Ahora debes un total de "
        "{amount} por este evento. Lo descontaremos de tu próximo cobro en esta moneda.",
        "fr": "Des paiements ont été remboursés ou contestés après ton versement. Tu dois au total "
        "{amount} pour cet événement. Nous déduirons ce montant de ton prochain versement dans "
        "cette devise.",
    },
}
NETTED: Final = {
    "en": "We deducted {netted} for earlier refunds or disputes.",
    "it": "Abbiamo detratto {netted} per rimborsi o contestazioni precedenti.",
    "de": "Wir haben {netted} für frühere Erstattungen oder Anfechtungen abgezogen.",
    "es": "Hemos descontado {netted} por reembolsos o disputas anteriores.",
    "fr": "Nous avons déduit {netted} pour des remboursements ou litiges antérieurs.",
}
_FIXED_SENTENCES: Final[Mapping[Kind, Mapping[str, str]]] = {
    "order-confirmed": RECEIPT,
    "payment-failed": NOT_CHARGED,
    "refund-failed": REFUND_FAILED,
    "event-changed": EVENT_CHANGED,
    "event-cancelled": EVENT_CANCELLED,
}


def sentences(kind: Kind, metadata: Mapping[str, Any]) -> list[Mapping[str, str]]:
    """Return the templates that explain what happens to the money, in reading order."""
    if kind == "order-refunded":
        return _refund_sentences(metadata)
    if kind == PAYOUT:
        payout = PAYOUTS[payout_outcome(metadata)]
        is_netted = metadata["outcome"] == "sent" and metadata["netted"] > 0
        return [NETTED, payout] if is_netted else [payout]
    if kind == "payment-disputed" and metadata.get("outcome", "") in DISPUTES:
        return [DISPUTES[metadata.get("outcome", "")]]
    if kind == "tickets-refunded" and metadata.get("amount"):
        return [PROVIDER_REFUND]
    return [_FIXED_SENTENCES[kind]] if kind in _FIXED_SENTENCES else []


def _refund_sentences(metadata: Mapping[str, Any]) -> list[Mapping[str, str]]:
    templates: list[Mapping[str, str]] = []
    if "amount" in metadata:
        templates.append(REFUND if metadata["amount"] else NOTHING_TO_REFUND)
    if metadata.get("retained"):
        templates.append(RETAINED)
    if metadata.get("reason") in REFUND_REASONS:
        templates.append(REFUND_REASONS[metadata["reason"]])
    return templates


def payout_outcome(metadata: Mapping[str, Any]) -> str:
    """Return the key of a payout email's texts in `PAYOUT_SUBJECTS` and `PAYOUTS`."""
    outcome: str = metadata["outcome"]
    return "offset" if outcome == "sent" and not metadata["amount"] else outcome
