"""The services' objects in front of a real API server; nothing else is needed."""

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


IDENTITIES = {one.secret: dict([one.identity]) for one in accounts(spec.decode(DOCUMENT).spec)}


class Secrets:
    """Every Secret there is has every key, those apart that are missing."""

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


class Place:
    """A namespace, and the services of a resource that is not stored."""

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
        answer = await self.http.patch(
            path, json=change, headers=headers, params={"fieldManager": "kubectl-patch"}
        )
        assert answer.is_success, answer.text

    async def get(self, plural: str, name: str) -> Document:
        found: Document = (await self.http.get(self.path(plural, name))).raise_for_status().json()
        return found

    async def post(self, plural: str, document: Document) -> None:
        answer = await self.http.post(self.path(plural), json=document)
        assert answer.is_success, answer.text

    async def delete(self, plural: str, name: str) -> None:
        (await self.http.delete(self.path(plural, name))).raise_for_status()


@pytest.fixture
async def place(api: ApiServer) -> AsyncIterator[Place]:
    namespace = f"w-{uuid.uuid4().hex[:8]}"
    kubeconfig = api.kubeconfig_of(TOKEN, f"kubeconfig-{namespace}", namespace)
    found = Place(api, await from_kubeconfig(str(kubeconfig)))
    body = {"metadata": {"name": found.namespace}}
    (await found.http.post("/api/v1/namespaces", json=body)).raise_for_status()
    assert (await found.attempt()).reason == "AllReady"
    yield found
    await found.kube.__aexit__()
    await found.http.aclose()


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
    ("plural", "change", "kind"), FOREIGN, ids=[str(one[1])[:60] for one in FOREIGN]
)
async def test_what_others_add_to_our_objects_is_taken_out(
    place: Place, plural: str, change: Any, kind: str
) -> None:
    before = (await place.get(plural, "users"))["spec"]
    await place.patch(plural, "users", change, kind)
    assert (await place.get(plural, "users"))["spec"] != before
    outcome = await place.attempt()
    assert (outcome.reason, len(outcome.done)) == ("AllReady", 1), outcome
    assert (await place.get(plural, "users"))["spec"] == before
    assert "hunter2" not in str(outcome)
    writes = len(list(place.api.writes()))
    assert (await place.attempt()).done == ()
    assert len(list(place.api.writes())) == writes


async def test_an_autoscaler_keeps_its_number_and_loses_what_others_added(place: Place) -> None:
    service = place.document["spec"]["services"][0]
    service["autoscaling"] = {"minReplicas": 2, "maxReplicas": 6}
    place.system = place.systems()
    assert (await place.attempt()).reason == "AllReady"
    await place.patch("deployments", "users", {"spec": {"replicas": 5}})
    behavior = {"scaleDown": {"selectPolicy": "Disabled"}}
    await place.patch("horizontalpodautoscalers", "users", {"spec": {"behavior": behavior}})
    await place.patch("deployments", "users", pod(hostNetwork=True), STRATEGIC)
    assert {one.kind for one in (await place.attempt()).done} == {
        "Deployment",
        "HorizontalPodAutoscaler",
    }
    found = await place.get("deployments", "users")
    assert found["spec"]["replicas"] == 5
    assert "hostNetwork" not in found["spec"]["template"]["spec"]
    scaler = await place.get("horizontalpodautoscalers", "users")
    assert scaler["spec"].get("behavior") != behavior
    # Of none, an autoscaler makes none: that is no number of its choice.
    await place.patch("deployments", "users", {"spec": {"replicas": 0}})
    assert len((await place.attempt()).done) == 1
    assert (await place.get("deployments", "users"))["spec"]["replicas"] == 1


async def test_an_autoscaler_of_others_sets_the_pods_and_is_told_of(place: Place) -> None:
    """Otherwise each would undo what the other does for ever, a pod coming and going with it."""
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "events"}
    desired = {"scaleTargetRef": target, "minReplicas": 3, "maxReplicas": 5}
    scaler = {"metadata": {"name": "theirs"}, "spec": desired}
    await place.post("horizontalpodautoscalers", scaler)
    await place.patch("deployments", "events", {"spec": {"replicas": 4}})
    await place.patch("deployments", "events", pod(hostNetwork=True), STRATEGIC)
    outcome = await place.attempt()
    assert [one.name for one in outcome.done] == ["events"]
    (notice,) = outcome.remaining
    assert "HorizontalPodAutoscaler theirs (is not declared; it scales events" in str(notice)
    assert (await place.get("deployments", "events"))["spec"]["replicas"] == 4
    assert (await place.attempt()).done == ()
    await place.delete("horizontalpodautoscalers", "theirs")
    outcome = await place.attempt()
    assert outcome.remaining == ()
    assert (await place.get("deployments", "events"))["spec"]["replicas"] == 2


