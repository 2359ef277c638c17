"""The table of versions in versions.toml."""

import tomllib
from dataclasses import dataclass
from pathlib import Path

TABLE = Path(__file__).parents[1] / "versions.toml"


@dataclass(frozen=True, kw_only=True)
class Program:
    """A section of versions.toml, which also describes the fields."""

    name: str
    version: str
    conda: str = ""
    image: str = ""
    sha256: str = ""
    module: str = ""
    sum: str = ""
    source: str = ""


def _load(group: str) -> dict[str, Program]:
    sections = tomllib.loads(TABLE.read_text(encoding="utf-8"))[group]
    return {
        key: Program(**{field: text.format_map(section) for field, text in section.items()})
        for key, section in sections.items()
    }


SERVERS = _load("servers")
RUNTIMES = _load("runtimes")
BACKUP_TOOLS = _load("backup")
RELEASE_TOOLS = _load("release")
BROWSER_TOOLS = _load("browser")
COUNTERPARTS = _load("counterparts")
GO = _load("toolchains")["go"]
