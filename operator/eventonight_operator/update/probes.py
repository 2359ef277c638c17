"""Sends the synthetic request to a pod and reads the pod's metrics."""

import asyncio
import re
from collections.abc import Iterable, Mapping
from http import HTTPStatus
from typing import NamedTuple

import httpx
from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.samples import Sample

from eventonight_operator.kube.client import Document
from eventonight_operator.runtime import ca_bundles, downloads
from eventonight_operator.spec import ServiceSpec
from eventonight_operator.systems.workloads.manifests import METRICS_PATH
from eventonight_operator.update import analysis
from eventonight_operator.update.analysis import Counts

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
MESSAGES = "eventonight_messages_consumed_total"
WEBHOOKS = "eventonight_payment_webhooks_total"
FAILED_SESSIONS = "eventonight_failed_checkout_sessions_total"
JOB_CRASHES = "eventonight_job_crashes_total"
OUTBOX_AGE = "eventonight_outbox_oldest_pending_seconds"
DEPENDENCY_UP = "eventonight_dependency_up"
ACTIVITY = "eventonight_activity"
ACTIVITIES = {
    "event": "an event is running or about to start",
    "sale": "a ticket sale is about to open or has just opened",
}
UNKNOWN_ACTIVITY = "ticketing does not report whether an event or sale is in progress"


class Selector:
    """Selects the samples of a metric whose labels match regular expressions, as in PromQL."""

    def __init__(self, metric: str, **labels: str) -> None:
        self._metric = metric
        self._labels = labels

    def total(self, samples: Iterable[Sample]) -> int:
        """Return the sum of the selected samples."""
        return sum(
            int(sample.value)
            for sample in samples
            if sample.name == self._metric
            and all(
                re.fullmatch(pattern, sample.labels.get(label, ""))
                for label, pattern in self._labels.items()
            )
        )


class Operation(NamedTuple):
    """The samples whose sums are the `Counts` of one kind of work."""

    attempts: tuple[Selector, ...]
    successes: tuple[Selector, ...] = ()
    unavailable: tuple[Selector, ...] = ()


def _requests(status: str) -> Selector:
    return Selector(REQUESTS, route="(?!/health|/metrics).*", status=status)


def _checkouts(status: str) -> Selector:
    return Selector(REQUESTS, method="POST", route="/checkout-sessions", status=status)


JOBS = "checks for crashed jobs"
# What the versions are compared on. An older operator reads these metrics from newer releases.
OPERATIONS = {
    analysis.REQUESTS: Operation((_requests(".*"),), (_requests("[^5].*"),), (_requests("503"),)),
    # Anonymous clients (401), and buyers who meet a limit or a sold-out event, are left out. A
    # checkout that the payment provider rejects also responds with 409, and is counted separately.
    "checkouts": Operation(
        attempts=(_checkouts("(?!401|403|409|429).*"), Selector(FAILED_SESSIONS)),
        successes=(_checkouts("2.*"),),
        unavailable=(_checkouts("503"),),
    ),
    "webhooks": Operation(
        attempts=(Selector(WEBHOOKS, outcome="received"),),
        successes=(Selector(WEBHOOKS, outcome="processed"),),
    ),
    "messages": Operation(
        attempts=(Selector(MESSAGES, outcome="done|duplicate|dead_lettered"),),
        successes=(Selector(MESSAGES, outcome="done|duplicate"),),
    ),
    JOBS: Operation(attempts=(Selector(JOB_CRASHES),)),
}


class Probe(NamedTuple):
    """The result of probing one pod.

    Args:
        error: Description of a wrong or missing response to the synthetic request, or empty.
        totals: Each operation's counts since the process started. ``None`` without a response.
        down: The dependencies that the pod reports as unavailable.
        outbox_seconds: The age of the service's oldest unpublished message.
    """

    error: str = ""
    totals: Mapping[str, Counts] | None = None
    down: frozenset[str] = frozenset()
    outbox_seconds: int = 0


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
    outbox_seconds = Selector(OUTBOX_AGE).total(_samples(text, OUTBOX_AGE))
    return Probe(error, operation_totals(text), down, outbox_seconds)


def operation_totals(text: str) -> dict[str, Counts]:
    """Count each of `OPERATIONS` in a pod's metrics. A missing metric counts as 0."""
    samples = _samples(text, REQUESTS, MESSAGES, WEBHOOKS, FAILED_SESSIONS, JOB_CRASHES)
    return {
        name: Counts(*(sum(selector.total(samples) for selector in column) for column in operation))
        for name, operation in OPERATIONS.items()
    }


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


def _samples(text: str, *names: str) -> list[Sample]:
    prefixes = tuple(name + separator for name in names for separator in "{ ")
    lines = "\n".join(line for line in text.splitlines() if line.startswith(prefixes))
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
