"""Endpoints, their signing secrets, and the retry schedule of deliveries (ADR 146)."""

import base64
import hashlib
import secrets
import uuid
from datetime import datetime, timedelta
from typing import Final, Literal
from urllib.parse import urlsplit

import msgspec
from msgspec.structs import replace

from services.ticketing.webhooks.domain.messages import ENDPOINT_TEST, FEED_RESET, Message

MAX_ENDPOINTS: Final = 5
MAX_URL_LENGTH: Final = 1_000
MAX_OVERLAP_HOURS: Final = 168
MAX_LOGGED_ATTEMPTS: Final = 20
RETRY_DELAYS: Final = (
    *(timedelta(seconds=seconds) for seconds in (5, 30, 120, 600, 1_800)),
    *(timedelta(hours=hours) for hours in (1, 2, 3, 6, 12, 12, 12, 12, 12)),
)

StoredStatus = Literal["active", "paused", "failing", "restored"]
# The last two statuses depend on other services' data, and are not stored.
EndpointStatus = Literal[StoredStatus, "editor-left", "suspended"]
DeliveryStatus = Literal["pending", "succeeded", "failed"]
AttemptError = Literal["timeout", "unreachable"]


def new_secret() -> str:
    """Generate a symmetric secret in the format of Standard Webhooks."""
    return f"whsec_{base64.b64encode(secrets.token_bytes(32)).decode()}"


def new_revision() -> str:
    """Generate the value of `Endpoint.revision`."""
    return uuid.uuid4().hex


class Endpoint(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A URL that receives an organization's messages.

    Args:
        edited_by: the user who created or last saved the endpoint, and is responsible for it.
        site: the installation's host at that time. A restored copy has another one.
        revision: identifies this state in the revocation log. Every edit replaces it.
        secret_created_by: the user who was shown the secret. None if a restore generated it.
        previous_secret: also signs messages until `previous_secret_expires_at`.
    """

    id: str
    organization_id: str
    url: str
    types: tuple[str, ...]
    status: StoredStatus
    edited_by: str
    site: str
    revision: str
    secret: str
    created_at: datetime
    secret_created_by: str | None = None
    previous_secret: str | None = None
    previous_secret_expires_at: datetime | None = None

    @property
    def host(self) -> str:
        """Names the endpoint in emails and audit entries. The URL's path can contain a token."""
        return urlsplit(self.url).hostname or ""

    @property
    def secret_fingerprint(self) -> str:
        """Identifies the secret in the revocation log."""
        return hashlib.sha256(self.secret.encode()).hexdigest()

    def receives(self, message: Message) -> bool:
        """Return whether a published message is delivered to this endpoint."""
        return message.type == FEED_RESET or message.type in self.types

    def signing_secrets(self, now: datetime) -> list[str]:
        """Return the current secret, and the previous one during a rotation."""
        if self.previous_secret and now < (self.previous_secret_expires_at or now):
            return [self.secret, self.previous_secret]
        return [self.secret]

    def rotated(self, now: datetime, overlap: timedelta, user_id: str | None) -> "Endpoint":
        """Return a copy with a new secret. The current secret stays in use during `overlap`."""
        return replace(
            self,
            secret=new_secret(),
            secret_created_by=user_id,
            previous_secret=self.secret if overlap else None,
            previous_secret_expires_at=now + overlap if overlap else None,
        )


class Attempt(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One request of a delivery. It has either a response's status code or an error."""

    at: datetime
    status_code: int | None = None
    error: AttemptError | None = None

    @property
    def has_succeeded(self) -> bool:
        """Whether the endpoint responded with a 2xx status."""
        return str(self.status_code).startswith("2")


class Delivery(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One message for one endpoint.

    Args:
        due_at: the time of the next attempt, or the end of a worker's claim.
        failures: the failed attempts since the creation or the last replay.
    """

    id: str = msgspec.field(default_factory=lambda: f"delivery_{uuid.uuid4()}")
    endpoint_id: str
    organization_id: str
    message: Message
    status: DeliveryStatus
    created_at: datetime
    due_at: datetime | None = None
    failures: int = 0
    attempts: tuple[Attempt, ...] = ()

    def after(self, attempt: Attempt, now: datetime, jitter: float) -> "Delivery":
        """Return a copy with an attempt's result. A `jitter` of 1 adds 10% to the delay."""
        logged = replace(self, attempts=(*self.attempts, attempt)[-MAX_LOGGED_ATTEMPTS:])
        if attempt.has_succeeded:
            return replace(logged, status="succeeded", due_at=None)
        if self.failures >= len(RETRY_DELAYS) or self.is_test:
            return replace(logged, status="failed", due_at=None)
        due_at = now + RETRY_DELAYS[self.failures] * (1 + jitter / 10)
        return replace(logged, failures=self.failures + 1, due_at=due_at)

    @property
    def is_test(self) -> bool:
        """Whether the message is a test, which is not retried."""
        return self.message.type == ENDPOINT_TEST


def new_delivery(endpoint: Endpoint, message: Message, now: datetime) -> Delivery:
    """Return a delivery that is due immediately."""
    return Delivery(
        endpoint_id=endpoint.id,
        organization_id=endpoint.organization_id,
        message=message,
        status="pending",
        created_at=now,
        due_at=now,
    )
