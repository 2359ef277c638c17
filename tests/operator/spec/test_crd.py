"""Tests for the CRD's schema, validation rules and descriptions against a real API server."""

import subprocess
from typing import Any

import pytest
import yaml

from cluster.apiserver import ApiServer
from cluster.resource_samples import DOCUMENT, INVALID_EDITS, ROOT, VALID_EDITS, changed
from eventonight_operator.spec import rules

pytestmark = pytest.mark.apiserver
PATH = "/apis/eventonight.io/v1alpha1/namespaces/default/eventonights"


@pytest.fixture(scope="module")
def stored(api: ApiServer) -> dict[str, Any]:
    response = api.http.post(PATH, json=DOCUMENT)
    assert response.status_code == 201, response.text
    resource: dict[str, Any] = response.json()
    return resource


def messages(response: dict[str, Any]) -> str:
    return "\n".join(cause["message"] for cause in response.get("details", {}).get("causes", []))


@pytest.mark.parametrize(
    ("path", "value", "message"), INVALID_EDITS, ids=[f"{w[0]} {w[1]}"[:60] for w in INVALID_EDITS]
)
def test_api_server_rejects_invalid_resource(
    api: ApiServer, path: str, value: Any, message: str
) -> None:
    document = changed(path, value)
    if not path.startswith("metadata"):
        document["metadata"]["name"] = "wrong"
    response = api.http.post(f"{PATH}?fieldValidation=Strict", json=document)
    assert response.status_code in {400, 422}, response.text
    causes = messages(response.json())
    # The API server skips the CEL rules if a value exceeds its maximum length.
    if "rules were not checked" not in causes:
        for violation in rules.violations(document):
            assert violation.partition(": ")[2] in causes
    assert message in response.text


@pytest.mark.parametrize(("path", "value"), VALID_EDITS, ids=[str(case[1]) for case in VALID_EDITS])
def test_api_server_accepts_unusual_valid_values(api: ApiServer, path: str, value: Any) -> None:
    document = changed(path, value)
    document["metadata"]["name"] = "odd"
    response = api.http.post(f"{PATH}?fieldValidation=Strict&dryRun=All", json=document)
    assert response.status_code == 201, response.text


OFFENDING_ITEMS = [
    ("spec/services/1/resources", {"limits": {"cpu": "1m"}}, "events"),
    ("spec/services/2/podDisruptionBudget", {"minAvailable": 5}, "media"),
    ("spec/services/1/port", 9000, '["users", "events"]'),
    ("spec/messaging/bindings/0/queue", "nowhere", "nowhere"),
    ("spec/messaging/queues/0/owner", "nobody", "nobody"),
    ("spec/messaging/queues/1/name", "x.dlq", "x.dlq"),
    ("spec/services/1/name", "9x", 'spec.services[1].name: Invalid value: "9x"'),
    ("spec/services/1/image", "a b", 'spec.services[1].image: Invalid value: "a b"'),
]


@pytest.mark.smoke
@pytest.mark.parametrize(
    ("path", "value", "item"), OFFENDING_ITEMS, ids=[case[2] for case in OFFENDING_ITEMS]
)
def test_validation_error_names_offending_item(
    api: ApiServer, path: str, value: Any, item: str
) -> None:
    document = changed(path, value)
    document["metadata"]["name"] = "wrong"
    response = api.http.post(PATH, json=document)
    assert response.status_code == 422
    assert item in response.json()["message"]


@pytest.mark.smoke
def test_local_manifest_is_accepted(stored: dict[str, Any]) -> None:
    assert stored["spec"]["deletionPolicy"] == "Delete"
    assert stored["spec"]["reconciliation"]["driftPolicy"] == "Enforce"


@pytest.mark.smoke
def test_ha_manifest_is_accepted(api: ApiServer) -> None:
    document = yaml.safe_load((ROOT / "manifests/ha.yaml").read_text())
    response = api.http.post(f"{PATH}?fieldValidation=Strict", json=document)
    assert response.status_code == 201, response.text
    spec = response.json()["spec"]
    assert spec["services"][1]["autoscaling"]["maxReplicas"] == 6
    assert spec["mongodb"]["replicaSets"][0]["statefulSet"]["port"] == 27_017


IMMUTABLE_EDITS = [
    (("messaging", "vhost"), "other", "vhost is immutable"),
    (("objectStore", "bucket"), "other", "bucket is immutable"),
    (("identity", "realm", "name"), "other", "realm.name is immutable"),
    (("mongodb", "replicaSets", 0, "name"), "rs1", "a replica set's name is immutable"),
    (("messaging", "exchanges", 0, "type"), "direct", "an exchange's type is immutable"),
]


@pytest.mark.smoke
@pytest.mark.parametrize(
    ("path", "value", "message"), IMMUTABLE_EDITS, ids=[case[2] for case in IMMUTABLE_EDITS]
)
def test_changing_immutable_field_is_rejected(
    api: ApiServer, stored: dict[str, Any], path: tuple[Any, ...], value: str, message: str
) -> None:
    document = api.http.get(f"{PATH}/{stored['metadata']['name']}").json()
    parent: Any = document["spec"]
    for step in path[:-1]:
        parent = parent[step]
    parent[path[-1]] = value
    response = api.http.put(f"{PATH}/local", json=document)
    assert response.status_code == 422
    assert message in messages(response.json())


@pytest.mark.smoke
def test_every_validation_rule_has_a_rejection_case() -> None:
    broken = {m for *_, m in IMMUTABLE_EDITS}
    for path, value, _ in INVALID_EDITS:
        broken |= {
            violation.partition(": ")[2] for violation in rules.violations(changed(path, value))
        }
    assert {rule.message for rule in rules.RULES} == broken


@pytest.mark.smoke
def test_scale_is_a_subresource(api: ApiServer, stored: dict[str, Any]) -> None:
    assert stored["spec"]["defaults"]["replicas"] == 2
    body = {"spec": {"replicas": 4}}
    headers = {"Content-Type": "application/merge-patch+json"}
    api.http.patch(f"{PATH}/local/scale", json=body, headers=headers).raise_for_status()
    assert api.http.get(f"{PATH}/local").json()["spec"]["defaults"]["replicas"] == 4


def test_kubectl_explain_shows_fields_and_descriptions(api: ApiServer) -> None:
    args = [api.kubectl, "--kubeconfig", str(api.kubeconfig), "explain", "etn.spec", "--recursive"]
    result = subprocess.run(args, check=True, capture_output=True, text=True, timeout=60)
    for field in ("deletionPolicy", "statefulSet", "groupSize", "targetCPUUtilizationPercentage"):
        assert field in result.stdout
    args[-2:] = ["etn.spec.mongodb.replicaSets.members"]
    result = subprocess.run(args, check=True, capture_output=True, text=True, timeout=60)
    assert "1, 3, 5 or 7 members" in result.stdout
