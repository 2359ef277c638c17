"""A test installation in its own namespace, with operator processes and simulated rollouts."""

import asyncio
import contextlib
import copy
import json
import os
import signal
import ssl
import subprocess
import sys
import uuid
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any, Self
from urllib.parse import quote

import httpx
import yaml
from pymongo import MongoClient

from client import eventually
from cluster import snapshot
from cluster.apiserver import TOKEN, ApiServer
from eventonight_operator.runtime import ca_bundles
from local import configuration
from local.configuration import MANIFEST
from local.ports import free_ports
from servers import Servers
from services.kit.runtime.cancellation import cancel_and_wait

Document = dict[str, Any]
MERGE = {"Content-Type": "application/merge-patch+json"}
PROVIDED_SECRETS = (
    "mongodb-admin",
    "rabbitmq-admin",
    "keycloak-admin",
    "object-store",
    "payments",
    "redis",
)
NAME = "dev"
READY_SECONDS = 90.0


# Unused ports of the reserved block. Tests start too many operators to reserve a block for each.
_ports: list[int] = []


def _free_port() -> int:
    if not _ports:
        _ports.extend(free_ports().values())
    return _ports.pop()


class Operator:
    """An operator subprocess that logs to a file."""

    def __init__(self, kubeconfig: Path, pod: str, log: Path, **environment: str) -> None:
        self.port = _free_port()
        self.log = log
        crashing = [str(Path(__file__).with_name("crashing_operator.py"))]
        program = crashing if "CRASH_AT" in environment else ["-m", "eventonight_operator"]
        self.process = subprocess.Popen(
            [sys.executable, *program, "run"],
            env={
                "PATH": os.environ["PATH"],
                "PYTHONPATH": str(MANIFEST.parents[1] / "operator"),
                "KUBECONFIG": str(kubeconfig),
                "POD_NAME": pod,
                "PORT": str(self.port),
                **environment,
            },
            stdout=log.open("ab"),
            stderr=subprocess.STDOUT,
        )

    def lines(self) -> list[Document]:
        lines = self.log.read_text().splitlines()
        return [json.loads(line) for line in lines if line.startswith("{")]

    async def metric(self, name: str) -> float:
        """Return the sum of a metric over all label values."""
        async with httpx.AsyncClient(verify=ca_bundles.public()) as http:
            text = (await http.get(f"http://127.0.0.1:{self.port}/metrics")).text
        rows = [line for line in text.splitlines() if line.startswith((f"{name}{{", f"{name} "))]
        return sum(float(row.rpartition(" ")[2]) for row in rows)

    def stop(self, number: int = signal.SIGTERM) -> int:
        if self.process.poll() is None:
            self.process.send_signal(number)
        return self.process.wait(timeout=40)


