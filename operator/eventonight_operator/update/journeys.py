"""Runs the synthetic journey on selected pods, without blocking the reconcile pass."""

import asyncio
from collections.abc import Callable, Coroutine, Mapping, Sequence
from typing import Any, Generic, TypeVar

import httpx

from eventonight_operator import journey
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.secretstore import SecretStore
from eventonight_operator.journey import Outcome
from eventonight_operator.journey.login import CLIENT_ID
from eventonight_operator.kube.client import Document, Kube
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.cancellation import cancel_and_wait
from eventonight_operator.spec import EvenToNight, ServiceSpec
from eventonight_operator.systems.workloads import pods
from eventonight_operator.update import canaries

Pods = Mapping[str, Sequence[Document]]
T = TypeVar("T")

log = logs.get(__name__)


class Background(Generic[T]):
    """Runs one coroutine at a time, and holds its result until it is taken."""

    def __init__(self, on_done: Callable[[], None] = lambda: None) -> None:
        self._on_done = on_done
        self._task: asyncio.Task[T] | None = None

    @property
    def is_idle(self) -> bool:
        """Whether nothing is running and no result is waiting."""
        return self._task is None

    def start(self, work: Coroutine[Any, Any, T]) -> None:
        """Start a coroutine. Call this only while idle."""
        self._task = asyncio.create_task(work)
        self._task.add_done_callback(lambda _: self._on_done())

    def take(self) -> T | None:
        """Return the result if the coroutine has finished, and become idle."""
        task = self._task
        if task is None or not task.done():
            return None
        self._task = None
        return task.result()

    async def stop(self) -> None:
        """Cancel the coroutine, and discard its result."""
        task = self._task
        self._task = None
        if task is not None:
            await cancel_and_wait(task)


def is_declared(resource: EvenToNight) -> bool:
    """Return whether the resource has the journey's Keycloak client. The chart 0.2.0 has none."""
    return any(client.client_id == CLIENT_ID for client in resource.spec.identity.clients)


async def list_pods(kube: Kube, resource: EvenToNight) -> dict[str, list[Document]]:
    """Return the pods of each service's Deployment that are not terminating."""
    selector = f"app.kubernetes.io/instance={resource.metadata.name}"
    live = [
        pod
        for pod in await kube.items("Pod", selector)
        if not pods.has_ended(pod) and "deletionTimestamp" not in pod["metadata"]
    ]
    return {
        service.name: [pod for pod in live if pods.belongs_to(pod, service.name)]
        for service in resource.spec.services
    }


def has_image(pod: Document, service: ServiceSpec, image: str) -> bool:
    """Compare the digest, or else the name and tag. A webhook may rewrite the registry."""
    actual: str = canaries.container_of(pod, service).get("image", "")
    return actual.endswith(image.rpartition("@")[2].rpartition("/")[2])


def select_urls(resource: EvenToNight, candidates: Pods, run_number: int = 0) -> dict[str, str]:
    """Return the URL of one pod for each service that has a ready one. The pods take turns."""
    urls = {}
    for service in resource.spec.services:
        if ready := [pod for pod in candidates.get(service.name, ()) if pods.is_ready(pod)]:
            address = ready[run_number % len(ready)]["status"]["podIP"]
            urls[service.name] = str(httpx.URL(scheme="http", host=address, port=service.port))
    return urls


async def run(resource: EvenToNight, secrets: SecretStore, urls: Mapping[str, str]) -> Outcome:
    """Run the journey with the current credentials. Any error becomes a failed outcome."""
    try:
        login = await journey.read_login(resource.spec, secrets)
        if login is None:
            return Outcome("unsupported", "sign in", "keycloak", "the chart declares no client")
        return await journey.run(urls, login)
    except SystemFaultError as error:
        return Outcome("failed", "sign in", "keycloak", error.message)
    except Exception as error:
        log.exception("journey crashed")
        return Outcome("failed", "run", "operator", type(error).__name__)


def describe(outcome: Outcome) -> str:
    """Return the step, the service and the cause of an outcome other than ``passed``."""
    return f"step {outcome.step} ({outcome.service}): {outcome.detail}"
