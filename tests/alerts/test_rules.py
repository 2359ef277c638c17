"""Run the promtool unit tests of the alert rules."""

import subprocess
from pathlib import Path

import pytest
import yaml

from deploy_config.service_levels import LEVELS
from local import go

pytestmark = pytest.mark.system

HERE = Path(__file__).parent


@pytest.fixture(params=["distribution", pytest.param("chart", marks=pytest.mark.long)])
def promtool(request: pytest.FixtureRequest) -> str:
    """The distribution's Prometheus 2, or the chart's Prometheus 3, whose ranges are left-open."""
    return "promtool" if request.param == "distribution" else str(go.program("promtool"))


@pytest.mark.long
def test_prometheus_module_has_version_of_chart() -> None:
    """Releases and modules are numbered differently, so versions.toml names both."""
    assert (go.source(go.PROMETHEUS) / "VERSION").read_text().strip() == go.PROMETHEUS.version


def run_promtool(promtool: str, path: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [promtool, "test", "rules", str(path)],
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


@pytest.mark.parametrize("path", sorted(HERE.glob("*.yaml")), ids=lambda path: path.stem)
def test_alert_rules_pass_promtool_tests(promtool: str, path: Path) -> None:
    result = run_promtool(promtool, path)
    assert result.returncode == 0, result.stdout + result.stderr


def test_idle_scenario_with_dead_letter_raises_alert(promtool: str, tmp_path: Path) -> None:
    """Negative control: the idle scenario must fail when one metric is unhealthy."""
    text = (HERE / "idle.yaml").read_text().replace("../..", str(HERE.parents[1]))
    before, metric, after = text.partition("eventonight_dead_letters")
    (tmp_path / "worse.yaml").write_text(before + metric + after.replace("0x370", "1x370", 1))
    result = run_promtool(promtool, tmp_path / "worse.yaml")
    assert result.returncode == 1
    assert "EvenToNightDeadLetters" in result.stdout + result.stderr


@pytest.mark.parametrize(
    ("successes", "failures", "has_recovered"),
    [("0x10", "0 50x9", True), ("0+10x10", "0 50x9", True), ("0+10x10", "0+5x10", False)],
    ids=["no requests", "only successes", "still failing"],
)
def test_slo_alert_value_is_zero_once_failures_stop(
    promtool: str, tmp_path: Path, successes: str, failures: str, *, has_recovered: bool
) -> None:
    """The sale health report shows an alert with the value 0 as recovered."""
    (rule,) = (level.rule() for level in LEVELS if level.name == "sign-in")
    logins = 'eventonight_http_requests_total{service="users",route="/login",status="%d"}'
    series = [
        {"series": logins % 200, "values": successes},
        {"series": logins % 503, "values": failures},
    ]
    query = {
        "expr": f"max({rule['expr']}) == bool 0",
        "eval_time": "7m",
        "exp_samples": [{"labels": "{}", "value": int(has_recovered)}],
    }
    scenario = {
        "rule_files": [str(HERE.parents[1] / "charts/eventonight/files/rules/slo.yaml")],
        "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": [query]}],
    }
    (tmp_path / "recovery.yaml").write_text(yaml.safe_dump(scenario))
    result = run_promtool(promtool, tmp_path / "recovery.yaml")
    assert result.returncode == 0, result.stdout + result.stderr
