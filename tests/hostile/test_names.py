"""Tests lookalike usernames, invalid passwords, and injection through email addresses and URLs."""

import uuid
from typing import Any

import httpx
import pypdfium2
import pytest

from client import PASSWORD, Client, Person, eventually, random_ip_header

pytestmark = pytest.mark.hostile


def unique(text: str = "u") -> str:
    return f"{text}{uuid.uuid4().hex[:10]}"


async def register(product: Client, **fields: Any) -> httpx.Response:
    body = {
        "username": unique(),
        "email": f"{unique()}@example.com",
        "password": PASSWORD,
        "role": "member",
    }
    return await product.users("POST", "/register", json={**body, **fields})


@pytest.mark.parametrize(
    "username",
    [
        "ad\u200bmin",
        "ad\u200dmin",
        "\ufeffadmin",
        "admin\u202e",
        "ad\u2066min",
        "ad\u00admin",
        "ad\x00min",
        "ad\nmin",
        "ad\tmin",
        "ad\u2028min",
        "ad\x1bmin",
        "ad\ue000min",
        "\u0430dmin",
        "adm\u0456n",
        "p\u0430ypal \u0441lub",
        "\u0391dmin",
        "x" * 256,
        " ",
        "",
    ],
)
async def test_deceptive_or_invalid_username_is_rejected(product: Client, username: str) -> None:
    response = await register(product, username=username and username + unique(" "))
    if not username.strip():
        response = await register(product, username=username)
    assert response.status_code == 400
    assert response.text.startswith("username: ")


@pytest.mark.parametrize(
    "username",
    [
        "Lunaric\u00f2 & Co",
        "\u041a\u043b\u0443\u0431 \u041d\u043e\u0447\u044c",
        "\u03a9\u03bc\u03ad\u03b3\u03b1 Bar",
        "\u591c\u5e97",
        "\u0646\u0627\u062f\u064a",
        "Z\u00fcrich 2000 \U0001f389",
        "O'Neil-Stra\u00dfe",
    ],
)
async def test_username_in_any_language_is_accepted(product: Client, username: str) -> None:
    name = f"{username} {unique()}"
    response = await register(product, username=name)
    assert response.status_code == 201, response.text
    assert response.json()["account"]["username"] == name
    signed_in = await product.users("POST", "/login", json={"username": name, "password": PASSWORD})
    assert signed_in.status_code == 200


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("Caf\u00e9", "Cafe\u0301"),
        ("admin", "\uff41\uff44\uff4d\uff49\uff4e"),
        ("Club fi", "Club \ufb01"),
        ("Club x", "CLUB  X"),
        ("Club y", "Club\u00a0y"),
        ("\u212bngstrom", "\u00e5ngstr\u006fm"),
    ],
)
async def test_usernames_with_same_normalized_form_are_one_account(
    product: Client, first: str, second: str
) -> None:
    tail = unique()
    created = await register(product, username=f"{first}{tail}")
    assert created.status_code == 201, created.text
    taken = await register(product, username=f"{second}{tail}", password=f"other-{PASSWORD}")
    assert taken.status_code == 400, taken.text
    login = {"username": f"{second}{tail}", "password": PASSWORD}
    signed_in = await product.users("POST", "/login", json=login)
    assert signed_in.json()["id"] == created.json()["id"]


@pytest.mark.parametrize("end", ["-two", ""])
async def test_long_password_is_not_truncated(product: Client, end: str) -> None:
    """Some password hashes, such as bcrypt, use only the first 72 bytes."""
    name = unique()
    start = "Aa1!" + "\u00e8" * 60
    assert (await register(product, username=name, password=f"{start}-one")).status_code == 201
    login = {"username": name, "password": start + end}
    assert (await product.users("POST", "/login", json=login)).status_code == 401
    login["password"] = f"{start}-one"
    assert (await product.users("POST", "/login", json=login)).status_code == 200


@pytest.mark.parametrize("password", ["x" * 256, "a\x00b1!cdefgh", " ", "\n" * 20])
async def test_registration_rejects_invalid_password(product: Client, password: str) -> None:
    response = await register(product, password=password)
    assert (response.status_code, "assword" in response.text) == (400, True)


async def test_password_change_rejects_invalid_password(product: Client, member: Person) -> None:
    for new in ("x" * 300, "a\x00b1!cdefgh", "  "):
        body = {"currentPassword": PASSWORD, "newPassword": new, "confirmPassword": new}
        path = f"/{member.id}/password"
        response = await product.users("PUT", path, json=body, headers=member.auth)
        assert (response.status_code, "newPassword" in response.text) == (400, True)


ADDRESSES = [
    "a@b.c\r\nBcc: x@example.com",
    "a@b.c%0d%0aBcc: x@example.com",
    "a@b.c,x@example.com",
    "a@b.c;x@example.com",
    '"a"@b.c',
    "<a@b.c>",
    "Name <a@b.c>",
    "a@[127.0.0.1]",
    "a@localhost",
    "a@b..c",
    "a@.b.c",
    "a@-b.c",
    "@b.c",
    "a@b@c.d",
    "a b@c.d",
    "a\u200b@b.c",
    "a" * 65 + "@b.c",
    "a@" + "b" * 250 + ".c",
]


