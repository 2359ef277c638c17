"""Polls the backup agent for ``status.backup`` and forwards requests to it."""

import asyncio
import math
from collections.abc import Callable
from datetime import UTC, datetime
from typing import TypeVar

import httpx
import msgspec
from msgspec.structs import replace

from eventonight_operator.backup.api import api_token
from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.schedule import SOON_SECONDS
from eventonight_operator.controller.status_reporter import RecordEvent
from eventonight_operator.engine import metrics
from eventonight_operator.engine.annotations import BACKUP, BACKUP_REQUESTS
from eventonight_operator.engine.backup_environment import agent_variables
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.secretstore import credentials
from eventonight_operator.kube.client import Kube
from eventonight_operator.kube.requests import Request, list_requests, save_progress
from eventonight_operator.runtime import ca_bundles
from eventonight_operator.runtime.timestamps import age, timestamp
from eventonight_operator.spec import KIND
from eventonight_operator.spec.backup import Backup
from eventonight_operator.spec.backup_resources import (
    BACKUP_KIND,
    FINISHED,
    BackupProgress,
    BackupRequest,
    BackupStatus,
)
from eventonight_operator.spec.update import MAX_MESSAGE
from eventonight_operator.status import backup_health
from eventonight_operator.status.backup_health import AgentReport
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.systems.workloads import (
    backup_manifests,
    pod_credentials,
    pod_failures,
    pods,
)
from eventonight_operator.systems.workloads.backup_manifests import AGENT, PATHS

POLL_SECONDS = 15.0
TIMEOUT_SECONDS = 5.0
DEADLINE_SECONDS = 86_400
T = TypeVar("T")


