"""API keys, and the users service's internal endpoint for them (docs/adr/0145-api-keys.md)."""

import hashlib
from typing import Final

import msgspec

from services.contracts.teams import Permission

PREFIX: Final = "etn_"
LOOKUP_PATH: Final = "/internal/api-keys/lookup"
# With any other permission, a key could create credentials or redirect money.
KEY_PERMISSIONS: Final = frozenset(Permission) - {
    Permission.MANAGE_INTEGRATIONS,
    Permission.MANAGE_PAYOUTS,
    Permission.MANAGE_TEAM,
}


def is_api_key(token: str) -> bool:
    """Return whether a bearer token is meant to be an API key."""
    return token.startswith(PREFIX)


def key_digest(secret: str) -> str:
    """Return the hash under which a key is stored. A random 256-bit secret needs no salt."""
    return hashlib.sha256(secret.encode()).hexdigest()


class KeyQuery(msgspec.Struct, frozen=True):
    """The request of `LOOKUP_PATH`."""

    digest: str


class KeyGrant(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What a valid key may do at this moment.

    Args:
        created_by: The user ID of a team member, or of the organization.
        permissions: `Permission` values. One that only a newer release knows grants nothing.
        event_ids: The events that the key is limited to, or ``None`` for all events.
        has_verified_email: The creator's address was verified when the key was created.
        is_paused: The key must be rejected for now, but can become valid again.
        retry_after: Seconds until the key's rate limit admits a request. Zero admits this one.
    """

    id: str
    organization_id: str
    created_by: str
    permissions: frozenset[str]
    event_ids: frozenset[str] | None
    has_verified_email: bool
    is_paused: bool
    retry_after: int


class KeyLookup(msgspec.Struct, frozen=True):
    """The response of `LOOKUP_PATH`. `grant` is ``None`` if the key is not valid."""

    grant: KeyGrant | None
