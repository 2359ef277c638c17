"""Every condition reason can be looked up on the troubleshooting page."""

import re
from pathlib import Path

from eventonight_operator.spec.status import REASONS

PAGE = Path(__file__).parents[2] / "docs" / "troubleshoot.md"


def test_every_condition_reason_has_an_anchor() -> None:
    headings = set(re.findall(r"(?m)^## (.*)$", PAGE.read_text()))
    assert set(REASONS) <= headings
