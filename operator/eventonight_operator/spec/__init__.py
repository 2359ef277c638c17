"""The EvenToNight resource as types: the one definition that the CRD is generated from.

Source: group ``eventonight.io``, version ``v1alpha1``, kind ``EvenToNight``.
"""

from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any, Literal

import msgspec
import yaml
from msgspec import Meta, Struct, field

from eventonight_operator.spec.identity import Client, Identity, Mail, Realm
from eventonight_operator.spec.messaging import Messaging, Queue
from eventonight_operator.spec.mongodb import Database, MongoDB, ReplicaSet
from eventonight_operator.spec.services import Defaults, Gateway, Resources, ServiceSpec
from eventonight_operator.spec.value_types import (
    BucketName,
    CacheUrl,
    Camel,
    DeletionPolicy,
    DnsName,
    Line,
    Name,
    PageUrl,
    SecretRef,
    TileUrl,
    Url,
)

__all__ = [
    "AdoptionPolicy",
    "Cache",
    "Client",
    "Database",
    "EvenToNight",
    "Identity",
    "Mail",
    "MapSource",
    "Messaging",
    "MongoDB",
    "Monitoring",
    "Queue",
    "Realm",
    "ReplicaSet",
    "ResourceError",
    "Resources",
    "ServiceSpec",
    "Spec",
    "Unsafe",
    "decode",
    "load",
]

GROUP = "eventonight.io"
VERSION = "v1alpha1"
KIND = "EvenToNight"
PLURAL = "eventonights"

AdoptionPolicy = Literal["Never", "IfMatching", "Always"]


class Reconciliation(Camel, frozen=True, kw_only=True, rename="camel"):
    """How passes are made."""

    interval: Annotated[
        str,
        Meta(
            pattern=r"^[1-9][0-9]{0,3}s$",
            max_length=5,
            description="Time between passes, e.g. 30s.",
        ),
    ] = "30s"
    drift_policy: Annotated[
        Literal["Enforce", "Report"],
        Meta(description="Enforce repairs what differs; Report only says so."),
    ] = "Enforce"
    adoption_policy: Annotated[
        AdoptionPolicy,
        Meta(description="What to do with objects that exist already and were not made by us."),
    ] = "IfMatching"


class Unsafe(Camel, frozen=True, kw_only=True, rename="camel"):
    """Doors that stay shut unless somebody opens them here."""

    allow_single_member: Annotated[
        bool, Meta(description="Accept replica sets of one member, which survive nothing.")
    ] = False
    allow_non_empty_queue_deletion: Annotated[
        bool, Meta(description="Delete undeclared queues although they hold messages.")
    ] = False


class ObjectStore(Camel, frozen=True, kw_only=True, rename="camel"):
    """Where media are kept."""

    endpoint: Annotated[Url, Meta(description="S3 address.")]
    bucket: Annotated[BucketName, Meta(description="Bucket.")] = "eventonight-media"
    secret_ref: Annotated[SecretRef, Meta(description="Secret with accessKey and secretKey.")]
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with ca.crt: the authorities that vouch for it."),
        ]
        | None
    ) = None


class Cache(Camel, frozen=True, kw_only=True, rename="camel"):
    """Redis, for what several replicas share."""

    url: Annotated[CacheUrl, Meta(description="Redis address without credentials.")]
    secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with username and password; without it Redis asks for none."),
        ]
        | None
    ) = None
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with ca.crt: the authorities that vouch for it."),
        ]
        | None
    ) = None


class Payments(Camel, frozen=True, kw_only=True, rename="camel"):
    """Who takes the money for tickets."""

    provider: Annotated[
        Literal["none", "simulated", "stripe"],
        Meta(
            description="Stripe (stripe); a simulation with its own payment page, on which no "
            "money moves (simulated); nobody, so that tickets are good at once and unpaid (none)."
        ),
    ] = "none"
    url: Annotated[Url, Meta(description="Address of the simulation.")] | None = None
    secret_ref: (
        Annotated[SecretRef, Meta(description="Secret with secretKey and webhookSecret.")] | None
    ) = None


class AbuseProtection(Camel, frozen=True, kw_only=True, rename="camel"):
    """Limits on what one account can do."""

    require_verified_email: Annotated[
        bool,
        Meta(
            description="Whether buying tickets and offering paid tickets need a verified email "
            "address. Verification needs identity.realm.mail."
        ),
    ] = True
    messages_per_10_seconds: Annotated[
        int, Meta(ge=1, le=1_000_000, description="Chat messages that a user can send or edit.")
    ] = 30
    conversations_per_hour: Annotated[
        int, Meta(ge=1, le=1_000_000, description="Conversations that a user can start.")
    ] = 20
    unanswered_messages_per_day: Annotated[
        int, Meta(ge=1, le=1_000_000, description="Messages in one conversation without a reply.")
    ] = 30


class Wallet(Camel, frozen=True, kw_only=True, rename="camel"):
    """Tickets in Apple Wallet."""

    secret_ref: Annotated[
        SecretRef,
        Meta(
            description="Secret with tls.crt and tls.key: the certificate of a pass type, followed "
            "by Apple's that issued it, and its key."
        ),
    ]


