"""Converts Keycloak records for a user's data export. Credential secrets are never included."""

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from services.kit.runtime.clock import instant_text

Row = Mapping[str, Any]


def account(row: Row, groups: list[Row], roles: Row) -> dict[str, Any]:
    """Return the exported fields of a Keycloak account, with its groups and roles."""
    return {
        "subject": row["id"],
        "username": row.get("username"),
        "email": row.get("email"),
        "emailVerified": row.get("emailVerified", False),
        "firstName": row.get("firstName"),
        "lastName": row.get("lastName"),
        "enabled": row.get("enabled"),
        "createdAt": _timestamp(row.get("createdTimestamp")),
        "notBefore": _timestamp(1000 * (row.get("notBefore") or 0)),
        "requiredActions": row.get("requiredActions", []),
        "attributes": row.get("attributes", {}),
        "groups": [entry["path"] for entry in groups],
        "roles": [entry["name"] for entry in roles.get("realmMappings", [])],
    }


def credential(row: Row) -> dict[str, Any]:
    """Return a credential's type, label and creation time."""
    return {
        "type": row.get("type"),
        "label": row.get("userLabel"),
        "createdAt": _timestamp(row.get("createdDate")),
    }


def session(row: Row) -> dict[str, Any]:
    """Return a login session's IP address, timestamps and OAuth clients for the data export."""
    return {
        "id": row.get("id"),
        "address": row.get("ipAddress"),
        "startedAt": _timestamp(row.get("start")),
        "lastUsedAt": _timestamp(row.get("lastAccess")),
        "rememberMe": row.get("rememberMe", False),
        "clients": sorted(row.get("clients", {}).values()),
    }


def consent(row: Row) -> dict[str, Any]:
    """Return the scopes that the user granted to an OAuth client."""
    return {
        "client": row.get("clientId"),
        "scopes": row.get("grantedClientScopes", []),
        "createdAt": _timestamp(row.get("createdDate")),
        "changedAt": _timestamp(row.get("lastUpdatedDate")),
    }


def linked_account(row: Row) -> dict[str, Any]:
    """Return the exported fields of a linked identity provider account."""
    return {
        "provider": row.get("identityProvider"),
        "subject": row.get("userId"),
        "username": row.get("userName"),
    }


def _timestamp(milliseconds: int | None) -> str | None:
    return instant_text(datetime.fromtimestamp(milliseconds / 1000, UTC)) if milliseconds else None
