"""Load the configuration of the local stack from `manifests/local.yaml`."""

import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml

from eventonight_operator import spec
from eventonight_operator.spec import EvenToNight
from local import branding, map_source
from local import payment_provider as payments
from local import ports as port_table
from local.components import prometheus
from local.ports import Ports
from local.state.stack_paths import StackPaths

ROOT = Path(__file__).resolve().parent.parent
MANIFEST = ROOT / "manifests" / "local.yaml"
# The tests of the launcher run it with a modified copy of the manifest.
STACK_MANIFEST = Path(os.environ.get("ETN_MANIFEST") or MANIFEST)
STATE = Path(os.environ.get("ETN_STATE") or ROOT / ".local")


@dataclass(frozen=True)
class StackConfig:
    """The EvenToNight resource of a local stack, with its directories and ports."""

    resource: EvenToNight
    paths: StackPaths


def load(
    *, ports: Ports | None = None, state: Path = STATE, manifest: Path = STACK_MANIFEST
) -> StackConfig:
    """Load the manifest and apply the stack's ports and the saved `make up` options.

    Raises:
        ValueError: The manifest or a port variable is invalid. The message names the field.
    """
    stack_ports = port_table.load() if ports is None else ports
    document = yaml.safe_load(manifest.read_text(encoding="utf-8"))
    document["spec"] |= payments.spec_overrides(state) | map_source.spec_overrides(state)
    document["spec"] |= prometheus.spec_overrides(state, stack_ports) | branding.spec_overrides(
        state
    )
    # Validate first, so a missing field raises a clear error instead of a KeyError below.
    spec.decode(document)
    resource = spec.decode(with_local_ports(document, stack_ports))
    return StackConfig(
        resource, StackPaths(state=state, ports=stack_ports, host=resource.spec.gateway.host)
    )


def with_local_ports(document: Mapping[str, Any], ports: Ports) -> Mapping[str, Any]:
    """Rewrite all URLs in the resource to use the given ports, in place, and return it."""
    resource_spec = document["spec"]
    local = "127.0.0.1"
    resource_spec["gateway"]["host"] = f"localhost:{ports['gateway']}"
    port_mapping = {
        service["port"]: ports[service["name"]] for service in resource_spec["services"]
    }
    for service in resource_spec["services"]:
        service["port"] = ports[service["name"]]
    connection = resource_spec["messaging"]["connection"]
    connection["managementURL"] = f"http://{local}:{ports['rabbitmq_management']}"
    connection["url"] = f"amqp://{local}:{ports['rabbitmq']}"
    resource_spec["identity"]["keycloak"]["url"] = f"http://{local}:{ports['keycloak']}"
    for client in resource_spec["identity"].get("clients", ()):
        if "backchannelLogoutURL" in client:
            url = urlsplit(client["backchannelLogoutURL"])
            if url.port in port_mapping:
                client["backchannelLogoutURL"] = (
                    f"http://{local}:{port_mapping[url.port]}{url.path}"
                )
    realm = resource_spec["identity"].setdefault("realm", {})
    realm["applicationURL"] = f"http://localhost:{ports['gateway']}/"
    if realm.get("mail"):
        realm["mail"]["port"] = ports["smtp"]
    for replica_set in resource_spec["mongodb"]["replicaSets"]:
        replica_set["hosts"] = [f"{local}:{ports['mongod']}"]
    resource_spec["objectStore"]["endpoint"] = f"http://{local}:{ports['s3']}"
    if resource_spec.get("cache"):
        resource_spec["cache"]["url"] = f"redis://{local}:{ports['redis']}/0"
    if "url" in resource_spec.get("payments", ()):
        resource_spec["payments"]["url"] = f"http://{local}:{ports['payments']}"
    return document