class MapSource(Camel, frozen=True, kw_only=True, rename="camel"):
    """Whose pictures are on the web app's map."""

    tiles: Annotated[
        TileUrl,
        Meta(
            description="Address of a tile of 256 pixels: https://tiles.example/{z}/{x}/{y}.png; "
            "browsers may ask that host, too."
        ),
    ]
    attribution: Annotated[Line, Meta(description="Whom the map names as their source.")] = ""


class Console(Camel, frozen=True, kw_only=True, rename="camel"):
    """Where those who run the product see more."""

    name: Annotated[Name, Meta(description="What it is called.")]
    url: Annotated[PageUrl, Meta(description="Its address for people.")]


class Monitoring(Camel, frozen=True, kw_only=True, rename="camel"):
    """What is made for Prometheus, and what is asked of it."""

    service_monitor: Annotated[bool, Meta(description="Make a ServiceMonitor of all services.")] = (
        False
    )
    prometheus_url: (
        Annotated[
            PageUrl,
            Meta(
                description="Address of the Prometheus that watches, inside the cluster: the web "
                "app's page about tonight's sale asks it."
            ),
        ]
        | None
    ) = field(default=None, name="prometheusURL")
    probe_url: (
        Annotated[
            PageUrl,
            Meta(description="The gateway's /ping, the way visitors come; an alert if it fails."),
        ]
        | None
    ) = field(default=None, name="probeURL")
    otlp_url: (
        Annotated[
            PageUrl,
            Meta(description="Where services send traces, by OTLP over HTTP; without it, nowhere."),
        ]
        | None
    ) = field(default=None, name="otlpURL")
    consoles: Annotated[
        list[Console],
        Meta(max_length=10, description="Where that page leads to: Grafana, say."),
    ] = field(default_factory=list)


class Spec(Camel, frozen=True, kw_only=True, rename="camel"):
    """The desired state."""

    deletion_policy: Annotated[
        DeletionPolicy,
        Meta(description="Whether what was made outside the cluster outlives the resource."),
    ] = "Retain"
    reconciliation: Annotated[Reconciliation, Meta(description="Passes.")] = Reconciliation()
    unsafe: Annotated[Unsafe, Meta(description="Safety that is given up.")] = Unsafe()
    defaults: Annotated[Defaults, Meta(description="Defaults of the services.")] = Defaults()
    gateway: Annotated[Gateway, Meta(description="The public side.")]
    services: Annotated[
        list[ServiceSpec], Meta(max_length=16, description="The product's services.")
    ]
    messaging: Annotated[Messaging, Meta(description="RabbitMQ.")]
    identity: Annotated[Identity, Meta(description="Keycloak.")]
    mongodb: Annotated[MongoDB, Meta(description="MongoDB.")]
    object_store: Annotated[ObjectStore, Meta(description="S3.")]
    cache: Annotated[Cache, Meta(description="Redis; without it none is used.")] | None = None
    payments: Annotated[Payments, Meta(description="Payments.")] = Payments()
    abuse_protection: Annotated[
        AbuseProtection, Meta(description="Limits on what one account can do.")
    ] = AbuseProtection()
    wallet: (
        Annotated[Wallet, Meta(description="Apple Wallet; without it there are no passes.")] | None
    ) = None
    map: (
        Annotated[
            MapSource, Meta(description="The map's pictures; without it, it has coasts alone.")
        ]
        | None
    ) = None
    monitoring: Annotated[Monitoring, Meta(description="Monitoring.")] = Monitoring()


class Metadata(Struct, frozen=True, kw_only=True, rename="camel"):
    """The part of an object's metadata that is used."""

    name: DnsName
    namespace: str = "default"
    uid: str = ""
    generation: int = 0
    annotations: dict[str, str] = {}
    finalizers: list[str] = []
    creation_timestamp: str = ""
    deletion_timestamp: str | None = None


class EvenToNight(Struct, frozen=True, kw_only=True, rename="camel"):
    """One installation of the product."""

    api_version: Literal["eventonight.io/v1alpha1"]
    kind: Literal["EvenToNight"]
    metadata: Metadata
    spec: Spec


class ResourceError(ValueError):
    """The resource breaks a rule; each line names a field and what was expected."""


def decode(document: Mapping[str, Any]) -> EvenToNight:
    """Return the typed resource.

    Raises:
        ResourceError: names the field and what was expected.
    """
    from eventonight_operator.spec import rules  # noqa: PLC0415 - rules need these types

    try:
        resource = msgspec.convert(document, EvenToNight)
    except msgspec.ValidationError as error:
        raise ResourceError(str(error)) from error
    problems = rules.violations(document)
    if problems:
        raise ResourceError("\n".join(problems))
    return resource


def load(path: Path) -> EvenToNight:
    """Return the resource of a YAML file; see `decode`."""
    document = yaml.safe_load(path.read_text(encoding="utf-8"))
    if not isinstance(document, dict):
        raise ResourceError(f"{path}: expected one YAML mapping")
    return decode(document)
