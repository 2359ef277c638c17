"""Types of EvenToNightBackup, EvenToNightRestore, ``status.backup`` and ``status.restore``.

The two resources name no Secret, image or repository. Permission to create one therefore grants no
access to credentials or data.
"""

from typing import Annotated, Literal

from msgspec import Meta, Struct, field

from eventonight_operator.spec.update import Message, Timestamp
from eventonight_operator.spec.value_types import DnsName, Text

BACKUP_KIND = "EvenToNightBackup"
RESTORE_KIND = "EvenToNightRestore"
FINISHED = frozenset({"Completed", "Failed"})
MAX_WINDOWS = 32
MAX_REPORT = 4_096

OrphanedPayments = Literal["Refund", "List"]
BackupPhase = Literal["Pending", "Running", "Completed", "Failed"]
BackupState = Literal["Starting", "Healthy", "Failing", "Conflict", "Lost"]
RestorePhase = Literal[
    "Pending", "RestoringStores", "Provisioning", "Recovering", "Completed", "Failed"
]


class BackupRequest(Struct, frozen=True, kw_only=True, rename="camel"):
    """An on-demand base backup to the installation's spec.backup.repository."""

    installation: Annotated[DnsName, Meta(description="Name of the EvenToNight resource.")]


class BackupProgress(Struct, frozen=True, kw_only=True, rename="camel"):
    """Progress of an on-demand backup."""

    phase: Annotated[BackupPhase, Meta(description="Current step of the backup.")] = "Pending"
    message: Annotated[Message, Meta(description="Why the backup is waiting or has failed.")] = ""
    start_time: Annotated[Timestamp, Meta(description="When the backup started.")] | None = None
    completion_time: (
        Annotated[Timestamp, Meta(description="When the backup completed or failed.")] | None
    ) = None


class RestoreRequest(Struct, frozen=True, kw_only=True, rename="camel"):
    """A restore of a fenced installation from its spec.restore.repository."""

    installation: Annotated[DnsName, Meta(description="Name of the EvenToNight resource.")]
    target_time: (
        Annotated[
            Timestamp,
            Meta(
                max_length=40, description="Point in time to restore. Defaults to the latest state."
            ),
        ]
        | None
    ) = None
    orphaned_payments: (
        Annotated[
            OrphanedPayments,
            Meta(
                description="How to handle payments whose orders are gone. Use List for a copy of "
                "an installation that still sells tickets. Defaults to the value of the previous "
                "restore, or else to Refund."
            ),
        ]
        | None
    ) = None
    recover_only: Annotated[
        bool,
        Meta(
            description="Retain the data of the previous restore and repeat only the recovery, "
            "for example after repairing the data. Ignores targetTime."
        ),
    ] = False


class RestoreProgress(Struct, frozen=True, kw_only=True, rename="camel"):
    """Progress of a restore."""

    phase: Annotated[RestorePhase, Meta(description="Current step of the restore.")] = "Pending"
    message: Annotated[Message, Meta(description="Why the restore is waiting or has failed.")] = ""
    start_time: Annotated[Timestamp, Meta(description="When the restore started.")] | None = None
    completion_time: (
        Annotated[Timestamp, Meta(description="When the restore completed or failed.")] | None
    ) = None
    duration_seconds: Annotated[int, Meta(description="Time from start to completion.")] | None = (
        None
    )
    attempt: Annotated[
        int, Meta(description="Counts the attempts, which follow a change of the inputs.")
    ] = 1
    restored_to: Annotated[Text, Meta(description="Point in time of the restored data.")] = ""
    warning: Annotated[
        Message, Meta(description="Stores whose archiving failed or lagged at the restored time.")
    ] = ""
    report: Annotated[
        str, Meta(max_length=MAX_REPORT, description="Result of the recovery, as JSON.")
    ] = ""


class RestoreStatus(RestoreProgress, frozen=True, kw_only=True, rename="camel"):
    """The fence of an installation and the progress of its latest restore."""

    fenced: Annotated[
        bool, Meta(description="Whether the services are prevented from running.")
    ] = False
    stores: Annotated[
        Literal["Unchanged", "Partial", "Restored"],
        Meta(description="Whether a restore has written to the databases and the object store."),
    ] = "Unchanged"
    name: Annotated[Text, Meta(description="Name of the latest EvenToNightRestore.")] = ""
    uid: Annotated[Text, Meta(description="UID of the latest EvenToNightRestore.")] = ""
    drill: Annotated[bool, Meta(description="Whether the latest restore is a drill.")] = False
    orphaned_payments: Annotated[
        OrphanedPayments,
        Meta(description="How the latest restore handles payments whose orders are gone."),
    ] = "Refund"
    inputs_hash: Annotated[
        Text, Meta(description="Hash of the spec and the Secrets that the latest attempt used.")
    ] = ""
    locations_hash: Annotated[
        Text, Meta(description="Hash of the repository's and the stores' locations.")
    ] = ""
    recover_only: Annotated[
        bool, Meta(description="Whether the latest attempt repeats only the recovery.")
    ] = False
    keycloak_replicas: Annotated[
        int, Meta(description="Number of Keycloak pods that the operator must start again.")
    ] = 0
    last_failed: Annotated[bool, Meta(description="Whether the last finished restore failed.")] = (
        False
    )
    last_success_time: (
        Annotated[Timestamp, Meta(description="When a restore last completed.")] | None
    ) = None
    last_success_seconds: Annotated[
        int, Meta(description="Duration of the last completed restore.")
    ] = 0

    @property
    def is_active(self) -> bool:
        """Whether a restore has started and has not finished."""
        return bool(self.uid) and self.phase not in FINISHED


class RestorableWindow(Struct, frozen=True, kw_only=True, rename="camel"):
    """A period in which every point in time can be restored."""

    start: Annotated[Timestamp, Meta(description="Earliest restorable time.")]
    end: Annotated[Timestamp, Meta(description="Latest restorable time.")]


class BackupStatus(Struct, frozen=True, kw_only=True, rename="camel"):
    """The restorable windows as last reported by the backup agent, and the health of backups."""

    state: Annotated[BackupState, Meta(description="Summary of the condition BackupsHealthy.")] = (
        "Starting"
    )
    windows: Annotated[
        list[RestorableWindow],
        Meta(max_length=MAX_WINDOWS, description="Restorable periods, oldest first."),
    ] = field(default_factory=list)
    last_backup_time: (
        Annotated[Timestamp, Meta(description="When the last base backup completed.")] | None
    ) = None
    error: Annotated[Message, Meta(description="Why backups are failing, or empty.")] = ""
    failing_since: (
        Annotated[Timestamp, Meta(description="Since when there has been an error.")] | None
    ) = None
    last_archive_time: (
        Annotated[Timestamp, Meta(description="Time up to which the oplog is archived.")] | None
    ) = None
    loss: Annotated[
        Message, Meta(description="The unacknowledged loss of unexpired backups, or empty.")
    ] = ""
