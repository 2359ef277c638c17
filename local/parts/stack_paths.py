"""Where a stack lives: its folder, its ports and its secrets."""

import os
import shutil
from dataclasses import dataclass
from pathlib import Path

from local.parts.inventory import FileInventory
from local.parts.secrets import FileSecrets, initial
from local.ports import Ports

PRIVATE = 0o700


@dataclass(frozen=True, kw_only=True)
class StackPaths:
    """Where a stack lives.

    Args:
        state: folder of everything the stack remembers.
        ports: by name, see local.ports.
        host: public host with port, e.g. ``localhost:8080``.
    """

    state: Path
    ports: Ports
    host: str

    @property
    def secrets(self) -> FileSecrets:
        """The stack's secret store."""
        return FileSecrets(self.state / "secrets")

    @property
    def inventory(self) -> FileInventory:
        """What provisioning made here."""
        return FileInventory(self.folder() / "ledger.json")

    def folder(self, *names: str) -> Path:
        """Return a folder of the state, made if needed."""
        path = self.state.joinpath(*names)
        path.mkdir(parents=True, exist_ok=True)
        return path

    @property
    def postgres_folder(self) -> Path:
        """Where PostgreSQL keeps its data; a root's checkout may be closed to other users."""
        if os.geteuid() != 0:
            return self.state / "postgres"
        name = str(self.state.resolve()).strip("/").replace("/", "-")
        return Path("/var/lib/eventonight") / name / "postgres"

    def secret(self, name: str) -> dict[str, str]:
        """Return a secret that must be there."""
        found = self.secrets.read(name)
        if found is None:
            raise KeyError(f"secret {name} is missing in {self.state / 'secrets'}")
        return found

    def bootstrap_secrets(self) -> None:
        """Make the secrets that parts need before anything can be provisioned.

        Without any, the stack is new: a database that an earlier one left behind outside the state
        folder opens to no password any more.
        """
        needed = initial()
        missing = {name: data for name, data in needed.items() if not self.secrets.read(name)}
        if missing == needed:
            shutil.rmtree(self.postgres_folder, ignore_errors=True)
        self.folder("secrets").chmod(PRIVATE)
        for name, data in missing.items():
            self.secrets.write(name, data)
