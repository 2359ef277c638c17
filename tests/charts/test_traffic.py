"""Evaluate the rendered NetworkPolicies and compare the result with the expected connections."""

from dataclasses import dataclass
from ipaddress import ip_address, ip_network
from typing import Any

import pytest

from cluster import helm
from cluster.helm import Object
from services.kit.runtime import public_client

pytestmark = pytest.mark.charts

CONTEXTS = {
    "users": 9000,
    "events": 9010,
    "media": 9020,
    "interactions": 9030,
    "chat": 9040,
    "ticketing": 9050,
    "notifications": 9060,
}
PRODUCT = {**CONTEXTS, "frontend": 9070}
OUTSIDE = "outside"
UNRELATED_POD = "stranger"
PORTS = {
    *PRODUCT.values(),
    *(53, 443, 1025, 4318, 4369, 5432, 5672, 6379, 6443, 7800, 8000, 8079, 8080, 8082, 8090, 8333),
    *(8888, 9000, 9090, 9093, 9327, 9333, 15672, 15692, 25672, 27017, 57800),
}

# All allowed connections as (source, target, port). Any other connection must be blocked.
EXPECTED_FLOWS = {
    *((source, "gateway", 8000) for source in (OUTSIDE, UNRELATED_POD, "operator", "monitoring")),
    ("seed", "gateway", 8000),
    *(("create-secrets", OUTSIDE, port) for port in (443, 6443)),
    *(("gateway", name, port) for name, port in PRODUCT.items()),
    ("gateway", "keycloak", 8080),
    ("gateway", "portal", 8079),
    *((name, "keycloak", 8080) for name in PRODUCT),
    *((name, "rabbitmq", 5672) for name in CONTEXTS),
    ("frontend", "events", 9010),
    ("frontend", "users", 9000),
    ("frontend", "ticketing", 9050),
    *((name, "users", 9000) for name in ("events", "interactions", "ticketing")),
    ("users", "mongodb", 27017),
    ("events", "mongodb", 27017),
    ("interactions", "mongodb", 27017),
    ("chat", "mongodb", 27017),
    ("ticketing", "mongodb", 27017),
    ("notifications", "mongodb", 27017),
    ("media", "s3", 8333),
    ("users", "media", 9020),
    ("users", "events", 9010),
    ("users", "interactions", 9030),
    ("users", "chat", 9040),
    ("users", "ticketing", 9050),
    ("users", "notifications", 9060),
    ("ticketing", "events", 9010),
    ("ticketing", "media", 9020),
    ("events", "ticketing", 9050),
    ("notifications", "ticketing", 9050),
    ("ticketing", "payments", 8090),
    ("payments", "ticketing", 9050),
    ("gateway", "payments", 8090),
    ("events", "media", 9020),
    ("chat", "media", 9020),
    ("mongodb", "mongodb", 27017),
    ("rabbitmq", "rabbitmq", 4369),
    ("rabbitmq", "rabbitmq", 25672),
    ("keycloak", "postgres", 5432),
    ("keycloak", "portal", 1025),
    ("keycloak", "notifications", 9060),
    ("notifications", "portal", 1025),
    ("portal", "notifications", 9060),
    ("notifications", "users", 9000),
    ("notifications", "notifications", 9060),
    ("operator", "mongodb", 27017),
    ("operator", "rabbitmq", 5672),
    ("operator", "rabbitmq", 15672),
    ("operator", "keycloak", 8080),
    *(("operator", name, port) for name, port in PRODUCT.items()),
    *(("monitoring", name, port) for name, port in PRODUCT.items()),
    ("monitoring", "gateway", 8082),
    ("monitoring", "rabbitmq", 15692),
    ("monitoring", "keycloak", 9000),
    ("monitoring", "s3", 9327),
}
# These connections reach public addresses, but no pod.
PUBLIC_FLOWS = {("notifications", OUTSIDE, 443), ("ticketing", OUTSIDE, 443)}
# Pods that no NetworkPolicy of this chart selects.
UNRESTRICTED = {OUTSIDE, UNRELATED_POD, "operator", "monitoring"}


@dataclass(frozen=True)
class Pod:
    """The pod attributes that a NetworkPolicy can select on."""

    name: str
    labels: tuple[tuple[str, str], ...]
    namespace: str = helm.NAMESPACE


def pod(name: str, namespace: str = helm.NAMESPACE, **labels: str) -> Pod:
    return Pod(
        name, tuple((key.replace("__", "/"), value) for key, value in labels.items()), namespace
    )


