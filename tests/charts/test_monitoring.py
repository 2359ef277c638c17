"""The chart's own Prometheus and Alertmanager: what they are told, and whom they may reach."""

import base64
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from charts.test_traffic import OUTSIDE, STRANGER, WANTED, possible
from cluster import helm

pytestmark = pytest.mark.charts

WATCHED: dict[str, Any] = {"prometheus__enabled": True}
MAILED: dict[str, Any] = {**WATCHED, "alertmanager__mailTo": ["a@example.com", "b@example.com"]}


def run(*words: str) -> None:
    done = subprocess.run(words, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_it_needs_no_definitions_and_has_the_rules_of_the_prometheus_operator() -> None:
    objects = helm.render(**WATCHED)
    assert not [one for one in objects if one["apiVersion"].startswith("monitoring.")]
    (rules,) = helm.of(helm.render(monitoring__enabled=True), "PrometheusRule")
    files = helm.one(objects, "ConfigMap", "prometheus")["data"]
    own = yaml.safe_load(files["rules.yaml"])
    namespace = rules["metadata"]["namespace"]
    here = f'label_replace(vector(1), "namespace", "{namespace}", "", "")'
    for rule in (rule for group in own["groups"] for rule in group["rules"]):
        rule["expr"] = f"({rule['expr']}) and on (namespace) {here}"
    assert own == rules["spec"]
    (resource,) = helm.of(objects, "EvenToNight")
    assert resource["spec"]["monitoring"]["prometheusURL"] == "http://prometheus:9090"


@pytest.mark.parametrize("rules", [True, False])
def test_prometheus_understands_its_files(tmp_path: Path, *, rules: bool) -> None:
    objects = helm.render(**WATCHED, monitoring__rules=rules)
    for name, text in helm.one(objects, "ConfigMap", "prometheus")["data"].items():
        (tmp_path / name).write_text(text)
    run("promtool", "check", "config", str(tmp_path / "prometheus.yaml"))


def test_alertmanager_gets_webhook_mail_server_and_any_login(tmp_path: Path) -> None:
    hook = "https://chat.example/hooks/s3cret?a=1&b=2"
    name = """night\\"o'wl: #1"""
    mail = {"host": "smtp.example", "port": 587, "encryption": "StartTLS"}
    objects = helm.render(**MAILED, alertmanager__webhook=hook, mail=mail, secrets__mail="mine")
    assert "s3cret" not in str([one for one in objects if one["kind"] != "Secret"])
    (container,) = dict(helm.pods(objects))["alertmanager"]["spec"]["containers"]
    script = container["args"][0].partition("exec ")[0]
    for folder in ("tmp", "configuration", "login"):
        (tmp_path / folder).mkdir()
        script = script.replace(f"/{folder}/", f"{tmp_path}/{folder}/")
    given = helm.one(objects, "Secret", "alertmanager")["data"]["alertmanager.yaml"]
    (tmp_path / "configuration/alertmanager.yaml").write_bytes(base64.b64decode(given))
    (tmp_path / "login/username").write_text(name)
    run(*container["command"], script)
    path = tmp_path / "tmp/alertmanager.yaml"
    run("amtool", "check-config", str(path))
    configuration = yaml.safe_load(path.read_text())
    server = {"smtp_smarthost": "smtp.example:587", "smtp_require_tls": True}
    assert configuration["global"].items() >= {**server, "smtp_auth_username": name}.items()
    assert configuration["receivers"][0]["webhook_configs"][0]["url"] == hook


def test_services_and_nobody_else_reach_the_collector_of_traces() -> None:
    place = "http://collector.monitoring:4318"
    objects = helm.render("dev", monitoring__otlp=place)
    (resource,) = helm.of(objects, "EvenToNight")
    assert resource["spec"]["monitoring"]["otlpURL"] == place
    senders = {a for a, b, port in possible(objects) if (b, port) == (OUTSIDE, 4318)}
    assert senders == {one["name"] for one in resource["spec"]["services"]}


def test_both_reach_what_they_need_and_strangers_reach_neither() -> None:
    flows = possible(helm.render("dev", **MAILED, alertmanager__webhook="https://chat.example/"))
    scraped = {("prometheus", b, p) for a, b, p in WANTED if a == "monitoring" and p != 8000}
    assert flows >= {*scraped, ("prometheus", "operator", 8080), ("frontend", "gateway", 8000)}
    assert flows >= {("alertmanager", "portal", 1025), ("alertmanager", OUTSIDE, 443)}
    assert {a for a, b, _ in flows if b == "prometheus"} == {"frontend", "monitoring"}
    assert {a for a, b, _ in flows if b == "alertmanager"} == {"prometheus"}
    assert not flows & {("prometheus", "mongodb", 27017), ("prometheus", STRANGER, 8080)}


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"alertmanager__webhook": "https://chat.example/"}, "set prometheus.enabled"),
        ({**WATCHED, "alertmanager__mailTo": ["nobody"]}, "mailTo"),
        ({**WATCHED, "monitoring__prometheus": "http://other:9090"}, "one or the other"),
        ({**MAILED, "mail__host": "smtp.example", "mail__encryption": "TLS"}, "mail.port 465"),
    ],
)
def test_values_by_which_nobody_would_be_told_are_refused(
    values: dict[str, Any], words: str
) -> None:
    assert words in helm.refusal(**values).stderr


def test_a_shared_prometheus_alerts_on_the_own_namespace_only(tmp_path: Path) -> None:
    (rules,) = helm.of(helm.render(monitoring__enabled=True), "PrometheusRule")
    ours = rules["metadata"]["namespace"]
    full_disks = [
        {"series": f'rabbitmq_disk_space_available_{name}{{namespace="{one}"}}', "values": "1x30"}
        for name in ("bytes", "limit_bytes")
        for one in (ours, "theirs")
    ]
    asked = {
        "expr": "count by (namespace) (ALERTS)",
        "eval_time": "30m",
        "exp_samples": [{"labels": f'{{namespace="{ours}"}}', "value": 1}],
    }
    case = {"interval": "1m", "input_series": full_disks, "promql_expr_test": [asked]}
    (tmp_path / "rules").write_text(yaml.safe_dump(rules["spec"]))
    (tmp_path / "test").write_text(yaml.safe_dump({"rule_files": ["rules"], "tests": [case]}))
    run("promtool", "test", "rules", str(tmp_path / "test"))
