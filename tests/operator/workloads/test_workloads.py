"""Tests for reconciling the services' Kubernetes objects against a real API server."""

import copy
import ssl
import uuid
from collections.abc import AsyncIterator, Mapping
from typing import Any

import httpx
import pytest

from cluster.apiserver import TOKEN, ApiServer
from cluster.resource_samples import DOCUMENT
from eventonight_operator import spec
from eventonight_operator.engine.inventory import InMemoryInventory, key_of
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.plan import Action
from eventonight_operator.engine.secretstore import accounts
from eventonight_operator.kube.access import Access, from_kubeconfig
from eventonight_operator.kube.client import Kube
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt, removal
from eventonight_operator.spec import AdoptionPolicy
from eventonight_operator.status import conditions
from eventonight_operator.status.conditions import LastResult
from eventonight_operator.systems.workloads import Workloads
from eventonight_operator.systems.workloads.manifests import selector

OWNER = Ownership("default/test")

pytestmark = pytest.mark.apiserver
Document = dict[str, Any]
MERGE = "application/merge-patch+json"
JSON = "application/json-patch+json"
STRATEGIC = "application/strategic-merge-patch+json"
GROUPS = {
    "services": "api/v1",
    "pods": "api/v1",
    "deployments": "apis/apps/v1",
    "poddisruptionbudgets": "apis/policy/v1",
    "horizontalpodautoscalers": "apis/autoscaling/v2",
}


IDENTITIES = {
    account.secret: dict([account.identity]) for account in accounts(spec.decode(DOCUMENT).spec)
}


class Secrets:
    """A fake secret store that returns all keys for any name not listed in ``missing``."""

    def __init__(self) -> None:
        self.missing: set[str] = set()

    async def get(self, name: str) -> Mapping[str, str] | None:
        keys = (
            "username",
            "password",
            "clientId",
            "clientSecret",
            "accessKey",
            "secretKey",
            "url",
            "webhookSecret",
        )
        values = {**dict.fromkeys(keys, f"of-{name}"), **IDENTITIES.get(name, {})}
        return None if name in self.missing else values

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        raise AssertionError(name, data)


class Sandbox:
    """A test namespace with the workloads of an in-memory EvenToNight resource."""

    def __init__(self, api: ApiServer, access: Access) -> None:
        self.api = api
        self.namespace = access.namespace
        self.uid = str(uuid.uuid4())
        self.secrets = Secrets()
        self.kube = Kube(access)
        self.http = httpx.AsyncClient(
            base_url=api.url,
            headers={"Authorization": f"Bearer {TOKEN}"},
            verify=ssl.create_default_context(cafile=str(api.folder / "certificate")),
            timeout=10,
        )
        self.document = copy.deepcopy(DOCUMENT)
        self.document["metadata"] = {"name": "dev", "namespace": self.namespace, "uid": self.uid}
        self.document["spec"]["defaults"] = {"image": "eventonight:test", "replicas": 2}
        for service in self.document["spec"]["services"]:
            del service["replicas"]
        self.system = self.systems()

    def systems(self, uid: str = "") -> Workloads:
        self.document["metadata"]["uid"] = uid or self.uid
        return Workloads(spec.decode(self.document), self.kube, self.secrets)

    async def attempt(self, policy: AdoptionPolicy = "IfMatching") -> Outcome:
        return await attempt(self.system, ReconcileContext(InMemoryInventory(), OWNER, policy))

    def path(self, plural: str, name: str = "") -> str:
        return f"/{GROUPS[plural]}/namespaces/{self.namespace}/{plural}/{name}".rstrip("/")

    async def patch(self, plural: str, name: str, change: Any, kind: str = MERGE) -> None:
        path = self.path(plural, name)
        headers = {"Content-Type": kind}
        response = await self.http.patch(
            path, json=change, headers=headers, params={"fieldManager": "kubectl-patch"}
        )
        assert response.is_success, response.text

    async def get(self, plural: str, name: str) -> Document:
        live: Document = (await self.http.get(self.path(plural, name))).raise_for_status().json()
        return live

    async def post(self, plural: str, document: Document) -> None:
        response = await self.http.post(self.path(plural), json=document)
        assert response.is_success, response.text

    async def delete(self, plural: str, name: str) -> None:
        (await self.http.delete(self.path(plural, name))).raise_for_status()


