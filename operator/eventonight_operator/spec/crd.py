"""Generates the CRDs and their reference page: ``python -m eventonight_operator.spec.crd``."""

import json
import sys
from collections.abc import Iterable
from typing import Any

import msgspec
import yaml

from eventonight_operator.spec import GROUP, KIND, VERSION, Spec
from eventonight_operator.spec.backup_resources import (
    BACKUP_KIND,
    RESTORE_KIND,
    BackupProgress,
    BackupRequest,
    RestoreProgress,
    RestoreRequest,
)
from eventonight_operator.spec.rules import RULES
from eventonight_operator.spec.status import Status

Schema = dict[str, Any]

REF = "#/$defs/{name}"
LIST_KEYS = {
    "services": ["name"],
    "exchanges": ["name"],
    "queues": ["name"],
    "users": ["name"],
    "clients": ["clientId"],
    "replicaSets": ["name"],
    "databases": ["name"],
    "metrics": ["name"],
    "env": ["name"],
    "volumes": ["statefulSet"],
    "imagePullSecrets": ["name"],
    "conditions": ["type"],
}
SETS = {"roles", "serviceAccountRoles", "realmManagementRoles", "hosts", "inventory", "adopted"}
COLUMNS = (
    ("Ready", "string", ".status.conditions[?(@.type=='Ready')].status", 0),
    ("Reason", "string", ".status.conditions[?(@.type=='Ready')].reason", 0),
    ("Selling", "string", ".status.conditions[?(@.type=='Selling')].status", 0),
    ("Services", "string", ".status.summary.services", 0),
    ("Queues", "string", ".status.summary.queues", 0),
    ("Realm", "string", ".status.summary.realm", 0),
    ("Mongo", "string", ".status.summary.mongo", 0),
    ("Backups", "string", ".status.backup.state", 0),
    ("Age", "date", ".metadata.creationTimestamp", 0),
    ("Version", "string", ".status.update.version", 1),
    ("Update", "string", ".status.update.phase", 1),
    ("Restorable", "string", ".status.backup.windows[-1:].end", 1),
    ("Paused", "string", ".status.conditions[?(@.type=='Paused')].status", 1),
    ("Degraded", "string", ".status.conditions[?(@.type=='Degraded')].status", 1),
    ("Drift", "string", ".status.conditions[?(@.type=='DriftDetected')].status", 1),
    ("Observed", "integer", ".status.observedGeneration", 1),
)
BACKUP_COLUMNS = (
    ("Installation", "string", ".spec.installation", 0),
    ("Phase", "string", ".status.phase", 0),
    ("Age", "date", ".metadata.creationTimestamp", 0),
    ("Message", "string", ".status.message", 0),
)
RESTORE_COLUMNS = (
    *BACKUP_COLUMNS[:2],
    ("Restored-To", "string", ".status.restoredTo", 0),
    ("Seconds", "integer", ".status.durationSeconds", 0),
    *BACKUP_COLUMNS[2:],
)
# Sections that the reference page does not expand, because they equal spec.services[].pod.
REPEATED_SECTIONS = {"spec.backup.pod", "spec.restore.pod"}
Columns = Iterable[tuple[str, str, str, int]]


def definition() -> Schema:
    """Return the CustomResourceDefinition of EvenToNight."""
    return _definition(KIND, "etn", _version())


def request_definitions() -> list[Schema]:
    """Return the CustomResourceDefinitions of EvenToNightBackup and EvenToNightRestore."""
    backup = _request_version(BackupRequest, BackupProgress, BACKUP_COLUMNS)
    restore = _request_version(RestoreRequest, RestoreProgress, RESTORE_COLUMNS)
    return [_definition(BACKUP_KIND, "etnb", backup), _definition(RESTORE_KIND, "etnr", restore)]


def _definition(kind: str, short_name: str, version: Schema) -> Schema:
    plural = f"{kind.lower()}s"
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{GROUP}"},
        "spec": {
            "group": GROUP,
            "scope": "Namespaced",
            "names": {
                "kind": kind,
                "listKind": f"{kind}List",
                "plural": plural,
                "singular": kind.lower(),
                "shortNames": [short_name],
                "categories": ["all", "eventonight"],
            },
            "versions": [version],
        },
    }


