"""Tests of the shared rules and outputs that depend on the branding of the process."""

import json
from html import escape

import msgspec
import pytest

from own_branding import BRANDING, NAME
from services.__main__ import main
from services.contracts import phishing
from services.contracts.branding import Branding, activate_branding
from services.contracts.errors import InvalidError
from services.contracts.roles import PLATFORM
from services.events.application.calendars import CalendarContent
from services.events.http import ical
from services.kit.http.plain_pages import plain_page
from services.ticketing.payments.gateways.stripe import TEXTS
from services.users.domain import supported_language

pytestmark = pytest.mark.usefixtures("own_branding")


def test_command_activates_branding_from_the_environment(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("BRANDING", msgspec.json.encode(Branding(name="Luna")).decode())
    assert main(["openapi", "media"]) == 0
    document = capsys.readouterr().out
    assert json.loads(document)["info"]["title"] == "Luna media"
    assert "EvenToNight" not in document


def test_plain_page_has_escaped_name() -> None:
    assert f"<h1>{escape(NAME)}</h1>" in plain_page("en").content


async def test_calendar_feed_has_the_name() -> None:
    feed = (await ical.encode(CalendarContent(name="", entries=[]))).decode()
    assert "EvenToNight" not in feed
    assert "X-WR-CALNAME:Ночь" in feed


@pytest.mark.parametrize(
    ("name", "expected"), [('Ночь "&" Café/..', "Noch-Cafe"), ("夜", "Ye"), ("&", "site")]
)
def test_ascii_name_is_safe_in_a_header(name: str, expected: str) -> None:
    assert Branding(name=name).ascii_name == expected


def test_language_that_is_not_offered_stays_in_accounts_and_payments() -> None:
    assert supported_language("de") == "de"
    assert supported_language("xx") == BRANDING.default_language
    assert TEXTS["de"] != TEXTS["it"] == TEXTS["xx"]


@pytest.mark.parametrize(
    ("site", "name"),
    [
        ("Sunset", "Sunset Support"),
        ("Sunset", "Official 5un-set Security Team"),
        ("Club 27", "club27 admin"),
        ("Ночь", "Ночь Support"),
        ("Bass & Soul", "Bass and Soul Support"),
        ("Bass & Soul", "Bass + Soul Support"),
        ("Luna e Sole", "Luna & Sole Assistenza"),
    ],
)
def test_site_name_with_staff_word_is_an_imitation(site: str, name: str) -> None:
    assert not phishing.imitates_site(name)
    activate_branding(Branding(name=site))
    assert phishing.imitates_site(name)


@pytest.mark.parametrize("name", ["Sunset", "SUNSET official"])
def test_site_name_is_reserved_for_the_platform_role_and_shown_in_emails(name: str) -> None:
    activate_branding(Branding(name="Sunset"))
    with pytest.raises(InvalidError, match="must not imitate Sunset"):
        phishing.check_name("name", name)
    phishing.check_name("name", name, roles={PLATFORM})
    assert not phishing.imitates_site(name)


@pytest.mark.parametrize(
    ("site", "name"),
    [("Sunset", "Sunset Boulevard"), ("Club 27", "Club 54"), ("Club 27", "Club"), ("★", "Team")],
)
def test_name_that_only_resembles_the_site_name_is_accepted(site: str, name: str) -> None:
    activate_branding(Branding(name=site))
    phishing.check_name("name", name)
