"""The Prometheus metrics that every service exposes. docs/metrics.md is generated from them."""

import platform
from importlib.metadata import version
from typing import Self

import prometheus_client
from prometheus_client import REGISTRY, disable_created_metrics
from prometheus_client.exposition import choose_encoder

from services.kit.runtime import sandboxing

# The possible values of each label, for estimating cardinality in docs/metrics.md.
LABELS = {
    "bulkhead": "the limited work, such as expensive reads or calendars: at most 5 per service",
    "certificate": "wallet",
    "consent_source": "checkout, import, address-change",
    "format": "json, pdf, csv",
    "suppression_reason": "link, settings, organizer, bounce, complaint, erasure",
    "channel": "mail, push",
    "dependency": "dependency name: at most 6",
    "job_name": "background job or consumer: at most 50 per service",
    "kind": (
        "places, money, event, sale, guest-list, complimentary, profile, review, message, "
        "tickets, guests, contacts"
    ),
    "lane": "codes, tickets, bulk",
    "method": "GET, POST, PUT, DELETE, PATCH, HEAD, other",
    "mode": "online, offline",
    "outcome": "listed in the metric's description: at most 6",
    "python": "Python version: 1",
    "queue": "queue name: 1 to 4 per service, or one per partition",
    "reason": "listed in the metric's description: at most 5",
    "route": "route template, or unmatched: at most 300 per service",
    "routing_key": "message type: at most 100",
    "service": "service name: 8",
    "currency": "ISO 4217 currency code",
    "source": "feed, search, follow, campaign, widget, promoter, direct",
    "state": "tickets: free, held, allotted, sold; payouts: failed, unknown; cases: open, appealed",
    "status": "HTTP status code: at most 20",
    "version": "EvenToNight version: 1",
}

# Omit the extra `_created` series of every counter and histogram.
disable_created_metrics()  # type: ignore[no-untyped-call]


class Counter(prometheus_client.Counter):
    """A counter that ignores the synthetic journey, so that it describes only real traffic."""

    def inc(self, amount: float = 1, exemplar: dict[str, str] | None = None) -> None:
        """Add to the counter."""
        if not sandboxing.is_active():
            super().inc(amount, exemplar)


class Gauge(prometheus_client.Gauge):
    """A gauge that ignores the synthetic journey."""

    def labels(self, *labelvalues: object, **labelkwargs: object) -> Self:
        """Return the series with these labels. A sandbox gets no series, and must not cache it."""
        return self if sandboxing.is_active() else super().labels(*labelvalues, **labelkwargs)

    def set(self, value: float) -> None:
        """Replace the value."""
        if not sandboxing.is_active():
            super().set(value)

    def inc(self, amount: float = 1) -> None:
        """Add to the value."""
        if not sandboxing.is_active():
            super().inc(amount)

    def dec(self, amount: float = 1) -> None:
        """Subtract from the value."""
        if not sandboxing.is_active():
            super().dec(amount)


class Histogram(prometheus_client.Histogram):
    """A histogram that ignores the synthetic journey."""

    def observe(self, amount: float, exemplar: dict[str, str] | None = None) -> None:
        """Record a value."""
        if not sandboxing.is_active():
            super().observe(amount, exemplar)


BUILD = Gauge(
    "eventonight_build_info",
    "Always 1. The labels give the application and Python versions.",
    ["service", "version", "python"],
)
REQUESTS = Counter(
    "eventonight_http_requests_total",
    "Completed HTTP requests.",
    ["service", "method", "route", "status"],
)
DURATION = Histogram(
    "eventonight_http_request_duration_seconds",
    "HTTP request duration, excluding the time spent waiting for the request body.",
    ["service", "method", "route"],
    buckets=(0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10),
)
CACHED = Counter(
    "eventonight_response_cache_requests_total",
    "Response cache lookups by outcome: hit (cached or shared with a concurrent miss), miss.",
    ["service", "outcome"],
)
BULKHEAD_SECONDS = Counter(
    "eventonight_bulkhead_seconds_total",
    "Time spent on expensive work whose concurrency or share of time is limited.",
    ["bulkhead"],
)
BULKHEAD_REJECTIONS = Counter(
    "eventonight_bulkhead_rejections_total",
    "Expensive work that was not admitted. It is omitted if optional, and otherwise gets a 429.",
    ["bulkhead"],
)
OUTBOX_DEPTH = Gauge(
    "eventonight_outbox_pending_messages", "Outbox messages not yet published.", ["service"]
)
OUTBOX_AGE = Gauge(
    "eventonight_outbox_oldest_pending_seconds",
    "Age of the oldest unpublished outbox message.",
    ["service"],
)
PUBLISHED = Counter(
    "eventonight_messages_published_total",
    "Messages published and confirmed by the broker.",
    ["service", "routing_key"],
)
CONSUMED = Counter(
    "eventonight_messages_consumed_total",
    "Consumed messages by outcome: done, duplicate, retried, failed, dead_lettered.",
    ["service", "queue", "outcome"],
)
DELIVERY = Histogram(
    "eventonight_message_delivery_seconds",
    "Time from a message's creation until the consuming service has processed it.",
    ["service"],
    buckets=(0.1, 0.5, 1, 5, 10, 60, 600),
)
DEAD_LETTERS = Gauge(
    "eventonight_dead_letters",
    "Messages in the dead-letter queue, waiting for manual inspection or replay.",
    ["service", "queue"],
)
DEFERRED_MESSAGES = Gauge(
    "eventonight_deferred_messages",
    "Messages of unknown types that wait for a newer release.",
    ["service", "queue"],
)
QUEUE_MESSAGES_READY = Gauge(
    "eventonight_queue_messages_ready",
    "Unprocessed messages, including those that this replica has prefetched.",
    ["service", "queue"],
)
JOB_CRASHES = Counter(
    "eventonight_job_crashes_total",
    "Times that a background job or a queue consumer failed or exited, and was restarted.",
    ["service", "job_name"],
)
SOCKETS = Gauge("eventonight_sockets", "Socket.IO clients connected to this replica.", ["service"])
DEPENDENCY_UP = Gauge(
    "eventonight_dependency_up",
    "1 if the dependency's last health check succeeded, otherwise 0.",
    ["service", "dependency"],
)
DISK_FREE = Gauge(
    "eventonight_database_disk_free_ratio",
    "Fraction of free space on the MongoDB disk, from 0 to 1.",
    ["service"],
)


def publish_build_info(service: str) -> None:
    """Set the build info metric for a service."""
    BUILD.labels(service, version("eventonight"), platform.python_version()).set(1)


def render(accept: str = "") -> tuple[bytes, str]:
    """Return the encoded metrics and their media type, in OpenMetrics format if accepted."""
    encode, media_type = choose_encoder(accept)
    return encode(REGISTRY), media_type
