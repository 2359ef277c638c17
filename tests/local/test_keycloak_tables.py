"""The cache of Keycloak's database schema."""

import dataclasses
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from local.components import keycloak_tables
from local.components.keycloak_tables import Database
from servers import Servers

COLUMNS = """SELECT table_name, column_name, data_type, is_nullable, column_default
    FROM information_schema.columns WHERE table_schema = 'public' ORDER BY 1, 2"""
INDEXES = "SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1"


@pytest.fixture
def keycloak_db(with_realm: Servers) -> Database:
    paths = with_realm.setup.paths
    return Database(port=paths.ports["postgres"], **paths.secret("postgres-keycloak"))


@pytest.fixture
def empty_db(keycloak_db: Database) -> Iterator[Database]:
    keycloak_db.run("createdb", "new")
    yield dataclasses.replace(keycloak_db, name="new")
    keycloak_db.run("dropdb", "new")


def test_restored_schema_matches_keycloak_database(
    keycloak_db: Database, empty_db: Database
) -> None:
    empty_db.restore()
    for query in (COLUMNS, INDEXES):
        rows = empty_db.run("psql", "--command", query)
        assert rows == keycloak_db.run("psql", "--command", query)
        assert "realm" in rows
    empty_db.restore()


def test_schema_cache_contains_only_migration_log_rows(keycloak_db: Database) -> None:
    keycloak_db.save_schema()
    dump = keycloak_tables.cache_file().read_text()
    rows_of = re.findall(r"^(?:COPY|INSERT INTO) (\S+)", dump, re.MULTILINE)
    assert rows_of == [f"public.{keycloak_tables.MIGRATION_LOG_TABLE}"]


def test_corrupt_schema_cache_is_discarded_and_rebuilt(
    keycloak_db: Database, empty_db: Database, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(keycloak_tables, "cache_file", lambda: tmp_path / "tables.sql")
    keycloak_tables.cache_file().write_text("CREATE TABLE half (id int); CREATE TABL")
    empty_db.restore()
    assert empty_db.run("psql", "--tuples-only", "--command", keycloak_tables.ANY_TABLE) == ""
    keycloak_db.save_schema()
    empty_db.restore()
    assert empty_db.run("psql", "--tuples-only", "--command", keycloak_tables.ANY_TABLE)


async def test_keycloak_probe_succeeds_when_schema_cannot_be_cached(
    keycloak_db: Database, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(
        keycloak_tables, "cache_file", lambda: tmp_path / "no folder" / "tables.sql"
    )

    async def healthy() -> None:
        """Simulate a successful readiness probe."""

    with pytest.raises(OSError, match="no folder"):
        keycloak_db.save_schema()
    await keycloak_db.with_schema_caching(healthy)()


@pytest.mark.parametrize(
    ("left", "stays"),
    [("", False), ("CREATE TABLE realm (id int)", False), ("SELECT 1 INTO realm", True)],
)
def test_restore_drops_existing_tables_unless_a_realm_exists(
    empty_db: Database, left: str, *, stays: bool
) -> None:
    empty_db.run("psql", "--command", f"CREATE TABLE half_made (id int); {left}")
    empty_db.restore()
    assert ("half_made" in empty_db.run("psql", "--command", COLUMNS)) == stays
