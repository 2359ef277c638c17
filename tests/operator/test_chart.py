"""The operator's chart: what it renders, and that its Role is enough and no more."""

import asyncio
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from client import eventually
from cluster.installation import NAME, Installation

ROOT = Path(__file__).parents[2]
CHART = ROOT / "charts/eventonight-operator"
ACCOUNT = "eventonight-operator"
RBAC = "apis/rbac.authorization.k8s.io/v1"


def helm(
    *words: str, namespace: str = "ns", release: str = "etn"
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["helm", "template", release, str(CHART), "--namespace", namespace, *words],
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )


def rendered(*words: str, namespace: str = "ns", release: str = "etn") -> dict[str, Any]:
    done = helm(*words, namespace=namespace, release=release)
    assert done.returncode == 0, done.stderr
    found = [one for one in yaml.safe_load_all(done.stdout) if one]
    return {one["kind"]: one for one in found}


@pytest.mark.charts
def test_it_renders_what_it_should() -> None:
    found = rendered("--set", "serviceMonitor.enabled=true")
    assert set(found) == {
        "CustomResourceDefinition",
        "ServiceAccount",
        "Role",
        "RoleBinding",
        "ClusterRole",
        "ClusterRoleBinding",
        "Deployment",
        "Service",
        "PodDisruptionBudget",
        "NetworkPolicy",
        "ServiceMonitor",
    }
    crd = found["CustomResourceDefinition"]
    assert crd["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep"}
    assert crd["spec"] == yaml.safe_load((ROOT / "manifests/crd.yaml").read_text())["spec"]
    assert found["Deployment"]["spec"]["replicas"] == 2
    for rule in [*found["Role"]["rules"], *found["ClusterRole"]["rules"]]:
        assert "*" not in str(rule)


@pytest.mark.charts
def test_beyond_its_namespace_it_only_looks_under_a_name_of_its_own() -> None:
    found = rendered()
    verbs = {verb for rule in found["ClusterRole"]["rules"] for verb in rule["verbs"]}
    assert verbs == {"get", "list", "watch"}
    looked = {one for rule in found["ClusterRole"]["rules"] for one in rule["resources"]}
    assert looked == {"apiservices", "eventonights", "namespaces"}
    names = {
        rendered(namespace=namespace, release=release)["ClusterRole"]["metadata"]["name"]
        for namespace, release in (("a", "b-c"), ("a-b", "c"), ("a", "b"), ("b", "a"))
    }
    assert len(names) == 4
    closed = rendered("--set", "clusterRole.create=false")
    assert {"ClusterRole", "ClusterRoleBinding"}.isdisjoint(closed)


@pytest.mark.charts
def test_its_metrics_are_for_the_monitoring_namespace_and_our_prometheus_only() -> None:
    (rule,) = rendered()["NetworkPolicy"]["spec"]["ingress"]
    labels = {"kubernetes.io/metadata.name": "monitoring"}
    ours = {"app.kubernetes.io/name": "prometheus", "app.kubernetes.io/part-of": "eventonight"}
    assert rule["from"] == [
        {"namespaceSelector": {"matchLabels": labels}},
        {"podSelector": {"matchLabels": ours}},
    ]
    closed = rendered("--set-json", "networkPolicy.metricsFrom=[]")["NetworkPolicy"]["spec"]
    assert "ingress" not in closed


@pytest.mark.charts
def test_external_metrics_are_one_api_service_and_no_more_rights_than_that_takes() -> None:
    done = helm("--set", "externalMetrics.enabled=true")
    objects = [one for one in yaml.safe_load_all(done.stdout) if one]
    (api_service,) = (one["spec"] for one in objects if one["kind"] == "APIService")
    assert api_service["service"] == {"name": ACCOUNT, "namespace": "ns", "port": 443}
    assert "insecureSkipTLSVerify" not in api_service
    (writing,) = (
        rule
        for one in objects
        if one["kind"] == "ClusterRole"
        for rule in one["rules"]
        if "patch" in rule["verbs"]
    )
    assert writing["resourceNames"] == ["v1beta1.external.metrics.k8s.io"]
    (elsewhere,) = (one for one in objects if one["metadata"].get("namespace") == "kube-system")
    assert elsewhere["roleRef"]["name"] == "extension-apiserver-authentication-reader"
    policy = next(one["spec"] for one in objects if one["kind"] == "NetworkPolicy")
    assert {"ports": [{"port": "metrics-api", "protocol": "TCP"}]} in policy["ingress"]
    assert "APIService" not in rendered()


