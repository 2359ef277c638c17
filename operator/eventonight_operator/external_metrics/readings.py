"""The values of the metrics, read where they are when somebody asks for them.

What cannot be read is an error, never a zero: autoscalers then leave the pods alone.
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

# Several autoscalers ask at once; the broker counts anew every 5 s.
KEEP_SECONDS = 5.0
# Queues that do not answer keep the counts of before.
BROKEN = frozenset({"crashed", "down", "minority", "stopped", "terminated"})
# What a pod calls the counter behind the holds per second.
HOLDS_TOTAL = "eventonight_holds_total"

T = TypeVar("T")


class NoMetricError(Exception):
    """Nothing here has that metric; the message says what was looked for."""


class Value(msgspec.Struct, frozen=True):
    """One value of a metric; autoscalers add up all that they are told.

    Args:
        labels: tell it from the others.
        amount: how much.
        seconds: over how much time, of what is per second.
    """

    labels: Mapping[str, str]
    amount: float
    seconds: int | None = None


Values = Sequence[Value]


class Readings:
    """Reads metrics of the namespace's installations; what was read is good for some seconds.

    Args:
        kube: the API.
        clock: seconds that only go forward.
    """

    def __init__(self, kube: Kube, clock: Callable[[], float] = time.monotonic) -> None:
        self._kube = kube
        self._clock = clock
        self._pods = PodMetrics(kube)
        self._rates = Rates()
        self._kept: dict[tuple[str, ...], tuple[float, asyncio.Task[Any]]] = {}

    async def close(self) -> None:
        """Read no more."""
        await cancel_and_wait(*(reading for _, reading in self._kept.values()))

    async def of(self, metric: str, labels: Mapping[str, str]) -> Values:
        """Return the values of a metric that have these labels.

        Raises:
            NoMetricError: there are none.
            SystemFaultError: they cannot be read now.
        """
        has_it = external_metric_names.METRICS.get(metric)
        found = list[Value]()
        if has_it is None:
            raise NoMetricError(
                f"{metric}: there are only {', '.join(external_metric_names.METRICS)}"
            )
        for resource in await self._fresh(("installations",), self._installations):
            for service in resource.spec.services:
                place = {
                    external_metric_names.INSTALLATION: resource.metadata.name,
                    external_metric_names.OWNER: service.name,
                }
                is_asked_for = all(labels.get(key, value) == value for key, value in place.items())
                if is_asked_for and has_it(resource.spec, service):
                    found += await self._values(metric, resource, service, place)
        found = [one for one in found if labels.items() <= one.labels.items()]
        if not found:
            wanted = ", ".join(f"{key}={value}" for key, value in labels.items()) or "any service"
            raise NoMetricError(f"{metric}: nothing here has it of {wanted}")
        return found

    async def _values(
        self, metric: str, resource: EvenToNight, service: ServiceSpec, place: Mapping[str, str]
    ) -> Values:
        async def read() -> Values:
            if metric == external_metric_names.SOCKETS:
                samples = await self._pods.of(resource, service, external_metric_names.SOCKETS)
                return [Value({**place, "pod": one.pod}, one.amount) for one in samples]
            if metric == external_metric_names.HOLDS:
                return await self._holds(resource, service, place)
            depths = await self._depths(resource, service)
            if metric == external_metric_names.WORST_QUEUE_DEPTH:
                worst = max(depths, key=lambda name: depths[name])
                depths = {worst: depths[worst]}
            return [Value({**place, "queue": name}, depth) for name, depth in depths.items()]

        return await self._fresh((metric, *place.values()), read)

    async def _holds(
        self, resource: EvenToNight, service: ServiceSpec, place: Mapping[str, str]
    ) -> Values:
        samples = await self._pods.of(resource, service, HOLDS_TOTAL)
        now = self._clock()
        rates = {
            one.pod: self._rates.of(one.pod, one.amount, now=now, age=one.age) for one in samples
        }
        unknown = [pod for pod, rate in rates.items() if rate is None]
        if unknown:
            words = f"rates take two looks, {MIN_SECONDS:g} s apart: {', '.join(unknown)}"
            raise SystemFaultError("Progressing", words)
        return [
            Value({**place, "pod": pod}, rate.per_second, round(rate.seconds))
            for pod, rate in rates.items()
            if rate is not None
        ]

    async def _depths(self, resource: EvenToNight, service: ServiceSpec) -> Mapping[str, int]:
        """Return how many messages are not done, by the broker's queues of a service."""
        wanted = resource.spec.messaging
        secrets = KubeSecrets(self._kube, selector(resource.metadata.name))
        path = f"queues/{quote(wanted.vhost, safe='')}?columns=name,state,messages"
        async with await api.administration(wanted.connection, secrets) as client:
            rows = {one["name"]: one for one in await api.rows(client, path)}
        found = {}
        for name in topology.read_by(wanted, service.name):
            row = rows.get(name, {})
            if row.get("messages") is None or row.get("state") in BROKEN:
                raise SystemFaultError("BrokerUnreachable", f"the broker does not count {name} now")
            found[name] = int(row["messages"])
        return found

    async def _installations(self) -> Sequence[EvenToNight]:
        found = []
        for document in await self._kube.items(KIND):
            with suppress(ResourceError):  # its own conditions tell what is wrong with it
                # Items of a list do not say what they are.
                found.append(decode({"apiVersion": KINDS[KIND][0], "kind": KIND, **document}))
        return found

    async def _fresh(self, key: tuple[str, ...], read: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Return what was read of late, or read it; who asks meanwhile waits for the same."""
        now = self._clock()
        self._kept = {
            name: one
            for name, one in self._kept.items()
            if now - one[0] < KEEP_SECONDS or not one[1].done()
        }
        if key not in self._kept:
            self._kept[key] = now, asyncio.create_task(read())
        found: T = await asyncio.shield(self._kept[key][1])
        return found
