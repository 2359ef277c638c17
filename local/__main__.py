"""Command line of the one-machine stack: ``python -m local up`` and its kin."""

import argparse
import asyncio
import os
import sys
from collections.abc import Callable
from pathlib import Path

from local import commands
from local.fetch import FetchError
from local.payments import provider
from local.payments import server as payments
from local.portal import server as portal
from local.portal.mailbox import Mailbox
from local.ports import PortsTakenError
from local.running import NothingRunsError

# argparse has no public name for what adds a command.
Add = Callable[..., argparse.ArgumentParser]


def serve_portal(given: argparse.Namespace) -> int:
    """Serve the pages of this machine and of caught mail."""
    mailbox = Mailbox(Path(given.state) / "mail")
    app = portal.build(mailbox, given.host, given.services.split(","))
    work = portal.serve(app, mailbox, bind=given.bind, port=given.port, smtp_port=given.smtp)
    asyncio.run(work)
    return 0


def serve_payments(given: argparse.Namespace) -> int:
    """Serve the simulated payment provider; its keys are in the environment."""
    keys = os.environ.get("PAYMENTS_SECRET_KEY", ""), os.environ.get("PAYMENTS_WEBHOOK_SECRET", "")
    asyncio.run(
        payments.serve(
            Path(given.state),
            bind=given.bind,
            port=given.port,
            address=given.address,
            shop=given.shop,
            keys=keys,
        )
    )
    return 0


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m local", description=__doc__)
    add = parser.add_subparsers(dest="command", required=True).add_parser
    simple: dict[str, tuple[str, Callable[[argparse.Namespace], int]]] = {
        "fetch": ("install what is missing on this machine", commands.fetch_parts),
        "browser": ("install the browser of the web app's tests", commands.fetch_browser),
        "prometheus": ("install what alerts are tested with", commands.fetch_prometheus),
        "address": ("print the address of the web app that runs", commands.address),
        "down": ("stop the stack", commands.down),
        "reset": ("stop the stack and forget everything it stored", commands.reset),
        "diff": ("show what provisioning would change", commands.show_diff),
        "reconcile": ("repair what differs", commands.reconcile),
        "supervise": ("keep the stack running (started by up)", commands.supervise),
    }
    for name, (words, handler) in simple.items():
        add(name, help=words).set_defaults(handler=handler)
    again = add("restart", help="end a part and wait until it runs anew")
    again.add_argument("part", nargs="?", default="")
    again.set_defaults(handler=commands.restart)
    _add_up(add)
    _add_reports(add)
    _add_servers(add)
    return parser


def _add_up(add: Add) -> None:
    up = add("up", help="bring the stack up")
    up.add_argument("--no-seed", action="store_true", help="leave the demo content out")
    up.add_argument(
        "--payments",
        choices=provider.PROVIDERS,
        help="who takes the money (the simulation)",
    )
    up.add_argument("--tiles", default="", help="address of the map's tiles, with {z}, {x} and {y}")
    up.add_argument("--attribution", default="", help="whom the map names as their source")
    up.add_argument("--monitoring", action="store_true", help="watch it by Prometheus, with alerts")
    up.set_defaults(handler=commands.up)


def _add_reports(add: Add) -> None:
    """Add what shows how a running stack fares."""
    status = add("status", help="show every part")
    status.add_argument(
        "--tonight",
        dest="handler",
        action="store_const",
        const=commands.show_sale,
        default=commands.status,
        help="show how tonight's sale goes instead",
    )
    logs = add("logs", help="show what parts say")
    logs.add_argument("part", nargs="?", default="")
    logs.add_argument("--follow", action="store_true")
    logs.set_defaults(handler=commands.logs)
    letters = add("dlq", help="list, show or replay dead letters")
    letters.add_argument(
        "words", nargs=argparse.REMAINDER, help="list|show|replay [queue] [--limit N]"
    )
    letters.set_defaults(handler=commands.dead_letters)
    accounts = add("statement", help="print an event's places and money")
    accounts.add_argument("event")
    accounts.set_defaults(handler=commands.statement)


def _add_servers(add: Add) -> None:
    """Add the parts of the stack that are this package's own."""
    page = add("portal", help="serve caught mail, and what runs here (started by up)")
    for option, kind in (("state", str), ("port", int), ("smtp", int), ("host", str)):
        page.add_argument(f"--{option}", type=kind, required=True)
    page.add_argument("--services", required=True)
    page.add_argument("--bind", default="127.0.0.1", help="address to listen on")
    page.set_defaults(handler=serve_portal)
    provider = add("payments", help="serve the simulated provider (started by up)")
    for option, kind in (("state", str), ("port", int), ("address", str), ("shop", str)):
        provider.add_argument(f"--{option}", type=kind, required=True)
    provider.add_argument("--bind", default="127.0.0.1", help="address to listen on")
    provider.set_defaults(handler=serve_payments)


def main() -> int:
    """Run the command line and return its exit status."""
    given = _parser().parse_args()
    try:
        status: int = given.handler(given)
    except (FetchError, NothingRunsError, PortsTakenError, ValueError) as error:
        sys.stderr.write(f"{error}\n")
        return 1
    return status


if __name__ == "__main__":
    sys.exit(main())
