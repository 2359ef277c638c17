"""HTTP handlers of the external metrics API: discovery, metric values and errors."""

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any, Protocol

import msgspec
from aiohttp import web

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.external_metrics.reader import NoMetricError, Value, Values
from eventonight_operator.spec import external_metric_names

ROOT = f"/apis/{external_metric_names.GROUP}/{external_metric_names.VERSION}"
_TERM = re.compile(r"([^=!,()\s]+)={1,2}([^=!,()\s]*)")

Document = dict[str, Any]


class Source(Protocol):
    """Provides the values of external metrics."""

    async def read(self, metric: str, labels: Mapping[str, str]) -> Values:
        """Return the values of a metric that match the given labels."""
        ...


class MetricsApi:
    """Serves external metrics for the installations in one namespace."""

    def __init__(self, namespace: str, source: Source) -> None:
        self._namespace = namespace
        self._source = source
        self.routes = [
            web.get(ROOT, self._resources),
            web.get(f"{ROOT}/namespaces/{{namespace}}/{{metric}}", self._values),
        ]

    async def _resources(self, _: web.Request) -> web.Response:
        """Return the API discovery document, which lists each metric as a resource."""
        resource = {"singularName": "", "namespaced": True, "kind": "ExternalMetricValueList"}
        return respond(
            {
                "kind": "APIResourceList",
                "apiVersion": "v1",
                "groupVersion": f"{external_metric_names.GROUP}/{external_metric_names.VERSION}",
                "resources": [
                    {"name": name, **resource, "verbs": ["get"]}
                    for name in external_metric_names.METRICS
                ],
            }
        )

    async def _values(self, request: web.Request) -> web.Response:
        metric = request.match_info["metric"]
        namespace = request.match_info["namespace"]
        if namespace != self._namespace:
            message = f"metrics are only served for namespace {self._namespace}"
            return failure(HTTPStatus.NOT_FOUND, "NotFound", message)
        try:
            labels = parse_selector(request.query.get("labelSelector", ""))
        except ValueError as error:
            return failure(HTTPStatus.BAD_REQUEST, "BadRequest", str(error))
        try:
            values = await self._source.read(metric, labels)
        except NoMetricError as error:
            return failure(HTTPStatus.NOT_FOUND, "NotFound", str(error))
        except SystemFaultError as error:
            return failure(HTTPStatus.SERVICE_UNAVAILABLE, "ServiceUnavailable", error.message)
        now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        return respond(
            {
                "kind": "ExternalMetricValueList",
                "apiVersion": f"{external_metric_names.GROUP}/{external_metric_names.VERSION}",
                "metadata": {},
                "items": [_item(metric, value, now) for value in values],
            }
        )


def parse_selector(selector: str) -> dict[str, str]:
    """Parse an equality-based label selector into a dictionary.

    Raises:
        ValueError: The selector uses an operator other than ``=`` or ``==``.
    """
    terms = [term.strip() for term in selector.split(",") if term.strip()]
    matches = [_TERM.fullmatch(term) for term in terms]
    if not all(matches):
        raise ValueError(f"labelSelector: expected label=value, not {selector}")
    return {match[1]: match[2] for match in matches if match is not None}


def quantity(amount: float) -> str:
    """Format a number as a Kubernetes quantity, such as ``3`` or ``1500m``."""
    return str(int(amount)) if amount == int(amount) else f"{round(amount * 1000)}m"


def _item(metric: str, value: Value, now: str) -> Document:
    item = {
        "metricName": metric,
        "metricLabels": dict(value.labels),
        "timestamp": now,
        "value": quantity(value.amount),
    }
    return item if value.seconds is None else {**item, "window": value.seconds}


def failure(status: HTTPStatus, reason: str, message: str) -> web.Response:
    """Return an error response with a Kubernetes Status body, which autoscalers display."""
    document = {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": message,
        "reason": reason,
        "code": int(status),
    }
    return respond(document, status)


def respond(document: Document, status: HTTPStatus = HTTPStatus.OK) -> web.Response:
    """Return a JSON response."""
    return web.Response(
        body=msgspec.json.encode(document), status=status, content_type="application/json"
    )
