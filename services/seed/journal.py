"""Lists the records that the seed creates, so that `local/demo_history.py` can backdate them."""

from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import msgspec


@dataclass(frozen=True)
class Journal:
    """A JSON Lines file that every run appends to. Without a `path`, nothing is written."""

    path: Path | None

    def add(self, kind: str, target: str, **fields: object) -> None:
        """Append an entry. `target` is the ID of the event or of the followed account."""
        if self.path:
            entry = {"kind": kind, "target": target, "seeded_at": datetime.now(UTC), **fields}
            with self.path.open("ab") as file:
                file.write(msgspec.json.encode(entry) + b"\n")
