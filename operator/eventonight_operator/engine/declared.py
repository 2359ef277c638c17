"""What a resource declares outside itself, and on which servers: what two resources may dispute."""

from collections.abc import Mapping
from ipaddress import ip_address
from urllib.parse import urlsplit

from eventonight_operator.engine.inventory import entry, of_system
from eventonight_operator.engine.ownership import Servers
from eventonight_operator.engine.secretstore import accounts
from eventonight_operator.spec import EvenToNight

CHILDREN = ("Service", "HorizontalPodAutoscaler", "PodDisruptionBudget", "Deployment")
IN_CLUSTER = (".svc.cluster.local", ".svc")
OUTSIDE = ("keycloak", "mongodb", "rabbitmq")
USER_STEPS = 3


def of_resource(resource: EvenToNight) -> dict[str, Servers]:
    """Return the entries of everything that only one resource can own, each with its servers."""
    spec = resource.spec
    namespace = resource.metadata.namespace
    broker = server(spec.messaging.connection.management_url, namespace)
    cluster = frozenset({f"namespace {namespace}"})
    found = {
        entry("keycloak", "realm", spec.identity.realm.name): server(
            spec.identity.keycloak.url, namespace
        ),
        entry("rabbitmq", "vhost", spec.messaging.vhost): broker,
    }
    found |= {entry("rabbitmq", "user", one.name): broker for one in spec.messaging.users}
    for one in spec.mongodb.replica_sets:
        hosts = frozenset[str]().union(
            *(server(f"//{host}", namespace) for host in one.addresses(namespace))
        )
        for database in one.databases:
            found[entry("mongodb", "database", f"{one.name}/{database.name}")] = hosts
    found |= {entry("secrets", "secret", one.secret): cluster for one in accounts(spec)}
    for service in spec.services:
        found |= {entry("workloads", kind, service.name): cluster for kind in CHILDREN}
    return found


def servers(declared: Mapping[str, Servers]) -> frozenset[str]:
    """Return the outside servers of what `of_resource` found, as ``system/server/host:port``."""
    return frozenset(
        entry(system, "server", address)
        for system in OUTSIDE
        for one in of_system(declared, system)
        for address in declared[one]
    )


def held(inventory: list[str]) -> frozenset[str]:
    """Return what a status says is held; a user of a database once stood for the database, too."""
    users = [one.split("/") for one in inventory if one.startswith("mongodb/user/")]
    whole = {
        entry("mongodb", "database", "/".join(steps[2:4]))
        for steps in users
        if len(steps) > USER_STEPS
    }
    return frozenset(inventory) | whole


def server(url: str, namespace: str) -> Servers:
    """Return host and port of an address, the same however a cluster's Service is called."""
    try:
        place = urlsplit(url)
        host = place.hostname or ""
        port = f":{place.port}" if place.port else ""
    except ValueError:  # its own system tells of it; operators of other namespaces read it, too
        return frozenset({url})
    for suffix in IN_CLUSTER:
        host = host.removesuffix(suffix)
    if "." not in host and host != "localhost" and not _is_address(host):
        host = f"{host}.{namespace}"
    return frozenset({f"{host}{port}"})


def _is_address(host: str) -> bool:
    try:
        ip_address(host)
    except ValueError:
        return False
    return True
