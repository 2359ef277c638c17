"""Types of the EvenToNight resource (``eventonight.io/v1alpha1``), the source of the CRD."""

from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any, Literal

import msgspec
import yaml
from msgspec import Meta, Struct, field

from eventonight_operator.spec.backup import Backup, Restore
from eventonight_operator.spec.branding import Branding
from eventonight_operator.spec.identity import Client, Identity, Mail, Realm
from eventonight_operator.spec.messaging import Messaging, Queue
from eventonight_operator.spec.mongodb import Database, MongoDB, ReplicaSet
from eventonight_operator.spec.payments import Payments
from eventonight_operator.spec.services import Defaults, Gateway, Resources, ServiceSpec
from eventonight_operator.spec.update import Update
from eventonight_operator.spec.value_types import (
    BucketName,
    CacheUrl,
    Camel,
    DeletionPolicy,
    DnsName,
    EmailAddress,
    MapOrigin,
    Name,
    PageUrl,
    SecretRef,
    SemanticVersion,
    StyleUrl,
    Url,
)
from eventonight_operator.spec.volumes import Volumes

__all__ = [
    "AdoptionPolicy",
    "Branding",
    "Cache",
    "Client",
    "Database",
    "EvenToNight",
    "Geocoder",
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
    """Reconcile interval, drift policy and adoption policy."""

    interval: Annotated[
        str,
        Meta(
            pattern=r"^[1-9][0-9]{0,3}s$",
            max_length=5,
            description="Time between periodic reconcile passes, e.g. 30s.",
        ),
    ] = "30s"
    drift_policy: Annotated[
        Literal["Enforce", "Report"],
        Meta(
            description="How to handle changes made outside the operator. Enforce reverts them. "
            "Report only sets the DriftDetected condition."
        ),
    ] = "Enforce"
    adoption_policy: Annotated[
        AdoptionPolicy,
        Meta(
            description="Whether to adopt declared objects that already exist. IfMatching adopts "
            "only objects that match the spec. Always also overwrites differences. Never reports "
            "a conflict."
        ),
    ] = "IfMatching"


class Unsafe(Camel, frozen=True, kw_only=True, rename="camel"):
    """Options that disable safety checks. All are off by default."""

    allow_single_member: Annotated[
        bool, Meta(description="Allow single-member replica sets, which have no redundancy.")
    ] = False
    allow_non_empty_queue_deletion: Annotated[
        bool, Meta(description="Allow deleting or re-creating queues that still contain messages.")
    ] = False


class ObjectStore(Camel, frozen=True, kw_only=True, rename="camel"):
    """S3-compatible storage for uploaded media."""

    endpoint: Annotated[Url, Meta(description="URL of the S3 endpoint.")]
    bucket: Annotated[BucketName, Meta(description="Name of the S3 bucket. Immutable.")] = (
        "eventonight-media"
    )
    secret_ref: Annotated[
        SecretRef, Meta(description="Secret with the keys accessKey and secretKey.")
    ]
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the CA bundle (ca.crt) that verifies S3."),
        ]
        | None
    ) = None


class Cache(Camel, frozen=True, kw_only=True, rename="camel"):
    """Redis connection for state shared between service replicas."""

    url: Annotated[CacheUrl, Meta(description="Redis URL without credentials.")]
    secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the Redis username and password, if required."),
        ]
        | None
    ) = None
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the CA bundle (ca.crt) that verifies Redis."),
        ]
        | None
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
    # The schema has no default, because the default depends on `identity.roles`.
    require_seller_approval: (
        Annotated[
            bool,
            Meta(
                description="Whether an administrator must verify an organization before it can "
                "sell paid tickets. Defaults to true if identity.roles contains admin."
            ),
        ]
        | None
    ) = None
    messages_per_10_seconds: Annotated[
        int,
        Meta(
            ge=1,
            le=1_000_000,
            description="Maximum chat messages a user can send or edit in 10 seconds.",
        ),
    ] = 30
    conversations_per_hour: Annotated[
        int,
        Meta(ge=1, le=1_000_000, description="Maximum conversations a user can start per hour."),
    ] = 20
    unanswered_messages_per_day: Annotated[
        int,
        Meta(
            ge=1,
            le=1_000_000,
            description="Maximum messages per day in a conversation without a reply.",
        ),
    ] = 30
    expensive_read_percent: Annotated[
        int,
        Meta(
            ge=1,
            le=1_000,
            description="Time that each pod may spend on expensive reads, such as text searches, "
            "in percent of one CPU core.",
        ),
    ] = 20


