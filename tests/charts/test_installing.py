"""Install and upgrade the Helm charts against a real Kubernetes API server."""

import base64
import copy
import json
import os
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest

from cluster import helm
from cluster.apiserver import ApiServer
from cluster.helm import CHART, NAMESPACE, Object

pytestmark = pytest.mark.apiserver

RESTRICTED = {"pod-security.kubernetes.io/enforce": "restricted"}
CRD_PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/eventonights.eventonight.io"
PATHS = (
    *(f"/api/v1/namespaces/{NAMESPACE}/{kind}" for kind in ("services", "configmaps", "secrets")),
    f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts",
    *(f"/apis/apps/v1/namespaces/{NAMESPACE}/{kind}" for kind in ("deployments", "statefulsets")),
    f"/apis/batch/v1/namespaces/{NAMESPACE}/jobs",
    f"/apis/policy/v1/namespaces/{NAMESPACE}/poddisruptionbudgets",
    f"/apis/networking.k8s.io/v1/namespaces/{NAMESPACE}/networkpolicies",
    f"/apis/rbac.authorization.k8s.io/v1/namespaces/{NAMESPACE}/roles",
    f"/apis/eventonight.io/v1alpha1/namespaces/{NAMESPACE}/eventonights",
)


@pytest.fixture(scope="module")
def api() -> Iterator[ApiServer]:
    server = ApiServer()
    server.install_crd()
    body = {"metadata": {"name": NAMESPACE, "labels": RESTRICTED}}
    server.http.post("/api/v1/namespaces", json=body).raise_for_status()
    yield server
    server.stop()