class Installation:
    """A namespace and an EvenToNight resource that uses unique names on the shared servers."""

    def __init__(self, api: ApiServer, servers: Servers, unique_name: str = "") -> None:
        self.api = api
        self.servers = servers
        suffix = uuid.uuid4().hex[:8]
        self.unique_name = unique_name or suffix
        self.namespace = f"t-{suffix}"
        self.http = httpx.AsyncClient(
            base_url=api.url,
            headers={"Authorization": f"Bearer {TOKEN}"},
            verify=ssl.create_default_context(cafile=str(api.folder / "certificate")),
            timeout=10,
        )
        self.operators: list[Operator] = []
        self.document = self._document()
        self._kubelet: asyncio.Task[None] | None = None

    async def __aenter__(self) -> Self:
        body = {"metadata": {"name": self.namespace}}
        (await self.http.post("/api/v1/namespaces", json=body)).raise_for_status()
        for name in PROVIDED_SECRETS:
            await self.secret(name, self.servers.setup.paths.secrets.read(name) or {})
        self._kubelet = asyncio.create_task(self._roll_out())
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()
        await self.clean_up()
        await self.http.aclose()

    async def stop(self) -> None:
        """End the simulated rollouts and kill the operators."""
        if self._kubelet is not None:
            await cancel_and_wait(self._kubelet)
        for operator in self.operators:
            operator.stop(signal.SIGKILL)

    async def clean_up(self) -> None:
        """Delete the installation's vhost, RabbitMQ users, their owner markers and the realm."""
        async with await self.servers.rabbitmq() as admin:
            await admin.delete(f"vhosts/{self.unique_name}", timeout=60)
            for kind in ("users", "global-parameters"):
                for item in (await admin.get(kind)).json():
                    if self.unique_name in item["name"]:
                        await admin.delete(f"{kind}/{quote(item['name'], safe='')}")
        async with self.keycloak() as realms:
            await realms.delete(f"/admin/realms/{self.unique_name}")

    def _document(self) -> Document:
        document = yaml.safe_load(MANIFEST.read_text())
        document = copy.deepcopy(
            dict(configuration.with_local_ports(document, self.servers.setup.paths.ports))
        )
        document["metadata"] = {"name": NAME}
        spec = document["spec"]
        spec["defaults"] = {"image": "eventonight:test", "replicas": 1}
        spec["reconciliation"] = {"interval": "2s"}
        spec["messaging"]["vhost"] = spec["identity"]["realm"]["name"] = self.unique_name
        for user in spec["messaging"]["users"]:
            user["service"] = user["name"]
            user["name"] = f"{self.unique_name}-{user['name']}"
        for database in spec["mongodb"]["replicaSets"][0]["databases"]:
            database["name"] = f"{self.unique_name}_{database['name']}"
        return document

    def path(self, plural: str, name: str = "", group: str = "") -> str:
        groups = {
            "eventonights": "apis/eventonight.io/v1alpha1",
            "eventonightbackups": "apis/eventonight.io/v1alpha1",
            "eventonightrestores": "apis/eventonight.io/v1alpha1",
            "jobs": "apis/batch/v1",
            "deployments": "apis/apps/v1",
            "statefulsets": "apis/apps/v1",
            "poddisruptionbudgets": "apis/policy/v1",
            "horizontalpodautoscalers": "apis/autoscaling/v2",
            "events": "apis/events.k8s.io/v1",
            "leases": "apis/coordination.k8s.io/v1",
        }
        base = group or groups.get(plural, "api/v1")
        return f"/{base}/namespaces/{self.namespace}/{plural}/{name}".rstrip("/")

    async def secret(self, name: str, data: dict[str, str]) -> None:
        body = {"metadata": {"name": name}, "stringData": data}
        (await self.http.post(self.path("secrets"), json=body)).raise_for_status()

    async def create(self) -> None:
        response = await self.http.post(self.path("eventonights"), json=self.document)
        assert response.status_code == 201, response.text

    async def get(self, plural: str, name: str) -> Document | None:
        response = await self.http.get(self.path(plural, name))
        return None if response.status_code == 404 else dict(response.raise_for_status().json())

    async def items(self, plural: str) -> list[Document]:
        objects: list[Document] = (await self.http.get(self.path(plural))).json()["items"]
        return objects

    async def patch(self, plural: str, name: str, change: Document, subresource: str = "") -> None:
        path = self.path(plural, f"{name}/{subresource}".rstrip("/"))
        response = await self.http.patch(path, json=change, headers=MERGE)
        assert response.is_success, response.text

    async def edit(self, change: Document) -> None:
        await self.patch("eventonights", NAME, {"spec": change})

    async def annotate(self, **annotations: str | None) -> None:
        body = {f"eventonight.io/{key}": value for key, value in annotations.items()}
        await self.patch("eventonights", NAME, {"metadata": {"annotations": body}})

    async def delete(self, plural: str, name: str) -> None:
        (await self.http.delete(self.path(plural, name))).raise_for_status()

    async def delete_namespace(self) -> None:
        path = f"/api/v1/namespaces/{self.namespace}"
        (await self.http.delete(path)).raise_for_status()

    async def resource(self) -> Document:
        resource = await self.get("eventonights", NAME)
        assert resource is not None
        return resource

    async def condition(self, kind: str) -> tuple[str, str]:
        """Return a condition's status and reason. A missing or stale condition is Unknown."""
        resource = await self.resource()
        for condition in (resource.get("status") or {}).get("conditions") or []:
            if condition["type"] == kind:
                is_stale = condition["observedGeneration"] < resource["metadata"]["generation"]
                return (
                    ("Unknown", "stale") if is_stale else (condition["status"], condition["reason"])
                )
        return "Unknown", ""

    async def wait_for_condition(
        self, kind: str, status: str, reason: str = "", seconds: float = READY_SECONDS
    ) -> None:
        """Wait until a condition has the given status and, if specified, reason."""

        async def check() -> bool:
            current = await self.condition(kind)
            return current[0] == status and reason in {"", current[1]}

        try:
            await eventually(check, seconds=seconds)
        except AssertionError as error:
            current = (await self.resource()).get("status") or {}
            conditions = "\n".join(str(condition) for condition in current.get("conditions") or [])
            tail = "\n".join(self.operators[-1].log.read_text().splitlines()[-15:])
            raise AssertionError(
                f"{kind} is not {status} {reason}:\n{conditions}\n{tail}"
            ) from error

    async def publish(self, broker: httpx.AsyncClient) -> None:
        """Publish a message to the users service's queue, which has no consumer in these tests."""
        body = {
            "properties": {"delivery_mode": 2},
            "routing_key": "user.erased",
            "payload": "x",
            "payload_encoding": "string",
        }
        await broker.post(f"exchanges/{self.unique_name}/eventonight/publish", json=body)

    async def wait_for_event(self, reason: str, seconds: float = 40.0) -> None:
        """Wait until a Kubernetes event with the reason exists and appears in the audit log.

        Events are written after the change that they report, and the audit log lags behind the
        events.
        """

        async def is_recorded() -> bool:
            events = await self.items("events")
            names = {event["metadata"]["name"] for event in events if event["reason"] == reason}
            return bool(names) and names <= {
                entry["objectRef"].get("name") for entry in self.writes(0)
            }

        await eventually(is_recorded, seconds=seconds)

    def operator(self, pod: str = "operator-0", token: str = TOKEN, **environment: str) -> Operator:
        """Start an operator for this namespace."""
        kubeconfig = self.api.kubeconfig_of(token, f"kubeconfig-{self.unique_name}", self.namespace)
        log = self.api.folder / f"{self.unique_name}-{pod}.log"
        operator = Operator(kubeconfig, pod, log, **environment)
        self.operators.append(operator)
        return operator

    @contextlib.asynccontextmanager
    async def keycloak(self) -> AsyncIterator[httpx.AsyncClient]:
        """Yield an admin client for Keycloak."""
        base = f"http://127.0.0.1:{self.servers.setup.paths.ports['keycloak']}"
        keys = self.servers.setup.paths.secrets.read("keycloak-admin") or {}
        form = {"grant_type": "password", "client_id": "admin-cli", **keys}
        trusted = ca_bundles.public()
        async with httpx.AsyncClient(base_url=base, timeout=20, verify=trusted) as http:
            response = await http.post("/realms/master/protocol/openid-connect/token", data=form)
            http.headers["Authorization"] = f"Bearer {response.json()['access_token']}"
            yield http

    def mongodb(self) -> MongoClient[Document]:
        """Return an admin client for MongoDB."""
        paths = self.servers.setup.paths
        keys = paths.secret("mongodb-admin")
        return MongoClient(
            f"127.0.0.1:{paths.ports['mongod']}",
            username=keys["username"],
            password=keys["password"],
            directConnection=True,
        )

    async def state(self) -> str:
        """Return the state of all systems, with placeholders for the installation's own names."""
        name = self.unique_name
        resource = await self.resource()
        objects = {kind: await self.items(kind) for kind in snapshot.KINDS}
        state = {"cluster": snapshot.kubernetes_state(resource, objects)}
        async with await self.servers.rabbitmq() as admin, self.keycloak() as realms:
            with httpx.Client(base_url=admin.base_url, auth=admin.auth, timeout=30) as broker:
                state["broker"] = snapshot.broker_state(broker, name, name)
            with httpx.Client(base_url=realms.base_url, headers=realms.headers, timeout=30) as http:
                state["realm"] = snapshot.realm_state(http, name)
        with self.mongodb() as client:
            state["database"] = snapshot.database_state(client, name)
        placeholders = {self.namespace: "NAMESPACE", name: "UNIQUE"}
        return snapshot.as_text(state, placeholders | snapshot.image_placeholder(resource))

    def writes(self, since: int, *, leases: bool = False) -> list[Document]:
        """Return the operator's writes in this namespace from audit log position ``since``."""
        return [
            entry
            for entry in list(self.api.writes())[since:]
            if entry["objectRef"].get("namespace") == self.namespace
            and (leases or entry["objectRef"]["resource"] != "leases")
            and entry["userAgent"].startswith("eventonight-operator")
        ]

    async def _roll_out(self) -> None:
        """Mark every Deployment as rolled out, because no controller or kubelet is running."""
        while True:
            for deployment in await self.items("deployments"):
                status = _rolled_out(deployment)
                if {k: (deployment.get("status") or {}).get(k) for k in status} != status:
                    with contextlib.suppress(AssertionError):
                        name = deployment["metadata"]["name"]
                        await self.patch("deployments", name, {"status": status}, "status")
            await asyncio.sleep(0.2)


