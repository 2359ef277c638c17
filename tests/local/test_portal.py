"""The pages of the developer portal and the mail catcher."""

import email
from email.message import EmailMessage
from pathlib import Path
from unittest.mock import DEFAULT, Mock

import pytest
import yaml
from litestar.testing import TestClient

from local.components import prometheus
from local.portal import sale_health, server
from simulators.mail.mailbox import Mailbox


def test_portal_home_shows_demo_accounts_commands_and_api_links(tmp_path: Path) -> None:
    with TestClient(server.build(Mailbox(tmp_path), "localhost:8080", ["users"])) as client:
        text = client.get("/dev").text
    assert "alice95@example.com" in text
    assert "make status" in text
    assert "EvenToNight" not in text
    assert "http://localhost:8080/api/users/docs" in text


@pytest.mark.parametrize("path", ["/dev", "/mail", "/mail/api", "/mail/none", "/nowhere"])
def test_portal_pages_support_head_and_disable_caching(tmp_path: Path, path: str) -> None:
    app = server.build(Mailbox(tmp_path), "localhost:8080", ["users"])
    with TestClient(app) as client:
        get_response = client.get(path)
        head_response = client.head(path)
    assert head_response.status_code == get_response.status_code
    assert head_response.content == b""
    for response in (get_response, head_response):
        assert response.headers["cache-control"] == "no-store"
        assert response.headers["x-content-type-options"] == "nosniff"
    assert head_response.headers["content-length"] == get_response.headers["content-length"]


def test_mailbox_parses_each_email_only_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Parsing hundreds of emails takes seconds of CPU time, and tests poll the mailbox often."""
    parse = Mock(wraps=email.message_from_bytes)
    monkeypatch.setattr(email, "message_from_bytes", parse)
    mailbox = Mailbox(tmp_path)
    mailbox.add(b"To: ada@example.com\r\nSubject: One\r\n\r\nText")
    assert [len(mailbox.newest(to="ada")) for _ in range(3)] == [1, 1, 1]
    parse.assert_called_once()


def test_mailbox_skips_email_that_is_deleted_during_listing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    mailbox = Mailbox(tmp_path)
    mailbox.add(b"Subject: Old\r\n\r\nText")
    [oldest] = tmp_path.iterdir()
    mailbox.add(b"Subject: New\r\n\r\nText")

    def delete_oldest(*_: object, **__: object) -> object:
        oldest.unlink()
        return DEFAULT

    parse = Mock(wraps=email.message_from_bytes, side_effect=delete_oldest)
    monkeypatch.setattr(email, "message_from_bytes", parse)
    assert [mail.subject for mail in mailbox.newest()] == ["New"]


def test_portal_serves_runbook_of_every_alert(tmp_path: Path) -> None:
    files = [yaml.safe_load(path.read_text()) for path in prometheus.RULES.glob("*.yaml")]
    rules = [rule for file in files for group in file["groups"] for rule in group["rules"]]
    pages = {rule["annotations"]["runbook_url"] for rule in rules if "alert" in rule}
    with TestClient(server.build(Mailbox(tmp_path), "localhost:8080", [])) as client:
        for page, _, anchor in (url.partition("#") for url in pages):
            assert f"<h2 id='{anchor}'>" in client.get(f"/dev/{page}").text
        assert (
            '<a href="../troubleshoot.md">' in client.get("/dev/docs/alerts/infrastructure.md").text
        )
        assert "<h2 id='rolloutstalled'>" in client.get("/dev/docs/troubleshoot.md").text
        assert client.get("/dev/docs/%2e%2e/README.md").status_code == 404
        assert client.get("/dev/docs/alerts/..").status_code == 404


def test_sale_health_page_shows_alerts_and_graphs() -> None:
    alert = {"name": "EvenToNightX", "summary": "a < b", "page": "http://localhost:8080/dev/x"}
    text = sale_health.sale_page(
        {
            "state": "amber",
            "message": "Ticket sales are responding slowly.",
            "graphs": {"sales": [None, 4.0]},
            "alerts": [alert],
            "consoles": {"Prometheus": "http://localhost:9090/"},
        }
    )
    for fragment in ("amber", "responding slowly", "a &lt; b", "now 4, max 4", "/dev/x", ":9090/"):
        assert fragment in text


def test_mail_catcher_sandboxes_html_and_offers_attachments_as_downloads(tmp_path: Path) -> None:
    message = EmailMessage()
    message.set_content("Text")
    message.add_alternative("<script>steal()</script>", subtype="html")
    message.add_attachment(b"<script>", "text", "html", filename="<b>.html")
    mailbox = Mailbox(tmp_path)
    mailbox.add(message.as_bytes())
    path = f"/mail/{mailbox.newest()[0].id}"
    with TestClient(server.build(mailbox, "localhost:8080", [])) as client:
        page = client.get(path).text
        html = client.get(f"{path}/html")
        attachment = client.get(f"{path}/attachments/0")
        assert client.get(f"{path}/attachments/1").status_code == 404
    assert ("<script>" in page, "<b>" in page, "<iframe" in page) == (False, False, True)
    sandbox, sources, *_ = html.headers["content-security-policy"].split("; ")
    assert sandbox == "sandbox allow-popups allow-popups-to-escape-sandbox"
    assert sources == "default-src 'none'"
    assert attachment.content == b"<script>"
    assert attachment.headers["content-type"] == "application/octet-stream"
    assert attachment.headers["content-disposition"].startswith("attachment")
