"""Runs updates through the reconciler, on a real API server and with the chart's Role.

The test plays the kubelet, the Deployment controller and the service pods, and advances the clock.
It also supplies the results of the journey and the broker, which are tested on real services.
"""

import asyncio
import copy
import uuid
from collections import Counter
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack
from unittest.mock import AsyncMock, patch

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer, unused_port

from cluster.apiserver import TOKEN, ApiServer
from cluster.fake_registry import FakeRegistry, digest
from cluster.reconciling import attempt_in_cluster, create_namespace, create_provided_secrets
from cluster.resource_samples import DOCUMENT
from eventonight_operator import journey
from eventonight_operator.cli import plugin, render
from eventonight_operator.controller import system_runs
from eventonight_operator.controller.reconciler import Reconciler
from eventonight_operator.controller.updater import Updater
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.kube.access import from_kubeconfig
from eventonight_operator.kube.client import Document, Kube
from eventonight_operator.spec.status import Status
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.systems.rabbitmq import RabbitMQ
from eventonight_operator.systems.rabbitmq.topology import QueueProgress
from eventonight_operator.update import dead_letters, journeys
from eventonight_operator.update.canaries import CANARY_LABEL

pytestmark = pytest.mark.apiserver

KIND = "EvenToNight"
NAME = "etn"
CHART_IMAGE = "eventonight:0.1.0"
UPDATED = ("frontend", "ticketing")
OLD_IP = "127.0.0.2"
NEW_IP = "127.0.0.3"
PASSED = journey.Outcome("passed")
FAILED = journey.Outcome("failed", "checkout", "ticketing", "400, expected 201")
QUIET = 'eventonight_activity{kind="event"} 0\neventonight_activity{kind="sale"} 0'


class Site:
    def __init__(self, admin: Kube, operator: Kube, registry: FakeRegistry, config: str) -> None:
        self.admin = admin
        self.operator = operator
        self.registry = registry
        self.kubeconfig = config
        self.now = 0.0
        self.statuses = {OLD_IP: 200, NEW_IP: 200}
        self.counts = {OLD_IP: Counter[int](), NEW_IP: Counter[int]()}
        self.activity = QUIET
        self.payments_up = {OLD_IP: 1, NEW_IP: 1}
        self.journeys = {OLD_IP: PASSED, NEW_IP: PASSED}
        self.journey_count = 0
        self.crashing: set[str] = set()
        self.queue = QueueProgress(messages=0, consumers=1, acknowledged=0)
        self.replay = AsyncMock(return_value=2)
        self.resetting: set[str] = set()
        # The canary pods that a Service has ever selected.
        self.exposed: set[str] = set()
        self.restart()

    def restart(self) -> None:
        self.reconciler = Reconciler(self.operator, NAME, "0.1.0", lambda: self.now)

    async def run_journey(self, urls: Mapping[str, str], _: object) -> journey.Outcome:
        self.journey_count += 1
        return self.journeys[NEW_IP if NEW_IP in urls["ticketing"] else OLD_IP]

    async def progress(self) -> dict[str, QueueProgress]:
        return {"ticketing_queue": self.queue, "journey_ticketing": QueueProgress(0, 0, 0)}

    async def condition(self, name: str) -> tuple[str, str]:
        conditions = (await self.get())["status"]["conditions"]
        return next((item["status"], item["reason"]) for item in conditions if item["type"] == name)

    async def event_reasons(self) -> set[str]:
        return {event["reason"] for event in await self.admin.items("Event")}

    async def serve(self, request: web.BaseRequest) -> web.Response:
        address = str(request.url.host)
        if request.path != "/metrics":
            if address in self.resetting and request.transport:
                request.transport.abort()
            self.counts[address][self.statuses[address]] += 1
            return web.Response(status=self.statuses[address])
        lines = [
            f'eventonight_http_requests_total{{route="/{{id}}",status="{status}"}} {count}'
            for status, count in self.counts[address].items()
        ]
        crashes = self.now if address in self.crashing else 0
        lines.append(f'eventonight_job_crashes_total{{job_name="relay"}} {crashes}')
        is_up = self.payments_up[address]
        lines.append(f'eventonight_dependency_up{{dependency="payments"}} {is_up}')
        return web.Response(text="\n".join([*lines, self.activity]))

    async def get(self, kind: str = KIND, name: str = NAME) -> Document:
        document = await self.admin.get(kind, name)
        assert document is not None
        return document

    async def image(self, service: str = "ticketing") -> str:
        return image_of((await self.get("Deployment", service))["spec"]["template"])

    async def annotate(self, name: str, value: str | None) -> None:
        change = {"metadata": {"annotations": {f"eventonight.io/{name}": value}}}
        await self.admin.merge(KIND, NAME, change)

    async def step(self) -> Document:
        self.now += 10
        await self.reconciler._pass()
        await asyncio.gather(*self.reconciler._runs.running)
        for deployment in await self.admin.items("Deployment"):
            if (
                deployment["status"].get("observedGeneration")
                != deployment["metadata"]["generation"]
            ):
                await self._roll_out(deployment)
        for pod in await self.admin.items("Pod"):
            await self._start(pod)
        state: Document = (await self.get())["status"]["update"]
        return state

    async def until(self, **expected: str) -> Document:
        for _ in range(40):
            state = await self.step()
            if expected.items() <= state.items():
                return state
        raise AssertionError((await self.get())["status"])

    async def _roll_out(self, deployment: Document) -> None:
        name = deployment["metadata"]["name"]
        if name in UPDATED:
            pod = {"apiVersion": "v1", "kind": "Pod", **deployment["spec"]["template"]}
            owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{name}-a", "uid": "1"}
            pod["metadata"] |= {"name": name, "ownerReferences": [owner]}
            pod["metadata"]["labels"]["pod-template-hash"] = "a"
            await self.admin.delete("Pod", name)
            await self.admin.create(pod)
        counts = ("replicas", "updatedReplicas", "readyReplicas", "availableReplicas")
        status = dict.fromkeys(counts, deployment["spec"]["replicas"])
        status["observedGeneration"] = deployment["metadata"]["generation"]
        await self.admin.merge("Deployment", name, {"status": status}, "status")
        self.reconciler.wake({"workloads"})

    async def _start(self, pod: Document) -> None:
        name = pod["metadata"]["name"]
        labels = pod["metadata"]["labels"]
        if "podIP" not in pod["status"]:
            address = OLD_IP if image_of(pod) == CHART_IMAGE else NEW_IP
            status = {"podIP": address, "conditions": [{"type": "Ready", "status": "True"}]}
            await self.admin.merge("Pod", name, {"status": status}, "status")
        if CANARY_LABEL in labels:
            service = await self.get("Service", labels["app.kubernetes.io/name"])
            if service["spec"]["selector"].items() <= labels.items():
                self.exposed.add(name)


