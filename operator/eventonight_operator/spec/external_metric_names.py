"""Which metrics there are, what they are called, and which services have them; pure."""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from eventonight_operator.spec import Spec
from eventonight_operator.spec.services import ServiceSpec

GROUP = "external.metrics.k8s.io"
VERSION = "v1beta1"
# A cluster has one of it: whoever is named there serves the external metrics of all namespaces.
API_SERVICE = f"{VERSION}.{GROUP}"
# What the operator's chart calls its Service, and the Secret of the certificate it serves with.
SERVICE = "eventonight-operator"
CERTIFICATE = "eventonight-operator-serving"

INSTALLATION = "installation"
OWNER = "service"

QUEUE_DEPTH = "eventonight_queue_depth"
WORST_QUEUE_DEPTH = "eventonight_queue_depth_worst"
SOCKETS = "eventonight_sockets"
HOLDS = "eventonight_holds_per_second"


def _reads(spec: Spec, service: ServiceSpec) -> bool:
    return any(one.owner == service.name for one in spec.messaging.queues)


def _has_sockets(_: Spec, service: ServiceSpec) -> bool:
    return "sockets" in service.needs


def _sells(_: Spec, service: ServiceSpec) -> bool:
    return "payments" in service.needs


# Of each metric, whether a service has it.
METRICS: Mapping[str, Callable[[Spec, ServiceSpec], bool]] = {
    QUEUE_DEPTH: _reads,
    WORST_QUEUE_DEPTH: _reads,
    SOCKETS: _has_sockets,
    HOLDS: _sells,
}


class Scaling(NamedTuple):
    """What stands behind a name of ``autoscaling.metrics``.

    Args:
        metric: the metric, whose values an autoscaler adds up.
        target: how much of it there is to be per pod, where the resource does not say.
    """

    metric: str
    target: int


SCALING: Mapping[str, Scaling] = {
    "queueDepth": Scaling(QUEUE_DEPTH, 1_000),
    "sockets": Scaling(SOCKETS, 2_000),
    "holdsPerSecond": Scaling(HOLDS, 50),
}


def is_served_here(api_service: Mapping[str, Any], namespace: str) -> bool:
    """Tell whether an APIService leads to the operator of a namespace."""
    service = api_service["spec"].get("service") or {}
    return (service.get("namespace"), service.get("name")) == (namespace, SERVICE)
