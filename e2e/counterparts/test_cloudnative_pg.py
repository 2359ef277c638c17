"""A site whose accounts are stored in a Cluster of the real CloudNativePG operator."""

import json
import time
import uuid
from collections.abc import Iterator

import httpx
import pytest
import yaml

from e2e import backup_guide as guide
from e2e.cluster import PASSWORD, Cluster, Object, wait_until
from e2e.counterparts import cloudnative_pg, scratch
from e2e.installation import Installation
from e2e.measurements import Measurements
from e2e.release.releases import merge_values

pytestmark = [pytest.mark.long, pytest.mark.counterparts]

INSTALL_SECONDS = 900
DATABASE = ("clusters.postgresql.cnpg.io", "keycloak-db")


def documented_values() -> Object:
    """Return the values of docs/install.md that enable CloudNativePG."""
    block = guide.code_block("Replicate PostgreSQL and images", "yaml", "install.md")
    return {"postgres": yaml.safe_load(block)["postgres"]}


@pytest.fixture
def site(etn: Installation) -> Iterator[Installation]:
    """A site that is not installed yet, with the files that the backup guide's commands read."""
    defaults = json.loads(etn.cluster.helm("get", "values", etn.name, "--all", "--output=json"))
    values = json.loads(etn.cluster.helm("get", "values", etn.name, "--output=json"))
    image = cloudnative_pg.install(etn.cluster, defaults["images"]["postgres"])
    with scratch.namespace(etn, "eventonight-cnpg") as cluster:
        overrides = {
            "postgres": {"cloudNativePG": {"image": image}},
            # A restore waits for two intervals, to be sure that the original site has stopped.
            "backup": {"oplogIntervalSeconds": 20},
        }
        for layer in (documented_values(), scratch.SITE_VALUES, overrides):
            values = merge_values(values, layer)
        guide.write_files(values)
        try:
            guide.start_outside_servers(cluster)
            yield Installation(cluster, "etn")
        finally:
            guide.destroy(cluster.other(guide.OUTSIDE))


def prepare_namespace(site: Installation) -> None:
    chart = str(guide.STATE / "operator")
    site.cluster.helm("install", "etn-operator", chart, "--set=crd.install=false")
    guide.create_secrets(site)


def wait_for_instances(cluster: Cluster) -> None:
    def is_healthy() -> bool:
        status = cluster.get(*DATABASE).get("status", {})
        return status.get("readyInstances") == 3 and "healthy" in status["phase"]

    wait_until(is_healthy, seconds=INSTALL_SECONDS, every=3)


def primary(cluster: Cluster) -> str:
    return cluster.field(*DATABASE, "{.status.currentPrimary}")


def register(main_host: httpx.Client) -> Object:
    name = f"e2e-{uuid.uuid4().hex[:10]}"
    account = {"username": name, "email": f"{name}@example.com", "password": PASSWORD}
    response = main_host.post("/api/users/register", json=account | {"role": "member"})
    assert response.status_code == 201, response.text
    return {"username": name, **response.json()}


def sign_in(main_host: httpx.Client, user: Object) -> httpx.Response:
    credentials = {"username": user["username"], "password": PASSWORD}
    return main_host.post("/api/users/login", json=credentials)


def lose_primary(site: Installation, main_host: httpx.Client, user: Object) -> float:
    """Kill the primary, and return the seconds until the user can sign in with another one."""
    cluster = site.cluster
    old_primary = primary(cluster)
    guide.log(f"killing the primary {old_primary}")
    cluster.kill(old_primary)
    started = time.monotonic()
    wait_until(lambda: primary(cluster) != old_primary, seconds=180, every=1)
    wait_until(lambda: sign_in(main_host, user).is_success, seconds=120, every=3)
    return time.monotonic() - started


def keycloak_containers(cluster: Cluster) -> set[str]:
    pods = cluster.pods("keycloak")
    return {pod["status"]["containerStatuses"][0]["containerID"] for pod in pods}


def test_accounts_survive_loss_of_primary_and_restore_of_namespace(
    site: Installation, measurements: Measurements
) -> None:
    cluster = site.cluster
    prepare_namespace(site)
    cluster.helm("install", site.name, str(guide.CHART), f"--values={guide.STATE}/values.yaml")
    guide.wait_for_volumes(cluster)
    wait_for_instances(cluster)
    site.wait_for_condition("Ready", seconds=INSTALL_SECONDS)

    containers = keycloak_containers(cluster)
    with scratch.main_host(site) as main_host:
        earlier = register(main_host)
        seconds = lose_primary(site, main_host, earlier)
        measurements.lines.append(f"sign-in after the loss of the primary: {seconds:.0f} s")
        session = {"refreshToken": earlier["refreshToken"]}
        main_host.post("/api/users/refresh", json=session).raise_for_status()
        later = register(main_host)
    assert keycloak_containers(cluster) == containers
    wait_for_instances(cluster)

    # This backup comes from the new primary.
    guide.follow("Create a backup now", site)
    guide.destroy(cluster)
    scratch.create(cluster)
    prepare_namespace(site)
    guide.follow("Start the restore", site)
    status = guide.wait_for_restore(cluster)
    assert (status["phase"], status.get("warning", "")) == ("Completed", ""), status
    site.wait_for_condition("Ready", seconds=INSTALL_SECONDS)
    wait_for_instances(cluster)
    with scratch.main_host(site) as main_host:
        for user in (earlier, later):
            assert sign_in(main_host, user).raise_for_status().json()["id"] == user["id"]
    # The new Cluster has another password and another CA.
    guide.follow("Create a backup now", site)
