"""Run a service, print generated API documents, or perform a maintenance task."""

import argparse
import asyncio
import importlib
import json
import os
import sys
from collections.abc import Awaitable, Callable
from contextlib import suppress
from datetime import timedelta
from pathlib import Path

import msgspec
import uvloop

from services import catalogue
from services.contracts import topology
from services.contracts.branding import activate_branding
from services.contracts.errors import NotFoundError, RefusedError, UnavailableError
from services.kit.messaging import dlq
from services.kit.messaging.broker import Broker
from services.kit.runtime import http_client, logs
from services.kit.runtime.clock import utc_now
from services.kit.runtime.settings import BrandingSettings, ServerSettings, SettingsError, load
from services.kit.sandbox import with_sandbox
from services.kit.service import Service, run

CONTEXTS = catalogue.CONTEXTS
SERVICES = catalogue.SERVICES
ALL = "all"
MAX_DEAD_LETTERS = 1_000
# An older message could outlive the tombstone of an erased account, so it needs an administrator.
RECENT_DEAD_LETTERS = timedelta(days=7)

Command = Callable[[argparse.Namespace], Awaitable[None]]


async def serve(args: argparse.Namespace) -> None:
    """Run one service, or all bounded contexts in one process, until SIGTERM or SIGINT."""
    services: list[tuple[Service, ServerSettings]] = []
    for name in CONTEXTS if args.name == ALL else (args.name,):
        app = catalogue.app_module(name)
        environ = catalogue.environment(name, os.environ) if args.name == ALL else os.environ
        settings: ServerSettings = load(app.Settings, environ)
        services.append((with_sandbox(app.build, settings), settings))
    log_settings = services[0][1]
    logs.configure(service=args.name, level=log_settings.log_level, style=log_settings.log_format)
    await run(*services)


async def recover(_: argparse.Namespace) -> None:
    """Recover a restored installation. Exit with status 1 if a retry can help, and otherwise 2."""
    from services import recovery  # noqa: PLC0415 - services without a database do not load PyMongo

    logs.configure(service="recover")
    result = await recovery.recover(os.environ)
    sys.stdout.write(f"{result.as_text()}\n{result.as_json()}\n")
    if path := os.environ.get("RESULT_FILE"):
        await asyncio.to_thread(Path(path).write_bytes, result.as_json().encode())
    if result.exit_code:
        raise SystemExit(result.exit_code)


async def indexes(args: argparse.Namespace) -> None:
    """Create a service's missing MongoDB indexes."""
    app = catalogue.app_module(args.name)
    service = app.build(load(app.Settings, os.environ))
    for prepare in service.prepare:
        await prepare()
    for close in service.close:
        await close()


async def document(args: argparse.Namespace) -> None:
    """Write a generated document to standard output."""
    sys.stdout.write(catalogue.DOCUMENTS[args.command](getattr(args, "name", "")))


async def dead_letters(args: argparse.Namespace) -> None:
    """List, show or replay dead letters on the broker at ``AMQP_URL``.

    Raises:
        SettingsError: ``AMQP_URL`` is not set.
        NotFoundError: The queue does not exist.
    """
    if "AMQP_URL" not in os.environ:
        raise SettingsError("AMQP_URL: set the RabbitMQ URL. For the local stack, run `make dlq`")
    broker = Broker(os.environ["AMQP_URL"], service="dlq")
    if args.action == "list":
        for queue in catalogue.queues():
            sys.stdout.write(f"{queue.name}\t{await dlq.depth(broker, queue.name)}\n")
    elif args.action == "show":
        for letter in await dlq.show(broker, args.queue, limit=args.limit):
            sys.stdout.write(
                f"{letter.message_id}\t{letter.routing_key}\t{letter.reason}\t{letter.body}\n"
            )
    elif args.action == "replay-recent":
        count = 0
        for queue in topology.QUEUES:
            with suppress(NotFoundError):
                count += await dlq.replay_since(broker, queue.name, utc_now() - RECENT_DEAD_LETTERS)
        # The operator reads the number after a rollback.
        sys.stdout.write(f"replayed messages: {count}\n")
    else:
        count = await dlq.replay(broker, args.queue, limit=args.limit)
        sys.stdout.write(f"replayed {count} messages to {args.queue}\n")


