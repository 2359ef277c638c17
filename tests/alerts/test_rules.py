"""The rules as Prometheus judges them: when each alert fires, and that idleness is silent."""

import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.system

HERE = Path(__file__).parent


def judged(path: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["promtool", "test", "rules", str(path)],
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


@pytest.mark.parametrize("path", sorted(HERE.glob("*.yaml")), ids=lambda path: path.stem)
def test_alerts_fire_when_they_should_and_only_then(path: Path) -> None:
    done = judged(path)
    assert done.returncode == 0, done.stdout + done.stderr


def test_an_installation_that_is_not_well_is_not_silent(tmp_path: Path) -> None:
    """The control of the idle installation: one dead letter is noticed."""
    text = (HERE / "idle.yaml").read_text().replace("../..", str(HERE.parents[1]))
    before, letters, after = text.partition("eventonight_dead_letters")
    (tmp_path / "worse.yaml").write_text(before + letters + after.replace("0x370", "1x370", 1))
    done = judged(tmp_path / "worse.yaml")
    assert done.returncode == 1
    assert "EvenToNightDeadLetters" in done.stdout + done.stderr
