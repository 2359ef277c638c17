"""Runs a service that kills itself immediately after a chosen external write.

Usage: ``python -m faults.harness.crash_points run users``. External writes are MongoDB writes and
commits, mutating HTTP requests, S3 puts and deletes, and AMQP publishes and acknowledgements.

``CRASH_POINTS`` is the path of a control file. The file holds either the number of writes until the
crash or a prefix of the write's label. After that write, the process deletes the file and sends
itself SIGKILL. Writes are not counted while the file is absent.
"""

import functools
import os
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import aiohttp
import httpx
import obstore
from aiormq.channel import Channel
from pymongo import monitoring

from services.kit.storage import leases

WRITES = frozenset({"insert", "update", "delete", "findAndModify", "commitTransaction"})
READS = frozenset({"GET", "HEAD", "OPTIONS"})

Label = Callable[..., str | None]


class CrashPoints:
    """Counts external writes and kills the process after the configured one.

    Args:
        control: a file with the number of remaining writes, or a prefix of a write's label. Counted
            writes are logged to ``<control>.log``.
    """

    def __init__(self, control: Path) -> None:
        self._control = control
        self._log = control.with_name(f"{control.name}.log")

    def record(self, write: str) -> None:
        """Record a completed write, and kill the process if the write is the crash point."""
        try:
            trigger = self._control.read_text()
        except FileNotFoundError:
            return
        with self._log.open("a") as log:
            log.write(f"{write}\n")
        if trigger.isdecimal() and int(trigger) > 1:
            self._control.write_text(str(int(trigger) - 1))
            return
        if not trigger.isdecimal() and not write.startswith(trigger):
            return
        self._control.unlink()
        os.kill(os.getpid(), signal.SIGKILL)


class _Commands(monitoring.CommandListener):
    """Records MongoDB writes as crash points, except for background writes to leases."""

    def __init__(self, points: CrashPoints) -> None:
        self._points = points
        self._in_flight: dict[int, str] = {}

    def started(self, event: monitoring.CommandStartedEvent) -> None:
        collection = event.command.get(event.command_name)
        if event.command_name in WRITES and collection != leases.COLLECTION:
            self._in_flight[event.request_id] = f"mongodb {event.command_name} {collection}"

    def succeeded(self, event: monitoring.CommandSucceededEvent) -> None:
        write = self._in_flight.pop(event.request_id, None)
        if write is not None:
            self._points.record(write)

    def failed(self, event: monitoring.CommandFailedEvent) -> None:
        self._in_flight.pop(event.request_id, None)


def install(control: Path) -> None:
    """Instrument the MongoDB, HTTP, S3 and AMQP clients. Call this before any of them connects."""
    points = CrashPoints(control)
    monitoring.register(_Commands(points))
    _wrap(points, httpx.AsyncClient, "send", _httpx_request)
    _wrap(points, aiohttp.ClientSession, "_request", lambda _, verb, url, **__: _request(verb, url))
    for name in ("put_async", "delete_async"):
        _wrap(points, obstore, name, lambda *_, name=name, **__: f"s3 {name}")
    for name in ("basic_publish", "basic_ack", "basic_nack", "basic_reject"):
        _wrap(points, Channel, name, lambda *_, name=name, **__: f"amqp {name}")


def _wrap(points: CrashPoints, owner: Any, name: str, label: Label) -> None:
    original = getattr(owner, name)

    @functools.wraps(original)
    async def wrapped(*args: Any, **kwargs: Any) -> Any:
        result = await original(*args, **kwargs)
        write = label(*args, **kwargs)
        if write is not None:
            points.record(write)
        return result

    setattr(owner, name, wrapped)


def _httpx_request(_: object, request: httpx.Request, **__: object) -> str | None:
    # `AsyncClient.stream` passes the request by keyword, so the parameter's name matters.
    return _request(request.method, request.url)


def _request(method: str, url: object) -> str | None:
    if method.upper() in READS:
        return None
    return f"http {method.upper()} {urlsplit(str(url)).path}"


if __name__ == "__main__":
    install(Path(os.environ["CRASH_POINTS"]))
    from services.__main__ import main

    sys.exit(main())