async def statement(args: argparse.Namespace) -> None:
    """Print an event's sales statement, and exit with status 1 if the totals do not reconcile.

    Raises:
        SettingsError: ``MONGO_URL``, the URL of the ticketing database, is not set.
    """
    if "MONGO_URL" not in os.environ:
        raise SettingsError(
            "MONGO_URL: set the ticketing database URL. For the local stack, run `make statement`"
        )
    # Imported lazily so that other services do not load the ticketing code.
    ticketing = importlib.import_module("services.ticketing.__main__")
    if await ticketing.main(args.event):
        raise SystemExit(1)


async def orphaned_payments(args: argparse.Namespace) -> None:
    """List or refund the payments whose orders a restore lost.

    Raises:
        SettingsError: ``MONGO_URL``, the URL of the ticketing database, is not set.
    """
    ticketing = importlib.import_module("services.ticketing.__main__")
    await ticketing.print_orphaned_payments(_ticketing_url(), refund=args.refund)


async def money(args: argparse.Namespace) -> None:
    """Run a `payouts` or `reconciliation` command. Exit with status 2 if it is rejected.

    Raises:
        SettingsError: ``MONGO_URL``, the URL of the ticketing database, is not set.
    """
    ticketing = importlib.import_module("services.ticketing.__main__")
    command = ticketing.run_payouts if args.command == "payouts" else ticketing.run_reconciliation
    options = {key: value for key, value in vars(args).items() if key not in {"command", "handler"}}
    try:
        await command(_ticketing_url(), **options)
    except RefusedError as error:
        sys.stderr.write(f"{error}\n")
        raise SystemExit(2) from error


async def bank_refund(args: argparse.Namespace) -> None:
    """Record a refund by bank transfer. Exit with status 2 if it is rejected."""
    ticketing = importlib.import_module("services.ticketing.__main__")
    try:
        await ticketing.record_bank_refund(args.order_id, args.amount, args.reference)
    except RefusedError as error:
        sys.stderr.write(f"{error}\n")
        raise SystemExit(2) from error


async def rollback(args: argparse.Namespace) -> None:
    """Check or unblock the rollback to release 0.2.0. Exit with status 1 if it is blocked."""
    ticketing = importlib.import_module("services.ticketing.__main__")
    if not await ticketing.check_rollback(_ticketing_url(), unblock=args.action == "unblock"):
        raise SystemExit(1)


async def rehearse(args: argparse.Namespace) -> None:
    """Make each Stripe call with a test key. Exit with status 1 if a check fails."""
    # The results include every error, and some checks provoke one.
    logs.configure(service="rehearse", level="critical")
    ticketing = importlib.import_module("services.ticketing.__main__")
    options = {key: value for key, value in vars(args).items() if key not in {"command", "handler"}}
    if not await ticketing.rehearse(**options):
        raise SystemExit(1)


async def replace_keys(args: argparse.Namespace) -> None:
    """Replace the keys in the database at ``MONGO_URL``, and print their names.

    Raises:
        SettingsError: ``MONGO_URL`` is not set.
    """
    from services.kit.storage import mongo, shared_key  # noqa: PLC0415 - loads PyMongo

    if "MONGO_URL" not in os.environ:
        raise SettingsError("MONGO_URL: set the URL of the service's database")
    replace = shared_key.replace_all
    if args.kind == "tickets":
        replace = importlib.import_module("services.ticketing.__main__").replace_ticket_keys
    database = mongo.Mongo(os.environ["MONGO_URL"], service="replace-keys")
    try:
        names = await replace(database)
    finally:
        await database.close()
    sys.stdout.write(f"replaced keys: {', '.join(names) or 'none'}\n")


