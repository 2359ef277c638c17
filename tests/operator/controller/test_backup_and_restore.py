"""Runs backups and restores through the reconciler, on a real API server with the chart's Role.

The tests play the Job controller and the kubelet. The operator restarts before every step.
"""

import asyncio
import copy
import json
import uuid
from collections.abc import AsyncIterator
from typing import Any
from unittest.mock import AsyncMock

import msgspec
import pytest
import yaml
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from cryptography.hazmat.primitives.asymmetric import ec
from prometheus_client import REGISTRY

from client import eventually
from cluster.apiserver import TOKEN, ApiServer
from cluster.fake_registry import FakeRegistry, digest, signed
from cluster.installation import NAME, Installation
from cluster.kubelet import job_status
from cluster.reconciling import attempt_in_cluster, create_namespace, create_provided_secrets
from cluster.resource_samples import DOCUMENT, REPOSITORY, ROOT
from eventonight_operator import reconcile
from eventonight_operator.backup import api as agent_api
from eventonight_operator.cli import plugin
from eventonight_operator.controller import drills, system_runs
from eventonight_operator.controller.backups import Backups
from eventonight_operator.controller.reconciler import Reconciler
from eventonight_operator.engine import metrics, ownership
from eventonight_operator.engine.system import System
from eventonight_operator.kube.access import from_kubeconfig
from eventonight_operator.kube.client import KINDS, Document, Kube, KubeError
from eventonight_operator.runtime.timestamps import timestamp
from eventonight_operator.spec import KIND
from eventonight_operator.spec.backup_resources import BACKUP_KIND, RESTORE_KIND
from eventonight_operator.status.backup_health import AgentReport
from eventonight_operator.systems.rabbitmq import RabbitMQ
from eventonight_operator.systems.workloads import backup_manifests

pytestmark = pytest.mark.apiserver

SOURCE = {"repository": REPOSITORY}
PAST = "2020-01-01T00:00:00Z"


def manifest(kind: str, name: str, spec: Document) -> Document:
    return {"apiVersion": KINDS[kind][0], "kind": kind, "metadata": {"name": name}, "spec": spec}


def keycloak(replicas: int) -> Document:
    labels = {"app": "keycloak"}
    template = {
        "metadata": {"labels": labels},
        "spec": {"containers": [{"name": "keycloak", "image": "keycloak"}]},
    }
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    return manifest("Deployment", "keycloak", spec)


def gauge(name: str, **labels: str) -> float | None:
    return REGISTRY.get_sample_value(f"eventonight_operator_{name}", {"name": NAME, **labels})


