"""The `make up` option that gives the site another name, logo and colour.

It is saved in the state directory, where other commands read it, until the next `make up`.
"""

import base64
import json
from pathlib import Path
from typing import Any

import msgspec
import yaml

from eventonight_operator.spec.branding import BRANDING_RULES, MAX_LOGO_BYTES, Branding
from local.state.atomic_write import write_atomically


def _file(state: Path) -> Path:
    return state / "branding.json"


def spec_overrides(state: Path) -> dict[str, Any]:
    """Return the saved `branding` section of the spec, if there is one."""
    path = _file(state)
    return json.loads(path.read_text()) if path.exists() else {}


def save_option(state: Path, path: str) -> None:
    """Save the branding of a file. An empty path restores the default branding.

    Raises:
        ValueError: The file is invalid. Nothing is saved.
    """
    write_atomically(_file(state), json.dumps(read(path)))


def read(path: str) -> dict[str, Any]:
    """Return the spec overrides for a YAML file with the fields of `spec.branding`.

    In the file, `logo` is the path of the image, relative to the file.

    Raises:
        ValueError: The file or the logo is missing or invalid. The message names the field.
    """
    if not path:
        return {}
    try:
        section = yaml.safe_load(Path(path).read_bytes())
        branding = msgspec.convert(section, Branding)
    except (OSError, yaml.YAMLError, msgspec.ValidationError) as error:
        raise ValueError(f"branding: {error}") from error
    # YAML reads an unquoted colour as a comment, which leaves the field without a value.
    if empty := [name for name, value in section.items() if value is None]:
        raise ValueError(f"branding: {empty[0]} has no value. Put a colour in quotes.")
    if branding.logo is not None:
        section["logo"] = _encoded_logo(Path(path).parent / branding.logo)
    for rule in BRANDING_RULES:
        if rule.check and not rule.check(section):
            raise ValueError(f"branding: {rule.message}")
    return {"branding": section}


def _encoded_logo(path: Path) -> str:
    try:
        content = path.read_bytes()
    except OSError as error:
        raise ValueError(f"branding: logo: {error}") from error
    if len(content) > MAX_LOGO_BYTES:
        raise ValueError(f"branding: logo must not be above {MAX_LOGO_BYTES} bytes")
    return base64.b64encode(content).decode()
