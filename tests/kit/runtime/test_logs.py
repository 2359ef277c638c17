"""Tests for the format of application and library logs."""

import json
import subprocess
import sys
from typing import Any

SETUP = """
import logging
from services.kit.runtime import logs
early = logs.get("early")
logs.configure(service="x", level="{level}", style="{style}")
"""


def lines(code: str, *, level: str = "info", style: str = "json") -> list[str]:
    program = SETUP.format(level=level, style=style) + code
    result = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, timeout=60, check=True
    )
    assert not result.stderr
    return result.stdout.splitlines()


def read(code: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in lines(code)]


def test_application_and_library_logs_have_same_format() -> None:
    app_entry, library_entry = read(
        """
with logs.bind(request_id="r"):
    early.info("100%s sure", n=1)
    logging.getLogger("lib").warning("it %s", "happens")
"""
    )
    shared = {"request_id": "r", "service": "x"}
    assert app_entry.items() >= {**shared, "level": "info", "logger": "early", "n": 1}.items()
    assert app_entry["event"] == "100%s sure"
    assert library_entry.items() >= {**shared, "level": "warning", "logger": "lib"}.items()
    assert library_entry["event"] == "it happens"
    assert library_entry["time"].endswith("Z")


def test_log_entry_with_unserializable_values_is_written() -> None:
    (line,) = read("early.info('odd', lone='\\ud800', huge=2**90, thing=object(), more=(1,))")
    assert line["lone"] == "\ud800"
    assert line["huge"] == 2**90
    assert line["more"] == [1]
    assert "object object" in line["thing"]


def test_exception_is_logged_with_traceback_on_one_line() -> None:
    entries = read(
        """
try:
    1 / 0
except ZeroDivisionError as error:
    early.exception("ours")
    early.error("handed on", exc_info=error)
    logging.getLogger("lib").exception("theirs")
"""
    )
    assert [line["event"] for line in entries] == ["ours", "handed on", "theirs"]
    assert all("ZeroDivisionError" in line["exception"] for line in entries)


def test_log_level_applies_to_libraries_and_noisy_loggers_are_muted() -> None:
    code = """
early.info("no")
early.error("yes")
logging.getLogger("lib").info("no")
logging.getLogger("lib").log(35, "between")
"""
    assert [json.loads(line)["level"] for line in lines(code, level="warning")] == [
        "error",
        "warning",
    ]
    assert lines("logging.getLogger('httpx').info('no')") == []


def test_console_log_format_writes_plain_text() -> None:
    (line,) = lines("early.info('hello', place='Forlì')", style="console")
    assert "hello" in line
    assert "Forlì" in line
