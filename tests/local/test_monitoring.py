"""The Prometheus configuration of the local stack."""

import json
from pathlib import Path

import yaml

from eventonight_operator.engine.environment import variables_for
from local import configuration, ports
from local.components import prometheus
from local.state.stack_paths import StackPaths
from services import catalogue


def test_monitoring_components_run_only_when_enabled(tmp_path: Path) -> None:
    paths = StackPaths(state=tmp_path, ports=ports.DEFAULTS, host="x")
    prometheus.save_option(tmp_path, enabled=False)
    assert prometheus.components(paths, catalogue.SERVICES) == []
    assert prometheus.gateway_arguments(paths) == ()
    prometheus.save_option(tmp_path, enabled=True)
    names = [component.name for component in prometheus.components(paths, catalogue.SERVICES)]
    assert names == ["alertmanager", "prometheus"]


def test_prometheus_config_has_all_targets_and_rule_files(tmp_path: Path) -> None:
    paths = StackPaths(state=tmp_path, ports=ports.DEFAULTS, host="x")
    prometheus.save_option(tmp_path, enabled=True)
    component = prometheus.components(paths, catalogue.SERVICES)[-1]
    component.prepare()
    config = json.loads((tmp_path / "prometheus/prometheus.json").read_text())
    jobs = {job["job_name"] for job in config["scrape_configs"]}
    assert jobs == {*catalogue.SERVICES, "gateway", "rabbitmq", "keycloak", "alertmanager"}
    (pattern,) = map(Path, config["rule_files"])
    rules = [yaml.safe_load(path.read_text()) for path in pattern.parent.glob(pattern.name)]
    assert len(rules) == 11
    runbook_urls = [
        rule["annotations"]["runbook_url"]
        for file in rules
        for group in file["groups"]
        for rule in group["rules"]
        if "alert" in rule
    ]
    assert all(url.startswith("http://x/dev/docs/alerts/") for url in runbook_urls)


def test_only_frontend_receives_prometheus_variables(tmp_path: Path) -> None:
    prometheus.save_option(tmp_path, enabled=False)
    assert prometheus.spec_overrides(tmp_path, ports.DEFAULTS) == {}
    prometheus.save_option(tmp_path, enabled=True)
    setup = configuration.load(ports=ports.DEFAULTS, state=tmp_path)
    variables = [
        (service, variable.value)
        for service in catalogue.SERVICES
        for variable in variables_for(setup.resource.spec, service, address=str, namespace="")
        if variable.name.startswith("PROMETHEUS_")
    ]
    assert variables == [("frontend", "http://127.0.0.1:9090"), ("frontend", "")]
