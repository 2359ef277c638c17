"""Plays the kubelet and the Deployment and Job controllers for one namespace.

The backup agent and the Jobs run as real processes. A service pod is only a Pod object, an HTTP
server that responds to the operator's checks, and an idle consumer of its queues, until
`Kubelet.real_services` runs it.
"""

import asyncio
import base64
import contextlib
import hashlib
import json
import os
import re
import subprocess
import sys
import uuid
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Container
from pathlib import Path
from unittest.mock import AsyncMock

import aio_pika
from aio_pika.exceptions import AMQPError
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from cluster.apiserver import ROOT
from cluster.installation import Document, Installation
from eventonight_operator.systems.workloads.backup_manifests import AGENT
from eventonight_operator.update.probes import DEFAULT_REQUEST, SYNTHETIC_REQUESTS
from services.catalogue import CONTEXTS
from services.contracts.topology import QUEUES
from services.kit.runtime.cancellation import cancel_and_wait

QUIET = 'eventonight_activity{kind="event"} 0\neventonight_activity{kind="sale"} 0\n'
TERMINATION_LOG = "/dev/termination-log"
REVISION = "pod-template-hash"
JOB_LABEL = "batch.kubernetes.io/controller-uid"
SERVICE_HOST = re.compile(f"//({'|'.join(CONTEXTS)}):(?=[0-9]+(,|$))")
TIME = "2020-01-01T00:00:00Z"


