"""Start, inspect and stop EvenToNight on this machine."""

import argparse
import asyncio
import sys
from collections.abc import Callable
from pathlib import Path

from local import (
    backup_commands,
    commands,
    demo_administrator,
    map_source,
    payment_provider,
    rehearsal,
)
from local.backup import BackupFailedError
from local.downloads import FetchError
from local.lifecycle import StackNotRunningError
from local.portal import server as portal
from local.ports import PortsTakenError
from simulators.mail import server as mail_server
from simulators.mail.mailbox import Mailbox

# The type of `add_parser`, whose class is private in argparse.
AddParser = Callable[..., argparse.ArgumentParser]


def serve_portal(args: argparse.Namespace) -> int:
    """Run the developer portal and the mail catcher."""
    mailbox = Mailbox(Path(args.state) / "mail", args.reports_url)
    app = portal.build(mailbox, args.host, args.services.split(","))
    work = mail_server.serve(app, mailbox, bind=args.bind, port=args.port, smtp_port=args.smtp)
    asyncio.run(work)
    return 0


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m local", description=__doc__)
    add = parser.add_subparsers(dest="command", required=True).add_parser
    simple: dict[str, tuple[str, Callable[[argparse.Namespace], int]]] = {
        "fetch": ("install missing server programs", commands.fetch_programs),
        "browser": ("install the browsers for the browser tests", commands.fetch_browser),
        "prometheus": ("install Prometheus and Alertmanager", commands.fetch_prometheus),
        "address": ("print the URL of the running web app", commands.address),
        "admin-code": ("print the demo administrator's code", demo_administrator.print_code),
        "down": ("stop the stack", commands.down),
        "diff": ("show drift from manifests/local.yaml", commands.show_diff),
        "reconcile": ("repair drift from manifests/local.yaml", commands.reconcile),
        "supervise": ("run the supervisor (used by `up`)", commands.supervise),
    }
    for name, (help_text, handler) in simple.items():
        add(name, help=help_text).set_defaults(handler=handler)
    restart = add("restart", help="restart a component and wait until it is ready")
    restart.add_argument("component", nargs="?", default="")
    restart.set_defaults(handler=commands.restart)
    reset = add("reset", help="stop the stack and delete its data")
    reset.add_argument("--keep-payments", action="store_true", help="keep the simulator's data")
    reset.set_defaults(handler=commands.reset)
    _add_up(add)
    _add_backup(add)
    _add_reports(add)
    _add_portal(add)
    return parser


def _add_up(add: AddParser) -> None:
    up = add("up", help="start the stack")
    up.add_argument("--no-seed", action="store_true", help="do not load the demo data")
    _add_stack_options(up)
    up.set_defaults(handler=commands.up)


def _add_backup(add: AddParser) -> None:
    backup = add("backup", help="back up the running stack")
    backup.add_argument("--list", action="store_true", help="only show the restorable times")
    backup.set_defaults(handler=backup_commands.create)
    restore = add("restore", help="restore a backup into an empty stack and start it")
    restore.add_argument("--to", default="", help="time to restore to (default: the latest)")
    restore.add_argument(
        "--orphaned-payments",
        choices=("refund", "list"),
        default="refund",
        help="what to do with payments whose orders are not in the backup",
    )
    _add_stack_options(restore)
    restore.set_defaults(handler=backup_commands.restore)


def _add_stack_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--payments",
        choices=payment_provider.PROVIDERS,
        help="payment provider (default: simulated)",
    )
    for option, description in map_source.OPTIONS.items():
        parser.add_argument(f"--{option.replace('_', '-')}", default="", help=description)
    parser.add_argument("--branding", default="", help="YAML file with the name, logo and colour")
    parser.add_argument("--monitoring", action="store_true", help="run Prometheus and Alertmanager")
    parser.add_argument(
        "--archive-seconds", type=int, default=0, help="back up continuously at this interval"
    )


def _add_reports(add: AddParser) -> None:
    status = add("status", help="show the state of each component")
    status.add_argument(
        "--tonight",
        dest="handler",
        action="store_const",
        const=commands.show_sale,
        default=commands.status,
        help="show the health of ticket sales instead",
    )
    logs = add("logs", help="show component logs")
    logs.add_argument("component", nargs="?", default="")
    logs.add_argument("--follow", action="store_true")
    logs.set_defaults(handler=commands.logs)
    dlq = add("dlq", help="list, show or replay dead letters")
    dlq.add_argument(
        "arguments", nargs=argparse.REMAINDER, help="list|show|replay [queue] [--limit N]"
    )
    dlq.set_defaults(handler=commands.dead_letters)
    statement = add("statement", help="print an event's sales statement")
    statement.add_argument("event")
    statement.set_defaults(handler=commands.statement)
    for name, help_text, usage in (
        ("payouts", "list, record or retry payouts", "list|record|retry [EVENT] [OPTIONS]"),
        ("refunds", "record a refund by bank transfer", "record ORDER OPTIONS"),
        ("reconciliation", "compare the ledger with the provider", "list|run|accept [SUBJECT]"),
    ):
        ticketing = add(name, help=help_text)
        ticketing.add_argument("arguments", nargs=argparse.REMAINDER, help=usage)
        ticketing.set_defaults(handler=commands.forward_to_ticketing, ticketing_command=name)
    rehearse = add("rehearse", help="try each Stripe call against the payment simulator")
    rehearse.add_argument("options", nargs="*", help="options of `services rehearse`, after --")
    rehearse.set_defaults(handler=rehearsal.rehearse)
    orphaned = add("orphaned-payments", help="list the payments whose orders a restore lost")
    orphaned.add_argument("--refund", action="store_true", help="refund all listed payments")
    orphaned.set_defaults(handler=commands.orphaned_payments)


def _add_portal(add: AddParser) -> None:
    parser = add("portal", help="run the developer portal (used by `up`)")
    for option, kind in (("state", str), ("port", int), ("smtp", int), ("host", str)):
        parser.add_argument(f"--{option}", type=kind, required=True)
    parser.add_argument("--services", required=True)
    parser.add_argument("--reports-url", default="", help="endpoint for bounces and complaints")
    parser.add_argument("--bind", default="127.0.0.1", help="address to listen on")
    parser.set_defaults(handler=serve_portal)


def main() -> int:
    """Run the command line and return its exit status."""
    args = _parser().parse_args()
    try:
        status: int = args.handler(args)
    except (
        BackupFailedError,
        FetchError,
        StackNotRunningError,
        PortsTakenError,
        ValueError,
    ) as error:
        sys.stderr.write(f"{error}\n")
        return 1
    return status


if __name__ == "__main__":
    sys.exit(main())
