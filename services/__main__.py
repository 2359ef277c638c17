"""Command line of the services: ``python -m services run users``, ``topology``, ``openapi`` ..."""

import argparse
import importlib
import json
import os
import sys
from collections.abc import Awaitable, Callable

if __name__ == "__main__":
    from services import unused_packages

    unused_packages.leave_out(sys.argv[-1])

import msgspec
import uvloop

from services import catalogue
from services.contracts.errors import NotFoundError, UnavailableError
from services.kit.messaging import dlq
from services.kit.messaging.broker import Broker
from services.kit.runtime import http_client, logs
from services.kit.runtime.settings import ServerSettings, SettingsError, load
from services.kit.service import Service, run

CONTEXTS = catalogue.CONTEXTS
SERVICES = catalogue.SERVICES
ALL = "all"
MAX_DEAD_LETTERS = 1_000

Command = Callable[[argparse.Namespace], Awaitable[None]]


async def serve(given: argparse.Namespace) -> None:
    """Serve one service, or all contexts in this process, until told to stop."""
    served: list[tuple[Service, ServerSettings]] = []
    for name in CONTEXTS if given.name == ALL else (given.name,):
        app = catalogue.app_module(name)
        environ = _own(name) if given.name == ALL else os.environ
        settings: ServerSettings = load(app.Settings, environ)
        served.append((app.build(settings), settings))
    first = served[0][1]
    logs.configure(service=given.name, level=first.log_level, style=first.log_format)
    await run(*served)


def _own(name: str) -> dict[str, str]:
    """Return the environment in which what is prefixed with a context's name is its own."""
    prefix = f"{name.upper()}_"
    own = {
        key.removeprefix(prefix): os.environ[key] for key in os.environ if key.startswith(prefix)
    }
    return {**os.environ, **own}


async def indexes(given: argparse.Namespace) -> None:
    """Create what is missing of a context's indexes."""
    app = catalogue.app_module(given.name)
    service = app.build(load(app.Settings, os.environ))
    for prepare in service.prepare:
        await prepare()
    for close in service.close:
        await close()


async def document(given: argparse.Namespace) -> None:
    """Write a generated document to standard output."""
    sys.stdout.write(catalogue.DOCUMENTS[given.command](getattr(given, "name", "")))


async def dead_letters(given: argparse.Namespace) -> None:
    """List, show or replay dead letters; the broker is ``AMQP_URL``.

    Raises:
        SettingsError: there is none.
        NotFoundError: no such queue.
    """
    if "AMQP_URL" not in os.environ:
        raise SettingsError("AMQP_URL: name the broker's address; of `make up`, use `make dlq`")
    broker = Broker(os.environ["AMQP_URL"], service="dlq")
    if given.action == "list":
        for queue in catalogue.queues():
            sys.stdout.write(f"{queue.name}\t{await dlq.depth(broker, queue.name)}\n")
    elif given.action == "show":
        for letter in await dlq.show(broker, given.queue, limit=given.limit):
            sys.stdout.write(
                f"{letter.message_id}\t{letter.routing_key}\t{letter.reason}\t{letter.body}\n"
            )
    else:
        count = await dlq.replay(broker, given.queue, limit=given.limit)
        sys.stdout.write(f"{count} messages went back to {given.queue}\n")


async def statement(given: argparse.Namespace) -> None:
    """Print an event's accounts; ends with 1 if they do not add up. The database is ``MONGO_URL``.

    Raises:
        SettingsError: there is none.
    """
    if "MONGO_URL" not in os.environ:
        raise SettingsError("MONGO_URL: name ticketing's database; of `make up`, `make statement`")
    # Imported only here: no other service needs what ticketing is made of.
    ticketing = importlib.import_module("services.ticketing.__main__")
    if await ticketing.main(given.event):
        raise SystemExit(1)


async def tonight(_: argparse.Namespace) -> None:
    """Print how tonight's sale goes, as JSON; the settings are those of the frontend service."""
    logs.configure(service="tonight", level="error")
    frontend = catalogue.app_module(catalogue.FRONTEND)
    client = http_client.new_client("tonight")
    found = await frontend.sale_nights(load(frontend.Settings, os.environ), client).look()
    await client.aclose()
    sys.stdout.write(f"{msgspec.json.encode(found).decode()}\n")


async def demo(given: argparse.Namespace) -> None:
    """Bring the demo in, or list its accounts; ends with 2 if the API does not take it."""
    from services.seed import run as run_seed  # noqa: PLC0415 - 5 MiB that no service needs

    if given.accounts:
        for account in run_seed.accounts():
            sys.stdout.write(json.dumps(account) + "\n")
        return
    try:
        await run_seed.seed(given.gateway, given.wait, given.host, given.source)
    except run_seed.SeedError as error:
        sys.stderr.write(f"{error}\n")
        raise SystemExit(2) from error


def _limit(text: str) -> int:
    if not text.isdecimal() or not 1 <= int(text) <= MAX_DEAD_LETTERS:
        raise argparse.ArgumentTypeError(f"expected a number from 1 to {MAX_DEAD_LETTERS}")
    return int(text)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m services", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    for name, summary, command in (
        ("run", "serve one, or all contexts; NAME_VARIABLE is then one's own VARIABLE", serve),
        ("indexes", "create a context's indexes", indexes),
        ("openapi", "print a context's OpenAPI document", document),
    ):
        one = commands.add_parser(name, help=summary)
        one.add_argument("name", choices=(*SERVICES, ALL) if command is serve else CONTEXTS)
        one.set_defaults(handler=command)
    for name in ("asyncapi", "topology", "needs"):
        commands.add_parser(name, help=f"print the {name}").set_defaults(handler=document)
    letters = commands.add_parser("dlq", help="look after dead letters")
    letters.add_argument("action", choices=("list", "show", "replay"))
    letters.add_argument("queue", nargs="?", default="")
    letters.add_argument(
        "--limit",
        type=_limit,
        default=100,
        metavar=f"1..{MAX_DEAD_LETTERS}",
    )
    letters.set_defaults(handler=dead_letters)
    accounts = commands.add_parser("statement", help="print an event's places and money")
    accounts.add_argument("event", help="the event's id")
    accounts.set_defaults(handler=statement)
    sale = commands.add_parser("tonight", help="print how tonight's sale goes, beside frontend")
    sale.set_defaults(handler=tonight)
    filling = commands.add_parser("seed", help="bring demo people and events in")
    filling.add_argument("--gateway", default="http://localhost:8080", help="main host's address")
    filling.add_argument("--host", default="", help="main host, where the address has another")
    filling.add_argument("--source", help="IP address of this machine to connect from")
    filling.add_argument("--wait", type=float, default=60.0, help="seconds to wait for the API")
    filling.add_argument("--accounts", action="store_true", help="only list the accounts")
    filling.set_defaults(handler=demo)
    return parser


def main(arguments: list[str] | None = None) -> int:
    """Run the command line and return its exit status."""
    given = _parser().parse_args(arguments)
    handler: Command = given.handler
    try:
        uvloop.run(_await(handler(given)))
        sys.stdout.flush()
    except BrokenPipeError:
        # Who read has enough, as `head` has; what is left must not be flushed at the end either.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    except NotFoundError as error:
        known = ", ".join(queue.name for queue in catalogue.queues())
        sys.stderr.write(f"{error}; there are {known}\n")
        return 2
    except (SettingsError, UnavailableError) as error:
        sys.stderr.write(f"{error}\n")
        return 2
    return 0


async def _await(work: Awaitable[None]) -> None:
    await work


if __name__ == "__main__":
    sys.exit(main())