def image_of(pod: Document) -> str:
    return str(pod["spec"]["containers"][0]["image"])


async def create_resource(site: Site, stack: AsyncExitStack) -> None:
    document = copy.deepcopy(DOCUMENT)
    document["metadata"] = {"name": NAME}
    document["spec"] |= {
        "version": "0.1.0",
        "defaults": {"image": CHART_IMAGE},
        "reconciliation": {"driftPolicy": "Report", "interval": "9999s"},
        "update": site.registry.settings | {"analysisSeconds": 30, "progressDeadlineSeconds": 60},
    }
    queues = document["spec"]["messaging"]["queues"]
    assert any(queue["name"] == "journey_ticketing" for queue in queues)
    for service in document["spec"]["services"]:
        if service["name"] not in UPDATED:
            service["image"] = "pinned:1"
            continue
        service["port"] = unused_port()
        for address in (OLD_IP, NEW_IP):
            server = RawTestServer(site.serve, host=address, port=service["port"])
            await stack.enter_async_context(server)
    await create_provided_secrets(site.admin, document)
    await site.admin.create(document)


@pytest.fixture
async def site(api: ApiServer, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Site]:
    """An installation of 0.1.0 whose registry has 0.1.1."""
    monkeypatch.setattr(system_runs, "attempt", attempt_in_cluster)
    namespace = f"u-{uuid.uuid4().hex[:8]}"
    token = create_namespace(api, namespace)
    admin = str(api.kubeconfig_of(TOKEN, f"admin-{namespace}", namespace))
    operator = str(api.kubeconfig_of(token, f"operator-{namespace}", namespace))
    async with AsyncExitStack() as stack:
        site = Site(
            await stack.enter_async_context(Kube(await from_kubeconfig(admin))),
            await stack.enter_async_context(Kube(await from_kubeconfig(operator))),
            await stack.enter_async_context(FakeRegistry()),
            admin,
        )
        monkeypatch.setattr(journey, "SERVICES", ("ticketing",))
        monkeypatch.setattr(journey, "run", site.run_journey)
        monkeypatch.setattr(journeys, "is_declared", lambda _: True)
        monkeypatch.setattr(journey, "read_login", AsyncMock())
        monkeypatch.setattr(RabbitMQ, "progress", site.progress)
        monkeypatch.setattr(dead_letters, "replay", site.replay)
        site.registry.publish("0.1.1")
        await create_resource(site, stack)
        yield site