@pytest.fixture
async def sandbox(api: ApiServer) -> AsyncIterator[Sandbox]:
    namespace = f"w-{uuid.uuid4().hex[:8]}"
    kubeconfig = api.kubeconfig_of(TOKEN, f"kubeconfig-{namespace}", namespace)
    sandbox = Sandbox(api, await from_kubeconfig(str(kubeconfig)))
    body = {"metadata": {"name": sandbox.namespace}}
    (await sandbox.http.post("/api/v1/namespaces", json=body)).raise_for_status()
    assert (await sandbox.attempt()).reason == "AllReady"
    yield sandbox
    await sandbox.kube.__aexit__()
    await sandbox.http.aclose()


def pod(**fields: Any) -> Document:
    return {"spec": {"template": {"spec": fields}}}


CONTAINER = {"name": "miner", "image": "miner"}
FOREIGN: list[tuple[str, Any, str]] = [
    ("deployments", pod(hostNetwork=True), STRATEGIC),
    ("deployments", pod(hostPID=True), STRATEGIC),
    ("deployments", pod(nodeSelector={"disk": "ssd"}), STRATEGIC),
    ("deployments", pod(serviceAccountName="admin"), STRATEGIC),
    ("deployments", pod(priorityClassName="system-node-critical"), STRATEGIC),
    ("deployments", pod(tolerations=[{"operator": "Exists"}]), STRATEGIC),
    ("deployments", pod(initContainers=[CONTAINER]), STRATEGIC),
    ("deployments", pod(containers=[CONTAINER]), STRATEGIC),
    ("deployments", pod(volumes=[{"name": "host", "hostPath": {"path": "/"}}]), STRATEGIC),
    ("deployments", pod(securityContext={"supplementalGroups": [0]}), STRATEGIC),
    (
        "deployments",
        pod(containers=[{"name": "users", "env": [{"name": "DEBUG", "value": "hunter2"}]}]),
        STRATEGIC,
    ),
    (
        "deployments",
        pod(containers=[{"name": "users", "securityContext": {"runAsUser": 0}}]),
        STRATEGIC,
    ),
    (
        "deployments",
        pod(containers=[{"name": "users", "envFrom": [{"secretRef": {"name": "x"}}]}]),
        STRATEGIC,
    ),
    ("deployments", {"spec": {"template": {"metadata": {"labels": {"a": "b"}}}}}, MERGE),
    ("deployments", {"spec": {"minReadySeconds": 90}}, MERGE),
    ("deployments", {"spec": {"paused": True}}, MERGE),
    ("services", {"spec": {"type": "NodePort"}}, MERGE),
    ("services", {"spec": {"externalIPs": ["192.0.2.1"]}}, MERGE),
    ("services", {"spec": {"sessionAffinity": "ClientIP"}}, MERGE),
    ("services", {"spec": {"selector": {"a": "b"}}}, MERGE),
    ("services", {"spec": {"ports": [{"name": "extra", "port": 22}]}}, STRATEGIC),
    ("poddisruptionbudgets", {"spec": {"minAvailable": None, "maxUnavailable": 2}}, MERGE),
]


@pytest.mark.parametrize(
    ("plural", "change", "kind"), FOREIGN, ids=[str(case[1])[:60] for case in FOREIGN]
)
async def test_fields_added_by_other_managers_are_removed(
    sandbox: Sandbox, plural: str, change: Any, kind: str
) -> None:
    before = (await sandbox.get(plural, "users"))["spec"]
    await sandbox.patch(plural, "users", change, kind)
    assert (await sandbox.get(plural, "users"))["spec"] != before
    outcome = await sandbox.attempt()
    assert (outcome.reason, len(outcome.done)) == ("AllReady", 1), outcome
    assert (await sandbox.get(plural, "users"))["spec"] == before
    assert "hunter2" not in str(outcome)
    writes = len(list(sandbox.api.writes()))
    assert (await sandbox.attempt()).done == ()
    assert len(list(sandbox.api.writes())) == writes


