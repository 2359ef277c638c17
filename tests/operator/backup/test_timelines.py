"""Which installation may write to a repository, and what a reclaim excludes."""

import pytest

from eventonight_operator.backup.catalogue import DAY, Catalogue, Snapshot
from eventonight_operator.backup.errors import BackupError, ConflictError
from eventonight_operator.backup.timelines import Lineage

LIVE = Lineage("000001-live")
COPY = Lineage("000002-copy", LIVE.timeline, previous_end=100)
FRESH = Lineage("000001-new")
LATER = 1_000


def oplog(lineage: Lineage, end: int) -> Snapshot:
    timeline = lineage.timeline
    return Snapshot(
        id=f"{end}{timeline}",
        kind="oplog",
        timeline=timeline,
        sequence=end,
        start=0,
        end=end,
        name=timeline,
        interval=60,
    )


def test_restored_installation_takes_over_only_after_two_silent_intervals() -> None:
    catalogue = Catalogue([oplog(LIVE, 100)])
    with pytest.raises(BackupError, match="checking that the previous installation has stopped"):
        COPY.check_writable(catalogue, now=219)
    COPY.check_writable(catalogue, now=220)


def test_copy_is_rejected_if_original_wrote_after_restore_even_if_it_is_silent_now() -> None:
    with pytest.raises(ConflictError, match="backup reclaim"):
        COPY.check_writable(Catalogue([oplog(LIVE, 101)]), LATER)


def test_new_installation_can_neither_write_nor_reclaim() -> None:
    catalogue = Catalogue([oplog(LIVE, 100)])
    with pytest.raises(ConflictError, match="Restore from it"):
        FRESH.check_writable(catalogue, LATER)
    with pytest.raises(ConflictError, match="Restore from it"):
        FRESH.reclaimed(catalogue)


def test_reclaim_excludes_copy_until_it_expires_and_can_be_undone() -> None:
    snapshots = [oplog(LIVE, 100), oplog(COPY, 300)]
    with pytest.raises(ConflictError, match="backup reclaim"):
        LIVE.check_writable(Catalogue(snapshots), LATER)

    reclaimed = Catalogue(snapshots, LIVE.reclaimed(Catalogue(snapshots)))
    LIVE.check_writable(reclaimed, LATER)
    with pytest.raises(ConflictError):
        COPY.check_writable(reclaimed, LATER)
    assert reclaimed.snapshots == snapshots[:1]
    assert reclaimed.expired(LATER, retention_days=1) == []
    assert reclaimed.expired(LATER + DAY, retention_days=1) == snapshots[1:]

    undone = Catalogue(snapshots, COPY.reclaimed(reclaimed))
    COPY.check_writable(undone, LATER)
    assert undone.snapshots == snapshots


def test_rejected_restore_can_reclaim_and_is_replaced_by_later_restore() -> None:
    snapshots = [oplog(LIVE, 200)]
    exclusions = COPY.reclaimed(Catalogue(snapshots))
    COPY.check_writable(Catalogue(snapshots, exclusions), LATER)

    snapshots += [oplog(COPY, 300), oplog(Lineage("000003-recovered"), 400)]
    with pytest.raises(ConflictError):
        COPY.check_writable(Catalogue(snapshots, exclusions), LATER)
