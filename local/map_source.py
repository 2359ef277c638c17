"""The `make up tiles=...` option, which selects the tile server of the web app's map.

The option is saved in the state directory, where other commands read it, until the next `make up`.
"""

import json
from pathlib import Path
from typing import Any

import msgspec

from eventonight_operator.spec import MapSource
from local.state.atomic_write import write_atomically


def _file(state: Path) -> Path:
    return state / "map.json"


def spec_overrides(state: Path) -> dict[str, Any]:
    """Return the `map` section of the spec, or an empty dict if no tile server is set."""
    path = _file(state)
    return {"map": json.loads(path.read_text())} if path.exists() else {}


def save_option(state: Path, tiles: str, attribution: str) -> None:
    """Save the tile server option. An empty `tiles` clears it.

    Raises:
        ValueError: The values are not valid for `spec.map`.
    """
    if tiles:
        choice = {"tiles": tiles, "attribution": attribution}
        msgspec.convert(choice, MapSource)
        write_atomically(_file(state), json.dumps(choice))
    else:
        _file(state).unlink(missing_ok=True)
