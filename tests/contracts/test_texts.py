"""Tests the validation of text fields, URLs and birth dates."""

import re
from datetime import UTC, datetime, timedelta

import pytest

from error_assertions import raised_error
from services.contracts import texts
from services.contracts.errors import InvalidError

NOW = datetime(2026, 6, 1, 12, tzinfo=UTC)
INVISIBLE_TEXTS = (
    "",
    " ",
    "\u200b\u200b\u200b",
    "\u2060\ufeff",
    "\u200e\u200f\u061c",
    "\u0301\u0302",
    "\u20dd",
    "\u3164\u3164\u3164",
    "\uffa0",
    "\u115f\u1160",
    "\u2800\u2800\u2800",
    "\ufe0f",
    "\u00ad",
    "\u180e",
    "\U000e0041",
    "\ue000",
    "\ufdd0",
    "\u00a0\u3000",
    "\n\t",
)


@pytest.mark.parametrize("text", INVISIBLE_TEXTS)
def test_text_with_only_invisible_characters_is_rejected_as_blank(text: str) -> None:
    expected = ("title", "title: must not be blank, expected a visible text")
    for check in (texts.line, texts.paragraphs, texts.plain):
        assert raised_error(lambda check=check: check("title", text, 200)) == expected  # type: ignore[misc]


@pytest.mark.parametrize(
    "text",
    ["a", "東京", "ปาร์ตี้", "पार्टी", "حفلة", "파티", "👨‍👩‍👧", "🫨", "می‌خواهم", "?", "e\u0301"],
)
def test_text_in_any_writing_system_is_accepted(text: str) -> None:
    assert texts.line("title", text, 200) == texts.paragraphs("title", text, 200) == text


def test_invisible_characters_are_trimmed_from_single_line_text_only() -> None:
    assert texts.line("name", "\u200b \u3164Anna\ufeff\u2800\n", 4) == "Anna"
    assert texts.paragraphs("bio", " a\n", 3) == " a\n"


@pytest.mark.parametrize("sign", ["\u202a", "\u202e", "\u2066", "\u2069"])
def test_unterminated_bidi_control_is_rejected(sign: str) -> None:
    for check in (texts.line, texts.paragraphs):
        error = raised_error(lambda check=check: check("name", f"a{sign}b", 9))  # type: ignore[misc]
        assert error == ("name", "name: must not contain text direction controls")


@pytest.mark.parametrize("sign", ["\x00", "\x7f", "\x85", "\u2028", "\ud800"])
def test_control_characters_are_rejected(sign: str) -> None:
    for check in (texts.line, texts.paragraphs):
        error = raised_error(lambda check=check: check("name", f"a{sign}b", 9))  # type: ignore[misc]
        assert error == ("name", "name: must not contain control characters")
    assert raised_error(lambda: texts.line("name", "a\nb", 9)) is not None
    assert texts.paragraphs("bio", "a\n\r\tb", 9) == "a\n\r\tb"


def test_min_length_counts_visible_characters_and_max_length_counts_all() -> None:
    expected = ("title", "title: expected 3 to 5 characters")
    for text in ("ab", "a\u200bb", "abcdef", "a\u200c\u200cb"):
        error = raised_error(lambda text=text: texts.line("title", text, 5, min_length=3))  # type: ignore[misc]
        assert error == expected
    assert texts.line("title", "abcde", 5, min_length=3) == "abcde"
    assert raised_error(lambda: texts.line("name", "abc", 2)) == (
        "name",
        "name: at most 2 characters",
    )
    assert raised_error(lambda: texts.paragraphs("bio", "abc", 2)) == (
        "bio",
        "bio: at most 2 characters",
    )


