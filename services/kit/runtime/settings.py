"""Settings read from environment variables and validated at startup."""

from collections.abc import Mapping
from datetime import timedelta
from typing import Annotated, Literal, Self, TypeVar, get_type_hints

import msgspec

from services.contracts.branding import Branding

T = TypeVar("T", bound=msgspec.Struct)

Port = Annotated[int, msgspec.Meta(ge=1, le=65535)]
Text = Annotated[str, msgspec.Meta(min_length=1, max_length=4096)]
Url = Annotated[str, msgspec.Meta(pattern=r"^https?://[^/\s]+", max_length=2048)]
# Map hosts go into the Content Security Policy, so they must have no spaces or semicolons.
StyleUrl = Annotated[
    str, msgspec.Meta(pattern=r"^(https?://[A-Za-z0-9.:-]+/\S+)?$", max_length=2048)
]
Origins = Annotated[
    str, msgspec.Meta(pattern=r"^(https?://[A-Za-z0-9.:-]+( |$))*$", max_length=4096)
]
MongoUrl = Annotated[str, msgspec.Meta(pattern=r"^mongodb(\+srv)?://.+/\w+", max_length=2048)]
Peers = Annotated[
    str,
    msgspec.Meta(
        pattern=r"^[a-z]+=https?://[^,\s]+(,[a-z]+=https?://[^,\s]+)*$",
        max_length=4096,
        description="All other services, as comma-separated name=URL pairs.",
    ),
]
CaFile = Annotated[
    str,
    msgspec.Meta(
        max_length=4096, description="PEM file of trusted CAs. Defaults to the public CAs."
    ),
]
RedisUrl = Annotated[str, msgspec.Meta(pattern=r"^(rediss?://.*)?$", max_length=2048)]
AmqpUrl = Annotated[str, msgspec.Meta(pattern=r"^amqps?://", max_length=2048)]


class SettingsError(Exception):
    """Environment variables are missing or invalid. The message has one line per variable."""


class BrandingSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The installation's branding, which every command activates."""

    branding: Branding = Branding()


class ServerSettings(BrandingSettings, frozen=True, kw_only=True):
    """Settings for a service's listener, public host, branding, logging and shutdown."""

    port: Port
    host: Text
    public_scheme: Literal["http", "https"] = "http"
    bind: Text = "127.0.0.1"
    log_level: Literal["debug", "info", "warning", "error"] = "info"
    log_format: Literal["json", "console"] = "json"
    # Log one in this many requests (see `ServiceMiddleware`). The gateway logs all requests.
    log_every: Annotated[int, msgspec.Meta(ge=1, le=1_000_000)] = 100
    # How long to keep serving after SIGTERM, so that proxies can stop sending requests.
    linger_seconds: Annotated[float, msgspec.Meta(ge=0, le=300)] = 0.0
    drain_seconds: Annotated[float, msgspec.Meta(ge=0, le=300)] = 10.0

    def public_url(self, service: str) -> str:
        """Return a service's public URL, without a trailing slash."""
        return f"{self.public_scheme}://{service}.{self.host}"

    def for_sandbox(self, run_id: str) -> Self:  # noqa: ARG002 - subclasses use it
        """Return the settings of a sandbox, which must name no external system (ADR 106)."""
        return self


class CallerSettings(ServerSettings, frozen=True, kw_only=True):
    """Settings of a service that verifies access tokens."""

    keycloak_url: Url
    keycloak_ca_file: CaFile = ""
    keycloak_realm: Text = "eventonight"
    token_issuer: Url
    token_audience: Text = "eventonight"  # noqa: S105 - an audience, not a secret

    @property
    def realm_url(self) -> str:
        """The cluster-internal URL of the Keycloak realm."""
        return f"{self.keycloak_url.rstrip('/')}/realms/{self.keycloak_realm}"


class Settings(CallerSettings, frozen=True, kw_only=True):
    """Settings shared by all services that use the broker. Each service adds its own fields."""

    amqp_url: AmqpUrl
    intent_grace_seconds: Annotated[float, msgspec.Meta(ge=1, le=3600)] = 60.0

    @property
    def intent_grace(self) -> timedelta:
        """How long an operation may stay unfinished before crash recovery takes it over."""
        return timedelta(seconds=self.intent_grace_seconds)


def parse_peers(peers: str) -> dict[str, str]:
    """Parse comma-separated ``name=URL`` pairs into a dictionary."""
    return dict(pair.split("=", 1) for pair in peers.split(","))


def load(settings_type: type[T], environ: Mapping[str, str]) -> T:
    """Load settings from environment variables, named after the fields in upper case.

    A field whose type is a struct is read as JSON.

    Raises:
        SettingsError: Variables are missing or invalid. The message lists all of them.
    """
    hints = get_type_hints(settings_type, include_extras=True)
    values: dict[str, object] = {}
    problems: list[str] = []
    for field in msgspec.structs.fields(settings_type):
        name = field.name.upper()
        text = environ.get(name, "")
        if text == "":
            if field.required:
                problems.append(f"{name}: missing, expected {_expected(hints[field.name])}")
            continue
        try:
            values[field.name] = _parse(text, hints[field.name])
        except msgspec.DecodeError as error:
            problems.append(f"{name}: {error}")
    if problems:
        raise SettingsError("invalid settings\n  " + "\n  ".join(problems))
    return settings_type(**values)


def _parse(text: str, hint: object) -> object:
    if isinstance(hint, type) and issubclass(hint, msgspec.Struct):
        return msgspec.json.decode(text, type=hint)
    return msgspec.convert(text, hint, strict=False)


def _expected(hint: object) -> str:
    schema = msgspec.json.schema(hint)
    constraints = [str(schema.get("type", "one of " + ", ".join(map(str, schema.get("enum", [])))))]
    constraints += [
        f"{key} {value}" for key, value in schema.items() if key not in {"type", "enum"}
    ]
    return ", ".join(constraints)
