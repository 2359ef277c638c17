"""Record of provisioned objects, used to delete those that are removed from the manifest."""

import json
from pathlib import Path

from eventonight_operator.engine.inventory import replaced
from local.state.atomic_write import write_atomically


class FileInventory:
    """Records in JSON files which MongoDB, RabbitMQ and Keycloak objects the operator manages.

    Args:
        path: Inventory file, created on the first write.
    """

    def __init__(self, path: Path) -> None:
        self._path = path

    async def entries(self) -> frozenset[str]:
        """Return the IDs of all objects that the operator created or took over."""
        return self._read(self._path)

    async def adopted(self) -> frozenset[str]:
        """Return the IDs of the objects that existed before the operator began to manage them."""
        return self._read(self._adopted_path)

    async def replace(self, system: str, own: frozenset[str], adopted: frozenset[str]) -> None:
        """Replace the recorded list of managed objects for one system, such as RabbitMQ.

        Args:
            system: The system whose entries are replaced. Other systems are unchanged.
            own: All objects that the operator manages in that system.
            adopted: The managed objects that the operator did not create itself.
        """
        # Write adoptions first, so a crash cannot record an adopted object as created.
        self._write(self._adopted_path, replaced(await self.adopted(), system, adopted))
        self._write(self._path, replaced(await self.entries(), system, own))

    @property
    def _adopted_path(self) -> Path:
        return self._path.with_name("adopted.json")

    def _read(self, path: Path) -> frozenset[str]:
        try:
            return frozenset(json.loads(path.read_text()))
        except FileNotFoundError:
            return frozenset()

    def _write(self, path: Path, entries: frozenset[str]) -> None:
        write_atomically(path, json.dumps(sorted(entries)))
