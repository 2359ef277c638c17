"""Checks of the CloudNativePG Cluster, the members' quorum checks and the chaos tests' values."""

import pytest

from cluster import helm
from cluster.helm import CHART, ROOT, Object
from eventonight_operator import spec
from local.versions import SERVERS

pytestmark = pytest.mark.charts

CLOUD_NATIVE_PG: Object = {"postgres__enabled": False, "postgres__cloudNativePG__enabled": True}
MEMBERS = ("mongodb", "rabbitmq")


@pytest.mark.parametrize("secret", ["", "mine"])
def test_keycloak_connects_to_cloudnativepg_primary(secret: str) -> None:
    objects = helm.render(**CLOUD_NATIVE_PG, secrets__keycloakDatabase=secret)
    cluster = helm.get(objects, "Cluster", "keycloak-db")
    assert cluster["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
    assert cluster["spec"]["postgresql"]["synchronous"]["number"] == 1
    assert cluster["spec"]["bootstrap"]["initdb"].get("secret", {}).get("name", "") == secret
    pod = dict(helm.pods(objects))["keycloak"]
    (container,) = pod["spec"]["containers"]
    assert "//keycloak-db-rw:5432/keycloak?sslmode=verify-full&" in " ".join(container["command"])
    (password,) = (entry for entry in container["env"] if entry["name"] == "KC_DB_PASSWORD")
    assert password["valueFrom"]["secretKeyRef"]["name"] == (secret or "keycloak-db-app")
    (ca,) = (volume["secret"] for volume in pod["spec"]["volumes"] if "secret" in volume)
    assert [item["key"] for item in ca["items"]] == ["ca.crt"]
    clients = helm.get(objects, "NetworkPolicy", "keycloak-db")["spec"]["ingress"][0]["from"]
    labels = pod["metadata"]["labels"].items()
    assert any(client["podSelector"]["matchLabels"].items() <= labels for client in clients)


def test_cloudnativepg_runs_the_version_of_the_backup_tools() -> None:
    cluster = helm.get(helm.render(**CLOUD_NATIVE_PG), "Cluster", "keycloak-db")
    assert f":{SERVERS['postgres'].version}-" in cluster["spec"]["imageName"]


def test_chaos_values_have_quorum_checks_and_zone_spread() -> None:
    files = (CHART / "values-dev.yaml", CHART / "values-ha.yaml", ROOT / "e2e/chaos/values.yaml")
    objects = helm.render_chart(CHART, *(f"--values={file}" for file in files))
    spec.decode(helm.get(objects, "EvenToNight", "etn"))
    for name in MEMBERS:
        pod = dict(helm.pods(objects))[name]["spec"]
        assert pod["topologySpreadConstraints"][1]["topologyKey"] == "topology.kubernetes.io/zone"
        (container,) = pod["containers"]
        scripts = [
            f"{mount['mountPath']}/{key}"
            for mount in container["volumeMounts"]
            for key in helm.get(objects, "ConfigMap", name)["data"]
        ]
        for hook in (container["readinessProbe"], container["lifecycle"]["preStop"]):
            assert any(script in " ".join(hook["exec"]["command"]) for script in scripts)


def test_adding_members_does_not_change_pod_templates() -> None:
    one = dict(helm.pods(helm.render("dev")))
    three = dict(helm.pods(helm.render("dev", mongodb__members=3, rabbitmq__nodes=3)))
    for name in MEMBERS:
        assert one[name] == three[name]