async def test_good_release_is_installed_despite_restart_and_status_loss(site: Site) -> None:
    await site.until(phase="Canary")
    assert not site.exposed
    await site.step()
    site.restart()
    await site.step()
    assert site.exposed == {"ticketing-canary"}
    assert await site.image() == CHART_IMAGE
    assert "canary" not in str((await site.get())["status"]["conditions"])

    await site.until(phase="Idle", version="0.1.1")
    image = f"{site.registry.settings['registry']}/eventonight@{digest('0.1.1')}"
    assert [await site.image(), await site.image("users")] == [image, "pinned:1"]
    assert await site.admin.items("Pod", CANARY_LABEL) == []
    resource = await site.get()
    assert (resource["metadata"]["generation"], resource["status"]["drift"]["objects"]) == (1, [])
    reasons = await site.event_reasons()
    assert {"UpdateAvailable", "UpdateStarted", "UpdatePromoted", "UpdateSucceeded"} <= reasons

    await site.admin.merge(KIND, NAME, {"status": None}, "status")
    site.restart()
    assert (await site.step())["version"] == "0.1.1"
    assert await site.image() == image


async def test_broken_release_gets_no_traffic_and_is_retried_only_on_request(site: Site) -> None:
    site.statuses[NEW_IP] = 500
    state = await site.until(phase="Idle", failedVersion="0.1.1")
    assert "returned 500" in state["failure"]
    assert not site.exposed
    assert await site.admin.items("Pod", CANARY_LABEL) == []
    site.restart()
    assert (await site.step())["reason"] == "RolledBack"
    conditions = (await site.get())["status"]["conditions"]
    assert {"Ready", "UpdateFailed"} <= {
        item["type"] for item in conditions if item["status"] == "True"
    }
    await site.annotate("update", "retry")
    await site.until(phase="Testing")


async def test_request_survives_crash_before_its_status_write(site: Site) -> None:
    site.activity = ""
    await site.until(reason="EventOrSale")
    await site.annotate("update", "now")
    with patch.object(StatusStore, "save", side_effect=OSError), pytest.raises(OSError):  # noqa: PT011 - stands for a crash
        await Updater(site.operator, "0.1.0", AsyncMock(), lambda: site.now).run(
            *await site.reconciler._read(await site.get())
        )
    site.restart()
    await site.until(phase="Testing")


@pytest.mark.parametrize("is_saved", [False, True])
async def test_revert_is_applied_once_despite_crash(site: Site, *, is_saved: bool) -> None:
    await site.until(version="0.1.1", phase="Idle")
    site.activity = ""
    site.registry.publish("0.1.2")
    await site.annotate("update", "check")
    await site.until(reason="EventOrSale")
    await site.annotate("update", "revert")
    save = StatusStore.save

    async def crash(store: StatusStore, status: Status) -> None:
        if is_saved:
            await save(store, status)
        raise OSError

    with patch.object(StatusStore, "save", crash), pytest.raises(OSError):  # noqa: PT011 - stands for a crash
        await Updater(site.operator, "0.1.0", AsyncMock(), lambda: site.now).run(
            *await site.reconciler._read(await site.get())
        )
    site.restart()
    state = await site.step()
    assert (state["version"], state["skippedVersions"]) == ("0.1.1", ["0.1.2"])
    assert "eventonight.io/update" not in (await site.get())["metadata"]["annotations"]


async def test_errors_after_promotion_roll_back_deployments(site: Site) -> None:
    await site.until(phase="RollingOut")
    await site.step()
    assert await site.image() != CHART_IMAGE
    site.counts[NEW_IP][500] += 20
    await site.until(phase="Idle", failedVersion="0.1.1")
    assert await site.image() == CHART_IMAGE