def _version() -> Schema:
    return {
        "name": VERSION,
        "served": True,
        "storage": True,
        "subresources": {
            "status": {},
            "scale": {
                "specReplicasPath": ".spec.defaults.replicas",
                "statusReplicasPath": ".status.replicas",
                "labelSelectorPath": ".status.selector",
            },
        },
        "additionalPrinterColumns": _columns(COLUMNS),
        "schema": {
            "openAPIV3Schema": {
                "type": "object",
                "description": "One installation of EvenToNight.",
                "required": ["spec"],
                "properties": {"spec": spec_schema(), "status": status_schema()},
                "x-kubernetes-validations": [rule.validation() for rule in RULES if not rule.path],
            }
        },
    }


def _request_version(spec_type: type, status_type: type, columns: Columns) -> Schema:
    spec = _schema(spec_type)
    spec["x-kubernetes-validations"] = [{"rule": "self == oldSelf", "message": "spec is immutable"}]
    return {
        "name": VERSION,
        "served": True,
        "storage": True,
        "subresources": {"status": {}},
        "additionalPrinterColumns": _columns(columns),
        "schema": {
            "openAPIV3Schema": {
                "type": "object",
                "description": spec["description"],
                "required": ["spec"],
                "properties": {"spec": spec, "status": _without_defaults(_schema(status_type))},
            }
        },
    }


def _columns(columns: Columns) -> list[Schema]:
    return [
        {"name": name, "type": kind, "jsonPath": path, "priority": priority}
        for name, kind, path, priority in columns
    ]


def _schema(struct: type) -> Schema:
    (top,), definitions = msgspec.json.schema_components([struct], ref_template=REF)
    return _structural(top, definitions, "")


def spec_schema() -> Schema:
    """Return the structural schema of ``spec``, including its CEL validation rules."""
    schema = _schema(Spec)
    for rule in RULES:
        if rule.path:
            target = _at(schema, rule.path.split(".")[1:])
            target.setdefault("x-kubernetes-validations", []).append(rule.validation())
    return schema


def _structural(schema: Schema, definitions: Schema, name: str) -> Schema:
    """Convert JSON Schema to a Kubernetes structural schema with inlined references."""
    if "anyOf" in schema:
        non_null = next(option for option in schema["anyOf"] if option.get("type") != "null")
        schema = {**non_null, **{k: v for k, v in schema.items() if k == "description"}}
    if "$ref" in schema:
        schema = {**definitions[schema["$ref"].rpartition("/")[2]], **_without(schema, "$ref")}
    out = _without(schema, "title", "additionalProperties", "anyOf")
    if schema.get("additionalProperties"):  # Only maps keep this key. Structs set it to False.
        out["additionalProperties"] = schema["additionalProperties"]
    if "default" in out:
        out["default"] = _without_nulls(out["default"])
    if out.get("default") is None:
        out.pop("default", None)
    if "properties" in out:
        out["properties"] = {
            key: _structural(value, definitions, key) for key, value in out["properties"].items()
        }
    if "items" in out:
        out["items"] = _structural(out["items"], definitions, name)
        out.update(_list_type(name))
    if "enum" in out:
        out["type"] = "string"
    if not out.get("required"):
        out.pop("required", None)
    return out


