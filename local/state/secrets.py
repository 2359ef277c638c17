"""File-based equivalent of Kubernetes Secrets for the local stack."""

import json
import re
import secrets as randomness
from collections.abc import Mapping
from pathlib import Path

from local.state.atomic_write import write_atomically

_NAME = re.compile(r"[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?")


class FileSecrets:
    """A secret store in a folder that only its owner can read.

    Args:
        folder: created with mode 0700 when first written to.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    async def get(self, name: str) -> Mapping[str, str] | None:
        """Return a secret's keys and values, or None if it does not exist."""
        return self.read(name)

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        """Create or replace a secret atomically."""
        self.write(name, data)

    def write(self, name: str, data: Mapping[str, str]) -> None:
        """Store a secret synchronously."""
        self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        write_atomically(self._path(name), json.dumps(dict(data)))

    def read(self, name: str) -> dict[str, str] | None:
        """Read a secret synchronously. Return None if it does not exist."""
        try:
            data: dict[str, str] = json.loads(self._path(name).read_text())
        except FileNotFoundError:
            return None
        return data

    def _path(self, name: str) -> Path:
        if not _NAME.fullmatch(name):
            raise ValueError(
                f"secret name: expected lower case letters, digits, '-' or '.', got {name!r}"
            )
        return self._folder / f"{name}.json"


def initial() -> dict[str, dict[str, str]]:
    """Generate the credentials that the servers need before provisioning, by secret name."""
    return {
        "mongodb-admin": {"username": "admin", "password": randomness.token_urlsafe(24)},
        "rabbitmq-admin": {"username": "admin", "password": randomness.token_urlsafe(24)},
        "keycloak-admin": {"username": "admin", "password": randomness.token_urlsafe(24)},
        "postgres-keycloak": {"username": "keycloak", "password": randomness.token_urlsafe(24)},
        "object-store": {
            "accessKey": randomness.token_hex(10),
            "secretKey": randomness.token_urlsafe(30),
        },
        "mongodb-keyfile": {"key": randomness.token_hex(128)},
        "rabbitmq-cookie": {"cookie": randomness.token_hex(16)},
        "redis": {"username": "default", "password": randomness.token_urlsafe(24)},
        "payments": {
            "secretKey": f"sk_test_{randomness.token_hex(16)}",
            "webhookSecret": f"whsec_{randomness.token_hex(16)}",
        },
    }
