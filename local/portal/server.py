"""The developer portal's pages, served together with the mail catcher."""

import functools
import json
import subprocess
import sys
from html import escape

from litestar import Litestar, MediaType, route
from litestar.exceptions import NotFoundException
from litestar.params import FromPath

from local.portal import sale_health
from simulators.layout import page
from simulators.mail import server as mail_server
from simulators.mail.mailbox import Mailbox
from simulators.mail.server import READ_METHODS


def home_page(host: str, services: list[str], accounts: list[dict[str, str]]) -> str:
    """Render the portal's home page, with API links and demo accounts."""
    docs = "".join(
        f"<li><a href='http://{host}/api/{name}/docs'>{name}</a>"
        f"<span>API at <code>{name}.{host}</code> and <code>{host}/api/{name}</code></span></li>"
        for name in services
    )
    rows = "".join(
        "<tr>"
        + "".join(
            f"<td>{escape(account[key])}</td>" for key in ("name", "email", "password", "role")
        )
        + "</tr>"
        for account in accounts
    )
    return page(
        "Developer portal",
        "<header><p class=mark aria-hidden=true>&#9790;</p><h1>Developer portal</h1>"
        f"<p><a href='http://{host}/'>Open the web app</a></p></header>"
        "<section><h2>Sales status</h2>"
        "<iframe src='/dev/tonight' title='Sale health' loading=lazy></iframe>"
        f"<p><a href='http://{host}/platform/tonight'>Open in the web app</a> as the demo "
        f"account <code>{sale_health.DEMO_ADMIN}</code>. "
        "Start with <code>make up monitoring=1</code> to collect metrics.</p></section>"
        f"<section><h2>APIs</h2><ul class=cards>{docs}</ul></section>"
        "<section><h2>Tools</h2><ul class=cards>"
        f"<li><a href='http://mail.{host}/'>Test inbox</a><span>All outgoing email</span></li>"
        "</ul></section>"
        "<section><h2>Demo accounts</h2><div class=scroll><table>"
        "<thead><tr><th scope=col>Name<th scope=col>Email"
        "<th scope=col>Password<th scope=col>Role"
        f"</tr></thead><tbody>{rows}</tbody></table></div>"
        f"<p>To open the <a href='http://{host}/admin'>admin area</a>, sign in as "
        "<code>marta.admin</code> with the same password and the code from "
        "<code>make admin-code</code>.</p></section>"
        "<footer><p><code>make status</code> lists the components, <code>make logs</code> shows "
        "their logs, <code>make down</code> stops them, <code>make reset</code> deletes all data."
        "</p></footer>",
    )


def build(mailbox: Mailbox, host: str, services: list[str]) -> Litestar:
    """Build the mail catcher's application, extended with the `/dev` pages."""

    @route("/dev", http_method=READ_METHODS, media_type=MediaType.HTML, sync_to_thread=True)
    def index() -> str:
        return home_page(host, services, _accounts())

    @route("/dev/tonight", http_method=READ_METHODS, media_type=MediaType.HTML, sync_to_thread=True)
    def sale() -> str:
        return sale_health.sale_page(sale_health.fetch_report({}))

    @route("/dev/docs/{name:path}", http_method=READ_METHODS, media_type=MediaType.HTML)
    async def docs(name: FromPath[str]) -> str:
        html = sale_health.docs_page(name.lstrip("/"))
        if html is None:
            raise NotFoundException("no such page")
        return html

    return mail_server.build(mailbox, extra_routes=[index, sale, docs])


@functools.cache
def _accounts() -> list[dict[str, str]]:
    result = subprocess.run(
        [sys.executable, "-m", "services", "seed", "--accounts"],
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    return [json.loads(line) for line in result.stdout.splitlines()]
