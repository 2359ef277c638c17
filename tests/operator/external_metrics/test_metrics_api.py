"""Tests for the external metrics API behind a real API server's aggregation layer."""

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
# API paths of the chart objects to create. The operator itself runs as a local process.
PATHS = {
    "ServiceAccount": "api/v1/namespaces/{}/serviceaccounts",
    "Secret": "api/v1/namespaces/{}/secrets",
    "Role": f"{RBAC}/namespaces/{{}}/roles",
    "RoleBinding": f"{RBAC}/namespaces/{{}}/rolebindings",
    "ClusterRole": f"{RBAC}/clusterroles",
    "ClusterRoleBinding": f"{RBAC}/clusterrolebindings",
    "APIService": API_SERVICES.strip("/"),
}
METRICS_TEXT = """process_start_time_seconds {started}
eventonight_sockets{{service="notifications"}} 7.0
eventonight_holds_total 200.0
"""


async def output(*args: str) -> str:
    """Run a command and return its stdout."""
    result = await asyncio.to_thread(
        subprocess.run, args, capture_output=True, text=True, timeout=60, check=True
    )
    return str(result.stdout)


async def token_of(installation: Installation, account: str) -> str:
    path = installation.path("serviceaccounts", f"{account}/token")
    body = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    response = await installation.http.post(path, json=body)
    return str(response.raise_for_status().json()["status"]["token"])


async def install(installation: Installation, port: int) -> None:
    """Create the chart's objects, with the APIService pointing to a port on localhost."""
    options = ["--namespace", installation.namespace, "--set", "externalMetrics.enabled=true"]
    chart = await output("helm", "template", "etn", str(CHART), *options)
    for document in filter(None, yaml.safe_load_all(chart)):
        if document["kind"] == "APIService":
            document["spec"]["service"]["port"] = port
        namespace = document["metadata"].get("namespace", installation.namespace)
        if path := PATHS.get(document["kind"], "").format(namespace):
            response = await installation.http.post(f"/{path}", json=document)
            assert response.is_success, response.text
    spec = {"type": "ExternalName", "externalName": "localhost"}
    body = {"metadata": {"name": external_metric_names.SERVICE}, "spec": spec}
    (await installation.http.post(installation.path("services"), json=body)).raise_for_status()


@pytest.fixture
async def with_metrics(installation: Installation) -> AsyncIterator[Installation]:
    """An installation that serves external metrics and autoscales notifications on sockets."""
    port = free_port()
    await install(installation, port)
    (service,) = (
        service
        for service in installation.document["spec"]["services"]
        if service["name"] == "notifications"
    )
    del service["replicas"]
    service |= {"port": free_port(), "needs": ["mail", "payments", "sockets"]}
    service["autoscaling"] = {"minReplicas": 1, "maxReplicas": 3, "metrics": [{"name": "sockets"}]}
    await installation.create()
    token = await token_of(installation, external_metric_names.SERVICE)
    installation.operator(token=token, METRICS_API_PORT=str(port))
    try:
        await installation.wait_for_condition("Ready", "True")
        yield installation
    finally:  # The APIService is cluster-wide and would break other tests.
        await installation.http.delete(f"{API_SERVICES}/{external_metric_names.API_SERVICE}")


def path_of(installation: Installation, metric: str, service: str) -> str:
    selector = f"installation%3D{NAME},service%3D{service}"
    return f"{ROOT}/namespaces/{installation.namespace}/{metric}?labelSelector={selector}"


async def values(installation: Installation, metric: str, service: str) -> dict[str, str]:
    """Return a metric's values by queue or pod, or {} if the request fails."""
    response = await installation.http.get(path_of(installation, metric, service))
    if not response.is_success:
        return {}
    samples = [(item["metricLabels"], item["value"]) for item in response.json()["items"]]
    return {labels.get("queue") or labels["pod"]: value for labels, value in samples}


async def services_message(installation: Installation) -> str:
    """Return the message of the ServicesAvailable condition."""
    conditions = (await installation.resource())["status"]["conditions"]
    return next(
        str(condition["message"])
        for condition in conditions
        if condition["type"] == "ServicesAvailable"
    )


async def test_queue_depth_is_served_through_api_server(with_metrics: Installation) -> None:
    async with await with_metrics.servers.rabbitmq() as broker:
        for _ in range(3):
            await with_metrics.publish(broker)

    async def counted() -> bool:
        depths = partial(values, with_metrics, external_metric_names.QUEUE_DEPTH)
        # A new queue has no message count for up to 10 s, so wait for both services.
        expected = {"users_queue": "3", "users_verification_queue": "0"}
        return await depths("users") == expected and bool(await depths("interactions"))

    await eventually(counted, seconds=40)
    partitions = await values(with_metrics, external_metric_names.QUEUE_DEPTH, "interactions")
    assert sorted(partitions) == [f"interactions_queue.{index}" for index in range(4)]
    assert (
        len(await values(with_metrics, external_metric_names.WORST_QUEUE_DEPTH, "interactions"))
        == 1
    )
    kubectl = with_metrics.api.kubectl, f"--kubeconfig={with_metrics.api.kubeconfig}"
    raw = await output(
        *kubectl, "get", "--raw", path_of(with_metrics, external_metric_names.QUEUE_DEPTH, "users")
    )
    assert [item["value"] for item in json.loads(raw)["items"]] == ["3", "0"]
    assert external_metric_names.SOCKETS in await output(*kubectl, "api-resources")

    async def is_notice_gone() -> bool:
        return "external metrics" not in await services_message(with_metrics)

    await eventually(is_notice_gone)
    scaler = await with_metrics.get("horizontalpodautoscalers", "notifications")
    assert scaler is not None
    assert (
        scaler["spec"]["metrics"][-1]["external"]["metric"]["name"] == external_metric_names.SOCKETS
    )