class Site:
    def __init__(self, admin: Kube, operator: Kube, kubeconfig: str) -> None:
        self.admin = admin
        self.operator = operator
        self.kubeconfig = kubeconfig

    async def install(self, **sections: Any) -> None:
        document = copy.deepcopy(DOCUMENT)
        document["metadata"] = {"name": NAME}
        document["spec"] |= {"defaults": {"image": "eventonight:test"}, **sections}
        database = {"host": "postgres", "name": "postgres", "secretRef": {"name": "postgres"}}
        document["spec"]["identity"]["keycloak"] |= {"database": database, "deployment": "keycloak"}
        await create_provided_secrets(self.admin, document)
        await self.admin.apply(keycloak(2), manager="helm")
        status = {"replicas": 2, "readyReplicas": 2}
        await self.admin.merge("Deployment", "keycloak", {"status": status}, "status")
        await self.admin.create(document)

    async def request(self, name: str, kind: str = RESTORE_KIND, **spec: Any) -> None:
        await self.admin.create(manifest(kind, name, {"installation": NAME, **spec}))

    async def get(self, kind: str = KIND, name: str = NAME) -> Document:
        document = await self.admin.get(kind, name)
        assert document is not None
        return document

    async def names(self, kind: str) -> set[str]:
        return {item["metadata"]["name"] for item in await self.admin.items(kind)}

    async def step(self) -> Document:
        reconciler = Reconciler(self.operator, NAME, "0.1.0")
        for _ in range(2):
            await reconciler._reconcile(await self.get())
            await asyncio.gather(*reconciler._runs.running)
        state: Document = (await self.get())["status"].get("restore", {})
        return state

    async def job(self, component: str) -> Document:
        for _ in range(8):
            state = await self.step()
            suffix = f"-{state['attempt']}" if state["attempt"] > 1 else ""
            job = await self.admin.get("Job", f"{component}-{state['uid'][:8]}{suffix}")
            if job and not job["status"]:
                return job
        raise AssertionError(state)

    async def start_pod(self, owner: Document, status: Document, **metadata: Any) -> None:
        template = owner["spec"]["template"]
        name = owner["metadata"]["name"]
        pod = manifest("Pod", name, template["spec"])
        pod["metadata"] |= template["metadata"] | metadata
        await self.admin.create(pod)
        await self.admin.merge("Pod", name, {"status": status}, "status")

    async def start_agent(self) -> None:
        agent = await self.get("Deployment", "backup")
        agent["spec"]["template"]["metadata"]["labels"]["pod-template-hash"] = "a"
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "backup-a", "uid": "1"}
        status = {"podIP": "127.0.0.1", "conditions": [{"type": "Ready", "status": "True"}]}
        await self.start_pod(agent, status, ownerReferences=[owner])

    async def condition(self, name: str) -> Document:
        conditions = (await self.get())["status"]["conditions"]
        return next((condition for condition in conditions if condition["type"] == name), {})

    async def finish(self, component: str, exit_code: int = 0, **output: object) -> Document:
        job = await self.job(component)
        terminated = {"exitCode": exit_code, "message": json.dumps(output)}
        container = {"name": component, "state": {"terminated": terminated}}
        phase = "Failed" if exit_code else "Succeeded"
        await self.start_pod(job, {"phase": phase, "containerStatuses": [container]})
        await self.admin.merge("Job", job["metadata"]["name"], job_status(exit_code), "status")
        return await self.step()

    async def drop_restore_values(self) -> Document:
        await self.admin.merge(KIND, NAME, {"spec": {"restore": None}})
        return await self.step()

    async def plugin(self, *arguments: str) -> int:
        return await asyncio.to_thread(plugin.main, [*arguments, "--kubeconfig", self.kubeconfig])


@pytest.fixture
async def site(api: ApiServer, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Site]:
    """A namespace that enforces the restricted Pod Security Standard."""
    monkeypatch.setattr(system_runs, "attempt", attempt_in_cluster)
    monkeypatch.setattr(RabbitMQ, "purge", AsyncMock())
    namespace = f"r-{uuid.uuid4().hex[:8]}"
    token = create_namespace(api, namespace)
    admin_config = str(api.kubeconfig_of(TOKEN, f"admin-{namespace}", namespace))
    operator_config = str(api.kubeconfig_of(token, f"operator-{namespace}", namespace))
    async with (
        Kube(await from_kubeconfig(admin_config)) as admin,
        Kube(await from_kubeconfig(operator_config)) as operator,
    ):
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        await admin.merge("Namespace", namespace, {"metadata": {"labels": labels}})
        yield Site(admin, operator, admin_config)
    metrics.remove_series(NAME)


async def test_restore_after_rejected_target_opens_only_after_recovery(site: Site) -> None:
    await site.install(restore=SOURCE, backup=SOURCE)
    await site.request("early", targetTime=PAST)
    await site.finish("restore", 2, error="targetTime: too early")
    assert "too early" in (await site.get(RESTORE_KIND, "early"))["status"]["message"]
    assert gauge("restore_failed") == gauge("condition", type="Fenced", status="True") == 1

    await site.request("latest")
    await site.job("restore")
    await site.admin.apply(keycloak(2), manager="helm")
    await site.step()
    assert (await site.get("Deployment", "keycloak"))["spec"]["replicas"] == 0
    await site.finish("restore", restoredTo=PAST, warning="images: failing")
    assert "SMTP" not in str(await site.job("recover"))
    deployment = await site.get("Deployment", "keycloak")
    assert deployment["spec"]["replicas"] == 2
    assert "eventonight-operator" not in str(deployment["metadata"]["managedFields"])
    await site.finish("recover", 2, error="stock does not add up")
    assert await site.names("Deployment") == {"keycloak"}
    assert await site.names("HorizontalPodAutoscaler") == set()

    await site.request("repaired", recoverOnly=True)
    await site.finish("recover")
    progress = (await site.get(RESTORE_KIND, "repaired"))["status"]
    assert (progress["phase"], progress["restoredTo"]) == ("Completed", PAST)
    assert progress["warning"] == "images: failing"
    assert not (await site.drop_restore_values())["fenced"]
    assert {"ticketing", "backup"} <= await site.names("Deployment")
    assert gauge("restore_failed") == 0
    assert gauge("condition", type="Fenced", status="True") is None


