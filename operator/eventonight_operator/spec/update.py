"""Types of ``spec.update`` and ``status.update``, and their validation rules."""

from typing import Annotated, Literal

from msgspec import Meta, Struct, field

from eventonight_operator.spec.rule import Rule
from eventonight_operator.spec.value_types import Camel, RegistryPrefix, SecretRef, Text

MAX_SKIPPED = 32
MAX_MESSAGE = 1_024

Policy = Literal["off", "notify", "patch", "minor"]
Weekday = Literal["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]
Phase = Literal["Idle", "Waiting", "Testing", "Canary", "RollingOut", "RollingBack"]
UpdateReason = Literal[
    "UpdatesDisabled",
    "UpToDate",
    "UpdateAvailable",
    "UpdateMisconfigured",
    "RegistryUnreachable",
    "ReleaseRejected",
    "ChartUpgradeRequired",
    "NoUpgradePath",
    "OutsideWindow",
    "EventOrSale",
    "InstallationNotReady",
    "UpdateInProgress",
    "UpdateInconclusive",
    "UpdateCancelled",
    "RolledBack",
    "PausedAfterRestore",
]
TimeOfDay = Annotated[str, Meta(pattern=r"^([01][0-9]|2[0-3]):[0-5][0-9]$", max_length=5)]
Message = Annotated[str, Meta(max_length=MAX_MESSAGE)]
Timestamp = Annotated[str, Meta(extra_json_schema={"format": "date-time"})]


class Window(Camel, frozen=True, kw_only=True, rename="camel"):
    """A weekly period in which updates may start."""

    days: Annotated[
        list[Weekday],
        Meta(max_length=7, description="Days on which the window opens. Empty means every day."),
    ] = field(default_factory=list)
    start: Annotated[TimeOfDay, Meta(description="Local time at which the window opens, as HH:MM.")]
    end: Annotated[
        TimeOfDay,
        Meta(description="Closing time, as HH:MM. If not after start, it is on the next day."),
    ]
    time_zone: Annotated[
        str, Meta(max_length=64, description="IANA time zone, such as Europe/Rome.")
    ] = "UTC"


class Update(Camel, frozen=True, kw_only=True, rename="camel"):
    """Automatic updates of the services."""

    policy: Annotated[
        Policy,
        Meta(
            description="notify only reports new releases. patch installs releases of the running "
            "minor version, and minor those of the running major version. Quote off in YAML."
        ),
    ] = "off"
    registry: (
        Annotated[
            RegistryPrefix,
            Meta(description="Registry and path of the releases: registry.example/eventonight."),
        ]
        | None
    ) = None
    public_key: (
        Annotated[
            str,
            Meta(
                pattern="-----BEGIN PUBLIC KEY-----",
                max_length=4_096,
                description="One or more cosign public keys (ECDSA P-256) in PEM format.",
            ),
        ]
        | None
    ) = None
    insecure: Annotated[
        bool, Meta(description="Use plain HTTP for the registry. Signatures are still verified.")
    ] = False
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the CA bundle (ca.crt) that verifies the registry."),
        ]
        | None
    ) = None
    check_interval_seconds: Annotated[
        int, Meta(ge=5, le=604_800, description="Time between checks for a new release.")
    ] = 3_600
    analysis_seconds: Annotated[
        int,
        Meta(
            ge=5,
            le=86_400,
            description="How long the canary pods, and then the updated services, must be healthy.",
        ),
    ] = 300
    progress_deadline_seconds: Annotated[
        int,
        Meta(
            ge=30, le=86_400, description="Time without progress before an update is rolled back."
        ),
    ] = 600
    max_delay_seconds: Annotated[
        int,
        Meta(
            ge=0,
            le=31_536_000,
            description="Longest time that events and sales delay an update. 0 ignores them.",
        ),
    ] = 604_800
    window: (
        Annotated[Window, Meta(description="When updates may start. If unset, at any time.")] | None
    ) = None


UPDATE_RULES = (
    Rule(
        path="spec",
        cel="!has(self.update) || self.update.policy == 'off' || "
        "(has(self.version) && has(self.update.registry) && has(self.update.publicKey))",
        message="update.policy needs version, update.registry and update.publicKey",
        check=lambda node: (
            node.get("update", {}).get("policy", "off") == "off"
            or ("version" in node and {"registry", "publicKey"} <= node["update"].keys())
        ),
    ),
)


class OperationTally(Struct, frozen=True, kw_only=True, rename="camel"):
    """How often one kind of work was attempted and succeeded during an update."""

    name: Annotated[Text, Meta(description="Kind of work, such as requests or checkouts.")]
    attempts: Annotated[int, Meta(description="Attempts on the new version.")] = 0
    successes: Annotated[int, Meta(description="Successes on the new version.")] = 0
    stable_attempts: Annotated[int, Meta(description="Attempts on the old version.")] = 0
    stable_successes: Annotated[int, Meta(description="Successes on the old version.")] = 0


