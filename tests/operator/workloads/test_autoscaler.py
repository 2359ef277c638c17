"""Tests for the generated HorizontalPodAutoscaler specs."""

import copy
from typing import Any

import pytest

from cluster.resource_samples import DOCUMENT
from eventonight_operator import spec
from eventonight_operator.spec import external_metric_names
from eventonight_operator.systems.workloads import autoscaler, metrics_api


def scaled(name: str, *metrics: dict[str, Any]) -> dict[str, Any]:
    """Return the specification of a service's autoscaler."""
    document = copy.deepcopy(DOCUMENT)
    (service,) = [service for service in document["spec"]["services"] if service["name"] == name]
    del service["replicas"]
    service["autoscaling"] = {"maxReplicas": 4, "metrics": list(metrics)}
    document["metadata"] = {"name": "etn"}
    (decoded,) = [
        service for service in spec.decode(document).spec.services if service.name == name
    ]
    return autoscaler.spec_of("etn", decoded)


@pytest.mark.parametrize(
    ("service", "name", "metric", "target"),
    [
        ("interactions", "queueDepth", "eventonight_queue_depth", 1_000),
        ("notifications", "sockets", "eventonight_sockets", 2_000),
        ("ticketing", "holdsPerSecond", "eventonight_holds_per_second", 50),
        ("notifications", "emailBacklog", "eventonight_email_backlog", 500),
    ],
)
def test_autoscaler_selects_external_metric_of_its_service(
    service: str, name: str, metric: str, target: int
) -> None:
    default = scaled(service, {"name": name})
    custom = scaled(service, {"name": name, "target": 7})
    cpu, external = default["metrics"]
    assert cpu["resource"]["target"]["averageUtilization"] == 70
    assert external["external"] == {
        "metric": {
            "name": metric,
            "selector": {"matchLabels": {"installation": "etn", "service": service}},
        },
        "target": {"type": "AverageValue", "averageValue": str(target)},
    }
    assert custom["metrics"][1]["external"]["target"]["averageValue"] == "7"


def test_only_services_with_sockets_scale_down_one_pod_at_a_time() -> None:
    down = scaled("notifications")["behavior"]["scaleDown"]
    assert [(policy["value"], policy["type"]) for policy in down["policies"]] == [(1, "Pods")]
    assert down["stabilizationWindowSeconds"] >= 300
    assert "behavior" not in scaled("interactions")
    down = scaled("interactions", {"name": "queueDepth"})["behavior"]["scaleDown"]
    assert down["stabilizationWindowSeconds"] * 3 < 600


def served_by(namespace: str, name: str, status: str = "True") -> dict[str, Any]:
    return {
        "spec": {"service": {"namespace": namespace, "name": name}},
        "status": {"conditions": [{"type": "Available", "status": status, "message": "no route"}]},
    }


@pytest.mark.parametrize(
    ("api_service", "expected"),
    [
        (None, "the external metrics API is not enabled: set externalMetrics.enabled"),
        (served_by("keda", "keda-operator-metrics-apiserver"), "keda/keda-operator-metrics"),
        (
            served_by("other", external_metric_names.SERVICE),
            "other/eventonight-operator already serves",
        ),
        (served_by("ns", external_metric_names.SERVICE, "False"), "no route"),
        ({"spec": {}}, "a cluster can have only one"),
        (served_by("ns", external_metric_names.SERVICE), ""),
    ],
)
def test_missing_foreign_or_unavailable_metrics_api_is_reported(
    api_service: Any, expected: str
) -> None:
    problem = metrics_api.problem(api_service, "ns")
    assert expected in problem
    assert bool(problem) == bool(expected)
