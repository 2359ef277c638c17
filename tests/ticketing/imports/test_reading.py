"""How the importer reads files as spreadsheets, other platforms and people write them."""

from collections.abc import Sequence
from typing import Any

import pytest

from services.contracts.errors import InvalidError, RefusedError
from services.ticketing.guest_list.domain import GuestRow
from services.ticketing.imports.domain import contacts, rows, sheets
from services.ticketing.imports.domain.columns import CONTACTS, GUESTS, TICKETS, ColumnFields
from services.ticketing.imports.domain.rows import TypeNames
from services.ticketing.outside_tickets.domain import TicketRow


def types() -> TypeNames:
    return TypeNames(ids={"vip": "vip"}, default_id="standard")


def plain(values: Sequence[Any]) -> list[Any]:
    """Replace each error with its code, or with its field if it has no code of its own."""
    return [
        (value.field if value.code == "invalid" else value.code)
        if isinstance(value, RefusedError)
        else value
        for value in values
    ]


def tickets(text: str, fields: ColumnFields | None = None) -> list[Any]:
    return plain(rows.tickets(sheets.read(text, TICKETS, fields), types()))


def guests(text: str) -> list[Any]:
    return plain(rows.guests(sheets.read(text, GUESTS), types(), ""))


def addresses(text: str) -> list[Any]:
    values = plain(contacts.addresses(sheets.read(text, CONTACTS)))
    return [getattr(value, "email", value) for value in values]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
@pytest.mark.parametrize(
    "text",
    [
        "Barcode;Name\r\n0042;Zoë Groß, Jr.\r\n",
        'Name,Promo code,Barcode #\n"Zoë Groß, Jr.",LATE,"=""0042"""',
        "Codice\tNome\tCognome\n\n\t\t\n'0042 \tZoë\t Groß,\xa0Jr.\n",
        "sep=;\nGuests;\n\nPrénom;Nom;Code-barres;\nZoë;Groß, Jr.;0042;",
        "Code;Name;First name;Last name\r0042;Buyer;Zoë;Groß, Jr.",
    ],
)
def test_spellings_of_a_file_give_the_same_ticket(text: str, encoding: str) -> None:
    assert tickets(sheets.decode(text.encode(encoding))) == [
        TicketRow("0042", "standard", "Zoë Groß, Jr.")
    ]


def test_single_accent_at_the_end_of_a_long_file_is_intact() -> None:
    text = "".join(f"#{number}+/=;Al\n" for number in range(5_000)) + "A1B2;Niccolò"
    assert {sheets.decode(text.encode(encoding)) for encoding in ("utf-8", "cp1252")} == {text}


def test_workbook_is_rejected() -> None:
    with pytest.raises(InvalidError, match="file: expected a CSV file"):
        sheets.decode(b"PK\x03\x04\x14\x00\x00\x00")


@pytest.mark.parametrize(
    ("row", "error"),
    [
        ("tk-1;Bob;;;", "duplicate-row"),
        ("1,23457E+11;Bob;;;", "code-rounded"),
        (";Bob;;;", "code"),
        ("TÜ-2;Bob;;;", "code"),
        ("TK-2;Bob;Balcony;;", "unknown-type"),
        ("TK-2;Bob;;pending;", "unknown-status"),
        ("TK-2;Bob;;checked in;", "unknown-status"),
        ("TK-2;Bob;;;3", "group-code"),
        ("TK-2;Bob;Jr.;VIP;paid;1", "too-many-cells"),
        ("TK-2;B\u202eob;;;", "name"),
    ],
)
def test_invalid_ticket_row_does_not_hide_the_others(row: str, error: str) -> None:
    text = f"Code;Name;Type;Status;Quantity\nTK-1;Ada;Vip;Paid;1\n{row}"
    assert tickets(text) == [TicketRow("TK-1", "vip", "Ada"), error]


def test_code_with_a_valid_and_a_refunded_row_is_cancelled() -> None:
    first, second = tickets("Code,Status\nTK-1,paid\nTK-1,Remboursé")
    assert (first.is_valid, second) == (False, "duplicate-row")


def test_unknown_titles_need_a_mapping() -> None:
    text = "A;B\nAda;TK-1"
    assert not TICKETS.is_complete(sheets.read(text, TICKETS).fields)
    sheet = sheets.read(text, TICKETS, ["name", "code"], header_row=1)
    assert rows.tickets(sheet, types()) == [TicketRow("TK-1", "standard", "Ada")]


