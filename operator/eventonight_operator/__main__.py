"""Command line of the operator: ``python -m eventonight_operator run``."""

import argparse
import asyncio
import sys

from eventonight_operator.cli import inspect_pod
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.kube.access import AccessError
from eventonight_operator.runtime.settings import SettingsError, load
from eventonight_operator.spec import ResourceError

MAX_DEAD_LETTERS = 1_000


def run(_: argparse.Namespace) -> None:
    """Reconcile the EvenToNight resources of a namespace until SIGTERM or SIGINT."""
    from eventonight_operator.process import main as operator  # noqa: PLC0415 - only here kopf is needed

    operator.main(load())


def inspect(args: argparse.Namespace) -> None:
    """Print the state of an installation and its planned changes as JSON."""
    inspect_pod.show(asyncio.run(inspect_pod.inspect(args.name)))


def replay(args: argparse.Namespace) -> None:
    """Move dead-lettered messages back to their original queue."""
    inspect_pod.replay(args.name, args.queue, args.limit)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m eventonight_operator", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("run", help=run.__doc__).set_defaults(handler=run)
    inspect_parser = commands.add_parser("inspect", help=inspect.__doc__)
    inspect_parser.add_argument("name")
    inspect_parser.set_defaults(handler=inspect)
    replay_parser = commands.add_parser("replay", help=replay.__doc__)
    replay_parser.add_argument("name")
    replay_parser.add_argument("queue")
    replay_parser.add_argument(
        "--limit", type=int, default=100, choices=range(1, MAX_DEAD_LETTERS + 1)
    )
    replay_parser.set_defaults(handler=replay)
    return parser


def main(arguments: list[str] | None = None) -> int:
    """Run the command line and return its exit status."""
    args = _parser().parse_args(arguments)
    try:
        args.handler(args)
    except (
        AccessError,
        SettingsError,
        ResourceError,
        SystemFaultError,
        inspect_pod.NoResourceError,
    ) as error:
        sys.stderr.write(f"{error}\n")
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
