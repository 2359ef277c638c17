"""Writes every sample email as the mail catcher would show it. `make emails` runs this module.

usage: python -m notifications.email_preview FOLDER LANGUAGE
"""

import sys
import tempfile
from html import escape
from pathlib import Path

from notifications.email_samples import sample_emails
from notifications.test_mails import mailer
from simulators.layout import page
from simulators.mail.mailbox import Mailbox


def write_previews(folder: Path, language: str) -> None:
    """Write an HTML file and a text file for each email, and an index."""
    folder.mkdir(parents=True, exist_ok=True)
    rows = ""
    with tempfile.TemporaryDirectory() as temporary:
        mailbox = Mailbox(Path(temporary))
        for name, content in sample_emails(language).items():
            mailbox.add(mailer(1).message("ada@example.com", content, None))
            (mail,) = mailbox.newest(limit=1)
            (folder / f"{name}.html").write_text(mailbox.html_with_images(mail), encoding="utf-8")
            (folder / f"{name}.txt").write_text(mail.text, encoding="utf-8-sig")
            rows += (
                f"<tr><td>{name}<td><a href='{name}.html'>{escape(mail.subject)}</a>"
                f"<td><a href='{name}.txt'>Plain text</a>"
            )
    index = page("Emails", f"<h1>Emails</h1><div class=scroll><table>{rows}</table></div>")
    (folder / "index.html").write_text(index, encoding="utf-8")


if __name__ == "__main__":
    write_previews(Path(sys.argv[1]), sys.argv[2])
