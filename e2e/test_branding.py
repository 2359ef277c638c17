"""A change of the branding on a running cluster, as a buyer sees it."""

import html
import io
import json
import zipfile
from urllib.parse import urlsplit

import pypdfium2
import pytest

from client import eventually, picture
from cluster.resource_samples import BRANDING
from e2e.cluster import GatewayClient, Object
from e2e.faults import Faults
from e2e.installation import Installation
from e2e.journey import prepare_purchase, publish_event

pytestmark = pytest.mark.long

NAME = "Onda Notturna"
OLD_NAME = "EvenToNight"


async def read(public: GatewayClient, path: str, service: str = "") -> str:
    response = await public("GET", path, service=service)
    assert response.status_code == 200, (path, response.text)
    return response.text


async def buy_ticket(public: GatewayClient, member: Object, body: Object) -> tuple[str, str]:
    """Pay for a ticket. Return its ID and the payment page."""
    auth = {"Authorization": f"Bearer {member['accessToken']}"}
    path = "/checkout-sessions"
    checkout = await public("POST", path, service="ticketing", json=body, headers=auth)
    assert checkout.status_code == 201, checkout.text
    path = urlsplit(checkout.json()["redirectUrl"]).path
    payment_page = await read(public, path, "payments")
    assert (await public("POST", path, service="payments", data={"do": "pay"})).status_code == 303

    async def active_ticket() -> str:
        path = f"/users/{member['id']}/tickets"
        tickets = (await public("GET", path, service="ticketing", headers=auth)).json()["items"]
        return next((item["id"] for item in tickets if item["status"]["value"] == "ACTIVE"), "")

    return await eventually(active_ticket), payment_page


async def ticket_files(public: GatewayClient, member: Object, ticket_id: str) -> dict[str, str]:
    """Return the texts in a ticket's PDF and in its Apple Wallet pass."""

    async def download(kind: str) -> bytes:
        auth = {"Authorization": f"Bearer {member['accessToken']}"}
        path = f"/tickets/{ticket_id}/{kind}"
        response = await public("GET", path, service="ticketing", headers=auth)
        assert response.status_code == 200, response.text
        return response.content

    pdf = pypdfium2.PdfDocument(await download("pdf"))
    with zipfile.ZipFile(io.BytesIO(await download("pkpass"))) as package:
        wallet_pass = package.read("pass.json").decode()
    return {
        "PDF": pdf[0].get_textpage().get_text_range() + str(pdf.get_metadata_dict()),
        "pass": wallet_pass,
    }


async def emails(public: GatewayClient, member: Object) -> dict[str, str]:
    """Wait for Keycloak's verification email and the ticket. Return all emails by subject."""

    async def caught() -> list[Object]:
        query = {"to": f"{member['username']}@example.com"}
        mails: list[Object] = (await public("GET", "/api", service="mail", params=query)).json()
        has_ticket = any(mail["attachments"] for mail in mails)
        has_verification = any("action-token" in mail["text"] for mail in mails)
        return mails if has_ticket and has_verification else []

    return {mail["subject"]: str(mail) for mail in await eventually(caught)}


async def test_changed_branding_replaces_the_name_everywhere(
    etn: Installation, public: GatewayClient
) -> None:
    organizer = await public.register("organization")
    event_id = await publish_event(public, organizer, "Notte", picture())
    event = json.loads(await read(public, f"/api/events/{event_id}"))
    # The page is requested before the change, so that a stale cache would be noticed.
    event_page = f"/it/events/{event['slug']}"
    assert OLD_NAME in await read(public, event_page)

    async with Faults(etn, public) as faults:
        etn.change("branding", {**BRANDING, "name": NAME}, "add")
        faults.age_certificate()  # This enables Apple Wallet, and waits for the rollout.
        member = await public.register()
        body = await prepare_purchase(public, organizer, member, event_id, quantity=1)
        ticket_id, payment_page = await buy_ticket(public, member, body)
        outputs = await ticket_files(public, member, ticket_id) | await emails(public, member)
        for path in ("/it", "/de/explore", event_page, "/app.webmanifest"):
            outputs[path] = await read(public, path)
        dead_link = "/realms/eventonight/login-actions/action-token?key=a"
        outputs["Keycloak"] = (await public("GET", dead_link, service="auth")).text

    assert [name for name, text in outputs.items() if NAME not in html.unescape(text)] == []
    assert [name for name, text in outputs.items() if OLD_NAME in text] == []
    assert OLD_NAME not in payment_page
