"""Computes restorable windows, restore plans and retention from the snapshots' metadata.

Times are Unix seconds. A restore to time T contains the writes committed before that second.
A *timeline* is the history of one installation, and each restore starts a new one. A *chain* is a
part of a timeline whose oplog has no gap. A chain is stored as consecutive *segments*.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC, datetime
from itertools import groupby, pairwise
from typing import Literal

import msgspec

from eventonight_operator.backup.api import Status, Window
from eventonight_operator.backup.errors import RejectedError
from eventonight_operator.spec.update import MAX_SKIPPED, UpdateRecord

HOUR = 3600
DAY = 24 * HOUR
MAX_WINDOWS = 20

Kind = Literal["base", "oplog", "postgres", "images"]


class Snapshot(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The metadata of a restic snapshot.

    Args:
        id: The ID that restic assigned.
        kind: What the snapshot contains.
        timeline: The timeline. Later timelines sort after earlier ones.
        sequence: Numbers the snapshots of one kind within a timeline.
        start: Start of the MongoDB dump or oplog segment. For PostgreSQL, the last time at which
            the previous dump was known to be current.
        end: The time up to which the snapshot contains all changes.
        chain: The chain of a base backup or segment.
        name: Name of the base backup or segment, or fingerprint of the PostgreSQL dump.
        positions: Oplog position of each database before a base backup, or after a segment.
        follows_gap: Whether the chain was started because oplog entries were lost.
        interval: Seconds until the agent's next pass, or 0 if ``create`` wrote the segment.
        failing_stores: The stores whose archiving failed or lagged during a segment or base backup.
        version: The release that wrote the snapshot.
        updates: The state of automatic updates during a segment.
    """

    id: str = ""
    kind: Kind
    timeline: str
    sequence: int
    start: int
    end: int
    chain: str = ""
    name: str = ""
    positions: dict[str, int] = msgspec.field(default_factory=dict)
    follows_gap: bool = False
    interval: int = 0
    failing_stores: tuple[str, ...] = ()
    version: str = ""
    updates: UpdateRecord = UpdateRecord()

    @property
    def release(self) -> tuple[int, ...]:
        """The release that the installation ran, disregarding a rollout that was in progress."""
        return release_numbers(self.updates.version or self.version)


class Exclusions(msgspec.Struct, frozen=True, kw_only=True):
    """The repository's record of the snapshots that restores must not use.

    Args:
        sequence: Numbers the records. Only the newest applies.
        owner: The timeline of the installation that last reclaimed the repository.
        timelines: The timelines that lost the repository to its owner.
        damaged: The IDs of the snapshots whose data is missing.
    """

    sequence: int = 0
    owner: str = ""
    timelines: frozenset[str] = frozenset()
    damaged: frozenset[str] = frozenset()

    def excludes(self, snapshot: Snapshot) -> bool:
        """Return whether the snapshot is damaged or belongs to an excluded timeline."""
        return snapshot.timeline in self.timelines or snapshot.id in self.damaged


NO_EXCLUSIONS = Exclusions()


class Plan(msgspec.Struct, frozen=True, kw_only=True):
    """The snapshots that restore one target.

    The erasure log and the members' credentials always come from the newest snapshots.
    `credential_dumps` has the last dump of the target's timeline and of each later one, because
    an account can be missing from a timeline that was restored to before its registration.
    `release` is the oldest release that is known to work with the data. `updates` has the
    failures of the whole archive, including those after the target.
    """

    target: int
    base: Snapshot
    segments: list[Snapshot]
    postgres: Snapshot | None
    images: Snapshot | None
    newest_oplog: Snapshot
    credential_dumps: list[Snapshot]
    release: tuple[int, ...]
    updates: UpdateRecord

    @property
    def warning(self) -> str:
        """A message about the stores that were not being archived at the target, if any."""
        stores = " and ".join(self.segments[-1].failing_stores)
        if not stores:
            return ""
        return f"{stores}: archiving failed or lagged at the target, so data may be older or newer"


def release_numbers(version: str) -> tuple[int, ...]:
    """Return the major, minor and patch numbers of a version, or nothing for other text."""
    match = re.match(r"([0-9]{1,9})\.([0-9]{1,9})\.([0-9]{1,9})", version)
    return tuple(map(int, match.groups())) if match else ()


def as_datetime(seconds: float) -> datetime:
    """Convert Unix seconds to UTC."""
    return datetime.fromtimestamp(seconds, UTC)


