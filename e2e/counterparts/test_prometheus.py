"""The bundled Prometheus 3 with the chart's configuration, rules and dashboards.

e2e/test_alerts.py triggers the alerts on the same server.
"""

import functools
import json
import re
from typing import Any

import httpx
import pytest
import yaml

from alerts.test_queries import queries
from e2e.cluster import Cluster, GatewayClient, wait_until
from e2e.installation import Installation
from local.versions import SERVERS

pytestmark = [pytest.mark.long, pytest.mark.counterparts]

# Prometheus 3 rewrites the values of these labels as floats: "1" becomes "1.0".
BOUNDED = re.compile(r'(\w+)\{[^}]*\b((?:le|quantile)="[^"]*")')


class Prometheus:
    """Reads the HTTP APIs of Prometheus and Alertmanager through the API server's proxy."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def read(self, service: str, path: str) -> Any:
        base = f"/api/v1/namespaces/{self._cluster.namespace}/services/{service}:http/proxy"
        return json.loads(self._cluster.kubectl("get", "--raw", base + path))

    def get(self, path: str, **parameters: str) -> Any:
        return self.read("prometheus", f"/api/v1/{path}?{httpx.QueryParams(parameters)}")["data"]

    def rules(self) -> list[Any]:
        return [rule for group in self.get("rules")["groups"] for rule in group["rules"]]


@pytest.fixture
def prometheus(etn: Installation) -> Prometheus:
    if etn.cluster.find("statefulset", "prometheus") is None:
        pytest.fail("the cluster has no Prometheus: run make kind-up monitoring=1")
    server = Prometheus(etn.cluster)
    assert server.get("status/buildinfo")["version"] == SERVERS["prometheus"].version
    return server


def chart_file(cluster: Cluster, name: str) -> Any:
    return yaml.safe_load(cluster.get("configmap", "prometheus")["data"][name])


def test_every_target_is_scraped(prometheus: Prometheus, cluster: Cluster) -> None:
    """Prometheus 3 rejects a response whose Content-Type is not a known metrics format."""
    jobs = {job["job_name"] for job in chart_file(cluster, "prometheus.yaml")["scrape_configs"]}

    def problems() -> dict[str, str]:
        targets = prometheus.get("targets")["activeTargets"]
        missing = jobs - {target["labels"]["job"] for target in targets}
        return dict.fromkeys(missing, "no target") | {
            target["labels"]["job"]: target["lastError"]
            for target in targets
            if target["health"] != "up"
        }

    try:
        wait_until(lambda: not problems(), seconds=120, every=3)
    except AssertionError:
        pytest.fail(f"not scraped: {problems()}")


def test_every_rule_is_evaluated_without_error(prometheus: Prometheus, cluster: Cluster) -> None:
    groups = chart_file(cluster, "rules.yaml")["groups"]
    wait_until(lambda: all(r["health"] != "unknown" for r in prometheus.rules()), seconds=120)
    rules = prometheus.rules()
    assert len(rules) == sum(len(group["rules"]) for group in groups) > 0
    assert {rule["name"]: rule["lastError"] for rule in rules if rule["health"] != "ok"} == {}


@pytest.mark.usefixtures("prometheus")
def test_dashboard_and_sale_health_queries_are_accepted(cluster: Cluster) -> None:
    with cluster.forward("service/prometheus", 9090) as address:
        for name, query in queries():
            response = httpx.get(
                f"http://{address}/api/v1/query", params={"query": query}, timeout=60
            )
            assert response.is_success, f"{name}: {response.text}"


async def test_bucket_bounds_of_rules_match_scraped_series(
    prometheus: Prometheus, public: GatewayClient
) -> None:
    await public.register()  # This observes a request and the delivery of a message.
    expressions = [rule["query"] for rule in prometheus.rules()] + [query for _, query in queries()]
    selectors = {
        f"{metric}{{{bound}}}" for text in expressions for metric, bound in BOUNDED.findall(text)
    }
    assert selectors
    for selector in selectors:
        wait_until(functools.partial(prometheus.get, "series", **{"match[]": selector}), seconds=90)


def test_watchdog_reaches_alertmanager(prometheus: Prometheus) -> None:
    def names() -> set[str]:
        alerts = prometheus.read("alertmanager", "/api/v2/alerts")
        return {alert["labels"]["alertname"] for alert in alerts}

    wait_until(lambda: "Watchdog" in names(), seconds=180, every=3)
