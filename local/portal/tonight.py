"""How tonight's sale goes on this machine, and what to do about alerts, as pages at /dev."""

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
from local.portal.layout import page

# The account of the demo that may see how the product runs.
RUNS_IT = "eventonight"
GRANT = ["services.users", "grant", RUNS_IT]
LOOK_SECONDS = 20
DOCS = Path(__file__).parents[2] / "docs"


def look(environment: Mapping[str, str]) -> dict[str, Any]:
    """Return what the frontend service tells those who run the product, given its environment.

    Raises:
        ValueError: it cannot be told; the message says why.
    """
    done = subprocess.run(
        [sys.executable, "-m", "services", "tonight"],
        env={**os.environ, **environment},
        capture_output=True,
        text=True,
        timeout=LOOK_SECONDS,
        check=False,
    )
    if done.returncode != 0:
        raise ValueError(done.stderr.strip())
    found: dict[str, Any] = json.loads(done.stdout)
    return found


def sale_page(found: Mapping[str, Any]) -> str:
    """Return the sale as a page that is shown within another one."""
    graphs = "".join(
        f"<li><b>{name}</b><span aria-hidden=true>{render.bars(values)}</span>"
        f"<span>{render.summary(values)}</span></li>"
        for name, values in found["graphs"].items()
    )
    alerts = "".join(
        f"<li><a target=_top href='{escape(one['page'])}'>"
        f"{one['name'].removeprefix('EvenToNight')}</a>"
        f"<span>{'over: ' if one.get('hasRecovered') else ''}{escape(one['summary'])}</span></li>"
        for one in found["alerts"]
    )
    consoles = " · ".join(
        f"<a target=_top href='{escape(url)}'>{escape(name)}</a>"
        for name, url in found["consoles"].items()
    )
    return page(
        "Tonight",
        f"<h1 class={found['state']}>{found['state']}</h1><p>{escape(found['message'])}</p>"
        f"<ul class=cards>{alerts}{graphs}</ul><p>{consoles}</p>",
    )


def docs_page(name: str) -> str | None:
    """Return a page of docs by its path there, each section where links lead; ``None`` if none."""
    path = {one.relative_to(DOCS).as_posix(): one for one in DOCS.rglob("*.md")}.get(name)
    if path is None:
        return None
    text = path.read_text(encoding="utf-8")
    body = re.sub(
        r"<h2>([\w ]+)</h2>",
        lambda title: f"<h2 id='{title[1].lower().replace(' ', '-')}'>{title[1]}</h2>",
        MarkdownIt("js-default").render(text),
    )
    return page(text.partition("\n")[0].removeprefix("# "), body)
