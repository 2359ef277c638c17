"""Prometheus and Alertmanager beside the stack, with the chart's alerts: `make up monitoring=1`.

The wish is kept beside the data, so that other commands know it, until the next `make up`.
"""

import json
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from local import fetch
from local.parts import probes
from local.parts.managed_process import LOOPBACK, ManagedProcess
from local.parts.stack_paths import StackPaths
from local.ports import Ports

RULES = Path(__file__).parents[2] / "charts" / "eventonight" / "files" / "rules"
CONSOLES = {
    "Prometheus": "prometheus",
    "Alertmanager": "alertmanager",
    "RabbitMQ": "rabbitmq_management",
}
# Where local/portal/server.py has docs/alerts.
PAGES = "/dev/"
INTERVAL = "15s"
KEPT = "7d"
ON_CALL = "on-call@example.com"
ALERTMANAGER = "prometheus-alertmanager"
PACKAGES = tuple(
    fetch.Package(name, lambda name=name: shutil.which(name) is not None)  # type: ignore[misc]
    for name in ("prometheus", ALERTMANAGER)
)


def choose(state: Path, *, wanted: bool) -> None:
    """Keep whether the stack is to be watched."""
    if wanted:
        _file(state).touch()
    else:
        _file(state).unlink(missing_ok=True)


def is_wanted(state: Path) -> bool:
    """Tell whether the stack is to be watched."""
    return _file(state).exists()


def chosen(state: Path, ports: Ports) -> dict[str, Any]:
    """Return the part of the resource that says who watches, nothing where nobody does."""
    if not is_wanted(state):
        return {}
    consoles = [
        {"name": name, "url": f"http://localhost:{ports[port]}/"} for name, port in CONSOLES.items()
    ]
    place = f"http://{LOOPBACK}:{ports['prometheus']}"
    return {"monitoring": {"prometheusURL": place, "consoles": consoles}}


def _file(state: Path) -> Path:
    return state / "monitoring"


def gateway_arguments(site: StackPaths) -> Sequence[str]:
    """Return what has the gateway tell its metrics."""
    if not is_wanted(site.state):
        return ()
    return (
        f"--entrypoints.metrics.address={LOOPBACK}:{site.ports['gateway_metrics']}",
        "--metrics.prometheus=true",
        "--metrics.prometheus.entrypoint=metrics",
    )


def parts(site: StackPaths, services: Sequence[str]) -> list[ManagedProcess]:
    """Return both programs, none where they are not wanted.

    Args:
        site: where the stack lives.
        services: names of what answers `/metrics` on its own port.
    """
    if not is_wanted(site.state):
        return []
    return [_alertmanager(site), _prometheus(site, services)]


def _prometheus(site: StackPaths, services: Sequence[str]) -> ManagedProcess:
    port = site.ports["prometheus"]
    folder = site.state / "prometheus"
    path = folder / "prometheus.json"

    def prepare() -> None:
        rules = site.folder("prometheus/rules")
        for rule in RULES.glob("*.yaml"):
            (rules / rule.name).write_text(_with_pages(rule.read_text(encoding="utf-8"), site.host))
        path.write_text(json.dumps(_configuration(site, services), indent=1))

    return ManagedProcess(
        name="prometheus",
        command=(
            shutil.which("prometheus") or "prometheus",
            f"--config.file={path}",
            f"--storage.tsdb.path={folder / 'data'}",
            f"--storage.tsdb.retention.time={KEPT}",
            f"--web.listen-address={LOOPBACK}:{port}",
            "--log.level=warn",
        ),
        ready=probes.http(f"http://{LOOPBACK}:{port}/-/ready"),
        prepare=prepare,
        port=port,
        home=site.state,
    )


def _with_pages(rules: str, host: str) -> str:
    """Return rules whose alerts link to their pages on this machine, as the chart does it."""
    return rules.replace("runbook_url: docs/", f"runbook_url: http://{host}{PAGES}docs/")


def _configuration(site: StackPaths, services: Sequence[str]) -> dict[str, Any]:
    """Return Prometheus' configuration; JSON is YAML, too."""
    targets = {name: name for name in services} | {
        "gateway": "gateway_metrics",
        "rabbitmq": "rabbitmq_metrics",
        "keycloak": "keycloak_management",
        "alertmanager": "alertmanager",
    }
    alertmanager = {"targets": [f"{LOOPBACK}:{site.ports['alertmanager']}"]}
    return {
        "global": {"scrape_interval": INTERVAL, "evaluation_interval": INTERVAL},
        "rule_files": [str(site.state / "prometheus" / "rules" / "*.yaml")],
        "alerting": {"alertmanagers": [{"static_configs": [alertmanager]}]},
        "scrape_configs": [
            {
                "job_name": job,
                "static_configs": [{"targets": [f"{LOOPBACK}:{site.ports[port]}"]}],
            }
            for job, port in targets.items()
        ],
    }


def _mailing(site: StackPaths) -> dict[str, Any]:
    """Return Alertmanager's configuration: mails like the chart's, which the portal catches."""
    mail = {
        "to": ON_CALL,
        "from": "alerts@localhost",
        "smarthost": f"{LOOPBACK}:{site.ports['smtp']}",
        "require_tls": False,
        "send_resolved": True,
        "html": "",
        "text": "{{ range .Alerts }}{{ .Status }}: {{ .Annotations.summary }}\n"
        "What to do: {{ .Annotations.runbook_url }}\n{{ end }}",
    }
    grouping = {"group_by": ["alertname"], "group_wait": "5s", "group_interval": INTERVAL}
    return {
        "route": {"receiver": "people", **grouping},
        "receivers": [{"name": "people", "email_configs": [mail]}],
    }


def _alertmanager(site: StackPaths) -> ManagedProcess:
    port = site.ports["alertmanager"]
    folder = site.state / "alertmanager"
    path = folder / "alertmanager.json"

    def prepare() -> None:
        site.folder("alertmanager")
        path.write_text(json.dumps(_mailing(site), indent=1))

    return ManagedProcess(
        name="alertmanager",
        command=(
            shutil.which(ALERTMANAGER) or ALERTMANAGER,
            f"--config.file={path}",
            f"--storage.path={folder / 'data'}",
            f"--web.listen-address={LOOPBACK}:{port}",
            "--cluster.listen-address=",
            "--log.level=warn",
        ),
        ready=probes.http(f"http://{LOOPBACK}:{port}/-/ready"),
        prepare=prepare,
        port=port,
        home=site.state,
    )