async def test_drift_repair_preserves_autoscaled_replica_count(sandbox: Sandbox) -> None:
    service = sandbox.document["spec"]["services"][0]
    service["autoscaling"] = {"minReplicas": 2, "maxReplicas": 6}
    sandbox.system = sandbox.systems()
    assert (await sandbox.attempt()).reason == "AllReady"
    await sandbox.patch("deployments", "users", {"spec": {"replicas": 5}})
    behavior = {"scaleDown": {"selectPolicy": "Disabled"}}
    await sandbox.patch("horizontalpodautoscalers", "users", {"spec": {"behavior": behavior}})
    await sandbox.patch("deployments", "users", pod(hostNetwork=True), STRATEGIC)
    assert {action.kind for action in (await sandbox.attempt()).done} == {
        "Deployment",
        "HorizontalPodAutoscaler",
    }
    live = await sandbox.get("deployments", "users")
    assert live["spec"]["replicas"] == 5
    assert "hostNetwork" not in live["spec"]["template"]["spec"]
    scaler = await sandbox.get("horizontalpodautoscalers", "users")
    assert scaler["spec"].get("behavior") != behavior
    # An autoscaler never scales up from zero replicas, so zero counts as drift.
    await sandbox.patch("deployments", "users", {"spec": {"replicas": 0}})
    assert len((await sandbox.attempt()).done) == 1
    assert (await sandbox.get("deployments", "users"))["spec"]["replicas"] == 1


async def test_foreign_autoscaler_controls_replicas_and_is_reported(sandbox: Sandbox) -> None:
    """Otherwise the operator and the autoscaler would keep reverting each other's replica count."""
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "events"}
    desired = {"scaleTargetRef": target, "minReplicas": 3, "maxReplicas": 5}
    scaler = {"metadata": {"name": "theirs"}, "spec": desired}
    await sandbox.post("horizontalpodautoscalers", scaler)
    await sandbox.patch("deployments", "events", {"spec": {"replicas": 4}})
    await sandbox.patch("deployments", "events", pod(hostNetwork=True), STRATEGIC)
    outcome = await sandbox.attempt()
    assert [action.name for action in outcome.done] == ["events"]
    (notice,) = outcome.remaining
    assert "HorizontalPodAutoscaler theirs (is not declared; it scales events" in str(notice)
    assert (await sandbox.get("deployments", "events"))["spec"]["replicas"] == 4
    assert (await sandbox.attempt()).done == ()
    await sandbox.delete("horizontalpodautoscalers", "theirs")
    outcome = await sandbox.attempt()
    assert outcome.remaining == ()
    assert (await sandbox.get("deployments", "events"))["spec"]["replicas"] == 2


async def test_foreign_pod_matching_service_selector_is_reported(sandbox: Sandbox) -> None:
    labels = (await sandbox.get("deployments", "events"))["spec"]["template"]["metadata"]["labels"]
    copied = {"metadata": {"name": "debug", "labels": labels}}
    copied["spec"] = {"containers": [{"name": "debug", "image": "debug"}]}
    await sandbox.post("pods", copied)
    (notice,) = (await sandbox.attempt()).remaining
    assert "Pod debug (is not declared; it has the labels of events" in str(notice)
    await sandbox.delete("pods", "debug")
    assert (await sandbox.attempt()).remaining == ()


@pytest.mark.parametrize(
    ("path", "scheme"), [("payments", "http"), ("messaging.connection", "amqp")]
)
async def test_unresolvable_dependency_host_is_reported(
    sandbox: Sandbox, path: str, scheme: str
) -> None:
    section = sandbox.document["spec"]
    for name in path.split("."):
        section = section[name]
    section["url"] = f"{scheme}://part.invalid:8090"
    sandbox.system = sandbox.systems()
    (notice,) = (await sandbox.attempt()).remaining
    assert f"{path}.url (the host name part.invalid cannot be resolved)" in str(notice)


