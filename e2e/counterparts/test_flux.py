"""A site that Flux installs from docs/guides/gitops.md, and that then updates itself."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from e2e.backup_guide import code_blocks, log
from e2e.cluster import Cluster, Object, wait_until
from e2e.counterparts import flux, scratch
from e2e.installation import KIND, Installation
from e2e.release import registry
from e2e.release.releases import CURRENT, merge_values, wait_for_services
from e2e.release.test_update import Updates

pytestmark = [pytest.mark.long, pytest.mark.counterparts]

NAMESPACE = "eventonight-flux"
INSTALL_SECONDS = 900
RELEASE = ("helmrelease", "etn")


def documented_objects(values: Object) -> list[Object]:
    """Return the guide's sources and releases, with the test's registry, namespace and values."""
    text = code_blocks("Flux", "yaml", "guides/gitops.md")[0]
    text = text.replace("registry.example/eventonight", CURRENT.prefix)
    objects: list[Object] = list(yaml.safe_load_all(text))
    values_by_release = {"etn-operator": scratch.OPERATOR_VALUES, "etn": values}
    for manifest in objects:
        manifest["metadata"]["namespace"] = NAMESPACE
        if manifest["kind"] == "OCIRepository":
            manifest["spec"] |= {"insecure": True, "ref": {"tag": CURRENT.manifest()["version"]}}
        else:
            manifest["spec"]["values"] = values_by_release[manifest["metadata"]["name"]]
    return objects


@pytest.fixture
def channel(cluster: Cluster, tmp_path: Path) -> Iterator[registry.Channel]:
    """A channel for updates, in a registry that has a signed release of the working tree."""
    registry.STATE.mkdir(parents=True, exist_ok=True)
    registry.create_keys()
    try:
        registry.start("127.0.0.1", read_only=False)
        registry.start(registry.bridge_ip(), read_only=True)
        registry.connect_nodes(cluster)
        CURRENT.publish(registry.ROOT)
        channel = registry.Channel(CURRENT.prefix, tmp_path)
        channel.publish(CURRENT.manifest()["version"])
        yield channel
    finally:
        registry.stop()


@pytest.fixture
def updates(channel: registry.Channel, etn: Installation, tmp_path: Path) -> Iterator[Updates]:
    """The updates of a site that is not installed yet, in a namespace that Flux watches."""
    with (
        flux.controllers(etn.cluster.other(NAMESPACE), tmp_path),
        scratch.namespace(etn, NAMESPACE) as cluster,
    ):
        yield Updates(Installation(cluster, "etn"), channel)
        log(cluster.kubectl("get", "ocirepositories,helmreleases"))
        # Flux does not uninstall a suspended release, so the namespace's deletion is not delayed.
        for name in cluster.field("helmreleases", "", "{.items[*].metadata.name}").split():
            flux.patch(cluster, name, {"suspend": True})


def store_key(cluster: Cluster, key: Path) -> None:
    cluster.kubectl("delete", "secret", "release-key", "--ignore-not-found")
    cluster.kubectl("create", "secret", "generic", "release-key", f"--from-file=cosign.pub={key}")


def install(updates: Updates) -> None:
    """Install the site, after checking that Flux rejects the charts with another key."""
    cluster = updates.etn.cluster
    update = {
        "policy": "patch",
        "registry": updates.prefix,
        "insecure": True,
        "checkIntervalSeconds": 5,
        "analysisSeconds": 30,
        "publicKey": registry.PUBLIC_KEY.read_text(),
    }
    values = merge_values(CURRENT.values(), scratch.SITE_VALUES | {"update": update})
    sources = ("eventonight-operator", "eventonight")
    store_key(cluster, registry.OTHER_KEY.with_suffix(".pub"))
    cluster.apply(*documented_objects(values))
    for name in sources:
        assert flux.reconcile(cluster, "ocirepository", name)["reason"] == "VerificationError"
    store_key(cluster, registry.PUBLIC_KEY)
    for name in sources:
        ready = flux.reconcile(cluster, "ocirepository", name)
        assert ready["status"] == "True", ready

    log("waiting for Flux to install the site")
    wait_until(
        lambda: flux.condition(cluster, *RELEASE, "Released").get("status") in {"True", "False"},
        seconds=INSTALL_SECONDS,
        every=2,
    )
    released = flux.condition(cluster, *RELEASE, "Released")
    assert released["reason"] == "InstallSucceeded", released
    # Flux must not report success before the operator does.
    assert updates.etn.condition("Ready")[0] == "True"


def assert_no_drift(cluster: Cluster) -> None:
    for name in ("etn-operator", "etn"):
        ready = flux.reconcile(cluster, "helmrelease", name)
        assert ready["status"] == "True", ready
        assert flux.condition(cluster, "helmrelease", name, "Drifted")["status"] == "False"
    # Flux corrects drift immediately, so only the event remains.
    assert Installation(cluster, "etn").event_messages("DriftDetected") == []


def assert_drift_is_corrected(etn: Installation) -> None:
    burst = etn.get()["spec"]["gateway"]["burst"]
    change = json.dumps({"spec": {"gateway": {"burst": burst + 1}}})
    etn.cluster.kubectl("patch", KIND, etn.name, "--type=merge", "--patch", change)
    flux.reconcile(etn.cluster, *RELEASE)
    assert etn.get()["spec"]["gateway"]["burst"] == burst
    assert etn.event_messages("DriftDetected")


def assert_upgrade_fails_until_site_is_ready(etn: Installation) -> None:
    cluster = etn.cluster
    etn.annotate("eventonight.io/paused=true")
    etn.wait_for_condition("Paused")
    flux.patch(cluster, "etn", {"timeout": "1m"})
    ready = flux.reconcile(cluster, *RELEASE, force=True)
    # The message names the resource only if the timeout falls between two of Helm's polls. The
    # success below shows that the pause was the cause.
    assert (ready["status"], ready["reason"]) == ("False", "UpgradeFailed"), ready

    etn.annotate("eventonight.io/paused-")
    etn.wait_for_condition("Ready")
    # This only shortens the wait for the retry. Without a retry strategy, Flux would give up.
    ready = flux.reconcile(cluster, *RELEASE)
    assert ready["status"] == "True", ready


def test_flux_installs_by_guide_and_retains_automatic_update(updates: Updates) -> None:
    etn = updates.etn
    cluster = etn.cluster
    install(updates)
    assert_no_drift(cluster)

    updates.wait_for_registry_check()
    version = updates.next_version()
    log(f"publishing {version}")
    image = f"{updates.prefix}/eventonight@{updates.channel.publish(version)}"
    wait_until(lambda: updates.status()["phase"] != "Idle", seconds=300, every=2)
    assert_no_drift(cluster)
    status = updates.wait_for_result(version)
    assert status["version"] == version, status
    wait_for_services(etn, image)
    cluster.wait_for_terminations()
    pods = updates.service_pods()

    log("reconciling and upgrading after the update")
    assert_no_drift(cluster)
    assert flux.reconcile(cluster, *RELEASE, force=True)["reason"] == "UpgradeSucceeded"
    assert_upgrade_fails_until_site_is_ready(etn)
    updates.assert_no_update(pods)

    # This shows that drift detection was enabled above.
    assert_drift_is_corrected(etn)
    wait_for_services(etn, image)
    assert updates.status()["version"] == version

    # A restore stops Keycloak in the same way.
    cluster.kubectl("scale", "deployment/keycloak", "--replicas=0")
    flux.reconcile(cluster, *RELEASE)
    assert cluster.field("deployment", "keycloak", "{.spec.replicas}") == "0"
