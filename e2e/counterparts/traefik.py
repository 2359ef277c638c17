"""Traefik as the cluster's Ingress and Gateway API controller, and clients outside the cluster."""

import contextlib
import ssl
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass
from pathlib import Path

import httpx

from e2e.cluster import Cluster, GatewayClient, Object, run, wait_until
from e2e.counterparts import images
from local import go
from local.versions import COUNTERPARTS

NAME = "traefik"
NAMESPACE = "gateways"
HOST = "night.example"
GATEWAY_GROUP = "gateway.networking.k8s.io"
# The entry points have the defaults of Traefik's Helm chart.
PORTS = {"web": 8000, "websecure": 8443}
ARGUMENTS = (
    *(f"--entrypoints.{name}.address=:{port}" for name, port in PORTS.items()),
    "--entrypoints.websecure.http.tls=true",
    "--providers.kubernetesingress=true",
    "--providers.kubernetesgateway=true",
    "--global.checknewversion=false",
    "--log.level=WARN",
)
READABLE = {
    "": ["namespaces", "nodes", "services", "secrets", "configmaps"],
    "discovery.k8s.io": ["endpointslices"],
    "networking.k8s.io": ["ingresses", "ingressclasses"],
    GATEWAY_GROUP: ["*"],
}
RELAY_PORT = 8443
RELAY = f"""
import asyncio, sys

async def copy(reader, writer):
    while data := await reader.read(65536):
        writer.write(data)
    writer.close()

async def relay(reader, writer):
    upstream = await asyncio.open_connection(sys.argv[1], int(sys.argv[2]))
    await asyncio.gather(copy(reader, upstream[1]), copy(upstream[0], writer))

async def main():
    server = await asyncio.start_server(relay, port={RELAY_PORT})
    print("listening", flush=True)
    await asyncio.sleep(3600)

asyncio.run(main())
"""


@dataclass(frozen=True)
class Controller:
    """The controller's node ports, and the folder with `fullchain.pem` and `key.pem`."""

    ip_address: str
    http_port: int
    https_port: int
    certificates: Path

    def trust(self) -> ssl.SSLContext:
        """Return a context that accepts only the site's certificate."""
        return ssl.create_default_context(cafile=self.certificates / "fullchain.pem")

    @contextlib.asynccontextmanager
    async def client(self, address: str = "") -> AsyncIterator[GatewayClient]:
        """Yield an HTTPS client that verifies the certificate. `address` may name a relay."""

        async def name_server(request: httpx.Request) -> None:
            request.extensions["sni_hostname"] = request.headers["Host"]

        async with httpx.AsyncClient(
            base_url=f"https://{address or f'{self.ip_address}:{self.https_port}'}",
            verify=self.trust(),
            event_hooks={"request": [name_server]},
            trust_env=False,
            timeout=60,
        ) as client:
            yield GatewayClient(client, HOST)

    @contextlib.contextmanager
    def relay(self) -> Iterator[str]:
        """Yield the `host:port` of a TCP relay, whose clients have another IP address."""
        command = ["python", "-c", RELAY, self.ip_address, str(self.https_port)]
        options = ["--detach", "--rm", "--network=kind"]
        container = run(["docker", "run", *options, images.debian_base(), *command], seconds=300)
        container = container.strip()
        try:
            wait_until(lambda: run(["docker", "logs", container]), seconds=60)
            template = "--format={{.NetworkSettings.Networks.kind.IPAddress}}"
            yield f"{run(['docker', 'inspect', template, container]).strip()}:{RELAY_PORT}"
        finally:
            run(["docker", "kill", container])


def _object(api_version: str, kind: str, name: str = NAME, **content: object) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **content}


