"""The pages about this machine and of caught mail."""

import email
from pathlib import Path
from unittest.mock import Mock

import pytest
import yaml
from litestar.testing import TestClient

from local.monitoring import prometheus
from local.portal import server, tonight
from local.portal.mailbox import Mailbox


def test_the_page_of_this_machine_shows_the_demo_and_what_to_type(tmp_path: Path) -> None:
    with TestClient(server.build(Mailbox(tmp_path), "localhost:8080", ["users"])) as client:
        text = client.get("/dev").text
    assert "alice95@example.com" in text
    assert "make status" in text
    assert "http://localhost:8080/api/users/docs" in text


@pytest.mark.parametrize("path", ["/dev", "/mail", "/mail/api", "/mail/none", "/nowhere"])
def test_every_page_answers_head_as_get_and_stays_out_of_caches(tmp_path: Path, path: str) -> None:
    app = server.build(Mailbox(tmp_path), "localhost:8080", ["users"])
    with TestClient(app) as client:
        got = client.get(path)
        asked = client.head(path)
    assert asked.status_code == got.status_code
    assert asked.content == b""
    for answer in (got, asked):
        assert answer.headers["cache-control"] == "no-store"
        assert answer.headers["x-content-type-options"] == "nosniff"
    assert asked.headers["content-length"] == got.headers["content-length"]


def test_a_mail_is_read_once_however_often_it_is_asked_for(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Reading some hundred takes a processor for seconds, and probes and tests ask all the time."""
    parse = Mock(wraps=email.message_from_bytes)
    monkeypatch.setattr(email, "message_from_bytes", parse)
    mailbox = Mailbox(tmp_path)
    mailbox.add(b"To: ada@example.com\r\nSubject: One\r\n\r\nText")
    assert [len(mailbox.newest(to="ada")) for _ in range(3)] == [1, 1, 1]
    parse.assert_called_once()


def test_each_alert_leads_to_what_to_do_about_it(tmp_path: Path) -> None:
    files = [yaml.safe_load(path.read_text()) for path in prometheus.RULES.glob("*.yaml")]
    rules = [rule for file in files for group in file["groups"] for rule in group["rules"]]
    pages = {one["annotations"]["runbook_url"] for one in rules if "alert" in one}
    with TestClient(server.build(Mailbox(tmp_path), "localhost:8080", [])) as client:
        for page, _, anchor in (one.partition("#") for one in pages):
            assert f"<h2 id='{anchor}'>" in client.get(f"/dev/{page}").text
        assert '<a href="../troubleshoot.md">' in client.get("/dev/docs/alerts/ahead.md").text
        assert "<h2 id='rolloutstalled'>" in client.get("/dev/docs/troubleshoot.md").text
        assert client.get("/dev/docs/%2e%2e/README.md").status_code == 404
        assert client.get("/dev/docs/alerts/..").status_code == 404


def test_the_sale_is_shown_with_its_alerts_and_figures() -> None:
    alert = {"name": "EvenToNightX", "summary": "a < b", "page": "http://localhost:8080/dev/x"}
    text = tonight.sale_page(
        {
            "state": "amber",
            "message": "Tickets are sold, but slowly.",
            "graphs": {"sales": [None, 4.0]},
            "alerts": [alert],
            "consoles": {"Prometheus": "http://localhost:9090/"},
        }
    )
    for part in ("amber", "but slowly", "a &lt; b", "now 4, most 4", "/dev/x", ":9090/"):
        assert part in text