async def test_release_that_fails_journey_gets_no_traffic(site: Site) -> None:
    site.journeys[NEW_IP] = FAILED
    state = await site.until(failedVersion="0.1.1")
    assert "Testing: journey: step checkout (ticketing): 400" in state["failure"]
    assert not site.exposed
    assert await site.condition("Selling") == ("True", "JourneyPassed")


async def test_journey_that_fails_only_after_rollout_rolls_back_deployments(site: Site) -> None:
    await site.until(phase="RollingOut")
    site.journeys[NEW_IP] = FAILED
    await site.until(phase="Idle", failedVersion="0.1.1")
    assert await site.image() == CHART_IMAGE


async def test_crashing_job_rolls_back_deployments_and_then_replays_dead_letters(
    site: Site,
) -> None:
    await site.until(phase="RollingOut")
    site.crashing.add(NEW_IP)
    assert "crashed jobs" in (await site.until(phase="RollingBack"))["failure"]
    site.replay.assert_not_called()
    site.replay.side_effect = [SystemFaultError("BrokerUnreachable", "refused"), 2]
    site.restart()
    await site.until(phase="Idle")
    for _ in range(3):
        site.now += 30
        await site.step()
    assert site.replay.call_count == 2
    assert {"ReplayFailed", "DeadLettersReplayed"} <= await site.event_reasons()


@pytest.mark.parametrize(
    ("queue", "cause"),
    [
        (QueueProgress(3, 1, 9), "none is being handled"),
        pytest.param(QueueProgress(0, 0, 9), "no consumer", marks=pytest.mark.long),
    ],
)
async def test_unconsumed_queue_fails_release_after_rollout(
    site: Site, queue: QueueProgress, cause: str
) -> None:
    site.queue = queue
    failure = (await site.until(failedVersion="0.1.1"))["failure"]
    assert "RollingOut: ticketing: ticketing_queue" in failure
    assert cause in failure


async def test_new_image_is_not_selling_on_the_evidence_of_the_old_one(site: Site) -> None:
    site.activity = ""
    await site.until(reason="EventOrSale")
    await site.step()
    assert await site.condition("Selling") == ("True", "JourneyPassed")

    site.journeys[NEW_IP] = FAILED
    await site.admin.merge(KIND, NAME, {"spec": {"defaults": {"image": "eventonight:broken"}}})
    statuses = []
    for _ in range(10):
        await site.step()
        statuses.append((await site.condition("Selling"))[0])
    assert (statuses[0], statuses[-1]) == ("Unknown", "False")
    assert "True" not in statuses


@pytest.mark.parametrize("outage", ["gateway", "payment provider"])
async def test_outage_that_the_journey_bypasses_is_not_selling(site: Site, outage: str) -> None:
    site.activity = ""
    await site.until(reason="EventOrSale")
    if outage == "gateway":
        deployment = await site.get("Deployment", "frontend")
        labels = {"app.kubernetes.io/instance": NAME}
        spec = deployment["spec"] | {"replicas": 0}
        metadata = {"name": "gateway", "labels": labels}
        await site.admin.create(deployment | {"metadata": metadata, "spec": spec})
    else:
        site.payments_up[OLD_IP] = 0
    for _ in range(8):
        await site.step()
    assert await site.condition("Selling") == ("Unknown", "Progressing")
    assert f"the journey passes, but the {outage}" in str((await site.get())["status"])


async def test_broken_replica_is_not_hidden_by_a_healthy_one(site: Site) -> None:
    site.activity = ""
    await site.until(reason="EventOrSale")
    pod = await site.get("Pod", "ticketing")
    metadata = {key: pod["metadata"][key] for key in ("labels", "ownerReferences")}
    await site.admin.create(pod | {"metadata": metadata | {"name": "second"}, "status": {}})
    status = {"podIP": NEW_IP, "conditions": [{"type": "Ready", "status": "True"}]}
    await site.admin.merge("Pod", "second", {"status": status}, "status")
    site.journeys[NEW_IP] = FAILED
    statuses = set()
    for _ in range(22):
        await site.step()
        statuses.add((await site.condition("Selling"))[0])
    assert "False" in statuses


