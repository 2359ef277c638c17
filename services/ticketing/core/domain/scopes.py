"""What a promoter or a promo code belongs to: an event, a series or an organization (ADR 122)."""

from typing import Final, Literal, TypeAlias

import msgspec

from services.ticketing.core.domain.events import Event

ScopeKind = Literal["event", "series", "organization"]
_PREFIX: Final = "standing:"


class Standing(msgspec.Struct, frozen=True):
    """All events that an organization creates, or those of one of its series."""

    organization_id: str
    series_id: str | None = None


# A string is the ID of one event.
Scope: TypeAlias = str | Standing


def key_of(scope: Scope) -> str:
    """Return what is stored as `eventId`. To release 0.2.0, a standing key is an unknown event."""
    if isinstance(scope, str):
        return scope
    return f"{_PREFIX}{scope.organization_id}:{scope.series_id or ''}"


def from_key(key: str) -> Scope:
    """Return the scope of a stored key. Never pass a client's input."""
    if not key.startswith(_PREFIX):
        return key
    organization_id, _, series_id = key.removeprefix(_PREFIX).partition(":")
    return Standing(organization_id, series_id or None)


def kind_of(scope: Scope) -> ScopeKind:
    """Return which of the three kinds a scope is."""
    if isinstance(scope, str):
        return "event"
    return "series" if scope.series_id else "organization"


def standing_scopes(event: Event) -> list[Standing]:
    """Return the standing scopes that include an event, narrowest first. Co-hosts have none."""
    series = [Standing(event.creator_id, event.series_id)] if event.series_id else []
    return [*series, Standing(event.creator_id)]


def is_managed_in(scope: Scope, key: str) -> bool:
    """Return whether the routes of a scope may change an item that is stored with a key."""
    stored = from_key(key)
    if isinstance(scope, Standing) and isinstance(stored, Standing):
        return stored.organization_id == scope.organization_id
    return stored == scope
