"""Mails by SMTP: as plain text and HTML, and with a header by which one click ends them."""

import asyncio
import smtplib
import ssl
from email import policy
from email.header import Header
from email.message import EmailMessage
from email.utils import formataddr, formatdate, make_msgid
from typing import Literal

import idna

from services.contracts.errors import UnavailableError
from services.kit.database_context import DatabaseSettings
from services.kit.runtime import logs
from services.kit.runtime.settings import Port
from services.notifications.application.wording import Words

TIMEOUT_SECONDS = 10.0
# From here on a server refuses for good.
REFUSED = 500

log = logs.get(__name__)


class MailSettings(DatabaseSettings, frozen=True, kw_only=True):
    """Which server takes mails, and from whom they come; without a server none are sent."""

    smtp_host: str = ""
    smtp_port: Port = 25
    smtp_encryption: Literal["None", "StartTLS", "TLS"] = "None"
    smtp_username: str = ""
    smtp_password: str = ""
    mail_sender: str = "nobody@localhost"
    mail_sender_name: str = "EvenToNight"


class SmtpMailer:
    """Sends through one server."""

    def __init__(self, settings: MailSettings) -> None:
        self._host = settings.smtp_host
        self._port = settings.smtp_port
        self._encryption = settings.smtp_encryption
        self._login = settings.smtp_username, settings.smtp_password
        self._sender = settings.mail_sender
        self._sender_name = settings.mail_sender_name

    async def send(
        self, address: str, words: Words, *, stop: str | None, tickets: bytes | None = None
    ) -> bool:
        """Send an email. Return False if the address is rejected permanently.

        Args:
            address: the recipient.
            words: the subject and body.
            stop: the unsubscribe URL, or None for a transactional email.
            tickets: a PDF to attach.

        Raises:
            UnavailableError: it may be taken later.
        """
        if not self._host:
            return False
        message = self._message(address, words, stop)
        if tickets is not None:
            message.add_attachment(tickets, "application", "pdf", filename="tickets.pdf")
        try:
            await asyncio.to_thread(self._hand_over, message)
        except smtplib.SMTPRecipientsRefused as error:
            codes = [code for code, _ in error.recipients.values()]
            if min(codes) < REFUSED:
                raise UnavailableError("the mail server wants to be asked again") from error
            log.info("a mail was refused", codes=codes)
            return False
        except (smtplib.SMTPException, OSError) as error:
            raise UnavailableError("the mail server does not take mails") from error
        return True

    def _message(self, address: str, words: Words, stop: str | None) -> EmailMessage:
        message = EmailMessage(policy.default.clone(refold_source="none", cte_type="7bit"))
        message["From"] = formataddr((self._sender_name, self._sender))
        message["To"] = _with_ascii_domain(address)
        # What looks like an encoded word in a title would be decoded, with line breaks in it.
        subject = " ".join(words.subject.replace("=?", "= ?").splitlines())
        # Raw, because the policy's folding loses the space between two encoded words.
        message.set_raw("Subject", Header(subject, header_name="Subject").encode())
        message["Date"] = formatdate()
        message["Message-ID"] = make_msgid(domain=self._sender.rpartition("@")[2])
        # RFC 8058: programs ask the address themselves, with POST. Raw, because folding would turn
        # an address that is longer than a line into encoded words.
        if stop is not None:
            message.set_raw("List-Unsubscribe", f"<{stop}>")
            message["List-Unsubscribe-Post"] = "List-Unsubscribe=One-Click"
        message["Auto-Submitted"] = "auto-generated"
        message.set_content(words.text)
        message.add_alternative(words.html, subtype="html")
        return message

    def _hand_over(self, message: EmailMessage) -> None:
        with self._connect() as server:
            if self._encryption == "StartTLS":
                server.starttls(context=ssl.create_default_context())
            if self._login[0]:
                server.login(*self._login)
            try:
                server.send_message(message)
            except smtplib.SMTPNotSupportedError as error:  # an address that needs SMTPUTF8
                raise smtplib.SMTPRecipientsRefused({message["To"]: (REFUSED, b"")}) from error

    def _connect(self) -> smtplib.SMTP:
        if self._encryption == "TLS":
            context = ssl.create_default_context()
            return smtplib.SMTP_SSL(
                self._host, self._port, timeout=TIMEOUT_SECONDS, context=context
            )
        return smtplib.SMTP(self._host, self._port, timeout=TIMEOUT_SECONDS)


def _with_ascii_domain(address: str) -> str:
    """Return an address that a server without SMTPUTF8 takes, as far as its domain decides that."""
    name, _, domain = address.rpartition("@")
    try:
        return f"{name}@{idna.encode(domain, uts46=True).decode()}"
    except idna.IDNAError:
        return address
