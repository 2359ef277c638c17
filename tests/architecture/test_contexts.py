"""Whoever adds a context hears which lists it is missing from, and what to write there."""

import tomllib
from pathlib import Path
from typing import Any

import msgspec
import pytest
import yaml

from local import ports
from services import catalogue
from services.kit.database_context import DatabaseSettings

ROOT = Path(__file__).parents[2]
NAMES = sorted(
    wiring.parent.name
    for wiring in ROOT.glob("services/*/app.py")
    if wiring.parent.name != catalogue.FRONTEND
)
MANIFESTS = ("manifests/local.yaml", "manifests/ha.yaml")


def missing(name: str, settings: type[msgspec.Struct]) -> list[str]:
    """Return what is to be written for a context with these settings, and where."""
    rules = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["importlinter"]
    layered = {one for rule in rules["contracts"] for one in rule.get("containers", ())}
    listed = {
        f'services/catalogue.py: "{name}" in CONTEXTS': name in catalogue.CONTEXTS,
        f'pyproject.toml: "services.{name}" in containers': f"services.{name}" in layered,
        f'local/ports.py: "{name}" and a free port in DEFAULTS': name in ports.DEFAULTS,
        f"tests/{name}/requests.py: how its routes are called": (
            (ROOT / f"tests/{name}/requests.py").exists()
        ),
        f"README.md: a link to services/{name}/README.md, its page": (
            f"(services/{name}/README.md)" in (ROOT / "README.md").read_text()
        ),
    }
    for path in MANIFESTS:
        spec = yaml.safe_load((ROOT / path).read_text())["spec"]
        listed |= {f"{path}: {line}": there for line, there in declared(name, settings, spec)}
    return [line for line, there in listed.items() if not there]


def declared(
    name: str, settings: type[msgspec.Struct], spec: dict[str, Any]
) -> list[tuple[str, bool]]:
    """Return what a resource has to declare for a context, and whether it does."""
    needs = {field.name for field in msgspec.structs.fields(settings)}
    databases = [one for members in spec["mongodb"]["replicaSets"] for one in members["databases"]]
    clients = {one["clientId"] for one in spec["identity"]["clients"]}
    found = [(f"{name} in services", name in {one["name"] for one in spec["services"]})]
    if "client_id" in needs:
        found += [(f"{name}-service in identity.clients", f"{name}-service" in clients)]
    if "mongo_url" in needs:
        owners = {one["user"] for one in databases}
        found += [(f"a database of the user {name} in mongodb", name in owners)]
    return found


@pytest.mark.parametrize("name", NAMES)
def test_a_context_is_in_every_list(name: str) -> None:
    todo = missing(name, catalogue.app_module(name).Settings)
    assert not todo, "\n".join(["still to be written:", *todo])


def test_a_context_that_is_in_no_list_is_told_all_of_them() -> None:
    assert len(missing("theatres", DatabaseSettings)) == 5 + 3 * len(MANIFESTS)
