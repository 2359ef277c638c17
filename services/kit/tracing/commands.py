"""Records spans for MongoDB commands, using PyMongo's command monitoring."""

from opentelemetry.trace import Span, Status, StatusCode
from pymongo.monitoring import (
    CommandFailedEvent,
    CommandListener,
    CommandStartedEvent,
    CommandSucceededEvent,
)

from services.kit.tracing.tracer import Tracer

# Limits the open spans, because PyMongo never reports the end of a cancelled command.
MAX_OPEN = 1_000


class Commands(CommandListener):
    """Records a span for each MongoDB command in a trace. Command arguments are omitted."""

    def __init__(self, tracer: Tracer) -> None:
        self._tracer = tracer
        self._open: dict[int, Span] = {}

    def started(self, event: CommandStartedEvent) -> None:
        """Start a span for the command if a trace is being recorded."""
        name = event.command_name
        command = event.command
        attributes: dict[str, str | int] = {
            "db.system.name": "mongodb",
            "db.namespace": event.database_name,
            "db.operation.name": name,
        }
        collection = command.get("collection" if name == "getMore" else name)
        if isinstance(collection, str):
            attributes["db.collection.name"] = collection
            name = f"{name} {collection}"
        span = self._tracer.start(name, attributes)
        if span is not None:
            if len(self._open) >= MAX_OPEN:
                self._open.clear()
            self._open[event.request_id] = span

    def succeeded(self, event: CommandSucceededEvent) -> None:
        """End the command's span."""
        span = self._open.pop(event.request_id, None)
        if span is not None:
            span.end()

    def failed(self, event: CommandFailedEvent) -> None:
        """End the command's span with an error status."""
        span = self._open.pop(event.request_id, None)
        if span is not None:
            span.set_status(Status(StatusCode.ERROR, str(event.failure.get("codeName", ""))))
            span.end()
