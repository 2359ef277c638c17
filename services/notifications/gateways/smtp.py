"""Sends text and HTML emails over SMTP, with one-click unsubscribe headers (RFC 8058)."""

import asyncio
import smtplib
import ssl
import uuid
from email import policy
from email.header import Header
from email.message import EmailMessage
from email.utils import formataddr, formatdate, make_msgid
from typing import Literal, cast

import idna

from services.contracts import texts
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
    ) -> bool:
        """Send an email. Return False if the address is rejected permanently.

        Args:
            address: the recipient.
            content: the subject, body and files.
            unsubscribe_url: the unsubscribe URL, or None for a transactional email.

        Raises:
            UnavailableError: the mail server failed, and the email can be retried.
        """
        if not self._host:
            return False
        message = self.message(address, content, unsubscribe_url)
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

    def message(
        self, address: str, content: EmailContent, unsubscribe_url: str | None
    ) -> EmailMessage:
        """Return an email as a MIME message."""
        message = EmailMessage(policy.default.clone(refold_source="none", cte_type="7bit"))
        message["From"] = formataddr((self._sender_name, self._sender))
        message["To"] = _with_ascii_domain(address)
        if reply_to := _reply_address(content.reply_to):
            message["Reply-To"] = reply_to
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
        _set_body(message, content, self._sender.rpartition("@")[2])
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


def _set_body(message: EmailMessage, content: EmailContent, domain: str) -> None:
    # Content IDs must be unique. Otherwise a client can show the old QR code of an earlier email.
    suffix = f".{uuid.uuid4().hex}@{domain}"
    html = content.html
    for image in content.images:
        html = html.replace(f'src="cid:{image.name}"', f'src="cid:{image.name}{suffix}"')
    message.set_content(content.text)
    message.add_alternative(html, subtype="html")
    html_part = cast("EmailMessage", message.get_body(["html"]))
    for image in content.images:
        maintype, _, subtype = image.media_type.partition("/")
        html_part.add_related(
            image.content,
            maintype,
            subtype,
            cid=f"<{image.name}{suffix}>",
            disposition="inline",
            filename=f"{image.name}.{subtype}",
        )
    for file in content.attachments:
        maintype, _, subtype = file.media_type.partition("/")
        params = {"charset": "utf-8"} if maintype == "text" else None
        message.add_attachment(file.content, maintype, subtype, filename=file.name, params=params)


def _reply_address(address: str) -> str:
    """Return an address in ASCII, or "" if it could add a header or a second recipient."""
    address = _with_ascii_domain(address)
    # The header parser decodes RFC 2047 encoded words, which can contain any character.
    is_plain = address.isascii() and address.isprintable() and "=?" not in address
    return address if is_plain and texts.EMAIL.fullmatch(address) else ""


def _with_ascii_domain(address: str) -> str:
    """IDNA-encode the domain of an email address, for servers without SMTPUTF8."""
    name, _, domain = address.rpartition("@")
    try:
        return f"{name}@{idna.encode(domain, uts46=True).decode()}"
    except idna.IDNAError:
        return address