def _rolled_out(deployment: Document) -> Document:
    pods = deployment["spec"].get("replicas", 1)
    counts = ("replicas", "updatedReplicas", "readyReplicas", "availableReplicas")
    status = dict.fromkeys(counts, pods or None)
    return {"observedGeneration": deployment["metadata"]["generation"], **status}


class TcpProxy:
    """A TCP proxy that can simulate an outage of the server behind it."""

    def __init__(self, port: int) -> None:
        self._target = port
        self.port = 0
        self.rejected_connections = 0
        self._server: asyncio.Server | None = None
        self._open: set[asyncio.StreamWriter] = set()

    async def open(self) -> None:
        self._server = await asyncio.start_server(self._serve, "127.0.0.1", self.port)
        self.port = self._server.sockets[0].getsockname()[1]

    async def block(self) -> None:
        """Close all connections, then drop and count new ones."""
        assert self._server is not None
        self._server.close()
        for writer in list(self._open):
            writer.close()
        self._server = await asyncio.start_server(self._reject, "127.0.0.1", self.port)

    async def close(self) -> None:
        if self._server is not None:
            self._server.close()

    async def reopen(self) -> None:
        await self.close()
        await self.open()

    async def _reject(self, _: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.rejected_connections += 1
        writer.close()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        inner_reader, inner = await asyncio.open_connection("127.0.0.1", self._target)
        self._open |= {writer, inner}
        await asyncio.gather(_pump(reader, inner), _pump(inner_reader, writer))
        self._open -= {writer, inner}


async def _pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(ConnectionError):
        while data := await reader.read(65_536):
            writer.write(data)
            await writer.drain()
    writer.close()
