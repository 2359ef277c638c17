"""The faults of the chaos tests. Each scenario reverts its changes, even if it fails."""

import contextlib
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from functools import partial

from pymongo.errors import PyMongoError

from e2e.cluster import Cluster, Object, wait_until
from e2e.installation import OPERATOR, Installation

HEAL_SECONDS = 480
# The mangle table sees the packets of the node and of its pods.
PARTITION_RULES = ("PREROUTING -i eth0 -j DROP", "POSTROUTING -o eth0 -j DROP")
# The pods use IPv4, but the kubelet can reach the API server over IPv6.
FIREWALLS = ("iptables", "ip6tables")


def primary(etn: Installation) -> str:
    """Wait for a MongoDB primary and return the name of its pod."""
    with etn.mongodb() as client:
        host: str = wait_until(lambda: client.admin.command("hello").get("primary"), seconds=60)
    return host.partition(".")[0]


def wait_until_healthy(etn: Installation) -> None:
    """Wait until all rollouts are complete, all pods are ready and the installation is Ready."""

    def all_pods_are_ready() -> bool:
        return all(map(_is_healthy, etn.cluster.items("statefulsets,deployments,pods")))

    wait_until(all_pods_are_ready, seconds=HEAL_SECONDS, every=3)
    etn.wait_for_condition("Ready")


def _is_healthy(item: Object) -> bool:
    status = item["status"]
    if item["kind"] == "Pod":
        is_serving = _is_ready(item) and "deletionTimestamp" not in item["metadata"]
        return is_serving or status["phase"] in {"Succeeded", "Failed"}
    counts = {status.get(key, 0) for key in ("replicas", "readyReplicas", "updatedReplicas")}
    is_current: bool = status.get("observedGeneration") == item["metadata"]["generation"]
    return is_current and counts == {item["spec"]["replicas"]}


def _is_ready(item: Object) -> bool:
    conditions = item["status"].get("conditions", [])
    return any((entry["type"], entry["status"]) == ("Ready", "True") for entry in conditions)


def _partition_commands(action: str) -> list[str]:
    return [
        f"{firewall} --wait --table mangle {action} {rule}"
        for firewall in FIREWALLS
        for rule in PARTITION_RULES
    ]


def revert_node_faults(cluster: Cluster) -> None:
    """Reconnect and uncordon the workers. This also repairs what an interrupted run left behind."""
    workers = cluster.items("nodes", "--selector=!node-role.kubernetes.io/control-plane")
    assert len(workers) == 2, "expected the three nodes of `make chaos-up`"
    script = "; ".join(f"{command} || true" for command in _partition_commands("--delete"))
    for worker in workers:
        cluster.on_node(worker["metadata"]["name"], script)
        cluster.kubectl("uncordon", worker["metadata"]["name"])


def move_primary_to_worker(etn: Installation) -> None:
    """Step down a primary on the control plane, so that a node fault forces an election."""

    def is_on_worker() -> bool:
        if not _node_of_primary(etn).endswith("control-plane"):
            return True
        with etn.mongodb(primary(etn)) as client, contextlib.suppress(PyMongoError):
            client.admin.command("replSetStepDown", 20)
        return False

    wait_until(is_on_worker, seconds=120, every=3)


def _node_of_primary(etn: Installation) -> str:
    return etn.cluster.field("pod", primary(etn), "{.spec.nodeName}")


def _crash(cluster: Cluster, name: str) -> None:
    """Kill a pod without a graceful shutdown, and wait until its replacement has been created."""
    pod = cluster.get("pod", name)
    component = pod["metadata"]["labels"]["app.kubernetes.io/name"]
    before = cluster.uids(component)
    cluster.kill(name)
    # The frozen process would otherwise hold the lock on its volume until the kubelet kills it.
    container = pod["status"]["containerStatuses"][0]["containerID"].rpartition("/")[2]
    kill = f"ctr --namespace k8s.io tasks kill --all --signal SIGKILL {container} || true"
    cluster.on_node(pod["spec"]["nodeName"], kill)
    wait_until(lambda: cluster.uids(component) - before, seconds=120, every=2)


@contextlib.contextmanager
def kill_pod(component: str, etn: Installation) -> Iterator[None]:
    _crash(etn.cluster, etn.cluster.pods(component)[0]["metadata"]["name"])
    yield


@contextlib.contextmanager
def kill_primary(etn: Installation) -> Iterator[None]:
    _crash(etn.cluster, primary(etn))
    yield


@contextlib.contextmanager
def kill_operator_leader(etn: Installation) -> Iterator[None]:
    leader = partial(etn.cluster.field, "lease", OPERATOR, "{.spec.holderIdentity}")
    killed = wait_until(leader, seconds=60)
    _crash(etn.cluster, killed)
    wait_until(lambda: leader() not in {"", killed}, seconds=120, every=2)
    yield


@contextlib.contextmanager
def partition_node(etn: Installation) -> Iterator[None]:
    """Drop all packets of the primary's node, and wait until Kubernetes has noticed."""
    node = _node_of_primary(etn)
    assert not node.endswith("control-plane")
    try:
        etn.cluster.on_node(node, " && ".join(_partition_commands("--insert")))
        wait_until(lambda: not _is_ready(etn.cluster.get("node", node)), seconds=180, every=3)
        yield
    finally:
        revert_node_faults(etn.cluster)


@contextlib.contextmanager
def drain_node(etn: Installation) -> Iterator[None]:
    """Evict all pods from the primary's node."""
    node = _node_of_primary(etn)
    assert not node.endswith("control-plane")
    options = ("--ignore-daemonsets", "--delete-emptydir-data", f"--timeout={HEAL_SECONDS}s")
    try:
        etn.cluster.kubectl("drain", node, *options, seconds=HEAL_SECONDS + 30)
        yield
    finally:
        revert_node_faults(etn.cluster)


@contextlib.contextmanager
def roll_stateful_sets(etn: Installation) -> Iterator[None]:
    """Restart all StatefulSets concurrently, as a chart upgrade can."""
    names = [item["metadata"]["name"] for item in etn.cluster.items("statefulsets")]
    before = etn.cluster.uids(*names)
    etn.cluster.kubectl("rollout", "restart", "statefulset", *names)
    wait_until(lambda: not before & etn.cluster.uids(*names), seconds=HEAL_SECONDS, every=10)
    yield


@contextlib.contextmanager
def start_pods(etn: Installation) -> Iterator[None]:
    """Start the pods that a drain would replace, but stop none. This is the drain's control."""
    scale = partial(etn.cluster.kubectl, "scale", "etn/etn", "deployment/keycloak")
    try:
        scale("--replicas=3")
        wait_until(lambda: len(etn.cluster.uids("ticketing")) == 3, seconds=120, every=2)
        wait_until_healthy(etn)
        yield
    finally:
        scale("--replicas=2")


# Planned maintenance must fail no request.
PLANNED = frozenset({"surge", "roll", "drain"})
# The drain is last, because Kubernetes does not move pods back to the drained node.
SCENARIOS: dict[str, Callable[[Installation], AbstractContextManager[None]]] = {
    "mongodb": kill_primary,
    "rabbitmq": partial(kill_pod, "rabbitmq"),
    "keycloak": partial(kill_pod, "keycloak"),
    "redis": partial(kill_pod, "redis"),
    "gateway": partial(kill_pod, "gateway"),
    "operator": kill_operator_leader,
    "surge": start_pods,
    "roll": roll_stateful_sets,
    "partition": partition_node,
    "drain": drain_node,
}
