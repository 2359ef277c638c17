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
            "Ciao! Sabato si entra anche senza prevendita?",
            "Ciao Alice! Sì, alla porta teniamo sempre cinquanta ingressi.",
            "Perfetto. E per un tavolo in terrazza?",
            "Ne restano due, da sei persone. A che nome?",
            "Ferri, siamo in cinque.",
            "Segnato: Ferri, terrazza, ore 21:30.",
            "Una di noi è celiaca, ce la fate?",
            "Certo, la cucina lo sa fare bene. Lo scriviamo sul tavolo.",
            "Grande! C'è un parcheggio vicino?",
            "Quello del porto, cinque minuti a piedi. Dopo mezzanotte è gratis.",
            "Grazie, a sabato!",
            "A sabato! Il tramonto è alle 20:41, noi arriveremmo prima.",
        ),
    ),
    Conversation(
        "john_doe", "sunset", ("Hi! Is the terrace open when it rains?", "It has a roof. See you!")
    ),
    Conversation(
        "jane_smith", "sunset", ("Do you take vinyl DJs on Sundays?", "Send us a mix, gladly.")
    ),
    Conversation(
        "bob", "sunset", ("Moin! Gibt es am Freitag alkoholfreies Bier?", "Ja, zwei Sorten.")
    ),
    Conversation(
        "carol", "sunset", ("Bonsoir, le concert commence à l'heure ?", "Toujours, à 22 h.")
    ),
    Conversation("emma_lopez", "sunset", ("¿Hay guardarropa?", "Sí, dos euros por prenda.")),
    Conversation("grace", "sunset", ("C'è uno sconto per studenti?",)),
    Conversation(
        "henry_photographer", "sunset", ("May I bring a camera?", "Yes, without a flash.")
    ),
    Conversation(
        "nora_b", "taste_nightlife", ("Il menu del venerdì è anche vegano?", "Metà del menu, sì.")
    ),
)
