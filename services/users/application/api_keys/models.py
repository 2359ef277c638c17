"""API keys and their limits."""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

import msgspec

from services.contracts.teams import Permission

MAX_KEYS: Final = 20
MAX_NAME: Final = 60
MAX_DAYS: Final = 365
DEFAULT_REQUESTS_PER_MINUTE: Final = 600
MAX_REQUESTS_PER_MINUTE: Final = 1_200
RATE_WINDOW: Final = timedelta(minutes=1)
OBJECTION_PERIOD: Final = timedelta(days=7)
SECRET_BYTES: Final = 32
HINT_LENGTH: Final = 4


@dataclass(frozen=True, kw_only=True)
class KeyTerms:
    """What the creator chooses for a key. ``event_ids`` is ``None`` for all events."""

    name: str
    permissions: frozenset[Permission]
    event_ids: tuple[str, ...] | None
    lifetime: timedelta
    requests_per_minute: int


class ApiKey(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An API key. Its secret is not stored.

    Args:
        hint: the last characters of the secret.
        created_by: the user ID of a team member, or of the organization.
        has_second_factor: the creator had signed in with a second factor.
        has_verified_email: the creator's email address was verified.
        last_used_at: the first request of the latest rate limit window.
    """

    id: str
    organization_id: str
    name: str
    hint: str
    permissions: tuple[str, ...]
    event_ids: tuple[str, ...] | None
    requests_per_minute: int
    created_by: str
    has_second_factor: bool
    has_verified_email: bool
    created_at: datetime
    expires_at: datetime
    last_used_at: datetime | None = None
