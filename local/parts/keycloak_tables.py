"""Keycloak's tables, kept for the next new stack: making them is most of Keycloak's first start.

Of their rows only the log of the steps that made them is kept, so no stack knows another's secrets.
"""

import asyncio
import contextlib
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from local import fetch
from local.parts.probes import Probe

STEPS = "databasechangelog"
ANY_TABLE = "SELECT tablename FROM pg_tables WHERE schemaname = 'public' LIMIT 1"
# A step and its row in the log are committed apart: after a kill between them it fails at each
# start. The first realm is made after the last step, so without one there is nothing to lose.
DROP_UNFINISHED = """DO $$ DECLARE one text; BEGIN
    IF to_regclass('realm') IS NOT NULL THEN
        IF EXISTS (SELECT FROM realm) THEN RETURN; END IF;
    END IF;
    FOR one IN SELECT tablename FROM pg_tables WHERE schemaname = 'public' LOOP
        EXECUTE format('DROP TABLE %I CASCADE', one);
    END LOOP;
END $$"""
TIMEOUT_SECONDS = 60


def kept() -> Path:
    """Return the file of SQL; another version of Keycloak has another one."""
    return fetch.keycloak_home() / "tables.sql"


@dataclass(frozen=True, kw_only=True)
class Database:
    """Keycloak's database on this machine, and whose it is."""

    port: int
    username: str
    password: str
    name: str = "postgres"

    def run(self, program: str, *words: str) -> str:
        """Return what one of PostgreSQL's programs says about it.

        Raises:
            subprocess.CalledProcessError: the program failed.
        """
        done = subprocess.run(
            [str((fetch.postgres_bin() or Path("/usr/bin")) / program), *words],
            env={
                "PGHOST": "127.0.0.1",
                "PGPORT": str(self.port),
                "PGUSER": self.username,
                "PGPASSWORD": self.password,
                "PGDATABASE": self.name,
            },
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=True,
        )
        return done.stdout.strip()

    def restore(self) -> None:
        """Make the tables anew while they hold no realm; if none are kept, Keycloak makes them."""
        options = ("--quiet", "--single-transaction", "--set=ON_ERROR_STOP=1")
        try:
            self.run("psql", "--command", DROP_UNFINISHED)
            if kept().exists() and not self.run("psql", "--tuples-only", "--command", ANY_TABLE):
                self.run("psql", *options, "--file", str(kept()))
        except (OSError, subprocess.SubprocessError):
            kept().unlink(missing_ok=True)

    def keep(self) -> None:
        """Keep the tables that Keycloak has made, unless some are kept."""
        if kept().exists():
            return
        made = self.run("pg_dump", "--schema-only", "--no-owner", "--no-privileges")
        steps = self.run("pg_dump", "--data-only", "--table", STEPS)
        unfinished = kept().with_suffix(f".{os.getpid()}")
        unfinished.write_text(f"{made}\n{steps}\n")
        unfinished.replace(kept())

    def kept_when(self, healthy: Probe) -> Probe:
        """Return a probe that keeps the tables once Keycloak is healthy.

        Where they cannot be kept Keycloak is as healthy, and the next new stack starts slowly.
        """

        async def ready() -> None:
            await healthy()
            with contextlib.suppress(OSError, subprocess.SubprocessError):
                await asyncio.to_thread(self.keep)

        return ready