def all_pods(objects: list[Object]) -> list[Pod]:
    """Return the chart's pods, the services, the operator and some unrelated pods."""
    pods = [
        Pod(template["metadata"]["labels"]["app.kubernetes.io/name"], labels_of(template))
        for _, template in helm.pods(objects)
    ]
    part_of = {"app.kubernetes.io/part-of": "eventonight"}
    pods += [
        Pod(name, tuple({"app.kubernetes.io/name": name, **part_of}.items())) for name in PRODUCT
    ]
    operator = (("app.kubernetes.io/name", "eventonight-operator"),)
    return [
        *pods,
        Pod("operator", operator),
        Pod(UNRELATED_POD, ()),
        Pod(OUTSIDE, (), "elsewhere"),
        Pod("monitoring", (), "monitoring"),
    ]


def labels_of(template: Object) -> tuple[tuple[str, str], ...]:
    return tuple(template["metadata"]["labels"].items())


class Policies:
    """A model of NetworkPolicy: a selected pod accepts only the traffic that a rule allows."""

    def __init__(self, objects: list[Object]) -> None:
        self._all = [policy["spec"] for policy in helm.find_all(objects, "NetworkPolicy")]

    def allow(self, source: Pod, target: Pod, port: int) -> bool:
        return self._side("Egress", source, target, port) and self._side(
            "Ingress", target, source, port
        )

    def _side(self, direction: str, subject: Pod, peer: Pod, port: int) -> bool:
        applicable = [
            policy
            for policy in self._all
            if direction in policy["policyTypes"]
            and subject.namespace == helm.NAMESPACE
            and selects(policy["podSelector"], dict(subject.labels))
        ]
        key, peers = ("egress", "to") if direction == "Egress" else ("ingress", "from")
        return not applicable or any(
            matches(rule, peers, peer, port)
            for policy in applicable
            for rule in policy.get(key) or []
        )


def matches(rule: Object, peers: str, peer: Pod, port: int) -> bool:
    ports = rule.get("ports")
    if ports and not any(item["port"] == port and item["protocol"] == "TCP" for item in ports):
        return False
    return peers not in rule or any(is_peer(item, peer) for item in rule[peers])


def is_in_block(block: Object, address: str) -> bool:
    included, *excluded = (
        ip_address(address) in ip_network(cidr)
        for cidr in (block["cidr"], *block.get("except", ()))
    )
    return included and not any(excluded)


def is_peer(selector: Object, peer: Pod) -> bool:
    if block := selector.get("ipBlock"):
        return is_in_block(block, "93.184.215.14" if peer.name == OUTSIDE else "10.244.0.7")
    assert selector.keys() <= {"podSelector", "namespaceSelector"}
    if "namespaceSelector" in selector:
        if not selects(
            selector["namespaceSelector"], {"kubernetes.io/metadata.name": peer.namespace}
        ):
            return False
    elif peer.namespace != helm.NAMESPACE:
        return False
    return selects(selector.get("podSelector", {}), dict(peer.labels))


def selects(selector: dict[str, Any], labels: dict[str, str]) -> bool:
    assert selector.keys() <= {"matchLabels"}
    return bool(selector.get("matchLabels", {}).items() <= labels.items())


def allowed_flows(objects: list[Object]) -> set[tuple[str, str, int]]:
    """Return all allowed connections in which at least one pod is subject to a policy."""
    policies = Policies(objects)
    pods = all_pods(objects)
    return {
        (source.name, target.name, port)
        for source in pods
        for target in pods
        for port in PORTS
        if not (source.name in UNRESTRICTED and target.name in UNRESTRICTED)
        and policies.allow(source, target, port)
    }


def with_dns(flows: set[tuple[str, str, int]], names: set[str]) -> set[tuple[str, str, int]]:
    return flows | {(name, destination, 53) for name in names for destination in UNRESTRICTED}


def test_network_policies_allow_exactly_the_expected_connections() -> None:
    objects = helm.render("dev")
    names = {item.name for item in all_pods(objects)} - UNRESTRICTED
    # An egress rule with only a port allows every destination that has no ingress policy.
    expected = {flow for flow in EXPECTED_FLOWS if flow[1] != OUTSIDE}
    expected |= {
        (a, destination, p)
        for a, b, p in EXPECTED_FLOWS
        if b == OUTSIDE
        for destination in UNRESTRICTED
    }
    assert allowed_flows(objects) == with_dns(expected | PUBLIC_FLOWS, names)


def test_disabled_network_policies_block_nothing() -> None:
    """Negative control: the NetworkPolicy model blocks nothing by itself."""
    objects = helm.render("dev", networkPolicies__enabled=False)
    assert ("media", "mongodb", 27017) in allowed_flows(objects)
    assert (UNRELATED_POD, "postgres", 5432) in allowed_flows(objects)


@pytest.mark.parametrize("index", range(3))
def test_removing_any_network_policy_allows_more_connections(index: int) -> None:
    objects = helm.render("dev")
    before = allowed_flows(objects)
    policies = helm.find_all(objects, "NetworkPolicy")
    for gone in policies[index::3]:
        assert allowed_flows([item for item in objects if item is not gone]) > before


