"""Checks of the documented values, the production checks and TLS."""

import re
import textwrap
from decimal import Decimal
from pathlib import Path

import pytest
import yaml

from cluster import helm
from cluster.helm import CHART, ROOT, Object
from eventonight_operator import spec
from eventonight_operator.spec import quantities

pytestmark = pytest.mark.charts


def examples(page: str) -> list[Object]:
    """Return the YAML documents in a documentation page's code blocks."""
    blocks = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs" / page).read_text(), re.DOTALL)
    return [document for block in blocks for document in yaml.safe_load_all(textwrap.dedent(block))]


PRODUCTION, *VARIANTS = (
    *examples("install.md"),
    *examples("guides/customize-pods.md"),
    *examples("guides/go-live-with-stripe.md"),
)
GATEWAY_API: Object = {"ingress__enabled": False, "gatewayAPI__enabled": True}


@pytest.mark.parametrize("variant", VARIANTS, ids="-".join)
def test_documented_values_render_valid_resource(variant: Object, tmp_path: Path) -> None:
    options = []
    for name, values in (("production", PRODUCTION), ("variant", variant)):
        (tmp_path / name).write_text(yaml.safe_dump(values))
        options.append(f"--values={tmp_path / name}")
    spec.decode(helm.get(helm.render_chart(CHART, *options), "EvenToNight", "etn"))


def test_gitops_examples_use_documented_production_values() -> None:
    objects = examples("guides/gitops.md")
    source = helm.get(objects, "Application", "etn")["spec"]["source"]
    assert source["helm"]["valuesObject"] == PRODUCTION
    assert helm.get(objects, "HelmRelease", "etn")["spec"]["values"] == PRODUCTION


def requested_memory(objects: list[Object]) -> Decimal:
    """Return the bytes that the servers, the services and the backup agent request."""
    resource = helm.get(objects, "EvenToNight", "etn")["spec"]
    workloads = [
        (service.get("replicas", resource["defaults"]["replicas"]), resource["defaults"] | service)
        for service in resource["services"]
    ]
    workloads.append((1, resource["backup"]))
    members = resource["mongodb"]["replicaSets"][0]["members"]
    for item in (*helm.find_all(objects, "Deployment"), *helm.find_all(objects, "StatefulSet")):
        # The operator sets only MongoDB's replica count.
        replicas = item["spec"].get("replicas", members)
        workloads += [(replicas, each) for each in item["spec"]["template"]["spec"]["containers"]]
    sizes = [(count, each["resources"]["requests"]["memory"]) for count, each in workloads]
    return sum((count * quantities.amount(size) for count, size in sizes), Decimal())


def test_small_profile_has_backups_and_monitoring_with_half_the_memory() -> None:
    path = CHART / "values-small.yaml"
    small = helm.render_chart(CHART, f"--values={path}")
    assert yaml.safe_load(path.read_text())["production"] == {"enabled": True}
    assert spec.decode(helm.get(small, "EvenToNight", "etn")).spec.backup
    assert helm.find_all(small, "StatefulSet", "alertmanager")
    assert requested_memory(small) <= requested_memory(helm.render(**PRODUCTION)) / 2


def test_guides_select_images_and_charts_by_digest() -> None:
    """Images and charts receive the site's secrets, and a registry can move a tag."""
    pages = [page for page in (ROOT / "docs").rglob("*.md") if page.name != "release.md"]
    by_tag = re.compile(r"\$REGISTRY/(?!release:)[\w/-]+(?![\w/@-]).*")
    assert [line for page in pages for line in by_tag.findall(page.read_text())] == []


def test_trial_values_do_not_override_released_image() -> None:
    assert "images" not in yaml.safe_load((CHART / "values-dev.yaml").read_text())


