"""Tests that run `python -m services` as a subprocess."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


def test_cli_exits_quietly_when_output_pipe_is_closed() -> None:
    command = [sys.executable, "-m", "services", "seed", "--accounts"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        assert process.stdout
        assert process.stderr
        process.stdout.close()
        assert process.stderr.read() == b""
    assert process.returncode == 0


@pytest.mark.system
@pytest.mark.parametrize(
    ("context", "unused"),
    [
        ("ticketing", {"PIL", "typst"}),
        ("events", {"tzfpy", "icalendar"}),
        ("media", {"PIL", "pymongo"}),
    ],
)
def test_service_startup_does_not_import_lazily_loaded_libraries(
    context: str, unused: set[str]
) -> None:
    command = [sys.executable, "-v", "-m", "services", "openapi", context]
    result = subprocess.run(command, capture_output=True, text=True, check=True)
    import_log = result.stderr
    imported = set(re.findall(r"^import '(\w+)", import_log, re.MULTILINE))
    assert "litestar" in imported
    assert not imported & unused
    assert result.stdout == (ROOT / "docs" / "api" / f"{context}.openapi.json").read_text()
