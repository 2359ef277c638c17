"""Every credential is rotated by the operator, or has a procedure in the runbook."""

import json
import re
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from cluster import helm
from cluster.helm import CHART, OPERATOR_CHART, ROOT
from e2e import credentials_guide
from eventonight_operator import spec
from eventonight_operator.engine.backup_environment import agent_variables
from eventonight_operator.engine.environment import variables_for
from eventonight_operator.engine.manual_credentials import LOGIN, MANUAL_CREDENTIALS, OWN_SECRETS
from eventonight_operator.engine.secretstore import accounts, references
from eventonight_operator.systems.credentials import provided_secrets
from eventonight_operator.systems.workloads.backup_manifests import PATHS

pytestmark = pytest.mark.charts

ADMINISTRATORS = ("secrets.mongodbAdmin", "secrets.rabbitmqAdmin", "secrets.keycloakAdmin")
COVERED: dict[str, tuple[str, ...]] = dict.fromkeys(ADMINISTRATORS, LOGIN) | {
    source: keys for manual in MANUAL_CREDENTIALS for source, keys in manual.sources.items()
}
EVERY_FEATURE: dict[str, Any] = {
    "scheme": "https",
    "ingress__enabled": True,
    "redis__enabled": True,
    "prometheus__enabled": True,
    "alertmanager__mailTo": ["on-call@example.com"],
    "cloudflared__enabled": True,
    "mail__host": "smtp.example",
    "mail__encryption": "StartTLS",
    "googleWallet__issuerId": "1",
    "backup__enabled": True,
    "backup__repository__s3__endpoint": "https://s3.example",
    "backup__repository__s3__bucket": "backups",
}


def leaves(node: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    if isinstance(node, dict) and node:
        for key, child in node.items():
            yield from leaves(child, f"{path}.{key}".lstrip("."))
    else:
        yield path, node


def secret_values() -> dict[str, Any]:
    """Return the values of both charts that name a Secret, except public CA certificates."""
    return {
        path: default
        for chart in (CHART, OPERATOR_CHART)
        for path, default in leaves(yaml.safe_load((chart / "values.yaml").read_text()))
        if re.search(r"^secrets\.|[sS]ecret(s|Name|Ref)?$", path) and ".caSecret" not in path
    }


def used_keys(node: Any) -> Iterator[tuple[str, str | None]]:
    """Yield each Secret in rendered objects, with a key or with None if it is used as a whole."""
    if isinstance(node, list):
        for item in node:
            yield from used_keys(item)
    elif isinstance(node, dict):
        if node.get("kind") == "Secret":
            yield from ((node["metadata"]["name"], key) for key in node.get("data", [None]))
        if "secretKeyRef" in node:
            yield node["secretKeyRef"]["name"], node["secretKeyRef"]["key"]
        if "secretName" in node:
            yield node["secretName"], None
        yield from used_keys(list(node.values()))


def operator_keys(resource: spec.Spec) -> Iterator[tuple[str, str | None]]:
    """Yield the Secrets and keys that the operator reads or passes to a pod."""
    yield from ((name, None) for name in references(resource))
    yield from ((name, key) for name, keys in provided_secrets(resource).items() for key in keys)
    variables = agent_variables(resource, namespace="default", paths=PATHS)
    for service in resource.services:
        variables += variables_for(resource, service.name, address=lambda _: "")
    yield from ((variable.secret, variable.key) for variable in variables if variable.secret)


def test_every_value_that_names_secret_is_covered() -> None:
    assert not secret_values().keys() - COVERED.keys()


def test_every_used_secret_key_is_covered() -> None:
    # Each Secret is named after its value, so that it can be looked up.
    names = {path: path.lower() for path, default in secret_values().items() if default == ""}
    values = {path.replace(".", "__"): name for path, name in names.items()}
    objects = helm.render("default", **EVERY_FEATURE, **values)
    objects += helm.render_chart(
        OPERATOR_CHART, "--set=externalMetrics.enabled=true,crd.install=false"
    )
    resource = spec.decode(helm.get(objects, "EvenToNight", "etn")).spec
    covered = {source.lower(): keys for source, keys in COVERED.items()}
    covered |= {
        account.secret: (account.identity[0], account.password_key)
        for account in accounts(resource)
    }
    used = {*used_keys(objects), *operator_keys(resource)}
    # With every Secret named, the Job generates only those that no value can name.
    for name, secret in json.loads(helm.secrets_command(objects)[-1])["secrets"].items():
        used |= {(name, key) for key in secret["data"]}
    assert ("secrets.s3", "secretKey") in used
    assert not {
        (name, key)
        for name, key in used
        if name not in covered or key not in {None, *covered[name]}
    }


def test_every_printed_section_is_in_runbook_and_run_by_test() -> None:
    tests = ("e2e/test_leaked_credentials.py", "tests/faults/test_credential_procedures.py")
    source = "".join((ROOT / path).read_text() for path in tests)
    sections = credentials_guide.sections()
    assert {OWN_SECRETS, *(manual.section for manual in MANUAL_CREDENTIALS)} <= sections.keys()
    procedures = [anchor for anchor, text in sections.items() if "```console" in text]
    assert [anchor for anchor in procedures if f'"{anchor}"' not in source] == []


def test_runbook_replaces_keys_of_every_service_that_has_some() -> None:
    services = {
        path.relative_to(ROOT).parts[1]
        for path in (ROOT / "services").rglob("*.py")
        if "SharedKey(" in path.read_text()
    }
    (listed,) = re.findall(r"for SERVICE in (.*);", credentials_guide.commands("service-keys"))
    assert set(listed.split()) == services - {"kit"}
