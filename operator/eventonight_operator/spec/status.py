"""Types of the resource status: conditions, summary, drift and inventory."""

from collections.abc import Mapping
from typing import Annotated, Any, Literal, get_args

import msgspec
from msgspec import Meta, Struct, field

from eventonight_operator.spec.backup_resources import BackupStatus, RestoreStatus
from eventonight_operator.spec.update import Timestamp, UpdateReason, UpdateStatus

MAX_DRIFT = 20
MAX_INVENTORY = 1_024
MAX_TEXT = 32_768

Reason = Literal[
    "AllReady",
    "Progressing",
    "KeycloakUnreachable",
    "KeycloakUnauthorized",
    "BrokerUnreachable",
    "BrokerUnauthorized",
    "DatabaseUnreachable",
    "DatabaseUnauthorized",
    "QuorumLost",
    "MemberNotSynced",
    "NoPrimary",
    "ScalingInProgress",
    "RolloutStalled",
    "AdoptionConflict",
    "DriftCorrected",
    "SecretMissing",
    "SecretInvalid",
    "QueueNotEmpty",
    "InvalidReference",
    "ReconcilePaused",
    "DependencyTimeout",
    "ObjectRefused",
    "ScaledToZero",
    "Deleting",
    "Fenced",
    "BackupsFailing",
    "BackupsLost",
    "RepositoryConflict",
    "JourneyPassed",
    "JourneyFailed",
    "JourneyUnsupported",
    UpdateReason,
]
ReconcileConditionType = Literal[
    "Ready",
    "Selling",
    "Reconciled",
    "MessagingReady",
    "IdentityReady",
    "DatabaseReady",
    "ServicesAvailable",
    "CredentialsSynced",
    "Degraded",
    "Paused",
    "DriftDetected",
    "DeletionBlocked",
]
# The update conditions exist only if the resource has a version, and VolumesReady only if it
# declares volumes. Fenced exists only until a restore has opened the installation, and
# UpdatesPaused only while it is true. BackupsHealthy exists only while an agent should run.
ConditionType = Literal[
    ReconcileConditionType,
    "BackupsHealthy",
    "VolumesReady",
    "UpdateAvailable",
    "Updating",
    "UpdateFailed",
    "UpdatesPaused",
    "Fenced",
]
ConditionStatus = Literal["True", "False", "Unknown"]
REASONS: tuple[str, ...] = get_args(Reason)
CONDITION_TYPES: tuple[str, ...] = get_args(ReconcileConditionType)

Label = Annotated[str, Meta(max_length=256)]
Count = Annotated[int, Meta(ge=0, extra_json_schema={"format": "int64"})]
ObjectName = Annotated[str, Meta(max_length=512)]


class StatusStruct(Struct, frozen=True, kw_only=True, rename="camel"):
    """Base class of status types: camelCase field names, and unknown fields are ignored."""


class Condition(StatusStruct, frozen=True, kw_only=True, rename="camel"):
    """A standard Kubernetes status condition."""

    type: Annotated[ConditionType, Meta(description="Type of the condition.")]
    status: Annotated[ConditionStatus, Meta(description="Status of the condition.")]
    reason: Annotated[Reason, Meta(description="Machine-readable reason for the status.")]
    message: Annotated[
        str, Meta(max_length=MAX_TEXT, description="Human-readable explanation of the status.")
    ]
    observed_generation: Annotated[
        Count, Meta(description="Resource generation that the condition is based on.")
    ] = 0
    last_transition_time: Annotated[Timestamp, Meta(description="Time of the last status change.")]


class Summary(StatusStruct, frozen=True, kw_only=True, rename="camel"):
    """Short values for the columns of `kubectl get`."""

    services: Annotated[Label, Meta(description="Fully rolled-out services, as ready/total.")] = ""
    queues: Annotated[Label, Meta(description="Queues with a quorum, as ready/total.")] = ""
    realm: Annotated[Label, Meta(description="Name of the Keycloak realm, once it is ready.")] = ""
    mongo: Annotated[Label, Meta(description="Healthy MongoDB members, as ready/total.")] = ""


class ServiceStatus(StatusStruct, frozen=True, kw_only=True, rename="camel"):
    """Ready and desired pod counts of one service."""

    name: Annotated[Label, Meta(description="Name of the service.")]
    ready: Annotated[Count, Meta(description="Number of available pods of the latest revision.")]
    wanted: Annotated[Count, Meta(description="Desired number of pods.")]


