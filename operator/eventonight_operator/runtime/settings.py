"""Operator settings, read from environment variables."""

import os
import uuid
from collections.abc import Mapping
from importlib.metadata import PackageNotFoundError, version
from typing import Annotated, Literal

import msgspec

PACKAGE = "eventonight"


class SettingsError(Exception):
    """An environment variable has an invalid value."""


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """The operator's settings.

    Args:
        pod_name: Identity of this replica in leader election, stable across container restarts.
        lease_name: Name of the leader election Lease.
        port: Port of the health and metrics endpoints.
        bind: IP address to listen on.
        metrics_api_port: Port of the external metrics API. 0 disables it.
        log_level: Minimum log level.
        log_format: ``json``, or ``console`` for human-readable output.
    """

    pod_name: Annotated[str, msgspec.Meta(min_length=1, max_length=253)]
    lease_name: Annotated[str, msgspec.Meta(min_length=1, max_length=253)] = PACKAGE + "-operator"
    port: Annotated[int, msgspec.Meta(ge=1, le=65_535)] = 8080
    bind: Annotated[str, msgspec.Meta(min_length=1, max_length=253)] = "127.0.0.1"
    metrics_api_port: Annotated[int, msgspec.Meta(ge=0, le=65_535)] = 0
    log_level: Literal["debug", "info", "warning", "error"] = "info"
    log_format: Literal["json", "console"] = "json"


def load(environ: Mapping[str, str] = os.environ) -> Settings:
    """Load the settings from environment variables named after the fields in upper case.

    Raises:
        SettingsError: A variable has an invalid value.
    """
    names = {field.name.upper(): field.name for field in msgspec.structs.fields(Settings)}
    values = {names[key]: value for key, value in environ.items() if key in names and value}
    values.setdefault("pod_name", f"{os.uname().nodename}-{uuid.uuid4().hex[:8]}")
    try:
        return msgspec.convert(values, Settings, strict=False)
    except msgspec.ValidationError as error:
        raise SettingsError(f"invalid settings: {error}") from error


def product_version() -> str:
    """Return the version of the product."""
    try:
        return version(PACKAGE)
    except PackageNotFoundError:
        return "unknown"
