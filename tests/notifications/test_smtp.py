"""Connection reuse against an SMTP server that closes connections and enforces limits."""

import asyncio
import email.policy
from collections.abc import AsyncIterator

import pytest

from client import eventually
from notifications.test_mails import mailer
from services.contracts.errors import UnavailableError
from services.notifications.domain import EmailContent, EmailFile
from services.notifications.gateways import smtp
from services.notifications.gateways.smtp import SmtpMailer
from stand_ins.mail_server import HANG_UP, StrictRelay, strict_relay

CONTENT = EmailContent("Notte", "text", "<p>text</p>")


@pytest.fixture
async def relay() -> AsyncIterator[StrictRelay]:
    async with strict_relay() as server:
        yield server


@pytest.fixture
async def sender(relay: StrictRelay) -> AsyncIterator[SmtpMailer]:
    pool = mailer(relay.port)
    yield pool
    await pool.close()


async def send(sender: SmtpMailer, name: object, content: EmailContent = CONTENT) -> bool:
    return await sender.send(f"{name}@example.com", content, unsubscribe_url=None)


async def test_concurrent_emails_share_the_configured_connections(relay: StrictRelay) -> None:
    # More connections than the default executor of a small machine has threads.
    sender = mailer(relay.port, connections=12)
    relay.is_accepting.clear()
    results = asyncio.gather(*(send(sender, number) for number in range(40)))
    await relay.until_waiting(12)
    relay.is_accepting.set()
    assert all(await results)
    await sender.close()
    assert sorted(map(int, relay.names)) == list(range(40))
    assert relay.connection_count == 12


@pytest.mark.parametrize(
    ("step", "reply"),
    [
        ("MAIL", HANG_UP),
        ("MAIL", "421 4.7.0 Too many messages"),
        ("MAIL", "554 5.7.0 Too many messages"),
        ("RCPT", "452 4.5.3 Too many recipients"),
        ("RCPT", "550 5.5.3 Too many recipients"),
        ("DATA", "421 4.7.0 Too many messages"),
    ],
)
async def test_limit_per_connection_loses_and_repeats_no_email(
    relay: StrictRelay, sender: SmtpMailer, step: str, reply: str
) -> None:
    relay.limit = 2, step, reply
    for number in range(5):
        assert await send(sender, number)
    assert (relay.names, relay.connection_count) == (list("01234"), 3)


async def test_connection_that_the_server_closed_is_replaced(
    relay: StrictRelay, sender: SmtpMailer
) -> None:
    assert await send(sender, "anna")
    relay.disconnect()
    assert await send(sender, "bruno")
    assert (relay.names, relay.connection_count) == (["anna", "bruno"], 2)


async def test_email_without_confirmation_is_not_repeated_immediately(
    relay: StrictRelay, sender: SmtpMailer
) -> None:
    relay.limit = 1, "DATA", HANG_UP
    assert await send(sender, "anna")
    with pytest.raises(UnavailableError):
        await send(sender, "bruno")
    assert (relay.names, relay.connection_count) == (["anna"], 1)


async def test_failure_on_new_connection_is_final(relay: StrictRelay, sender: SmtpMailer) -> None:
    assert await send(sender, "anna")
    relay.limit = 0, "RCPT", "550 5.1.1 No such user"
    assert not await send(sender, "nobody")
    relay.limit = 0, "RCPT", "451 4.7.1 Try again later"
    with pytest.raises(UnavailableError):
        await send(sender, "bruno")
    relay.limit = None
    assert await send(sender, "carla")
    assert (relay.names, relay.connection_count) == (["anna", "carla"], 4)


async def test_idle_connection_is_closed(
    relay: StrictRelay, sender: SmtpMailer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(smtp, "IDLE_SECONDS", 0)
    assert await send(sender, "anna")

    async def has_quit() -> bool:
        return relay.quit_count == 1

    await eventually(has_quit)


async def test_message_arrives_unchanged(relay: StrictRelay, sender: SmtpMailer) -> None:
    text = f".\n..dots\r\nFrom =_ spaces  \n{'è' * 2_000}\n"
    image = EmailFile("code", "image/png", bytes(range(256)) * 9)
    pdf = EmailFile("tickets.pdf", "application/pdf", b"%PDF\r\n.\r\n")
    content = EmailContent("Notte", text, '<img src="cid:code">', images=[image], attachments=[pdf])
    assert await send(sender, "zoë", content)
    (raw,) = relay.messages
    assert b"\n" not in raw.replace(b"\r\n", b"")
    assert b"To: zo\xc3\xab@example.com\r\n" in raw
    message = email.message_from_bytes(raw, policy=email.policy.default)
    parts = {part.get_content_type(): part for part in message.walk()}
    assert [part.defects for part in parts.values()] == [[]] * 7
    assert parts["text/plain"].get_content().splitlines() == text.splitlines()
    assert parts["image/png"].get_content() == image.content
    assert parts["image/png"]["Content-ID"].strip("<>") in parts["text/html"].get_content()
    assert parts["application/pdf"].get_content() == pdf.content
    assert [part.get_filename() for part in message.iter_attachments()] == ["tickets.pdf"]