class Backups:
    """Reports the state of one installation's backups, and runs its requests one at a time."""

    def __init__(self, kube: Kube, record_event: RecordEvent, clock: Callable[[], float]) -> None:
        self._kube = kube
        self._record_event = record_event
        self._clock = clock
        self._due = -math.inf

    async def run(self, installation: Installation, store: StatusStore) -> float:
        """Advance the oldest request and update the status. Return the seconds to the next poll."""
        name = installation.resource.metadata.name
        requests = await list_requests(self._kube, BACKUP_KIND, BackupRequest, name)
        request = next((request for request in requests if not request.is_finished), None)
        progress = await self._advance(installation, request) if request else None
        if request:
            self._due = -math.inf
        delay = await self.observe(installation, store)
        if request is not None and progress is not None:
            await self._report(request, progress)
        return min(delay, SOON_SECONDS) if request else delay

    async def observe(self, installation: Installation, store: StatusStore) -> float:
        """Forward an administrator's decision, and update the status and the metrics.

        This also runs during a pause. A delayed acknowledgement could apply to a later loss.
        """
        action = installation.resource.metadata.annotations.get(BACKUP)
        if action is not None:
            await self._forward(installation, action)
            self._due = -math.inf
        before = store.status.backup
        backup = installation.resource.spec.backup
        if backup is None or installation.is_fenced:
            if before is not None:
                await store.save(replace(store.status, backup=None))
            self._due = math.inf
        elif before is None or self._clock() >= self._due:
            await self._poll(installation, backup, store)
        after = store.status.backup
        metrics.record_backups(installation.resource.metadata.name, after)
        if _summary(after) != _summary(before):
            return 0.0  # The next pass updates the condition.
        return self._due - self._clock()

    async def _poll(self, installation: Installation, backup: Backup, store: StatusStore) -> None:
        old = store.status.backup or BackupStatus()
        is_ready = any(
            (condition.type, condition.status) == ("Ready", "True")
            for condition in store.status.conditions
        )
        report = await self._agent_report(installation, backup)
        status = backup_health.updated(old, report, backup, datetime.now(UTC), is_ready=is_ready)
        self._due = self._clock() + POLL_SECONDS
        await store.save(replace(store.status, backup=status))
        for event in backup_health.events(old, status):
            await self._record_event(*event)

    async def _agent_report(self, installation: Installation, backup: Backup) -> AgentReport:
        """Return the agent's status. An invalid Secret is an error even while an old pod runs."""
        try:
            report = await self._call(installation, "GET", "/status", AgentReport)
        except SystemFaultError as error:
            report = AgentReport(error=error.message)
        resource = installation.resource
        secrets = installation.secrets
        variables = agent_variables(
            resource.spec, namespace=resource.metadata.namespace, paths=PATHS
        )
        try:
            await pod_credentials.read_variables(secrets, resource, variables)
            message = report.error or await backup_manifests.extra_secrets_error(backup, secrets)
        except SystemFaultError as error:
            message = f"backup agent: {error.message}"
        return replace(report, error=message)

    async def _forward(self, installation: Installation, action: str) -> None:
        """Send an annotation's request to the agent. It is tried once, so it never applies late."""
        name = installation.resource.metadata.name
        await self._kube.merge(KIND, name, {"metadata": {"annotations": {BACKUP: None}}})
        if action not in BACKUP_REQUESTS:
            message = f"{BACKUP}: expected {' or '.join(BACKUP_REQUESTS)}"
            await self._record_event("Warning", "InvalidReference", message)
            return
        try:
            token = await _token(installation)
            await self._call(installation, "POST", f"/{action}", AgentReport, token)
        except SystemFaultError as error:
            await self._record_event("Warning", "BackupRequestFailed", f"{action}: {error.message}")
        else:
            await self._record_event("Normal", "BackupRequestSent", action)

    async def _advance(
        self, installation: Installation, request: Request[BackupRequest]
    ) -> BackupProgress:
        if installation.resource.spec.backup is None:
            return _failed("installation: spec.backup is not set")
        if installation.is_fenced:
            return _failed("installation: a fenced installation cannot be backed up")
        if age(request.metadata.creation_timestamp) > DEADLINE_SECONDS:
            return _failed(f"not finished after {DEADLINE_SECONDS} s")
        path = f"/backups/{request.metadata.uid}"
        FENCE.check("workloads")
        try:
            return await self._call(
                installation, "PUT", path, BackupProgress, await _token(installation)
            )
        except SystemFaultError as error:
            return BackupProgress(message=error.message[:MAX_MESSAGE])

    async def _report(self, request: Request[BackupRequest], progress: BackupProgress) -> None:
        await save_progress(self._kube, request, progress)
        if progress.phase in FINISHED:
            await self._record_event(
                "Warning" if progress.phase == "Failed" else "Normal",
                f"Backup{progress.phase}",
                f"{request.metadata.name}: {progress.message or progress.phase}",
            )

    async def _call(
        self,
        installation: Installation,
        method: str,
        path: str,
        response_type: type[T],
        token: str = "",
    ) -> T:
        """Send a request to the agent's pod.

        Raises:
            SystemFaultError: The agent is not ready, is unreachable or returned an error.
        """
        selector = backup_manifests.label_selector(installation.resource.metadata.name, AGENT)
        agents = [
            pod for pod in await self._kube.items("Pod", selector) if pods.belongs_to(pod, AGENT)
        ]
        pod = next(filter(pods.is_ready, agents), None)
        if pod is None:
            cause = pod_failures.latest_failure(agents, AGENT) or "no ready pod"
            raise SystemFaultError("Progressing", f"backup agent: {cause}")
        url = httpx.URL(
            scheme="http", host=pod["status"]["podIP"], port=backup_manifests.AGENT_PORT, path=path
        )
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        try:
            async with (
                asyncio.timeout(TIMEOUT_SECONDS),
                httpx.AsyncClient(verify=ca_bundles.public(), trust_env=False) as client,
            ):
                response = await client.request(method, url, headers=headers)
            return msgspec.json.decode(response.raise_for_status().content, type=response_type)
        except (httpx.HTTPError, TimeoutError, msgspec.DecodeError) as error:
            raise SystemFaultError("Progressing", f"backup agent: {error!r}") from error


async def _token(installation: Installation) -> str:
    backup = installation.resource.spec.backup
    if backup is None:
        raise SystemFaultError("InvalidReference", "spec.backup is not set")
    secret = backup.repository.password_secret_ref.name
    (password,) = await credentials(installation.secrets, secret, "password")
    return api_token(password)


def _failed(message: str) -> BackupProgress:
    return BackupProgress(phase="Failed", message=message, completion_time=timestamp())


def _summary(status: BackupStatus | None) -> tuple[str, ...]:
    return (status.state, status.error, status.loss) if status else ()
