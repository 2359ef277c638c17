"""An installation for sequence tests, on a real API server and the real local servers."""

import asyncio
import contextlib
import copy
import signal
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Self
from urllib.parse import urlsplit

import httpx
import obstore
from obstore.store import S3Store

from client import Client, eventually
from cluster.apiserver import ApiServer
from cluster.fake_registry import FakeRegistry, digest
from cluster.installation import MERGE, NAME, Document, Installation
from cluster.kubelet import Kubelet
from cluster.mutations import mutated
from cluster.reconciling import grant_operator_role
from cluster.sequences import WAIT_SECONDS, is_archived
from eventonight_operator.runtime.settings import product_version
from servers import Servers
from services.catalogue import CONTEXTS

VERSION = product_version()
REPOSITORY = {"passwordSecretRef": {"name": "backup-password"}, "volume": {"claimName": "backups"}}
JSON_PATCH = {"Content-Type": "application/json-patch+json"}
LOG_LINES = 12


def with_operations(spec: Document, update: Document) -> Document:
    """Return a copy of the local manifest's spec with backups and fast automatic updates."""
    spec = copy.deepcopy(spec)
    # Organizers can then sell without onboarding.
    spec["payments"]["payouts"] = {"requireSecondFactor": False}
    # Simulated pods cannot run the synthetic journey.
    clients = spec["identity"]["clients"]
    clients[:] = [client for client in clients if client["clientId"] != "synthetic-journey"]
    return spec | {
        "version": VERSION,
        "reconciliation": {},
        "backup": {"repository": REPOSITORY, "oplogIntervalSeconds": 15},
        "update": update | {"checkIntervalSeconds": 5, "analysisSeconds": 5},
    }


class _Namespace(Installation):
    """An installation with a `Kubelet`, whose operator has the chart's Role and is restarted."""

    kubelet: Kubelet
    token = ""

    async def _roll_out(self) -> None:
        while True:
            await self.kubelet.sync()
            if self.operators and (code := self.operators[-1].process.poll()) is not None:
                assert code == -signal.SIGKILL, f"the operator exited with {code}"
                self.operator(token=self.token)
            await asyncio.sleep(0.5)

    async def resource(self) -> Document:
        if self._kubelet is not None and self._kubelet.done():
            self._kubelet.result()
        return await super().resource()


