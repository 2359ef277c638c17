"""Sends text and HTML emails over SMTP, with one-click unsubscribe headers (RFC 8058)."""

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
from services.notifications.domain import EmailContent

TIMEOUT_SECONDS = 10.0
# SMTP reply codes from 500 up are permanent failures.
PERMANENT_FAILURE = 500

log = logs.get(__name__)


class MailSettings(DatabaseSettings, frozen=True, kw_only=True):
    """SMTP server and sender address. No email is sent if `smtp_host` is empty."""

    smtp_host: str = ""
    smtp_port: Port = 25
    smtp_encryption: Literal["None", "StartTLS", "TLS"] = "None"
    smtp_username: str = ""
    smtp_password: str = ""
    mail_sender: str = "nobody@localhost"
    mail_sender_name: str = "EvenToNight"


class SmtpMailer:
    """Sends emails through the configured SMTP server."""

    def __init__(self, settings: MailSettings) -> None:
        self._host = settings.smtp_host
        self._port = settings.smtp_port
        self._encryption = settings.smtp_encryption
        self._login = settings.smtp_username, settings.smtp_password
        self._sender = settings.mail_sender
        self._sender_name = settings.mail_sender_name
        # Loading the CA certificates takes more CPU time than sending an email, so do it once.
        self._tls_context = None if self._encryption == "None" else ssl.create_default_context()

    async def send(
        self,
        address: str,
        content: EmailContent,
        *,
        unsubscribe_url: str | None,
        tickets: bytes | None = None,
    ) -> bool:
        """Send an email. Return False if the address is rejected permanently.

        Args:
            address: the recipient.
            content: the subject and body.
            unsubscribe_url: the unsubscribe URL, or None for a transactional email.
            tickets: a PDF to attach.

        Raises:
            UnavailableError: the mail server failed, and the email can be retried.
        """
        if not self._host:
            return False
        message = self._message(address, content, unsubscribe_url)
        if tickets is not None:
            message.add_attachment(tickets, "application", "pdf", filename="tickets.pdf")
        try:
            await asyncio.to_thread(self._submit, message)
        except smtplib.SMTPRecipientsRefused as error:
            codes = [code for code, _ in error.recipients.values()]
            if min(codes) < PERMANENT_FAILURE:
                raise UnavailableError("SMTP server deferred the recipient") from error
            log.info("email rejected permanently", codes=codes)
            return False
        except (smtplib.SMTPException, OSError) as error:
            raise UnavailableError("SMTP delivery failed") from error
        return True

    def _message(
        self, address: str, content: EmailContent, unsubscribe_url: str | None
    ) -> EmailMessage:
        message = EmailMessage(policy.default.clone(refold_source="none", cte_type="7bit"))
        message["From"] = formataddr((self._sender_name, self._sender))
        message["To"] = _with_ascii_domain(address)
        # Break up RFC 2047 encoded words in the subject, which could inject header lines.
        subject = " ".join(content.subject.replace("=?", "= ?").splitlines())
        # Set the subject raw, because header folding drops the space between encoded words.
        message.set_raw("Subject", Header(subject, header_name="Subject").encode())
        message["Date"] = formatdate()
        message["Message-ID"] = make_msgid(domain=self._sender.rpartition("@")[2])
        # Set the unsubscribe URL raw, because header folding turns a long URL into encoded words.
        if unsubscribe_url is not None:
            message.set_raw("List-Unsubscribe", f"<{unsubscribe_url}>")
            message["List-Unsubscribe-Post"] = "List-Unsubscribe=One-Click"
        message["Auto-Submitted"] = "auto-generated"
        message.set_content(content.text)
        message.add_alternative(content.html, subtype="html")
        return message

    def _submit(self, message: EmailMessage) -> None:
        with self._connect() as server:
            if self._encryption == "StartTLS":
                server.starttls(context=self._tls_context)
            if self._login[0]:
                server.login(*self._login)
            try:
                server.send_message(message)
            except smtplib.SMTPNotSupportedError as error:  # The address requires SMTPUTF8.
                raise smtplib.SMTPRecipientsRefused(
                    {message["To"]: (PERMANENT_FAILURE, b"")}
                ) from error

    def _connect(self) -> smtplib.SMTP:
        if self._encryption == "TLS":
            return smtplib.SMTP_SSL(
                self._host, self._port, timeout=TIMEOUT_SECONDS, context=self._tls_context
            )
        return smtplib.SMTP(self._host, self._port, timeout=TIMEOUT_SECONDS)


def _with_ascii_domain(address: str) -> str:
    """IDNA-encode the domain of an email address, for servers without SMTPUTF8."""
    name, _, domain = address.rpartition("@")
    try:
        return f"{name}@{idna.encode(domain, uts46=True).decode()}"
    except idna.IDNAError:
        return address
