"""Settings of the backup commands, read from environment variables."""

import math
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Annotated, Literal, TypeVar

import msgspec
from cronsim import CronSim, CronSimError
from msgspec import Meta

from eventonight_operator.backup.errors import RejectedError

S = TypeVar("S", bound=msgspec.Struct)


class CommonSettings(msgspec.Struct, frozen=True, kw_only=True):
    """Settings that every command needs. Other ``RESTIC_`` and ``AWS_`` variables go to restic."""

    restic_repository: str
    restic_password: str
    scratch_directory: str
    log_format: Literal["json", "console"] = "json"


class ReplicaSetSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The ``MONGO_<n>_`` variables: a URL without credentials, and the administrator's login."""

    url: Annotated[str, Meta(pattern=r"^mongodb(\+srv)?://[^@]+$")]
    username: str
    password: str
    databases: Annotated[str, Meta(pattern=r"^[\w-]+(,[\w-]+)*$")]


class BucketSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The ``S3_`` variables, which locate the images."""

    endpoint: str
    bucket: str
    access_key: str
    secret_key: str
    region: str = "us-east-1"
    ca_file: str = ""


class AgentSettings(msgspec.Struct, frozen=True, kw_only=True):
    """Settings of ``agent`` and ``create``."""

    backup_schedule: str = "0 3 * * *"
    backup_retention_days: Annotated[int, Meta(ge=1, le=36_500)] = 14
    oplog_interval_seconds: Annotated[int, Meta(ge=1, le=86_400)] = 60
    scratch_bytes: Annotated[float, Meta(ge=0)] = math.inf
    secrets_directory: str = ""
    update_record: str = "{}"
    bind: str = "127.0.0.1"
    port: Annotated[int, Meta(ge=1, le=65_535)] = 9080

    def __post_init__(self) -> None:
        try:
            self.next_backup(datetime.now(UTC))
        except (CronSimError, StopIteration) as error:
            raise RejectedError(f"BACKUP_SCHEDULE: invalid cron expression: {error}") from error

    def next_backup(self, after: datetime) -> datetime:
        """Return the first scheduled time after the given one."""
        return next(CronSim(self.backup_schedule, after))


class TargetSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The time to restore, or ``None`` for the latest state, and the release that will run."""

    restore_target: Annotated[datetime, Meta(tz=True)] | None = None
    restore_version: str = ""


class RestoreSettings(msgspec.Struct, frozen=True, kw_only=True):
    """Settings of ``restore``."""

    restore_id: Annotated[str, Meta(max_length=512)]
    restore_drill: bool = False
    restore_orphaned_payments: Literal["Refund", "List"] = "Refund"
    keycloak_admin_username: str = ""
    keycloak_admin_password: str = ""


def load(settings_type: type[S], environ: Mapping[str, str], prefix: str = "") -> S:
    """Read each field from the variable named after it. Empty variables count as unset.

    Raises:
        RejectedError: A variable is missing or invalid.
    """
    values = {}
    for field in msgspec.structs.fields(settings_type):
        name = prefix + field.name.upper()
        if environ.get(name):
            try:
                values[field.name] = msgspec.convert(environ[name], field.type, strict=False)
            except msgspec.ValidationError as error:
                raise RejectedError(f"{name}: {error}") from error
        elif field.required:
            raise RejectedError(f"{name}: is required")
    return settings_type(**values)
