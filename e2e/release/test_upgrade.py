"""The published artifacts, and upgrades and rollbacks with Helm during a sale."""

import base64
import json
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from e2e.backup_guide import code_block
from e2e.cluster import Cluster, run, wait_until
from e2e.installation import OPERATOR, Installation
from e2e.measurements import Measurements
from e2e.release.registry import PUBLIC_KEY, ROOT, TRUSTED_KEY
from e2e.release.releases import (
    CURRENT,
    PREVIOUS,
    ROLLOUT_SECONDS,
    Release,
    pod_images,
    wait_for_services,
)
from e2e.release.sale import Sale

pytestmark = [pytest.mark.e2e, pytest.mark.release]


def test_published_artifacts_are_signed_and_have_sboms() -> None:
    manifest = CURRENT.manifest()
    options = [f"--key={PUBLIC_KEY}", "--insecure-ignore-tlog"]
    image = f"{CURRENT.prefix}/eventonight@{manifest['image']}"
    charts = [f"{CURRENT.prefix}/charts/{name}@{sha}" for name, sha in manifest["charts"].items()]
    assert len(charts) == 2
    plugin = f"{CURRENT.prefix}/kubectl-etn@{manifest['plugin']}"
    run(["cosign", "verify", *options, image, plugin, *charts])
    envelopes = run(["cosign", "verify-attestation", *options, "--type=spdxjson", image])
    packages: set[str] = set()
    for line in envelopes.splitlines():
        statement = json.loads(base64.b64decode(json.loads(line)["payload"]))
        packages.update(package["name"] for package in statement["predicate"]["packages"])
    assert {"libc6", "litestar", "vue"} <= packages


def test_documented_download_gives_working_plugin(tmp_path: Path) -> None:
    guide = (ROOT / "docs/install.md").read_text().splitlines()
    (download,) = (line for line in guide if "/kubectl-etn@" in line)
    (tmp_path / "release.json").write_text(json.dumps(CURRENT.manifest()))
    script = f"cd {tmp_path}; REGISTRY={CURRENT.prefix}; {download}; ./kubectl-etn --help"
    assert "status" in run(["bash", "-euo", "pipefail", "-c", script])


def test_published_version_cannot_be_overwritten() -> None:
    options = [f"--registry={CURRENT.prefix}", f"--key={TRUSTED_KEY}", "--snapshot"]
    with pytest.raises(AssertionError, match="is already published"):
        run([sys.executable, str(ROOT / "scripts/release"), "publish", *options])


@pytest.fixture
def stable_payment_provider(cluster: Cluster) -> Iterator[None]:
    """Exclude the payment simulator from upgrades. It stands in for Stripe, and has one pod."""
    # Like Stripe, the newer simulator knows the parameters of both releases.
    cluster.kubectl(
        "set", "image", "--field-manager=helm", "deployment/payments", f"*={CURRENT.image()}"
    )
    cluster.kubectl("rollout", "status", "deployment/payments", seconds=180)
    cluster.wait_for_terminations()
    cluster.kubectl("patch", "deployment/payments", "--patch", '{"spec": {"paused": true}}')
    yield
    cluster.kubectl("rollout", "resume", "deployment/payments")
    cluster.kubectl("rollout", "status", "deployment/payments", seconds=180)


@pytest.fixture
def stable_servers(cluster: Cluster) -> Iterator[None]:
    """Postpone restarts of the servers, which have one member each. The chaos tests cover those."""

    def set_strategy(name: str) -> None:
        patch = json.dumps({"spec": {"updateStrategy": {"type": name, "rollingUpdate": None}}})
        cluster.kubectl("patch", "statefulset", "mongodb", "postgres", "--patch", patch)

    set_strategy("OnDelete")
    yield
    set_strategy("RollingUpdate")
    for name in ("mongodb", "postgres"):
        cluster.kubectl("rollout", "status", f"statefulset/{name}", seconds=300)


def prepare_upgrade(cluster: Cluster) -> None:
    """Replace the gateway pods of release 0.2.0, with the commands of the upgrade guide."""
    if PREVIOUS.manifest()["version"] == "0.2.0":
        script = code_block("From release 0.2.0", "console", "upgrade.md")
        run(["bash", "-euc", script], seconds=ROLLOUT_SECONDS)
        cluster.wait_for_terminations()


def switch_to(release: Release, etn: Installation) -> None:
    """Change both charts in the order of docs/upgrade.md: the operator is never the older one."""
    if release is CURRENT:
        release.upgrade_operator(etn.cluster)
    release.upgrade_product(etn.cluster)
    wait_for_services(etn, release.image())
    if release is PREVIOUS:
        release.upgrade_operator(etn.cluster)
    assert pod_images(etn.cluster, OPERATOR) == {release.image()}


def queued_messages(etn: Installation) -> int:
    """Return the number of unprocessed messages, including dead letters."""
    with etn.broker() as broker:
        return sum(queue["messages"] for queue in broker.get("queues").raise_for_status().json())


@pytest.mark.usefixtures("stable_payment_provider", "stable_servers")
def test_upgrade_and_rollback_during_sale_fail_no_request_and_lose_no_data(
    etn: Installation, sale: Sale, measurements: Measurements
) -> None:
    switch_to(PREVIOUS, etn)
    with sale.running("upgrade, rollback, upgrade", measurements):
        for release in (CURRENT, PREVIOUS, CURRENT):
            if release is CURRENT:
                prepare_upgrade(etn.cluster)
            started = time.monotonic()
            switch_to(release, etn)
            measurements.record(f"both charts to {release.name}", time.monotonic() - started, 180)
            sale.wait_for_purchases()
    sale.assert_no_data_lost()
    wait_until(lambda: queued_messages(etn) == 0, seconds=90, every=3)
    assert sale.failures == []
