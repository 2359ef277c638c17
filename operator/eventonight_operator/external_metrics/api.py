"""The API's documents: what there is, values, and errors as Kubernetes writes them."""

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any, Protocol

import msgspec
from aiohttp import web

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.external_metrics.readings import NoMetricError, Value, Values
from eventonight_operator.spec import external_metric_names

ROOT = f"/apis/{external_metric_names.GROUP}/{external_metric_names.VERSION}"
_TERM = re.compile(r"([^=!,()\s]+)={1,2}([^=!,()\s]*)")

Document = dict[str, Any]


class Source(Protocol):
    """Whoever knows the values."""

    async def of(self, metric: str, labels: Mapping[str, str]) -> Values:
        """Return the values of a metric that have these labels; see `Readings`."""
        ...


class MetricsApi:
    """Answers for one namespace.

    Args:
        namespace: whose installations are known here.
        source: of the values.
    """

    def __init__(self, namespace: str, source: Source) -> None:
        self._namespace = namespace
        self._source = source
        self.routes = [
            web.get(ROOT, self._resources),
            web.get(f"{ROOT}/namespaces/{{namespace}}/{{metric}}", self._values),
        ]

    async def _resources(self, _: web.Request) -> web.Response:
        """Return the discovery document: each metric is a resource that can be read."""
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
            words = f"only installations of namespace {self._namespace} are known here"
            return failure(HTTPStatus.NOT_FOUND, "NotFound", words)
        try:
            labels = selected(request.query.get("labelSelector", ""))
        except ValueError as error:
            return failure(HTTPStatus.BAD_REQUEST, "BadRequest", str(error))
        try:
            found = await self._source.of(metric, labels)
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
                "items": [_item(metric, one, now) for one in found],
            }
        )


def selected(selector: str) -> dict[str, str]:
    """Return the labels that a label selector wants.

    Raises:
        ValueError: it wants something else than equal labels.
    """
    terms = [one.strip() for one in selector.split(",") if one.strip()]
    found = [_TERM.fullmatch(one) for one in terms]
    if not all(found):
        raise ValueError(f"labelSelector: expected label=value, not {selector}")
    return {one[1]: one[2] for one in found if one is not None}


def quantity(amount: float) -> str:
    """Return a number as Kubernetes writes it: whole, or in thousandths."""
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
    """Return an error whose message autoscalers show."""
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
    """Return a document as JSON."""
    return web.Response(
        body=msgspec.json.encode(document), status=status, content_type="application/json"
    )
