"""A site on kind that is installed, updated, backed up and restored with the guides' commands."""

import contextlib
import functools
import os
import shutil
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path

import yaml

from cluster import snapshot
from cluster.mutations import mutated
from cluster.sequences import is_archived
from e2e import backup_guide as guide
from e2e.cluster import Cluster, Object, wait_until
from e2e.installation import KIND, OPERATOR, Installation
from e2e.release import registry
from e2e.release.releases import CURRENT, all_pods, merge_values

UPDATE_GUIDE = "guides/automatic-updates.md"


class KindSite:
    """Implements `cluster.sequences.Site` for a new installation of the current release.

    The backup bucket and the payment simulator run in another namespace, so they survive its loss.

    Args:
        cluster: The namespace of the installation. `install` deletes its contents.
        directory: A directory for temporary files.
    """

    def __init__(self, cluster: Cluster, directory: Path) -> None:
        self.cluster = cluster
        self.etn = Installation(cluster, "etn")
        self.version: str = CURRENT.manifest()["version"]
        self._channel = registry.Channel(CURRENT.prefix, directory)
        self._charts: dict[str, str] = {}
        self._spec: Object = {}
        self._killer = ThreadPoolExecutor(max_workers=1)
        self._kills: list[Future[None]] = []

    def follow(self, heading: str, page: str = "backup.md", target: str = "") -> str:
        """Run the commands of a guide's section, with the charts of the first installation."""
        return guide.follow(heading, self.etn, target, page=page, charts=self._charts)

    def install(self) -> None:
        """Replace any installation with one that has backups and automatic updates."""
        self.uninstall()
        self._write_values()
        _, verification = guide.code_blocks("Verify the release", "console", "install.md")
        script = f"{verification}\necho $OPERATOR_CHART $SITE_CHART"
        release = {"REGISTRY": CURRENT.prefix, "VERSION": self.version}
        charts = guide.run_commands(script, self.etn, release).split()[-2:]
        self._charts = dict(zip(("OPERATOR_CHART", "SITE_CHART"), charts, strict=True))
        # A real registry also contains the installed release.
        self._channel.publish(self.version)

        self.cluster.kubectl("create", "namespace", self.cluster.namespace)
        guide.start_outside_servers(self.cluster, f"--set=images.product={CURRENT.image()}")
        guide.create_secrets(self.etn)
        guide.log("docs/install.md: Install the charts")
        installation = guide.code_blocks("Install the charts", "console", "install.md")[0]
        with ThreadPoolExecutor() as pool:
            pool.submit(guide.wait_for_volumes, self.cluster)
            guide.run_commands(installation, self.etn, self._charts)
        self.follow("Turn on updates", UPDATE_GUIDE)
        self._spec = self.etn.get()["spec"]

    def _write_values(self) -> None:
        updates = yaml.safe_load(guide.code_block("Turn on updates", "yaml", UPDATE_GUIDE))
        del updates["update"]["window"]
        updates["update"] |= {
            "registry": f"{registry.bridge_ip()}:{registry.PORT}/{self._channel.name}",
            "insecure": True,
            "publicKey": registry.PUBLIC_KEY.read_text(),
            "checkIntervalSeconds": 5,
            "analysisSeconds": 15,
        }
        layers = [
            CURRENT.values(),
            yaml.safe_load(guide.code_block("Enable the agent", "yaml")),
            guide.TEST_VALUES,
            {"backup": guide.REPOSITORY | {"oplogIntervalSeconds": 20}},
            updates,
        ]
        shutil.rmtree(guide.STATE, ignore_errors=True)
        guide.STATE.mkdir(parents=True)
        values = functools.reduce(merge_values, layers)
        (guide.STATE / "values.yaml").write_text(yaml.safe_dump(values))
        shutil.copy(registry.PUBLIC_KEY, guide.STATE / "cosign.pub")

    def uninstall(self) -> None:
        """Delete the installation and the outside servers."""
        self._lose_namespace()
        guide.destroy(self.cluster.other(guide.OUTSIDE))

    def _lose_namespace(self) -> None:
        self._wait_for_kills()
        cluster = self.cluster
        # A lost cluster runs no finalizer, and an APIService without a backend blocks the deletion.
        cluster.kubectl("delete", "deployment", OPERATOR, "--ignore-not-found")
        wait_until(lambda: not all_pods(cluster, OPERATOR), seconds=90)
        if not self.etn.is_gone():
            patch = '{"metadata": {"finalizers": null}}'
            cluster.kubectl("patch", KIND, self.etn.name, "--type=merge", "--patch", patch)
        cluster.kubectl(
            "delete", "apiservice", "v1beta1.external.metrics.k8s.io", "--ignore-not-found"
        )
        guide.destroy(cluster)

    async def resource(self) -> Object:
        return self.etn.get()

    async def annotate(self, **annotations: str | None) -> None:
        self.etn.annotate(*(f"eventonight.io/{key}={value}" for key, value in annotations.items()))

    async def configure(self, mutations: Sequence[str]) -> str:
        try:
            self.etn.change("", mutated(self._spec, mutations))
        except AssertionError as error:
            return str(error)[-1_000:]
        return ""

    async def publish_release(self, version: str, *, is_broken: bool) -> None:
        self._channel.publish(version, code=registry.FAIL_ALL_ROUTES if is_broken else "")

    async def kill_operator(self, at: int) -> None:
        """Kill the leader after ``at`` seconds."""
        self._kills.append(self._killer.submit(self._kill_leader, at))
        if not at:
            self._wait_for_kills()

    def _kill_leader(self, seconds: int) -> None:
        time.sleep(seconds)

        def leader() -> str | None:
            holder = self.cluster.field("lease", OPERATOR, "{.spec.holderIdentity}")
            names = {pod["metadata"]["name"] for pod in self.cluster.pods(OPERATOR)}
            return holder if holder in names else None

        self.cluster.kill(wait_until(leader, seconds=120, every=2))

    def _wait_for_kills(self) -> None:
        while self._kills:
            self._kills.pop().result()

    async def back_up(self) -> None:
        self.follow("Create a backup now")

    def wait_for_archive(self) -> None:
        """Wait until the current time can be restored."""
        now = datetime.now(UTC)
        guide.log(f"waiting for the archive to reach {now:%T}")
        wait_until(lambda: is_archived(self.etn.get(), now), seconds=300, every=3)

    async def lose_and_restore(
        self, mutations: Sequence[str], kill_at: int, target: str = ""
    ) -> None:
        self.wait_for_archive()
        self._lose_namespace()
        self.follow("Prepare the namespace")
        guide.create_secrets(self.etn)
        guide.allow_outside_webhooks(self.cluster)
        self.follow("Start the restore", target=target)
        if mutations:
            # The values in Git would contain these changes. The servers are still starting.
            restore = {"restore": self.etn.get()["spec"]["restore"]}
            self.etn.change("", mutated(self._spec, mutations) | restore)
        if kill_at:
            guide.wait_for_volumes(self.cluster)
            wait_until(lambda: self._restore_phase() not in {"", "Pending"}, seconds=480, every=2)
            await self.kill_operator(kill_at)
        status = guide.wait_for_restore(self.cluster)
        assert status["phase"] == "Completed", status
        guide.log(self.follow("Check the result"))
        assert not await self.configure(mutations)

    def _restore_phase(self) -> str:
        return self.cluster.field(KIND, self.etn.name, "{.status.restore.phase}")

    def state(self) -> str:
        """Return the state to compare, once the site has sold and archived."""
        self._wait_for_kills()
        self.wait_for_archive()
        for condition in ("Ready", "Selling", "BackupsHealthy"):
            self.etn.wait_for_condition(condition)
        self.cluster.wait_for_terminations()
        resource = self.etn.get()
        spec = resource["spec"]
        objects = {kind: self.cluster.items(kind) for kind in snapshot.KINDS}
        with self.etn.broker() as broker, self.etn.realms() as realms, self.etn.mongodb() as client:
            state = {
                "cluster": snapshot.kubernetes_state(resource, objects),
                "broker": snapshot.broker_state(broker, spec["messaging"]["vhost"], ""),
                "realm": snapshot.realm_state(realms, spec["identity"]["realm"]["name"]),
                "database": snapshot.database_state(client, ""),
            }
        return snapshot.as_text(state, snapshot.image_placeholder(resource))


@contextlib.contextmanager
def installed(cluster: Cluster, directory: Path) -> Iterator[KindSite]:
    """Yield a new site. Afterwards, log diagnostics, and delete the site unless KEEP is 1."""
    site = KindSite(cluster, directory)
    try:
        site.install()
        yield site
    finally:
        guide.log_diagnostics(cluster)
        if os.environ.get("KEEP") != "1":
            site.uninstall()
