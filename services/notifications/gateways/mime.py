"""Encodes emails as MIME messages, with one-click unsubscribe headers (RFC 8058).

The `email` package encodes the headers, which contain users' texts. This module assembles the body,
because the package copies attachments line by line, which costs more than rendering a ticket.
"""

import base64
import binascii
import uuid
from collections.abc import Sequence
from email import policy
from email.header import Header
from email.message import EmailMessage
from email.utils import formataddr, formatdate, make_msgid

import idna

from services.contracts import texts
from services.notifications.domain import EmailContent, EmailFile

CRLF = b"\r\n"
HEADER_POLICY = policy.SMTP.clone(refold_source="none", cte_type="7bit")


def encode(
    content: EmailContent,
    *,
    sender: str,
    sender_name: str,
    recipient: str,
    unsubscribe_url: str | None,
) -> bytes:
    """Return an email as a MIME message. It is ASCII unless the recipient's address is not."""
    domain = sender.rpartition("@")[2]
    headers = EmailMessage(HEADER_POLICY.clone(utf8=not recipient.isascii()))
    headers["From"] = formataddr((sender_name, sender))
    headers["To"] = recipient
    if reply_to := _reply_address(content.reply_to):
        headers["Reply-To"] = reply_to
    # Break up RFC 2047 encoded words in the subject, which could inject header lines.
    subject = " ".join(content.subject.replace("=?", "= ?").splitlines())
    # Set the subject raw, because header folding drops the space between encoded words.
    headers.set_raw("Subject", Header(subject, header_name="Subject").encode())
    headers["Date"] = formatdate()
    headers["Message-ID"] = make_msgid(domain=domain)
    # Set the unsubscribe URL raw, because header folding turns a long URL into encoded words.
    if unsubscribe_url is not None:
        headers.set_raw("List-Unsubscribe", f"<{unsubscribe_url}>")
        headers["List-Unsubscribe-Post"] = "List-Unsubscribe=One-Click"
    headers["Auto-Submitted"] = "auto-generated"
    headers["MIME-Version"] = "1.0"
    # The body starts with its own header, which replaces the empty line after these headers.
    return headers.as_bytes().removesuffix(CRLF) + _body(content, domain)


def with_ascii_domain(address: str) -> str:
    """IDNA-encode the domain of an email address, for servers without SMTPUTF8."""
    name, _, domain = address.rpartition("@")
    try:
        return f"{name}@{idna.encode(domain, uts46=True).decode()}"
    except idna.IDNAError:
        return address


def _reply_address(address: str) -> str:
    """Return an address in ASCII, or "" if it could add a header or a second recipient."""
    address = with_ascii_domain(address)
    # The header parser decodes RFC 2047 encoded words, which can contain any character.
    is_plain = address.isascii() and address.isprintable() and "=?" not in address
    return address if is_plain and texts.EMAIL.fullmatch(address) else ""


def _body(content: EmailContent, domain: str) -> bytes:
    alternatives = [_text("plain", content.text), _html_with_images(content, domain)]
    body = _multipart("multipart/alternative", alternatives)
    attachments = [
        _file(file, f'attachment; filename="{file.name}"') for file in content.attachments
    ]
    return _multipart("multipart/mixed", [body, *attachments]) if attachments else body


def _html_with_images(content: EmailContent, domain: str) -> bytes:
    # Content IDs must be unique. Otherwise a client can show the old QR code of an earlier email.
    suffix = f".{uuid.uuid4().hex}@{domain}"
    html = content.html
    images = []
    for image in content.images:
        html = html.replace(f'src="cid:{image.name}"', f'src="cid:{image.name}{suffix}"')
        extension = image.media_type.partition("/")[2]
        disposition = f'inline; filename="{image.name}.{extension}"'
        images.append(_file(image, disposition, f"Content-ID: <{image.name}{suffix}>"))
    part = _text("html", html)
    return _multipart('multipart/related; type="text/html"', [part, *images]) if images else part


def _text(subtype: str, text: str) -> bytes:
    lines = b"\n".join(text.encode().splitlines()) + b"\n"
    headers = [
        f'Content-Type: text/{subtype}; charset="utf-8"',
        "Content-Transfer-Encoding: quoted-printable",
    ]
    return _part(headers, binascii.b2a_qp(lines).replace(b"\n", CRLF))


def _file(file: EmailFile, disposition: str, *more_headers: str) -> bytes:
    charset = '; charset="utf-8"' if file.media_type.startswith("text/") else ""
    headers = [
        f"Content-Type: {file.media_type}{charset}",
        "Content-Transfer-Encoding: base64",
        f"Content-Disposition: {disposition}",
        *more_headers,
    ]
    return _part(headers, base64.encodebytes(file.content).replace(b"\n", CRLF))


def _multipart(media_type: str, parts: Sequence[bytes]) -> bytes:
    # Neither base64 nor quoted-printable text can contain "=_" (RFC 2045, section 6.7).
    boundary = f"=_{uuid.uuid4().hex}"
    delimiter = f"--{boundary}".encode()
    lines = [line for part in parts for line in (delimiter, part)]
    content = CRLF.join([*lines, delimiter + b"--", b""])
    return _part([f'Content-Type: {media_type};\r\n boundary="{boundary}"'], content)


def _part(headers: Sequence[str], content: bytes) -> bytes:
    return CRLF.join([*(header.encode() for header in headers), b"", content])