def run_helm(
    api: ApiServer, *arguments: str, namespace: str = NAMESPACE
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["helm", *arguments, "--namespace", namespace],
        env={**os.environ, "KUBECONFIG": str(api.kubeconfig)},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


def run(api: ApiServer, *arguments: str) -> None:
    result = run_helm(api, *arguments)
    assert result.returncode == 0, result.stderr


def install(api: ApiServer, *extra: str, release: str = "etn") -> None:
    run(api, "upgrade", "--install", release, str(CHART), *helm.options("dev"), *extra)


def release_objects(api: ApiServer) -> dict[str, Object]:
    """Return the release's objects by "kind/name", excluding Helm's release Secrets."""
    return {
        f"{path.rpartition('/')[2]}/{obj['metadata']['name']}": obj
        for path in PATHS
        for obj in api.http.get(path).raise_for_status().json()["items"]
        if not obj["metadata"]["name"].startswith("sh.helm.release")
    }


def versions(objects: dict[str, Object]) -> dict[str, str]:
    return {name: obj["metadata"]["resourceVersion"] for name, obj in objects.items()}


@pytest.fixture
def installed(api: ApiServer) -> dict[str, Object]:
    install(api)
    return release_objects(api)


def test_repeated_helm_install_changes_no_objects(
    api: ApiServer, installed: dict[str, Object]
) -> None:
    assert len(installed) > 40
    install(api)
    assert versions(release_objects(api)) == versions(installed)


def test_helm_upgrade_preserves_secret_values(api: ApiServer, installed: dict[str, Object]) -> None:
    path = f"/api/v1/namespaces/{NAMESPACE}/secrets/mongodb-admin"
    own = base64.b64encode(b"chosen by hand").decode()
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(path, json={"data": {"password": own}}, headers=headers).raise_for_status()
    install(api, "--set", "portal.resources.limits.memory=257Mi")
    now = release_objects(api)
    assert now["secrets/mongodb-admin"]["data"]["password"] == own
    assert now["secrets/object-store"]["data"] == installed["secrets/object-store"]["data"]
    changed = {name for name, obj in versions(now).items() if obj != versions(installed).get(name)}
    assert changed == {"secrets/mongodb-admin", "deployments/portal"}


def test_helm_upgrade_preserves_mongodb_replica_count(
    api: ApiServer, installed: dict[str, Object]
) -> None:
    assert installed["statefulsets/mongodb"]["spec"]["replicas"] == 1
    path = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/mongodb/scale"
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(path, json={"spec": {"replicas": 3}}, headers=headers).raise_for_status()
    install(api, "--set", "mongodb.members=3,mongodb.oplogMB=300")
    assert release_objects(api)["statefulsets/mongodb"]["spec"]["replicas"] == 3


@pytest.mark.usefixtures("installed")
def test_secrets_survive_uninstall_and_are_reused(api: ApiServer) -> None:
    before = {n: obj["data"] for n, obj in release_objects(api).items() if n.startswith("secrets/")}
    run(api, "uninstall", "etn")
    remaining = {name for name in release_objects(api) if not name.endswith("kube-root-ca.crt")}
    assert remaining == set(before)
    install(api)
    after = {n: obj["data"] for n, obj in release_objects(api).items() if n.startswith("secrets/")}
    assert after == before


@pytest.mark.usefixtures("installed")
def test_release_with_new_name_reuses_existing_secrets(api: ApiServer) -> None:
    before = {n: obj["data"] for n, obj in release_objects(api).items() if n.startswith("secrets/")}
    run(api, "uninstall", "etn")
    install(api, release="night")
    install(api, "--set", "portal.resources.limits.memory=258Mi", release="night")
    now = release_objects(api)
    assert {n: obj["data"] for n, obj in now.items() if n.startswith("secrets/")} == before
    assert "eventonights/night" in now
    run(api, "uninstall", "night")
    install(api)


@pytest.mark.usefixtures("installed")
def test_install_with_incomplete_secret_reports_missing_key(api: ApiServer) -> None:
    run(api, "uninstall", "etn")
    path = f"/api/v1/namespaces/{NAMESPACE}/secrets"
    api.http.delete(f"{path}/rabbitmq-admin").raise_for_status()
    body = {"metadata": {"name": "rabbitmq-admin"}, "stringData": {"username": "admin"}}
    api.http.post(path, json=body).raise_for_status()
    result = run_helm(api, "install", "etn", str(CHART), *helm.options("dev"))
    assert "the Secret rabbitmq-admin exists but has no key password" in result.stderr
    api.http.delete(f"{path}/rabbitmq-admin").raise_for_status()
    install(api)


OPERATOR = CHART.parent / "eventonight-operator"


def test_operator_releases_share_crd_and_can_transfer_ownership(api: ApiServer) -> None:
    """The first operator release owns the CRD, and later releases do not modify it."""
    api.remove_crd()
    for name in ("one", "two"):
        body = {"metadata": {"name": name}}
        api.http.post("/api/v1/namespaces", json=body).raise_for_status()
    results = [
        run_helm(api, *arguments.split(), namespace=namespace)
        for arguments, namespace in (
            (f"install first {OPERATOR}", "one"),
            (f"install first {OPERATOR}", "two"),
            (f"upgrade first {OPERATOR}", "two"),
            (f"upgrade first {OPERATOR}", "one"),
            ("uninstall first", "one"),
            (f"install other {OPERATOR}", "one"),
            (f"upgrade other {OPERATOR}", "one"),
        )
    ]
    assert [result.stderr for result in results if result.returncode] == []
    assert "upgraded with release first of namespace one" in results[1].stdout
    assert "is not managed by this release" not in results[3].stdout
    transfer_crd(api, results[-1].stdout)
    assert (
        "is not managed by this release"
        not in run_helm(api, "upgrade", "other", str(OPERATOR), namespace="one").stdout
    )
    annotations = api.http.get(CRD_PATH).json()["metadata"]["annotations"]
    assert annotations["meta.helm.sh/release-name"] == "other"
    # The CRD must survive the uninstall of the release that owns it.
    assert run_helm(api, "uninstall", "other", namespace="one").returncode == 0
    assert api.http.get(CRD_PATH).status_code == 200


def transfer_crd(api: ApiServer, notes: str) -> None:
    """Run the kubectl commands from the chart's notes that transfer CRD ownership."""
    lines = notes.replace("\\\n", " ").splitlines()
    for line in (
        text.strip() for text in lines if text.strip().startswith("kubectl ") and "crd" in text
    ):
        arguments = [api.kubectl, "--kubeconfig", str(api.kubeconfig), *line.split()[1:]]
        subprocess.run(arguments, check=True, capture_output=True, timeout=60)


def submit_pod(api: ApiServer, pod: Object) -> tuple[int, str]:
    """Submit a pod to Pod Security admission as a dry run. Return the status and body."""
    # A StatefulSet's pod template does not include its volume claims, so add one.
    claimed = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    volumes = pod["spec"].get("volumes", [])
    body = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "tried", "labels": pod["metadata"]["labels"]},
        "spec": {
            **pod["spec"],
            "volumes": volumes if any(v["name"] == "data" for v in volumes) else volumes + claimed,
        },
    }
    path = f"/api/v1/namespaces/{NAMESPACE}/pods?dryRun=All&fieldValidation=Strict"
    response = api.http.post(path, json=body)
    return response.status_code, response.text


