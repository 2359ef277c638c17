"""The chart in front of a real API server: installed, installed again, admitted."""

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
DEFINITION = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/eventonights.eventonight.io"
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


def helm_of(
    api: ApiServer, *words: str, namespace: str = NAMESPACE
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["helm", *words, "--namespace", namespace],
        env={**os.environ, "KUBECONFIG": str(api.kubeconfig)},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


def run(api: ApiServer, *words: str) -> None:
    done = helm_of(api, *words)
    assert done.returncode == 0, done.stderr


def install(api: ApiServer, *extra: str, release: str = "etn") -> None:
    run(api, "upgrade", "--install", release, str(CHART), *helm.options("dev"), *extra)


def everything(api: ApiServer) -> dict[str, Object]:
    """Return every object of the release by path; Helm's own notes are none of it."""
    return {
        f"{path.rpartition('/')[2]}/{one['metadata']['name']}": one
        for path in PATHS
        for one in api.http.get(path).raise_for_status().json()["items"]
        if not one["metadata"]["name"].startswith("sh.helm.release")
    }


def versions(objects: dict[str, Object]) -> dict[str, str]:
    return {name: one["metadata"]["resourceVersion"] for name, one in objects.items()}


@pytest.fixture
def installed(api: ApiServer) -> dict[str, Object]:
    install(api)
    return everything(api)


def test_installing_again_changes_nothing(api: ApiServer, installed: dict[str, Object]) -> None:
    assert len(installed) > 40
    install(api)
    assert versions(everything(api)) == versions(installed)


def test_secrets_stay_as_they_are_while_values_change(
    api: ApiServer, installed: dict[str, Object]
) -> None:
    path = f"/api/v1/namespaces/{NAMESPACE}/secrets/mongodb-admin"
    own = base64.b64encode(b"chosen by hand").decode()
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(path, json={"data": {"password": own}}, headers=headers).raise_for_status()
    install(api, "--set", "portal.resources.limits.memory=257Mi")
    now = everything(api)
    assert now["secrets/mongodb-admin"]["data"]["password"] == own
    assert now["secrets/object-store"]["data"] == installed["secrets/object-store"]["data"]
    changed = {name for name, one in versions(now).items() if one != versions(installed).get(name)}
    assert changed == {"secrets/mongodb-admin", "deployments/portal"}


def test_members_are_the_operators_to_add(api: ApiServer, installed: dict[str, Object]) -> None:
    assert installed["statefulsets/mongodb"]["spec"]["replicas"] == 1
    path = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/mongodb/scale"
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(path, json={"spec": {"replicas": 3}}, headers=headers).raise_for_status()
    install(api, "--set", "mongodb.members=3,mongodb.oplogMB=300")
    assert everything(api)["statefulsets/mongodb"]["spec"]["replicas"] == 3


@pytest.mark.usefixtures("installed")
def test_secrets_outlive_the_release_and_are_found_again(api: ApiServer) -> None:
    before = {n: one["data"] for n, one in everything(api).items() if n.startswith("secrets/")}
    run(api, "uninstall", "etn")
    kept = {name for name in everything(api) if not name.endswith("kube-root-ca.crt")}
    assert kept == set(before)
    install(api)
    after = {n: one["data"] for n, one in everything(api).items() if n.startswith("secrets/")}
    assert after == before


@pytest.mark.usefixtures("installed")
def test_another_release_name_takes_up_what_was_left_behind(api: ApiServer) -> None:
    before = {n: one["data"] for n, one in everything(api).items() if n.startswith("secrets/")}
    run(api, "uninstall", "etn")
    install(api, release="night")
    install(api, "--set", "portal.resources.limits.memory=258Mi", release="night")
    now = everything(api)
    assert {n: one["data"] for n, one in now.items() if n.startswith("secrets/")} == before
    assert "eventonights/night" in now
    run(api, "uninstall", "night")
    install(api)


@pytest.mark.usefixtures("installed")
def test_a_secret_that_cannot_be_used_is_named(api: ApiServer) -> None:
    run(api, "uninstall", "etn")
    path = f"/api/v1/namespaces/{NAMESPACE}/secrets"
    api.http.delete(f"{path}/rabbitmq-admin").raise_for_status()
    body = {"metadata": {"name": "rabbitmq-admin"}, "stringData": {"username": "admin"}}
    api.http.post(path, json=body).raise_for_status()
    done = helm_of(api, "install", "etn", str(CHART), *helm.options("dev"))
    assert "the Secret rabbitmq-admin is there and has no key password" in done.stderr
    api.http.delete(f"{path}/rabbitmq-admin").raise_for_status()
    install(api)


OPERATOR = CHART.parent / "eventonight-operator"


def test_the_operator_goes_into_a_second_namespace_and_under_another_name(api: ApiServer) -> None:
    """The definition is one for all: its first release keeps it, the others leave it alone."""
    api.remove_crd()
    for name in ("one", "two"):
        body = {"metadata": {"name": name}}
        api.http.post("/api/v1/namespaces", json=body).raise_for_status()
    done = [
        helm_of(api, *words.split(), namespace=namespace)
        for words, namespace in (
            (f"install first {OPERATOR}", "one"),
            (f"install first {OPERATOR}", "two"),
            (f"upgrade first {OPERATOR}", "two"),
            (f"upgrade first {OPERATOR}", "one"),
            ("uninstall first", "one"),
            (f"install other {OPERATOR}", "one"),
            (f"upgrade other {OPERATOR}", "one"),
        )
    ]
    assert [one.stderr for one in done if one.returncode] == []
    assert "upgraded with release first of namespace one" in done[1].stdout
    assert "is not this release's" not in done[3].stdout
    taking_over(api, done[-1].stdout)
    assert (
        "is not this release's"
        not in helm_of(api, "upgrade", "other", str(OPERATOR), namespace="one").stdout
    )
    marks = api.http.get(DEFINITION).json()["metadata"]["annotations"]
    assert marks["meta.helm.sh/release-name"] == "other"
    # Helm keeps it: with "one" and "two" gone, it is there for whoever comes next.
    assert helm_of(api, "uninstall", "other", namespace="one").returncode == 0
    assert api.http.get(DEFINITION).status_code == 200


def taking_over(api: ApiServer, notes: str) -> None:
    """Do what the notes say, word by word."""
    lines = notes.replace("\\\n", " ").splitlines()
    for line in (
        one.strip() for one in lines if one.strip().startswith("kubectl ") and "crd" in one
    ):
        words = [api.kubectl, "--kubeconfig", str(api.kubeconfig), *line.split()[1:]]
        subprocess.run(words, check=True, capture_output=True, timeout=60)


def admitted(api: ApiServer, pod: Object) -> tuple[int, str]:
    """Ask the API server's own Pod Security admission; nothing is made."""
    # What a StatefulSet claims for its pods is not in their template.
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
    answer = api.http.post(path, json=body)
    return answer.status_code, answer.text


@pytest.mark.parametrize("profile", ["dev", "ha"])
def test_every_pod_is_restricted(api: ApiServer, profile: str) -> None:
    extras: dict[str, Any] = {"cloudflared__enabled": True, "cloudflared__tokenSecret": "tunnel"}
    extras["redis__enabled"] = True
    tried = 0
    for name, pod in helm.pods(helm.render(profile, **extras)):
        assert admitted(api, pod)[0] == 201, (name, admitted(api, pod))
        tried += 1
    assert tried >= 9


LOOSER: list[tuple[str, Any]] = [
    ("runAsNonRoot", False),
    ("seccompProfile", {"type": "Unconfined"}),
    ("runAsUser", 0),
]


@pytest.mark.parametrize(("key", "value"), LOOSER, ids=[one[0] for one in LOOSER])
def test_a_looser_pod_is_refused(api: ApiServer, key: str, value: Any) -> None:
    """The control: the admission that let the pods pass would not let these."""
    _, pod = next(helm.pods(helm.render("dev")))
    looser = copy.deepcopy(pod)
    looser["spec"]["securityContext"][key] = value
    status, said = admitted(api, looser)
    assert status == 403, said
    assert "restricted" in json.loads(said)["message"]


@pytest.mark.usefixtures("installed")
def test_an_upgrade_changes_host_and_nodes_of_the_seed_and_the_services(api: ApiServer) -> None:
    install(api, "--set", "host=night.example,nodeSelector.pool=night,tolerations[0].key=night")
    defaults = everything(api)["eventonights/etn"]["spec"]["defaults"]
    assert defaults["nodeSelector"] == {"pool": "night"}
    assert [one["key"] for one in defaults["tolerations"]] == ["night"]


@pytest.mark.usefixtures("installed")
def test_an_upgrade_takes_no_nodes_from_the_broker(api: ApiServer) -> None:
    install(api, "--set", "rabbitmq.nodes=3")
    refused = helm_of(api, "upgrade", "etn", str(CHART), *helm.options("dev"))
    path = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/rabbitmq/scale"
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(path, json={"spec": {"replicas": 1}}, headers=headers).raise_for_status()
    assert "rabbitmq.nodes: expected at least the 3" in refused.stderr
    install(api)


@pytest.mark.usefixtures("installed")
@pytest.mark.parametrize("command", ["install", "upgrade"])
def test_no_node_with_a_volume_is_taken_from_the_broker(api: ApiServer, command: str) -> None:
    if command == "install":
        run(api, "uninstall", "etn")
    path = f"/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims"
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    api.http.post(
        path, json={"metadata": {"name": "data-rabbitmq-1"}, "spec": spec}
    ).raise_for_status()
    refused = helm_of(api, command, "etn", str(CHART), *helm.options("dev"))
    api.http.delete(f"{path}/data-rabbitmq-1").raise_for_status()
    # No controller runs here that would let it go.
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(
        f"{path}/data-rabbitmq-1", json={"metadata": {"finalizers": []}}, headers=headers
    )
    assert "the volume data-rabbitmq-1 is there" in refused.stderr
    install(api)


def test_another_minor_release_of_keycloak_starts_only_after_the_old_one_stopped(
    api: ApiServer, installed: dict[str, Object]
) -> None:
    def stop() -> None:
        path = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/keycloak/scale"
        headers = {"Content-Type": "application/merge-patch+json"}
        api.http.patch(path, json={"spec": {"replicas": 0}}, headers=headers).raise_for_status()

    (container,) = installed["deployments/keycloak"]["spec"]["template"]["spec"]["containers"]
    install(api, "--set", f"images.keycloak={container['image'].rpartition('.')[0]}.99")
    newer = "--set", "images.keycloak=registry.example:5000/keycloak:99.1.0"
    refused = helm_of(api, "upgrade", "etn", str(CHART), *helm.options("dev"), *newer)
    assert "cannot run beside 99.1" in refused.stderr
    stop()
    install(api, *newer)
    replicas = everything(api)["deployments/keycloak"]["spec"]["replicas"]
    stop()
    assert replicas == 1
