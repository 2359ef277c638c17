"""Optional OpenTelemetry tracing. The SDK is imported only if tracing is enabled (ADR 14).

Set ``OTEL_EXPORTER_OTLP_ENDPOINT`` or ``OTEL_EXPORTER_OTLP_TRACES_ENDPOINT`` to enable tracing. The
other standard ``OTEL_*`` variables apply as usual. A trace starts with a request or a message.
Background jobs and health probes are not traced.
"""

import os
import threading
from contextlib import AbstractContextManager, nullcontext
from typing import TYPE_CHECKING, Any

import structlog

if TYPE_CHECKING:
    from services.kit.tracing.tracer import Tracer

ENDPOINTS = ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT")
CLOSE_SECONDS = 2.0
NULL_SPAN: AbstractContextManager[Any] = nullcontext()

_tracers: dict[str, "Tracer"] = {}


def is_enabled() -> bool:
    """Return whether the environment enables tracing."""
    environ = os.environ
    disabled = environ.get("OTEL_SDK_DISABLED", "").lower() == "true"
    return (
        not disabled
        and environ.get("OTEL_TRACES_EXPORTER", "otlp") != "none"
        and any(environ.get(name) for name in ENDPOINTS)
    )


def tracer_of(service: str) -> "Tracer | None":
    """Return a service's tracer, or ``None`` if tracing is disabled."""
    if not is_enabled():
        return None
    if service not in _tracers:
        from services.kit.tracing.tracer import Tracer  # noqa: PLC0415 - tracing is optional

        _tracers[service] = Tracer(service)
    return _tracers[service]


def log_ids() -> list[structlog.typing.Processor]:
    """Return the log processors that add trace and span IDs, if tracing is enabled."""
    if not is_enabled():
        return []
    from services.kit.tracing.tracer import add_ids  # noqa: PLC0415 - tracing is optional

    return [add_ids]


def close() -> None:
    """Flush pending spans, waiting for at most two seconds."""
    threads = [threading.Thread(target=tracer.close, daemon=True) for tracer in _tracers.values()]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(CLOSE_SECONDS / len(threads))