def test_mongodb_is_reachable_only_by_its_clients() -> None:
    reached = {a for a, b, p in allowed_flows(helm.render("ha")) if (b, p) == ("mongodb", 27017)}
    stored = {"users", "events", "interactions", "chat", "ticketing", "notifications"}
    assert reached == {*stored, "operator", "mongodb"}


def test_keycloak_cluster_port_is_open_only_with_several_replicas() -> None:
    assert ("keycloak", "keycloak", 7800) in allowed_flows(helm.render("ha"))
    assert ("keycloak", "keycloak", 7800) not in allowed_flows(helm.render("dev"))


def test_external_mongodb_is_reachable_only_by_its_clients() -> None:
    hosts = ["a.example:27017", "b.example:27017", "c.example:27017"]
    objects = helm.render(
        "dev", mongodb__enabled=False, mongodb__external__hosts=hosts, secrets__mongodbAdmin="mine"
    )
    assert ("users", OUTSIDE, 27017) in allowed_flows(objects)
    assert ("media", OUTSIDE, 27017) not in allowed_flows(objects)


def test_smtp_host_replaces_mail_catcher_in_egress_rules() -> None:
    objects = helm.render("dev", mail__host="smtp.example", mail__port=25672)
    flows = allowed_flows(objects)
    assert ("keycloak", OUTSIDE, 25672) in flows
    assert ("keycloak", "portal", 1025) not in flows


def test_only_events_can_reach_geocoder() -> None:
    before = allowed_flows(helm.render("dev"))
    flows = allowed_flows(helm.render("dev", geocoder__url="https://geocoder.example"))
    assert {(source, port) for source, _, port in flows - before} == {("events", 443)}


def test_google_wallet_is_passed_to_resource_and_needs_no_further_connection() -> None:
    before = allowed_flows(helm.render("dev"))
    objects = helm.render("dev", googleWallet__issuerId="3388", secrets__googleWallet="google")
    flows = allowed_flows(objects)
    assert flows == before
    (resource,) = helm.find_all(objects, "EvenToNight")
    assert resource["spec"]["googleWallet"] == {"issuerId": "3388", "secretRef": {"name": "google"}}


@pytest.mark.parametrize("name", ["ticketing", "notifications"])
def test_https_egress_excludes_the_same_addresses_as_the_client(name: str) -> None:
    policies = helm.find_all(helm.render("dev"), "NetworkPolicy")
    (policy,) = (item for item in policies if item["metadata"]["name"] == name)
    (rule,) = (rule for rule in policy["spec"]["egress"] if rule["ports"][0]["port"] == 443)
    networks = map(ip_network, (*public_client.PRIVATE_IPV4, *public_client.PRIVATE_IPV6))
    addresses = {"::1", "fd00::1", "fe80::1", "2606:4700::1111"}
    for network in networks:
        for address in (network[0], network[-1], network[0] - min(int(network[0]), 1)):
            addresses |= {str(address), f"64:ff9b::{address}" if address.version == 4 else "::"}
    for text in addresses:
        is_allowed = any(is_in_block(peer["ipBlock"], text) for peer in rule["to"])
        assert is_allowed == public_client.is_public(ip_address(text)), text


def test_only_frontend_can_reach_external_prometheus() -> None:
    objects = helm.render("dev", monitoring__prometheus="http://prometheus.monitoring:8888")
    assert {a for a, b, p in allowed_flows(objects) if (b, p) == ("monitoring", 8888)} == {
        "frontend"
    }


def test_custom_egress_rule_applies_only_to_its_component() -> None:
    rule = {"ports": [{"port": 443, "protocol": "TCP"}]}
    objects = helm.render("dev", networkPolicies__egress={"media": [rule]})
    assert ("media", OUTSIDE, 443) in allowed_flows(objects)
    assert ("users", OUTSIDE, 443) not in allowed_flows(objects)


@pytest.mark.parametrize(
    ("values", "destination"),
    [
        ({"redis__enabled": True}, ("redis", 6379)),
        ({"redis__external__url": "rediss://cache.example:6443/0"}, (OUTSIDE, 6443)),
        ({"redis__external__url": "redis://cache.example"}, (OUTSIDE, 6379)),
    ],
    ids=["ours", "elsewhere", "elsewhere, usual port"],
)
def test_all_services_can_reach_configured_redis(
    values: dict[str, Any], destination: tuple[str, int]
) -> None:
    before = allowed_flows(helm.render("dev"))
    flows = allowed_flows(helm.render("dev", **values))
    assert {a for a, b, p in flows - before if (b, p) == destination} == set(PRODUCT)