async def test_site_that_cannot_sell_is_not_ready_and_takes_fix_during_event(site: Site) -> None:
    site.activity = QUIET.replace("0", "1", 1)
    await site.until(reason="EventOrSale")
    await site.step()
    assert render.is_selling(await site.get())
    version = (await site.get())["metadata"]["resourceVersion"]

    site.journeys[OLD_IP] = FAILED
    count = site.journey_count
    while site.journey_count < count + 3:
        await site.step()
    # Two failures have been recorded, and neither they nor the earlier passes caused a write.
    assert (await site.get())["metadata"]["resourceVersion"] == version
    await site.until(phase="Testing")
    assert await site.condition("Ready") == ("False", "JourneyFailed")
    assert "sales are failing" in render.format_installation(await site.get(), None)
    assert "JourneyFailed" in await site.event_reasons()

    await site.until(phase="Idle", version="0.1.1")
    assert await site.condition("Ready") == ("True", "AllReady")
    await site.annotate("paused", "true")
    await site.step()
    assert await site.condition("Selling") == ("Unknown", "ReconcilePaused")


async def test_journey_that_hangs_or_is_unsupported_is_no_evidence(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    site.activity = ""
    await site.until(reason="EventOrSale")
    await site.step()
    assert await site.condition("Selling") == ("True", "JourneyPassed")
    outcomes = asyncio.Queue[journey.Outcome]()
    monkeypatch.setattr(journey, "run", lambda *_: outcomes.get())
    site.now += 300
    await site.step()
    assert await site.condition("Selling") == ("Unknown", "Progressing")
    outcomes.put_nowait(journey.Outcome("unsupported"))
    await site.step()
    assert await site.condition("Selling") == ("Unknown", "JourneyUnsupported")
    assert await site.condition("Ready") == ("True", "AllReady")


async def test_canary_without_dependency_fails_after_time_to_connect(site: Site) -> None:
    site.payments_up[NEW_IP] = 0
    await site.until(phase="Testing")
    for _ in range(5):
        assert (await site.step())["phase"] == "Testing"
    assert "cannot reach payments" in (await site.until(failedVersion="0.1.1"))["failure"]
    assert not site.exposed


async def test_canary_that_resets_synthetic_request_fails_after_three_checks(site: Site) -> None:
    await site.until(phase="Canary")
    site.resetting.add(NEW_IP)
    assert [(await site.step())["phase"] for _ in range(3)] == ["Canary", "Canary", "RollingBack"]


async def test_release_withdrawn_while_waiting_is_not_started(site: Site) -> None:
    site.activity = ""
    await site.until(reason="EventOrSale")
    site.registry.layers.clear()
    site.activity = QUIET
    site.now += 30
    assert (await site.step())["phase"] == "Idle"


async def test_outage_of_both_versions_is_inconclusive(site: Site) -> None:
    site.statuses = {OLD_IP: 503, NEW_IP: 503}
    await site.until(phase="Idle", reason="UpdateInconclusive", failedVersion="")


async def test_release_that_fixes_failing_route_receives_traffic(site: Site) -> None:
    site.statuses[OLD_IP] = 500
    await site.until(phase="Canary")


async def test_canaries_follow_rotation_and_are_removed_on_pause(site: Site) -> None:
    await site.until(phase="Canary")
    await site.annotate("rotate", "messaging")
    for _ in range(3):
        await site.step()
    template = (await site.get("Deployment", "ticketing"))["spec"]["template"]
    canary = await site.get("Pod", "ticketing-canary")
    assert template["metadata"]["annotations"].items() <= canary["metadata"]["annotations"].items()
    await site.annotate("paused", "true")
    await site.step()
    assert await site.admin.items("Pod", CANARY_LABEL) == []


async def test_update_waits_for_event_until_plugin_forces_it(
    site: Site, api: ApiServer, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    site.activity = ""
    assert "does not report" in (await site.until(reason="EventOrSale"))["message"]
    site.activity = QUIET.replace("0", "1", 1)
    site.now += 30
    assert "an event is running" in (await site.step())["message"]

    monkeypatch.setenv("PATH", str(api.kubectl).rpartition("/")[0], prepend=":")
    arguments = ["update", "now", "--kubeconfig", site.kubeconfig]
    command = asyncio.create_task(asyncio.to_thread(plugin.main, arguments))
    while not command.done() and (await site.step())["phase"] == "Waiting":
        await asyncio.wait([command], timeout=0.2)
    assert await command == 0
    assert "phase       Testing" in capsys.readouterr().out
