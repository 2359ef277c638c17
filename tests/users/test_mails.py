"""Tests that Keycloak's emails and pages use the user's language."""

import re
import uuid
from typing import Any

import httpx
import pytest

from client import PASSWORD, Client, Person, eventually, random_ip_header
from eventonight_operator.spec import Branding
from eventonight_operator.systems.keycloak.texts import HEADING, LOCALES, PAGE_TEXTS, texts
from hostile.keycloak_admin import Keycloak
from security.keycloak_pages import Browser

# A phrase from the verification email, by language.
PHRASES = {
    "en": "Welcome to EvenToNight",
    "it": "benvenuto su EvenToNight",
    "de": "Willkommen bei EvenToNight",
    "es": "bienvenida a EvenToNight",
    "fr": "Bienvenue sur EvenToNight",
}

FORMAL = {
    "de": r"\b(Sie|Ihr\w*|Ihnen)\b",
    "es": r"(?i)\b(su|sus|usted)\b",
    "fr": r"(?i)\b(vous|votre|vos)\b",
}


async def set_language(product: Client, person: Person, language: str) -> None:
    body = {"accountDTO": {"darkMode": False, "language": language}, "profileDTO": {"name": "A"}}
    response = await product.users("PUT", f"/{person.id}", json=body, headers=person.auth)
    assert response.status_code in {200, 204}, response.text


async def wait_for_locale(product: Client, person: Person, language: str) -> None:
    """Wait until the user's Keycloak locale is `language`."""
    keycloak = Keycloak(product, product.http)
    path = f"eventonight/users?exact=true&email={person.email}"

    async def has_locale() -> bool:
        (row,) = await keycloak.call("GET", path)
        return bool(row["attributes"].get("locale") == [language])

    await eventually(has_locale)


async def mail_with(product: Client, person: Person, phrase: str) -> dict[str, str]:
    async def find_mail() -> dict[str, str] | None:
        caught = await product.mails(person.email)
        return next((entry for entry in caught if phrase in entry["text"] + entry["subject"]), None)

    mail: dict[str, str] = await eventually(find_mail)
    return mail


@pytest.mark.parametrize("language", [*PHRASES, "de-CH", "fr-CA"])
async def test_verification_email_uses_profile_language(product: Client, language: str) -> None:
    person = await product.register()
    created = PHRASES[language[:2]]
    await mail_with(product, person, PHRASES["en"])
    await set_language(product, person, language)
    await wait_for_locale(product, person, language)
    response = await product.users("POST", f"/{person.id}/verification", headers=person.auth)
    assert response.status_code == 202, response.text
    verification = await mail_with(product, person, created)
    assert created in verification["html"]
    assert 'class="button"' in verification["html"], "the email theme is not in use"
    link = re.findall(r"/realms/\S+action-token\S+", verification["text"])[0]
    browser = {"Accept-Language": "de" if language == "it" else "it"}

    async def page(path: str) -> httpx.Response:
        options: dict[str, Any] = {"headers": browser, "follow_redirects": True}
        return await product.gateway("GET", path, host="auth", **options)

    assert texts(language[:2], None, Branding())[HEADING] in (await page(link)).text
    for broken in (link[:200], link.partition("key=")[0] + "key=abc"):
        error_page = await page(broken)
        assert (error_page.status_code, "EvenToNight</a>" in error_page.text) == (400, True)


@pytest.mark.parametrize("language", ["it", "de"])
@pytest.mark.parametrize("source", ["in the body", "by the browser"])
async def test_first_mail_is_in_the_language_of_the_registration(
    product: Client, language: str, source: str
) -> None:
    name = f"u-{uuid.uuid4().hex[:10]}"
    email = f"{name}@example.com"
    body = {"username": name, "email": email, "password": PASSWORD, "role": "member"}
    headers = {"Accept-Language": f"xx, {language}-CH;q=0.9, en;q=0.8"}
    if source == "in the body":
        body["language"] = language
        headers = {"Accept-Language": "fr"}
    headers |= random_ip_header()  # Other tests use up the default IP address's email quota.
    response = await product.users("POST", "/register", json=body, headers=headers)
    expected = language if source == "in the body" else "en"
    assert response.json()["account"]["language"] == expected
    mails = await eventually(lambda: product.mails(email))
    assert PHRASES[language] in mails[-1]["text"]


@pytest.mark.parametrize("language", FORMAL)
async def test_keycloak_pages_use_informal_pronouns(product: Client, language: str) -> None:
    overrides = texts(language, None, Branding())
    assert [text for text in overrides.values() if re.search(FORMAL[language], text)] == []
    page = await Browser(product).start(language=language)
    assert PAGE_TEXTS[language]["loginAccountTitle"] in page.text


def test_keycloak_page_translations_have_same_keys() -> None:
    assert set(PAGE_TEXTS) == set(FORMAL) < set(LOCALES)
    assert len({frozenset(translations) for translations in PAGE_TEXTS.values()}) == 1