def _list_type(name: str) -> Schema:
    if name in LIST_KEYS:
        return {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": LIST_KEYS[name]}
    return {"x-kubernetes-list-type": "set" if name in SETS else "atomic"}


def _without_nulls(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _without_nulls(item) for key, item in value.items() if item is not None}
    return value


def _without(schema: Schema, *keys: str) -> Schema:
    return {key: value for key, value in schema.items() if key not in keys}


def _at(schema: Schema, steps: list[str]) -> Schema:
    for step in steps:
        schema = schema["properties"][step.removesuffix("[]")]
        if step.endswith("[]"):
            schema = schema["items"]
    return schema


def status_schema() -> Schema:
    """Return the structural schema of ``status``, without default values."""
    return _without_defaults(_schema(Status))


def _without_defaults(schema: Schema) -> Schema:
    out = _without(schema, "default")
    if "properties" in out:
        out["properties"] = {k: _without_defaults(v) for k, v in out["properties"].items()}
    if "items" in out:
        out["items"] = _without_defaults(out["items"])
    return out


KEEP_ON_UNINSTALL = {
    "helm.sh/resource-policy": "keep",
    "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
}
HEADER = "# Generated by: python -m eventonight_operator.spec.crd"


def as_yaml() -> str:
    """Return the CRDs as YAML."""
    return f"{HEADER}\n{_yaml([definition(), *request_definitions()])}"


def as_template() -> str:
    """Return the CRDs as a Helm template that is upgraded with the chart but never deleted."""
    documents = [definition(), *request_definitions()]
    for document in documents:
        document["metadata"]["annotations"] = KEEP_ON_UNINSTALL
    condition = "if .Values.crd.install"
    return f"{HEADER} chart\n{{{{- {condition} }}}}\n{_yaml(documents)}{{{{- end }}}}\n"


def as_page() -> str:
    """Return the CRD reference as a Markdown page."""
    lines = [
        f"# {KIND}",
        "",
        "Generated by `python -m eventonight_operator.spec.crd page`.",
        "`kubectl explain etn` shows the same descriptions.",
        "",
        f"`apiVersion: {GROUP}/{VERSION}`, `kind: {KIND}`, short name `etn`.",
        "",
    ]
    for part, schema in (("spec", spec_schema()), ("status", status_schema())):
        lines += _section(part, schema)
    for request in request_definitions():
        root = request["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
        for part, schema in root["properties"].items():
            lines += _section(f"{request['spec']['names']['kind']} {part}", schema)
    return "\n".join(lines).rstrip() + "\n"


def _section(path: str, schema: Schema) -> list[str]:
    """Return a Markdown table of an object's fields, followed by sections for nested objects."""
    lines = [f"## {path}", "", str(schema.get("description", "")), ""]
    rules = [f"* {rule['message']}" for rule in schema.get("x-kubernetes-validations", [])]
    lines += ["Validation errors:", "", *rules, ""] if rules else []
    lines += ["| Field | Type | Default | Description |", "|---|---|---|---|"]
    inner: list[str] = []
    for name, field in schema["properties"].items():
        required = "" if name not in schema.get("required", []) else " (required)"
        lines.append(
            f"| `{name}`{required} | {_kind(field)} | {_default(field)} | {_cell(field)} |"
        )
        below, suffix = (field.get("items", field), "[]") if "items" in field else (field, "")
        # Kubernetes documents the fields of an affinity.
        if (
            "properties" in below
            and name != "affinity"
            and f"{path}.{name}" not in REPEATED_SECTIONS
        ):
            inner += _section(f"{path}.{name}{suffix}", below)
    return [*lines, "", *inner]


def _kind(field: Schema) -> str:
    if "enum" in field:
        return ", ".join(f"`{value}`" for value in field["enum"])
    if "items" in field:
        return f"list of {_kind(field['items'])}, at most {field['maxItems']}"
    bounds = [f"{field[key]}" for key in ("minimum", "maximum") if key in field]
    return str(field["type"]) + (f" {'..'.join(bounds)}" if bounds else "")


def _default(field: Schema) -> str:
    default = field.get("default")
    return "" if default is None or isinstance(default, dict | list) else f"`{json.dumps(default)}`"


def _cell(field: Schema) -> str:
    return str(field.get("description", "")).replace("|", "\\|")


def _yaml(documents: list[Schema]) -> str:
    return yaml.dump_all(documents, Dumper=_NoAliasDumper, sort_keys=False, width=100)


class _NoAliasDumper(yaml.SafeDumper):
    """YAML dumper that repeats values instead of using anchors, for readability."""

    def ignore_aliases(self, data: Any) -> bool:  # noqa: ARG002 - Signature of the base class.
        """Disable YAML aliases for all values."""
        return True


FORMS = {"yaml": as_yaml, "chart": as_template, "page": as_page}


def main(form: str = "yaml") -> None:
    """Print the CRD in the given format: yaml, chart or page."""
    sys.stdout.write(FORMS[form]())


if __name__ == "__main__":
    main(*sys.argv[1:])
