"""Types of ``spec.mongodb``: replica sets, databases and users."""

from typing import Annotated, Literal

from msgspec import Meta, field

from eventonight_operator.spec.value_types import (
    Camel,
    DatabaseName,
    DeletionPolicy,
    DnsName,
    Endpoint,
    Name,
    PortNumber,
    SecretRef,
    ServiceName,
    StatefulSetName,
)

# MongoDB allows at most seven voting members.
MAX_MEMBERS = 7
SEEDS = 3


class Database(Camel, frozen=True, kw_only=True, rename="camel"):
    """A service's database and its only user."""

    name: Annotated[DatabaseName, Meta(description="Name of the database.")]
    user: Annotated[Name, Meta(description="User with readWrite access to the database.")]
    secret_ref: Annotated[
        SecretRef, Meta(description="Secret with username and password. Generated if missing.")
    ]
    shard: (
        Annotated[
            Name,
            Meta(
                description="Shard on which the database is created. MongoDB chooses one if this "
                "is omitted. The operator never moves an existing database."
            ),
        ]
        | None
    ) = None


class StatefulSetRef(Camel, frozen=True, kw_only=True, rename="camel"):
    """The StatefulSet that runs a replica set's members, in the resource's namespace."""

    name: Annotated[StatefulSetName, Meta(description="Name of the StatefulSet.")]
    service_name: (
        Annotated[
            ServiceName, Meta(description="Headless Service. Defaults to the StatefulSet's name.")
        ]
        | None
    ) = None
    port: Annotated[PortNumber, Meta(description="Port that every MongoDB member listens on.")] = (
        27_017
    )


class ReplicaSet(Camel, frozen=True, kw_only=True, rename="camel"):
    """A MongoDB replica set, or an external sharded cluster, with authentication."""

    name: Annotated[
        Name, Meta(description="Replica set name. For a sharded cluster, any constant name.")
    ] = "rs0"
    management: Annotated[
        Literal["Full", "DatabasesAndUsers"],
        Meta(
            description="Full also initiates the replica set and manages its members and "
            "administrator. DatabasesAndUsers never changes those, ignores members, and uses "
            "hosts only as a seed list."
        ),
    ] = "Full"
    sharded: Annotated[
        bool,
        Meta(
            description="hosts or srvHost name the mongos routers of a sharded cluster. Needs "
            "management: DatabasesAndUsers, and excludes spec.backup and spec.restore."
        ),
    ] = False
    srv_host: (
        Annotated[DnsName, Meta(description="Host name of a mongodb+srv:// URL, instead of hosts.")]
        | None
    ) = None
    members: Annotated[
        int, Meta(ge=1, le=MAX_MEMBERS, description="Replica set size: 1, 3, 5 or 7 members.")
    ] = 3
    hosts: Annotated[
        list[Endpoint],
        Meta(
            max_length=MAX_MEMBERS,
            description="host:port of each member. Defaults to the StatefulSet's pods.",
        ),
    ] = field(default_factory=list)
    stateful_set: (
        Annotated[
            StatefulSetRef,
            Meta(
                description="StatefulSet that runs the members, scaled one member at a time. "
                "Omit it for externally managed hosts."
            ),
        ]
        | None
    ) = None
    admin_secret_ref: Annotated[
        SecretRef, Meta(description="Secret with username and password of the administrator.")
    ]
    keyfile_secret_ref: (
        Annotated[
            SecretRef,
            Meta(
                description="Secret whose entry named key holds the MongoDB keyfile. The "
                "operator uses it to initiate a new replica set remotely."
            ),
        ]
        | None
    ) = None
    tls: Annotated[bool, Meta(description="Connect to MongoDB over TLS.")] = False
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the CA bundle (ca.crt) that verifies MongoDB."),
        ]
        | None
    ) = None
    databases: Annotated[
        list[Database], Meta(max_length=32, description="Databases to create, one per service.")
    ]

    @property
    def manages_members(self) -> bool:
        """Whether the operator may change the replica set's configuration."""
        return self.management == "Full"

    @property
    def required_set_name(self) -> str | None:
        """The ``replicaSet`` option of clients. An SRV record has its own, and mongos has none."""
        return None if self.srv_host or self.sharded else self.name

    def addresses(self, namespace: str, pods: int = 0) -> list[str]:
        """Return host:port of each member in joining order, extended to ``pods`` if larger.

        A replica set with an SRV record has only that record's host name.
        """
        if self.srv_host:
            return [self.srv_host]
        if self.hosts or self.stateful_set is None:
            return list(self.hosts)
        stateful_set = self.stateful_set
        domain = f"{stateful_set.service_name or stateful_set.name}.{namespace}.svc"
        numbers = range(max(self.members, pods))
        return [f"{stateful_set.name}-{n}.{domain}:{stateful_set.port}" for n in numbers]

    def seeds(self, namespace: str) -> list[str]:
        """Return the seed hosts for connection strings.

        Scaling a StatefulSet does not change them.
        """
        return self.addresses(namespace, SEEDS)[: len(self.hosts) or SEEDS]


class MongoDB(Camel, frozen=True, kw_only=True, rename="camel"):
    """The installation's MongoDB replica sets."""

    deletion_policy: (
        Annotated[DeletionPolicy, Meta(description="Overrides spec.deletionPolicy for MongoDB.")]
        | None
    ) = None
    replica_sets: Annotated[
        list[ReplicaSet], Meta(max_length=8, description="MongoDB replica sets to manage.")
    ]
