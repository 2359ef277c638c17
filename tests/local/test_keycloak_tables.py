"""What is kept of Keycloak's database for the next stack: all tables, and nobody's rows."""

import dataclasses
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from local.parts import keycloak_tables
from local.parts.keycloak_tables import Database
from servers import Servers

COLUMNS = """SELECT table_name, column_name, data_type, is_nullable, column_default
    FROM information_schema.columns WHERE table_schema = 'public' ORDER BY 1, 2"""
INDEXES = "SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1"


@pytest.fixture
def keycloaks(with_realm: Servers) -> Database:
    site = with_realm.setup.site
    return Database(port=site.ports["postgres"], **site.secret("postgres-keycloak"))


@pytest.fixture
def new(keycloaks: Database) -> Iterator[Database]:
    keycloaks.run("createdb", "new")
    yield dataclasses.replace(keycloaks, name="new")
    keycloaks.run("dropdb", "new")


def test_a_new_database_gets_the_tables_that_keycloak_made(
    keycloaks: Database, new: Database
) -> None:
    new.restore()
    for question in (COLUMNS, INDEXES):
        found = new.run("psql", "--command", question)
        assert found == keycloaks.run("psql", "--command", question)
        assert "realm" in found
    new.restore()


def test_only_the_log_of_steps_keeps_its_rows(keycloaks: Database) -> None:
    keycloaks.keep()
    kept = keycloak_tables.kept().read_text()
    rows_of = re.findall(r"^(?:COPY|INSERT INTO) (\S+)", kept, re.MULTILINE)
    assert rows_of == [f"public.{keycloak_tables.STEPS}"]


def test_kept_tables_that_cannot_be_read_are_made_anew(
    keycloaks: Database, new: Database, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(keycloak_tables, "kept", lambda: tmp_path / "tables.sql")
    keycloak_tables.kept().write_text("CREATE TABLE half (id int); CREATE TABL")
    new.restore()
    assert new.run("psql", "--tuples-only", "--command", keycloak_tables.ANY_TABLE) == ""
    keycloaks.keep()
    new.restore()
    assert new.run("psql", "--tuples-only", "--command", keycloak_tables.ANY_TABLE)


async def test_keycloak_is_healthy_where_its_tables_cannot_be_kept(
    keycloaks: Database, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(keycloak_tables, "kept", lambda: tmp_path / "no folder" / "tables.sql")

    async def healthy() -> None:
        """Keycloak answers."""

    with pytest.raises(OSError, match="no folder"):
        keycloaks.keep()
    await keycloaks.kept_when(healthy)()


@pytest.mark.parametrize(
    ("left", "stays"),
    [("", False), ("CREATE TABLE realm (id int)", False), ("SELECT 1 INTO realm", True)],
)
def test_what_a_killed_first_start_left_goes_unless_it_has_a_realm(
    new: Database, left: str, *, stays: bool
) -> None:
    new.run("psql", "--command", f"CREATE TABLE half_made (id int); {left}")
    new.restore()
    assert ("half_made" in new.run("psql", "--command", COLUMNS)) == stays
