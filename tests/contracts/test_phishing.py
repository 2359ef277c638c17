"""Names that imitate the site, and links in user-written text."""

from typing import Any

import pytest

from client import PASSWORD, random_ip_header, seller_details
from in_process.backend import Backend
from services.contracts import phishing
from services.contracts.errors import InvalidError
from services.contracts.roles import ORGANIZATION, PLATFORM
from services.seed.demo_accounts import ACCOUNTS
from services.users import domain

IMITATIONS = (
    "EvenToNight Security",
    "even to night",
    "The E.v.e.n-T_o Night Team",
    "myeventonight",
    "News EvenToNight",
    "Even\u200bTo\u00adNight",
    "Even\N{CRESCENT MOON}ToNight",
    "ÉvénTøNight",
    "3v3nT0N1ght",
    "EvenToN!ght",
    "Even2To2Night",
    "EvenToNlght",
    "EventTonight",
    "EvenToNite",
    "\u0415v\u0435nT\u043eNight",
    "\u0395V\u0395\u039d\u03a4\u039f\u039d\u0399G\u0397\u03a4",
    "e\u03bdento\u0578ig\u04bbt",
    "\uff25\uff56\uff45\uff4etonight",
    "\U0001d404\U0001d42f\U0001d41e\U0001d427ToNight",
    "\u1d07\u1d20\u1d07\u0274\u1d1b\u1d0f\u0274\u026a\u0262\u029c\u1d1b",
    "EvenToNight Fan Support",
    "help@eventonight.example",
    "Admin",
    "admin_01",
    "adrnin",
    "\N{WHITE HEAVY CHECK MARK} Official Support Team",
    "Su\u0440\u0440ort",
    "Account Security",
    "no-reply",
    "Assistenza clienti",
    "Kundenservice",
    "Equipo de seguridad",
    "Équipe de sécurité",
)
HONEST_NAMES = (
    "Eleven Tonight",
    "Steven Tonight",
    "Even Tønnesen",
    "Tonight's Events",
    "eventonight_fan92",
    "EvenToNight Fan Club",
    "Life Support",
    "Support Act",
    "Stafford",
    "Badminton Club",
    "Sound System",
    "The Team",
    "marta.admin",
    "admin@club.example",
    "Наталья",
    "山田",
    "12345",
)


def test_imitations_are_told_apart_from_honest_names() -> None:
    assert [name for name in IMITATIONS if not phishing.imitates_site(name)] == []
    assert [name for name in HONEST_NAMES if phishing.imitates_site(name)] == []


def test_demo_accounts_do_not_imitate_the_site() -> None:
    for account in ACCOUNTS.values():
        assert not phishing.imitates_site(account.username)
        assert not phishing.imitates_site(account.name)


def test_stored_name_and_platform_account_are_exempt() -> None:
    phishing.check_name("name", "EvenToNight", current="EvenToNight")
    phishing.check_name("name", "EvenToNight", roles={PLATFORM})
    with pytest.raises(InvalidError):
        phishing.check_name("name", "EvenToNight Security", current="EvenToNight")


def test_generated_username_and_handle_do_not_imitate_the_site() -> None:
    band = domain.registration(None, "a@example.com", PASSWORD, ORGANIZATION, name="Support Act")
    assert band.username.startswith("member-")
    email = "support@club.example"
    club = domain.registration(email, email, PASSWORD, ORGANIZATION).user("id")
    assert domain.handle_candidates(club)[0] == "organizer"


async def test_every_route_that_sets_a_name_rejects_an_imitation(backend: Backend) -> None:
    name = "EvenToNight Security"
    club = await backend.register(ORGANIZATION)
    account: dict[str, Any] = {"email": "a@example.com", "password": PASSWORD, "role": "member"}
    profile = {"accountDTO": {"darkMode": False, "language": "en"}, "profileDTO": {"name": name}}
    headers = random_ip_header() | {"Origin": backend.servers.url("users")}
    responses = [
        await backend.users("POST", path, json=account | {field: name}, headers=headers)
        for path, field in (("/register", "username"), ("/session/registration", "name"))
    ]
    responses += [
        await backend.users("PUT", f"/{club.id}", json=profile, headers=club.auth),
        await backend.ticketing(
            "PUT",
            f"/organizations/{club.id}/seller",
            json=seller_details(club) | {"legalName": name},
            headers=await backend.stepped_up(club),
        ),
    ]
    for response in responses:
        assert response.status_code == 400
        assert "must not imitate" in response.text


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("https://evil.example/a", "https: //evil. example/a"),
        ("WWW.EVIL.COM", "WWW. EVIL. COM"),
        ("t.me/evil", "t. me/evil"),
        ("help@evil.com", "help@evil. com"),
        ("evil\u3002com", "evil\u3002 com"),
        ("evil.\u200bcom", "evil. \u200bcom"),
        ("evil.c\u00adom", "evil. c\u00adom"),
        ("зло.рф", "зло. рф"),
        ("203.0.113.7/login", "203.0.113. 7/login"),
        ("http://3405803783", "http: //3405803783"),
        (r"\\host\share", r"\ \host\share"),
    ],
)
def test_links_are_broken_up(text: str, expected: str) -> None:
    assert phishing.without_links(text) == expected


def test_ordinary_punctuation_is_unchanged() -> None:
    text = "Club S.r.l., Vol.2... and more. 12.05.2027, 22:00, €1.234,50 (R.E.M.) “Wow.”"
    assert phishing.without_links(text) == text
