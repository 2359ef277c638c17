"""Timestamps in the RFC 3339 format that Kubernetes uses."""

from datetime import UTC, datetime


def timestamp() -> str:
    """Return the current UTC time in RFC 3339 format with second precision."""
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def age(moment: str) -> float:
    """Return the seconds elapsed since an RFC 3339 timestamp."""
    return (datetime.now(UTC) - datetime.fromisoformat(moment)).total_seconds()