class Catalogue:
    """The snapshots of a repository at one moment.

    Attributes:
        stored: All snapshots.
        snapshots: The snapshots that are not excluded, oldest first.
    """

    def __init__(
        self, snapshots: Iterable[Snapshot] = (), exclusions: Exclusions = NO_EXCLUSIONS
    ) -> None:
        self.exclusions = exclusions
        self.stored = sorted(
            snapshots, key=lambda snapshot: (snapshot.timeline, snapshot.sequence, snapshot.end)
        )
        self.snapshots = [snapshot for snapshot in self.stored if not exclusions.excludes(snapshot)]
        # Each snapshot of a segment contains the earlier ones, so only the last is needed.
        segments = {snapshot.name: snapshot for snapshot in self.select("oplog")}
        self._segments = sorted(segments.values(), key=lambda segment: segment.start)
        # A dump is inconsistent until the oplog of its whole duration has been archived.
        self.usable_bases = [
            base for base in self.select("base") if self._window_end(base) >= base.end
        ]

    @property
    def timeline(self) -> str:
        """The newest timeline, or an empty string if the repository is empty."""
        return self.snapshots[-1].timeline if self.snapshots else ""

    @property
    def damaged(self) -> list[Snapshot]:
        """The snapshots whose data is missing."""
        return [snapshot for snapshot in self.stored if snapshot.id in self.exclusions.damaged]

    def select(self, kind: Kind, timeline: str | None = None) -> list[Snapshot]:
        """Return the snapshots of a kind, oldest first."""
        return [
            snapshot
            for snapshot in self.snapshots
            if snapshot.kind == kind and timeline in (None, snapshot.timeline)
        ]

    def newest(self, kind: Kind, timeline: str | None = None) -> Snapshot | None:
        """Return the newest snapshot of a kind."""
        return next(reversed(self.select(kind, timeline)), None)

    def next_sequence(self, kind: Kind, timeline: str) -> int:
        """Return the sequence number for a new snapshot."""
        sequences = (
            snapshot.sequence
            for snapshot in self.stored
            if (snapshot.kind, snapshot.timeline) == (kind, timeline)
        )
        return max(sequences, default=0) + 1

    def current_bases(self) -> list[Snapshot]:
        """Return the base backups from which the end of the archive can be restored."""
        oplog = self.newest("oplog")
        return [base for base in self.usable_bases if oplog in self._segments_after(base)]

    def oldest_time(self, default: int) -> int:
        """Return a time that precedes every present and future restore target."""
        snapshots = (*self.select("base"), *self._segments)
        return min((snapshot.start for snapshot in snapshots), default=default)

    def windows(self) -> list[Window]:
        """Return the restorable periods, oldest first."""
        windows: list[Window] = []
        for base in sorted(self.usable_bases, key=lambda base: base.end):
            window = Window(as_datetime(base.end), as_datetime(self._window_end(base)))
            if windows and window.start <= windows[-1].end:
                previous = windows.pop()
                window = Window(previous.start, max(previous.end, window.end))
            windows.append(window)
        return windows

    def describe_windows(self) -> str:
        """Return the last restorable periods as text."""
        periods = [f"{window.start:%FT%TZ} to {window.end:%FT%TZ}" for window in self.windows()]
        return ", ".join(periods[-5:]) or "none"

    def status(self, now: float, error: str = "") -> Status:
        """Summarize the repository. A closed gap is reported for an hour, so that alerts fire."""
        oplog = self.newest("oplog")
        is_gap_recent = all(now < base.end + HOUR for base in self.current_bases())
        return Status(
            windows=self.windows()[-MAX_WINDOWS:],
            last_backup_time=as_datetime(self.usable_bases[-1].end) if self.usable_bases else None,
            last_archive_time=as_datetime(oplog.end) if oplog else None,
            gap=oplog is not None and oplog.follows_gap and is_gap_recent,
            error=error,
        )

    def plan(self, target: int | None) -> Plan:
        """Select the snapshots for a target, or for the latest state.

        Raises:
            RejectedError: The target is outside the restorable windows, or no base backup
                leads to the latest state.
        """
        if not self.usable_bases:
            raise RejectedError("repository: contains no completed backup")
        if target is None:
            target = self._latest_target()
        bases = [base for base in self.usable_bases if base.end <= target <= self._window_end(base)]
        if not bases:
            raise RejectedError(self._rejection_message(target))
        base = bases[-1]
        segments = [segment for segment in self._segments_after(base) if segment.start < target]
        return Plan(
            target=target,
            base=base,
            segments=segments,
            postgres=self._postgres_dump(base.timeline, target),
            images=self.newest("images", base.timeline),
            newest_oplog=self.select("oplog")[-1],
            credential_dumps=self._credential_dumps(base.timeline),
            # If the installation later returned to an older release, that one works too.
            release=min(segments[-1].release, self.select("oplog", base.timeline)[-1].release),
            updates=self._failed_updates(),
        )

    def expired(self, now: int, retention_days: int) -> list[Snapshot]:
        """Return the snapshots that no target in the retention period needs.

        The last usable base backup, the last one with all stores, and their oplog never expire.
        """
        cutoff = now - retention_days * DAY
        horizon = self._horizon(cutoff)
        expired = [base for base in self.select("base") if base.start < horizon]
        expired += [
            old for old in self.stored if self.exclusions.excludes(old) and old.end < cutoff
        ]
        expired += [oplog for oplog in self.select("oplog")[:-1] if oplog.end < horizon]
        expired += self._superseded(now)
        live_timelines = {segment.timeline for segment in self._segments if segment.end >= horizon}
        for timeline, snapshots in groupby(self.snapshots, lambda snapshot: snapshot.timeline):
            if timeline in live_timelines or timeline == self.timeline:
                expired += _expired_dumps(self.select("postgres", timeline), horizon, now)
            else:
                expired += snapshots
        return list({snapshot.id: snapshot for snapshot in expired}.values())

    def _latest_target(self) -> int:
        """Return the end of the archive. An earlier time would silently discard later orders."""
        if bases := self.current_bases():
            return self._window_end(bases[-1])
        raise RejectedError(
            "targetTime: is required, because no base backup has completed since the last gap or "
            f"restore. Restorable: {self.describe_windows()}"
        )

    def _failed_updates(self) -> UpdateRecord:
        """Merge all records, because a record omits the failures below its running release."""
        skipped: list[str] = []
        failed = UpdateRecord()
        for snapshot in self.select("oplog"):
            updates = snapshot.updates
            # A version that ran later has passed a retry.
            earlier = [other for other in skipped if release_numbers(other) != snapshot.release]
            skipped = list(dict.fromkeys([*earlier, *updates.skipped_versions]))
            failed = updates if updates.failed_version else failed
        if failed.failed_version not in skipped:
            failed = UpdateRecord()
        return msgspec.structs.replace(
            failed, version="", skipped_versions=tuple(skipped[-MAX_SKIPPED:])
        )

    def _credential_dumps(self, first_timeline: str) -> list[Snapshot]:
        last_dumps = {dump.timeline: dump for dump in self.select("postgres")}
        return [dump for dump in last_dumps.values() if dump.timeline >= first_timeline]

    def _horizon(self, cutoff: int) -> int:
        """Return the start of the oldest data that is needed for targets since `cutoff`."""
        if not self.usable_bases:
            return 0
        recent = [base for base in self.usable_bases if base.end > cutoff]
        covering = [
            base for base in self.usable_bases if base.end <= cutoff <= self._window_end(base)
        ]
        complete = [base for base in self.usable_bases if not base.failing_stores]
        retained = [*covering[-1:], *recent, *complete[-1:], self.usable_bases[-1]]
        return min(cutoff, *(base.start for base in retained))

    def _superseded(self, now: int) -> Iterator[Snapshot]:
        """Yield replaced cumulative snapshots, after an hour in which a restore may read them."""
        series = defaultdict(list)
        for snapshot in (*self.select("oplog"), *self.select("images")):
            series[snapshot.kind, snapshot.timeline, snapshot.name].append(snapshot)
        for snapshots in series.values():
            yield from (older for older, newer in pairwise(snapshots) if newer.end < now - HOUR)

    def _segments_after(self, base: Snapshot) -> list[Snapshot]:
        """Return the consecutive segments from the start of a base backup onwards."""
        segments = []
        end = base.start
        for segment in self._segments:
            if segment.chain == base.chain and segment.start <= end <= segment.end:
                segments.append(segment)
                end = segment.end
        return segments

    def _window_end(self, base: Snapshot) -> int:
        return max((segment.end for segment in self._segments_after(base)), default=0)

    def _postgres_dump(self, timeline: str, target: int) -> Snapshot | None:
        """Return the oldest dump that contains all changes before the target, or the newest."""
        dumps = self.select("postgres", timeline)
        for dump, successor in pairwise(dumps):
            is_consecutive = successor.sequence == dump.sequence + 1
            if target <= (successor.start if is_consecutive else dump.end):
                return dump
        return dumps[-1] if dumps else None

    def _rejection_message(self, target: int) -> str:
        windows = self.windows()
        if target > windows[-1].end.timestamp():
            reason = "is after the end of the archive"
        elif any(base.start <= target < base.end for base in self.usable_bases):
            reason = "is during a base backup, and no earlier backup covers it"
        elif target < windows[0].start.timestamp():
            reason = "is before the oldest backup"
        else:
            reason = "is in a gap of the archive"
        return f"targetTime: {reason}. Restorable: {self.describe_windows()}"


def _expired_dumps(dumps: Sequence[Snapshot], horizon: int, now: int) -> Iterator[Snapshot]:
    """Yield the unneeded PostgreSQL dumps. After a day, each hour retains its first and last."""
    yield from (dump for dump, successor in pairwise(dumps) if successor.start < horizon)
    old_dumps = (dump for dump in dumps if dump.end < now - DAY)
    for _, same_hour in groupby(old_dumps, lambda dump: dump.end // HOUR):
        yield from list(same_hour)[1:-1]
