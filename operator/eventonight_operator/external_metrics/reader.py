"""Reads external metric values on demand from RabbitMQ and from service pods.

A failed read is an error rather than zero, so that autoscalers do not scale down.
"""

import asyncio
import time
from collections.abc import Callable, Coroutine, Mapping, Sequence
from contextlib import suppress
from typing import Any, TypeVar
from urllib.parse import quote

import msgspec

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.external_metrics.pods import PodMetrics
from eventonight_operator.external_metrics.rates import MIN_SECONDS, Rates
from eventonight_operator.kube.client import KINDS, Kube
from eventonight_operator.kube.secrets import KubeSecrets
from eventonight_operator.runtime.cancellation import cancel_and_wait
from eventonight_operator.spec import (
    KIND,
    EvenToNight,
    ResourceError,
    ServiceSpec,
    decode,
    external_metric_names,
)
from eventonight_operator.systems.rabbitmq import api, topology
from eventonight_operator.systems.workloads.manifests import selector

# Autoscalers share cached values. RabbitMQ refreshes its counts only every 5 s anyway.
CACHE_SECONDS = 5.0
# Queues in these states report stale message counts.
UNAVAILABLE_STATES = frozenset({"crashed", "down", "minority", "stopped", "terminated"})
# The pod counter from which the rate of ticket holds is computed.
HOLDS_TOTAL = "eventonight_holds_total"

T = TypeVar("T")


class NoMetricError(Exception):
    """The requested metric does not exist, or no series matches the label selector."""


class Value(msgspec.Struct, frozen=True):
    """One series of an external metric. Autoscalers sum all returned series.

    Args:
        labels: Labels that identify the series.
        amount: The metric value.
        seconds: Measurement window, for rates only.
    """

    labels: Mapping[str, str]
    amount: float
    seconds: int | None = None


Values = Sequence[Value]


class MetricReader:
    """Reads metrics of the namespace's installations and caches them for a few seconds."""

    def __init__(self, kube: Kube, clock: Callable[[], float] = time.monotonic) -> None:
        self._kube = kube
        self._clock = clock
        self._pods = PodMetrics(kube)
        self._rates = Rates()
        self._cache: dict[tuple[str, ...], tuple[float, asyncio.Task[Any]]] = {}

    async def close(self) -> None:
        """Cancel all metric reads in progress."""
        await cancel_and_wait(*(reading for _, reading in self._cache.values()))

    async def read(self, metric: str, labels: Mapping[str, str]) -> Values:
        """Return the values of a metric that match the given labels.

        Raises:
            NoMetricError: The metric is unknown or no series matches.
            SystemFaultError: The values could not be read.
        """
        is_supported = external_metric_names.METRICS.get(metric)
        values = list[Value]()
        if is_supported is None:
            raise NoMetricError(
                f"{metric}: unknown metric, expected one of "
                f"{', '.join(external_metric_names.METRICS)}"
            )
        for resource in await self._cached(("installations",), self._installations):
            for service in resource.spec.services:
                service_labels = {
                    external_metric_names.INSTALLATION: resource.metadata.name,
                    external_metric_names.OWNER: service.name,
                }
                is_selected = all(
                    labels.get(key, value) == value for key, value in service_labels.items()
                )
                if is_selected and is_supported(resource.spec, service):
                    values += await self._values(metric, resource, service, service_labels)
        values = [value for value in values if labels.items() <= value.labels.items()]
        if not values:
            query = ", ".join(f"{key}={value}" for key, value in labels.items()) or "any service"
            raise NoMetricError(f"{metric}: no values found for {query}")
        return values

    async def _values(
        self,
        metric: str,
        resource: EvenToNight,
        service: ServiceSpec,
        service_labels: Mapping[str, str],
    ) -> Values:
        async def read() -> Values:
            if metric == external_metric_names.SOCKETS:
                samples = await self._pods.sample(resource, service, external_metric_names.SOCKETS)
                return [
                    Value({**service_labels, "pod": sample.pod}, sample.amount)
                    for sample in samples
                ]
            if metric == external_metric_names.HOLDS:
                return await self._holds(resource, service, service_labels)
            if metric == external_metric_names.EMAIL_BACKLOG:
                samples = await self._pods.sample(resource, service, metric)
                # All pods report the same queue, so a sum would grow with each added pod.
                return [Value(service_labels, max(sample.amount for sample in samples))]
            depths = await self._depths(resource, service)
            if metric == external_metric_names.WORST_QUEUE_DEPTH:
                worst = max(depths, key=lambda name: depths[name])
                depths = {worst: depths[worst]}
            return [
                Value({**service_labels, "queue": name}, depth) for name, depth in depths.items()
            ]

        return await self._cached((metric, *service_labels.values()), read)

    async def _holds(
        self, resource: EvenToNight, service: ServiceSpec, service_labels: Mapping[str, str]
    ) -> Values:
        samples = await self._pods.sample(resource, service, HOLDS_TOTAL)
        now = self._clock()
        rates = {
            sample.pod: self._rates.add_sample(sample.pod, sample.amount, now=now, age=sample.age)
            for sample in samples
        }
        unknown = [pod for pod, rate in rates.items() if rate is None]
        if unknown:
            message = f"a rate needs two samples {MIN_SECONDS:g} s apart: {', '.join(unknown)}"
            raise SystemFaultError("Progressing", message)
        return [
            Value({**service_labels, "pod": pod}, rate.per_second, round(rate.seconds))
            for pod, rate in rates.items()
            if rate is not None
        ]

    async def _depths(self, resource: EvenToNight, service: ServiceSpec) -> Mapping[str, int]:
        """Return the number of unprocessed messages in each queue that a service consumes."""
        messaging = resource.spec.messaging
        secrets = KubeSecrets(self._kube, selector(resource.metadata.name))
        path = f"queues/{quote(messaging.vhost, safe='')}?columns=name,state,messages"
        async with await api.admin_client(messaging.connection, secrets) as client:
            rows = {row["name"]: row for row in await api.rows(client, path)}
        depths = {}
        for name in topology.read_by(messaging, service.name):
            row = rows.get(name, {})
            if row.get("messages") is None or row.get("state") in UNAVAILABLE_STATES:
                raise SystemFaultError(
                    "BrokerUnreachable", f"the broker has no message count for {name}"
                )
            depths[name] = int(row["messages"])
        return depths

    async def _installations(self) -> Sequence[EvenToNight]:
        resources = []
        for document in await self._kube.items(KIND):
            with suppress(ResourceError):  # Invalid resources are reported in their own status.
                # Items in a Kubernetes list response may lack apiVersion and kind.
                resources.append(decode({"apiVersion": KINDS[KIND][0], "kind": KIND, **document}))
        return resources

    async def _cached(self, key: tuple[str, ...], read: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Return a cached value or read it. Concurrent callers share one read."""
        now = self._clock()
        self._cache = {
            name: cached
            for name, cached in self._cache.items()
            if now - cached[0] < CACHE_SECONDS or not cached[1].done()
        }
        if key not in self._cache:
            self._cache[key] = now, asyncio.create_task(read())
        result: T = await asyncio.shield(self._cache[key][1])
        return result