class Kubelet:
    """Runs the pods of an installation.

    Args:
        installation: The installation.
        folder: Holds the pods' logs, and one directory for each volume claim.
        broken_digests: The images whose pods respond with 500.
        before_job: Called with the name of a Job's container before it starts.
    """

    def __init__(
        self,
        installation: Installation,
        folder: Path,
        broken_digests: Container[str],
        before_job: Callable[[str], Awaitable[None]],
    ) -> None:
        self._broken_digests = broken_digests
        self._installation = installation
        self._folder = folder
        self._before_job = before_job
        self._network = f"127.{uuid.uuid4().bytes[0] % 250 + 1}.{uuid.uuid4().bytes[0]}"
        # A pod retains the Secret values with which it started.
        self._environments: dict[str, dict[str, str]] = {}
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        self._servers: dict[tuple[str, int], RawTestServer] = {}
        self._consumers: dict[str, asyncio.Task[None]] = {}

    async def stop(self) -> None:
        """Kill all pods without giving them time to shut down."""
        for process in self._processes.values():
            process.kill()
            process.wait(timeout=20)
        for server in self._servers.values():
            await server.close()
        await cancel_and_wait(*self._consumers.values())

    async def sync(self) -> None:
        """Advance each rollout, Job and canary pod by one step."""
        pods = await self._installation.items("pods")
        deployments = await self._installation.items("deployments")
        for deployment in deployments:
            name = deployment["metadata"]["name"]
            await self._roll_out(deployment, [pod for pod in pods if _deployment_of(pod) == name])
        names = {"", *(deployment["metadata"]["name"] for deployment in deployments)}
        # The rollouts have deleted some pods.
        pods = await self._installation.items("pods")
        for pod in pods:
            if _deployment_of(pod) not in names:
                await self._delete(pod)
            elif "podIP" not in pod["status"] or (
                _name_of(pod) == AGENT and self._process(pod).poll() is not None
            ):
                await self._start(pod)
        for job in await self._installation.items("jobs"):
            if not job["status"].get("conditions"):
                await self._run_job(job, pods)

    async def _roll_out(self, deployment: Document, pods: list[Document]) -> None:
        name = deployment["metadata"]["name"]
        spec = deployment["spec"]
        revision = hashlib.sha256(json.dumps(spec["template"]).encode()).hexdigest()[:8]
        new = [pod for pod in pods if pod["metadata"]["labels"][REVISION] == revision]
        old = [pod for pod in pods if pod not in new]
        ready = [pod for pod in new if "podIP" in pod["status"]]
        replaces_first = spec["strategy"]["type"] == "Recreate"
        if replaces_first or len(ready) >= spec["replicas"]:
            for pod in [*old, *new[spec["replicas"] :]]:
                await self._delete(pod)
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{name}-{revision}"}
        for _ in range(spec["replicas"] - len(new)):
            await self._create_pod(deployment, owner | {"uid": "1"}, {REVISION: revision})
        available = sum("podIP" in pod["status"] for pod in pods)
        status = {
            "observedGeneration": deployment["metadata"]["generation"],
            "replicas": len(pods) or None,
            "updatedReplicas": len(new) or None,
            "readyReplicas": available or None,
            "availableReplicas": available or None,
        }
        if {key: deployment["status"].get(key) for key in status} != status:
            await self._set_status("deployments", deployment, status)

    async def _create_pod(self, parent: Document, owner: Document, labels: dict[str, str]) -> None:
        template = parent["spec"]["template"]
        metadata = template["metadata"] | {
            "generateName": f"{parent['metadata']['name']}-",
            "labels": template["metadata"]["labels"] | labels,
            "ownerReferences": [owner],
        }
        pod = {"metadata": metadata, "spec": template["spec"]}
        response = await self._installation.http.post(self._installation.path("pods"), json=pod)
        assert response.is_success, response.text

    async def _delete(self, pod: Document) -> None:
        name = pod["metadata"]["name"]
        if consumer := self._consumers.pop(pod["metadata"]["uid"], None):
            await cancel_and_wait(consumer)
        if process := self._processes.pop(pod["metadata"]["uid"], None):
            process.terminate()
            await asyncio.to_thread(process.wait, 120)
        await self._installation.http.delete(self._installation.path("pods", name))

    async def _set_status(self, plural: str, item: Document, status: Document) -> None:
        # The operator may have deleted the object.
        with contextlib.suppress(AssertionError):
            name = item["metadata"]["name"]
            await self._installation.patch(plural, name, {"status": status}, "status")

    async def _start(self, pod: Document) -> None:
        (container,) = pod["spec"]["containers"]
        name = container["name"]
        environment = await self._environment(container)
        if environment is None or container["image"].endswith(":missing"):
            reason = "CreateContainerConfigError" if environment is None else "ImagePullBackOff"
            waiting = {"name": name, "state": {"waiting": {"reason": reason}}}
            await self._set_status("pods", pod, {"containerStatuses": [waiting]})
            return
        self._environments[pod["metadata"]["uid"]] = environment
        is_broken = container["image"].rpartition("@")[2] in self._broken_digests
        address = f"{self._network}.{2 if is_broken else 1}"
        if container.get("args", [""])[0] == "run":
            await self._serve(name, address, int(environment["PORT"]), is_broken=is_broken)
            if _deployment_of(pod) and "AMQP_URL" in environment:
                consume = _consume(name, environment["AMQP_URL"])
                self._consumers[pod["metadata"]["uid"]] = asyncio.create_task(consume)
        else:
            if name != AGENT:
                await self._before_job(name)
            await self._execute(pod, environment | {"BIND": address})
        status = {
            "phase": "Running",
            "podIP": address,
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": None,
        }
        await self._set_status("pods", pod, status)

    async def _secret(self, name: str) -> dict[str, str]:
        secret = await self._installation.get("secrets", name) or {}
        data = secret.get("data", {})
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    async def _environment(self, container: Document) -> dict[str, str] | None:
        """Return a container's variables, or None if a required Secret key is missing."""
        values: dict[str, str] = {}
        for variable in container["env"]:
            reference = variable.get("valueFrom", {}).get("secretKeyRef")
            if reference is None:
                text = variable.get("value", "")
                value = re.sub(r"\$\((\w+)\)", lambda match: values[match[1]], text)
            else:
                value = (await self._secret(reference["name"])).get(reference["key"], "")
                if not value and not reference.get("optional"):
                    return None
            values[variable["name"]] = value
        return values

    async def _serve(self, service: str, address: str, port: int, *, is_broken: bool) -> None:
        if (address, port) in self._servers:
            return
        path, status = SYNTHETIC_REQUESTS.get(service, DEFAULT_REQUEST)
        counts = Counter[int]()

        async def respond(request: web.BaseRequest) -> web.Response:
            if request.path == "/metrics":
                lines = [
                    f'eventonight_http_requests_total{{route="/",status="{code}"}} {count}\n'
                    for code, count in counts.items()
                ]
                return web.Response(text="".join(lines) + QUIET)
            code = 500 if is_broken else int(status) if request.path_qs == path else 404
            counts[code] += 1
            return web.Response(status=code)

        self._servers[address, port] = RawTestServer(respond, host=address, port=port)
        await self._servers[address, port].start_server()

    async def _execute(self, pod: Document, environment: dict[str, str]) -> None:
        """Run a pod's command, with each mount path replaced by a directory of this machine."""
        (container,) = pod["spec"]["containers"]
        folder = self._folder / pod["metadata"]["name"]
        volumes = {volume["name"]: volume for volume in pod["spec"]["volumes"]}
        paths = {TERMINATION_LOG: folder / "result"}
        for mount in container["volumeMounts"]:
            paths[mount["mountPath"]] = await self._mount(volumes[mount["name"]], folder)
        for name, value in environment.items():
            for path, directory in paths.items():
                if value.startswith(path):
                    environment[name] = f"{directory}{value.removeprefix(path)}"
        paths[TERMINATION_LOG].touch()
        command = [*container["command"][1:], *container.get("args", [])]
        self._processes[pod["metadata"]["uid"]] = _python(command, environment, f"{folder}.log")

    async def _mount(self, volume: Document, pod_folder: Path) -> Path:
        claim = volume.get("persistentVolumeClaim", {}).get("claimName")
        directory: Path = self._folder / claim if claim else pod_folder / volume["name"]
        await asyncio.to_thread(directory.mkdir, parents=True, exist_ok=True)
        for source in volume.get("projected", {}).get("sources", []):
            data = await self._secret(source["secret"]["name"])
            for item in source["secret"]["items"]:
                if item["key"] in data:
                    (directory / item["path"]).parent.mkdir(exist_ok=True)
                    (directory / item["path"]).write_text(data[item["key"]])
        return directory

    def _process(self, pod: Document) -> subprocess.Popen[bytes]:
        return self._processes[pod["metadata"]["uid"]]

    async def _run_job(self, job: Document, pods: list[Document]) -> None:
        uid = job["metadata"]["uid"]
        own = [pod for pod in pods if pod["metadata"]["labels"].get(JOB_LABEL) == uid]
        if not own:
            owner = {"apiVersion": "batch/v1", "kind": "Job", "name": job["metadata"]["name"]}
            await self._create_pod(job, owner | {"uid": uid}, {JOB_LABEL: uid})
            return
        (pod,) = own
        if "podIP" not in pod["status"] or (exit_code := self._process(pod).poll()) is None:
            return
        result = self._folder / pod["metadata"]["name"] / "result"
        terminated = {"exitCode": exit_code, "message": result.read_text()}
        container = {"name": _name_of(pod), "state": {"terminated": terminated}}
        phase = "Failed" if exit_code else "Succeeded"
        await self._set_status("pods", pod, {"phase": phase, "containerStatuses": [container]})
        await self._set_status("jobs", job, job_status(exit_code)["status"])

    @contextlib.asynccontextmanager
    async def real_services(self) -> AsyncIterator[None]:
        """Run the services in one process on 127.0.0.1, each with its current pod's variables."""
        await cancel_and_wait(*self._consumers.values())
        environment: dict[str, str] = {}
        for pod in await self._installation.items("pods"):
            name = _deployment_of(pod)
            if name in CONTEXTS:
                variables = self._environments[pod["metadata"]["uid"]] | {"BIND": "127.0.0.1"}
                for key, value in variables.items():
                    environment[f"{name.upper()}_{key}"] = SERVICE_HOST.sub("//127.0.0.1:", value)
        log = f"{self._folder}/services.log"
        process = _python(["-m", "services", "run", "all"], environment, log)
        try:
            yield
        finally:
            process.kill()
            process.wait(timeout=20)


