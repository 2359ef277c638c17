"""Loading the local stack's manifest with fields omitted."""

import functools
import operator
from pathlib import Path

import pytest
import yaml

from local import configuration


def without(field: str, folder: Path) -> configuration.StackConfig:
    document = yaml.safe_load(configuration.MANIFEST.read_text())
    *parents, name = field.split(".")
    del functools.reduce(operator.getitem, parents, document["spec"])[name]
    (folder / "local.yaml").write_text(yaml.safe_dump(document))
    return configuration.load(state=folder, manifest=folder / "local.yaml")


@pytest.mark.parametrize("field", ["cache", "identity.realm", "identity.realm.mail"])
def test_manifest_without_optional_field_loads(field: str, tmp_path: Path) -> None:
    spec = without(field, tmp_path).resource.spec
    assert None in {spec.cache, spec.identity.realm.mail}


@pytest.mark.parametrize("field", ["objectStore", "messaging.connection"])
def test_manifest_without_required_field_reports_field_name(field: str, tmp_path: Path) -> None:
    with pytest.raises(ValueError, match=field.rpartition(".")[2]):
        without(field, tmp_path)
