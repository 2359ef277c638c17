"""The simulator's checkout page, with a button for each possible payment outcome."""

from collections.abc import Mapping
from html import escape
from typing import Final

from simulators.layout import page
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
        "title": "Simulated payment",
        "total": "Total",
        "note": "No money moves here: choose what happens.",
        "pay": "Pay",
        "decline": "The card is declined",
        "slow": "Pay by a method that takes days",
        "back": "Give up and go back",
        "declined": "The card was declined. Try again, or give up.",
        "expired": "The time to pay is over.",
        "late": "Pay all the same, too late",
        "complete": "Paid.",
        "waiting": "The payment is on its way.",
        "failed": "The money did not come.",
        "arrive": "The money comes",
        "fail": "The money does not come",
        "on": "Go on",
        "after": "What may happen later",
        "refund": "It is paid back",
        "refund-fails": "The last refund fails",
        "dispute": "The buyer disputes it",
        "won": "The dispute is won",
        "lost": "The dispute is lost",
    },
    "it": {
        "title": "Pagamento simulato",
        "total": "Totale",
        "note": "Qui non si muove denaro: scegli che cosa succede.",
        "pay": "Paga",
        "decline": "La carta è rifiutata",
        "slow": "Paga con un metodo che richiede giorni",
        "back": "Rinuncia e torna indietro",
        "declined": "La carta è stata rifiutata. Riprova, o rinuncia.",
        "expired": "Il tempo per pagare è scaduto.",
        "late": "Paga lo stesso, troppo tardi",
        "complete": "Pagato.",
        "waiting": "Il pagamento è in arrivo.",
        "failed": "I soldi non sono arrivati.",
        "arrive": "Il denaro arriva",
        "fail": "Il denaro non arriva",
        "on": "Continua",
        "after": "Che cosa può succedere dopo",
        "refund": "Viene rimborsato",
        "refund-fails": "L'ultimo rimborso non riesce",
        "dispute": "L'acquirente lo contesta",
        "won": "La contestazione è vinta",
        "lost": "La contestazione è persa",
    },
    "de": {
        "title": "Simulierte Zahlung",
        "total": "Summe",
        "note": "Hier fließt kein Geld: wähle, was geschieht.",
        "pay": "Bezahlen",
        "decline": "Die Karte wird abgelehnt",
        "slow": "Mit einem Verfahren zahlen, das Tage dauert",
        "back": "Aufgeben und zurück",
        "declined": "Die Karte wurde abgelehnt. Versuch es noch einmal, oder gib auf.",
        "expired": "Die Zeit zum Bezahlen ist vorbei.",
        "late": "Trotzdem bezahlen, zu spät",
        "complete": "Bezahlt.",
        "waiting": "Die Zahlung ist unterwegs.",
        "failed": "Das Geld ist nicht gekommen.",
        "arrive": "Das Geld kommt",
        "fail": "Das Geld kommt nicht",
        "on": "Weiter",
        "after": "Was später geschehen kann",
        "refund": "Es wird zurückgezahlt",
        "refund-fails": "Die letzte Erstattung schlägt fehl",
        "dispute": "Der Käufer ficht sie an",
        "won": "Der Streit wird gewonnen",
        "lost": "Der Streit wird verloren",
    },
    "es": {
        "title": "Pago simulado",
        "total": "Total",
        "note": "Aquí no se mueve dinero: elige qué ocurre.",
        "pay": "Pagar",
        "decline": "La tarjeta es rechazada",
        "slow": "Pagar con un método que tarda días",
        "back": "Renunciar y volver",
        "declined": "La tarjeta fue rechazada. Inténtalo de nuevo o renuncia.",
        "expired": "El tiempo para pagar ha terminado.",
        "late": "Pagar igualmente, demasiado tarde",
        "complete": "Pagado.",
        "waiting": "El pago está en camino.",
        "failed": "El dinero no ha llegado.",
        "arrive": "El dinero llega",
        "fail": "El dinero no llega",
        "on": "Continuar",
        "after": "Lo que puede ocurrir después",
        "refund": "Se devuelve",
        "refund-fails": "El último reembolso falla",
        "dispute": "El comprador lo disputa",
        "won": "La disputa se gana",
        "lost": "La disputa se pierde",
    },
    "fr": {
        "title": "Paiement simulé",
        "total": "Total",
        "note": "Aucun argent ne circule ici : choisis ce qui se passe.",
        "pay": "Payer",
        "decline": "La carte est refusée",
        "slow": "Payer par un moyen qui prend des jours",
        "back": "Renoncer et revenir",
        "declined": "La carte a été refusée. Réessaie, ou renonce.",
        "expired": "Le temps pour payer est écoulé.",
        "late": "Payer quand même, trop tard",
        "complete": "Payé.",
        "waiting": "Le paiement est en route.",
        "failed": "L'argent n'est pas arrivé.",
        "arrive": "L'argent arrive",
        "fail": "L'argent n'arrive pas",
        "on": "Continuer",
        "after": "Ce qui peut arriver plus tard",
        "refund": "Il est remboursé",
        "refund-fails": "Le dernier remboursement échoue",
        "dispute": "L'acheteur le conteste",
        "won": "Le litige est gagné",
        "lost": "Le litige est perdu",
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
        return decline_notice + _form(pay + _buttons(texts, "decline", "slow")) + back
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
