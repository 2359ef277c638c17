"""Sends campaign emails with a return path that identifies the delivery (ADR 128)."""

import smtplib

from services.contracts.addresses import with_ascii_domain
from services.contracts.errors import UnavailableError
from services.notifications.application.campaigns.ports import Submission
from services.notifications.domain import EmailContent
from services.notifications.gateways import mime
from services.notifications.gateways.mail_reports import Cause, cause_of
from services.notifications.gateways.smtp import PERMANENT_FAILURE, MailSettings, SmtpMailer


class SmtpCampaignMailer:
    """Sends over a pool of connections that no other email uses."""

    def __init__(self, settings: MailSettings) -> None:
        self._smtp = SmtpMailer(settings, settings.smtp_campaign_connections)
        self._sender = settings.campaign_sender or settings.mail_sender
        self._bounce_address = settings.campaign_bounce_address

    async def send(
        self,
        address: str,
        content: EmailContent,
        *,
        sender_name: str,
        unsubscribe_url: str | None,
        token: str | None,
    ) -> Submission:
        """Send an email. A test email has neither an unsubscribe URL nor a token.

        Raises:
            UnavailableError: the server failed, or rejected the email through no fault of the
                recipient.
        """
        message = mime.encode(
            content,
            sender=self._sender,
            sender_name=sender_name,
            recipient=with_ascii_domain(address),
            unsubscribe_url=unsubscribe_url,
            # The token is not in the Message-ID, because replies would show it to the organizer.
            headers=[("Precedence", "bulk"), ("X-Delivery-Token", token)] if token else [],
        )
        try:
            await self._smtp.submit(self._return_path(token), address, message)
        except smtplib.SMTPRecipientsRefused as error:
            ((code, reply),) = error.recipients.values()
            # `SmtpMailer` makes up this rejection if the address needs SMTPUTF8.
            return (
                "undeliverable" if not reply and not address.isascii() else _rejected(code, reply)
            )
        except smtplib.SMTPDataError as error:
            return _rejected(error.smtp_code, error.smtp_error)
        except OSError as error:
            cause = getattr(error, "smtp_code", type(error).__name__)
            raise UnavailableError(f"SMTP delivery failed: {cause}") from error
        return "accepted"

    async def close(self) -> None:
        """Close the idle connections."""
        await self._smtp.close()

    def _return_path(self, token: str | None) -> str:
        if token and self._bounce_address:
            return self._bounce_address.replace("@", f"+{token}@")
        return self._bounce_address or self._sender


def _rejected(code: int, reply: bytes | str) -> Submission:
    text = reply if isinstance(reply, str) else reply.decode("latin-1")
    cause = cause_of(text) if code >= PERMANENT_FAILURE else Cause.OTHER
    if cause is Cause.OTHER:
        # The server's text can contain the address, so only its reply code is reported.
        raise UnavailableError(f"SMTP delivery failed: {code}")
    return "bad-address" if cause is Cause.BAD_ADDRESS else "undeliverable"
