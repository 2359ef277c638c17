"""Compares the pods of a new version with those of the running version."""

import asyncio
from collections.abc import Callable, Mapping, Sequence

from msgspec.structs import replace

from eventonight_operator.engine.secretstore import SecretStore
from eventonight_operator.kube.client import Document, Kube
from eventonight_operator.spec import EvenToNight, ServiceSpec
from eventonight_operator.systems.rabbitmq.topology import QueueProgress, read_by
from eventonight_operator.systems.workloads import pod_failures, pods
from eventonight_operator.update import canaries, journeys, probes
from eventonight_operator.update.analysis import REQUESTS, Counts, Observation, PodState
from eventonight_operator.update.journey_check import JourneyCheck
from eventonight_operator.update.probes import Probe

# The number of pods that are probed for each service and version.
MAX_PODS = 3
# One restart is tolerated, because a busy node can make a pod miss its startup probe.
MAX_RESTARTS = 1
MAX_OUTBOX_SECONDS = 30


class Observer:
    """Probes the services' pods, and stores their counters to compute the increase per check."""

    def __init__(self, kube: Kube, clock: Callable[[], float]) -> None:
        self._kube = kube
        self._journey = JourneyCheck(clock)
        self._totals: dict[str, Mapping[str, Counts]] = {}
        self._queues: Mapping[str, QueueProgress] = {}

    async def reset(self) -> None:
        """Cancel the journey, and discard its results and the stored counters."""
        await self._journey.reset()
        self._totals.clear()
        self._queues = {}

    async def activity(self, resource: EvenToNight) -> str:
        """Return why events or sales delay an update, or an empty string."""
        live = await journeys.list_pods(self._kube, resource)
        for service in resource.spec.services:
            if service.name == "ticketing" and (ready := _ready(live[service.name])):
                return await probes.activity(ready[0], service)
        return probes.UNKNOWN_ACTIVITY

    async def observe_canaries(
        self, resource: EvenToNight, secrets: SecretStore, canary_pods: Mapping[str, Document | str]
    ) -> list[Observation]:
        """Compare the canary pods with the pods of the Deployments."""
        live = await journeys.list_pods(self._kube, resource)

        async def observe(service: ServiceSpec) -> Observation:
            canary = canary_pods[service.name]
            if isinstance(canary, str):
                return Observation(name=service.name, state="pending", detail=canary)
            return await self._compare(service, [canary], live[service.name])

        observations = await asyncio.gather(*map(observe, canaries.updated_services(resource)))
        # A service with its own image has no canary, and takes part with its running pods.
        new = live | {name: [pod] for name, pod in canary_pods.items() if not isinstance(pod, str)}
        return self._with_journey(observations, resource, secrets, new, live)

    async def observe_rollout(
        self,
        resource: EvenToNight,
        secrets: SecretStore,
        image: str,
        queues: Mapping[str, QueueProgress],
    ) -> list[Observation]:
        """Compare the new pods of each Deployment with its remaining old pods.

        Each queue has one active consumer, so `queues` is judged only when no old pod is left.
        """
        deployments = await canaries.list_deployments(self._kube, resource)
        live = await journeys.list_pods(self._kube, resource)

        async def observe(service: ServiceSpec) -> Observation:
            new = [pod for pod in live[service.name] if journeys.has_image(pod, service, image)]
            old = [pod for pod in live[service.name] if not journeys.has_image(pod, service, image)]
            observation = await self._compare(service, new, old)
            if observation.state != "passed":
                return observation
            if not _is_rolled_out(deployments.get(service.name), service, image):
                state, detail = _startup_state(service, new)
                return replace(observation, state=state, detail=detail)
            for name in read_by(resource.spec.messaging, service.name):
                if problem := _queue_problem(self._queues.get(name), queues.get(name)):
                    return replace(observation, state="unready", detail=f"{name} {problem}")
            return observation

        observations = await asyncio.gather(*map(observe, canaries.updated_services(resource)))
        self._queues = queues
        return self._with_journey(observations, resource, secrets, live, {})

    async def is_rolled_out(self, resource: EvenToNight, image: str) -> bool:
        """Return whether the Deployments run only the given image."""
        deployments = await canaries.list_deployments(self._kube, resource)
        return all(
            _is_rolled_out(deployments.get(service.name), service, image)
            for service in canaries.updated_services(resource)
        )

    async def is_only_release(self, resource: EvenToNight, image: str) -> bool:
        """Return whether all pods of other images have exited, including terminating ones."""
        selector = f"app.kubernetes.io/instance={resource.metadata.name}"
        running = [
            pod for pod in await self._kube.items("Pod", selector) if not pods.has_ended(pod)
        ]
        return await self.is_rolled_out(resource, image) and not any(
            "deletionTimestamp" in pod["metadata"] and not journeys.has_image(pod, service, image)
            for service in canaries.updated_services(resource)
            for pod in running
            if canaries.container_of(pod, service)
        )

    def _with_journey(
        self,
        observations: Sequence[Observation],
        resource: EvenToNight,
        secrets: SecretStore,
        new: journeys.Pods,
        old: journeys.Pods,
    ) -> list[Observation]:
        """Add the latest journey. A run starts only when all new pods have passed their check."""
        if not journeys.is_declared(resource):
            return list(observations)
        latest = self._journey.observe(has_outage=any(item.has_outage for item in observations))
        if all(observation.state == "passed" for observation in observations):
            urls = journeys.select_urls(resource, new)
            self._journey.start_if_due(resource, secrets, urls, journeys.select_urls(resource, old))
        return [*observations, latest]

    async def _compare(
        self, service: ServiceSpec, new: Sequence[Document], old: Sequence[Document]
    ) -> Observation:
        (results, counts), (stable_results, stable_counts) = await asyncio.gather(
            self._probe(service, new), self._probe(service, old)
        )
        state, detail = _state(service, new, results)
        # Services respond with 503 during an outage.
        has_outage = counts.get(REQUESTS, Counts()).unavailable > 0
        has_outage = has_outage or any(map(_is_impaired, results))
        if stable_results:
            is_old_failing = all(result.error or _is_impaired(result) for result in stable_results)
            # A release that works where the old version fails is a fix, and may proceed.
            has_outage = is_old_failing and (has_outage or state != "passed")
        if state == "passed" and (lost := _lost_dependencies(results, stable_results)):
            # A new pod may still be connecting, so it has until the progress deadline.
            state, detail = "unready", f"only the new version cannot reach {', '.join(lost)}"
        is_late = any(result.outbox_seconds > MAX_OUTBOX_SECONDS for result in results)
        if state == "passed" and is_late and not old:
            state, detail = "unready", "the outbox is not being published"
        return Observation(
            name=service.name,
            state=state,
            detail=detail,
            has_outage=has_outage,
            ready_pods=len(_ready(new)),
            counts=counts,
            stable_counts=stable_counts,
        )

    async def _probe(
        self, service: ServiceSpec, candidates: Sequence[Document]
    ) -> tuple[list[Probe], dict[str, Counts]]:
        """Probe some ready pods. Return the results, and what the pods did since the last probe."""
        ready = _ready(candidates)[:MAX_PODS]
        results = await asyncio.gather(*(probes.probe(pod, service) for pod in ready))
        counts: dict[str, Counts] = {}
        for pod, result in zip(ready, results, strict=True):
            uid = pod["metadata"]["uid"]
            before = self._totals.pop(uid, {})
            if result.totals is None:
                continue
            self._totals[uid] = result.totals
            for name, earlier in before.items():
                columns = zip(counts.get(name, Counts()), result.totals[name], earlier, strict=True)
                # A restart resets the counters, so an increase can be negative.
                counts[name] = Counts(*(sum_ + max(now - then, 0) for sum_, now, then in columns))
        if probes.JOBS in counts:
            # One lost connection restarts many jobs, so a check counts once, however many crashed.
            has_crashed = counts[probes.JOBS].attempts > 0
            counts[probes.JOBS] = Counts(1, 0, 1) if has_crashed else Counts(1, 1)
        return results, {name: count for name, count in counts.items() if any(count)}