async def test_rollout_restart_and_foreign_metadata_are_not_drift(sandbox: Sandbox) -> None:
    restart = {"kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z"}
    await sandbox.patch(
        "deployments", "users", {"spec": {"template": {"metadata": {"annotations": restart}}}}
    )
    foreign = {"annotations": {"deployment.kubernetes.io/revision": "7"}, "labels": {"team": "a"}}
    await sandbox.patch("deployments", "users", {"metadata": foreign})
    assert (await sandbox.attempt()).done == ()
    # The foreign metadata also survives the repair of other drift.
    await sandbox.patch("deployments", "users", pod(hostPID=True), STRATEGIC)
    assert len((await sandbox.attempt()).done) == 1
    live = await sandbox.get("deployments", "users")
    assert restart.items() <= live["spec"]["template"]["metadata"]["annotations"].items()
    assert live["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "7"
    assert live["metadata"]["labels"]["team"] == "a"


async def test_rejected_object_does_not_block_other_repairs(sandbox: Sandbox) -> None:
    # Selectors are immutable, so the operator cannot repair these two Deployments.
    for name in ("users", "media"):
        live = await sandbox.get("deployments", name)
        await sandbox.delete("deployments", name)
        labels = {**live["spec"]["template"]["metadata"]["labels"], "other": "label"}
        live["spec"]["selector"]["matchLabels"] = labels
        live["spec"]["template"]["metadata"]["labels"] = labels
        owners = live["metadata"]["ownerReferences"]
        live["metadata"] = {"name": name, "ownerReferences": owners}
        live["spec"]["replicas"] = 7
        await sandbox.post("deployments", live)
    await sandbox.patch("deployments", "events", {"spec": {"replicas": 7}})
    await sandbox.delete("services", "users")
    steps: list[Action] = []
    outcome = await attempt(
        sandbox.system, ReconcileContext(InMemoryInventory(), OWNER, on_step=steps.append)
    )
    assert {(action.kind, action.name) for action in outcome.done} == {
        ("Deployment", "events"),
        ("Service", "users"),
    }
    assert (await sandbox.get("deployments", "events"))["spec"]["replicas"] == 2
    assert (await sandbox.get("services", "users"))["spec"]["clusterIP"]
    assert (outcome.reason, outcome.fault) == ("ObjectRefused", False)
    for name in ("users", "media"):
        assert f"blocked Deployment {name}" in outcome.message
    assert outcome.message.count("field is immutable") == 2
    assert sorted(action.verb for action in steps) == ["blocked", "blocked", "create", "update"]
    by_type = {
        condition.type: condition
        for condition in conditions.conditions_for(1, {"workloads": LastResult(1, outcome)})
    }
    assert by_type["ServicesAvailable"].reason == "ObjectRefused"
    assert by_type["Degraded"].status == "True"


async def test_name_conflict_does_not_block_other_repairs(sandbox: Sandbox) -> None:
    foreign = {"metadata": {"name": "shop"}, "spec": {"ports": [{"port": 1}]}}
    await sandbox.post("services", foreign)
    sandbox.document["spec"]["services"].append({"name": "shop", "port": 9100})
    sandbox.system = sandbox.systems()
    await sandbox.delete("deployments", "events")
    outcome = await sandbox.attempt()
    assert ("create", "Deployment", "events") in {(o.verb, o.kind, o.name) for o in outcome.done}
    assert (outcome.reason, outcome.fault) == ("AdoptionConflict", False)
    assert "Service shop already exists" in outcome.message
    live = await sandbox.get("services", "shop")
    assert (live["spec"]["ports"][0]["port"], "ownerReferences" in live["metadata"]) == (1, False)


async def test_deployment_conflict_does_not_block_service_repair(sandbox: Sandbox) -> None:
    orphaned = {"metadata": {"ownerReferences": None}, "spec": {"replicas": 7}}
    await sandbox.patch("deployments", "users", orphaned)
    await sandbox.patch("services", "users", {"spec": {"externalIPs": ["10.9.9.9"]}})
    assert (await sandbox.attempt()).reason == "AdoptionConflict"
    assert "externalIPs" not in (await sandbox.get("services", "users"))["spec"]
    assert (await sandbox.get("deployments", "users"))["spec"]["replicas"] == 7


async def test_adopted_workloads_are_never_deleted(sandbox: Sandbox) -> None:
    """Adopted objects get no owner reference, so garbage collection cannot delete them either."""
    labels = {**selector("dev"), "app.kubernetes.io/name": "shop"}
    pods = {"metadata": {"labels": labels}, "spec": {"containers": [CONTAINER]}}
    foreign = {"selector": {"matchLabels": labels}, "template": pods}
    await sandbox.post("deployments", {"metadata": {"name": "shop"}, "spec": foreign})
    await sandbox.post("services", {"metadata": {"name": "shop"}, "spec": {"ports": [{"port": 1}]}})
    sandbox.document["spec"]["services"].append({"name": "shop", "port": 9100})
    sandbox.system = sandbox.systems()
    inventory = InMemoryInventory()
    context = ReconcileContext(inventory, OWNER, "Always")
    for expected in (("shop", "shop"), ()):
        outcome = await attempt(sandbox.system, context)
        assert (outcome.reason, tuple(key_of(entry)[1] for entry in outcome.adopted)) == (
            "AllReady",
            expected,
        )
        assert await inventory.adopted() == {
            "workloads/Deployment/shop",
            "workloads/Service/shop",
        }
    live = await sandbox.get("services", "shop")
    assert live["spec"]["ports"][0]["port"] == 9100
    assert "ownerReferences" not in live["metadata"]
    await sandbox.patch("services", "shop", {"spec": {"sessionAffinity": "ClientIP"}})
    assert ("Service", "shop") in {
        (action.kind, action.name) for action in (await attempt(sandbox.system, context)).done
    }
    declared = sandbox.document["spec"]["services"].pop()
    sandbox.system = sandbox.systems()
    assert (await attempt(sandbox.system, context)).reason == "AllReady"
    sandbox.document["spec"]["services"].append(declared)
    sandbox.system = sandbox.systems()
    assert (await attempt(sandbox.system, context)).reason == "AllReady"
    assert (await removal(sandbox.system, context, 10)).reason == "AllReady"
    assert await sandbox.get("deployments", "shop")
    assert await sandbox.get("services", "shop")
    assert (await sandbox.http.get(sandbox.path("services", "events"))).status_code == 404


async def test_missing_secret_of_one_service_does_not_block_others(sandbox: Sandbox) -> None:
    sandbox.secrets.missing.add("object-store")
    await sandbox.patch("deployments", "events", {"spec": {"replicas": 7}})
    outcome = await sandbox.attempt()
    assert [action.name for action in outcome.done] == ["events"]
    assert (outcome.reason, outcome.fault) == ("SecretMissing", False)
    assert "media" in outcome.message
    assert "object-store" in outcome.message
    assert (await sandbox.get("deployments", "media"))["spec"]["replicas"] == 2


async def test_only_objects_with_matching_owner_reference_are_deleted(sandbox: Sandbox) -> None:
    for plural in ("deployments", "services", "poddisruptionbudgets"):
        live = await sandbox.get(plural, "users")
        metadata = {"name": "users-copy", "labels": live["metadata"]["labels"]}
        live["metadata"] = metadata
        for key in ("clusterIP", "clusterIPs"):
            live["spec"].pop(key, None)
        await sandbox.post(plural, live)
    # The owner reference alone determines ownership, even without labels.
    ours = await sandbox.get("deployments", "media")
    await sandbox.patch("deployments", "media", {"metadata": {"labels": None}})
    assert ours["metadata"]["ownerReferences"][0]["uid"] == sandbox.uid
    services = sandbox.document["spec"]["services"]
    sandbox.document["spec"]["services"] = [
        service for service in services if service["name"] != "media"
    ]
    queues = sandbox.document["spec"]["messaging"]
    queues["queues"] = [queue for queue in queues["queues"] if queue["owner"] != "media"]
    queues["bindings"] = [
        binding for binding in queues["bindings"] if "media" not in binding["queue"]
    ]
    sandbox.system = sandbox.systems()
    outcome = await sandbox.attempt()
    assert {
        (action.verb, action.kind, action.name)
        for action in outcome.done
        if action.verb == "delete"
    } == {("delete", kind, "media") for kind in ("Deployment", "Service", "PodDisruptionBudget")}
    for plural in ("deployments", "services", "poddisruptionbudgets"):
        assert await sandbox.get(plural, "users-copy")


async def test_workloads_of_previous_resource_with_same_name_are_reclaimed(
    sandbox: Sandbox,
) -> None:
    sandbox.document["spec"]["defaults"]["replicas"] = 3
    sandbox.system = sandbox.systems(uid=str(uuid.uuid4()))
    assert (await sandbox.attempt()).reason == "AllReady"
    live = await sandbox.get("deployments", "users")
    assert live["spec"]["replicas"] == 3
    assert live["metadata"]["ownerReferences"][-1]["uid"] != sandbox.uid


async def configure_users(sandbox: Sandbox, **settings: Any) -> Document:
    """Change the users service, check that it converges, and return its Deployment's spec."""
    sandbox.document["spec"]["services"][0] |= settings
    sandbox.system = sandbox.systems()
    assert (await sandbox.attempt()).settled
    assert (await sandbox.attempt()).done == ()
    deployment: Document = (await sandbox.get("deployments", "users"))["spec"]
    return deployment


async def test_pod_settings_are_applied_without_drift_and_removed(sandbox: Sandbox) -> None:
    before = await configure_users(sandbox)
    term = {"topologyKey": "rack", "labelSelector": {}}
    scheduling: Document = {
        "nodeSelector": {"example.com/pool": "night"},
        "tolerations": [{"key": "night", "operator": "Exists", "effect": "NoSchedule"}],
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}},
        "priorityClassName": "sale",
    }
    settings = scheduling | {
        "labels": {"team": "a", "app.kubernetes.io/name": "mongodb"},
        "annotations": {"example.com/owner": "a"},
        "env": [
            {"name": "MONGO_USERNAME", "value": ""},
            {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
        ],
        "zoneSpread": "Required",
        "securityContext": {"runAsNonRoot": True},
    }
    template = (await configure_users(sandbox, pod=settings))["template"]
    assert template["metadata"]["labels"] == before["selector"]["matchLabels"] | {"team": "a"}
    assert template["metadata"]["annotations"]["example.com/owner"] == "a"
    pod_spec = template["spec"]
    assert {name: pod_spec[name] for name in scheduling} == scheduling
    assert set(pod_spec["securityContext"]) == {"runAsNonRoot", "seccompProfile"}
    assert pod_spec["topologySpreadConstraints"][1]["whenUnsatisfiable"] == "DoNotSchedule"
    variables = pod_spec["containers"][0]["env"]
    names = [variable["name"] for variable in variables]
    assert variables.index({"name": "MONGO_USERNAME"}) < names.index("MONGO_URL")
    assert "NODE" in names
    assert await configure_users(sandbox, pod={}) == before


async def test_external_autoscaler_controls_replicas_until_disabled(sandbox: Sandbox) -> None:
    assert (await configure_users(sandbox, externalAutoscaler=True))["replicas"] == 2
    await sandbox.patch("deployments", "users", {"spec": {"replicas": 7}})
    assert (await sandbox.attempt()).done == ()
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "users"}
    scaler = {"metadata": {"name": "keda"}, "spec": {"scaleTargetRef": target, "maxReplicas": 9}}
    await sandbox.post("horizontalpodautoscalers", scaler)
    assert "keda" not in {action.name for action in (await sandbox.attempt()).remaining}
    assert (await configure_users(sandbox, image="eventonight:new"))["replicas"] == 7
    assert (await sandbox.get("poddisruptionbudgets", "users"))["spec"]["maxUnavailable"] == 1
    await sandbox.delete("horizontalpodautoscalers", "keda")
    assert (await configure_users(sandbox, externalAutoscaler=False))["replicas"] == 2
