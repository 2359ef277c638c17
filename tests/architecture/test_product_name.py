"""Keeps the product's name out of the sources of what users see (ADR 143)."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).parents[2]
SOURCES = ("services", "web/src", "web/public")
DEMO_LEGAL_TEXTS = ROOT / "charts/eventonight/files/demo-legal"
TEXT_SUFFIXES = {
    *(".css", ".html", ".js", ".json", ".svg", ".ts", ".txt", ".typ", ".vue", ".webmanifest"),
    ".yaml",
}
# Directories that `make web` and `npm run types` generate.
GENERATED = re.compile(r"/files/|/api/types/")
# The lower-case name is part of metrics, cookies and signatures. Alert names continue with a word.
NAME = re.compile(r"Even ?To ?Night(?![A-Z])|Eventonight|EVENTONIGHT|eventonight-[\w-]+\.\w+")
ALLOWED = {
    "services/contracts/branding.py": "the default name",
    "web/src/kit/branding.ts": "the default name on the development server",
    "services/events/gateways/geocoder.py": "the User-Agent header identifies the software",
    "services/frontend/gateways/prometheus.py": "the prefix of alert names",
    "services/kit/messaging/asyncapi.py": "a document for contributors, which is not served",
    "services/notifications/realtime/asyncapi.py": "a document that is not served",
    "services/kit/runtime/metrics.py": "a metric's help text",
    "services/ticketing/rehearsal/domain.py": "test data in the operator's Stripe account",
}


def python_strings(source: str) -> Iterator[str]:
    """Yield the string literals of a module, without its docstrings."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if isinstance(node, ast.Constant) and node not in docstrings:
            yield str(node.value)


def has_name(path: Path) -> bool:
    if path.suffix not in {".py", *TEXT_SUFFIXES} or GENERATED.search(path.as_posix()):
        return False
    source = (ROOT / path).read_text(encoding="utf-8")
    if not NAME.search(source):
        return False
    return path.suffix != ".py" or any(map(NAME.search, python_strings(source)))


def test_product_name_is_only_in_allowed_sources() -> None:
    """Use `active_branding().name`, `branding.name` in the web app, or `{site}` in a text."""
    paths = [path for source in SOURCES for path in (ROOT / source).rglob("*")]
    relative_paths = [path.relative_to(ROOT) for path in (*paths, ROOT / "web/index.html")]
    assert {path.as_posix() for path in relative_paths if has_name(path)} == ALLOWED.keys()


def test_demo_legal_texts_suit_any_branding() -> None:
    texts = {path.name: path.read_text(encoding="utf-8") for path in DEMO_LEGAL_TEXTS.iterdir()}
    assert [name for name, text in texts.items() if NAME.search(text)] == []