async def test_a_pod_of_others_that_requests_reach_is_told_of(place: Place) -> None:
    labels = (await place.get("deployments", "events"))["spec"]["template"]["metadata"]["labels"]
    copied = {"metadata": {"name": "debug", "labels": labels}}
    copied["spec"] = {"containers": [{"name": "debug", "image": "debug"}]}
    await place.post("pods", copied)
    (notice,) = (await place.attempt()).remaining
    assert "Pod debug (is not declared; it has the labels of events" in str(notice)
    await place.delete("pods", "debug")
    assert (await place.attempt()).remaining == ()


@pytest.mark.parametrize(
    ("path", "scheme"), [("payments", "http"), ("messaging.connection", "amqp")]
)
async def test_a_host_that_only_services_use_and_nobody_knows_is_told_of(
    place: Place, path: str, scheme: str
) -> None:
    part = place.document["spec"]
    for name in path.split("."):
        part = part[name]
    part["url"] = f"{scheme}://part.invalid:8090"
    place.system = place.systems()
    (notice,) = (await place.attempt()).remaining
    assert f"{path}.url (the host name part.invalid cannot be resolved)" in str(notice)


async def test_a_restart_and_metadata_of_others_are_nobodys_drift(place: Place) -> None:
    restart = {"kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z"}
    await place.patch(
        "deployments", "users", {"spec": {"template": {"metadata": {"annotations": restart}}}}
    )
    theirs = {"annotations": {"deployment.kubernetes.io/revision": "7"}, "labels": {"team": "a"}}
    await place.patch("deployments", "users", {"metadata": theirs})
    assert (await place.attempt()).done == ()
    # Nor are they lost when something else is repaired.
    await place.patch("deployments", "users", pod(hostPID=True), STRATEGIC)
    assert len((await place.attempt()).done) == 1
    found = await place.get("deployments", "users")
    assert restart.items() <= found["spec"]["template"]["metadata"]["annotations"].items()
    assert found["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "7"
    assert found["metadata"]["labels"]["team"] == "a"


async def test_one_refused_object_holds_up_no_other(place: Place) -> None:
    # A selector is immutable, so these two can never be as the resource says.
    for name in ("users", "media"):
        found = await place.get("deployments", name)
        await place.delete("deployments", name)
        labels = {**found["spec"]["template"]["metadata"]["labels"], "other": "label"}
        found["spec"]["selector"]["matchLabels"] = labels
        found["spec"]["template"]["metadata"]["labels"] = labels
        owners = found["metadata"]["ownerReferences"]
        found["metadata"] = {"name": name, "ownerReferences": owners}
        found["spec"]["replicas"] = 7
        await place.post("deployments", found)
    await place.patch("deployments", "events", {"spec": {"replicas": 7}})
    await place.delete("services", "users")
    told: list[Action] = []
    outcome = await attempt(
        place.system, ReconcileContext(InMemoryInventory(), OWNER, on_step=told.append)
    )
    assert {(one.kind, one.name) for one in outcome.done} == {
        ("Deployment", "events"),
        ("Service", "users"),
    }
    assert (await place.get("deployments", "events"))["spec"]["replicas"] == 2
    assert (await place.get("services", "users"))["spec"]["clusterIP"]
    assert (outcome.reason, outcome.fault) == ("ObjectRefused", False)
    for name in ("users", "media"):
        assert f"blocked Deployment {name}" in outcome.message
    assert outcome.message.count("field is immutable") == 2
    assert sorted(one.verb for one in told) == ["blocked", "blocked", "create", "update"]
    told_of = {
        one.type: one for one in conditions.conditions_for(1, {"workloads": LastResult(1, outcome)})
    }
    assert told_of["ServicesAvailable"].reason == "ObjectRefused"
    assert told_of["Degraded"].status == "True"


async def test_a_name_that_is_taken_holds_up_no_other(place: Place) -> None:
    theirs = {"metadata": {"name": "shop"}, "spec": {"ports": [{"port": 1}]}}
    await place.post("services", theirs)
    place.document["spec"]["services"].append({"name": "shop", "port": 9100})
    place.system = place.systems()
    await place.delete("deployments", "events")
    outcome = await place.attempt()
    assert ("create", "Deployment", "events") in {(o.verb, o.kind, o.name) for o in outcome.done}
    assert (outcome.reason, outcome.fault) == ("AdoptionConflict", False)
    assert "Service shop already exists" in outcome.message
    found = await place.get("services", "shop")
    assert (found["spec"]["ports"][0]["port"], "ownerReferences" in found["metadata"]) == (1, False)


async def test_a_deployment_in_conflict_holds_up_no_repair_of_its_service(place: Place) -> None:
    orphaned = {"metadata": {"ownerReferences": None}, "spec": {"replicas": 7}}
    await place.patch("deployments", "users", orphaned)
    await place.patch("services", "users", {"spec": {"externalIPs": ["10.9.9.9"]}})
    assert (await place.attempt()).reason == "AdoptionConflict"
    assert "externalIPs" not in (await place.get("services", "users"))["spec"]
    assert (await place.get("deployments", "users"))["spec"]["replicas"] == 7


async def test_what_was_adopted_is_never_deleted(place: Place) -> None:
    """Neither by us, nor by Kubernetes with the resource that owns it."""
    labels = {**selector("dev"), "app.kubernetes.io/name": "shop"}
    pods = {"metadata": {"labels": labels}, "spec": {"containers": [CONTAINER]}}
    theirs = {"selector": {"matchLabels": labels}, "template": pods}
    await place.post("deployments", {"metadata": {"name": "shop"}, "spec": theirs})
    await place.post("services", {"metadata": {"name": "shop"}, "spec": {"ports": [{"port": 1}]}})
    place.document["spec"]["services"].append({"name": "shop", "port": 9100})
    place.system = place.systems()
    inventory = InMemoryInventory()
    terms = ReconcileContext(inventory, OWNER, "Always")
    for expected in (("shop", "shop"), ()):
        outcome = await attempt(place.system, terms)
        assert (outcome.reason, tuple(key_of(one)[1] for one in outcome.adopted)) == (
            "AllReady",
            expected,
        )
        assert await inventory.adopted() == {
            "workloads/Deployment/shop",
            "workloads/Service/shop",
        }
    found = await place.get("services", "shop")
    assert found["spec"]["ports"][0]["port"] == 9100
    assert "ownerReferences" not in found["metadata"]
    await place.patch("services", "shop", {"spec": {"sessionAffinity": "ClientIP"}})
    assert ("Service", "shop") in {
        (one.kind, one.name) for one in (await attempt(place.system, terms)).done
    }
    declared = place.document["spec"]["services"].pop()
    place.system = place.systems()
    assert (await attempt(place.system, terms)).reason == "AllReady"
    place.document["spec"]["services"].append(declared)
    place.system = place.systems()
    assert (await attempt(place.system, terms)).reason == "AllReady"
    assert (await removal(place.system, terms, 10)).reason == "AllReady"
    assert await place.get("deployments", "shop")
    assert await place.get("services", "shop")
    assert (await place.http.get(place.path("services", "events"))).status_code == 404


async def test_a_service_whose_deployment_cannot_be_said_holds_up_no_other(place: Place) -> None:
    place.secrets.missing.add("object-store")
    await place.patch("deployments", "events", {"spec": {"replicas": 7}})
    outcome = await place.attempt()
    assert [one.name for one in outcome.done] == ["events"]
    assert (outcome.reason, outcome.fault) == ("SecretMissing", False)
    assert "media" in outcome.message
    assert "object-store" in outcome.message
    assert (await place.get("deployments", "media"))["spec"]["replicas"] == 2


async def test_only_what_names_us_as_its_owner_is_deleted(place: Place) -> None:
    for plural in ("deployments", "services", "poddisruptionbudgets"):
        found = await place.get(plural, "users")
        metadata = {"name": "users-copy", "labels": found["metadata"]["labels"]}
        found["metadata"] = metadata
        for key in ("clusterIP", "clusterIPs"):
            found["spec"].pop(key, None)
        await place.post(plural, found)
    # Ours it is by its owner alone, whatever became of its labels.
    ours = await place.get("deployments", "media")
    await place.patch("deployments", "media", {"metadata": {"labels": None}})
    assert ours["metadata"]["ownerReferences"][0]["uid"] == place.uid
    services = place.document["spec"]["services"]
    place.document["spec"]["services"] = [one for one in services if one["name"] != "media"]
    queues = place.document["spec"]["messaging"]
    queues["queues"] = [one for one in queues["queues"] if one["owner"] != "media"]
    queues["bindings"] = [one for one in queues["bindings"] if one["queue"] != "media_queue"]
    place.system = place.systems()
    outcome = await place.attempt()
    assert {(one.verb, one.kind, one.name) for one in outcome.done if one.verb == "delete"} == {
        ("delete", kind, "media") for kind in ("Deployment", "Service", "PodDisruptionBudget")
    }
    for plural in ("deployments", "services", "poddisruptionbudgets"):
        assert await place.get(plural, "users-copy")


async def test_what_a_resource_of_the_same_name_left_is_taken_up(place: Place) -> None:
    place.document["spec"]["defaults"]["replicas"] = 3
    place.system = place.systems(uid=str(uuid.uuid4()))
    assert (await place.attempt()).reason == "AllReady"
    found = await place.get("deployments", "users")
    assert found["spec"]["replicas"] == 3
    assert found["metadata"]["ownerReferences"][-1]["uid"] != place.uid


async def test_pods_go_to_the_nodes_that_the_resource_names(place: Place) -> None:
    none: Document = {"nodeSelector": {}, "tolerations": []}
    nodes: Document = {
        "nodeSelector": {"example.com/pool": "night"},
        "tolerations": [{"key": "night", "operator": "Exists", "effect": "NoSchedule"}],
    }
    for declared in (nodes, none):
        place.document["spec"]["defaults"] |= declared
        place.system = place.systems()
        assert (await place.attempt()).settled
        assert (await place.attempt()).done == ()
        deployment = await place.kube.get("Deployment", "events")
        assert deployment is not None
        there = deployment["spec"]["template"]["spec"]
        assert {name: there[name] for name in nodes if name in there} == {
            name: value for name, value in declared.items() if value
        }
