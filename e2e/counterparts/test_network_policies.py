"""Connections between real pods while kube-router enforces the charts' NetworkPolicies.

tests/charts/test_traffic.py checks the complete list of connections in the rendered policies.
"""

from collections.abc import Iterator

import pytest

from e2e.cluster import Cluster, wait_until
from e2e.counterparts import kube_router
from e2e.installation import OPERATOR

pytestmark = [pytest.mark.long, pytest.mark.counterparts, pytest.mark.usefixtures("etn")]

STRANGER = "pod/stranger"
CONNECT = """
import socket, sys
address = socket.gethostbyname(sys.argv[1])
try:
    socket.create_connection((address, int(sys.argv[2])), timeout=20).close()
except OSError as error:
    print(type(error).__name__)
else:
    print("connected")
"""
# kube-router rejects a connection, so a slow machine cannot be mistaken for a policy.
REJECTED = "ConnectionRefusedError"


def connect(cluster: Cluster, source: str, host: str, port: int) -> str:
    """Open a TCP connection from a pod, and return `connected` or the name of the error."""
    return cluster.kubectl("exec", source, "--", "python", "-Sc", CONNECT, host, str(port)).strip()


@pytest.fixture(scope="module", autouse=True)
def enforcement(cluster: Cluster) -> None:
    kube_router.enforce_policies(cluster)


@pytest.fixture(scope="module")
def elsewhere(cluster: Cluster) -> Iterator[Cluster]:
    """A namespace without policies, whose pod has the labels of the users service."""
    other = cluster.other("eventonight-stranger")
    labels = {"app.kubernetes.io/name": "users", "app.kubernetes.io/part-of": "eventonight"}
    metadata = {"name": "stranger", "labels": labels}
    container = {
        "name": "stranger",
        "image": cluster.pods("users")[0]["spec"]["containers"][0]["image"],
        "command": ["sleep", "3600"],
        "resources": {"requests": {"cpu": "20m"}},
    }
    spec = {"containers": [container], "terminationGracePeriodSeconds": 0}
    other.kubectl("create", "namespace", other.namespace)
    try:
        other.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
        other.kubectl("wait", STRANGER, "--for=condition=Ready", "--timeout=180s", seconds=200)
        yield other
    finally:
        other.kubectl("delete", "namespace", other.namespace, seconds=180)


@pytest.mark.parametrize(
    ("allowed", "forbidden", "host", "port"),
    [
        ("chat", "frontend", "mongodb", 27017),
        ("chat", "frontend", "rabbitmq", 5672),
        (OPERATOR, "chat", "rabbitmq", 15672),
        ("media", "chat", "s3", 8333),
        ("users", "chat", "ticketing", 9050),
        ("ticketing", "users", "payments", 8090),
        # No policy selects the API server, so only the source's egress rules can reject this.
        (OPERATOR, "users", "kubernetes.default", 443),
    ],
)
def test_only_listed_component_connects(
    cluster: Cluster, allowed: str, forbidden: str, host: str, port: int
) -> None:
    assert connect(cluster, f"deployment/{allowed}", host, port) == "connected"
    assert connect(cluster, f"deployment/{forbidden}", host, port) == REJECTED


def test_other_namespace_reaches_only_gateway(cluster: Cluster, elsewhere: Cluster) -> None:
    ports = {
        "gateway": 8000,
        "mongodb": 27017,
        "rabbitmq": 5672,
        "postgres": 5432,
        "keycloak": 8080,
        "ticketing": 9050,
        OPERATOR: 8080,
    }
    addresses = {name: cluster.pods(name)[0]["status"]["podIP"] for name in ports}

    def results() -> dict[str, str]:
        return {name: connect(elsewhere, STRANGER, addresses[name], ports[name]) for name in ports}

    assert results() == dict.fromkeys(ports, REJECTED) | {"gateway": "connected"}

    # Negative control: the same connections succeed once a policy allows them.
    source = {"matchLabels": {"kubernetes.io/metadata.name": elsewhere.namespace}}
    cluster.apply(
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": elsewhere.namespace},
            "spec": {"podSelector": {}, "ingress": [{"from": [{"namespaceSelector": source}]}]},
        }
    )
    try:
        wait_until(lambda: set(results().values()) == {"connected"}, seconds=90)
    finally:
        cluster.kubectl("delete", "networkpolicy", elsewhere.namespace)
