"""HTTP and SMTP servers of the mail catcher."""

import asyncio
import re
from collections.abc import Sequence
from html import escape
from typing import Any
from urllib.parse import quote

from granian.constants import Interfaces
from granian.server.embed import Server
from litestar import HttpMethod, Litestar, MediaType, Request, Response, get, route
from litestar.exceptions import NotFoundException
from litestar.handlers import HTTPRouteHandler
from litestar.params import FromPath, FromQuery
from litestar.types import Message, Scope

from simulators.layout import page
from simulators.limits import limit_url_length
from simulators.mail.mailbox import MAX_MAILS, Mail, Mailbox

READ_METHODS = (HttpMethod.GET, HttpMethod.HEAD)
HEADERS = [(b"x-content-type-options", b"nosniff"), (b"cache-control", b"no-store")]
# The catcher accepts any email, so its HTML runs no script, loads nothing and has no origin.
SANDBOX = "allow-popups allow-popups-to-escape-sandbox"
HTML_POLICY = (
    f"sandbox {SANDBOX}; default-src 'none'; img-src data:; style-src 'unsafe-inline'; "
    "form-action 'none'; base-uri 'none'; frame-ancestors 'self'"
)
_LINK = re.compile(r"https?://[^\s<>\"]+")


def mail_list(mails: list[Mail]) -> str:
    """Render the list of received emails."""
    rows = "".join(
        f"<tr><td>{mail.received}</td><td>{escape(mail.to)}</td>"
        f"<td><a href='/{mail.id}'>{escape(mail.subject or '(no subject)')}</a></td></tr>"
        for mail in mails
    )
    return page(
        "Test inbox",
        "<header><h1>Test inbox</h1>"
        f"<p>Emails are captured, not delivered. Showing the latest {MAX_MAILS}.</p></header>"
        "<div class=scroll><table><thead><tr><th scope=col>Received<th scope=col>To"
        f"<th scope=col>Subject</tr></thead><tbody>{rows}</tbody></table></div>",
    )


def mail_page(mail: Mail) -> str:
    """Render an email's headers, attachments, sandboxed HTML and plain text."""
    text = _LINK.sub(lambda match: f"<a href='{match[0]}'>{match[0]}</a>", escape(mail.text))
    reply_to = f"<p>Replies go to {escape(mail.reply_to)}</p>" if mail.reply_to else ""
    attachments = "".join(
        f"<p>Attachment: <a href='/{mail.id}/attachments/{index}'>{escape(name)}</a></p>"
        for index, name in enumerate(mail.attachments)
    )
    frame = (
        f"<h2>HTML</h2><p><a href='/{mail.id}/html'>Open as a full page</a></p>"
        f"<iframe class=mail title='HTML body' sandbox='{SANDBOX}' src='/{mail.id}/html'></iframe>"
    )
    return page(
        mail.subject,
        f"<header><p><a href='/'>Back to inbox</a></p><h1>{escape(mail.subject)}</h1>"
        f"<p>From {escape(mail.sender)} to {escape(mail.to)}, {mail.received}</p>"
        f"{reply_to}{attachments}</header>"
        f"{frame if mail.html else ''}<h2>Plain text</h2><pre>{text}</pre>",
    )


@get("/health", sync_to_thread=False)
def health() -> dict[str, str]:
    """Report that the server is alive."""
    return {"status": "ok"}


def build(mailbox: Mailbox, extra_routes: Sequence[HTTPRouteHandler] = ()) -> Litestar:
    """Build the mail catcher's application. The gateway maps `mail.HOST` to `/mail`."""

    @route("/mail", http_method=READ_METHODS, media_type=MediaType.HTML, sync_to_thread=True)
    def mails() -> str:
        return mail_list(mailbox.newest(limit=MAX_MAILS))

    @route("/mail/api", http_method=READ_METHODS, sync_to_thread=True)
    def mails_as_data(to: FromQuery[str] = "", limit: FromQuery[int] = 50) -> list[Mail]:
        return mailbox.newest(to=to, limit=min(max(limit, 1), 500))

    @route(
        "/mail/{mail_id:str}",
        http_method=READ_METHODS,
        media_type=MediaType.HTML,
        sync_to_thread=True,
    )
    def show_mail(mail_id: FromPath[str]) -> str:
        return mail_page(_find(mailbox, mail_id))

    @route("/mail/{mail_id:str}/html", http_method=READ_METHODS, sync_to_thread=True)
    def show_html(mail_id: FromPath[str]) -> Response[str]:
        # Links open in a new tab, because the web app cannot run inside the sandbox.
        html = mailbox.html_with_images(_find(mailbox, mail_id)) + "<base target=_blank>"
        headers = {"Content-Security-Policy": HTML_POLICY, "Referrer-Policy": "no-referrer"}
        return Response(html, media_type=MediaType.HTML, headers=headers)

    @route(
        "/mail/{mail_id:str}/attachments/{index:int}", http_method=READ_METHODS, sync_to_thread=True
    )
    def download(mail_id: FromPath[str], index: FromPath[int]) -> Response[bytes]:
        mail = _find(mailbox, mail_id)
        if not 0 <= index < len(mail.attachments):
            raise NotFoundException("no such attachment")
        disposition = f"attachment; filename*=UTF-8''{quote(mail.attachments[index], safe='')}"
        return Response(
            mailbox.attachment(mail, index),
            media_type="application/octet-stream",
            headers={"Content-Disposition": disposition},
        )

    return Litestar(
        [health, mails, mails_as_data, show_mail, show_html, download, *extra_routes],
        before_send=[_add_security_headers],
        exception_handlers={NotFoundException: _no_such_page},
        openapi_config=None,
        logging_config=None,
    )


def _find(mailbox: Mailbox, mail_id: str) -> Mail:
    mail = mailbox.get(mail_id)
    if mail is None:
        raise NotFoundException("no such mail")
    return mail


def _no_such_page(_: Request[Any, Any, Any], error: NotFoundException) -> Response[str]:
    body = page(
        "Page not found",
        "<header><h1>Page not found</h1><p><a href='/'>Back to home</a></p></header>",
    )
    return Response(body, media_type=MediaType.HTML, status_code=error.status_code)


async def _add_security_headers(message: Message, _: Scope) -> None:
    """Add the `no-store` and `nosniff` headers, because the pages contain credentials."""
    if message["type"] == "http.response.start":
        message["headers"] = [*message["headers"], *HEADERS]


async def serve(
    app: Litestar, mailbox: Mailbox, *, bind: str = "127.0.0.1", port: int, smtp_port: int
) -> None:
    """Run the HTTP and SMTP servers until cancelled."""
    loop = asyncio.get_running_loop()
    catcher = await loop.create_server(mailbox.smtp, bind, smtp_port)
    served = limit_url_length(app)
    server = Server(served, address=bind, port=port, interface=Interfaces.ASGI, log_enabled=False)
    async with catcher:
        await server.serve()