class LocalSite:
    """Implements `cluster.sequences.Site`.

    Args:
        api: The API server.
        servers: The shared servers, on which the site uses unique names.
        registry: The registry of releases.
        folder: Holds the pods' logs and the backup repository.
        mutations: The changes with which the site is installed.
    """

    def __init__(
        self,
        api: ApiServer,
        servers: Servers,
        registry: FakeRegistry,
        folder: Path,
        mutations: Sequence[str] = (),
    ) -> None:
        self._servers = servers
        self._registry = registry
        self._folder = folder
        folder.mkdir()
        self._namespace = _Namespace(api, servers)
        self._name = self._namespace.unique_name
        self._spec = with_operations(self._namespace.document["spec"], registry.settings)
        self._mutations = mutations
        self._broken_digests: set[str] = set()
        self._running = contextlib.AsyncExitStack()

    async def __aenter__(self) -> Self:
        await self._install(mutated(self._spec, self._mutations))
        return self

    async def __aexit__(self, error_type: object, *_: object) -> None:
        if error_type:
            logs = [self._namespace.operators[-1].log, *sorted(self._folder.glob("*.log"))]
            for log in logs:
                print(log.name, *log.read_text().splitlines()[-LOG_LINES:], sep="\n")  # noqa: T201
        await self._running.aclose()
        await self._delete_data()

    async def _install(self, spec: Document) -> None:
        namespace = self._namespace
        namespace.document["spec"] = spec
        namespace.kubelet = Kubelet(
            namespace, self._folder, self._broken_digests, self._restore_realm
        )
        self._running.push_async_callback(namespace.kubelet.stop)
        await self._running.enter_async_context(namespace)
        await namespace.secret("backup-password", {"password": "repository-password"})
        namespace.token = grant_operator_role(namespace.api, namespace.namespace)
        await namespace.create()
        namespace.operator(token=namespace.token)

    async def resource(self) -> Document:
        return await self._namespace.resource()

    async def annotate(self, **annotations: str | None) -> None:
        await self._namespace.annotate(**annotations)

    async def configure(self, mutations: Sequence[str]) -> str:
        patch = [{"op": "replace", "path": "/spec", "value": mutated(self._spec, mutations)}]
        path = self._namespace.path("eventonights", NAME)
        response = await self._namespace.http.patch(path, json=patch, headers=JSON_PATCH)
        return "" if response.is_success else response.text

    async def publish_release(self, version: str, *, is_broken: bool) -> None:
        if is_broken:
            self._broken_digests.add(digest(version))
        self._registry.publish(version)

    async def kill_operator(self, at: int) -> None:
        """Replace the operator with one that is killed before its write number ``at``, if any."""
        namespace = self._namespace
        namespace.operators[-1].stop(signal.SIGKILL)
        namespace.operator(token=namespace.token, **({"CRASH_AT": str(at)} if at else {}))

    async def back_up(self) -> None:
        await self._request("EvenToNightBackup")

    async def _request(self, kind: str) -> None:
        """Create a backup or restore request, and wait until it has completed."""
        namespace = self._namespace
        plural = f"{kind.lower()}s"
        request = {
            "apiVersion": "eventonight.io/v1alpha1",
            "kind": kind,
            "metadata": {"generateName": "request-"},
            "spec": {"installation": NAME},
        }
        response = await namespace.http.post(namespace.path(plural), json=request)
        name = response.raise_for_status().json()["metadata"]["name"]

        async def is_completed() -> bool:
            await self.resource()
            status = (await namespace.get(plural, name) or {}).get("status", {})
            assert status.get("phase") != "Failed", status
            return bool(status.get("phase") == "Completed")

        await eventually(is_completed, seconds=WAIT_SECONDS, every=1)

    async def lose_and_restore(self, mutations: Sequence[str], kill_at: int) -> None:
        """Restore into a new namespace, because no controller would empty a deleted one."""
        await self._wait_for_archive()
        lost = self._namespace
        await lost.stop()
        await self._rename_realm(self._name, f"{self._name}-backup")
        await self._running.aclose()
        await self._delete_data()
        # The owner markers in the backup then name a resource that no longer exists.
        removal: dict[str, dict[str, list[str]]] = {"metadata": {"finalizers": []}}
        self._namespace = _Namespace(lost.api, self._servers, self._name)
        path = lost.path("eventonights", NAME)
        lost.api.http.patch(path, json=removal, headers=MERGE).raise_for_status()
        lost.api.http.delete(path).raise_for_status()

        await self._install(
            mutated(self._spec, mutations) | {"restore": {"repository": REPOSITORY}}
        )
        if kill_at:
            # Most writes of a new installation precede the restore.
            restore = asyncio.create_task(self._request("EvenToNightRestore"))
            await self._wait_for_phase("RestoringStores")
            await self.kill_operator(kill_at)
            await restore
        else:
            await self._request("EvenToNightRestore")
        assert not await self.configure(mutations)

    async def _wait_for_phase(self, phase: str) -> None:
        async def has_phase() -> bool:
            status = (await self.resource()).get("status", {})
            return status.get("restore", {}).get("phase") in {phase, "Failed"}

        await eventually(has_phase, seconds=WAIT_SECONDS, every=0.5)

    async def _wait_for_archive(self) -> None:
        now = datetime.now(UTC)

        async def has_caught_up() -> bool:
            return is_archived(await self.resource(), now)

        await eventually(has_caught_up, seconds=WAIT_SECONDS, every=1)

    async def _restore_realm(self, job: str) -> None:
        """Stand in for the restore of Keycloak's database, which other tests share."""
        if job == "restore":
            await self._rename_realm(f"{self._name}-backup", self._name)

    async def _rename_realm(self, old: str, new: str) -> None:
        async with self._namespace.keycloak() as keycloak:
            if (await keycloak.get(f"/admin/realms/{old}")).is_success:
                await keycloak.delete(f"/admin/realms/{new}")
                renaming = await keycloak.put(f"/admin/realms/{old}", json={"realm": new})
                renaming.raise_for_status()

    async def _delete_data(self) -> None:
        """Delete the databases, their users and the images."""
        with self._namespace.mongodb() as client:
            for name in client.list_database_names():
                if name.startswith(self._name):
                    client[name].command("dropAllUsersFromDatabase")
                    client.drop_database(name)
        keys = self._servers.setup.paths.secret("object-store")
        bucket = S3Store(
            self._servers.setup.resource.spec.object_store.bucket,
            endpoint=self._servers.url("s3"),
            access_key_id=keys["accessKey"],
            secret_access_key=keys["secretKey"],
            client_options={"allow_http": True},
        )
        for image in await obstore.list(bucket).collect_async():
            await obstore.delete_async(bucket, image["path"])

    async def state(self) -> str:
        """Return the state to compare, once the first backup has completed."""
        await self._wait_for_archive()
        return await self._namespace.state()

    async def assert_sells(self) -> None:
        """Run the real services with the pods' variables, and buy a ticket."""
        async with self._namespace.kubelet.real_services(), Client(self._servers) as client:
            for service in CONTEXTS:
                await self._wait_for_service(client, service)
            organizer = await client.register("organization")
            buyer = await client.register()
            ticket_type = await client.sell(organizer, await client.create_event(organizer))
            checkout = (await client.checkout(buyer, ticket_type)).raise_for_status().json()
            page = f"{self._servers.url('payments')}/pay{urlsplit(checkout['redirectUrl']).path}"
            payment = await client.http.post(page, data={"do": "pay"})
            assert payment.status_code == 303, payment.text
            order = await client.order(buyer, checkout["orderId"], "COMPLETED")
            assert len(order["tickets"]) == 1

            async def is_notified() -> bool:
                page = await client.notifications("GET", "/v2/notifications", headers=buyer.auth)
                items = page.raise_for_status().json()["items"]
                return any(item["type"] == "order-confirmed" for item in items)

            await eventually(is_notified, seconds=60)

    async def _wait_for_service(self, client: Client, service: str) -> None:
        async def is_ready() -> bool:
            with contextlib.suppress(httpx.TransportError):
                url = f"{self._servers.url(service)}/health/ready"
                return (await client.http.get(url)).is_success
            return False

        await eventually(is_ready, seconds=180, every=0.5)
