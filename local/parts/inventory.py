"""What provisioning made on this machine, so that what is no longer declared can be taken away."""

import json
from pathlib import Path

from eventonight_operator.engine.inventory import replaced
from local.parts.atomic_write import write_atomically


class FileInventory:
    """An inventory in a file.

    Args:
        path: of the file; made when something is first remembered.
    """

    def __init__(self, path: Path) -> None:
        self._path = path

    async def entries(self) -> frozenset[str]:
        """Return what is ours, made or adopted."""
        return self._read(self._path)

    async def adopted(self) -> frozenset[str]:
        """Return what of it was adopted."""
        return self._read(self._beside)

    async def replace(self, system: str, own: frozenset[str], adopted: frozenset[str]) -> None:
        """Remember exactly these of a system, and which were adopted; what others own stays."""
        # First, so that a crash in between cannot make what was adopted look made.
        self._write(self._beside, replaced(await self.adopted(), system, adopted))
        self._write(self._path, replaced(await self.entries(), system, own))

    @property
    def _beside(self) -> Path:
        return self._path.with_name("adopted.json")

    def _read(self, path: Path) -> frozenset[str]:
        try:
            return frozenset(json.loads(path.read_text()))
        except FileNotFoundError:
            return frozenset()

    def _write(self, path: Path, entries: frozenset[str]) -> None:
        write_atomically(path, json.dumps(sorted(entries)))
