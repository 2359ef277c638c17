"""The `make up` options that select the map style and the geocoder.

They are saved in the state directory, where other commands read them, until the next `make up`.
"""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import msgspec

from eventonight_operator.spec import Geocoder, MapSource
from local.state.atomic_write import write_atomically

OPTIONS = {
    "map_style": "URL of a MapLibre style",
    "map_dark_style": "URL of the style for the dark theme",
    "map_origins": "other origins that the styles load from, separated by commas",
    "geocoder": "base URL of a geocoder",
    "geocoder_api": "nominatim (the default) or photon",
}


def _file(state: Path) -> Path:
    return state / "map.json"


def saved_options(state: Path) -> dict[str, str]:
    """Return the value of each option. Options that were not given are empty."""
    path = _file(state)
    saved = json.loads(path.read_text()) if path.exists() else {}
    return {name: saved.get(name, "") for name in OPTIONS}


def spec_overrides(state: Path) -> dict[str, Any]:
    """Return the `map` and `geocoder` sections of the spec, if they are configured."""
    return _sections(saved_options(state))


def save_options(state: Path, arguments: Mapping[str, str]) -> None:
    """Save the options among the command's arguments, and clear the others.

    Raises:
        ValueError: The values are not valid for `spec.map` or `spec.geocoder`.
    """
    options = {name: arguments.get(name, "") for name in OPTIONS}
    for name, section in _sections(options).items():
        msgspec.convert(section, MapSource if name == "map" else Geocoder)
    write_atomically(_file(state), json.dumps(options))


def _sections(options: Mapping[str, str]) -> dict[str, Any]:
    sections: dict[str, dict[str, Any]] = {
        "map": {
            "style": options["map_style"],
            "darkStyle": options["map_dark_style"],
            "extraOrigins": options["map_origins"].replace(",", " ").split(),
        },
        "geocoder": {"url": options["geocoder"], "api": options["geocoder_api"]},
    }
    return {
        name: {key: value for key, value in section.items() if value}
        for name, section in sections.items()
        if any(section.values())
    }
