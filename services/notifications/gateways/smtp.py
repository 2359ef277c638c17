"""Sends emails over a pool of SMTP connections (ADR 114)."""

import asyncio
import smtplib
import ssl
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Annotated, Literal

import msgspec

from services.contracts.addresses import with_ascii_domain
from services.contracts.errors import UnavailableError
from services.kit.database_context import DatabaseSettings
from services.kit.runtime import logs
from services.kit.runtime.metrics import Counter
from services.kit.runtime.settings import Port
from services.notifications.domain import EmailContent
from services.notifications.gateways import mime

TIMEOUT_SECONDS = 10.0
# Servers scan an email before they confirm it. Giving up too early duplicates it (RFC 1047).
DATA_TIMEOUT_SECONDS = 30.0
# An unused connection is closed after this time, because it counts towards the server's limits.
IDLE_SECONDS = 5.0
# SMTP reply codes in this range are successes, and those from 500 up are permanent failures.
SUCCESS = range(200, 300)
PERMANENT_FAILURE = 500

OPENED_CONNECTIONS = Counter(
    "eventonight_smtp_connections_total", "Attempts to open a connection to the SMTP server."
)
log = logs.get(__name__)

Connections = Annotated[int, msgspec.Meta(ge=1, le=64)]


class MailSettings(DatabaseSettings, frozen=True, kw_only=True):
    """SMTP server, connections per lane and sender. No email is sent if `smtp_host` is empty."""

    smtp_host: str = ""
    smtp_port: Port = 25
    smtp_encryption: Literal["None", "StartTLS", "TLS"] = "None"
    smtp_username: str = ""
    smtp_password: str = ""
    smtp_code_connections: Connections = 8
    smtp_ticket_connections: Connections = 8
    smtp_bulk_connections: Connections = 4
    smtp_campaign_connections: Connections = 2
    mail_sender: str = "nobody@localhost"
    mail_sender_name: str = ""
    campaign_emails_per_minute: Annotated[int, msgspec.Meta(ge=1, le=60_000)] = 600
    campaign_sender: str = ""
    campaign_bounce_address: str = ""


class SmtpMailer:
    """Sends emails through the configured SMTP server, over at most `connections` connections."""

    def __init__(self, settings: MailSettings, connections: int) -> None:
        self._settings = settings
        self._slots = asyncio.Semaphore(connections)
        # The event loop's default executor has few threads, and all lanes would share them.
        self._threads = ThreadPoolExecutor(connections, thread_name_prefix="smtp")
        self._idle: dict[_Connection, asyncio.TimerHandle] = {}
        # Loading the CA certificates takes more CPU time than sending an email, so do it once.
        is_encrypted = settings.smtp_encryption != "None"
        self._tls_context = ssl.create_default_context() if is_encrypted else None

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
        if not self._settings.smtp_host:
            return False
        message = self.message(address, content, unsubscribe_url)
        try:
            await self.submit(self._settings.mail_sender, address, message)
        except smtplib.SMTPRecipientsRefused as error:
            codes = [code for code, _ in error.recipients.values()]
            if min(codes) < PERMANENT_FAILURE:
                raise UnavailableError("SMTP server deferred the recipient") from error
            log.info("email rejected permanently", codes=codes)
            return False
        except OSError as error:
            # The server's text can contain the address, so only its reply code is reported.
            cause = getattr(error, "smtp_code", type(error).__name__)
            raise UnavailableError(f"SMTP delivery failed: {cause}") from error
        return True

    def message(self, address: str, content: EmailContent, unsubscribe_url: str | None) -> bytes:
        """Return an email as a MIME message."""
        return mime.encode(
            content,
            sender=self._settings.mail_sender,
            sender_name=self._settings.mail_sender_name or self._settings.branding.name,
            recipient=with_ascii_domain(address),
            unsubscribe_url=unsubscribe_url,
        )

    async def close(self) -> None:
        """Close the idle connections."""
        await asyncio.gather(*map(self._close_idle, list(self._idle)))

    async def submit(self, return_path: str, address: str, message: bytes) -> None:
        """Send a MIME message, and raise `OSError` unless the server confirms it."""
        recipient = with_ascii_domain(address)
        loop = asyncio.get_running_loop()
        async with self._slots:
            connection = self._take_idle() or _Connection(self._settings, self._tls_context)
            # A connection that fails closes itself, and does not return to the pool.
            await loop.run_in_executor(
                self._threads, connection.send, return_path, recipient, message
            )
            self._idle[connection] = loop.call_later(IDLE_SECONDS, self._close_idle, connection)

    def _take_idle(self) -> "_Connection | None":
        """Take the most recently used connection, so that surplus connections expire."""
        if not self._idle:
            return None
        connection, timer = self._idle.popitem()
        timer.cancel()
        return connection

    def _close_idle(self, connection: "_Connection") -> asyncio.Future[None]:
        self._idle.pop(connection).cancel()
        return asyncio.get_running_loop().run_in_executor(self._threads, connection.close)


