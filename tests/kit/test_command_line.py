"""The services' command line, as a shell starts it."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


def test_a_reader_that_has_enough_ends_a_command_quietly() -> None:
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
        ("notifications", {"aiohttp", "requests", "websocket", "granian"}),
        ("ticketing", {"PIL", "requests", "typst", "aiohttp"}),
        ("users", {"charset_normalizer", "attr"}),
        ("events", {"tzfpy", "icalendar"}),
        ("media", {"PIL", "pymongo"}),
    ],
)
def test_a_service_imports_no_library_that_it_does_not_run(context: str, unused: set[str]) -> None:
    command = [sys.executable, "-OO", "-v", "-m", "services", "openapi", context]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    said = done.stderr
    imported = set(re.findall(r"^import '(\w+)", said, re.MULTILINE))
    assert "litestar" in imported
    assert not imported & {"rich", "pygments", "pydantic", "yaml", "pdb", *unused}
    # Nor does it miss its docstrings.
    assert done.stdout == (ROOT / "docs" / "api" / f"{context}.openapi.json").read_text()