class Legal(Camel, frozen=True, kw_only=True, rename="camel"):
    """The installation's legal texts and contact address."""

    contact_email: (
        Annotated[
            EmailAddress, Meta(description="Public contact address for users and authorities.")
        ]
        | None
    ) = None
    config_map_name: (
        Annotated[
            DnsName,
            Meta(
                description="ConfigMap with the terms, privacy policy and imprint by language, "
                "under keys such as terms.en.md, privacy.it.md and imprint.de.md."
            ),
        ]
        | None
    ) = None


class Wallet(Camel, frozen=True, kw_only=True, rename="camel"):
    """Settings for issuing tickets as Apple Wallet passes."""

    secret_ref: Annotated[
        SecretRef,
        Meta(
            description="Secret for signing passes. tls.crt holds the Pass Type ID certificate "
            "followed by Apple's intermediate certificate. tls.key holds the private key."
        ),
    ]


class GoogleWallet(Camel, frozen=True, kw_only=True, rename="camel"):
    """Settings for issuing tickets as Google Wallet passes."""

    issuer_id: Annotated[
        str,
        Meta(
            pattern="^[0-9]+$",
            max_length=32,
            description="Issuer ID from the Google Pay & Wallet Console.",
        ),
    ]
    secret_ref: Annotated[
        SecretRef,
        Meta(description="Secret whose key.json holds the JSON key of a service account."),
    ]


class MapSource(Camel, frozen=True, kw_only=True, rename="camel"):
    """Tile server for the web app's map."""

    style: Annotated[
        StyleUrl,
        Meta(
            description="URL of a MapLibre style. Browsers load the style and its tiles directly."
        ),
    ]
    dark_style: (
        Annotated[StyleUrl, Meta(description="Style for the dark theme. Defaults to style.")] | None
    ) = None
    extra_origins: Annotated[
        list[MapOrigin],
        Meta(
            max_length=10,
            description="Other origins from which the styles load tiles, fonts or icons.",
        ),
    ] = field(default_factory=list)


class Geocoder(Camel, frozen=True, kw_only=True, rename="camel"):
    """Address search for the event editor."""

    url: Annotated[PageUrl, Meta(description="Base URL of the geocoder, without /search or /api.")]
    api: Annotated[
        Literal["nominatim", "photon"], Meta(description="API that the geocoder provides.")
    ] = "nominatim"


class Console(Camel, frozen=True, kw_only=True, rename="camel"):
    """A link to a monitoring console, such as Grafana."""

    name: Annotated[Name, Meta(description="Display name of the monitoring console.")]
    url: Annotated[PageUrl, Meta(description="Browser URL of the monitoring console.")]


class Monitoring(Camel, frozen=True, kw_only=True, rename="camel"):
    """Prometheus and tracing settings."""

    service_monitor: Annotated[
        bool, Meta(description="Create a ServiceMonitor for all services.")
    ] = False
    prometheus_url: (
        Annotated[
            PageUrl,
            Meta(description="In-cluster URL of Prometheus, queried by the sales health page."),
        ]
        | None
    ) = field(default=None, name="prometheusURL")
    probe_url: (
        Annotated[
            PageUrl,
            Meta(
                description="URL of the gateway's /ping endpoint as visitors reach it. An alert "
                "fires if the probe fails."
            ),
        ]
        | None
    ) = field(default=None, name="probeURL")
    otlp_url: (
        Annotated[
            PageUrl,
            Meta(description="OTLP/HTTP endpoint for traces. If unset, traces are not exported."),
        ]
        | None
    ) = field(default=None, name="otlpURL")
    consoles: Annotated[
        list[Console],
        Meta(max_length=10, description="Monitoring consoles linked from the sales health page."),
    ] = field(default_factory=list)


