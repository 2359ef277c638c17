"""Storage of the mail catcher. Received emails are saved as files and never forwarded."""

import asyncio
import base64
import email
import email.policy
import functools
import time
import uuid
from collections.abc import Iterator
from contextlib import suppress
from email.message import EmailMessage
from pathlib import Path

import msgspec
from aiosmtpd.smtp import SMTP, Envelope, Session

from simulators.mail import reports

MAX_MAILS = 500
MAX_MAIL_BYTES = 5_000_000


class Mail(msgspec.Struct, frozen=True):
    """An email received by the mail catcher."""

    id: str
    received: str
    sender: str
    to: str
    subject: str
    text: str
    html: str
    reply_to: str = ""
    attachments: tuple[str, ...] = ()


class Mailbox:
    """A directory of the most recently received emails.

    Args:
        folder: Holds one `.eml` file per email. File names sort by arrival time.
        reports_url: Receives each bounce and complaint in a POST request, unless it is empty.
    """

    def __init__(self, folder: Path, reports_url: str = "") -> None:
        self._folder = folder
        self._reports_url = reports_url
        self._forwarding: set[asyncio.Task[None]] = set()
        folder.mkdir(parents=True, exist_ok=True)

    def add(self, content: bytes) -> None:
        """Store an email and delete the oldest ones beyond `MAX_MAILS`."""
        name = f"{time.time_ns():020d}-{uuid.uuid4().hex[:8]}.eml"
        # Other threads cache what they read, so they must never see a partial file.
        partial = self._folder / f"{name}.part"
        partial.write_bytes(content)
        partial.rename(self._folder / name)
        for old in sorted(self._folder.glob("*.eml"), key=lambda path: path.name)[:-MAX_MAILS]:
            old.unlink(missing_ok=True)

    def add_report(self, report: bytes) -> None:
        """Store a bounce or a complaint, and forward it in the background."""
        self.add(report)
        if self._reports_url:
            task = asyncio.create_task(reports.forward(self._reports_url, report))
            self._forwarding.add(task)
            task.add_done_callback(self._forwarding.discard)

    def newest(self, *, to: str = "", limit: int = 50) -> list[Mail]:
        """Return the newest emails first, optionally filtered by a substring of the recipient."""
        matches = (mail for mail in self._all() if not to or to.lower() in mail.to.lower())
        return [mail for mail, _ in zip(matches, range(limit), strict=False)]

    def get(self, mail_id: str) -> Mail | None:
        """Return the email with this ID, or None."""
        return next((mail for mail in self._all() if mail.id == mail_id), None)

    def html_with_images(self, mail: Mail) -> str:
        """Return an email's HTML with its inline images as `data:` URLs."""
        html = mail.html
        for part in _parse(self._folder / f"{mail.id}.eml").walk():
            if part.get_content_maintype() == "image" and part["Content-ID"]:
                content = base64.b64encode(part.get_content()).decode()
                url = f"data:{part.get_content_type()};base64,{content}"
                html = html.replace(f'"cid:{part["Content-ID"].strip("<>")}"', f'"{url}"')
        return html

    def attachment(self, mail: Mail, index: int) -> bytes:
        """Return the content of the attachment with this index in `mail.attachments`."""
        parts = list(_parse(self._folder / f"{mail.id}.eml").iter_attachments())
        content = parts[index].get_payload(decode=True)
        return content if isinstance(content, bytes) else b""

    def _all(self) -> Iterator[Mail]:
        for path in sorted(self._folder.glob("*.eml"), reverse=True):
            # `add` may have deleted the oldest files since they were listed.
            with suppress(FileNotFoundError):
                yield _read(path)

    def smtp(self) -> SMTP:
        """Return an SMTP protocol instance that stores every email in this mailbox."""
        return SMTP(_Catcher(self), data_size_limit=MAX_MAIL_BYTES, enable_SMTPUTF8=True)


class _Catcher:
    def __init__(self, mailbox: Mailbox) -> None:
        self._mailbox = mailbox

    async def handle_RCPT(  # noqa: N802 - aiosmtpd's name
        self, _server: SMTP, _session: Session, envelope: Envelope, address: str, _: list[str]
    ) -> str:
        if reports.domain_of(address) == reports.REJECTED_DOMAIN:
            return "550 5.1.1 Recipient address rejected: User unknown"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server: SMTP, _session: Session, envelope: Envelope) -> str:  # noqa: N802 - aiosmtpd's name
        content = envelope.content or b""
        content = content if isinstance(content, bytes) else content.encode()
        if any(reports.domain_of(address) not in reports.BOUNCES for address in envelope.rcpt_tos):
            self._mailbox.add(content)
        for address in envelope.rcpt_tos:
            if report := reports.report_for(envelope.mail_from or "", address, content):
                self._mailbox.add_report(report)
        return "250 OK"


@functools.lru_cache(maxsize=MAX_MAILS)
def _read(path: Path) -> Mail:
    """Parse an email file. Cached, because files never change and parsing all takes seconds."""
    message = _parse(path)
    return Mail(
        id=path.stem,
        received=time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(int(path.stem[:20]) / 1e9)),
        sender=str(message.get("From", "")),
        to=str(message.get("To", "")),
        subject=str(message.get("Subject", "")),
        reply_to=str(message.get("Reply-To", "")),
        text=_body(message, "plain"),
        html=_body(message, "html"),
        attachments=tuple(part.get_filename("") for part in message.iter_attachments()),
    )


def _parse(path: Path) -> EmailMessage:
    return email.message_from_bytes(path.read_bytes(), policy=email.policy.default)


def _body(message: EmailMessage, kind: str) -> str:
    part = message.get_body(preferencelist=(kind,))
    return str(part.get_content()) if part is not None else ""
