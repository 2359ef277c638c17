"""The simulator's checkout page, with a button for each possible payment outcome."""

from collections.abc import Mapping
from html import escape
from typing import Final

from simulators.layout import page
from simulators.payments.sessions import allows_delayed_payment
from simulators.payments.store import Object

DEFAULT_LANGUAGE: Final = "en"
# Decimal places of the currencies that do not have two.
DIGITS: Final = {
    "jpy": 0,
    "krw": 0,
    "vnd": 0,
    "clp": 0,
    "bhd": 3,
    "jod": 3,
    "kwd": 3,
    "omr": 3,
    "tnd": 3,
}
TRANSLATIONS: Final[Mapping[str, Mapping[str, str]]] = {
    "en": {
        "title": "Test payment",
        "total": "Total",
        "note": "This is a simulated checkout. You will not be charged.",
        "pay": "Pay",
        "decline": "Simulate declined card",
        "slow": "Simulate bank transfer",
        "back": "Cancel and go back",
        "declined": "Your card was declined. Please try again.",
        "expired": "This checkout session has expired.",
        "late": "Simulate late payment",
        "complete": "Payment successful.",
        "waiting": "Payment pending.",
        "failed": "Payment failed.",
        "arrive": "Simulate successful transfer",
        "fail": "Simulate failed transfer",
        "on": "Continue",
        "after": "More test scenarios",
        "refund": "Refund payment",
        "refund-fails": "Simulate failed refund",
        "dispute": "Open dispute",
        "won": "Close dispute as won",
        "lost": "Close dispute as lost",
    },
    "it": {
        "title": "Pagamento di prova",
        "total": "Totale",
        "note": "Questo pagamento è simulato. Non ti verrà addebitato nulla.",
        "pay": "Paga",
        "decline": "Simula carta rifiutata",
        "slow": "Simula bonifico",
        "back": "Annulla e torna indietro",
        "declined": "La carta è stata rifiutata. Riprova.",
        "expired": "La sessione di pagamento è scaduta.",
        "late": "Simula pagamento tardivo",
        "complete": "Pagamento riuscito.",
        "waiting": "Pagamento in attesa.",
        "failed": "Pagamento non riuscito.",
        "arrive": "Simula bonifico ricevuto",
        "fail": "Simula bonifico non riuscito",
        "on": "Continua",
        "after": "Altri scenari di prova",
        "refund": "Rimborsa pagamento",
        "refund-fails": "Simula rimborso non riuscito",
        "dispute": "Apri contestazione",
        "won": "Chiudi contestazione come vinta",
        "lost": "Chiudi contestazione come persa",
    },
    "de": {
        "title": "Testzahlung",
        "total": "Gesamt",
        "note": "Diese Zahlung ist simuliert. Es wird nichts abgebucht.",
        "pay": "Bezahlen",
        "decline": "Abgelehnte Karte simulieren",
        "slow": "Überweisung simulieren",
        "back": "Abbrechen und zurück",
        "declined": "Deine Karte wurde abgelehnt. Bitte versuche es erneut.",
        "expired": "Die Zahlungssitzung ist abgelaufen.",
        "late": "Verspätete Zahlung simulieren",
        "complete": "Zahlung erfolgreich.",
        "waiting": "Zahlung ausstehend.",
        "failed": "Zahlung fehlgeschlagen.",
        "arrive": "Zahlungseingang simulieren",
        "fail": "Fehlgeschlagene Überweisung simulieren",
        "on": "Weiter",
        "after": "Weitere Testszenarien",
        "refund": "Zahlung erstatten",
        "refund-fails": "Fehlgeschlagene Erstattung simulieren",
        "dispute": "Zahlung anfechten",
        "won": "Anfechtung als gewonnen schließen",
        "lost": "Anfechtung als verloren schließen",
    },
    "es": {
        "title": "Pago de prueba",
        "total": "Total",
        "note": "Este pago es una simulación. No se te cobrará nada.",
        "pay": "Pagar",
        "decline": "Simular tarjeta rechazada",
        "slow": "Simular transferencia",
        "back": "Cancelar y volver",
        "declined": "Tu tarjeta ha sido rechazada. Inténtalo de nuevo.",
        "expired": "La sesión de pago ha caducado.",
        "late": "Simular pago fuera de plazo",
        "complete": "Pago completado.",
        "waiting": "Pago pendiente.",
        "failed": "Pago fallido.",
        "arrive": "Simular transferencia recibida",
        "fail": "Simular transferencia fallida",
        "on": "Continuar",
        "after": "Más escenarios de prueba",
        "refund": "Reembolsar pago",
        "refund-fails": "Simular reembolso fallido",
        "dispute": "Abrir disputa",
        "won": "Cerrar disputa como ganada",
        "lost": "Cerrar disputa como perdida",
    },
    "fr": {
        "title": "Paiement test",
        "total": "Total",
        "note": "Ce paiement est simulé. Aucun montant ne sera débité.",
        "pay": "Payer",
        "decline": "Simuler une carte refusée",
        "slow": "Simuler un virement",
        "back": "Annuler et revenir",
        "declined": "Ta carte a été refusée. Réessaie.",
        "expired": "La session de paiement a expiré.",
        "late": "Simuler un paiement tardif",
        "complete": "Paiement réussi.",
        "waiting": "Paiement en attente.",
        "failed": "Le paiement a échoué.",
        "arrive": "Simuler un virement reçu",
        "fail": "Simuler un virement rejeté",
        "on": "Continuer",
        "after": "Autres scénarios de test",
        "refund": "Rembourser le paiement",
        "refund-fails": "Simuler un échec du remboursement",
        "dispute": "Ouvrir un litige",
        "won": "Marquer le litige comme gagné",
        "lost": "Marquer le litige comme perdu",
    },
}


