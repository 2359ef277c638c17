"""Records spans for HTTP requests and messages, following OpenTelemetry semantic conventions."""

import os
from collections.abc import Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from importlib.metadata import version
from typing import Any

import structlog
from opentelemetry import context, trace
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from opentelemetry.trace import Span, SpanKind, Status, StatusCode
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

from services.contracts.topology import EXCHANGE

FIELDS = ("traceparent", "tracestate")
FAILED_OUTCOMES = frozenset({"failed", "dead_lettered"})
SERVER_ERROR = 500
CLIENT_ERROR = 400

_w3c = TraceContextTextMapPropagator()


class Tracer:
    """Records one service's spans and exports them from a background thread.

    The export queue is bounded. If the collector is unavailable, spans are dropped without blocking
    requests.

    Args:
        service: Service name. ``OTEL_SERVICE_NAME`` overrides it.
    """

    def __init__(self, service: str) -> None:
        attributes = {
            "service.name": os.environ.get("OTEL_SERVICE_NAME") or service,
            "service.namespace": "eventonight",
            "service.version": version("eventonight"),
        }
        self._provider = TracerProvider(
            resource=Resource.create(attributes), shutdown_on_exit=False
        )
        self._provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
        self._tracer = self._provider.get_tracer("eventonight")

    def close(self) -> None:
        """Flush pending spans and shut down. Blocks while the collector is slow."""
        self._provider.shutdown()

    def request(
        self, method: str, path: str, headers: Iterable[tuple[bytes, bytes]]
    ) -> AbstractContextManager[Span]:
        """Start a server span for an incoming request, continuing the caller's trace if any."""
        carrier = {name.decode("latin-1"): value.decode("latin-1") for name, value in headers}
        return self._tracer.start_as_current_span(
            method,
            context=_w3c.extract(carrier),
            kind=SpanKind.SERVER,
            attributes={"http.request.method": method, "url.path": path},
        )

    @contextmanager
    def call(self, method: str, host: str, port: int, path: str) -> Iterator[dict[str, str]]:
        """Record a client span for an outgoing request, and yield the trace headers to send."""
        attributes: dict[str, str | int] = {
            "http.request.method": method,
            "server.address": host,
            "server.port": port,
            "url.path": path,
        }
        if not _in_trace():
            yield {}
            return
        with self._tracer.start_as_current_span(
            method, kind=SpanKind.CLIENT, attributes=attributes
        ):
            yield self.carrier()

    @contextmanager
    def publishing(self, routing_key: str, message_id: str) -> Iterator[dict[str, str]]:
        """Record a producer span for a message, and yield the trace headers to send."""
        if not _in_trace():
            yield {}
            return
        attributes = _messaging_attributes("send", EXCHANGE, routing_key, message_id)
        with self._tracer.start_as_current_span(
            f"send {EXCHANGE}", kind=SpanKind.PRODUCER, attributes=attributes
        ):
            yield self.carrier()

    def consuming(
        self, queue: str, routing_key: str, message_id: str, headers: Mapping[str, Any]
    ) -> AbstractContextManager[Span]:
        """Start a consumer span for a message, continuing the publisher's trace."""
        return self._tracer.start_as_current_span(
            f"process {queue}",
            context=_w3c.extract(_trace_headers(headers)),
            kind=SpanKind.CONSUMER,
            attributes=_messaging_attributes("process", queue, routing_key, message_id),
        )

    def start(self, name: str, attributes: Mapping[str, str | int]) -> Span | None:
        """Start a span for a database command, or return ``None`` if no trace is recorded."""
        if not trace.get_current_span().is_recording():
            return None
        return self._tracer.start_span(name, kind=SpanKind.CLIENT, attributes=attributes)

    @staticmethod
    def record_request(method: str, route: str, status: int) -> None:
        """Set the route and response status on the current server span."""
        span = trace.get_current_span()
        span.update_name(f"{method} {route}")
        span.set_attributes({"http.route": route, "http.response.status_code": status})
        if status >= SERVER_ERROR:
            span.set_status(Status(StatusCode.ERROR))

    @staticmethod
    def record_response(status: int) -> None:
        """Set the response status on the current client span."""
        span = trace.get_current_span()
        span.set_attribute("http.response.status_code", status)
        if status >= CLIENT_ERROR:
            span.set_status(Status(StatusCode.ERROR))

    @staticmethod
    def resume(span: Span) -> AbstractContextManager[Span]:
        """Make an open span the current span for the duration of the block."""
        return trace.use_span(span, record_exception=False, set_status_on_exception=False)

    @staticmethod
    def record_outcome(span: Span, outcome: str) -> None:
        """Set a message's processing outcome on its consumer span."""
        span.set_attribute("eventonight.outcome", outcome)
        if outcome in FAILED_OUTCOMES:
            span.set_status(Status(StatusCode.ERROR, outcome))

    @staticmethod
    def exemplar() -> dict[str, str] | None:
        """Return Prometheus exemplar labels for the current trace, or ``None`` if not sampled."""
        current = trace.get_current_span().get_span_context()
        return {"trace_id": f"{current.trace_id:032x}"} if current.trace_flags.sampled else None

    @staticmethod
    def carrier() -> dict[str, str]:
        """Return the current W3C trace context headers, which are empty outside a trace."""
        carrier: dict[str, str] = {}
        _w3c.inject(carrier)
        return carrier

    @staticmethod
    @contextmanager
    def attached(carrier: Mapping[str, Any]) -> Iterator[None]:
        """Activate the trace context from W3C headers for the duration of the block."""
        token = context.attach(_w3c.extract(_trace_headers(carrier)))
        try:
            yield
        finally:
            context.detach(token)


def add_ids(
    _logger: structlog.typing.WrappedLogger, _name: str, line: structlog.typing.EventDict
) -> structlog.typing.EventDict:
    """Add the current trace ID and span ID to a log entry."""
    current = trace.get_current_span().get_span_context()
    if current.is_valid:
        line["trace_id"] = format(current.trace_id, "032x")
        line["span_id"] = format(current.span_id, "016x")
    return line


def _in_trace() -> bool:
    return trace.get_current_span().get_span_context().is_valid


def _trace_headers(carrier: Mapping[str, Any]) -> dict[str, str]:
    return {name: carrier[name] for name in FIELDS if isinstance(carrier.get(name), str)}


def _messaging_attributes(
    operation: str, destination: str, routing_key: str, message_id: str
) -> dict[str, str]:
    return {
        "messaging.system": "rabbitmq",
        "messaging.operation.type": operation,
        "messaging.destination.name": destination,
        "messaging.rabbitmq.destination.routing_key": routing_key,
        "messaging.message.id": message_id,
    }