def job_status(exit_code: int) -> Document:
    """Return the patch that finishes a Job."""
    types = ("FailureTarget", "Failed") if exit_code else ("SuccessCriteriaMet", "Complete")
    outcome: Document = {"failed": 1} if exit_code else {"succeeded": 1, "completionTime": TIME}
    conditions = [{"type": name, "status": "True"} for name in types]
    return {"status": {"startTime": TIME, "conditions": conditions, **outcome}}


async def _consume(service: str, url: str) -> None:
    """Subscribe to a service's queues, because the update analysis expects consumers."""
    names = [name for queue in QUEUES if queue.owner == service for name in queue.physical_names]
    while True:
        with contextlib.suppress(AMQPError, OSError):
            async with await aio_pika.connect(url) as connection:
                channel = await connection.channel()
                queues = [await channel.get_queue(name) for name in names]
                for queue in queues:
                    await queue.consume(AsyncMock())
                await channel.closed()
        await asyncio.sleep(1)


def _python(arguments: list[str], variables: dict[str, str], log: str) -> subprocess.Popen[bytes]:
    inherited = {"PATH": os.environ["PATH"], "PYTHONPATH": f"{ROOT}:{ROOT / 'operator'}"}
    with Path(log).open("ab") as output:
        return subprocess.Popen(
            [sys.executable, *arguments], env=inherited | variables, stdout=output, stderr=output
        )


def _name_of(pod: Document) -> str:
    return str(pod["metadata"]["labels"]["app.kubernetes.io/name"])


def _deployment_of(pod: Document) -> str:
    """Return the name of a pod's Deployment, or an empty string for a canary or a Job's pod."""
    return _name_of(pod) if REVISION in pod["metadata"]["labels"] else ""
