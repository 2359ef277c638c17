"""Runs the synthetic journey on the serving pods every minute, for the Selling condition."""

import math
from collections.abc import Callable

from eventonight_operator import journey
from eventonight_operator.controller.installation import Installation
from eventonight_operator.engine import metrics
from eventonight_operator.journey import Outcome
from eventonight_operator.kube.client import Kube
from eventonight_operator.runtime import logs
from eventonight_operator.spec.status import ConditionStatus, Reason
from eventonight_operator.spec.update import MAX_MESSAGE
from eventonight_operator.status.conditions import ConditionDraft
from eventonight_operator.systems.workloads import pods
from eventonight_operator.update import canaries, journeys, probes

INTERVAL_SECONDS = 60.0
RETRY_SECONDS = 10.0
# A single run can fail because one of its pods was stopped.
MAX_FAILURES = 3
MAX_EVIDENCE_SECONDS = 300.0

log = logs.get(__name__)


class SellingMonitor:
    """Decides whether one installation can sell tickets.

    Args:
        kube: Kubernetes API client.
        wake: Requests a reconcile pass. It is called when a run has finished.
        clock: Monotonic clock in seconds.

    Attributes:
        condition: The Selling condition. ``None`` retains the one that an earlier leader wrote.
    """

    def __init__(self, kube: Kube, wake: Callable[[], None], clock: Callable[[], float]) -> None:
        self.condition: ConditionDraft | None = None
        self._kube = kube
        self._clock = clock
        self._background = journeys.Background[Outcome](wake)
        self._due = -math.inf
        self._run_number = 0
        self._failures = 0
        self._failed_step: tuple[str, str] | None = None
        self._passed_at = clock()
        self._images: dict[str, str] | None = None

    async def run(self, installation: Installation) -> float:
        """Record a finished run, and start one if it is due. Return the seconds until the next."""
        if installation.is_fenced:
            await self.suspend("Fenced", "the journey does not run while the site is fenced")
            return math.inf
        await self._follow_release(installation)
        if outcome := self._background.take():
            metrics.JOURNEYS.labels(installation.resource.metadata.name, outcome.state).inc()
            outage = await self._find_outage(installation) if outcome.state == "passed" else ""
            self._record(outcome)
            if outage:
                # Not False, which would let an automatic update start during a sale.
                self._set("Unknown", "Progressing", f"the journey passes, but {outage}")
        is_stale = self._clock() - self._passed_at > MAX_EVIDENCE_SECONDS
        if is_stale and (self.condition is None or self.condition.status == "True"):
            self._set("Unknown", "Progressing", "no journey has passed in the last five minutes")
        if self._background.is_idle and self._clock() >= self._due:
            await self._start(installation)
        return self._due - self._clock() if self._background.is_idle else math.inf

    async def suspend(self, reason: Reason, message: str) -> None:
        """Cancel the current run, and set the condition to Unknown."""
        await self._background.stop()
        self._due = -math.inf
        self._failures = 0
        self._set("Unknown", reason, message)

    async def reset(self) -> None:
        """Discard all results, because the resource was re-created."""
        await self.suspend("Progressing", "")
        self.condition = None

    async def stop(self) -> None:
        """Cancel the current run."""
        await self._background.stop()

    async def _follow_release(self, installation: Installation) -> None:
        """Discard the evidence for other images. A failure stands until a journey has passed."""
        images = _desired_images(installation)
        has_changed = self._images not in (None, images)
        self._images = images
        if has_changed:
            await self._background.stop()
            self._due = -math.inf
            if self.condition is None or self.condition.status != "False":
                await self.suspend("Progressing", "the journey has not run on this release yet")

    async def _start(self, installation: Installation) -> None:
        resource = installation.resource
        self._due = self._clock() + RETRY_SECONDS
        # A failure is repeated on the same pods, or a healthy replica would hide a broken one.
        if not self._failures:
            self._run_number += 1
        live = await journeys.list_pods(self._kube, resource)
        images = _desired_images(installation)
        current = {
            service.name: [
                pod
                for pod in live[service.name]
                if journeys.has_image(pod, service, images[service.name])
            ]
            for service in resource.spec.services
        }
        urls = journeys.select_urls(resource, current, self._run_number)
        if missing := [name for name in journey.SERVICES if name in live and name not in urls]:
            self._failures = 0
            self._set("Unknown", "Progressing", f"no ready pod: {', '.join(missing)}")
        else:
            self._background.start(journeys.run(resource, installation.secrets, urls))

    async def _find_outage(self, installation: Installation) -> str:
        """Describe an outage of what buyers need and the journey bypasses, if there is one."""
        resource = installation.resource
        gateway = (await canaries.list_deployments(self._kube, resource)).get("gateway")
        if gateway is not None and not gateway.get("status", {}).get("readyReplicas"):
            return "the gateway has no ready pod"
        live = await journeys.list_pods(self._kube, resource)
        for service in resource.spec.services:
            pod = next(filter(pods.is_ready, live[service.name]), None)
            if service.name == "ticketing" and pod is not None:
                probe = await probes.probe(pod, service)
                return "the payment provider is unavailable" if "payments" in probe.down else ""
        return ""

    def _record(self, outcome: Outcome) -> None:
        has_failed = outcome.state == "failed"
        self._due = self._clock() + (RETRY_SECONDS if has_failed else INTERVAL_SECONDS)
        self._failures = self._failures + 1 if has_failed else 0
        detail = journeys.describe(outcome)
        if outcome.state == "passed":
            self._passed_at = self._clock()
            self._set("True", "JourneyPassed", "")
        elif outcome.state == "unsupported":
            self._set("Unknown", "JourneyUnsupported", f"the journey cannot run: {detail}")
        else:
            log.warning("journey failed", detail=detail)
            # The detail can differ in each run, and must not cause a status write every time.
            step = (outcome.step, outcome.service)
            if self._failures >= MAX_FAILURES and step != self._failed_step:
                self._set("False", "JourneyFailed", f"the journey fails at {detail}")
                self._failed_step = step

    def _set(self, status: ConditionStatus, reason: Reason, message: str) -> None:
        self._failed_step = None
        self.condition = ConditionDraft("Selling", status, reason, message[:MAX_MESSAGE])


def _desired_images(installation: Installation) -> dict[str, str]:
    spec = installation.workloads.resource.spec
    return {service.name: service.image or spec.defaults.image or "" for service in spec.services}
