"""Runs the Jobs of a restore, and stops and starts Keycloak."""

from contextlib import suppress
from typing import Annotated, Literal

import msgspec

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.kube.client import MANAGER, Document, Kube
from eventonight_operator.spec import EvenToNight
from eventonight_operator.spec.update import UpdateRecord
from eventonight_operator.systems.workloads import pod_failures, pods
from eventonight_operator.systems.workloads.backup_manifests import (
    RECOVER,
    REJECTED_EXIT_CODE,
    RESTORE,
    label_selector,
)


class JobOutput(msgspec.Struct, frozen=True, rename="camel"):
    """The fields that the operator reads from a Job's termination message."""

    error: str | None = None
    restored_to: str = ""
    warning: str = ""
    # The value comes from the backup, and becomes part of a URL and of a command to paste.
    required_version: Annotated[str, msgspec.Meta(pattern=r"^[0-9]{1,9}(\.[0-9]{1,9}){2}\Z")] = ""
    updates: UpdateRecord = UpdateRecord()


class JobResult(msgspec.Struct, frozen=True):
    """The state of a Job. ``Rejected`` means that its only attempt rejected the input."""

    state: Literal["Running", "Succeeded", "Rejected", "Failed"]
    message: str = ""
    report: str = ""
    output: JobOutput = JobOutput()


async def run_job(kube: Kube, manifest: Document) -> JobResult:
    """Create the Job if it is missing, and return its state."""
    name = manifest["metadata"]["name"]
    component = manifest["metadata"]["labels"]["app.kubernetes.io/name"]
    job = await kube.get("Job", name)
    if job is None:
        await kube.create(manifest)
        return JobResult("Running", f"Job {name}: in progress")
    attempts = await kube.items(
        "Pod", f"batch.kubernetes.io/controller-uid={job['metadata']['uid']}"
    )
    failure = pod_failures.latest_failure(attempts, component)
    conditions = _true_conditions(job)
    termination = _last_termination(attempts, component)
    report = termination.get("message", "").strip()
    output = JobOutput()
    with suppress(msgspec.DecodeError):
        output = msgspec.json.decode(report, type=JobOutput)
    if "Complete" in conditions:
        return JobResult("Succeeded", report=report, output=output)
    if "Failed" not in conditions:
        return JobResult("Running", f"Job {name}: {output.error or failure or 'in progress'}")
    is_rejected = (
        termination.get("exitCode") == REJECTED_EXIT_CODE and job["status"].get("failed", 0) <= 1
    )
    message = f"Job {name}: {output.error or failure or conditions['Failed']}"
    return JobResult("Rejected" if is_rejected else "Failed", message, report, output)


async def stop_jobs(kube: Kube, installation: str) -> bool:
    """Delete an installation's unfinished Jobs. Return whether all of their pods have stopped."""
    selector = label_selector(installation, RESTORE, RECOVER)
    unfinished = [
        job
        for job in await kube.items("Job", selector)
        if _true_conditions(job).keys().isdisjoint({"Complete", "Failed"})
    ]
    for job in unfinished:
        await kube.delete("Job", job["metadata"]["name"])
    return not unfinished and all(map(pods.has_ended, await kube.items("Pod", selector)))


def _true_conditions(job: Document) -> dict[str, str]:
    return {
        condition["type"]: condition.get("message", "")
        for condition in job["status"].get("conditions") or []
        if condition["status"] == "True"
    }


def _last_termination(attempts: list[Document], container: str) -> Document:
    terminations: list[Document] = [
        status["state"]["terminated"]
        for pod in sorted(attempts, key=lambda pod: pod["metadata"]["creationTimestamp"])
        for status in pod["status"].get("containerStatuses") or []
        if status["name"] == container and "terminated" in status["state"]
    ]
    return terminations[-1] if terminations else {}


class KeycloakDeployment:
    """Scales Keycloak. Does nothing unless the spec names both its Deployment and its database."""

    def __init__(self, kube: Kube, resource: EvenToNight) -> None:
        keycloak = resource.spec.identity.keycloak
        self._kube = kube
        self._name = keycloak.deployment if keycloak.database else None

    async def replicas(self) -> int:
        """Return the desired number of pods."""
        return int((await self._read(self._name))["spec"]["replicas"]) if self._name else 0

    async def is_available(self) -> bool:
        """Return whether a pod is ready."""
        return not self._name or bool((await self._read(self._name))["status"].get("readyReplicas"))

    async def stop(self) -> bool:
        """Scale to zero. Return whether all pods have stopped."""
        if not self._name:
            return True
        spec = (await self._read(self._name))["spec"]
        if spec["replicas"]:
            await self._kube.merge("Deployment", self._name, {"spec": {"replicas": 0}})
            return False
        labels = spec["selector"].get("matchLabels", {})
        selector = ",".join(f"{key}={value}" for key, value in labels.items())
        return all(map(pods.has_ended, await self._kube.items("Pod", selector)))

    async def start(self, replicas: int) -> None:
        """Scale up from zero, and release the operator's ownership of ``spec.replicas``."""
        if not self._name:
            return
        if not await self.replicas():
            await self._kube.merge("Deployment", self._name, {"spec": {"replicas": replicas}})
        # With server-side apply, Helm could otherwise never change the number of pods again.
        metadata = (await self._read(self._name))["metadata"]
        managers = [
            entry for entry in metadata.get("managedFields", []) if entry["manager"] != MANAGER
        ]
        change = {"managedFields": managers, "resourceVersion": metadata["resourceVersion"]}
        await self._kube.merge("Deployment", self._name, {"metadata": change})

    async def _read(self, name: str) -> Document:
        deployment = await self._kube.get("Deployment", name)
        if deployment is None:
            message = f"identity.keycloak.deployment: there is no Deployment {name}"
            raise SystemFaultError("InvalidReference", message)
        return deployment