@pytest.mark.parametrize(
    ("name", "values"),
    [
        ("simulatedPayments", {"payments__provider": "simulated"}),
        ("noPayments", {"payments__provider": "none"}),
        ("mailCatcher", {"mail__host": "", "secrets__mail": ""}),
        ("publicMailCatcher", {"mail__showCaught": True}),
        ("noTrustedProxies", {"gateway": {}}),
        ("noTrustedProxies", {"gateway": {}, **GATEWAY_API, "gatewayAPI__className": "envoy"}),
        ("noTrustedProxies", {"gateway": {}, "ingress": {}, "tls": {}}),
        ("plainHTTP", {"scheme": "http", "tls": {}}),
        ("demoData", {"seed__enabled": True}),
        ("noBackup", {"backup__enabled": False}),
        ("noMonitoring", {"prometheus": {}, "alertmanager": {}}),
        ("noMonitoring", {"alertmanager": {}}),
        ("noMonitoring", {"monitoring__rules": False}),
    ],
)
def test_unsafe_production_setting_is_rejected_unless_allowed(name: str, values: Object) -> None:
    values = PRODUCTION | values
    assert f"- {name}: " in helm.run_template(**values).stderr
    assert helm.text(**values, production__allow=[name])


def test_ha_profile_enables_production_checks() -> None:
    result = helm.helm(
        "template",
        str(CHART),
        f"--kube-version={helm.KUBERNETES}",
        f"--values={CHART}/values-ha.yaml",
    )
    assert "- simulatedPayments: " in result.stderr


def test_production_site_has_certificate_for_all_hosts_and_no_simulators() -> None:
    objects = helm.render(**PRODUCTION)
    certificate = helm.get(objects, "Certificate", "gateway")["spec"]
    ingress = helm.get(objects, "Ingress", "gateway")["spec"]
    hosts = [rule["host"] for rule in ingress["rules"]]
    assert certificate["dnsNames"] == hosts
    assert ingress["tls"] == [{"secretName": certificate["secretName"], "hosts": hosts}]
    assert not {"portal", "payments"} & dict(helm.pods(objects)).keys()


def test_created_gateway_serves_site_only_over_https() -> None:
    values = PRODUCTION | GATEWAY_API | {"tls": {"secretName": "mine"}}
    objects = helm.render(**values, gatewayAPI__className="envoy")
    assert helm.find_all(objects, "Certificate") == []
    http, https = helm.get(objects, "Gateway", "eventonight")["spec"]["listeners"]
    assert https["tls"]["certificateRefs"][0]["name"] == "mine"
    for name, listener in (("gateway", https), ("https-redirect", http)):
        route = helm.get(objects, "HTTPRoute", name)["spec"]
        assert [parent["sectionName"] for parent in route["parentRefs"]] == [listener["name"]]
        assert {"night.example", "auth.night.example"} < set(route["hostnames"])


def test_created_gateway_listens_on_configured_ports() -> None:
    values = PRODUCTION | GATEWAY_API | {"gatewayAPI__className": "traefik"}
    objects = helm.render(**values, gatewayAPI__ports={"https": 8443})
    listeners = helm.get(objects, "Gateway", "eventonight")["spec"]["listeners"]
    assert [listener["port"] for listener in listeners] == [80, 8443]


@pytest.mark.parametrize("has_certificate", [True, False])
def test_gateway_redirects_plain_http_only_if_ingress_terminates_tls(
    *, has_certificate: bool
) -> None:
    """Behind a load balancer with the certificate, a controller reports every request as HTTP."""
    objects = helm.render(**PRODUCTION | ({} if has_certificate else {"tls": {}}))
    config = yaml.safe_load(helm.get(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"])
    assert ("plain-http" in config["http"]["routers"]) == has_certificate


def test_route_with_parent_refs_creates_no_gateway() -> None:
    parent = {"name": "public", "namespace": "gateways"}
    objects = helm.render(**GATEWAY_API, gatewayAPI__parentRefs=[parent])
    assert helm.find_all(objects, "Gateway") == []
    (route,) = helm.find_all(objects, "HTTPRoute")
    assert route["spec"]["parentRefs"][0].items() > parent.items()
