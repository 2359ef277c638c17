"""Backs up and restores an installation. Environment variables configure every command.

The last line of output is a JSON result, which is also written to $RESULT_FILE. The exit status is
0 on success, 1 if a retry may succeed, and 2 if the request was rejected.
"""

import argparse
import asyncio
import os
import signal
import sys
import time
from contextlib import aclosing
from pathlib import Path

import msgspec

from eventonight_operator.backup import files, secrets, server, settings
from eventonight_operator.backup.agent import Agent
from eventonight_operator.backup.api import Status, api_token
from eventonight_operator.backup.archivers import SECRETS
from eventonight_operator.backup.catalogue import as_datetime
from eventonight_operator.backup.errors import (
    BackupError,
    NewerReleaseError,
    RejectedError,
    describe,
)
from eventonight_operator.backup.repository import Repository
from eventonight_operator.backup.restore import Restore, plan_restore
from eventonight_operator.backup.stores import connect
from eventonight_operator.backup.writer import Writer
from eventonight_operator.runtime import logs

log = logs.get(__name__)

# Backups yield the CPU to the services. Child processes inherit the priority.
NICENESS = 10


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=f"python -m {__package__}", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("agent", help="archive continuously and take scheduled backups")
    create = commands.add_parser("create", help="take one backup while no agent is running")
    create.add_argument("name", nargs="?", default="manual")
    commands.add_parser("status", help="print the restorable windows")
    restore = commands.add_parser("restore", help="restore the stores of an empty installation")
    restore.add_argument("--check", action="store_true", help="only validate the target")
    commands.add_parser("secrets", help="print the newest backed-up Secrets as manifests")
    return parser


async def _agent(scratch: Path, repository_password: str) -> None:
    os.nice(NICENESS)
    options = settings.load(settings.AgentSettings, os.environ)
    async with (
        connect(os.environ, scratch) as stores,
        aclosing(
            Writer(Repository(os.environ, scratch), stores, options, scratch, is_continuous=True)
        ) as writer,
    ):
        agent = Agent(writer, options)
        token = api_token(repository_password)
        async with server.serving(agent, bind=options.bind, port=options.port, token=token):
            stop = asyncio.Event()
            asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
            await agent.run(stop)


async def _create(scratch: Path, name: str) -> Status:
    os.nice(NICENESS)
    options = settings.load(settings.AgentSettings, os.environ)
    async with (
        connect(os.environ, scratch) as stores,
        aclosing(Writer(Repository(os.environ, scratch), stores, options, scratch)) as writer,
    ):
        await writer.back_up(name)
        await writer.apply_retention(prune=True)
        return writer.catalogue.status(time.time())


async def _restore(scratch: Path, *, check: bool) -> object:
    repository = Repository(os.environ, scratch)
    target = settings.load(settings.TargetSettings, os.environ)
    plan = await plan_restore(repository, target.restore_target, target.restore_version)
    if check:
        return {"restoredTo": as_datetime(plan.target), "backup": plan.base.name}
    options = settings.load(settings.RestoreSettings, os.environ)
    async with connect(os.environ, scratch) as stores:
        return await Restore(repository, stores, options, plan, scratch).run()


async def _status(scratch: Path) -> Status:
    catalogue = await Repository(os.environ, scratch).catalogue()
    return catalogue.status(time.time())


async def _secrets(scratch: Path) -> str:
    repository = Repository(os.environ, scratch)
    snapshot = (await repository.catalogue()).newest("oplog")
    if snapshot is not None:
        await repository.download(snapshot, scratch, only=SECRETS)
    if not (scratch / SECRETS).exists():
        raise RejectedError("repository: contains no Secrets")
    return secrets.manifests(scratch / SECRETS)


async def _run(arguments: argparse.Namespace, scratch: Path, repository_password: str) -> None:
    if task := asyncio.current_task():
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
    match arguments.command:
        case "agent":
            await _agent(scratch, repository_password)
        case "create":
            _report(await _create(scratch, arguments.name))
        case "restore":
            _report(await _restore(scratch, check=arguments.check))
        case "status":
            _report(await _status(scratch))
        case "secrets":
            sys.stdout.write(await _secrets(scratch))


def _report(result: object) -> None:
    line = msgspec.json.encode(result)
    sys.stdout.write(f"{line.decode()}\n")
    if path := os.environ.get("RESULT_FILE"):
        Path(path).write_bytes(line)


def main() -> int:
    """Run a command and return its exit status."""
    arguments = _parser().parse_args()
    try:
        common = settings.load(settings.CommonSettings, os.environ)
        logs.configure(style=common.log_format)
        with files.exclusive(Path(common.scratch_directory, arguments.command)) as scratch:
            asyncio.run(_run(arguments, scratch, common.restic_password))
    except (asyncio.CancelledError, KeyboardInterrupt):
        if arguments.command != "agent":
            _report({"error": "interrupted"})
            return 1
    except NewerReleaseError as error:
        _report({"error": describe(error), "requiredVersion": error.required})
        return 2
    except Exception as error:
        if not isinstance(error, BackupError):
            log.exception("command failed")
        _report({"error": describe(error)})
        return 2 if isinstance(error, RejectedError) else 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