@pytest.mark.parametrize("fields", [["code", "code"], ["email"], ["name", "ignored", "code"]])
def test_impossible_mapping_is_rejected(fields: ColumnFields) -> None:
    with pytest.raises(InvalidError, match="columns:"):
        tickets("TK-1;Ada", fields)


def test_open_quotation_mark_cannot_swallow_rows() -> None:
    with pytest.raises(InvalidError, match="text: row 2:"):
        tickets('Code;Remark\nTK-1;"late\nTK-2;\nTK-3;')


@pytest.mark.parametrize("text", ["", "\n \n\n", "Name", "Ada\n" * (GUESTS.max_rows + 1)], ids=len)
def test_empty_and_long_files_are_rejected(text: str) -> None:
    with pytest.raises(InvalidError, match="expected 1 to 1000 rows"):
        guests(text)


def test_pasted_names_keep_commas_and_can_end_with_plus_ones() -> None:
    parties = guests("Ada Lovelace +2\nRossi, Anna\n\nGuest\nLeo (+1)\nada  lovelace\nMax +21")
    assert [
        party if isinstance(party, str) else (party.name, party.quantity) for party in parties
    ] == [
        ("Ada Lovelace", 3),
        ("Rossi, Anna", None),
        ("Guest", None),
        ("Leo", 2),
        "duplicate-row",
        "plusOnes",
    ]


def test_guest_columns_are_read_and_must_agree() -> None:
    text = (
        'Name,+1,Party size,Note,Host\nAda,2,3,"At the\nbar",Mia\nAda,,,,Leo\nBob,2,2,,\nCy,two,,,'
    )
    assert guests(text) == [
        GuestRow("Ada", "standard", host="Mia", quantity=3, note="At the bar"),
        GuestRow("Ada", "standard", host="Leo", note=""),
        "plusOnes",
        "plusOnes",
    ]


@pytest.mark.parametrize(
    "text",
    [
        "Ada@Example.com\r\n\r\nbob@example.com\n",
        '\ufeffName;E-Mail;Referrer\n"L; Ada";ada@example.com;x@y.it\nBob;bob@example.com;',
        "Ada\tada@example.com\nBob\tbob@example.com",
        "Chi;Posta\nAda;ada@example.com\nBob;bob@example.com",
        "Ada Lovelace <ada@example.com>\nbob@example.com,",
    ],
)
def test_each_row_has_one_address(text: str) -> None:
    assert addresses(text) == ["ada@example.com", "bob@example.com"]


@pytest.mark.parametrize(
    "row",
    [
        "bob",
        "bob@",
        "a@example.com,b@example.com",
        "A <a@example.com>, B <b@example.com>",
        "b\0@example.com",
        '<"b"@example.com>',
        "b(c)@example.com",
        "b@example.com.",
        "b@\uff45_x.com",
    ],
)
def test_invalid_address_is_an_error_of_its_row(row: str) -> None:
    assert addresses(f"ada@example.com\n{row}\nADA@example.com") == [
        "ada@example.com",
        "email",
        "unchanged",
    ]


@pytest.mark.parametrize(
    ("header", "staying", "leaving"),
    [
        ("Email Address,Status\n", "subscribed", "unsubscribed"),
        ("Email Address,Status\n", "", "Cleaned"),
        ("email,Email Marketing Consent\n", "SUBSCRIBED", "NEVER_SUBSCRIBED"),
        ("email,UNSUB_TIME\n", "", "2026-05-01 10:00"),
        ("email,EMAIL_BLACKLISTED\n", "No", "Yes"),
        ("email,Accepts Email Marketing\n", "yes", "no"),
        ("email,Opt-in\n", "WAHR", "FALSCH"),
        ("email,Name,SMS status,Status\n", "Junk,unsubscribed,active", "Bob,,bounced"),
        ("", "Ada", "bounced"),
    ],
)
def test_rows_marked_as_unsubscribed_are_skipped(header: str, staying: str, leaving: str) -> None:
    text = f"{header}a@example.com,{staying}\nb@example.com,{leaving}\nB@example.com,{staying}"
    assert addresses(text) == ["a@example.com", "skipped", "skipped"]
