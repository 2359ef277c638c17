"""Whose tiles the web app's map shows on this machine: what `make up tiles=...` says, else none.

The choice is kept beside the data, so that other commands know it, until the next `make up`.
"""

import json
from pathlib import Path
from typing import Any

import msgspec

from eventonight_operator.spec import MapSource
from local.parts.atomic_write import write_atomically


def _file(state: Path) -> Path:
    return state / "map.json"


def chosen(state: Path) -> dict[str, Any]:
    """Return the part of the resource that was chosen, nothing for a map without tiles."""
    path = _file(state)
    return {"map": json.loads(path.read_text())} if path.exists() else {}


def choose(state: Path, tiles: str, attribution: str) -> None:
    """Keep a choice.

    Raises:
        ValueError: the resource would not take it, and no command could read that any more.
    """
    if tiles:
        choice = {"tiles": tiles, "attribution": attribution}
        msgspec.convert(choice, MapSource)
        write_atomically(_file(state), json.dumps(choice))
    else:
        _file(state).unlink(missing_ok=True)
