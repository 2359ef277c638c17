"""What counts as a text, a web address and a date of birth."""

import re
from datetime import UTC, datetime, timedelta

import pytest

from error_assertions import refusal
from services.contracts import texts
from services.contracts.errors import InvalidError

NOW = datetime(2026, 6, 1, 12, tzinfo=UTC)
NOTHING_TO_SEE = (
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


@pytest.mark.parametrize("text", NOTHING_TO_SEE)
def test_what_shows_nothing_is_blank(text: str) -> None:
    expected = ("title", "title: must not be blank, expected a visible text")
    for check in (texts.line, texts.paragraphs, texts.plain):
        assert refusal(lambda check=check: check("title", text, 200)) == expected  # type: ignore[misc]


@pytest.mark.parametrize(
    "text",
    ["a", "東京", "ปาร์ตี้", "पार्टी", "حفلة", "파티", "👨‍👩‍👧", "🫨", "می‌خواهم", "?", "e\u0301"],
)
def test_every_script_is_a_text(text: str) -> None:
    assert texts.line("title", text, 200) == texts.paragraphs("title", text, 200) == text


def test_ends_are_trimmed_of_what_is_seen_as_nothing() -> None:
    assert texts.line("name", "\u200b \u3164Anna\ufeff\u2800\n", 4) == "Anna"
    assert texts.paragraphs("bio", " a\n", 3) == " a\n"


@pytest.mark.parametrize("sign", ["\u202a", "\u202e", "\u2066", "\u2069"])
def test_no_text_turns_the_text_around_it(sign: str) -> None:
    for check in (texts.line, texts.paragraphs):
        found = refusal(lambda check=check: check("name", f"a{sign}b", 9))  # type: ignore[misc]
        assert found == ("name", "name: must not turn the direction of text")


@pytest.mark.parametrize("sign", ["\x00", "\x7f", "\x85", "\u2028", "\ud800"])
def test_no_text_has_control_characters(sign: str) -> None:
    for check in (texts.line, texts.paragraphs):
        found = refusal(lambda check=check: check("name", f"a{sign}b", 9))  # type: ignore[misc]
        assert found == ("name", "name: must not contain control characters")
    assert refusal(lambda: texts.line("name", "a\nb", 9)) is not None
    assert texts.paragraphs("bio", "a\n\r\tb", 9) == "a\n\r\tb"


def test_lengths_count_what_is_seen_at_least_and_everything_at_most() -> None:
    expected = ("title", "title: expected 3 to 5 characters")
    for text in ("ab", "a\u200bb", "abcdef", "a\u200c\u200cb"):
        found = refusal(lambda text=text: texts.line("title", text, 5, shortest=3))  # type: ignore[misc]
        assert found == expected
    assert texts.line("title", "abcde", 5, shortest=3) == "abcde"
    assert refusal(lambda: texts.line("name", "abc", 2)) == ("name", "name: at most 2 characters")
    assert refusal(lambda: texts.paragraphs("bio", "abc", 2)) == (
        "bio",
        "bio: at most 2 characters",
    )


def test_of_a_text_that_is_too_long_no_character_is_looked_at(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.delattr(texts, "is_invisible")
    monkeypatch.delattr(texts, "shows")
    for check in (texts.line, texts.plain, texts.paragraphs):
        found = refusal(lambda check=check: check("email", "x" * 10, 9))  # type: ignore[misc]
        assert found == ("email", "email: at most 9 characters")


@pytest.mark.parametrize("sign", ["\u200b", "\u200d", "\u3164", "\ufe0f", "\U000e0041"])
def test_names_that_tell_apart_show_all_they_have(sign: str) -> None:
    for name in (f"a{sign}b", f" {sign}ab", f"ab{sign} "):
        found = refusal(lambda name=name: texts.plain("username", name, 9))  # type: ignore[misc]
        assert found == ("username", "username: must not contain invisible characters")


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
def test_web_addresses_are_kept_as_they_are(address: str) -> None:
    assert texts.web_address("contacts", f" {address} ") == address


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
def test_what_is_no_web_address_says_what_is_one(address: str) -> None:
    expected = "expected a web address like https://example.com, without user or password"
    found = refusal(lambda: texts.web_address("contacts", address))
    assert found == ("contacts", f"contacts: {expected}")


def test_web_addresses_are_of_at_most_2048_characters() -> None:
    found = refusal(lambda: texts.web_address("link", "http://x/" + "a" * 2_040))
    assert found == ("link", "link: at most 2048 characters")


def test_nobody_is_born_before_1900_or_tomorrow() -> None:
    expected = ("birthDate", "birthDate: expected a date from 1900-01-01 to today")
    early = datetime(1899, 12, 31, 23, tzinfo=UTC)
    for born in (early, NOW + timedelta(seconds=1), datetime(3000, 1, 1, tzinfo=UTC)):
        found = refusal(lambda born=born: texts.birth_date("birthDate", born, NOW))  # type: ignore[misc]
        assert found == expected
    for born in (datetime(1900, 1, 1, tzinfo=UTC), NOW):
        assert texts.birth_date("birthDate", born, NOW) == born


def test_what_a_phone_copies_between_closed_marks_of_direction_is_a_text() -> None:
    pasted = "call \u202a+20 100 123\u202c, @\u2068Ana\u2069"
    assert texts.paragraphs("content", pasted, 100) == pasted
    for turning in ("a\u202egpj.exe\u202c", "a\u2067\u202eb\u2069", "a\u202a\0\u202c"):
        with pytest.raises(InvalidError):
            texts.paragraphs("content", turning, 100)


def test_a_host_may_have_vowel_signs() -> None:
    assert texts.web_address("link", "https://उदाहरण.भारत")


@pytest.mark.parametrize(
    ("name", "typed"), [("Iş\u0131k", "\u0131şik"), ("Łukasz", "luk"), ("O\u2019Brien", "o'b")]
)
def test_a_name_is_found_by_the_letters_of_any_keyboard(name: str, typed: str) -> None:
    assert texts.contains(texts.folded(name), typed)
    assert re.match(texts.pattern(texts.folded(typed)), texts.folded(name))
    assert not re.match(texts.pattern(".*"), texts.folded(name))
