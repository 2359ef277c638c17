"""Automatic updates from a real registry. The tests can run in any order, and repeatedly."""

import time
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import httpx
import pytest

from client import local_date, picture
from e2e.cluster import Cluster, GatewayClient, Object, assert_stays_true, wait_until
from e2e.installation import OPERATOR, Installation
from e2e.journey import prepare_purchase, publish_event
from e2e.measurements import Measurements
from e2e.release import registry
from e2e.release.releases import CURRENT, all_pods, pod_images, wait_for_operator, wait_for_services
from e2e.release.sale import Sale
from e2e.test_resource import plugin
from services.catalogue import SERVICES

pytestmark = [pytest.mark.e2e, pytest.mark.release]

CHECK_SECONDS = 5
ANALYSIS_SECONDS = 30
UPDATE_SECONDS = 480


class Updates:
    """An installation that follows the patch releases of a channel."""

    def __init__(self, etn: Installation, channel: registry.Channel) -> None:
        self.etn = etn
        self.channel = channel
        self.prefix = f"{registry.bridge_ip()}:{registry.PORT}/{channel.name}"

    def helm_upgrade(self, *options: str) -> None:
        """Apply the current chart with automatic updates enabled."""
        CURRENT.upgrade_product(
            self.etn.cluster,
            f"--set=update.policy=patch,update.registry={self.prefix},update.insecure=true",
            f"--set=update.checkIntervalSeconds={CHECK_SECONDS}",
            f"--set=update.analysisSeconds={ANALYSIS_SECONDS}",
            f"--set-file=update.publicKey={registry.PUBLIC_KEY}",
            *options,
        )
        self.etn.wait_for_condition("Ready")

    def status(self) -> Object:
        return dict(self.etn.get()["status"].get("update", {}))

    def next_version(self) -> str:
        """Return the patch version after the running version and all failed versions."""
        status = self.status()
        versions = [status["version"], *status.get("skippedVersions", [])]
        major, minor, patch = max(tuple(map(int, version.split("."))) for version in versions)
        return f"{major}.{minor}.{patch + 1}"

    def wait_for_result(self, version: str) -> Object:
        """Wait until the update to a version has succeeded or failed, and return the status."""

        def final_status() -> Object | None:
            status = self.status()
            is_decided = version in {status["version"], status.get("failedVersion")}
            return status if is_decided and status["phase"] == "Idle" else None

        return dict(wait_until(final_status, seconds=UPDATE_SECONDS, every=3))

    def wait_for_reason(self, reason: str) -> None:
        wait_until(lambda: self.status().get("reason") == reason, seconds=90, every=2)

    def wait_for_registry_check(self) -> None:
        before = self.status().get("lastCheckTime")
        wait_until(lambda: self.status().get("lastCheckTime") != before, seconds=90, every=2)

    def service_pods(self) -> set[str]:
        """Return the UIDs of the services' pods and of all canaries."""
        return {pod["metadata"]["uid"] for pod in all_pods(self.etn.cluster, *SERVICES)}

    def assert_no_update(self, pods: set[str]) -> None:
        """Assert that the operator checks the registry again, but starts and replaces no pod."""
        self.wait_for_registry_check()
        assert_stays_true(lambda: self.service_pods() == pods, seconds=2 * CHECK_SECONDS)

    def assert_healthy(self) -> None:
        """Assert that the dead letters were replayed, and that the site is reported as selling."""
        wait_until(lambda: not self.status()["replayAttemptsLeft"], seconds=120, every=2)
        assert self.etn.event_messages("ReplayFailed") == []
        wait_until(lambda: plugin(self.etn.cluster, "status")[0] == 0, seconds=90, every=2)

    def publish_and_await_rollback(self, code: str, measurements: Measurements) -> None:
        """Publish a broken release, and assert that it fails and only the old image remains."""
        before = self.status()
        version = self.next_version()
        self.channel.publish(version, code=code)
        started = time.monotonic()
        status = self.wait_for_result(version)
        assert (status["version"], status.get("failedVersion")) == (before["version"], version)
        name = f"rollback of {version} ({status['failure']})"
        measurements.record(name, time.monotonic() - started, 120)
        wait_for_services(self.etn, before["image"])
        self.etn.wait_for_condition("UpdateFailed", seconds=30)


@pytest.fixture
def updates(etn: Installation, tmp_path: Path) -> Iterator[Updates]:
    if pod_images(etn.cluster, OPERATOR) != {CURRENT.image()}:
        CURRENT.upgrade_operator(etn.cluster)
    updates = Updates(etn, registry.Channel(CURRENT.prefix, tmp_path))
    # A real registry also contains the installed release.
    updates.channel.publish(CURRENT.manifest()["version"])
    updates.helm_upgrade()
    updates.wait_for_registry_check()
    wait_for_services(etn, updates.status()["image"])
    etn.cluster.kubectl("rollout", "status", "deployment/payments", seconds=180)
    etn.cluster.wait_for_terminations()
    etn.wait_for_condition("Selling")
    yield updates
    print(updates.status())  # noqa: T201 - pytest shows this only if the test failed
    CURRENT.upgrade_product(etn.cluster)