def checkout(session: Object, *, declined: bool = False) -> str:
    """Render the page of a Checkout Session in the buyer's language."""
    language = session["locale"] if session["locale"] in TRANSLATIONS else DEFAULT_LANGUAGE
    texts = TRANSLATIONS[language]
    rows = "".join(
        f"<tr><td>{line['count']} x {escape(line['name'])}</td>"
        f"<td>{_money(int(line['unit']) * line['count'], session['currency'])}</td></tr>"
        for line in session["lines"]
    )
    total = _money(session["amount_total"], session["currency"])
    message = (session["custom_text"] or {}).get("submit", {}).get("message", "")
    return page(
        texts["title"],
        f"<header><h1>{texts['title']}</h1><p>{texts['note']}</p></header>"
        f"<section><h2>{escape(message)}</h2><div class=scroll><table><tbody>{rows}"
        f"<tr><td><strong>{texts['total']}</strong></td><td><strong>{total}</strong></td></tr></tbody></table></div>"
        f"{_choices(session, texts, total, declined=declined)}</section>",
        language,
    )


def _choices(session: Object, texts: Mapping[str, str], total: str, *, declined: bool) -> str:
    cancel_url = escape(str(session["cancel_url"]).replace("{CHECKOUT_SESSION_ID}", session["id"]))
    back = f"<p><a href='{cancel_url}'>{texts['back']}</a></p>"
    if session["status"] == "open":
        decline_notice = (
            f"<p role=alert><strong>{texts['declined']}</strong></p>" if declined else ""
        )
        pay = f"<button name=do value=pay class=main>{texts['pay']} {total}</button>"
        others = ["decline", "slow"] if allows_delayed_payment(session) else ["decline"]
        return decline_notice + _form(pay + _buttons(texts, *others)) + back
    if session["status"] == "expired":
        expiry_notice = f"<p role=status><strong>{texts['expired']}</strong></p>"
        return expiry_notice + _form(_buttons(texts, "late")) + back
    if session.get("has_failed"):
        return f"<p role=status><strong>{texts['failed']}</strong></p>{back}"
    continue_link = f"<p><a href='{escape(str(session['success_url']))}'>{texts['on']}</a></p>"
    if session["payment_status"] != "paid":
        state = f"<p role=status><strong>{texts['waiting']}</strong></p>"
        return state + continue_link + _form(_buttons(texts, "arrive", "fail"))
    later = _form(_buttons(texts, "refund", "refund-fails", "dispute", "won", "lost"))
    state = f"<p role=status><strong>{texts['complete']}</strong></p>"
    return f"{state}{continue_link}<h2>{texts['after']}</h2>{later}"


def _form(buttons: str) -> str:
    return f"<form method=post class=choices>{buttons}</form>"


def _buttons(texts: Mapping[str, str], *choices: str) -> str:
    return "".join(f"<button name=do value={choice}>{texts[choice]}</button>" for choice in choices)


def _money(amount: int, currency: str) -> str:
    digits = DIGITS.get(currency, 2)
    return f"{amount / 10**digits:.{digits}f} {currency.upper()}"
