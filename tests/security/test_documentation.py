"""The security documentation names only existing tests, and every security event."""

import re

from local.configuration import ROOT


def names_in(folder: str, pattern: str) -> set[str]:
    sources = (path.read_text() for path in (ROOT / folder).rglob("*.py"))
    return {name for source in sources for name in re.findall(pattern, source)}


def test_asvs_table_names_existing_tests() -> None:
    named = set(re.findall(r"`(test_\w+)`", (ROOT / "docs/asvs.md").read_text()))
    assert named
    assert named - names_in("tests", r"def (test_\w+)") == set()


def test_every_security_event_is_documented() -> None:
    page = (ROOT / "docs/security-logging.md").read_text()
    events = names_in("services", r'(?:security_log\.event|\b_log)\(\s*"([^"]+)"')
    assert "sign-in failed" in events
    assert {event for event in events if f"`{event}`" not in page} == set()