@pytest.fixture
async def running_event(
    public: GatewayClient, cluster: Cluster
) -> AsyncIterator[tuple[str, dict[str, str]]]:
    """The path of an event that has started, and the headers that allow cancelling it."""
    organizer = await public.register("organization")
    start = local_date(seconds=10)
    event_id = await publish_event(
        public, organizer, "Tonight", picture(), date=start, endDate=local_date(hours=2)
    )
    path = f"/api/events/{event_id}"
    headers = {"Authorization": f"Bearer {organizer['accessToken']}"}
    await prepare_purchase(public, organizer, organizer, event_id, quantity=10)
    wait_until(lambda: local_date() > start, seconds=20)
    # The operator reads this metric, which ticketing refreshes periodically.
    sample = 'eventonight_activity{kind="event"} 1'
    with cluster.forward("service/ticketing", 9050) as address:
        wait_until(
            lambda: sample in httpx.get(f"http://{address}/metrics", timeout=30).text,
            seconds=90,
            every=2,
        )
    yield path, headers
    await public("DELETE", path, headers=headers)


async def test_good_release_waits_for_running_event_then_fails_no_request(
    updates: Updates,
    sale: Sale,
    running_event: tuple[str, dict[str, str]],
    public: GatewayClient,
    measurements: Measurements,
) -> None:
    pods = updates.service_pods()
    version = updates.next_version()
    image = f"{updates.prefix}/eventonight@{updates.channel.publish(version)}"
    updates.wait_for_reason("EventOrSale")
    updates.assert_no_update(pods)
    assert updates.status()["availableVersion"] == version

    with sale.running(f"automatic update to {version}", measurements):
        path, headers = running_event
        (await public("DELETE", path, headers=headers)).raise_for_status()
        status = updates.wait_for_result(version)
        assert status["version"] == version, status
        wait_for_services(updates.etn, image)
    assert sale.failures == []
    sale.assert_no_data_lost()
    code, output = plugin(updates.etn.cluster, "update")
    assert code == 0, output
    assert version in output

    updates.etn.cluster.wait_for_terminations()
    pods = updates.service_pods()
    updates.helm_upgrade(f"--set=update.analysisSeconds={ANALYSIS_SECONDS + 1}")
    updates.assert_no_update(pods)


def test_good_release_without_traffic_is_installed(updates: Updates) -> None:
    updates.etn.delete_events("JourneyFailed")
    version = updates.next_version()
    updates.channel.publish(version)
    assert updates.wait_for_result(version)["version"] == version
    updates.assert_healthy()
    assert updates.etn.event_messages("JourneyFailed") == []


@pytest.mark.parametrize("fault", registry.CANNOT_SELL)
def test_broken_release_without_traffic_is_rolled_back(
    updates: Updates, measurements: Measurements, fault: str
) -> None:
    updates.publish_and_await_rollback(registry.CANNOT_SELL[fault], measurements)
    assert "phase Testing" in updates.status()["failure"]
    updates.assert_healthy()


@pytest.mark.parametrize("fault", registry.CANNOT_SELL)
def test_broken_release_with_traffic_is_rolled_back_before_it_fails_a_request(
    updates: Updates, sale: Sale, measurements: Measurements, fault: str
) -> None:
    with sale.running(fault, measurements):
        updates.publish_and_await_rollback(registry.CANNOT_SELL[fault], measurements)
    assert "phase Testing" in updates.status()["failure"]
    assert sale.failures == []
    sale.assert_no_data_lost()
    updates.assert_healthy()


def test_release_that_fails_only_real_requests_is_rolled_back_and_not_retried(
    updates: Updates, sale: Sale, measurements: Measurements
) -> None:
    version = updates.next_version()
    with sale.running("release that passes the journey (must fail some)", measurements):
        updates.publish_and_await_rollback(registry.FAIL_REAL_USERS, measurements)
        failure_count = len(sale.failures)
    assert 0 < failure_count == len(sale.failures)
    sale.assert_no_data_lost()

    updates.etn.cluster.wait_for_terminations()
    pods = updates.service_pods()
    updates.etn.delete_events("UpdateStarted")
    updates.etn.cluster.kubectl("rollout", "restart", f"deployment/{OPERATOR}")
    wait_for_operator(updates.etn.cluster)
    updates.helm_upgrade(f"--set=update.analysisSeconds={ANALYSIS_SECONDS + 1}")
    updates.assert_no_update(pods)
    assert updates.status()["failedVersion"] == version
    assert updates.etn.event_messages("UpdateStarted") == []


@pytest.mark.parametrize(
    ("key", "cause"),
    [(None, "sigstore.json is missing"), (registry.OTHER_KEY, "signature does not match")],
    ids=["unsigned", "other_key"],
)
def test_release_without_trusted_signature_is_rejected(
    updates: Updates, key: Path | None, cause: str
) -> None:
    pods = updates.service_pods()
    version = updates.next_version()
    updates.channel.publish(version, key=key)
    updates.wait_for_reason("ReleaseRejected")
    updates.assert_no_update(pods)
    message = updates.status()["message"]
    assert version in message
    assert cause in message
