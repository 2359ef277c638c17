"""Generate the Helm chart's `files/product.yaml` and `files/gateway.yaml`.

Both derive from the manifest of the local stack, so the chart and the local stack cannot diverge.

usage: python -m deploy_config.chart_files product|gateway MANIFEST
"""

import itertools
import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml

from deploy_config import traefik

Document = dict[str, Any]

# Placeholders that the chart replaces with the installation's host and realm.
HOST = "@HOST@"
REALM = "@REALM@"
# A stopping gateway finishes every request that the web app still waits for.
GRACE_SECONDS = 20
LISTEN = ":8000"
EXTRA_HOSTS = {
    "auth": traefik.ExtraHost("http://keycloak:8080"),
    "mail": traefik.ExtraHost("http://portal:8079", prefix="/mail"),
    "payments": traefik.ExtraHost("http://payments:8090", prefix="/pay"),
}
# Fields of a Keycloak client that contain the URL of a service.
SERVICE_URL_FIELDS = {"backchannelLogoutURL"}


def product(spec: Document) -> Document:
    """Return the sections of the EvenToNight spec that are the same in every installation."""
    messaging = spec["messaging"]
    identity = spec["identity"]
    for client, service in itertools.product(identity["clients"], spec["services"]):
        local_url = f"http://127.0.0.1:{service['port']}/"
        cluster_url = f"http://{service['name']}:{service['port']}/"
        client |= {
            key: client[key].replace(local_url, cluster_url)
            for key in SERVICE_URL_FIELDS & client.keys()
        }
    return {
        "services": [
            {key: service[key] for key in ("name", "port", "needs") if key in service}
            for service in spec["services"]
        ],
        "messaging": {
            key: messaging[key] for key in ("vhost", "exchanges", "queues", "bindings", "users")
        },
        "identity": {key: identity[key] for key in ("roles", "clients")},
        "databases": spec["mongodb"]["replicaSets"][0]["databases"],
    }


def gateway(spec: Document) -> Document:
    """Return Traefik's arguments and dynamic configuration.

    Rate limits are multipliers, which the chart scales by `gateway.requestsPerSecond` and
    `gateway.burst`.
    """
    services = {
        service["name"]: traefik.Service(
            f"http://{service['name']}:{service['port']}", service.get("needs", ())
        )
        for service in spec["services"]
    }
    return {
        "arguments": list(traefik.static_arguments(listen=LISTEN, grace_seconds=GRACE_SECONDS)),
        "dynamic": traefik.dynamic(
            hosts=[HOST],
            services=services,
            extra_hosts=EXTRA_HOSTS,
            requests_per_second=1,
            burst=1,
            identity=traefik.Identity(REALM, admin=True),
        ),
    }


DOCUMENTS: dict[str, Callable[[Document], Document]] = {"product": product, "gateway": gateway}


def main(kind: str, manifest: str) -> None:
    """Print the `product` or `gateway` document as YAML."""
    spec = yaml.safe_load(Path(manifest).read_text(encoding="utf-8"))["spec"]
    # The JSON round trip copies shared objects, for which PyYAML would emit anchors.
    document = json.loads(json.dumps(DOCUMENTS[kind](spec)))
    yaml.safe_dump(document, sys.stdout, sort_keys=False, width=200)


if __name__ == "__main__":
    main(*sys.argv[1:])
