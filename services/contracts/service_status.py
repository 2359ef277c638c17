"""The internal endpoint from which the users service collects the platform's health."""

from typing import Final

import msgspec

STATUS_PATH: Final = "/internal/status"


class OutboxBacklog(msgspec.Struct, frozen=True, rename="camel"):
    """The number of unpublished messages, and the age of the oldest one."""

    pending: int
    oldest_seconds: float


class ServiceStatus(msgspec.Struct, frozen=True):
    """The response of `STATUS_PATH`. A service without a database has no outbox."""

    version: str
    outbox: OutboxBacklog | None = None
