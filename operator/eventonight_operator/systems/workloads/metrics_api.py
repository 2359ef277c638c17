"""Checks that the external metrics API is available for the services that autoscale on it."""

from typing import Any

from eventonight_operator.kube.client import FORBIDDEN, Kube, KubeError
from eventonight_operator.spec import EvenToNight, external_metric_names

Document = dict[str, Any]

HELM_VALUE = "externalMetrics.enabled of the operator's chart"


async def errors_by_service(resource: EvenToNight, kube: Kube) -> dict[str, str]:
    """Return an error message for each service whose external metrics are unavailable.

    Raises:
        KubeError: The API server is unavailable.
    """
    scaled = [
        service.name
        for service in resource.spec.services
        if service.autoscaling and service.autoscaling.metrics
    ]
    if not scaled:
        return {}
    try:
        message = problem(
            await kube.get("APIService", external_metric_names.API_SERVICE), kube.namespace
        )
    except KubeError as error:
        if error.status != FORBIDDEN:
            raise
        message = f"the operator may not read the external metrics APIService: set {HELM_VALUE}"
    return dict.fromkeys(scaled, message) if message else {}


def problem(api_service: Document | None, namespace: str) -> str:
    """Return why the APIService does not reach this operator, or an empty string if it does."""
    if api_service is None:
        return f"the external metrics API is not enabled: set {HELM_VALUE}"
    if not external_metric_names.is_served_here(api_service, namespace):
        other = api_service["spec"].get("service") or {}
        provider = f"{other.get('namespace')}/{other.get('name')}"
        return (
            f"{provider} already serves external metrics, and a cluster can have only one provider"
        )
    conditions = (api_service.get("status") or {}).get("conditions") or []
    for condition in conditions:
        if condition["type"] == "Available" and condition["status"] == "True":
            return ""
    details = (
        "; ".join(str(condition.get("message")) for condition in conditions) or "not checked yet"
    )
    return f"the API server cannot reach the operator for external metrics: {details}"
