"""Lists the objects a resource declares and their servers, to detect ownership conflicts."""

from collections.abc import Mapping
from ipaddress import ip_address
from urllib.parse import urlsplit

from eventonight_operator.engine.inventory import entries_for_system, entry
from eventonight_operator.engine.ownership import Servers
from eventonight_operator.engine.secretstore import accounts
from eventonight_operator.spec import EvenToNight

CHILDREN = ("Service", "HorizontalPodAutoscaler", "PodDisruptionBudget", "Deployment")
IN_CLUSTER = (".svc.cluster.local", ".svc")
EXTERNAL_SYSTEMS = ("keycloak", "mongodb", "rabbitmq")


def servers_by_object(resource: EvenToNight) -> dict[str, Servers]:
    """Return the servers that host each declared object that only one resource may own.

    The keys are ``system/kind/name`` IDs of the realm, vhost, broker users, databases, Secrets and
    workloads. Two resources conflict if they declare the same object on the same server.
    """
    spec = resource.spec
    namespace = resource.metadata.namespace
    broker = server(spec.messaging.connection.management_url, namespace)
    cluster = frozenset({f"namespace {namespace}"})
    servers_by_entry = {
        entry("keycloak", "realm", spec.identity.realm.name): server(
            spec.identity.keycloak.url, namespace
        ),
        entry("rabbitmq", "vhost", spec.messaging.vhost): broker,
    }
    servers_by_entry |= {
        entry("rabbitmq", "user", user.name): broker for user in spec.messaging.users
    }
    for replica_set in spec.mongodb.replica_sets:
        hosts = frozenset[str]().union(
            *(server(f"//{host}", namespace) for host in replica_set.addresses(namespace))
        )
        for database in replica_set.databases:
            servers_by_entry[
                entry("mongodb", "database", f"{replica_set.name}/{database.name}")
            ] = hosts
    servers_by_entry |= {
        entry("secrets", "secret", account.secret): cluster for account in accounts(spec)
    }
    for service in spec.services:
        servers_by_entry |= {entry("workloads", kind, service.name): cluster for kind in CHILDREN}
    return servers_by_entry


def servers(declared: Mapping[str, Servers]) -> frozenset[str]:
    """Return the external servers of the declared objects as ``system/server/host:port``."""
    return frozenset(
        entry(system, "server", address)
        for system in EXTERNAL_SYSTEMS
        for entry_id in entries_for_system(declared, system)
        for address in declared[entry_id]
    )


def server(url: str, namespace: str) -> Servers:
    """Return a URL's ``host:port``, normalizing Service DNS names to ``name.namespace``."""
    try:
        parsed = urlsplit(url)
        host = parsed.hostname or ""
        port = f":{parsed.port}" if parsed.port else ""
    except ValueError:  # A malformed URL must not break the operators of other namespaces.
        return frozenset({url})
    for suffix in IN_CLUSTER:
        host = host.removesuffix(suffix)
    if "." not in host and host != "localhost" and not _is_ip_address(host):
        host = f"{host}.{namespace}"
    return frozenset({f"{host}{port}"})


def _is_ip_address(host: str) -> bool:
    try:
        ip_address(host)
    except ValueError:
        return False
    return True