def _ticketing_url() -> str:
    if "MONGO_URL" not in os.environ:
        raise SettingsError("MONGO_URL: set the ticketing database URL")
    return os.environ["MONGO_URL"]


async def tonight(_: argparse.Namespace) -> None:
    """Print the health of tonight's ticket sales as JSON, using the frontend's settings."""
    logs.configure(service="tonight", level="error")
    frontend = catalogue.app_module(catalogue.FRONTEND)
    client = http_client.new_client("tonight")
    report = await frontend.build_sale_health_check(
        load(frontend.Settings, os.environ), client
    ).report()
    await client.aclose()
    sys.stdout.write(f"{msgspec.json.encode(report).decode()}\n")


async def demo(args: argparse.Namespace) -> None:
    """Load the demo data or list the demo accounts. Exit with status 2 if loading fails."""
    from services.seed import run as run_seed  # noqa: PLC0415 - only this command uses it
    from services.seed.api import SeedError  # noqa: PLC0415 - only this command uses it

    if args.accounts:
        for account in run_seed.accounts():
            sys.stdout.write(json.dumps(account) + "\n")
        return
    try:
        await run_seed.seed(
            args.gateway,
            args.wait,
            args.host,
            args.source,
            args.journal,
            admin_token=os.environ.get("SEED_ADMIN_TOKEN", ""),
        )
    except SeedError as error:
        sys.stderr.write(f"{error}\n")
        raise SystemExit(2) from error


def _parse_limit(text: str) -> int:
    if not text.isdecimal() or not 1 <= int(text) <= MAX_DEAD_LETTERS:
        raise argparse.ArgumentTypeError(f"expected a number from 1 to {MAX_DEAD_LETTERS}")
    return int(text)