@pytest.mark.parametrize(
    ("first", "retry", "expected"),
    [(None, None, "refund"), ("List", None, "list"), ("List", "Refund", "refund")],
)
async def test_retry_inherits_orphaned_payments_unless_it_sets_them(
    site: Site, first: str | None, retry: str | None, expected: str
) -> None:
    await site.install(restore=SOURCE)
    await site.request("first", orphanedPayments=first)
    await site.finish("restore", 2, error="targetTime: too early")
    await site.request("retry", orphanedPayments=retry)
    await site.finish("restore")
    (container,) = (await site.job("recover"))["spec"]["template"]["spec"]["containers"]
    assert {"name": "RECOVERY_ORPHANED_PAYMENTS", "value": expected} in container["env"]


def image_of(workload: Document) -> str:
    return str(workload["spec"]["template"]["spec"]["containers"][0]["image"])


def variable(workload: Document, name: str) -> str:
    (container,) = workload["spec"]["template"]["spec"]["containers"]
    return str(next(item["value"] for item in container["env"] if item["name"] == name))


async def test_restore_with_older_charts_runs_verified_release_and_pauses_updates(
    site: Site,
) -> None:
    failures = {"failedVersion": "0.1.3", "failure": "crashed", "skippedVersions": ["0.1.3"]}
    async with FakeRegistry() as registry:
        for version in ("0.1.1", "0.1.2", "0.1.3"):
            registry.publish(version)
        image = f"{registry.settings['registry']}/eventonight@{digest('0.1.1')}"
        await site.install(version="0.1.0", update=registry.settings, restore=SOURCE, backup=SOURCE)
        await site.request("latest")
        await site.finish("restore", 2, requiredVersion="0.1.1")
        job = await site.job("restore")
        assert (image_of(job), variable(job, "RESTORE_VERSION")) == (image, "0.1.1")
        await site.finish("restore", updates=failures)
        assert image_of(await site.job("recover")) == image
        await site.finish("recover")
        await site.step()

        assert image_of(await site.get("Deployment", "ticketing")) == image
        record = variable(await site.get("Deployment", "backup"), "UPDATE_RECORD")
        assert json.loads(record) == {"version": "0.1.1", **failures}
        assert gauge("condition", type="UpdatesPaused", status="True") == 1
        assert gauge("update_blocked") == 1
        assert await site.plugin("update", "now") == 2

        annotations = {"eventonight.io/update": "resume"}
        await site.admin.merge(KIND, NAME, {"metadata": {"annotations": annotations}})
        await site.step()
    state = (await site.get())["status"]["update"]
    assert (state["paused"], state["reason"], state["availableVersion"]) == (
        False,
        "RolledBack",
        "",
    )
    assert gauge("condition", type="UpdatesPaused", status="True") is None


async def test_release_with_wrong_signature_is_named_and_chart_upgrade_retries(site: Site) -> None:
    async with FakeRegistry() as registry:
        registry.publish("0.1.1", signed("0.1.1", ec.generate_private_key(ec.SECP256R1())))
        await site.install(version="0.1.0", update=registry.settings, restore=SOURCE)
        await site.request("latest")
        state = await site.finish("restore", 2, requiredVersion="0.1.1")
    assert (state["phase"], state["stores"]) == ("Failed", "Unchanged")
    for text in ("signature does not match", "VERSION=0.1.1", f"helm upgrade {NAME} $SITE_CHART"):
        assert text in state["message"]

    upgraded = {"version": "0.1.1", "defaults": {"image": "chart:0.1.1"}}
    await site.admin.merge(KIND, NAME, {"spec": upgraded})
    assert image_of(await site.job("restore")) == "chart:0.1.1"
    progress = (await site.get(RESTORE_KIND, "latest"))["status"]
    assert (progress["phase"], progress["attempt"]) == ("RestoringStores", 2)


