"""Command line of the operator: ``python -m eventonight_operator run``."""

import argparse
import asyncio
import sys

import msgspec

from eventonight_operator.cli import inspect_pod
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.kube import access, server_secrets
from eventonight_operator.kube.access import AccessError
from eventonight_operator.kube.client import Kube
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


def replace_realm_keys(args: argparse.Namespace) -> None:
    """Replace Keycloak's token signing keys, which signs out all users."""
    lines = asyncio.run(inspect_pod.replace_realm_keys(args.name))
    sys.stdout.writelines(f"{line}\n" for line in lines)


def create_secrets(args: argparse.Namespace) -> None:
    """Generate the missing credentials of the chart's servers."""
    plan = msgspec.json.decode(args.plan, type=server_secrets.Plan)

    async def create() -> list[str]:
        async with Kube(await access.find()) as kube:
            return await server_secrets.create_missing(kube, plan)

    created = asyncio.run(create())
    sys.stdout.write(f"created Secrets: {', '.join(created) or 'none'}\n")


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
    keys_parser = commands.add_parser("replace-realm-keys", help=replace_realm_keys.__doc__)
    keys_parser.add_argument("name")
    keys_parser.set_defaults(handler=replace_realm_keys)
    secrets_parser = commands.add_parser("create-secrets", help=create_secrets.__doc__)
    secrets_parser.add_argument("plan", help="JSON, as rendered by the chart's secrets.yaml")
    secrets_parser.set_defaults(handler=create_secrets)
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
        msgspec.DecodeError,
    ) as error:
        sys.stderr.write(f"{error}\n")
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
