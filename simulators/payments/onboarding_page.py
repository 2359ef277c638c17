"""The simulator's onboarding page, with a button for each possible outcome."""

import re
from collections.abc import Mapping
from html import escape
from typing import Final

from simulators.layout import page
from simulators.payments.page import DEFAULT_LANGUAGE
from simulators.payments.store import Object

LANGUAGE_RANGE: Final = re.compile(r"([a-z]+)[a-z0-9-]*(?:;q=([01](?:\.[0-9]{0,3})?))?")
TRANSLATIONS: Final[Mapping[str, Mapping[str, str]]] = {
    "en": {
        "title": "Test payout account",
        "note": "This onboarding is simulated. No identity or bank details are needed.",
        "active": "This account can receive payouts.",
        "inactive": "This account cannot receive payouts.",
        "complete": "Complete onboarding",
        "back": "Go back",
        "scenarios": "More test scenarios",
        "restrict": "Simulate restricted account",
        "close": "Simulate closed account",
    },
    "it": {
        "title": "Conto di prova per gli accrediti",
        "note": "Questa attivazione è simulata. Non servono documenti né dati bancari.",
        "active": "Questo conto può ricevere accrediti.",
        "inactive": "Questo conto non può ricevere accrediti.",
        "complete": "Completa l'attivazione",
        "back": "Torna indietro",
        "scenarios": "Altri scenari di prova",
        "restrict": "Simula conto limitato",
        "close": "Simula conto chiuso",
    },
    "de": {
        "title": "Test-Auszahlungskonto",
        "note": "Diese Einrichtung ist simuliert. Du brauchst weder Ausweis noch Bankdaten.",
        "active": "Dieses Konto kann Auszahlungen empfangen.",
        "inactive": "Dieses Konto kann keine Auszahlungen empfangen.",
        "complete": "Einrichtung abschließen",
        "back": "Zurück",
        "scenarios": "Weitere Testszenarien",
        "restrict": "Eingeschränktes Konto simulieren",
        "close": "Geschlossenes Konto simulieren",
    },
    "es": {
        "title": "Cuenta de cobro de prueba",
        "note": "Este registro es una simulación. No necesitas documentos ni datos bancarios.",
        "active": "Esta cuenta puede recibir transferencias.",
        "inactive": "Esta cuenta no puede recibir transferencias.",
        "complete": "Completar el registro",
        "back": "Volver",
        "scenarios": "Más escenarios de prueba",
        "restrict": "Simular cuenta restringida",
        "close": "Simular cuenta cerrada",
    },
    "fr": {
        "title": "Compte de versement test",
        "note": "Cette inscription est simulée. Aucun justificatif ni RIB n'est nécessaire.",
        "active": "Ce compte peut recevoir des versements.",
        "inactive": "Ce compte ne peut pas recevoir de versements.",
        "complete": "Terminer l'inscription",
        "back": "Retour",
        "scenarios": "Autres scénarios de test",
        "restrict": "Simuler un compte restreint",
        "close": "Simuler un compte fermé",
    },
}


def render(account: Object, accept_language: str) -> str:
    """Render an account's onboarding page in the best language of an Accept-Language header."""
    language = _best_language(accept_language)
    texts = TRANSLATIONS[language]
    status = texts["active" if account["status"] == "active" else "inactive"]
    return page(
        texts["title"],
        f"<header><h1>{texts['title']}</h1><p>{texts['note']}</p></header>"
        f"<section><h2>{escape(str(account['display_name'] or account['id']))}</h2>"
        f"<p role=status><strong>{status}</strong></p><form method=post class=choices>"
        f"<button name=do value=complete class=main>{texts['complete']}</button>"
        f"<button name=do value=back>{texts['back']}</button></form>"
        f"<h2>{texts['scenarios']}</h2><form method=post class=choices>"
        f"<button name=do value=restrict>{texts['restrict']}</button>"
        f"<button name=do value=close>{texts['close']}</button></form></section>",
        language,
    )


def _best_language(accept_language: str) -> str:
    best = DEFAULT_LANGUAGE
    best_weight = 0.0
    for entry in accept_language.lower().replace(" ", "").split(","):
        match = LANGUAGE_RANGE.match(entry)
        if match and match[1] in TRANSLATIONS and (weight := float(match[2] or 1)) > best_weight:
            best = match[1]
            best_weight = weight
    return best
