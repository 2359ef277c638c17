"""Writes security events to the log. docs/security-logging.md lists them."""

from services.kit.runtime import logs

log = logs.get("security")


def event(name: str, *, account_id: str | None, **fields: object) -> None:
    """Log a security event. It is never sampled, and ``LOG_LEVEL=warning`` keeps it.

    Args:
        name: A short lower-case phrase, such as ``sign-in failed``.
        account_id: The user ID of the account, or ``None`` if no account is known.
        **fields: IDs and codes. Never pass a username, an email address or a secret.
    """
    log.warning(name, account_id=account_id, **fields)