def _add_payout_actions(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(handler=money)
    actions = parser.add_subparsers(dest="action", required=True)
    actions.add_parser("list", help="list unpaid settlements and organizers' debts")
    record = actions.add_parser("record", help="record a bank transfer to an organizer")
    record.add_argument("event_id", metavar="EVENT")
    record.add_argument("--amount", type=float, required=True, help="in major units, such as 64.50")
    record.add_argument("--reference", required=True, help="reference of the bank transfer")
    retry = actions.add_parser("retry", help="retry a failed payout now")
    retry.add_argument("event_id", metavar="EVENT")


def _add_refund_actions(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(handler=bank_refund)
    actions = parser.add_subparsers(dest="action", required=True)
    record = actions.add_parser("record", help="record a bank transfer to a buyer")
    record.add_argument("order_id", metavar="ORDER")
    record.add_argument("--amount", type=float, required=True, help="in major units, such as 64.50")
    record.add_argument("--reference", required=True, help="reference of the bank transfer")


def _add_reconciliation_actions(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(handler=money)
    actions = parser.add_subparsers(dest="action", required=True)
    actions.add_parser("list", help="list the differences between the provider and the ledger")
    actions.add_parser("run", help="start the next run now")
    accept = actions.add_parser("accept", help="book a difference as an adjustment")
    accept.add_argument("subject", metavar="SUBJECT")


def _add_rehearsal_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(handler=rehearse)
    parser.add_argument("--currency", default="EUR", help="a currency of your Stripe balance")
    parser.add_argument("--country", default="IT", help="country of the connected account")
    parser.add_argument("--account", default="", help="an onboarded connected account to reuse")
    parser.add_argument("--manual-payouts", action="store_true", help="skip Stripe Connect")


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m services", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    for name, summary, command in (
        ("run", "run a service, or all (USERS_PORT then sets PORT for users, etc.)", serve),
        ("indexes", "create a service's MongoDB indexes", indexes),
        ("openapi", "print a service's OpenAPI document", document),
    ):
        subparser = commands.add_parser(name, help=summary)
        subparser.add_argument("name", choices=(*SERVICES, ALL) if command is serve else CONTEXTS)
        subparser.set_defaults(handler=command)
    for name, summary in (
        ("asyncapi", "print the AsyncAPI document of the broker messages"),
        ("sockets", "print the AsyncAPI document of the Socket.IO protocol"),
        ("topology", "print the RabbitMQ exchanges, queues, bindings and users"),
        ("needs", "print the dependencies of each service"),
    ):
        commands.add_parser(name, help=summary).set_defaults(handler=document)
    commands.add_parser(
        "recover", help="make restored data consistent (needs the settings of `run all`)"
    ).set_defaults(handler=recover)
    dlq_parser = commands.add_parser("dlq", help="list, show or replay dead letters")
    dlq_parser.add_argument("action", choices=("list", "show", "replay", "replay-recent"))
    dlq_parser.add_argument("queue", nargs="?", default="")
    dlq_parser.add_argument(
        "--limit",
        type=_parse_limit,
        default=100,
        metavar=f"1..{MAX_DEAD_LETTERS}",
    )
    dlq_parser.set_defaults(handler=dead_letters)
    statement_parser = commands.add_parser("statement", help="print an event's sales statement")
    statement_parser.add_argument("event", help="event ID")
    statement_parser.set_defaults(handler=statement)
    orphaned_parser = commands.add_parser(
        "orphaned-payments", help="list the payments whose orders a restore lost"
    )
    orphaned_parser.add_argument("--refund", action="store_true", help="refund all listed payments")
    orphaned_parser.set_defaults(handler=orphaned_payments)
    _add_payout_actions(commands.add_parser("payouts", help="list, record or retry payouts"))
    _add_refund_actions(commands.add_parser("refunds", help="record a refund by bank transfer"))
    _add_reconciliation_actions(
        commands.add_parser("reconciliation", help="compare the ledger with the payment provider")
    )
    _add_rehearsal_options(
        commands.add_parser("rehearse", help="try each Stripe call (needs PAYMENTS_SECRET_KEY)")
    )
    rollback_parser = commands.add_parser("rollback", help="check or unblock a rollback to 0.2.0")
    rollback_parser.add_argument("action", choices=("check", "unblock"))
    rollback_parser.set_defaults(handler=rollback)
    keys_parser = commands.add_parser("replace-keys", help="replace a service's leaked keys")
    keys_parser.add_argument("kind", choices=("shared", "tickets"))
    keys_parser.set_defaults(handler=replace_keys)
    tonight_parser = commands.add_parser(
        "tonight", help="print sales health (needs frontend settings)"
    )
    tonight_parser.set_defaults(handler=tonight)
    seed_parser = commands.add_parser("seed", help="load demo users and events")
    seed_parser.add_argument("--gateway", default="http://localhost:8080", help="gateway URL")
    seed_parser.add_argument(
        "--host", default="", help="Host header, if not the gateway URL's host"
    )
    seed_parser.add_argument("--source", help="local IP address to connect from")
    seed_parser.add_argument(
        "--journal", type=Path, help="file of records that `make up` backdates"
    )
    seed_parser.add_argument("--wait", type=float, default=60.0, help="seconds to wait for the API")
    seed_parser.add_argument("--accounts", action="store_true", help="only list the demo accounts")
    seed_parser.set_defaults(handler=demo)
    return parser


def main(arguments: list[str] | None = None) -> int:
    """Run the command line and return its exit status."""
    args = _parser().parse_args(arguments)
    handler: Command = args.handler
    try:
        activate_branding(load(BrandingSettings, os.environ).branding)
        uvloop.run(_await(handler(args)))
        sys.stdout.flush()
    except BrokenPipeError:
        # The reader (`head`, for example) closed the pipe. Discard the output still buffered.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    except NotFoundError as error:
        queue_names = ", ".join(queue.name for queue in catalogue.queues())
        sys.stderr.write(f"{error}; known queues: {queue_names}\n")
        return 2
    except (SettingsError, UnavailableError) as error:
        sys.stderr.write(f"{error}\n")
        return 2
    return 0


async def _await(work: Awaitable[None]) -> None:
    await work


if __name__ == "__main__":
    sys.exit(main())
