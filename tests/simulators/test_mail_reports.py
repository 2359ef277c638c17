"""The bounces and complaints of the mail catcher."""

import asyncio
import smtplib
from pathlib import Path

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from services.notifications.gateways.mail_reports import classify
from simulators.mail.mailbox import Mailbox


async def test_catcher_rejects_bounces_and_complains_by_domain(tmp_path: Path) -> None:
    forwarded = asyncio.Queue[bytes]()

    async def receive(request: web.Request) -> web.Response:
        forwarded.put_nowait(await request.read())
        return web.Response(status=204)

    app = web.Application()
    app.router.add_post("/", receive)
    async with TestServer(app) as endpoint:
        mailbox = Mailbox(tmp_path, str(endpoint.make_url("/")))
        server = await asyncio.get_running_loop().create_server(mailbox.smtp, "127.0.0.1", 0)

        def send(sender: str, recipient: str) -> None:
            host, port = server.sockets[0].getsockname()
            with smtplib.SMTP(host, port, "test", timeout=30) as client:
                client.sendmail(sender, recipient, f"To: {recipient}\r\n\r\nText")

        with pytest.raises(smtplib.SMTPRecipientsRefused):
            await asyncio.to_thread(send, "b@example.com", "ada@rejected.test")
        await asyncio.to_thread(send, "", "null@bounce.test")
        for domain, kind in (("bounce", "bounce"), ("full", None), ("complaint", "complaint")):
            await asyncio.to_thread(send, "b+tag@example.com", f"ada@{domain}.test")
            assert classify(await asyncio.wait_for(forwarded.get(), 30)) == kind
        server.close()
    recipients = sorted(mail.to for mail in mailbox.newest())
    assert recipients == ["ada@complaint.test", *["b+tag@example.com"] * 3]
