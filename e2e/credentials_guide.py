"""Reads the commands of the runbook for leaked credentials."""

import re
from pathlib import Path

from eventonight_operator.engine.manual_credentials import RUNBOOK

ROOT = Path(__file__).parents[1]


def sections() -> dict[str, str]:
    """Return the text of each section, by its anchor."""
    parts = (ROOT / RUNBOOK).read_text().split("\n## ")[1:]
    return {part.partition("\n")[0].lower().replace(" ", "-"): part for part in parts}


def commands(section: str) -> str:
    """Return a section's commands, without the line that sets the reader's own names."""
    (block,) = re.findall(r"```console\n(.*?)```", sections()[section], re.DOTALL)
    return re.sub(r"^(NAME|SECRET)=.*", "", block)
