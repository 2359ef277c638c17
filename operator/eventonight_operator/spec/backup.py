"""Types of ``spec.backup`` and ``spec.restore``, and their validation rules."""

from typing import Annotated

from msgspec import Meta, field

from eventonight_operator.spec.pod import PodSettings
from eventonight_operator.spec.rule import Rule
from eventonight_operator.spec.services import Amounts, Resources
from eventonight_operator.spec.value_types import (
    BucketName,
    Camel,
    DnsName,
    Memory,
    Name,
    PageUrl,
    SecretRef,
)

Cron = Annotated[str, Meta(pattern=r"^[-*/,0-9]+( [-*/,0-9A-Za-z]+){4}$", max_length=128)]


class S3Repository(Camel, frozen=True, kw_only=True, rename="camel"):
    """A location in an S3 bucket."""

    endpoint: Annotated[PageUrl, Meta(description="URL of the S3 endpoint.")]
    bucket: Annotated[BucketName, Meta(description="Name of the bucket.")]
    prefix: Annotated[
        str, Meta(pattern=r"^[-A-Za-z0-9._/]*$", max_length=255, description="Path in the bucket.")
    ] = ""
    region: Annotated[Name, Meta(description="Region of the bucket.")] | None = None
    secret_ref: (
        Annotated[SecretRef, Meta(description="Secret with the keys accessKey and secretKey.")]
        | None
    ) = None
    workload_identity: Annotated[
        bool,
        Meta(
            description="Use the credentials that the cluster issues to the ServiceAccount "
            "eventonight-backup or eventonight-restore, instead of secretRef."
        ),
    ] = False
    ca_secret_ref: (
        Annotated[
            SecretRef, Meta(description="Secret with the CA bundle (ca.crt) that verifies S3.")
        ]
        | None
    ) = None

    @property
    def location(self) -> str:
        """The repository's URL for restic."""
        return f"s3:{self.endpoint.rstrip('/')}/{self.bucket}/{self.prefix.strip('/')}".rstrip("/")


class VolumeRepository(Camel, frozen=True, kw_only=True, rename="camel"):
    """An existing volume."""

    claim_name: Annotated[DnsName, Meta(description="Name of the PersistentVolumeClaim.")]


class Repository(Camel, frozen=True, kw_only=True, rename="camel"):
    """An encrypted restic repository."""

    password_secret_ref: Annotated[
        SecretRef,
        Meta(
            description="Secret whose key password encrypts the repository. To replace the "
            "password, put the old one in the key previousPassword."
        ),
    ]
    s3: Annotated[S3Repository, Meta(description="A location in an S3 bucket.")] | None = None
    volume: Annotated[VolumeRepository, Meta(description="An existing volume.")] | None = None


class RepositoryClient(Camel, frozen=True, kw_only=True, rename="camel"):
    """Settings shared by the backup agent and the restore Jobs."""

    repository: Annotated[Repository, Meta(description="Location and password of the backups.")]
    scratch_size: Annotated[
        Memory, Meta(description="Size limit of the temporary volume for dumps and images.")
    ] = "10Gi"
    resources: Annotated[Resources, Meta(description="Resource requests and limits.")] = Resources(
        requests=Amounts(cpu="50m", memory="256Mi"), limits=Amounts(memory="1Gi")
    )
    pod: Annotated[PodSettings, Meta(description="Same fields as spec.services[].pod.")] | None = (
        None
    )


class Backup(RepositoryClient, frozen=True, kw_only=True, rename="camel"):
    """Continuous backup."""

    schedule: Annotated[Cron, Meta(description="Cron schedule of base backups, in UTC.")] = (
        "0 3 * * *"
    )
    retention_days: Annotated[
        int,
        Meta(ge=1, le=3_650, description="Days to retain backups. The last one is never removed."),
    ] = 14
    oplog_interval_seconds: Annotated[
        int, Meta(ge=5, le=3_600, description="Time between uploads of MongoDB's oplog.")
    ] = 60
    extra_secrets: Annotated[
        list[SecretRef],
        Meta(
            max_length=16,
            description="Further Secrets to back up. Only keys that the product uses are included.",
        ),
    ] = field(default_factory=list)


class Drill(Camel, frozen=True, kw_only=True, rename="camel"):
    """Scheduled test restores."""

    schedule: Annotated[
        Cron, Meta(description="Cron schedule in UTC. The first drill starts immediately.")
    ]


class Restore(RepositoryClient, frozen=True, kw_only=True, rename="camel"):
    """The backups from which a new installation is restored."""

    drill: (
        Annotated[Drill, Meta(description="Restore on a schedule and never start the services.")]
        | None
    ) = None
    timeout_seconds: Annotated[
        int, Meta(ge=60, le=86_400, description="Time after which an unfinished restore fails.")
    ] = 21_600


def _repository_rules(path: str) -> tuple[Rule, ...]:
    return (
        Rule(
            path=path,
            cel="has(self.s3) != has(self.volume)",
            message="repository needs exactly one of s3 and volume",
            check=lambda node: ("s3" in node) != ("volume" in node),
        ),
        Rule(
            path=f"{path}.s3",
            cel="has(self.secretRef) != self.workloadIdentity",
            message="s3 needs exactly one of secretRef and workloadIdentity",
            check=lambda node: ("secretRef" in node) != bool(node.get("workloadIdentity")),
        ),
    )


BACKUP_RULES = (
    *_repository_rules("spec.backup.repository"),
    *_repository_rules("spec.restore.repository"),
)
