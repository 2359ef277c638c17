import json
import re
from typing import Any

import pytest

from cluster.resource_samples import DOCUMENT, INVALID_EDITS, ROOT, VALID_EDITS, changed
from eventonight_operator import spec
from eventonight_operator.spec import ResourceError, crd, rules

MANIFESTS = ROOT / "manifests"


@pytest.mark.parametrize("name", ["local", "ha"])
def test_sample_manifests_are_valid(name: str) -> None:
    resource = spec.load(MANIFESTS / f"{name}.yaml")
    assert resource.spec.messaging.vhost == "eventonight"
    assert resource.spec.messaging.queues == spec.decode(DOCUMENT).spec.messaging.queues


@pytest.mark.parametrize(
    ("path", "value", "message"),
    INVALID_EDITS,
    ids=[f"{case[2]} {case[1]}"[:60] for case in INVALID_EDITS],
)
def test_decode_rejects_invalid_resource_and_names_field(
    path: str, value: Any, message: str
) -> None:
    with pytest.raises(ResourceError, match=re.escape(message)):
        spec.decode(changed(path, value))


@pytest.mark.parametrize(("path", "value"), VALID_EDITS, ids=[str(case[1]) for case in VALID_EDITS])
def test_decode_accepts_unusual_valid_values(path: str, value: Any) -> None:
    spec.decode(changed(path, value))


def test_every_non_transition_rule_has_a_rejection_case() -> None:
    messages: set[str] = set()
    for path, value, _ in INVALID_EDITS:
        messages |= {
            violation.partition(": ")[2] for violation in rules.violations(changed(path, value))
        }
    assert {rule.message for rule in rules.RULES if rule.check} <= messages


def schema_nodes(schema: Any, path: str = "") -> list[tuple[str, Any]]:
    nodes = [(path, schema)]
    for name, child in schema.get("properties", {}).items():
        nodes += schema_nodes(child, f"{path}.{name}")
    if "items" in schema:
        nodes += schema_nodes(schema["items"], f"{path}[]")
    return nodes


def test_the_crd_is_typed_bounded_and_described() -> None:
    version = crd.definition()["spec"]["versions"][0]
    schema = version["schema"]["openAPIV3Schema"]
    for path, node in schema_nodes(schema):
        assert "type" in node, path
        assert "x-kubernetes-preserve-unknown-fields" not in node, path
        if node["type"] == "string" and "enum" not in node and "format" not in node:
            assert "maxLength" in node, path
        if node["type"] == "array":
            assert "maxItems" in node, path
            assert "x-kubernetes-list-type" in node, path
        if path and not path.endswith("[]"):
            assert node.get("description"), path
    assert "phase" not in schema["properties"]["status"]["properties"]
    assert "conditions" in schema["properties"]["status"]["properties"]


def test_the_crd_has_rules_columns_and_names() -> None:
    definition = crd.definition()["spec"]
    assert len(rules.RULES) >= 20
    assert definition["names"]["shortNames"] == ["etn"]
    columns = [node["name"] for node in definition["versions"][0]["additionalPrinterColumns"]]
    assert columns[:9] == [
        "Ready",
        "Reason",
        "Selling",
        "Services",
        "Queues",
        "Realm",
        "Mongo",
        "Backups",
        "Age",
    ]
    messages = [
        rule["message"]
        for _, node in schema_nodes(definition["versions"][0]["schema"]["openAPIV3Schema"])
        for rule in node.get("x-kubernetes-validations", [])
    ]
    assert sorted(messages) == sorted(rule.message for rule in rules.RULES)


def test_crd_fits_into_the_annotation_of_client_side_apply() -> None:
    assert len(json.dumps(crd.definition())) < 200_000  # The limit is 262,144 bytes.