class DatabaseShard(StatusStruct, frozen=True, kw_only=True, rename="camel"):
    """The location of one database in a sharded cluster."""

    database: Annotated[Label, Meta(description="Name of the database.")]
    shard: Annotated[Label, Meta(description="The shard that stores the database.")]


class Converged(StatusStruct, frozen=True, kw_only=True, rename="camel"):
    """Last fully applied generation of each system. Later differences count as drift."""

    secrets: Annotated[Count, Meta(description="Last generation fully applied to Secrets.")] = 0
    mongodb: Annotated[Count, Meta(description="Last generation fully applied to MongoDB.")] = 0
    rabbitmq: Annotated[Count, Meta(description="Last generation fully applied to RabbitMQ.")] = 0
    keycloak: Annotated[Count, Meta(description="Last generation fully applied to Keycloak.")] = 0
    workloads: Annotated[Count, Meta(description="Last generation fully applied to workloads.")] = 0


class Drift(StatusStruct, frozen=True, kw_only=True, rename="camel"):
    """Record of changes made to managed objects outside the operator."""

    last_detected: (
        Annotated[Timestamp, Meta(description="Time when drift was last detected.")] | None
    ) = None
    last_corrected: (
        Annotated[Timestamp, Meta(description="Time when drift was last corrected.")] | None
    ) = None
    corrections: Annotated[Count, Meta(description="Total number of drift corrections.")] = 0
    objects: Annotated[
        list[ObjectName],
        Meta(max_length=MAX_DRIFT, description="Most recently drifted objects, as kind/name."),
    ] = field(default_factory=list)


class Status(StatusStruct, frozen=True, kw_only=True, rename="camel"):
    """Observed state of an EvenToNight installation."""

    observed_generation: Annotated[
        Count, Meta(description="Resource generation that the status is based on.")
    ] = 0
    operator_version: Annotated[Label, Meta(description="Version of the operator.")] = ""
    replicas: Annotated[Count, Meta(description="Total number of service pods.")] = 0
    selector: Annotated[Label, Meta(description="Label selector of the service pods.")] = ""
    conditions: Annotated[
        list[Condition], Meta(max_length=32, description="Standard Kubernetes status conditions.")
    ] = field(default_factory=list)
    summary: Annotated[Summary, Meta(description="Values for the columns of kubectl get.")] = (
        Summary()
    )
    services: Annotated[
        list[ServiceStatus], Meta(max_length=16, description="Pod counts of each service.")
    ] = field(default_factory=list)
    shards: (
        Annotated[
            list[DatabaseShard],
            Meta(max_length=256, description="Current shard of each database, if it has one."),
        ]
        | None
    ) = None
    converged: Annotated[
        Converged, Meta(description="Last fully applied generation of each system.")
    ] = Converged()
    drift: Annotated[Drift, Meta(description="Changes made outside the operator.")] = Drift()
    update: (
        Annotated[UpdateStatus, Meta(description="Running version and state of updates.")] | None
    ) = None
    backup: (
        Annotated[BackupStatus, Meta(description="Restorable windows and backup errors.")] | None
    ) = None
    restore: (
        Annotated[RestoreStatus, Meta(description="The fence and the latest restore.")] | None
    ) = None
    data_loss: Annotated[
        str,
        Meta(
            max_length=MAX_TEXT,
            description="Databases, realms or vhosts that were lost and re-created empty.",
        ),
    ] = ""
    inventory: Annotated[
        list[ObjectName],
        Meta(
            max_length=MAX_INVENTORY,
            description="Adopted objects and created external objects, as system/kind/name.",
        ),
    ] = field(default_factory=list)
    servers: Annotated[
        list[Annotated[str, Meta(max_length=4_096)]],
        Meta(
            max_length=MAX_INVENTORY,
            description="Servers that host the inventory's objects, as system/server/host:port.",
        ),
    ] = field(default_factory=list)
    adopted: Annotated[
        list[ObjectName],
        Meta(
            max_length=MAX_INVENTORY,
            description="Inventory entries that were adopted. The operator never deletes them.",
        ),
    ] = field(default_factory=list)


def read(document: Mapping[str, Any]) -> Status:
    """Parse the status of a resource document. A missing status yields default values."""
    return msgspec.convert(document.get("status") or {}, Status, strict=False)
