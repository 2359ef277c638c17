"""Alerts and dashboards use only existing metrics, and each alert has a runbook and tests."""

import functools
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from services.frontend.domain.sale_health import QUERIES

ROOT = Path(__file__).parents[2]
FILES = ROOT / "charts/eventonight/files"
RULES = sorted((FILES / "rules").glob("*.yaml"))
IMPLICIT_LABELS = {"namespace", "pod", "instance", "job", "le", "level", "quantile"}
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
        for child in document:
            yield from expressions(child)


def rules_and_dashboards() -> dict[Path, Any]:
    """Return the parsed rule and dashboard files, by path."""
    rules = {path: yaml.safe_load(path.read_text()) for path in RULES}
    return rules | {path: json.loads(path.read_text()) for path in FILES.glob("dashboards/*.json")}


def documented_metrics() -> dict[str, set[str]]:
    """Return the labels of each metric in docs/metrics.md."""
    row = re.compile(r"(?m)^\| `([^`]+)` \| (\w+) \| [^|]+ \|([^|]*)\|")
    rows = row.findall((ROOT / "docs/metrics.md").read_text())
    return {
        name + suffix: set(re.findall(r"\w+", labels))
        for name, kind, labels in rows
        for suffix in SUFFIXES[kind]
    }


def names(expression: str) -> set[str]:
    """Return the metric names used in a PromQL expression."""
    bare = re.sub(r'"(?:\\.|[^"\\])*"', "", expression)
    bare = GROUPING.sub("", re.sub(r"\{[^}]*\}|\[[^\]]*\]", "", bare))
    return set(re.findall(r"(?<![\w.:])[a-zA-Z_:][\w:]*\b(?!\s*\()", bare)) - OPERATORS


def undocumented(expression: str, metrics: dict[str, set[str]]) -> set[str]:
    """Return the metrics and labels of a PromQL expression that are not documented."""
    metric_names = names(expression)
    labels = IMPLICIT_LABELS.union(*(metrics.get(name, ()) for name in metric_names))
    bare = re.sub(r'"(?:\\.|[^"\\])*"', '""', expression)
    groups = [*GROUPING.findall(bare), *re.findall(r"\{([^}]*)\}", bare)]
    used = {label for group in groups for label in re.findall(r"[a-zA-Z_]\w*", group)}
    return (metric_names - metrics.keys()) | (used - labels)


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


def test_rules_and_dashboards_use_only_documented_metrics() -> None:
    metrics = documented_metrics()
    documents = rules_and_dashboards()
    page = ROOT / "services/frontend/domain/sale_health.py"
    documents[page] = [{"expr": query.replace("@", "")} for query in QUERIES.values()]
    wrong = {
        f"{path.relative_to(ROOT)}: {', '.join(sorted(missing))}"
        for path, document in documents.items()
        for expression in expressions(document)
        if (missing := undocumented(expression, metrics))
    }
    assert not wrong, "\n".join(["not in docs/metrics.md:", *sorted(wrong)])


@pytest.mark.parametrize("renamed", ["eventonight_build_info", "up", "eventonight:burn_rate:5m"])
def test_metric_check_detects_renamed_metric(renamed: str) -> None:
    metrics = documented_metrics()
    metrics[f"{renamed}_now"] = metrics.pop(renamed)
    queries = [query for rule in alerts().values() for query in expressions(rule)]
    assert renamed in set().union(*(undocumented(query, metrics) for query in queries))


def test_metric_check_detects_unknown_label() -> None:
    panel = {"panels": [{"targets": [{"expr": 'sum by (servise) (rate(up{jop="x"}[5m]))'}]}]}
    (expression,) = expressions(panel)
    assert undocumented(expression, documented_metrics()) == {"servise", "jop"}


def selectors() -> set[tuple[str, str, str]]:
    """Return (metric, label, value) for each matcher on service metrics in rules and dashboards."""
    return {
        (name, label, value)
        for expression in expressions(list(rules_and_dashboards().values()))
        for name, matchers in re.findall(r"(eventonight_(?!operator)\w+)\{([^}]*)\}", expression)
        for label, values in re.findall(r'(\w+)(?:=~|!~|!=|=)"([^"]*)"', matchers)
        for value in values.split("|")
    }


def test_histogram_buckets_used_in_queries_exist() -> None:
    page = (ROOT / "docs/metrics.md").read_text()
    listed = re.findall(r"(?m)^\| `(\w+)` .* Buckets: (.*)\. \|$", page)
    buckets = {
        (f"{name}_bucket", "le", bound) for name, text in listed for bound in text.split(", ")
    }
    selected = {selector for selector in selectors() if selector[1] == "le"}
    assert selected
    assert selected <= buckets


def test_label_values_used_in_queries_appear_in_service_code() -> None:
    sources = [path.read_text() for path in (ROOT / "services").rglob("*.py")]
    declared = re.findall(r'(\w+) = \w+\(\s*"(eventonight_\w+)"', "".join(sources))
    variables = {name: variable for variable, name in declared}
    selected = {selector for selector in selectors() if selector[1] in {"kind", "outcome", "state"}}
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
def test_alert_has_runbook_and_promtool_tests(name: str) -> None:
    rule = alerts()[name]
    page, _, anchor = rule["annotations"]["runbook_url"].partition("#")
    assert anchor == name.lower()
    assert f"\n## {name}\n" in (ROOT / page).read_text()
    tests = yaml.safe_load((ROOT / "tests/alerts" / f"{Path(page).stem}.yaml").read_text())
    assert {f"{name} fires", f"{name} does not fire"} <= {case["name"] for case in tests["tests"]}
    idle = (ROOT / "tests/alerts/idle.yaml").read_text()
    recorded = {metric for metric in names(rule["expr"]) if metric.startswith("eventonight:")}
    absent = [metric for metric in names(rule["expr"]) - recorded if f"'{metric}{{" not in idle]
    assert not absent, "metrics missing from tests/alerts/idle.yaml"


@pytest.mark.parametrize("name", alerts())
def test_runbook_has_standard_sections_with_commands(name: str) -> None:
    path = ROOT / alerts()[name]["annotations"]["runbook_url"].partition("#")[0]
    runbook = path.read_text().partition(f"\n## {name}\n")[2].partition("\n## ")[0]
    sections = dict(section.split("\n", 1) for section in runbook.split("\n### ")[1:])
    assert list(sections) == ["Meaning", "Impact", "Diagnosis", "Mitigation"]
    assert "```" in sections["Diagnosis"]


def test_commands_in_runbooks_exist() -> None:
    text = "\n".join(path.read_text() for path in (ROOT / "docs/alerts").glob("*.md"))
    plugin = (ROOT / "operator/eventonight_operator/cli/plugin.py").read_text()
    targets = set(re.findall(r"(?m)^([a-z][a-z-]*):", (ROOT / "Makefile").read_text()))
    assert {f'"{command}"' for command in re.findall(r"kubectl etn ([a-z]+)", text)} <= set(
        re.findall(r'"[a-z]+"', plugin)
    )
    assert set(re.findall(r"(?m)(?:^|`)make ([a-z-]+)", text)) <= targets
