"""Formatting and following logs with `make logs`."""

import io
import os
import signal
import threading
import time
from pathlib import Path

import pytest

from local import logs

SERVICE = (
    '{"event":"request","method":"GET","route":"/search","ms":1.5,"level":"info","service":"events",'
    '"logger":"services.kit.http.middleware",'
    '"time":"2026-11-27T21:04:05.678901Z","error":"two words"}'
)
MONGOD = (
    '{"t":{"$date":"2026-11-27T21:04:05.678+00:00"},"s":"W","c":"NETWORK","id":1,"ctx":"main",'
    '"msg":"Connection ended","attr":{"remote":"127.0.0.1:1","count":3}}'
)


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        (
            SERVICE,
            '21:04:05.678 info     request  method=GET route=/search ms=1.5 error="two words"',
        ),
        (MONGOD, "21:04:05.678 warning  Connection ended  remote=127.0.0.1:1 count=3"),
        ('{"event":"x","exception":"Traceback\\n  here","level":"error","time":"t"}', None),
        ("plain words", "plain words"),
        ("[1]", "[1]"),
        ('{"half', '{"half'),
    ],
    ids=range(6),
)
def test_json_log_lines_are_formatted_and_others_unchanged(text: str, shown: str | None) -> None:
    assert logs.readable(text) == (shown or "t            error    x\nTraceback\n  here")


def test_lines_from_several_logs_are_prefixed_with_component_name(tmp_path: Path) -> None:
    for name in ("users", "events"):
        (tmp_path / f"{name}.log").write_text("".join(f"{name} {n}\n" for n in range(60)))
    out = io.StringIO()
    logs.show(sorted(tmp_path.glob("*.log")), follow=False, out=out)
    lines = out.getvalue().splitlines()
    assert len(lines) == 100
    assert (lines[0], lines[-1]) == ("events       events 10", "users        users 59")


def test_follow_prints_appended_log_lines_until_interrupted(tmp_path: Path) -> None:
    path = tmp_path / "users.log"
    path.write_text("first\n")
    out = io.StringIO()

    def add() -> None:
        while "first" not in out.getvalue():
            time.sleep(0.01)
        with path.open("a") as file:
            file.write("half")
            file.flush()
            file.write(" whole\n")
        while "whole" not in out.getvalue():
            time.sleep(0.01)
        os.kill(os.getpid(), signal.SIGINT)

    threading.Thread(target=add, daemon=True).start()
    logs.show([path], follow=True, out=out)
    assert out.getvalue() == "first\nhalf whole\n"