@pytest.mark.parametrize("profile", ["dev", "ha"])
def test_all_pods_pass_restricted_pod_security_admission(api: ApiServer, profile: str) -> None:
    extras: dict[str, Any] = {"cloudflared__enabled": True, "cloudflared__tokenSecret": "tunnel"}
    extras["redis__enabled"] = True
    tried = 0
    for name, pod in helm.pods(helm.render(profile, **extras)):
        assert submit_pod(api, pod)[0] == 201, (name, submit_pod(api, pod))
        tried += 1
    assert tried >= 9


LOOSER: list[tuple[str, Any]] = [
    ("runAsNonRoot", False),
    ("seccompProfile", {"type": "Unconfined"}),
    ("runAsUser", 0),
]


@pytest.mark.parametrize(("key", "value"), LOOSER, ids=[obj[0] for obj in LOOSER])
def test_pod_with_weaker_security_context_is_rejected(api: ApiServer, key: str, value: Any) -> None:
    """Negative control: Pod Security admission is really enforced in the test namespace."""
    _, pod = next(helm.pods(helm.render("dev")))
    looser = copy.deepcopy(pod)
    looser["spec"]["securityContext"][key] = value
    status, output = submit_pod(api, looser)
    assert status == 403, output
    assert "restricted" in json.loads(output)["message"]


@pytest.mark.usefixtures("installed")
def test_helm_upgrade_can_change_host_and_node_placement(api: ApiServer) -> None:
    install(api, "--set", "host=night.example,nodeSelector.pool=night,tolerations[0].key=night")
    defaults = release_objects(api)["eventonights/etn"]["spec"]["defaults"]
    assert defaults["nodeSelector"] == {"pool": "night"}
    assert [obj["key"] for obj in defaults["tolerations"]] == ["night"]


@pytest.mark.usefixtures("installed")
def test_helm_upgrade_rejects_rabbitmq_scale_down(api: ApiServer) -> None:
    install(api, "--set", "rabbitmq.nodes=3")
    rejected = run_helm(api, "upgrade", "etn", str(CHART), *helm.options("dev"))
    path = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/rabbitmq/scale"
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(path, json={"spec": {"replicas": 1}}, headers=headers).raise_for_status()
    assert "rabbitmq.nodes: expected at least the 3" in rejected.stderr
    install(api)


@pytest.mark.usefixtures("installed")
@pytest.mark.parametrize("command", ["install", "upgrade"])
def test_chart_rejects_fewer_rabbitmq_nodes_than_existing_volumes(
    api: ApiServer, command: str
) -> None:
    if command == "install":
        run(api, "uninstall", "etn")
    path = f"/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims"
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    api.http.post(
        path, json={"metadata": {"name": "data-rabbitmq-1"}, "spec": spec}
    ).raise_for_status()
    rejected = run_helm(api, command, "etn", str(CHART), *helm.options("dev"))
    api.http.delete(f"{path}/data-rabbitmq-1").raise_for_status()
    # The test API server has no controller to remove the claim's finalizer.
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(
        f"{path}/data-rabbitmq-1", json={"metadata": {"finalizers": []}}, headers=headers
    )
    assert "the volume data-rabbitmq-1 exists" in rejected.stderr
    install(api)


def test_keycloak_minor_upgrade_requires_scaling_to_zero_first(
    api: ApiServer, installed: dict[str, Object]
) -> None:
    def stop() -> None:
        path = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/keycloak/scale"
        headers = {"Content-Type": "application/merge-patch+json"}
        api.http.patch(path, json={"spec": {"replicas": 0}}, headers=headers).raise_for_status()

    (container,) = installed["deployments/keycloak"]["spec"]["template"]["spec"]["containers"]
    install(api, "--set", f"images.keycloak={container['image'].rpartition('.')[0]}.99")
    newer = "--set", "images.keycloak=registry.example:5000/keycloak:99.1.0"
    rejected = run_helm(api, "upgrade", "etn", str(CHART), *helm.options("dev"), *newer)
    assert "cannot run beside 99.1" in rejected.stderr
    stop()
    install(api, *newer)
    replicas = release_objects(api)["deployments/keycloak"]["spec"]["replicas"]
    stop()
    assert replicas == 1
