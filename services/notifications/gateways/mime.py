"""Encodes emails as MIME messages, with one-click unsubscribe headers (RFC 8058)."""

import uuid
from collections.abc import Sequence
from email import policy
from email.header import Header
from email.message import EmailMessage
from email.utils import formataddr, formatdate, make_msgid
from typing import cast

from services.contracts import texts
from services.contracts.addresses import with_ascii_domain
from services.notifications.domain import EmailContent

POLICY = policy.SMTP.clone(refold_source="none", cte_type="7bit")


def encode(
    content: EmailContent,
    *,
    sender: str,
    sender_name: str,
    recipient: str,
    unsubscribe_url: str | None,
    headers: Sequence[tuple[str, str]] = (),
) -> bytes:
    """Return an email as a MIME message. It is ASCII unless the recipient's address is not."""
    domain = sender.rpartition("@")[2]
    message = EmailMessage(POLICY.clone(utf8=not recipient.isascii()))
    # Set the header raw, because folding drops the quotes of a long name, which can add an address.
    message.set_raw("From", _mailbox(sender_name, sender))
    message["To"] = recipient
    if reply_to := _reply_address(content.reply_to):
        message["Reply-To"] = reply_to
    # Break up RFC 2047 encoded words in the subject, which could inject header lines.
    subject = " ".join(content.subject.replace("=?", "= ?").splitlines())
    # Set the subject raw, because header folding drops the space between encoded words.
    message.set_raw("Subject", Header(subject, header_name="Subject").encode())
    message["Date"] = formatdate()
    message["Message-ID"] = make_msgid(domain=domain)
    # Set the unsubscribe URL raw, because header folding turns a long URL into encoded words.
    if unsubscribe_url is not None:
        message.set_raw("List-Unsubscribe", f"<{unsubscribe_url}>")
        message["List-Unsubscribe-Post"] = "List-Unsubscribe=One-Click"
    message["Auto-Submitted"] = "auto-generated"
    for header, value in headers:
        message[header] = value
    _set_body(message, content, domain)
    return message.as_bytes()


def _mailbox(name: str, address: str) -> str:
    name = " ".join(name.replace("=?", "= ?").split())
    if name.isascii():
        return formataddr((name, address))
    return f"{Header(name, 'utf-8', header_name='From').encode()}\n <{address}>"


def _reply_address(address: str) -> str:
    """Return an address in ASCII, or "" if it could add a header or a second recipient."""
    address = with_ascii_domain(address)
    # The header parser decodes RFC 2047 encoded words, which can contain any character.
    is_plain = address.isascii() and address.isprintable() and "=?" not in address
    return address if is_plain and texts.EMAIL.fullmatch(address) else ""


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
