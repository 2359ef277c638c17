"""The mutations cover the spec, and the generator draws sequences that can be played."""

from collections import Counter
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from cluster.local_site import with_operations
from cluster.mutations import MUTATIONS, NOT_MUTATED, mutated
from cluster.sequences import WEIGHTS, Step, draw
from eventonight_operator import spec
from local.configuration import MANIFEST, ROOT

DOCUMENT = yaml.load(MANIFEST.read_text(), yaml.CSafeLoader)
UPDATE = {
    "policy": "patch",
    "registry": "registry.example/etn",
    "publicKey": "-----BEGIN PUBLIC KEY-----\n",
    "insecure": True,
}
SPEC = with_operations(DOCUMENT["spec"], UPDATE)


def schema_fields(schema: dict[str, Any], path: str = "") -> Iterator[str]:
    if "items" in schema:
        yield from schema_fields(schema["items"], path)
    elif "properties" in schema:
        for name, child in schema["properties"].items():
            yield from schema_fields(child, f"{path}{name}/")
    else:
        yield path


def values(node: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    if isinstance(node, list):
        for item in node:
            yield from values(item, path)
    elif isinstance(node, dict):
        for name, child in node.items():
            yield from values(child, f"{path}{name}/")
    else:
        yield path, node


def test_every_spec_field_has_a_mutation_or_a_reason() -> None:
    crds = yaml.load_all((ROOT / "manifests/crd.yaml").read_text(), yaml.CSafeLoader)
    crd = next(crd for crd in crds if crd["spec"]["names"]["kind"] == spec.KIND)
    schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]
    original = Counter(values(SPEC))
    changed: set[str] = set()
    for name in MUTATIONS:
        difference = Counter(values(mutated(SPEC, [name])))
        difference.subtract(original)
        changed |= {path for (path, _), count in difference.items() if count}
    fields = list(schema_fields(schema))
    uncovered = [field for field in fields if not any(path.startswith(field) for path in changed)]
    excused = tuple(f"{path}/" for path in NOT_MUTATED)

    missing = [field for field in uncovered if not field.startswith(excused)]
    assert not missing, "add a mutation or a reason to tests/cluster/mutations.py"
    assert not [path for path in excused if not any(field.startswith(path) for field in uncovered)]


def test_each_mutation_is_valid_on_top_of_all_lasting_ones() -> None:
    lasting = [name for name, mutation in MUTATIONS.items() if mutation.effect == "lasting"]
    for name, mutation in MUTATIONS.items():
        if mutation.effect in {"disruptive", "unsatisfiable"}:
            spec.decode(DOCUMENT | {"spec": mutated(SPEC, [*lasting, name])})


@pytest.mark.parametrize("on_kind", [False, True])
def test_sequences_repeat_with_seed_use_all_operations_and_end_with_lasting_changes(
    *, on_kind: bool
) -> None:
    operations = set()
    for seed in range(50):
        sequence = draw(seed, 12, on_kind=on_kind)
        assert sequence == draw(seed, 12, on_kind=on_kind)
        steps = [Step.parse(word) for word in sequence.split()]
        assert " ".join(map(str, steps)) == sequence
        operations |= {step.operation for step in steps}
        last = {step.argument: step.operation for step in steps if step.argument in MUTATIONS}
        remaining = [MUTATIONS[name] for name, operation in last.items() if operation == "change"]
        assert {mutation.effect for mutation in remaining} <= {"lasting", "invalid"}
        assert not on_kind or all(MUTATIONS[name].on_kind for name in last)
    assert operations == set(WEIGHTS)
