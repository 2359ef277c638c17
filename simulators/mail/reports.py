"""Bounces and complaints for the recipients of four test domains (docs/campaigns.md).

As with a real server, a report goes only to the envelope sender, and only after the email was
accepted. It contains the original headers, but not the body.
"""

import asyncio
import logging
import uuid
from email.utils import formatdate, make_msgid
from typing import Final

import httpx

HOST: Final = "catcher.test"
REJECTED_DOMAIN: Final = "rejected.test"
COMPLAINT_DOMAIN: Final = "complaint.test"
# The status (RFC 3463) and the remote server's reply, by the domain of the recipient.
BOUNCES: Final = {
    "bounce.test": ("5.1.1", "550 5.1.1 User unknown"),
    "full.test": ("5.2.2", "552 5.2.2 Mailbox full"),
}
RETRY_SECONDS: Final = (1, 5, 30, 120, 0)
TIMEOUT_SECONDS: Final = 10.0

log = logging.getLogger(__name__)


def domain_of(address: str) -> str:
    """Return the domain of an email address in lower case."""
    return address.rpartition("@")[2].lower()


def report_for(sender: str, recipient: str, original: bytes) -> bytes | None:
    """Return the report that an accepted email causes, if any. A null sender gets none."""
    if sender in {"", "<>"}:
        return None
    domain = domain_of(recipient)
    if domain == COMPLAINT_DOMAIN:
        return complaint(sender, recipient, original)
    return bounce(sender, recipient, original, *BOUNCES[domain]) if domain in BOUNCES else None


def bounce(sender: str, recipient: str, original: bytes, status: str, reply: str) -> bytes:
    """Return a delivery status notification (RFC 3464) about a failed delivery."""
    fields = [
        f"Reporting-MTA: dns; {HOST}",
        "",
        f"Final-Recipient: rfc822; {recipient}",
        "Action: failed",
        f"Status: {status}",
        f"Diagnostic-Code: smtp; {reply}",
    ]
    return _report("delivery-status", "Undelivered Mail Returned", sender, fields, original)


def complaint(sender: str, recipient: str, original: bytes) -> bytes:
    """Return an abuse report (RFC 5965). Mailbox providers redact the recipient (RFC 6590)."""
    fields = [
        "Feedback-Type: abuse",
        "User-Agent: MailCatcher/1",
        "Version: 1",
        f"Original-Mail-From: <{sender}>",
    ]
    redacted = original.replace(recipient.encode(), f"redacted@{domain_of(recipient)}".encode())
    return _report("feedback-report", "Abuse report", sender, fields, redacted)


def _report(kind: str, subject: str, to: str, fields: list[str], original: bytes) -> bytes:
    boundary = uuid.uuid4().hex
    lines = [
        "Return-Path: <>",
        f"From: MAILER-DAEMON@{HOST}",
        f"To: {to}",
        f"Subject: {subject}",
        f"Date: {formatdate()}",
        f"Message-ID: {make_msgid(domain=HOST)}",
        "Auto-Submitted: auto-replied",
        "MIME-Version: 1.0",
        f'Content-Type: multipart/report; report-type={kind}; boundary="{boundary}"',
        "",
        f"--{boundary}",
        "Content-Type: text/plain",
        "",
        f"This is a report from the mail system at {HOST}.",
        f"--{boundary}",
        f"Content-Type: message/{kind}",
        "",
        *fields,
        "",
        f"--{boundary}",
        "Content-Type: text/rfc822-headers",
        "",
        "",
    ]
    headers = original.partition(b"\r\n\r\n")[0]
    return "\r\n".join(lines).encode() + headers + f"\r\n\r\n--{boundary}--\r\n".encode()


async def forward(url: str, report: bytes) -> None:
    """Post a report to a URL and retry after a failure, like a mail server's pipe transport."""
    async with httpx.AsyncClient(timeout=TIMEOUT_SECONDS, trust_env=False) as client:
        for delay in RETRY_SECONDS:
            try:
                headers = {"Content-Type": "message/rfc822"}
                (await client.post(url, content=report, headers=headers)).raise_for_status()
            except httpx.HTTPError as error:
                log.warning("report not forwarded: %r", error)
                await asyncio.sleep(delay)
            else:
                return