async def test_corrected_secret_retries_restore_and_keeps_restored_stores(site: Site) -> None:
    password = REPOSITORY["passwordSecretRef"]["name"]
    await site.install(restore=SOURCE)
    await site.request("latest")
    await site.finish("restore", 2, error="repository: the password is wrong")
    await site.step()
    assert (await site.step())["phase"] == "Failed"

    await site.admin.merge("Secret", password, {"stringData": {"password": "y" * 32}})
    await site.finish("restore")
    await site.finish("recover", 1, error="the API key is invalid")
    await site.admin.merge("Secret", "postgres", {"stringData": {"password": "corrected"}})
    assert (await site.finish("recover"))["phase"] == "Completed"
    assert sum(name.startswith("restore") for name in await site.names("Job")) == 2


async def test_newer_request_cancels_automatic_retry_and_returns_to_chart_image(site: Site) -> None:
    async with FakeRegistry() as registry:
        registry.publish("0.1.1")
        await site.install(version="0.1.0", update=registry.settings, restore=SOURCE)
        await site.request("latest")
        assert (await site.finish("restore", 2, requiredVersion="0.1.1"))["attempt"] == 2
    await site.request("earlier", targetTime=PAST)
    await site.step()
    job = await site.job("restore")
    assert (variable(job, "RESTORE_TARGET"), image_of(job)) == (PAST, "eventonight:test")


async def test_restore_of_running_installation_is_rejected_even_without_status(site: Site) -> None:
    await site.install()
    await site.step()
    await site.admin.merge(KIND, NAME, {"status": None}, "status")
    await site.admin.merge(KIND, NAME, {"spec": {"restore": SOURCE}})
    await site.request("mistake")
    assert not (await site.step())["fenced"]
    assert (await site.get(RESTORE_KIND, "mistake"))["status"]["phase"] == "Failed"
    assert "ticketing" in await site.names("Deployment")
    assert await site.names("Job") == set()
    assert await site.drop_restore_values() == {}


