"""The page about where the product runs, and that of caught mail."""

import asyncio
import functools
import json
import re
import subprocess
import sys
from html import escape
from typing import Any

from granian.constants import Interfaces
from granian.server.embed import Server
from litestar import HttpMethod, Litestar, MediaType, Request, Response, get, route
from litestar.exceptions import NotFoundException
from litestar.params import FromPath, FromQuery
from litestar.types import Message, Scope

from local.portal import tonight
from local.portal.layout import page
from local.portal.limits import refusing_long_targets
from local.portal.mailbox import KEPT, Mail, Mailbox

READS = (HttpMethod.GET, HttpMethod.HEAD)
HEADERS = [(b"x-content-type-options", b"nosniff"), (b"cache-control", b"no-store")]
_LINK = re.compile(r"https?://[^\s<>\"]+")


def machine_page(host: str, services: list[str], accounts: list[dict[str, str]]) -> str:
    """Return the page about what runs on this machine, for those who work on it."""
    docs = "".join(
        f"<li><a href='http://{host}/api/{name}/docs'>{name}</a>"
        f"<span>API at <code>{name}.{host}</code> and <code>{host}/api/{name}</code></span></li>"
        for name in services
    )
    rows = "".join(
        "<tr>"
        + "".join(f"<td>{escape(one[key])}</td>" for key in ("name", "email", "password", "role"))
        + "</tr>"
        for one in accounts
    )
    return page(
        "EvenToNight on this machine",
        "<header><p class=mark aria-hidden=true>&#9790;</p><h1>EvenToNight</h1>"
        f"<p>What runs on this machine. <a href='http://{host}/'>The web app</a></p></header>"
        "<section><h2>Tonight's sale</h2>"
        "<iframe src='/dev/tonight' title='How the sale goes' loading=lazy></iframe>"
        f"<p><a href='http://{host}/platform/tonight'>The same in the web app</a>, for who runs "
        f"it: <code>{tonight.RUNS_IT}</code> of the demo. <code>make up monitoring=1</code> has "
        "Prometheus watch.</p></section>"
        f"<section><h2>APIs</h2><ul class=cards>{docs}</ul></section>"
        "<section><h2>Around them</h2><ul class=cards>"
        f"<li><a href='http://mail.{host}/'>Mail</a><span>every mail, caught here</span></li>"
        f"<li><a href='http://auth.{host}/realms/eventonight/account'>Account</a>"
        "<span>Keycloak's own pages: password, sessions, second factor</span></li></ul></section>"
        "<section><h2>Demo accounts</h2><div class=scroll><table>"
        "<thead><tr><th scope=col>Name<th scope=col>E-mail"
        "<th scope=col>Password<th scope=col>Role"
        f"</tr></thead><tbody>{rows}</tbody></table></div></section>"
        "<footer><p><code>make status</code> shows every part, <code>make logs</code> what they "
        "say, <code>make down</code> stops them, <code>make reset</code> forgets everything."
        "</p></footer>",
    )


def mail_list(mails: list[Mail]) -> str:
    """Return the page of caught mail."""
    rows = "".join(
        f"<tr><td>{mail.received}</td><td>{escape(mail.to)}</td>"
        f"<td><a href='/{mail.id}'>{escape(mail.subject or '(no subject)')}</a></td></tr>"
        for mail in mails
    )
    return page(
        "Caught mail",
        "<header><h1>Caught mail</h1>"
        f"<p>Nothing leaves this machine. The newest {KEPT} are kept.</p></header>"
        "<div class=scroll><table><thead><tr><th scope=col>Received<th scope=col>To"
        f"<th scope=col>Subject</tr></thead><tbody>{rows}</tbody></table></div>",
    )


def mail_page(mail: Mail) -> str:
    """Return one mail as text, its links to be clicked; its HTML is never run."""
    text = _LINK.sub(lambda found: f"<a href='{found[0]}'>{found[0]}</a>", escape(mail.text))
    attachments = "".join(f"<p>Attachment: {escape(name)}</p>" for name in mail.attachments)
    return page(
        mail.subject,
        f"<header><p><a href='/'>All mail</a></p><h1>{escape(mail.subject)}</h1>"
        f"<p>From {escape(mail.sender)} to {escape(mail.to)}, {mail.received}</p></header>"
        f"<pre>{text}</pre>{attachments}",
    )


@get("/health", sync_to_thread=False)
def health() -> dict[str, str]:
    """Tell that the process runs."""
    return {"status": "ok"}


def build(mailbox: Mailbox, host: str, services: list[str]) -> Litestar:
    """Return the portal's application; the gateway maps ``mail.HOST`` to ``/mail``."""

    @route("/dev", http_method=READS, media_type=MediaType.HTML, sync_to_thread=True)
    def index() -> str:
        return machine_page(host, services, _accounts())

    @route("/dev/tonight", http_method=READS, media_type=MediaType.HTML, sync_to_thread=True)
    def sale() -> str:
        return tonight.sale_page(tonight.look({}))

    @route("/dev/docs/{name:path}", http_method=READS, media_type=MediaType.HTML)
    async def docs(name: FromPath[str]) -> str:
        found = tonight.docs_page(name.lstrip("/"))
        if found is None:
            raise NotFoundException("no such page")
        return found

    @route("/mail", http_method=READS, media_type=MediaType.HTML, sync_to_thread=True)
    def mails() -> str:
        return mail_list(mailbox.newest(limit=KEPT))

    @route("/mail/api", http_method=READS, sync_to_thread=True)
    def mails_as_data(to: FromQuery[str] = "", limit: FromQuery[int] = 50) -> list[Mail]:
        return mailbox.newest(to=to, limit=min(max(limit, 1), 500))

    @route("/mail/{mail_id:str}", http_method=READS, media_type=MediaType.HTML, sync_to_thread=True)
    def one(mail_id: FromPath[str]) -> str:
        mail = mailbox.get(mail_id)
        if mail is None:
            raise NotFoundException("no such mail")
        return mail_page(mail)

    return Litestar(
        [health, index, sale, docs, mails, mails_as_data, one],
        before_send=[_protect],
        exception_handlers={NotFoundException: _no_such_page},
        openapi_config=None,
        logging_config=None,
    )


def _no_such_page(_: Request[Any, Any, Any], error: NotFoundException) -> Response[str]:
    body = page(
        "No such page",
        "<header><h1>No such page</h1><p><a href='/'>Back to the first one</a></p></header>",
    )
    return Response(body, media_type=MediaType.HTML, status_code=error.status_code)


async def _protect(message: Message, _: Scope) -> None:
    """Keep what is shown, mails and passwords of the demo, out of caches, and its type as told."""
    if message["type"] == "http.response.start":
        message["headers"] = [*message["headers"], *HEADERS]


@functools.cache
def _accounts() -> list[dict[str, str]]:
    done = subprocess.run(
        [sys.executable, "-m", "services", "seed", "--accounts"],
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    return [json.loads(line) for line in done.stdout.splitlines()]


async def serve(
    app: Litestar, mailbox: Mailbox, *, bind: str = "127.0.0.1", port: int, smtp_port: int
) -> None:
    """Serve pages and catch mail until cancelled."""
    loop = asyncio.get_running_loop()
    catcher = await loop.create_server(mailbox.smtp, bind, smtp_port)
    served = refusing_long_targets(app)
    server = Server(served, address=bind, port=port, interface=Interfaces.ASGI, log_enabled=False)
    async with catcher:
        await server.serve()
