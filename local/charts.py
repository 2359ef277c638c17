"""What the Helm chart shares with the one-machine stack, so that neither can drift from the other.

usage: python -m local.charts product|gateway [RESOURCE]
"""

import itertools
import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml

from local.configuration import MANIFEST
from local.gateway import traefik

Document = dict[str, Any]

# The chart puts the installation's host and realm in their places.
HOST = "@HOST@"
REALM = "@REALM@"
LISTEN = ":8000"
EXTRA_HOSTS = {
    "auth": traefik.ExtraHost("http://keycloak:8080"),
    "mail": traefik.ExtraHost("http://portal:8079", prefix="/mail"),
    "payments": traefik.ExtraHost("http://payments:8090", prefix="/pay"),
}
# What a client has that Keycloak calls a service by.
LOGOUT = {"backchannelLogoutURL"}


def product(spec: Document) -> Document:
    """Return the parts of the resource that are the same in every installation."""
    messaging = spec["messaging"]
    identity = spec["identity"]
    for client, service in itertools.product(identity["clients"], spec["services"]):
        here = f"http://127.0.0.1:{service['port']}/"
        inside = f"http://{service['name']}:{service['port']}/"
        client |= {key: client[key].replace(here, inside) for key in LOGOUT & client.keys()}
    return {
        "services": [
            {key: one[key] for key in ("name", "port", "needs") if key in one}
            for one in spec["services"]
        ],
        "messaging": {
            key: messaging[key] for key in ("vhost", "exchanges", "queues", "bindings", "users")
        },
        "identity": {key: identity[key] for key in ("roles", "clients")},
        "databases": spec["mongodb"]["replicaSets"][0]["databases"],
    }


def gateway_of(spec: Document) -> Document:
    """Return the gateway's arguments and configuration, limits in units of the chart's values."""
    services = {
        one["name"]: traefik.Service(f"http://{one['name']}:{one['port']}", one.get("needs", ()))
        for one in spec["services"]
    }
    return {
        "arguments": list(traefik.static_arguments(listen=LISTEN)),
        "dynamic": traefik.dynamic(
            hosts=[HOST],
            services=services,
            extra_hosts=EXTRA_HOSTS,
            requests_per_second=1,
            burst=1,
            identity=traefik.Identity(REALM, admin=True),
        ),
    }


DOCUMENTS: dict[str, Callable[[Document], Document]] = {"product": product, "gateway": gateway_of}


def main(kind: str, manifest: str = str(MANIFEST)) -> None:
    """Print one of the documents as YAML."""
    spec = yaml.safe_load(Path(manifest).read_text(encoding="utf-8"))["spec"]
    # By way of JSON, so that YAML sees no shared objects to make anchors of.
    document = json.loads(json.dumps(DOCUMENTS[kind](spec)))
    yaml.safe_dump(document, sys.stdout, sort_keys=False, width=200)


if __name__ == "__main__":
    main(*sys.argv[1:])
