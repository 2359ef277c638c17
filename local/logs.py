"""Print and follow component logs, formatting JSON lines for a terminal."""

import contextlib
import json
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, TextIO

LAST_LINES = 50
# Bytes read from the end of a log file to find its last lines.
TAIL_BYTES = 200_000
POLL_SECONDS = 0.3
_LEVELS = {"F": "critical", "E": "error", "W": "warning", "I": "info"}

Line = dict[str, Any]


def readable(text: str) -> str:
    """Format a JSON log line as time, level, message and fields. Return other lines unchanged."""
    try:
        line = json.loads(text)
    except ValueError:
        return text
    if not isinstance(line, dict):
        return text
    return (
        _format_mongod_line(line) if "$date" in str(line.get("t")) else _format_service_line(line)
    )


def _format_service_line(line: Line) -> str:
    trace = line.pop("exception", "")
    message = _row(
        str(line.pop("time", "")),
        str(line.pop("level", "")),
        str(line.pop("event", "")),
        {key: value for key, value in line.items() if key not in {"service", "logger"}},
    )
    return f"{message}\n{trace}" if trace else message


def _format_mongod_line(line: Line) -> str:
    level = _LEVELS.get(str(line.get("s")), "debug")
    attributes = line.get("attr")
    fields = attributes if isinstance(attributes, dict) else {}
    return _row(str(line["t"]["$date"]), level, str(line.get("msg", "")), fields)


def _row(timestamp: str, level: str, message: str, fields: Mapping[str, Any]) -> str:
    clock = timestamp.partition("T")[2][:12].rstrip("Z+") or timestamp
    pairs = " ".join(f"{key}={_value(value)}" for key, value in fields.items())
    return f"{clock:12} {level:8} {message}  {pairs}".rstrip()


def _value(value: object) -> str:
    if isinstance(value, str):
        return json.dumps(value, ensure_ascii=False) if " " in value else value
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def show(files: Sequence[Path], *, follow: bool, out: TextIO) -> None:
    """Print the last lines of log files.

    Args:
        files: Log files, each named after its component.
        follow: Whether to continue printing new lines until interrupted.
        out: Output stream.
    """
    with contextlib.suppress(KeyboardInterrupt, BrokenPipeError):
        followers = [_Follower(path) for path in files]
        _write(followers, out, several=len(files) > 1)
        while follow:
            time.sleep(POLL_SECONDS)
            _write(followers, out, several=len(files) > 1)


def _write(followers: Sequence["_Follower"], out: TextIO, *, several: bool) -> None:
    for follower in followers:
        prefix = f"{follower.name:12} " if several else ""
        out.writelines(f"{prefix}{readable(text)}\n" for text in follower.lines())
    out.flush()


class _Follower:
    """Incremental reader of a log file, like `tail -f`."""

    def __init__(self, path: Path) -> None:
        self.name = path.stem
        self._path = path
        self._offset: int | None = None

    def lines(self) -> Iterator[str]:
        """Yield the complete lines appended to the log since the previous call."""
        size = self._path.stat().st_size
        if self._offset is None:
            yield from self._read(max(size - TAIL_BYTES, 0))[-LAST_LINES:]
        else:
            yield from self._read(self._offset if size >= self._offset else 0)

    def _read(self, start: int) -> list[str]:
        with self._path.open("rb") as file:
            file.seek(start)
            whole, newline, _ = file.read().rpartition(b"\n")
        self._offset = start + len(whole) + len(newline)
        return whole.decode(errors="replace").splitlines() if newline else []
