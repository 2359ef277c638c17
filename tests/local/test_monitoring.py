"""Prometheus beside the stack: what it is told to look at, and what it finds."""

import json
from pathlib import Path

import yaml

from eventonight_operator.engine.environment import variables_for
from local import configuration, ports
from local.monitoring import prometheus
from local.parts.stack_paths import StackPaths
from services import catalogue


def test_nothing_watches_unless_it_is_wished(tmp_path: Path) -> None:
    site = StackPaths(state=tmp_path, ports=ports.DEFAULTS, host="x")
    prometheus.choose(tmp_path, wanted=False)
    assert prometheus.parts(site, catalogue.SERVICES) == []
    assert prometheus.gateway_arguments(site) == ()
    prometheus.choose(tmp_path, wanted=True)
    names = [one.name for one in prometheus.parts(site, catalogue.SERVICES)]
    assert names == ["alertmanager", "prometheus"]


def test_every_service_is_measured_and_every_rule_is_there(tmp_path: Path) -> None:
    site = StackPaths(state=tmp_path, ports=ports.DEFAULTS, host="x")
    prometheus.choose(tmp_path, wanted=True)
    watcher = prometheus.parts(site, catalogue.SERVICES)[-1]
    watcher.prepare()
    told = json.loads((tmp_path / "prometheus/prometheus.json").read_text())
    jobs = {one["job_name"] for one in told["scrape_configs"]}
    assert jobs == {*catalogue.SERVICES, "gateway", "rabbitmq", "keycloak", "alertmanager"}
    (pattern,) = map(Path, told["rule_files"])
    rules = [yaml.safe_load(path.read_text()) for path in pattern.parent.glob(pattern.name)]
    assert len(rules) == 4
    pages = [
        rule["annotations"]["runbook_url"]
        for file in rules
        for group in file["groups"]
        for rule in group["rules"]
        if "alert" in rule
    ]
    assert all(one.startswith("http://x/dev/docs/alerts/") for one in pages)


def test_the_web_app_is_told_who_watches_and_nobody_else(tmp_path: Path) -> None:
    prometheus.choose(tmp_path, wanted=False)
    assert prometheus.chosen(tmp_path, ports.DEFAULTS) == {}
    prometheus.choose(tmp_path, wanted=True)
    setup = configuration.load(ports=ports.DEFAULTS, state=tmp_path)
    told = [
        (service, variable.value)
        for service in catalogue.SERVICES
        for variable in variables_for(setup.resource.spec, service, address=str, namespace="")
        if variable.name.startswith("PROMETHEUS_")
    ]
    assert told == [("frontend", "http://127.0.0.1:9090"), ("frontend", "")]
