"""The fields that an import can read, and the column titles by which it recognizes them."""

import re
from collections.abc import Mapping, Sequence
from typing import Final, Literal, NamedTuple

from services.contracts.folding import fold

Field = Literal[
    "code",
    "name",
    "firstName",
    "lastName",
    "ticketType",
    "status",
    "quantity",
    "plusOnes",
    "note",
    "host",
    "email",
]
# What each column of a file holds, from left to right.
ColumnFields = Sequence[Field | Literal["ignored"]]
MAX_TITLE: Final = 60

# In each list, an earlier title is the better match. See `words` for the form.
_TITLES: Final[Mapping[Field, str]] = {
    "code": "barcode, bar code, barcode number, qr code, qr, ticket secret, secret, ticket code, "
    "ticketcode, codice a barre, codice biglietto, code barres, code barre, code billet, "
    "codigo de barras, codigo qr, strichcode, ticket number, ticketnummer, code, codice, codigo",
    "name": "attendee name, guest name, full name, ticket holder, nome e cognome, nominativo, "
    "nom complet, nombre completo, name, nome, nom, nombre, attendee, guest, gast, ospite, "
    "invite, invitado",
    "firstName": "attendee first name, first name, firstname, given name, vorname, prenom",
    "lastName": "attendee last name, last name, lastname, surname, family name, nachname, cognome, "
    "nom de famille, apellidos, apellido",
    "ticketType": "ticket type, ticket name, tickettyp, ticketart, tipo di biglietto, "
    "tipo biglietto, type de billet, tipo de entrada, product, produkt, tarif, type, tipo, typ",
    "status": "ticket status, attendee status, status, order status, stato, statut, etat, estado",
    "quantity": "quantity, qty, party size, people, anzahl, personen, quantita, persone, quantite, "
    "personnes, cantidad, personas",
    "plusOnes": "plus ones, plus one, plusones, +1, +1s, +, plus, begleitung, begleitpersonen, "
    "accompagnatori, accompagnants, accompagnateurs, acompanantes",
    "note": "note, notes, comment, comments, notiz, bemerkung, nota, notas, remarque, commentaire",
    "host": "host, invited by, gastgeber, eingeladen von, invitato da, referente, hote, "
    "invite par, anfitrion, invitado por",
    "email": "email, e mail, email address, e mail address, emailaddress, e mail adresse, "
    "indirizzo email, adresse e mail, courriel, correo electronico, correo",
}
_SEPARATORS = re.compile(r"[\s_#*:./-]+")


class Layout(NamedTuple):
    """The fields of one kind of import. The first is required."""

    name: str
    fields: Sequence[Field]
    max_rows: int

    def recognize(self, titles: Sequence[str]) -> ColumnFields:
        """Return the field of each column title. A field is assigned to at most one column."""
        keys = [words(title) for title in titles]
        columns: dict[Field, int] = {}
        for field in self.fields:
            matches = (keys.index(title) for title in _TITLES[field].split(", ") if title in keys)
            if (index := next(matches, None)) is not None:
                columns[field] = index
        if {"firstName", "lastName"} <= columns.keys():
            columns.pop("name", None)
        fields = {index: field for field, index in columns.items()}
        return [fields.get(index, "ignored") for index in range(len(titles))]

    def is_complete(self, fields: ColumnFields) -> bool:
        """Return whether a column holds the required field."""
        required = self.fields[0]
        return any(field in fields for field in (NAMES if required == "name" else [required]))


# The parts of a name, in the order in which they are joined. "Nome" and "Nom" are such parts.
NAMES: Final[Sequence[Field]] = ("firstName", "name", "lastName")
TICKETS: Final = Layout(
    "tickets", ("code", "name", "firstName", "lastName", "ticketType", "status", "quantity"), 10_000
)
GUESTS: Final = Layout(
    "guests",
    ("name", "firstName", "lastName", "plusOnes", "quantity", "note", "host", "ticketType"),
    1_000,
)
CONTACTS: Final = Layout("contacts", ("email",), 25_000)


def words(text: str) -> str:
    """Return a title or a status without case, accents and punctuation."""
    return _SEPARATORS.sub(" ", fold(text[:MAX_TITLE])).strip()