def test_overlong_text_is_rejected_without_scanning_its_characters(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.delattr(texts, "is_invisible")
    monkeypatch.delattr(texts, "has_visible_content")
    for check in (texts.line, texts.plain, texts.paragraphs):
        error = raised_error(lambda check=check: check("email", "x" * 10, 9))  # type: ignore[misc]
        assert error == ("email", "email: at most 9 characters")


@pytest.mark.parametrize("sign", ["\u200b", "\u200d", "\u3164", "\ufe0f", "\U000e0041"])
def test_username_with_invisible_character_is_rejected(sign: str) -> None:
    for name in (f"a{sign}b", f" {sign}ab", f"ab{sign} "):
        error = raised_error(lambda name=name: texts.plain("username", name, 9))  # type: ignore[misc]
        assert error == ("username", "username: must not contain invisible characters")


@pytest.mark.parametrize(
    "address",
    [
        "http://x",
        "https://example.com",
        "HTTPS://Example.COM:8443/a?b=c#d",
        "https://münchen.de/straße",
        "https://例え.jp/",
        "https://xn--mnchen-3ya.de",
        "http://127.0.0.1:80/",
        "http://[2001:db8::1]:8080/a",
        "http://[::1]",
        "https://example.com./a",
        "https://example.com/@name",
        "https://sub_domain.example.com",
    ],
)
def test_valid_url_is_trimmed_but_not_normalized(address: str) -> None:
    assert texts.web_url("contacts", f" {address} ") == address


@pytest.mark.parametrize(
    "address",
    [
        "",
        "x",
        "example.com",
        "//example.com",
        "ftp://example.com",
        "javascript:alert(1)",
        "java\tscript:alert(1)",
        "data:text/html,x",
        "mailto:a@example.com",
        "http://",
        "http:///a",
        "http:example.com",
        "http:\\\\example.com",
        "http://ex ample.it",
        "http://example.it/a b",
        "http://ex\u200bample.it",
        "http://example.it/\u202ea",
        "http://\u0301example.it",
        "http://exa\nmple.it",
        "https://user:pw@host",
        "https://user@host",
        "https://@host",
        "https://:@host/",
        "http://host\\@evil",
        "http://host:99999",
        "http://host:0",
        "http://host:",
        "http://host:8a",
        "http://host:-1",
        "http://host:\u0661",
        "http://.host",
        "http://ho..st",
        "http://-host.it",
        "http://host-.it",
        "http://ex%20ample.it",
        "http://ex*mple.it",
        "http://1.2.3.999",
        "http://1.2.3",
        "http://999999",
        "http://[::1",
        "http://[x]",
        "http://[fe80::1%25eth0]",
        "http://" + "a" * 64 + ".it",
        "http://" + "a." * 130 + "it",
        'http://host/"onclick="x',
        "http://host/<b>",
    ],
)
def test_invalid_url_error_describes_expected_format(address: str) -> None:
    expected = "expected a web address like https://example.com, without user or password"
    error = raised_error(lambda: texts.web_url("contacts", address))
    assert error == ("contacts", f"contacts: {expected}")


def test_url_over_2048_characters_is_rejected() -> None:
    error = raised_error(lambda: texts.web_url("link", "http://x/" + "a" * 2_040))
    assert error == ("link", "link: at most 2048 characters")


def test_birth_date_before_1900_or_in_future_is_rejected() -> None:
    expected = ("birthDate", "birthDate: expected a date from 1900-01-01 to today")
    early = datetime(1899, 12, 31, 23, tzinfo=UTC)
    for born in (early, NOW + timedelta(seconds=1), datetime(3000, 1, 1, tzinfo=UTC)):
        error = raised_error(lambda born=born: texts.birth_date("birthDate", born, NOW))  # type: ignore[misc]
        assert error == expected
    for born in (datetime(1900, 1, 1, tzinfo=UTC), NOW):
        assert texts.birth_date("birthDate", born, NOW) == born


def test_terminated_bidi_embedding_is_accepted_but_override_is_rejected() -> None:
    pasted = "call \u202a+20 100 123\u202c, @\u2068Ana\u2069"
    assert texts.paragraphs("content", pasted, 100) == pasted
    for invalid_text in ("a\u202egpj.exe\u202c", "a\u2067\u202eb\u2069", "a\u202a\0\u202c"):
        with pytest.raises(InvalidError):
            texts.paragraphs("content", invalid_text, 100)


def test_url_host_with_devanagari_vowel_signs_is_accepted() -> None:
    assert texts.web_url("link", "https://उदाहरण.भारत")


@pytest.mark.parametrize(
    ("name", "typed"), [("Iş\u0131k", "\u0131şik"), ("Łukasz", "luk"), ("O\u2019Brien", "o'b")]
)
def test_name_search_matches_equivalent_letters(name: str, typed: str) -> None:
    assert texts.contains(texts.folded(name), typed)
    assert re.match(texts.search_pattern(texts.folded(typed)), texts.folded(name))
    assert not re.match(texts.search_pattern(".*"), texts.folded(name))
