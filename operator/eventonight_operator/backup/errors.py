"""Errors of backups and restores."""

MAX_MESSAGE_LENGTH = 800


class BackupError(Exception):
    """An operation failed, and a retry may succeed."""


class RejectedError(BackupError):
    """A request or setting is invalid, so a retry cannot succeed. The message names the field."""


class NewerReleaseError(RejectedError):
    """A backup needs a newer release than the one that would run."""

    def __init__(self, required: str, running: str) -> None:
        super().__init__(
            f"version: release {required} wrote this backup, but the installation runs {running}."
        )
        self.required = required


class ConflictError(RejectedError):
    """Another installation owns the repository."""


def describe(error: BaseException) -> str:
    """Return a message that is short enough for a status field or a termination message."""
    if isinstance(error, BaseExceptionGroup):
        return describe(error.exceptions[0])
    message = str(error) if isinstance(error, BackupError) else f"{type(error).__name__}: {error}"
    return message[:MAX_MESSAGE_LENGTH]
