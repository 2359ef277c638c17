"""Run the promtool unit tests of the alert rules."""

import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.system

HERE = Path(__file__).parent


def run_promtool(path: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["promtool", "test", "rules", str(path)],
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


@pytest.mark.parametrize("path", sorted(HERE.glob("*.yaml")), ids=lambda path: path.stem)
def test_alert_rules_pass_promtool_tests(path: Path) -> None:
    result = run_promtool(path)
    assert result.returncode == 0, result.stdout + result.stderr


def test_idle_scenario_with_dead_letter_raises_alert(tmp_path: Path) -> None:
    """Negative control: the idle scenario must fail when one metric is unhealthy."""
    text = (HERE / "idle.yaml").read_text().replace("../..", str(HERE.parents[1]))
    before, metric, after = text.partition("eventonight_dead_letters")
    (tmp_path / "worse.yaml").write_text(before + metric + after.replace("0x370", "1x370", 1))
    result = run_promtool(tmp_path / "worse.yaml")
    assert result.returncode == 1
    assert "EvenToNightDeadLetters" in result.stdout + result.stderr
