"""Portal pages for the health of ticket sales and for the runbooks that alerts link to."""

import json
import os
import re
import subprocess
import sys
from collections.abc import Mapping
from html import escape
from pathlib import Path
from typing import Any

from markdown_it import MarkdownIt

from eventonight_operator.cli import render
from simulators.layout import page

# The demo account that receives the `platform` role.
DEMO_ADMIN = "nightdesk"
GRANT_PLATFORM_ROLE = ["services.users", "grant", DEMO_ADMIN]
TIMEOUT_SECONDS = 20
DOCS = Path(__file__).parents[2] / "docs"


def fetch_report(environment: Mapping[str, str]) -> dict[str, Any]:
    """Run `python -m services tonight` and return its sale health report.

    Args:
        environment: The frontend service's variables, added to this process's environment.

    Raises:
        ValueError: The command failed. The message is its error output.
    """
    result = subprocess.run(
        [sys.executable, "-m", "services", "tonight"],
        env={**os.environ, **environment},
        capture_output=True,
        text=True,
        timeout=TIMEOUT_SECONDS,
        check=False,
    )
    if result.returncode != 0:
        raise ValueError(result.stderr.strip())
    report: dict[str, Any] = json.loads(result.stdout)
    return report


def sale_page(report: Mapping[str, Any]) -> str:
    """Render the sale health report for the portal's iframe."""
    graphs = "".join(
        f"<li><b>{name}</b><span aria-hidden=true>{render.bars(values)}</span>"
        f"<span>{render.summary(values)}</span></li>"
        for name, values in report["graphs"].items()
    )
    alerts = "".join(
        f"<li><a target=_top href='{escape(alert['page'])}'>"
        f"{alert['name'].removeprefix('EvenToNight')}</a>"
        f"<span>{'recovered: ' if alert.get('hasRecovered') else ''}"
        f"{escape(alert['summary'])}</span></li>"
        for alert in report["alerts"]
    )
    consoles = " · ".join(
        f"<a target=_top href='{escape(url)}'>{escape(name)}</a>"
        for name, url in report["consoles"].items()
    )
    return page(
        "Sales status",
        f"<h1 class={report['state']}>{report['state']}</h1><p>{escape(report['message'])}</p>"
        f"<ul class=cards>{alerts}{graphs}</ul><p>{consoles}</p>",
    )


def docs_page(name: str) -> str | None:
    """Render a Markdown file under `docs/` with heading anchors, or return None if not found."""
    path = {file.relative_to(DOCS).as_posix(): file for file in DOCS.rglob("*.md")}.get(name)
    if path is None:
        return None
    text = path.read_text(encoding="utf-8")
    body = re.sub(
        r"<h2>([\w ]+)</h2>",
        lambda title: f"<h2 id='{title[1].lower().replace(' ', '-')}'>{title[1]}</h2>",
        MarkdownIt("js-default").render(text),
    )
    return page(text.partition("\n")[0].removeprefix("# "), body)
