"""Types of ``spec.messaging``: the RabbitMQ topology and users."""

from typing import Annotated, Literal

from msgspec import Meta, field

from eventonight_operator.spec.value_types import (
    BrokerUrl,
    Camel,
    DeletionPolicy,
    Name,
    Pattern,
    RoutingKey,
    SecretRef,
    ServiceName,
    Url,
)

MAX_QUEUES = 64
MAX_BINDINGS = 256


class BrokerConnection(Camel, frozen=True, kw_only=True, rename="camel"):
    """RabbitMQ URLs and administrator credentials."""

    management_url: Annotated[
        Url,
        Meta(description="URL of the RabbitMQ management API."),
    ] = field(name="managementURL")
    url: Annotated[BrokerUrl, Meta(description="AMQP URL without credentials or vhost.")]
    admin_secret_ref: Annotated[
        SecretRef, Meta(description="Secret with username and password of an administrator.")
    ]
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the CA bundle (ca.crt) that verifies RabbitMQ."),
        ]
        | None
    ) = None


class Exchange(Camel, frozen=True, kw_only=True, rename="camel"):
    """A durable exchange."""

    name: Annotated[Name, Meta(description="Unique name of the exchange.")]
    type: Annotated[
        Literal["topic", "direct", "fanout", "headers"],
        Meta(description="Exchange type. Immutable."),
    ] = "topic"


class DeadLetter(Camel, frozen=True, kw_only=True, rename="camel"):
    """Dead-lettering settings for messages that cannot be processed."""

    exchange: Annotated[
        Name, Meta(description="Name of the dead-letter exchange (type direct).")
    ] = "eventonight.dlx"
    strategy: Annotated[
        Literal["at-least-once", "at-most-once"],
        Meta(description="Delivery guarantee for moving messages to the dead-letter queue."),
    ] = "at-least-once"


class Queue(Camel, frozen=True, kw_only=True, rename="camel"):
    """A quorum queue with one active consumer and a dead letter queue `<name>.dlq`."""

    name: Annotated[Name, Meta(description="Unique name of the queue.")]
    owner: Annotated[ServiceName, Meta(description="Service that consumes the queue.")]
    partitions: Annotated[
        int,
        Meta(
            ge=1,
            le=32,
            description="Number of partitions, which must be the one that the owner's release "
            "expects. Message order is preserved per key.",
        ),
    ] = 1
    group_size: Annotated[
        int,
        Meta(
            ge=1, le=7, description="Number of queue replicas, limited by the broker's node count."
        ),
    ] = 3
    delivery_limit: Annotated[
        int,
        Meta(
            ge=1, le=1000, description="Interrupted deliveries before a message is dead-lettered."
        ),
    ] = 10
    max_length: Annotated[
        int,
        Meta(
            ge=1000, le=100_000_000, description="Queue length at which new messages are rejected."
        ),
    ] = 1_000_000
    dead_letter: Annotated[
        DeadLetter, Meta(description="Dead-lettering settings of the queue.")
    ] = DeadLetter()


class Binding(Camel, frozen=True, kw_only=True, rename="camel"):
    """A binding that routes messages from an exchange to a queue."""

    exchange: Annotated[Name, Meta(description="Source exchange. Must be listed in exchanges.")]
    queue: Annotated[Name, Meta(description="Destination queue. Must be listed in queues.")]
    routing_key: Annotated[RoutingKey, Meta(description="Routing key, or a topic pattern.")]


class Permissions(Camel, frozen=True, kw_only=True, rename="camel"):
    """RabbitMQ permissions, as regular expressions over queue and exchange names."""

    configure: Annotated[
        Pattern,
        Meta(description="Pattern of resources the user may declare or delete. Must be ^$."),
    ] = "^$"
    write: Annotated[Pattern, Meta(description="Pattern of exchanges the user may publish to.")] = (
        "^$"
    )
    read: Annotated[
        Pattern, Meta(description="Pattern of resources the user may consume from or bind to.")
    ] = "^$"


class BrokerUser(Camel, frozen=True, kw_only=True, rename="camel"):
    """A service's account on the broker."""

    name: Annotated[Name, Meta(description="Username. Must be unique across the whole broker.")]
    service: (
        Annotated[
            ServiceName,
            Meta(description="Service that uses this account. Defaults to the username."),
        ]
        | None
    ) = None
    permissions: Annotated[
        Permissions, Meta(description="The user's permissions in the vhost.")
    ] = Permissions()
    secret_ref: Annotated[
        SecretRef, Meta(description="Secret with username and password. Generated if missing.")
    ]


class Messaging(Camel, frozen=True, kw_only=True, rename="camel"):
    """The broker's topology."""

    connection: Annotated[BrokerConnection, Meta(description="Connection to RabbitMQ.")]
    deletion_policy: (
        Annotated[DeletionPolicy, Meta(description="Overrides spec.deletionPolicy for RabbitMQ.")]
        | None
    ) = None
    vhost: Annotated[Name, Meta(description="RabbitMQ virtual host. Immutable.")] = "eventonight"
    exchanges: Annotated[
        list[Exchange],
        Meta(max_length=16, description="Exchanges to create, excluding dead-letter exchanges."),
    ]
    queues: Annotated[
        list[Queue], Meta(max_length=MAX_QUEUES, description="Quorum queues to create.")
    ]
    bindings: Annotated[
        list[Binding],
        Meta(max_length=MAX_BINDINGS, description="Bindings from exchanges to queues."),
    ]
    users: Annotated[
        list[BrokerUser], Meta(max_length=32, description="RabbitMQ users of the services.")
    ]