class Tally(Struct, frozen=True, kw_only=True, rename="camel"):
    """Measurements of one service, or of the synthetic journey, during an update."""

    name: Annotated[Text, Meta(description="Name of the service, or journey.")]
    failed_checks: Annotated[int, Meta(description="Consecutive failed checks.")] = 0
    operations: Annotated[
        list[OperationTally], Meta(max_length=8, description="Counts of each kind of work.")
    ] = field(default_factory=list)


class Analysis(Struct, frozen=True, kw_only=True, rename="camel"):
    """Measurements of the current update phase."""

    healthy_seconds: Annotated[int, Meta(description="Time in which all checks passed.")] = 0
    stalled_seconds: Annotated[int, Meta(description="Time since the last progress.")] = 0
    ready_pods: Annotated[int, Meta(description="Highest number of ready new pods.")] = 0
    services: Annotated[
        list[Tally], Meta(max_length=17, description="Measurements of each service.")
    ] = field(default_factory=list)


class PreviousRelease(Struct, frozen=True, kw_only=True, rename="camel"):
    """The release that ran before the version or image in the spec last changed."""

    spec_image: Annotated[Text, Meta(description="Previous spec.defaults.image.")] = ""
    version: Annotated[Text, Meta(description="Version that ran with that spec.")] = ""
    image: Annotated[Text, Meta(description="Image that ran with that spec.")] = ""


class UpdateRecord(Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What a backup records about automatic updates. A restore does not trust it with an image.

    Args:
        version: The last release that passed its checks. Empty if the chart's image is running.
    """

    version: Text = ""
    failed_version: Text = ""
    failure: Message = ""
    skipped_versions: Annotated[tuple[Text, ...], Meta(max_length=MAX_SKIPPED)] = ()


class UpdateStatus(Struct, frozen=True, kw_only=True, rename="camel"):
    """The running version and the state of automatic updates."""

    version: Annotated[Text, Meta(description="Running version. Changes after a rollout.")] = ""
    image: Annotated[Text, Meta(description="Running image. Overrides spec.defaults.image.")] = ""
    spec_version: Annotated[Text, Meta(description="Last observed spec.version.")] = ""
    spec_image: Annotated[Text, Meta(description="Last observed spec.defaults.image.")] = ""
    previous: Annotated[
        PreviousRelease, Meta(description="Automatic update that a Helm rollback restores.")
    ] = field(default_factory=PreviousRelease)
    phase: Annotated[Phase, Meta(description="Current step of the update.")] = "Idle"
    reason: Annotated[UpdateReason, Meta(description="Machine-readable reason for the phase.")] = (
        "UpdatesDisabled"
    )
    message: Annotated[Message, Meta(description="Human-readable explanation of the phase.")] = ""
    available_version: Annotated[Text, Meta(description="Newer release that was verified.")] = ""
    available_image: Annotated[
        Text, Meta(description="Image of availableVersion, if the operator can install it.")
    ] = ""
    failed_version: Annotated[Text, Meta(description="Last version that failed its checks.")] = ""
    failure: Annotated[Message, Meta(description="Why failedVersion was rolled back.")] = ""
    skipped_versions: Annotated[
        list[Text],
        Meta(
            max_length=MAX_SKIPPED,
            description="Failed or reverted versions. They and their earlier patches are skipped.",
        ),
    ] = field(default_factory=list)
    inconclusive_version: Annotated[
        Text, Meta(description="Last version whose update was inconclusive.")
    ] = ""
    inconclusive_attempts: Annotated[
        int, Meta(description="Attempts of inconclusiveVersion that received user requests.")
    ] = 0
    forced: Annotated[bool, Meta(description="Whether an immediate update was requested.")] = False
    paused: Annotated[
        bool, Meta(description="Whether a restore has paused updates until they are resumed.")
    ] = False
    replay_attempts_left: Annotated[
        int, Meta(description="Above 0 while a replaced release's dead letters await their replay.")
    ] = 0
    settings_hash: Annotated[Text, Meta(description="Hash of the policy, registry and key.")] = ""
    last_check_time: (
        Annotated[Timestamp, Meta(description="Time of the last registry check.")] | None
    ) = None
    waiting_since: (
        Annotated[Timestamp, Meta(description="Time from which maxDelaySeconds counts.")] | None
    ) = None
    retry_time: (
        Annotated[Timestamp, Meta(description="When an inconclusive update is tried again.")] | None
    ) = None
    analysis: Annotated[Analysis, Meta(description="Measurements of the current phase.")] = field(
        default_factory=Analysis
    )
