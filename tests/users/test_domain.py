from datetime import UTC, datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.users import domain


@pytest.mark.parametrize("name", ["Bi and Vu Srl", "hum&strum", "Lunaricò", "  padded  "])
def test_usernames_with_spaces_accents_and_ampersands_are_legal(name: str) -> None:
    registration = domain.registration(name, "a@example.com", "x", "member")
    assert registration.username == name.strip()


@pytest.mark.parametrize(
    ("field", "values"),
    [
        ("username", (" ", "a@example.com", "x", "member")),
        ("username", ("a\x00b", "a@example.com", "x", "member")),
        ("email", ("a", "nobody", "x", "member")),
        ("email", ("a", "a@b", "x", "member")),
        ("password", ("a", "a@example.com", "  ", "member")),
        ("role", ("a", "a@example.com", "x", "admin")),
    ],
)
def test_invalid_registration_error_names_field(
    field: str, values: tuple[str, str, str, str]
) -> None:
    with pytest.raises(InvalidError) as caught:
        domain.registration(*values)
    assert caught.value.field == field
    assert field in caught.value.message


@given(st.text())
def test_text_folding_is_idempotent(value: str) -> None:
    assert texts.folded(texts.folded(value)) == texts.folded(value)


def test_text_folding_removes_case_and_accents() -> None:
    assert texts.folded("  LUNARICÒ ") == "lunarico"


@pytest.mark.parametrize(
    "link", ["javascript:alert(1)", "ftp://x.org", "http://", "x", "http://[", ""]
)
def test_contact_must_be_http_url(link: str) -> None:
    with pytest.raises(InvalidError, match="contacts"):
        domain.contacts([link], "organization")


def test_members_have_no_contacts() -> None:
    assert domain.contacts(["https://x.org"], "member") is None
    assert domain.contacts(["https://x.org/a"], "organization") == ("https://x.org/a",)


@pytest.mark.parametrize(
    "text",
    ["1985-06-15", "1985-06-15T00:00:00.000Z", "1985-06-15T00:00:00+02:00", "1985-06-15T00:00-05"],
)
def test_birth_date_ignores_utc_offset(text: str) -> None:
    assert domain.birth_date(text) == datetime(1985, 6, 15, tzinfo=UTC)


@pytest.mark.parametrize(
    ("sent", "expected"),
    [("it", "it"), ("de-CH", "de-CH"), ("xx", "en"), ("<b>", "en"), ("it<b>", "en")],
)
def test_unsupported_language_falls_back_to_english(sent: str, expected: str) -> None:
    assert domain.supported_language(sent) == expected


@pytest.mark.parametrize("name", ["zoe@example.com", "Zoe <ZOE@example.com>"])
def test_registration_rejects_email_address_as_name(name: str) -> None:
    with pytest.raises(InvalidError) as error:
        domain.registration(None, "zoe@example.com", "x", "member", name=name)
    assert error.value.field == "name"
