"""Deletion and adoption of installations, tested in temporary namespaces."""

import contextlib
import subprocess
import time
from collections.abc import Iterator

import pytest

from e2e.cluster import wait_until
from e2e.installation import OPERATOR, persistent_message
from e2e.measurements import Measurements
from e2e.second_installation import CHART, EXTERNAL_SERVICES, SecondInstallation


def test_recreated_resource_adopts_retained_objects(
    second: SecondInstallation, measurements: Measurements
) -> None:
    second.create(deletionPolicy="Retain")
    measurements.record("a resource from applied to Ready", second.wait_for_condition("Ready"), 300)
    assert second.remaining_objects()
    second.annotate("eventonight.io/paused=true")
    second.wait_for_condition("Paused")
    started = time.monotonic()
    second.delete()
    second.wait_until_deleted(120)
    wait_until(lambda: not second.remaining_objects(), seconds=60)
    measurements.record("deleted while paused, Retain", time.monotonic() - started, 60)
    assert second.unique_name in second.vhosts()
    assert second.realm() is not None
    second.create()
    second.wait_for_condition("Ready")
    assert second.get()["status"]["conditions"][0]["reason"] == "AllReady"
    assert len(second.get()["status"]["inventory"]) > 10


def test_second_operator_can_be_reinstalled_under_another_release_name(
    second: SecondInstallation,
) -> None:
    chart = str(CHART)
    crd = second.get_definition()
    assert crd["metadata"]["annotations"]["meta.helm.sh/release-namespace"] != second.unique_name
    second.cluster.helm("uninstall", second.release, "--wait", seconds=180)
    output = second.cluster.helm(
        "install", "another", chart, *second.values(), "--wait", seconds=180
    )
    assert "are not managed by this release" in output
    second.release = "another"
    second.create()
    second.wait_for_condition("Ready")
    assert second.get_definition()["metadata"]["uid"] == crd["metadata"]["uid"]


@pytest.mark.smoke
def test_non_empty_queue_blocks_deletion_until_allowed(
    second: SecondInstallation, measurements: Measurements
) -> None:
    second.create()
    second.wait_for_condition("Ready")
    name = f"{second.document['spec']['messaging']['queues'][0]['name']}.dlq"
    with second.broker() as broker:
        message = persistent_message(name, "x")
        for _ in range(3):
            broker.post(f"exchanges/{second.unique_name}/amq.default/publish", json=message)
        second.delete()
        second.wait_for_condition("DeletionBlocked", "True", "QueueNotEmpty", seconds=90)
        path = f"queues/{second.unique_name}/{name}"
        wait_until(lambda: broker.get(path).json().get("messages") == 3, seconds=30)
    wait_until(lambda: second.event_messages("QueueNotEmpty"), seconds=30)
    second.change("unsafe/allowNonEmptyQueueDeletion", value=True, kind="add")
    started = time.monotonic()
    second.wait_until_deleted(120)
    measurements.record("deleted, Delete, once allowed", time.monotonic() - started, 60)
    assert second.remaining_objects() == []
    assert second.unique_name not in second.vhosts()
    assert second.realm() is None


def test_namespace_deletion_completes_with_unreachable_backends(
    second: SecondInstallation, measurements: Measurements
) -> None:
    create_and_disconnect(second)
    with follow_operator_log(second) as log:
        started = time.monotonic()
        second.cluster.kubectl(
            "delete", "namespace", second.unique_name, "--wait=true", seconds=240
        )
        measurements.record(
            "namespace deleted with unreachable backends", time.monotonic() - started, 150
        )
        output, _ = log.communicate(timeout=30)
    # A terminating namespace rejects new events, so orphaned objects appear only in the log.
    for orphan in (f"rabbitmq/vhost/{second.unique_name}", f"keycloak/realm/{second.unique_name}"):
        assert orphan in output


def create_and_disconnect(second: SecondInstallation) -> None:
    """Create the installation, wait until it is Ready, then make its backends unreachable."""
    second.create()
    second.wait_for_condition("Ready")
    for name in EXTERNAL_SERVICES:
        second.cluster.kubectl("delete", "service", name)
    second.wait_for_condition("IdentityReady", "False", "KeycloakUnreachable", seconds=120)


@contextlib.contextmanager
def follow_operator_log(second: SecondInstallation) -> Iterator["subprocess.Popen[str]"]:
    args = ["kubectl", "--context", second.cluster.context, "--namespace", second.unique_name]
    args += ["logs", "--follow", f"deployment/{OPERATOR}"]
    with subprocess.Popen(args, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


@pytest.mark.long
def test_deletion_orphans_objects_on_unreachable_backends(
    second: SecondInstallation, measurements: Measurements
) -> None:
    create_and_disconnect(second)
    started = time.monotonic()
    second.delete()
    second.wait_until_deleted(200)
    measurements.record("deleted without its backends", time.monotonic() - started, 150)
    notes = " ".join(second.event_messages("Orphaned"))
    assert f"rabbitmq/vhost/{second.unique_name}" in notes
    assert f"keycloak/realm/{second.unique_name}" in notes


def test_differing_realm_is_adopted_only_with_policy_always(
    second: SecondInstallation,
) -> None:
    with second.realms() as realms:
        body = {"realm": second.unique_name, "enabled": True, "accessTokenLifespan": 77}
        realms.post("admin/realms", json=body).raise_for_status()
    second.create()
    second.wait_for_condition("IdentityReady", "False", "AdoptionConflict", seconds=120)
    second.wait_for_condition("MessagingReady")
    assert "accessTokenLifespan: 77 -> 3600" in second.condition("IdentityReady")[2]
    assert (second.realm() or {})["accessTokenLifespan"] == 77
    second.change("reconciliation/adoptionPolicy", "Always")
    second.wait_for_condition("Ready")
    assert (second.realm() or {})["accessTokenLifespan"] == 3600
    wait_until(lambda: second.event_messages("Adopted"), seconds=60)
