"""External metrics as a part of a real API server's API, served by an operator of the chart."""

import asyncio
import contextlib
import json
import subprocess
import time
from collections.abc import AsyncIterator
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any

import httpx
import pytest
import yaml
from aiohttp import web

from client import eventually
from cluster.installation import NAME, Installation
from eventonight_operator.external_metrics.api import ROOT
from eventonight_operator.spec import external_metric_names
from servers import free_port

pytestmark = pytest.mark.apiserver
CHART = Path(__file__).parents[3] / "charts/eventonight-operator"
RBAC = "apis/rbac.authorization.k8s.io/v1"
API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
# What of the chart is made here, and where; the operator itself is a process of the test.
PATHS = {
    "ServiceAccount": "api/v1/namespaces/{}/serviceaccounts",
    "Secret": "api/v1/namespaces/{}/secrets",
    "Role": f"{RBAC}/namespaces/{{}}/roles",
    "RoleBinding": f"{RBAC}/namespaces/{{}}/rolebindings",
    "ClusterRole": f"{RBAC}/clusterroles",
    "ClusterRoleBinding": f"{RBAC}/clusterrolebindings",
    "APIService": API_SERVICES.strip("/"),
}
PAGE = """process_start_time_seconds {started}
eventonight_sockets{{service="notifications"}} 7.0
eventonight_holds_total 200.0
"""


async def output(*words: str) -> str:
    """Return what a program prints."""
    done = await asyncio.to_thread(
        subprocess.run, words, capture_output=True, text=True, timeout=60, check=True
    )
    return str(done.stdout)


async def token_of(installation: Installation, account: str) -> str:
    path = installation.path("serviceaccounts", f"{account}/token")
    body = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    answer = await installation.http.post(path, json=body)
    return str(answer.raise_for_status().json()["status"]["token"])


async def install(installation: Installation, port: int) -> None:
    """Make what the chart makes, with an API server that finds the operator on this machine."""
    place = ["--namespace", installation.namespace, "--set", "externalMetrics.enabled=true"]
    chart = await output("helm", "template", "etn", str(CHART), *place)
    for document in filter(None, yaml.safe_load_all(chart)):
        if document["kind"] == "APIService":
            document["spec"]["service"]["port"] = port
        namespace = document["metadata"].get("namespace", installation.namespace)
        if path := PATHS.get(document["kind"], "").format(namespace):
            answer = await installation.http.post(f"/{path}", json=document)
            assert answer.is_success, answer.text
    spec = {"type": "ExternalName", "externalName": "localhost"}
    body = {"metadata": {"name": external_metric_names.SERVICE}, "spec": spec}
    (await installation.http.post(installation.path("services"), json=body)).raise_for_status()


@pytest.fixture
async def served(installation: Installation) -> AsyncIterator[Installation]:
    """An installation whose operator serves the API; its notifications are scaled by sockets."""
    port = free_port()
    await install(installation, port)
    (service,) = (
        one for one in installation.document["spec"]["services"] if one["name"] == "notifications"
    )
    del service["replicas"]
    service |= {"port": free_port(), "needs": ["mail", "payments", "sockets"]}
    service["autoscaling"] = {"minReplicas": 1, "maxReplicas": 3, "metrics": [{"name": "sockets"}]}
    await installation.create()
    token = await token_of(installation, external_metric_names.SERVICE)
    installation.operator(token=token, METRICS_API_PORT=str(port))
    try:
        await installation.holds("Ready", "True")
        yield installation
    finally:  # there is one for the whole server: left behind, it would fail the other tests
        await installation.http.delete(f"{API_SERVICES}/{external_metric_names.API_SERVICE}")


def path_of(installation: Installation, metric: str, service: str) -> str:
    selector = f"installation%3D{NAME},service%3D{service}"
    return f"{ROOT}/namespaces/{installation.namespace}/{metric}?labelSelector={selector}"


async def values(installation: Installation, metric: str, service: str) -> dict[str, str]:
    """Return a metric's values by queue or pod, nothing while there is an error."""
    answer = await installation.http.get(path_of(installation, metric, service))
    if not answer.is_success:
        return {}
    found = [(one["metricLabels"], one["value"]) for one in answer.json()["items"]]
    return {labels.get("queue") or labels["pod"]: value for labels, value in found}


async def said(installation: Installation) -> str:
    """Return the message of the condition that tells of services."""
    conditions = (await installation.resource())["status"]["conditions"]
    return next(str(one["message"]) for one in conditions if one["type"] == "ServicesAvailable")


async def test_the_api_server_tells_how_many_messages_wait(served: Installation) -> None:
    async with await served.servers.rabbitmq() as broker:
        for _ in range(3):
            await served.publish(broker)

    async def counted() -> bool:
        depths = partial(values, served, external_metric_names.QUEUE_DEPTH)
        # A new queue has no count for up to 10 s, and those of users may be a round ahead.
        return await depths("users") == {"users_queue": "3"} and bool(await depths("interactions"))

    await eventually(counted, seconds=40)
    partitions = await values(served, external_metric_names.QUEUE_DEPTH, "interactions")
    assert sorted(partitions) == [f"interactions_queue.{index}" for index in range(4)]
    assert len(await values(served, external_metric_names.WORST_QUEUE_DEPTH, "interactions")) == 1
    kubectl = served.api.kubectl, f"--kubeconfig={served.api.kubeconfig}"
    raw = await output(
        *kubectl, "get", "--raw", path_of(served, external_metric_names.QUEUE_DEPTH, "users")
    )
    assert [one["value"] for one in json.loads(raw)["items"]] == ["3"]
    assert external_metric_names.SOCKETS in await output(*kubectl, "api-resources")

    async def is_notice_gone() -> bool:
        return "external metrics" not in await said(served)

    await eventually(is_notice_gone)
    scaler = await served.get("horizontalpodautoscalers", "notifications")
    assert scaler is not None
    assert (
        scaler["spec"]["metrics"][-1]["external"]["metric"]["name"] == external_metric_names.SOCKETS
    )


