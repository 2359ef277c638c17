"""What parts need before they start."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from local.parts import databases
from local.parts.stack_paths import StackPaths


@pytest.fixture
def site(tmp_path: Path) -> Iterator[StackPaths]:
    found = StackPaths(state=tmp_path / "state", ports={"postgres": 1}, host="x")
    yield found
    shutil.rmtree(found.postgres_folder.parent, ignore_errors=True)


def test_a_new_stack_does_not_take_over_a_database_that_no_password_opens(site: StackPaths) -> None:
    version = site.postgres_folder / "PG_VERSION"

    def leave() -> None:
        version.parent.mkdir(parents=True, exist_ok=True)
        version.touch()

    leave()
    site.bootstrap_secrets()
    assert not version.exists()
    leave()
    site.bootstrap_secrets()
    assert version.exists()


def test_an_initdb_that_was_cut_off_is_done_again(
    site: StackPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    def cut_off(_programs: Path, folder: Path, *_: object) -> None:
        (folder / "PG_VERSION").touch()
        raise TimeoutError

    site.bootstrap_secrets()
    prepare = databases.postgres(site).prepare
    with monkeypatch.context() as patch:
        patch.setattr(databases, "_initdb", cut_off)
        with pytest.raises(TimeoutError):
            prepare()
    prepare()
    assert (site.postgres_folder / "global/pg_control").exists()
