"""Helpers for running the reconciler in the test process, with only an API server."""

from typing import Any

import yaml

from cluster import helm
from cluster.apiserver import ApiServer
from eventonight_operator import reconcile, spec
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.secretstore import accounts, references
from eventonight_operator.engine.system import System
from eventonight_operator.kube.client import Document, Kube


async def attempt_in_cluster(system: System, *args: Any, **options: Any) -> reconcile.Outcome:
    """Reconcile only Kubernetes objects, and report the other systems as healthy."""
    if system.name in {"secrets", "workloads"}:
        return await reconcile.attempt(system, *args, **options)
    return reconcile.Outcome(system.name, health=SystemHealth(1, 1))


def create_namespace(api: ApiServer, namespace: str) -> str:
    """Create a namespace with the operator chart's Role, and return the operator's token."""
    api.http.post("/api/v1/namespaces", json={"metadata": {"name": namespace}}).raise_for_status()
    return grant_operator_role(api, namespace)


def grant_operator_role(api: ApiServer, namespace: str) -> str:
    """Create the operator chart's Role in a namespace, and return the operator's token."""
    chart = f"{helm.CHART}-operator"
    rendered = helm.helm("template", chart, "-n", namespace, "-s", "templates/rbac.yaml").stdout
    for item in yaml.safe_load_all(rendered):
        if not item["kind"].startswith("Cluster"):
            group = "api/v1" if item["apiVersion"] == "v1" else f"apis/{item['apiVersion']}"
            path = f"/{group}/namespaces/{namespace}/{item['kind'].lower()}s"
            api.http.post(path, json=item).raise_for_status()
    path = f"/api/v1/namespaces/{namespace}/serviceaccounts"
    api.http.post(path, json={"metadata": {"name": "default"}})
    response = api.http.post(f"{path}/eventonight-operator/token", json={"spec": {}})
    return str(response.json()["status"]["token"])


async def create_provided_secrets(kube: Kube, document: Document) -> None:
    desired = spec.decode(document).spec
    keys = ("username", "password", "accessKey", "secretKey", "webhookSecret", "keyfile")
    for name in set(references(desired)) - {account.secret for account in accounts(desired)}:
        secret = {"metadata": {"name": name}, "stringData": dict.fromkeys(keys, "x" * 32)}
        await kube.create({"apiVersion": "v1", "kind": "Secret", **secret})
