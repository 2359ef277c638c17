"""Tests for rotating a client secret in a real Keycloak during continuous token requests."""

import asyncio
from collections.abc import Mapping
from pathlib import Path

import httpx
import pytest
from msgspec.structs import replace

from client import eventually
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.secretstore import ManagedSecret, accepted_secret
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.spec.value_types import SecretRef
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.keycloak.client_secrets import ClientSecrets
from servers import Servers
from services.contracts.errors import UnavailableError
from services.kit.identity.confidential_client import ConfidentialClient

SECRET = "events-client"
CLIENT = "events-service"
FORM = {"grant_type": "client_credentials"}


class Store:
    """An in-memory overlay on the test stack's Secrets, so that writes affect no other test."""

    def __init__(self, servers: Servers) -> None:
        self._stack_secrets = servers.setup.paths.secrets
        self.own: dict[str, Mapping[str, str]] = {}

    async def get(self, name: str) -> Mapping[str, str] | None:
        return self.own.get(name) or self._stack_secrets.read(name)

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        self.own[name] = data

    async def create(self, name: str, data: Mapping[str, str], account: str) -> None:
        client = account.removeprefix("keycloak/client/")
        assert name == accepted_secret(f"{client.removesuffix('-service')}-client")
        self.own[name] = data

    async def list_managed(self) -> Mapping[str, ManagedSecret]:
        return dict.fromkeys(self.own, ManagedSecret())

    async def set_account(self, name: str, account: str) -> None:
        raise AssertionError((name, account))

    async def remove(self, name: str) -> None:
        del self.own[name]


class Pods:
    """Fake pods that use the old credentials while ``current`` is False."""

    current = True

    async def are_current(self, _: str) -> bool:
        return self.current


class Pod:
    """A simulated pod that requests tokens in a loop with the Secrets that it started with."""

    def __init__(self, servers: Servers, store: Store, folder: Path) -> None:
        self._url = f"{servers.environment('events')['KEYCLOAK_URL']}/realms/eventonight"
        declared = (store.own.get(SECRET) or {})["clientSecret"]
        folder.mkdir()
        (folder / "declared").write_text(declared)
        accepted = store.own.get(accepted_secret(SECRET))
        if accepted:
            (folder / "accepted").write_text(accepted["clientSecret"])
        self._client = ConfidentialClient(CLIENT, declared, str(folder))
        self._stopping = asyncio.Event()
        self._task = asyncio.create_task(self._sign_in())
        self.accepted = self.rejected = 0

    async def _sign_in(self) -> None:
        async with httpx.AsyncClient() as http:
            while not self._stopping.is_set():
                url = f"{self._url}/protocol/openid-connect/token"
                try:
                    response = await http.post(url, data=FORM, auth=self._client, timeout=10)
                except UnavailableError:
                    self.rejected += 1
                else:
                    response.raise_for_status()
                    self.accepted += 1

    async def wait_for_requests(self, count: int = 5) -> None:
        """Wait until the pod has completed ``count`` more token requests."""
        target = self.accepted + self.rejected + count

        async def is_reached() -> bool:
            return self.accepted + self.rejected >= target

        await eventually(is_reached, seconds=30)

    async def stop(self) -> None:
        self._stopping.set()
        await self._task


async def run_pass(system: Keycloak) -> Outcome:
    outcome = await attempt(
        system, ReconcileContext(InMemoryInventory(), Ownership("default/local"))
    )
    assert not outcome.fault, outcome
    return outcome


@pytest.mark.usefixtures("with_realm")
@pytest.mark.parametrize("overlap", [True, False])
async def test_client_secret_rotation_needs_overlap_to_avoid_rejections(
    servers: Servers, tmp_path: Path, *, overlap: bool
) -> None:
    store = Store(servers)
    pods = Pods()
    first = dict(await store.get(SECRET) or {})
    store.own[SECRET] = first
    secrets = ClientSecrets(store, store, pods) if overlap else ClientSecrets(store)
    system = Keycloak(servers.setup.resource.spec.identity, store, secrets)
    assert (await run_pass(system)).settled
    old = Pod(servers, store, tmp_path / "old")
    await old.wait_for_requests()

    store.own[SECRET] = {**first, "clientSecret": "the-next-one"}
    pods.current = False
    outcome = await run_pass(system)
    assert outcome.settled is not overlap
    new = Pod(servers, store, tmp_path / "new")
    await asyncio.gather(old.wait_for_requests(), new.wait_for_requests())
    await old.stop()
    pods.current = True
    assert (await run_pass(system)).settled
    await new.wait_for_requests()
    await new.stop()
    late = Pod(servers, store, tmp_path / "late")
    await late.wait_for_requests()
    await late.stop()

    store.own[SECRET] = first
    assert (await run_pass(system)).settled
    assert (old.rejected == 0) is overlap
    assert new.rejected == late.rejected == 0


@pytest.mark.usefixtures("with_realm")
async def test_renamed_client_is_retained_while_secret_has_old_client_id(servers: Servers) -> None:
    store = Store(servers)
    identity = servers.setup.resource.spec.identity
    context = ReconcileContext(InMemoryInventory(), Ownership("default/local"))
    store.own["extra"] = {"clientId": "old", "clientSecret": "its-secret"}
    extra = replace(identity.clients[0], secret_ref=SecretRef(name="extra"))

    async def declare(*names: str) -> Outcome:
        clients = [*identity.clients, *(replace(extra, client_id=name) for name in names)]
        return await attempt(Keycloak(replace(identity, clients=clients), store), context)

    try:
        assert (await declare("old")).settled
        renamed = await declare("new")
        assert "clientId must be new" in renamed.message
    finally:
        removed = await declare()
    assert [action.name for action in removed.done if action.kind == "client"] == ["old"]


@pytest.mark.long
async def test_replacing_realm_keys_invalidates_tokens_and_keeps_algorithms(tmp_path: Path) -> None:
    # Other tests hold tokens of the shared Keycloak's realms.
    servers = Servers(tmp_path)
    try:
        await servers.need("keycloak")
        await servers.provision("keycloak")
        identity = servers.setup.resource.spec.identity
        identity = replace(identity, keycloak=replace(identity.keycloak, deployment="keycloak"))
        system = Keycloak(identity, Store(servers))
        login = {"grant_type": "password", "client_id": "admin-cli"}
        login |= servers.setup.paths.secret("keycloak-admin")
        async with httpx.AsyncClient(base_url=identity.keycloak.url, timeout=30) as http:

            async def sign_in() -> None:
                path = "/realms/master/protocol/openid-connect/token"
                token = (await http.post(path, data=login)).json()["access_token"]
                http.headers["Authorization"] = f"Bearer {token}"

            async def algorithms_by_key() -> dict[str, str]:
                return {
                    key["kid"]: f"{realm} {key['algorithm']} {key['use']}"
                    for realm in ("master", identity.realm.name)
                    for key in (await http.get(f"/admin/realms/{realm}/keys")).json()["keys"]
                }

            await sign_in()
            leaked = await algorithms_by_key()
            await system.replace_keys()
            assert (await http.get("/admin/realms")).status_code == 401
            await sign_in()
            replaced = await algorithms_by_key()
        assert not leaked.keys() & replaced.keys()
        assert sorted(leaked.values()) == sorted(replaced.values())
        assert (await run_pass(system)).settled
    finally:
        await servers.stop()
