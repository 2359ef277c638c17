"""Sends the synthetic request to a pod and reads the pod's metrics."""

import asyncio
from http import HTTPStatus
from typing import NamedTuple

import httpx
from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.samples import Sample

from eventonight_operator.kube.client import Document
from eventonight_operator.runtime import ca_bundles, downloads
from eventonight_operator.spec import ServiceSpec
from eventonight_operator.systems.workloads.manifests import METRICS_PATH
from eventonight_operator.update.analysis import Traffic

TIMEOUT_SECONDS = 8.0
_UNKNOWN_ID = "00000000-0000-4000-8000-000000000000"
# The path and expected status for each service. The requests need no account and no data. An older
# operator sends them to newer releases, so changing a response requires a new minimumChartVersion.
SYNTHETIC_REQUESTS = {
    "users": ("/search?limit=1", HTTPStatus.OK),
    "events": ("/search?limit=1", HTTPStatus.OK),
    "media": ("/users/default.png", HTTPStatus.OK),
    "interactions": (f"/events/{_UNKNOWN_ID}/likes", HTTPStatus.NOT_FOUND),
    # Chat has no public route.
    "chat": (f"/users/{_UNKNOWN_ID}/conversations", HTTPStatus.UNAUTHORIZED),
    "ticketing": ("/events?limit=1", HTTPStatus.OK),
    "notifications": ("/v2/notifications/devices/key", HTTPStatus.OK),
    "frontend": ("/", HTTPStatus.OK),
}
DEFAULT_REQUEST = ("/health/ready", HTTPStatus.OK)
REQUESTS = "eventonight_http_requests_total"
DEPENDENCY_UP = "eventonight_dependency_up"
ACTIVITY = "eventonight_activity"
ACTIVITIES = {
    "event": "an event is running or about to start",
    "sale": "a ticket sale is about to open or has just opened",
}
UNKNOWN_ACTIVITY = "ticketing does not report whether an event or sale is in progress"


class Probe(NamedTuple):
    """The result of probing one pod.

    Args:
        error: Description of a wrong or missing response to the synthetic request, or empty.
        totals: Response counts since the process started, or ``None`` if the pod did not respond.
        down: The dependencies that the pod reports as unavailable.
    """

    error: str = ""
    totals: Traffic | None = None
    down: frozenset[str] = frozenset()


async def probe(pod: Document, service: ServiceSpec) -> Probe:
    """Send the service's synthetic request to a pod, then read its counters."""
    path, expected = SYNTHETIC_REQUESTS.get(service.name, DEFAULT_REQUEST)
    status, _ = await _get(pod, service.port, path)
    outcome = status or "no response"
    error = "" if status == expected else f"GET {path} returned {outcome}, expected {expected}"
    metrics_status, text = await _get(pod, service.port, METRICS_PATH)
    if metrics_status != HTTPStatus.OK:
        # If neither request gets a response, the cause may be the node or the network.
        return Probe(error if status else "")
    samples = _samples(text, DEPENDENCY_UP)
    down = frozenset(sample.labels.get("dependency", "") for sample in samples if not sample.value)
    return Probe(error, traffic_totals(text), down)


def traffic_totals(text: str) -> Traffic:
    """Count the responses in a pod's metrics, except those to health checks and scrapes."""
    counts = [
        (sample.labels.get("status", ""), int(sample.value))
        for sample in _samples(text, REQUESTS)
        if not sample.labels.get("route", "").startswith(("/health", METRICS_PATH))
    ]
    return Traffic(
        requests=sum(count for _, count in counts),
        errors=sum(count for status, count in counts if status.startswith("5")),
        unavailable=sum(count for status, count in counts if status == "503"),
    )


async def activity(pod: Document, service: ServiceSpec) -> str:
    """Return why a ticketing pod's events or sales delay an update, or an empty string."""
    _, text = await _get(pod, service.port, METRICS_PATH)
    return parse_activity(text)


def parse_activity(text: str) -> str:
    """Describe the activity in ticketing's metrics. Missing metrics count as activity."""
    values = {sample.labels.get("kind"): sample.value for sample in _samples(text, ACTIVITY)}
    if any(kind not in values for kind in ACTIVITIES):
        return UNKNOWN_ACTIVITY
    return ", and ".join(message for kind, message in ACTIVITIES.items() if values[kind])


def _samples(text: str, name: str) -> list[Sample]:
    lines = "\n".join(line for line in text.splitlines() if line.startswith(f"{name}{{"))
    return [sample for family in text_string_to_metric_families(lines) for sample in family.samples]


async def _get(pod: Document, port: int, path: str) -> tuple[int | None, str]:
    """Return the status and body of a pod's response. The status is ``None`` without a response."""
    url = httpx.URL(scheme="http", host=pod["status"]["podIP"], port=port, raw_path=path.encode())
    client = httpx.AsyncClient(timeout=TIMEOUT_SECONDS, verify=ca_bundles.public(), trust_env=False)
    try:
        async with client, asyncio.timeout(TIMEOUT_SECONDS):
            response, body = await downloads.send(client, client.build_request("GET", url))
    except (TimeoutError, httpx.HTTPError):
        return None, ""
    return response.status_code, body.decode(errors="replace")
