"""Initialization of the local PostgreSQL data directory."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from local.components import databases
from local.state.stack_paths import StackPaths


@pytest.fixture
def paths(tmp_path: Path) -> Iterator[StackPaths]:
    stack_paths = StackPaths(state=tmp_path / "state", ports={"postgres": 1}, host="x")
    yield stack_paths
    shutil.rmtree(stack_paths.postgres_folder.parent, ignore_errors=True)


def test_new_stack_deletes_leftover_postgres_data(paths: StackPaths) -> None:
    version = paths.postgres_folder / "PG_VERSION"

    def create_data() -> None:
        version.parent.mkdir(parents=True, exist_ok=True)
        version.touch()

    create_data()
    paths.bootstrap_secrets()
    assert not version.exists()
    create_data()
    paths.bootstrap_secrets()
    assert version.exists()


def test_interrupted_initdb_is_repeated(paths: StackPaths, monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted_initdb(_programs: Path, folder: Path, *_: object) -> None:
        (folder / "PG_VERSION").touch()
        raise TimeoutError

    paths.bootstrap_secrets()
    prepare = databases.postgres(paths).prepare
    with monkeypatch.context() as patch:
        patch.setattr(databases, "_initdb", interrupted_initdb)
        with pytest.raises(TimeoutError):
            prepare()
    prepare()
    assert (paths.postgres_folder / "global/pg_control").exists()
