"""What a service contributes to `python -m services recover`, which follows a restore (ADR 71)."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import datetime


@dataclass(frozen=True, kw_only=True)
class Restore:
    """The restore that is being recovered.

    Attributes:
        id: Identifies the restore. It is the same in every attempt of the recovery.
        target: The point in time of the restored data.
        is_drill: Whether the installation is a drill, which never opens.
        archive_end: The latest time that the repository could restore, if the restore recorded it.
    """

    id: str
    target: datetime
    is_drill: bool = False
    archive_end: datetime | None = None


@dataclass(frozen=True, kw_only=True)
class Finding:
    """One item of the recovery report. It must not contain names or email addresses.

    Attributes:
        kind: A short lower-case phrase, such as ``account re-created``. The report counts by kind.
        subject: The ID of the affected record. Findings with the same kind and subject are merged.
        detail: A sentence for the administrator.
        blocks_opening: Whether the installation must stay fenced. The next attempt discards such
            findings, so a hook reports them for as long as they apply.
    """

    kind: str
    subject: str
    detail: str = ""
    blocks_opening: bool = False


Report = Callable[[Finding], Awaitable[None]]
Hook = Callable[[Restore, Report], Awaitable[None]]


@dataclass(frozen=True, kw_only=True)
class RestoreHooks:
    """A service's recovery steps, in the order in which they run.

    Hooks must be idempotent. An exception fails the attempt, and the next attempt runs every hook
    again. All messages and intents are processed between two steps.

    Attributes:
        jobs: Names of the service's jobs that may run while the installation is fenced. They must
            not send email or push messages, or write to the payment provider.
        intents: Kinds of intents to complete before opening, besides erasures and chunked jobs.
            Their handlers must not call another service.
        replaced_keys: Names of the shared keys to generate again.
        before_messages: Runs before any job or consumer starts.
        match_accounts: Matches Keycloak accounts with profiles.
        reconcile_payments: Applies what happened at the payment provider after the target.
        reapply_erasures: Erases the accounts that were deleted after the target.
        reapply_revocations: Revokes the credentials that were replaced after the target.
        invalidate_cursors: Makes clients resynchronize, and skips the numbers that they have seen.
        check_invariants: Reports the findings that block opening.
    """

    jobs: Sequence[str] = ()
    intents: Sequence[str] = ()
    replaced_keys: Sequence[str] = ()
    before_messages: Hook | None = None
    match_accounts: Hook | None = None
    reconcile_payments: Hook | None = None
    reapply_erasures: Hook | None = None
    reapply_revocations: Hook | None = None
    invalidate_cursors: Hook | None = None
    check_invariants: Hook | None = None


NO_HOOKS = RestoreHooks()


def in_order(hooks: Sequence[Hook]) -> Hook | None:
    """Combine hooks into one, or return None if there are none."""

    async def run(restore: Restore, report: Report) -> None:
        for hook in hooks:
            await hook(restore, report)

    return run if hooks else None
