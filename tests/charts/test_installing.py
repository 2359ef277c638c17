"""Install and upgrade the Helm charts against a real Kubernetes API server."""

import copy
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from cluster import helm
from cluster.apiserver import ApiServer
from cluster.helm import CHART, NAMESPACE, Object

pytestmark = pytest.mark.apiserver

RESTRICTED = {"pod-security.kubernetes.io/enforce": "restricted"}
CRD_PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/eventonights.eventonight.io"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
MERGE = {"Content-Type": "application/merge-patch+json"}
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


def test_helm_upgrade_changes_only_affected_objects(
    api: ApiServer, installed: dict[str, Object]
) -> None:
    install(api, "--set", "portal.resources.limits.memory=257Mi")
    changed = versions(release_objects(api)).items() - versions(installed).items()
    assert {name for name, _ in changed} == {"deployments/portal"}


def test_helm_upgrade_preserves_mongodb_replica_count(
    api: ApiServer, installed: dict[str, Object]
) -> None:
    assert installed["statefulsets/mongodb"]["spec"]["replicas"] == 1
    path = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/mongodb/scale"
    api.http.patch(path, json={"spec": {"replicas": 3}}, headers=MERGE).raise_for_status()
    install(api, "--set", "mongodb.members=3,mongodb.oplogMB=300")
    assert release_objects(api)["statefulsets/mongodb"]["spec"]["replicas"] == 3


