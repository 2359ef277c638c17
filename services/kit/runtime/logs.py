"""Structured logging to standard output, with request, message and trace IDs."""

import json
import logging
import sys
from collections.abc import Mapping
from contextvars import ContextVar
from types import MappingProxyType
from typing import Final, Literal

import msgspec
import structlog

from services.kit import tracing

NO_IDS: Final[Mapping[str, str]] = MappingProxyType({})

bind = structlog.contextvars.bound_contextvars
# Log fields of the current request. One context variable is cheaper than `bind` per request.
request_ids: ContextVar[Mapping[str, str]] = ContextVar("request_ids", default=NO_IDS)

Logger = structlog.typing.FilteringBoundLogger
NOISY_LOGGERS = (
    "flufl.bounce",
    "aio_pika",
    "aiormq",
    "httpx",
    "httpcore",
    "pymongo",
    "stripe",
    "_granian",
)

_encoder = msgspec.json.Encoder(enc_hook=repr)


def configure(
    *, service: str, level: str = "info", style: Literal["json", "console"] = "json"
) -> None:
    """Send application and library logs to standard output.

    Application logs bypass the standard `logging` module to keep request logging cheap.

    Args:
        service: Default value of the ``service`` field.
        level: Minimum log level.
        style: ``json``, or ``console`` for human-readable output.
    """
    structlog.configure(
        processors=[
            structlog.contextvars.merge_contextvars,
            _request_ids,
            structlog.processors.add_log_level,
            structlog.stdlib.add_logger_name,
            structlog.processors.TimeStamper(fmt="iso", utc=True, key="time"),
            _service_name(service),
            *tracing.log_ids(),
            structlog.processors.format_exc_info,
            _json if style == "json" else _console(),
        ],
        logger_factory=structlog.BytesLoggerFactory(sys.stdout.buffer),
        wrapper_class=structlog.make_filtering_bound_logger(level),
        cache_logger_on_first_use=True,
    )
    root = logging.getLogger()
    root.handlers[:] = [_StructlogHandler()]
    root.setLevel(level.upper())
    for name in NOISY_LOGGERS:
        logging.getLogger(name).setLevel("WARNING")


def get(name: str) -> Logger:
    """Return the logger of a module."""
    logger: Logger = structlog.get_logger(name)
    return logger


class _StructlogHandler(logging.Handler):
    """Forwards standard library log records to structlog."""

    def emit(self, record: logging.LogRecord) -> None:
        level = min(record.levelno // 10 * 10, logging.CRITICAL)
        get(record.name).log(level, record.getMessage(), exc_info=record.exc_info)


def _request_ids(
    _logger: structlog.typing.WrappedLogger, _name: str, line: structlog.typing.EventDict
) -> structlog.typing.EventDict:
    return {**request_ids.get(), **line}


def _service_name(service: str) -> structlog.typing.Processor:
    def add(
        _logger: structlog.typing.WrappedLogger, _name: str, line: structlog.typing.EventDict
    ) -> structlog.typing.EventDict:
        line.setdefault("service", service)
        return line

    return add


def _json(
    _logger: structlog.typing.WrappedLogger, _name: str, line: structlog.typing.EventDict
) -> bytes:
    try:
        return _encoder.encode(line)
    except (ValueError, TypeError, OverflowError):
        return json.dumps(line, default=repr).encode()


def _console() -> structlog.typing.Processor:
    renderer = structlog.dev.ConsoleRenderer(colors=sys.stdout.isatty())

    def render(
        logger: structlog.typing.WrappedLogger, name: str, line: structlog.typing.EventDict
    ) -> bytes:
        return renderer(logger, name, line).encode(errors="backslashreplace")

    return render
