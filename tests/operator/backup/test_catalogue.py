"""Restorable windows, restore plans and retention, computed from snapshot metadata."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from eventonight_operator.backup.catalogue import DAY, HOUR, Catalogue, Kind, Snapshot
from eventonight_operator.backup.errors import RejectedError
from eventonight_operator.spec.update import UpdateRecord


def snapshot(kind: Kind, start: int, end: int, **fields: Any) -> Snapshot:
    name = f"{kind}-{start}"
    default = Snapshot(
        id=f"{name}-{end}", kind=kind, timeline="1", sequence=end, start=start, end=end, name=name
    )
    return replace(default, **fields)


def daily_history(days: int, base_days: set[int]) -> list[Snapshot]:
    return [
        *(snapshot("oplog", day * DAY, (day + 1) * DAY) for day in range(days)),
        *(snapshot("postgres", day * DAY, day * DAY + 60, sequence=day) for day in range(days)),
        *(snapshot("base", day * DAY + HOUR, day * DAY + 2 * HOUR) for day in base_days),
    ]


def after_retention(catalogue: Catalogue, now: int, days: int = 14) -> Catalogue:
    expired = catalogue.expired(now, days)
    return Catalogue(stored for stored in catalogue.snapshots if stored not in expired)


WITH_GAP = Catalogue(
    [
        snapshot("oplog", 100, 300),
        snapshot("base", 110, 120),
        snapshot("base", 200, 220),
        snapshot("oplog", 400, 500, chain="second", follows_gap=True),
        snapshot("base", 410, 420, chain="second"),
    ]
)


@pytest.mark.parametrize(
    ("target", "reason"),
    [
        (109, "before the oldest backup"),
        (119, "during a base backup"),
        (301, "in a gap"),
        (415, "during a base backup"),
        (501, "after the end of the archive"),
    ],
)
def test_plan_target_outside_windows_is_rejected(target: int, reason: str) -> None:
    with pytest.raises(RejectedError, match=f"targetTime: is {reason}"):
        WITH_GAP.plan(target)


@pytest.mark.parametrize(
    ("target", "base_start"), [(120, 110), (219, 110), (220, 200), (300, 200), (None, 410)]
)
def test_plan_uses_newest_base_that_ended_by_target(target: int | None, base_start: int) -> None:
    assert WITH_GAP.plan(target).base.start == base_start


def test_base_without_oplog_of_its_duration_is_not_restorable() -> None:
    catalogue = Catalogue([snapshot("oplog", 100, 119), snapshot("base", 110, 120)])
    with pytest.raises(RejectedError, match="no completed backup"):
        catalogue.plan(None)


def test_window_ends_at_missing_segment() -> None:
    segments = [snapshot("oplog", 100, 200), snapshot("oplog", 300, 400)]
    catalogue = Catalogue([snapshot("base", 110, 120), *segments])
    assert catalogue.windows()[-1].end.timestamp() == 200
    assert catalogue.current_bases() == []


@pytest.mark.parametrize("timeline", ["1", "2"], ids=["gap", "restore"])
def test_plan_latest_state_without_current_base_is_rejected(timeline: str) -> None:
    newest = snapshot("oplog", 600, 700, timeline=timeline, chain="third")
    with pytest.raises(RejectedError, match=r"targetTime: is required.*Restorable"):
        Catalogue([*WITH_GAP.snapshots, newest]).plan(None)


def test_plan_takes_credentials_from_last_dump_of_own_and_later_timelines() -> None:
    dumps = [
        snapshot("postgres", end, end, timeline=timeline)
        for timeline, end in [("0", 1), ("1", 110), ("1", 450), ("2", 600), ("2", 700)]
    ]
    plan = Catalogue([*WITH_GAP.snapshots, *dumps]).plan(200)
    assert plan.credential_dumps == [dumps[2], dumps[4]]


def test_gap_is_reported_until_an_hour_after_next_base() -> None:
    assert WITH_GAP.status(419 + HOUR).gap
    assert not WITH_GAP.status(420 + HOUR).gap
    assert Catalogue(WITH_GAP.select("oplog")).status(DAY).gap


def test_retention_after_fifteen_failed_backups_retains_last_good_one() -> None:
    catalogue = after_retention(Catalogue(daily_history(18, {0, 1, 2})), 18 * DAY)
    assert [base.start // DAY for base in catalogue.select("base")] == [2]
    assert catalogue.plan(None).target == 18 * DAY
    assert after_retention(catalogue, 999 * DAY).plan(None) == catalogue.plan(None)


def test_retention_deletes_expired_timeline_completely() -> None:
    current = [
        snapshot("oplog", 20 * DAY, 21 * DAY, timeline="2", chain="second"),
        snapshot("base", 20 * DAY, 20 * DAY + 9, timeline="2", chain="second"),
    ]
    catalogue = Catalogue([*daily_history(2, {0}), snapshot("images", 1, 1), *current])
    assert after_retention(catalogue, 21 * DAY).snapshots == Catalogue(current).snapshots


def test_retention_deletes_superseded_snapshot_after_an_hour() -> None:
    older = snapshot("oplog", 100, 160)
    catalogue = Catalogue([older, snapshot("oplog", 100, 220)])
    assert catalogue.expired(220 + HOUR, 14) == []
    assert catalogue.expired(221 + HOUR, 14) == [older]


@given(st.sets(st.integers(1, 29)), st.integers(16 * DAY, 30 * DAY))
def test_retention_preserves_every_plan_in_its_period(base_days: set[int], target: int) -> None:
    catalogue = Catalogue(daily_history(30, {0, *base_days}))
    assert after_retention(catalogue, 30 * DAY).plan(target) == catalogue.plan(target)


def test_postgres_dump_covers_target_before_and_after_thinning() -> None:
    dumps = [snapshot("postgres", 600 * n, 600 * n + 60, sequence=n) for n in range(4)]
    catalogue = Catalogue([snapshot("oplog", 0, DAY), snapshot("base", 1, 2), *dumps])
    assert catalogue.plan(600).postgres == dumps[0]
    assert catalogue.plan(601).postgres == dumps[1]
    thinned = after_retention(catalogue, 2 * DAY)
    assert thinned.select("postgres") == [dumps[0], dumps[3]]
    assert thinned.plan(601).postgres == dumps[3]


def test_retention_retains_last_backup_with_all_stores() -> None:
    partial = snapshot("base", 2 * DAY, 2 * DAY + HOUR, failing_stores=("images",))
    catalogue = after_retention(Catalogue([*daily_history(18, {0, 1}), partial]), 18 * DAY)
    assert [base.start // DAY for base in catalogue.select("base")] == [1, 2]


def failed(version: str, running: str = "") -> UpdateRecord:
    return UpdateRecord(
        version=running, failed_version=version, failure="crashed", skipped_versions=(version,)
    )


UPDATES = [
    snapshot("base", 0, 10),
    snapshot("oplog", 0, 100, version="1.0.0"),
    snapshot("oplog", 100, 200, version="1.0.1", updates=UpdateRecord(version="1.0.0")),
    snapshot("oplog", 200, 300, version="1.0.0", updates=failed("1.0.1")),
    snapshot("oplog", 300, 400, version="1.0.2", updates=UpdateRecord(version="1.0.2")),
]


@pytest.mark.parametrize(
    ("target", "release"), [(50, (1, 0, 0)), (150, (1, 0, 0)), (None, (1, 0, 2))]
)
def test_plan_has_promoted_release_of_target_and_failures_of_whole_archive(
    target: int | None, release: tuple[int, ...]
) -> None:
    plan = Catalogue(UPDATES).plan(target)
    assert (plan.release, plan.updates) == (release, failed("1.0.1"))


@pytest.mark.parametrize(("timeline", "release"), [("1", (1, 0, 0)), ("2", (1, 0, 2))])
def test_plan_uses_later_older_release_only_if_it_ran_on_the_same_data(
    timeline: str, release: tuple[int, ...]
) -> None:
    older = snapshot("oplog", 400, 500, version="1.0.0", timeline=timeline, chain=timeline)
    assert Catalogue([*UPDATES, older]).plan(350).release == release


def test_plan_forgets_failure_of_release_that_passed_a_retry() -> None:
    retried = snapshot("oplog", 300, 400, version="1.0.1")
    assert Catalogue([*UPDATES[:-1], retried]).plan(50).updates == UpdateRecord()
