"""Who takes the money on this machine: the simulation, or what `make up payments=...` says.

The choice is kept beside the data, so that other commands know it, until the next `make up`.
"""

import os
from pathlib import Path
from typing import Any, Final

from local.parts.atomic_write import write_atomically
from local.parts.secrets import FileSecrets

PROVIDERS: Final = ("simulated", "stripe", "none")
# The resource says what the simulation needs.
SIMULATED: Final = "simulated"
KEYS: Final = {"secretKey": "STRIPE_SECRET_KEY", "webhookSecret": "STRIPE_WEBHOOK_SECRET"}
SECRET: Final = "stripe"  # noqa: S105 - a Secret's name


def _file(state: Path) -> Path:
    return state / "payments"


def name(state: Path) -> str:
    """Return which of `PROVIDERS` was chosen."""
    path = _file(state)
    return path.read_text() if path.exists() else SIMULATED


def chosen(state: Path) -> dict[str, Any]:
    """Return the part of the resource that was chosen, nothing for the simulation."""
    provider = name(state)
    if provider == SIMULATED:
        return {}
    secret = {"secretRef": {"name": SECRET}} if provider == "stripe" else {}
    return {"payments": {"provider": provider, **secret}}


def choose(state: Path, provider: str) -> None:
    """Keep a choice; Stripe's keys come from the environment.

    Raises:
        ValueError: a key is missing.
    """
    if provider == "stripe":
        keys = {key: os.environ.get(variable, "") for key, variable in KEYS.items()}
        if not all(keys.values()):
            raise ValueError(f"payments=stripe: expected {' and '.join(KEYS.values())}")
        FileSecrets(state / "secrets").write(SECRET, keys)
    write_atomically(_file(state), provider)
