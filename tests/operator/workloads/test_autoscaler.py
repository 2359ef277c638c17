"""What a service is scaled by, and how slowly: pure."""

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
    (service,) = [one for one in document["spec"]["services"] if one["name"] == name]
    del service["replicas"]
    service["autoscaling"] = {"maxReplicas": 4, "metrics": list(metrics)}
    document["metadata"] = {"name": "etn"}
    (found,) = [one for one in spec.decode(document).spec.services if one.name == name]
    return autoscaler.spec_of("etn", found)


@pytest.mark.parametrize(
    ("service", "name", "metric", "target"),
    [
        ("interactions", "queueDepth", "eventonight_queue_depth", 1_000),
        ("notifications", "sockets", "eventonight_sockets", 2_000),
        ("ticketing", "holdsPerSecond", "eventonight_holds_per_second", 50),
    ],
)
def test_an_autoscaler_asks_for_what_its_own_service_has(
    service: str, name: str, metric: str, target: int
) -> None:
    usual = scaled(service, {"name": name})
    own = scaled(service, {"name": name, "target": 7})
    processor, external = usual["metrics"]
    assert processor["resource"]["target"]["averageUtilization"] == 70
    assert external["external"] == {
        "metric": {
            "name": metric,
            "selector": {"matchLabels": {"installation": "etn", "service": service}},
        },
        "target": {"type": "AverageValue", "averageValue": str(target)},
    }
    assert own["metrics"][1]["external"]["target"]["averageValue"] == "7"


def test_pods_with_sockets_leave_one_by_one_and_others_at_once() -> None:
    down = scaled("notifications")["behavior"]["scaleDown"]
    assert [(one["value"], one["type"]) for one in down["policies"]] == [(1, "Pods")]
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
    ("found", "words"),
    [
        (None, "the external metrics API is not enabled: set externalMetrics.enabled"),
        (served_by("keda", "keda-operator-metrics-apiserver"), "keda/keda-operator-metrics"),
        (served_by("other", external_metric_names.SERVICE), "other/eventonight-operator serves"),
        (served_by("ns", external_metric_names.SERVICE, "False"), "no route"),
        ({"spec": {}}, "a cluster can have only one"),
        (served_by("ns", external_metric_names.SERVICE), ""),
    ],
)
def test_who_is_asked_for_metrics_instead_of_us_is_named(found: Any, words: str) -> None:
    said = metrics_api.problem(found, "ns")
    assert words in said
    assert bool(said) == bool(words)
