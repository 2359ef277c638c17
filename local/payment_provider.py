"""The `make up payments=...` option, which selects the payment provider of the local stack.

The option is saved in the state directory, where other commands read it, until the next `make up`.
"""

import os
from pathlib import Path
from typing import Any, Final

from local.state.atomic_write import write_atomically
from local.state.secrets import FileSecrets

PROVIDERS: Final = ("simulated", "stripe", "none")
# The default provider, already configured in manifests/local.yaml.
SIMULATED: Final = "simulated"
KEYS: Final = {"secretKey": "STRIPE_SECRET_KEY", "webhookSecret": "STRIPE_WEBHOOK_SECRET"}
SECRET: Final = "stripe"  # noqa: S105 - a Secret's name


def _file(state: Path) -> Path:
    return state / "payments"


def name(state: Path) -> str:
    """Return the name of the selected payment provider."""
    path = _file(state)
    return path.read_text() if path.exists() else SIMULATED


def spec_overrides(state: Path) -> dict[str, Any]:
    """Return the `payments` section of the spec, or an empty dict for the simulator."""
    provider = name(state)
    if provider == SIMULATED:
        return {}
    secret = {"secretRef": {"name": SECRET}} if provider == "stripe" else {}
    return {"payments": {"provider": provider, **secret}}


def save_option(state: Path, provider: str) -> None:
    """Save the payment provider option. Stripe's keys are read from the environment.

    Raises:
        ValueError: A Stripe key is missing.
    """
    if provider == "stripe":
        keys = {key: os.environ.get(variable, "") for key, variable in KEYS.items()}
        if not all(keys.values()):
            raise ValueError(f"payments=stripe: expected {' and '.join(KEYS.values())}")
        FileSecrets(state / "secrets").write(SECRET, keys)
    write_atomically(_file(state), provider)
