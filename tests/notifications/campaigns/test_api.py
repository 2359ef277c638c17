"""A campaign through the routes of the real services, with the mail catcher as the SMTP server."""

import asyncio
import re
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from client import eventually
from in_process.backend import Backend, running
from notifications.campaigns.steps import call, import_subscribers, send_campaign, verify_organizer
from servers import Servers
from simulators.mail.mailbox import Mailbox
from teams.steps import verified

SERVICES = ("users", "events", "media", "ticketing", "notifications")


@pytest.fixture
async def site_with_mail(
    servers: Servers, tmp_path: Path
) -> AsyncIterator[tuple[Backend, Mailbox]]:
    mailbox: Mailbox
    loop = asyncio.get_running_loop()
    catcher = await loop.create_server(lambda: mailbox.smtp(), "127.0.0.1", 0)  # noqa: PLW0108
    settings = {
        "SMTP_HOST": "127.0.0.1",
        "SMTP_PORT": str(catcher.sockets[0].getsockname()[1]),
        "CAMPAIGN_BOUNCE_ADDRESS": "bounces@example.com",
        "CAMPAIGN_EMAILS_PER_MINUTE": "60000",
    }
    async with running(servers, SERVICES, settings=settings) as backend:
        mailbox = Mailbox(tmp_path, f"{backend.servers.url('notifications')}/mail-reports")
        yield backend, mailbox
    catcher.close()


async def test_reports_and_unsubscriptions_shrink_the_audience_and_pause_the_sender(
    site_with_mail: tuple[Backend, Mailbox],
) -> None:
    backend, mailbox = site_with_mail
    club = await verified(backend, "organization")
    admin = await backend.administrator()
    await verify_organizer(backend, club, admin)
    event_id = await backend.create_event(club)
    domains = ["example.com", "full.test", "rejected.test", "bounce.test", "complaint.test"]
    await import_subscribers(backend, club, [f"ada@{domain}" for domain in domains])

    async def send(**expected: int) -> str:
        campaign_id = await send_campaign(backend, club, event_id)

        async def has_counts() -> bool:
            campaign = await call(backend, club, f"GET /campaigns/{campaign_id}")
            return bool(campaign["counts"].items() >= expected.items())

        await eventually(has_counts, every=0.05)
        return campaign_id

    campaign_id = await send(sent=5, bounces=2, complaints=1)
    (mail,) = mailbox.newest(to="ada@example.com")
    assert f"/events/{event_id}?source=campaign&campaign={campaign_id}" in mail.text
    assert "Via Roma 1" in mail.text
    (url,) = re.findall(r"Unsubscribe: (\S+)", mail.text)
    path = urlsplit(url).path.removeprefix("/api/ticketing")
    assert (
        await backend.ticketing("POST", path, data={"List-Unsubscribe": "One-Click"})
    ).is_success

    await import_subscribers(backend, club, ["bo@complaint.test", "cy@complaint.test"])
    await send(recipients=3, complaints=2)

    async def notices() -> Any:
        return [mail for mail in mailbox.newest(to=club.email) if "as spam" in mail.text]

    await eventually(notices, every=0.05)
    (paused,) = (await call(backend, admin, "GET /admin/paused-senders"))["items"]
    assert (paused["organizationId"], paused["complaints"]) == (club.id, 3)
    path = f"/admin/paused-senders/{club.id}/resumption"
    assert (await backend.notifications("POST", path, headers=admin.auth)).status_code == 204
    assert "pauseReason" not in await call(backend, club, "GET /campaigns/setup")
