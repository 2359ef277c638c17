"""Alerts ask for what exists, and each has its page and its tests; dashboards likewise."""

import functools
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from services.sale_health.domain import QUERIES

ROOT = Path(__file__).parents[2]
FILES = ROOT / "charts/eventonight/files"
RULES = sorted((FILES / "rules").glob("*.yaml"))
ADDED = {"namespace", "pod", "instance", "job", "le", "level", "quantile"}
OPERATORS = {"and", "or", "unless", "bool", "offset", "inf", "nan"}
SUFFIXES = {
    "histogram": ("_bucket", "_sum", "_count"),
    "summary": ("", "_sum", "_count"),
    "counter": ("",),
    "gauge": ("",),
}
GROUPING = re.compile(r"\b(?:by|on|without|ignoring|group_left|group_right)\s*\(([^)]*)\)")


def expressions(document: Any) -> Iterator[str]:
    """Yield every query of a rules file or a dashboard."""
    if isinstance(document, dict):
        if isinstance(document.get("expr"), str):
            yield document["expr"]
        document = list(document.values())
    if isinstance(document, list):
        for one in document:
            yield from expressions(one)


def rules_and_dashboards() -> dict[Path, Any]:
    """Return what each of their files holds."""
    rules = {path: yaml.safe_load(path.read_text()) for path in RULES}
    return rules | {path: json.loads(path.read_text()) for path in FILES.glob("dashboards/*.json")}


def known() -> dict[str, set[str]]:
    """Return the labels of every name of docs/metrics.md."""
    row = re.compile(r"(?m)^\| `([^`]+)` \| (\w+) \| [^|]+ \|([^|]*)\|")
    found = row.findall((ROOT / "docs/metrics.md").read_text())
    return {
        name + suffix: set(re.findall(r"\w+", labels))
        for name, kind, labels in found
        for suffix in SUFFIXES[kind]
    }


def names(expression: str) -> set[str]:
    """Return the metrics that a query asks for."""
    bare = re.sub(r'"(?:\\.|[^"\\])*"', "", expression)
    bare = GROUPING.sub("", re.sub(r"\{[^}]*\}|\[[^\]]*\]", "", bare))
    return set(re.findall(r"(?<![\w.:])[a-zA-Z_:][\w:]*\b(?!\s*\()", bare)) - OPERATORS


def unknown(expression: str, metrics: dict[str, set[str]]) -> set[str]:
    """Return the names and labels of a query that are not in the table."""
    asked = names(expression)
    labels = ADDED.union(*(metrics.get(name, ()) for name in asked))
    bare = re.sub(r'"(?:\\.|[^"\\])*"', '""', expression)
    groups = [*GROUPING.findall(bare), *re.findall(r"\{([^}]*)\}", bare)]
    used = {label for group in groups for label in re.findall(r"[a-zA-Z_]\w*", group)}
    return (asked - metrics.keys()) | (used - labels)


@functools.cache
def alerts() -> dict[str, dict[str, Any]]:
    """Return every alert by its name."""
    rules = [
        rule
        for path in RULES
        for group in yaml.safe_load(path.read_text())["groups"]
        for rule in group["rules"]
    ]
    return {rule["alert"]: rule for rule in rules if "alert" in rule}


def test_rules_and_dashboards_use_what_the_table_of_metrics_has() -> None:
    metrics = known()
    documents = rules_and_dashboards()
    page = ROOT / "services/sale_health/domain.py"
    documents[page] = [{"expr": one.replace("@", "")} for one in QUERIES.values()]
    wrong = {
        f"{path.relative_to(ROOT)}: {', '.join(sorted(found))}"
        for path, document in documents.items()
        for expression in expressions(document)
        if (found := unknown(expression, metrics))
    }
    assert not wrong, "\n".join(["not in docs/metrics.md:", *sorted(wrong)])


