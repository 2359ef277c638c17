"""Demo chat conversations between members and organizations."""

from typing import NamedTuple


class Conversation(NamedTuple):
    """A chat conversation. The member writes first, then the two sides alternate."""

    member: str
    organization: str
    lines: tuple[str, ...]


CONVERSATIONS = (
    Conversation(
        "alice95",
        "sunset",
        (
            "Ciao! Domenica si entra anche senza prenotazione?",
            "Ciao Alice! Sì, alla porta teniamo sempre dieci ingressi.",
            "Perfetto. E per un tavolo in terrazza?",
            "Ne restano due, da sei persone. A che nome?",
            "Ferri, siamo in cinque.",
            "Segnato: Ferri, terrazza, ore 19:30.",
            "Una di noi è celiaca, ce la fate?",
            "Certo, la cucina lo sa fare bene. Lo scriviamo sul tavolo.",
            "Grande! C'è un parcheggio vicino?",
            "Quello della stazione, cinque minuti a piedi. Nei festivi è gratis.",
            "Grazie, a domenica!",
            "A domenica! Non dimenticate un 45 giri.",
        ),
    ),
    Conversation(
        "dayo",
        "sunset",
        ("Hi! Is the terrace open when it rains?", "Yes, it's covered. See you there!"),
    ),
    Conversation(
        "priya_n", "sunset", ("Do you take vinyl DJs on Sundays?", "We do! Send us a mix.")
    ),
    Conversation(
        "jonas_k", "sunset", ("Moin! Gibt es am Freitag alkoholfreies Bier?", "Ja, zwei Sorten.")
    ),
    Conversation(
        "camille", "sunset", ("Bonsoir, le concert commence à l'heure ?", "Toujours, à 21 h.")
    ),
    Conversation("emma_lopez", "sunset", ("¿Hay guardarropa?", "Sí, dos euros por prenda.")),
    Conversation("giulia_r", "sunset", ("C'è uno sconto per studenti?",)),
    Conversation("henry_v", "sunset", ("Can I bring a camera?", "Sure, but no flash, please.")),
    Conversation(
        "nora_b",
        "gattolento",
        ("Il menu del Varietà è anche vegetariano?", "Sì, per ogni portata."),
    ),
)
