"""What the pods of a service tell of themselves on their metrics page."""

import asyncio
import time
from collections.abc import Sequence
from typing import Any, NamedTuple

import httpx

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.kube.client import Kube
from eventonight_operator.runtime import authorities, unreachable
from eventonight_operator.spec import EvenToNight, ServiceSpec
from eventonight_operator.systems.workloads.manifests import METRICS_PATH, pod_labels
from eventonight_operator.systems.workloads.pods import is_of

Document = dict[str, Any]

TIMEOUT_SECONDS = 3.0
AT_ONCE = 16
MAX_BYTES = 4_000_000
STARTED = "process_start_time_seconds"


class PodSample(NamedTuple):
    """A number of a pod.

    Args:
        pod: its name.
        amount: the number.
        age: for how many seconds its process has been running.
    """

    pod: str
    amount: float
    age: float


class PodMetrics:
    """Reads metrics of ready pods, a few pods at a time."""

    def __init__(self, kube: Kube) -> None:
        self._kube = kube
        self._turns = asyncio.Semaphore(AT_ONCE)

    async def of(
        self, resource: EvenToNight, service: ServiceSpec, name: str
    ) -> Sequence[PodSample]:
        """Return what each ready pod tells of a metric.

        Raises:
            SystemFaultError: none is ready, or one does not tell: without it, the sum would be
                too small, and pods would go that are needed.
        """
        labels = pod_labels(resource, service).items()
        found = await self._kube.items("Pod", ",".join(f"{key}={value}" for key, value in labels))
        ready = [one for one in found if _is_ready(one) and is_of(one, service.name)]
        if not ready:
            raise SystemFaultError("Progressing", f"no pod of {service.name} is ready")
        return await asyncio.gather(*(self._read(one, service.port, name) for one in ready))

    async def _read(self, pod: Document, port: int, name: str) -> PodSample:
        address = pod["status"]["podIP"]
        called = pod["metadata"]["name"]
        url = f"http://{f'[{address}]' if ':' in address else address}:{port}{METRICS_PATH}"
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS * 2), self._turns:
                text = await self._page(url)
        except TimeoutError as error:
            raise _silent(called, f"{url}: no end in time") from error
        except httpx.HTTPError as error:
            raise _silent(called, unreachable.in_words(url, error)) from error
        amount = number(text, name)
        started = number(text, STARTED)
        if amount is None or started is None:
            raise SystemFaultError("Progressing", f"pod {called} tells no {name}")
        return PodSample(called, amount, max(time.time() - started, 0.0))

    async def _page(self, url: str) -> str:
        page = bytearray()
        # A client for each call: httpcore's pool loses the connection of one that is cancelled.
        client = httpx.AsyncClient(
            timeout=TIMEOUT_SECONDS, verify=authorities.public(), trust_env=False
        )
        async with client, client.stream("GET", url) as response:
            response.raise_for_status()
            async for part in response.aiter_bytes():
                page += part
                if len(page) > MAX_BYTES:
                    raise httpx.DecodingError(f"more than {MAX_BYTES} bytes")
        return page.decode(errors="replace")


def number(page: str, name: str) -> float | None:
    """Return a metric of a page in Prometheus' text format, summed over its labels."""
    rows = [line for line in page.splitlines() if line.startswith((f"{name} ", f"{name}{{"))]
    return sum(float(row.rpartition(" ")[2]) for row in rows) if rows else None


def _silent(pod: str, why: str) -> SystemFaultError:
    return SystemFaultError("DependencyTimeout", f"pod {pod} does not tell its metrics: {why}")


def _is_ready(pod: Document) -> bool:
    """Tell whether a pod works and stays: one that leaves takes its clients with it."""
    conditions = (pod.get("status") or {}).get("conditions") or []
    ready = any((one["type"], one["status"]) == ("Ready", "True") for one in conditions)
    return ready and "deletionTimestamp" not in pod["metadata"]