@pytest.mark.charts
def test_its_pods_are_restricted() -> None:
    pod = rendered()["Deployment"]["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    assert pod["securityContext"]["runAsNonRoot"] is True
    assert pod["securityContext"]["seccompProfile"]["type"] == "RuntimeDefault"
    assert container["securityContext"]["allowPrivilegeEscalation"] is False
    assert container["securityContext"]["readOnlyRootFilesystem"] is True
    assert container["securityContext"]["capabilities"] == {"drop": ["ALL"]}
    assert {"startupProbe", "livenessProbe", "readinessProbe", "resources"} <= set(container)


@pytest.mark.charts
@pytest.mark.parametrize("wrong", ["replicas=-1", "logLevel=loud", "nonsense=1", "image.tags=x"])
def test_wrong_values_are_refused(wrong: str) -> None:
    done = helm("--set", wrong)
    assert done.returncode != 0
    assert wrong.partition("=")[0].partition(".")[0] in done.stderr


async def allowed(installation: Installation, *values: str) -> str:
    """Make the account of a release and its roles; return a token of it."""
    found = rendered(*values, namespace=installation.namespace)
    for kind in ("ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"):
        if kind in found:
            group = "" if kind == "ServiceAccount" else RBAC
            path = installation.path(f"{kind.lower()}s", group=group)
            if kind.startswith("Cluster"):
                path = f"/{RBAC}/{kind.lower()}s"
            answer = await installation.http.post(path, json=found[kind])
            assert answer.is_success, answer.text
    path = installation.path("serviceaccounts", f"{ACCOUNT}/token")
    body = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    token: str = (await installation.http.post(path, json=body)).json()["status"]["token"]
    return token


@pytest.mark.apiserver
async def test_its_role_is_enough_and_has_no_star(installation: Installation) -> None:
    token = await allowed(installation)
    await installation.create()
    operator = installation.operator(token=token)
    await installation.holds("Ready", "True")
    await installation.delete("deployments", "users")

    async def back() -> bool:
        return await installation.get("deployments", "users") is not None

    await eventually(back, seconds=20)
    await installation.holds("Ready", "True")
    assert operator.process.poll() is None
    refused = [one for one in operator.lines() if "forbidden" in str(one)]
    assert refused == []
    words = [installation.api.kubectl, "auth", "can-i", "--list", "-n", installation.namespace]
    kubeconfig = installation.api.folder / f"kubeconfig-{installation.mark}"
    done = await asyncio.to_thread(
        subprocess.run,
        words,
        env={"PATH": os.environ["PATH"], "KUBECONFIG": str(kubeconfig)},
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    )
    assert "eventonights.eventonight.io" in done.stdout
    verbs = [line.rpartition("[")[2] for line in done.stdout.splitlines()[1:]]
    resources = [line.split()[0] for line in done.stdout.splitlines()[1:]]
    assert not any("*" in one for one in [*verbs, *resources] if not one.startswith("["))
    operator.stop(signal.SIGTERM)


async def made_anew(installation: Installation) -> str:
    """Delete a resource that leaves everything, make it again; return the first one's uid."""
    installation.document["spec"]["deletionPolicy"] = "Retain"
    await installation.create()
    await installation.holds("Ready", "True")
    first: str = (await installation.resource())["metadata"]["uid"]
    await installation.delete("eventonights", NAME)

    async def gone() -> bool:
        return await installation.get("eventonights", NAME) is None

    await eventually(gone, seconds=60)
    installation.document["spec"]["messaging"]["queues"][0]["deliveryLimit"] = 77
    await installation.create()
    return first


@pytest.mark.apiserver
async def test_its_role_lets_it_see_that_what_was_left_is_its_own(
    installation: Installation,
) -> None:
    installation.operator(token=await allowed(installation))
    await made_anew(installation)
    await installation.holds("Ready", "True")


@pytest.mark.apiserver
async def test_without_the_right_to_look_what_was_left_waits_for_a_word(
    installation: Installation,
) -> None:
    installation.operator(token=await allowed(installation, "--set", "clusterRole.create=false"))
    first = await made_anew(installation)
    for kind in ("IdentityReady", "MessagingReady", "DatabaseReady"):
        await installation.holds(kind, "False", "AdoptionConflict")
    conditions = (await installation.resource())["status"]["conditions"]
    assert f"annotate this resource with eventonight.io/owner-gone={first}" in str(conditions)
    # What stands in the cluster itself needs no word: its owner was of this namespace.
    await installation.holds("ServicesAvailable", "True")
    await installation.annotate(**{"owner-gone": first})
    await installation.holds("Ready", "True")