def _objects(image: str) -> list[Object]:
    rbac = "rbac.authorization.k8s.io"
    labels = {"app.kubernetes.io/name": NAME}
    rules = [
        {"apiGroups": [group], "resources": resources, "verbs": ["get", "list", "watch"]}
        for group, resources in READABLE.items()
    ]
    rules.append({"apiGroups": [GATEWAY_GROUP], "resources": ["*/status"], "verbs": ["update"]})
    container = {
        "name": NAME,
        "image": image,
        "command": [NAME, *ARGUMENTS],
        "resources": {"requests": {"cpu": "20m"}},
        "readinessProbe": {"tcpSocket": {"port": PORTS["websecure"]}, "periodSeconds": 2},
    }
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    service = {
        "type": "NodePort",
        # docs/install.md requires this. Otherwise, every visitor has the IP address of a node.
        "externalTrafficPolicy": "Local",
        "selector": labels,
        "ports": [{"name": name, "port": port} for name, port in PORTS.items()],
    }
    return [
        _object(f"{rbac}/v1", "ClusterRole", rules=rules),
        _object(
            f"{rbac}/v1",
            "ClusterRoleBinding",
            roleRef={"apiGroup": rbac, "kind": "ClusterRole", "name": NAME},
            subjects=[{"kind": "ServiceAccount", "name": "default", "namespace": NAMESPACE}],
        ),
        _object(
            "apps/v1", "Deployment", spec={"selector": {"matchLabels": labels}, "template": pod}
        ),
        _object("v1", "Service", spec=service),
        _object(
            "networking.k8s.io/v1",
            "IngressClass",
            spec={"controller": "traefik.io/ingress-controller"},
        ),
        _object(
            f"{GATEWAY_GROUP}/v1",
            "GatewayClass",
            spec={"controllerName": "traefik.io/gateway-controller"},
        ),
    ]


def _create_certificate(folder: Path) -> None:
    run(
        [
            *("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2"),
            *("-subj", f"/CN={HOST}", "-addext", f"subjectAltName=DNS:{HOST},DNS:*.{HOST}"),
            *("-out", str(folder / "fullchain.pem"), "-keyout", str(folder / "key.pem")),
        ]
    )


@contextlib.contextmanager
def controller(site: Cluster, folder: Path) -> Iterator[Controller]:
    """Run the controller from the image of the site's own gateway. The CRDs stay installed."""
    cluster = site.other(NAMESPACE)
    crds = go.source(COUNTERPARTS["gateway-api"]) / "config/crd/standard"
    cluster.kubectl("apply", "--server-side", f"--filename={crds}", seconds=180)
    cluster.kubectl("wait", "--for=condition=Established", f"crd/gatewayclasses.{GATEWAY_GROUP}")
    _create_certificate(folder)
    cluster.kubectl("create", "namespace", NAMESPACE)
    try:
        cluster.apply(*_objects(site.pods("gateway")[0]["spec"]["containers"][0]["image"]))
        cluster.kubectl("rollout", "status", f"deployment/{NAME}", seconds=300)
        http, https = cluster.field("service", NAME, "{.spec.ports[*].nodePort}").split()
        yield Controller(cluster.pods(NAME)[0]["status"]["hostIP"], int(http), int(https), folder)
    finally:
        # pytest shows this output only if a test failed.
        print(cluster.kubectl("logs", f"--selector=app.kubernetes.io/name={NAME}", "--tail=40"))  # noqa: T201
        kinds = "clusterrole,clusterrolebinding,ingressclass,gatewayclass"
        cluster.kubectl("delete", kinds, NAME, "--ignore-not-found")
        cluster.kubectl("delete", "namespace", NAMESPACE, seconds=180)


@contextlib.contextmanager
def shared_gateway(site: Cluster, certificates: Path) -> Iterator[None]:
    """Create the Gateway `public`, as the cluster's administrator would."""
    cluster = site.other(NAMESPACE)
    files = (f"--cert={certificates / 'fullchain.pem'}", f"--key={certificates / 'key.pem'}")
    cluster.kubectl("create", "secret", "tls", "public", *files)
    listener = {
        "name": "https",
        "protocol": "HTTPS",
        "port": PORTS["websecure"],
        "allowedRoutes": {"namespaces": {"from": "All"}},
        "tls": {"certificateRefs": [{"name": "public"}]},
    }
    spec = {"gatewayClassName": NAME, "listeners": [listener]}
    cluster.apply(_object(f"{GATEWAY_GROUP}/v1", "Gateway", "public", spec=spec))
    try:
        yield
    finally:
        cluster.kubectl("delete", "gateway,secret", "public")
