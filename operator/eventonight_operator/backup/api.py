"""Response types and authentication of the backup agent's HTTP API."""

import hashlib
from datetime import datetime
from functools import lru_cache
from typing import Literal

import msgspec

NO_BACKUP = "no base backup has completed yet"


class Window(msgspec.Struct, frozen=True):
    """A period in which every second is a valid restore target, including both ends."""

    start: datetime
    end: datetime


class Status(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The response to ``GET /status``.

    Args:
        windows: The restorable periods, oldest first.
        last_backup_time: End of the newest restorable base backup.
        last_archive_time: End of the oplog archive.
        gap: Whether the oplog archive recently had a gap.
        error: The first current error, or an empty string.
        conflict: Whether another installation owns the repository.
        loss: The unacknowledged loss of backups, or an empty string. ``None`` until the agent has
            read the repository.
    """

    windows: list[Window]
    last_backup_time: datetime | None = None
    last_archive_time: datetime | None = None
    gap: bool = False
    error: str = ""
    conflict: bool = False
    loss: str | None = None


class BackupStatus(msgspec.Struct, kw_only=True, rename="camel"):
    """The progress of one base backup."""

    name: str
    phase: Literal["Pending", "Running", "Completed", "Failed"] = "Pending"
    message: str = ""
    start_time: datetime | None = None
    completion_time: datetime | None = None


@lru_cache(maxsize=8)
def api_token(repository_password: str) -> str:
    """Derive the agent's bearer token, so that the password itself is never sent."""
    password = repository_password.encode()
    return hashlib.pbkdf2_hmac("sha256", password, b"eventonight backup agent", 100_000).hex()