def run_secrets_job(api: ApiServer, namespace: str = NAMESPACE) -> subprocess.CompletedProcess[str]:
    """Bind the claims and run the Job's command with its ServiceAccount, as a cluster would."""
    core = f"/api/v1/namespaces/{namespace}"
    for store in ("mongodb", "rabbitmq", "postgres"):
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        claim = {"metadata": {"name": f"data-{store}-0"}, "spec": {**spec, "volumeName": store}}
        assert api.http.post(f"{core}/persistentvolumeclaims", json=claim).status_code in {201, 409}
    response = api.http.post(f"{core}/serviceaccounts/create-secrets/token", json={"spec": {}})
    kubeconfig = api.kubeconfig_of(response.json()["status"]["token"], "job", namespace)
    return subprocess.run(
        [sys.executable, *helm.secrets_command(helm.render("dev"))[1:]],
        env={**os.environ, "KUBECONFIG": str(kubeconfig)},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


def secrets_of(api: ApiServer, namespace: str = NAMESPACE) -> dict[str, Object]:
    """Return a namespace's Secrets by name, excluding Helm's release Secrets."""
    items = api.http.get(f"/api/v1/namespaces/{namespace}/secrets").json()["items"]
    return {secret["metadata"]["name"]: secret for secret in items if secret["type"] == "Opaque"}


def render_and_apply(api: ApiServer, namespace: str, chart: Path, *options: str) -> None:
    rendered = helm.helm(
        "template", "etn", str(chart), "-n", namespace, "--kube-version", helm.KUBERNETES, *options
    )
    assert rendered.returncode == 0, rendered.stderr
    command = [api.kubectl, "--kubeconfig", str(api.kubeconfig), "apply", "--filename=-"]
    subprocess.run(command, input=rendered.stdout, text=True, timeout=120, check=True)


@pytest.mark.smoke
def test_applying_rendered_chart_again_changes_no_secret(api: ApiServer) -> None:
    namespace = "applied"
    api.http.post("/api/v1/namespaces", json={"metadata": {"name": namespace}}).raise_for_status()
    render_and_apply(api, namespace, CHART, "--set=seed.enabled=true")
    assert run_secrets_job(api, namespace).stderr == ""
    before = secrets_of(api, namespace)
    assert len(before) == 8
    assert before["mongodb-admin"]["data"] != before["rabbitmq-admin"]["data"]
    render_and_apply(api, namespace, CHART, "--set=seed.enabled=true")
    # A new image changes the pod templates of both Jobs, which are immutable.
    render_and_apply(api, namespace, CHART, "--set=seed.enabled=true,images.product=next:1")
    assert run_secrets_job(api, namespace).returncode == 0
    assert secrets_of(api, namespace) == before


def test_charts_with_build_metadata_in_version_can_be_applied(
    api: ApiServer, tmp_path: Path
) -> None:
    api.http.post("/api/v1/namespaces", json={"metadata": {"name": "flux"}}).raise_for_status()
    version = f"0.1.0+{'0c34b39d' * 7}"
    for chart in (helm.OPERATOR_CHART, CHART):
        run(
            api,
            "package",
            str(chart),
            f"--version={version}",
            "--app-version=0.1.0+1",
            f"--destination={tmp_path}",
        )
        render_and_apply(api, "flux", tmp_path / f"{chart.name}-{version}.tgz")
    assert api.http.get("/apis/apps/v1/namespaces/flux/deployments/eventonight-operator").is_success


@pytest.mark.usefixtures("installed")
def test_secrets_survive_uninstall_and_are_reused_by_another_release(api: ApiServer) -> None:
    assert run_secrets_job(api).returncode == 0
    before = secrets_of(api)
    run(api, "uninstall", "etn")
    remaining = {name for name in release_objects(api) if not name.endswith("kube-root-ca.crt")}
    assert remaining == {f"secrets/{name}" for name in before}
    install(api, release="night")
    result = run_secrets_job(api)
    run(api, "uninstall", "night")
    assert result.returncode == 0
    assert secrets_of(api) == before


@pytest.mark.usefixtures("installed")
def test_lost_secret_is_regenerated_only_after_its_volume_is_deleted(api: ApiServer) -> None:
    assert run_secrets_job(api).returncode == 0
    api.http.delete(f"{CORE}/secrets/postgres-keycloak").raise_for_status()
    rejected = run_secrets_job(api)
    remaining = secrets_of(api)
    claim = f"{CORE}/persistentvolumeclaims/data-postgres-0"
    api.http.patch(claim, json={"metadata": {"finalizers": []}}, headers=MERGE).raise_for_status()
    api.http.delete(claim).raise_for_status()
    assert rejected.returncode != 0
    assert "postgres-keycloak is missing, but the volume data-postgres-0" in rejected.stderr
    assert "postgres-keycloak" not in remaining
    assert run_secrets_job(api).stdout == "created Secrets: postgres-keycloak\n"


@pytest.mark.usefixtures("installed")
def test_secrets_job_with_incomplete_secret_reports_missing_key(api: ApiServer) -> None:
    api.http.delete(f"{CORE}/secrets/object-store")
    body = {"metadata": {"name": "object-store"}, "stringData": {"accessKey": "mine"}}
    api.http.post(f"{CORE}/secrets", json=body).raise_for_status()
    result = run_secrets_job(api)
    api.http.delete(f"{CORE}/secrets/object-store").raise_for_status()
    assert "the Secret object-store exists but has no key secretKey" in result.stderr


def test_operator_releases_share_crd_and_can_transfer_ownership(api: ApiServer) -> None:
    api.remove_crd()
    chart = f"{helm.OPERATOR_CHART} --create-namespace"
    for arguments, namespace, owner in (
        (f"install first {chart}", "one", "first"),
        (f"install second {chart} --set crd.install=false", "two", "first"),
        ("uninstall first", "one", "first"),
        (f"install other {chart} --take-ownership", "one", "other"),
        ("uninstall other", "one", "other"),
    ):
        result = run_helm(api, *arguments.split(), namespace=namespace)
        assert result.returncode == 0, result.stderr
        annotations = api.http.get(CRD_PATH).json()["metadata"]["annotations"]
        assert annotations["meta.helm.sh/release-name"] == owner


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
    extras["gateway__trustedProxies"] = ["10.0.0.0/8"]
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
    install(
        api, "--set=host=night.example,pod.nodeSelector.pool=night,pod.tolerations[0].key=night"
    )
    for service in release_objects(api)["eventonights/etn"]["spec"]["services"]:
        assert service["pod"]["nodeSelector"] == {"pool": "night"}
        assert [obj["key"] for obj in service["pod"]["tolerations"]] == ["night"]


@pytest.mark.usefixtures("installed")
def test_helm_upgrade_rejects_rabbitmq_scale_down(api: ApiServer) -> None:
    install(api, "--set", "rabbitmq.nodes=3")
    rejected = run_helm(api, "upgrade", "etn", str(CHART), *helm.options("dev"))
    path = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/rabbitmq/scale"
    api.http.patch(path, json={"spec": {"replicas": 1}}, headers=MERGE).raise_for_status()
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
    api.http.patch(f"{path}/data-rabbitmq-1", json={"metadata": {"finalizers": []}}, headers=MERGE)
    assert "the volume data-rabbitmq-1 exists" in rejected.stderr
    install(api)


def test_default_image_does_not_change_major_version_of_cloudnativepg(api: ApiServer) -> None:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    definition = {
        "group": "postgresql.cnpg.io",
        "names": {"kind": "Cluster", "plural": "clusters"},
        "scope": "Namespaced",
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    api.create_crd({"metadata": {"name": "clusters.postgresql.cnpg.io"}, "spec": definition})
    running = "registry.example:5000/postgresql:17.5"
    cluster = {
        "apiVersion": "postgresql.cnpg.io/v1",
        "kind": "Cluster",
        "metadata": {"name": "keycloak-db"},
        "spec": {"imageName": running},
    }
    path = f"/apis/postgresql.cnpg.io/v1/namespaces/{NAMESPACE}/clusters"
    api.http.post(path, json=cluster).raise_for_status()
    command = ("template", "etn", str(CHART), "--dry-run=server", "--validate", "--take-ownership")
    enabled = "--set=postgres.enabled=false,postgres.cloudNativePG.enabled=true"
    assert f"than the running {running}" in run_helm(api, *command, enabled).stderr
    run(api, *command, enabled, f"--set=postgres.cloudNativePG.image={running}")


def test_keycloak_minor_upgrade_requires_scaling_to_zero_first(
    api: ApiServer, installed: dict[str, Object]
) -> None:
    def stop() -> None:
        path = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/keycloak/scale"
        api.http.patch(path, json={"spec": {"replicas": 0}}, headers=MERGE).raise_for_status()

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
