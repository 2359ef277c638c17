"""Second factors, sessions and the guards of Keycloak's pages, on the full stack."""

import asyncio
import json
import re
from collections import Counter
from typing import Any

import httpx
import pytest
from joserfc import jws

from client import PASSWORD, Client, Person, eventually, random_ip_header
from hostile.keycloak_admin import Keycloak
from security.keycloak_pages import Browser, one_time_code, reset_password, turn_on_second_factor
from services.contracts.security import STEP_UP_HEADER
from services.users.application.password_check_queue import MAX_CHECKS_PER_IP
from services.users.application.throttle import ACCOUNT_AND_IP_LIMIT

REALM = "/realms/eventonight"
# Turns off the test client's automatic step-up.
NO_STEP_UP = httpx.Auth()


def claims(token: str) -> Any:
    return json.loads(jws.extract_compact(token.encode()).payload)


def bearer(token: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"}


async def sign_in(client: Client, person: Person, **fields: str) -> httpx.Response:
    body = {"username": person.username, "password": PASSWORD, **fields}
    return await client.users("POST", "/login", json=body, headers=random_ip_header())


async def wait_until_rejected(client: Client, headers: dict[str, str]) -> None:
    async def is_rejected() -> bool:
        return (await client.users("GET", "/memberships", headers=headers)).status_code == 401

    await eventually(is_rejected)


async def wait_for_email(client: Client, person: Person, subject: str) -> str:
    async def text() -> str:
        mails = await client.mails(person.email)
        return next((mail["text"] for mail in mails if mail["subject"] == subject), "")

    return str(await eventually(text))


async def sign_in_with_recovery_code(browser: Browser, person: Person, code: str) -> None:
    await browser.enter_password(person)
    await browser.submit(tryAnotherWay="on")
    execution = browser.find(r'(?s)value="([\w-]{36})"(?:(?!value=").)*Recovery')
    await browser.submit(authenticationExecution=execution)
    await browser.submit(recoveryCodeInput=code)


async def test_access_token_has_no_rights_in_keycloak(product: Client) -> None:
    person = await product.register()
    token = claims(person.access)
    assert "resource_access" not in token
    assert "offline_access" not in token["realm_access"]["roles"]
    url = f"{Keycloak(product, product.http).base}{REALM}/account/credentials"
    headers = person.auth | {"Accept": "application/json"}
    assert (await product.http.get(url, headers=headers)).status_code in {401, 403}


async def test_new_authenticator_ends_other_sessions_and_is_emailed(product: Client) -> None:
    person = await product.register()
    browser = Browser(product)
    await browser.start(add="authenticator")
    await browser.enter_password(person)
    await browser.add_authenticator("Phone")
    # The browser has not returned to the web app, as an attacker's would not.
    await wait_until_rejected(product, person.auth)
    await wait_for_email(product, person, "Two-factor authentication turned on")
    session = (await browser.complete()).json()
    path = "/security/second-factors"
    response = await product.users("GET", path, headers=bearer(session["accessToken"]))
    assert [(item["type"], item["label"]) for item in response.json()["items"]] == [
        ("otp", "Phone")
    ]


async def test_recovery_codes_as_the_first_factor_can_be_undone_too(product: Client) -> None:
    person = await product.register()
    browser = Browser(product)
    await browser.start(add="recovery-codes")
    await browser.enter_password(person)
    await browser.save_recovery_codes()
    text = await wait_for_email(product, person, "Two-factor authentication turned on")
    assert "/security-notices/" in text


async def test_open_page_cannot_add_a_factor_after_the_owner_has_added_one(product: Client) -> None:
    person = await product.register()
    open_page = Browser(product)
    await open_page.start(add="authenticator")
    await open_page.enter_password(person)
    await turn_on_second_factor(product, person)
    await open_page.add_authenticator("Back door")
    assert (open_page.page.status_code, "start again" in open_page.page.text) == (400, True)


async def test_recovery_code_works_once_and_every_authenticator_signs_in(product: Client) -> None:
    person = await product.register()
    _, codes = await turn_on_second_factor(product, person)
    await wait_for_email(product, person, "New recovery codes")
    browser = Browser(product)
    secrets = []
    for code in codes[:2]:
        await browser.start(add="authenticator")
        await sign_in_with_recovery_code(browser, person, code)
        secrets.append(await browser.add_authenticator(code))
        assert claims((await browser.complete()).json()["accessToken"])["amr"] == ["otp"]
    await wait_for_email(product, person, "Second factor added")

    # The open browser has no single sign-on, so it must present all credentials again.
    await browser.start(add="authenticator")
    await sign_in_with_recovery_code(browser, person, codes[0])
    assert "Invalid recovery" in browser.page.text
    for secret in secrets:
        response = await sign_in(product, person, otp=one_time_code(secret, steps_ahead=1))
        assert claims(response.raise_for_status().json()["accessToken"])["amr"] == ["otp"]


async def test_removing_the_last_factor_needs_step_up_and_ends_all_sessions(
    product: Client,
) -> None:
    person = await product.register()
    _, codes = await turn_on_second_factor(product, person)
    browser = Browser(product)
    await browser.start()
    await sign_in_with_recovery_code(browser, person, codes[0])
    session = (await browser.complete()).json()
    headers = bearer(session["accessToken"])
    path = "/security/second-factors"
    factor_id = (await product.users("GET", path, headers=headers)).json()["items"][0]["id"]

    denied = await product.users("DELETE", f"{path}/{factor_id}", headers=headers, auth=NO_STEP_UP)
    assert denied.json()["code"] == "step-up-required"
    denied = await product.users("POST", "/step-up", json={"password": PASSWORD}, headers=headers)
    assert denied.json()["code"] == "otp-required"

    headers[STEP_UP_HEADER] = session["stepUpToken"]
    assert (
        await product.users("DELETE", f"{path}/{factor_id}", headers=headers)
    ).status_code == 204
    await wait_until_rejected(product, headers)
    await wait_for_email(product, person, "Second factor removed")
    assert (await sign_in(product, person)).status_code == 200


async def test_password_alone_does_not_open_an_account_with_only_a_passkey(product: Client) -> None:
    person = await product.register()
    passkey = {"counter": 0, "credentialId": "AA==", "credentialPublicKey": "AA", "aaguid": ""}
    credential = {"type": "webauthn", "secretData": "{}", "credentialData": json.dumps(passkey)}
    keycloak = Keycloak(product, product.http)
    path = f"eventonight/users/{claims(person.access)['sub']}"
    await keycloak.call(
        "PUT", path, await keycloak.call("GET", path) | {"credentials": [credential]}
    )

    responses = [
        await sign_in(product, person, password=password, otp=otp)
        for password in (PASSWORD, "wrong")
        for otp in ("", "123456")
    ]
    # The response does not reveal whether the password was right.
    assert len({response.text for response in responses}) == 1
    assert (responses[0].status_code, "passkey" in responses[0].text) == (401, True)
    body = {"password": PASSWORD}
    response = await product.users("POST", "/step-up", json=body, headers=person.auth)
    assert response.json()["code"] == "passkey-required"
    assert len(await keycloak.call("GET", f"{path}/sessions")) == 1


async def test_keycloak_form_has_the_limits_of_the_sign_in_route(product: Client) -> None:
    person = await product.register()
    await turn_on_second_factor(product, person)
    browser = Browser(product)
    await browser.start()
    await browser.enter_password(person)
    url = browser.form_url
    guesses = [
        browser.send("POST", url, data={"otp": f"{number:06}", **decoy})
        for number in range(15)
        for decoy in ({}, {"username": "nobody"}, {"tryAnotherWay": ""})
    ]
    statuses = Counter(response.status_code for response in await asyncio.gather(*guesses))
    assert statuses[429] > 0
    assert 45 - statuses[429] - statuses[400] < ACCOUNT_AND_IP_LIMIT.threshold + MAX_CHECKS_PER_IP
    body = {"username": person.username, "password": PASSWORD}
    assert (await product.gateway("POST", "/api/users/login", json=body)).status_code == 429


@pytest.mark.parametrize(
    ("query", "options"),
    [
        ("&tab_id=other", {"data": {"username": "a", "password": "b"}}),
        ("", {"data": {"username": ["a", "b"], "password": "c"}}),
        ("", {"data": {"otp": "123456"}}),
        ("", {"files": {"username": (None, "a"), "password": (None, "b")}}),
    ],
)
async def test_form_that_keycloak_could_attribute_differently_is_rejected(
    product: Client, query: str, options: dict[str, Any]
) -> None:
    browser = Browser(product)
    await browser.start()
    response = await browser.send("POST", browser.form_url + query, **options)
    assert (response.status_code, "start again" in response.text) == (400, True)


async def test_authorization_code_works_only_in_the_browser_that_started(product: Client) -> None:
    attacker = Browser(product)
    await attacker.start()
    await attacker.enter_password(await product.register())
    victim = Browser(product)
    assert (await victim.complete(attacker.code)).status_code == 401
    await victim.start()
    assert (await victim.complete(attacker.code)).status_code == 401


async def test_password_reset_ends_all_sessions_and_is_emailed(product: Client) -> None:
    person = await product.register()
    await reset_password(product, person, "third-horse-9!")
    await wait_until_rejected(product, person.auth)
    await wait_for_email(product, person, "Password changed")


async def test_password_reset_leaves_the_second_factor_in_place(product: Client) -> None:
    person = await product.register()
    await turn_on_second_factor(product, person)
    await reset_password(product, person, "third-horse-9!")
    response = await sign_in(product, person, password="third-horse-9!")
    assert (response.status_code, "one-time code" in response.text) == (401, True)


async def test_new_sign_in_ends_the_previous_session_of_the_browser(product: Client) -> None:
    person = await product.register()
    browser = Browser(product, {"eventonight_session": person.refresh})
    body = {"username": person.username, "password": PASSWORD}
    (await browser.send("POST", "/api/users/session", json=body)).raise_for_status()
    response = await product.users("POST", "/refresh", json={"refreshToken": person.refresh})
    assert response.status_code == 400


async def test_owner_takes_the_account_back_from_an_attacker_who_added_a_factor(
    product: Client,
) -> None:
    person = await product.register()
    _, codes = await turn_on_second_factor(product, person)
    open_page = Browser(product)
    await open_page.start(add="authenticator")
    await sign_in_with_recovery_code(open_page, person, codes[0])
    text = await wait_for_email(product, person, "Two-factor authentication turned on")
    ((path, token),) = re.findall(r"(/security-notices/\S+)#(\w+)", text)
    (await product.users("POST", f"{path}/objection", json={"token": token})).raise_for_status()

    await wait_for_email(product, person, "Reset your EvenToNight password")
    await open_page.add_authenticator("Back door")
    assert (open_page.page.status_code, "start again" in open_page.page.text) == (400, True)
    assert (await sign_in(product, person)).status_code == 401
    await reset_password(product, person, "third-horse-9!")

    async def signs_in() -> bool:
        return (await sign_in(product, person, password="third-horse-9!")).is_success

    await eventually(signs_in, every=1)


async def test_user_sees_and_ends_own_sessions_with_step_up(product: Client) -> None:
    person = await product.register()
    stranger = await product.register()
    body = {"username": person.username, "password": PASSWORD}
    other = await product.users("POST", "/login", json=body, headers={"User-Agent": "Thief/1"})
    path = "/security/sessions"
    current, stolen = (await product.users("GET", path, headers=person.auth)).json()["items"]
    assert (current["isCurrent"], stolen["isCurrent"], stolen["userAgent"]) == (
        True,
        False,
        "Thief/1",
    )

    thief = bearer(other.json()["accessToken"])
    for target in (path, f"{path}/{current['id']}"):
        response = await product.users("DELETE", target, headers=thief, auth=NO_STEP_UP)
        assert response.json()["code"] == "step-up-required"
    path = f"{path}/{stolen['id']}"
    response = await product.users("DELETE", path, headers=await product.stepped_up(stranger))
    assert response.status_code == 404
    response = await product.users("DELETE", path, headers=await product.stepped_up(person))
    assert response.status_code == 204
    await wait_until_rejected(product, thief)


async def test_refresh_yields_no_step_up_token(product: Client) -> None:
    person = await product.register()
    browser = Browser(product, {"eventonight_session": person.refresh})
    response = await browser.send("PUT", "/api/users/session")
    assert "stepUpToken" not in response.raise_for_status().json()
