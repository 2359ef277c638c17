"""Publishing, installing and upgrading to the previous release and the current commit."""

import os
import re
import shutil
import subprocess
import uuid
from pathlib import Path

import yaml

from e2e.cluster import Cluster, Object, wait_until
from e2e.installation import OPERATOR, Installation
from e2e.release import registry
from services.catalogue import SERVICES

CHART = Path("charts/eventonight")
ROLLOUT_SECONDS = 420
TEST_VALUES: Object = {
    # scripts/kind builds this image.
    "images": {"keycloak": "eventonight-keycloak:dev"},
    "keycloak": {"prebuilt": True},
    # At some times of day, a demo event is running and would delay the updates.
    "seed": {"enabled": False},
    "abuseProtection": {"requireVerifiedEmail": False},
}


def merge_values(base: Object, overrides: Object) -> Object:
    return base | {
        key: merge_values(base.get(key, {}), value) if isinstance(value, dict) else value
        for key, value in overrides.items()
    }


def _values(checkout: Path) -> Object:
    """Return a checkout's development values, with the server images of the current commit."""
    values: Object = yaml.safe_load((checkout / CHART / "values-dev.yaml").read_text())
    # Servers have their own upgrade procedures, and most cannot be downgraded.
    images = yaml.safe_load((registry.ROOT / CHART / "values.yaml").read_text())["images"]
    values = merge_values(values, {"images": images})
    for name in os.environ.get("VALUES", "").split():
        values = merge_values(values, yaml.safe_load(Path(name).read_text()))
    # The packaged chart's default selects the released image.
    del values["images"]["product"]
    return merge_values(values, TEST_VALUES)


def documented_commands() -> list[str]:
    """Return the commands of docs/install.md that verify and install a release."""
    text = (registry.ROOT / "docs/install.md").read_text().replace("\\\n", "")
    text = text.partition("## Change the values")[0]
    verification = "crane export|cosign verify|jq |[A-Z]+_CHART="
    starts = f"{verification}|kubectl (?:create|label) namespace|helm install .*_CHART"
    commands = re.findall(rf"(?m)^ *((?:{starts}).*)", text)
    programs = [command.split()[0] for command in commands]
    assert "cosign" in programs, commands
    assert programs.count("helm") == 2, commands
    return commands


class Release:
    """The output of ``make release`` under its own registry prefix.

    The previous release and the current commit need separate prefixes, because they have the same
    version until the next release is prepared.
    """

    def __init__(self, name: str) -> None:
        self.name = name
        self._directory = registry.STATE / name

    @property
    def prefix(self) -> str:
        return (self._directory / "prefix").read_text()

    def manifest(self) -> Object:
        return registry.read_manifest(self.prefix)

    def values(self) -> Object:
        return dict(yaml.safe_load((self._directory / "values.yaml").read_text()))

    def publish(self, checkout: Path) -> None:
        """Run ``make release`` in a checkout, and store the files that an administrator needs."""
        prefix = f"{registry.LOOPBACK}/{self.name}-{uuid.uuid4().hex[:8]}"
        options = [f"registry={prefix}", f"key={registry.TRUSTED_KEY}", "snapshot=1"]
        command = [*registry.NO_PASSWORD, "make", "release", *options]
        subprocess.run(command, cwd=checkout, check=True, timeout=1_800)
        self._directory.mkdir(exist_ok=True)
        (self._directory / "prefix").write_text(prefix)
        (self._directory / "values.yaml").write_text(yaml.safe_dump(_values(checkout)))
        shutil.copy(registry.PUBLIC_KEY, self._directory / "cosign.pub")

    def install(self) -> None:
        """Run the documented commands against the cluster in ``KUBECONFIG``."""
        script = ['helm() { command helm "$@" --plain-http; }', *documented_commands()]
        subprocess.run(
            ["bash", "-euxc", "\n".join(script)],
            cwd=self._directory,
            env={**os.environ, "REGISTRY": self.prefix, "VERSION": self.manifest()["version"]},
            check=True,
            timeout=900,
        )

    def _upgrade(self, cluster: Cluster, name: str, chart: str, *options: str) -> None:
        source = (f"oci://{self.prefix}/charts/{chart}", f"--version={self.manifest()['version']}")
        cluster.helm("upgrade", name, *source, "--plain-http", *options, seconds=ROLLOUT_SECONDS)

    def upgrade_operator(self, cluster: Cluster) -> None:
        """Switch the operator to this release, and wait until the old pods are gone."""
        self._upgrade(cluster, "etn-operator", OPERATOR, "--reset-values")
        wait_for_operator(cluster)

    def upgrade_product(self, cluster: Cluster, *options: str) -> None:
        """Switch the product chart to this release, without waiting for the services."""
        values = f"--values={self._directory / 'values.yaml'}"
        self._upgrade(cluster, "etn", "eventonight", values, *options)

    def image(self) -> str:
        manifest = self.manifest()
        return f"{self.prefix}/eventonight:{manifest['version']}@{manifest['image']}"


PREVIOUS = Release("previous")
CURRENT = Release("current")


def wait_for_operator(cluster: Cluster) -> None:
    cluster.kubectl("rollout", "status", f"deployment/{OPERATOR}", seconds=ROLLOUT_SECONDS)
    cluster.wait_for_terminations()


def all_pods(cluster: Cluster, *components: str) -> list[Object]:
    """Return the components' pods, including canaries and terminating pods."""
    selector = f"app.kubernetes.io/name in ({','.join(components)})"
    return cluster.items("pods", "--selector", selector)


def pod_images(cluster: Cluster, *components: str) -> set[str]:
    return {pod["spec"]["containers"][0]["image"] for pod in all_pods(cluster, *components)}


def wait_for_services(etn: Installation, image: str) -> None:
    """Wait until every service runs only this image and the installation is ready."""
    wait_until(
        lambda: pod_images(etn.cluster, *SERVICES) == {image}, seconds=ROLLOUT_SECONDS, every=3
    )
    etn.wait_for_condition("Ready")
