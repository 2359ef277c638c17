"""Fills in Keycloak's pages through the gateway, as a browser without JavaScript would."""

import html
import re
import time
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import parse_qs, urlsplit

import httpx
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from client import PASSWORD, Client, Person, eventually

PERIOD_SECONDS = 30


def one_time_code(secret: str, steps_ahead: int = 0) -> str:
    """Return a code. Keycloak accepts each one once, and also one step early."""
    totp = TOTP(secret.encode(), 6, SHA1(), PERIOD_SECONDS)  # noqa: S303 - as in the realm
    return totp.generate(time.time() + steps_ahead * PERIOD_SECONDS).decode()


@dataclass
class Browser:
    """Holds the cookies and the current page. It stops at a redirect to the web app."""

    client: Client
    cookies: dict[str, str] = field(default_factory=dict)
    page: httpx.Response = field(init=False)

    async def send(self, method: str, url: str, **options: Any) -> httpx.Response:
        parts = urlsplit(url)
        headers = {
            "Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items()),
            "Origin": f"http://{self.client.servers.setup.paths.host}",
            **options.pop("headers", {}),
        }
        host = "auth" if parts.path.startswith("/realms/") else ""
        path = f"{parts.path}?{parts.query}".rstrip("?")
        response = await self.client.gateway(method, path, host=host, headers=headers, **options)
        for cookie in response.headers.get_list("set-cookie"):
            name, _, value = cookie.partition(";")[0].partition("=")
            self.cookies[name] = value
        self.page = response
        if "/realms/" in response.headers.get("location", "").partition("#")[0]:
            return await self.send("GET", response.headers["location"])
        return response

    async def start(self, **fields: str) -> httpx.Response:
        body = {"language": "en", **fields}
        response = await self.send("POST", "/api/users/session/authorization", json=body)
        return await self.send("GET", response.raise_for_status().json()["url"])

    def find(self, pattern: str) -> str:
        match = re.search(pattern, self.page.text)
        assert match, (pattern, self.page.status_code, self.page.text[-3000:])
        return html.unescape(match[1])

    def value(self, name: str) -> str:
        return self.find(rf'name="{name}"[^>]* value="([^"]*)"')

    @property
    def form_url(self) -> str:
        return self.find(r'<form[^>]* action="([^"]+)"')

    async def submit(self, **fields: str) -> httpx.Response:
        return await self.send("POST", self.form_url, data=fields)

    async def enter_password(self, person: Person) -> httpx.Response:
        return await self.submit(username=person.username, password=PASSWORD)

    @property
    def code(self) -> str:
        return parse_qs(urlsplit(self.page.headers["location"]).fragment)["code"][0]

    async def complete(self, code: str = "") -> httpx.Response:
        body = {"code": code or self.code}
        return await self.send("PUT", "/api/users/session/authorization", json=body)

    async def add_authenticator(self, label: str) -> str:
        """Submit the page that shows a new authenticator's secret, and return that secret."""
        secret = self.value("totpSecret")
        await self.submit(totp=one_time_code(secret), totpSecret=secret, userLabel=label)
        return secret

    async def save_recovery_codes(self) -> list[str]:
        names = ("generatedRecoveryAuthnCodes", "generatedAt", "userLabel")
        fields = {name: self.value(name) for name in names}
        await self.submit(**fields)
        return fields[names[0]].split(",")


async def turn_on_second_factor(client: Client, person: Person) -> tuple[str, list[str]]:
    """Add a first authenticator, and return its secret and the recovery codes."""
    browser = Browser(client)
    await browser.start(add="authenticator")
    await browser.enter_password(person)
    secret = await browser.add_authenticator("Phone")
    await browser.complete()
    await browser.start(add="recovery-codes")
    await browser.enter_password(person)
    await browser.submit(otp=one_time_code(secret, steps_ahead=1))
    codes = await browser.save_recovery_codes()
    await browser.complete()
    return secret, codes


async def reset_password(client: Client, person: Person, password: str) -> None:
    """Set a password with the emailed link, without ticking "Sign out from other devices"."""
    body = {"email": person.email}
    (await client.users("POST", "/password/forgotten", json=body)).raise_for_status()

    async def reset_links() -> list[str]:
        mails = [mail for mail in await client.mails(person.email) if "Reset" in mail["subject"]]
        return re.findall(r"\S+action-token\S+", mails[0]["text"]) if mails else []

    browser = Browser(client)
    await browser.send("GET", (await eventually(reset_links))[0])
    await browser.send("GET", browser.find(r'href="([^"]+action-token[^"]+)"[^>]*>[^<]*proceed'))
    response = await browser.submit(**{"password-new": password, "password-confirm": password})
    assert "has been updated" in response.text
