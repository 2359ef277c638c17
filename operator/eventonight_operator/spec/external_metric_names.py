"""Names of the external metrics and the services that each one applies to."""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from eventonight_operator.spec import Spec
from eventonight_operator.spec.services import ServiceSpec

GROUP = "external.metrics.k8s.io"
VERSION = "v1beta1"
# A cluster has only one such APIService, which serves external metrics for all namespaces.
API_SERVICE = f"{VERSION}.{GROUP}"
# These Service and Secret names must match the operator's Helm chart.
SERVICE = "eventonight-operator"
CERTIFICATE = "eventonight-operator-serving"

INSTALLATION = "installation"
OWNER = "service"

QUEUE_DEPTH = "eventonight_queue_depth"
WORST_QUEUE_DEPTH = "eventonight_queue_depth_worst"
SOCKETS = "eventonight_sockets"
HOLDS = "eventonight_holds_per_second"
EMAIL_BACKLOG = "eventonight_email_backlog"


def _consumes_queue(spec: Spec, service: ServiceSpec) -> bool:
    return any(queue.owner == service.name for queue in spec.messaging.queues)


def _has_sockets(_: Spec, service: ServiceSpec) -> bool:
    return "sockets" in service.needs


def _sells_tickets(_: Spec, service: ServiceSpec) -> bool:
    return "payments" in service.needs


def _sends_email(_: Spec, service: ServiceSpec) -> bool:
    return "mail" in service.needs


# Maps each metric to a function that returns whether a service provides it.
METRICS: Mapping[str, Callable[[Spec, ServiceSpec], bool]] = {
    QUEUE_DEPTH: _consumes_queue,
    WORST_QUEUE_DEPTH: _consumes_queue,
    SOCKETS: _has_sockets,
    HOLDS: _sells_tickets,
    EMAIL_BACKLOG: _sends_email,
}


class Scaling(NamedTuple):
    """The external metric behind an entry of ``autoscaling.metrics``.

    Args:
        metric: Name of the external metric.
        target: Default target value per pod.
    """

    metric: str
    target: int


SCALING: Mapping[str, Scaling] = {
    "queueDepth": Scaling(QUEUE_DEPTH, 1_000),
    "sockets": Scaling(SOCKETS, 2_000),
    "holdsPerSecond": Scaling(HOLDS, 50),
    "emailBacklog": Scaling(EMAIL_BACKLOG, 500),
}


def is_served_here(api_service: Mapping[str, Any], namespace: str) -> bool:
    """Return whether an APIService points to the operator in the given namespace."""
    service = api_service["spec"].get("service") or {}
    return (service.get("namespace"), service.get("name")) == (namespace, SERVICE)