async def test_restore_into_stores_of_another_installation_times_out(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def conflict(system: System, *_: Any, **__: Any) -> reconcile.Outcome:
        return reconcile.Outcome(system.name, reason="AdoptionConflict", message="held", fault=True)

    monkeypatch.setattr(system_runs, "attempt", conflict)
    await site.install(restore=SOURCE)
    await site.request("copy")
    await site.step()
    assert (await site.step())["phase"] == "Pending"
    await site.admin.merge(KIND, NAME, {"status": {"restore": {"startTime": PAST}}}, "status")
    assert "timeoutSeconds" in (await site.step())["message"]
    assert await site.names("Job") == set()


async def test_dropping_restore_values_opens_installation_with_unchanged_stores(site: Site) -> None:
    await site.install(restore=SOURCE)
    await site.request("reinstalled")
    await site.finish("restore", 2, error="the database is not empty")
    assert not (await site.drop_restore_values())["fenced"]


async def test_cancelled_restore_stays_fenced_and_waits_for_its_pod(site: Site) -> None:
    await site.install(restore=SOURCE)
    await site.request("first")
    job = await site.job("restore")
    await site.start_pod(job, {"phase": "Running"})
    await site.admin.delete(RESTORE_KIND, "first")
    await site.request("second")
    await site.step()
    assert (await site.step())["name"] == "first"
    assert await site.names("Job") == set()
    await site.admin.delete("Pod", job["metadata"]["name"])
    assert (await site.drop_restore_values())["fenced"]
    assert (await site.get("Deployment", "keycloak"))["spec"]["replicas"] == 2


async def test_drills_repeat_on_schedule_and_never_open(site: Site) -> None:
    await site.install(restore={**SOURCE, "drill": {"schedule": "0 0 29 2 *"}})
    await site.finish("restore")
    first = await site.finish("recover")
    assert (first["phase"], first["fenced"]) == ("Completed", True)
    assert gauge("restore_duration_seconds") == first["durationSeconds"]
    assert await site.names(RESTORE_KIND) == {first["name"]}

    for number in range(drills.HISTORY):
        name = f"{NAME}-drill-{number}"
        await site.request(name)
        await site.admin.merge(RESTORE_KIND, name, {"status": {"phase": "Failed"}}, "status")
    await site.admin.merge(KIND, NAME, {"status": {"restore": {"completionTime": PAST}}}, "status")
    (container,) = (await site.job("restore"))["spec"]["template"]["spec"]["containers"]
    assert {"name": "RESTORE_DRILL", "value": "true"} in container["env"]
    assert len(await site.names(RESTORE_KIND)) == drills.HISTORY
    assert await site.names("Deployment") == {"keycloak"}


def agent_status(**fields: object) -> agent_api.Status:
    times = dict.fromkeys(("lastBackupTime", "lastArchiveTime"), timestamp())
    windows = [{"start": PAST, "end": PAST}]
    return msgspec.convert({"windows": windows, "loss": "", **times, **fields}, agent_api.Status)


async def serve_agent(request: web.BaseRequest) -> web.Response:
    if request.path == "/status":
        return web.Response(body=msgspec.json.encode(agent_status()))
    assert request.headers["Authorization"] == f"Bearer {agent_api.api_token('x' * 32)}"
    return web.Response(
        body=msgspec.json.encode(agent_api.BackupStatus(name="", phase="Completed"))
    )


async def test_backup_waits_for_agent_and_status_shows_window(
    site: Site, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    async with RawTestServer(serve_agent) as server:
        monkeypatch.setattr(backup_manifests, "AGENT_PORT", server.port)
        await site.install(backup=SOURCE)
        assert await site.plugin("backup", "create", "--no-wait") == 0
        (name,) = await site.names(BACKUP_KIND)
        await site.step()
        assert (await site.get(BACKUP_KIND, name))["status"]["phase"] == "Pending"
        assert gauge("backup_healthy") == 0

        await site.start_agent()
        await site.step()
    assert (await site.get(BACKUP_KIND, name))["status"]["phase"] == "Completed"
    assert (await site.get())["status"]["converged"]["workloads"] == 1
    assert gauge("backup_healthy") == 1
    assert await site.plugin("backup") == 0
    assert f"restorable from {PAST}" in capsys.readouterr().out


async def test_agent_mounts_only_known_keys_and_follows_secrets_and_updates(site: Site) -> None:
    await site.install(version="0.1.0", backup={**SOURCE, "extraSecrets": [{"name": "other"}]})
    await site.admin.merge("Secret", "other", {"stringData": {"token": "a", "cookie": "b"}})
    await site.step()
    before = (await site.get("Deployment", "backup"))["spec"]["template"]
    assert {"name": "SCRATCH_BYTES", "value": str(10 * 2**30)} in before["spec"]["containers"][0][
        "env"
    ]
    assert "other/cookie" in str(before)
    assert "other/token" not in str(before)

    await site.admin.merge("Secret", "postgres", {"stringData": {"password": "new"}})
    await site.admin.merge(KIND, NAME, {"status": {"update": {"image": "updated:1"}}}, "status")
    await site.step()
    after = (await site.get("Deployment", "backup"))["spec"]["template"]
    assert after["metadata"]["annotations"] != before["metadata"]["annotations"]
    assert after["spec"]["containers"][0]["image"] == "updated:1"

    await site.admin.merge("Secret", "backup", {"stringData": {"previousPassword": "old"}})
    await site.step()
    restarted = (await site.get("Deployment", "backup"))["spec"]["template"]
    assert restarted["metadata"]["annotations"] != after["metadata"]["annotations"]


@pytest.mark.long
async def test_loss_of_backups_is_reported_and_acknowledged_during_a_pause(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    problem: Document = {}

    async def serve(request: web.BaseRequest) -> web.Response:
        if request.path == "/acknowledge":
            problem.clear()
        return web.Response(body=msgspec.json.encode(agent_status(**problem)))

    async with RawTestServer(serve) as server:
        monkeypatch.setattr(backup_manifests, "AGENT_PORT", server.port)
        await site.install(backup=SOURCE)
        await site.step()
        await site.start_agent()
        assert await site.plugin("pause") == 0
        await site.step()
        problem["loss"] = "2 base"
        for _ in range(3):
            await site.step()
        assert (await site.condition("BackupsHealthy"))["reason"] == "BackupsLost"
        assert gauge("backups_lost") == 1

        change = {"metadata": {"annotations": {"eventonight.io/backup": "acknowledge"}}}
        await site.admin.merge("EvenToNight", (await site.get())["metadata"]["name"], change)
        await site.step()
    assert gauge("backups_lost") == 0


@pytest.mark.long
@pytest.mark.parametrize(
    ("problem", "reason", "action"),
    [
        ({"loss": "2 base"}, "BackupsLost", "acknowledge"),
        ({"conflict": True, "error": "taken"}, "RepositoryConflict", "reclaim"),
    ],
)
async def test_backup_problem_fails_condition_until_plugin_resolves_it(
    site: Site, monkeypatch: pytest.MonkeyPatch, problem: Document, reason: str, action: str
) -> None:
    problem = dict(problem)

    async def serve(request: web.BaseRequest) -> web.Response:
        if (request.method, request.path) == ("POST", f"/{action}"):
            assert request.headers["Authorization"] == f"Bearer {agent_api.api_token('x' * 32)}"
            problem.clear()
        return web.Response(body=msgspec.json.encode(agent_status(**problem)))

    async with RawTestServer(serve) as server:
        monkeypatch.setattr(backup_manifests, "AGENT_PORT", server.port)
        await site.install(backup=SOURCE)
        await site.step()
        await site.start_agent()
        await site.step()
        condition = await site.condition("BackupsHealthy")
        assert (condition["status"], condition["reason"]) == ("False", reason)
        assert gauge("backups_lost") == (action == "acknowledge")
        assert reason in {event["reason"] for event in await site.admin.items("Event")}
        assert await site.plugin("backup") == 1

        command = asyncio.create_task(site.plugin("backup", action))

        async def has_returned() -> bool:
            await site.step()
            return command.done()

        await eventually(has_returned, seconds=120)
        await site.step()
    assert await command == 0
    assert (await site.condition("BackupsHealthy"))["status"] == "True"
    assert not (await site.get())["metadata"].get("annotations", {}).get("eventonight.io/backup")


@pytest.mark.long
async def test_missing_backup_secret_fails_only_backups(site: Site) -> None:
    await site.install(backup=SOURCE)
    await site.admin.delete("Secret", "backup")
    await site.step()
    failing = {"backup": {"state": "Healthy", "failingSince": PAST}}
    await site.admin.merge(KIND, NAME, {"status": failing}, "status")
    await site.step()
    condition = await site.condition("BackupsHealthy")
    assert condition["reason"] == "BackupsFailing"
    assert "secret backup is missing" in condition["message"]
    assert (await site.condition("Degraded"))["status"] == "False"
    assert (await site.get())["status"]["converged"]["workloads"] == 1

    await site.admin.merge(KIND, NAME, {"spec": {"backup": None}})
    await site.step()
    assert await site.condition("BackupsHealthy") == {}
    assert gauge("condition", type="BackupsHealthy", status="False") is None


def in_bucket(**access: object) -> Document:
    s3 = {"endpoint": "https://s3.example", "bucket": "backups", "prefix": uuid.uuid4().hex}
    return {"repository": {"passwordSecretRef": {"name": "backup"}, "s3": s3 | access}}


@pytest.mark.long
async def test_workload_identity_replaces_access_key_of_agent_and_restore(site: Site) -> None:
    source = in_bucket(workloadIdentity=True)
    await site.install(restore=source, backup=source)
    both = {"backup": in_bucket(secretRef={"name": "bucket"})}
    with pytest.raises(KubeError, match="exactly one of secretRef and workloadIdentity"):
        await site.admin.merge(KIND, NAME, {"spec": both})
    await site.request("latest")
    owners = {"eventonight-restore": await site.job("restore")}
    opened = {"fenced": False, "phase": "Completed"}
    await site.admin.merge(KIND, NAME, {"status": {"restore": opened}}, "status")
    await site.step()
    owners["eventonight-backup"] = await site.get("Deployment", "backup")
    for account, owner in owners.items():
        pod = owner["spec"]["template"]["spec"]
        assert (pod["serviceAccountName"], pod["automountServiceAccountToken"]) == (account, False)
        assert "AWS_ACCESS_KEY_ID" not in str(pod)


@pytest.mark.long
@pytest.mark.parametrize(
    "case",
    [
        ("Refund", "own repository", "Failing", True),
        ("List", "same repository", "Failing", True),
        ("List", "own repository", "Failing", False),
        ("Refund", "same repository", "Conflict", False),
    ],
    ids=str,
)
async def test_restore_that_would_harm_owner_in_same_cluster_is_rejected(
    api: ApiServer, site: Site, case: tuple[str, str, str, bool]
) -> None:
    payments, destination, owner_state, is_rejected = case
    site.operator = site.admin  # The test's operator has no ClusterRole.
    source = in_bucket(secretRef={"name": "bucket"})
    namespace = f"live-{uuid.uuid4().hex[:8]}"
    create_namespace(api, namespace)
    kubeconfig = str(api.kubeconfig_of(TOKEN, namespace, namespace))
    async with Kube(await from_kubeconfig(kubeconfig)) as live:
        await Site(live, live, kubeconfig).install(backup=source)
        backup = {"state": owner_state, "windows": [{"start": PAST, "end": PAST}]}
        await live.merge(KIND, NAME, {"status": {"backup": backup}}, "status")
    await site.install(restore=source, backup=SOURCE if destination == "own repository" else source)
    await site.request("copy", orphanedPayments=payments)
    await site.step()
    assert (f"{namespace}/{NAME} still backs up" in (await site.step())["message"]) is is_rejected


async def test_status_names_extra_secrets_that_are_not_backed_up(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Backups, "_call", AsyncMock(return_value=AgentReport()))
    await site.install(backup={**SOURCE, "extraSecrets": [{"name": "other"}]})
    await site.admin.merge("Secret", "other", {"stringData": {"token": "a"}})
    await site.step()
    assert "token" in (await site.get())["status"]["backup"]["error"]

    await site.admin.delete("Secret", "other")
    await site.step()
    assert "no Secret other" in (await site.get())["status"]["backup"]["error"]


async def test_example_requests_are_valid_and_immutable(site: Site) -> None:
    for name in ("backup", "restore"):
        example = yaml.safe_load((ROOT / f"manifests/{name}.yaml").read_text())
        await site.admin.create(example)
        with pytest.raises(KubeError, match="immutable"):
            await site.admin.merge(
                example["kind"], example["metadata"]["name"], {"spec": {"installation": "other"}}
            )


async def wait_for_job(installation: Installation, component: str, uid: str) -> str:
    name = f"{component}-{uid[:8]}"

    async def exists() -> bool:
        return await installation.get("jobs", name) is not None

    await eventually(exists, seconds=120)
    return name


@pytest.mark.long
async def test_restored_realm_is_taken_over_without_mail_or_drift(
    installation: Installation,
) -> None:
    installation.document["spec"]["restore"] = SOURCE
    installation.document["spec"]["reconciliation"]["driftPolicy"] = "Report"
    await installation.create()
    installation.operator()
    request = manifest(RESTORE_KIND, "latest", {"installation": NAME})
    response = await installation.http.post(installation.path("eventonightrestores"), json=request)
    uid = response.json()["metadata"]["uid"]
    job = await wait_for_job(installation, "restore", uid)
    path = f"/admin/realms/{installation.unique_name}"
    async with installation.keycloak() as admin, await installation.servers.rabbitmq() as broker:
        message = {
            "properties": {},
            "routing_key": "users_queue.dlq",
            "payload": "x",
            "payload_encoding": "string",
        }
        exchange = f"exchanges/{installation.unique_name}/amq.default/publish"
        assert (await broker.post(exchange, json=message)).json()["routed"]
        realm = (await admin.get(path)).json()
        marker = {"name": "lost/etn", "uid": "1", "cluster": "destroyed"}
        realm["attributes"][ownership.ATTRIBUTE] = json.dumps(marker)
        realm["smtpServer"] = {"host": "smtp.example", "from": "old@example.org"}
        (await admin.put(path, json=realm)).raise_for_status()
    await installation.patch("jobs", job, job_status(0), "status")

    job = await wait_for_job(installation, "recover", uid)
    await installation.wait_for_condition("Ready", "False", "Fenced")
    async with installation.keycloak() as admin, await installation.servers.rabbitmq() as broker:
        assert not (await admin.get(path)).json()["smtpServer"].get("host")
        query = {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"}
        queue = f"queues/{installation.unique_name}/users_queue.dlq/get"
        assert (await broker.post(queue, json=query)).json() == []
    await installation.patch("jobs", job, job_status(0), "status")

    await installation.wait_for_condition("Ready", "True")
    async with installation.keycloak() as admin:
        assert (await admin.get(path)).json()["smtpServer"]["host"]
    reasons = {event["reason"] for event in await installation.items("events")}
    assert "RestoreCompleted" in reasons
    assert reasons.isdisjoint({"DataLost", "DriftCorrected", "DriftDetected", "AdoptionConflict"})