class _UnconfirmedError(smtplib.SMTPException):
    """The connection broke during the DATA command, so the server may have accepted the email."""


class _Connection:
    """An SMTP connection that opens on first use. Its methods block."""

    def __init__(self, settings: MailSettings, tls_context: ssl.SSLContext | None) -> None:
        self._settings = settings
        self._tls_context = tls_context
        self._server: smtplib.SMTP | None = None

    def send(self, return_path: str, recipient: str, message: bytes) -> None:
        """Send an email, and raise `OSError` unless the server confirms it.

        Servers close idle connections and limit the emails per connection, with no standard reply.
        Any failure on a used connection is therefore repeated once on a new connection, unless the
        server may have accepted the email.
        """
        was_used = self._server is not None
        try:
            self._attempt(return_path, recipient, message)
        except OSError as error:
            if not was_used or isinstance(error, _UnconfirmedError):
                raise
            self._attempt(return_path, recipient, message)

    def close(self) -> None:
        """End the session. An error is ignored, because no email depends on it."""
        if self._server is not None:
            with suppress(OSError):
                self._server.quit()
            self._server.close()
            self._server = None

    def _attempt(self, return_path: str, recipient: str, message: bytes) -> None:
        try:
            server = self._server or self._open()
            _send_envelope(server, return_path, recipient, len(message))
            _send_data(server, message)
        except BaseException:
            self.close()
            raise

    def _open(self) -> smtplib.SMTP:
        OPENED_CONNECTIONS.inc()
        settings = self._settings
        address = settings.smtp_host, settings.smtp_port
        if settings.smtp_encryption == "TLS":
            self._server = smtplib.SMTP_SSL(
                *address, timeout=TIMEOUT_SECONDS, context=self._tls_context
            )
        else:
            self._server = smtplib.SMTP(*address, timeout=TIMEOUT_SECONDS)
        if settings.smtp_encryption == "StartTLS":
            self._server.starttls(context=self._tls_context)
        if settings.smtp_username:
            self._server.login(settings.smtp_username, settings.smtp_password)
        self._server.ehlo_or_helo_if_needed()
        return self._server


def _send_envelope(server: smtplib.SMTP, sender: str, recipient: str, size: int) -> None:
    options = [f"SIZE={size}"] if server.has_extn("size") else []
    if not recipient.isascii():
        if not server.has_extn("smtputf8"):
            raise smtplib.SMTPRecipientsRefused({recipient: (PERMANENT_FAILURE, b"")})
        options += ["SMTPUTF8", "BODY=8BITMIME"]
    code, text = server.mail(sender, options)
    if code not in SUCCESS:
        raise smtplib.SMTPSenderRefused(code, text, sender)
    code, text = server.rcpt(recipient)
    if code not in SUCCESS:
        raise smtplib.SMTPRecipientsRefused({recipient: (code, text)})


def _send_data(server: smtplib.SMTP, message: bytes) -> None:
    _set_timeout(server, DATA_TIMEOUT_SECONDS)
    try:
        code, text = server.data(message)
    except smtplib.SMTPDataError:  # The server rejected the command and received no content.
        raise
    except OSError as error:
        raise _UnconfirmedError from error
    finally:
        _set_timeout(server, TIMEOUT_SECONDS)
    if code not in SUCCESS:
        raise smtplib.SMTPDataError(code, text)


def _set_timeout(server: smtplib.SMTP, seconds: float) -> None:
    if server.sock is not None:
        server.sock.settimeout(seconds)