async def make_pod(installation: Installation, service: str) -> str:
    """Make a pod of a service that is ready at this machine's own address; return its name."""
    labels = {
        "app.kubernetes.io/name": service,
        "app.kubernetes.io/part-of": "eventonight",
        "app.kubernetes.io/instance": NAME,
        "app.kubernetes.io/managed-by": "eventonight-operator",
        "pod-template-hash": "1",
    }
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{service}-1", "uid": "u"}
    metadata = {"name": f"{service}-1-a", "labels": labels, "ownerReferences": [owner]}
    body = {"metadata": metadata, "spec": {"containers": [{"name": "a", "image": "a"}]}}
    answer = await installation.http.post(installation.path("pods"), json=body)
    assert answer.is_success, answer.text
    status = {
        "phase": "Running",
        "podIP": "127.0.0.1",
        "podIPs": [{"ip": "127.0.0.1"}],
        "conditions": [{"type": "Ready", "status": "True"}],
    }
    await installation.patch("pods", str(metadata["name"]), {"status": status}, "status")
    return str(metadata["name"])


async def test_pods_are_asked_and_silence_is_no_zero(served: Installation) -> None:
    async def page(_: web.Request) -> web.Response:
        return web.Response(text=PAGE.format(started=time.time() - 20))

    services = {one["name"]: one for one in served.document["spec"]["services"]}
    app = web.Application()
    app.add_routes([web.get("/metrics", page)])
    runner = web.AppRunner(app)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", services["notifications"]["port"]).start()
    pod = await make_pod(served, "notifications")

    async def told() -> Any:
        return await values(served, external_metric_names.SOCKETS, "notifications")

    assert await eventually(told, seconds=30) == {pod: "7"}
    holds = (await values(served, external_metric_names.HOLDS, "notifications"))[pod]
    assert 7_000 < int(holds.removesuffix("m")) <= 10_000
    await runner.cleanup()

    async def failing() -> httpx.Response | None:
        path = path_of(served, external_metric_names.SOCKETS, "notifications")
        answer = await served.http.get(path)
        return None if answer.is_success else answer

    answer = await eventually(failing, seconds=30)
    assert answer.status_code == HTTPStatus.SERVICE_UNAVAILABLE
    assert f"cannot scrape pod {pod}" in answer.json()["message"]


async def test_who_may_not_read_metrics_is_refused_by_the_api_server(served: Installation) -> None:
    path = path_of(served, external_metric_names.QUEUE_DEPTH, "users")

    async def answered() -> bool:
        return (await served.http.get(path)).is_success

    await eventually(answered, seconds=30)
    body = {"metadata": {"name": "stranger"}}
    (await served.http.post(served.path("serviceaccounts"), json=body)).raise_for_status()
    headers = {"Authorization": f"Bearer {await token_of(served, 'stranger')}"}
    answer = await served.http.get(path, headers=headers)
    assert answer.status_code == HTTPStatus.FORBIDDEN


async def test_a_service_that_nobody_tells_metrics_of_is_named(installation: Installation) -> None:
    services = installation.document["spec"]["services"]
    (service,) = (one for one in services if one["name"] == "interactions")
    del service["replicas"]
    service["autoscaling"] = {
        "minReplicas": 1,
        "maxReplicas": 4,
        "metrics": [{"name": "queueDepth"}],
    }
    await installation.create()
    installation.operator()
    await installation.holds("ServicesAvailable", "True")
    assert "the external metrics API is not enabled" in await said(installation)
    other = {
        "metadata": {"name": external_metric_names.API_SERVICE},
        "spec": {
            "group": external_metric_names.GROUP,
            "version": external_metric_names.VERSION,
            "groupPriorityMinimum": 100,
            "versionPriority": 100,
            "service": {"name": "adapter", "namespace": "keda"},
        },
    }
    (await installation.http.post(API_SERVICES, json=other)).raise_for_status()
    try:

        async def named() -> bool:
            return "keda/adapter already serves external metrics" in await said(installation)

        await eventually(named, seconds=40)
    finally:
        await installation.http.delete(f"{API_SERVICES}/{external_metric_names.API_SERVICE}")


async def test_a_namespace_that_ends_takes_the_api_service_with_it(served: Installation) -> None:
    path = f"{API_SERVICES}/{external_metric_names.API_SERVICE}"
    served.operators[0].stop()
    assert (await served.http.get(path)).is_success
    token = await token_of(served, external_metric_names.SERVICE)
    operator = served.operator("operator-1", token=token, METRICS_API_PORT=str(free_port()))

    async def leads() -> bool:
        with contextlib.suppress(httpx.HTTPError):
            return await operator.measure("eventonight_operator_leader") == 1
        return False

    await eventually(leads, seconds=40)
    await served.delete_namespace()
    operator.stop()
    assert (await served.http.get(path)).status_code == HTTPStatus.NOT_FOUND