class Spec(Camel, frozen=True, kw_only=True, rename="camel"):
    """Desired state of an EvenToNight installation."""

    deletion_policy: Annotated[
        DeletionPolicy,
        Meta(
            description="Whether the databases, broker objects and realm that the operator "
            "created are retained or deleted when this resource is deleted."
        ),
    ] = "Retain"
    reconciliation: Annotated[
        Reconciliation, Meta(description="Reconcile interval, drift policy and adoption policy.")
    ] = Reconciliation()
    unsafe: Annotated[Unsafe, Meta(description="Options that disable safety checks.")] = Unsafe()
    defaults: Annotated[Defaults, Meta(description="Default settings for all services.")] = (
        Defaults()
    )
    version: (
        Annotated[
            SemanticVersion,
            Meta(description="Version of defaults.image. status.update has the running version."),
        ]
        | None
    ) = None
    update: Annotated[Update, Meta(description="Automatic updates of the services.")] = Update()
    backup: (
        Annotated[Backup, Meta(description="Continuous backup. If unset, there are no backups.")]
        | None
    ) = None
    restore: (
        Annotated[
            Restore,
            Meta(
                description="Backups to restore from. A new installation with this field is "
                "fenced until an EvenToNightRestore completes. A running installation ignores it."
            ),
        ]
        | None
    ) = None
    gateway: Annotated[Gateway, Meta(description="Public host name and rate limits.")]
    services: Annotated[
        list[ServiceSpec], Meta(max_length=16, description="Application services to deploy.")
    ]
    messaging: Annotated[Messaging, Meta(description="RabbitMQ connection, topology and users.")]
    identity: Annotated[
        Identity, Meta(description="Keycloak connection, realm, roles and clients.")
    ]
    mongodb: Annotated[MongoDB, Meta(description="MongoDB replica sets and databases.")]
    volumes: Annotated[
        list[Volumes], Meta(max_length=16, description="Volume claims to create and expand.")
    ] = field(default_factory=list)
    object_store: Annotated[ObjectStore, Meta(description="S3-compatible storage for media.")]
    cache: (
        Annotated[Cache, Meta(description="Redis connection. If unset, Redis is not used.")] | None
    ) = None
    payments: Annotated[
        Payments, Meta(description="Payment provider, platform fee and payouts.")
    ] = Payments()
    abuse_protection: Annotated[
        AbuseProtection, Meta(description="Limits on what one account can do.")
    ] = AbuseProtection()
    branding: (
        Annotated[Branding, Meta(description="Name, logo, colour, city and languages of the site.")]
        | None
    ) = None
    legal: Annotated[Legal, Meta(description="Legal texts and contact address.")] | None = None
    wallet: (
        Annotated[Wallet, Meta(description="Apple Wallet settings. If unset, passes are disabled.")]
        | None
    ) = None
    google_wallet: (
        Annotated[
            GoogleWallet, Meta(description="Google Wallet settings. If unset, it is not offered.")
        ]
        | None
    ) = None
    map: (
        Annotated[MapSource, Meta(description="Map tile server. If unset, the app shows no maps.")]
        | None
    ) = None
    geocoder: (
        Annotated[Geocoder, Meta(description="Address search. If unset, addresses are typed in.")]
        | None
    ) = None
    monitoring: Annotated[Monitoring, Meta(description="Prometheus and tracing settings.")] = (
        Monitoring()
    )


class Metadata(Struct, frozen=True, kw_only=True, rename="camel"):
    """The Kubernetes metadata fields that the operator reads."""

    name: DnsName
    namespace: str = "default"
    uid: str = ""
    generation: int = 0
    annotations: dict[str, str] = {}
    finalizers: list[str] = []
    creation_timestamp: str = ""
    deletion_timestamp: str | None = None


class EvenToNight(Struct, frozen=True, kw_only=True, rename="camel"):
    """The custom resource that describes one EvenToNight installation."""

    api_version: Literal["eventonight.io/v1alpha1"]
    kind: Literal["EvenToNight"]
    metadata: Metadata
    spec: Spec


class ResourceError(ValueError):
    """The resource failed validation. Each line of the message describes one violation."""


def decode(document: Mapping[str, Any]) -> EvenToNight:
    """Validate a resource document and convert it to an `EvenToNight`.

    Raises:
        ResourceError: The document violates the schema or a validation rule.
    """
    from eventonight_operator.spec import rules  # noqa: PLC0415 - Avoids an import cycle.

    try:
        resource = msgspec.convert(document, EvenToNight)
    except msgspec.ValidationError as error:
        raise ResourceError(str(error)) from error
    problems = rules.violations(document)
    if problems:
        raise ResourceError("\n".join(problems))
    return resource


def load(path: Path) -> EvenToNight:
    """Load and validate an EvenToNight resource from a YAML file."""
    document = yaml.safe_load(path.read_text(encoding="utf-8"))
    if not isinstance(document, dict):
        raise ResourceError(f"{path}: expected one YAML mapping")
    return decode(document)
