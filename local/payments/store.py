"""What the simulated provider remembers: sessions, payments, and news that is not delivered yet.

It is one file, so that a killed process forgets nothing that it answered.
"""

import json
import sqlite3
import time
import uuid
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

Object = dict[str, Any]

SCHEMA = """
CREATE TABLE IF NOT EXISTS objects (id TEXT PRIMARY KEY, body TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS answers (key TEXT PRIMARY KEY, asked TEXT NOT NULL, body TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS events
    (id TEXT PRIMARY KEY, body TEXT NOT NULL, due REAL NOT NULL, tries INTEGER NOT NULL);
CREATE INDEX IF NOT EXISTS events_due ON events (due);
"""
MAX_TRIES = 4_320  # three days, as Stripe has it
MAX_PAUSE_SECONDS = 60.0


class KeyUsedError(Exception):
    """An idempotency key came with other parameters than before."""


class Store:
    """Objects by id, as they are on the wire.

    Args:
        path: the file.
    """

    def __init__(self, path: Path) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        self._rows = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
        self._rows.execute("PRAGMA journal_mode = WAL")
        self._rows.execute("PRAGMA synchronous = NORMAL")
        self._rows.executescript(SCHEMA)

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Store what a block does as a whole, or nothing of it."""
        self._rows.execute("BEGIN IMMEDIATE")
        try:
            yield
        except BaseException:
            self._rows.execute("ROLLBACK")
            raise
        self._rows.execute("COMMIT")

    def get(self, object_id: str) -> Object | None:
        """Return an object, ``None`` where there is none."""
        row = self._rows.execute("SELECT body FROM objects WHERE id = ?", (object_id,)).fetchone()
        return None if row is None else json.loads(row[0])

    def created_between(self, first: int, last: int) -> list[Object]:
        """Return the sessions that were made from one epoch second to another."""
        words = "SELECT body FROM objects WHERE json_extract(body, '$.created') BETWEEN ? AND ?"
        return [json.loads(body) for (body,) in self._rows.execute(words, (first, last))]

    def put(self, one: Object) -> Object:
        """Store an object and return it."""
        words = (one["id"], json.dumps(one))
        self._rows.execute("INSERT OR REPLACE INTO objects VALUES (?, ?)", words)
        return one

    def answer(self, key: str, asked: Mapping[str, Any]) -> Object | None:
        """Return what was answered to an idempotency key, ``None`` if it is new.

        Raises:
            KeyUsedError: other parameters came with it.
        """
        words = "SELECT asked, body FROM answers WHERE key = ?"
        row = self._rows.execute(words, (key,)).fetchone()
        if row is None:
            return None
        if row[0] != json.dumps(asked, sort_keys=True):
            raise KeyUsedError(key)
        found: Object = json.loads(row[1])
        return found

    def remember(self, key: str, asked: Mapping[str, Any], answer: Object) -> None:
        """Store what was answered to an idempotency key."""
        words = (key, json.dumps(asked, sort_keys=True), json.dumps(answer))
        self._rows.execute("INSERT INTO answers VALUES (?, ?, ?)", words)

    def tell(self, kind: str, about: Object) -> None:
        """Have the shop told of something."""
        event = {
            "id": f"evt_{uuid.uuid4().hex}",
            "object": "event",
            "created": int(time.time()),
            "livemode": False,
            "type": kind,
            "data": {"object": about},
        }
        row = (event["id"], json.dumps(event), time.time())
        self._rows.execute("INSERT INTO events VALUES (?, ?, ?, 0)", row)

    def due(self, limit: int) -> Sequence[tuple[str, str]]:
        """Return ids and bodies of events that have to be told now, and put each off."""
        now = time.time()
        words = "SELECT id, body, tries FROM events WHERE due <= ? ORDER BY due LIMIT ?"
        found = self._rows.execute(words, (now, limit)).fetchall()
        for event_id, _, tries in found:
            pause = min(2**tries, MAX_PAUSE_SECONDS)
            change = "UPDATE events SET due = ?, tries = tries + 1 WHERE id = ?"
            self._rows.execute(change, (now + pause, event_id))
            if tries + 1 >= MAX_TRIES:
                self.remove_event(event_id)
        return [(event_id, body) for event_id, body, _ in found]

    def remove_event(self, event_id: str) -> None:
        """Forget an event that was taken."""
        self._rows.execute("DELETE FROM events WHERE id = ?", (event_id,))

    def close(self) -> None:
        """Close the file."""
        self._rows.close()
