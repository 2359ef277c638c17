"""Mails are in the user's language."""

import re
import uuid
from typing import Any

import httpx
import pytest

from client import PASSWORD, Client, Person, eventually, from_elsewhere
from eventonight_operator.systems.keycloak.page_texts import PAGE_TEXTS
from eventonight_operator.systems.keycloak.texts import HEADING_WORDS, LOCALES, texts
from hostile.keycloak_admin import Keycloak

# Of the verification mail, by language.
WORDS = {
    "en": "an EvenToNight account",
    "it": "un account EvenToNight",
    "de": "ein EvenToNight-Konto",
    "es": "una cuenta de EvenToNight",
    "fr": "un compte EvenToNight",
}

FORMAL = {
    "de": r"\b(Sie|Ihr\w*|Ihnen)\b",
    "es": r"(?i)\b(su|sus|usted)\b",
    "fr": r"(?i)\b(vous|votre|vos)\b",
}


async def speak(product: Client, person: Person, language: str) -> None:
    body = {"accountDTO": {"darkMode": False, "language": language}, "profileDTO": {"name": "A"}}
    answer = await product.users("PUT", f"/{person.id}", json=body, headers=person.auth)
    assert answer.status_code in {200, 204}, answer.text


async def spoken(product: Client, person: Person, language: str) -> None:
    """Wait until Keycloak knows a person's language."""
    keycloak = Keycloak(product, product.http)
    path = f"eventonight/users?exact=true&email={person.email}"

    async def known() -> bool:
        (row,) = await keycloak.call("GET", path)
        return bool(row["attributes"].get("locale") == [language])

    await eventually(known)


async def mail_with(product: Client, person: Person, words: str) -> dict[str, str]:
    async def found() -> dict[str, str] | None:
        caught = await product.mails(person.email)
        return next((one for one in caught if words in one["text"] + one["subject"]), None)

    mail: dict[str, str] = await eventually(found)
    return mail


@pytest.mark.parametrize("language", [*WORDS, "de-CH", "fr-CA"])
async def test_mails_speak_the_users_language(product: Client, language: str) -> None:
    person = await product.register()
    created = WORDS[language[:2]]
    await mail_with(product, person, WORDS["en"])
    await speak(product, person, language)
    await spoken(product, person, language)
    answer = await product.users("POST", f"/{person.id}/verification", headers=person.auth)
    assert answer.status_code == 202, answer.text
    verification = await mail_with(product, person, created)
    assert created in verification["html"]
    link = re.findall(r"/realms/\S+action-token\S+", verification["text"])[0]
    browser = {"Accept-Language": "de" if language == "it" else "it"}

    async def page(path: str) -> httpx.Response:
        options: dict[str, Any] = {"headers": browser, "follow_redirects": True}
        return await product.gateway("GET", path, host="auth", **options)

    assert HEADING_WORDS[language[:2]] in (await page(link)).text
    for broken in (link[:200], link.partition("key=")[0] + "key=abc"):
        told = await page(broken)
        assert (told.status_code, "EvenToNight</a>" in told.text) == (400, True)


@pytest.mark.parametrize("language", ["it", "de"])
@pytest.mark.parametrize("told", ["in the body", "by the browser"])
async def test_first_mail_is_in_the_language_of_the_registration(
    product: Client, language: str, told: str
) -> None:
    name = f"u-{uuid.uuid4().hex[:10]}"
    email = f"{name}@example.com"
    body = {"username": name, "email": email, "password": PASSWORD, "role": "member"}
    headers = {"Accept-Language": f"xx, {language}-CH;q=0.9, en;q=0.8"}
    if told == "in the body":
        body["language"] = language
        headers = {"Accept-Language": "fr"}
    headers |= from_elsewhere()  # the demo and other tests use up the mails of this address
    answer = await product.users("POST", "/register", json=body, headers=headers)
    expected = language if told == "in the body" else "en"
    assert answer.json()["account"]["language"] == expected
    mails = await eventually(lambda: product.mails(email))
    assert WORDS[language] in mails[-1]["text"]


@pytest.mark.parametrize("language", FORMAL)
async def test_keycloak_says_du_and_tu_as_the_app_does(product: Client, language: str) -> None:
    ours = texts(language, None)
    assert [text for text in ours.values() if re.search(FORMAL[language], text)] == []
    path = f"/resources/eventonight/account/{language}"
    account = (await product.gateway("GET", path, host="auth")).json()
    shown = {one["key"]: one["value"] for one in account}
    assert shown.items() >= PAGE_TEXTS[language].items()
    site = product.servers.setup.site.host
    sign_in = {
        "client_id": "account-console",
        "response_type": "code",
        "scope": "openid",
        "code_challenge_method": "S256",
        "code_challenge": "x" * 43,
        "redirect_uri": f"http://auth.{site}/realms/eventonight/account/",
    }
    options: dict[str, Any] = {"params": sign_in, "headers": {"Accept-Language": language}}
    path = "/realms/eventonight/protocol/openid-connect/auth"
    page = await product.gateway("GET", path, host="auth", **options)
    assert PAGE_TEXTS[language]["loginAccountTitle"] in page.text


def test_every_language_has_words_for_the_same_pages() -> None:
    assert set(PAGE_TEXTS) == set(FORMAL) < set(LOCALES)
    assert len({frozenset(own) for own in PAGE_TEXTS.values()}) == 1
