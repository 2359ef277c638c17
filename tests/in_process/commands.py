"""Counts the MongoDB commands that in-process services send for requests and messages.

Background jobs, including the outbox relay, are excluded because their commands depend on timing.
"""

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import wraps
from typing import NamedTuple

from pymongo import monitoring

from services.kit.service import Job

_is_counted: ContextVar[bool] = ContextVar("is_counted", default=True)


class Command(NamedTuple):
    service: str
    name: str
    collection: str


class Commands(list[Command]):
    """MongoDB commands in the order in which they were sent. A commit is also a command."""

    @property
    def commits(self) -> int:
        return sum(command.name == "commitTransaction" for command in self)

    def by_service(self) -> Counter[str]:
        return Counter(command.service for command in self)

    def __str__(self) -> str:
        return "\n".join(" ".join(command) for command in self)


class CommandLog(monitoring.CommandListener):
    """Appends the commands of one service to a list that all services share."""

    def __init__(self, service: str, commands: Commands) -> None:
        self._service = service
        self._commands = commands

    def started(self, event: monitoring.CommandStartedEvent) -> None:
        if _is_counted.get():
            target = event.command.get("collection", event.command.get(event.command_name))
            collection = target if isinstance(target, str) else ""
            self._commands.append(Command(self._service, event.command_name, collection))

    def succeeded(self, event: monitoring.CommandSucceededEvent) -> None:
        pass

    def failed(self, event: monitoring.CommandFailedEvent) -> None:
        pass


def uncounted(job: Job) -> Job:
    """Wrap a background job so that its commands, and those of its tasks, are not counted."""

    @wraps(job)
    async def run() -> None:
        _is_counted.set(False)
        await job()

    return run


@contextmanager
def counted() -> Iterator[None]:
    """Count the commands of a block that runs inside a background job."""
    token = _is_counted.set(True)
    try:
        yield
    finally:
        _is_counted.reset(token)