def _queue_problem(before: QueueProgress | None, now: QueueProgress | None) -> str:
    if before is None or now is None:
        return ""
    if not before.consumers and not now.consumers:
        return "has no consumer"
    if before.messages and now.messages and before.acknowledged == now.acknowledged:
        return "has messages, but none is being handled"
    return ""


def _is_impaired(result: Probe) -> bool:
    return result.totals is None or bool(result.down)


def _lost_dependencies(results: Sequence[Probe], stable_results: Sequence[Probe]) -> list[str]:
    """Return the dependencies that are unavailable to a new pod, but available to an old pod."""
    responding = [old for old in stable_results if old.totals is not None]
    return sorted({name for new in results for old in responding for name in new.down - old.down})


def _state(
    service: ServiceSpec, new: Sequence[Document], results: Sequence[Probe]
) -> tuple[PodState, str]:
    for pod in new:
        restarts = _container_status(pod, service).get("restartCount", 0)
        if restarts > MAX_RESTARTS:
            cause = pod_failures.latest_failure([pod], service.name)
            return "failed", cause or f"the pod restarted {restarts} times"
    for result in results:
        if result.error:
            return "failed", result.error
    if any(result.totals is None for result in results):
        return "unready", "the pod does not respond to the operator"
    return ("passed", "") if results else _startup_state(service, new)


def _startup_state(service: ServiceSpec, new: Sequence[Document]) -> tuple[PodState, str]:
    """Distinguish pods that run without becoming ready from pods that have not been started."""
    for pod in new:
        status = _container_status(pod, service)
        if "running" in status.get("state", {}) and not status.get("ready"):
            return "unready", "the pod is not ready"
    return "pending", pod_failures.latest_failure(new, service.name) or "waiting for pods"


def _container_status(pod: Document, service: ServiceSpec) -> Document:
    statuses: list[Document] = pod.get("status", {}).get("containerStatuses", [])
    return next((status for status in statuses if status["name"] == service.name), {})


def _ready(candidates: Sequence[Document]) -> list[Document]:
    return [pod for pod in candidates if pods.is_ready(pod)]


def _is_rolled_out(deployment: Document | None, service: ServiceSpec, image: str) -> bool:
    """Return whether all old pods were replaced. Pods that an autoscaler is adding are ignored."""
    if deployment is None or not journeys.has_image(deployment["spec"]["template"], service, image):
        return False
    status = deployment.get("status", {})
    is_observed = status.get("observedGeneration", 0) >= deployment["metadata"]["generation"]
    return bool(is_observed and status.get("replicas", 0) == status.get("updatedReplicas", 0))
