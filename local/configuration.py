"""manifests/local.yaml, moved to the ports of this stack: the only configuration."""

import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml

from eventonight_operator import spec
from eventonight_operator.spec import EvenToNight
from local import map_source
from local import ports as port_table
from local.monitoring import prometheus
from local.parts.stack_paths import StackPaths
from local.payments import provider as payments
from local.ports import Ports

ROOT = Path(__file__).resolve().parent.parent
MANIFEST = ROOT / "manifests" / "local.yaml"
STATE = Path(os.environ.get("ETN_STATE") or ROOT / ".local")


@dataclass(frozen=True)
class StackConfig:
    """A resource and the place where it is run."""

    resource: EvenToNight
    site: StackPaths


def load(
    *, ports: Ports | None = None, state: Path = STATE, manifest: Path = MANIFEST
) -> StackConfig:
    """Return the setup of a stack.

    Raises:
        ValueError: the resource or a port variable is wrong; the message names the field.
    """
    used = port_table.load() if ports is None else ports
    document = yaml.safe_load(manifest.read_text(encoding="utf-8"))
    document["spec"] |= payments.chosen(state) | map_source.chosen(state)
    document["spec"] |= prometheus.chosen(state, used)
    # First as it is, so that what is missing is named before its port is looked for.
    spec.decode(document)
    resource = spec.decode(with_local_ports(document, used))
    return StackConfig(
        resource, StackPaths(state=state, ports=used, host=resource.spec.gateway.host)
    )


def with_local_ports(document: Mapping[str, Any], ports: Ports) -> Mapping[str, Any]:
    """Return the resource with every address on the ports of this stack."""
    wanted = document["spec"]
    local = "127.0.0.1"
    wanted["gateway"]["host"] = f"localhost:{ports['gateway']}"
    moved = {service["port"]: ports[service["name"]] for service in wanted["services"]}
    for service in wanted["services"]:
        service["port"] = ports[service["name"]]
    connection = wanted["messaging"]["connection"]
    connection["managementURL"] = f"http://{local}:{ports['rabbitmq_management']}"
    connection["url"] = f"amqp://{local}:{ports['rabbitmq']}"
    wanted["identity"]["keycloak"]["url"] = f"http://{local}:{ports['keycloak']}"
    for client in wanted["identity"].get("clients", ()):
        if "backchannelLogoutURL" in client:
            url = urlsplit(client["backchannelLogoutURL"])
            if url.port in moved:
                client["backchannelLogoutURL"] = f"http://{local}:{moved[url.port]}{url.path}"
    realm = wanted["identity"].setdefault("realm", {})
    realm["applicationURL"] = f"http://localhost:{ports['gateway']}/"
    if realm.get("mail"):
        realm["mail"]["port"] = ports["smtp"]
    for replica_set in wanted["mongodb"]["replicaSets"]:
        replica_set["hosts"] = [f"{local}:{ports['mongod']}"]
    wanted["objectStore"]["endpoint"] = f"http://{local}:{ports['s3']}"
    if wanted.get("cache"):
        wanted["cache"]["url"] = f"redis://{local}:{ports['redis']}/0"
    if "url" in wanted.get("payments", ()):
        wanted["payments"]["url"] = f"http://{local}:{ports['payments']}"
    return document
