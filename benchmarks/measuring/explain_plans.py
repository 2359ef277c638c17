"""Records the MongoDB commands that a service sends and fetches their query plans."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, Final

from pymongo.monitoring import (
    CommandFailedEvent,
    CommandListener,
    CommandStartedEvent,
    CommandSucceededEvent,
)

from services.kit.storage.mongo import Document, Mongo

EXPLAINABLE_COMMANDS: Final = frozenset(
    ("find", "aggregate", "count", "distinct", "update", "delete", "findAndModify")
)
SESSION_FIELDS: Final = frozenset(
    (
        "lsid",
        "$clusterTime",
        "$db",
        "$readPreference",
        "txnNumber",
        "startTransaction",
        "autocommit",
        "readConcern",
        "writeConcern",
        "maxTimeMS",
        "ordered",
    )
)


@dataclass
class CommandRecorder(CommandListener):
    """Records MongoDB commands while ``on`` is True. Register it before creating the client."""

    on: bool = False
    commands: list[Document] = field(default_factory=list)

    def started(self, event: CommandStartedEvent) -> None:
        """Record the command if recording is on and MongoDB can explain the command."""
        if self.on and event.command_name in EXPLAINABLE_COMMANDS:
            self.commands.append(dict(event.command))

    def succeeded(self, event: CommandSucceededEvent) -> None:
        """Ignore command success events."""

    def failed(self, event: CommandFailedEvent) -> None:
        """Ignore command failure events."""


@dataclass(frozen=True)
class Plan:
    """A summary of MongoDB's ``explain`` output for one command.

    Args:
        command: The explained command.
        stages: The names of all plan stages.
        keys: The number of index keys examined.
        documents: The number of documents fetched.
        returned: The number of documents returned.
    """

    command: Document
    stages: frozenset[str]
    keys: int
    documents: int
    returned: int


async def explained(database: Mongo, command: Document) -> list[Plan]:
    """Return the query plans of a MongoDB command. A bulk write has one plan per statement."""
    plain = {name: value for name, value in command.items() if name not in SESSION_FIELDS}
    return [await _explain_statement(database, statement) for statement in _split_statements(plain)]


def _split_statements(command: Document) -> Iterator[Document]:
    for name in ("updates", "deletes"):
        if name in command:
            yield from ({**command, name: [statement]} for statement in command[name])
            return
    yield command


async def _explain_statement(database: Mongo, command: Document) -> Plan:
    explain_command: Document = {"explain": command, "verbosity": "executionStats"}
    output = await database.database.command(explain_command)
    executed = [node["executionStats"] for node in _documents_with_field(output, "executionStats")]
    return Plan(
        command,
        frozenset(str(node["stage"]) for node in _documents_with_field(output, "stage")),
        sum(node["totalKeysExamined"] for node in executed),
        sum(node["totalDocsExamined"] for node in executed),
        sum(node["nReturned"] for node in executed[:1]),
    )


def _documents_with_field(value: Any, name: str) -> Iterator[Document]:
    """Recursively yield every nested document that has the field ``name``."""
    if isinstance(value, dict):
        if name in value:
            yield value
        for inner in value.values():
            yield from _documents_with_field(inner, name)
    elif isinstance(value, list):
        for inner in value:
            yield from _documents_with_field(inner, name)
