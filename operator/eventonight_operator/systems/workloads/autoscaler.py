"""The autoscaler of a service: by processor time, and by what matters to people; pure."""

from typing import Any

from eventonight_operator.spec import ServiceSpec, external_metric_names
from eventonight_operator.spec.services import ScalingMetric

Document = dict[str, Any]

# A pod that goes sends its clients to the others. So pods go one at a time, and only after it was
# quiet for ten minutes: whoever left in a break between two acts is back by then.
SOCKETS_LEAVE = {
    "stabilizationWindowSeconds": 600,
    "policies": [{"type": "Pods", "value": 1, "periodSeconds": 120}],
}
# Idle pods take processor time, too, so the way down has two steps: ten minutes by default.
AFTER_A_WAVE = {
    "stabilizationWindowSeconds": 180,
    "policies": [{"type": "Percent", "value": 100, "periodSeconds": 15}],
}


def spec_of(installation: str, service: ServiceSpec) -> Document:
    """Return the specification of a HorizontalPodAutoscaler.

    Args:
        installation: name of the resource.
        service: an autoscaled service of it.
    """
    wanted = service.autoscaling
    if wanted is None:
        raise ValueError(f"{service.name} is not autoscaled")
    average = wanted.target_cpu_utilization_percentage
    target = {"type": "Utilization", "averageUtilization": average}
    labels = {
        external_metric_names.INSTALLATION: installation,
        external_metric_names.OWNER: service.name,
    }
    spec: Document = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": service.name},
        "minReplicas": wanted.min_replicas,
        "maxReplicas": wanted.max_replicas,
        "metrics": [
            {"type": "Resource", "resource": {"name": "cpu", "target": target}},
            *(_external(one, labels) for one in wanted.metrics),
        ],
    }
    if "sockets" in service.needs:
        spec["behavior"] = {"scaleDown": SOCKETS_LEAVE}
    elif wanted.metrics:
        spec["behavior"] = {"scaleDown": AFTER_A_WAVE}
    return spec


def _external(wanted: ScalingMetric, labels: dict[str, str]) -> Document:
    scaling = external_metric_names.SCALING[wanted.name]
    target = {"type": "AverageValue", "averageValue": str(wanted.target or scaling.target)}
    metric = {"name": scaling.metric, "selector": {"matchLabels": labels}}
    return {"type": "External", "external": {"metric": metric, "target": target}}
