"""The metrics every service exposes, in Prometheus' terms; docs/metrics.md is made from them."""

import platform
from importlib.metadata import version

from prometheus_client import (
    REGISTRY,
    Counter,
    Gauge,
    Histogram,
    disable_created_metrics,
)
from prometheus_client.exposition import choose_encoder

# What a label's values are, so that anybody can tell how many series there may be.
LABELS = {
    "certificate": "wallet",
    "channel": "mail, push",
    "dependency": "what the service needs: at most 6",
    "kind": "places, money",
    "method": "GET, POST, PUT, DELETE, PATCH, HEAD, other",
    "outcome": "as the meaning lists them: at most 5",
    "python": "version of Python: 1",
    "queue": "the service's own: 1 or 2, or its partitions",
    "route": "the service's routes, without values: at most 60; or unmatched",
    "routing_key": "types of messages: at most 40",
    "service": "names of services: 8",
    "state": "free, held, sold",
    "status": "HTTP statuses that the service uses: at most 20",
    "version": "version of the product: 1",
}

# Each counter and histogram would have another series that tells when it was made.
disable_created_metrics()  # type: ignore[no-untyped-call]

BUILD = Gauge(
    "eventonight_build_info",
    "1 as long as the process runs; its labels tell the build.",
    ["service", "version", "python"],
)
REQUESTS = Counter(
    "eventonight_http_requests_total",
    "Answered requests.",
    ["service", "method", "route", "status"],
)
DURATION = Histogram(
    "eventonight_http_request_duration_seconds",
    "From the first byte in to the last byte out, without the wait for the request's body.",
    ["service", "method", "route"],
    buckets=(0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10),
)
CACHED = Counter(
    "eventonight_response_cache_requests_total",
    "Requests whose answer may be kept, by outcome: hit, miss.",
    ["service", "outcome"],
)
OUTBOX_DEPTH = Gauge(
    "eventonight_outbox_pending_messages", "Messages committed and not yet published.", ["service"]
)
OUTBOX_AGE = Gauge(
    "eventonight_outbox_oldest_pending_seconds",
    "Age of the oldest message not yet published.",
    ["service"],
)
PUBLISHED = Counter(
    "eventonight_messages_published_total",
    "Messages the broker confirmed.",
    ["service", "routing_key"],
)
CONSUMED = Counter(
    "eventonight_messages_consumed_total",
    "Messages by outcome: done, duplicate, retried, requeued, dead_lettered.",
    ["service", "queue", "outcome"],
)
DELIVERY = Histogram(
    "eventonight_message_delivery_seconds",
    "From a change in one service to its effect in this one.",
    ["service"],
    buckets=(0.1, 0.5, 1, 5, 10, 60, 600),
)
DEAD_LETTERS = Gauge(
    "eventonight_dead_letters",
    "Messages that were given up and wait for a person.",
    ["service", "queue"],
)
QUEUE_MESSAGES_READY = Gauge(
    "eventonight_queue_messages_ready", "Messages ready in the queue.", ["service", "queue"]
)
SOCKETS = Gauge("eventonight_sockets", "Clients that are connected to this replica.", ["service"])
DEPENDENCY_UP = Gauge(
    "eventonight_dependency_up", "1 while the dependency answers.", ["service", "dependency"]
)
DISK_FREE = Gauge(
    "eventonight_database_disk_free_ratio",
    "Free part of the disk that the service's database is on.",
    ["service"],
)


def publish_build_info(service: str) -> None:
    """Publish the build's identity."""
    BUILD.labels(service, version("eventonight"), platform.python_version()).set(1)


def render(accept: str = "") -> tuple[bytes, str]:
    """Return all metrics and their media type: OpenMetrics, which has exemplars, if accepted."""
    encode, media_type = choose_encoder(accept)
    return encode(REGISTRY), media_type