async def make_pod(installation: Installation, service: str) -> str:
    """Create a ready pod for a service with IP address 127.0.0.1 and return its name."""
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
    response = await installation.http.post(installation.path("pods"), json=body)
    assert response.is_success, response.text
    status = {
        "phase": "Running",
        "podIP": "127.0.0.1",
        "podIPs": [{"ip": "127.0.0.1"}],
        "conditions": [{"type": "Ready", "status": "True"}],
    }
    await installation.patch("pods", str(metadata["name"]), {"status": status}, "status")
    return str(metadata["name"])


async def test_pod_metrics_are_scraped_and_failed_scrape_returns_503(
    with_metrics: Installation,
) -> None:
    async def serve_metrics(_: web.Request) -> web.Response:
        return web.Response(text=METRICS_TEXT.format(started=time.time() - 20))

    services = {service["name"]: service for service in with_metrics.document["spec"]["services"]}
    app = web.Application()
    app.add_routes([web.get("/metrics", serve_metrics)])
    runner = web.AppRunner(app)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", services["notifications"]["port"]).start()
    pod = await make_pod(with_metrics, "notifications")

    async def socket_counts() -> Any:
        return await values(with_metrics, external_metric_names.SOCKETS, "notifications")

    assert await eventually(socket_counts, seconds=30) == {pod: "7"}
    holds = (await values(with_metrics, external_metric_names.HOLDS, "notifications"))[pod]
    assert 7_000 < int(holds.removesuffix("m")) <= 10_000
    await runner.cleanup()

    async def failing() -> httpx.Response | None:
        path = path_of(with_metrics, external_metric_names.SOCKETS, "notifications")
        response = await with_metrics.http.get(path)
        return None if response.is_success else response

    response = await eventually(failing, seconds=30)
    assert response.status_code == HTTPStatus.SERVICE_UNAVAILABLE
    assert f"cannot scrape pod {pod}" in response.json()["message"]


async def test_metrics_request_without_rbac_permission_is_forbidden(
    with_metrics: Installation,
) -> None:
    path = path_of(with_metrics, external_metric_names.QUEUE_DEPTH, "users")

    async def is_available() -> bool:
        return (await with_metrics.http.get(path)).is_success

    await eventually(is_available, seconds=30)
    body = {"metadata": {"name": "stranger"}}
    (
        await with_metrics.http.post(with_metrics.path("serviceaccounts"), json=body)
    ).raise_for_status()
    headers = {"Authorization": f"Bearer {await token_of(with_metrics, 'stranger')}"}
    response = await with_metrics.http.get(path, headers=headers)
    assert response.status_code == HTTPStatus.FORBIDDEN


async def test_condition_reports_disabled_or_conflicting_metrics_api(
    installation: Installation,
) -> None:
    services = installation.document["spec"]["services"]
    (service,) = (service for service in services if service["name"] == "interactions")
    del service["replicas"]
    service["autoscaling"] = {
        "minReplicas": 1,
        "maxReplicas": 4,
        "metrics": [{"name": "queueDepth"}],
    }
    await installation.create()
    installation.operator()
    await installation.wait_for_condition("ServicesAvailable", "True")
    assert "the external metrics API is not enabled" in await services_message(installation)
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

        async def is_reported() -> bool:
            return "keda/adapter already serves external metrics" in await services_message(
                installation
            )

        await eventually(is_reported, seconds=40)
    finally:
        await installation.http.delete(f"{API_SERVICES}/{external_metric_names.API_SERVICE}")


async def test_namespace_deletion_removes_api_service(with_metrics: Installation) -> None:
    path = f"{API_SERVICES}/{external_metric_names.API_SERVICE}"
    with_metrics.operators[0].stop()
    assert (await with_metrics.http.get(path)).is_success
    token = await token_of(with_metrics, external_metric_names.SERVICE)
    operator = with_metrics.operator("operator-1", token=token, METRICS_API_PORT=str(free_port()))

    async def leads() -> bool:
        with contextlib.suppress(httpx.HTTPError):
            return await operator.metric("eventonight_operator_leader") == 1
        return False

    await eventually(leads, seconds=40)
    await with_metrics.delete_namespace()
    operator.stop()
    assert (await with_metrics.http.get(path)).status_code == HTTPStatus.NOT_FOUND