@pytest.mark.parametrize("renamed", ["eventonight_build_info", "up", "eventonight:burn_rate:5m"])
def test_a_renamed_metric_is_noticed(renamed: str) -> None:
    """The control of the test before."""
    metrics = known()
    metrics[f"{renamed}_now"] = metrics.pop(renamed)
    asked = [one for rule in alerts().values() for one in expressions(rule)]
    assert renamed in set().union(*(unknown(one, metrics) for one in asked))


def test_a_label_that_a_metric_does_not_have_is_noticed() -> None:
    panel = {"panels": [{"targets": [{"expr": 'sum by (servise) (rate(up{jop="x"}[5m]))'}]}]}
    (expression,) = expressions(panel)
    assert unknown(expression, known()) == {"servise", "jop"}


def selectors() -> set[tuple[str, str, str]]:
    """Return metric, label and each value that a rule or dashboard selects services' metrics by."""
    return {
        (name, label, value)
        for expression in expressions(list(rules_and_dashboards().values()))
        for name, matchers in re.findall(r"(eventonight_(?!operator)\w+)\{([^}]*)\}", expression)
        for label, values in re.findall(r'(\w+)(?:=~|!~|!=|=)"([^"]*)"', matchers)
        for value in values.split("|")
    }


def test_buckets_that_are_selected_exist() -> None:
    page = (ROOT / "docs/metrics.md").read_text()
    listed = re.findall(r"(?m)^\| `(\w+)` .* Buckets: (.*)\. \|$", page)
    buckets = {(f"{name}_bucket", "le", one) for name, text in listed for one in text.split(", ")}
    selected = {one for one in selectors() if one[1] == "le"}
    assert selected
    assert selected <= buckets


def test_values_that_are_selected_are_written_where_their_metric_is_set() -> None:
    sources = [path.read_text() for path in (ROOT / "services").rglob("*.py")]
    declared = re.findall(r'(\w+) = \w+\(\s*"(eventonight_\w+)"', "".join(sources))
    variables = {name: variable for variable, name in declared}
    selected = {one for one in selectors() if one[1] in {"kind", "outcome", "state"}}
    unwritten = {
        (name, label, value)
        for name, label, value in selected
        if not any(
            f"{variables[name]}.labels(" in text and f'"{value}"' in text for text in sources
        )
    }
    assert selected
    assert not unwritten


@pytest.mark.parametrize("name", alerts())
def test_an_alert_has_its_page_and_its_tests(name: str) -> None:
    rule = alerts()[name]
    page, _, anchor = rule["annotations"]["runbook_url"].partition("#")
    assert anchor == name.lower()
    assert f"\n## {name}\n" in (ROOT / page).read_text()
    tests = yaml.safe_load((ROOT / "tests/alerts" / f"{Path(page).stem}.yaml").read_text())
    assert {f"{name} fires", f"{name} does not fire"} <= {one["name"] for one in tests["tests"]}
    idle = (ROOT / "tests/alerts/idle.yaml").read_text()
    recorded = {one for one in names(rule["expr"]) if one.startswith("eventonight:")}
    absent = [one for one in names(rule["expr"]) - recorded if f"'{one}{{" not in idle]
    assert not absent, "the idle installation of tests/alerts/idle.yaml does not tell them"


def test_commands_of_the_pages_exist() -> None:
    text = "\n".join(path.read_text() for path in (ROOT / "docs/alerts").glob("*.md"))
    plugin = (ROOT / "operator/eventonight_operator/cli/plugin.py").read_text()
    targets = set(re.findall(r"(?m)^([a-z][a-z-]*):", (ROOT / "Makefile").read_text()))
    assert {f'"{one}"' for one in re.findall(r"kubectl etn ([a-z]+)", text)} <= set(
        re.findall(r'"[a-z]+"', plugin)
    )
    assert set(re.findall(r"(?m)(?:^|`)make ([a-z-]+)", text)) <= targets