@pytest.mark.parametrize("address", ADDRESSES)
async def test_registration_rejects_malformed_email_address(product: Client, address: str) -> None:
    response = await register(product, email=address)
    assert response.status_code == 400
    assert response.text.startswith("email: ")


@pytest.mark.parametrize(
    ("field", "text"),
    [
        *(("email", address) for address in ADDRESSES),
        *(
            (field, text)
            for field in ("legalName", "address", "vatNumber", "country")
            for text in ("a\x00b", "a\r\nb", "\u202egpj", "\u200b", "x" * 301)
        ),
    ],
)
async def test_seller_details_reject_malformed_text(
    product: Client, organizer: Person, field: str, text: str
) -> None:
    response = await product.set_seller(organizer, **{field: text})
    assert (response.status_code, response.json()["errors"][0]["field"]) == (400, field)


async def test_typst_markup_in_names_is_printed_verbatim_on_receipt_and_statement(
    product: Client, member: Person
) -> None:
    markup = '#panic("x") *a* $b$ <c> ]'
    organizer = await product.register("organization")
    (await product.set_seller(organizer, legalName=markup, address=markup)).raise_for_status()
    event_id = await product.create_event(organizer, title=markup)
    order = await product.buy(member, await product.sell(organizer, event_id, type=markup))
    (receipt,) = await product.receipts(member, order["id"])

    for path, occurrences in (
        (f"/receipts/{receipt['id']}/pdf", 4),
        (f"/events/{event_id}/settlement/pdf", 3),
    ):
        response = await product.ticketing("GET", path, headers=organizer.auth)
        page = pypdfium2.PdfDocument(response.raise_for_status().content)[0]
        assert page.get_textpage().get_text_range().count(markup) >= occurrences


@pytest.mark.parametrize("address", [*ADDRESSES, "*", "%", "a@b.c&exact=false", "../x"])
async def test_password_reset_for_malformed_address_sends_no_email(
    product: Client, address: str
) -> None:
    before = await _resets(product)
    response = await product.users(
        "POST", "/password/forgotten", json={"email": address}, headers=random_ip_header()
    )
    assert response.status_code in {202, 400}
    assert await _resets(product) == before


async def test_emailed_links_ignore_spoofed_host_headers(product: Client) -> None:
    person = await product.register()
    evil = {
        "X-Forwarded-Host": "evil.example",
        "X-Forwarded-Proto": "gopher",
        "Forwarded": "host=evil.example",
        "Origin": "http://evil.example",
        "Referer": "http://evil.example",
    }
    body = {"email": person.email}
    response = await product.gateway(
        "POST", "/password/forgotten", host="users", json=body, headers=evil
    )
    assert response.status_code == 202

    async def second() -> list[dict[str, str]] | None:
        mails = await _mails(product, person.email)
        return mails if len(mails) >= 2 else None

    host = product.servers.setup.paths.host
    for mail in await eventually(second):
        assert f"http://auth.{host}/" in mail["text"]
        assert "evil" not in mail["text"]
    assert await _resets(product)


async def _resets(product: Client) -> list[dict[str, str]]:
    return [mail for mail in await _mails(product) if "Reset your" in mail["subject"]]


async def _mails(product: Client, to: str = "") -> list[dict[str, str]]:
    port = product.servers.setup.paths.ports["portal"]
    url = f"http://127.0.0.1:{port}/mail/api"
    response = await product.http.get(url, params={"to": to} if to else {})
    mails: list[dict[str, str]] = response.json()
    return mails


@pytest.mark.parametrize(
    "link",
    [
        "javascript:alert(1)",
        "data:text/html,x",
        "//x",
        "http://",
        "http:///x",
        "http://a\nb",
        "ftp://a",
    ],
)
async def test_profile_contact_must_be_http_url(
    product: Client, organizer: Person, link: str
) -> None:
    body = {
        "accountDTO": {"darkMode": True, "language": "it"},
        "profileDTO": {"name": "x", "contacts": [link]},
    }
    response = await product.users("PUT", f"/{organizer.id}", json=body, headers=organizer.auth)
    assert (response.status_code, "contacts" in response.text) == (400, True)


async def test_markup_in_bio_is_returned_verbatim_as_json(product: Client) -> None:
    person = await product.register("organization")
    text = "<script>alert(1)</script>\n{{7*7}} ${7*7} \U0001f389 \u200ftext"
    body = {
        "accountDTO": {"darkMode": True, "language": "it"},
        "profileDTO": {"name": "<b>x</b>", "bio": text},
    }
    done = await product.users("PUT", f"/{person.id}", json=body, headers=person.auth)
    assert done.status_code == 204
    shown = await product.users("GET", f"/{person.id}")
    assert shown.headers["content-type"] == "application/json"
    assert shown.json()["profile"]["bio"] == text
