"""Builds a service's HorizontalPodAutoscaler from its CPU target and external metrics."""

from typing import Any

from eventonight_operator.spec import ServiceSpec, external_metric_names
from eventonight_operator.spec.services import ScalingMetric

Document = dict[str, Any]

# Removing a pod makes its socket clients reconnect to the others. Scale down one pod at a time, and
# only after ten minutes of low load, to ride out short lulls.
SOCKET_SCALE_DOWN = {
    "stabilizationWindowSeconds": 600,
    "policies": [{"type": "Pods", "value": 1, "periodSeconds": 120}],
}
# Shorten the autoscaler's scale-down window to three minutes. Idle pods use CPU too, so scaling
# down takes two steps, which would last ten minutes with the default window.
FAST_SCALE_DOWN = {
    "stabilizationWindowSeconds": 180,
    "policies": [{"type": "Percent", "value": 100, "periodSeconds": 15}],
}


def spec_of(installation: str, service: ServiceSpec) -> Document:
    """Return the HorizontalPodAutoscaler spec for a service of the named installation."""
    autoscaling = service.autoscaling
    if autoscaling is None:
        raise ValueError(f"{service.name} is not autoscaled")
    average = autoscaling.target_cpu_utilization_percentage
    target = {"type": "Utilization", "averageUtilization": average}
    labels = {
        external_metric_names.INSTALLATION: installation,
        external_metric_names.OWNER: service.name,
    }
    spec: Document = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": service.name},
        "minReplicas": autoscaling.min_replicas,
        "maxReplicas": autoscaling.max_replicas,
        "metrics": [
            {"type": "Resource", "resource": {"name": "cpu", "target": target}},
            *(_external(metric, labels) for metric in autoscaling.metrics),
        ],
    }
    if "sockets" in service.needs:
        spec["behavior"] = {"scaleDown": SOCKET_SCALE_DOWN}
    elif autoscaling.metrics:
        spec["behavior"] = {"scaleDown": FAST_SCALE_DOWN}
    return spec


def _external(declared: ScalingMetric, labels: dict[str, str]) -> Document:
    scaling = external_metric_names.SCALING[declared.name]
    target = {"type": "AverageValue", "averageValue": str(declared.target or scaling.target)}
    metric = {"name": scaling.metric, "selector": {"matchLabels": labels}}
    return {"type": "External", "external": {"metric": metric, "target": target}}
